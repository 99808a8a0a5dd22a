"""Signal delivery. See signal(7).

The simulator keeps the pending sets and the masks, and delivers a signal when a system call of the thread returns.
"""

import os
from dataclasses import replace
from errno import EAGAIN, EINTR, EINVAL, EPERM, ESRCH
from select import POLLIN
from signal import SIGCHLD, SIGCONT, SIGKILL, SIGSEGV, SIGSTOP, SIGTSTP, SIGTTIN, SIGTTOU, SIGURG, SIGWINCH
from typing import Final

from sim.programs.abi.signals import SI_TIMER, SI_TKILL, SI_USER, Siginfo, SignalfdSiginfo
from sim.programs.abi.structure import ULONG
from sim.programs.linux import clocks, processes
from sim.programs.linux.calls import ERESTARTNOINTR, ERESTARTSYS, Blocking, Errno, Int, check_flags, system_call
from sim.programs.linux.descriptors import File
from sim.programs.linux.tasks import INIT, Process, Thread, numbers_of, wake_all
from sim.programs.linux.x86_64.abi import CALL_NUMBERS, Sigaction

SIGNAL_MAX: Final = 64
SIG_DFL, SIG_IGN = 0, 1
SA_NOCLDSTOP, SA_NOCLDWAIT, _SA_RESTART, _SA_NODEFER, _SA_RESETHAND = 1, 2, 1 << 28, 1 << 30, 1 << 31
_FIRST_REAL_TIME = 32
_EPOLL_PWAIT = CALL_NUMBERS["epoll_pwait"]  # Linux never restarts it
_IGNORED_BY_DEFAULT = (SIGCHLD, SIGCONT, SIGURG, SIGWINCH)
_STOPPING = (SIGSTOP, SIGTSTP, SIGTTIN, SIGTTOU)
_UNBLOCKABLE = 1 << SIGKILL - 1 | 1 << SIGSTOP - 1
CONTINUED: Final = 0xFFFF
"""The wait status of a process that SIGCONT has continued."""
DEFAULT: Final = Sigaction()


def from_process(sender: Process, number: int, code: int = SI_USER) -> Siginfo:
    return Siginfo(number, si_code=code, si_pid=sender.pid, si_uid=sender.credentials.user.real)


def _is_ignored(process: Process, number: int) -> bool:
    """Return whether the signal would be discarded. Linux: kernel/signal.c:sig_task_ignored.

    A container's pid 1 receives only the signals that it has a handler for, plus SIGKILL and SIGSTOP from outside the
    container; see pid_namespaces(7).
    """
    handler = process.actions.get(number, DEFAULT).sa_handler
    is_shielded = process.pid == INIT and number not in (SIGKILL, SIGSTOP)
    return handler == SIG_IGN or (handler == SIG_DFL and (is_shielded or number in _IGNORED_BY_DEFAULT))


def _discard(process: Process, *numbers: int) -> None:
    for pending in (process.pending, *(thread.pending for thread in process.threads)):
        pending[:] = [signal for signal in pending if signal.si_signo not in numbers]


def send(process: Process, signal: Siginfo, target: Thread | None = None) -> None:
    """Send a signal to a process, or to one thread of it."""
    number = signal.si_signo
    if process.status is not None or not number or (target is not None and target.ended):
        return
    # A sender outside the container has si_pid 0. Processes inside it cannot kill or stop their init.
    if process.pid == INIT and signal.si_pid and number in (SIGKILL, SIGSTOP):
        return
    # SIGCONT and the stop signals cancel each other when they are sent, even if they are blocked or ignored. Linux:
    # kernel/signal.c:prepare_signal.
    if number == SIGCONT:
        _continue(process)
    elif number in _STOPPING:
        _discard(process, SIGCONT)
    bit = 1 << number - 1
    threads = [target] if target else process.threads
    takers = [thread for thread in threads if (~thread.mask | thread.awaited) & bit]
    if takers and takers[0].mask & bit:  # the thread waits for the signal in sigtimedwait
        target = takers[0]
        target.awaited = 0
        takers = []
    # A blocked signal is queued even if it is ignored, because the handler may change before the signal is unblocked.
    # Linux: kernel/signal.c:sig_ignored.
    if takers and _is_ignored(process, number):
        return
    if (
        takers
        and process.actions.get(number, DEFAULT).sa_handler == SIG_DFL
        and (number == SIGKILL or not process.stopped)
    ):
        _act_by_default(process, number)
        return
    pending = (target or process).pending
    # Only real-time signals queue up. A standard signal is pending at most once. Linux: kernel/signal.c:legacy_queue.
    if number >= _FIRST_REAL_TIME or all(other.si_signo != number for other in pending):
        pending.append(signal)
    wake_all(takers[:1])
    wake_all(process.waiters)
    for file in process.files.values():
        if isinstance(file, SignalFd):
            file.notify(POLLIN)


