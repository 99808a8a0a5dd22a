"""A party: one server of the Byzantine group. It routes each message to a protocol instance.

Instances form a tree and are addressed by path: `1/abba0` is the first binary agreement inside root instance 1. The
protocols are asynchronous and use no clock. Only reliable links and the CPU queue use timers.
"""

from collections import deque
from collections.abc import Callable, Sequence
from typing import ParamSpec, TypeVar

from models.bft.events import (
    UNKNOWN_INSTANCE,
    Buffered,
    CommandReceived,
    MessageReceived,
    MessageSent,
    Resumed,
    summary_of,
)
from models.bft.protocol.core.cpu_queue import CpuQueue, Incoming
from models.bft.protocol.core.link import Acknowledged, Numbered
from models.bft.protocol.core.paths import split_path
from models.bft.protocol.core.protocol import PartyBase, Protocol
from models.bft.protocol.core.quorums import Quorums
from models.bft.protocol.core.sizes import Size, size_of
from models.bft.protocol.messages import Body, CoinShare, Envelope, Input, StepKey, step_key
from models.bft.protocol.messages.client import Submit
from models.bft.protocol.parts import Parts
from models.bft.protocol.services.service import IndependentInstances, Service
from models.bft.settings import Settings
from sim import Caller, on
from sim.agreement import Decided, Value, digest_of
from sim.invariants import tag_of

P = ParamSpec("P")
T = TypeVar("T")


