"""HTTP/1, read with h11. The gateway uses the readers of single messages, and the decoder is built on them too."""

import re
from collections import deque
from collections.abc import Iterator

import h11

from sim.wire.decoder import Decoder, KnownNames
from sim.wire.http import KEPT_BYTES_MAX, SAFE_METHODS, HttpMessage, HttpRequest, HttpResponse
from sim.wire.message import Access, Reply, Request, as_text

_REQUEST_LINE = re.compile(rb"[A-Z]+ (\S+ HTTP/1\.[01]\r?\n|/\S{1000,}( HTTP/1\.[01]\r?| H?T?T?P?/?1?\.?)?$)")
_PARTIAL_REQUEST_LINE = re.compile(rb"[A-Z]{1,20}( \S{0,1000}( [HTP/1.0]{0,8}\r?)?)?")
_STATUS_LINE = re.compile(rb"HTTP/1\.\d ([2-5]\d\d)")
_SINGLE_VALUE = re.compile(rb'\s*(?:\{\s*"\w+":\s*)?"?([\w-]+)["}\s]*')
_DECODED_BYTES_MAX = 1 << 30  # the requests of a test suite are replayed, so the decoder keeps their whole bodies


class _Reader(HttpMessage):
    """One message. It has a parser of its own, because h11 would wait for the response before the next request."""

    def __init__(self, parser: h11.Connection, body_bytes_max: int) -> None:
        super().__init__()
        self._parser = parser
        self._body_bytes_max = body_bytes_max

    def _events(self, data: bytes) -> Iterator[h11.Event]:
        """Raise h11.ProtocolError. Empty data means the end of the stream."""
        self._parser.receive_data(data)
        while not self.is_complete and isinstance(event := self._parser.next_event(), h11.Event):
            if isinstance(event, h11.Request | h11.Response):
                pairs = event.headers.raw_items()
                self.written_headers = [(name.decode(), value.decode("latin-1")) for name, value in pairs]
                self.headers = {name.lower(): value for name, value in self.written_headers}
            elif isinstance(event, h11.Data):
                self.body += event.data[: self._body_bytes_max - len(self.body)]
            elif isinstance(event, h11.ConnectionClosed):
                return
            self.is_complete = isinstance(event, h11.EndOfMessage)
            yield event

    @property
    def unparsed(self) -> bytes:
        return self._parser.trailing_data[0]

    @property
    def surplus(self) -> bytes:
        """The bytes that belong to the next message."""
        return self.unparsed if self.is_complete else b""


class RequestReader(_Reader, HttpRequest):
    """`raw` has all bytes so far, unless they are too many."""

    def __init__(self, body_bytes_max: int = KEPT_BYTES_MAX) -> None:
        super().__init__(h11.Connection(h11.SERVER, max_incomplete_event_size=KEPT_BYTES_MAX), body_bytes_max)
        self.raw: bytearray | None = bytearray()

    def feed(self, data: bytes) -> bytes:
        """Return the part of the data that belongs to this request."""
        for event in self._events(data):
            if isinstance(event, h11.Request):
                self.method = event.method.decode()
                self.target = event.target.decode()
        own = data[: len(data) - len(self.surplus)]
        if self.raw is not None and len(self.raw) + len(own) <= KEPT_BYTES_MAX:
            self.raw += own
        else:
            self.raw = None
        return own


class ResponseReader(_Reader, HttpResponse):
    """A body of unknown length consists of chunks: events, JSON lines, or else the pieces that the server wrote."""

    def __init__(self, method: str, body_bytes_max: int = KEPT_BYTES_MAX) -> None:
        super().__init__(h11.Connection(h11.CLIENT, max_incomplete_event_size=KEPT_BYTES_MAX), body_bytes_max)
        self._parser.send(h11.Request(method=method, target="/", headers=[("Host", "-")]))  # HEAD has no body
        self.is_chunked = False
        self.bytes_before = 0
        """How much of the body precedes the piece that `feed` has yielded last."""
        self.begins_chunk = True
        """Whether that piece does."""
        self.is_between_frames = True
        """Whether the bytes so far end where the gateway could go on with framing of its own."""
        self._tail = b""
        self._lacks_only_line_end = False

    def feed(self, data: bytes) -> Iterator[h11.Event | bytes]:
        """Yield the heads, the pieces of the body, none of which spans two chunks, and the end."""
        last: h11.Event | None = None
        for last in self._events(data):
            if isinstance(last, h11.Response):
                self.status = last.status_code
                self.is_chunked = "transfer-encoding" in self.headers
            yield from self._pieces(bytes(last.data)) if isinstance(last, h11.Data) else (last,)
        if self.status is None or not self.is_chunked:
            self.is_between_frames = not self.unparsed
        elif isinstance(last, h11.Data):
            self.is_between_frames = last.chunk_end and data.endswith(last.data + b"\r\n")
            self._lacks_only_line_end = last.chunk_end and not self.is_between_frames
        else:
            self.is_between_frames = (
                data.endswith(b"\r\n\r\n") if last else self._lacks_only_line_end and data == b"\r\n"
            )
            self._lacks_only_line_end = False

    def _pieces(self, data: bytes) -> Iterator[bytes]:
        chunk_end = self.chunk_end
        while data:
            found = chunk_end and chunk_end.search(self._tail + data)  # an end may span two writes
            size = found.end() - len(self._tail) if found else len(data)
            piece, data = data[:size], data[size:]
            yield piece
            self.begins_chunk = bool(found) or chunk_end is None
            self._tail = b"" if self.begins_chunk else (self._tail + piece)[-2:]
            self.bytes_before += len(piece)
            self.chunks_before += self.begins_chunk

    def framed(self, piece: bytes) -> bytes:
        return b"%x\r\n%b\r\n" % (len(piece), piece) if self.is_chunked and piece else piece


