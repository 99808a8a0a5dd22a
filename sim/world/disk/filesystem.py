"""The file API of a node's simulated disk: files in a page cache, on a device with realistic latencies.

Reads see a write immediately. Until an fsync of the file completes, a crash may lose, tear or reorder the write. Until
an fsync of the directory completes, a new file may lose its name (Pillai and others, "All File Systems Are Not Created
Equal", OSDI 2014). Background writeback persists dirty data after 5 to 30 s, so unsynced data may survive a crash.
"""

from collections.abc import Callable, Sequence
from typing import TypeVar

import msgspec
import simpy

from sim.world.disk import crash_modes, records, sync_faults
from sim.world.disk.device import Device
from sim.world.disk.directory import EntryChange, Exchange, TreeRename
from sim.world.disk.errors import DiskError, NoSpace, ReadOnly, Unreadable
from sim.world.disk.faults import DiskFaults
from sim.world.disk.inode import Change, Inode
from sim.world.disk.profiles import DiskProfile
from sim.world.disk.sync import Sync
from sim.world.disk.volume import Volume
from sim.world.message import tag_of
from sim.world.streams import Stream

S = TypeVar("S", bound=msgspec.Struct)

DIRECTORY = "."
"""Faults select files by a glob. To select the directory, the glob must match this name."""


def _ignore(error: DiskError) -> None:
    """Discard the error; this is the default handler."""


def _nothing() -> None:
    """Do nothing; a model has no mappings."""


def _call_now(callback: Callable[[], None]) -> bool:
    callback()
    return True


