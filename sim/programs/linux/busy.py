"""Notices a node that is never idle, and names the thread that keeps it busy."""

import os
from time import perf_counter_ns, thread_time_ns

from sim.programs.linux.calls import Stuck
from sim.programs.linux.kernel import LinuxKernel
from sim.programs.linux.tasks import Thread
from sim.world.units import SECOND, format_ns

_WATCHED_AFTER = 1 * SECOND
"""Processor times are read only when a node has been busy for this much real time, because reading them costs calls."""


class BusyWatch:
    """Runs a kernel. Raises Stuck if one simulated second without an idle moment takes `limit_ns` of processor time."""

    def __init__(self, kernel: LinuxKernel, limit_ns: int) -> None:
        self._kernel, self._limit_ns = kernel, limit_ns
        self.busy_since_ns: int | None = None
        """Since when the node has had a thread to run, on its own clock."""
        self._second_began_ns = self._wall_ns = self._own_cpu_ns = 0
        self._cpu_before: dict[Thread, int] = {}

    def run(self) -> None:
        kernel, began = self._kernel, perf_counter_ns()
        if self.busy_since_ns is None or kernel.clock.now - self._second_began_ns > SECOND:
            self._second_began_ns, self._wall_ns, self._own_cpu_ns = kernel.clock.now, 0, 0
            self._cpu_before = {}
        own_before = thread_time_ns() if self._cpu_before else None
        kernel.run()
        if not kernel.runnable:
            self.busy_since_ns = None
            return
        if self.busy_since_ns is None:
            self.busy_since_ns = self._second_began_ns
        self._wall_ns += perf_counter_ns() - began
        if own_before is not None:
            self._own_cpu_ns += thread_time_ns() - own_before
        elif self._wall_ns > min(_WATCHED_AFTER, self._limit_ns):
            self._cpu_before = {thread: thread.real.cpu_ns() for thread in self._threads()}
        if self._wall_ns > self._limit_ns:
            self._judge()

    def _threads(self) -> list[Thread]:
        processes = self._kernel.processes.values()
        return [thread for process in processes if process.status is None for thread in process.threads]

    def _judge(self) -> None:
        spent = {thread: thread.real.cpu_ns() - self._cpu_before.get(thread, 0) for thread in self._threads()}
        if spent and sum(spent.values()) + self._own_cpu_ns > self._limit_ns:
            raise Stuck(
                f"{_name(max(spent, key=spent.__getitem__))} never stops working: less than a simulated second has "
                f"taken {format_ns(self._limit_ns)} of CPU time; make it wait, or raise `limits.busy`"
            )

    def busiest(self) -> str:
        """Name the thread that has run longest, by the simulated clock."""
        return _name(max(self._threads(), key=lambda thread: thread.cpu_ns))


def _name(thread: Thread) -> str:
    program, own = os.path.basename(thread.process.executable), os.fsdecode(thread.name)
    return f"thread {thread.tid} of {program}" + ("" if program.startswith(own) else f" ({own})")
