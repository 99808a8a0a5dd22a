"""One direction of an HTTP/2 connection, in which the gateway can drop, delay and insert frames.

Frames pass as they were written until the first change. A header block may refer to the earlier ones (RFC 7541), so
from then on all header blocks are encoded anew, without a dynamic table.
"""

from collections.abc import Callable

import hpack
from hyperframe import frame as frames

from sim.wire.http2 import Frame, FrameReader, Headers

_BLOCK_BYTES_MAX = 16_000  # every peer accepts a frame of 16,384 bytes


class Direction:
    """`read` gives each frame to a handler, which calls either `forward` or `withhold`."""

    def __init__(self) -> None:
        self._reader = FrameReader()
        self._output = bytearray()
        self._inserted: list[Frame] = []
        self._passed_bytes = 0  # of the frame under way
        self._has_settings = False  # they must be the first frame
        self._is_rewritten = False

    @property
    def can_withhold(self) -> bool:
        """False for a frame of which a part had passed before any fault was active."""
        return not self._passed_bytes

    def read(self, data: bytes, handle: Callable[[Frame], None], *, may_change: bool) -> None:
        """Raise ValueError for a malformed frame."""
        for frame in self._reader.feed(data):
            handle(frame)
        if self._passed_bytes or not self._has_settings or not (may_change or self._is_rewritten):
            self.pass_unread()

    def pass_unread(self) -> None:
        self._output += self._reader.unread[self._passed_bytes :]
        self._passed_bytes = len(self._reader.unread)

    def forward(self, frame: Frame) -> None:
        is_unchanged = self._passed_bytes or not self._is_rewritten
        self._output += frame.raw[self._passed_bytes :] if is_unchanged else _written(frame)
        self._passed_bytes = 0
        self._has_settings = True
        self._write_inserted()

    def withhold(self) -> None:
        assert self.can_withhold
        self._is_rewritten = True

    def insert(self, frame: Frame) -> None:
        self._is_rewritten = True
        self._inserted.append(frame)
        self._write_inserted()

    def _write_inserted(self) -> None:
        if self._has_settings and not self._passed_bytes:
            self._output += b"".join(map(_written, self._inserted))
            self._inserted.clear()

    def take_output(self) -> bytes:
        output = bytes(self._output)
        self._output.clear()
        return output


def _written(frame: Frame) -> bytes:
    if frame.headers is None:
        return frame.raw or frame.parsed.serialize()
    encoder = hpack.Encoder()
    encoder.header_table_size = 0
    block = encoder.encode([(name.encode("latin-1"), value.encode("latin-1"), True) for name, value in frame.headers])
    first, *rest = (block[start : start + _BLOCK_BYTES_MAX] for start in range(0, len(block), _BLOCK_BYTES_MAX))
    parts: list[frames.Frame] = [frames.ContinuationFrame(frame.stream_id, part) for part in rest]
    if isinstance(frame.parsed, frames.PushPromiseFrame):
        parts.insert(0, frames.PushPromiseFrame(frame.stream_id, frame.parsed.promised_stream_id, first))
    else:
        parts.insert(0, frames.HeadersFrame(frame.stream_id, first, flags=["END_STREAM"] if frame.ends_stream else []))
    parts[-1].flags.add("END_HEADERS")
    return b"".join(part.serialize() for part in parts)


def last_headers(stream_id: int, headers: Headers) -> Frame:
    return Frame(frames.HeadersFrame(stream_id, flags=["END_STREAM"]), headers)


def data_frame(stream_id: int, data: bytes, *, ends_stream: bool = False) -> Frame:
    return Frame(frames.DataFrame(stream_id, data, flags=["END_STREAM"] if ends_stream else []))


def reset(stream_id: int, error_code: int) -> Frame:
    return Frame(frames.RstStreamFrame(stream_id, error_code))


def window_update(stream_id: int, size: int) -> Frame:
    return Frame(frames.WindowUpdateFrame(stream_id, size))


def window_bytes(frame: Frame) -> int:
    """Return how much of its sender's flow control window a frame has used."""
    return frame.parsed.flow_controlled_length if isinstance(frame.parsed, frames.DataFrame) else 0
