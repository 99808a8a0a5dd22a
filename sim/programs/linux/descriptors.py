"""Open files of every kind, and the calls that work on any descriptor: read, write, dup and close."""

import os
import stat
from collections.abc import Callable, Sequence
from errno import EAGAIN, EBADF, EINTR, EINVAL, ENOSPC, ENOTTY, ESPIPE
from resource import RLIMIT_NOFILE
from select import POLLIN, POLLOUT
from typing import TYPE_CHECKING, Final, Protocol, TypeVar
from weakref import WeakKeyDictionary

from sim.programs.abi.descriptors import Iovec
from sim.programs.linux.calls import ERESTARTSYS, Blocking, Errno, Int, Unsupported, check_flags, system_call
from sim.programs.linux.fs.vfs import Attributes, VNode
from sim.programs.linux.tasks import Thread, WaitQueue

if TYPE_CHECKING:
    from sim.programs.linux.kernel import LinuxKernel
    from sim.programs.linux.sigio import Owner

F = TypeVar("F", bound="File")
Buffers = Sequence[tuple[int, int]]
"""The (address, size) pairs of an iovec."""

ALL_EVENTS: Final = -1
TRANSFER_MAX: Final = 256 << 20
"""The maximum size of one transfer. Linux allows almost 2 GiB, but here all data passes through the simulator."""
PIECE_BYTES: Final = 1 << 20
"""The size of the chunks in which the remainder of a long write is retried."""
IOV_MAX: Final = 1024
_CLOSE_RANGE_UNSHARE, _CLOSE_RANGE_CLOEXEC = 2, 4
WRITE_LISTENERS: WeakKeyDictionary[object, Callable[[Thread, bytes], None]] = WeakKeyDictionary()
"""World -> a function of the debugger that sees what each thread is about to write or send."""


class Watcher(Protocol):
    """An entry of an epoll instance, or the owner of a file with O_ASYNC."""

    def trigger(self, events: int) -> None:
        """These poll events may have occurred."""

    def remove(self) -> None:
        """The file is closed."""


