"""The inodes of the simulated disk, which programs see at /data. `machine/file_system.py` has the disk's rules.

A memory-mapped file has a mirror: a memfd that programs map in its place. Stores (writes through the mapping) are
copied from the mirror to the page cache when the file is read or synced, at a crash, and every few seconds. From the
page cache they are written back like any other write.
"""

import os
import stat
import zlib
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from errno import EFBIG
from heapq import heappop, heappush
from posix import fstat, ftruncate, pread, pwrite  # during a run, the functions of `os` are wrapped by the guard
from signal import SIGBUS
from typing import TYPE_CHECKING, Final, Protocol

from sim.programs.abi.files import Stat
from sim.programs.abi.signals import Siginfo
from sim.programs.linux import signals
from sim.programs.linux.calls import Blocking, Errno, Unsupported
from sim.programs.linux.credentials import Credentials
from sim.programs.linux.fs.vfs import Attributes, Directory, Entry, Regular, VNode
from sim.programs.linux.real_files import extents, zero_range
from sim.programs.linux.tasks import Thread
from sim.programs.machine.durability import ErrorCursor
from sim.programs.machine.file_system import FileSystem, errno_of
from sim.world.disk import DiskError
from sim.world.disk.blocks import BLOCK
from sim.world.disk.calls import FileCall
from sim.world.disk.inode import PAGE, SECTOR, Inode, write_at
from sim.world.disk.sync import Sync
from sim.world.units import SECOND

if TYPE_CHECKING:
    from sim.programs.linux.kernel import LinuxKernel

FILE_BYTES_MAX: Final = 1 << 30
"""The largest file offset at which data can be written. The simulated disk keeps all bytes before it in memory."""
_MIRROR_PIECE_BYTES = 1 << 20
_SPARSE_BYTES_MAX = 1 << 44
_EXT4 = 0xEF53
_COLLECTION_INTERVAL = (1 * SECOND, 5 * SECOND)
"""With the disk's writeback, a store is durable after at most 35 s, as on Linux."""
_STAT_COLLECTS_BYTES_MAX = 4 << 20
"""Stores update a file's mtime, but `stat` looks for them only in files up to this size, which are quick to compare."""
_BUS_ADRERR = 2


class AccessObserver(Protocol):
    """Is notified before a program observes any state of the disk. Names are the names on the disk."""

    def on_lookup(self, name: str) -> None: ...
    def on_listing(self, prefix: str) -> None: ...
    def on_size(self, inode: Inode) -> None: ...
    def on_read(self, inode: Inode, start: int, end: int) -> None: ...
    def on_change(self) -> None: ...
    def on_directory_rename(self) -> None: ...


