"""The content of a simulated file: in the page cache, on stable storage, and the pending changes between the two.

The device writes a sector (512 bytes) atomically. The cache holds pages (4096 bytes).
"""

from typing import Final

from sim.world.disk.blocks import Blocks, blocks_for

SECTOR: Final = 512
PAGE: Final = 4096


class Change:
    """One change of a file that is not known to be durable: bytes written at an offset, and the size afterwards.

    `serial` orders all changes of a disk. `called_at` is the simulation time (ns) at which the program makes the call.
    `begun_at` is when the device starts the change, on the device's own clock. A crash uses these two times to decide
    whether the change had been made yet.
    """

    __slots__ = ("begun_at", "called_at", "data", "inode", "offset", "serial", "size")

    def __init__(
        self, inode: "Inode", serial: int, begun_at: int, offset: int, data: bytes, size: int, called_at: int = 0
    ) -> None:
        self.inode = inode
        self.serial = serial
        self.begun_at = begun_at
        self.called_at = called_at
        self.offset = offset
        self.data = data
        self.size = size

    def sectors(self) -> range:
        """Return the sectors that the change writes. A change of size alone writes none."""
        return range(self.offset // SECTOR, -(-(self.offset + len(self.data)) // SECTOR)) if self.data else range(0)

    def covers(self, sector: int) -> bool:
        """Return whether the change overwrites every byte of `sector`."""
        begin = sector * SECTOR
        return self.offset <= begin and min(begin + SECTOR, self.size) <= self.offset + len(self.data)

    def apply(self, content: bytearray) -> None:
        """Make the change in `content`; a gap before it reads as zeros."""
        if self.data:
            write_at(content, self.offset, self.data)
        if len(content) != self.size:
            resize(content, self.size)

    def persist(self) -> None:
        """Write the change to stable storage. A sector that is overwritten becomes readable."""
        self.apply(self.inode.durable)
        unreadable = self.inode.unreadable
        if unreadable:
            unreadable.difference_update([sector for sector in self.sectors() if self.covers(sector)])


class Write(Change):
    """A write of a real program. It never shrinks the file, so its parts can become durable in any order."""

    __slots__ = ("size_before",)

    def __init__(self, inode: "Inode", serial: int, begun_at: int, offset: int, data: bytes, size_before: int) -> None:
        super().__init__(inode, serial, begun_at, offset, data, max(size_before, offset + len(data)))
        self.size_before = size_before

    @property
    def end(self) -> int:
        return self.offset + len(self.data)

    def apply(self, content: bytearray) -> None:
        write_at(content, self.offset, self.data)

    def within(self, start: int, end: int) -> "list[Write]":
        """Return the part that lies in a range, if any."""
        start = max(start, self.offset)
        data = self.data[start - self.offset : max(end - self.offset, 0)]
        return [Write(self.inode, self.serial, self.begun_at, start, data, self.size_before)] if data else []


class Resize(Change):
    """A size that a real program sets with truncate or fallocate. The zeros that it adds are not stored."""

    __slots__ = ("size_before",)

    def __init__(self, inode: "Inode", serial: int, begun_at: int, size: int) -> None:
        super().__init__(inode, serial, begun_at, 0, b"", size)
        self.size_before = inode.size

    def apply(self, content: bytearray) -> None:
        del content[self.size :]

    def persist(self) -> None:
        super().persist()
        self.inode.durable_extended_to = self.size


class Inode:
    """A file without its name. Reads see the `cached` content, and the `durable` content survives a power loss.

    After a failed sync, `cached` may contain bytes that are neither durable nor pending.
    """

    __slots__ = (
        "_blocks", "cached", "dirty_bytes", "durable", "durable_extended_to", "extended_to", "number", "pending",
        "unreadable", "unwritten_pages",
    )  # fmt: skip

    def __init__(self, number: int) -> None:
        self.number = number
        self.cached = bytearray()
        self.durable = bytearray()
        self.pending: list[Change] = []
        self.dirty_bytes = 0  # bytes written since the last sync was asked for
        self.unreadable: set[int] = set()  # sector numbers
        self.extended_to = self.durable_extended_to = 0
        """The size of a real program's file, if that is more than the content holds. The rest reads as zeros."""
        self.unwritten_pages: frozenset[int] = frozenset()
        """The pages of a real program's file that a failed sync has marked clean."""
        self._blocks: Blocks | None = None

    @property
    def size(self) -> int:
        return max(len(self.cached), self.extended_to)

    @property
    def durable_size(self) -> int:
        return max(len(self.durable), self.durable_extended_to)

    @property
    def blocks(self) -> Blocks:
        """The space that a real program's file takes. A file from an image has no holes."""
        if self._blocks is None:
            self._blocks = Blocks(blocks_for(len(self.cached)))
        return self._blocks

    def fill(self, data: bytes) -> None:
        """Give a file that was never written its first content, durably."""
        self.cached = bytearray(data)
        self.durable = bytearray(data)
        self._blocks = None

    def change(self, change: Change) -> None:
        """Apply a change to the page cache."""
        change.apply(self.cached)
        self.pending.append(change)
        self.dirty_bytes += len(change.data)

    def pop_pending(self, before_serial: int) -> list[Change]:
        """Remove and return the pending changes with a serial below `before_serial`."""
        pending = self.pending
        if not pending or pending[-1].serial < before_serial:
            self.pending = []
            return pending
        taken = [change for change in pending if change.serial < before_serial]
        del pending[: len(taken)]
        return taken

    def persist(self, before_serial: int) -> None:
        """Make the changes with a serial below `before_serial` durable, in order."""
        for change in self.pop_pending(before_serial):
            change.persist()

    @staticmethod
    def excerpt(content: bytearray, start: int, end: int) -> bytes:
        """Return a range of a file's content, for use as the data of a change."""
        return bytes(content[start:end])

    def sector(self, number: int) -> bytes:
        """Return the durable bytes of a sector."""
        return bytes(self.durable[number * SECTOR : (number + 1) * SECTOR])

    def overwrite(self, number: int, content: bytes, *, keep_tail: bool = False) -> None:
        """Overwrite a durable sector. If `content` is short, zero the rest of the sector unless `keep_tail` is set."""
        begin = number * SECTOR
        size = min(SECTOR, len(self.durable) - begin)
        content = content[:size]
        padding = self.durable[begin + len(content) : begin + size] if keep_tail else bytes(size - len(content))
        self.durable[begin : begin + size] = content + padding


def write_at(content: bytearray, offset: int, data: bytes | bytearray) -> None:
    """Write `data` at `offset`; a gap before it reads as zeros."""
    if offset == len(content):  # appending is the common case, and cheaper than assigning to a slice
        content += data
        return
    if offset > len(content):
        content.extend(bytes(offset - len(content)))
    content[offset : offset + len(data)] = data


def resize(content: bytearray, size: int) -> None:
    """Truncate `content`, or extend it with zeros."""
    if size < len(content):
        del content[size:]
    else:
        content.extend(bytes(size - len(content)))
