"""Writes a storage engine's write-ahead log, a sequence of segment files. A record is durable only after `sync`.

After a record is durable, the writer puts a mark for it at the start of the segment. Marks let recovery distinguish
corruption from a torn write. By default, marks share the fsync of the next group commit. They get an fsync of their own
when the log is idle or starts a new segment.
"""

from collections.abc import Sequence
from itertools import pairwise
from typing import TYPE_CHECKING

from models.veristore.engine import batch
from models.veristore.engine.errors import NoSpace
from models.veristore.engine.marks import SLOTS, encode_mark, slot_offset
from models.veristore.engine.record import BATCH, Record
from models.veristore.engine.scan import extend_log_hash
from models.veristore.engine.segment import START, LogPosition, Segment, encode_segment_start, list_segments
from models.veristore.events import Appended, Durable, SegmentDropped
from models.veristore.machine.view import Change

if TYPE_CHECKING:
    from models.veristore.engine.engine import Engine


class Wal:
    """Lives as long as its process. Call `start` before appending."""

    def __init__(self, engine: "Engine") -> None:
        self._emit = engine.emit
        self._storage = engine.storage
        self._record_format = engine.record_format
        self._settings = engine.settings
        self.position = START  # the last record's sequence number and CRC, and the log's running hash
        self._segment = Segment(first=1, epoch=0)  # the epoch rises with every recovery
        self._pending_marks: list[tuple[int, bytes]] = []  # (offset, mark) of durable records, still to be written
        self._marks_after_sync: list[tuple[int, bytes]] = []  # the same, for records that are not durable yet
        self._unsynced_records = 0

    @property
    def records_until_rotation(self) -> int:
        return min(self._settings.segment_records, SLOTS) - (self.position.seq + 1 - self._segment.first)

    @property
    def has_pending_marks(self) -> bool:
        return bool(self._pending_marks)

    async def start(self, position: LogPosition, epoch: int) -> None:
        """Durably create a segment that continues the log at `position`."""
        segment = Segment(position.seq + 1, epoch)
        self._storage.append(segment.name, encode_segment_start(self._record_format, segment, position))
        await self._storage.sync(segment.name)
        await self._storage.sync_dir()
        self._segment, self.position = segment, position
        self._pending_marks = []  # the new segment itself proves that earlier records are durable

    async def rotate(self) -> None:
        """Write the pending marks and start a new segment, unless the current one is empty."""
        await self.flush_marks()
        if self.position.seq >= self._segment.first:
            await self.start(self.position, self._segment.epoch)

    def append(self, changes: Sequence[Change]) -> int:
        """Append a batch and return its sequence number. Raise NoSpace if the disk is full."""
        position = self.position
        seq, epoch = position.seq + 1, self._segment.epoch
        assert self.records_until_rotation, "a segment is full and was not rotated"
        record = self._record_format.encode(BATCH, epoch, seq, position.crc, batch.pack(changes))
        log_hash = extend_log_hash(position.log_hash, record)
        offset = self._storage.size(self._segment.name)
        self._storage.append(self._segment.name, record.raw)
        self._emit(Appended(seq, epoch, log_hash, batch.effects(changes, seq)))  # effects: hashes for the checks
        self._queue_mark(record, offset)
        self._unsynced_records += 1
        self.position = LogPosition(seq, record.crc, log_hash)
        return seq

    async def sync(self) -> None:
        """Make all appended records and pending marks durable."""
        unwritten = self._write_marks()
        await self._storage.sync(self._segment.name)
        self._pending_marks, self._marks_after_sync = [*unwritten, *self._marks_after_sync], []
        if self._unsynced_records:
            self._emit(Durable(self.position.seq, self._unsynced_records))
            self._unsynced_records = 0

    async def flush_marks(self) -> None:
        if self._pending_marks:
            await self.sync()

    async def drop(self, flushed_seq: int) -> None:
        """Delete each segment whose records are all flushed (seq <= `flushed_seq`). Keep the current segment."""
        on_disk = list_segments(self._storage)
        dropped = []
        for segment, following in pairwise(on_disk):
            last = following.first - 1
            is_needed = segment.first <= last and last > flushed_seq
            if is_needed or segment == self._segment:
                continue
            if not self._storage.remove_if_possible(segment.name):
                break
            dropped.append(SegmentDropped(segment.first, last))
        if not dropped:
            return
        await self._storage.sync_dir()
        for event in dropped:
            self._emit(event)

    def _queue_mark(self, record: Record, offset: int) -> None:
        """Queue the mark of a new record. With the setting `marks: early`, write it at once."""
        slot = slot_offset(record.seq, self._segment.first)
        if self._settings.marks == "early":
            # This write cannot fail: the append has just succeeded, and the file does not grow.
            self._storage.write(self._segment.name, slot, encode_mark(record, offset))
        else:
            self._marks_after_sync.append((slot, encode_mark(record, offset)))

    def _write_marks(self) -> list[tuple[int, bytes]]:
        """Write the pending marks. Return those that a read-only file system refused."""
        for index, (slot, encoded) in enumerate(self._pending_marks):
            try:
                self._storage.write(self._segment.name, slot, encoded)
            except NoSpace:
                return self._pending_marks[index:]
        return []
