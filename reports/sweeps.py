"""Prints the result of `sim sweep`, which runs one scenario with many seeds.

A point is one combination of varied scenario values. A row is the result of one seed at one point.
"""

from collections.abc import Sequence

from rich.console import Console
from rich.text import Text

from reports.tables import show_table
from sim.explore.commands import reproduce_command, shrink_command
from sim.explore.statistics import ConfidenceInterval, format_percent
from sim.explore.sweeps.coverage_estimate import CoverageEstimate
from sim.explore.sweeps.summary import FailureGroup, SweepSummary, format_failure_count
from sim.explore.sweeps.sweep import Progress, Sweep
from sim.scenario.loader import LoadedScenario
from sim.world.units import SECOND, format_ns

_POINTS_MAX = 8
_KINDS_MAX = 9
_COMMANDS_MAX = 2  # the number of failures whose reproduce commands are printed


def show_sweep(out: Console, sweep: Sweep, summary: SweepSummary, *, verbose: bool = False) -> None:
    """Print the failures by kind. If there are none, print an upper confidence bound on the failure rate."""
    out.print(Text(_head(sweep, summary), "bold"))
    for line in _summary_lines(sweep, summary):
        out.print(f"  {line}")
    if len(sweep.spec.points) > 1:
        _show_points(out, sweep, None if verbose else _POINTS_MAX)
    if summary.failure_groups:
        show_failure_groups(out, sweep.spec.loaded, summary.failure_groups, verbose=verbose)
    out.print(_conclusion(summary))


def _head(sweep: Sweep, summary: SweepSummary) -> str:
    name = sweep.spec.loaded.scenario.name
    rate = f"{(summary.runs - sweep.reused) / sweep.wall_s:.1f}/s" if sweep.wall_s else ""
    points = len(sweep.spec.points)
    title = f"{name}  {summary.runs:,} runs" + (f" at {points} points" if points > 1 else "")
    reused = f", {sweep.reused:,} of them reused" if sweep.reused else ""
    interrupted = "  INTERRUPTED" if sweep.interrupted else ""
    return f"{title}{reused}  {sweep.wall_s:.1f}s wall, {rate}  {sweep.executor}{interrupted}"


def _summary_lines(sweep: Sweep, summary: SweepSummary) -> list[str]:
    lines = ["outcomes    " + ", ".join(f"{count:,} {name}" for name, count in summary.outcomes)]
    if sweep.spec.time_limit_s is not None:
        lines.append(f"processor   {_format_cpu_time(sweep, summary)}")
    if summary.fault_counts:
        lines.append("faults      " + ", ".join(f"{count:,} {kind}" for kind, count in summary.fault_counts))
    if summary.never_fired:
        lines.append("never fired " + ", ".join(summary.never_fired))
    if summary.never_reached:
        lines.append("never reached: sometimes " + ", ".join(summary.never_reached))
    lines += _unknown_reason_lines(sweep)
    if summary.coverage_estimate is not None:
        lines += _coverage_lines(summary.coverage_estimate)
    lines += [f"note        {note}" for note in sweep.notes]
    if sweep.file is not None:
        lines.append(f"rows        {sweep.file}")
    return lines


