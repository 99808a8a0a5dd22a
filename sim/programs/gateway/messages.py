"""Reads HTTP/1 requests and responses as their bytes pass, with h11, and writes the parts that the gateway changes."""

import re
from collections.abc import Iterable, Iterator
from typing import Final

import h11

from sim.programs.provider.errors import reason_of

KEPT_BYTES_MAX: Final = 1 << 20
_REQUEST_LINE = re.compile(rb"[A-Z]+ (\S+ HTTP/1\.[01]\r?\n|/\S{1000,}( HTTP/1\.[01]\r?| H?T?T?P?/?1?\.?)?$)")
_CHUNK_ENDS = {
    "text/event-stream": re.compile(rb"\n\r?\n"),
    **dict.fromkeys(("application/x-ndjson", "application/jsonl", "application/jsonlines"), re.compile(rb"\n")),
}
_IDEMPOTENT_METHODS = ("GET", "HEAD", "OPTIONS", "TRACE", "PUT", "DELETE")  # RFC 9110, section 9.2.2


def begins_request(data: bytes) -> bool:
    """Whether these first bytes of a connection are HTTP/1. A long request line may fill the whole segment."""
    return _REQUEST_LINE.match(data) is not None


class _Reader:
    """One message. It has a parser of its own, because h11 would wait for the response before the next request."""

    def __init__(self, parser: h11.Connection) -> None:
        self._parser = parser
        self.headers: dict[str, str] = {}
        self.body = bytearray()
        self.is_complete = False

    def _events(self, data: bytes) -> Iterator[h11.Event]:
        """Raise h11.ProtocolError. Empty data means the end of the stream."""
        self._parser.receive_data(data)
        while not self.is_complete and isinstance(event := self._parser.next_event(), h11.Event):
            if isinstance(event, h11.Request | h11.Response):
                self.headers = {name.decode(): value.decode("latin-1") for name, value in event.headers}
            elif isinstance(event, h11.Data):
                self.body += event.data[: KEPT_BYTES_MAX - len(self.body)]
            elif isinstance(event, h11.ConnectionClosed):
                return
            self.is_complete = isinstance(event, h11.EndOfMessage)
            yield event

    @property
    def surplus(self) -> bytes:
        """The bytes that belong to the next message."""
        return self._parser.trailing_data[0] if self.is_complete else b""


class Request(_Reader):
    """`method` is empty until the head is complete. `raw` has all bytes so far, unless they are too many."""

    def __init__(self) -> None:
        super().__init__(h11.Connection(h11.SERVER, max_incomplete_event_size=KEPT_BYTES_MAX))
        self.method = self.target = ""
        self.raw: bytearray | None = bytearray()

    def feed(self, data: bytes) -> bytes:
        """Return the part of the data that belongs to this request."""
        for event in self._events(data):
            if isinstance(event, h11.Request):
                self.method, self.target = event.method.decode(), event.target.decode()
        own = data[: len(data) - len(self.surplus)]
        if self.raw is not None and len(self.raw) + len(own) <= KEPT_BYTES_MAX:
            self.raw += own
        else:
            self.raw = None
        return own

    @property
    def path(self) -> str:
        return self.target.partition("?")[0]

    @property
    def is_repeatable(self) -> bool:
        """Whether the protocol allows a proxy to send it again."""
        has_key = any("idempotency" in name and value for name, value in self.headers.items())
        return self.method in _IDEMPOTENT_METHODS or has_key


class Response(_Reader):
    """A body of unknown length consists of chunks: events, JSON lines, or else the pieces that the server wrote."""

    def __init__(self, method: str) -> None:
        super().__init__(h11.Connection(h11.CLIENT, max_incomplete_event_size=KEPT_BYTES_MAX))
        self._parser.send(h11.Request(method=method, target="/", headers=[("Host", "-")]))  # HEAD has no body
        self.status: int | None = None
        self.length: int | None = None
        self.is_chunked = False
        self.bytes_before = self.chunks_before = 0
        """How much of the body precedes the piece that `feed` has yielded last."""
        self.begins_chunk = True
        """Whether that piece does."""
        self.is_between_frames = True
        """Whether the bytes so far end where the gateway could go on with framing of its own."""
        self._chunk_end: re.Pattern[bytes] | None = None
        self._tail = b""
        self._lacks_only_line_end = False

    @property
    def is_event_stream(self) -> bool:
        return self._chunk_end is not None and self.length is None

    def feed(self, data: bytes) -> Iterator[h11.Event | bytes]:
        """Yield the heads, the pieces of the body, none of which spans two chunks, and the end."""
        last: h11.Event | None = None
        for last in self._events(data):
            if isinstance(last, h11.Response):
                self._read_head(last)
            yield from self._pieces(bytes(last.data)) if isinstance(last, h11.Data) else (last,)
        if self.status is None or not self.is_chunked:
            self.is_between_frames = not self._parser.trailing_data[0]
        elif isinstance(last, h11.Data):
            self.is_between_frames = last.chunk_end and data.endswith(last.data + b"\r\n")
            self._lacks_only_line_end = last.chunk_end and not self.is_between_frames
        else:
            self.is_between_frames = (
                data.endswith(b"\r\n\r\n") if last else self._lacks_only_line_end and data == b"\r\n"
            )
            self._lacks_only_line_end = False

    def _read_head(self, head: h11.Response) -> None:
        self.status, self.is_chunked = head.status_code, "transfer-encoding" in self.headers
        if "content-length" in self.headers and not self.is_chunked:
            self.length = int(self.headers["content-length"])
        if self.headers.get("content-encoding", "identity") == "identity":
            self._chunk_end = _CHUNK_ENDS.get(self.headers.get("content-type", "").partition(";")[0].strip().lower())

    def _pieces(self, data: bytes) -> Iterator[bytes]:
        while data:
            found = self._chunk_end and self._chunk_end.search(self._tail + data)  # an end may span two writes
            size = found.end() - len(self._tail) if found else len(data)
            piece, data = data[:size], data[size:]
            yield piece
            self.begins_chunk = bool(found) or self._chunk_end is None
            self._tail = b"" if self.begins_chunk else (self._tail + piece)[-2:]
            self.bytes_before += len(piece)
            self.chunks_before += self.begins_chunk

    def framed(self, piece: bytes) -> bytes:
        return b"%x\r\n%b\r\n" % (len(piece), piece) if self.is_chunked and piece else piece


def header_lines(headers: Iterable[tuple[bytes, bytes]]) -> bytes:
    return b"".join(b"%b: %b\r\n" % header for header in headers) + b"\r\n"


def written_head(head: h11.Response | h11.InformationalResponse, *, closes: bool = False) -> bytes:
    """With `closes`, the head tells the caller not to use the connection again."""
    line = b"HTTP/%b %d %b\r\n" % (head.http_version, head.status_code, head.reason)
    headers = head.headers.raw_items()
    if closes:
        headers = [*(header for header in headers if header[0].lower() != b"connection"), (b"connection", b"close")]
    return line + header_lines(headers)


def written_response(status: int, headers: dict[str, str], body: bytes, method: str) -> bytes:
    """Return a whole response, after which the connection closes."""
    headers = {**headers, "content-length": str(len(body)), "connection": "close"}
    lines = header_lines((name.encode(), value.encode()) for name, value in headers.items())
    return f"HTTP/1.1 {status} {reason_of(status)}\r\n".encode() + lines + (b"" if method == "HEAD" else body)
