"""Runs the threads of a simulated program as greenlets. Threads switch only where a real thread could block.

When no thread is ready, the process returns control to the simulator until an event arrives or a wait times out.
"""

import gc
import sys
from collections.abc import Callable
from typing import Any

from greenlet import getcurrent, greenlet

from sim.programs.child.ipc import CannotPreload, Connection, NoConnection

SECOND = 1_000_000_000
_CLOCK_READS_PER_PAUSE = 50
_IDLE_POLLS_PER_PAUSE = 1_000
_TIMER_SLACK_NS = 50_000
"""Timed waits end this many ns late, as on Linux, so rounding never makes a wait look too short."""
_PAUSE_NS = SECOND // 1_000
_YIELDS_PER_GC = 1_000
_NO_HOOKS: tuple[Any, Any] = (None, None)


class GreenThread(greenlet):
    """A simulated thread."""

    def __init__(self, run: Callable[[], Any], parent: greenlet, ident: int) -> None:
        super().__init__(run, parent)
        self.ident = ident
        self.blocked = False
        self.deadline: int | None = None
        self.timed_out = False


class Scheduler:
    """Holds the threads and clocks of this process.

    `now_ns` and `boot_time_ns` are on the node's monotonic clock. `random_bits` is the seeded generator that picks
    among the ready threads.
    """

    def __init__(self) -> None:
        self.simulator: Connection = NoConnection()
        self.random_bits: Callable[[], int]
        self.root_greenlet: greenlet  # the process's original greenlet, which gets control when a thread ends
        self.main_thread: GreenThread | None = None
        self.now_ns = self.boot_time_ns = 0
        self.unix_time_ns = 0
        self.ready: list[GreenThread] = []
        self.threads: dict[GreenThread, None] = {}
        self.dispatch_event: Callable[[tuple[Any, ...]], None] = lambda _: None
        # Two placeholders, which are replaced by asyncio's own functions after asyncio is imported.
        self.get_running_loop: Callable[[], Any] = lambda: None
        self.set_running_loop: Callable[[Any], None] = lambda _: None
        self._pending_signal_handlers: list[Callable[[], object]] = []
        self._yield_count = 0
        self._last_ident = 0
        self._clock_reads = 0
        self._idle_polls = 0

    @property
    def has_waited(self) -> bool:
        """Whether the process has ever blocked with no thread ready to run."""
        return self._yield_count > 0

    def spawn(self, run: Callable[[], Any]) -> GreenThread:
        """Create a thread. It can run once the current thread blocks."""
        self._last_ident += 1
        thread = GreenThread(lambda: self._run_thread(run), self.root_greenlet, self._last_ident)
        self.threads[thread] = None
        self.ready.append(thread)
        return thread

    def _run_thread(self, run: Callable[[], Any]) -> None:
        try:
            run()
        finally:
            self.threads.pop(self.current_thread(), None)

    def current_thread(self) -> GreenThread:
        """Return the running thread.

        Libraries are imported once in advance, before any node has started. No thread exists yet at that time, so a
        call from such an import raises CannotPreload.
        """
        thread = getcurrent()
        if not isinstance(thread, GreenThread):
            raise CannotPreload("block")
        return thread

    def block(self, seconds: float | None = None) -> bool:
        """Suspend the thread until `wake` or the timeout. Returns False on timeout. Spurious wakeups can occur."""
        thread = self.current_thread()
        thread.blocked, thread.timed_out = True, False
        thread.deadline = None
        if seconds is not None:
            thread.deadline = self.now_ns + (_TIMER_SLACK_NS - int(-seconds * SECOND // 1) if seconds > 0 else 0)
        chosen = self.pick_next_thread()
        if chosen is not thread:
            # asyncio stores the running loop and these hooks per OS thread, and all greenlets share one OS thread.
            loop, hooks = self.get_running_loop(), sys.get_asyncgen_hooks()
            self.set_running_loop(None)
            sys.set_asyncgen_hooks(*_NO_HOOKS)
            chosen.switch()
            self.set_running_loop(loop)
            sys.set_asyncgen_hooks(*hooks)
        if self._pending_signal_handlers and thread is self.main_thread:
            self._run_pending_signal_handlers()
        return not thread.timed_out

    def run_signal_handler(self, handler: Callable[[], object]) -> None:
        """Run a signal handler in the main thread, and wake that thread if it is blocked."""
        self._pending_signal_handlers.append(handler)
        if self.main_thread is not None and self.main_thread.blocked:
            self.wake(self.main_thread)
        elif getcurrent() is self.main_thread:
            self._run_pending_signal_handlers()

    def _run_pending_signal_handlers(self) -> None:
        while self._pending_signal_handlers:
            self._pending_signal_handlers.pop(0)()

    def wake(self, thread: GreenThread) -> None:
        if thread.blocked:
            thread.blocked = False
            self.ready.append(thread)

    def pick_next_thread(self) -> GreenThread:
        """Remove a random thread from the ready list, waiting until there is one."""
        ready = self.ready
        while not ready:
            self.yield_to_simulator()
        return ready.pop(self.random_bits() % len(ready) if len(ready) > 1 else 0)

    def yield_to_simulator(self) -> None:
        """Wait for the simulator, then dispatch its events and wake the threads that timed out."""
        earliest = None
        for thread in self.threads:
            if thread.blocked and thread.deadline is not None and (earliest is None or thread.deadline < earliest):
                earliest = thread.deadline
        self._clock_reads = self._idle_polls = 0
        self._yield_count += 1
        if self._yield_count % _YIELDS_PER_GC == 0:
            gc.collect()  # at a fixed point, so that finalisers run at the same time in every run
        self.now_ns, self.unix_time_ns, events = self.simulator.request("block", earliest)
        for event in events:
            self.dispatch_event(event)
        if earliest is not None and earliest <= self.now_ns:
            for thread in self.threads:
                if thread.blocked and thread.deadline is not None and thread.deadline <= self.now_ns:
                    thread.timed_out = True
                    self.wake(thread)

    # Simulated time must also advance for programs that busy-wait.

    def charge_clock_read(self) -> None:
        """Sleep for 1 ms after every 50 clock reads, so that a loop that polls the clock terminates."""
        self._clock_reads += 1
        if self._clock_reads >= _CLOCK_READS_PER_PAUSE:
            self._pause()

    def charge_idle_poll(self) -> None:
        """Sleep for 1 ms after every 1,000 non-blocking polls that found nothing ready."""
        self._idle_polls += 1
        if self._idle_polls >= _IDLE_POLLS_PER_PAUSE:
            self._pause()

    def _pause(self) -> None:
        self._clock_reads = self._idle_polls = 0
        if isinstance(getcurrent(), GreenThread):
            self.block(_PAUSE_NS / SECOND)


scheduler = Scheduler()
