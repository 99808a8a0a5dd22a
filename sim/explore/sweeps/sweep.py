"""Runs one scenario under many seeds on a worker pool, and collects one row per run.

A point is a tuple of scenario overrides, and every seed runs at every point. The rows are sorted by point and seed, so
the result does not depend on the number of workers.
"""

import time
import warnings
from collections import Counter
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING

from sim.execution.identity import current_code_version, user_modules_of
from sim.execution.result import Run
from sim.execution.running import run
from sim.explore.case import SeededScenario
from sim.explore.commands import reproduce_command
from sim.explore.row import RunSummary
from sim.explore.sweeps.needs import Need, find_needs
from sim.explore.sweeps.results import ResultsFile, SweepKey, inputs_hash, scenario_hash
from sim.explore.sweeps.spec import SweepSpec, SweepTasks
from sim.explore.workers.dispatch import check_worker_code, dispatch
from sim.explore.workers.pool import PoolError, WorkerPool, open_pool
from sim.explore.workers.worker import WorkerTask, new_campaign, run_task
from sim.scenario.deployment import may_share_boot
from sim.scenario.episodes import SEEDS_A_BOOT, shares_boot
from sim.scenario.loader import load_text

if TYPE_CHECKING:
    from sim.explore.sweeps.summary import FailureGroup

_BROKEN_SEEDS = 5


@dataclass(frozen=True)
class Progress:
    """The progress of a sweep, counted in runs."""

    done: int
    total: int | None
    """None if the sweep is limited by time."""
    failed: int
    elapsed_s: float
    newly_run: int
    """`done` without the runs that were reused from the results file."""
    failures_by_check: tuple[tuple[str, int], ...] = ()
    """The most frequent (check, count) pairs. Each failed run counts towards the check that failed first."""
    reruns: int = 0
    """The further runs so far that find the kinds of fault that the failures need. They follow the last seed."""
    workers: int = 1


@dataclass(frozen=True, repr=False)
class Sweep:
    """The result of a sweep. If it was `interrupted`, some rows are missing."""

    spec: SweepSpec
    rows: tuple[RunSummary, ...]
    executor: str
    wall_s: float
    interrupted: bool = False
    reused: int = 0
    """The number of rows that came from the results file."""
    notes: tuple[str, ...] = ()
    file: Path | None = None
    needs: Mapping[RunSummary, Need] = field(default_factory=dict, compare=False)
    """The kinds of fault that a failing run needs, where that is known."""

    def __repr__(self) -> str:
        return f"<Sweep of {self.spec.loaded.scenario.name}: {len(self.rows):,} runs, {len(self.failed):,} failed>"

    @property
    def failed(self) -> tuple[RunSummary, ...]:
        return tuple(row for row in self.rows if row.failed)

    @property
    def failures(self) -> "tuple[FailureGroup, ...]":
        """The failures grouped by kind, most frequent first."""
        from sim.explore.sweeps.summary import summarise

        return summarise(self).failure_groups

    def run(self, seed: int, point: tuple[str, ...] | None = None) -> Run:
        """Rerun a seed and return the full run. `point` defaults to the first point.

        If the code has changed since a sweep was saved, the run may differ from the sweep's. That gives a warning.
        """
        spec = self.spec
        overrides = spec.points[0] if point is None else point
        if overrides not in spec.points or seed not in spec.seeds:
            raise LookupError(f"seed {seed} at {' '.join(overrides) or 'the only point'} is not part of this sweep")
        result = run(load_text(spec.loaded.text, spec.loaded.path, (*spec.loaded.overrides, *overrides)), seed)
        saved = next(
            (row.fingerprint for row in self.rows if (row.seed, row.varied_overrides) == (seed, overrides)), ""
        )
        if self.file is not None and saved and saved != result.fingerprint:
            warnings.warn(f"with the current code, seed {seed} gives another run than in {self.file}", stacklevel=2)
        return result

    def _repr_html_(self) -> str:
        from sim.explore.sweeps.summary import sweep_html

        return sweep_html(self)


class WorkerLoadError(Exception):
    """A worker could not load the scenario."""


class CannotRun(Exception):
    """The installation or the scenario is broken, so further seeds would tell nothing."""


