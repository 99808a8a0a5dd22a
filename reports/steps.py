"""Shows the result of `sim crash SCENARIO` as text."""

import shlex
from collections.abc import Iterator

from rich.console import Console
from rich.text import Text

from reports.crashes import show_verdict
from reports.junit import Case, document
from sim.execution.known import EXPECTED_FAILURE
from sim.explore.failure import CRASH_CHECK
from sim.explore.steps.result import StepFinding, StepResult
from sim.output.visible import escape_invisible
from sim.world.units import format_count

_DETAILS_MAX = 12
"""How many further lines of a failure are printed without `-v`."""


def coverage_lines(result: StepResult) -> Iterator[tuple[str, str]]:
    """Yield (label, text) for what was tried, and for what was not."""
    for name, places in result.rows.items():
        tried, failing = sum(place.was_hit for place in places), sum(bool(place.findings) for place in places)
        partly = sum(place.was_hit and place.tried < place.planned for place in places)
        missed = sum(place.tried > 0 and not place.was_hit for place in places)
        remarks = f", {partly:,} of them not with every fault" if partly else ""
        remarks += f"; at {missed:,} no fault had a target" if missed else ""
        remarks += f"; {failing:,} fail" if failing else ""
        yield "steps", f"{name}: {tried:,} of {len(places):,}{remarks}"
    for name, tally in result.tallies.items():
        remarks = f"; in {tally.missed:,} the fault had no target" if tally.missed else ""
        yield "runs", f"{name}: {tally.tried:,} of {tally.planned:,}{remarks}"
    yield from (("not tried", text) for text in result.untried)
    yield from (("note", note) for note in result.notes)
    yield from (("warning", text) for text in result.warnings)
    for number, finding in enumerate(result.findings, 1):
        for kind in (kind for kind in finding.further_kinds if not kind.reason):
            yield "also", f"finding {number} fails in another way at other steps; to accept it: {kind.as_entry()}"
    yield from (("undecided", text) for text in result.undecided[0 if result.new_findings else 1 :])


def headline(result: StepResult) -> str:
    places = result.places
    tried = f"{sum(place.was_hit for place in places):,} of {format_count(len(places), 'step')} tried"
    tried += f", in {format_count(result.runs, 'run')}"
    if known := len(result.findings) - len(result.new_findings):
        tried = f"{format_count(known, 'known finding')}; {tried}"
    tried += f"; {format_count(len(result.warnings), 'warning')}" if result.warnings else ""
    if result.new_findings:
        return format_count(len(result.new_findings), "finding") + (f"; {tried}" if places else "")
    if result.verdict == "unknown":
        return (result.undecided or ["interrupted"])[0] + (f"; {tried}" if places else "")
    return tried


def show_finding(out: Console, number: int, finding: StepFinding, file: str, *, verbose: bool) -> None:
    """`file` is the saved scenario, if there is one."""
    failure = finding.failure
    out.print(Text(f"{number}. {escape_invisible(finding.sentence)}", "bold"))
    lines = [*([] if finding.sentence.startswith(failure.detail) else [failure.detail]), *failure.because]
    shown = lines if verbose else lines[:_DETAILS_MAX]
    for line in shown:
        out.print(f"   {escape_invisible(line)}")
    if hidden := len(lines) - len(shown):
        out.print(f"   -v shows {format_count(hidden, 'more line')}")
    if failure.kind.reason:
        out.print(f"   known: {escape_invisible(failure.kind.reason)}")
    elif finding.kind != CRASH_CHECK:
        for kind in dict.fromkeys(one.kind for one in finding.failures if not one.kind.reason):
            out.print(f"   to accept it, add to `known:`  {kind.as_entry()}")
    if file:
        out.print(f"   sim explain {shlex.quote(file)}")
    out.print()


def show_steps(out: Console, result: StepResult, page: str) -> None:
    """The findings have been shown as they came."""
    out.print(Text(f"{result.name}  seed {result.seed}", "bold"))
    previous = ""
    for label, text in coverage_lines(result):
        out.print(f"  {'' if label == previous else label:<11} {escape_invisible(text)}")
        previous = label
    out.print()
    show_verdict(out, result, escape_invisible(headline(result)), page)


def junit_of_steps(result: StepResult, wall_s: float) -> bytes:
    """Give each finding a test case. Without a new one, a further case stands for the whole test."""
    cases = [_case_of(finding) for finding in result.findings]
    if not result.new_findings:
        cases.append(Case("a fault after every step", "" if result.ok else "skipped", "unknown", headline(result)))
    return document(result.name, cases, wall_s, command="")


def _case_of(finding: StepFinding) -> Case:
    failure = finding.failure
    if failure.kind.reason:
        return Case(finding.sentence, "skipped", EXPECTED_FAILURE, failure.kind.reason)
    return Case(finding.sentence, "failure", finding.kind, "\n".join((failure.detail, *failure.because)))
