"""`nemesis: auto`: each seed draws its own mix of faults, its tempo, and changes to the duration and the workload.

Users keep seeds as regression tests, so no draw here may change. tests/scenario/test_auto.py holds them.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final

from sim.faults.aim import Aim
from sim.faults.fault import FAULTS, Fault, YamlOptions, log_uniform
from sim.faults.kinds import GROUPS, expanded, verb_of
from sim.model import find_model
from sim.scenario.deployment import client_names, has_leader, runs_programs, servers_for_faults
from sim.scenario.nemesis import FaultGenerator, Outage, max_down_of
from sim.scenario.planned import PlannedFault
from sim.scenario.roles import external_servers
from sim.scenario.schema import Nemesis, Scenario, WorkloadEntry
from sim.world.distributions import Exponential
from sim.world.quantities import Range, show_exact_ns
from sim.world.script import READS
from sim.world.streams import Stream
from sim.world.units import MS, SECOND, format_ns

SHARES: Final = {
    "process-crash": 45, "power-cut": 55, "pause": 30, "partition": 50, "loss": 30, "delay": 80, "duplicate": 30,
    "clock-jump": 35, "clock-drift": 15, "clock-freeze": 10, "slow-disk": 30, "full-disk": 8, "failing-fsync": 8,
}  # fmt: skip
"""The kinds that are drawn unless the scenario excludes them, each with the percentage of seeds that have it."""
_SHARE_OF_ADDED = 30
_WEIGHTS = {"crash": 5, "partition": 4, "pause": 2, "clock": 2}  # among the faults of one seed; the others have 1
_CALL_WAIT_MAX = 2 * SECOND


@dataclass(frozen=True)
class _Tempo:
    """How long the faults go on, the mean interval between them, the range of their durations, and the load."""

    phase: int
    every: int
    for_: Range
    surge: int = 1


_BURSTS = (_Tempo(2 * SECOND, 15 * MS, Range(1 * MS, 2 * MS), 8), _Tempo(2 * SECOND, 40 * MS, Range(1 * MS, 5 * MS), 8))
_TEMPOS: dict[_Tempo | None, int] = {
    _BURSTS[0]: 4,
    _BURSTS[1]: 4,
    _Tempo(2 * SECOND, 150 * MS, Range(1 * MS, 300 * MS), 8): 8,
    _Tempo(3 * SECOND, 200 * MS, Range(100 * MS, 1 * SECOND), 2): 7,
    _Tempo(6 * SECOND, 600 * MS, Range(200 * MS, 4 * SECOND)): 6,
    None: 1,
}
"""The weight of each tempo. None is a run of the full duration."""


def draws_for_programs(scenario: Scenario) -> bool:
    """Without `fitted`, only the shipped models of programs count, so that other models' seeds keep their runs."""
    if scenario.nemesis is not None and scenario.nemesis.fitted:
        return runs_programs(scenario)
    return any(find_model(entry.model).runs in ("programs", "maelstrom") for entry in scenario.systems.values())


def _tempo(scenario: Scenario, seed: int) -> _Tempo | None:
    """Return None for a run of the full duration. Programs take long to start, so they always get one."""
    return None if draws_for_programs(scenario) else Stream(seed, "nemesis", "auto", "tempo").weighted(_TEMPOS)


# Settings.


def drawn_settings(scenario: Scenario, seed: int) -> Iterator[tuple[str, object]]:
    """Yield (path, value) for each setting that this seed changes."""
    nemesis = scenario.nemesis
    assert nemesis is not None
    tempo = _tempo(scenario, seed)
    has_times = scenario.faults or any(entry.operations or entry.until for entry in scenario.workload)
    if tempo and not has_times and "duration" not in nemesis.keep:
        duration = nemesis.start + tempo.phase + scenario.settle
        if duration < scenario.duration:
            yield "duration", show_exact_ns(duration)
    for index, entry in enumerate(scenario.workload):
        if entry.operations is None and entry.requests is None:
            changes = _workload_changes(scenario, entry, tempo, Stream(seed, "nemesis", "auto", "workload", index))
            yield from ((f"workload.{index}.{key}", value) for key, value in changes if key not in nemesis.keep)


