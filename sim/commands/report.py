"""`sim report RUN -o FILE`: write a run, a sweep or mutation-testing results as a self-contained HTML page."""

from __future__ import annotations

import argparse
from pathlib import Path
from typing import TYPE_CHECKING

from sim.commands import common
from sim.commands.recorded import is_scenario, load_recording, say_what_is_missing
from sim.commands.usage import UsageError
from sim.explore.sweeps.results import RESULTS_FILE, ResultsError
from sim.output import status
from sim.scenario.errors import ScenarioErrors

if TYPE_CHECKING:
    from reports.page.needed_faults import NeededFaults
    from reports.page.recording import Recording


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "run",
        metavar="RUN",
        help="a saved run, such as runs/raft-partition/7; a scenario, which is run; a sweep's folder or file; "
        "or the output of sim mutants [--generate] --json",
    )
    parser.add_argument("-o", "--output", metavar="FILE", help="the page (default: RUN/page.html, or ./NAME.html)")
    parser.add_argument("--explain", action="store_true", help="mark the faults that the violation needs (slow)")
    parser.add_argument("--states", action="store_true", help="show the actors' fields, even if they were not saved")
    parser.add_argument("--seed", type=common.parse_seed, help="for a scenario (default: the scenario's seed)")
    parser.add_argument("--set", action="append", default=[], metavar="PATH=VALUE", help="such as network.loss=1%%")


def execute(arguments: argparse.Namespace) -> int:
    path = Path(arguments.run)
    page = _page_of(arguments)
    output = Path(arguments.output) if arguments.output else _default_output(path)
    data = page.encode("utf-8")
    common.write(str(output), data)
    print(common.describe_file(output, len(data)))
    return status.PASS


def _default_output(path: Path) -> Path:
    return path / "page.html" if path.is_dir() else Path(f"{path.stem}.html")


def _page_of(arguments: argparse.Namespace) -> str:
    """Detect the type of the input from its first bytes, and render the matching page."""
    path = Path(arguments.run)
    if _first_bytes(path / RESULTS_FILE):
        return _sweep_page(path / RESULTS_FILE)
    header = _first_bytes(path)
    if header.startswith(b"SQLite format 3"):
        return _sweep_page(path)
    if b'"command": "mutants"' in header:
        return _matrix_page(path)
    if b'"command": "unguarded"' in header:  # the output of `sim mutants --generate`
        return _unguarded_page(path)
    from reports.page import page_of

    recording = load_recording(arguments.run, arguments.seed, tuple(arguments.set), states=arguments.states)
    if arguments.explain and not recording.run.failed:
        raise UsageError(f"{arguments.run}: it does not fail, so there is nothing to explain", status.NOTHING_TO_RUN)
    say_what_is_missing(recording)
    return page_of(recording, _needed_faults(arguments.run, recording) if arguments.explain else None)


def _needed_faults(name: str, recording: Recording) -> NeededFaults:
    """Find the faults that the violation needs, as `sim explain` does. That takes further runs, and so the model."""
    from reports.page.needed_faults import NeededFaults, needed_faults_of
    from sim.commands.workers import report_worker_errors
    from sim.explore.explain import explain
    from sim.explore.shrunk import NothingToShrink, NotReproducible, ShrinkBudget

    loaded, seed = recording.loaded, recording.run.seed
    if not is_scenario(Path(name)):
        folder = name if Path(name).is_dir() else str(Path(name).parent)
        loaded, _ = common.load_scenario_or_saved_run(folder, (), seed)
        common.require_same_run(folder, loaded, "--explain")
    try:
        explanation = report_worker_errors(lambda: explain(loaded, seed, budget=ShrinkBudget(runs=300, seconds=120.0)))
    except (NothingToShrink, NotReproducible) as error:
        raise UsageError(str(error), status.CRASHED) from None
    attribution = explanation.attribution
    return (
        NeededFaults()
        if attribution is None
        else needed_faults_of(attribution, explanation.origin_ns, explanation.stalls)
    )


def _first_bytes(path: Path) -> bytes:
    """Return the start of a file, or b"" if it is unreadable. Loading the file later reports that error."""
    try:
        with path.open("rb") as file:
            return file.read(200)
    except OSError:
        return b""


def _sweep_page(path: Path) -> str:
    from reports.page.sweeps import EmptyResultsFile, load_sweep, sweep_page

    try:
        return sweep_page(load_sweep(path))
    except (EmptyResultsFile, ResultsError) as error:
        raise UsageError(str(error)) from None
    except ScenarioErrors as error:
        raise UsageError(
            f"the scenario of this sweep is not valid any more:\n{error}", with_program_name=False
        ) from None


def _matrix_page(path: Path) -> str:
    from reports.page.matrices import InvalidMatrixFile, read_matrix, render_matrix

    try:
        return render_matrix(read_matrix(path.read_bytes()))
    except (InvalidMatrixFile, OSError) as error:
        raise UsageError(f"{path}: {error}") from None


def _unguarded_page(path: Path) -> str:
    from reports.page.unguarded import InvalidMutationFile, read_changes, unguarded_page

    try:
        return unguarded_page(read_changes(path.read_bytes()))
    except (InvalidMutationFile, OSError) as error:
        raise UsageError(f"{path}: {error}") from None
