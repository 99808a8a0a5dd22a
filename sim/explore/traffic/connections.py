"""Puts the TCP segments of a trace together into connections, and pairs each request with its reply."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from sim.explore.traces.excerpt import TraceExcerpt
from sim.explore.traces.records import TraceRecord
from sim.wire import opaque
from sim.wire.conversation import Conversation
from sim.wire.decoder import KnownNames
from sim.wire.message import Access, Reply, Request, as_text
from sim.world import trace as codes
from sim.world.units import format_ns

_PAYLOAD_LENGTHS = {"Syn": 4, "SynAck": 4, "Rst": 4, "Ack": 6, "Fin": 6, "Data": 8, "Urgent": 8}
TEXT_MAX = 130


class Segment(NamedTuple):
    """A record of one of the messages in `sim.programs.machine.packets`. `number` and `acked` count segments."""

    record: TraceRecord
    kind: str
    port: int
    source_port: int
    stream: int
    number: int = 0
    acked: int = 0
    window: int = 0xFFFF
    data: bytes = b""

    @property
    def sender(self) -> tuple[str, int]:
        return self.record.source, self.source_port

    @property
    def is_numbered(self) -> bool:
        """Whether it has a place in the stream. Data without bytes is only a probe."""
        return bool(self.data) or self.kind == "Fin"


def segments_of(records: Iterable[TraceRecord]) -> list[Segment]:
    """Return the delivered and the lost segments, in the order in which they were sent."""
    found = []
    for record in records:
        if record.code not in (codes.DELIVER, codes.LOST):
            continue
        payload = record.fields[4]
        if _PAYLOAD_LENGTHS.get(payload[0]) != len(payload) or set(map(type, payload[1:7])) != {int}:
            continue
        values = [*payload[:4], 0, *payload[4:]] if payload[0] == "Ack" else payload[:7]
        data = payload[7] if len(payload) > 7 else b""
        if isinstance(data, (str, bytes)):
            found.append(Segment(record, *values)._replace(data=data.encode() if isinstance(data, str) else data))
    if not any(segment.kind == "Syn" or segment.data for segment in found):  # a model's own `Ack`
        return []
    return sorted(found, key=lambda segment: segment.record.sent_ns)


def shortened(text: str, length_max: int = TEXT_MAX, around: int = 0) -> str:
    """Cut a text, but keep its beginning and the place `around`."""
    if len(text) > length_max and around > length_max - 20:
        text = f"{text[: length_max // 2]} ... {text[around - length_max // 6 :]}"
    return text if len(text) <= length_max else text[:length_max] + "..."


@dataclass(frozen=True)
class Transfer:
    """A request or a reply on the wire."""

    text: str
    segments: tuple[Segment, ...]
    """All that carried a part of it, including retransmissions."""
    arrived_ns: int | None
    """When all of it had reached the other machine."""

    @property
    def sent_ns(self) -> int:
        return self.segments[0].record.sent_ns

    def has_arrived(self, now_ns: int) -> bool:
        return self.arrived_ns is not None and self.arrived_ns <= now_ns


@dataclass(eq=False)
class Exchange:
    """A request with its reply. Without a `request`, the server has sent `first` unasked."""

    connection: "Connection"
    first: Transfer
    request: Request | None = None
    reply: Transfer | None = None
    answer: Reply | None = None
    """The content of `reply`, once that is complete."""

    @property
    def is_push(self) -> bool:
        return self.request is None

    @property
    def name(self) -> str:
        """The name of a decoded request, or ""."""
        return "" if self.request is None or self.request.access is Access.UNDECODED else self.request.name

    @property
    def t_ns(self) -> int:
        return self.first.sent_ns

    @property
    def ends(self) -> tuple[str, str]:
        """The sender and the receiver of `first`."""
        client, server = self.connection.client, self.connection.server
        return (server, client) if self.is_push else (client, server)

    def describe(self, now_ns: int, length_max: int = TEXT_MAX, value: str = "") -> str:
        """Say what is known at a time. Long texts are cut around `value`."""
        text, reply = shortened(self.first.text, length_max, self.first.text.find(value)), self.reply
        if reply is not None and reply.sent_ns <= now_ns:
            answer = shortened(reply.text, length_max * 2 // 3, reply.text.find(value))
            return f"{text}  => {answer}{'' if reply.has_arrived(now_ns) else ' (has not arrived)'}"
        if not self.first.has_arrived(now_ns):
            return f"{text}  (has not arrived)"
        return f"{text}  => no answer" if self.request is not None and self.request.expects_reply else text


@dataclass(eq=False)
class Connection:
    """A TCP connection, or an attempt at one. A machine that loses power ends it without a `closing` segment."""

    client: str
    client_port: int
    server: str
    port: int
    stream: int
    opened_ns: int
    is_accepted: bool
    closing: Segment | None
    protocol: str = opaque.TCP
    exchanges: list[Exchange] = field(default_factory=list)

    def __str__(self) -> str:
        return f"{self.client}:{self.client_port} -> {self.server}:{self.port}"

    def describe_end(self, now_ns: int) -> str:
        if self.closing is None or (record := self.closing.record).sent_ns > now_ns:
            return ""
        is_refused = not self.is_accepted and record.source == self.server
        verb = "closed" if self.closing.kind == "Fin" else "refused" if is_refused else "reset"
        return f"{verb} by {record.source} at {format_ns(record.sent_ns)}"


def connections_of(records: Iterable[TraceRecord]) -> list[Connection]:
    """The segments of all connections are read in the order of time, because they share the names of ids."""
    streams: dict[int, list[Segment]] = {}
    copies: dict[tuple[int, tuple[str, int], int], list[Segment]] = {}
    segments = segments_of(records)
    for segment in segments:
        streams.setdefault(segment.stream, []).append(segment)
    for segment in sorted(segments, key=lambda segment: (segment.record.sent_ns, segment.number)):
        if segment.is_numbered:
            copies.setdefault((segment.stream, segment.sender, segment.number), []).append(segment)
    known_names: KnownNames = {}
    readers = {stream: _Reader(_connection(own), known_names) for stream, own in streams.items()}
    for same in copies.values():
        readers[same[0].stream].read(same)
    return [reader.finish() for reader in readers.values()]


def exchanges_of(connections: Iterable[Connection]) -> list[Exchange]:
    return sorted((one for connection in connections for one in connection.exchanges), key=lambda one: one.t_ns)


def _connection(segments: list[Segment]) -> Connection:
    first = segments[0]
    client, server = first.sender, (first.record.target, first.port)
    if first.kind != "Syn" and first.source_port < first.port:  # an excerpt of a trace may lack the handshake
        client, server = server, client
    is_accepted = any(one.kind not in ("Syn", "Rst") for one in segments)
    closing = next((one for one in segments if one.kind in ("Fin", "Rst")), None)
    return Connection(*client, *server, first.stream, first.record.sent_ns, is_accepted, closing)


@dataclass
class _Side:
    """What one end has sent."""

    pending: list[Segment] = field(default_factory=list)
    """The segments of the message under way."""
    arrived_ns: int | None = 0
    """When all segments so far had arrived."""

    def add(self, copies: list[Segment]) -> None:
        times = [copy.record.t_ns for copy in copies if copy.record.code == codes.DELIVER]
        self.arrived_ns = max(self.arrived_ns, min(times)) if times and self.arrived_ns is not None else None
        self.pending += copies

    def take(self, text: str, latest: list[Segment]) -> Transfer:
        transfer = Transfer(text, tuple(self.pending or latest), self.arrived_ns)
        self.pending = []
        return transfer


class _Reader:
    """Fills the exchanges of one connection."""

    def __init__(self, connection: Connection, known_names: KnownNames) -> None:
        self._connection = connection
        self._conversation = Conversation(known_names)
        self._client = _Side()
        self._server = _Side()
        self._unanswered: dict[Request | None, Exchange] = {}

    def read(self, copies: list[Segment]) -> None:
        """Read a segment. `copies` has it and its retransmissions."""
        connection = self._connection
        conversation = self._conversation
        is_request = copies[0].sender == (connection.client, connection.client_port)
        side = self._client if is_request else self._server
        side.add(copies)
        had_decoder = conversation.decoder is not None
        messages = conversation.from_client(copies[0].data) if is_request else conversation.from_server(copies[0].data)
        if conversation.decoder is not None and not had_decoder:
            connection.protocol = conversation.protocol
            connection.exchanges.clear()  # they were the first parts of these messages
        for message in messages:
            text = message.text if conversation.decoder else as_text(_bytes_of(side.pending))
            if isinstance(message, Request):
                self._add_request(message, side.take(text, copies))
            elif message.is_last:
                self._add_reply(message, side.take(text, copies))
            elif message.request in self._unanswered:
                self._add_part(message, Transfer(text, tuple(side.pending or copies), side.arrived_ns))
        decoder = conversation.decoder
        if decoder is not None and not (decoder.is_within_request if is_request else decoder.is_within_reply):
            side.pending = []

    def _add_request(self, request: Request, transfer: Transfer) -> None:
        self._unanswered[request] = Exchange(self._connection, transfer, request)
        self._connection.exchanges.append(self._unanswered[request])

    def _add_reply(self, reply: Reply, transfer: Transfer) -> None:
        if (exchange := self._unanswered.pop(reply.request, None)) is None:
            self._connection.exchanges.append(Exchange(self._connection, transfer))
        else:
            exchange.reply = transfer
            exchange.answer = reply

    def _add_part(self, reply: Reply, transfer: Transfer) -> None:
        """The first part stands for the reply until that ends. A later message of a stream is shown by itself."""
        exchange = self._unanswered[reply.request]
        if exchange.reply is None:
            exchange.reply = replace(transfer, text=f"(unfinished) {transfer.text}")
        elif reply.is_step:
            self._connection.exchanges.append(Exchange(self._connection, transfer))

    def finish(self) -> Connection:
        if data := _bytes_of(self._server.pending):
            waiting = (request for request in self._unanswered if request is not None and request.expects_reply)
            reply = opaque.reply_of(data, next(waiting, None))
            self._add_reply(reply, self._server.take(f"(unfinished) {reply.text}", []))
        if data := _bytes_of(self._client.pending):
            self._add_request(opaque.request_of(data), self._client.take(f"(unfinished) {as_text(data)}", []))
        return self._connection


def _bytes_of(segments: list[Segment]) -> bytes:
    return b"".join({one.number: one.data for one in segments}.values())


def with_message_texts(records: Sequence[TraceRecord], connections: Iterable[Connection]) -> Sequence[TraceRecord]:
    """Return the records, in which each segment is described by the requests or replies that it carries."""
    texts: dict[int, list[str]] = {}
    for exchange in exchanges_of(connections):
        for transfer in filter(None, (exchange.first, exchange.reply)):
            for segment in transfer.segments:
                if segment.data:
                    texts.setdefault(segment.record.number, []).append(shortened(transfer.text))
    if not texts:
        return records
    told = [
        replace(one, in_words=shortened("; ".join(texts[one.number]))) if one.number in texts else one
        for one in records
    ]
    return TraceExcerpt(told) if isinstance(records, TraceExcerpt) else told
