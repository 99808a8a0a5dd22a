"""Puts the TCP segments of a trace together into connections, and pairs each request with its reply."""

from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from sim.explore.traces.excerpt import TraceExcerpt
from sim.explore.traces.records import TraceRecord
from sim.steps.protocols import MALFORMED, Decoder, Utterance, decoder_for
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
class Said:
    """A request or a reply on the wire."""

    utterance: Utterance
    segments: tuple[Segment, ...]
    """All that carried a part of it, including retransmissions."""
    arrived_ns: int | None
    """When all of it had reached the other machine."""

    @property
    def text(self) -> str:
        return self.utterance.text

    @property
    def sent_ns(self) -> int:
        return self.segments[0].record.sent_ns

    def has_arrived(self, now_ns: int) -> bool:
        return self.arrived_ns is not None and self.arrived_ns <= now_ns


@dataclass(eq=False)
class Exchange:
    """A request with its reply. If `is_push`, the server has sent `first` unasked."""

    connection: "Connection"
    first: Said
    reply: Said | None = None
    is_push: bool = False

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
        return f"{text}  => no answer" if self.first.utterance.kind else text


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
    protocol: str = Decoder.protocol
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
    streams: dict[int, list[Segment]] = {}
    for segment in segments_of(records):
        streams.setdefault(segment.stream, []).append(segment)
    return [_connection(segments) for segments in streams.values()]


def exchanges_of(connections: Iterable[Connection]) -> list[Exchange]:
    return sorted((one for connection in connections for one in connection.exchanges), key=lambda one: one.t_ns)


def _connection(segments: list[Segment]) -> Connection:
    first = segments[0]
    client, server = first.sender, (first.record.target, first.port)
    if first.kind != "Syn" and first.source_port < first.port:  # an excerpt of a trace may lack the handshake
        client, server = server, client
    is_accepted = any(one.kind not in ("Syn", "Rst") for one in segments)
    closing = next((one for one in segments if one.kind in ("Fin", "Rst")), None)
    connection = Connection(*client, *server, first.stream, first.record.sent_ns, is_accepted, closing)
    opening = next((one.data for one in segments if one.data and not one.number and one.sender == client), b"")
    decoder = decoder_for(opening)
    connection.protocol = decoder.protocol
    unanswered: deque[Exchange] = deque()
    for said in _decode(segments, client, decoder):
        if said.segments[0].sender == client:
            if not said.utterance.kind:  # in an unknown protocol, a reply is taken to answer the latest request
                unanswered.clear()
            unanswered.append(Exchange(connection, said))
            connection.exchanges.append(unanswered[-1])
        elif unanswered and not said.utterance.is_push:
            unanswered.popleft().reply = said
        else:
            connection.exchanges.append(Exchange(connection, said, is_push=True))
    return connection


def _decode(segments: list[Segment], client: tuple[str, int], decoder: Decoder) -> Iterator[Said]:
    """From the first bytes that do not fit the protocol, go on as with an unknown one."""
    copies: dict[tuple[bool, int], list[Segment]] = {}
    for segment in sorted(segments, key=lambda one: (one.record.sent_ns, one.number)):
        if segment.is_numbered:
            copies.setdefault((segment.sender == client, segment.number), []).append(segment)
    pending: dict[bool, list[Segment]] = {True: [], False: []}
    arrived: dict[bool, int | None] = {True: 0, False: 0}
    for (is_request, _), same in copies.items():
        times, before = [one.record.t_ns for one in same if one.record.code == codes.DELIVER], arrived[is_request]
        arrived[is_request] = max(before, min(times)) if times and before is not None else None
        pending[is_request] += same
        try:
            utterances = list((decoder.requests if is_request else decoder.replies)(same[0].data))
        except MALFORMED:
            decoder = Decoder()
            utterances = list(decoder.requests(_bytes_of(pending[is_request])))
        for utterance in utterances:
            yield Said(utterance, tuple(pending[is_request] or same), arrived[is_request])
            pending[is_request] = []
    for is_request, rest in pending.items():
        if (data := _bytes_of(rest)) and data != b"X\0\0\0\4":  # PostgreSQL's Terminate
            yield Said(
                Utterance(f"(unfinished) {next(Decoder().requests(data)).text}"), tuple(rest), arrived[is_request]
            )


def _bytes_of(segments: list[Segment]) -> bytes:
    return b"".join({one.number: one.data for one in segments}.values())


def with_speech(records: Sequence[TraceRecord], connections: Iterable[Connection]) -> Sequence[TraceRecord]:
    """Return the records, in which each segment is described by the requests or replies that it carries."""
    texts: dict[int, list[str]] = {}
    for exchange in exchanges_of(connections):
        for said in filter(None, (exchange.first, exchange.reply)):
            for segment in said.segments:
                if segment.data:
                    texts.setdefault(segment.record.number, []).append(shortened(said.text))
    if not texts:
        return records
    told = [
        replace(one, in_words=shortened("; ".join(texts[one.number]))) if one.number in texts else one
        for one in records
    ]
    return TraceExcerpt(told) if isinstance(records, TraceExcerpt) else told
