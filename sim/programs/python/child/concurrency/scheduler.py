"""Runs the threads of a simulated program as greenlets. The seed decides where they switch.

When no thread is ready, the process returns control to the simulator until an event arrives or a wait times out.
"""

import gc
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from random import Random
from typing import Any, NoReturn

from greenlet import getcurrent, greenlet

from sim.programs.python.child.concurrency.stacks import stacks_of
from sim.programs.python.child.ipc import Connection, NoConnection
from sim.programs.python.child.locations import is_any_library_loading

SECOND = 1_000_000_000
_MICROSECOND = 1_000
_CLOCK_READS_PER_PAUSE = 50
_IDLE_POLLS_PER_PAUSE = 1_000
_TIMER_SLACK_NS = 50_000
"""Timed waits end this many ns late, as on Linux, so rounding never makes a wait look too short."""
_PAUSE_NS = SECOND // 1_000
_YIELDS_PER_GC = 1_000
_POINTS_PER_PREEMPTION = 8
_PREEMPTION_HALF_LIFE_NS = SECOND // 10
_ALONE_AFTER_NS = SECOND // 50
"""A thread is not preempted if no other has run for this long. A delay would only make its timers drift."""
_NO_HOOKS: tuple[Any, Any] = (None, None)


class GreenThread:
    """A simulated thread. `greenlet` is where it continues: its own greenlet, or one that the program created in it."""

    def __init__(self, start: greenlet, ident: int) -> None:
        self.greenlet = start
        self.ident = ident
        self.caller_ident = ident
        """The thread that the program takes this one for. It differs for the thread of a client's operation."""
        self.blocked = False
        self.deadline: int | None = None
        self.timed_out = False
        self.exclusive = False
        """Whether the thread is in C code that holds a real mutex. No other thread may run during its file calls."""
        self.signal_mask: frozenset[int] = frozenset()
        self.pending_exception: type[BaseException] | None = None
        self.at_exit: list[Callable[[], object]] = []