class Party(PartyBase):
    """A party, from one start to the next crash. `PartyBase` documents the methods that protocols call.

    `parts` holds the component classes, which mutation tests replace with buggy subclasses.
    """

    def __init__(self, settings: Settings, members: Sequence[str], parts: Parts) -> None:
        self.settings = settings
        self.parts = parts
        self.quorums = Quorums.of(members, settings.f)
        self.sent: dict[str, int] = {}
        """The number of protocol messages sent, by type. A multicast counts once per receiver."""
        self.size = Size()
        """The total modelled size of those messages."""
        self._protocols: dict[str, Protocol] = {}
        self._journal_on_dequeue = settings.durable and settings.reliable and settings.costs
        """Whether to journal every message only when it leaves the CPU queue.

        Messages on reliable links are journaled when they leave the queue. If inputs were journaled on arrival, a
        replay would handle inputs and messages in a different order.
        """
        self._input_callers: deque[Caller] = deque()
        self._buffers: dict[str, dict[tuple[str, StepKey], Body]] = {}
        self._quota = parts.quota(self, settings.buffer_quota)

    def on_start(self) -> None:
        """Replay the journal of received messages, which restores the state from before a crash."""
        self.crypto = self.parts.crypto(self, self.settings)
        self.journal = self.parts.journal(self, self.settings)
        self.link = self.parts.links(self, self._new_incarnation_id(), self.settings.resend)
        self.service: Service = self.make_service()
        entries = self.journal.entries()
        if entries:
            self.emit(Resumed(len(entries)))
        self.cpu_queue: CpuQueue | None = None
        for entry in entries:
            self.dispatch(entry.source, entry.message)
        if self.settings.costs:  # cryptography takes simulated CPU time
            self.cpu_queue = CpuQueue(self, self._handle, self.transmit)

    def make_service(self) -> Service:
        """Create the application that uses agreement. Override this to run your own."""
        return self.parts.log(self) if self.settings.service == "log" else IndependentInstances(self)

    def instantiate(self, reference: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> T:
        factory: Callable[P, T] = self.parts.replacements.get(reference, reference)
        return factory(*args, **kwargs)

    def _new_incarnation_id(self) -> int:
        """Draw an id, so that receivers do not mistake messages after a restart for duplicates."""
        return self.random.word() >> 1

    @on(Envelope)
    def envelope(self, source: str, message: Envelope) -> None:
        if (self._journal_on_dequeue and source in self.quorums) or self._journal_if_from_party(source, message):
            self._handle_or_queue(source, message)

    def _journal_if_from_party(self, source: str, message: Envelope) -> bool:
        """Journal a protocol message, or drop it if its sender is not a party."""
        if source not in self.quorums:
            self.drop("no party", source)
            return False
        self.journal.append(source, message)
        return True

    @on(Numbered)
    def numbered(self, source: str, message: Numbered) -> None:
        self._handle_or_queue(source, message)

    def _receive_reliably(self, source: str, message: Numbered) -> None:
        """Receive over a reliable link. If there is no room to buffer the message, withhold the acknowledgement."""
        if self.service.is_too_far(message.instance.partition("/")[0]):
            return
        self.sender_over_quota = False
        if self.link.mark_received(source, message) and self._journal_if_from_party(source, message.envelope):
            self.dispatch(source, message.envelope)
        if self.sender_over_quota:
            self.link.unmark_received(source, message)
        else:
            self.link.acknowledge(source, message)

    @on(Acknowledged)
    def acknowledged(self, source: str, message: Acknowledged) -> None:
        self.link.on_acknowledged(source, message)

    @on(Input)
    def input(self, caller: Caller, message: Input) -> None:
        """Accept a value to propose, unless it comes from another party."""
        if caller.source in self.quorums:
            return
        if self._journal_on_dequeue:
            self._input_callers.append(caller)
            self._handle_or_queue(caller.source, message)
        else:
            self.journal.append(caller.source, message)
            self._handle_or_queue(caller.source, message)
            self.reply(caller, None)

    @on(Submit)
    def submit(self, source: str, message: Submit) -> None:
        if source not in self.quorums:
            if not self._journal_on_dequeue:
                self.journal.append(source, message)
            self._handle_or_queue(source, message)

    def _handle_or_queue(self, source: str, message: Incoming) -> None:
        if self.cpu_queue is None:
            self._handle(source, message)
        else:
            self.cpu_queue.enqueue(source, message)

    def _handle(self, source: str, message: Incoming) -> None:
        if isinstance(message, Numbered):
            self._receive_reliably(source, message)
        elif self._journal_on_dequeue:
            self.journal.append(source, message)
            self.dispatch(source, message)
            if isinstance(message, Input):
                self.reply(self._input_callers.popleft(), None)
        else:
            self.dispatch(source, message)

    def dispatch(self, source: str, message: Incoming) -> None:
        """Pass a received message to its protocol instance or to the service."""
        if self.settings.debug_events:
            self._emit_received(source, message)
        if isinstance(message, Envelope):
            self.deliver(source, message.instance, message.body)
            self.service.on_protocol_message(message.instance)
        elif isinstance(message, Input):
            self.service.input(message.instance, message.value)
        else:
            self.service.submit(source, message)

    def _emit_received(self, source: str, message: Incoming) -> None:
        if isinstance(message, Envelope):
            self.emit(MessageReceived(message.instance, source, *summary_of(message.body)))
        elif isinstance(message, Submit):
            self.emit(CommandReceived(source, message.command.serial, digest_of(message)))

    def _emit_sent(self, to: str, instance: str, body: Body) -> None:
        if self.settings.debug_events:
            self.emit(MessageSent(instance, to, *summary_of(body)))

    def deliver(self, source: str, instance: str, body: Body) -> None:
        """Pass a message to an instance, or buffer it if the instance does not exist yet."""
        protocol = self.find(instance)
        if protocol is not None:
            protocol.on(source, body)
        elif self._is_early(instance):
            self._buffer(source, instance, body)
        else:
            self.drop(UNKNOWN_INSTANCE, source)

    def find(self, instance: str) -> Protocol | None:
        protocol = self._protocols.get(instance)
        if protocol is not None:
            return protocol
        parent_path, name = split_path(instance)
        if parent_path:
            parent = self.find(parent_path)
            protocol = None if parent is None else parent.child(name)
        else:
            protocol = self.service.create_root(name)
        if protocol is not None:
            self._protocols[instance] = protocol
        return protocol

    def protocols(self) -> list[tuple[str, Protocol]]:
        """Return (path, instance) for all instances created so far."""
        return list(self._protocols.items())

    def _is_early(self, instance: str) -> bool:
        parent_path, name = split_path(instance)
        if not parent_path:
            return self.service.is_early(name)
        parent = self.find(parent_path)
        return parent.is_early(name) if parent is not None else self._is_early(parent_path)

    def _buffer(self, source: str, instance: str, body: Body) -> None:
        buffer = self._buffers.setdefault(instance, {})
        key = (source, step_key(body))
        if key in buffer:
            self.drop("second of its kind", source)
            return
        if not self._quota.reserve(source):
            self.sender_over_quota = True
            self.drop("too early", source)
            return
        buffer[key] = body
        self.emit(Buffered(instance, len(buffer)))

    def deliver_buffered(self, instance: str) -> None:
        for path in [path for path in self._buffers if not instance or path.startswith(f"{instance}/")]:
            if self.find(path) is None:
                continue
            for (source, _), body in self._buffers.pop(path, {}).items():
                self._quota.release(source)
                self.deliver(source, path, body)

    def post(self, to: str, instance: str, body: Body) -> None:
        self._count_sent(instance, body, copies=1)
        self._emit_sent(to, instance, body)
        self._post(to, Envelope(instance, body))

    def post_all(self, instance: str, body: Body) -> None:
        self._count_sent(instance, body, self.quorums.n)
        self._emit_sent(to="", instance=instance, body=body)
        envelope = Envelope(instance, body)
        for name in self.quorums.members:
            self._post(name, envelope)

    def _post(self, to: str, envelope: Envelope) -> None:
        if self.cpu_queue is None:
            self.transmit(to, envelope)
        else:
            self.cpu_queue.send_when_done(to, envelope)

    def transmit(self, to: str, envelope: Envelope) -> None:
        """Put an envelope on the network, over a reliable link if the settings ask for one."""
        if self.settings.reliable:
            self.link.send(to, envelope)
        else:
            self.send(to, envelope)

    def _count_sent(self, instance: str, body: Body, copies: int) -> None:
        kind = tag_of(type(body))  # the name of the type in traces
        if isinstance(body, CoinShare):
            kind = f"Toss {body.phase}"
        self.sent[kind] = self.sent.get(kind, 0) + copies
        self.size += size_of(instance, body, multisig=self.settings.certificates == "multisig") * copies

    def is_valid(self, value: bytes) -> bool:
        return self.service.is_valid(value)

    def belongs_to(self, root: str, value: bytes) -> bool:
        return self.service.belongs_to(root, value)

    def report_decision(self, instance: Value, value: bytes | int, view: Value) -> None:
        self.emit(Decided(instance, value, view))
        if isinstance(instance, str) and isinstance(value, bytes):
            self.service.decided(instance, value)
