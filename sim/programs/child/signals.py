"""Replaces `signal` for a program that runs in the simulator.

A signal comes from the program itself or from the simulator. Handlers run in the main thread.
"""

import _thread
import errno
import os
import signal
import sys
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from sim.programs.child.descriptors import os_error
from sim.programs.child.endpoints import event_receiver_by_handle
from sim.programs.child.scheduler import scheduler
from sim.programs.child.unsupported import unsupported_function

_PID = 100  # every simulated process sees this as its id
_SIGNAL_HANDLE = 0  # each event from the simulator names its receiver by a number; 0 means a signal
_IGNORED_BY_DEFAULT = {signal.SIGCHLD, signal.SIGCONT, signal.SIGURG, signal.SIGWINCH}

_handlers: dict[int, Any] = {signal.SIGINT: signal.default_int_handler, signal.SIGPIPE: signal.SIG_IGN}
_wakeup_fd = [-1]


def _set_handler(signum: int, handler: Any) -> Any:
    if signum in (signal.SIGKILL, signal.SIGSTOP):
        raise os_error(errno.EINVAL)
    if scheduler.main_thread is not None and scheduler.current_thread() is not scheduler.main_thread:
        raise ValueError("signal only works in main thread of the main interpreter")
    previous, _handlers[signum] = _get_handler(signum), handler
    return previous


def _get_handler(signum: int) -> Any:
    return _handlers.get(signum, signal.SIG_DFL)


def _set_wakeup(fd: int, **_: Any) -> int:
    previous, _wakeup_fd[0] = _wakeup_fd[0], fd
    return previous


def deliver(signum: int) -> None:
    """Ignore the signal, exit, or schedule its handler, according to its disposition."""
    handler = _get_handler(signum)
    if handler == signal.SIG_IGN or (handler == signal.SIG_DFL and signum in _IGNORED_BY_DEFAULT):
        return
    if handler == signal.SIG_DFL or signum == signal.SIGKILL:
        scheduler.simulator.exit_process(-signum, message=f"ended by {signal.Signals(signum).name}")
    if _wakeup_fd[0] >= 0:
        with suppress(BlockingIOError):  # a full pipe wakes its reader anyway
            os.write(_wakeup_fd[0], bytes([signum]))
    scheduler.run_signal_handler(lambda: handler(int(signum), sys._getframe()))


def _kill(pid: int, signum: int) -> None:
    if pid not in (_PID, 0):
        raise os_error(errno.ESRCH)
    if signum:
        deliver(signum)


class _SignalReceiver:
    """Receives the simulator's "signal" events."""

    on_signal = staticmethod(deliver)


def install() -> None:
    timer_advice, wait_advice = "use time.sleep or asyncio", "install a handler with signal.signal"
    replacements: dict[str, Callable[..., Any]] = {
        "signal": _set_handler,
        "getsignal": _get_handler,
        "set_wakeup_fd": _set_wakeup,
        "raise_signal": deliver,
        "siginterrupt": lambda *_: None,
        "pthread_sigmask": lambda *_: set(),
        "pause": lambda: scheduler.block() and None,
        "pthread_kill": lambda _, signum: deliver(signum),
        "alarm": unsupported_function("signal.alarm", timer_advice),
        "setitimer": unsupported_function("signal.setitimer", timer_advice),
        "sigwait": unsupported_function("signal.sigwait", wait_advice),
        "sigtimedwait": unsupported_function("signal.sigtimedwait", wait_advice),
        "sigwaitinfo": unsupported_function("signal.sigwaitinfo", wait_advice),
    }
    for name, replacement in replacements.items():
        setattr(signal, name, replacement)
    os.kill = _kill
    os.getpid = lambda: _PID
    _thread.interrupt_main = lambda signum=signal.SIGINT: deliver(signum)
    event_receiver_by_handle[_SIGNAL_HANDLE] = _SignalReceiver
