"""File content that is cheap to copy, so that a crash test can keep the disk of every point, even a large disk.

All bytes that a command writes go to one append-only `WriteLog`. A `Content` is a list of extents that point into it.
Copying, slicing and overwriting move only extents. A large log lies in a temporary file, and so takes no memory.
"""

import hashlib
import os
import tempfile
import weakref
from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator
from posix import pread, pwrite  # during a run, the functions of `os` are wrapped by the guard
from typing import Self, cast

from sim.explore.crashes.commands import CrashTestError
from sim.world.disk.inode import Change, Inode

_LOG_IN_MEMORY_BYTES_MAX = 16 << 20
_BLOCK_BYTES = 1 << 20


class WriteLog:
    """Append-only storage for the data of writes."""

    def __init__(self) -> None:
        self._memory = bytearray()
        self._fd: int | None = None
        self._size = 0

    def append(self, data: bytes) -> "Content":
        start = self._size
        self._size += len(data)
        if self._size <= _LOG_IN_MEMORY_BYTES_MAX:
            self._memory += data
        else:
            self._write_to_file(data, start)
        return Content([(self, start, len(data))])

    def _write_to_file(self, data: bytes, start: int) -> None:
        try:
            if self._fd is None:
                with tempfile.TemporaryFile(prefix="seedstorm-") as file:
                    self._fd = os.dup(file.fileno())
                weakref.finalize(self, os.close, self._fd)
                data, start, self._memory = bytes(self._memory) + data, 0, bytearray()
            done = 0
            while done < len(data):
                done += pwrite(self._fd, memoryview(data)[done:], start + done)
        except OSError as error:
            raise CrashTestError(
                f"cannot store the written data in {tempfile.gettempdir()}: {error.strerror}; "
                "set TMPDIR to a directory with more space"
            ) from None

    def __getitem__(self, span: slice) -> bytes:
        return bytes(self._memory[span]) if self._fd is None else pread(self._fd, span.stop - span.start, span.start)


_Extent = tuple[bytes | WriteLog | None, int, int]
"""A source, an offset in it, and a length. The source None stands for zeros."""


