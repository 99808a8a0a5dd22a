"""Submits tasks to a worker pool, a few at a time, and recovers from workers that die.

A task is a list of runs. A dying worker loses its task, and with some executors all tasks in flight. Each lost run
is retried alone. A run that repeatedly kills its worker is reported as crashed.
"""

from collections.abc import Callable, Iterator
from concurrent.futures import FIRST_COMPLETED, CancelledError, Future, wait
from typing import Protocol, Self, TypeVar

from sim.execution.identity import CodeVersion
from sim.explore.row import RunSummary, dead_worker_summary
from sim.explore.workers.pool import WorkerPool
from sim.explore.workers.worker import TaskResult

_LOSS_WAIT_S = 10
PROGRESS_INTERVAL_S = 0.5
"""The interval of progress callbacks while no task finishes."""


class Task(Protocol):
    """Runs that one worker makes in order: seeds of a scenario, or runs of a mutated model."""

    @property
    def seeds(self) -> tuple[int, ...]:
        """The seed of each run."""

    @property
    def varied_overrides(self) -> tuple[str, ...]:
        """What the rows of this task are labelled with."""

    @property
    def expected_code(self) -> CodeVersion: ...

    def part(self, start: int, stop: int | None = None) -> Self:
        """Return the task with a slice of its runs."""

    def ends_with(self, row: RunSummary) -> bool:
        """Return whether this result makes the later runs needless."""


T = TypeVar("T", bound=Task)


class TaskSource(Protocol[T]):
    """A queue of tasks."""

    def next(self) -> T | None:
        """Return the next task, or None if there is none at the moment."""

    def put_back(self, task: T) -> None:
        """Requeue the runs that a worker had no time for."""


class CodeMismatch(Exception):
    """Workers have different code or package versions."""

    def __init__(self, local_version: CodeVersion, worker_versions: list[CodeVersion]) -> None:
        super().__init__("workers differ from this process")
        self.local_version = local_version
        self.worker_versions = worker_versions


def check_worker_code(pool: WorkerPool, expected: CodeVersion, import_paths: tuple[str, ...] = ()) -> None:
    """Raise CodeMismatch if a worker's code differs. Only some pools can report their workers' code in advance."""
    mismatches = [actual for actual in pool.code_versions(import_paths) if actual != expected]
    if mismatches:
        raise CodeMismatch(expected, mismatches)


def dispatch(
    pool: WorkerPool,
    source: TaskSource[T],
    run: Callable[[T], TaskResult],
    on_progress: Callable[[], None] = lambda: None,
    *,
    queue_ahead: bool = True,
) -> Iterator[tuple[T, TaskResult]]:
    """Let the workers `run` each task, and yield it with its results in order of completion, until no task is left.

    Without `queue_ahead`, a task is taken from the source only when a worker is free. On KeyboardInterrupt, yield the
    finished tasks and re-raise.
    """
    capacity = pool.capacity if queue_ahead else max(1, pool.workers)
    in_flight: dict[Future[TaskResult], T] = {}
    try:
        while True:
            while len(in_flight) < capacity and (task := source.next()) is not None:
                in_flight[pool.submit(run, task)] = task
            if not in_flight:
                return
            done, _ = wait(in_flight, timeout=PROGRESS_INTERVAL_S, return_when=FIRST_COMPLETED)
            on_progress()
            if any(map(_loss_reason, done)):
                # One dead worker can break the whole pool. A Dask cluster that has closed may never end a task.
                done, _ = wait(in_flight, timeout=_LOSS_WAIT_S)
            lost_tasks = []
            for future in [submitted for submitted in in_flight if submitted in done]:
                task = in_flight.pop(future)
                if _loss_reason(future):
                    lost_tasks.append(task)
                else:
                    yield task, _accept(task, future.result(), source)
            if lost_tasks:
                pool.restart()
            for task in lost_tasks:
                yield task, _accept(task, _retry_isolated(pool, run, task), source)
    except KeyboardInterrupt:
        for future, task in in_flight.items():
            if future.done() and not _loss_reason(future):
                yield task, _accept(task, future.result(), source)
        raise


def _accept(task: T, result: TaskResult, source: TaskSource[T]) -> TaskResult:
    if result.mismatch is not None:
        raise CodeMismatch(task.expected_code, [result.mismatch])
    if result.remaining_seeds:
        source.put_back(task.part(-len(result.remaining_seeds)))
    return result


def _loss_reason(future: "Future[TaskResult]") -> str:
    """Wait for a task, and return why its worker was lost, or "" if it was not.

    A task reports its errors in its result and does not raise them, so any exception means a lost worker.
    """
    try:
        error = future.exception()
    except CancelledError:
        return "cancelled"
    return "" if error is None else type(error).__name__


def _retry_isolated(pool: WorkerPool, run: Callable[[T], TaskResult], task: T) -> TaskResult:
    """Make the runs of a task one at a time on the otherwise idle pool."""
    rows: list[RunSummary] = []
    for index, seed in enumerate(task.seeds):
        for _ in range(pool.retries):
            future = pool.submit(run, task.part(index, index + 1))
            if not (reason := _loss_reason(future)):
                result = future.result()
                break
            pool.restart()
        else:
            result = TaskResult((dead_worker_summary(task.varied_overrides, seed, reason),))
        if not result.rows:  # the worker has other code, or cannot load the scenario
            return result
        rows += result.rows
        if task.ends_with(rows[-1]):
            break
    return TaskResult(tuple(rows))
