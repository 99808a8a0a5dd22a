"""`sim shrink FILE --seed N`: reduce a failing run to the smallest scenario that fails in the same way.

The command saves that scenario together with a regression test.
"""

import argparse
import sys
from collections.abc import Callable
from pathlib import Path

from reports.progress import ProgressLine
from sim.commands import common, output
from sim.commands.output import print_json
from sim.commands.usage import UsageError
from sim.commands.workers import executor_of, report_worker_errors, worker_options
from sim.explore.regression_files import SavedFiles, save_regression
from sim.explore.shrink import shrink
from sim.explore.shrunk import NothingToShrink, NotReproducible, ScenarioSize, ShrinkBudget, Shrunk
from sim.output import status
from sim.scenario.folders import folders_near
from sim.scenario.loader import LoadedScenario


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("file", metavar="FILE", help="a scenario that fails under this seed, or a saved run")
    parser.add_argument("--seed", type=common.parse_seed, help="default: the scenario's seed")
    parser.add_argument("--check", metavar="NAME", help="which failure to preserve, if there are several")
    parser.add_argument("--runs", type=int, default=500, metavar="N", help="maximum number of runs (default: 500)")
    parser.add_argument("--for", dest="time_limit", default="50s", metavar="TIME", help="time limit (default: 50s)")
    parser.add_argument("--retry-seeds", type=int, default=0, metavar="K", help="extra seeds to try per node removal")
    parser.add_argument(
        "-o",
        "--output",
        "--out",
        dest="out",
        default="scenarios/known_bugs",
        metavar="DIR",
        help="where the scenario is written",
    )
    parser.add_argument(
        "--tests", default="tests/known_bugs", metavar="DIR", help="where its regression test is written"
    )
    parser.add_argument("--no-save", action="store_true", help="print the scenario and write nothing")
    parser.add_argument("--set", action="append", default=[], metavar="PATH=VALUE", help="such as network.loss=1%%")
    worker_options(parser)
    common.output_options(parser)


def execute(arguments: argparse.Namespace) -> int:
    loaded, seed = common.load_scenario_or_saved_run(arguments.file, tuple(arguments.set), arguments.seed)
    result = report_worker_errors(lambda: _run_shrinker(arguments, loaded, seed))
    saved_files = None if arguments.no_save else _write(result, arguments)
    if arguments.json:
        print_json(arguments, "shrink", _as_json(result, saved_files))
    else:
        from reports.console import console
        from reports.shrinks import show_shrunk

        show_shrunk(console(plain=arguments.plain, color=arguments.color), result, saved_files)
    return status.INTERRUPTED if result.interrupted else status.PASS


def _budget(arguments: argparse.Namespace) -> ShrinkBudget:
    try:
        seconds = common.parse_seconds(arguments.time_limit)
    except ValueError as error:
        raise UsageError(f"--for: {error}") from None
    if arguments.runs < 1 or arguments.retry_seeds < 0:
        raise UsageError("--runs: expected 1 or more, and --retry-seeds 0 or more")
    return ShrinkBudget(arguments.runs, seconds, arguments.retry_seeds)


def _run_shrinker(arguments: argparse.Namespace, loaded: LoadedScenario, seed: int) -> Shrunk:
    budget, executor = _budget(arguments), executor_of(arguments)
    import_paths, on_step = folders_near(loaded.path), _progress(arguments)
    try:
        return shrink(
            loaded,
            seed,
            check=arguments.check,
            executor=executor,
            budget=budget,
            import_paths=import_paths,
            on_step=on_step,
        )
    except NothingToShrink as error:
        raise UsageError(str(error), status.NOTHING_TO_RUN) from None
    except NotReproducible as error:
        raise UsageError(str(error), status.CRASHED) from None


def _progress(arguments: argparse.Namespace) -> Callable[[str], None]:
    """Return a progress callback. It prints every step to a terminal, but only occasional steps to a file or pipe."""
    if arguments.json or arguments.quiet:
        return lambda _: None
    if sys.stderr.isatty():
        return lambda step: print(f"  {step}", file=sys.stderr, flush=True)
    return ProgressLine().show


def _write(result: Shrunk, arguments: argparse.Namespace) -> SavedFiles:
    try:
        return save_regression(result, Path(arguments.out), Path(arguments.tests))
    except OSError as error:
        raise UsageError(f"{error.filename}: {error.strerror} (--no-save prints the scenario)") from None


def _as_json(result: Shrunk, saved_files: SavedFiles | None) -> output.Shrink:
    return {
        "seed": result.seed,
        "kind": str(result.kind),
        "check": result.kind.check,
        "detail": result.run_summary.detail,
        "finished": result.is_minimal,
        "interrupted": result.interrupted,
        "runs": result.runs,
        "steps": list(result.steps),
        "before": _size(result.size_before),
        "after": _size(result.size_after),
        "needed": result.needed,  # the faults that the failure needs
        "network": result.network_description,
        "scenario": result.case.data,
        "file": None if saved_files is None else str(saved_files.scenario),
        "test": None if saved_files is None or saved_files.test is None else str(saved_files.test),
    }


def _size(size: ScenarioSize) -> output.Size:
    return {
        "faults": size.faults,
        "nodes": size.nodes,
        "clients": size.clients,
        "operations": size.operations,
        "duration_ns": size.duration_ns,
        "events": size.events,
        "stalls": size.stalls,
    }
