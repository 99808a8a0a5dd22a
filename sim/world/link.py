"""One direction of the simulated network between two nodes: how a message is delayed, lost or delivered.

A message consumes one random 64-bit word: the low half picks its latency, and the high half breaks ties in time. The
message then passes these stages:

1. The link's rules add delay, loss, duplicates and so on. Every rule draws a random number for every message, even a
   lost one, so removing one rule does not change the numbers that another draws.
2. A cut, which is part of a network partition, drops the message.
3. The queue limits the bandwidth.
4. The schedulers, which faults install, may change the delay or hold the message back.

Duplicates pass the remaining stages too, but a FIFO link drops them, as TCP does (RFC 9293, section 3.10.7.4).
"""

from heapq import heappush
from typing import TYPE_CHECKING, Final

from sim.world import trace as record_types
from sim.world.disk.errors import DiskError
from sim.world.distributions import Distribution, interpolate, quantiles
from sim.world.kernel import TIE_SHIFT, Callback
from sim.world.link_queue import LinkQueue
from sim.world.link_rule import RANDOM_EFFECT, Frame, RuleOnLink, flip_bit
from sim.world.message import Message
from sim.world.pending_message import FifoBuffer, PendingMessage
from sim.world.streams import Stream

if TYPE_CHECKING:
    from sim.world.network import Network
    from sim.world.node import Machine, Node

DELIVER: Final = record_types.DELIVER
_U32 = 0xFFFFFFFF
_RECEIVED: Final = -1
"""This arrival time marks a packet that is already in a paused node's socket buffer. A cut cannot drop it."""

Packet = tuple[int, int, int, Callback, "Link", Message, int, int]
"""A message in flight, as an event queue entry: (arrival, tie, sequence, arrive, link, message, sent_ns, cause).

`tie` and `sequence` order simultaneous entries. `cause` is the number of the trace record that led to the send.
"""

Draw = tuple[int, int, int]
"""What a message draws before rules apply: (arrival, tie, the word that gives both). The lowest arrives first."""


