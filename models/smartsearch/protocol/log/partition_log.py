"""A broker's log of one partition: its segment files, and the start offset of each leader epoch (KIP-101)."""

from bisect import bisect_right
from collections.abc import Callable, Sequence
from hashlib import blake2b
from struct import Struct
from typing import Protocol
from zlib import crc32

import msgspec

from models.smartsearch.protocol.log.messages import NO_EPOCH, EpochEnd, Produce, ProducerState, Record
from models.smartsearch.protocol.log.producer_table import ProducerTable

# The segment files.
#
# Each file is named after its first offset. Each record has a header with its length and CRC.
#
# Recovery reads the segments in order and discards everything from the first torn or out-of-sequence record. With
# `flush`, a record is synced before it is acknowledged, so recovery discards an acknowledged record only if the disk
# has damaged the log. The broker then tells the controller that it has lost records.


LOSS_MARKER = "lost-records"
"""An empty file. It exists from the discovery of a corrupt log until the controller knows of the loss."""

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
            if self._flush and self.is_corrupt(segment, data, position):
                # The truncation removes the evidence, and a second restart must not hide the loss.
                self._disk.append(LOSS_MARKER, b"")
                self._disk.fsync_dir()
            self._disk.truncate(segment.name, position)
            self._disk.fsync(segment.name)
        return position == len(data)

    def is_corrupt(self, segment: Segment, data: bytes, position: int) -> bool:
        """Return whether a segment or a whole record follows the bad record at `position`.

        If every append is synced, a crash tears only the last record. Any other bad record may have been acknowledged.
        """
        is_last_segment = segment.name == self._disk.names(self._prefix)[-1]
        return not is_last_segment or any(_body_at(data, later) for later in range(position + 1, len(data)))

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


def _body_at(data: bytes, position: int) -> bytes | None:
    """Return the content of the frame at `position`, or None if its length or checksum is wrong."""
    start = position + _FRAME.size
    if start > len(data):
        return None
    size, checksum = _FRAME.unpack_from(data, position)
    body = data[start : start + size]
    return body if size and len(body) == size and crc32(body) == checksum else None


def _record_at(data: bytes, position: int, offset: int) -> tuple[Record, int] | None:
    """Decode the frame at `position`. Return the record and the frame's end, or None if it is invalid."""
    body = _body_at(data, position)
    if body is None:
        return None
    record = _decode(body)
    return (record, position + _FRAME.size + len(body)) if record.offset == offset else None


# Snapshots of producer state, which keep deduplication working after retention deletes records (Kafka's KIP-360).
#
# Each file is named after an offset and holds the state at that offset. The broker writes the file before it deletes
# the records below that offset. The snapshot and the log together therefore cover every producer.


_decode_states = msgspec.msgpack.Decoder(tuple[ProducerState, ...]).decode
_CHECKSUM_BYTES = 4


class ProducerSnapshots:
    """One partition's producer state at its log start offset. With `flush`, every snapshot is synced."""

    def __init__(self, disk: DiskFiles, partition: int, *, flush: bool) -> None:
        self._disk = disk
        self._prefix = f"producers-p{partition}."
        self._flush = flush
        self.states: tuple[ProducerState, ...] = ()
        self.offset = 0

    def recover(self) -> None:
        """Load the newest intact snapshot.

        The snapshot's offset is the log start, even if a crash left older segments.
        """
        for name in reversed(self._disk.names(self._prefix)):
            data = self._disk.read(name)
            body = data[_CHECKSUM_BYTES:]
            is_intact = int.from_bytes(data[:_CHECKSUM_BYTES], "little") == crc32(body) and bool(body)
            if is_intact:
                self.states, self.offset = _decode_states(body), int(name.removeprefix(self._prefix))
                if self._flush:  # after a process crash, the snapshot might exist only in the page cache
                    self._disk.fsync(name)
                    self._disk.fsync_dir()
                return

    def save(self, offset: int, states: Sequence[ProducerState]) -> None:
        """Write a snapshot at `offset`.

        Older snapshots stay until `drop_old`, because a crash might lose the new one.
        """
        self.states, self.offset = tuple(states), offset
        name, body = f"{self._prefix}{offset:012d}", _encode(self.states)
        if name in self._disk.names(self._prefix):
            self._disk.truncate(name, 0)
        self._disk.append(name, crc32(body).to_bytes(_CHECKSUM_BYTES, "little") + body)
        if self._flush:
            self._disk.fsync(name)
        self._disk.fsync_dir()

    def drop_old(self) -> None:
        for name in self._disk.names(self._prefix):
            if int(name.removeprefix(self._prefix)) != self.offset:
                self._disk.unlink(name)


