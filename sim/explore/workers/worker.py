"""The worker's side of a sweep: loads a scenario, runs the seeds of a task, and returns a summary row for each.

Tasks and results contain only plain data, so any executor can transfer them.
"""

import os
import threading
import time
from collections.abc import Iterator
from contextlib import chdir, contextmanager, nullcontext
from dataclasses import dataclass, field, replace
from functools import lru_cache, partial
from pathlib import Path

from sim.execution.identity import CodeVersion, current_code_version
from sim.execution.result import Run
from sim.execution.running import run
from sim.execution.snapshots import Snapshots
from sim.explore.coverage import coverage_features_of, input_order_hash_of, moments_of
from sim.explore.row import RunSummary, crash_summary, summarise_run, timeout_summary
from sim.explore.workers.watchdog import OutOfTime, Watchdog
from sim.programs import cpu_time
from sim.programs.containers.pins import Pins
from sim.scenario.deployment import runs_programs
from sim.scenario.loader import LoadedScenario, load_text
from sim.scenario.user_modules import add_import_paths, after_switch
from sim.world.crash_site import ModelCrash, find_crash_site

TASK_TIME_LIMIT_S = 2.0
"""After this many seconds, a task returns its remaining seeds without running them."""
RUN_TIMEOUT_S = 600.0
"""The default wall-clock limit of one run."""

_run_lock = threading.RLock()
"""A run patches process-wide functions such as `time.time`, so only one thread may run at a time."""
_snapshots: dict[str, Snapshots] = {}
"""Those of the latest campaign."""


@dataclass(frozen=True)
class WorkerTask:
    """The seeds of one scenario that a worker is to run. `text` is the scenario's YAML."""

    text: str
    path: str
    overrides: tuple[str, ...]
    varied_overrides: tuple[str, ...]
    """Further overrides, by which a sweep varies the scenario."""
    seeds: tuple[int, ...]
    expected_code: CodeVersion
    """The code version of the submitting process. A worker with a different one runs nothing."""
    user_modules: tuple[str, ...] = ()
    """The user's modules that the scenario refers to. They count towards the code version."""
    import_paths: tuple[str, ...] = ()
    """Where to look for the user's models."""
    stop_checks: tuple[str, ...] = ()
    """The task ends as soon as one of these checks fails."""
    label: str = ""
    """An id for the submitter's own use."""
    run_timeout_s: float = RUN_TIMEOUT_S
    collect_coverage: bool = False
    """Whether to collect coverage features, which are facts such as "this message type was lost"."""
    folder: str = field(default_factory=os.getcwd)
    """The working directory of the submitting process. Real programs read their data files from there."""

    hash_input_order: bool = True
    """Whether coverage includes the order of each node's inputs, which is most of its cost."""
    collect_moments: bool = False
    campaign: str = ""
    """Tasks with the same id share snapshots. The user may edit a program between two campaigns."""
    confirm_failures: bool = True
    """Whether each failure that began at a snapshot is run again without one."""
    pins: Pins = field(default_factory=Pins.current)
    """The images and Compose projects of the submitting process. A worker fetches a missing image by its digest."""

    def with_seeds(self, seeds: tuple[int, ...]) -> "WorkerTask":
        return replace(self, seeds=seeds)

    def part(self, start: int, stop: int | None = None) -> "WorkerTask":
        return self.with_seeds(self.seeds[start:stop])

    def ends_with(self, row: RunSummary) -> bool:
        return any(kind.check in self.stop_checks for kind in row.failures)


@dataclass(frozen=True)
class TaskResult:
    """The result of a task, with the rows in the order of its seeds."""

    rows: tuple[RunSummary, ...]
    remaining_seeds: tuple[int, ...] = ()
    """The seeds that the worker had no time for."""
    mismatch: CodeVersion | None = None
    """The worker's code version, if it is not the expected one."""
    load_error: str = ""


@contextmanager
def exclusive_run(import_paths: tuple[str, ...], folder: str = "") -> Iterator[None]:
    """Hold the run lock, enter the submitter's `folder` if it is here, and search `import_paths` for models."""
    with _run_lock, chdir(folder) if os.path.isdir(folder) else nullcontext():
        add_import_paths(import_paths)
        yield


def new_campaign() -> str:
    return os.urandom(8).hex()


