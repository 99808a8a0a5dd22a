"""Prints the result of mutation testing (`sim mutants --generate`).

A change is a small generated edit to a model's source. It survives if all checks still pass. A line with a surviving
change is unguarded.
"""

from collections.abc import Sequence
from itertools import groupby
from statistics import median

from rich.console import Console
from rich.text import Text

from reports.console import LINES_MAX
from reports.tables import show_table
from sim.explore.mutation.operators import OPERATORS
from sim.explore.mutation.report import ChangeResult, ChangeStatus, MutationReport
from sim.explore.statistics import format_percent


def show_unguarded(out: Console, result: MutationReport, *, verbose: bool = False) -> None:
    """Print the surviving changes first. Truncate long lists unless `verbose`."""
    limit = len(result.results) if verbose else LINES_MAX
    interrupted = "  INTERRUPTED" if result.interrupted else ""
    scenarios = "1 scenario" if len(result.scenarios) == 1 else f"{len(result.scenarios)} scenarios"
    head = f"{result.model}  {len(result.results):,} changes  {scenarios}"
    head += f"  {result.cpu_s:.1f}s of processor time{interrupted}"
    out.print(Text(head, "bold"))
    _show_changes(out, "unguarded: every check passes", result.survivors, limit, "bold red")
    _show_changes(
        out,
        "undecided: a check that passed has nothing to judge",
        result.with_status(ChangeStatus.UNDECIDED),
        limit,
        "yellow",
    )
    _show_unreached(out, result.with_status(ChangeStatus.NOT_REACHED), limit)
    _show_found(out, result, verbose=verbose)
    _conclude(out, result)


def _show_changes(out: Console, title: str, outcomes: Sequence[ChangeResult], limit: int, style: str) -> None:
    """Print the location, diff and run counts of each change."""
    if not outcomes:
        return
    out.print(Text(f"  {title}", style))
    for outcome in outcomes[:limit]:
        out.print(
            f"    {outcome.path}:{outcome.change.line}  {outcome.change.name}  {OPERATORS[outcome.change.operator]}"
        )
        for sign, lines in (("-", outcome.change.before), ("+", outcome.change.after)):
            for line in lines.splitlines():
                out.print(Text(f"      {sign} {line}", "red" if sign == "-" else "green"))
        out.print(f"      {_describe_runs(outcome)}")
    _show_hidden_count(out, len(outcomes) - limit)


def _describe_runs(outcome: ChangeResult) -> str:
    """Say how many runs executed the changed line, and how many of them differed from the unchanged model's runs."""
    runs = "1 run" if outcome.runs == 1 else f"{outcome.runs} runs"
    summary = f"reached in {runs}, {outcome.runs_that_differ or 'none'} of them changed by it"
    if outcome.status is ChangeStatus.UNDECIDED and outcome.deciding_row is not None:
        summary += f"; {outcome.deciding_row.detail}"
    return f"{summary}; {outcome.runs_left} runs are left" if outcome.runs_left else summary


def _show_unreached(out: Console, outcomes: Sequence[ChangeResult], limit: int) -> None:
    """Print the lines that no run executed. For each, suggest a landmark, a check that the line is reached."""
    if not outcomes:
        return
    out.print(Text("  not reached by any run; add a landmark to a scenario to track each line", "yellow"))
    body = []
    for (path, function), group in groupby(outcomes, lambda outcome: (outcome.path, outcome.change.function)):
        members = list(group)
        lines = list(dict.fromkeys(str(outcome.change.line) for outcome in members))
        more = f" and {len(lines) - 4} more" if len(lines) > 4 else ""
        body.append([f"{path}:{', '.join(lines[:4])}{more}", function, str(members[0].landmark_hint)])
    show_table(out, ("line", "function", "landmark"), body[:limit])
    _show_hidden_count(out, len(body) - limit)


def _show_hidden_count(out: Console, count: int) -> None:
    if count > 0:
        out.print(f"    and {count:,} more (-v shows all)")


def _show_found(out: Console, result: MutationReport, *, verbose: bool) -> None:
    """Print how many changes each check detected, and the CPU time that it took."""
    outcomes = result.with_status(ChangeStatus.FOUND)
    if not outcomes:
        return
    body = []
    for check, count in result.found_by:
        spent = [outcome.cpu_s for outcome in outcomes if outcome.found_by == check]
        body.append([_detector_name(check), str(count), f"{median(spent):.2f}", f"{max(spent):.2f}"])
    show_table(out, ("found by", "changes", "CPU s", "at most"), body, right_aligned=(1, 2, 3))
    if verbose:
        rows = [
            [
                outcome.change.name,
                _detector_name(outcome.found_by),
                outcome.scenario,
                str(outcome.deciding_row.seed if outcome.deciding_row else ""),
                f"{outcome.cpu_s:.2f}",
            ]
            for outcome in outcomes
        ]
        show_table(out, ("change", "found by", "scenario", "seed", "CPU s"), rows, right_aligned=(3, 4))


def _detector_name(check: str) -> str:
    return {"crash": "a Python error", "worker": "a worker crash", "limits": "an event or time limit"}.get(check, check)


def _conclude(out: Console, result: MutationReport) -> None:
    for alarm in result.false_alarms[:10]:  # failed runs of the unchanged model
        out.print(
            Text(
                f"  FALSE ALARM  {alarm.scenario} --seed {alarm.row.seed}: {alarm.row.check}: {alarm.row.detail}", "red"
            )
        )
    if result.out_of_time:
        out.print("  the time limit ended the measurement: continue with --resume, or allow more with --for 30m")
    share = f" ({format_percent(result.unguarded_lines / result.lines)})" if result.unguarded_lines else ""
    counts = ", ".join(
        f"{len(result.with_status(status)):,} {status}" for status in ChangeStatus if result.with_status(status)
    )
    mark = ("FAIL", "bold red") if result.survivors or result.false_alarms else ("PASS", "green")
    summary = f"  {result.unguarded_lines:,} of {result.lines:,} lines unguarded{share}   changes: {counts}"
    out.print(Text.assemble(mark, summary))
