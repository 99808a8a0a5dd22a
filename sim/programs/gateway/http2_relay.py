"""Follows the HTTP/2 and gRPC exchanges of one connection, and applies the active `http` faults to them.

A fault affects one stream, and the connection stays open. The sender of a dropped DATA frame gets its flow control
window back from the relay. After a malformed frame, everything passes untouched.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from enum import Enum, auto
from functools import partial
from typing import TYPE_CHECKING
from urllib.parse import quote

from h2.errors import ErrorCodes
from hyperframe.frame import HeadersFrame

from sim.faults.http import CHUNKS_BEFORE_FAULT, ActiveHttpFault, Http
from sim.programs.gateway.copies import http2_copy_of
from sim.programs.gateway.frames import Direction, data_frame, last_headers, reset, window_bytes, window_update
from sim.programs.gateway.records import Entry
from sim.programs.provider.errors import reason_of
from sim.wire.http import KEPT_BYTES_MAX
from sim.wire.http2 import GRPC_CODES, Frame, Headers, Stream, grpc_code_for
from sim.world.units import MS, SECOND

if TYPE_CHECKING:
    from sim.programs.gateway.link import Link


class _State(Enum):
    PASSING = auto()
    REFUSED = auto()
    """The server never learns of the stream."""
    FAILING = auto()
    """The server's response will be replaced."""
    STALLED = auto()
    ENDED = auto()
    """The stream has ended for the caller, and the rest of the response is dropped."""


@dataclass
class _Exchange:
    id: int
    stream: Stream
    entry: Entry
    state: _State = _State.PASSING
    fault: Http | None = None
    """An exchange meets at most one."""
    has_passed_head: bool = False
    passed_bytes: int = 0
    unanswered: list[Entry] = field(default_factory=list)
    held: list[Frame] = field(default_factory=list)


