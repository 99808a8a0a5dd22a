"""Shows the result of `sim crash` as text, and as JUnit XML."""

from collections.abc import Iterator, Sequence
from typing import Any

from rich.console import Console
from rich.text import Text

from reports.junit import Case, document
from sim.explore.crashes.result import Call, CrashResult, Finding, Findings
from sim.world.units import format_count

_FINDINGS_MAX = 8
"""How many are printed without `-v`."""
_STYLES = {"pass": "bold green", "fail": "bold red", "unknown": "bold yellow"}
_NEEDS = {
    "kill": "no power cut",
    "ext4": "a power cut, on ext4",
    "posix": "a power cut, on posix; none was found on ext4",
}


def needs_of(finding: Finding) -> str:
    return _NEEDS[finding.needs] + ("; the crash hits the recovery" if finding.in_recovery else "")


def format_call(call: Call) -> str:
    return f"{call.text}{call.detail and ', ' + call.detail}"


def coverage_lines(result: CrashResult) -> Iterator[tuple[str, str]]:
    """Yield (label, text) for each thing that was tried."""
    coverage = result.coverage
    points = [point for point in result.points if point.states]
    if not result.test.check:
        yield "calls", f"{max(len(result.points) - 2, 0):,}; without --check, only the disk at the end is looked at"
        return
    if not coverage.states:
        return
    complete = sum(point.is_complete for point in points)
    rest = f", boundary cases and a sample at {len(points) - complete:,}" if complete < len(points) else ""
    yield "points", f"{len(points):,} of {len(result.points):,}: every state at {complete:,}{rest}"
    yield "states", f"{coverage.states:,}, of which {coverage.checked:,} were different and were checked"
    if "recovery" in result.test.faults and (coverage.recoveries or not result.interrupted):
        crashed = f"{coverage.recoveries_crashed:,} of {coverage.recoveries:,} different ones crashed again"
        yield "recoveries", crashed if coverage.recoveries else "no check that passes changes a file"
    if {"failing-fsync", "full-disk"} & set(result.test.faults):
        syncs = format_count(coverage.failed_syncs, "failed fsync")
        yield "errors", f"{syncs}, and a full disk at {format_count(coverage.full_disks, 'call')}"


def headline(result: CrashResult) -> str:
    if result.findings:
        return format_count(len(result.findings), "finding")
    if result.verdict == "unknown":
        return "; ".join(result.undecided) or "interrupted"
    if not result.test.check:
        return "every file that the workload leaves is durable"
    harsher = "; --filesystem posix is harsher" if result.test.filesystem == "ext4" else ""
    return f"the check accepts every disk{harsher}"


def show_crashes(out: Console, result: CrashResult, repeats: Sequence[str], page: str, *, verbose: bool) -> None:
    """`repeats` has, for each finding, the command that runs the check on its saved disk."""
    out.print(Text(f"{result.test.workload}  on {result.test.filesystem}  seed {result.test.seed}", "bold"))
    for label, text in coverage_lines(result):
        out.print(f"  {label:<11} {text}")
    for note in (*result.notes, *(result.undecided if result.findings else ())):
        out.print(f"  {'note':<11} {note}")
    shown = result.findings if verbose else result.findings[:_FINDINGS_MAX]
    for number, finding in enumerate(shown, 1):
        out.print()
        out.print(Text(f"{number}. {finding.sentence}", "bold"))
        for call in finding.calls:
            out.print(f"   {f'call {call.number}':<10} {format_call(call)}")
            for line in call.source:
                out.print(f"   {'':<10}   {line}")
        out.print(f"   {'needs':<10} {needs_of(finding)}")
        out.print(f"   {format_count(finding.states, 'disk'):<10} {finding.check}")
        if repeats:
            out.print(f"   {'the disk':<10} {repeats[number - 1]}")
    out.print()
    hidden = f"; -v shows the last {len(result.findings) - len(shown)}" if len(shown) < len(result.findings) else ""
    show_verdict(out, result, headline(result) + hidden, page)


def show_verdict(out: Console, result: Findings[Any], summary: str, page: str) -> None:
    unfinished = " (interrupted)" if result.interrupted and result.findings else ""
    out.print(Text(result.verdict.upper(), _STYLES[result.verdict]), f" {summary}{unfinished}{page and '  ' + page}")


def junit_of_crashes(result: CrashResult, wall_s: float) -> bytes:
    """Give each finding a test case. Without any, one case stands for the whole test."""
    cases = [
        Case(finding.sentence, "failure", finding.kind, f"{finding.sentence}\n{finding.check}")
        for finding in result.findings
    ]
    whole = Case("every crash point", "" if result.ok else "skipped", "unknown", headline(result))
    return document(result.test.workload, cases or [whole], wall_s, command="")
