"""Pipes, FIFOs and eventfds. See pipe(7) and eventfd(2)."""

import os
import stat
from errno import EAGAIN, EBUSY, EINVAL, ENXIO, EPERM, EPIPE
from functools import partial
from select import PIPE_BUF, POLLERR, POLLHUP, POLLIN, POLLOUT
from signal import SIGPIPE
from typing import TYPE_CHECKING

from sim.programs.abi.structure import INT
from sim.programs.linux import signals
from sim.programs.linux.calls import Blocking, Errno, Int, Unsupported, check_flags, system_call
from sim.programs.linux.descriptors import ALL_EVENTS, File
from sim.programs.linux.fs.vfs import Attributes, VNode
from sim.programs.linux.tasks import Thread

if TYPE_CHECKING:
    from sim.programs.linux.kernel import LinuxKernel

# The default of /proc/sys/fs/pipe-max-size.
_CAPACITY_MAX = 1 << 20
_COUNT_MAX = (1 << 64) - 2


def broken_pipe(thread: Thread) -> Errno:
    """Send SIGPIPE to the writing thread, and return the error EPIPE for the caller to raise."""
    signals.send(thread.process, signals.from_process(thread.process, SIGPIPE), thread)
    return Errno(EPIPE)


class Pipe:
    """The buffer between the ends of a pipe."""

    def __init__(self) -> None:
        self.data = bytearray()
        self.capacity = 1 << 16
        self.readers: list[PipeEnd] = []
        self.writers: list[PipeEnd] = []
        self.opened_to_read = self.opened_to_write = 0

    @property
    def room(self) -> int:
        return self.capacity - len(self.data)

    def notify(self, ends: "list[PipeEnd]", events: int = ALL_EVENTS) -> None:
        for end in ends:
            end.notify(events)


class PipeEnd(File):
    """An open pipe or FIFO."""

    sends_sigio = True

    def __init__(self, kernel: "LinuxKernel", node: VNode, flags: int, pipe: Pipe) -> None:
        super().__init__(kernel, node, flags)
        self.pipe = pipe
        self.path = f"pipe:[{node.number}]"
        # A FIFO reports POLLHUP only after it has had a writer. Linux: fs/pipe.c:pipe_poll.
        self._writers_before = -1 if pipe.writers else pipe.opened_to_write
        if self.readable:
            pipe.readers.append(self)
            pipe.opened_to_read += 1
        if self.writable:
            pipe.writers.append(self)
            pipe.opened_to_write += 1
        pipe.notify(pipe.readers + pipe.writers, 0)

    def poll(self, thread: Thread) -> int:
        pipe = self.pipe
        events = 0
        if self.readable:
            hung_up = not pipe.writers and pipe.opened_to_write != self._writers_before
            events |= (POLLIN if pipe.data else 0) | (POLLHUP if hung_up else 0)
        if self.writable:
            events |= (POLLOUT if pipe.room >= PIPE_BUF else 0) | (0 if pipe.readers else POLLERR)
        return events

    def read(self, thread: Thread, size: int) -> bytes:
        pipe = self.pipe
        if size and not pipe.data and pipe.writers:
            raise Errno(EAGAIN)
        data = bytes(pipe.data[:size])
        self.discard(size)
        return data

    def discard(self, size: int) -> None:
        pipe = self.pipe
        was_full = pipe.room < PIPE_BUF
        del pipe.data[:size]
        # Writers are woken only if the pipe was full, which edge-triggered epoll can observe. Linux:
        # fs/pipe.c:pipe_read.
        if was_full:
            pipe.notify(pipe.writers, POLLOUT)

    def write(self, thread: Thread, data: bytes) -> int:
        pipe = self.pipe
        if not data:
            return 0
        if not pipe.readers:
            raise broken_pipe(thread)
        room = pipe.room
        if room < min(len(data), PIPE_BUF):  # a write of at most PIPE_BUF bytes is atomic
            raise Errno(EAGAIN)
        pipe.data += data[:room]
        pipe.notify(pipe.readers, POLLIN)
        return min(room, len(data))

    def unread_bytes(self) -> int:
        return len(self.pipe.data)

    def pipe_size(self, wanted: int | None) -> int:
        """Implement F_GETPIPE_SZ and F_SETPIPE_SZ. Sizes round up to a power of two. Linux: fs/pipe.c:pipe_set_size."""
        if wanted is not None:
            capacity = max(PIPE_BUF, 1 << (wanted - 1).bit_length())
            if not len(self.pipe.data) <= capacity <= _CAPACITY_MAX:
                raise Errno(EPERM if capacity > _CAPACITY_MAX else EBUSY)
            self.pipe.capacity = capacity
            self.pipe.notify(self.pipe.writers, POLLOUT)
        return self.pipe.capacity

    def release(self) -> None:
        pipe = self.pipe
        for ends in (pipe.readers, pipe.writers):
            if self in ends:
                ends.remove(self)
        if not (pipe.readers and pipe.writers):
            pipe.notify(pipe.readers + pipe.writers)
        if not (pipe.readers or pipe.writers):
            self.kernel.fifos.pop(self.node, None)


