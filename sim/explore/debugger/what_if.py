"""Changes a run from some moment on. Each change gives an ordinary scenario whose run is the same up to there."""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import count

from sim.execution.result import Run
from sim.execution.snapshots import Snapshots
from sim.explore.case import SeededScenario, YamlMapping, case_of, time_ns_of
from sim.explore.debugger.departures import departure_of
from sim.explore.debugger.errors import DebugError
from sim.explore.debugger.moment import timeline_of
from sim.explore.debugger.timeline import Sent, Timeline
from sim.explore.failure import CRASH_CHECK
from sim.explore.shrinking.materialise import with_drawn_faults
from sim.explore.statistics import ConfidenceInterval, wilson_interval
from sim.scenario.errors import ScenarioErrors
from sim.scenario.loader import LoadedScenario
from sim.scenario.plan import draw_plan
from sim.scenario.planned import PlannedFault
from sim.scenario.versions import spelt_out
from sim.scenario.yaml_writer import write_scenario
from sim.world.crash_site import ModelCrash
from sim.world.output_mode import repeating
from sim.world.pending_message import header_of
from sim.world.quantities import DURATION, show_exact_ns
from sim.world.units import format_ns

_BY_HAND = "by-hand-"


@dataclass(frozen=True)
class Branch:
    """A scenario with explicit faults. `origin` still has the nemesis, which draws the faults of new futures."""

    origin: SeededScenario
    case: SeededScenario
    edits: tuple[str, ...] = ()
    origin_ns: int = 0
    """The time of the run from which the scenario's times count. The methods take times of the run."""

    @classmethod
    def of(cls, loaded: LoadedScenario, seed: int, origin_ns: int = 0) -> "Branch":
        origin = case_of(loaded, seed).with_drawn_settings()
        data = {key: value for key, value in with_drawn_faults(origin).data.items() if key != "expect"}
        return cls(origin, origin.with_data({**data, "name": f"{data['name']}-what-if", "seed": seed}), (), origin_ns)

    def load(self) -> LoadedScenario:
        try:
            return self.case.load()
        except ScenarioErrors as error:
            raise DebugError("; ".join(problem.message for problem in error.problems)) from None

    def text(self) -> str:
        """Return the scenario as YAML."""
        return write_scenario(
            self.case.data, [f"Seed {self.case.seed} of {self.origin.path}, changed by hand:", *self.edits]
        )

    def crash(self, node: str, after_ns: int, for_ns: int, disk: str) -> "Branch":
        fault = {"for": show_exact_ns(for_ns), "crash": {"nodes": node, "disk": disk}}
        return self._with_fault(after_ns + 1, fault, f"{node} crashes at {format_ns(after_ns)} for {format_ns(for_ns)}")

    def hold(self, timeline: Timeline, sent: Sent, delay_ns: int | None) -> "Branch":
        """Delay a message, or drop it if `delay_ns` is None."""
        if sent.source == sent.target or sent.sent_ns < 2:
            raise DebugError("no fault can reach a message that a node sends to itself, or at the start of the run")
        kind = header_of(sent.message)[1]
        options = {"from": sent.source, "to": sent.target, "messages": kind, "count": 1}
        what = f"{kind} from {sent.source} to {sent.target}, sent at {format_ns(sent.sent_ns)}"
        leaves_ns, skip = departure_of(timeline, sent)
        if skip:
            options["skip"] = skip
        if delay_ns is None:
            return self._with_fault(
                leaves_ns - 1, {"for": "2ns", "hold": {**options, "drop": True}}, f"{what}, is lost"
            )
        fault = {"for": show_exact_ns(delay_ns + 1), "hold": options}
        delay_ns = min(delay_ns, self._settle_start_ns - leaves_ns)  # all faults heal then
        return self._with_fault(leaves_ns - 1, fault, f"{what}, takes {format_ns(delay_ns)} longer")

    def require_effect(self, before: "Branch", timeline: Timeline) -> None:
        """Raise DebugError if a fault that was added to `before` did nothing in `timeline`, this branch's run."""
        if timeline.run is None:
            return
        for name in {entry["id"] for entry in self.case.faults} - {entry["id"] for entry in before.case.faults}:
            has_fired = any(fault.id == name for fault in timeline.run.fired)
            if name.startswith(_BY_HAND) and (not has_fired or f"{name}: hold never acted" in timeline.run.notes):
                reasons = (fault.reason for fault in timeline.run.skipped if fault.id == name)
                reason = next(reasons, "no fault can reach it there")
                raise DebugError(f"what if {self.edits[-1]}: this cannot be tried: {reason}")

    @property
    def _settle_start_ns(self) -> int:
        return self.origin_ns + self.case.duration_ns - self.case.settle_ns

    def _with_fault(self, at_ns: int, fault: YamlMapping, edit: str) -> "Branch":
        if at_ns >= self._settle_start_ns:
            raise DebugError(
                f"no fault can begin at {format_ns(at_ns)}, because the settle phase begins at "
                f"{format_ns(self._settle_start_ns)}; go to an earlier moment"
            )
        if at_ns < self.origin_ns:
            raise DebugError(
                f"no fault can begin before {format_ns(self.origin_ns)}, when all systems are ready; "
                "go to a later moment, or use --set count_from=boot"
            )
        used = {entry["id"] for entry in self.case.faults}
        name = next(name for number in count(1) if (name := f"{_BY_HAND}{number}") not in used)
        entry = {"id": name, "at": show_exact_ns(at_ns - self.origin_ns), **fault}
        return replace(self, case=self.case.with_faults([*self.case.faults, entry]), edits=(*self.edits, edit))

    def reseed(self, after_ns: int, seed: int) -> "Branch":
        """Take another seed for all that follows, including the random faults that have not begun."""
        edit = f"seed {seed} takes over after {format_ns(max(after_ns, self.origin_ns))}"
        after_ns = max(after_ns - self.origin_ns, 0)
        kept = [
            entry
            for entry in self.case.faults
            if (time_ns_of(entry, "at") or 0) <= after_ns or str(entry["id"]).startswith(_BY_HAND)
        ]
        earlier = [entry for entry in self.case.data.get("reseed", []) if (time_ns_of(entry, "at") or 0) <= after_ns]
        version = self.case.data["version"]
        drawn = [
            spelt_out(replace(planned, id=f"{planned.id}-seed{seed}-{len(earlier) + 1}").as_entry(), version)
            for planned in self._later_faults(after_ns, seed)
        ]
        data = {**self.case.data, "faults": [*kept, *drawn]}
        case = self.case.with_data({**data, "reseed": [*earlier, {"at": show_exact_ns(after_ns), "seed": seed}]})
        return replace(self, case=case, edits=(*self.edits, edit))

    def _later_faults(self, after_ns: int, seed: int) -> Iterator[PlannedFault]:
        """Yield the faults that `seed` plans after a time.

        Each plan keeps to the nemesis's `max_down`, but two together might not. So the new nemesis waits until the
        nodes that the old one has taken down are back.
        """
        servers, quiet_until = self.case.nodes, after_ns
        scenario = self.load().scenario
        for old in draw_plan(scenario, self.case.seed, servers).faults:
            if old.at_ns is not None and old.at_ns <= after_ns and old.fault.max_unavailable(servers):
                lasts = old.for_ns is None or old.fault.outlasts_healing()
                waits = old.aim.within if old.aim is not None else 0
                restart = scenario.machines.restart if old.fault.may_crash_process() else 0
                end = scenario.duration if lasts or old.for_ns is None else old.at_ns + waits + old.for_ns[1] + restart
                quiet_until = max(quiet_until, end)
        for new in draw_plan(self.origin.load().scenario, seed, servers).faults:
            is_limited = new.id.startswith("nemesis-") and new.fault.max_unavailable(servers)
            if new.at_ns is not None and new.at_ns > (quiet_until if is_limited else after_ns):
                yield new


