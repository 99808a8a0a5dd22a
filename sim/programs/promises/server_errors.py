"""Finds the error that each system keeps printing. A client sees only its effect, such as the status 500."""

import re
from collections import Counter
from collections.abc import Iterator
from typing import TYPE_CHECKING, NamedTuple

from sim.output.error_text import error_gist, error_indexes, without_colours
from sim.world.units import format_count

if TYPE_CHECKING:
    from sim.world.world import World

_ACCESS_LOG = re.compile(r'HTTP/\d(\.\d)?"? \d{3}\b')
_LINE_CHARACTERS_MAX = 300


class FrequentError(NamedTuple):
    """A system has printed lines like `line` so many `times`."""

    system: str
    line: str
    times: int

    def describe(self) -> str:
        times = format_count(self.times, "time")
        return f"since then {self.system} has printed {times}: {self.line[:_LINE_CHARACTERS_MAX]}"


def frequent_errors(world: "World", since_ns: int, first_fault_ns: int) -> Iterator[FrequentError]:
    """Yield each system's most frequent error since a time. Errors that it printed before any fault do not count."""
    later: dict[str, list[str]] = {}
    usual: set[tuple[str, str]] = set()
    for at_ns, name, line in world.printed:
        if (node := world.nodes.get(name)) is None or node.is_client:
            continue
        if at_ns < first_fault_ns:
            usual.add((node.system, error_gist(line)))
        elif at_ns >= since_ns and not _ACCESS_LOG.search(line := without_colours(line).strip()):
            later.setdefault(node.system, []).append(line)
    for system, printed in later.items():
        gists = {line: error_gist(line) for line in dict.fromkeys(printed)}
        lines = [line for line in printed if (system, gists[line]) not in usual]
        errors = [lines[index] for index in error_indexes(lines)]
        if errors:
            ((gist, times),) = Counter(gists[line] for line in errors).most_common(1)
            yield FrequentError(system, next(line for line in errors if gists[line] == gist), times)
