"""Renders mutation-testing results as an HTML page that shows the model's annotated source.

A change is a small generated edit to the source. It survives if all checks still pass. A line with a surviving change
is unguarded.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

import msgspec

from reports.page.document import LabelledValue, render_page
from reports.page.matrices import FalseAlarm
from reports.page.text import escape_and_truncate, escape_and_truncate_lines
from sim.execution import run_files

_STATUS_PRECEDENCE = ("survived", "undecided", "not reached", "not tried", "equivalent", "found")
"""A line with several changes shows the status that comes first here."""
_LINE_MAX = 400


class ChangeRow(msgspec.Struct, frozen=True):
    """A change, as `sim mutants --generate --json` prints it."""

    id: str
    file: str
    line: int
    before: str
    after: str
    status: str
    runs: int
    runs_that_differ: int  # compared with the same run of the unchanged model
    runs_left: int
    cpu_s: float
    check: str | None  # the check that found the change
    scenario: str | None
    seed: int | None
    hint: str | None  # if no run reached the line, advice on how a scenario can require that one does
    reason: str | None  # the reason given by a source comment that declares the change harmless


class MutationResultsJson(msgspec.Struct, frozen=True):
    """The parts of the output of `sim mutants --generate --json` that the page uses."""

    model: str
    scenarios: tuple[str, ...]
    references: int  # the number of runs of the unchanged model
    interrupted: bool
    out_of_time: bool
    lines: int
    unguarded_lines: int
    cpu_s: float
    changes: tuple[ChangeRow, ...]
    false_positives: tuple[FalseAlarm, ...]  # failed runs of the unchanged model
    files: dict[str, str]  # path -> source text


class InvalidMutationFile(Exception):
    """The file is not the output of `sim mutants --generate --json`."""


@dataclass(frozen=True)
class SourceLine:
    """A source line, with one note per change. `status` is empty if the line has no changes."""

    number: int
    text: str
    status: str
    notes: list[str]


@dataclass(frozen=True)
class SourceFile:
    """A source file. `anchor` prefixes the HTML ids of its lines, and `unguarded` is the number of unguarded lines."""

    path: str
    anchor: str
    unguarded: int
    lines: list[SourceLine]


@dataclass(frozen=True)
class Survivor:
    """A change that no check finds."""

    where: str
    anchor: str
    name: str
    before: str
    after: str
    runs: str


def read_changes(text: bytes) -> MutationResultsJson:
    try:
        return msgspec.json.decode(text, type=MutationResultsJson)
    except msgspec.MsgspecError as error:
        raise InvalidMutationFile(f"not what sim mutants --generate --json prints: {error}") from None


def unguarded_page(results: MutationResultsJson) -> str:
    anchors = {path: f"file-{number}" for number, path in enumerate(results.files)}
    survivors = [change for change in results.changes if change.status == "survived"]
    files = [_file(path, anchors[path], text, results.changes) for path, text in results.files.items()]
    return render_page(
        "unguarded",
        {},
        title=f"{results.unguarded_lines} of {results.lines} lines are not guarded by any check",
        verdict="fail" if survivors or results.false_positives else "pass",
        sentence=_headline(results, len(survivors)),
        survivors=[_survivor(change, anchors) for change in survivors],
        files=sorted(files, key=lambda file: not file.unguarded),
        alarms=[
            (escape_and_truncate(alarm.check, 80), str(alarm.seed), escape_and_truncate(alarm.detail, 400))
            for alarm in results.false_positives
        ],
        numbers=_headline_numbers(results),
        facts=[LabelledValue(name, escape_and_truncate(text, 80)) for name, text in run_files.versions().items()],
    )


def _headline(results: MutationResultsJson, survivors: int) -> str:
    model = escape_and_truncate(results.model, 80)
    text = f"{model}: with {survivors:,} of {len(results.changes):,} small changes every check passes"
    unfinished = results.interrupted or results.out_of_time
    return f"{text}." + (" Some runs were not completed." if unfinished else "")


def _headline_numbers(results: MutationResultsJson) -> list[LabelledValue]:
    counts = {status: sum(change.status == status for change in results.changes) for status in _STATUS_PRECEDENCE}
    return [
        LabelledValue("lines unguarded", f"{results.unguarded_lines:,}", f"of {results.lines:,} that were tried"),
        *(LabelledValue(status, f"{count:,}", "changes") for status, count in counts.items() if count),
        LabelledValue("processor time", f"{results.cpu_s:,.0f}s", f"{len(results.scenarios)} scenarios"),
    ]


def _survivor(change: ChangeRow, anchors: Mapping[str, str]) -> Survivor:
    left = f"; {change.runs_left:,} left" if change.runs_left else ""
    return Survivor(
        where=escape_and_truncate(f"{change.file}:{change.line}", 200),
        anchor=f"{anchors[change.file]}-{change.line}",
        name=escape_and_truncate(change.id, 200),
        before=escape_and_truncate_lines(change.before, 2_000),
        after=escape_and_truncate_lines(change.after, 2_000),
        runs=f"{change.runs:,} runs, {change.runs_that_differ:,} of them changed by it{left}",
    )


def _file(path: str, anchor: str, text: str, changes: Sequence[ChangeRow]) -> SourceFile:
    by_line: dict[int, list[ChangeRow]] = {}
    for change in changes:
        if change.file == path:
            by_line.setdefault(change.line, []).append(change)
    lines = []
    for number, line in enumerate(text.splitlines(), 1):
        line_changes = sorted(by_line.get(number, []), key=lambda change: _STATUS_PRECEDENCE.index(change.status))
        status = line_changes[0].status if line_changes else ""
        lines.append(
            SourceLine(number, escape_and_truncate_lines(line, _LINE_MAX), status, list(map(_note, line_changes)))
        )
    return SourceFile(escape_and_truncate(path, 200), anchor, sum(line.status == "survived" for line in lines), lines)


def _note(change: ChangeRow) -> str:
    operator = change.id.split(":", 1)[1]
    if change.check:
        more = f" by {change.check} ({change.scenario} --seed {change.seed}, {change.cpu_s:.2f}s)"
    else:
        more = f": {change.hint or change.reason}" if change.hint or change.reason else ""
    return escape_and_truncate(f"{operator} {change.status}{more}", 300)
