"""What a reader returns besides the history: the events of the nemesis, and notes on how ambiguous input was read.

The nemesis is Jepsen's fault injector.
"""

from collections import Counter
from dataclasses import dataclass, field
from typing import Literal

from sim.checks.formats.edn_text import to_edn
from sim.checks.notation import counted, format_some

FailedCas = Literal["drop", "mismatch"]
"""How to read a failed cas. ``drop``: it had no effect. ``mismatch``: it also found a different value."""


@dataclass(frozen=True, slots=True)
class Annotation:
    """An action of the nemesis. Without timestamps, `time_ns` is the number of earlier client events."""

    time_ns: int
    f: str
    """The name of the action, such as ``kill``."""
    text: str


def annotation_text(value: object) -> str:
    return value if isinstance(value, str) else "" if value is None else to_edn(value)


@dataclass(slots=True)
class InterpretationCounts:
    """Counts the cases in which the reader had to choose an interpretation."""

    incomplete_calls: int = 0
    """Calls without a completion."""
    failed_cas_count: int = 0
    """Failed cas operations that give no result."""
    calls_after_info: int = 0
    """Calls by a process whose previous operation ended with ``info`` (an unknown outcome)."""
    drains: int = 0
    """Calls of ``drain``, which empties a queue and returns all its elements."""
    keys: int = 0
    """Keys that were extracted from [key value] pairs."""
    ambiguous: bool = False
    """Whether the values may be [key value] pairs, although the calls do not prove it."""
    time_decrease_line: int | None = None
    """The first line whose timestamp decreases."""
    without_call: int = 0
    """Completions in a file that has no calls."""
    other_lines: int = 0
    """Lines of a log that hold no event."""
    other_processes: Counter[str] = field(default_factory=Counter)
    """The number of events of each named process that is neither a client nor the nemesis."""

    def notes(self, failed_cas: FailedCas) -> tuple[str, ...]:
        meaning = "to have found another value" if failed_cas == "mismatch" else "to have had no effect"
        cases = (
            (self.incomplete_calls, "without a completion: the outcome is unknown"),
            (self.failed_cas_count, f"of failed cas: taken {meaning}"),
            (self.calls_after_info, "after an info of the same process: treated as a new process"),
            (
                self.drains,
                "of drain: treated as one dequeue per element, during the drain and in the order of its list",
            ),
            (self.without_call, "without a call: assumed to begin when the process completed its previous operation"),
        )
        notes = [f"{counted(count, 'operation')} {text}" for count, text in cases if count]
        if self.other_processes:
            events, names = counted(self.other_processes.total(), "event"), format_some(self.other_processes)
            notes.append(f"left out: {events} of {names}, treated as faults and not as client operations")
        if self.other_lines:
            notes.append(f"left out: {counted(self.other_lines, 'line')} without an event")
        if self.keys:
            read = f"read as {counted(self.keys, 'independent key')}"
            notes.append(f"every value is a pair [key value]: {read}")
        elif self.ambiguous:
            notes.append("every value is a pair, which is read as one value; --independent reads it as [key value]")
        if self.time_decrease_line is not None:
            notes.append(f"time decreases in line {self.time_decrease_line}: events were put in order of time")
        return tuple(notes)
