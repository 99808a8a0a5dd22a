"""Safety checks for total order broadcast (Hadzilacos and Toueg 1994).

The option `volatile` declares that a restarted node delivers all messages again, starting with the first.

A check sees only the events of honest nodes.
"""

from collections.abc import Hashable

from sim.checks.agreement.base import ConsensusInvariant
from sim.checks.agreement.events import Broadcast, Delivered
from sim.checks.check import sees
from sim.checks.formatting import format_value, node_and_time
from sim.checks.values import strict_key  # 1, True and 1.0 get different keys
from sim.world.message import Emitted


class DeliveryIntegrity(ConsensusInvariant):
    """A node delivers a message at most once, and only after its origin has broadcast it.

    A Byzantine origin may have sent anything. Suppose that a delivery names no origin and matches no honest broadcast.
    If the run has Byzantine nodes, one of them might be the origin, so the verdict is unknown.
    """

    name = "delivery-integrity"
    required_events = (Delivered,)
    claim = "every message was delivered at most once, and had been broadcast"

    def __init__(
        self, *, volatile: bool = False, byzantine: frozenset[str] | None = None, f: int | None = None
    ) -> None:
        super().__init__(byzantine=byzantine, f=f)
        self._volatile = volatile
        self._sent: set[tuple[Hashable, str | None]] = set()  # (message, origin); None: the delivery names no origin
        self._delivered: dict[tuple[str, int], dict[Hashable, Emitted[Delivered]]] = {}

    @sees(Broadcast)
    def _on_broadcast(self, emitted: Emitted[Broadcast]) -> None:
        event = emitted.event
        key = strict_key(event.message)
        self._sent.update(((key, emitted.node), (key, None)))

    @sees(Delivered)
    def _on_delivered(self, emitted: Emitted[Delivered]) -> None:
        event = emitted.event
        key = strict_key(event.message)
        sequence = delivery_sequence_id(emitted, self._volatile)
        first = self._delivered.setdefault(sequence, {}).setdefault(key, emitted)
        if first is not emitted:
            self.report_violation(
                emitted,
                f"{node_and_time(first)} delivered {format_value(event.message)}, and again {node_and_time(emitted)}",
                first,
                variant="duplicate",
            )
        elif event.origin not in self.byzantine and (key, event.origin) not in self._sent:
            self._report_not_broadcast(emitted)

    def _report_not_broadcast(self, emitted: Emitted[Delivered]) -> None:
        event = emitted.event
        origin = "" if event.origin is None else f" as {event.origin}'s"
        sentence = f"{node_and_time(emitted)} delivered {format_value(event.message)}{origin}"
        if event.origin is not None:
            self.report_violation(
                emitted, f"{sentence}, which {event.origin} had not broadcast", variant="wrong-origin"
            )
        elif self.byzantine:
            self.report_unknown(f"{sentence}, which no honest node had broadcast; a Byzantine one may have")
        else:
            self.report_violation(emitted, f"{sentence}, which nobody had broadcast", variant="never-broadcast")


class TotalOrder(ConsensusInvariant):
    """The deliveries of all nodes are prefixes of one sequence.

    It is enough to compare each delivery with the same position in the longest sequence so far.
    """

    name = "total-order"
    required_events = (Delivered,)
    claim = "all delivered in one order"

    def __init__(
        self, *, volatile: bool = False, byzantine: frozenset[str] | None = None, f: int | None = None
    ) -> None:
        super().__init__(byzantine=byzantine, f=f)
        self._volatile = volatile
        self._order: list[tuple[Hashable, Emitted[Delivered]]] = []
        self._positions: dict[tuple[str, int], int] = {}

    @sees(Delivered)
    def _on_delivered(self, emitted: Emitted[Delivered]) -> None:
        event = emitted.event
        sequence = delivery_sequence_id(emitted, self._volatile)
        position = self._positions.get(sequence, 0)
        self._positions[sequence] = position + 1
        key = strict_key(event.message)
        if position == len(self._order):
            self._order.append((key, emitted))
            return
        ordered, first = self._order[position]
        if ordered != key:
            self.report_violation(
                emitted,
                f"message {position + 1} of the order differs: {_format_delivery(first)}, {_format_delivery(emitted)}",
                first,
            )


def delivery_sequence_id(emitted: Emitted, volatile: bool) -> tuple[str, int]:
    """Return the id of the node's sequence of deliveries. With `volatile`, each restart begins a new one."""
    return emitted.node, emitted.incarnation if volatile else 0


def _format_delivery(emitted: Emitted[Delivered]) -> str:
    event = emitted.event
    term = "" if event.term is None else f" in term {format_value(event.term)}"
    return f"{node_and_time(emitted)} delivered {format_value(event.message)}{term}"
