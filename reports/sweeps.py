"""Prints the result of `sim sweep`, which runs one scenario with many seeds.

A point is one combination of varied scenario values. A row is the result of one seed at one point.
"""

import shlex
import textwrap
from collections.abc import Mapping, Sequence
from pathlib import Path
from types import MappingProxyType

from rich.console import Console
from rich.text import Text

from reports.console import STATUS_LABELS, show_known_entries
from reports.tables import show_table
from sim.explore.commands import explain_command, reproduce_command, shrink_command
from sim.explore.row import RunSummary
from sim.explore.statistics import ConfidenceInterval, format_percent, rule_of_three
from sim.explore.sweeps.coverage_estimate import CoverageEstimate
from sim.explore.sweeps.summary import (
    FailureGroup,
    SweepSummary,
    format_confidence,
    format_failure_count,
    format_note,
    format_skipped,
    verdict_without_failures,
)
from sim.explore.sweeps.sweep import Progress, Sweep
from sim.scenario.loader import LoadedScenario
from sim.world.units import SECOND, format_ns

_POINTS_MAX = 8
_KINDS_MAX = 9
_COMMANDS_MAX = 2  # the number of failures whose reproduce commands are printed
_SEEDS_MAX = 10
_SKIP_REASONS_MAX = 3
_NOTES_MAX = 8
_ENTRIES_MAX = 10

SavedRuns = Mapping[RunSummary, Path]
NONE_SAVED: SavedRuns = MappingProxyType({})


def show_sweep(
    out: Console, sweep: Sweep, summary: SweepSummary, *, verbose: bool = False, saved: SavedRuns = NONE_SAVED
) -> None:
    """Print the failures by kind. If there are none, print an upper confidence bound on the failure rate."""
    out.print(Text(_head(sweep, summary), "bold"))
    for line in _summary_lines(sweep, summary, verbose):
        out.print(f"  {line}")
    if summary.exposure and (summary.fault_counts or summary.skip_counts):
        _show_exposure(out, summary)
    if len(sweep.spec.points) > 1:
        _show_points(out, sweep, None if verbose else _POINTS_MAX)
    if summary.failure_groups:
        show_failure_groups(out, sweep.spec.loaded, summary.failure_groups, verbose=verbose, saved=saved)
    if summary.known.new and (verbose or summary.exposure or sweep.spec.loaded.scenario.known):
        show_known_entries(out, [failure for failure, _ in summary.known.new], None if verbose else _ENTRIES_MAX)
    out.print(_conclusion(sweep, summary))


def _show_exposure(out: Console, summary: SweepSummary) -> None:
    """If no run failed, each system gets the bound that the runs which hit it can give."""
    body = []
    for system in summary.exposure:
        bound = format_percent(rule_of_three(system.runs)) if system.runs and not summary.failed else "-"
        first, *more = textwrap.wrap(system.describe(), max(40, out.width - 60), break_on_hyphens=False)
        body += [
            (system.system, system.role, f"{system.runs:,}", bound, first),
            *(("", "", "", "", line) for line in more),
        ]
    header = ("system", "role", "runs", "bound", "faults that hit its work in progress, with the number of runs")
    show_table(out, header, body, right_aligned=(2, 3))


def _head(sweep: Sweep, summary: SweepSummary) -> str:
    name = sweep.spec.loaded.scenario.name
    rate = f"{(summary.runs - sweep.reused) / sweep.wall_s:.1f}/s" if sweep.wall_s else ""
    points = len(sweep.spec.points)
    title = f"{name}  {summary.runs:,} runs" + (f" at {points} points" if points > 1 else "")
    reused = f", {sweep.reused:,} of them reused" if sweep.reused else ""
    interrupted = "  INTERRUPTED" if sweep.interrupted else ""
    return f"{title}{reused}  {sweep.wall_s:.1f}s wall, {rate}  {sweep.executor}{interrupted}"


def _summary_lines(sweep: Sweep, summary: SweepSummary, verbose: bool) -> list[str]:
    lines = ["outcomes    " + ", ".join(f"{count:,} {name}" for name, count in summary.outcomes)]
    if sweep.spec.time_limit_s is not None:
        lines.append(f"processor   {_format_cpu_time(sweep, summary)}")
    if summary.fault_counts:
        lines.append("faults      " + ", ".join(f"{count:,} {kind}" for kind, count in summary.fault_counts))
    if summary.skip_counts:
        lines.append(f"skipped     {format_skipped(summary, None if verbose else _SKIP_REASONS_MAX)}")
    if summary.never_fired:
        lines.append("never fired " + ", ".join(summary.never_fired))
    if summary.never_reached:
        lines.append("never reached: sometimes " + ", ".join(summary.never_reached))
    for group in summary.unknown_runs:
        seeds = sorted({row.seed for row in group}) if verbose else [group[0].seed]
        lines.append(
            f"undecided   {len(group):,}: {group[0].detail} "
            f"(seed{'s' if len(seeds) > 1 else ''} {_format_seeds(seeds)})"
        )
    lines += [f"known       {line}" for line in summary.known.lines(summary.runs_with_verdict)]
    shown = summary.note_groups[: None if verbose else _NOTES_MAX]
    lines += [f"note        {format_note(group)}" for group in shown]
    if len(shown) < len(summary.note_groups):
        lines.append(f"note        {len(summary.note_groups) - len(shown)} more kinds with -v")
    if summary.coverage_estimate is not None:
        lines += _coverage_lines(summary.coverage_estimate)
    lines += [f"note        {note}" for note in sweep.notes]
    if sweep.file is not None:
        lines.append(f"rows        {sweep.file}")
        lines.append(f"page        sim report {shlex.quote(str(sweep.file))}")
        lines.append(f"notebook    sim.open_sweep({str(sweep.file)!r})")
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
    advice = (
        "coverage has stopped growing: try another scenario instead of more seeds"
        if coverage.flat
        else "rising: more seeds show more"
    )
    share = f"{format_percent(coverage.new_class)} ({format_interval(coverage.interval)})"
    next_run = f"the next run adds a class with probability {share}, and {coverage.new_features:.2g} new features"
    return [
        f"behaviour   {coverage.features:,} features, at least {coverage.features_in_all:,.0f} in all; {advice}",
        f"            {coverage.classes:,} classes in {coverage.runs:,} runs; {next_run}, under this distribution",
    ]