class Content:
    """A sequence of bytes. It has the operations of `bytearray` that the simulated disk uses, and slices are lazy."""

    __slots__ = ("_digests", "_ends", "_extents", "_frozen")

    def __init__(self, extents: Iterable[_Extent] = ()) -> None:
        self._extents: list[_Extent] = []
        self._ends: list[int] = []  # the offset after each extent
        self._frozen: Content | None = None
        self._digests: dict[tuple[int, int], bytes] = {}
        self._append(extents)

    def __len__(self) -> int:
        return self._ends[-1] if self._ends else 0

    def __bytes__(self) -> bytes:
        return b"".join(
            bytes(length) if source is None else source[offset : offset + length]
            for source, offset, length in self._extents
        )

    def __reduce__(self) -> tuple[object, ...]:
        return Content, ([(bytes(self), 0, len(self))],)

    def __getitem__(self, span: slice) -> "Content":
        start, end, _ = span.indices(len(self))
        return Content(self._extents_in(start, end))

    def __setitem__(self, span: slice, data: "bytes | bytearray | Content") -> None:
        """Overwrite a range with as many bytes. It may reach beyond the end, but must not begin there."""
        start, end = span.start, span.stop
        assert start <= len(self)
        assert end - start == len(data)
        first = bisect_right(self._ends, start)
        stop = min(bisect_left(self._ends, end) + 1, len(self._ends))
        after_extents, after_ends = self._extents[stop:], self._ends[stop:]
        remainder = list(self._extents_in(end, self._ends[stop - 1])) if first < stop else []
        del self[start:]
        self._append([*_extents_of(data), *remainder])
        self._extents += after_extents
        self._ends += after_ends

    def __delitem__(self, span: slice) -> None:
        """Truncate. `span` has only a start."""
        size = span.start
        if size < len(self):
            index = bisect_right(self._ends, size)
            last = list(self._extents_in(self._ends[index] - self._extents[index][2], size))
            del self._extents[index:], self._ends[index:]
            self._append(last)

    def __iadd__(self, data: "bytes | bytearray | Content") -> Self:
        self._append(_extents_of(data))
        return self

    def extend(self, zeros: bytes) -> None:
        """Fill the gap before a write. The disk never extends with anything but zeros."""
        self._append([(None, 0, len(zeros))])

    def copy(self) -> "Content":
        copy = Content()
        copy._extents, copy._ends = self._extents.copy(), self._ends.copy()
        return copy

    def frozen(self) -> "Content":
        """Return a copy that nobody may change. It is the same object until this content changes."""
        if self._frozen is None:
            self._frozen = self.copy()
        return self._frozen

    @property
    def extent_count(self) -> int:
        return len(self._extents)

    def _append(self, extents: Iterable[_Extent]) -> None:
        self._frozen = None
        self._digests.clear()
        own, ends = self._extents, self._ends
        for source, offset, length in extents:
            if not length:
                continue
            if own and own[-1][0] is source and (source is None or own[-1][1] + own[-1][2] == offset):
                own[-1] = (source, own[-1][1], own[-1][2] + length)
                ends[-1] += length
            else:
                ends.append(len(self) + length)
                own.append((source, offset, length))

    def _extents_in(self, start: int, end: int) -> Iterator[_Extent]:
        index = bisect_right(self._ends, start)
        while start < end and index < len(self._ends):
            source, offset, length = self._extents[index]
            extent_end = self._ends[index]
            yield source, offset + length - (extent_end - start), min(end, extent_end) - start
            start = extent_end
            index += 1

    def blocks(self, start: int = 0, end: int | None = None) -> Iterator[tuple[int, bytes]]:
        """Yield the offset and the bytes of each MiB of a range, without its trailing zeros. Skip what is all zeros."""
        end = len(self) if end is None else min(end, len(self))
        for offset in range(start, end, _BLOCK_BYTES):
            block = self[offset : min(offset + _BLOCK_BYTES, end)]
            if any(source is not None for source, _, _ in block._extents) and (data := bytes(block).rstrip(b"\0")):
                yield offset, data

    def digest(self, start: int, end: int) -> bytes:
        """Hash a range. Zeros at its end make no difference."""
        if (start, end) not in self._digests:
            digest = hashlib.sha1(usedforsecurity=False)
            for offset, data in self.blocks(start, end):
                digest.update(b"%d %d " % (offset, len(data)))
                digest.update(data)
            self._digests[start, end] = digest.digest()
        return self._digests[start, end]


def _extents_of(data: bytes | bytearray | Content) -> list[_Extent]:
    return data._extents.copy() if isinstance(data, Content) else [(bytes(data), 0, len(data))]


def content_of(data: bytes | bytearray) -> Content:
    """Return the content, or the data of a change, of a `LoggedInode` under its real type."""
    assert isinstance(data, Content)
    return data


def as_bytearray(content: Content) -> bytearray:
    """Pass content to the simulated disk, whose annotations know only `bytearray`."""
    return cast("bytearray", content)


def as_data(content: Content) -> bytes:
    """Pass content as the data of a change."""
    return cast("bytes", content)


class LoggedInode(Inode):
    """An inode whose contents and pending changes are `Content`."""

    __slots__ = ("_log",)

    def __init__(self, log: WriteLog, number: int) -> None:
        super().__init__(number)
        self._log = log
        self.restore(Content(), 0)

    def restore(self, content: Content, size: int) -> None:
        """Replace the content of a file that has no pending change. Zeros follow it up to `size`."""
        self.cached, self.durable = as_bytearray(content.copy()), as_bytearray(content.copy())
        self.extended_to = self.durable_extended_to = size
        self._blocks = None

    def change(self, change: Change) -> None:
        if change.data:
            change.data = as_data(self._log.append(change.data))
        super().change(change)

    @staticmethod
    def excerpt(content: bytearray, start: int, end: int) -> bytes:
        return as_data(content_of(content)[start:end])
