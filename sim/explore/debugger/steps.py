"""Divides a run into steps, and lets an observer look at the world after each.

A step is one handler, timer callback, resumption of a task or fault, with the records that it writes. The hooks replace
the kernel's `pop` and the trace's buffer in this one world, so other runs pay nothing for them.
"""

from collections.abc import Callable
from heapq import heappop
from typing import NamedTuple

from sim.world import trace as codes
from sim.world.kernel import Entry
from sim.world.link import Packet, arrive
from sim.world.timer import Timer
from sim.world.trace import Record
from sim.world.world import World

_BEGINS_STEP = frozenset({codes.DELIVER, codes.TIMER, codes.WAKE})
"""These records are written before their handler runs. One entry of the queue writes several when a pause ends."""


class Step(NamedTuple):
    """`position` counts the steps of the run. A step can write no record, as when a disk sync completes."""

    position: int
    records: list[Record]
    last: int
    """The number of the last record so far."""
    handlers: dict[str, int]
    """Each node whose code may have run -> the record that it handled."""
    upcoming: Record | None
    """The first record of the next step, if the engine has already begun that one."""

    @property
    def visible_from(self) -> int:
        """The first record at which the debugger shows the effects of this step."""
        return self.last + 1 - len(self.records)


class Stop(BaseException):
    """Raised by an observer to end the run."""


class _Buffer(list[Record]):
    def __init__(self, on_record: Callable[[Record], None]) -> None:
        self._on_record = on_record

    def append(self, record: Record) -> None:
        self._on_record(record)
        super().append(record)


class Stepper:
    """Calls `after_step`, which must not change the world unless it then raises Stop. Create it before the run."""

    def __init__(self, world: World, after_step: Callable[[Step], None]) -> None:
        self._world, self._after_step = world, after_step
        self._node_by_stream = {node.tie_breaker: name for name, node in world.nodes.items()}
        self._records: list[Record] = []
        self._position, self._last = 0, world.trace.record_count
        self._entry: Entry | None = None
        self._skips = False
        self._failure: BaseException | None = None
        buffer = _Buffer(self._on_record)
        buffer.extend(world.trace.buffer)
        world.trace.buffer, world.kernel.pop = buffer, self._pop

    def end_step(self, upcoming: Record | None = None) -> None:
        """End the current step. The last one is ended by passing this to `Running.finish` as `before_close`."""
        if self._failure is None:
            records, self._records = self._records, []
            self._position += 1
            try:
                self._after_step(Step(self._position, records, self._last, self._handlers(records, upcoming), upcoming))
            except BaseException as failure:
                self._failure = failure
        if self._failure is not None and upcoming is None:  # not in the middle of an entry: a task would catch it
            raise self._failure

    def skip_step(self) -> None:
        """Do not count the entry that has just run. It must have written no record."""
        self._skips = True

    def _on_record(self, record: Record) -> None:
        if self._records and record[1] in _BEGINS_STEP:
            self.end_step(record)
        self._records.append(record)
        self._last += 1

    def _pop(self, queue: list[Entry]) -> Entry:
        if not self._skips:
            self.end_step()
        self._skips = False
        self._entry = heappop(queue)
        return self._entry

    def _handlers(self, records: list[Record], upcoming: Record | None) -> dict[str, int]:
        handlers: dict[str, int] = {}
        for number, record in enumerate(records, self._last + 1 - len(records)):
            code = record[1]
            if code == codes.DELIVER:
                handlers[record[3]] = number
            elif code in (codes.TIMER, codes.WAKE, codes.NODE):
                handlers[record[2]] = number
            elif code == codes.FAULT:
                handlers = dict.fromkeys(record[5], number) | handlers
        if handlers or upcoming is not None or self._entry is None:
            return handlers
        callback = self._entry[3]
        if callback is arrive or isinstance(getattr(callback, "__self__", None), Timer):
            return handlers  # a lost message, or a postponed timer
        name = self._node_by_stream.get(self._world.kernel.tie_breaker)  # a node selects its stream before it runs
        return {} if name is None else {name: self._world.trace.cause}


def packets_in_flight(world: World) -> list[Packet]:
    """Return the undelivered messages.

    Messages in transit come first, by arrival time. Messages that wait at paused nodes or on slow links follow.
    """
    # An entry in the event queue starts with three sort keys and an action. The action `arrive` delivers a message.
    queued = [entry for entry in sorted(world.kernel._queue, key=lambda packet: packet[:3]) if entry[3] is arrive]
    waiting = [packet for node in world.nodes.values() for action, packet, _ in node._backlog if action is arrive]
    return [*queued, *waiting, *world.network.queued()]