class DiskFileSystem:
    """The mounted disk. `attributes` are keyed by inode number. They survive restarts, and no crash reverts them."""

    device = 3
    file_bytes_max = FILE_BYTES_MAX
    observer: AccessObserver | None = None

    def __init__(self, kernel: "LinuxKernel", files: FileSystem, attributes: dict[int, Attributes]) -> None:
        self.kernel = kernel
        self.files = files
        self.disk = files.disk
        self.nodes: dict[Inode, VNode] = {}
        self.mirrored: dict[int, DiskFile] = {}
        """By the real inode number of the mirror."""
        self.on_store: Callable[[str], None] | None = None
        """If set, stores are collected before every change, all at once, and it receives the files that had some."""
        self._attributes = attributes
        self.count_links()
        self._free_numbers: list[int] = []
        self._collection_times = files.node._world.stream("node", files.node.name, "stores", files.node.incarnation)
        self._is_collection_due = False
        self.disk.collect_stores = self.collect_stores

    def count_links(self) -> None:
        self._link_counts = Counter(self.disk.volume.files.values())

    def mount(self, parent: Directory, name: str, prefix: str = "") -> "DiskDirectory":
        """Mount the disk's names that begin with `prefix`. A volume's prefix is its absolute path plus a slash."""
        key = -zlib.crc32(os.fsencode(prefix))  # inodes count from 1
        attributes = self._attributes.setdefault(key, Attributes(stat.S_IFDIR | 0o700))
        root = DiskDirectory(self, None, attributes, parent, name)
        root.device = self.device + (-key & 0xFFFFF) * 256
        root.mount_prefix = prefix
        return root

    def node(self, inode: Inode, directory: "DiskDirectory", name: str, attributes: Attributes | None = None) -> VNode:
        """Return the unique VNode of an inode. `attributes` are given for a newly created inode."""
        node = self.nodes.get(inode)
        if node is None:
            if attributes is not None:
                attributes.number = heappop(self._free_numbers) if self._free_numbers else 0
                self._attributes[inode.number] = attributes
            attributes = self._attributes[inode.number]
            node = self.new_node(inode, attributes, directory, name)
            node.number = attributes.number or inode.number + 1
            node.device = directory.device
            self.nodes[inode] = node
        if isinstance(node, DiskFile):
            node.name = directory.prefix + name
        return node

    def new_node(self, inode: Inode, attributes: Attributes, directory: "DiskDirectory", name: str) -> VNode:
        if stat.S_ISDIR(attributes.mode):
            return DiskDirectory(self, inode, attributes, directory, name)
        node = DiskFile(self, inode, attributes) if stat.S_ISREG(attributes.mode) else VNode(0, attributes)
        node.links = self._link_counts[inode] or 1
        return node

    def free_number(self, number: int) -> None:
        """Allow a deleted file's inode number to be reused.

        This needs a journal: without one, a power failure could leave both the old and the new file with that number.
        """
        if self.files.promises.journal:
            heappush(self._free_numbers, number)

    @contextmanager
    def changing(self) -> Iterator[FileSystem]:
        """Provide the disk for one modification. A crash can happen between this system call and the next."""
        if self.observer is not None:
            self.observer.on_change()
        self.kernel.clock.let_simulation_catch_up()
        if self.on_store is not None:
            self.collect_stores()
        try:
            yield self.files
        except DiskError as error:
            raise Errno(errno_of(error)) from None

    def await_syncs(self, thread: Thread, name: str, start: Callable[[], Sequence[Sync]]) -> Blocking[bool]:
        """Start syncs and wait for them, uninterruptibly as on Linux. Return True if any sync failed."""
        if self.on_store is not None:
            self.collect_stores()
        syncs = start()
        is_done = False

        def finish() -> None:
            nonlocal is_done
            is_done = True
            thread.wake()
            self.kernel.observer.on_runnable()

        self.files.node.when_synced(finish)
        while not is_done:
            yield from thread.block(on_signal=None)
        self.kernel.clock.let_simulation_catch_up()
        self.files.announce(FileCall("fsync", name))
        return any(sync.error is not None for sync in syncs)

    def sync_all(self, thread: Thread) -> Blocking[bool]:
        self.collect_stores()
        return self.await_syncs(thread, "*", self.files.sync_all)

    def collect_stores(self) -> None:
        names = [file.name for file in self.mirrored.values() if file.write_stores()]
        if names and self.on_store is not None:
            self.on_store(", ".join(sorted(names)))

    def collect_stores_later(self) -> None:
        """Keep collecting while any file is mirrored. The simulator does not see munmap."""

        def collect() -> None:
            self._is_collection_due = False
            self.collect_stores()
            if self.mirrored:
                self.collect_stores_later()

        if not self._is_collection_due:
            self._is_collection_due = True
            clock = self.kernel.clock
            clock.call_at(clock.now + self._collection_times.between(*_COLLECTION_INTERVAL), collect)

    def space(self) -> tuple[int, int, int]:
        return _EXT4, *self.files.space()


