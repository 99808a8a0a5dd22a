"""HTTP/2 without TLS, and gRPC on top of it.

h2's connection object must be one of the two endpoints. An observer therefore uses its two lower layers: hyperframe
for the frames and hpack for the headers.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Final

import hpack
from hyperframe import frame as frames
from hyperframe.exceptions import HyperframeError

from sim.wire.decoder import Decoder, KnownNames, take_front
from sim.wire.http import HTTP2_PREFACE, KEPT_BYTES_MAX, HttpMessage, HttpRequest, HttpResponse
from sim.wire.http1 import reply_of, request_of
from sim.wire.message import Reply, Request, as_text

GRPC_CODES: Final = (
    ("OK", 200), ("CANCELLED", 499), ("UNKNOWN", 500), ("INVALID_ARGUMENT", 400), ("DEADLINE_EXCEEDED", 504),
    ("NOT_FOUND", 404), ("ALREADY_EXISTS", 409), ("PERMISSION_DENIED", 403), ("RESOURCE_EXHAUSTED", 429),
    ("FAILED_PRECONDITION", 400), ("ABORTED", 409), ("OUT_OF_RANGE", 400), ("UNIMPLEMENTED", 501), ("INTERNAL", 500),
    ("UNAVAILABLE", 503), ("DATA_LOSS", 500), ("UNAUTHENTICATED", 401),
)  # fmt: skip
"""For each status code, its name and the HTTP status that google.rpc.Code gives it."""
_UNKNOWN, _DEADLINE_EXCEEDED, _INTERNAL, _UNAVAILABLE = 2, 4, 13, 14
_CODES_BY_STATUS = {status: code for code, (_, status) in reversed(list(enumerate(GRPC_CODES)))}
_CODES_BY_STATUS |= {408: _DEADLINE_EXCEEDED, 500: _INTERNAL, 502: _UNAVAILABLE}
_FRAME_HEADER_BYTES = 9
_MESSAGE_HEADER_BYTES = 5
_WITH_HEADERS = (frames.HeadersFrame, frames.PushPromiseFrame, frames.ContinuationFrame)

Headers = list[tuple[str, str]]


def grpc_code_for(status: int) -> int:
    """Return the code with which a gateway reports what an HTTP status means."""
    return _CODES_BY_STATUS.get(status, _UNKNOWN)


@dataclass
class Frame:
    """A frame together with its CONTINUATION frames. `raw` is empty if no program has written it."""

    parsed: frames.Frame
    headers: Headers | None = None
    raw: bytes = b""

    @property
    def stream_id(self) -> int:
        return self.parsed.stream_id

    @property
    def data(self) -> bytes:
        return self.parsed.data if isinstance(self.parsed, frames.DataFrame) else b""

    @property
    def ends_stream(self) -> bool:
        return "END_STREAM" in self.parsed.flags

    @property
    def is_interim(self) -> bool:
        return dict(self.headers or ()).get(":status", "").startswith("1")

    @property
    def is_reset(self) -> bool:
        return isinstance(self.parsed, frames.RstStreamFrame)


class FrameReader:
    """Reads one direction, behind the preface. `unread` has the bytes of the frame that is not complete yet."""

    def __init__(self) -> None:
        self.unread = bytearray()
        self._decoder = hpack.Decoder(max_header_list_size=KEPT_BYTES_MAX)
        self._decoder.max_allowed_table_size = 1 << 32  # the endpoints enforce their own limits

    def feed(self, data: bytes) -> Iterator[Frame]:
        """Raise ValueError at a malformed frame, which then stays in `unread`."""
        self.unread += data
        try:
            while (frame := self._next()) is not None:
                yield frame
        except (HyperframeError, hpack.HPACKError) as error:
            raise ValueError(error) from None

    def _next(self) -> Frame | None:
        first: frames.Frame | None = None
        block = b""
        end = 0
        while len(self.unread) >= (start := end + _FRAME_HEADER_BYTES):
            parsed, size = frames.Frame.parse_frame_header(memoryview(self.unread[end:start]))
            if len(self.unread) < (end := start + size):
                break
            parsed.parse_body(memoryview(self.unread[start:end]))
            if (first is not None) != isinstance(parsed, frames.ContinuationFrame):
                raise ValueError("a header block must be contiguous")
            if not isinstance(parsed, _WITH_HEADERS):
                return Frame(parsed, raw=take_front(self.unread, end))
            first = first or parsed
            block += parsed.data
            if "END_HEADERS" in parsed.flags:
                pairs = self._decoder.decode(block, raw=True)
                headers = [(name.decode("latin-1"), value.decode("latin-1")) for name, value in pairs]
                return Frame(first, headers, take_front(self.unread, end))
        return None


@dataclass
class Stream:
    """One exchange. Its methods take a frame, and return the gRPC messages that it completes, with their headers."""

    request: HttpRequest = field(default_factory=HttpRequest)
    response: HttpResponse = field(default_factory=HttpResponse)
    grpc_status: str = ""
    is_reset: bool = False
    _unfinished_request: bytearray = field(default_factory=bytearray)
    _unfinished_response: bytearray = field(default_factory=bytearray)
    _tail: bytes = b"\n\n"  # the last bytes of the response, which begins as if a chunk had just ended

    @property
    def is_closed(self) -> bool:
        return self.is_reset or (self.request.is_complete and self.response.is_complete)

    def chunk_starts(self, data: bytes) -> list[int]:
        """Return where gRPC messages, events or JSON lines begin in the next DATA frame of the response.

        In any other body, each frame is a chunk.
        """
        if self.request.is_grpc:
            earlier = len(self._unfinished_response)
            joined = self._unfinished_response[:_MESSAGE_HEADER_BYTES] + data[:_MESSAGE_HEADER_BYTES]
            starts = [_message_bytes(joined, 0) - earlier if earlier else 0]
            while starts[-1] < len(data):
                starts.append(starts[-1] + _message_bytes(data, starts[-1]))
        elif (chunk_end := self.response.chunk_end) is not None:
            starts = [end.end() - len(self._tail) for end in chunk_end.finditer(self._tail + data)]
        else:
            starts = [0]
        return [start for start in starts if 0 <= start < len(data)]

    def from_client(self, frame: Frame) -> list[bytes]:
        pseudo_headers = self._read(frame, self.request)
        if ":method" in pseudo_headers:
            self.request.method = as_text(pseudo_headers[":method"].encode())
            self.request.target = as_text(pseudo_headers.get(":path", "").encode())
            self.request.headers.setdefault("host", pseudo_headers.get(":authority", ""))
        return _grpc_messages(self._unfinished_request, frame.data) if self.request.is_grpc else []

    def from_server(self, frame: Frame) -> list[bytes]:
        response = self.response
        status = self._read(frame, response).get(":status", "")
        # The head of a gRPC response always has 200, and may be sent before the server has handled the request.
        if status.isdecimal() and int(status) >= (201 if self.request.is_grpc else 200):
            response.status = int(status)
        if not self.request.is_grpc:
            self._tail = (self._tail + frame.data)[-3:]
            return []
        if frame.data:
            response.status = response.status or 200
        if code := response.headers.get("grpc-status"):
            is_known = code.isdecimal() and int(code) < len(GRPC_CODES)
            self.grpc_status, response.status = GRPC_CODES[int(code) if is_known else _UNKNOWN]
        return _grpc_messages(self._unfinished_response, frame.data)

    def _read(self, frame: Frame, message: HttpMessage) -> dict[str, str]:
        """Add a frame to its message, and return its pseudo-headers. Trailers are added to the headers."""
        self.is_reset |= frame.is_reset
        message.is_complete |= frame.ends_stream
        message.body += frame.data[: KEPT_BYTES_MAX - len(message.body)]
        headers = (frame.headers or []) if isinstance(frame.parsed, frames.HeadersFrame) else []
        message.written_headers += headers
        message.headers.update(pair for pair in headers if not pair[0].startswith(":"))
        return {name: value for name, value in headers if name.startswith(":")}


def _message_bytes(data: bytes | bytearray, start: int) -> int:
    """Return the size of the gRPC message at `start`, including its header."""
    return _MESSAGE_HEADER_BYTES + int.from_bytes(data[start + 1 : start + _MESSAGE_HEADER_BYTES])


def _grpc_messages(buffer: bytearray, data: bytes) -> list[bytes]:
    buffer += data
    messages = []
    while len(buffer) >= (size := _message_bytes(buffer, 0)):
        messages.append(take_front(buffer, size))
    return messages


class Http2(Decoder):
    """A gRPC request is named by its method, as in `/cluster.Jobs/Launch`. Each message of a stream is one."""

    protocol = "HTTP/2"

    def __init__(self, known_names: KnownNames) -> None:
        super().__init__(known_names)
        self._has_started = False
        self._client = FrameReader()
        self._server = FrameReader()
        self._from_client = self._client.unread
        self._from_server = self._server.unread
        self._streams: dict[int, Stream] = {}
        self._requested: set[int] = set()  # the streams that have had a `Request`

    @staticmethod
    def recognises(opening: bytes) -> bool:
        return opening.startswith(HTTP2_PREFACE)

    @property
    def begun_requests(self) -> list[HttpRequest]:
        return [stream.request for number, stream in self._streams.items() if number not in self._requested]

    def requests(self, data: bytes) -> Iterator[Request]:
        if not self._has_started:
            self._has_started = True
            data = data.removeprefix(HTTP2_PREFACE)
        for frame in self._client.feed(data):
            if frame.headers is not None:
                self._streams.setdefault(frame.stream_id, Stream())
            if (stream := self._streams.get(frame.stream_id)) is None:
                continue
            for message in stream.from_client(frame):
                yield self._request(frame.stream_id, stream.request, message)
            if frame.ends_stream and frame.stream_id not in self._requested:
                yield self._request(frame.stream_id, stream.request, b"")
            self._forget_if_closed(frame.stream_id)

    def _request(self, stream_id: int, http: HttpRequest, message: bytes) -> Request:
        if stream_id in self._requested:  # a further message, which is no HTTP request of its own
            request = request_of(HttpRequest(http.headers, method=http.method, target=http.target), stream_id)
            request.expects_reply = False
            request.http = None
        else:
            request = request_of(http, stream_id)
            self._requested.add(stream_id)
        if http.is_grpc:
            request.name = http.path
            request.text = f"{http.path} {as_text(message[_MESSAGE_HEADER_BYTES:])}".rstrip()
        return request

    def replies(self, data: bytes) -> Iterator[Reply]:
        for frame in self._server.feed(data):
            if (stream := self._streams.get(frame.stream_id)) is None:
                continue
            if stream.response.is_complete:
                stream.from_server(frame)
            else:
                yield from _replies(frame, stream)
            self._forget_if_closed(frame.stream_id)

    def _forget_if_closed(self, stream_id: int) -> None:
        if self._streams[stream_id].is_closed:
            del self._streams[stream_id]
            self._requested.discard(stream_id)


def _replies(frame: Frame, stream: Stream) -> Iterator[Reply]:
    response = stream.response
    had_status = response.status is not None
    for message in stream.from_server(frame):
        yield Reply(
            "message", as_text(message[_MESSAGE_HEADER_BYTES:]), is_last=False, stream=frame.stream_id, http=response
        )
    if frame.is_reset:
        yield Reply("reset", "reset", is_success=False, stream=frame.stream_id)
    elif stream.grpc_status:
        content = response.body[_MESSAGE_HEADER_BYTES:] or response.headers.get("grpc-message", "").encode()
        text = f"{stream.grpc_status} {as_text(content)}".rstrip()
        yield Reply(stream.grpc_status, text, is_success=response.status == 200, stream=frame.stream_id, http=response)
    elif response.status is not None and (frame.ends_stream or not (had_status or stream.request.is_grpc)):
        yield reply_of(response, response.status, frame.stream_id, is_step=not had_status or stream.request.is_grpc)
