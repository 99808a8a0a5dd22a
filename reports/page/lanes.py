"""Builds the lanes of a run's HTML page: one per node, with its downtime and faults. Times are in microseconds."""

from dataclasses import dataclass
from typing import cast

from reports.page.clock import microseconds
from reports.page.recording import Recording
from reports.page.text import escape_and_truncate
from sim.scenario.yaml_text import Data
from sim.scenario.yaml_writer import one_line_yaml
from sim.world import trace as codes


@dataclass(frozen=True)
class Downtime:
    """A period in which a node was down or paused."""

    since: int
    until: int
    why: str


@dataclass(frozen=True)
class Lane:
    """One node's row in the diagrams."""

    name: str
    client: bool
    system: str
    zone: str
    byzantine: bool
    gaps: list[Downtime]
    starts: list[int]
    """The times of restarts."""
    layer: str = ""
    part: str = ""
    """The node's role within `layer`. Both are empty in a system without layers."""


@dataclass(frozen=True)
class FaultBar:
    """A fault, drawn on the lanes with the indices `nodes`."""

    id: str
    kind: str
    since: int
    until: int
    nodes: list[int]
    effect: str
    """A description of the effect, or the reason why the fault was skipped."""
    written: str
    """The fault as YAML."""
    skipped: bool = False


def lanes_of(recording: Recording) -> list[Lane]:
    run, end = recording.run, recording.run.virtual_ns
    gaps, starts = _downtime_and_restarts(recording, end)
    systems, zones = recording.systems, recording.zones
    several_systems = len(set(systems.values())) > 1
    return [
        Lane(
            name=escape_and_truncate(name, 60),
            client=name in run.clients,
            system=escape_and_truncate(systems.get(name, ""), 40) if several_systems else "",
            zone=escape_and_truncate(zones.get(name, ""), 40),
            byzantine=name in recording.byzantine,
            gaps=gaps.get(name, []),
            starts=starts.get(name, []),
            layer=layer,
            part=role,
        )
        for name in recording.nodes
        for layer, role in [_layer_and_role(recording, name)]
    ]


def _layer_and_role(recording: Recording, name: str) -> tuple[str, str]:
    layer_view = recording.layer_view
    layer, _, role = ("" if layer_view is None else layer_view.layering.role_of(name)).partition("/")
    if layer and not role and name in recording.run.servers:
        role = "server"
    return escape_and_truncate(layer, 40), escape_and_truncate(role, 40)


def _downtime_and_restarts(recording: Recording, end: int) -> tuple[dict[str, list[Downtime]], dict[str, list[int]]]:
    gaps: dict[str, list[Downtime]] = {}
    starts: dict[str, list[int]] = {}
    since: dict[str, tuple[int, str]] = {}
    for record in recording.records:
        if record.code != codes.NODE:  # a NODE record says that a node starts, crashes, pauses or resumes
            continue
        name, incarnation, change = record.node, record.incarnation, record.node_action
        if change in ("start", "resume"):
            if name in since:
                began, why = since.pop(name)
                gaps.setdefault(name, []).append(Downtime(microseconds(began), microseconds(record.t_ns), why))
            if change == "start" and incarnation > 1:
                starts.setdefault(name, []).append(microseconds(record.t_ns))
        elif name not in since or change != "pause":
            since[name] = (record.t_ns, escape_and_truncate(change, 60))
    for name, (began, why) in since.items():
        gaps.setdefault(name, []).append(Downtime(microseconds(began), microseconds(end), why))
    return gaps, starts


def fault_bars_of(recording: Recording) -> list[FaultBar]:
    """Return the injected faults, then those skipped because they had no target."""
    node_index = {name: number for number, name in enumerate(recording.nodes)}
    run = recording.run
    fired = [
        FaultBar(
            id=escape_and_truncate(fault.id, 60),
            kind=fault.kind,
            since=microseconds(fault.inject_ns),
            until=microseconds(run.virtual_ns if fault.heal_ns is None else fault.heal_ns),
            nodes=sorted({node_index[name] for name in fault.targets if name in node_index}),
            effect=escape_and_truncate(fault.effect),
            written=escape_and_truncate(one_line_yaml(cast("Data", fault.written))),
        )
        for fault in run.fired
    ]
    skipped = [
        FaultBar(
            escape_and_truncate(fault.id, 60),
            fault.kind,
            since=at,
            until=at,
            nodes=[],
            effect=escape_and_truncate(fault.reason),
            written="",
            skipped=True,
        )
        for fault in run.skipped
        for at in [microseconds(fault.at_ns)]
    ]
    return fired + skipped