def end_campaigns() -> None:
    """Free the snapshots of this process. If a task is still running, they stay until the next campaign."""
    if _run_lock.acquire(blocking=False):
        try:
            while _snapshots:
                _snapshots.popitem()[1].close()
        finally:
            _run_lock.release()


def _snapshots_of(campaign: str) -> Snapshots | None:
    if campaign and campaign not in _snapshots:
        end_campaigns()
        _snapshots[campaign] = Snapshots()
    return _snapshots.get(campaign)


def run_task(task: WorkerTask) -> TaskResult:
    has_folder = Path(task.folder).is_dir()
    with exclusive_run(task.import_paths, task.folder), task.pins.applied():
        actual = current_code_version(task.user_modules)
        if actual != task.expected_code:
            return TaskResult(rows=(), remaining_seeds=task.seeds, mismatch=actual)
        try:
            loaded = _loaded(task.text, task.path, (*task.overrides, *task.varied_overrides), task.pins)
        except Exception as error:
            return TaskResult(rows=(), load_error=str(error) or type(error).__name__)
        if not has_folder and runs_programs(loaded.scenario):
            problem = f"{actual.host} has no folder {task.folder}, from which programs read their files"
            return TaskResult(rows=(), load_error=problem)
        return _run(task, loaded)


def _run(task: WorkerTask, loaded: LoadedScenario) -> TaskResult:
    deadline = time.monotonic() + TASK_TIME_LIMIT_S
    rows: list[RunSummary] = []
    for index, seed in enumerate(task.seeds):
        if rows and time.monotonic() > deadline:
            return TaskResult(tuple(rows), remaining_seeds=task.seeds[index:])
        options = {"collect_coverage": task.collect_coverage, "hash_input_order": task.hash_input_order}
        options |= {"collect_moments": task.collect_moments, "confirm_failures": task.confirm_failures}
        snapshots = _snapshots_of(task.campaign)
        rows.append(run_seed(loaded, seed, task.varied_overrides, task.run_timeout_s, snapshots=snapshots, **options))
        if task.ends_with(rows[-1]):
            break
    return TaskResult(tuple(rows))


@lru_cache(maxsize=64)
def _loaded(text: str, path: str, overrides: tuple[str, ...], _pins: Pins) -> LoadedScenario:
    return load_text(text, path, overrides)


after_switch.append(_loaded.cache_clear)


def run_seed(
    loaded: LoadedScenario,
    seed: int,
    varied_overrides: tuple[str, ...] = (),
    timeout_s: float = RUN_TIMEOUT_S,
    *,
    collect_coverage: bool = False,
    hash_input_order: bool = True,
    collect_moments: bool = False,
    snapshots: Snapshots | None = None,
    confirm_failures: bool = True,
) -> RunSummary:
    """Run one seed. An exception or a timeout also gives a summary."""
    wall_start_s, cpu_start_s = time.perf_counter(), _cpu_s()
    limit = partial(Watchdog, timeout_s)

    def summarise(result: Run) -> RunSummary:
        end = loaded.scenario.duration if result.loaded is None else result.loaded.scenario.duration
        features = coverage_features_of(result) if collect_coverage else ()
        order = input_order_hash_of(result) if collect_coverage and hash_input_order else ""
        row = summarise_run(result, varied_overrides, result.origin_ns + end, 0, 0, features, order)
        return replace(row, moments=moments_of(result)) if collect_moments else row

    try:
        if snapshots is None:
            with limit():
                row = summarise(run(loaded, seed, keep_trace=collect_coverage))
        else:
            row = snapshots.run(
                loaded, seed, summarise, keep_trace=collect_coverage, confirm=confirm_failures, limit=limit
            )
    except OutOfTime as stop:
        row = timeout_summary(varied_overrides, seed, time.perf_counter() - wall_start_s, 0)
        row = replace(row, detail="; ".join((row.detail, *getattr(stop, "__notes__", ()))))
    except (Exception, SystemExit) as error:
        site = error.site if isinstance(error, ModelCrash) else find_crash_site(error, 0)
        row = crash_summary(site, varied_overrides, seed, 0, 0)
    return replace(row, wall_s=time.perf_counter() - wall_start_s, cpu_s=_cpu_s() - cpu_start_s)


def _cpu_s() -> float:
    return time.thread_time() + cpu_time.children_s()