class File:
    """An open file description. `read` and `write` never block: they raise EAGAIN, and their callers wait."""

    mode = 0o600
    """The mode of the inode of an anonymous file."""
    path = "anon_inode"
    position = 0
    can_poll = True
    sends_sigio = False
    """Whether O_ASYNC has an effect."""
    owner: "Owner | None" = None
    write_hint = 0

    def __init__(self, kernel: "LinuxKernel", node: VNode | None = None, flags: int = os.O_RDWR) -> None:
        self.kernel = kernel
        self.flags = flags
        self.node = node or VNode(kernel.next_serial(), Attributes(self.mode))
        self.references = 0
        self.waiters: WaitQueue = {}
        self.watches: dict[Watcher, None] = {}

    @property
    def readable(self) -> bool:
        return self.flags & os.O_ACCMODE in (os.O_RDONLY, os.O_RDWR)

    @property
    def writable(self) -> bool:
        return self.flags & os.O_ACCMODE in (os.O_WRONLY, os.O_RDWR)

    def as_a(self, kind: type[F], code: int = EINVAL) -> F:
        if not isinstance(self, kind):
            raise Errno(code)
        return self

    def put(self) -> None:
        """Drop a reference. Dropping the last reference closes the file.

        Only then are its epoll entries, flock locks and OFD locks removed. Linux: fs/file_table.c:__fput.
        """
        self.references -= 1
        if not self.references and not self.kernel.halted:
            for watch in list(self.watches):
                watch.remove()
            self.node.locks.release(self)
            self.release()

    def put_after_call(self) -> None:
        """Like `put`, but the file is closed only when the current call has ended or blocks."""
        if self.references > 1:
            self.references -= 1
        else:
            self.kernel.clock.call_at(self.kernel.clock.now, self.put)
            self.kernel.yield_processor = True

    def release(self) -> None:
        """Free what the file holds."""

    def notify(self, events: int = ALL_EVENTS) -> None:
        """Tell the file's waiters and watchers that these poll events may have occurred."""
        for watch in self.watches:
            watch.trigger(events)
        for thread in self.waiters:
            thread.wake()

    def poll(self, thread: Thread) -> int:
        return POLLIN | POLLOUT

    def read(self, thread: Thread, size: int) -> bytes:
        raise Errno(EINVAL)

    def write(self, thread: Thread, data: bytes) -> int:
        raise Errno(EINVAL)

    def seek(self, offset: int, whence: int) -> int:
        raise Errno(ESPIPE)

    def unread_bytes(self) -> int:
        raise Errno(ENOTTY)

    def control(self, thread: Thread, request: int, argument: int) -> int:
        """Answer an ioctl request that only a device knows."""
        raise Errno(ENOTTY)

    def pipe_size(self, wanted: int | None) -> int:
        """Return a pipe's capacity, after changing it unless `wanted` is None."""
        raise Errno(EBADF)

    def check_buffers(self, buffers: Buffers) -> None:
        """Refuse buffers that O_DIRECT cannot use."""

    def write_from(self, thread: Thread, buffers: Buffers) -> Blocking[int]:
        if self.flags & os.O_DIRECT:
            self.check_buffers(buffers)
        return self.write_all(thread, gather(thread, buffers))

    def read_into(self, thread: Thread, buffers: Buffers) -> Blocking[int]:
        if self.flags & os.O_DIRECT:
            self.check_buffers(buffers)
        size = total_size(buffers)
        while True:
            try:
                return scatter(thread, buffers, self.read(thread, size))
            except Errno as error:
                if error.code != EAGAIN or self.flags & os.O_NONBLOCK:
                    raise
            yield from self.wait(thread)

    def write_all(self, thread: Thread, data: bytes) -> Blocking[int]:
        """Write all data, or as much as fits if the file is non-blocking.

        If an error or a signal follows a partial write, return the number of bytes written; see write(2).
        """
        done = 0
        while True:
            try:
                done += self.write(thread, data[done : done + PIECE_BYTES] if done else data)
            except Errno as error:
                if error.code != EAGAIN or self.flags & os.O_NONBLOCK:
                    return done or -error.code
                if done and thread.has_signal():
                    return done
                yield from self.wait(thread)
            else:
                if done == len(data) or self.flags & os.O_NONBLOCK:
                    return done

    def wait(self, thread: Thread, deadline: int | None = None, on_signal: int = ERESTARTSYS) -> Blocking[bool]:
        """Block until the file's state changes. The file stays open during the call, even if another thread closes it.

        A call that is never restarted after a signal handler also fails with EINTR when its process is stopped and
        continued; see signal(7).
        """
        self.references += 1
        try:
            return (
                yield from thread.block(
                    self.waiters, deadline=deadline, on_signal=on_signal, stop_interrupts=on_signal == EINTR
                )
            )
        finally:
            self.put_after_call()


class Null(File):
    """/dev/null."""

    can_poll = False

    def read(self, thread: Thread, size: int) -> bytes:
        return b""

    def write(self, thread: Thread, data: bytes) -> int:
        return len(data)

    def seek(self, offset: int, whence: int) -> int:
        return 0


class Zero(Null):
    """/dev/zero."""

    def read(self, thread: Thread, size: int) -> bytes:
        return bytes(size)


class Full(Zero):
    """/dev/full."""

    def write(self, thread: Thread, data: bytes) -> int:
        raise Errno(ENOSPC)


class Random(Null):
    """/dev/random and /dev/urandom."""

    def read(self, thread: Thread, size: int) -> bytes:
        return self.kernel.random_bytes(size)


class Console(File):
    """Standard output and standard error. It looks like a pipe that never fills."""

    mode = stat.S_IFIFO | 0o600
    path = "pipe:[1]"

    def __init__(self, kernel: "LinuxKernel") -> None:
        super().__init__(kernel, flags=os.O_WRONLY)
        self.node.opener = lambda _: Console(kernel)

    def poll(self, thread: Thread) -> int:
        return POLLOUT

    def write(self, thread: Thread, data: bytes) -> int:
        self.kernel.observer.on_output(data)
        return len(data)

    def pipe_size(self, wanted: int | None) -> int:
        return max(wanted or 0, 1 << 16)


# Reading and writing.


def one_buffer(address: int, size: int) -> Buffers:
    if size < 0:
        raise Errno(EINVAL)
    return ((address, min(size, TRANSFER_MAX)),)


