"""Replaces `open` and `os.open` for a program that runs in the simulator.

Files that the program writes are on the node's simulated disk. Other files, such as the program's source and
Python's libraries, are read from the host. Opening a host file for writing first copies it to the simulated disk.
"""

import builtins
import errno
import io
import os
import posix
import weakref
from itertools import count
from typing import Any

from sim.programs.child import descriptors
from sim.programs.child.descriptors import file_of_fd, os_error
from sim.programs.child.paths import (
    abspath,
    is_host_directory,
    is_visible_host_path,
    name_on_disk,
    require_parent_directory,
    simulated_disk_call,
    simulated_stat,
)
from sim.programs.child.polling import RegularFile
from sim.programs.child.randomness import entropy  # the node's seeded source of random bytes
from sim.programs.child.scheduler import scheduler

_real_open = io.open


class DiskFile(RegularFile):
    """An open file on the simulated disk. `handle` identifies the inode, so it stays valid after a rename."""

    is_directory = False

    def __init__(self, handle: int, flags: int = os.O_RDWR) -> None:
        super().__init__()
        self.handle = handle
        self.flags = flags
        self.position = 0

    def stat(self) -> list[int]:
        """Return [size, inode number, mtime, link count]."""
        return simulated_disk_call("fstat", self.handle)  # type: ignore[no-any-return]

    def size(self) -> int:
        return self.stat()[0]

    def read_at(self, offset: int, size: int) -> bytes:
        if self.flags & os.O_ACCMODE == os.O_WRONLY:
            raise os_error(errno.EBADF)
        return bytes(simulated_disk_call("read", self.handle, offset, size))

    def write_at(self, offset: int, data: bytes) -> tuple[int, int]:
        """Write at `offset`, or at the end with O_APPEND. Returns (actual offset, bytes written)."""
        if self.flags & os.O_ACCMODE == os.O_RDONLY:
            raise os_error(errno.EBADF)
        start, size = simulated_disk_call("write", self.handle, -1 if self.flags & os.O_APPEND else offset, data)
        return start, size

    def read(self, size: int) -> bytes:
        data = self.read_at(self.position, size)
        self.position += len(data)
        return data

    def write(self, data: bytes) -> int:
        start, size = self.write_at(self.position, data)
        self.position = start + size
        return size

    def truncate(self, size: int) -> None:
        if self.flags & os.O_ACCMODE == os.O_RDONLY:
            raise os_error(errno.EINVAL)
        simulated_disk_call("truncate", self.handle, size)

    def close(self) -> None:
        scheduler.simulator.post("close file", self.handle)


class Directory(DiskFile):
    """An open directory. An `fsync` on it makes directory entries durable."""

    is_directory = True

    def __init__(self, path: str) -> None:
        super().__init__(handle=0)
        self.path = path

    def close(self) -> None:
        """Do nothing: the simulator holds no handle for a directory."""


class Device(DiskFile):
    """A character device that discards writes and reads from `source`. The default is `/dev/null`."""

    def __init__(self, source: Any = lambda _: b"") -> None:
        super().__init__(handle=0)
        self._source = source

    def stat(self) -> list[int]:
        return [0, 0, 0, 1]

    def read_at(self, offset: int, size: int) -> bytes:  # noqa: ARG002
        return bytes(self._source(size))

    def write_at(self, offset: int, data: bytes) -> tuple[int, int]:
        return offset, len(data)

    def close(self) -> None:
        """Do nothing: the simulator holds no handle for a device."""


_DEVICES = {"/dev/null": Device, "/dev/urandom": lambda: Device(entropy.bytes)}


class FileIO(io.RawIOBase):
    """Replaces `io.FileIO`."""

    def __init__(self, file: Any, mode: str = "r", closefd: bool = True, opener: Any = None) -> None:
        flags = _mode_to_flags(mode)
        if isinstance(file, int):
            self._fd = file
        else:
            self._fd = opener(file, flags) if opener else os_open(file, flags)
        self.name, self.closefd = file, closefd
        self._readable, self._writable = flags & os.O_ACCMODE != os.O_WRONLY, flags & os.O_ACCMODE != os.O_RDONLY
        letter = next(char for char in "xawr" if char in mode)
        self.mode = ("rb+" if "+" in mode else "wb") if letter == "w" else letter + "b" + "+" * ("+" in mode)
        if letter == "a":
            seek(self._fd, 0, os.SEEK_END)

    def readable(self) -> bool:
        return self._readable

    def writable(self) -> bool:
        return self._writable

    def seekable(self) -> bool:
        return not descriptors.is_simulated(self._fd) or isinstance(file_of_fd(self._fd), DiskFile)

    def fileno(self) -> int:
        return self._fd

    def isatty(self) -> bool:
        return False

    def readinto(self, buffer: Any) -> int:
        if not self._readable:
            raise io.UnsupportedOperation("File not open for reading")
        data = os.read(self._fd, len(buffer))
        buffer[: len(data)] = data
        return len(data)

    def write(self, data: Any) -> int:
        if not self._writable:
            raise io.UnsupportedOperation("File not open for writing")
        return os.write(self._fd, data)

    def seek(self, offset: int, whence: int = 0) -> int:
        return seek(self._fd, offset, whence)

    def tell(self) -> int:
        return seek(self._fd, 0, os.SEEK_CUR)

    def truncate(self, size: int | None = None) -> int:
        size = self.tell() if size is None else size
        disk_file_of_fd(self._fd).truncate(size)
        return size

    def close(self) -> None:
        if not self.closed:
            super().close()
            if self.closefd:
                os.close(self._fd)