@system_call
def sys_pipe2(thread: Thread, address: int, flags: Int) -> int:
    if flags & os.O_DIRECT:
        raise Unsupported("pipe2(O_DIRECT)")
    check_flags(flags, os.O_CLOEXEC | os.O_NONBLOCK)
    kernel = thread.kernel
    pipe = Pipe()
    node = VNode(kernel.next_serial(), Attributes(stat.S_IFIFO | 0o600))
    node.opener = opener = partial(PipeEnd, kernel, node, pipe=pipe)
    return install_pair(thread, address, opener(os.O_RDONLY), opener(os.O_WRONLY), flags)


@system_call
def sys_pipe(thread: Thread, address: int) -> int:
    return sys_pipe2(thread, address, 0)


def install_pair(thread: Thread, address: int, first: File, second: File, flags: int) -> int:
    """Install both files or neither. EMFILE and EFAULT are detected before the first file is installed."""
    process = thread.process
    process.free_descriptor(process.free_descriptor() + 1)
    thread.write(address, INT.pack_array((0, 0)))
    thread.write(address, INT.pack_array((process.install(first, flags), process.install(second, flags))))
    return 0


def open_fifo(thread: Thread, node: VNode, flags: int) -> Blocking[File]:
    """Open a FIFO, and wait until its other end is opened. See fifo(7).

    The wait ends even if the other end has already been closed again. Linux: fs/pipe.c:wait_for_partner.
    """
    pipe = thread.kernel.fifos.setdefault(node, Pipe())
    mode = flags & os.O_ACCMODE
    if mode == os.O_ACCMODE:
        raise Errno(EINVAL)
    if mode == os.O_WRONLY and flags & os.O_NONBLOCK and not pipe.readers:
        raise Errno(ENXIO)
    end = PipeEnd(thread.kernel, node, flags, pipe)
    if not (flags & os.O_NONBLOCK or (pipe.readers and pipe.writers)):

        def peers_opened() -> int:
            return pipe.opened_to_write if end.readable else pipe.opened_to_read

        opened = peers_opened()
        end.references += 1
        try:
            while peers_opened() == opened:
                yield from end.wait(thread)
        except BaseException:
            end.put()
            raise
        end.references -= 1
    return end


class EventFd(File):
    """A counter that wakes its readers."""

    path = "anon_inode:[eventfd]"

    def __init__(self, kernel: "LinuxKernel", count: int, *, is_semaphore: bool) -> None:
        super().__init__(kernel)
        self._count = count
        self._is_semaphore = is_semaphore

    def poll(self, thread: Thread) -> int:
        return (POLLIN if self._count else 0) | (POLLOUT if self._count < _COUNT_MAX else 0)

    def read(self, thread: Thread, size: int) -> bytes:
        if size < 8 or not self._count:
            raise Errno(EINVAL if size < 8 else EAGAIN)
        taken = 1 if self._is_semaphore else self._count
        self._count -= taken
        self.notify(POLLOUT)
        return taken.to_bytes(8, "little")

    def write(self, thread: Thread, data: bytes) -> int:
        added = int.from_bytes(data, "little")
        if len(data) != 8 or added > _COUNT_MAX:
            raise Errno(EINVAL)
        if self._count + added > _COUNT_MAX:
            raise Errno(EAGAIN)
        self._count += added
        self.notify(POLLIN)
        return 8


@system_call
def sys_eventfd2(thread: Thread, count: Int, flags: Int) -> int:
    check_flags(flags, os.O_CLOEXEC | os.O_NONBLOCK | os.EFD_SEMAPHORE)
    file = EventFd(thread.kernel, count % (1 << 32), is_semaphore=bool(flags & os.EFD_SEMAPHORE))
    return thread.process.install(file, flags)


@system_call
def sys_eventfd(thread: Thread, count: Int) -> int:
    return sys_eventfd2(thread, count, 0)
