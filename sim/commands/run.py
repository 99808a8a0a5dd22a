"""`sim run FILE`: run a scenario with one seed, save the run, and print the verdicts of its checks."""

from __future__ import annotations

import argparse
import sys
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from reports.github_actions import Annotation, annotate
from reports.junit import junit_of, unmet_expectation
from reports.performance import performance_by_verb
from sim.commands import common
from sim.commands.output import print_json
from sim.commands.run_progress import showing_progress
from sim.commands.saving import save_run
from sim.execution import run_files
from sim.execution.result import Run
from sim.execution.running import run
from sim.explore.commands import reproduce_command
from sim.output import status
from sim.scenario.deployment import runs_programs
from sim.scenario.loader import LoadedScenario

if TYPE_CHECKING:
    from reports.recording import Recording


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("file", metavar="FILE", help="a scenario, such as scenarios/raft/partition.yaml")
    parser.add_argument("--seed", type=common.parse_seed, help="default: the scenario's seed")
    parser.add_argument("--set", action="append", default=[], metavar="PATH=VALUE", help="such as network.loss=1%%")
    parser.add_argument("--stop-at-violation", action="store_true", help="the same as --set stop=violation")
    parser.add_argument("--trace", action="store_true", help="save the whole trace, even if the run passes or is long")
    parser.add_argument("--states", action="store_true", help="like --trace, and save the actors' fields for the page")
    parser.add_argument(
        "-o",
        "--output",
        "--save",
        dest="save",
        default="runs",
        metavar="DIR",
        help="where to save the run (default: runs)",
    )
    parser.add_argument("--no-save", action="store_true", help="do not save results")
    parser.add_argument("--junit", metavar="FILE", help="also write JUnit XML, a test case for each check")
    common.output_options(parser)


def execute(arguments: argparse.Namespace) -> int:
    """Run the scenario and return the exit status. The verdict is printed even if the run cannot be saved."""
    stop = ("stop=violation",) if arguments.stop_at_violation else ()
    with common.errors_in_junit(arguments.junit, arguments.file):
        loaded = common.load_scenario(arguments.file, (*arguments.set, *stop))
        seed = loaded.scenario.seed if arguments.seed is None else arguments.seed
        with showing_progress(quiet=arguments.quiet or arguments.json):
            result, recording = common.report_model_crash(
                lambda: _run(
                    loaded, seed, recorded=arguments.trace, states=arguments.states, saved=not arguments.no_save
                ),
                reproduce_command(loaded, seed),
                verbose=arguments.verbose,
            )
    saved_path, save_error = ("", "") if arguments.no_save else _save(result, loaded, arguments.save, recording)
    if arguments.json:
        performance = performance_by_verb(result.history, result.virtual_ns - result.origin_ns)
        print_json(arguments, "run", {**run_files.json_body(result, saved_path), "performance": performance})
    else:
        from reports.console import console, show_run

        out = console(plain=arguments.plain, color=arguments.color)
        show_run(out, result, saved_path=saved_path, verbose=arguments.verbose)
    if arguments.junit:
        common.write(arguments.junit, junit_of(result))
    annotate(f"{result.scenario} seed {result.seed}: {result.verdict}", _annotations(result, arguments.file))
    if save_error:
        sys.stdout.flush()
        print(f"sim: {save_error}", file=sys.stderr)
    return common.run_exit_status(result) or (status.USAGE if save_error else status.PASS)


def _run(
    loaded: LoadedScenario, seed: int, *, recorded: bool, states: bool, saved: bool
) -> tuple[Run, Recording | None]:
    """Also record a run that is expected to fail, and one of real programs, where recording adds little."""
    in_case = saved and (loaded.scenario.expect != "pass" or runs_programs(loaded.scenario))
    if not (recorded or states or in_case):
        return run(loaded, seed), None
    from reports.recording import run_recorded
    from reports.saved_runs import within_size_limit

    result, recording = run_recorded(loaded, seed, states=states)
    if recorded or states:
        return result, recording
    return replace(result, trace=()), within_size_limit(result, recording) if result.failed else None


def _annotations(result: Run, file: str) -> list[Annotation]:
    """Return the CI annotations. A run that met the scenario's `expect` has none."""
    if result.as_expected:
        return []
    # An idle check had nothing to judge in this run.
    undecided = [verdict for verdict in result.checks if verdict.status != "pass" and not verdict.idle]
    annotations = [
        Annotation(file, verdict.check, verdict.detail, result.reproduce)
        for verdict in result.new_failures or undecided
    ]
    return annotations or [Annotation(file, "expect", unmet_expectation(result), result.reproduce)]


def _save(result: Run, loaded: LoadedScenario, folder: str, recording: Recording | None) -> tuple[str, str]:
    """Return the saved run's folder and an error message. One of the two is empty."""
    try:
        return str(save_run(result, loaded, Path(folder), recording)), ""
    except (OSError, ValueError) as error:
        reason = getattr(error, "strerror", None) or str(error)
        return "", f"the run cannot be saved in {folder}: {reason} (--no-save skips saving)"
