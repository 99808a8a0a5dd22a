"""Follows the HTTP/1 exchanges of one connection, and applies the active `http` faults and the node's costs to them.

A response passes as it was written until a fault or a cost may apply. From then on the relay writes it anew from its
parsed parts. After a response of its own, or a cut, the relay closes the connection. It hands HTTP/2 over to
`http2_relay.py`. From the first bytes of any other kind, everything passes untouched.
"""

import re
from collections import deque
from collections.abc import Iterator
from dataclasses import dataclass
from enum import Enum
from typing import TYPE_CHECKING

import h11

from sim.faults.http import CHUNKS_BEFORE_FAULT, ActiveHttpFault
from sim.programs.gateway.heads import header_lines, written_head, written_response
from sim.programs.gateway.records import Entry
from sim.programs.provider.errors import api_of, error_response, reason_of
from sim.wire.http import HTTP2_PREFACE
from sim.wire.http1 import Http1, RequestReader, ResponseReader

if TYPE_CHECKING:
    from sim.programs.gateway.http2_relay import Http2Relay
    from sim.programs.gateway.link import Link


_SETTINGS_START = re.compile(rb"(?s)\0\0.\x04|\0{0,2}\Z|\0\0.\Z")


class _Traffic(Enum):
    """What a connection carries. The values are for notes."""

    UNDECIDED = ""
    HTTP1 = "HTTP/1"
    HTTP2 = "HTTP/2 or gRPC"
    TLS = "TLS"
    TUNNELLED = "tunnelled"
    MALFORMED = "malformed HTTP"
    OTHER = "non-HTTP"


@dataclass
class _Exchange:
    request: RequestReader
    entry: Entry
    response: ResponseReader
    is_rewritten: bool = False
    has_met_fault: bool = False
    """An exchange meets at most one."""