def sweep(
    spec: SweepSpec,
    executor: str = "serial",
    results: Path | None = None,
    on_progress: Callable[[Progress], None] = lambda _: None,
) -> Sweep:
    """Run a sweep. After an interrupt, return the finished rows.

    Raises PoolError, CodeMismatch, ResultsError or WorkerLoadError.
    """
    return SweepRunner(spec, executor, results, on_progress).finish()


class SweepRunner:
    """Runs one sweep. `finish` executes it."""

    def __init__(
        self, spec: SweepSpec, executor: str, results: Path | None, on_progress: Callable[[Progress], None]
    ) -> None:
        for point in spec.points:
            load_text(spec.loaded.text, spec.loaded.path, (*spec.loaded.overrides, *point))  # validate early
        self._spec = spec
        self._user_modules = user_modules_of(spec.loaded.scenario)
        self._code_version = current_code_version(self._user_modules)
        self._key = SweepKey(scenario_hash(spec.loaded), self._code_version.key + inputs_hash(spec.loaded))
        self._executor = executor
        self._on_progress = on_progress
        self._began = time.monotonic()
        self._saved: dict[tuple[tuple[str, ...], int], RunSummary] = {}
        self._notes: list[str] = []
        self._results = None if results is None else ResultsFile(results)
        if self._results is not None:
            self._load_saved(self._results)
            self._results.save_scenario(self._key, spec.loaded)
        self._campaign = new_campaign()  # the runs that find the needed faults use the seeds' snapshots too
        self._tasks = SweepTasks(spec, self._task(), frozenset(self._saved) if spec.resume else frozenset())
        self._warned_of_divergence = False
        self._needs: Mapping[RunSummary, Need] = {}
        self._rows: dict[tuple[tuple[str, ...], int], RunSummary] = {}
        if spec.resume:
            self._reuse_saved_rows()
        self._reused = len(self._rows)
        self._reruns = 0

    def _load_saved(self, results: ResultsFile) -> None:
        """Load the saved rows of the same scenario and code."""
        needs_features = self._spec.collect_coverage
        rows = [
            row
            for row in results.rows(self._key)
            if _is_reusable(row) and (row.coverage_features or not needs_features)
            if not any(one.anomaly == "program" for one in row.failures)  # the installation may have been mended
        ]
        self._saved = {(row.varied_overrides, row.seed): row for row in rows}
        others = results.other_keys(self._key)
        if self._spec.resume and others and not self._saved:
            count = sum(number for _, number in others)
            changed = "scenario" if all(key.code == self._key.code for key, _ in others) else "code"
            self._notes.append(f"the {changed} has changed: {count:,} earlier rows stay in the file but are not reused")

    def _reuse_saved_rows(self) -> None:
        points, seeds = set(self._spec.points), self._spec.seeds
        self._rows = {key: row for key, row in self._saved.items() if key[0] in points and key[1] in seeds}
        for row in self._rows.values():
            self._tasks.record(row)

    def _task(self) -> WorkerTask:
        loaded = self._spec.loaded
        return WorkerTask(
            loaded.text,
            loaded.path,
            loaded.overrides,
            varied_overrides=(),
            seeds=(),
            expected_code=self._code_version,
            user_modules=self._user_modules,
            import_paths=self._spec.import_paths,
            run_timeout_s=self._spec.run_timeout_s,
            collect_coverage=self._spec.collect_coverage,
            hash_input_order=False,
            campaign=self._campaign,
        )

    def finish(self) -> Sweep:
        pool = open_pool(self._executor, self._user_modules)
        interrupted = False
        try:
            check_worker_code(pool, self._code_version, self._spec.import_paths)
            self._tasks.workers = max(1, pool.workers)
            self._run(pool)
            self._find_needs(pool)
        except KeyboardInterrupt:
            interrupted = True
        except BaseException as error:
            pool.close(wait=False)
            self._close()
            if isinstance(error, PoolError) and self._results is not None and self._rows:
                raise PoolError(f"{error}; {len(self._rows):,} runs are saved, and --resume continues") from None
            raise
        pool.close(wait=not interrupted)
        self._close()
        return self._conclude(interrupted)

    def _run(self, pool: WorkerPool) -> None:
        for _, task_result in dispatch(pool, self._tasks, run_task, self._report_progress):
            if task_result.load_error:
                raise WorkerLoadError(task_result.load_error)
            if self._results is not None:
                self._results.add(self._key, task_result.rows)
            for row in task_result.rows:
                self._record(row)
            self._report_progress()
            if self._spec.stop_if_broken:
                self._raise_if_broken()

    def _raise_if_broken(self) -> None:
        """Seeds that share a boot fail together, so they count as one."""
        spec = self._spec
        is_shared = any(shares_boot(spec.loaded.scenario, seed) for seed in spec.seeds[:_BROKEN_SEEDS])
        per_boot = spec.loaded.scenario.seeds_per_boot if may_share_boot(spec.loaded.scenario) else 1
        count = 1 + (_BROKEN_SEEDS - 1) * (SEEDS_A_BOOT if is_shared else per_boot)
        seeds = spec.seeds[:count]
        rows = (self._rows.get((point, seed)) for point in spec.points for seed in seeds)
        if len(seeds) == count and all(row and row.cannot_run for row in rows):
            first = self._rows[spec.points[0], seeds[0]]
            raise CannotRun(
                f"{first.failures[0].sentence}: {first.detail}\n"
                f"  The sweep has stopped, because its first {len(seeds)} seeds all ended before any fault.\n"
                f"  Reproduce  {reproduce_command(spec.loaded, first.seed, first.varied_overrides)}"
            )

    def _find_needs(self, pool: WorkerPool) -> None:
        def rerun(case: SeededScenario) -> tuple[RunSummary, ...]:
            task = replace(self._task(), text=case.text, overrides=(), seeds=(case.seed,), collect_coverage=False)
            self._reruns += 1
            self._report_progress()
            result = pool.result_with_retries(pool.submit(run_task, task), run_task, task)
            return () if result is None else result.rows

        spec, nemesis = self._spec, self._spec.loaded.scenario.nemesis
        if spec.find_needs or (nemesis is not None and nemesis.auto and not spec.until_failure):
            rows = [self._rows[key] for key in sorted(self._rows)]
            is_hurried = spec.time_limit_s is not None and not spec.find_needs
            self._needs = find_needs(spec.loaded, [*filter(_is_reusable, rows)], rerun, is_hurried=is_hurried)

    def _record(self, row: RunSummary) -> None:
        """Store a row, and warn once if its fingerprint (the hash of the run's trace) differs from the saved one."""
        before = self._saved.get((row.varied_overrides, row.seed))
        if (
            before is not None
            and row.fingerprint
            and before.fingerprint != row.fingerprint
            and not self._warned_of_divergence
        ):
            self._warned_of_divergence = True
            warning = "differs from an earlier run of the same code: not deterministic (sim doctor finds the cause)"
            self._notes.append(f"seed {row.seed} {warning}")
        self._rows[row.varied_overrides, row.seed] = row
        self._tasks.record(row)

    def _report_progress(self) -> None:
        spec, elapsed = self._spec, time.monotonic() - self._began
        total = None if spec.time_limit_s is not None else len(spec.seeds) * len(spec.points)
        kinds = Counter(row.first_failure.check for row in self._rows.values() if row.first_failure is not None)
        ran = len(self._rows) - self._reused
        self._on_progress(
            Progress(
                done=len(self._rows),
                total=total,
                failed=kinds.total(),
                elapsed_s=elapsed,
                newly_run=ran,
                failures_by_check=tuple(kinds.most_common(3)),
                reruns=self._reruns,
                workers=self._tasks.workers,
            )
        )

    def _close(self) -> None:
        if self._results is not None:
            self._results.close()

    def _conclude(self, interrupted: bool) -> Sweep:
        rows = sorted(self._rows.values(), key=lambda row: (self._spec.points.index(row.varied_overrides), row.seed))
        last = self._tasks.smallest_failing_seed
        shown = tuple(row for row in rows if last is None or row.seed <= last)
        wall_s = time.monotonic() - self._began
        file = None if self._results is None else self._results.path
        reused = sum((row.varied_overrides, row.seed) in self._saved for row in shown) if self._spec.resume else 0
        return Sweep(
            spec=self._spec,
            rows=shown,
            executor=self._executor,
            wall_s=wall_s,
            interrupted=interrupted,
            reused=reused,
            notes=tuple(self._notes),
            file=file,
            needs=self._needs,
        )


def _is_reusable(row: RunSummary) -> bool:
    """Whether a saved row can be reused. If the worker died, rerun the seed: the seed might not be the cause."""
    return row.outcome != "crashed-worker"