def _mode_to_flags(mode: str) -> int:
    kinds = [letter for letter in mode if letter in "rwax"]
    if set(mode) - set("rwaxbt+") or len(mode) > len(set(mode)):
        raise ValueError(f"invalid mode: {mode!r}")
    if len(kinds) != 1:
        raise ValueError("must have exactly one of create/read/write/append mode")
    access = os.O_RDWR if "+" in mode else os.O_RDONLY if kinds == ["r"] else os.O_WRONLY
    creation = {"w": os.O_CREAT | os.O_TRUNC, "a": os.O_CREAT | os.O_APPEND, "x": os.O_CREAT | os.O_EXCL}
    return access | creation.get(kinds[0], 0)


def open_(
    file: Any, mode: str = "r", buffering: int = -1, encoding: str | None = None, errors: str | None = None,
    newline: str | None = None, closefd: bool = True, opener: Any = None,
) -> Any:  # fmt: skip
    flags, binary = _mode_to_flags(mode), "b" in mode
    if binary and ("t" in mode or encoding or errors or newline):
        raise ValueError("binary mode doesn't take text mode or an encoding, errors or newline argument")
    if buffering == 0 and not binary:
        raise ValueError("can't have unbuffered text I/O")
    fd = file if isinstance(file, int) else (opener or os_open)(file, flags)
    if not descriptors.is_simulated(fd):
        return _real_open(fd, mode, buffering, encoding, errors, newline, closefd)
    if isinstance(file_of_fd(fd), Directory):
        descriptors.close(fd)
        raise os_error(errno.EISDIR, file)
    raw = FileIO(fd, mode, closefd)
    raw.name = file
    if buffering == 0:
        return raw
    size = buffering if buffering > 1 else io.DEFAULT_BUFFER_SIZE
    buffer_class = io.BufferedRandom if "+" in mode else io.BufferedReader if "r" in mode else io.BufferedWriter
    stream: Any = buffer_class(raw, size)
    if not binary:
        stream = io.TextIOWrapper(stream, encoding or "utf-8", errors, newline, line_buffering=buffering == 1)
        stream.mode = mode
    if buffer_class is not io.BufferedReader:
        key = _next_key()
        _buffered_writers[key] = weakref.ref(stream, lambda _: _buffered_writers.pop(key, None))
    return stream


_buffered_writers: dict[int, "weakref.ref[Any]"] = {}
"""Open files that may have unflushed data."""
_next_key = count().__next__


def flush_open_files() -> None:
    """Flush the files that are still open, as Python does at exit."""
    for reference in list(_buffered_writers.values()):
        file = reference()
        if file is not None and not file.closed:
            file.flush()


def os_open(path: Any, flags: int, mode: int = 0o777, *, dir_fd: int | None = None) -> int:  # noqa: ARG001
    if abspath(path) in _DEVICES:
        return descriptors.allocate_fd(_DEVICES[abspath(path)]())
    name, entry = name_on_disk(path), simulated_stat(path)
    modifies = bool(flags & (os.O_ACCMODE | os.O_CREAT | os.O_TRUNC))
    if (entry and entry.is_directory) or (entry is None and is_host_directory(path)):
        if modifies:
            raise os_error(errno.EISDIR, path)
        return descriptors.allocate_fd(Directory(abspath(path)))
    if flags & os.O_DIRECTORY and entry:
        raise os_error(errno.ENOTDIR, path)
    if entry is None and is_visible_host_path(path) and os.path.isfile(path):
        if not modifies:
            return _open_host_file(path, name)
        with _real_open(abspath(path), "rb") as real:  # the host's file must never change
            simulated_disk_call("copy_up", name, real.read())
    elif entry is None:
        require_parent_directory(path)
    create, exclusive, truncate = bool(flags & os.O_CREAT), bool(flags & os.O_EXCL), bool(flags & os.O_TRUNC)
    handle = simulated_disk_call("open", name, create, exclusive, truncate, path=path)
    return descriptors.allocate_fd(DiskFile(handle, flags))


def _open_host_file(path: Any, name: str) -> int:
    """Open a host file for reading. `name` is relative if the file is below the initial working directory."""
    if not name.startswith("/") and not name.endswith(".py"):  # record that the run depends on this data file
        scheduler.simulator.post("host file opened", name, posix.stat(abspath(path)).st_size)
    return posix.open(abspath(path), os.O_RDONLY | os.O_CLOEXEC)


def seek(fd: int, offset: int, whence: int = 0) -> int:
    if not descriptors.is_simulated(fd):
        return posix.lseek(fd, offset, whence)
    file = file_of_fd(fd)
    if not isinstance(file, DiskFile):
        raise os_error(errno.ESPIPE)
    start = 0 if whence == os.SEEK_SET else file.position if whence == os.SEEK_CUR else file.size()
    if start + offset < 0:
        raise os_error(errno.EINVAL)
    file.position = start + offset
    return file.position


def disk_file_of_fd(fd: Any) -> DiskFile:
    """Return the disk file of a descriptor. Raises EINVAL for sockets and pipes."""
    file = file_of_fd(fd)
    if not isinstance(file, DiskFile):
        raise os_error(errno.EINVAL)
    return file


def install() -> None:
    """Replace `open` and `io.FileIO`. The import system still reads modules from the host."""
    builtins.open = io.open = open_
    io.FileIO = FileIO  # type: ignore[misc,assignment]