@dataclass(frozen=True)
class BranchPoint:
    """Of `runs` futures that took another seed after `t_ns`, `failed` violated the check."""

    t_ns: int
    runs: int
    failed: int

    @property
    def share(self) -> float:
        return self.failed / self.runs

    @property
    def interval(self) -> ConfidenceInterval:
        return wilson_interval(self.failed, self.runs)


@dataclass(frozen=True)
class Futures:
    """How likely a failure was at several moments of its run. `points` are in order of time."""

    title: str
    check: str
    violation_ns: int
    points: tuple[BranchPoint, ...]

    def steepest_rise(self) -> tuple[BranchPoint, BranchPoint] | None:
        """Return the neighbouring points between which the share rises most, or None if it never rises."""
        pairs = [pair for pair in zip(self.points, self.points[1:], strict=False) if pair[1].share > pair[0].share]
        return max(pairs, key=lambda pair: pair[1].share - pair[0].share, default=None)


def futures(
    timeline: Timeline,
    branch: Branch,
    *,
    seeds: int,
    times: Sequence[int] = (),
    on_run: Callable[[int, int], None] = lambda *_: None,
) -> Futures:
    """Run `seeds` futures from each time. The default is 11 times from the start to the violation.

    `on_run` gets the number of runs so far and in all. After Ctrl-C, the result holds the times that were finished.
    """
    if timeline.verdict is None:
        raise DebugError(f"seed {timeline.seed} violates nothing, so there is no failure to look for in its futures")
    if seeds < 1:
        raise DebugError(f"{seeds} seeds: expected 1 or more")
    check, end_ns = timeline.verdict.check, timeline.record(timeline.violation).t_ns
    start_ns = min(branch.origin_ns, end_ns)  # no seed can take over earlier
    times = sorted(set(times or (start_ns + (end_ns - start_ns) * tenth // 10 for tenth in range(11))))
    others = [seed for seed in range(1, seeds + 2) if seed != timeline.seed][:seeds]
    points: list[BranchPoint] = []
    snapshots = Snapshots()
    try:
        for t_ns in times:
            failed = 0
            for done, seed in enumerate(others, len(points) * seeds):
                on_run(done, len(times) * seeds)
                failed += _violates(branch.reseed(t_ns, seed), check, snapshots)
            points.append(BranchPoint(t_ns, seeds, failed))
    except KeyboardInterrupt:
        if not points:
            raise
    finally:
        snapshots.close()
    return Futures(f"{timeline.scenario.name}, seed {timeline.seed}", check, end_ns, tuple(points))


def futures_of(run: Run, seeds: int, times: Sequence[str]) -> Futures:
    timeline = timeline_of(run)
    branch = Branch.of(timeline.loaded, run.seed, run.origin_ns)
    return futures(timeline, branch, seeds=seeds, times=[*map(DURATION.parse, times)])


def _violates(branch: Branch, check: str, snapshots: Snapshots) -> bool:
    def violates(result: Run) -> bool:
        return any(verdict.is_of(check) for verdict in result.failed)

    try:
        with repeating():
            return snapshots.run(branch.load(), branch.case.seed, violates, confirm=False)
    except ModelCrash as error:
        return check == CRASH_CHECK or check in error.site.failed_checks