def _format_seeds(seeds: Sequence[int], limit: int | None = None) -> str:
    shown = seeds[:limit]
    return ", ".join(map(str, shown)) + (f" and {len(seeds) - len(shown):,} more with -v" if shown != seeds else "")


def show_failure_groups(
    out: Console,
    loaded: LoadedScenario,
    kinds: Sequence[FailureGroup],
    *,
    verbose: bool = False,
    saved: SavedRuns = NONE_SAVED,
) -> None:
    _list_kinds(out, kinds, None if verbose else _KINDS_MAX)
    _show_commands(out, loaded, kinds, saved, verbose)


def _list_kinds(out: Console, kinds: Sequence[FailureGroup], limit: int | None) -> None:
    body = [
        (
            Text(failure.kind.check, "bold red" if failure.first_failure_count else ""),
            f"{failure.first_failure_count:,}",
            f"{failure.count:,}",
            format_percent(failure.share),
            format_interval(failure.interval),
            str(failure.example_run.seed),
            failure.how,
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


def format_median_interval(interval: ConfidenceInterval) -> str:
    """Format the interval of a median number of runs. Too few repetitions give it no bound at all."""
    if interval.high is not None:
        return f"{interval.low:g} to {interval.high:g}"
    return f"{interval.low:g} or more" if interval.low else "-"


def _show_points(out: Console, sweep: Sweep, limit: int | None) -> None:
    body = []
    for point in sweep.spec.points[:limit]:
        rows = [row for row in sweep.rows if row.varied_overrides == point]
        failed, unknown = sum(row.failed for row in rows), sum(row.outcome == "unknown" for row in rows)
        body.append((" ".join(point), f"{len(rows):,}", f"{failed:,}", f"{unknown:,}"))
    show_table(out, ("point", "runs", "failed", "unknown"), body, right_aligned=(1, 2, 3))
    _show_hidden_count(out, len(sweep.spec.points), len(body), "points")


def _show_commands(
    out: Console, loaded: LoadedScenario, kinds: Sequence[FailureGroup], saved: SavedRuns, verbose: bool
) -> None:
    """Print the seeds and commands of each kind of failure. Without `verbose`, only of the most frequent."""
    limit = _COMMANDS_MAX * (2 if any(kind.needs is not None for kind in kinds) else 1)
    shown = kinds if verbose else ([kind for kind in kinds if kind.first_failure_count] or kinds[:1])[:limit]
    for failure in shown:
        row = failure.example_run
        out.print(Text(f"  {failure.detail}"))
        if len(failure.seeds) > 1:
            out.print(f"    Seeds      {_format_seeds(failure.seeds, None if verbose else _SEEDS_MAX)}")
        out.print(f"    Reproduce  {reproduce_command(loaded, row.seed, row.varied_overrides)}")
        if row.outcome == "violation":
            out.print(f"    Explain    {explain_command(loaded, row.seed, row.varied_overrides, failure.check_option)}")
            out.print(f"    Shrink     {shrink_command(loaded, row.seed, row.varied_overrides, failure.check_option)}")
        if row in saved:
            out.print(f"    Page       sim report {shlex.quote(str(saved[row]))}")
            out.print(f"    Notebook   sim.open_run({str(saved[row])!r})")


def _conclusion(sweep: Sweep, summary: SweepSummary) -> Text:
    if summary.failed:
        return Text.assemble(("FAIL", "bold red"), f"  {format_failure_count(summary)}")
    if not summary.runs_with_verdict:
        return Text.assemble(("??", "yellow"), "  nothing was decided")
    verdict, caveat = verdict_without_failures(sweep, summary)
    known = dict(summary.outcomes).get("known")
    title = f"  0 of {summary.runs_with_verdict:,} failed" + (
        f", apart from {known:,} with known failures" if known else ""
    )
    label = ("PASS", "green") if verdict == "pass" else STATUS_LABELS[verdict]
    return Text.assemble(label, f"{title}: {format_confidence(summary)}{caveat}")


def progress_line(progress: Progress) -> str:
    rate = progress.newly_run / progress.elapsed_s if progress.elapsed_s else 0.0
    total = "" if progress.total is None else f" of {progress.total:,}"
    kinds = ", ".join(f"{count:,} {check}" for check, count in progress.failures_by_check)
    failed = f"  {progress.failed:,} failed ({kinds})" if progress.failed else ""
    if progress.reruns:
        return f"{progress.done:,}{total} runs{failed}  further run {progress.reruns} finds the faults that they need"
    left = ""
    if progress.total is not None and rate:
        left_s = (progress.total - progress.done) / rate
        left = f"  {left_s:.0f}s left" if left_s < 120 else f"  {left_s / 60:.0f} min left"
    speed = f"{1 / rate:.1f}s each" if 0 < rate < 1 else f"{rate:.1f}/s"
    return f"{progress.done:,}{total} runs  {speed}{failed}{left}"
