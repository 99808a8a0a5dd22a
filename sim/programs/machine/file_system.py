"""The file system on a node's disk, as both kinds of real program use it: names, content, space and syncs.

The disk has one flat list of names. A file's name there is its path, so that faults can select files by their paths. A
directory is an empty file whose name ends in a slash. Callers have checked the arguments and the rules of POSIX.
"""

import errno
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, TypeVar

from sim.programs.machine import durability
from sim.world.disk import DiskError, NoSpace, ReadOnly
from sim.world.disk.blocks import BLOCK, blocks_for
from sim.world.disk.calls import FileCall
from sim.world.disk.inode import PAGE, Inode, Resize, Write
from sim.world.disk.promises import PROMISES, FileSystemName
from sim.world.disk.sync import Sync

if TYPE_CHECKING:
    from sim.world.node import Node

T = TypeVar("T")

_ERRNOS = {NoSpace: errno.ENOSPC, ReadOnly: errno.EROFS}
_FREE_BYTES_MAX = 1 << 40  # what a disk without a limit reports


def errno_of(error: DiskError) -> int:
    return _ERRNOS.get(type(error), errno.EIO)


class FileSystem:
    """The disk while one incarnation of a program uses it.

    `default` holds if the scenario chooses no file system. With None, the disk then behaves as under a model where
    that cannot mislead. With `strict_names`, there is no journal.
    """

    def __init__(self, node: "Node", default: FileSystemName | None, *, strict_names: bool) -> None:
        self.node = node
        self.disk = disk = node.disk
        name = disk.profile.filesystem or default
        promises = PROMISES[name] if name else replace(PROMISES["ext4"], like_a_model=True)
        self.promises = replace(promises, journal=False) if strict_names else promises
        self._observers = node._world.file_call_observers
        disk.volume.mount(self.promises)
        if name == "posix":
            disk.on_power_cut = self._note_power_cut

    def announce(self, call: FileCall) -> None:
        """Tell the faults that wait for a call. The caller announces a sync itself, when the program hears of it."""
        for observer in self._observers:
            observer(self.node.name, call)

    def _note_power_cut(self, beyond_ext4: list[str]) -> None:
        notes, subject = self.node._world.notes, f"power cuts of {self.node.name}"
        if beyond_ext4:
            notes[subject] = f"a power cut of {self.node.name} needed `posix`, for {' and '.join(beyond_ext4)}"
        else:
            notes.setdefault(subject, f"the power cuts of {self.node.name} left only what `ext4` allows too")

    # Names.

    def create(self, name: str, initialise: Callable[[Inode], T]) -> T:
        """Make a file or a directory. `initialise` gives it its attributes, before anyone hears of it."""
        created = initialise(self.disk.open(name))
        self.announce(FileCall("mkdir" if name.endswith("/") else "create", name))
        return created

    def link(self, name: str, inode: Inode) -> None:
        self.disk.link(name, inode)
        self.announce(FileCall("link", name))

    def unlink(self, name: str) -> None:
        self.disk.unlink(name)
        self.announce(FileCall("unlink", name))

    def rename(self, old: str, new: str) -> None:
        (self.disk.rename_tree if old.endswith("/") else self.disk.rename)(old, new)
        self.announce(FileCall("rename", old, new))

    def exchange(self, first: str, second: str) -> None:
        self.disk.exchange(first, second)
        self.announce(FileCall("rename", first, second))

    # Content. `name` is the file's current name, or its last one.

    def open(self, inode: Inode) -> None:
        volume = self.disk.volume
        if inode not in volume.opened:
            volume.first_opens[inode.number] += 1
        volume.opened[inode] += 1

    def on_append(self, inode: Inode) -> None:
        self.disk.volume.appended.add(inode.number)

    def close(self, inode: Inode) -> None:
        opened = self.disk.volume.opened
        opened[inode] -= 1
        if opened[inode] <= 0:
            del opened[inode]

    def read(self, inode: Inode, name: str, offset: int, size: int) -> bytes:
        return self.disk.read_open(inode, name, offset, size).ljust(min(size, inode.size - offset), b"\0")

    def write(self, inode: Inode, name: str, offset: int, data: bytes) -> int:
        """Return how many bytes were written. On a full disk those may be fewer; NoSpace means that none fits."""
        if not data:
            return 0
        if self.promises.like_a_model:
            count = self._write_like_a_model(inode, offset, data)
        else:
            count = self._bytes_that_fit(inode, offset, len(data))
            self.write_pages(inode, offset, data[:count])
        self.announce(FileCall("write", name, offset=offset, size=count))
        return count

    def _write_like_a_model(self, inode: Inode, offset: int, data: bytes) -> int:
        dirty_before = inode.dirty_bytes
        try:
            self.disk.write_open(inode, offset, data)
        except NoSpace:
            if inode.dirty_bytes == dirty_before:
                raise
        return inode.dirty_bytes - dirty_before

    def _bytes_that_fit(self, inode: Inode, offset: int, size: int) -> int:
        lacking = self.blocks_lacking(inode, offset, offset + size)
        if not lacking:
            return size
        missing = [block for gap in inode.blocks.gaps(offset // BLOCK, blocks_for(offset + size)) for block in gap]
        count = missing[-lacking] * BLOCK - offset
        if count <= 0 or not self.disk.faults.short:
            raise NoSpace(self.disk.name, f"no space for {lacking} blocks")
        return count

    def write_pages(self, inode: Inode, offset: int, data: bytes) -> None:
        """Write to the page cache, whatever space is left.

        A page that a failed sync has marked clean becomes dirty as a whole, so the next sync writes all of it.
        """
        serial, now = self.disk._stamp()
        end = offset + len(data)
        inode.blocks.add(offset // BLOCK, blocks_for(end))
        if inode.unwritten_pages:
            pages = range(offset // PAGE, -(-end // PAGE))
            if pages[-1] in inode.unwritten_pages:
                data += bytes(inode.cached[end : pages.stop * PAGE])
            if pages[0] in inode.unwritten_pages:
                start = pages[0] * PAGE
                data = bytes(inode.cached[start:offset]).ljust(offset - start, b"\0") + data
                offset = start
            inode.unwritten_pages = inode.unwritten_pages.difference(pages)
        inode.change(Write(inode, serial, now, offset, data, inode.size))

    def truncate(self, inode: Inode, name: str, size: int) -> None:
        size_before = inode.size
        if self.promises.like_a_model:
            self.disk.truncate_open(inode, size)
        else:
            self._resize(inode, size)
        if size != size_before:
            self.announce(FileCall("truncate", name, size=size))

    def _resize(self, inode: Inode, size: int) -> None:
        serial, now = self.disk._stamp()
        inode.blocks.remove(blocks_for(size) if size <= inode.size else 1 << 62)
        if size != inode.size:
            inode.change(Resize(inode, serial, now, size))
            inode.extended_to = size
            self.disk.volume.resized[inode] = None

    # Space.

    def allocate(self, inode: Inode, name: str, start: int, end: int, *, keep_size: bool = False) -> None:
        """Reserve the blocks of a range, so that writes there succeed on a full disk."""
        if self.promises.like_a_model:
            if end > inode.size:
                self.disk.truncate_open(inode, end)
        else:
            self.disk._stamp()  # raises if the disk is read-only
            if lacking := self.blocks_lacking(inode, start, end):
                raise NoSpace(self.disk.name, f"no space for {lacking} blocks")
            inode.blocks.add(start // BLOCK, blocks_for(end))
            if end > inode.size and not keep_size:
                self._resize(inode, end)
        self.announce(FileCall("allocate", name, offset=start, size=end - start))

    def punch_hole(self, inode: Inode, name: str, start: int, end: int) -> None:
        """Make a range read as zeros, and free the blocks that lie wholly in it."""
        self.disk._stamp()  # raises if the disk is read-only
        holes = list(inode.blocks.gaps(start // BLOCK, blocks_for(end)))
        if (size := min(end, len(inode.cached)) - start) > 0:
            self.write_pages(inode, start, bytes(size))
        for freed in (*holes, range(blocks_for(start), end // BLOCK)):
            inode.blocks.remove(freed.start, freed.stop)
        self.announce(FileCall("write", name, offset=start, size=end - start))

    def blocks_lacking(self, inode: Inode, start: int, end: int) -> int:
        """Return how many more free blocks the disk would need, to hold a range of a file."""
        faults = self.disk.faults
        needed = inode.blocks.missing(start // BLOCK, blocks_for(end)) if faults.space_limits else 0
        return blocks_for(faults.bytes_lacking(needed * BLOCK)) if needed else 0

    def space(self) -> tuple[int, int]:
        """Return the used and the free bytes."""
        return self.disk.used(), _FREE_BYTES_MAX - self.disk.faults.bytes_lacking(_FREE_BYTES_MAX)

    # Syncs. `Node.when_synced` waits for them.

    def error_cursor(self, inode: Inode) -> durability.ErrorCursor:
        return durability.ErrorCursor(self.disk.volume, inode)

    def sync_file(self, inode: Inode, name: str, span: range | None = None) -> Sync:
        """Sync a file, or the pages that hold a `span` of its bytes."""
        if self.promises.like_a_model:
            span = None
        sync = self.disk.sync(inode, name, None if span is None else len(span))
        sync.pop_covered = partial(durability.pop_for_file, self.disk.volume, self.promises.journal, inode, span)
        return sync

    def sync_directory(self, prefix: str | None) -> Sync:
        """Sync the directory whose names begin with `prefix`, or with None all of them."""
        sync = self.disk.fsync_dir()
        sync.pop_covered = partial(durability.pop_for_directory, self.disk.volume, self.promises.journal, prefix)
        return sync

    def sync_all(self) -> list[Sync]:
        files = sorted(self.disk.volume.files.items())
        dirty = [(name, inode) for name, inode in files if inode.pending or self.promises.like_a_model]
        return [*(self.sync_file(inode, name) for name, inode in dirty), self.sync_directory(None)]
