"""File systems in memory, such as /tmp. They are empty at every start of the node."""

import stat
from collections.abc import Iterator
from contextlib import contextmanager
from errno import ENOSPC
from posix import fstat, ftruncate, pread, pwrite  # during a run, the functions of `os` are wrapped by the guard
from typing import TYPE_CHECKING, Final

from sim.programs.linux.calls import Errno
from sim.programs.linux.fs.vfs import Attributes, Directory, Entry, Regular, VNode
from sim.programs.linux.real_files import zero_range

if TYPE_CHECKING:
    from sim.programs.linux.kernel import LinuxKernel

FILE_BYTES_MAX: Final = 1 << 40
"""The maximum file size. Files in memory are sparse, so only the data that is written uses memory."""


class MemoryFile(Regular):
    """A file whose content is a real memfd, so that programs can map it."""

    def __init__(self, kernel: "LinuxKernel", attributes: Attributes) -> None:
        super().__init__(kernel.next_serial(), attributes)
        self._real_files = kernel.real_files
        self._fd = kernel.real_files.memory()

    def size(self) -> int:
        return fstat(self._fd).st_size

    def read(self, offset: int, size: int) -> bytes:
        return pread(self._fd, max(min(size, self.size() - offset), 0), min(offset, FILE_BYTES_MAX))

    def write(self, offset: int, data: bytes) -> int:
        if offset + len(data) > FILE_BYTES_MAX:
            raise Errno(ENOSPC)
        self._real_files.charge(len(data))
        return pwrite(self._fd, data, offset)

    def punch_hole(self, start: int, end: int) -> None:
        zero_range(self._fd, start, min(end, self.size()))

    def truncate(self, size: int) -> None:
        if size > FILE_BYTES_MAX:
            raise Errno(ENOSPC)
        ftruncate(self._fd, size)

    @contextmanager
    def mappable(self, *, stores: bool) -> Iterator[int]:
        yield self._fd

    def on_close(self) -> None:
        self.free_if_unused()

    def free_if_unused(self) -> None:
        if not (self.open_files or self.links):
            self._real_files.release(self._fd)


class MemoryDirectory(Directory):
    """A directory in memory. Mount points are entries of it too."""

    def __init__(self, kernel: "LinuxKernel", attributes: Attributes, parent: Directory | None, name: str) -> None:
        super().__init__(kernel.next_serial(), attributes, parent, name)
        self._kernel = kernel
        self.entries: dict[str, VNode] = {}

    def lookup(self, name: str) -> VNode | None:
        return self.entries.get(name)

    def names(self) -> list[str]:
        return list(self.entries)

    def create(self, name: str, attributes: Attributes) -> VNode:
        node: VNode
        if stat.S_ISDIR(attributes.mode):
            node = MemoryDirectory(self._kernel, attributes, self, name)
            self.links += 1
        elif stat.S_ISREG(attributes.mode):
            node = MemoryFile(self._kernel, attributes)
        else:
            node = VNode(self._kernel.next_serial(), attributes)
        node.device = self.device
        self.entries[name] = node
        return node

    def link(self, name: str, node: VNode) -> None:
        self.entries[name] = node
        node.links += 1

    def unlink(self, name: str, node: VNode) -> None:
        del self.entries[name]
        if isinstance(node, Directory):
            node.links = 0
            self.links -= 1
        else:
            node.links -= 1
        if isinstance(node, MemoryFile):
            node.free_if_unused()

    def rename(self, name: str, node: VNode, target: Entry) -> None:
        directory = target.directory
        assert isinstance(directory, MemoryDirectory)
        if target.node is not None:
            directory.unlink(target.name, target.node)
        directory.entries[target.name] = self.entries.pop(name)
        if isinstance(node, Directory):
            node.parent = directory
            node.name = target.name
            self.links -= 1
            directory.links += 1

    def exchange(self, name: str, other: Entry) -> None:
        assert isinstance(other.directory, MemoryDirectory)
        other.directory.entries[other.name] = self.entries[name]
        self.entries[name] = other.existing()