# The log and its leader epochs.


def record_digest(record: Record | Produce) -> bytes:
    """Return an 8-byte hash of the record that ignores its offset and leader epoch."""
    header = f"{record.producer}/{record.producer_epoch}/{record.sequence}/{record.key}/".encode()
    return blake2b(header + record.value, digest_size=8).digest()


class PartitionLog:
    """The records at offsets [start, end), in memory and on disk. With `flush`, every append is synced."""

    segments_class = Segments  # mutation tests replace this class

    def __init__(self, disk: DiskFiles, partition: int, records_per_segment: int, *, flush: bool) -> None:
        self.start = 0
        self._records: list[Record] = []
        self._epochs: list[tuple[int, int]] = []  # (epoch, its first offset), both rising
        self._segments = self.segments_class(disk, partition, records_per_segment, flush=flush)
        self._producer_snapshots = ProducerSnapshots(disk, partition, flush=flush)
        self._producer_snapshots.recover()
        self._segments.drop_before(self._producer_snapshots.offset)
        self._segments.recover(self._apply)
        self.start = self._segments.start

    def _apply(self, record: Record) -> None:
        if record.epoch != self.last_epoch:
            self._epochs.append((record.epoch, record.offset))
        self._records.append(record)

    @property
    def end(self) -> int:
        return self.start + len(self._records)

    @property
    def last_epoch(self) -> int:
        return self._epochs[-1][0] if self._epochs else NO_EPOCH

    def read(self, offset: int, end_offset: int, count: int) -> tuple[Record, ...]:
        """Return at most `count` records from the offsets [offset, end_offset)."""
        first = offset - self.start
        return tuple(self._records[first : min(end_offset - self.start, first + count)])

    def all_records(self) -> Sequence[Record]:
        return self._records

    def append(self, record: Record) -> None:
        assert record.offset == self.end, f"offset {record.offset} does not follow {self.end - 1}"
        self._apply(record)
        self._segments.append(record)

    def end_of_epoch(self, epoch: int) -> EpochEnd:
        """Return the largest epoch <= `epoch`, and its end offset.

        If the log has only newer epochs, return NO_EPOCH and the log start.
        """
        index = bisect_right(self._epochs, (epoch, self.end)) - 1
        if index < 0:
            return EpochEnd(NO_EPOCH, self.start, self.producers_at_start)
        end_offset = self._epochs[index + 1][1] if index + 1 < len(self._epochs) else self.end
        return EpochEnd(self._epochs[index][0], end_offset)

    def truncate(self, end: int) -> None:
        """Drop every record at offset `end` or later."""
        end = max(end, self.start)
        del self._records[end - self.start :]
        while self._epochs and self._epochs[-1][1] >= end:
            self._epochs.pop()
        self._segments.truncate(end)

    def apply_retention(self, end_offset: int, *, oldest: int, bytes_max: int) -> bool:
        """Delete the first segment if it is too old or the log is too large. Return whether it was deleted.

        Only records below the offset `end_offset` may be deleted. A record is too old if its timestamp is before
        `oldest`.
        """
        start = self._segments.start_after_retention(end_offset, oldest=oldest, bytes_max=bytes_max)
        if start is None:
            return False
        self.snapshot_producers(start)
        self._segments.drop_first()
        self._producer_snapshots.drop_old()
        self._advance_start(start)
        return True

    @property
    def producers_at_start(self) -> tuple[ProducerState, ...]:
        return self._producer_snapshots.states

    def snapshot_producers(self, start: int) -> None:
        table = ProducerTable(expiry=0)
        table.rebuild(self._records[: start - self.start], self.producers_at_start)
        self._producer_snapshots.save(start, table.states())

    def restart_at(self, offset: int, producers: Sequence[ProducerState]) -> None:
        """Discard all records and restart the log at the leader's log start, `offset`."""
        self._records.clear()
        self._epochs.clear()
        self._producer_snapshots.save(offset, producers)
        self._segments.clear(offset)
        self._producer_snapshots.drop_old()
        self.start = offset

    def _advance_start(self, start: int) -> None:
        del self._records[: start - self.start]
        self.start = start
        later = [(epoch, first) for epoch, first in self._epochs if first > start]
        first = self._records[0].epoch if self._records else self.last_epoch
        self._epochs = [(first, start), *later]
