"""Waiting for several descriptors: select, poll and epoll."""

import os
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from errno import EBADF, EEXIST, EINTR, EINVAL, ELOOP, ENOENT, EPERM
from resource import RLIMIT_NOFILE
from select import (
    EPOLLET,
    EPOLLONESHOT,
    POLLERR,
    POLLHUP,
    POLLIN,
    POLLNVAL,
    POLLOUT,
    POLLPRI,
    POLLRDNORM,
    POLLWRNORM,
)
from typing import TYPE_CHECKING

from sim.programs.abi.descriptors import EpollEvent, Pollfd
from sim.programs.abi.structure import LONG
from sim.programs.abi.time import Timespec, Timeval
from sim.programs.linux.calls import Blocking, Errno, Int, check_flags, system_call
from sim.programs.linux.clocks import deadline_after, to_ns
from sim.programs.linux.descriptors import File
from sim.programs.linux.signals import mask_during_call
from sim.programs.linux.tasks import Thread
from sim.world.units import MS

if TYPE_CHECKING:
    from sim.programs.linux.kernel import LinuxKernel

EPOLLEXCLUSIVE = 1 << 28  # a Python that was built for an old C library lacks it
_ADD, _DELETE, _MODIFY = 1, 2, 3
# The longest chain of epoll instances that watch each other; see ELOOP in epoll_ctl(2).
_NESTING_MAX = 5
# Linux: POLLIN_SET, POLLOUT_SET and POLLEX_SET in fs/select.c.
_SELECT_SETS = (POLLIN | POLLHUP | POLLERR, POLLOUT | POLLERR, POLLPRI)  # what makes a descriptor of each set ready


def _with_synonyms(events: int) -> int:
    return events | (POLLRDNORM if events & POLLIN else 0) | (POLLWRNORM if events & POLLOUT else 0)


def _after_ms(thread: Thread, ms: int) -> int | None:
    return None if ms < 0 else deadline_after(thread, ms * MS)


def _poll(thread: Thread, wanted: Sequence[tuple[int, int]], deadline: int | None) -> Blocking[list[int]]:
    """Wait until one of the (fd, events) pairs is ready, and return the ready events of each pair.

    A negative descriptor is ignored, and a closed one reports POLLNVAL. Linux: fs/select.c:do_pollfd.
    """
    files = thread.process.files
    while True:
        found, queues = [], []
        for fd, events in wanted:
            file = files.get(fd)
            if file is None or file.flags & os.O_PATH:
                found.append(0 if fd < 0 else POLLNVAL)
            else:
                found.append(_with_synonyms(file.poll(thread)) & events)
                queues.append(file.waiters)
        if any(found):
            return found
        if not (yield from thread.block(*queues, deadline=deadline)):
            if (thread.pending or thread.process.pending) and thread.has_signal():  # even with a timeout of 0
                raise Errno(EINTR)
            return found


def _timed(
    thread: Thread, address: int, kind: type[Timespec | Timeval], wait: Callable[[int | None], Blocking[int]]
) -> Blocking[int]:
    """Wait with the timeout at `address`, and write back the remaining time.

    The raw system calls all do this, although glibc hides it for ppoll and pselect. Linux:
    fs/select.c:poll_select_finish.
    """
    if not address:
        return (yield from wait(None))
    ns = to_ns(kind.unpack(thread.real.memory.read(address, kind.size)))
    deadline = deadline_after(thread, ns)
    try:
        return (yield from wait(deadline))
    finally:
        if ns and not thread.ended:
            thread.store(address, kind.from_ns(min(max(deadline - thread.kernel.clock.now, 0), ns)))


