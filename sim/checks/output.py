"""The check `never-prints`, which forbids a text in the output of real programs."""

from collections.abc import Sequence
from dataclasses import replace
from fnmatch import fnmatchcase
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
                failure = self._failure(text, lines, index)
                failures.setdefault(failure.identity, failure)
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
        following = lines[index + 1 : index + _TRACEBACK_LINES_MAX]
        later = [(at, without_colours(more)) for at, name, more in following if name == node]
        rest = [more for at, more in later if at == at_ns]
        if _TRACEBACK in line:  # this line is the same for all errors, and the first one without an indent names it
            indent = without_colours(line).index(_TRACEBACK)
            line = next((more for _, more in later if more[indent : indent + 1].strip()), line)
        because = tuple(rest[-_FOLLOWING_LINES_MAX:])
        return Verdict(self.name, "fail", detail, at_ns=at_ns, because=because, variant=text, identity=error_gist(line))