def _format_cpu_time(sweep: Sweep, summary: SweepSummary) -> str:
    virtual = format_ns(sum(row.virtual_ns for row in sweep.rows) // SECOND * SECOND)
    per_run = f"{summary.cpu_s / summary.runs:.2f}s a run" if summary.runs else "no run"
    first_failure = (
        ""
        if summary.cpu_to_first_failure_s is None
        else f"; the first failure took {summary.cpu_to_first_failure_s:.1f}s"
    )
    return f"{summary.cpu_s:.1f}s, {per_run}, for {virtual} of simulated time{first_failure}"


def _coverage_lines(coverage: CoverageEstimate) -> list[str]:
    """Describe the coverage so far, and estimate what is still unseen. Runs with equal coverage form a class."""
    advice = "flat: try another scenario instead of more seeds" if coverage.flat else "rising: more seeds show more"
    share = f"{format_percent(coverage.new_class)} ({format_interval(coverage.interval)})"
    next_run = f"the next run adds a class with probability {share}, and {coverage.new_features:.2g} new features"
    return [
        f"behaviour   {coverage.features:,} features, at least {coverage.features_in_all:,.0f} in all; {advice}",
        f"            {coverage.classes:,} classes in {coverage.runs:,} runs; {next_run}, under this distribution",
    ]


def _unknown_reason_lines(sweep: Sweep) -> list[str]:
    """List each reason for an unknown verdict once, with its smallest seed."""
    rows = [row for row in sweep.rows if not row.has_verdict]
    reasons: dict[str, list[int]] = {}
    for row in rows:
        reasons.setdefault(row.detail.partition(":")[0] or "nothing happened", []).append(row.seed)
    details = {row.seed: row.detail for row in reversed(rows)}
    return [f"undecided   {len(seeds):,}: {details[min(seeds)]} (seed {min(seeds)})" for seeds in reasons.values()]


def show_failure_groups(
    out: Console, loaded: LoadedScenario, kinds: Sequence[FailureGroup], *, verbose: bool = False
) -> None:
    _list_kinds(out, kinds, None if verbose else _KINDS_MAX)
    _show_commands(out, loaded, kinds, None if verbose else _COMMANDS_MAX)


def _list_kinds(out: Console, kinds: Sequence[FailureGroup], limit: int | None) -> None:
    body = [
        (
            Text(failure.kind.check, "bold red" if failure.first_failure_count else ""),
            f"{failure.first_failure_count:,}",
            f"{failure.count:,}",
            format_percent(failure.share),
            format_interval(failure.interval),
            str(failure.example_run.seed),
            failure.kind.sentence,
        )
        for failure in kinds[:limit]
    ]
    show_table(out, ("fails by", "first", "runs", "share", "95%", "seed", "how"), body, right_aligned=(1, 2, 3, 4, 5))
    _show_hidden_count(out, len(kinds), len(body), "kinds of failure")


def _show_hidden_count(out: Console, total: int, shown: int, noun: str) -> None:
    if total > shown:
        out.print(f"  ... {total - shown} more {noun} with -v")


def format_interval(interval: ConfidenceInterval) -> str:
    return f"{format_percent(interval.low)} to {format_percent(interval.high or 0)}"


def _show_points(out: Console, sweep: Sweep, limit: int | None) -> None:
    body = []
    for point in sweep.spec.points[:limit]:
        rows = [row for row in sweep.rows if row.varied_overrides == point]
        failed, unknown = sum(row.failed for row in rows), sum(row.outcome == "unknown" for row in rows)
        body.append((" ".join(point), f"{len(rows):,}", f"{failed:,}", f"{unknown:,}"))
    show_table(out, ("point", "runs", "failed", "unknown"), body, right_aligned=(1, 2, 3))
    _show_hidden_count(out, len(sweep.spec.points), len(body), "points")


def _show_commands(out: Console, loaded: LoadedScenario, kinds: Sequence[FailureGroup], limit: int | None) -> None:
    """Print the commands that reproduce and shrink each kind of failure that came first in some run."""
    shown = [failure for failure in kinds if failure.first_failure_count] or kinds[:1]
    for failure in shown[:limit]:
        row = failure.example_run
        out.print(Text(f"  {row.detail}"))
        out.print(f"    Reproduce  {reproduce_command(loaded, row.seed, row.varied_overrides)}")
        if row.outcome == "violation":
            out.print(f"    Shrink     {shrink_command(loaded, row.seed, row.varied_overrides)}")


def _conclusion(summary: SweepSummary) -> Text:
    if summary.failed:
        return Text.assemble(("FAIL", "bold red"), f"  {format_failure_count(summary)}")
    if summary.failure_rate_upper_bound is None:
        return Text.assemble(("??", "yellow"), "  nothing was decided")
    bound = format_percent(summary.failure_rate_upper_bound)
    title = f"  0 of {summary.runs_with_verdict:,} failed: with 95% confidence fewer than {bound} of seeds fail"
    return Text.assemble(("PASS", "green"), title + " under this scenario's distribution")


def progress_line(progress: Progress) -> str:
    rate = progress.newly_run / progress.elapsed_s if progress.elapsed_s else 0.0
    total = "" if progress.total is None else f" of {progress.total:,}"
    kinds = ", ".join(f"{count:,} {check}" for check, count in progress.failures_by_check)
    failed = f"  {progress.failed:,} failed ({kinds})" if progress.failed else ""
    left = ""
    if progress.total is not None and rate:
        left = f"  {(progress.total - progress.done) / rate:.0f}s left"
    return f"{progress.done:,}{total} runs  {rate:.1f}/s{failed}{left}"
