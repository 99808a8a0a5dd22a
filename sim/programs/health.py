"""How a node's program has fared in all of its starts, and the lines of its output that say why it failed."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from sim.output.error_text import error_indexes
from sim.world.units import SECOND

AT_ONCE: Final = 1 * SECOND
"""A program that ends sooner than this after its start has never worked."""
_LAST_LINES = 3
_LINE_CHARACTERS_MAX = 300


@dataclass(frozen=True)
class Exit:
    """The end of one incarnation's program. `how` is its status or signal, and `words` an excerpt of its output."""

    at_ns: int
    incarnation: int
    is_failure: bool
    ready_ns: int | None
    how: str
    words: str
    remedy: str = ""
    error: str = ""
    """The line of its output that most likely gives the reason."""
    started_ns: int = 0

    def describe(self) -> str:
        return f"{self.how} after printing: {self.words}" if self.words else f"{self.how}, and printed nothing"


@dataclass
class Health:
    """What outlives the incarnations."""

    awaited_sign: str = ""
    has_started: bool = False
    has_completed_setup: bool = False
    """Whether it has reported `setup_complete` through an Antithesis SDK."""
    has_worked: bool = False
    """Whether the program has ever given its sign of readiness, ended with status 0, or lacking a sign run a while."""
    has_succeeded: bool = False
    """Whether it has ever ended with status 0."""
    last_exit: Exit | None = None
    failures: int = 0
    failures_alike: int = 0
    """The number of its latest exits that were failures with the same status."""
    backs_off: bool = False
    """Whether restarts get rarer with each failure. That keeps long waits for a program cheap."""
    idle_failures: int = 0
    """The number of its latest failures that left the same disk and the same error. Only `CrashLoop` counts them."""
    waits_until_ns: int | None = None
    """If it is set, the pauses after `idle_failures` grow longer, but one start comes before this time of the world."""
    extra_pause_ns: int = 0
    """By how much that has delayed the current start."""

    def record(self, ended: Exit) -> None:
        is_alike = self.last_exit is not None and self.last_exit.how == ended.how
        self.failures_alike = (self.failures_alike + 1 if is_alike else 1) if ended.is_failure else 0
        self.failures += ended.is_failure
        self.last_exit = ended


def excerpt(output: Sequence[str]) -> str:
    """Join the last lines, the first one, and the first and last that name an error. `...` stands for the others.

    A stack trace or a shutdown's chatter often follows the error, and a usage text follows its reason.
    """
    lines = list(filter(None, map(str.strip, output)))
    errors = error_indexes(lines)
    shown, previous = [], -1
    for index in sorted({*range(len(lines))[:1], *errors[:1], *errors[-1:], *range(len(lines))[-_LAST_LINES:]}):
        line = lines[index]
        shown += ["..."] * (index > previous + 1)
        shown.append(line if len(line) <= _LINE_CHARACTERS_MAX else line[:_LINE_CHARACTERS_MAX] + "...")
        previous = index
    return " | ".join(shown)
