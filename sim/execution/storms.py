"""Names what a run is busy with when it gets nowhere: a storm of messages, or a timer that never stops."""

from collections import Counter
from collections.abc import Sequence

from sim.world import trace
from sim.world.kernel import OutOfEvents
from sim.world.message import tag_of
from sim.world.units import SECOND, format_ns
from sim.world.world import World

_WINDOW = 5 * SECOND
_OPERATIONS_MAX = 20
"""Messages are no storm if clients have begun more operations than this meanwhile."""


class StormWatch:
    """Remembers the latest records. With `messages_max`, it ends a run that sends so many within `_WINDOW`."""

    def __init__(self, world: World, messages_max: int | None) -> None:
        self._world, self._messages_max = world, messages_max
        self._latest: Sequence[trace.Record] = ()
        self._began_ns = self._sent_before = self._operations_before = 0
        world.after_batch = self._after_batch

    def _after_batch(self) -> None:
        world = self._world
        if len(world.trace.buffer) < trace.CHUNK:
            return
        self._latest = world.trace.buffer[-200:]
        world.trace.flush()
        sent, operations = world.network.traffic.sent, len(world.operations.rows)
        if world.now - self._began_ns > _WINDOW or operations - self._operations_before > _OPERATIONS_MAX:
            self._began_ns, self._sent_before, self._operations_before = world.now, sent, operations
        elif self._messages_max is not None and sent - self._sent_before > self._messages_max:
            raise OutOfEvents(
                f"a message storm stopped the run at {format_ns(world.now)}: over {self._messages_max:,} "
                f"(`limits.storm`) in {format_ns(world.now - self._began_ns)}"
            )

    def culprit(self) -> str:
        """Return a clause on the most frequent of the latest records, or ""."""
        kinds = Counter(filter(None, map(_kind_of, self._latest)))
        if not kinds:
            return ""
        ((kind, _),) = kinds.most_common(1)
        nodes = sorted({name for record in self._latest if _kind_of(record) == kind for name in _nodes_of(record)})
        names = ", ".join(nodes[:5]) + (", ..." if len(nodes) > 5 else "")
        return f"; mostly {kind} {'between' if len(nodes) > 1 else 'on'} {names}"


def _kind_of(record: trace.Record) -> str:
    if record[1] in (trace.DELIVER, trace.LOST):
        return f"messages {tag_of(type(record[6]))}"
    return {trace.TIMER: "the timer {}", trace.WAKE: "the task {}"}.get(record[1], "").format(record[-1])


def _nodes_of(record: trace.Record) -> Sequence[str]:
    return record[2:4] if record[1] in (trace.DELIVER, trace.LOST) else record[2:3]