def _workload_changes(
    scenario: Scenario, entry: WorkloadEntry, tempo: _Tempo | None, stream: Stream
) -> Iterator[tuple[str, object]]:
    is_hot, is_read_heavy, is_crowded = stream.below(3), stream.below(2), stream.below(2)
    system = scenario.systems[entry.system or next(iter(scenario.systems))]
    mix = entry.mix or dict.fromkeys(find_model(system.model).with_parameters(system.parameters).verbs, 1)
    if is_hot and entry.keys > 1:
        yield "keys", 1
    if is_read_heavy and len(mix) > 1 and any(verb in READS for verb in mix):
        yield "mix", {verb: weight * (4 if verb in READS else 1) for verb, weight in mix.items()}
    if tempo is not None and tempo.surge > entry.surge:
        yield "surge", tempo.surge
        if is_crowded and len(scenario.workload) == 1:  # further entries would have their clients renumbered
            yield "clients", 2 * entry.clients


# Faults.


def drawn_faults(scenario: Scenario, seed: int, servers: int, outages: list[Outage]) -> tuple[list[PlannedFault], str]:
    """Return the faults of a seed, and a note on its mix. `outages` are those of the scenario's explicit faults."""
    nemesis, stream = scenario.nemesis, Stream(seed, "nemesis", "auto")
    assert nemesis is not None
    settle_start_ns = scenario.duration - scenario.settle
    phase = settle_start_ns - nemesis.start
    tempo = _tempo(scenario, seed) or _Tempo(phase, max(1, phase // 10), Range(max(1, phase // 200), phase // 3 + 1))
    if draws_for_programs(scenario) and "process-crash" in allowed_kinds(nemesis):  # a worker may be the only process
        nemesis = nemesis.model_copy(update={"also": (*nemesis.also, "kill")})
    kinds = _drawn_kinds(nemesis, stream.child("kinds"), is_burst=tempo in _BURSTS)
    max_down = max(1, max_down_of(scenario, nemesis, servers)) if stream.child("down").below(3) == 0 else 2 * servers
    generator = _AutoGenerator(
        nemesis.model_copy(
            update={"every": Exponential(min(tempo.every, phase // 4 + 1)), "for_": tempo.for_, "aimed": 400_000_000}
        ),
        stream.child("faults"),
        settle_start_ns=settle_start_ns,
        servers=servers,
        max_down=max_down_of(scenario, nemesis, servers) if "max_down" in nemesis.model_fields_set else max_down,
        outages=outages,
        notes=[],
        restart_delay=scenario.machines.restart,
    )
    generator.kinds, generator.clients, generator.has_leader = kinds, client_names(scenario), has_leader(scenario)
    generator.at_calls = nemesis.at_calls if draws_for_programs(scenario) else 0
    external = external_servers(scenario)
    generator.servers = [
        name for names in servers_for_faults(scenario).values() for name in names if name not in external
    ]
    lasting = " to ".join(map(format_ns, tempo.for_))
    note = f"auto: {', '.join(kinds)}; a fault every {format_ns(tempo.every)}, for {lasting}"
    return list(generator.faults()), note


def allowed_kinds(nemesis: Nemesis) -> list[str]:
    excluded = expanded(nemesis.except_)
    return [kind for kind in expanded([*SHARES, *nemesis.also]) if kind not in excluded]


def _drawn_kinds(nemesis: Nemesis, stream: Stream, *, is_burst: bool) -> list[str]:
    """Enable each kind by its own draw, so that excluding one changes no other (swarm testing)."""
    allowed = allowed_kinds(nemesis)
    kinds = [kind for kind in allowed if stream.child(kind).below(100) < SHARES.get(kind, _SHARE_OF_ADDED)]
    if is_burst:  # most other faults do nothing in a few milliseconds
        restarts = [kind for kind in allowed if kind in ("process-crash", "power-cut")]
        kinds = [kind for kind in kinds if kind in (*restarts, *GROUPS["link"], "slow-disk", "clock-jump")]
        kinds += [stream.choice(restarts)] if restarts and not any(kind in kinds for kind in restarts) else []
    return kinds or [stream.choice(allowed)]


class _AutoGenerator(FaultGenerator):
    """Draws faults of the enabled kinds. Their times, their aim and the limit on outages are those of any nemesis."""

    kinds: list[str]
    clients: tuple[str, ...]
    servers: list[str]
    has_leader: bool
    at_calls: int

    def _choose_kinds_and_rate(self) -> tuple[dict[str, int], int]:
        return {verb: _WEIGHTS.get(verb, 1) for verb in map(verb_of, self.kinds)}, 0

    def _stragglers(self) -> Iterator[PlannedFault]:
        """Yield the faults that last until all heal."""
        for name, verb, options in self._background(self._stream.child("background")):
            fault = FAULTS[verb].model_validate(options)
            yield PlannedFault(f"nemesis-{name}", fault, self._nemesis.start, None, None, "skip", times=1)

    def _background(self, stream: Stream) -> Iterator[tuple[str, str, YamlOptions]]:
        late, window = f"{stream.choice((100, 500, 2000, 5000))}ms", f"{stream.choice((30, 90, 90, 300))}ms"
        median, spread = stream.between(1, 5), stream.between(10, 40)
        loss, slow = log_uniform(stream, 3, 30), stream.below(2)
        has_tail, has_stragglers, has_races = stream.below(4) == 0, stream.below(3) == 0, stream.below(4)
        if "delay" in self.kinds:
            if has_tail:
                yield (
                    "tail",
                    "link",
                    {"latency": {"lognormal": {"median": f"{median}ms", "p99": f"{median * spread}ms"}}},
                )
            if has_stragglers:
                yield "late", "straggle", {"share": "100%", "max_delay": late, "copy": "0%"}
            if has_races or not (has_tail or has_stragglers):
                # Half of the messages of one direction are slow. The others are not, so operations still finish.
                for number, (source, target) in enumerate(self._directions(stream)):
                    options = {"from": source, "to": target, "both": False, "reorder": "45%", "window": window}
                    yield f"races-{number}", "link", options
        if "duplicate" in self.kinds:
            yield "copies", "link", {"replay": "10%", "age": {"exponential": late}}
        if "loss" in self.kinds:
            yield "loss", "link", {"loss": f"{loss}%"}
        if "slow-disk" in self.kinds and slow:
            yield "slow", "disk", {"nodes": "servers", "slow": log_uniform(stream, 10, 200)}

    def _directions(self, stream: Stream) -> list[tuple[str, str]]:
        inner = [("servers", "servers")] if self._servers > 1 else []
        if not self.clients:
            return inner
        requests, replies = [("clients", "servers")], [("servers", "clients")]
        return stream.choice((requests, requests + inner, requests + inner, inner or requests, replies + inner))

    def _draw(self, name: str, at: int, kinds: dict[str, int], stream: Stream) -> PlannedFault:
        duration, verb = log_uniform(stream, *self._nemesis.for_), stream.weighted(kinds)
        kind = stream.choice([kind for kind in self.kinds if kind in GROUPS.get(verb, (verb,))])
        options = self._options(kind, stream)
        aim = None
        if (
            options is not None
            and kind in ("process-crash", "power-cut")
            and stream.child("call").chance(self.at_calls)
        ):
            aim = Aim.model_construct(within=min(_CALL_WAIT_MAX, (self._settle_start_ns - at) // 2), calls=True)
            options = {**options, "nodes": "random:1"}  # the aim replaces it by the server that makes the call
        fault: Fault = FAULTS[verb].draw_wide(stream) if options is None else FAULTS[verb].model_validate(options)
        return PlannedFault(name, fault, at, None, Range(duration, duration), "skip", times=1, aim=aim)

    def _aim_at_event(self, first: PlannedFault, kinds: dict[str, int], stream: Stream) -> list[PlannedFault]:
        return super()._aim_at_event(first, kinds, stream) if first.aim is None else [first]

    def _options(self, kind: str, stream: Stream) -> YamlOptions | None:
        """Return None for a kind that draws its own options."""
        one, sign = stream.weighted({"random:1": 3, "leader": 2 if self.has_leader else 0}), stream.choice(("", "-"))
        victim = self._stream.child("victim")  # in some seeds, one server suffers all restarts
        crashed = (
            victim.choice(self.servers) if victim.below(2) else stream.weighted({one: 6, "random:2": 1, "servers": 1})
        )
        if kind == "partition":
            return self._partition(one, stream)
        options: dict[str, YamlOptions] = {
            "process-crash": {"nodes": crashed, "disk": "keep"},
            "power-cut": {"nodes": crashed, "disk": stream.weighted({"lose-unsynced": 2, "torn": 1, "reordered": 1})},
            "wipe": {"nodes": one, "disk": "wipe"},
            "kill": {"nodes": one, "process": "worker", "signal": "KILL"},
            "pause": {"nodes": one},
            "loss": {"from": one, "loss": "50%"},
            "delay": {"from": one, "both": bool(sign), "latency": f"{log_uniform(stream, 5, 500)}ms"},
            "duplicate": {"from": one, "duplicate": "50%", "window": f"{log_uniform(stream, 1, 100)}ms"},
            "corrupt": {"from": one, "corrupt": "10%"},
            "clock-jump": {"nodes": one, "jump": f"{sign}{log_uniform(stream, 10, 100_000)}ms"},
            "clock-drift": {"nodes": one, "drift": f"{sign}{log_uniform(stream, 100, 50_000)}ppm"},
            "clock-freeze": {"nodes": one, "freeze": True},
            "slow-disk": {"nodes": one, "stall": f"{log_uniform(stream, 5, 1000)}ms"},
            "full-disk": {"nodes": one, "full": f"{log_uniform(stream, 1, 8192) - 1}B"},
            **{
                name: {"nodes": one, name: 1}
                for name in ("failing-fsync", "lost-write", "misdirected-write", "bit-rot")
            },
            **{name: {"nodes": one, name: True} for name in ("lying-fsync", "unreadable", "read-only")},
        }
        return options.get(kind)

    def _partition(self, one: str, stream: Stream) -> YamlOptions:
        """Draw a shape that the cluster is large enough for."""
        some = stream.sample(self.clients, stream.between(1, max(1, len(self.clients) - 1)))
        shapes: list[tuple[int, bool, YamlOptions]] = [  # the servers that it needs, and whether it needs clients
            (1, True, {"groups": [one, "clients"]}),
            (1, True, {"one-way": {"from": one, "to": "clients"}}),
            (2, False, {"isolate": one}),
            (2, False, {"isolate": one}),
            (2, False, {"groups": [one, "random:1"]}),
            (2, False, {"one-way": {"from": one, "to": "others"}}),
            (2, True, {"groups": [one, ["others", "clients"]]}),
            *3 * [(2, True, {"groups": [[one, *some], ["others", "clients"]]})],
            (3, False, {"bridge": "random:1"}),
            (4, False, {"halves": True}),
            (4, False, {"ring": True}),
        ]
        fitting = [shape for size, needs, shape in shapes if size <= self._servers and (self.clients or not needs)]
        return stream.choice(fitting or [{"isolate": one}])
