"""Moving data to and from a pipe within the kernel. See splice(2), tee(2) and vmsplice(2)."""

import os
from _socket import AF_UNIX, MSG_DONTWAIT, SOCK_STREAM
from errno import EAGAIN, EBADF, EINVAL, ESPIPE
from select import POLLERR, POLLHUP, POLLIN, POLLOUT

from sim.programs.abi.structure import LONG
from sim.programs.linux.calls import Blocking, Errno, Int, check_flags, system_call
from sim.programs.linux.descriptors import File, Null, for_reading, for_writing, gather, read_iovec, scatter, total_size
from sim.programs.linux.fs.files import RegularFile
from sim.programs.linux.net.socket_base import Socket, SocketMessage, drop_files
from sim.programs.linux.pipes import PipeEnd, broken_pipe
from sim.programs.linux.tasks import Thread

_SPLICE_F_NONBLOCK, _ALL_FLAGS = 2, 15  # the other three are hints


def _await_pipe(thread: Thread, end: PipeEnd, events: int, flags: int) -> Blocking[None]:
    """Wait until a pipe has data or room, or has lost its other end."""
    while not end.poll(thread) & (events | POLLHUP | POLLERR):
        if flags & _SPLICE_F_NONBLOCK or end.flags & os.O_NONBLOCK:
            raise Errno(EAGAIN)
        yield from end.wait(thread)
    if events == POLLOUT and not end.pipe.readers:
        raise broken_pipe(thread)


def _between_pipes(thread: Thread, source: PipeEnd, target: PipeEnd, size: int, flags: int) -> Blocking[int]:
    """Copy data from one pipe to another without consuming it."""
    if source.pipe is target.pipe:
        raise Errno(EINVAL)
    while True:  # the source may be drained during the wait for the target
        yield from _await_pipe(thread, source, POLLIN, flags)
        yield from _await_pipe(thread, target, POLLOUT, flags)
        if source.pipe.data or not source.pipe.writers:
            return target.write(thread, bytes(source.pipe.data[: min(size, target.pipe.room)]))


def _into_pipe(
    thread: Thread, source: File, offset: int | None, target: PipeEnd, size: int, flags: int
) -> Blocking[int]:
    while True:  # nothing may block between taking the data and writing it
        yield from _await_pipe(thread, target, POLLOUT, flags)
        size_max = min(size, target.pipe.room)
        if isinstance(source, RegularFile) and offset is not None:
            return target.write(thread, source.read_at(offset, size_max))
        if isinstance(source, RegularFile | Null):
            return target.write(thread, source.read(thread, size_max))
        stream = source.as_a(Socket)
        if stream.kind != SOCK_STREAM:
            raise Errno(EINVAL)
        try:
            message = stream.receive(size_max, peek=False)
        except Errno as error:
            if flags & _SPLICE_F_NONBLOCK and stream.family == AF_UNIX:  # TCP looks only at O_NONBLOCK
                raise
            yield from stream.wait_or_fail(thread, error, stream.deadline("SO_RCVTIMEO"))
        else:
            drop_files(message.files)
            return target.write(thread, message.data)


def _out_of_pipe(
    thread: Thread, source: PipeEnd, target: File, offset: int | None, size: int, flags: int
) -> Blocking[int]:
    """Write a pipe's data to a file or socket. Data that the target does not accept stays in the pipe."""
    if target.flags & os.O_APPEND or not isinstance(target, RegularFile | Socket | Null):
        raise Errno(EINVAL)
    while True:
        yield from _await_pipe(thread, source, POLLIN, flags)
        data = bytes(source.pipe.data[:size])
        if not data:
            return 0
        if isinstance(target, RegularFile):
            return (yield from target.write_at(thread, offset, data))
        if isinstance(target, Null):
            return target.write(thread, data)
        try:
            return (yield from target.send_message(thread, SocketMessage(data), MSG_DONTWAIT))
        except Errno as error:
            yield from target.wait_or_fail(thread, error, target.deadline("SO_SNDTIMEO"))


def _read_offset(thread: Thread, file: File, address: int) -> int | None:
    if not address:
        return None
    if isinstance(file, PipeEnd):
        raise Errno(ESPIPE)
    offset = thread.load(LONG, address)
    if offset < 0 or isinstance(file, Socket):
        raise Errno(EINVAL)
    return offset


@system_call
def sys_splice(thread: Thread, in_fd: Int, at: int, out_fd: Int, to: int, size: int, flags: Int) -> Blocking[int]:
    """Move data to or from a pipe. `at` and `to` point to offsets, or are NULL to use the file positions."""
    if not size:
        return 0
    check_flags(flags, _ALL_FLAGS)
    source, target = for_reading(thread, in_fd), for_writing(thread, out_fd)
    source_offset, target_offset = _read_offset(thread, source, at), _read_offset(thread, target, to)
    size %= 1 << 63
    if not isinstance(source, PipeEnd):
        count = yield from _into_pipe(thread, source, source_offset, target.as_a(PipeEnd), size, flags)
        thread.write_if_wanted(at, LONG.pack((source_offset or 0) + count))
        return count
    if isinstance(target, PipeEnd):
        count = yield from _between_pipes(thread, source, target, size, flags)
    else:
        count = yield from _out_of_pipe(thread, source, target, target_offset, size, flags)
    if count > 0:
        source.discard(count)
        thread.write_if_wanted(to, LONG.pack((target_offset or 0) + count))
    return count


@system_call
def sys_tee(thread: Thread, in_fd: Int, out_fd: Int, size: int, flags: Int) -> Blocking[int]:
    check_flags(flags, _ALL_FLAGS)
    if not size:
        return 0
    source, target = for_reading(thread, in_fd).as_a(PipeEnd), for_writing(thread, out_fd).as_a(PipeEnd)
    return (yield from _between_pipes(thread, source, target, size % (1 << 63), flags))


@system_call
def sys_vmsplice(thread: Thread, fd: Int, vector: int, count: Int, flags: Int) -> Blocking[int]:
    """Copy between memory and a pipe. Unlike on Linux, later changes to the memory are not visible in the pipe."""
    check_flags(flags, _ALL_FLAGS)
    end, buffers = thread.file(fd).as_a(PipeEnd, EBADF), read_iovec(thread, vector, count)
    if not total_size(buffers):
        return 0
    yield from _await_pipe(thread, end, POLLOUT if end.writable else POLLIN, flags)
    if end.writable:
        return end.write(thread, gather(thread, buffers)[: end.pipe.room])
    return scatter(thread, buffers, end.read(thread, total_size(buffers)))
