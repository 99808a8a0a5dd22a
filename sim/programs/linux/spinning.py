"""Threads that make no call. One that spins until another acts is put to sleep; one that never stops ends the run.

A real timer decides only when such a thread is looked at. Where it is stopped, and what that costs in simulated time,
follows from its loop (x86_64/cycles.py) and the seed alone.
"""

import os
import re
from typing import TYPE_CHECKING, Final

from sim.programs.linux.calls import Blocking, Stuck
from sim.programs.linux.tasks import Thread, WaitQueue, wake_all
from sim.programs.linux.x86_64.abi import CALL_NUMBERS
from sim.programs.linux.x86_64.cycles import STEPS_MAX, Cycle, find_counting_cycle, find_cycle
from sim.programs.linux.x86_64.tracee import INTERRUPTED
from sim.world.streams import Stream
from sim.world.units import MS, SECOND, US

if TYPE_CHECKING:
    from sim.programs.linux.kernel import LinuxKernel

COMPUTING_MAX: Final = 10 * SECOND
"""The real processor time after which a thread that makes no call is taken to loop for ever."""
SPINNING_MAX: Final = 10 * SECOND
"""The simulated time for which a thread may spin."""
_FIRST_LOOK_MIN, _FIRST_LOOK_MAX = 1 * MS, 500 * MS
_COMPUTING_PER_STEP = 50 * US  # keeps the single steps a fraction of a long computation
_ACCOUNTING_PERIOD = 1 * MS  # so often a spinning thread's processor time is added up
_LOOKS_AMONG_SPINNERS = 200  # so often a spinner tries in vain for a lock that another takes in each round
_CREATOR_DEPTH = 5  # from clone to the caller of pthread_create
_WAITS_FOR_THREADS = {CALL_NUMBERS[name] for name in ("futex", "wait4", "waitid", "pause", "rt_sigsuspend")}
_OPENMP = re.compile(r"lib[gi]?omp5?[.-]")