class Link:
    """A one-way link. While no rule, cut or scheduler affects it (`latency_only`), messages take a fast path."""

    # The attributes that every message uses come first, for CPU cache locality.
    __slots__ = (  # noqa: RUF023
        "random_words", "latency_only", "kernel", "latency_quantiles", "trace", "traffic", "cut_count",
        "target_node", "source", "target", "sole_rule", "_stream", "_network", "fifo_buffer", "queue", "rules",
        "fifo",
    )  # fmt: skip

    def __init__(self, network: "Network", source: "Node", node: "Node", latency: Distribution, stream: Stream) -> None:
        self._network = network
        self.kernel = network.kernel
        self._stream = stream
        self.random_words = stream.words  # the stream's own buffer, read directly for speed
        self.latency_quantiles = quantiles(latency)
        self.queue: LinkQueue | None = None  # exists only while a rule limits the bandwidth
        self.source = source.name
        self.target = node.name
        self.target_node = node
        self.trace = network.trace
        self.traffic = network.traffic
        self.fifo = network.fifo
        self.fifo_buffer = FifoBuffer(network.kernel) if network.fifo else None
        self.cut_count = 0  # how many partitions block the link
        self.rules: list[RuleOnLink] = []
        self.latency_only = True
        self.sole_rule: RuleOnLink | None = None
        """The link's only rule, if nothing else affects the link. This is common in a network with some loss."""

    def send(self, message: Message) -> None:
        """Send a message. It may arrive once, several times or never."""
        words = self.random_words
        word = words.pop() if words else self._stream.refill()
        self.traffic.sent += 1
        if not self.latency_only:
            if self.sole_rule is None:
                effects = [rule.draw_effects() for rule in self.rules]
                if self.cut_count or self.fifo or any(effects) or self._network.schedulers:
                    self._send_through_rules(message, word, effects)
                    return
            elif effect := self.sole_rule.draw_effects():
                self._send_through_rules(message, word, [effect])
                return
        kernel = self.kernel
        now = kernel._now
        table, cell = self.latency_quantiles, word >> 22 & 1023  # `interpolate`, inlined for speed
        low = table[cell]
        kernel.sequence = sequence = kernel.sequence + 1
        heappush(
            kernel._queue,
            (
                now + low + ((table[cell + 1] - low) * (word & 0x3FFFFF) >> 22),
                word >> TIE_SHIFT,
                sequence,
                arrive,
                self,
                message,
                now,
                self.trace.cause,
            ),
        )

    def next_draw(self, behind: Draw | None = None) -> Draw:
        """Return the draw of the next message. If it would overtake `behind`, it gets that message's word instead.

        A message that overtakes nothing keeps its word, and no later message draws otherwise.
        """
        words, now = self.random_words, self.kernel._now
        word = words.pop() if words else self._stream.refill()
        draw = (now + interpolate(self.latency_quantiles, word & _U32), word >> TIE_SHIFT, word)
        if behind is not None and draw < behind:
            _, tie, word = behind
            draw = (now + interpolate(self.latency_quantiles, word & _U32), tie, word)
        words.append(word)
        return draw

    def deliver_now(self, message: Message) -> None:
        """Send a message with zero latency, unless the link is cut."""
        words = self.random_words
        word = words.pop() if words else self._stream.refill()
        self.traffic.sent += 1
        packet = self._packet(0, word, message)
        if self.cut_count:
            self.lose(packet, "cut")
        else:
            heappush(self.kernel._queue, packet)

    @property
    def arrive(self) -> Callback:
        return arrive

    def lose(self, packet: Packet, reason: str) -> None:
        """Record that a message never arrives."""
        _, _, _, _, _, message, sent_ns, cause = packet
        self.traffic.lost += 1
        if reason in ("lost", "corrupt"):  # the list of faults already tells the checks of cuts and crashes
            self.traffic.drops.setdefault((self.source, self.target), []).append(sent_ns)
        self.trace.record(
            self.kernel._now, record_types.LOST, self.source, self.target, sent_ns, cause, message, reason
        )

    def _send_through_rules(self, message: Message, word: int, effects: list[int]) -> None:
        # The frame collects the delay, loss and corruption of the message.
        frame = Frame(interpolate(self.latency_quantiles, word & _U32))
        copies: list[Frame] = []
        for index, (rule, effect) in enumerate(zip(self.rules, effects, strict=True), 1):
            if effect:
                rule.apply(frame, effect == RANDOM_EFFECT)
                if frame.copies:
                    copies += rule.copies_of(frame, self.rules[index:])
        if self.cut_count or frame.lost:
            self.lose(self._packet(0, word, message), "cut" if self.cut_count else "lost")
        else:
            self._transmit(frame, message, word)
        if self.cut_count or self.fifo:
            return
        for copy in copies:
            if copy.arrives:
                self.traffic.duplicated += 1
                self.traffic.duplicates.setdefault((self.source, self.target), []).append(self.kernel._now)
                self._transmit(copy, message, word)

    def _packet(self, delay: int, word: int, message: Message) -> Packet:
        kernel = self.kernel
        now = kernel._now
        kernel.sequence += 1
        return (now + delay, word >> TIE_SHIFT, kernel.sequence, arrive, self, message, now, self.trace.cause)

    def _transmit(self, frame: Frame, message: Message, word: int) -> None:
        if frame.corrupt is not None:
            self.traffic.corrupted += 1
            altered = None if frame.checksum else flip_bit(message, frame.corrupt)
            if altered is None:
                self.lose(self._packet(0, word, message), "corrupt")
                return
            message = altered
        packet = self._packet(0, word, message)
        if self.queue is None:
            self._depart(frame.delay, packet)
        elif not self.queue.add(self._network.wire_size(message), frame.delay, packet):
            self.lose(packet, "lost")

    def _leave_queue(self, delay: int, packet: Packet) -> None:
        if self.cut_count:
            self.lose(packet, "cut")
        else:
            self._depart(delay, packet)

    def _depart(self, delay: int, packet: Packet) -> None:
        """Schedule a packet to arrive in `delay` ns, unless a scheduler changes that."""
        _, tie, sequence, callback, _, message, sent_ns, cause = packet
        fifo_buffer = self.fifo_buffer
        if self._network.schedulers or fifo_buffer:
            pending = PendingMessage(self, message, delay, packet)
            if fifo_buffer is not None:
                fifo_buffer.add(pending)
            self.run_schedulers(pending)
            return
        arrival = self.kernel._now + delay
        if fifo_buffer is not None:
            fifo_buffer.last_arrival = arrival = max(arrival, fifo_buffer.last_arrival + 1)
        heappush(self.kernel._queue, (arrival, tie, sequence, callback, self, message, sent_ns, cause))

    def run_schedulers(self, pending: PendingMessage) -> None:
        """Pass a message to each scheduler that has not handled it yet. Stop if a scheduler holds the message.

        A scheduler sees a node's messages to itself only if it sets `selves`.
        """
        for scheduler in tuple(self._network.schedulers):
            if scheduler in pending.handled_by or (self.source == self.target and not scheduler.selves):
                continue
            pending.handled_by.append(scheduler)
            delay = scheduler.schedule(pending)
            if delay is None:
                return
            pending.delay = delay
        pending.schedule_delivery()

    def refresh(self) -> None:
        """Recompute the fast path and the bandwidth limit after the rules, cuts or schedulers have changed."""
        only_rules = not (self.cut_count or self.fifo or self._network.schedulers)
        self.latency_only = only_rules and not self.rules
        self.sole_rule = self.rules[0] if only_rules and len(self.rules) == 1 else None
        bandwidths = [applied.rule.bandwidth for applied in self.rules if applied.rule.bandwidth]
        queue = self.queue
        if bandwidths:
            if queue is None:
                self.queue = queue = LinkQueue(self.kernel, self._leave_queue)
            queue.set_rate(min(bandwidths))
        elif queue is not None:
            self.queue = None
            queue.release()


