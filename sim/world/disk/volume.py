"""The contents of one simulated disk, from the page cache down to stable storage.

A change is first pending in the page cache and later durable. A sync that falsely reports success moves the change to
the device's volatile cache instead. Changes in that cache are older than the pending changes of the same file. Serial
numbers order all changes. Times are on the device's own clock, which falls behind while the disk is slow or stalled.
"""

from collections import Counter
from collections.abc import Callable, Sequence
from typing import TypeVar

from sim.world.disk.blocks import BLOCK
from sim.world.disk.directory import Directory, EntryChange
from sim.world.disk.inode import PAGE, SECTOR, Change, Inode, Resize, Write, resize
from sim.world.disk.profiles import DiskProfile
from sim.world.disk.promises import Promises
from sim.world.disk.sync import Sync
from sim.world.streams import Stream

C = TypeVar("C", Change, EntryChange)
Changes = Sequence[Change | EntryChange]  # changes of files, and changes of the directory


class Volume:
    """The files and names of one disk. `stream` gives the random times of background writeback."""

    def __init__(self, profile: DiskProfile, stream: Stream) -> None:
        self.directory = Directory()
        self.device_cache: list[Change | EntryChange] = []
        self.new_inode: Callable[[int], Inode] = Inode
        """Makes the inode with a given number. `sim crash` uses inodes that are cheap to copy."""
        self._last_inode_number = 0
        self.fsync_persists_name = profile.entries == "lenient"  # as on ext4
        self._writeback_age_ns, self._commit_interval_ns = profile.writeback, profile.commit_interval_ns
        self._stream = stream
        self.like_a_model = True
        """See `Promises`."""
        self.promises: Promises | None = None
        """Those of the file system under a real program. The attributes below concern only such programs."""
        self.resized: dict[Inode, None] = {}
        """The files that may have a pending `Resize`."""
        self.opened: Counter[Inode] = Counter()
        """How often each file is open. It keeps its blocks that long, even without a name."""
        self.first_opens: Counter[int] = Counter()
        """By inode number, how often a file was opened while no program had it open."""
        self.appended: set[int] = set()
        """The inode numbers of the files that were written with O_APPEND."""
        self.committed = 0
        """The serial below which syncs have committed the journal, or would have if there were one."""
        self.sync_errors: Counter[Inode] = Counter()
        self.reported_errors: Counter[Inode] = Counter()
        """How many syncs of each file have failed, and how many of these some program has heard of."""

    def mount(self, promises: Promises) -> None:
        """Prepare the disk for a real program."""
        self.promises = promises
        self.like_a_model = promises.like_a_model
        self.opened.clear()

    @property
    def files(self) -> dict[str, Inode]:
        """The current files by name, whether their names are durable or not."""
        return self.directory.cached

    def create_inode(self) -> Inode:
        """Return a new file without a name."""
        self._last_inode_number += 1
        return self.new_inode(self._last_inode_number)

    def wipe(self) -> None:
        """Forget all files."""
        self.directory = Directory()
        self.device_cache = []

    def snapshot(self) -> Callable[["Volume"], None]:
        """Copy the files as they read now. Returns a function that makes them all that a volume holds, durably."""
        names, last_number = dict(self.files), self._last_inode_number
        contents = {inode: (bytes(inode.cached), inode.extended_to) for inode in names.values()}

        def restore(volume: Volume) -> None:
            volume.wipe()
            volume._last_inode_number = max(volume._last_inode_number, last_number)
            copies = {}
            for inode, (data, size) in contents.items():
                copies[inode] = copy = Inode(inode.number)
                copy.cached, copy.durable = bytearray(data), bytearray(data)
                copy.extended_to = copy.durable_extended_to = size
            volume.directory.durable = {name: copies[inode] for name, inode in names.items()}
            volume.reload_names()

        return restore

    def used(self) -> int:
        """Return the bytes of all files that have a name, or under a program those of all blocks in use."""
        if self.like_a_model:
            return sum(len(inode.cached) for inode in self.directory.cached.values())
        return BLOCK * sum(inode.blocks.count for inode in {*self.directory.cached.values(), *self.opened})

    def inodes(self) -> list[Inode]:
        """Return the files, oldest first.

        A removed file is included if a crash could restore its name, or if the device's cache holds changes to it.
        """
        names = self.directory
        by_number = {inode.number: inode for entries in (names.durable, names.cached) for inode in entries.values()}
        by_number |= {
            change.inode.number: change.inode
            for change in [*names.pending, *self.device_cache]
            if change.inode is not None
        }
        return [by_number[number] for number in sorted(by_number)]

    def pop_pending(self, inode: Inode | None, before_serial: int) -> Changes:
        """Remove and return the pending changes of a file (None: the directory) with a serial below `before_serial`."""
        return self.directory.pop_pending(before_serial) if inode is None else inode.pop_pending(before_serial)

    def pop_journal(self, before_serial: int) -> Changes:
        """Remove and return the pending changes of names and the `Resize`s with a serial below `before_serial`."""
        changes: list[Change | EntryChange] = [*self.directory.pop_pending(before_serial)]
        for inode in list(self.resized):
            changes += self.pop_resizes(inode, before_serial)
        return changes

    def pop_resizes(self, inode: Inode, before_serial: int) -> list[Resize]:
        """Remove and return a file's `Resize`s. The earlier writes stay pending, as far as they lie within the file."""
        if inode not in self.resized:
            return []
        resizes: list[Resize] = []
        writes: list[Change] = []
        for change in inode.pop_pending(before_serial):
            if not isinstance(change, Resize):
                writes.append(change)
                continue
            resizes.append(change)
            if change.size < change.size_before:
                writes = [part for one in writes if isinstance(one, Write) for part in one.within(0, change.size)]
        if not any(isinstance(change, Resize) for change in inode.pending):
            del self.resized[inode]
        inode.pending[:0] = writes
        return resizes

    def pop_covered(self, sync: Sync) -> Changes:
        """Remove and return the pending changes that a sync makes durable."""
        return self.pop_pending(sync.inode, sync.serial) if sync.pop_covered is None else sync.pop_covered(sync.serial)

    def complete(self, sync: Sync) -> None:
        """Carry out a sync correctly."""
        if sync.pop_covered is None:
            self.persist(sync.inode, sync.serial)
        else:
            self.persist_changes([*self.drain_device_cache(), *sync.pop_covered(sync.serial)])

    def persist(self, inode: Inode | None, before_serial: int) -> None:
        """Sync correctly: flush the device's cache, then persist the pending changes below `before_serial`."""
        if self.device_cache:
            self.persist_changes(self.drain_device_cache())
        if inode is None:
            self.directory.persist(before_serial)
            return
        inode.persist(before_serial)
        if self.fsync_persists_name:
            self.directory.persist_name(inode, before_serial)

    def drain_device_cache(self) -> list[Change | EntryChange]:
        """Empty the device's cache and return its changes."""
        changes, self.device_cache = self.device_cache, []
        return changes

    def persist_changes(self, changes: Changes) -> None:
        """Write changes to stable storage, in order."""
        for change in changes:
            if isinstance(change, Change):
                change.persist()
            else:
                change.apply(self.directory.durable)

    def write_unflushed(self, changes: Changes) -> None:
        """Write changes to stable storage. If the device's cache holds older changes, append to that cache instead."""
        if self.device_cache:
            self.device_cache += changes
        else:
            self.persist_changes(changes)

    def write_back(self, now: int) -> None:
        """Apply the operating system's background writeback up to device time `now`.

        As in Linux, all changes of a file are written when its oldest change is due. Writeback is computed lazily, and
        the result does not depend on when this is called.
        """
        if self._commit_interval_ns is not None and self.promises is not None and self.promises.journal:
            self._commit_journal(now - self._commit_interval_ns)
        committed = 0
        for inode in self.inodes():
            written = self._pop_due(inode.pending, now)
            self.write_unflushed(written)
            committed = max(committed, last_change_of_size(written))
        names = self._pop_due(self.directory.pending, now)
        self.write_unflushed(names)
        if self.promises is not None and self.promises.journal:
            self.write_unflushed(self.pop_journal(max(committed, names[-1].serial if names else 0)))

    def _commit_journal(self, until: int) -> None:
        """Commit the changes that had begun by device time `until`.

        jbd2 commits a transaction `commit=` seconds after its first change (jbd2_get_transaction), so a change waits
        that long at most. File data is not part of the commit, because of delayed allocation.
        """
        resizes = (change for inode in self.resized for change in inode.pending if isinstance(change, Resize))
        changes: Changes = [*self.directory.pending, *resizes]
        if due := [change.serial for change in changes if change.begun_at <= until]:
            self.write_unflushed(self.pop_journal(max(due) + 1))

    def _pop_due(self, pending: list[C], now: int) -> list[C]:
        """Remove from `pending` and return what was due by `now`."""
        written: list[C] = []
        low, high = self._writeback_age_ns
        while pending and pending[0].begun_at + low <= now:
            due = pending[0].begun_at + self._stream.child(pending[0].serial).between(low, high)
            if due > now:
                break
            count = sum(1 for change in pending if change.begun_at <= due)
            written += pending[:count]
            del pending[:count]
        return written

    def filter_pending(self, happened: Callable[[Change | EntryChange], bool]) -> None:
        """Keep only the pending changes for which `happened` is true."""
        self.directory.pending = [change for change in self.directory.pending if happened(change)]
        for inode in self.inodes():
            inode.pending = [change for change in inode.pending if happened(change)]

    def pop_all_pending(self) -> list[Change | EntryChange]:
        """Remove and return all pending changes, in serial order."""
        changes: list[Change | EntryChange] = [*self.directory.pending]
        for inode in self.inodes():
            changes += inode.pending
            inode.pending = []
        self.directory.pending = []
        return sorted(changes, key=lambda change: change.serial)

    def reload(self) -> None:
        """Rebuild the page cache from stable storage, the device's cache and the pending changes."""
        for inode in self.inodes():
            self.reload_file(inode)
        self.count_dirty_bytes()
        self.reload_names()
        self.sync_errors.clear()
        self.reported_errors.clear()

    def count_dirty_bytes(self) -> None:
        """Count the bytes of syncs that a crash has dropped as dirty again."""
        for inode in self.inodes():
            inode.dirty_bytes = sum(len(change.data) for change in inode.pending)

    def reload_names(self) -> None:
        """Rebuild the cached directory entries."""
        names = self.directory
        names.cached = dict(names.durable)
        for change in [*self.device_cache, *names.pending]:
            if isinstance(change, EntryChange):
                change.apply(names.cached)

    def reload_file(self, inode: Inode) -> None:
        """Rebuild the cached pages of one file."""
        inode.cached = self._reread(inode)
        inode.unwritten_pages = frozenset()
        inode.extended_to = inode.durable_extended_to
        for change in (*self.device_cache, *inode.pending):
            if isinstance(change, Resize) and change.inode is inode:
                inode.extended_to = change.size

    def evict(self, inode: Inode, sector: int) -> None:
        """Drop the cached page that contains this sector, so that the next read sees what is on stable storage."""
        begin = sector * SECTOR // PAGE * PAGE
        end = min(begin + PAGE, len(inode.cached))
        if begin < end:
            content = self._reread(inode)
            resize(content, len(inode.cached))
            inode.cached[begin:end] = content[begin:end]

    def first_unreadable_sector(self, inode: Inode, offset: int, end: int) -> int | None:
        """Return the first unreadable sector in a byte range, or None. Skip sectors that a cached write covers."""
        written = [
            *(change for change in self.device_cache if isinstance(change, Change) and change.inode is inode),
            *inode.pending,
        ]
        for sector in sorted(inode.unreadable):
            inside = offset < (sector + 1) * SECTOR and sector * SECTOR < end
            if inside and not any(change.covers(sector) for change in written):
                return sector
        return None

    def content_after_sync(self, inode: Inode, before_serial: int) -> bytearray:
        """Return a file's content as it would be after a sync with the serial `before_serial`.

        That is its durable content, plus its changes in the device's cache, plus its earlier pending changes.
        """
        content = inode.durable.copy()
        for change in self.device_cache:
            if isinstance(change, Change) and change.inode is inode:
                change.apply(content)
        for pending in inode.pending:
            if pending.serial < before_serial:
                pending.apply(content)
        return content

    def _reread(self, inode: Inode) -> bytearray:
        return self.content_after_sync(inode, inode.pending[-1].serial + 1 if inode.pending else 0)


def last_change_of_size(changes: Changes) -> int:
    """Return the serial of a real program's last change that needs the journal because it sets a size, or 0."""
    resizing = (one for one in reversed(changes) if isinstance(one, Write | Resize) and one.size != one.size_before)
    return next((change.serial for change in resizing), 0)