class Spinners:
    """The spinning threads of a node. They look at their condition again whenever another thread has run."""

    def __init__(self, kernel: "LinuxKernel", stream: Stream) -> None:
        self._kernel = kernel
        self._stream = stream
        self.waiting: WaitQueue = {}
        self.has_progressed = False
        """Whether the thread that ran last may have changed memory."""
        self._counting_loops: set[int] = set()  # the addresses of their instructions
        self._first_look = _FIRST_LOOK_MIN  # it grows with each look in vain, as at a JVM that starts

    def wake_after(self, thread: Thread) -> None:
        if self.has_progressed:
            wake_all(other for other in self.waiting if other is not thread)

    def await_stop(self, thread: Thread) -> int | Blocking[None]:
        """Wait for a thread that has been computing for a while. Returns its next stop, or its sleep if it spins."""
        real = thread.real
        began = real.cpu_ns()
        next_look = self._first_look
        stop = real.await_call()
        while stop == INTERRUPTED:
            spent = real.cpu_ns() - began
            if spent < min(next_look, COMPUTING_MAX):
                stop = real.await_call()
                continue
            next_look = 2 * spent
            real.interrupt()
            cycle = self._find_loop(thread, spent)
            if cycle is not None:
                real.watch_closely()
                self._first_look = _FIRST_LOOK_MIN
                return self.spin(thread, cycle)
            if spent >= COMPUTING_MAX:
                return self._await_stalled_threads(thread)
            stop = real.past_mappings(real.resume(real.address))
            self._first_look = min(next_look, _FIRST_LOOK_MAX)
        return stop

    def _find_loop(self, thread: Thread, spent: int) -> Cycle | None:
        real = thread.real
        is_overdue = spent >= COMPUTING_MAX
        cycle = find_cycle(real, min(spent // _COMPUTING_PER_STEP, STEPS_MAX))
        if cycle is None and (is_overdue or real.register("rip") in self._counting_loops):
            cycle = find_counting_cycle(real)
            if cycle is not None:
                self._counting_loops.update(state.address for state in cycle.states)
                self._kernel.note(
                    f"counting spin of {thread.process.executable}",
                    f"{_describe(thread)} counts the iterations of a loop that waits without a system call; "
                    "the count depends on the real machine, so this run may not repeat",
                )
        staller = self._kernel.staller
        if cycle is None and is_overdue and not (staller and staller.stalled):
            raise Stuck(
                f"{_describe(thread)} has computed for {COMPUTING_MAX / SECOND:g} s without a system call, and no "
                "other thread runs meanwhile; a loop that waits must sleep, yield or read the clock"
            )
        return cycle

    def _await_stalled_threads(self, thread: Thread) -> Blocking[None]:
        """A loop that cannot be proved to spin may still be waiting for a stalled thread."""
        kernel = self._kernel
        kernel.note(
            f"spin beside a stall in {thread.process.executable}",
            f"{_describe(thread)} computed without a system call while another thread was stalled, and was stopped at "
            "a place that depends on the real machine, so this run may not repeat",
        )
        while kernel.staller is not None and kernel.staller.stalled:
            yield from thread.block(deadline=kernel.clock.now + _ACCOUNTING_PERIOD, on_signal=None)

    def _lift_breakpoints(self, thread: Thread, cycle: Cycle) -> None:
        """A breakpoint that was set while the thread slept must not end its spin."""
        breakpoints, staller = thread.process.space.breakpoints, self._kernel.staller
        for state in cycle.states if breakpoints.are_set else ():
            if breakpoints.lift(thread.real.memory, state.address) and staller is not None:
                staller.on_spin(thread, state.address)

    def spin(self, thread: Thread, cycle: Cycle) -> Blocking[None]:
        """Sleep until the loop takes another course or a signal comes. The time counts as processor time.

        After each look the thread sleeps at another place, because at some it may hold a lock that others need.
        """
        kernel, clock = self._kernel, self._kernel.clock
        began = clock.now
        subject = f"spin of {kernel.host} {thread.tid}"
        hopeless_looks = 0
        try:
            while not thread.has_signal():
                hopeless_looks = hopeless_looks + 1 if self._is_hopeless(thread) else 0
                if clock.now - began > SPINNING_MAX or hopeless_looks > (_LOOKS_AMONG_SPINNERS if self.waiting else 0):
                    raise Stuck(
                        f"{_describe(thread)} spins without a system call, and no other thread has ended its wait; "
                        "see what it waits for, or let its loop sleep"
                    )
                if clock.now - began > SECOND:
                    kernel.note(subject, f"{_describe(thread)} on {kernel.host} was spinning when the run ended")
                slept_at = clock.now
                yield from thread.block(self.waiting, deadline=slept_at + _ACCOUNTING_PERIOD, on_signal=None)
                thread.charge(clock.now - slept_at)
                if thread.ended:
                    break
                self._lift_breakpoints(thread, cycle)
                if not cycle.repeats(thread.real):
                    break
                cycle = cycle.move_on(thread.real, self._stream.below(len(cycle.states)))
                self.has_progressed = False
        except GeneratorExit:
            if not kernel.halted:
                kernel.note(subject, None)
            raise
        kernel.note(subject, None)
        self.has_progressed = True

    def _is_hopeless(self, thread: Thread) -> bool:
        """Return whether all other threads only wait for threads too, and no timer is set."""
        kernel = self._kernel
        if kernel.runnable or kernel.clock.alarm_count > len(self.waiting):
            return False
        threads = [other for process in kernel.processes.values() for other in process.threads]
        if self.has_progressed and self.waiting:  # they have not seen what this thread did before its loop
            return False
        return not any(other.process.cpu_alarms for other in threads) and all(
            other is thread or other in self.waiting or other.number in _WAITS_FOR_THREADS for other in threads
        )


def note_openmp(creator: Thread) -> None:
    """Say what to set if OpenMP starts a thread. Its barriers spin for a limited time, which is no cycle."""
    code = creator.process.space.code
    if any(_OPENMP.match(mapping.name) for mapping in code.mappings) and any(
        _OPENMP.match(frame.mapping.name) for frame in code.stack(creator.real, _CREATOR_DEPTH)
    ):
        program = os.path.basename(creator.process.executable)
        creator.kernel.note(
            f"OpenMP in {program}",
            f"{program} computes with several OpenMP threads, whose barriers make the run slow; give it one thread, "
            "with OMP_NUM_THREADS=1 or its own option, or else set KMP_BLOCKTIME=0 and OMP_WAIT_POLICY=passive",
        )


def _describe(thread: Thread) -> str:
    return f"thread {thread.tid} ({os.fsdecode(thread.name)}) of {os.path.basename(thread.process.executable)}"
