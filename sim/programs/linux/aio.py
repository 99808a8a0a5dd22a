"""Linux's native asynchronous I/O, which InnoDB uses. See io_setup(2).

A request is executed before io_submit returns, as on Linux for a file without O_DIRECT. With O_DIRECT the request would
queue at the device, so its completion is reported only after the syncs that are in progress.
"""

import os
from collections import deque
from contextlib import suppress
from dataclasses import dataclass, field
from errno import EAGAIN, EBADF, EINVAL
from mmap import MAP_ANONYMOUS, MAP_PRIVATE, PROT_READ

from sim.programs.abi.aio import Iocb, IoEvent
from sim.programs.abi.structure import LONG, ULONG
from sim.programs.linux.calls import HANDLERS, Blocking, Errno, Int, Unsupported, system_call
from sim.programs.linux.clocks import deadline_after, read_time
from sim.programs.linux.pipes import EventFd
from sim.programs.linux.tasks import Thread, WaitQueue, wake_all
from sim.programs.linux.x86_64.abi import CALL_NUMBERS, PAGE

REQUESTS_MAX = 65_536
_PREAD, _PWRITE, _FSYNC, _FDSYNC, _POLL, _PREADV, _PWRITEV = 0, 1, 2, 3, 5, 7, 8
_IOCB_FLAG_RESFD = 1
_CALLS = {
    _PREAD: "pread64",
    _PWRITE: "pwrite64",
    _FSYNC: "fsync",
    _FDSYNC: "fdatasync",
    _PREADV: "preadv",
    _PWRITEV: "pwritev",
}


@dataclass(eq=False)
class Context:
    """The results that have not been collected, and the threads that wait for them."""

    capacity: int
    events: deque[IoEvent] = field(default_factory=deque)
    waiters: WaitQueue = field(default_factory=dict)


def _context(thread: Thread, context_id: int) -> Context:
    if context_id not in thread.process.space.aio_contexts:
        raise Errno(EINVAL)
    return thread.process.space.aio_contexts[context_id]


@system_call
def sys_io_setup(thread: Thread, count: Int, address: int) -> int:
    """Create a context. As on Linux, its id is the address of a ring buffer of results.

    The simulated ring is empty and lacks the magic number, so libaio makes system calls instead of reading the ring.
    """
    if not count or thread.load(LONG, address):
        raise Errno(EINVAL)
    if not 0 < count <= REQUESTS_MAX:
        raise Errno(EAGAIN)
    ring = thread.real.call("mmap", 0, PAGE, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)
    thread.process.space.aio_contexts[ring] = Context(2 * count)
    thread.write(address, LONG.pack(ring))
    return 0


@system_call
def sys_io_destroy(thread: Thread, context_id: int) -> int:
    wake_all(_context(thread, context_id).waiters)
    del thread.process.space.aio_contexts[context_id]
    return thread.real.call("munmap", context_id, PAGE)


@system_call
def sys_io_submit(thread: Thread, context_id: int, count: int, pointers: int) -> Blocking[int]:
    """Submit requests, and return how many were accepted.

    An error is reported only if it happens on the first request; see io_submit(2).
    """
    context = _context(thread, context_id)
    if count < 0:
        raise Errno(EINVAL)
    for index in range(count):
        try:
            yield from _submit(thread, context, thread.load(LONG, pointers + index * LONG.size))
        except Errno as error:
            if not index or isinstance(error, Unsupported):
                raise
            return index
    return count


def _submit(thread: Thread, context: Context, address: int) -> Blocking[None]:
    request = thread.load(Iocb, address)
    counter = thread.file(request.aio_resfd).as_a(EventFd) if request.aio_flags & _IOCB_FLAG_RESFD else None
    is_direct = thread.file(request.aio_fildes).flags & os.O_DIRECT
    if len(context.events) >= context.capacity:
        raise Errno(EAGAIN)
    try:
        result = yield from _carry_out(thread, request)
    except Errno as error:
        if error.code in (EBADF, EINVAL) or isinstance(error, Unsupported):
            raise
        result = -error.code

    def complete() -> None:
        context.events.append(IoEvent(request.aio_data, address, result))
        wake_all(context.waiters)
        if counter is not None:
            with suppress(Errno):  # the counter is full
                counter.write(thread, ULONG.pack(1))
        thread.kernel.observer.on_runnable()

    if is_direct:
        thread.kernel.machine.node.when_synced(complete)
    else:
        complete()


def _carry_out(thread: Thread, request: Iocb) -> Blocking[int]:
    if request.aio_lio_opcode == _POLL or request.aio_rw_flags:
        raise Unsupported("io_submit with IOCB_CMD_POLL or aio_rw_flags")
    if request.aio_lio_opcode not in _CALLS or request.aio_reserved2:
        raise Errno(EINVAL)
    arguments = [request.aio_fildes]
    if request.aio_lio_opcode not in (_FSYNC, _FDSYNC):
        arguments += [request.aio_buf, request.aio_nbytes, request.aio_offset]
    result = HANDLERS[CALL_NUMBERS[_CALLS[request.aio_lio_opcode]]].function(thread, *arguments)
    return result if isinstance(result, int) else (yield from result)


@system_call
def sys_io_getevents(
    thread: Thread, context_id: int, least: int, most: int, address: int, timeout: int
) -> Blocking[int]:
    events = _context(thread, context_id).events
    if not 0 <= least <= most:
        raise Errno(EINVAL)
    deadline = deadline_after(thread, read_time(thread, timeout)) if timeout else None
    while len(events) < least and (yield from thread.block(_context(thread, context_id).waiters, deadline=deadline)):
        pass
    taken = [events.popleft() for _ in range(min(most, len(events)))]
    thread.write(address, b"".join(event.pack() for event in taken))
    return len(taken)


@system_call
def sys_io_cancel(_: Thread) -> int:
    """Always fail, because every request has already been executed when io_submit returns."""
    return -EINVAL
