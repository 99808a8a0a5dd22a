"""`sim mutants [MODEL]`: measure how quickly the checks find each mutant (a model with a deliberate bug).

The search for each mutant is repeated, and each repetition runs new seeds until a check fails. To detect false alarms,
the command also runs the reference, which is the model without a bug.
"""

import argparse
from pathlib import Path
from typing import Any

import msgspec

from reports.progress import ProgressLine
from sim.commands import common, unguarded
from sim.commands.output import print_json
from sim.commands.usage import UsageError
from sim.commands.workers import executor_of, report_worker_errors, worker_options
from sim.explore.kill_matrix.matrix import KillMatrix, MatrixBudget, MatrixCell
from sim.explore.kill_matrix.measure import measure_kill_matrix
from sim.explore.kill_matrix.scenarios import MutantScenario, NoScenario, chosen_mutants, scenarios_for_mutant
from sim.explore.kill_matrix.strategy_comparison import StrategyComparison, StrategyResult, compare_strategies
from sim.explore.searching.strategies import STRATEGIES, validate_strategy
from sim.explore.shrunk import ShrinkBudget
from sim.model import Model, Mutant, UnknownModel, find_model, model_names
from sim.output import status
from sim.output.suggestions import did_you_mean
from sim.scenario.errors import ScenarioErrors
from sim.scenario.folders import folders_near
from sim.scenario.user_modules import add_import_paths

_DEFAULT_SEEDS = 200
_SEEDS_MAX = 1_000_000
"""The most seeds per repetition when --for limits the CPU time. The time limit is normally reached first."""


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("model", nargs="?", metavar="MODEL", help="default: every model that has mutants")
    parser.add_argument("--mutant", action="append", default=[], metavar="NAME", help="select a mutant (repeatable)")
    parser.add_argument("--repeat", type=int, default=10, metavar="R", help="repetitions, each with different seeds")
    parser.add_argument("--seeds", type=int, metavar="N", help="maximum seeds per repetition (default: 200)")
    parser.add_argument(
        "--for",
        dest="time_limit",
        metavar="TIME",
        help="maximum CPU time per repetition, such as 30s; with --generate, the time limit for starting runs",
    )
    parser.add_argument("--reference", type=int, default=20, metavar="N", help="minimum runs of the correct model")
    parser.add_argument("--swarm", action="store_true", help="also run the model's scenarios that mix all faults")
    parser.add_argument("--scenario", action="append", default=[], metavar="FILE", help="add a scenario (repeatable)")
    parser.add_argument(
        "--strategy",
        "--strategies",
        dest="strategy",
        action="append",
        default=[],
        metavar="S,S",
        help=f"search strategies to compare: {', '.join(STRATEGIES)}; some take a number: priorities:4, delays:1",
    )
    parser.add_argument(
        "--families",
        type=int,
        default=0,
        metavar="N",
        help="for each kind of fault, also run N seeds without that kind",
    )
    parser.add_argument("--shrink", action="store_true", help="shrink one failing run of each mutant")
    unguarded.options(parser)
    worker_options(parser)
    common.output_options(parser)


def execute(arguments: argparse.Namespace) -> int:
    """Return 1 if a mutant survived or a check failed on the reference."""
    if arguments.generate:
        return unguarded.execute(arguments)
    unguarded.reject_generate_options(arguments)
    cpu_s = None if arguments.time_limit is None else _seconds(arguments.time_limit)
    seeds = (_DEFAULT_SEEDS if cpu_s is None else _SEEDS_MAX) if arguments.seeds is None else arguments.seeds
    if min(arguments.repeat, seeds, arguments.reference) < 1:
        raise UsageError("--repeat, --seeds and --reference: expected 1 or more")
    targets = [target for model in _models(arguments) for target in _targets(model, arguments)]
    if not targets:
        raise UsageError("no model has a mutant", status.NOTHING_TO_RUN)
    if arguments.families < 0:
        raise UsageError("--families: expected a number of seeds")
    budget = MatrixBudget(
        arguments.repeat, seeds, arguments.reference, seeds_per_family=arguments.families, cpu_limit_s=cpu_s
    )
    if arguments.strategy:
        return _compare_strategies(arguments, targets, budget)
    shrink_budget = ShrinkBudget(runs=300, seconds=40.0) if arguments.shrink else None
    progress = ProgressLine(quiet=arguments.json or arguments.quiet)
    import_paths = _import_paths(arguments)
    try:
        matrix = report_worker_errors(
            lambda: measure_kill_matrix(
                targets,
                budget,
                executor_of(arguments),
                import_paths,
                shrinking=shrink_budget,
                on_progress=progress.show,
            )
        )
    finally:
        progress.clear()
    if arguments.json:
        print_json(arguments, "mutants", _as_json(matrix))
    else:
        from reports.console import console
        from reports.mutants import show_matrix

        show_matrix(console(plain=arguments.plain, color=arguments.color), matrix)
    return _exit_status(matrix)


def _seconds(text: str) -> float:
    try:
        return common.parse_seconds(text)
    except ValueError as error:
        raise UsageError(f"--for: {error}") from None


def _compare_strategies(
    arguments: argparse.Namespace, targets: list[tuple[str, Mutant, MutantScenario]], budget: MatrixBudget
) -> int:
    strategies = list(dict.fromkeys(strategy for text in arguments.strategy for strategy in text.split(",")))
    try:
        for strategy in strategies:
            validate_strategy(strategy)
    except ValueError as error:
        raise UsageError(str(error)) from None
    results, comparisons = report_worker_errors(
        lambda: compare_strategies(
            targets, strategies, budget, executor_of(arguments), import_paths=_import_paths(arguments)
        )
    )
    if arguments.json:
        results_json = [_strategy_as_json(result) for result in results]
        comparisons_json = [_comparison_as_json(comparison) for comparison in comparisons]
        print_json(arguments, "mutants", {"strategies": results_json, "comparisons": comparisons_json})
    else:
        from reports.console import console
        from reports.searches import show_strategy_comparison

        show_strategy_comparison(console(plain=arguments.plain, color=arguments.color), results, comparisons)
    return status.PASS