class Scheduler:
    """Holds the threads and clocks of this process. `now_ns` and `boot_time_ns` are on the node's monotonic clock."""

    def __init__(self) -> None:
        self.simulator: Connection = NoConnection()
        self.current: GreenThread | None = None
        self.main_thread: GreenThread | None = None
        self.now_ns = self.boot_time_ns = 0
        self.unix_time_ns = 0
        self.ready: list[GreenThread] = []
        self.threads: dict[int, GreenThread] = {}  # by the id of the object
        self.is_threaded = False
        """Whether the program has used a second thread. Those of `internal_threads` do not count."""
        self._starting_internal = False
        self.preemptive = False
        self.yields_after_send = False
        self.alarm: tuple[int, Callable[[], None]] | None = None
        """The time at which the process's interval timer expires, and what happens then."""
        self.dispatch_event: Callable[[tuple[Any, ...]], None] = lambda _: None
        # Two placeholders, which are replaced by asyncio's own functions after asyncio is imported.
        self.get_running_loop: Callable[[], Any] = lambda: None
        self.set_running_loop: Callable[[Any], None] = lambda _: None
        self.has_waited = False
        """Whether the process has ever blocked with no thread ready to run. Being slow or preempted does not count."""
        self._order, self._timing = Random(0), Random(0)
        self._root = getcurrent()  # gets control when a thread ends
        self._pending_signal_handlers: list[Callable[[], object]] = []
        self._yields_until_gc = _YIELDS_PER_GC - 1
        self._in_simulator = False
        self._delayed_threads = self._switched_at_ns = 0
        self._recent_preemptions = self._preemption_period = 0
        self._last_ident = 0
        self._clock_reads = 0
        self._idle_polls = 0

    def run(self, main: Callable[[], Any], seed: int) -> NoReturn:
        """Run the main thread and all others."""
        self._order, self._timing = Random(seed), Random(seed + 1)
        self.main_thread = self.spawn(main)
        while True:
            self.current, self._switched_at_ns = self._pick_next_thread(), self.now_ns
            self.current.greenlet.switch()

    def spawn(self, run: Callable[[], Any], ident: int = 0) -> GreenThread:
        """Create a thread. It can run once the current thread blocks or is preempted."""

        def run_thread() -> None:
            try:
                run()
            finally:
                del self.threads[id(thread)]

        self._last_ident += not ident
        self.is_threaded |= self.current is not None and not ident and not self._starting_internal
        thread = GreenThread(greenlet(run_thread, self._root), ident or self._last_ident)
        if self.current is not None:
            thread.signal_mask = self.current.signal_mask
        self.threads[id(thread)] = thread
        self.ready.append(thread)
        return thread

    @contextmanager
    def internal_threads(self) -> Iterator[None]:
        """Mark the threads that start in the block as sharing no data with the program, so they cause no preemption."""
        self._starting_internal = not self.is_threaded
        try:
            yield
        finally:
            self._starting_internal = False

    def current_thread(self) -> GreenThread:
        """Return the running thread. While libraries are preloaded there is none, and this raises CannotPreload."""
        if self.current is None:
            self.simulator.request("block")
        assert self.current is not None
        return self.current

    # Waiting.

    def block(self, seconds: float | None = None) -> bool:
        """Suspend the thread until `wake` or the timeout. Returns False on timeout. Spurious wakeups can occur."""
        thread = self.current_thread()
        thread.timed_out = False
        if thread.exclusive or not (self._pending_signal_handlers and thread is self.main_thread):
            delay = _TIMER_SLACK_NS - int(-seconds * SECOND // 1) if seconds and seconds > 0 else 0
            self._suspend(thread, None if seconds is None else self.now_ns + delay)
        timed_out = thread.timed_out
        self._interrupt(thread)
        return not timed_out

    def wake(self, thread: GreenThread) -> None:
        if thread.blocked:
            thread.blocked = False
            self.ready.append(thread)

    def _suspend(self, thread: GreenThread, deadline: int | None) -> None:
        thread.blocked, thread.deadline = True, deadline
        self._switch_from(thread)

    def _switch_from(self, thread: GreenThread) -> None:
        chosen = self._pick_next_thread()
        if chosen is not thread:
            # asyncio stores the running loop and these hooks per OS thread, and all greenlets share one OS thread.
            loop, hooks = self.get_running_loop(), sys.get_asyncgen_hooks()
            self.set_running_loop(None)
            sys.set_asyncgen_hooks(*_NO_HOOKS)
            thread.greenlet, self.current, self._switched_at_ns = getcurrent(), chosen, self.now_ns
            chosen.greenlet.switch()
            self.set_running_loop(loop)
            sys.set_asyncgen_hooks(*hooks)

    def _pick_next_thread(self) -> GreenThread:
        """Remove a random thread from the ready list, waiting until there is one."""
        ready = self.ready
        while not ready:
            if self._yields_until_gc > 0:
                self.yield_to_simulator()
            else:  # at a fixed point, so that finalisers run at the same time in every run; they may block
                self._yields_until_gc += _YIELDS_PER_GC
                self.spawn(gc.collect, ident=self.current.ident if self.current else 1)
        return ready.pop(self._order.getrandbits(30) % len(ready) if len(ready) > 1 else 0)

    def yield_to_simulator(self, until_ns: int | None = None) -> None:
        """Wait for the simulator, then dispatch its events and wake the threads that timed out."""
        earliest = until_ns
        for thread in self.threads.values():
            if thread.blocked and thread.deadline is not None and (earliest is None or thread.deadline < earliest):
                earliest = thread.deadline
        if self.alarm is not None and (earliest is None or self.alarm[0] < earliest):
            earliest = self.alarm[0]
        self._clock_reads = self._idle_polls = 0
        self._yields_until_gc -= 1
        self.has_waited = self.has_waited or not self._delayed_threads
        reply = self.simulator.request("block", earliest, self.has_waited)
        if reply is None:  # the debugger asks, and then ends the run
            self.simulator.request("stacks", stacks_of(self.threads.values()))
        self.now_ns, self.unix_time_ns, events = reply
        self._in_simulator = True
        for event in events:
            self.dispatch_event(event)
        if earliest is not None and earliest <= self.now_ns:
            for thread in self.threads.values():
                if thread.blocked and thread.deadline is not None and thread.deadline <= self.now_ns:
                    thread.timed_out = True
                    self.wake(thread)
            if self.alarm is not None and self.alarm[0] <= self.now_ns:
                self.alarm[1]()
        self._in_simulator = False

    # Signals and asynchronous exceptions.

    def run_signal_handler(self, handler: Callable[[], object]) -> None:
        """Run a signal handler in the main thread, and wake that thread if it is blocked."""
        self._pending_signal_handlers.append(handler)
        if self.main_thread is None:
            return
        if self.main_thread.blocked:
            self.wake(self.main_thread)
        elif self.current is self.main_thread and not self._in_simulator:
            self._interrupt(self.main_thread)

    def _interrupt(self, thread: GreenThread) -> None:
        if thread.exclusive:
            return
        while self._pending_signal_handlers and thread is self.main_thread:
            self._pending_signal_handlers.pop(0)()
        if thread.pending_exception is not None:
            exception, thread.pending_exception = thread.pending_exception, None
            raise exception

    # Preemption.

    def preempt(self) -> None:
        """Let the seed decide whether another thread runs here, or whether this one loses the CPU for up to 1 ms.

        Each preemption makes the next one less likely for a while, so that a busy program is not slowed down much.
        """
        thread = self.current
        if not (self.is_threaded and self.preemptive) or len(self.threads) < 2 or self._in_simulator:
            return
        if (
            thread is None
            or thread.exclusive
            or not (self.ready or self.now_ns - self._switched_at_ns < _ALONE_AFTER_NS)
        ):
            return
        if is_any_library_loading():  # a run must not depend on which libraries the fork server has preloaded
            return
        draw, period = self._timing.getrandbits, self.now_ns // _PREEMPTION_HALF_LIFE_NS
        self._recent_preemptions >>= period - self._preemption_period
        self._preemption_period = period
        if draw(30) % (_POINTS_PER_PREEMPTION + self._recent_preemptions):
            return
        self._recent_preemptions += 1
        if self.ready and draw(1):
            self.ready.append(thread)
            self._switch_from(thread)
        else:
            self._delay(thread, _MICROSECOND << draw(30) % 11)

    def charge_file_change(self) -> None:
        """Let 4 us to 1 ms pass before a call changes a file, so that a kill or another thread can come first."""
        thread = self.current
        if thread is not None and self.preemptive and not self._in_simulator:
            draw = self._timing.getrandbits
            self._delay(thread, 4 * _MICROSECOND << min(draw(30) % 9, draw(30) % 9))
            self._interrupt(thread)

    def _delay(self, thread: GreenThread, ns: int) -> None:
        end = self.now_ns + ns
        self._delayed_threads += 1
        if thread.exclusive:
            while self.now_ns < end:
                self.yield_to_simulator(end)
        else:
            self._suspend(thread, end)
        self._delayed_threads -= 1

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
        if self.current is not None and not self._in_simulator:
            self.block(_PAUSE_NS / SECOND)


scheduler = Scheduler()
