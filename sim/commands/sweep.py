"""`sim sweep FILE`: run a scenario with many seeds and report the kinds and rates of failure."""

import argparse
import sys
from collections.abc import Mapping
from pathlib import Path

import msgspec

from reports.github_actions import Annotation, annotate
from reports.progress import ProgressLine
from reports.sweeps import progress_line
from sim.commands import common, output, sensitivity
from sim.commands.failures import failures_as_json, known_as_json
from sim.commands.output import print_json
from sim.commands.saving import save_failures
from sim.commands.usage import UsageError
from sim.commands.workers import executor_of, report_worker_errors, worker_options
from sim.explore.commands import reproduce_command
from sim.explore.row import RunSummary
from sim.explore.sweeps.results import RESULTS_FILE
from sim.explore.sweeps.seeds import SEED_LIMIT, NoSeeds, cross_product, parse_seeds, parse_vary_option
from sim.explore.sweeps.spec import SweepSpec
from sim.explore.sweeps.summary import SweepSummary, summarise, sweep_exit_status
from sim.explore.sweeps.sweep import CannotRun, Progress, Sweep, sweep
from sim.output import status
from sim.scenario.errors import ScenarioErrors
from sim.scenario.folders import folders_near
from sim.scenario.loader import LoadedScenario
from sim.scenario.overrides import vary_combinations

_SLOW_SEED_S, _LONG_SWEEP_S = 5, 120


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("file", metavar="FILE", help="a scenario, such as scenarios/raft/partition.yaml")
    parser.add_argument("--seeds", metavar="N|A..B", help="a number of seeds starting at 1, or a range (default: 100)")
    parser.add_argument("--for", dest="time_limit", metavar="TIME", help="start new runs for this long, such as 10m")
    parser.add_argument("--until-failure", action="store_true", help="stop at the first seed that fails")
    parser.add_argument("--resume", action="store_true", help="skip runs that are already in the results file")
    parser.add_argument("--vary", action="append", default=[], metavar="PATH=a,b", help="run with each of these values")
    parser.add_argument(
        "--range", action="append", default=[], metavar="PATH=A..B", help="sample this range, one value per seed"
    )
    parser.add_argument("--set", action="append", default=[], metavar="PATH=VALUE", help="such as network.loss=1%%")
    parser.add_argument("--coverage", action="store_true", help="estimate how much behaviour the sweep has not covered")
    parser.add_argument("--needs", action="store_true", help="group failures by the kinds of fault that they need")
    parser.add_argument("--run-limit", default="600s", metavar="TIME", help="wall-clock limit of each run")
    parser.add_argument(
        "-o",
        "--output",
        "--save",
        dest="save",
        default="runs",
        metavar="DIR",
        help="where to save the results (default: runs)",
    )
    parser.add_argument("--no-save", action="store_true", help="do not save results")
    parser.add_argument("--junit", metavar="FILE", help="also write JUnit XML")
    worker_options(parser)
    common.output_options(parser)


def execute(arguments: argparse.Namespace) -> int:
    with common.errors_in_junit(None if arguments.range else arguments.junit, arguments.file):
        loaded = common.load_scenario(arguments.file, tuple(arguments.set))
        spec = _build_spec(arguments, loaded)
        if arguments.range:
            return sensitivity.execute(arguments, spec)
        result = _run(arguments, spec)
    summary = summarise(result)
    saved = {} if arguments.no_save else save_failures(loaded, summary.failure_groups, Path(arguments.save))
    if arguments.json:
        print_json(arguments, "sweep", _as_json(result, summary, saved))
    else:
        from reports.console import console
        from reports.sweeps import show_sweep

        out = console(plain=arguments.plain, color=arguments.color)
        show_sweep(out, result, summary, verbose=arguments.verbose, saved=saved)
    if arguments.junit:  # after printing, so that a write error does not lose the result
        _write_junit(result, arguments.junit)
    _annotate(result, summary, arguments.file)
    return sweep_exit_status(result, summary)


def _run(arguments: argparse.Namespace, spec: SweepSpec) -> Sweep:
    file = None if arguments.no_save else Path(arguments.save) / spec.loaded.scenario.name / RESULTS_FILE
    progress = ProgressLine(quiet=arguments.json or arguments.quiet)
    has_estimated = arguments.json or arguments.quiet

    def show(state: Progress) -> None:
        nonlocal has_estimated
        if state.newly_run and not has_estimated:
            has_estimated = True
            if estimate := _estimate(state):
                progress.clear()
                print(estimate, file=sys.stderr, flush=True)
        progress.show(progress_line(state))

    try:
        return report_worker_errors(lambda: sweep(spec, executor_of(arguments), file, show))
    except CannotRun as error:
        raise UsageError(str(error), status.CRASHED, with_program_name=False) from None
    except ScenarioErrors as error:
        raise UsageError(str(error), with_program_name=False) from None
    finally:
        progress.clear()


