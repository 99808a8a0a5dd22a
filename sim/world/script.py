"""Generates the workload of a simulated client. Generated values are unique, which speeds up consistency checks."""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Final, NamedTuple

from sim.world.distributions import Exponential
from sim.world.streams import Stream
from sim.world.units import SECOND

READS: Final = ("get", "read")


class Phase(NamedTuple):
    """A time in which a client only reads, or has another rate."""

    at_ns: int
    end_ns: int
    reads: bool
    rate_mhz: int | None


@dataclass(frozen=True, slots=True)
class Step:
    """One operation. It starts at `at_ns` (client's clock) if set, or else `wait_ns` after the previous step ends.

    `verb` names the operation. `arg` is None for a read. Otherwise it is a generated value that is unique in the run
    (``c1.17``), or the argument that the scenario gives.
    """

    verb: str
    key: str
    arg: object = None
    wait_ns: int = 0
    at_ns: int | None = None


@dataclass(frozen=True)
class Script:
    """The workload of one client: the source of the steps that it performs."""

    client: str
    mix: Mapping[str, int] = field(default_factory=dict)
    """The relative weight of each operation."""
    keys: int = 1
    rate_mhz: int = 1000
    """The mean rate in millihertz (operations per 1,000 s)."""
    timeout_ns: int = SECOND
    literal: tuple[Step, ...] | None = None
    """Explicit steps, which replace the random ones."""
    system: str = ""
    until_ns: int | None = None
    """No random step begins at or after this time."""
    now: Callable[[], int] = field(default=lambda: 0, repr=False, compare=False)
    """Returns the time in ns since the origin, from which the scenario's times count."""
    taken: list[tuple[int, Step]] = field(default_factory=list, repr=False, compare=False)
    """The steps generated so far, each with the time at which it is due."""
    surge: int = 1
    """Until `surge_until_ns` the rate is this many times as high."""
    surge_until_ns: int = 0
    origin: Callable[[], int] = field(default=lambda: 0, repr=False, compare=False)
    phases: tuple[Phase, ...] = ()
    has_resumed: Callable[[], bool] = field(default=lambda: False, repr=False, compare=False)
    """Returns whether the client has restarted, and goes on where it was."""
    not_begun: set[int] = field(default_factory=set, repr=False, compare=False)
    """The indices in `taken` of the steps that the client waits for, or was waiting for when it crashed."""

    def steps(self, stream: Stream, *, serial: int = 0) -> Iterator[Step]:
        """Yield the steps. `stream` is the client's random stream, and values are numbered from `serial` + 1."""
        done = 0
        if self.taken and self.has_resumed():
            if self.taken[-1][0] > self.now():  # a client with a loop of its own does not say what it waits for
                self.not_begun.add(len(self.taken) - 1)
            serial, done = max(serial, len(self.taken)), len(self.taken) - len(self.not_begun)
        if self.literal is not None:
            for step in self.literal[done:]:
                self.taken.append((max(self.now(), step.at_ns or 0), step))
                yield step if step.at_ns is None else replace(step, at_ns=self.origin() + step.at_ns)
            return
        gaps = Exponential(1000 * SECOND // self.rate_mhz)
        last_read = None
        while True:
            serial += 1
            wait = gaps.draw(stream) // (self.surge if self.now() < self.surge_until_ns else 1)
            verb = stream.weighted(self.mix)
            key = stream.below(self.keys)
            if self.phases:
                wait = self._paced(wait)
                if any(phase.reads and phase.at_ns <= self.now() + wait < phase.end_ns for phase in self.phases):
                    verb = next((read for read in READS if self.mix.get(read)), verb)
                    key = last_read = key if last_read is None else (last_read + 1) % self.keys
            step = Step(verb, f"k{key}", None if verb == "get" else f"{self.client}.{serial}", wait)
            if self.until_ns is not None and self.now() + wait >= self.until_ns:
                return
            self.taken.append((self.now() + wait, step))
            yield step

    def _paced(self, wait: int) -> int:
        """Stretch the parts of a wait that lie in phases with a rate of their own."""
        at = now = self.now()
        usual_mhz = self.rate_mhz * (self.surge if now < self.surge_until_ns else 1)
        for begin, end, rate_mhz in sorted(
            (one.at_ns, one.end_ns, one.rate_mhz) for one in self.phases if one.rate_mhz
        ):
            if at < end and begin < at + wait:
                wait, at = wait - max(0, begin - at), max(at, begin)
                if (stretched := wait * usual_mhz // rate_mhz) <= end - at:
                    return at + stretched - now
                wait, at = wait - (end - at) * rate_mhz // usual_mhz, end
        return at + wait - now