class Relay:
    """The HTTP side of a `Link`, which gives it plain text."""

    def __init__(self, link: "Link") -> None:
        self._link, self._gateway, self._caller = link, link.gateway, link.connection.peer
        self._traffic = _Traffic.UNDECIDED
        self._opening = b""  # what the caller has sent while that was undecided
        self._early_output = b""  # what the server has
        self._http2: Http2Relay | None = None
        self._request: RequestReader | None = None
        self._withheld: bytearray | None = None  # the start of a request that a fault may refuse
        self._refusal: ActiveHttpFault | None = None
        self._exchange: _Exchange | None = None  # that of `_request`
        self._unanswered: deque[_Exchange] = deque()

    # Requests.

    def from_caller(self, data: bytes) -> bytes:
        """Return the bytes that the program gets now."""
        if self._traffic is _Traffic.UNDECIDED:
            return self._open(data)
        if self._http2 is not None:
            return self._http2.from_caller(data)
        passed = bytearray()
        while data and self._traffic is _Traffic.HTTP1 and not self._link.is_ended:
            try:
                data = self._read_request(data, passed)
            except h11.ProtocolError:
                passed += self._withheld or b""
                self._traffic = _Traffic.MALFORMED
        if self._traffic in (_Traffic.MALFORMED, _Traffic.TLS, _Traffic.TUNNELLED):
            self._gateway.note_untouched(self._traffic.value)
        return bytes(passed if self._link.is_ended else passed + data)

    def _open(self, data: bytes) -> bytes:
        """Decide what the connection carries. Bytes that leave this open pass at once, as any protocol needs."""
        earlier = self._opening
        self._opening += data
        self._traffic = _traffic_of(self._opening)
        if self._traffic is _Traffic.UNDECIDED:
            return data
        if self._traffic is _Traffic.OTHER or (self._early_output and self._traffic is not _Traffic.HTTP2):
            self._leave_alone()
            return data
        (self._gateway.late_callers if earlier or self._early_output else self._gateway.callers).add(self._caller)
        if self._traffic is _Traffic.HTTP2:
            from sim.programs.gateway.http2_relay import Http2Relay  # most runs do not need its libraries

            self._gateway.note_free(self._traffic.value)
            self._http2 = Http2Relay(self._link, self._early_output)
            return HTTP2_PREFACE[len(earlier) :] + self._http2.from_caller(self._opening[len(HTTP2_PREFACE) :])
        if earlier:  # the server has these bytes already, so no fault can refuse this request
            self._request = RequestReader()
            self._request.feed(earlier)
        return self.from_caller(data)

    def _leave_alone(self) -> None:
        self._traffic = _Traffic.OTHER
        self._gateway.note_other_protocol()

    def _read_request(self, data: bytes, passed: bytearray) -> bytes:
        """Add to `passed`, and return the bytes of the next request."""
        if self._request is None:
            if (rest := data.lstrip(b"\r\n")) != data:  # RFC 9112, section 2.2
                passed += data[: len(data) - len(rest)]
                return rest
            self._request, self._exchange = RequestReader(), None
            may_refuse = (self._gateway.faults or self._link.server_name) and not self._unanswered
            self._withheld = bytearray() if may_refuse else None
        request = self._request
        (passed if self._withheld is None else self._withheld).extend(request.feed(data))
        if self._exchange is None:
            if not request.method or self._awaits_body(request):
                return b""
            self._exchange = self._begin_exchange(request)
        if self._withheld is not None:
            passed += b"" if self._refusal else self._withheld
            self._withheld = bytearray() if self._refusal else None
        if request.is_complete:
            self._request = None
            self._exchange.entry.on_request_end()
            if self._refusal is not None:
                self._answer_with_error(self._exchange, self._refusal)
                self._link.leave_program()
            elif request.method == "CONNECT":
                self._traffic = _Traffic.TUNNELLED
        return request.surplus

    def _awaits_body(self, request: RequestReader) -> bool:
        """A decrypted request becomes a step when all of it has arrived. A fault that this triggers may refuse it."""
        is_small = "content-length" in request.headers and "expect" not in request.headers and request.raw is not None
        return bool(self._link.server_name) and self._withheld is not None and is_small and not request.is_complete

    def _begin_exchange(self, request: RequestReader) -> _Exchange:
        exchange = _Exchange(request, Entry(self._gateway, self._caller, request), ResponseReader(request.method))
        if self._withheld is not None:
            self._refusal = next((active for active in self._faults_for(exchange) if active.fault.refuses), None)
        if self._refusal is None:
            self._unanswered.append(exchange)
            return exchange
        self._take(self._refusal, exchange, "refused", f"{self._refusal.fault.status} in place of the server")
        if request.headers.get("expect", "").lower() == "100-continue" and not request.is_complete:
            self._link.write(b"HTTP/1.1 100 Continue\r\n\r\n")
        return exchange

    # Responses.

    def from_server(self, data: bytes) -> None:
        if self._http2 is not None:
            self._http2.from_server(data)
            return
        passed = bytearray()  # one write of the program stays one write
        while data and self._traffic is _Traffic.HTTP1 and self._unanswered:
            exchange = self._unanswered[0]
            response = exchange.response
            if not exchange.is_rewritten and response.is_between_frames and self._may_change(exchange):
                exchange.is_rewritten = True
                self._link.write(bytes(passed))
                passed.clear()
            try:
                self._read_response(exchange, data)
            except h11.ProtocolError:  # also after `101 Switching Protocols`
                break
            passed += b"" if exchange.is_rewritten else data[: len(data) - len(response.surplus)]
            data = response.surplus
        if data and self._traffic is _Traffic.HTTP1:
            self._traffic = _Traffic.OTHER
        elif self._traffic is _Traffic.UNDECIDED:
            self._early_output += data
            if not _SETTINGS_START.match(self._early_output):  # only an HTTP/2 server may speak first
                self._leave_alone()
        self._link.write(bytes(passed + data))

    def on_server_eof(self) -> None:
        """A body without framing ends here."""
        if self._unanswered and self._traffic is _Traffic.HTTP1:
            response = self._unanswered[0].response
            if response.status is not None and response.length is None and not response.is_chunked:
                self._read_response(self._unanswered[0], b"")

    def _may_change(self, exchange: _Exchange) -> bool:
        return self._gateway.charges_for(exchange.request) or any(
            not active.fault.refuses for active in self._faults_for(exchange)
        )

    def _read_response(self, exchange: _Exchange, data: bytes) -> None:
        response = exchange.response
        for part in response.feed(data):
            if isinstance(part, h11.Response):
                exchange.entry.on_response_head(response, is_returned=not self._link.is_ended)
            if not exchange.is_rewritten or self._link.is_ended:
                continue
            if isinstance(part, bytes):
                self._write_piece(exchange, part)
            elif isinstance(part, h11.Response):
                self._write_head(exchange, part)
            elif isinstance(part, h11.InformationalResponse):
                self._link.write(written_head(part))
            elif isinstance(part, h11.EndOfMessage) and response.is_chunked and _has_body(exchange):
                self._link.write(b"0\r\n" + header_lines(part.headers.raw_items()))
        exchange.entry.on_progress(response)
        if response.is_complete:
            self._unanswered.popleft()
        if self._link.is_ended and (response.is_complete or response.is_event_stream):
            self._link.leave_program()

    def _write_head(self, exchange: _Exchange, head: h11.Response) -> None:
        request = exchange.request
        if head.status_code < 400 and self._gateway.charges_for(request):
            self._gateway.compute(self._link, self._gateway.cost.request_ns)
        for active in self._faults_for(exchange):
            fault = active.fault
            if fault.handled:
                self._take(active, exchange, "failed", f"{fault.status} in place of the server's {head.status_code}")
                self._answer_with_error(exchange, active)
                return
            can_copy = request.is_complete and request.raw is not None
            if fault.duplicate and can_copy and (request.is_repeatable or fault.repeatable):
                self._take(active, exchange, "duplicated", "delivered twice")
                self._gateway.send_copy(self._link, request, bytes(request.raw or b""))
                break
        may_cut = any(active.fault.cut == "clean" for active in self._faults_for(exchange))
        self._link.write(written_head(head, closes=may_cut and exchange.response.is_chunked))

    def _write_piece(self, exchange: _Exchange, piece: bytes) -> None:
        response, link = exchange.response, self._link
        is_stream = response.length is None and response.status is not None and response.status < 400
        if is_stream and response.begins_chunk and self._gateway.charges_for(exchange.request):
            self._gateway.compute(link, self._gateway.cost.chunk_ns)
        for active in self._faults_for(exchange):
            if (offset := _offset_of_fault(active, response, piece)) is None:
                continue
            link.write(response.framed(piece[:offset]))
            piece, place = piece[offset:], f"after {response.bytes_before + offset:,} bytes of the body"
            if active.fault.stall:
                self._take(active, exchange, "stalled", f"stalled {place}")
                active.on_heal.append(link.hold().release)
            else:
                self._take(active, exchange, "cut", f"{active.fault.cut} end {place}")
                self._cut(exchange, is_clean=active.fault.cut == "clean")
            break
        link.write(response.framed(piece))

    def _cut(self, exchange: _Exchange, *, is_clean: bool) -> None:
        """A body without framing would seem complete after FIN, so only a reset breaks it."""
        response = exchange.response
        if is_clean and response.is_chunked:
            self._link.write(b"0\r\n\r\n")
        is_unframed = response.length is None and not response.is_chunked
        self._link.end(is_clean=is_clean, resets=is_unframed and not is_clean)
        self._link.leave_program()
        exchange.entry.on_ended_by_fault()

    # Faults.

    def _faults_for(self, exchange: _Exchange) -> Iterator[ActiveHttpFault]:
        request, connection_id = exchange.request, self._link.connection.connection_id
        for active in () if exchange.has_met_fault else self._gateway.faults:
            if active.selects(self._caller, connection_id, request.method, request.path):
                yield active

    def _take(self, active: ActiveHttpFault, exchange: _Exchange, outcome: str, words: str) -> None:
        exchange.has_met_fault = True
        exchange.entry.on_fault(outcome)
        self._gateway.report(active, self._caller, exchange.request, words)

    def _answer_with_error(self, exchange: _Exchange, active: ActiveHttpFault) -> None:
        fault, request = active.fault, exchange.request
        assert fault.status is not None
        api = api_of(request.path, request.headers)
        headers, body = error_response(api, fault.status, reason_of(fault.status), fault.retry_after)
        if fault.body is not None:
            body = fault.body.encode()
            headers["content-type"] = "application/json" if body[:1] in (b"{", b"[") else "text/plain"
        self._link.write(written_response(fault.status, headers, body, request.method))
        self._link.end(is_clean=True)
        exchange.entry.on_ended_by_fault(fault.status)


