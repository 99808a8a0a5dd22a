"""The specification of a sweep, and its division into worker tasks of about one second each.

A sweep runs every seed at every point. A point is a tuple of scenario overrides such as ``network.loss=1%``.
"""

import time
from collections import deque
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from statistics import median

from sim.explore.row import RunSummary
from sim.explore.workers.worker import RUN_TIMEOUT_S, WorkerTask
from sim.scenario.loader import LoadedScenario

TASK_TARGET_S = 1.0
_SEEDS_PER_TASK_MAX = 4096
_RECENT_RUNS = 101  # the run time is estimated from this many runs


@dataclass(frozen=True)
class SweepSpec:
    """The scenario, seeds and options of a sweep."""

    loaded: LoadedScenario
    seeds: range
    points: tuple[tuple[str, ...], ...] = ((),)
    until_failure: bool = False
    """Stop at the smallest seed that fails."""
    time_limit_s: float | None = None
    """Start no task after this many seconds."""
    resume: bool = False
    """Skip the runs that the results file already has."""
    run_timeout_s: float = RUN_TIMEOUT_S
    """The wall-clock limit of one run."""
    import_paths: tuple[str, ...] = ()
    """Where workers look for the user's models."""
    collect_coverage: bool = False
    """Record which behaviours each run shows. This requires the trace of each run."""
    find_needs: bool = False
    """Group failures by the kinds of fault that they need. With `nemesis: auto` that is always done."""
    stop_if_broken: bool = False
    """Raise CannotRun if a program cannot run in any of the first seeds, before any fault."""


class SweepTasks:
    """Produces the tasks of a sweep: one chunk of seeds at every point, then the next chunk.

    `task` is the template for all tasks. `done` holds the (point, seed) pairs to skip.
    """

    def __init__(self, spec: SweepSpec, task: WorkerTask, done: frozenset[tuple[tuple[str, ...], int]]) -> None:
        self.workers = 1
        self.smallest_failing_seed: int | None = None  # set only with `until_failure`
        self._spec = spec
        self._task_template = task
        self._done = done
        self._requeued: deque[WorkerTask] = deque()
        self._new_tasks: Iterator[WorkerTask] = iter(())
        self._next_index = 0
        self._recent_run_s: deque[float] = deque(maxlen=_RECENT_RUNS)
        self._deadline = None if spec.time_limit_s is None else time.monotonic() + spec.time_limit_s

    def record(self, row: RunSummary) -> None:
        """Update the estimated run time and the smallest failing seed."""
        self._recent_run_s.append(row.wall_s)
        if self._spec.until_failure and row.failed:
            self.smallest_failing_seed = (
                row.seed if self.smallest_failing_seed is None else min(self.smallest_failing_seed, row.seed)
            )

    def put_back(self, task: WorkerTask) -> None:
        """Requeue the seeds that a worker had no time for, ahead of new ones."""
        self._requeued.append(task)

    def next(self) -> WorkerTask | None:
        if self._deadline is not None and time.monotonic() > self._deadline:
            return None
        while True:
            task = self._requeued.popleft() if self._requeued else next(self._new_tasks, None)
            if task is None:
                if not self._start_chunk():
                    return None
                continue
            seeds = tuple(
                seed for seed in task.seeds if self.smallest_failing_seed is None or seed <= self.smallest_failing_seed
            )
            if seeds:
                return task.with_seeds(seeds)

    def _start_chunk(self) -> bool:
        """Create the tasks for the next chunk of seeds. Return False if no more seeds are needed."""
        seeds = self._spec.seeds[self._next_index : self._next_index + self._chunk_size()]
        if not seeds or (self.smallest_failing_seed is not None and seeds[0] > self.smallest_failing_seed):
            return False
        self._next_index += len(seeds)
        self._new_tasks = iter([task for point in self._spec.points for task in self._at_point(point, seeds)])
        return True

    def _at_point(self, point: tuple[str, ...], seeds: Sequence[int]) -> list[WorkerTask]:
        remaining = tuple(seed for seed in seeds if (point, seed) not in self._done)
        return [replace(self._task_template, varied_overrides=point, seeds=remaining)] if remaining else []

    def _chunk_size(self) -> int:
        """Aim for TASK_TARGET_S of work. Take less near the end, so that all workers finish together."""
        run_s = median(self._recent_run_s) if self._recent_run_s else TASK_TARGET_S
        size = int(TASK_TARGET_S / run_s) if run_s > 0 else _SEEDS_PER_TASK_MAX
        remaining = len(self._spec.seeds) - self._next_index
        share = -(-remaining // (2 * self.workers))
        return max(1, min(size, share, _SEEDS_PER_TASK_MAX))
