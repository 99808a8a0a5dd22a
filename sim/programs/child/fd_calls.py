"""Replaces the functions of `os` and `fcntl` that take file descriptors, for a program that runs in the simulator."""

import errno
import fcntl
import os
import posix
from collections.abc import Callable
from typing import Any

from sim.programs.child import descriptors
from sim.programs.child.descriptors import READ, WRITE, OpenFile, file_of_fd, os_error, wait_until_ready
from sim.programs.child.endpoints import event_receiver_by_handle, make_pipe_ends, next_handle
from sim.programs.child.files import DiskFile, disk_file_of_fd, os_open, seek
from sim.programs.child.paths import simulated_disk_call
from sim.programs.child.scheduler import GreenThread, scheduler

_PIPE_CAPACITY = 65_536


def read(fd: int, size: int) -> bytes:
    if not descriptors.is_simulated(fd):
        return posix.read(fd, size)
    file: Any = file_of_fd(fd)
    if not isinstance(file, DiskFile):
        wait_until_ready(file, READ, timeout=None if file.blocking else 0.0)
    return bytes(file.read(size))


def write(fd: int, data: Any) -> int:
    data = bytes(data)
    if fd in (1, 2) and not descriptors.is_simulated(fd):
        scheduler.simulator.post("print", data.decode("utf-8", "replace"))
        return len(data)
    file: Any = file_of_fd(fd)
    if isinstance(file, DiskFile):
        return file.write(data)
    remaining = data
    while remaining:
        wait_until_ready(file, WRITE, timeout=None if file.blocking else 0.0)
        part = remaining[: file.send_space]
        file.write(part)
        remaining = remaining[len(part) :]
        if not file.blocking:
            break
    return len(data) - len(remaining)


def close(fd: int) -> None:
    if descriptors.is_simulated(fd):
        descriptors.close(fd)
    elif fd > 2:
        posix.close(fd)


def _close_range(low: int, high: int) -> None:
    for fd in [candidate for candidate in descriptors.all_fds() if low <= candidate < high]:
        descriptors.close(fd)


def truncate(fd: Any, size: int) -> None:
    """Replace both `os.ftruncate` and `os.truncate`, so `fd` may be a path."""
    if isinstance(fd, int):
        disk_file_of_fd(fd).truncate(size)
    else:
        opened = os_open(fd, os.O_WRONLY)
        disk_file_of_fd(opened).truncate(size)
        close(opened)


def _fallocate(fd: int, offset: int, size: int) -> None:
    file = disk_file_of_fd(fd)
    if offset + size > file.size():
        file.truncate(offset + size)


def _readv(fd: int, buffers: Any) -> int:
    views = [memoryview(buffer).cast("B") for buffer in buffers]
    data = read(fd, sum(map(len, views)))
    start = 0
    for view in views:
        part = data[start : start + len(view)]
        view[: len(part)] = part
        start += len(part)
    return start


def _sendfile(target: int, source: int, offset: int | None, size: int, *_: Any, **__: Any) -> int:
    """Replace `os.sendfile`. With an offset, the position of `source` does not change."""
    if offset is None:
        return write(target, read(source, size))
    if descriptors.is_simulated(source):
        return write(target, disk_file_of_fd(source).read_at(offset, size))
    return write(target, posix.pread(source, size, offset))


# Durability.


class _SyncWaiter:
    def __init__(self, thread: GreenThread) -> None:
        self._thread = thread
        self.code: int | None = None

    def on_synced(self, code: int) -> None:
        """Receive the result from the simulator: 0 or an errno."""
        self.code = code
        scheduler.wake(self._thread)


def fsync(file: Any) -> None:
    sync_file(disk_file_of_fd(file))


def sync_file_without_switching(file: DiskFile) -> None:
    """Sync a file without letting any other thread run meanwhile."""
    sync_file(file, wait=scheduler.yield_to_simulator)


def sync_file(file: DiskFile, wait: Callable[[], object] = scheduler.block) -> None:
    """Block the calling thread until the simulated disk has synced the file."""
    token = next_handle()
    waiting = event_receiver_by_handle[token] = _SyncWaiter(
        scheduler.current_thread()
    )  # routes the reply to `on_synced`
    scheduler.simulator.post("sync", file.handle, token)
    while waiting.code is None:
        wait()
    del event_receiver_by_handle[token]
    if waiting.code:
        raise os_error(waiting.code)