def _act_by_default(process: Process, number: int) -> None:
    if number not in _STOPPING:
        processes.end_process(process, number)
    elif not process.stopped and (number == SIGSTOP or not _is_orphaned(process)):
        process.stopped = process.kernel.yield_processor = True
        process.stop_count += 1
        processes.notify_parent(process, number << 8 | 0x7F)


def _is_orphaned(process: Process) -> bool:
    """Return whether the process group is orphaned, which means that no shell could continue it.

    SIGTSTP, SIGTTIN and SIGTTOU then have no effect. Linux: kernel/exit.c:will_become_orphaned_pgrp.
    """
    parents = (other.parent for other in process.kernel.processes.values() if other.group == process.group)
    return not any(one and one.group != process.group and one.session == process.session for one in parents)


def _continue(process: Process) -> None:
    _discard(process, *_STOPPING)
    if process.stopped:
        process.stopped = False
        wake_all(process.threads)
        processes.notify_parent(process, CONTINUED)


def _take(thread: Thread, own: int, shared: int) -> Siginfo | None:
    """Remove and return the lowest-numbered pending signal, or None.

    The thread's own signals in the set `own` come before the process's signals in the set `shared`. Linux:
    kernel/signal.c:dequeue_signal.
    """
    for pending, wanted in ((thread.pending, own), (thread.process.pending, shared)):
        candidates = [signal for signal in pending if wanted >> signal.si_signo - 1 & 1]
        if candidates:
            return pending.pop(pending.index(min(candidates, key=lambda signal: signal.si_signo)))
    return None


def deliver(thread: Thread, result: int | None) -> None:
    """Act on the thread's pending signals. `result` is the result of the system call that is returning, if any.

    ERESTARTNOINTR always restarts the call. ERESTARTSYS restarts it unless a handler without SA_RESTART runs. Linux:
    arch/x86/kernel/signal.c:handle_signal.
    """
    process = thread.process
    if result == -ERESTARTNOINTR:
        thread.real.restart_call(thread.number)
    if result != -EINTR:
        _restore_mask(thread)
    while not thread.ended and (signal := _take(thread, ~thread.mask, thread.shared_signals())) is not None:
        action = process.actions.get(signal.si_signo, DEFAULT)
        if _is_ignored(process, signal.si_signo):
            continue
        if action.sa_handler == SIG_DFL:
            _act_by_default(process, signal.si_signo)
            continue
        if result == -ERESTARTSYS and action.sa_flags & _SA_RESTART:
            thread.real.restart_call(thread.number)
        elif result == -ERESTARTSYS:
            thread.real.set_result(-EINTR)
        result = None
        _enter_handler(thread, signal, action)
    is_masked_wait = result == -EINTR and thread.mask_to_restore is not None and thread.number != _EPOLL_PWAIT
    if result == -ERESTARTSYS or is_masked_wait:  # no handler ran after all
        thread.real.restart_call(thread.number)
    _restore_mask(thread)
    hand_over(process)


def _restore_mask(thread: Thread) -> None:
    if thread.mask_to_restore is not None:
        thread.mask = thread.mask_to_restore
        thread.mask_to_restore = None


def hand_over(process: Process) -> None:
    """Wake a thread that can take the process's pending signals.

    The thread that was first woken for them may have blocked them or exited since. Linux:
    kernel/signal.c:retarget_shared_pending.
    """
    if process.pending:
        wake_all([thread for thread in process.threads if thread.shared_signals()])


def _enter_handler(thread: Thread, signal: Siginfo, action: Sigaction) -> None:
    """Run a signal handler. If its stack frame cannot be written, SIGSEGV kills the process.

    After sigsuspend or ppoll, the frame saves the mask from before that call, so that sigreturn restores it. Linux:
    include/linux/sched/signal.h:sigmask_to_save.
    """
    saved = thread.mask if thread.mask_to_restore is None else thread.mask_to_restore
    if not thread.real.enter_handler(signal.si_signo, signal.pack(), saved):
        processes.end_process(thread.process, SIGSEGV)
        return
    thread.mask_to_restore = None
    thread.mask |= action.sa_mask | (0 if action.sa_flags & _SA_NODEFER else 1 << signal.si_signo - 1)
    if action.sa_flags & _SA_RESETHAND:
        thread.process.actions[signal.si_signo] = replace(action, sa_handler=SIG_DFL)


