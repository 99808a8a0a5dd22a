"""Runs the shrinker's candidates (smaller versions of a scenario), to see whether they still show a given failure.

Candidates run in parallel, but their results are used in order, so the number of workers does not affect the outcome.
Results are cached.
"""

import re
import time
from collections.abc import Iterable, Iterator
from concurrent.futures import Future
from itertools import islice

from sim.execution.identity import current_code_version
from sim.explore.case import SeededScenario
from sim.explore.failure import FailureKind
from sim.explore.row import RunSummary
from sim.explore.workers.pool import WorkerPool
from sim.explore.workers.worker import TaskResult, WorkerTask, new_campaign, run_task


class OutOfBudget(Exception):
    """The run limit or the time limit is reached."""


class CandidateTester:
    """Tests candidates for the failure `target_failure`, and raises OutOfBudget after `runs` runs or `seconds`.

    The tester starts some runs in advance. Such a run counts against the budget only if its result is used.
    """

    def __init__(
        self,
        pool: WorkerPool,
        target: FailureKind,
        *,
        runs: int,
        seconds: float,
        user_modules: tuple[str, ...],
        import_paths: tuple[str, ...],
    ) -> None:
        self.target_failure = target
        self.runs = 0
        self.last_accepted: SeededScenario | None = None
        self.last_accepted_summary: RunSummary | None = None
        self._pool = pool
        self.campaign = new_campaign()
        self._runs_max = runs
        self._deadline = time.monotonic() + seconds
        self._user_modules = user_modules
        self._import_paths = import_paths
        self._cache: dict[bytes, RunSummary | None] = {}
        self._counted: set[bytes] = set()
        self._load_error = ""

    def why_not_reproduced(self, original: SeededScenario) -> str:
        """Say why no candidate fails, although the candidates only write out the faults of `original`."""
        if self._load_error:
            problem = f"with its faults listed explicitly the scenario is invalid: {self._load_error}"
            return f"seed {original.seed} fails, but {problem}"
        return f"seed {original.seed} fails, but not with its faults listed explicitly; try sim doctor {original.path}"

    def accept_first_failing(self, candidates: Iterable[SeededScenario]) -> SeededScenario | None:
        """Return the first candidate that shows the failure, and store it in `last_accepted`. Otherwise return None."""
        for case, row in self._in_order(iter(candidates)):
            self._charge_budget(case)
            if row is not None and self.target_failure in row.failures:
                self.last_accepted, self.last_accepted_summary = case, row
                return case
        return None

    def would_fail(self, case: SeededScenario) -> bool:
        """Test a case without changing `last_accepted`."""
        ((_, row),) = self._in_order(iter([case]))
        self._charge_budget(case)
        return row is not None and self.target_failure in row.failures

    def _charge_budget(self, case: SeededScenario) -> None:
        if case.key in self._counted:
            return
        self._counted.add(case.key)
        self.runs += 1
        # Reserve time for a final run of the smallest scenario.
        reserve_s = 0.0 if self.last_accepted_summary is None else self.last_accepted_summary.wall_s
        if self.runs >= self._runs_max or time.monotonic() + reserve_s > self._deadline:
            raise OutOfBudget

    def _in_order(self, candidates: Iterator[SeededScenario]) -> Iterator[tuple[SeededScenario, RunSummary | None]]:
        """Yield each candidate with its result, in order, keeping one run in flight per worker."""
        ahead = max(1, self._pool.workers)
        in_flight: list[tuple[SeededScenario, Future[TaskResult] | None]] = []
        try:
            while True:
                for case in islice(candidates, ahead - len(in_flight)):
                    cached = case.key in self._cache
                    in_flight.append((case, None if cached else self._pool.submit(run_task, self._task(case))))
                if not in_flight:
                    return
                case, future = in_flight.pop(0)
                if future is not None:
                    self._cache[case.key] = self._wait_for_summary(case, future)
                yield case, self._cache[case.key]
        finally:
            for _, future in in_flight:
                if future is not None:
                    future.cancel()

    def _wait_for_summary(self, case: SeededScenario, future: "Future[TaskResult]") -> RunSummary | None:
        """Return None if the case is invalid or kills its worker."""
        task_result = self._pool.result_with_retries(future, run_task, self._task(case))
        if task_result is not None and task_result.load_error:  # its lines and columns are those of no file
            self._load_error = re.sub(rf"(?m)^{re.escape(case.path)}:\d+:\d+: ", "", task_result.load_error)
        return task_result.rows[0] if task_result is not None and task_result.rows else None

    def _task(self, case: SeededScenario) -> WorkerTask:
        return WorkerTask(
            case.text,
            case.path,
            overrides=(),
            varied_overrides=(),
            seeds=(case.seed,),
            expected_code=current_code_version(self._user_modules),
            user_modules=self._user_modules,
            import_paths=self._import_paths,
            campaign=self.campaign,
            confirm_failures=False,  # the one that is reported runs again anyway
        )