def _poll_array(thread: Thread, address: int, count: int, deadline: int | None) -> Blocking[int]:
    if not 0 <= count <= thread.process.limits[RLIMIT_NOFILE][0]:
        raise Errno(EINVAL)
    array = list(Pollfd.layout.iter_unpack(thread.real.memory.read(address, Pollfd.size * count)))
    # POLLERR and POLLHUP are always reported, whether or not they were requested; see poll(2).
    found = yield from _poll(thread, [(fd, events | POLLERR | POLLHUP) for fd, events, _ in array], deadline)
    answers = (Pollfd.layout.pack(fd, events, got) for (fd, events, _), got in zip(array, found, strict=True))
    thread.write(address, b"".join(answers))
    return len(found) - found.count(0)


@system_call
def sys_poll(thread: Thread, address: int, count: Int, ms: Int) -> Blocking[int]:
    return _poll_array(thread, address, count, _after_ms(thread, ms))


@system_call
def sys_ppoll(thread: Thread, address: int, count: Int, timeout: int, mask: int, size: int) -> Blocking[int]:
    mask_during_call(thread, mask, size)
    return _timed(thread, timeout, Timespec, lambda deadline: _poll_array(thread, address, count, deadline))


def _select(thread: Thread, count: int, addresses: Sequence[int], deadline: int | None) -> Blocking[int]:
    if count < 0:
        raise Errno(EINVAL)
    count = min(count, max((63, *thread.process.files)) // 64 * 64 + 64)  # Linux stops at the end of its table too
    size = -(-count // 64) * 8
    wanted = []
    for address, events in zip(addresses, _SELECT_SETS, strict=True):
        bits = int.from_bytes(thread.real.memory.read(address, size), "little") if address else 0
        wanted += [(fd, events) for fd in range(min(count, bits.bit_length())) if bits >> fd & 1]
    found = yield from _poll(thread, wanted, deadline)
    if POLLNVAL in found:
        raise Errno(EBADF)
    for address, events in zip(addresses, _SELECT_SETS, strict=True):
        bits = sum(1 << fd for (fd, asked), got in zip(wanted, found, strict=True) if got and asked == events)
        thread.write(address, bits.to_bytes(size, "little") if address else b"")
    return len(found) - found.count(0)


@system_call
def sys_select(thread: Thread, count: Int, reads: int, writes: int, errors: int, timeout: int) -> Blocking[int]:
    return _timed(thread, timeout, Timeval, lambda deadline: _select(thread, count, (reads, writes, errors), deadline))


@system_call
def sys_pselect6(
    thread: Thread, count: Int, reads: int, writes: int, errors: int, timeout: int, mask: int
) -> Blocking[int]:
    if mask:
        mask_during_call(thread, *LONG.unpack_array(thread.real.memory.read(mask, 2 * LONG.size)))  # pointer and size
    return _timed(thread, timeout, Timespec, lambda deadline: _select(thread, count, (reads, writes, errors), deadline))


# epoll.


@dataclass(eq=False, slots=True)
class Watch:
    """An entry of an interest list.

    It lasts until the open file description is closed, so a duplicate can keep it alive after its descriptor is closed;
    see epoll(7).
    """

    epoll: "Epoll"
    file: File
    fd: int
    events: int = 0
    data: int = 0

    def trigger(self, events: int) -> None:
        if self.events & _with_synonyms(events):
            self.epoll.ready[self] = None
            self.epoll.notify(POLLIN)

    def ready_events(self, thread: Thread) -> int:
        return _with_synonyms(self.file.poll(thread)) & self.events

    def remove(self) -> None:
        del self.epoll.interest[self.file, self.fd], self.file.watches[self]
        self.epoll.ready.pop(self, None)


class Epoll(File):
    """See epoll(7). `ready` holds the entries that may be ready, in the order in which they are reported."""

    path = "anon_inode:[eventpoll]"

    def __init__(self, kernel: "LinuxKernel") -> None:
        super().__init__(kernel)
        self.interest: dict[tuple[File, int], Watch] = {}
        self.ready: dict[Watch, None] = {}

    def poll(self, thread: Thread) -> int:
        return POLLIN if any(watch.ready_events(thread) for watch in self.ready) else 0

    def collect(self, thread: Thread, count_max: int) -> list[bytes]:
        """Return up to `count_max` events. Linux: fs/eventpoll.c:ep_send_events.

        Each entry is polled again, because its event may be stale. A level-triggered entry then moves to the end of the
        ready list, so that successive calls serve all ready files in turn.
        """
        found: list[bytes] = []
        for watch in list(self.ready):
            if len(found) == count_max:
                break
            del self.ready[watch]
            if events := watch.ready_events(thread):
                found.append(EpollEvent.layout.pack(events, watch.data))
                if watch.events & EPOLLONESHOT:
                    watch.events = 0
                elif not watch.events & EPOLLET:
                    self.ready[watch] = None
        return found

    def levels(self, *, upwards: bool) -> "list[set[Epoll]]":
        """Return the nested epoll instances by level, starting with this instance.

        Each level holds the instances that the previous level watches or, with `upwards`, that watch the previous
        level.
        """
        levels = [{self}]
        while levels[-1]:
            above = (watch.epoll for epoll in levels[-1] for watch in epoll.watches if isinstance(watch, Watch))
            below = (file for epoll in levels[-1] for file, _ in epoll.interest if isinstance(file, Epoll))
            levels.append(set(above if upwards else below))
        return levels[:-1]

    def release(self) -> None:
        for watch in list(self.interest.values()):
            watch.remove()


@system_call
def sys_epoll_create(thread: Thread, size: Int) -> int:
    return sys_epoll_create1(thread, 0) if size > 0 else -EINVAL


@system_call
def sys_epoll_create1(thread: Thread, flags: Int) -> int:
    check_flags(flags, os.O_CLOEXEC)
    return thread.process.install(Epoll(thread.kernel), flags)


@system_call
def sys_epoll_ctl(thread: Thread, epoll_fd: Int, operation: Int, fd: Int, address: int) -> int:
    event = EpollEvent(0, 0) if operation == _DELETE else thread.load(EpollEvent, address)
    container, file = thread.file(epoll_fd), thread.file(fd)
    # Regular files and directories cannot be watched. Linux: fs/eventpoll.c:do_epoll_ctl.
    if not file.can_poll:
        raise Errno(EPERM)
    epoll = container.as_a(Epoll)
    if (
        file is epoll
        or operation not in (_ADD, _DELETE, _MODIFY)
        or (event.events & EPOLLEXCLUSIVE and operation != _ADD)
    ):
        raise Errno(EINVAL)
    watch = epoll.interest.get((file, fd))
    if (watch is None) != (operation == _ADD):
        raise Errno(ENOENT if watch is None else EEXIST)
    if watch is None:
        below = file.levels(upwards=False) if isinstance(file, Epoll) else []
        if below and (any(epoll in one for one in below) or len(below + epoll.levels(upwards=True)) > _NESTING_MAX):
            raise Errno(ELOOP)
        watch = epoll.interest[file, fd] = Watch(epoll, file, fd)
        file.watches[watch] = None
    if operation == _DELETE:
        watch.remove()
    else:
        watch.events = event.events | POLLERR | POLLHUP
        watch.data = event.data
        watch.trigger(watch.ready_events(thread))
    return 0


@system_call
def sys_epoll_wait(thread: Thread, fd: Int, address: int, count_max: Int, ms: Int) -> Blocking[int]:
    """Wait for events. The call is never restarted after a signal handler, even with SA_RESTART; see signal(7)."""
    if count_max <= 0:
        raise Errno(EINVAL)
    epoll = thread.file(fd).as_a(Epoll)
    deadline = _after_ms(thread, ms)
    while not (epoll.ready and (found := epoll.collect(thread, count_max))):
        if not (yield from epoll.wait(thread, deadline, EINTR)):
            return 0
    thread.write(address, b"".join(found))
    return len(found)


@system_call
def sys_epoll_pwait(thread: Thread, fd: Int, address: int, count: Int, ms: Int, mask: int, size: int) -> Blocking[int]:
    mask_during_call(thread, mask, size)
    return sys_epoll_wait(thread, fd, address, count, ms)