class Http1(Decoder):
    """A reply is a step at its status line, because its body may end only with the connection."""

    protocol = "HTTP"

    def __init__(self, known_names: KnownNames) -> None:
        super().__init__(known_names)
        self._request: RequestReader | None = None
        self._unanswered: deque[RequestReader] = deque()
        self._response: ResponseReader | None = None
        self._answered: RequestReader | None = None  # the request of the latest response
        self._status: int | None = None
        self._is_skipping = False
        self._is_tunnel = False

    @staticmethod
    def recognises(opening: bytes) -> bool:
        """A long request line may fill the whole segment."""
        return _REQUEST_LINE.match(opening) is not None

    @staticmethod
    def may_recognise(opening: bytes) -> bool:
        """Whether further bytes could complete a request line."""
        return _PARTIAL_REQUEST_LINE.fullmatch(opening) is not None

    @property
    def is_within_request(self) -> bool:
        return self._request is not None

    @property
    def is_within_reply(self) -> bool:
        return self._response is not None

    @property
    def begun_requests(self) -> list[HttpRequest]:
        return [] if self._request is None else [self._request]

    def requests(self, data: bytes) -> Iterator[Request]:
        if self._is_tunnel:
            raise ValueError("the connection has become a tunnel")
        while data := data if self._request else data.lstrip(b"\r\n"):  # RFC 9112, section 2.2
            if self._request is None:
                self._request = RequestReader(_DECODED_BYTES_MAX)
                self._unanswered.append(self._request)
            request = self._request
            try:
                request.feed(data)
            except h11.ProtocolError as error:
                raise ValueError(error) from None
            data = request.surplus
            if request.is_complete:
                self._request = None
                yield request_of(request, request)  # as its own stream, because the reply may come before its end

    def replies(self, data: bytes) -> Iterator[Reply]:
        if self._is_tunnel:
            raise ValueError("the connection has become a tunnel")
        if self._is_skipping and not _STATUS_LINE.match(data):
            return
        self._is_skipping = False
        while data or self._response is not None:
            if self._response is None:
                self._answered = self._unanswered.popleft() if self._unanswered else None
                self._response = ResponseReader(self._answered_method, _DECODED_BYTES_MAX)
                self._status = None
            response = self._response
            yield from self._read_response(response, data)
            if not response.is_complete:
                return
            self._response = None
            data = b"" if self._is_skipping else response.surplus

    @property
    def _answered_method(self) -> str:
        return (self._answered and self._answered.method) or "GET"

    def _read_response(self, response: ResponseReader, data: bytes) -> Iterator[Reply]:
        had_head = response.status is not None
        had_status = self._status is not None
        head = b"" if had_head else response.unparsed + data
        try:
            list(response.feed(data))
            head = response.unparsed
        except h11.ProtocolError as error:
            if not data:  # the connection has ended within the response
                return
            if not (had_status or _STATUS_LINE.match(head)):  # as after `101 Switching Protocols`
                raise ValueError(error) from None
            # Many clients accept what h11 rejects, so go on with the next response.
            response.is_complete = self._is_skipping = True
        line = _STATUS_LINE.match(head)
        self._status = response.status or (int(line[1]) if line else self._status)
        self._is_tunnel = self._answered_method == "CONNECT" and response.status == 200
        if self._status is not None and (response.is_complete or not had_head):
            yield reply_of(response, self._status, self._answered, is_step=not had_status)


def request_of(http: HttpRequest, stream: object) -> Request:
    """Describe a request of any HTTP version. No guess makes it a read, because that could hide a commit."""
    key = http.idempotency_key
    ids = [
        f"({name}: {value})"
        for name, value in http.headers.items()
        if name.endswith("-id") or (key and name == key.name)
    ]
    parts = (http.method, http.target, as_text(http.body[:KEPT_BYTES_MAX]), as_text(" ".join(ids).encode("latin-1")))
    writes = http.method not in SAFE_METHODS
    return Request(
        http.name,
        " ".join(filter(None, parts)),
        Access.WRITE if writes else Access.READ,
        commits=writes,
        idempotency_key=key.value if key else "",
        stream=stream,
        http=http,
    )


def reply_of(http: HttpResponse, status: int, stream: object, *, is_step: bool) -> Reply:
    """Describe a response of any HTTP version, as far as it has been read."""
    value = _SINGLE_VALUE.fullmatch(http.body) if status < 300 else None
    return Reply(
        str(status),
        f"{status} {as_text(http.body[:KEPT_BYTES_MAX])}".rstrip(),
        is_success=status < 400,
        is_step=is_step,
        is_last=http.is_complete,
        value=value[1].decode() if value else "",
        stream=stream,
        http=http,
    )
