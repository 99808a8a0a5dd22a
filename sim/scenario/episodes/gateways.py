"""The faults that `auto` adds for services and external systems: `http` faults, and `oom` under a memory limit.

They have their own random stream, so they change no other draw of a seed. A store gets no `http` fault, because its
clients and peers reach it without a gateway.
"""

from collections.abc import Iterator

from sim.faults.fault import FAULTS, YamlOptions, log_uniform
from sim.faults.http import VARIANTS
from sim.faults.kinds import expanded
from sim.model import find_model
from sim.scenario.deployment import server_names, servers_for_faults, software_of
from sim.scenario.planned import PlannedFault
from sim.scenario.roles import roles_of
from sim.scenario.schema import Scenario
from sim.world.quantities import Range
from sim.world.streams import Stream
from sim.world.units import MS, SECOND

_CYCLE, _WITHOUT_ADDED_FAULTS, _WITHOUT_STOPS = 4, 0, 2  # by the seed's remainder: each kind can hide the other's bugs
_STOPS = ("crash", "deploy", "kill", "pause")
_MAKE_CALLERS_WAIT = ("rate-limit", "stalled-response")  # they come last, or the others would meet no request
_ROUND = 10 * SECOND
_WRITES_OF_DATA_TYPES = ("put", "cas", "append", "add", "enqueue", "acquire", "txn")
_Drawn = tuple[str, YamlOptions, int, int]  # the verb, its options, when it begins, and how long it lasts


def with_added_faults(
    scenario: Scenario, seed: int, faults: list[PlannedFault], note: str
) -> tuple[list[PlannedFault], str]:
    """Return all faults of a seed, and the note on them.

    A service that is down calls nobody. So if there is an external system, some seeds stop no program.
    """
    assert scenario.nemesis is not None
    if not scenario.nemesis.requests or seed % _CYCLE == _WITHOUT_ADDED_FAULTS:
        return faults, note
    added = _added_faults(scenario, seed)
    milder = [planned for planned in faults if planned.fault.verb not in _STOPS]
    has_http = any(planned.fault.verb == "http" for planned in added)
    if seed % _CYCLE == _WITHOUT_STOPS and has_http and milder and "external" in roles_of(scenario).values():
        return [*milder, *added], f"{note}; `http` faults in place of its restarts and pauses"
    return [*faults, *added], note


def _added_faults(scenario: Scenario, seed: int) -> list[PlannedFault]:
    nemesis = scenario.nemesis
    assert nemesis is not None
    excluded, roles = expanded(nemesis.except_), roles_of(scenario)
    faults: list[PlannedFault] = []
    span = Range(nemesis.start, scenario.duration - scenario.settle)
    for system in servers_for_faults(scenario):
        entry, stream = scenario.systems[system], Stream(seed, "nemesis", "requests", system)
        if software_of(entry) in ("actors", "maelstrom"):
            continue
        drawn: list[_Drawn] = []
        if roles[system] in ("service", "external") and {"http", "partition"}.isdisjoint(excluded):
            drawn += _without_peers(scenario, system, _http_faults(_variants_for(scenario, excluded), span, stream))
        may_kill = {"oom", "process-crash"}.isdisjoint(excluded) and "max_down" not in nemesis.model_fields_set
        if entry.parameters.get("memory") and roles[system] != "external" and may_kill and stream.child("oom").below(2):
            drawn.append(
                ("oom", {}, stream.child("oom time").between(span.low, (span.low + span.high) // 2), 2 * SECOND)
            )
        nodes = "random:1" if len(scenario.systems) == 1 else f"{system}/random:1"
        for verb, options, at_ns, for_ns in drawn:
            if FAULTS[verb].needs_programs:  # a user's own fault may have the verb
                fault, name = FAULTS[verb].model_validate({"nodes": nodes, **options}), f"nemesis-{verb}-{len(faults)}"
                faults.append(PlannedFault(name, fault, at_ns, None, Range(for_ns, for_ns), "wait", times=1))
    return faults


def _variants_for(scenario: Scenario, excluded: list[str]) -> dict[str, YamlOptions]:
    """A repeated PUT can undo the write of another client. HTTP allows that, but a register or a lock does not."""
    systems = (scenario.systems[entry.system or next(iter(scenario.systems))] for entry in scenario.workload)
    verbs = {verb for system in systems for verb in find_model(system.model).with_parameters(system.parameters).verbs}
    may_repeat = "duplicate" not in excluded and verbs.isdisjoint(_WRITES_OF_DATA_TYPES)
    return {name: options for name, options in VARIANTS.items() if may_repeat or "duplicate" not in options}


def _without_peers(scenario: Scenario, system: str, drawn: Iterator[_Drawn]) -> Iterator[_Drawn]:
    """The servers of one system reach each other without a gateway, so none gets an answer that was never sent."""
    names = server_names(scenario)
    others = [f"{other}/servers" for other in names if other != system]
    for verb, options, at_ns, for_ns in drawn:
        if len(names[system]) == 1 or "from" not in options:
            yield verb, options, at_ns, for_ns
        elif others:
            yield verb, {**options, "from": others}, at_ns, for_ns


def _http_faults(variants: dict[str, YamlOptions], span: Range, stream: Stream) -> Iterator[_Drawn]:
    """Deal all variants in each round. Most wait for a few requests, so that they act even if requests are rare."""
    rounds = min(3, max(1, (span.high - span.low) // _ROUND))
    shuffles = (stream.shuffled(list(variants)) for _ in range(rounds))
    deck = [name for names in shuffles for name in sorted(names, key=_MAKE_CALLERS_WAIT.__contains__)]
    gap_ns = (span.high - span.low) * 4 // 5 // len(deck)
    for index, name in enumerate(deck):
        options, at_ns = dict(variants[name]), span.low + index * gap_ns + stream.below(gap_ns + 1)
        if name == "rate-limit":
            for_ns = min(log_uniform(stream, 500, 3000) * MS, 2 * gap_ns + 1)
        else:
            for_ns, options["count"] = (
                log_uniform(stream, 2000, 8000) * MS,
                1 if "stall" in options else stream.choice((1, 1, 1, 2)),
            )
        if "cut" in options and stream.below(2):
            options["chunks"] = stream.between(1, 5)
        yield "http", options, at_ns, for_ns
