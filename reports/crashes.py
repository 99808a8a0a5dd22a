"""Shows the result of `sim crash --workload` as text, and as JUnit XML."""

from collections.abc import Iterator, Sequence
from typing import Any

from rich.console import Console
from rich.text import Text

from reports.junit import Case, document
from sim.explore.crashes.result import Call, Conclusion, CrashResult, Finding
from sim.output.visible import escape_invisible
from sim.world.units import format_count

_FINDINGS_MAX = 8
"""How many findings are printed in full without `-v`."""
_RECOVERY_CALLS_MAX = 8
_STYLES = {"pass": "bold green", "fail": "bold red", "unknown": "bold yellow"}
_NEEDS = {
    "kill": "no power cut",
    "ext4": "a power cut, on ext4",
    "posix": "a power cut, on posix; it was not found on ext4",
}


def needs_of(finding: Finding) -> str:
    order = f"; thread order {finding.thread_order}" if finding.thread_order > 1 else ""
    return _NEEDS[finding.needs] + ("; a second crash, during the recovery" if finding.in_recovery else "") + order


def format_call(call: Call) -> str:
    return f"{call.text}{call.detail and ', ' + call.detail}"


def label_of(call: Call, finding: Finding) -> str:
    """The workload and the recovery number their calls separately, so a finding with both says whose call it is."""
    whose = ("recovery " if call.role == "check" else "workload ") if finding.in_recovery else ""
    return f"{whose}call {call.number}"


def finding_lines(finding: Finding) -> Iterator[tuple[str, str]]:
    """Yield (label, text) for the facts of a finding that follow its calls."""
    for number, crash in enumerate(finding.crashes):
        yield "then" if number else "fault", crash
    if calls := [f"{call.number} {call.text}" for call in finding.recovery_calls]:
        yield (
            "recovery",
            ", ".join(calls if len(calls) <= _RECOVERY_CALLS_MAX else ["...", *calls[-_RECOVERY_CALLS_MAX:]]),
        )
    yield "needs", needs_of(finding)
    yield "error", finding.check
    if finding.loss is not None:
        yield "lost", finding.loss.text


def coverage_lines(result: CrashResult) -> Iterator[tuple[str, str]]:
    """Yield (label, text) for each thing that was tried."""
    coverage, faults = result.coverage, result.test.faults
    points = [point for point in result.points if point.states]
    if not result.test.check:
        yield "calls", f"{max(len(result.points) - 2, 0):,}; without --check, only the final disk is examined"
        return
    if not coverage.states:
        return
    complete = sum(point.is_complete for point in points)
    rest = f", selected states at {len(points) - complete:,}" if complete < len(points) else ""
    yield "points", f"{len(points):,} of {len(result.points):,}: every state at {complete:,}{rest}"
    skipped = f"; {coverage.skipped:,} more were skipped, because they contain a known bug" if coverage.skipped else ""
    yield "states", f"{coverage.states:,}, which took {format_count(coverage.checked, 'run')} of the check{skipped}"
    if coverage.cut_writes:
        yield "kills", f"{coverage.cut_writes:,} of these states are kills in the middle of a write"
    if coverage.thread_orders:
        others = "; the further ones only with kills and lost unsynced data" if coverage.different_orders > 1 else ""
        orders = format_count(coverage.thread_orders, "order")
        yield "threads", f"{orders} of the writing threads, {coverage.different_orders:,} different{others}"
    if coverage.recoveries:
        yield (
            "recoveries",
            f"{coverage.recoveries_crashed:,} of {coverage.recoveries:,} different ones were crashed again",
        )
    elif "recovery" in faults and not (result.interrupted or result.undecided):
        yield "recoveries", "none to crash: the check changed no file on a disk that it accepted"
    if {"failing-fsync", "full-disk"} & set(faults):
        counts = {
            "failed fsync": coverage.failed_syncs,
            "full disk": coverage.full_disks,
            "short write": coverage.short_writes,
        }
        yield "errors", ", ".join(format_count(count, noun) for noun, count in counts.items())


def remarks(result: CrashResult) -> Iterator[tuple[str, str]]:
    """Yield (label, text) for the notes, and for the doubts that the headline leaves out."""
    yield from (("note", note) for note in result.notes)
    yield from (("undecided", text) for text in result.undecided[0 if result.findings else 1 :])


def headline(result: CrashResult) -> str:
    if result.findings:
        return format_count(len(result.findings), "finding")
    if result.verdict == "unknown":
        return (result.undecided or ["interrupted"])[0]
    if not result.test.check:
        return "every file that the workload leaves is durable"
    harsher = "; --filesystem posix allows more damage" if result.test.filesystem == "ext4" else ""
    return f"the check accepted every disk that was tried{harsher}"


def show_finding(out: Console, number: int, finding: Finding, repeat: str, report: str, *, verbose: bool) -> None:
    """`repeat` is the command that runs the check on the saved disk, and `report` the path of the Markdown report."""
    out.print(Text(f"{number}. {escape_invisible(finding.sentence)}", "bold"))
    lines: list[tuple[str, str]] = []
    for call in finding.calls:
        lines += [(label_of(call, finding), format_call(call)), *(("", f"  {line}") for line in call.source)]
    lines += [*finding_lines(finding), ("the disk", repeat), ("report", report)]
    width = max(10, *(len(label) for label, _ in lines))
    for label, text in lines if verbose or number <= _FINDINGS_MAX else lines[-1:]:
        if text:
            out.print(f"   {label:<{width}} {escape_invisible(text)}")
    out.print()


def show_summary(out: Console, result: CrashResult, page: str) -> None:
    """Show all but the findings, which were shown when they were found."""
    title = f"{escape_invisible(result.test.workload)}  on {result.test.filesystem}  seed {result.test.seed}"
    out.print(Text(title, "bold"))
    merged = [
        (f"finding {number}", f"also: {sentence}")
        for number, finding in enumerate(result.findings, 1)
        for sentence in finding.also
    ]
    for label, text in (*coverage_lines(result), *merged, *remarks(result)):
        out.print(f"  {label:<11} {escape_invisible(text)}")
    out.print()
    show_verdict(out, result, escape_invisible(headline(result)), page)


def show_crashes(out: Console, result: CrashResult, repeats: Sequence[str], page: str, *, verbose: bool) -> None:
    """Show a whole result. `repeats` has, for each finding, the command that runs the check on its saved disk."""
    for number, finding in enumerate(result.findings, 1):
        show_finding(out, number, finding, repeats[number - 1] if repeats else "", "", verbose=verbose)
    show_summary(out, result, page)


def show_verdict(out: Console, result: Conclusion[Any], summary: str, page: str) -> None:
    unfinished = " (interrupted)" if result.interrupted and result.findings else ""
    out.print(Text(result.verdict.upper(), _STYLES[result.verdict]), f" {summary}{unfinished}{page and '  ' + page}")


def junit_of_crashes(result: CrashResult, wall_s: float) -> bytes:
    """Give each finding a test case. Without findings, one case stands for the whole test. Each case has the notes."""
    notes = "\n".join(f"{label}: {text}" for label, text in (*coverage_lines(result), *remarks(result)))
    cases = [Case(finding.sentence, "failure", finding.kind, _as_text(finding), notes) for finding in result.findings]
    whole = Case("every crash point", "" if result.ok else "skipped", "unknown", headline(result), notes)
    return document(result.test.workload, cases or [whole], wall_s, command="")


def _as_text(finding: Finding) -> str:
    lines = [*finding_lines(finding), *(("also", sentence) for sentence in finding.also)]
    return "\n".join((finding.sentence, *(f"{label}: {text}" for label, text in lines)))