# File locks. They are stored in the process, so a crash releases them.


class _FileLock:
    """The `flock` state of one file. `_holders` maps each holder to whether its lock is exclusive."""

    def __init__(self) -> None:
        self._holders: dict[OpenFile, bool] = {}
        self._waiting: list[GreenThread] = []

    def release(self, file: OpenFile) -> None:
        if self._holders.pop(file, None) is not None:
            waiting, self._waiting = self._waiting, []
            for thread in waiting:
                scheduler.wake(thread)

    def acquire(self, file: OpenFile, *, exclusive: bool, wait: bool) -> None:
        """Acquire the lock. Like Linux, this first releases a lock that `file` already holds."""
        self.release(file)
        while self._holders and (exclusive or any(self._holders.values())):
            if not wait:
                raise os_error(errno.EWOULDBLOCK)
            self._waiting.append(scheduler.current_thread())
            scheduler.block()
        self._holders[file] = exclusive
        file.on_close = lambda: self.release(file)


_locks: dict[int, _FileLock] = {}
"""Inode number -> lock."""


def _flock(fd: Any, operation: int) -> None:
    """Replace `fcntl.flock`. Locks belong to open file descriptions, so they can conflict within one process."""
    file = disk_file_of_fd(fd)
    _, inode, _, _ = file.stat()
    lock = _locks.setdefault(inode, _FileLock())
    if operation & fcntl.LOCK_UN:
        lock.release(file)
    else:
        lock.acquire(file, exclusive=bool(operation & fcntl.LOCK_EX), wait=not operation & fcntl.LOCK_NB)


def _lockf(fd: Any, *_: Any) -> None:
    """Replace `fcntl.lockf`. It always succeeds: such locks conflict only between processes.

    A node runs just one process.
    """
    file_of_fd(fd)


def _pipe(flags: int = 0) -> tuple[int, int]:
    reader, writer = make_pipe_ends(_PIPE_CAPACITY)
    reader.blocking = writer.blocking = not flags & os.O_NONBLOCK
    return descriptors.allocate_fd(reader), descriptors.allocate_fd(writer)


def _fcntl(fd: Any, command: int, argument: Any = 0) -> Any:
    file = file_of_fd(fd)
    if command == fcntl.F_SETFL:
        file.blocking = not argument & os.O_NONBLOCK
    if command == fcntl.F_GETFL:
        access = file.flags if isinstance(file, DiskFile) else os.O_RDWR
        return access | (0 if file.blocking else os.O_NONBLOCK)
    return 0 if isinstance(argument, int) else argument


def _set_blocking(fd: int, blocking: bool) -> None:
    file_of_fd(fd).blocking = blocking


def _statvfs(path: Any) -> os.statvfs_result:  # noqa: ARG001
    used, free = simulated_disk_call("space")  # bytes
    block = 4_096
    block_counts = ((used + free) // block, free // block, free // block)  # total, free, available
    inode_counts, flags, name_max = (1 << 20,) * 3, 0, 255
    return os.statvfs_result((block, block, *block_counts, *inode_counts, flags, name_max))


def install() -> None:
    replacements: dict[str, Any] = {
        "open": os_open, "read": read, "write": write, "lseek": seek, "close": close, "closerange": _close_range,
        "ftruncate": truncate, "truncate": truncate, "fsync": fsync, "fdatasync": fsync, "pipe": _pipe, "pipe2": _pipe,
        "dup": lambda fd: descriptors.allocate_fd(file_of_fd(fd)), "isatty": lambda _: False, "sendfile": _sendfile,
        "set_blocking": _set_blocking, "get_blocking": lambda fd: file_of_fd(fd).blocking,
        "set_inheritable": lambda *_: None, "get_inheritable": lambda _: False, "posix_fadvise": lambda *_: None,
        "pread": lambda fd, size, offset: disk_file_of_fd(fd).read_at(offset, size),
        "pwrite": lambda fd, data, offset: disk_file_of_fd(fd).write_at(offset, bytes(data))[1],
        "readv": _readv, "writev": lambda fd, buffers: write(fd, b"".join(buffers)),
        "posix_fallocate": _fallocate, "statvfs": _statvfs, "fstatvfs": _statvfs,
    }  # fmt: skip
    for name, replacement in replacements.items():
        setattr(os, name, replacement)
    fcntl.fcntl = _fcntl
    fcntl.flock, fcntl.lockf = _flock, _lockf
