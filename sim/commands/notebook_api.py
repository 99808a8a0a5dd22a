"""The Python versions of the `sweep`, `shrink`, `explain` and `mutants` commands, and `open_run` and `open_sweep`.

The package `sim` exports them. Each returns an immutable result that renders as HTML in a notebook. `sweep`, `shrink`
and `mutants` report progress on standard error, and return a partial result after an interrupt.
"""

import json
import sys
from collections.abc import Mapping, Sequence
from contextlib import contextmanager
from itertools import product
from pathlib import Path
from typing import TYPE_CHECKING

from sim.execution.result import Run
from sim.explore.explain import Explanation
from sim.explore.explain import explain as explain_seed
from sim.explore.kill_matrix.matrix import KillMatrix, MatrixBudget
from sim.explore.kill_matrix.measure import measure_kill_matrix
from sim.explore.kill_matrix.scenarios import chosen_mutants, scenarios_for_mutant
from sim.explore.shrink import shrink as shrink_seed
from sim.explore.shrunk import ShrinkBudget, Shrunk
from sim.explore.sweeps.results import RESULTS_FILE, ResultsError
from sim.explore.sweeps.spec import SweepSpec
from sim.explore.sweeps.sweep import Sweep
from sim.explore.sweeps.sweep import sweep as run_sweep
from sim.model import find_model
from sim.scenario.errors import ScenarioErrors
from sim.scenario.folders import folders_near
from sim.scenario.loader import LoadedScenario, load, load_text
from sim.scenario.overrides import vary_combinations
from sim.scenario.user_modules import add_import_paths

if TYPE_CHECKING:
    from collections.abc import Iterator

    from reports.progress import ProgressLine

SERIAL_RUNS_MAX = 32
"""Up to this many runs stay in this process, because a process pool takes a second to start."""

RunOrScenario = Run | LoadedScenario | str | Path
"""A finished run, a loaded and validated scenario, or the path of a scenario file."""


def open_run(folder: str | Path) -> Run:
    """Open a saved run, such as ``runs/raft-partition/7``, for frames and figures. The model is not needed.

    Raises ValueError if the folder holds no run, or a damaged one.
    """
    from reports.saved_runs import open_run as open_saved

    return open_saved(folder)


def open_sweep(path: str | Path) -> Sweep:
    """Open the latest saved sweep of a scenario, given its folder, such as ``runs/raft-partition``, or its file.

    The model is not needed. Raises ValueError if there is no sweep, or a damaged one.
    """
    from reports.page.sweeps import EmptyResultsFile, load_sweep

    file = Path(path) / RESULTS_FILE if Path(path).is_dir() else Path(path)
    if not file.is_file():
        raise ValueError(f"{file}: no such file; sim sweep saves its results as runs/NAME/{RESULTS_FILE}")
    try:
        return load_sweep(file)
    except (EmptyResultsFile, ResultsError, ScenarioErrors) as error:
        raise ValueError(str(error)) from None


def sweep(
    scenario: LoadedScenario | str | Path,
    seeds: int | range = 100,
    *,
    vary: Mapping[str, Sequence[object]] | None = None,
    jobs: int | None = None,
    coverage: bool = False,
    until_failure: bool = False,
    quiet: bool = False,
) -> Sweep:
    """Run a scenario under seeds 1 to `seeds`, or under a range of seeds. Nothing is written to disk.

    `vary` repeats the seeds for each value of a setting: ``{"network.loss": ["0%", "1%"]}``. `jobs` is the number of
    processes, by default one per processor. `coverage` records which behaviours each run showed.

    Raises ScenarioErrors for an invalid scenario, PoolError if the worker processes cannot start, and WorkerLoadError
    if a worker cannot load the scenario.
    """
    loaded = scenario.from_here() if isinstance(scenario, LoadedScenario) else load(scenario)
    seed_range = range(1, seeds + 1) if isinstance(seeds, int) else seeds
    # A point is one combination of `path=value` overrides. Combine the argument `vary` with the scenario's `vary:`.
    axes = [[f"{path}={_as_yaml(value)}" for value in values] for path, values in (vary or {}).items()]
    all_points = tuple((*point, *more) for point in vary_combinations(loaded.scenario) for more in product(*axes))
    spec = SweepSpec(
        loaded,
        seed_range,
        all_points,
        until_failure=until_failure,
        import_paths=folders_near(loaded.path),
        collect_coverage=coverage,
    )
    with _progress(quiet) as line, _main_module_hidden():
        from reports.sweeps import progress_line

        return run_sweep(
            spec,
            _executor_for(jobs, len(seed_range) * len(all_points)),
            results=None,
            on_progress=lambda progress: line.show(progress_line(progress)),
        )


