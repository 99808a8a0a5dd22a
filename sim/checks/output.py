"""The check `never-prints`, which forbids a text in the output of real programs."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from fnmatch import fnmatchcase
from itertools import takewhile
from typing import Annotated

from pydantic import Field

from sim.checks.check import Check, RunRecord
from sim.checks.verdict import Verdict, nothing_judged
from sim.output.error_text import error_gist, without_colours
from sim.world.units import format_count, format_ns

_Text = Annotated[str, Field(min_length=1, pattern=r"^[^\n]*$")]
_FOLLOWING_LINES_MAX = 12
_TRACEBACK, _TRACEBACK_LINES_MAX = "Traceback (most recent call last)", 1_000


class NeverPrints(Check):
    """No server prints a line that contains `text`, or one of several texts. `nodes` is a name or a glob.

    Example: ``never-prints: PANIC``
    """

    name = "never-prints"
    per_system = False

    def __init__(self, text: _Text | Annotated[tuple[_Text, ...], Field(min_length=1)], nodes: str = "") -> None:
        self._texts, self._nodes = (text,) if isinstance(text, str) else text, nodes

    def conclude(self, record: RunRecord) -> Verdict:
        nodes = set(record.servers)
        if self._nodes:
            names = (*record.servers, *record.clients)
            nodes = {name for name in names if fnmatchcase(name.replace("/", "-"), self._nodes.replace("/", "-"))}
        lines = [entry for entry in record.printed if entry[1] in nodes]
        failures: dict[str, Verdict] = {}
        for index, (_, _, line) in enumerate(lines):
            if (text := next((text for text in self._texts if text in line), None)) is not None:
                identity = error_gist(_error_of(lines, index))
                if identity not in failures:
                    failures[identity] = replace(self._failure(text, lines, index), identity=identity)
        if failures:
            first, *further = failures.values()
            return replace(first, further=tuple(further))
        if not nodes:
            return nothing_judged(self.name, f"no node is named {self._nodes!r}")
        if not lines:
            return nothing_judged(self.name, "nothing was printed")
        return Verdict(self.name, "pass", f"no {' or '.join(self._texts)} in {format_count(len(lines), 'line')}")

    def _failure(self, text: str, lines: Sequence[tuple[int, str, str]], index: int) -> Verdict:
        at_ns, node, line = lines[index]
        detail = f"{node} printed {without_colours(line).strip()[:300]!r} at {format_ns(at_ns)}"
        rest = takewhile(lambda entry: entry[0] == at_ns, _later_lines(lines, index))
        because = tuple(text for _, text in rest)[-_FOLLOWING_LINES_MAX:]  # a traceback ends with the error
        return Verdict(self.name, "fail", detail, at_ns=at_ns, because=because, variant=text)


def _later_lines(lines: Sequence[tuple[int, str, str]], index: int) -> Iterator[tuple[int, str]]:
    """Yield the time and text of the next lines of the same node."""
    for later in range(index + 1, min(index + _TRACEBACK_LINES_MAX, len(lines))):
        at_ns, node, text = lines[later]
        if node == lines[index][1]:
            yield at_ns, without_colours(text)


def _error_of(lines: Sequence[tuple[int, str, str]], index: int) -> str:
    """Return the line, or if it begins a traceback, the first later one without an indent, which names the error.

    A logger may put a prefix before every line. Its width shows in the traceback's first frame.
    """
    line = lines[index][2]
    if _TRACEBACK not in line:
        return line
    later = (text for _, text in _later_lines(lines, index))
    width = next(later, "").find('  File "')
    return line if width < 0 else next((text[width:] for text in later if text[width : width + 1].strip()), line)
