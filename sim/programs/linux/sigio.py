"""Signal-driven I/O: with O_ASYNC, a socket or a pipe signals its owner when it becomes ready. See fcntl(2)."""

import os
from dataclasses import dataclass
from errno import EINVAL, ESRCH
from functools import partial
from select import POLLERR, POLLHUP, POLLIN, POLLOUT, POLLPRI, POLLRDNORM, POLLWRBAND, POLLWRNORM
from signal import SIGIO, SIGURG

from sim.programs.abi.descriptors import FOwnerEx
from sim.programs.abi.signals import SI_KERNEL, Siginfo
from sim.programs.abi.structure import INT, UINT
from sim.programs.linux import signals
from sim.programs.linux.calls import Errno
from sim.programs.linux.descriptors import File
from sim.programs.linux.tasks import Process, Thread

_F_OWNER_TID, _F_OWNER_PID, _F_OWNER_PGRP = range(3)
_POLL_IN, _POLL_OUT, _POLL_ERR, _POLL_PRI, _POLL_HUP = 1, 2, 4, 5, 6
_BANDS = {
    _POLL_IN: POLLIN | POLLRDNORM,
    _POLL_OUT: POLLOUT | POLLWRNORM | POLLWRBAND,
    _POLL_ERR: POLLERR,
    _POLL_PRI: POLLPRI,
    _POLL_HUP: POLLHUP | POLLERR,
}
_CODES = {POLLIN: _POLL_IN, POLLOUT: _POLL_OUT, POLLERR: _POLL_ERR, POLLPRI: _POLL_PRI}


@dataclass(eq=False, slots=True)
class Owner:
    """The recipient of a file's signals. While O_ASYNC is set, it watches the file as an epoll instance does."""

    file: File
    kind: int = _F_OWNER_TID
    id: int = 0
    signal: int = 0
    """The signal chosen with F_SETSIG. 0 means SIGIO without extra siginfo. Linux: fs/fcntl.c:send_sigio_to_task."""
    fd: int = -1

    def targets(self) -> list[tuple[Process, Thread | None]]:
        processes = self.file.kernel.processes.values()
        if self.kind == _F_OWNER_TID:
            return [(process, thread) for process in processes for thread in process.threads if thread.tid == self.id]
        return [(one, None) for one in processes if self.id == (one.pid if self.kind == _F_OWNER_PID else one.group)]

    def trigger(self, events: int) -> None:
        if not events:
            return
        if self.signal:
            code = _CODES.get(events, _POLL_IN)  # also for the end of the stream
            self._send_soon(Siginfo.for_poll(self.signal, code, _BANDS[code], self.fd))
        else:
            self._send_soon(Siginfo(SIGIO, si_code=SI_KERNEL))

    def on_urgent_data(self) -> None:
        self._send_soon(Siginfo(SIGURG, si_code=SI_KERNEL))

    def remove(self) -> None:
        self.file.watches.pop(self, None)

    def _send_soon(self, signal: Siginfo) -> None:
        """Send the signal before any thread runs again. Sending it now could end a process in the middle of a call."""
        kernel = self.file.kernel
        for process, thread in self.targets():
            kernel.clock.call_at(kernel.clock.now, partial(signals.send, process, signal, thread))
            kernel.yield_processor = True
            kernel.machine.world.at(kernel.machine.world.now, kernel.observer.on_runnable)


def _owner_of(file: File) -> Owner:
    if file.owner is None:
        file.owner = Owner(file)
    return file.owner


def switch(file: File, fd: int, *, on: bool) -> None:
    """Set or clear O_ASYNC. The signals' si_fd is the descriptor through which O_ASYNC was set."""
    if on and not file.flags & os.O_ASYNC:
        owner = _owner_of(file)
        owner.fd = fd
        file.watches[owner] = None
        file.flags |= os.O_ASYNC
    elif not on and file.owner is not None:
        file.owner.remove()
        file.flags &= ~os.O_ASYNC


def _change_owner(file: File, kind: int, number: int) -> int:
    if number and not Owner(file, kind, number).targets():
        raise Errno(ESRCH)
    owner = _owner_of(file)
    owner.kind = kind
    owner.id = number
    return 0


def set_owner(thread: Thread, fd: int, argument: int) -> int:
    """Implement F_SETOWN. The argument is a pid, or a negated process group id."""
    number = INT.unpack(UINT.pack(argument % (1 << 32)))
    return _change_owner(thread.file(fd), _F_OWNER_PGRP if number < 0 else _F_OWNER_PID, abs(number))


def get_owner(thread: Thread, fd: int, _: int) -> int:
    owner = _owner_of(thread.file(fd))
    return -owner.id if owner.kind == _F_OWNER_PGRP else owner.id


def set_typed_owner(thread: Thread, fd: int, address: int) -> int:
    wanted = thread.load(FOwnerEx, address)
    if wanted.type not in (_F_OWNER_TID, _F_OWNER_PID, _F_OWNER_PGRP):
        raise Errno(EINVAL)
    return _change_owner(thread.file(fd), wanted.type, wanted.pid)


def get_typed_owner(thread: Thread, fd: int, address: int) -> int:
    owner = _owner_of(thread.file(fd))
    thread.store(address, FOwnerEx(owner.kind, owner.id))
    return 0


def set_signal(thread: Thread, fd: int, argument: int) -> int:
    number = argument % (1 << 32)
    if number > signals.SIGNAL_MAX:
        raise Errno(EINVAL)
    _owner_of(thread.file(fd)).signal = number
    return 0


def get_signal(thread: Thread, fd: int, _: int) -> int:
    return _owner_of(thread.file(fd)).signal