def shrink(
    subject: RunOrScenario,
    seed: int | None = None,
    *,
    check: str | None = None,
    runs: int = 500,
    seconds: float = 50.0,
    jobs: int | None = 1,
    quiet: bool = False,
) -> Shrunk:
    """Find a minimal scenario that fails in the same way as this run, or as this scenario under `seed`.

    The reduced scenario reproduces the run's first failure, or the failure of the check named `check`. `runs` and
    `seconds` limit the effort. Raises NothingToShrink if there is no such failure.
    """
    loaded, seed = _scenario_and_seed(subject, seed)
    with _progress(quiet) as line, _main_module_hidden():
        return shrink_seed(
            loaded, seed, check=check, executor=_executor_for(jobs, runs), budget=ShrinkBudget(runs, seconds),
            import_paths=folders_near(loaded.path), on_step=line.show,
        )  # fmt: skip


def explain(
    subject: RunOrScenario,
    seed: int | None = None,
    *,
    check: str | None = None,
    versus: int | None = None,
    seeds: int = 0,
    runs: int = 1000,
    seconds: float = 300.0,
    jobs: int | None = 1,
) -> Explanation:
    """Find the faults that a failing run needs, and the events that led to the violation.

    `versus` is another seed. Its run gets the same faults and is compared with the failing run. Each needed fault is
    also tested under `seeds` further seeds. Raises NothingToShrink if the run does not fail.
    """
    loaded, seed = _scenario_and_seed(subject, seed)
    budget, import_paths = ShrinkBudget(runs, seconds), folders_near(loaded.path)
    with _main_module_hidden():
        return explain_seed(
            loaded, seed, check=check, versus=versus, seeds=seeds, executor=_executor_for(jobs, runs), budget=budget,
            import_paths=import_paths,
        )  # fmt: skip


def mutants(
    model: str,
    names: Sequence[str] = (),
    *,
    repeat: int = 10,
    seeds: int = 200,
    reference: int = 20,
    scenarios: Sequence[str] = (),
    jobs: int | None = None,
    quiet: bool = False,
) -> KillMatrix:
    """Measure which checks detect a model's mutants (deliberate bugs), and after how many seeds.

    Each mutant gets `repeat` searches of at most `seeds` seeds. The unmutated model gets at least `reference` seeds, to
    reveal false alarms. `names` selects the mutants. Each mutant runs in the scenario that was written to expose it,
    and in the files listed in `scenarios`. Raises UnknownModel, or KeyError for an unknown mutant.
    """
    import_paths = folders_near(scenarios[0]) if scenarios else (str(Path.cwd()),)
    add_import_paths(import_paths)
    chosen = chosen_mutants(find_model(model), names)
    targets = [
        (model, mutant, scenario)
        for mutant in chosen
        for scenario in scenarios_for_mutant(model, mutant, swarm=False, extra_files=scenarios)
    ]
    executor = _executor_for(jobs, len(targets) * repeat + reference)
    with _progress(quiet) as line, _main_module_hidden():
        return measure_kill_matrix(
            targets,
            MatrixBudget(repeat=repeat, max_seeds=seeds, min_reference_runs=reference),
            executor,
            import_paths=import_paths,
            on_progress=line.show,
        )


def _scenario_and_seed(subject: RunOrScenario, seed: int | None) -> tuple[LoadedScenario, int]:
    from reports.recording import SavedRun, record_again

    if isinstance(subject, SavedRun):
        loaded = load_text(subject.outline.text, subject.outline.path, subject.outline.overrides)
        if seed is None:
            record_again(subject, loaded)  # raises if the current code gives another run
        return loaded, subject.seed if seed is None else seed
    if isinstance(subject, Run):
        if subject.loaded is None:
            raise ValueError(
                f"{subject.scenario} seed {subject.seed} does not know its scenario, so it cannot run again"
            )
        return subject.loaded.from_here(), subject.seed if seed is None else seed
    loaded = subject.from_here() if isinstance(subject, LoadedScenario) else load(subject)
    return loaded, loaded.scenario.seed if seed is None else seed


def _as_yaml(value: object) -> str:
    return value if isinstance(value, str) else json.dumps(value)


def _executor_for(jobs: int | None, runs: int) -> str:
    if jobs is None:
        return "serial" if runs <= SERIAL_RUNS_MAX else "process"
    return "serial" if jobs == 1 else f"process:{jobs}"


@contextmanager
def _main_module_hidden() -> "Iterator[None]":
    """Hide `__main__` from multiprocessing, so that workers do not execute the caller's script again."""
    main = sys.modules["__main__"]
    hidden: dict[str, object] = {name: vars(main)[name] for name in ("__file__", "__spec__") if name in vars(main)}
    for name in hidden:
        setattr(main, name, None)
    try:
        yield
    finally:
        vars(main).update(hidden)


@contextmanager
def _progress(quiet: bool) -> "Iterator[ProgressLine]":
    from reports.progress import ProgressLine

    line = ProgressLine(quiet=quiet)
    try:
        yield line
    finally:
        line.clear()