def _estimate(first: Progress) -> str:
    """After the first result of a sweep of slow seeds, say how long the rest takes at that pace."""
    if first.total is None or first.elapsed_s < _SLOW_SEED_S:
        return ""
    rounds = -(-first.total // first.workers) - -(-first.done // first.workers)
    if (left_s := rounds * first.elapsed_s / -(-first.newly_run // first.workers)) < _LONG_SWEEP_S:
        return ""
    left = f"{left_s / 60:.0f} min" if left_s < 7200 else f"{left_s / 3600:.1f} h"
    return (
        f"the first seed took {first.elapsed_s:.0f}s, so the other {first.total - first.done:,} runs take "
        f"about {left}, or less if they can start from its snapshot; `--for 10m` sets a time budget instead"
    )


def _annotate(result: Sweep, summary: SweepSummary, file: str) -> None:
    """Report failures to GitHub Actions, except those that the scenario expects."""
    spec = result.spec
    annotations = [
        Annotation(
            file,
            failure.kind.check,
            f"{failure.detail}\n{failure.count:,} of {summary.runs_with_verdict:,} runs",
            reproduce_command(spec.loaded, failure.example_run.seed, failure.example_run.varied_overrides),
        )
        for failure in summary.failure_groups
        if failure.first_failure_count and not failure.example_run.as_expected
    ]
    annotate(
        f"{spec.loaded.scenario.name}: {summary.failed:,} of {summary.runs_with_verdict:,} runs failed", annotations
    )


def _build_spec(arguments: argparse.Namespace, loaded: LoadedScenario) -> SweepSpec:
    """Build the sweep from the options. Every seed runs at every point (a combination of varied values)."""
    try:
        default = "100" if arguments.time_limit is None else f"1..{SEED_LIMIT - 1}"
        seeds = parse_seeds(arguments.seeds or default)
        axes = [parse_vary_option(text) for text in arguments.vary]
        time_limit_s = None if arguments.time_limit is None else common.parse_seconds(arguments.time_limit)
        run_timeout_s = common.parse_seconds(arguments.run_limit)
    except ValueError as error:
        raise UsageError(str(error), status.NOTHING_TO_RUN if isinstance(error, NoSeeds) else status.USAGE) from None
    all_points = tuple(cross_product(vary_combinations(loaded.scenario), axes))
    import_paths, coverage = folders_near(arguments.file), arguments.coverage
    return SweepSpec(
        loaded,
        seeds,
        all_points,
        arguments.until_failure,
        time_limit_s,
        arguments.resume,
        run_timeout_s,
        import_paths,
        coverage,
        arguments.needs,
        stop_if_broken=True,
    )


def _write_junit(result: Sweep, path: str) -> None:
    from sim.explore.sweeps.junit import junit

    common.write(path, junit(result))


def _as_json(result: Sweep, summary: SweepSummary, saved: Mapping[RunSummary, Path]) -> output.Sweep:
    spec = result.spec
    requested = None if spec.time_limit_s is not None else len(spec.seeds)
    unknown = dict(summary.outcomes).get("unknown", 0)
    ran = summary.runs - result.reused
    return {
        "scenario": spec.loaded.scenario.name,
        "expect": spec.loaded.scenario.expect,
        "executor": result.executor,
        "interrupted": result.interrupted,
        "points": [list(point) for point in spec.points],
        "runs": summary.runs,
        "seeds": {"asked": requested, "run": summary.runs, "unknown": unknown},
        "reused": result.reused,
        "outcomes": dict(summary.outcomes),
        "decided": summary.runs_with_verdict,
        "failed": summary.failed,
        "rule_of_three": summary.failure_rate_upper_bound,
        "failures": failures_as_json(spec.loaded, summary.failure_groups, saved),
        "residual": None if summary.coverage_estimate is None else msgspec.to_builtins(summary.coverage_estimate),
        "fired": dict(summary.fault_counts),
        "skipped": [{"kind": kind, "reason": reason, "count": count} for kind, reason, count in summary.skip_counts],
        "undecided": [
            {"detail": group[0].detail, "count": len(group), "seeds": sorted({row.seed for row in group})}
            for group in summary.unknown_runs
        ],
        "run_notes": [{"note": one.note, "count": one.count, "seeds": list(one.seeds)} for one in summary.note_groups],
        "exposure": [
            {"system": one.system, "role": one.role, "runs": one.runs, "kinds": dict(one.kinds)}
            for one in summary.exposure
        ],
        "known": known_as_json(summary.known),
        "never_fired": list(summary.never_fired),
        "never_reached": list(summary.never_reached),
        "notes": list(result.notes),
        "cpu_s": round(summary.cpu_s, 3),
        "found_cpu_s": None if summary.cpu_to_first_failure_s is None else round(summary.cpu_to_first_failure_s, 3),
        "rate_per_s": round(ran / result.wall_s, 3) if result.wall_s else None,
        "results": None if result.file is None else str(result.file),
    }
