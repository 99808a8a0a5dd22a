"""The simulator's event loop: a virtual clock in integer nanoseconds and an event queue, built on SimPy.

A seeded random tie-break orders entries of equal time. Runs are therefore reproducible, but simulated code must not
rely on insertion order. For speed, messages and timers are queued as plain callbacks. SimPy events are queued through
`schedule` and behave as usual.
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from heapq import heappop, heappush
from itertools import repeat
from typing import Any

import simpy
from simpy.events import NORMAL

from sim.world.streams import Stream

Callback = Callable[[Any], None]
Entry = tuple[Any, ...]
"""A queue entry: (time, tie-break, sequence, callback, ...). The callback receives the whole entry."""

TIE_SHIFT = 34
"""A tie-break is the upper 30 bits of a random 64-bit word."""
_URGENT = -1
"""The tie-break of SimPy's urgent events, such as the start of a process. They run first, in insertion order."""
_LAST = 1 << 64
"""The tie-break of the end of the run, which follows all other entries of the same time."""
_BATCH_SIZE = 128
"""The number of entries between calls of `after_batch`, an argument of `run_until`.

That callback encodes the new trace records. A small batch lets it do so while they are still in the CPU cache.
"""


class OutOfEvents(Exception):
    """The limit of events was reached before the end."""


class _Halt(Exception):
    """Raised by the sentinel entry that ends a run."""


class Kernel(simpy.Environment):
    """The event loop. `tie_breaker` is the random stream that orders simultaneous SimPy events.

    A node assigns its own stream to `tie_breaker` before it runs, so its draws do not affect other nodes.
    """

    def __init__(self, tie_breaker: Stream) -> None:
        super().__init__(0)
        self._now: int = 0
        self._queue: list[Entry] = []
        self.sequence = 0
        self.tie_breaker = tie_breaker
        self.running: object = None
        """The running task, or None while a handler, timer or fault runs."""
        self._run_token: object = None
        self.pop: Callable[[list[Entry]], Entry] = heappop
        """Takes the next entry from the queue. A debugger replaces it, to look at the world between two entries."""

    @property
    def now(self) -> int:
        """The virtual time in ns."""
        return self._now

    def schedule(self, event: simpy.Event, priority: int = NORMAL, delay: float = 0) -> None:
        """Queue a triggered SimPy event to occur in `delay` ns."""
        if type(delay) is not int:
            raise TypeError(f"a delay of {delay!r}: time is an integer number of nanoseconds")
        self.sequence = sequence = self.sequence + 1
        tie = self.tie_breaker.word() >> TIE_SHIFT if priority >= NORMAL else _URGENT
        heappush(self._queue, (self._now + delay, tie, sequence, _process_event, event))

    @contextmanager
    def discarding_events(self) -> Iterator[None]:
        """Discard the SimPy events that this block triggers. Used to close the tasks of a crashed node."""
        self.schedule = lambda *_, **__: None  # type: ignore[method-assign]
        try:
            yield
        finally:
            self.__dict__.pop("schedule", None)

    def at(self, time: int, tie: int, callback: Callback, argument: object) -> None:
        """Run `callback(entry)` at `time` ns, with `argument` as entry[4].

        `tie` is a random 64-bit word, drawn by the caller, that orders entries of equal time.
        """
        assert time >= self._now, f"an entry at {time} ns, which is before {self._now} ns"
        self.sequence = sequence = self.sequence + 1
        heappush(self._queue, (time, tie >> TIE_SHIFT, sequence, callback, argument))

    def insert(self, time: int, tie: int, sequence: float, callback: Callback) -> None:
        """Like `at`, for an entry that counts as queued earlier, between two numbers of `sequence`."""
        heappush(self._queue, (time, tie >> TIE_SHIFT, sequence, callback, None))

    def step(self) -> None:
        """Run the next entry."""
        if not self._queue:
            raise simpy.core.EmptySchedule
        entry = heappop(self._queue)
        self._now = entry[0]
        entry[3](entry)

    def halt(self) -> None:
        """End `run_until` after the current entry."""
        if self._run_token is not None:
            self.sequence += 1
            heappush(self._queue, (self._now, _URGENT - 1, self.sequence, self._halt, self._run_token))

    def _halt(self, entry: Entry) -> None:
        if entry[4] is self._run_token:  # else it is left over from a run that was stopped before its end
            raise _Halt

    def run_until(self, end: int, *, limit: int | None = None, after_batch: Callable[[], None] = lambda: None) -> None:
        """Run all entries up to and including `end` ns, and advance the clock to `end`.

        `after_batch` is called every 128 entries. Raise OutOfEvents after `limit` entries.
        """
        self._run_token = token = object()
        self.sequence += 1
        heappush(self._queue, (end, _LAST, self.sequence, self._halt, token))
        queue, pop, remaining = self._queue, self.pop, limit
        try:
            while remaining is None or remaining > 0:
                size = _BATCH_SIZE if remaining is None else min(_BATCH_SIZE, remaining)
                for _ in repeat(None, size):
                    entry = pop(queue)
                    self._now = entry[0]
                    entry[3](entry)
                remaining = None if remaining is None else remaining - size
                after_batch()
        except _Halt:
            after_batch()
            return
        self._run_token = None
        raise OutOfEvents(f"{limit} events were not enough: the run has reached {self._now} ns of {end} ns")


def _process_event(entry: Entry) -> None:
    """Process a SimPy event: run its callbacks, and raise its failure if nothing handles it."""
    event = entry[4]
    callbacks, event.callbacks = event.callbacks, None
    if callbacks is None:
        return  # the event is a resource request that was withdrawn while it was queued
    for callback in callbacks:
        callback(event)
    if not event._ok and not hasattr(event, "_defused"):
        handle_failure = getattr(event, "handle_unawaited_failure", None)  # only tasks have this method
        if handle_failure is not None and handle_failure():
            return
        error = event._value
        assert isinstance(error, BaseException), "a failed event carries its exception"
        raise error
