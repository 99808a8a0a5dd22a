"""Implements `sim shrink`: reduces a failing seed to a minimal scenario that fails in the same way.

The shrinker first writes the run's random faults and operations into the scenario. It then applies a series of
reductions (passes), and repeats them until no pass changes anything.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace

from sim.execution.identity import code_hash, current_code_version, own_modules_of
from sim.execution.result import Run
from sim.execution.running import run
from sim.explore.case import SeededScenario, case_of, time_ns_of, with_times_ns
from sim.explore.commands import reproduce_command
from sim.explore.failure import FailureKind, failure_of_crash, failures_of
from sim.explore.shrinking.beginning import shorten_idle_periods
from sim.explore.shrinking.duration_and_nodes import fewer_nodes, shorten_run
from sim.explore.shrinking.faults import drop_faults, simplify_faults
from sim.explore.shrinking.materialise import (
    expecting,
    with_drawn_faults,
    with_literal_faults,
    with_literal_operations,
    with_literal_steps,
    with_literal_times,
    with_resolved_selectors,
    without_known,
)
from sim.explore.shrinking.network import simplify_network
from sim.explore.shrinking.randomness import remove_randomness
from sim.explore.shrinking.rounding import round_times
from sim.explore.shrinking.stalls import fewest_stalls
from sim.explore.shrinking.tester import CandidateTester, OutOfBudget
from sim.explore.shrinking.workload import COARSE_PARTS_MAX, shrink_workload
from sim.explore.shrunk import (
    DEFAULT_BUDGET,
    NothingToShrink,
    NotReproducible,
    ScenarioSize,
    ShrinkBudget,
    Shrunk,
    size_of,
)
from sim.explore.workers.pool import open_pool
from sim.scenario.deployment import suits_snapshots
from sim.scenario.loader import LoadedScenario
from sim.world.crash_site import ModelCrash


def shrink(
    loaded: LoadedScenario,
    seed: int,
    *,
    check: str | None = None,
    executor: str = "serial",
    budget: ShrinkBudget = DEFAULT_BUDGET,
    import_paths: tuple[str, ...] = (),
    on_step: Callable[[str], None] = lambda _: None,
) -> Shrunk:
    """Shrink the first failure of a seed, or the failure of `check`.

    Raises NothingToShrink, NotReproducible or PoolError.
    """
    user_modules = own_modules_of(loaded)
    pool = open_pool(executor, user_modules)
    initial_version = current_code_version(user_modules)
    try:
        kind, result = failure_of_seed(loaded, seed, check)
        case = without_known(case_of(loaded, seed), result, kind)
        origin = _OriginalFailure(case, reproduce_command(loaded, seed), result)
        for may_use_snapshots in (True, False):  # a wrong copy may have led to a case that does not fail
            tester = CandidateTester(
                pool,
                kind,
                runs=budget.runs,
                seconds=budget.seconds,
                user_modules=user_modules,
                import_paths=import_paths,
            )
            tester.campaign = tester.campaign if may_use_snapshots else ""
            shrunk = _Shrinker(origin, tester, budget, on_step).finish()
            is_confirmed = shrunk.result is None or kind in failures_of(shrunk.result)
            if is_confirmed or shrunk.interrupted or not suits_snapshots(loaded.scenario):
                break
        return shrunk
    except NotReproducible as error:
        if code_hash(user_modules) == initial_version.code:
            raise
        raise NotReproducible(
            f"{error}. The simulator or the model was edited during shrinking: run it again"
        ) from None
    finally:
        pool.close(wait=False)


def failure_of_seed(loaded: LoadedScenario, seed: int, check: str | None) -> tuple[FailureKind, Run | None]:
    """Run a seed, and return its failure and the run. The run is None if the model raised an exception.

    Raise NothingToShrink if the seed does not fail, or does not fail the given `check`.
    """
    try:
        result = run(loaded, seed)
    except ModelCrash as error:
        return failure_of_crash(error.site), None
    return failure_of_run(result, check), result


def failure_of_run(result: Run, check: str | None) -> FailureKind:
    seed = result.seed
    wanted = {verdict.check for verdict in result.failed if check in (None, verdict.check, *verdict.aliases)}
    unmarked = replace(result, checks=tuple(replace(verdict, known="") for verdict in result.checks))
    kinds = [kind for kind in (*failures_of(result), *failures_of(unmarked)) if kind.check in wanted]
    if kinds:
        return kinds[0]
    failed = ", ".join(verdict.check for verdict in result.failed)
    if failed:
        raise NothingToShrink(f"seed {seed} does not violate {check}, but {failed}")
    undecided = "" if result.verdict == "pass" else f" (undecided: {result.unknown_reason})"
    raise NothingToShrink(f"seed {seed} violates nothing{undecided}: there is nothing to shrink")


_FEW_FAULTS = 8
"""Dropping faults is retried at the original run length only if more faults than this remain. Retries are costly."""


@dataclass(frozen=True)
class _OriginalFailure:
    """`command` reproduces the failure. `result` is None if the model raised an exception."""

    case: SeededScenario
    command: str
    result: Run | None


class _Shrinker:
    def __init__(
        self, origin: _OriginalFailure, tester: CandidateTester, budget: ShrinkBudget, on_step: Callable[[str], None]
    ) -> None:
        self._origin = origin.case
        self._found_by = origin.command
        self._result = origin.result
        self._tester = tester
        self._budget = budget
        self._on_step = on_step
        self._steps: list[str] = []
        self._size: ScenarioSize | None = None
        self._full_length_case: SeededScenario | None = None

    def finish(self) -> Shrunk:
        """Shrink until nothing changes or the budget runs out."""
        finished, interrupted, before = False, False, None
        notes: list[tuple[int, str]] = []
        try:
            case = self._full_length_case = self._make_explicit()
            before = self._size = self._original_size(case)
            if (reduced := fewest_stalls(case, self._tester)) != case:
                case = self._full_length_case = reduced
                self._report_progress(case)
            case = remove_randomness(case, self._tester)
            self._report_progress(case)
            case = self._without_early_stop(self._shrink_to_fixpoint(case))
            finished = True
            notes += self._duration_notes(case)
        except OutOfBudget:
            pass
        except KeyboardInterrupt:
            interrupted = True
        best, row = self._tester.last_accepted, self._tester.last_accepted_summary
        if interrupted and best is None:
            raise KeyboardInterrupt
        if best is None or row is None:
            raise NotReproducible("the budget ran out before the failure was reproduced; increase --runs")
        best = expecting(best, self._tester.target_failure)
        after, steps, runs = size_of(best, row), tuple(self._steps), self._tester.runs
        return Shrunk(
            seed=self._origin.seed,
            found_by=self._found_by,
            kind=self._tester.target_failure,
            case=best,
            run_summary=row,
            result=self._rerun(best),
            steps=steps,
            runs=runs,
            is_minimal=finished,
            size_before=before or after,
            size_after=after,
            duration_notes=tuple(notes),
            interrupted=interrupted,
        )

    def _without_early_stop(self, case: SeededScenario) -> SeededScenario:
        """Remove `stop: violation`. The shrinker added that setting only to save time."""
        return (
            self._tester.accept_first_failing(
                [case.with_data({key: value for key, value in case.data.items() if key != "stop"})]
            )
            or case
        )

    def _duration_notes(self, case: SeededScenario) -> Iterator[tuple[int, str]]:
        """Yield (index, note) for each fault whose exact duration does not matter."""
        for index, fault in enumerate(case.faults):
            duration = time_ns_of(fault, "for")
            if duration is None:
                continue
            longer = [with_times_ns(fault, for_=times * duration) for times in (2, 4)]
            cases = [
                case.with_faults([*case.faults[:index], longer_fault, *case.faults[index + 1 :]])
                for longer_fault in longer
            ]
            if all(self._tester.would_fail(candidate) for candidate in cases):
                yield index, "it also fails with twice and four times the duration"

    def _original_size(self, case: SeededScenario) -> ScenarioSize:
        row, result = self._tester.last_accepted_summary, self._result
        assert row is not None, "a failing case must have a result"
        size = size_of(case, row)
        if result is None:
            return size
        origin = size_of(self._origin, row)
        counts = result.counts
        operations = counts.ok + counts.fail + counts.unknown
        return replace(origin, operations=operations, events=counts.events, stalls=size.stalls)

    def _rerun(self, case: SeededScenario) -> Run | None:
        """Run a case in this process. Return None if the model raises an exception."""
        try:
            return run(case.load(), case.seed)
        except ModelCrash:
            return None

    def _make_explicit(self) -> SeededScenario:
        """Write the run's faults, fault times and operations into the scenario. Undo an edit if the run then passes."""
        result, tester = self._result, self._tester
        if result is None:
            return self._confirmed([with_drawn_faults(self._origin), self._origin], symptom="it crashes")
        case = with_literal_faults(self._origin, result, tester.target_failure)
        stopping = case.edited(lambda data: data.update(stop="violation"))
        # Do not stop early if the failed check judges the history of client operations. That would mean checking the
        # history after every operation, which can cost far more than finishing the run.
        planned = tester.accept_first_failing(
            [case] if tester.target_failure.anomaly == "history" else [stopping, case]
        )
        if planned is None:
            raise NotReproducible(tester.why_not_reproduced(self._origin))
        literal = tester.accept_first_failing([with_literal_times(planned, result)]) or planned
        candidates = [with_literal_operations(literal, result), with_literal_steps(literal, result)]
        return tester.accept_first_failing(candidate for candidate in candidates if candidate is not None) or literal

    def _confirmed(self, cases: list[SeededScenario], symptom: str) -> SeededScenario:
        failing = self._tester.accept_first_failing(cases)
        if failing is None:
            raise NotReproducible(f"seed {self._origin.seed}: {symptom}, but not when it is run again")
        return failing

    def _shrink_to_fixpoint(self, case: SeededScenario) -> SeededScenario:
        while True:
            before = case
            for shrink_pass in self._passes():
                case = shrink_pass(case)
                self._report_progress(case)
            if case == before:
                return case

    def _passes(self) -> list[Callable[[SeededScenario], SeededScenario]]:
        tester, retries = self._tester, self._budget.retry_seeds
        return [
            lambda case: shorten_run(case, tester),
            lambda case: drop_faults(case, tester),
            self._retry_at_full_duration,
            lambda case: shrink_workload(case, tester, COARSE_PARTS_MAX),
            lambda case: simplify_faults(case, tester),
            self._resolve_selectors,
            lambda case: fewer_nodes(case, tester, retries),
            lambda case: shrink_workload(case, tester),
            lambda case: simplify_network(case, tester),
            lambda case: shorten_idle_periods(case, tester),
            lambda case: shorten_run(case, tester),
            lambda case: round_times(case, tester),
        ]

    def _retry_at_full_duration(self, case: SeededScenario) -> SeededScenario:
        """If most faults seemed necessary, restore the original duration and try again to drop faults.

        With fewer faults, the failure may occur later. A shortened run then ends before the failure and passes, so the
        removed faults wrongly seem necessary.
        """
        full_length, self._full_length_case = self._full_length_case, None
        if full_length is None or len(case.faults) <= max(_FEW_FAULTS, len(full_length.faults) // 2):
            return case
        dropped = drop_faults(full_length, self._tester)
        better = dropped if len(dropped.faults) < len(case.faults) else case
        return shorten_run(self._tester.accept_first_failing([better]) or case, self._tester)

    def _resolve_selectors(self, case: SeededScenario) -> SeededScenario:
        """Replace selectors such as `leader` with the names of the nodes that they hit."""
        result = self._rerun(case)
        if result is None:
            return case
        named = with_resolved_selectors(case, result)
        return case if named == case else self._tester.accept_first_failing([named]) or case

    def _report_progress(self, case: SeededScenario) -> None:
        row = self._tester.last_accepted_summary
        assert row is not None, "a failing case must have a result"
        size = size_of(case, row)
        assert self._size is not None, "the initial size must be set"
        for change in self._size.changes(size):
            self._steps.append(change)
            self._on_step(change)
        self._size = size
