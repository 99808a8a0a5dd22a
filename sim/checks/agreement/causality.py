"""Checks FIFO and causal order of broadcasts (Birman, Schiper and Stephenson 1991).

A check sees only the events of honest nodes.
"""

from collections.abc import Hashable
from dataclasses import dataclass

from sim.checks.agreement.base import ConsensusInvariant
from sim.checks.agreement.deliveries import delivery_sequence_id
from sim.checks.agreement.events import Broadcast, Delivered
from sim.checks.check import sees
from sim.checks.formatting import format_value, node_and_time
from sim.checks.values import strict_key  # 1, True and 1.0 get different keys
from sim.world.message import Emitted

_Incarnation = tuple[str, int]  # a node between one start and the next crash: (name, number of the start)


@dataclass(frozen=True, slots=True)
class _Sent:
    """A broadcast. Each incarnation numbers its broadcasts from 1.

    `dependencies` says how many messages of each sender must be delivered first.
    """

    incarnation: _Incarnation
    number: int
    dependencies: tuple[tuple[_Incarnation, int], ...]


class _BroadcastLog:
    """The broadcasts of each incarnation in order, and how many of them each node has delivered."""

    def __init__(self) -> None:
        self.sent: dict[Hashable, _Sent] = {}
        self.broadcasts: dict[_Incarnation, list[Emitted[Broadcast]]] = {}
        self.delivered_counts: dict[_Incarnation, dict[_Incarnation, int]] = {}
        self.delivered_since_broadcast: dict[_Incarnation, dict[_Incarnation, int]] = {}
        self.last_broadcaster_incarnation: dict[_Incarnation, int] = {}
        self.delivered_before_broadcast: dict[Hashable, Emitted] = {}

    def broadcast(self, emitted: Emitted[Broadcast], key: Hashable, node: _Incarnation) -> None:
        """Record a broadcast. Omit the dependencies that the sender's previous broadcast already implies."""
        if key in self.sent:
            return
        incarnation = (emitted.node, emitted.incarnation)
        broadcasts = self.broadcasts.setdefault(incarnation, [])
        broadcasts.append(emitted)
        known = (
            self.delivered_since_broadcast
            if self.last_broadcaster_incarnation.get(node) == emitted.incarnation
            else self.delivered_counts
        )
        self.sent[key] = _Sent(incarnation, len(broadcasts), tuple(known.get(node, {}).items()))
        self.last_broadcaster_incarnation[node] = emitted.incarnation
        self.delivered_since_broadcast[node] = {}

    def deliver(self, emitted: Emitted, key: Hashable, node: _Incarnation, causal: bool) -> Emitted[Broadcast] | None:
        """Count a delivery. Return a broadcast that the node skipped, if any."""
        sent = self.sent.get(key)
        if sent is None:  # DeliveryIntegrity judges messages that no honest node broadcast
            self.delivered_before_broadcast.setdefault(key, emitted)
            return None
        counts = self.delivered_counts.setdefault(node, {})
        before = counts.get(sent.incarnation, 0)
        if sent.number > before + 1:
            return self.broadcasts[sent.incarnation][before]
        for incarnation, number in sent.dependencies if causal else ():
            if counts.get(incarnation, 0) < number:
                return self.broadcasts[incarnation][counts.get(incarnation, 0)]
        counts[sent.incarnation] = max(before, sent.number)
        self.delivered_since_broadcast.setdefault(node, {})[sent.incarnation] = counts[sent.incarnation]
        return None


class SenderOrder(ConsensusInvariant):
    """Nodes deliver the messages of each sender incarnation in the order of their broadcast (FIFO).

    `causal` adds a rule: if a node delivers A and then broadcasts B, every node must deliver A before B. `volatile`
    declares that a restarted node delivers all messages again. Messages of Byzantine senders may come in any order.
    """

    required_events = (Delivered,)

    def __init__(
        self,
        *,
        causal: bool = False,
        volatile: bool = False,
        byzantine: frozenset[str] | None = None,
        f: int | None = None,
    ) -> None:
        super().__init__(byzantine=byzantine, f=f)
        self._causal = causal
        self._volatile = volatile
        self._log = _BroadcastLog()
        self.name = "causal-order" if causal else "fifo-order"
        self.claim = f"all delivered in {'causal' if causal else 'FIFO'} order"

    @sees(Broadcast)
    def _on_broadcast(self, emitted: Emitted[Broadcast]) -> None:
        if self.undecided:  # the verdict is already unknown
            return
        message = emitted.event.message
        self._log.broadcast(emitted, strict_key(message), delivery_sequence_id(emitted, self._volatile))
        early = self._log.delivered_before_broadcast.get(strict_key(message))
        if early is not None:
            self.report_unknown(
                f"{node_and_time(early)} delivered {format_value(message)}, which {node_and_time(emitted)} broadcast "
                "only then"
            )

    @sees(Delivered)
    def _on_delivered(self, emitted: Emitted[Delivered]) -> None:
        if self.undecided:
            return
        key = strict_key(emitted.event.message)
        missing = self._log.deliver(emitted, key, delivery_sequence_id(emitted, self._volatile), self._causal)
        if missing is not None:
            self._report(emitted, key, missing)

    def _report(self, emitted: Emitted[Delivered], key: Hashable, missing: Emitted[Broadcast]) -> None:
        event = emitted.event
        sent = self._log.sent[key]
        broadcast = self._log.broadcasts[sent.incarnation][sent.number - 1]
        earlier = missing.event
        time = node_and_time(missing).partition(" at ")[2]
        same_sender = missing.node == broadcast.node
        template = (
            f"had broadcast {{}} at {time}"
            if same_sender
            else f"had delivered {{}}, broadcast by {node_and_time(missing)}"
        )
        self.report_violation(
            emitted,
            f"{node_and_time(emitted)} delivered {format_value(event.message)} but not "
            f"{format_value(earlier.message)} before it; "
            f"{node_and_time(broadcast)} broadcast {format_value(event.message)} when it "
            f"{template.format(format_value(earlier.message))}",
            missing,
            broadcast,
            variant="fifo" if same_sender else "causal",
        )