def raise_fault(thread: Thread, number: int) -> None:
    """Deliver a CPU exception, such as SIGSEGV. If the signal is blocked or ignored, it kills the process.

    Linux: kernel/signal.c:force_sig_info_to_task.
    """
    action = thread.process.actions.get(number, DEFAULT)
    if action.sa_handler in (SIG_DFL, SIG_IGN) or thread.mask >> number - 1 & 1:
        processes.end_process(thread.process, number)
    else:
        _enter_handler(thread, thread.real.fault_info, action)


def read_mask(thread: Thread, address: int, size: int = 8) -> int:
    """Read a signal set. SIGKILL and SIGSTOP cannot be blocked, and are silently removed; see sigprocmask(2)."""
    if size != 8:
        raise Errno(EINVAL)
    return thread.load(ULONG, address) & ~_UNBLOCKABLE


def mask_during_call(thread: Thread, address: int, size: int) -> None:
    """Replace the signal mask until the current call returns, unless `address` is NULL.

    Linux: kernel/signal.c:set_user_sigmask.
    """
    if address:
        mask = read_mask(thread, address, size)
        thread.mask_to_restore = thread.mask
        thread.mask = mask


# Handlers and masks.


@system_call
def sys_rt_sigaction(thread: Thread, number: Int, new: int, old: int, size: int) -> int:
    process = thread.process
    if size != 8 or not 0 < number <= SIGNAL_MAX or (new and number in (SIGKILL, SIGSTOP)):
        raise Errno(EINVAL)
    previous = process.actions.get(number, DEFAULT)
    if new:
        action = thread.load(Sigaction, new)
        action.sa_mask &= ~_UNBLOCKABLE
        if action.sa_handler not in (SIG_DFL, SIG_IGN) and replace(action, sa_mask=previous.sa_mask) != previous:
            thread.real.install_handler(number, action)
        process.actions[number] = action
        # POSIX requires that ignoring a signal discards its pending instances, even blocked ones. Linux:
        # kernel/signal.c:do_sigaction.
        if _is_ignored(process, number):
            _discard(process, number)
    thread.write_if_wanted(old, previous.pack())
    return 0


@system_call
def sys_rt_sigprocmask(thread: Thread, how: Int, new: int, old: int, size: int) -> int:
    previous = thread.mask
    if size != 8:
        raise Errno(EINVAL)
    if new:
        given = read_mask(thread, new)  # before `how` is checked: unwinders test in this way whether memory is mapped
        if how not in (0, 1, 2):
            raise Errno(EINVAL)
        thread.mask = (previous | given, previous & ~given, given)[how]
    thread.write_if_wanted(old, ULONG.pack(previous))
    return 0


@system_call
def sys_rt_sigreturn(thread: Thread) -> None:
    """Return from a handler. There is no result, because all registers are restored to their interrupted values."""
    thread.mask = thread.real.leave_handler() & ~_UNBLOCKABLE


@system_call
def sys_rt_sigpending(thread: Thread, address: int) -> int:
    thread.write(address, ULONG.pack(numbers_of((*thread.pending, *thread.process.pending)) & thread.mask))
    return 0


# Waiting.


@system_call
def sys_pause(thread: Thread) -> Blocking[int]:
    while True:
        yield from thread.block()


@system_call
def sys_rt_sigsuspend(thread: Thread, mask: int, size: int) -> Blocking[int]:
    read_mask(thread, mask, size)  # NULL is an error here
    mask_during_call(thread, mask, size)
    return sys_pause(thread)


@system_call
def sys_rt_sigtimedwait(thread: Thread, mask: int, info: int, timeout: int, size: int) -> Blocking[int]:
    wanted = read_mask(thread, mask, size)
    deadline = clocks.deadline_after(thread, clocks.read_time(thread, timeout)) if timeout else None
    while (signal := _take(thread, wanted, wanted)) is None:
        thread.awaited = wanted
        try:
            if not (yield from thread.block(thread.process.waiters, deadline=deadline, stop_interrupts=True)):
                return -EAGAIN
        finally:
            thread.awaited = 0
    thread.write_if_wanted(info, signal.pack())
    return signal.si_signo


class SignalFd(File):
    """See signalfd(2). A read returns the signals that are pending for the reading thread or its process."""

    mask = 0

    def poll(self, thread: Thread) -> int:
        return POLLIN if numbers_of((*thread.pending, *thread.process.pending)) & self.mask else 0

    def read(self, thread: Thread, size: int) -> bytes:
        records = b""
        while len(records) + SignalfdSiginfo.size <= size and (signal := _take(thread, self.mask, self.mask)):
            records += _for_signalfd(signal).pack()
        if not records:
            raise Errno(EINVAL if size < SignalfdSiginfo.size else EAGAIN)
        return records


