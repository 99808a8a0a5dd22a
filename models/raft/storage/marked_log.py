"""Loads a Raft log from disk and distinguishes corruption from torn writes (Alagappan et al., FAST 2018).

Each entry has a *mark* in a separate file: its index, term, file position and *chain* (a running hash of the log). The
mark is durable before the entry is acknowledged. Recovery classifies an unreadable entry as follows:

* Torn: neither it nor a later entry has a mark. The log is truncated there.
* A hole: the snapshot covers it, so it needs no repair.
* Faulty: it might be committed, so it keeps its index until a peer's copy repairs it.

The *base* is the entry before the file's first one. A *frame* is an entry's bytes in the file.
"""

from models.raft.storage.log import LOG_FILE, NO_CHAIN, EntryId, read_base, read_frame
from models.raft.storage.marks import Mark, marks_file, read_marks, slot_offset
from models.raft.storage.repairable_log import RepairableLog
from models.raft.storage.salvage import read_despite_bad_sectors
from sim import DiskError


class MarkedLog(RepairableLog):
    """The log of a server with `recovery: protocol-aware`. The base class appends, truncates and repairs."""

    def recover_log(self) -> None:
        """Load the log and its marks. Raise DiskError if too much is corrupt to identify the lost entries."""
        data = self._read(LOG_FILE)
        base = read_base(data)
        if base is None:
            if data:
                raise DiskError(self._disk.name, f"the header of {LOG_FILE!r} is lost: nobody knows what this log held")
            self.reset(self._snapshot)
            return
        self._check_no_gap(base)
        self._clear(base)
        self._marks, corrupt_marks = read_marks(self._read(marks_file(base.index)), base.index)
        self._read_entries(data, corrupt_marks)
        self._fix_files_after_recovery(len(data), corrupt_marks)
        if not self.contains(self._snapshot) or self.is_unmarked_hole(self.last):
            self.reset(self._snapshot)

    def _read_entries(self, data: bytes, corrupt_marks: set[int]) -> None:
        last_marked = max([*self._marks, *corrupt_marks], default=0)
        while True:
            index, chain = self.last + 1, self._chains[-1]
            mark = self._marks.get(index)
            if mark is not None and NO_CHAIN not in (chain, mark.prev_chain) and mark.prev_chain != chain:
                return self.drop_stale_marks(index)
            frame = read_frame(data, self._end_offsets[-1] if mark is None else mark.offset, chain)
            if frame is not None and frame[0].index == index:
                self._add_entry(*frame)
            elif (
                last_marked < index or self.snapshot_covers_the_rest(index, last_marked) or not self.keeps_faulty(index)
            ):
                return None
            elif self._end_offsets[-1] == len(data) and max(self._marks, default=0) < index:
                return None  # the log file ends here, so the corrupt mark slots were unused
            else:
                self._add_placeholder(index, mark)

    def snapshot_covers_the_rest(self, index: int, last_marked: int) -> bool:
        """Return True if the snapshot covers all corrupt marks and no mark from `index` on is intact."""
        return last_marked <= self._snapshot.index and max(self._marks, default=0) < index

    def keeps_faulty(self, index: int) -> bool:  # noqa: ARG002 - mutation tests override this
        """Keep a faulty entry and its successors, because they might be committed."""
        return True

    def drop_stale_marks(self, index: int) -> None:
        """Ignore marks that do not continue the chain. They are left over from truncated entries."""
        self._marks = {mark_index: mark for mark_index, mark in self._marks.items() if mark_index < index}

    def _add_placeholder(self, index: int, mark: Mark | None) -> None:
        """Reserve the index of an unreadable entry, using its own mark or else the next entry's mark."""
        if index <= self._snapshot.index:
            self._add_hole(index, self._snapshot)
        else:
            self.faulty[index] = mark
        if mark is not None:
            self._add_row(entry=None, term=mark.term, chain=mark.chain, end=mark.offset + mark.size)
            return
        if max(self._marks, default=0) < index:
            raise DiskError(
                self._disk.name, f"entry {index} of {LOG_FILE!r} is lost and so is its mark, and all behind it"
            )
        next_mark = self._marks.get(index + 1)
        chain, end = (
            (NO_CHAIN, self._end_offsets[-1]) if next_mark is None else (next_mark.prev_chain, next_mark.offset)
        )
        entry_id = self.id_from_snapshot(index)
        if entry_id is None:
            self._add_row(entry=None, term=self._terms[-1], chain=chain, end=end)  # the term is a lower bound
        else:
            self._add_row(entry=None, term=entry_id.term, chain=entry_id.chain, end=end)

    def id_from_snapshot(self, index: int) -> EntryId | None:
        return self._snapshot if index == self._snapshot.index else None

    def _fix_files_after_recovery(self, size: int, corrupt_marks: set[int]) -> None:
        """Truncate the torn tail, write missing marks and remove marks beyond the last entry."""
        name, end = marks_file(self.base), self._end_offsets[-1]
        if end < size:
            self._disk.truncate(LOG_FILE, end)
        for index in self.indices_needing_marks(corrupt_marks):
            self._write_marks(first=index, last=index)
        marks_end = slot_offset(self.base, self.last + 1)
        if self._disk.exists(name) and self._disk.size(name) > marks_end:
            self._disk.truncate(name, marks_end)
        elif not self._disk.exists(name):
            self._write_marks(self.base + 1)

    def indices_needing_marks(self, corrupt_marks: set[int]) -> list[int]:
        """Return the readable entries that need a new mark. The old mark is corrupt, missing or stale."""
        return [
            index
            for index, entry in enumerate(self._entries[1:], self.base + 1)
            if entry is not None and (index in corrupt_marks or self._marks.get(index) != self._mark(index))
        ]

    def _read(self, name: str) -> bytes:
        """Read a file, replacing its unreadable sectors with filler bytes."""
        return read_despite_bad_sectors(self._disk, name, self.bad_sector_filler()) if self._disk.exists(name) else b""

    def bad_sector_filler(self) -> bytes:
        """Return the byte that replaces unreadable sectors. Zeros would look like marks that were never written."""
        return b"\xff"
