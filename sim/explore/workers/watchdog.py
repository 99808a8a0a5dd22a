"""A wall-clock watchdog that interrupts a run by raising an exception in its thread.

A limit on the number of simulated events ends most runaway runs, but a handler in an infinite loop produces no events.
All watchdogs of a process share one monitor thread, because starting a thread takes as long as a small run.
"""

import ctypes
import os
import threading
import time
from contextlib import suppress
from queue import Empty, SimpleQueue
from types import TracebackType

_NEVER = float("inf")


class OutOfTime(BaseException):
    """The run took too long. It is a BaseException so that a model's `except Exception` does not catch it."""


class Watchdog:
    """A context manager that raises OutOfTime in its thread after `seconds`.

    Catch the exception outside the `with` block, because it may arrive during `__exit__`.
    """

    def __init__(self, seconds: float) -> None:
        self._seconds = seconds
        self._fired = False
        self._thread = 0
        self.deadline = 0.0

    def __enter__(self) -> None:
        self._thread = threading.get_ident()
        self.deadline = time.monotonic() + self._seconds
        _monitor.add(self)

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        _monitor.remove(self)
        if self._fired and kind is not OutOfTime:
            _raise_in(self._thread, None)  # the block has ended, so cancel the pending exception

    def fire(self) -> None:
        self._fired = True
        _raise_in(self._thread, OutOfTime)


class _Monitor:
    """The active watchdogs, and the thread that fires them at their deadlines.

    OutOfTime can interrupt `add` and `remove` at any point. These methods therefore synchronise only with `Lock` and
    `SimpleQueue`, whose operations are atomic.
    """

    def __init__(self) -> None:
        self._active: dict[int, Watchdog] = {}
        self._lock = threading.Lock()
        self._wakeups: SimpleQueue[None] = SimpleQueue()
        self._next_deadline = _NEVER
        self._monitor_thread: threading.Thread | None = None

    def add(self, watchdog: Watchdog) -> None:
        if self._monitor_thread is None:
            self._monitor_thread = threading.Thread(target=self._run, daemon=True)
            self._monitor_thread.start()
        with self._lock:
            self._active[id(watchdog)] = watchdog
            if watchdog.deadline < self._next_deadline:
                self._wakeups.put(None)

    def remove(self, watchdog: Watchdog) -> None:
        with self._lock:
            self._active.pop(id(watchdog), None)

    def _run(self) -> None:
        while True:
            with self._lock:
                now = time.monotonic()
                for watchdog in [active for active in self._active.values() if active.deadline <= now]:
                    del self._active[id(watchdog)]
                    watchdog.fire()
                self._next_deadline = min((active.deadline for active in self._active.values()), default=_NEVER)
                timeout = None if self._next_deadline == _NEVER else self._next_deadline - now
            with suppress(Empty):
                self._wakeups.get(timeout=timeout)


_monitor = _Monitor()


def _reset_after_fork() -> None:
    """Replace the monitor, because a forked child does not inherit its thread."""
    global _monitor
    _monitor = _Monitor()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_reset_after_fork)


def _raise_in(thread: int, error: type[BaseException] | None) -> None:
    """Raise `error` in a thread at its next instruction. None cancels a pending exception."""
    raised = None if error is None else ctypes.py_object(error)
    ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(thread), raised)