def _for_signalfd(signal: Siginfo) -> SignalfdSiginfo:
    """Convert a siginfo, whose members share a union, to a signalfd record. Linux: fs/signalfd.c:signalfd_copyinfo."""
    record = SignalfdSiginfo(signal.si_signo, ssi_code=signal.si_code)
    if signal.si_code == SI_TIMER:
        record.ssi_tid = signal.si_pid
        record.ssi_overrun = signal.si_uid
    else:
        record.ssi_pid = signal.si_pid % (1 << 32)
        record.ssi_uid = signal.si_uid
    if signal.si_signo == SIGCHLD and signal.si_code > 0:
        record.ssi_status = signal.si_value % (1 << 32)
    else:
        record.ssi_int = signal.si_value % (1 << 32)
        record.ssi_ptr = signal.si_value
    return record


@system_call
def sys_signalfd4(thread: Thread, fd: Int, mask: int, size: int, flags: Int) -> int:
    check_flags(flags, os.O_CLOEXEC | os.O_NONBLOCK)
    wanted = read_mask(thread, mask, size)
    file = SignalFd(thread.kernel) if fd == -1 else thread.file(fd).as_a(SignalFd)
    file.mask = wanted
    file.notify(POLLIN)
    return thread.process.install(file, flags) if fd == -1 else fd


# Sending.


def _check_number(number: int) -> None:
    if not 0 <= number <= SIGNAL_MAX:
        raise Errno(EINVAL)


@system_call
def sys_kill(thread: Thread, pid: Int, number: Int) -> int:
    """Send a signal. The pid -1 selects all processes except init and the caller; see kill(2).

    With -1, the call succeeds even if the caller may signal none of them. Linux: kernel/signal.c:kill_something_info.
    """
    own, everyone = thread.process, thread.kernel.processes.values()
    if pid == INIT and INIT not in thread.kernel.processes:
        raise Errno(EPERM)  # init belongs to root
    if pid > 0:
        targets = [other for other in everyone if other.pid == pid or any(one.tid == pid for one in other.threads)]
    elif pid == -1:
        targets = [other for other in everyone if other is not own and other.pid != INIT]
    else:
        targets = [other for other in everyone if other.group == (-pid or own.group)]
    if not targets:
        raise Errno(ESRCH)
    _check_number(number)
    allowed = [target for target in targets if _may_signal(thread, target, number)]
    for target in allowed:
        send(target, from_process(own, number))
    return 0 if allowed or pid == -1 else -EPERM


def _may_signal(thread: Thread, target: Process, number: int) -> bool:
    """SIGCONT may be sent to any process of the same session. Linux: kernel/signal.c:check_kill_permission."""
    is_own = target is thread.process or (number == SIGCONT and target.session == thread.process.session)
    return is_own or thread.credentials.may_signal(target.credentials)


def _find_thread(thread: Thread, pid: int | None, tid: int) -> Thread:
    if tid <= 0 or (pid is not None and pid <= 0):
        raise Errno(EINVAL)
    for process in thread.kernel.processes.values():
        for candidate in process.threads if pid in (None, process.pid) else ():
            if candidate.tid == tid:
                return candidate
    raise Errno(ESRCH)


def _kill_thread(thread: Thread, target: Thread, number: int) -> int:
    _check_number(number)
    if not _may_signal(thread, target.process, number):
        raise Errno(EPERM)
    send(target.process, from_process(thread.process, number, SI_TKILL), target)
    return 0


@system_call
def sys_tgkill(thread: Thread, pid: Int, tid: Int, number: Int) -> int:
    return _kill_thread(thread, _find_thread(thread, pid, tid), number)


@system_call
def sys_tkill(thread: Thread, tid: Int, number: Int) -> int:
    return _kill_thread(thread, _find_thread(thread, None, tid), number)


def _read_queued(thread: Thread, receiver: int, number: int, address: int) -> Siginfo:
    signal = thread.load(Siginfo, address)
    if (signal.si_code >= 0 or signal.si_code == SI_TKILL) and receiver != thread.tid:
        raise Errno(EPERM)  # a program must not impersonate the kernel or kill; see rt_sigqueueinfo(2)
    _check_number(number)
    return replace(signal, si_signo=number)


@system_call
def sys_rt_sigqueueinfo(thread: Thread, pid: Int, number: Int, info: int) -> int:
    signal = _read_queued(thread, pid, number, info)
    if pid not in thread.kernel.processes:
        raise Errno(ESRCH)
    send(thread.kernel.processes[pid], signal)
    return 0


@system_call
def sys_rt_tgsigqueueinfo(thread: Thread, pid: Int, tid: Int, number: Int, info: int) -> int:
    signal = _read_queued(thread, tid, number, info)
    target = _find_thread(thread, pid, tid)
    send(target.process, signal, target)
    return 0