def _offset_of_fault(active: ActiveHttpFault, response: ResponseReader, piece: bytes) -> int | None:
    """Return how much of a piece passes before a stall or a cut, or None if the fault does not act on this piece."""
    fault = active.fault
    if not (fault.stall or fault.cut) or (fault.event_streams and not response.is_event_stream):
        return None
    if response.length is not None:  # no end before the announced length is clean
        offset = max(0, response.length // 2 - response.bytes_before)
        return offset if offset < len(piece) and fault.cut != "clean" else None
    if fault.chunks is None and fault.cut != "clean" and not response.is_event_stream:
        return len(piece) // 2
    chunks = CHUNKS_BEFORE_FAULT if fault.chunks is None else fault.chunks
    return 0 if response.begins_chunk and response.chunks_before >= chunks else None


def _has_body(exchange: _Exchange) -> bool:
    return exchange.request.method != "HEAD" and exchange.response.status not in (204, 304)


def _traffic_of(opening: bytes) -> _Traffic:
    if Http1.recognises(opening):
        return _Traffic.HTTP1
    if opening.startswith(HTTP2_PREFACE):
        return _Traffic.HTTP2
    if opening.startswith(b"\x16\x03"):
        return _Traffic.TLS
    may_be_http = HTTP2_PREFACE.startswith(opening) or Http1.may_recognise(opening)
    return _Traffic.UNDECIDED if may_be_http else _Traffic.OTHER
