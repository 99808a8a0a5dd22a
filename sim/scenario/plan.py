"""Expands a scenario's faults and its nemesis (random faults) into a concrete plan before the run starts.

The plan depends only on the scenario and the seed. Copying the plan into a scenario's `faults:` reproduces the run.

A fault's random streams are keyed by its id. The default id is a hash of the entry, not its position, so removing one
entry does not change the draws of the others. Identical entries get numeric suffixes.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from hashlib import blake2b

import msgspec

from sim.faults.awaited import AwaitedStep
from sim.faults.fault import Fault
from sim.faults.kinds import expanded, without_kinds
from sim.model import find_model
from sim.scenario.aliases import with_original_names
from sim.scenario.deployment import fixed_roles, has_leader
from sim.scenario.episodes import drawn_faults
from sim.scenario.nemesis import FAULTS_MAX, FaultGenerator, Outage, max_down_of, outage_of, without_leader
from sim.scenario.planned import PlannedFault
from sim.scenario.schema import FaultEntry, Nemesis, Scenario, When
from sim.scenario.stalls import drawn_stalls
from sim.scenario.versions import spelt_out
from sim.scenario.yaml_text import Data
from sim.world.quantities import Range
from sim.world.streams import Stream


@dataclass(frozen=True)
class Plan:
    """All faults of a run in time order, and notes on how they were drawn."""

    faults: tuple[PlannedFault, ...]
    notes: tuple[str, ...] = ()
    version: int = 1
    """The version of the scenario format."""

    @property
    def awaits_steps(self) -> bool:
        """Whether a request or a reply starts or ends one of the faults."""
        ends = (event for planned in self.faults for _, event in planned.fault.awaited_events())
        return any(isinstance(event, AwaitedStep) for event in (*(planned.after for planned in self.faults), *ends))

    def as_entries(self) -> list[dict[str, object]]:
        """Return the plan as the `faults:` list of a scenario."""
        return [spelt_out(fault.as_entry(), self.version) for fault in self.faults]


def draw_plan(scenario: Scenario, seed: int, servers: int) -> Plan:
    """Draw the plan for a seed. `servers` is the total number of servers."""
    settle_start_ns = scenario.duration - scenario.settle  # all faults heal at this time
    faults: list[PlannedFault] = []
    used_ids = {entry.when.id for entry in scenario.faults if entry.when.id is not None}
    for entry in scenario.faults:
        name = entry.when.id or _default_id(scenario, entry, used_ids)
        faults += _expand(entry, name, Stream(seed, "fault", name, "times"), settle_start_ns)
    notes: list[str] = []
    if scenario.nemesis is not None:
        restart_delay = scenario.machines.restart
        outages = [
            outage_of(fault, settle_start_ns, _servers_in_reach(scenario, fault, servers), restart_delay)
            for fault in faults
            if fault.at_ns is not None
        ]
        faults += _nemesis_faults(scenario, scenario.nemesis, seed, servers, outages, notes)
    faults.sort(key=lambda fault: -1 if fault.at_ns is None else fault.at_ns)
    return Plan(tuple(faults), tuple(notes), scenario.version)


def _servers_in_reach(scenario: Scenario, planned: PlannedFault, servers: int) -> int:
    """A fault that selects only roles which never move, such as one anchor, cannot take other servers down."""
    members = [member for _, selector in planned.fault.selectors()[:1] for member in selector]
    if not members or not all(member.startswith("role:") for member in members):
        return servers
    roles = [member.removeprefix("role:") for member in members]
    fixed = fixed_roles(scenario)
    moving = {role for entry in scenario.systems.values() for role in find_model(entry.model).roles}
    is_fixed = all(role in fixed and role not in moving for role in roles)
    return len({name for role in roles for name in fixed[role]}) if is_fixed else servers


def _nemesis_faults(
    scenario: Scenario, nemesis: Nemesis, seed: int, servers: int, outages: list[Outage], notes: list[str]
) -> Iterator[PlannedFault]:
    """Draw the faults of the nemesis, and append remarks on them to `notes`."""
    drawn: Iterable[PlannedFault]
    if nemesis.auto:
        drawn, note = drawn_faults(scenario, seed, servers, outages)
        stalls = drawn_stalls(scenario, seed)
        drawn = (*drawn, *stalls)
        notes.append(f"{note}; threads stall" if stalls else note)
    else:
        drawn = FaultGenerator(
            nemesis,
            Stream(seed, "nemesis"),
            settle_start_ns=scenario.duration - scenario.settle,
            servers=servers,
            max_down=max_down_of(scenario, nemesis, servers),
            outages=outages,
            notes=notes,
            restart_delay=scenario.machines.restart,
        ).faults()
    excluded, may_aim_at_leader = expanded(nemesis.except_), has_leader(scenario)
    for planned in drawn:
        fault = without_kinds(planned.fault, excluded) if excluded else planned.fault
        if fault is not None:
            yield replace(planned, fault=fault if may_aim_at_leader else without_leader(fault))


def _default_id(scenario: Scenario, entry: FaultEntry, used_ids: set[str]) -> str:
    """Return an id such as `crash-<16 hex digits>`, with the suffix `-2` for a second identical entry."""
    kind = type(entry.fault).verb  # such as `crash`
    models = [find_model(system.model) for system in scenario.systems.values()]
    # Roles, events and messages are hashed under their original names, so that renaming one does not change the id.
    text = msgspec.json.encode(
        with_original_names([_id_data(entry.when), kind, _id_data(entry.fault)], models), order="deterministic"
    )
    name = first = f"{kind}-{blake2b(text, digest_size=8).hexdigest()}"
    number = 1
    while name in used_ids:
        number += 1
        name = f"{first}-{number}"
    used_ids.add(name)
    return name


def _id_data(part: When | Fault) -> Data:
    """Return the data that is hashed into a fault's id.

    A field that was added after the class's first release is left out if it has its default value. Existing scenarios
    thus keep their ids.
    """
    omitted = {name for name in part.id_optional_fields if getattr(part, name) == type(part).model_fields[name].default}
    return part.model_dump(mode="json", by_alias=True, exclude=omitted)


def _expand(entry: FaultEntry, name: str, stream: Stream, settle_start_ns: int) -> Iterator[PlannedFault]:
    when = entry.when
    if when.every is None:
        yield PlannedFault(
            name,
            entry.fault,
            at_ns=when.at,
            after=when.after,
            for_ns=_draw_duration(when, stream),
            if_none=when.if_none,
            times=when.times or 1,
            aim=when.aim,
        )
        return
    at = 0
    for number in range(1, (when.times or FAULTS_MAX) + 1):
        at += max(1, when.every.draw(stream))
        if at >= settle_start_ns:
            return
        yield PlannedFault(
            f"{name}.{number}",
            entry.fault,
            at_ns=at,
            after=None,
            for_ns=_draw_duration(when, stream),
            if_none=when.if_none,
            times=1,
            aim=when.aim,
        )


def _draw_duration(when: When, stream: Stream) -> Range | None:
    """Draw a fault's duration. An event-triggered fault keeps its range, and draws from it when it fires."""
    if when.for_ is None or when.after is not None:
        return when.for_
    span = stream.between(*when.for_)
    return Range(span, span)


__all__ = ["Plan", "PlannedFault", "draw_plan"]