class Disk:
    """The disk of one node. Its `volume` holds the data, and its `device` decides when each operation completes.

    `now` returns the simulation time in ns. `at(time, callback)` schedules a callback. `event` creates a SimPy event.
    """

    def __init__(
        self,
        *,
        name: str,
        stream: Stream,
        now: Callable[[], int],
        at: Callable[[int, Callable[[], None]], None],
        profile: DiskProfile,
        event: Callable[[], simpy.Event],
    ) -> None:
        self.name = name
        self.on_error: Callable[[DiskError], None] = _ignore
        self.notify: Callable[[Callable[[], None]], bool] = _call_now
        """Runs a sync's completion callback, or defers it and returns False while the node is paused."""
        self.profile = profile
        self.collect_stores: Callable[[], None] = _nothing
        """Brings what a real program has stored through mappings into the page cache."""
        self.on_power_cut: Callable[[list[str]], None] | None = None
        """Receives what a power cut has done that ext4 would not allow."""
        self.sync_observers: Sequence[Callable[[str, str], None]] = ()
        """Each receives the names of the disk and the file whenever a sync completes."""
        self.is_watched = False
        """Whether a file call has triggered a fault. That fires at the instant of that call, and must not undo it."""
        self.volume = Volume(profile, stream.child("writeback"))
        self.device = Device(
            stream,
            profile,
            now=now,
            call_at=at,
            make_event=event,
            apply_sync=self._apply_sync,
            on_error=self._on_error,
            notify_node=self._notify,
        )
        self.faults = DiskFaults(self, profile.capacity)
        self.replacements = 0
        """How often the disk was wiped. A model may read this, because operators know when they replace a disk."""
        self.unconfirmed = False
        """Whether there are changes since `confirm` was last called. Killing the process might still undo them."""
        self._now = now
        self._serial = 0  # the latest serial number; these order all changes and syncs of the disk
        self._confirmed = 0  # killing the process cannot undo the changes up to this serial
        self._slots: dict[str, records.Slots] = {}  # by record type: the two files that `save` writes in turn

    # Small records.

    def save(self, record: msgspec.Struct) -> Sync:
        """Store a record, replacing the previous one of its type atomically. It is durable once the sync completes."""
        kind = tag_of(type(record))
        slots = self._slots.get(kind)
        if slots is None:
            slots = self._slots[kind] = records.find(self, kind)
        return records.save(self, slots, record)

    def load(self, kind: type[S]) -> S | None:
        """Return the last saved record of this type, or None. Raise Corrupt if both of its copies are damaged."""
        return records.load(self, kind)

    # Files.

    def append(self, name: str, data: bytes) -> int:
        """Append to a file, creating it if necessary, and return the offset of the data.

        On a full disk, write the part that fits and raise NoSpace. The caller must truncate that part before it
        continues.
        """
        inode = self._open(name)
        offset = len(inode.cached)
        self._write(inode, offset, data)
        return offset

    def write(self, name: str, offset: int, data: bytes) -> None:
        """Write at an offset, creating the file if necessary. A gap reads as zeros.

        On a full disk, write the part that fits and raise NoSpace.
        """
        self._write(self._open(name), offset, data)

    def truncate(self, name: str, size: int) -> None:
        """Shorten a file or extend it with zeros. Raise NoSpace if it does not fit."""
        self.truncate_open(self._find(name), size)

    def read(self, name: str, offset: int = 0, size: int | None = None) -> bytes:
        """Return up to `size` bytes, including unsynced writes. Raise Unreadable for a bad sector."""
        return self.read_open(self._find(name), name, offset, size)

    # Open files: an inode stays valid after a rename or unlink.

    def open(self, name: str) -> Inode:
        """Return the inode of a file, creating the file if necessary."""
        return self._open(name)

    def write_open(self, inode: Inode, offset: int, data: bytes, *, is_allocated: bool = False) -> None:
        """See `write`. With `is_allocated`, the space was reserved before, so a full disk takes the write too."""
        if is_allocated:
            self._check_writable()
            self._put(inode, offset, data)
        else:
            self._write(inode, offset, data)

    def _stamp(self) -> tuple[int, int]:
        """Return the serial and the device time for a change that the file system of a real program makes."""
        self._check_writable()
        return self._next_serial(), self._queue_change()[0]

    def truncate_open(self, inode: Inode, size: int) -> None:
        """See `truncate`."""
        self._check_writable()
        growth = size - len(inode.cached)
        if growth > 0:
            self._check_space(growth, inode, offset=0, data=b"")
        if growth:
            self._change(inode, 0, b"", size)

    def read_open(self, inode: Inode, name: str, offset: int = 0, size: int | None = None) -> bytes:
        """See `read`; `name` is what the file was opened as."""
        end = len(inode.cached) if size is None else min(offset + size, len(inode.cached))
        if self.volume.like_a_model:
            self.device.read(max(0, end - offset))
        if inode.unreadable:
            sector = self.volume.first_unreadable_sector(inode, offset, end)
            if sector is not None:
                raise Unreadable(self.name, f"sector {sector} of {name!r} cannot be read")
        return bytes(inode.cached[offset:end])

    def size(self, name: str) -> int:
        return len(self._find(name).cached)

    def exists(self, name: str) -> bool:
        return name in self.volume.directory.cached

    def names(self, prefix: str = "") -> list[str]:
        """Return the sorted file names that begin with `prefix`. A saved record has two files, `record.<type>.<n>`."""
        return sorted(name for name in self.volume.directory.cached if name.startswith(prefix))

    def rename(self, old: str, new: str) -> None:
        """Rename a file, replacing any file named `new`. The change is durable after `fsync_dir`."""
        inode = self._find(old)
        self._check_writable()
        if old != new:
            self._change_entry(new, inode, old)

    def rename_tree(self, old: str, new: str) -> None:
        """Replace the prefix `old` of all names by `new`, in one atomic change."""
        self._check_writable()
        begun_at, called_at = self._queue_change()
        self.volume.directory.change(TreeRename(self._next_serial(), begun_at, new, None, old, called_at=called_at))

    def link(self, name: str, inode: Inode) -> None:
        """Give a file a further name."""
        self._check_writable()
        self._change_entry(name, inode)

    def exchange(self, first: str, second: str) -> None:
        """Swap the names of two files, in one atomic change."""
        moved, displaced = self._find(first), self._find(second)
        self._check_writable()
        begun_at, called_at = self._queue_change()
        change = Exchange(self._next_serial(), begun_at, second, moved, first, called_at=called_at)
        change.displaced = displaced
        self.volume.directory.change(change)

    def unlink(self, name: str) -> None:
        """Remove a file. A crash may bring it back until `fsync_dir` completes."""
        self._find(name)
        self._check_writable()
        self._change_entry(name, None)

    def inodes(self) -> list[Inode]:
        """Return every file that has a name or could regain one in a crash, oldest first."""
        return self.volume.inodes()

    def used(self) -> int:
        """Return the total size of all files in bytes."""
        return self.volume.used()

    # Durability.

    @property
    def pending_syncs(self) -> int:
        """How many syncs are under way."""
        return len(self.device.queue)

    def fsync(self, name: str) -> Sync:
        """Make the bytes and the size of a file durable. A new file name also needs `fsync_dir`."""
        return self.sync(self._find(name), name)

    def fsync_dir(self) -> Sync:
        """Make all creations, renames and removals of files durable, in order."""
        return self.device.sync(None, DIRECTORY, self._next_serial(), size=0)

    def sync(self, inode: Inode, name: str, size_max: int | None = None) -> Sync:
        """Like `fsync`, for an open file. `size_max` limits the bytes that the device has to transfer."""
        size = inode.dirty_bytes if size_max is None else min(inode.dirty_bytes, size_max)
        inode.dirty_bytes -= size
        return self.device.sync(inode, name, self._next_serial(), size)

    def after(self, callback: Callable[[], None]) -> None:
        """Call `callback` once all syncs issued so far are done, which may be now. Callbacks run in FIFO order."""
        queue = self.device.queue
        if queue:
            queue[-1].waiters.append(callback)
        else:
            callback()

    def crash(self, mode: str, stream: Stream, *, tear: crash_modes.Tear = "sector", stale: bool = False) -> None:
        """Simulate a power loss or, with mode `keep`, a killed process.

        A node's message handler runs at one instant of simulated time, but each of its disk calls gets its own
        timestamp. A crash can therefore fall between two calls of one handler. After a kill, the changes from the
        earlier calls stay in the page cache. A power loss drops every operation that the device had not started. If a
        sync failed and no task caught the error, the calls after that sync count as never made.

        `stream` decides the random outcome, and `tear` is the granularity of torn writes. With `stale`, space that was
        allocated but not written contains garbage instead of zeros.
        """
        self._drop_unissued_changes(mode)
        self.device.drop_queue()
        self._slots.clear()
        self.replacements += mode == "wipe"
        beyond_ext4 = crash_modes.crash(self.volume, mode, self.device.time(), stream, tear=tear, stale=stale)
        if self.on_power_cut is not None and mode not in ("keep", "wipe"):
            self.on_power_cut(beyond_ext4)

    def confirm(self) -> None:
        """Record that the program has made all disk calls up to its first pending sync. A kill cannot undo them now."""
        self.unconfirmed = False
        self._confirmed = max(self._confirmed, min(self._serial, self._first_blocking_serial()))

    def confirm_all(self) -> None:
        """Like `confirm`, but include the calls after a pending sync.

        In a program with threads, a sync blocks only one thread, and the others can go on making calls.
        """
        self.unconfirmed = False
        self._confirmed = self._serial

    def _first_blocking_serial(self) -> int:
        """Return the serial of the first sync that has not returned, or the next unused serial."""
        for sync in self.device.queue:
            if not sync.returned:
                return sync.serial
        return self._serial + 1

    def _drop_unissued_changes(self, mode: str) -> None:
        """A real program has made every call that the disk knows of. Only a model's handler runs ahead of time."""
        volume = self.volume
        if volume.promises is not None and (not volume.like_a_model or self.is_watched or self.device.has_queued_reads):
            return
        if mode == "keep":
            now, blocked, confirmed = self._now(), self._first_blocking_serial(), self._confirmed
            self.volume.filter_pending(
                lambda change: change.serial <= confirmed or (change.called_at < now and change.serial < blocked)
            )
            self._confirmed = self._serial
        else:
            begun = self.device.time()
            self.volume.filter_pending(lambda change: change.begun_at < begun)

    def record_steps(self) -> list[int]:
        """Return a list that collects the completion time (ns) of every operation that is queued from now on."""
        steps: list[int] = []
        self.device.steps = steps
        return steps

    # Callbacks of the device.

    def _apply_sync(self, sync: Sync) -> DiskError | None:
        volume, faults = self.volume, self.faults
        for observer in self.sync_observers:
            observer(self.name, sync.name)
        if not faults.sync_faults:
            volume.complete(sync)
            return None
        volume.write_back(self.device.time())
        error = sync_faults.complete(volume, faults.sync_faults, sync, self.name)
        faults.remove_exhausted()
        return error

    def _on_error(self, error: DiskError) -> None:
        self.on_error(error)

    def _notify(self, callback: Callable[[], None]) -> bool:
        return self.notify(callback)

    # Names and space.

    def _next_serial(self) -> int:
        self._serial += 1
        return self._serial

    def _find(self, name: str) -> Inode:
        inode = self.volume.directory.cached.get(name)
        if inode is None:
            raise FileNotFoundError(f"{self.name}: no file named {name!r}")
        return inode

    def _open(self, name: str) -> Inode:
        inode = self.volume.directory.cached.get(name)
        if inode is None:
            self._check_writable()
            inode = self.volume.create_inode()
            self._change_entry(name, inode)
        return inode

    def _change_entry(self, name: str, inode: Inode | None, old_name: str | None = None) -> None:
        begun_at, called_at = self._queue_change()
        self.volume.directory.change(
            EntryChange(self._next_serial(), begun_at, name, inode, old_name, called_at=called_at)
        )

    def _write(self, inode: Inode, offset: int, data: bytes) -> None:
        self._check_writable()
        growth = offset + len(data) - len(inode.cached)
        if data and growth > 0:
            self._check_space(growth, inode, offset, data)
        self._put(inode, offset, data)

    def _put(self, inode: Inode, offset: int, data: bytes) -> None:
        if data:
            size = max(len(inode.cached), offset + len(data))
            self._change(inode, offset, bytes(data), size)

    def _change(self, inode: Inode, offset: int, data: bytes, size: int) -> None:
        begun_at, called_at = self._queue_change()
        inode.change(Change(inode, self._next_serial(), begun_at, offset, data, size, called_at))

    def _queue_change(self) -> tuple[int, int]:
        """Queue a change and return two times.

        The first is when the device starts the change. It is on the device's own clock, which falls behind during
        slowdowns and stalls. The second is the simulation time at which the program makes the call.
        """
        self.unconfirmed = True
        begun_at = self.device.write() if self.volume.like_a_model else self.device.time()
        return begun_at, self._now() + begun_at - self.device.time()

    def _check_space(self, growth: int, inode: Inode, offset: int, data: bytes) -> None:
        missing = self.faults.bytes_lacking(growth)
        if missing:
            if self.faults.short:
                self._put(inode, offset, data[: max(0, len(data) - missing)])
            raise NoSpace(self.name, f"no space for {growth} bytes")

    def _check_writable(self) -> None:
        if self.faults.read_only_tokens:
            raise ReadOnly(self.name, "the file system is read-only")