class Http2Relay:
    """Takes over from a `Relay` behind the connection preface. `early_output` is what the server has sent by then."""

    def __init__(self, link: "Link", early_output: bytes) -> None:
        self._link = link
        self._gateway = link.gateway
        self._caller = link.connection.peer
        self._requests = Direction()
        self._responses = Direction()
        self._exchanges: dict[int, _Exchange] = {}
        self._refused: set[int] = set()
        self._last_id = 0
        self._is_malformed = False
        self._read(self._responses, early_output, self._on_response_frame, may_change=False)

    def from_caller(self, data: bytes) -> bytes:
        """Return the bytes that the program gets now."""
        passed = self._read(self._requests, data, self._on_request_frame, may_change=self._has_faults())
        self._link.write(self._responses.take_output())
        return passed

    def from_server(self, data: bytes) -> None:
        self._link.write(self._read(self._responses, data, self._on_response_frame, may_change=self._has_faults()))

    def _read(self, direction: Direction, data: bytes, handle: Callable[[Frame], None], *, may_change: bool) -> bytes:
        if self._is_malformed:
            self._gateway.note_untouched("malformed HTTP/2")
            return direction.take_output() + data
        try:
            direction.read(data, handle, may_change=may_change)
        except ValueError:
            self._is_malformed = True
            self._requests.pass_unread()
            self._responses.pass_unread()
        return direction.take_output()

    def _tell_server(self, frame: Frame) -> None:
        self._requests.insert(frame)
        self._link.send_to_program(self._requests.take_output)

    # Requests.

    def _on_request_frame(self, frame: Frame) -> None:
        is_new = isinstance(frame.parsed, HeadersFrame) and frame.stream_id > self._last_id
        exchange = self._begin_exchange(frame) if is_new else self._exchanges.get(frame.stream_id)
        if frame.stream_id in self._refused:  # any frame of a stream that it has not seen is an error for the server
            self._requests.withhold()
            if size := window_bytes(frame):
                self._responses.insert(window_update(0, size))
                if not frame.ends_stream:
                    self._responses.insert(window_update(frame.stream_id, size))
        else:
            self._requests.forward(frame)
        if exchange is None:
            return
        self._record_messages(exchange, [] if is_new else exchange.stream.from_client(frame))
        if frame.is_reset and exchange.state in (_State.FAILING, _State.STALLED):
            self._drop_held_frames(exchange)
        if exchange.state is _State.REFUSED and (frame.ends_stream or frame.is_reset):
            del self._exchanges[exchange.id]

    def _record_messages(self, exchange: _Exchange, messages: list[bytes]) -> None:
        """Once the server has answered within a gRPC stream, each further message is a request of its own."""
        request = exchange.stream.request
        if request.is_grpc and exchange.stream.response.chunks_before:
            for message in messages:
                entry = Entry(self._gateway, self._caller, replace(request, body=bytearray(message[:KEPT_BYTES_MAX])))
                entry.on_request_end()
                exchange.unanswered.append(entry)
        elif messages or request.is_complete:
            exchange.entry.on_request_end()

    def _begin_exchange(self, head: Frame) -> _Exchange:
        stream = Stream()
        stream.from_client(head)
        self._last_id = head.stream_id
        exchange = _Exchange(head.stream_id, stream, Entry(self._gateway, self._caller, stream.request))
        self._exchanges[exchange.id] = exchange
        refusal = next((active for active in self._faults_for(exchange) if active.fault.refuses), None)
        if refusal is not None and self._requests.can_withhold:
            self._take(refusal, exchange, "refused", f"{_error_name(exchange, refusal.fault)} in place of the server")
            self._answer_with_error(exchange)
            exchange.state = _State.REFUSED
            self._refused.add(exchange.id)
        return exchange

    # Responses.

    def _on_response_frame(self, frame: Frame) -> None:
        exchange = self._exchanges.get(frame.stream_id)
        if exchange is None or not (frame.data or frame.headers is not None or frame.ends_stream or frame.is_reset):
            self._responses.forward(frame)
            return
        stream = exchange.stream
        chunks_before = stream.response.chunks_before
        chunk_starts = stream.chunk_starts(frame.data)
        stream.from_server(frame)
        if exchange.state is _State.PASSING and self._responses.can_withhold and not stream.is_reset:
            self._meet_head(exchange, frame)
            frame = self._meet_body(exchange, frame, dict(enumerate(chunk_starts, chunks_before)))
        stream.response.chunks_before += len(chunk_starts)
        answered = exchange.unanswered if chunks_before else [exchange.entry]  # a later error undoes no answer
        while answered:
            is_returned = exchange.state in (_State.PASSING, _State.STALLED)
            answered.pop().on_response_head(stream.response, is_returned=is_returned)
        exchange.entry.on_progress(stream.response)
        self._dispatch(exchange, frame)
        is_over = frame.is_reset or (frame.ends_stream and stream.request.is_complete)
        if is_over and exchange.state is not _State.STALLED:
            del self._exchanges[exchange.id]

    def _dispatch(self, exchange: _Exchange, frame: Frame) -> None:
        stream = exchange.stream
        if exchange.state is _State.PASSING:
            self._responses.forward(frame)
            exchange.has_passed_head |= frame.headers is not None and not frame.is_interim
            exchange.passed_bytes += len(frame.data)
            return
        self._responses.withhold()
        if exchange.state is _State.STALLED:
            exchange.held.append(frame)
            return
        self._return_window(window_bytes(frame))
        if exchange.state is _State.FAILING:
            if stream.response.status is not None or frame.ends_stream or frame.is_reset:  # it has been handled
                self._answer_with_error(exchange)
        elif frame.data and not (frame.ends_stream or stream.is_reset):  # the server would go on with a stream
            stream.is_reset = True
            self._tell_server(reset(exchange.id, ErrorCodes.CANCEL))

    def _meet_head(self, exchange: _Exchange, frame: Frame) -> None:
        if exchange.has_passed_head or frame.is_interim:
            return
        request = exchange.stream.request
        for active in self._faults_for(exchange):
            fault = active.fault
            if fault.handled:
                self._take(
                    active, exchange, "failed", f"{_error_name(exchange, fault)} in place of the server's response"
                )
                exchange.state = _State.FAILING
                return
            if fault.duplicate and (request.is_repeatable or fault.repeatable) and (raw := http2_copy_of(request)):
                self._take(active, exchange, "duplicated", "delivered twice")
                self._gateway.send_copy(self._link, request, raw)
                return

    def _meet_body(self, exchange: _Exchange, frame: Frame, chunk_starts: dict[int, int]) -> Frame:
        """Pass what comes before a stall or a cut, and return the rest. `chunk_starts` are offsets by chunk number."""
        for active in self._faults_for(exchange) if frame.data else ():
            if (offset := _offset_of_fault(active.fault, exchange, frame.data, chunk_starts)) is None:
                continue
            if offset:
                self._responses.insert(data_frame(exchange.id, frame.data[:offset]))
            self._return_window(window_bytes(frame) - len(frame.data))  # its padding
            place = f"after {exchange.passed_bytes + offset:,} bytes of the body"
            if active.fault.stall:
                self._take(active, exchange, "stalled", f"stalled {place}")
                exchange.state = _State.STALLED
                active.on_heal.append(partial(self._resume, exchange))
            else:
                self._take(active, exchange, "cut", f"{active.fault.cut} end {place}")
                self._cut(exchange, is_clean=active.fault.cut == "clean")
            return data_frame(exchange.id, frame.data[offset:], ends_stream=frame.ends_stream)
        return frame

    def _resume(self, exchange: _Exchange) -> None:
        if exchange.state is _State.STALLED:
            exchange.state = _State.PASSING
            for frame in exchange.held:
                self._responses.insert(frame)
            exchange.held.clear()
            self._link.write(self._responses.take_output())

    def _drop_held_frames(self, exchange: _Exchange) -> None:
        exchange.state = _State.ENDED
        self._return_window(sum(map(window_bytes, exchange.held)))
        exchange.held.clear()

    def _return_window(self, size: int) -> None:
        if size:
            self._tell_server(window_update(0, size))

    def _cut(self, exchange: _Exchange, *, is_clean: bool) -> None:
        if exchange.stream.request.is_grpc:
            last = last_headers(exchange.id, _grpc_trailers(503, "the connection to the server broke"))
        elif is_clean:
            last = data_frame(exchange.id, b"", ends_stream=True)
        else:
            last = reset(exchange.id, ErrorCodes.INTERNAL_ERROR)
        self._responses.insert(last)
        exchange.state = _State.ENDED
        exchange.entry.on_ended_by_fault()

    # Faults.

    def _has_faults(self) -> bool:
        if not all(active.reaches_http2 for active in self._gateway.faults):
            self._gateway.note_spared_http2()
        return any(active.reaches_http2 for active in self._gateway.faults)

    def _faults_for(self, exchange: _Exchange) -> Iterator[ActiveHttpFault]:
        request = exchange.stream.request
        connection_id = self._link.connection.connection_id
        for active in self._gateway.faults if exchange.fault is None else ():
            if active.reaches_http2 and active.selects(self._caller, connection_id, request.method, request.path):
                yield active

    def _take(self, active: ActiveHttpFault, exchange: _Exchange, outcome: str, words: str) -> None:
        exchange.fault = active.fault
        exchange.entry.on_fault(outcome)
        self._gateway.report(active, self._caller, exchange.stream.request, words)

    def _answer_with_error(self, exchange: _Exchange) -> None:
        """An error has no body, because the server keeps the account of the caller's flow control window."""
        fault = exchange.fault
        assert fault is not None
        assert fault.status is not None
        if exchange.stream.request.is_grpc:
            headers = [(":status", "200"), ("content-type", exchange.stream.request.media_type)]
            headers += _grpc_trailers(fault.status, fault.body or reason_of(fault.status))
            if fault.retry_after is not None:
                headers.append(("grpc-retry-pushback-ms", str(-(-fault.retry_after // MS))))
        else:
            headers = [(":status", str(fault.status)), ("content-length", "0")]
            if fault.retry_after is not None:
                headers.append(("retry-after", str(-(-fault.retry_after // SECOND))))
        self._responses.insert(last_headers(exchange.id, headers))
        exchange.state = _State.ENDED
        exchange.entry.on_ended_by_fault(fault.status)


def _grpc_trailers(status: int, message: str) -> Headers:
    return [("grpc-status", str(grpc_code_for(status))), ("grpc-message", quote(message.strip(), safe=" "))]


def _error_name(exchange: _Exchange, fault: Http) -> str:
    assert fault.status is not None
    return GRPC_CODES[grpc_code_for(fault.status)][0] if exchange.stream.request.is_grpc else str(fault.status)


def _offset_of_fault(fault: Http, exchange: _Exchange, data: bytes, chunk_starts: dict[int, int]) -> int | None:
    """Return how much of a DATA frame passes before a stall or a cut, or None if the fault does not act on it."""
    response = exchange.stream.response
    is_grpc = exchange.stream.request.is_grpc
    if not (fault.stall or fault.cut) or (fault.event_streams and not response.is_event_stream):
        return None
    if fault.cut == "clean" and (is_grpc or response.length is not None):  # no gateway makes up the status OK
        return None
    if fault.chunks is not None and response.length is None:
        chunks = fault.chunks
    elif is_grpc:  # most responses have only one message
        chunks = 0
    elif response.is_event_stream or fault.cut == "clean":
        chunks = CHUNKS_BEFORE_FAULT
    else:
        offset = len(data) // 2 if response.length is None else max(0, response.length // 2 - exchange.passed_bytes)
        return offset if offset < len(data) else None
    return next((offset for number, offset in chunk_starts.items() if number >= chunks), None)