def read_iovec(thread: Thread, address: int, count: int) -> Buffers:
    if not 0 <= count <= IOV_MAX:
        raise Errno(EINVAL)
    buffers = []
    room = TRANSFER_MAX
    for start, size in Iovec.layout.iter_unpack(thread.real.memory.read(address, Iovec.size * count)):
        if size < 0:
            raise Errno(EINVAL)
        buffers.append((start, min(size, room)))
        room -= buffers[-1][1]
    return buffers


def total_size(buffers: Buffers) -> int:
    return buffers[0][1] if len(buffers) == 1 else sum(size for _, size in buffers)


def gather(thread: Thread, buffers: Buffers) -> bytes:
    data = b"".join([thread.read(address, size) for address, size in buffers])
    if WRITE_LISTENERS and (listener := WRITE_LISTENERS.get(thread.kernel.machine.world)):
        listener(thread, data)
    return data


def scatter(thread: Thread, buffers: Buffers, data: bytes) -> int:
    done = 0
    for address, size in buffers:
        done += thread.write(address, data[done : done + size])
    return done


def for_reading(thread: Thread, fd: int) -> File:
    file = thread.file(fd)
    if not file.readable:
        raise Errno(EBADF)
    return file


def for_writing(thread: Thread, fd: int) -> File:
    file = thread.file(fd)
    if not file.writable:
        raise Errno(EBADF)
    return file


@system_call
def sys_read(thread: Thread, fd: Int, address: int, size: int) -> Blocking[int]:
    return for_reading(thread, fd).read_into(thread, one_buffer(address, size))


@system_call
def sys_readv(thread: Thread, fd: Int, address: int, count: Int) -> Blocking[int]:
    return for_reading(thread, fd).read_into(thread, read_iovec(thread, address, count))


@system_call
def sys_write(thread: Thread, fd: Int, address: int, size: int) -> Blocking[int]:
    return for_writing(thread, fd).write_from(thread, one_buffer(address, size))


@system_call
def sys_writev(thread: Thread, fd: Int, address: int, count: Int) -> Blocking[int]:
    return for_writing(thread, fd).write_from(thread, read_iovec(thread, address, count))


@system_call
def sys_lseek(thread: Thread, fd: Int, offset: int, whence: Int) -> int:
    file = thread.file(fd)
    if not 0 <= whence <= os.SEEK_HOLE:
        raise Errno(EINVAL)
    return file.seek(offset, whence)


# The table of descriptors.


@system_call
def sys_close(thread: Thread, fd: Int) -> int:
    thread.process.close(fd)
    return 0


@system_call
def sys_close_range(thread: Thread, first: Int, last: Int, flags: Int) -> int:
    process = thread.process
    check_flags(flags, _CLOSE_RANGE_UNSHARE | _CLOSE_RANGE_CLOEXEC)
    if first % (1 << 32) > last % (1 << 32):
        raise Errno(EINVAL)
    if flags & _CLOSE_RANGE_UNSHARE and len(process.threads) > 1:
        raise Unsupported("CLOSE_RANGE_UNSHARE in a process with threads")
    for fd in sorted(fd for fd in process.files if first % (1 << 32) <= fd <= last % (1 << 32)):
        if flags & _CLOSE_RANGE_CLOEXEC:
            process.close_on_exec.add(fd)
        else:
            process.close(fd)
    return 0


@system_call
def sys_dup(thread: Thread, fd: Int) -> int:
    return thread.process.install(thread.file(fd, path_suffices=True))


@system_call
def sys_dup2(thread: Thread, old: Int, new: Int) -> int:
    """Duplicate a descriptor.
    Equal descriptors are accepted if they are valid, whereas dup3 rejects them; see dup(2).
    """
    thread.file(old, path_suffices=True)
    return new if old == new else sys_dup3(thread, old, new, 0)


@system_call
def sys_dup3(thread: Thread, old: Int, new: Int, flags: Int) -> int:
    process = thread.process
    if old == new or flags & ~os.O_CLOEXEC:
        raise Errno(EINVAL)
    file = thread.file(old, path_suffices=True)
    if not 0 <= new < process.limits[RLIMIT_NOFILE][0]:
        raise Errno(EBADF)
    if new in process.files:
        process.close(new)
    return process.install(file, flags, new)


def set_close_on_exec(thread: Thread, fd: int, on: bool) -> int:
    if on:
        thread.process.close_on_exec.add(fd)
    else:
        thread.process.close_on_exec.discard(fd)
    return 0
