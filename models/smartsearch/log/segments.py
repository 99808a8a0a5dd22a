"""The segment files of one partition in a Kafka-style log.

Each file is named after its first offset. Each record has a header with its length and CRC.

Recovery reads the segments in order and discards everything from the first torn or out-of-sequence record. With
`flush`, a record is synced before it is acknowledged, so recovery never discards an acknowledged record.
"""

from collections.abc import Callable
from struct import Struct
from typing import Protocol
from zlib import crc32

import msgspec

from models.smartsearch.log.messages import Record

_FRAME = Struct("<II")
_encode = msgspec.msgpack.Encoder().encode
_decode = msgspec.msgpack.Decoder(Record).decode


class DiskFiles(Protocol):
    """The disk operations that the log needs. `names` returns a sorted list."""

    def append(self, name: str, data: bytes) -> int: ...

    def read(self, name: str) -> bytes: ...

    def names(self, prefix: str = "") -> list[str]: ...

    def truncate(self, name: str, size: int) -> None: ...

    def unlink(self, name: str) -> None: ...

    def fsync(self, name: str) -> object: ...

    def fsync_dir(self) -> object: ...


class Segment:
    """One file. `record_ends` holds the byte position after each record."""

    def __init__(self, name: str, base_offset: int) -> None:
        self.name = name
        self.base_offset = base_offset
        self.record_ends: list[int] = []
        self.last_append_at = 0
        """The time of the segment's last record, in ns."""

    @property
    def size(self) -> int:
        return self.record_ends[-1] if self.record_ends else 0

    @property
    def end(self) -> int:
        return self.base_offset + len(self.record_ends)


class Segments:
    """The files of one partition. With `flush`, every change is synced before the broker's next message leaves."""

    def __init__(self, disk: DiskFiles, partition: int, records_per_segment: int, *, flush: bool) -> None:
        self._disk = disk
        self._prefix = f"p{partition}."
        self._records_per_segment = records_per_segment
        self._flush = flush
        self._segments: list[Segment] = []

    @property
    def start(self) -> int:
        """The log start offset. An empty log keeps an empty file, whose name preserves this offset."""
        return self._segments[0].base_offset if self._segments else 0

    def drop_before(self, start: int) -> None:
        """Delete the segments before offset `start`, if a crash interrupted their deletion. Call before `recover`."""
        first = f"{self._prefix}{start:012d}"
        names = self._disk.names(self._prefix)
        old = [name for name in names if name < first]
        if not start or (names and not old):
            return
        self._disk.append(first, b"")
        self._disk.fsync_dir()
        for name in old:
            self._disk.unlink(name)
        self._disk.fsync_dir()

    def recover(self, on_record: Callable[[Record], None]) -> None:
        """Pass each intact record to `on_record` in order, and delete the rest."""
        names = self._disk.names(self._prefix)
        while names:
            segment = Segment(names[0], int(names.pop(0).removeprefix(self._prefix)))
            if self._segments and segment.base_offset != self._segments[-1].end:
                names.insert(0, segment.name)
                break
            intact = self._read(segment, on_record)
            self._segments.append(segment)
            if not intact:
                break
        for name in names:
            self._disk.unlink(name)
        # After a process crash, the last segment might exist only in the page cache.
        if self._flush and self._segments:
            self._disk.fsync(self._segments[-1].name)
        if names or self._flush:
            self._disk.fsync_dir()

    def _read(self, segment: Segment, on_record: Callable[[Record], None]) -> bool:
        data, position = self._disk.read(segment.name), 0
        while (frame := _record_at(data, position, segment.end)) is not None:
            record, position = frame
            segment.record_ends.append(position)
            segment.last_append_at = record.time
            on_record(record)
        if position < len(data):
            self._disk.truncate(segment.name, position)
            self._disk.fsync(segment.name)
        return position == len(data)

    def append(self, record: Record) -> None:
        new = not self._segments or len(self._segments[-1].record_ends) >= self._records_per_segment
        if new:
            self._segments.append(Segment(f"{self._prefix}{record.offset:012d}", record.offset))
        segment = self._segments[-1]
        body = _encode(record)
        self._disk.append(segment.name, _FRAME.pack(len(body), crc32(body)) + body)
        segment.record_ends.append(segment.size + _FRAME.size + len(body))
        segment.last_append_at = record.time
        if self._flush:
            self._disk.fsync(segment.name)
        if new:
            self._disk.fsync_dir()  # otherwise a crash could lose an earlier segment and keep a later one

    def truncate(self, end: int) -> None:
        """Drop every record from offset `end`. Keep the first file, because its name holds the log start."""
        unlinked = False
        while len(self._segments) > 1 and self._segments[-1].base_offset >= end:
            self._disk.unlink(self._segments.pop().name)
            unlinked = True
        if self._segments and self._segments[-1].end > end:
            segment = self._segments[-1]
            del segment.record_ends[end - segment.base_offset :]
            self._disk.truncate(segment.name, segment.size)
            self._disk.fsync(segment.name)
        if unlinked:
            self._disk.fsync_dir()

    def start_after_retention(self, end_offset: int, *, oldest: int, bytes_max: int) -> int | None:
        """Return the new log start if retention may delete the first segment, otherwise None.

        A segment is due if all its timestamps are before `oldest`, or if the log exceeds `bytes_max`. It can be deleted
        only if it ends at or before `end_offset`. The last segment always stays.
        """
        if len(self._segments) < 2:
            return None
        first, total = self._segments[0], sum(segment.size for segment in self._segments)
        if first.end > end_offset or not (first.last_append_at < oldest or 0 < bytes_max < total):
            return None
        return self._segments[1].base_offset

    def drop_first(self) -> None:
        """Delete one segment and sync, because a crash may undo unsynced deletions in any order."""
        self._disk.unlink(self._segments.pop(0).name)
        self._disk.fsync_dir()

    def clear(self, offset: int) -> None:
        """Delete all records and restart the log at `offset`, which must be at or after the log end."""
        old = [segment.name for segment in self._segments if segment.base_offset != offset]
        self._segments = [Segment(f"{self._prefix}{offset:012d}", offset)]
        self._disk.append(self._segments[0].name, b"")
        self._disk.fsync_dir()
        for name in old:
            self._disk.unlink(name)
        self._disk.fsync_dir()


def _record_at(data: bytes, position: int, offset: int) -> tuple[Record, int] | None:
    """Decode the frame at `position`. Return the record and the frame's end, or None if it is invalid."""
    start = position + _FRAME.size
    if start > len(data):
        return None
    size, checksum = _FRAME.unpack_from(data, position)
    body = data[start : start + size]
    if not size or len(body) != size or crc32(body) != checksum:
        return None
    record = _decode(body)
    return (record, start + size) if record.offset == offset else None