class DiskFile(Regular):
    """A regular file. `name` is the name on the disk by which the file was last accessed."""

    name = ""
    is_on_disk = True

    def __init__(self, system: DiskFileSystem, inode: Inode, attributes: Attributes) -> None:
        super().__init__(inode.number + 1, attributes)
        self._system = system
        self._inode = inode
        self._mirror: int | None = None
        self._known: bytearray | None = None
        """The mirror without the stores that are not collected yet. The page cache can differ after a fault."""

    def size(self) -> int:
        if (observer := self._system.observer) is not None:
            observer.on_size(self._inode)
        return self._inode.size

    def used_bytes(self) -> int:
        return self._inode.blocks.count * BLOCK

    def stat(self, caller: Credentials) -> Stat:
        if self.size() <= _STAT_COLLECTS_BYTES_MAX:
            self.collect_stores()
        return super().stat(caller)

    def read(self, offset: int, size: int) -> bytes:
        if (observer := self._system.observer) is not None:
            observer.on_read(self._inode, offset, offset + size)
        self.collect_stores(offset, offset + size)
        try:
            return self._system.files.read(self._inode, self.name, offset, size)
        except DiskError as error:
            raise Errno(errno_of(error)) from None

    def write(self, offset: int, data: bytes) -> int:
        if offset + len(data) > (limit := self._system.file_bytes_max):
            raise Unsupported(f"writing beyond {limit >> 30} GiB in a file", EFBIG)
        with self._system.changing() as files:
            count = files.write(self._inode, self.name, offset, data)
        if self._mirror is not None:
            pwrite(self._mirror, data[:count], offset)
        if self._known is not None:
            write_at(self._known, offset, data[:count])
        return count

    def truncate(self, size: int) -> None:
        if size > _SPARSE_BYTES_MAX:
            raise Errno(EFBIG)
        with self._system.changing() as files:
            files.truncate(self._inode, self.name, size)
        self._resize_mirror()

    def allocate(self, start: int, end: int, *, keep_size: bool) -> None:
        if end > _SPARSE_BYTES_MAX:
            raise Errno(EFBIG)
        with self._system.changing() as files:
            files.allocate(self._inode, self.name, start, end, keep_size=keep_size)
        self._resize_mirror()

    def _resize_mirror(self) -> None:
        if self._mirror is not None:
            ftruncate(self._mirror, self.size())
        if self._known is not None:
            del self._known[self.size() :]

    def punch_hole(self, start: int, end: int) -> None:
        with self._system.changing() as files:
            files.punch_hole(self._inode, self.name, start, end)
        if self._mirror is not None:
            zero_range(self._mirror, start, min(end, self.size()))
        if self._known is not None:
            self._known[start:end] = bytes(len(self._known[start:end]))

    def sync(self, thread: Thread, span: range | None = None) -> Blocking[bool]:
        self.collect_stores(*(() if span is None else (span.start, span.stop)))
        files = self._system.files
        return self._system.await_syncs(thread, self.name, lambda: [files.sync_file(self._inode, self.name, span)])

    def error_cursor(self) -> ErrorCursor:
        return self._system.files.error_cursor(self._inode)

    @contextmanager
    def mappable(self, *, stores: bool) -> Iterator[int]:
        if (observer := self._system.observer) is not None:
            observer.on_read(self._inode, 0, _SPARSE_BYTES_MAX)
        if self._mirror is None:
            self._mirror = self._system.kernel.real_files.memory()
            for start in range(0, len(self._inode.cached), _MIRROR_PIECE_BYTES):
                os.write(self._mirror, bytes(self._inode.cached[start : start + _MIRROR_PIECE_BYTES]))
            ftruncate(self._mirror, self.size())
            self._system.mirrored[fstat(self._mirror).st_ino] = self
        if stores and self._known is None:
            self._known = bytearray(pread(self._mirror, len(self._inode.cached), 0))
            self._system.collect_stores_later()
        yield self._mirror

    def collect_stores(self, start: int = 0, end: int = _SPARSE_BYTES_MAX) -> None:
        """Collect the stores in at least this range.

        If `on_store` is set, collect all stores, because killing a process never leaves only some of its stores in the
        file.
        """
        if self._system.on_store is None:
            self.write_stores(start, end)
        elif self._known is not None:
            self._system.collect_stores()

    def write_stores(self, start: int = 0, end: int = _SPARSE_BYTES_MAX) -> bool:
        """Copy the stores in a range to the page cache, and return whether there were any.

        On a full disk, a store into a hole raises SIGBUS. Linux does so at the store, but the simulator can do so only
        now, when it first sees the store.
        """
        system = self._system
        if self._known is None or system.disk.faults.read_only_tokens:
            return False
        stores = list(self._stores(start // PAGE * PAGE, min(-(-end // PAGE) * PAGE, self.size())))
        lacks_space = False
        for offset, data in stores:
            if offset >= (limit := system.file_bytes_max):
                system.kernel.observer.on_unsupported(f"storing beyond {limit >> 30} GiB in a file", self.name)
                break
            lacks_space = lacks_space or system.files.blocks_lacking(self._inode, offset, offset + len(data)) > 0
            system.files.write_pages(self._inode, offset, data)
            write_at(self._known, offset, data)
        if stores:
            self.touch(system.kernel.clock.realtime())
        if lacks_space and not system.kernel.halted:
            self._send_bus_error()
        return bool(stores)

    def _stores(self, start: int, end: int) -> Iterator[tuple[int, bytes]]:
        """Yield the offset and the data of each changed page, from its first changed sector to its last."""
        assert self._mirror is not None
        assert self._known is not None
        for first, last in extents(self._mirror, start, end):
            stored = pread(self._mirror, last - first, first)
            known = self._known[first:last].ljust(len(stored), b"\0")
            for page in range(0, len(stored), PAGE) if stored != known else ():
                if stored[page : page + PAGE] != known[page : page + PAGE]:
                    sectors = range(page, page + PAGE, SECTOR)
                    changed = [at for at in sectors if stored[at : at + SECTOR] != known[at : at + SECTOR]]
                    yield first + changed[0], stored[changed[0] : changed[-1] + SECTOR]

    def _send_bus_error(self) -> None:
        for process in self._system.kernel.processes.values():
            if process.status is None and any(mapping.backing is self for mapping in process.space.shared):
                signals.send(process, Siginfo(SIGBUS, si_code=_BUS_ADRERR))
                return

    def on_open(self) -> None:
        self._system.files.open(self._inode)

    def on_append(self) -> None:
        self._system.files.on_append(self._inode)

    def on_close(self) -> None:
        self._system.files.close(self._inode)
        self.free_if_unused()

    def free_if_unused(self) -> None:
        """Forget a file that has no links and is not open.
        Existing mappings keep the mirror's memory and inode number.
        """
        if self.open_files or self.links:
            return
        self._system.nodes.pop(self._inode, None)
        if self._mirror is None:
            self._system.free_number(self.number)
        else:
            del self._system.mirrored[fstat(self._mirror).st_ino]
            self._system.kernel.real_files.release(self._mirror)
            self._mirror = self._known = None

    def space(self) -> tuple[int, int, int]:
        return self._system.space()


def _drop_link(node: VNode) -> None:
    node.links -= 1
    if isinstance(node, DiskFile):
        node.free_if_unused()


class DiskDirectory(Directory):
    """A directory. Like btrfs, it does not count its subdirectories as links."""

    links = 1
    is_on_disk = True
    mount_prefix = ""

    def __init__(
        self, system: DiskFileSystem, inode: Inode | None, attributes: Attributes, parent: Directory | None, name: str
    ) -> None:
        super().__init__(1 if inode is None else inode.number + 1, attributes, parent, name)
        self._system = system

    @property
    def prefix(self) -> str:
        """The common prefix of this directory's entries in the disk's names."""
        directory = self
        below = ""
        while isinstance(directory.parent, DiskDirectory) and not directory.mount_prefix:
            below = f"{directory.name}/{below}"
            directory = directory.parent
        return directory.mount_prefix + below

    def disk_name(self, name: str, node: VNode) -> str:
        return self.prefix + name + ("/" if isinstance(node, Directory) else "")

    def lookup(self, name: str) -> VNode | None:
        files = self._system.disk.volume.files
        path = self.prefix + name
        if (observer := self._system.observer) is not None:
            observer.on_lookup(path)
        inode = files.get(path) or files.get(path + "/")
        return None if inode is None else self._system.node(inode, self, name)

    def names(self) -> list[str]:
        prefix = self.prefix
        if (observer := self._system.observer) is not None:
            observer.on_listing(prefix)
        below = (
            name[len(prefix) :].removesuffix("/") for name in self._system.disk.volume.files if name.startswith(prefix)
        )
        return [name for name in below if name and "/" not in name]

    def create(self, name: str, attributes: Attributes) -> VNode:
        path = self.prefix + name + ("/" if stat.S_ISDIR(attributes.mode) else "")
        with self._system.changing() as files:
            return files.create(path, lambda inode: self._system.node(inode, self, name, attributes))

    def link(self, name: str, node: VNode) -> None:
        inode = next(inode for inode, known in self._system.nodes.items() if known is node)
        with self._system.changing() as files:
            files.link(self.prefix + name, inode)
        node.links += 1

    def unlink(self, name: str, node: VNode) -> None:
        with self._system.changing() as files:
            files.unlink(self.disk_name(name, node))
        _drop_link(node)

    def rename(self, name: str, node: VNode, target: Entry) -> None:
        assert isinstance(target.directory, DiskDirectory)
        old = self.disk_name(name, node)
        new = target.directory.disk_name(target.name, node)
        if isinstance(node, Directory) and (observer := self._system.observer) is not None:
            observer.on_directory_rename()
        with self._system.changing() as files:
            files.rename(old, new)
        if target.node is not None:
            _drop_link(target.node)
        if isinstance(node, Directory):
            node.parent = target.directory
            node.name = target.name
        for moved in self._system.nodes.values():
            if isinstance(moved, DiskFile) and (moved is node or (old.endswith("/") and moved.name.startswith(old))):
                moved.name = new if moved is node else new + moved.name.removeprefix(old)

    def exchange(self, name: str, other: Entry) -> None:
        assert isinstance(other.directory, DiskDirectory)
        with self._system.changing() as files:
            files.exchange(self.prefix + name, other.directory.prefix + other.name)
        self.lookup(name)  # gives each node its new name
        other.directory.lookup(other.name)

    def sync(self, thread: Thread, span: range | None = None) -> Blocking[bool]:
        prefix = self.prefix
        return self._system.await_syncs(thread, prefix or ".", lambda: [self._system.files.sync_directory(prefix)])

    def space(self) -> tuple[int, int, int]:
        return self._system.space()