def arrive(packet: Packet) -> None:
    """Deliver a packet, unless the link was cut meanwhile or the receiver is down. A paused receiver queues it."""
    _, _, _, _, link, message, sent_ns, cause = packet
    node = link.target_node
    if link.cut_count and packet[0] != _RECEIVED:
        link.lose(packet, "cut")
    elif node.up and not node.paused:
        link.traffic.delivered += 1
        trace, source = link.trace, link.source
        trace.record_count = trace.cause = trace.record_count + 1
        trace.buffer.append((link.kernel._now, DELIVER, source, link.target, sent_ns, cause, message))
        link.kernel.tie_breaker = node.tie_breaker
        handler = node.handlers.get(message.__class__) or node.handler_of(message)
        if handler is None:
            raise TypeError(_no_handler_error(node, source, message))
        try:
            handler(node.actor, source, message)
        except DiskError as error:
            node.disk_failed(error)
    elif node.machine is not None and node.machine.powered:  # the simulated operating system under a real program
        _deliver_to_os(node.machine, packet)
    elif node.up:
        node.queue_packet(arrive, (_RECEIVED, *packet[1:]))
    else:
        link.lose(packet, "down")


def _deliver_to_os(machine: "Machine", packet: Packet) -> None:
    """Deliver a packet to the operating system of a node whose process is stopped or gone."""
    _, _, _, _, link, message, sent_ns, cause = packet
    link.traffic.delivered += 1
    trace = link.trace
    trace.cause = trace.record(link.kernel._now, DELIVER, link.source, link.target, sent_ns, cause, message)
    machine.receive_packet(link.source, message)


def _no_handler_error(node: "Node", source: str, message: Message) -> str:
    actor, kind = type(node.actor).__name__, type(message).__name__
    return f"{actor} has no handler for {kind}, which {source} sent it; declare one with @on({kind})"