def _strategy_as_json(result: StrategyResult) -> dict[str, object]:
    return {
        "mutant": result.mutant,
        "ground": result.scenario,
        "strategy": result.strategy,
        "waits": msgspec.to_builtins(result.detection_times),
        "cpu_s": result.cpu_s,
        "problem": result.not_run_reason,
        "said": result.summary,
        "median": result.median_runs_to_detect,
        "undetected_after": result.survival_curve,
    }


def _comparison_as_json(comparison: StrategyComparison) -> dict[str, object]:
    return {
        "mutant": comparison.mutant,
        "one": comparison.first_strategy,
        "other": comparison.second_strategy,
        "p": comparison.p,
        "corrected": comparison.corrected_p,
    }


def _import_paths(arguments: argparse.Namespace) -> tuple[str, ...]:
    return folders_near(arguments.scenario[0]) if arguments.scenario else (str(Path.cwd()),)


def _models(arguments: argparse.Namespace) -> list[Model]:
    add_import_paths(_import_paths(arguments))
    try:
        names = [arguments.model] if arguments.model else model_names()
        return [model for model in map(find_model, names) if model.mutants]
    except UnknownModel as error:
        hint = f": {error.reason}" if error.reason else did_you_mean(error.name, error.known)
        raise UsageError(f"no model named {error.name!r}{hint}") from None


def _targets(model: Model, arguments: argparse.Namespace) -> list[tuple[str, Mutant, MutantScenario]]:
    """Pair each selected mutant with the scenarios to run it on."""
    name = arguments.model or model.name
    for requested in arguments.mutant:
        if requested not in model.mutants:  # `in` also accepts the former names of renamed mutants
            hint = model.extension_hint(requested) or did_you_mean(requested, tuple(model.mutants))
            raise UsageError(f"{name} has no mutant {requested!r}{hint}")
    try:
        return [
            (name, mutant, scenario)
            for mutant in chosen_mutants(model, arguments.mutant)
            for scenario in scenarios_for_mutant(name, mutant, swarm=arguments.swarm, extra_files=arguments.scenario)
        ]
    except ScenarioErrors as error:
        raise UsageError(str(error), with_program_name=False) from None
    except NoScenario as error:
        raise UsageError(str(error)) from None


def _exit_status(matrix: KillMatrix) -> int:
    if matrix.interrupted:
        return status.INTERRUPTED
    alarms = any(reference.alarms for reference in matrix.reference)
    return status.VIOLATION if alarms or matrix.survivors else status.PASS


def _as_json(matrix: KillMatrix) -> dict[str, Any]:
    return {
        "repeat": matrix.plan.repeat,
        "limit": matrix.plan.max_seeds,
        "found_a_minute": round(matrix.kills_per_cpu_minute, 3),
        "interrupted": matrix.interrupted,
        "survivors": list(matrix.survivors),
        "mutants": [_cell_as_json(cell) for cell in matrix.cells],
        "false_positives": [
            {"scenario": reference.scenario.loaded.path, "seed": row.seed, "check": row.check, "detail": row.detail}
            for reference in matrix.reference
            for row in reference.alarms
        ],
        "reference": [
            {
                "scenario": reference.scenario.loaded.path,
                "runs": len(reference.rows),
                "alarms": [{"seed": row.seed, "check": row.check, "detail": row.detail} for row in reference.alarms],
            }
            for reference in matrix.reference
        ],
    }


def _cell_as_json(cell: MatrixCell) -> dict[str, Any]:
    """Describe the results of one mutant on one scenario. A kill is a run that found the mutant."""
    share, interval = cell.kill_probability
    shrunk = cell.shrunk_size
    return {
        "model": cell.model,
        "id": cell.mutant.name,
        "about": cell.mutant.about,
        "promise": list(cell.mutant.breaks),  # the checks that should find the mutant
        "scenario": cell.scenario.loaded.path,
        "killed": cell.killed,
        "found_by": dict(cell.found_by),
        "strategy": "random",
        "median": cell.median_runs_to_kill,
        "low": cell.median_runs_interval.low,
        "high": cell.median_runs_interval.high,
        "waits": [{"runs": repetition.runs, "found": repetition.found} for repetition in cell.detection_times],
        "undetected_after": [[runs, share_left] for runs, share_left in cell.survival_curve],
        "runs": len(cell.rows),
        "kills": len(cell.kills),
        "kill_share": share,
        "kill_low": interval.low,
        "kill_high": interval.high,
        "cpu_s": cell.cpu_median_s,
        "other_checks": dict(cell.other_failed_checks),
        "without": {
            family: repetition.runs if repetition.found else None
            for family, repetition in cell.detection_without_family
        },
        "needs": None if cell.needed_families is None else list(cell.needed_families),
        "smallest_plan": None
        if shrunk is None
        else {
            "check": shrunk.check,
            "faults": shrunk.faults,
            "kinds": list(shrunk.kinds),
            "nodes": shrunk.nodes,
            "duration_ns": shrunk.duration_ns,
            "events": shrunk.events,
            "finished": shrunk.finished,  # whether shrinking ran to its end
        },
    }
