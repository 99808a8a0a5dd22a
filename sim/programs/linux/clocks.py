"""The clocks of a node, and the calls that read them or sleep."""

import heapq
import mmap
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from errno import EINVAL, EOPNOTSUPP, EPERM
from typing import Final, NamedTuple, Protocol

from sim.programs.abi.structure import LONG
from sim.programs.abi.time import Timespec, Timeval, Timex
from sim.programs.linux.calls import Blocking, Errno, Int, always, system_call
from sim.programs.linux.real_files import RealFiles
from sim.programs.linux.tasks import CLOCK_TICK, Process, Thread
from sim.programs.timeouts import note_wait
from sim.world.units import MS, SECOND, US

TICK: Final = 1 * US
"""The simulated time that a system call takes. Reading the clock takes the same time on average."""
LEAD_MAX: Final = 200 * US
"""The maximum time by which ticks may advance the node's clock beyond the simulation's time."""
TIMER_SLACK: Final = 50 * US
"""Linux's default timer slack; see PR_SET_TIMERSLACK in prctl(2). A sleep lasts this much longer than requested."""
TIMER_ABSTIME: Final = 1

_NOW, _LIMIT, _TICK, _MONOTONIC, _REALTIME = range(5)  # `struct clock` of vdso.c; the last two are offsets to _NOW
_JIFFY = 1 * MS  # the step of the coarse clocks, as in vdso.c
_COARSE_IDS = _REALTIME_COARSE, _MONOTONIC_COARSE = 5, 6
_REALTIME_IDS = (time.CLOCK_REALTIME, _REALTIME_COARSE, time.CLOCK_TAI)
_MONOTONIC_IDS = (time.CLOCK_MONOTONIC, time.CLOCK_MONOTONIC_RAW, _MONOTONIC_COARSE, time.CLOCK_BOOTTIME)
_DURATION_MAX = 1 << 62
_ADJ_OFFSET_SS_READ = 0xA001


@dataclass(eq=False, slots=True)
class Alarm:
    """A callback that is due at a given time. `callback` is None once the alarm has fired or been cancelled."""

    callback: Callable[[], None] | None
    realtime: bool = False


@dataclass(eq=False)
class NodeClock:
    """The node's clock, in a page that its programs read through the vDSO, and the alarms that are set on it."""

    real_files: RealFiles
    on_step: dict[object, Callable[[], None]] = field(default_factory=dict)
    """The callbacks to run when the wall clock is stepped."""
    timeouts: set[int] = field(default_factory=set)
    _alarms: list[tuple[int, int, Alarm]] = field(default_factory=list)
    _serial: int = 0
    _cancelled: int = 0

    def __post_init__(self) -> None:
        self.fd = self.real_files.memory(mmap.PAGESIZE)
        self._mapping = mmap.mmap(self.fd, mmap.PAGESIZE)
        self.page = memoryview(self._mapping).cast("q")
        self.page[_TICK] = TICK

    def close(self) -> None:
        """Unmap the page, and keep a copy for code that still reads the time."""
        shared = self.page
        self.page = memoryview(bytearray(shared)).cast("q")
        shared.release()
        self._mapping.close()

    @property
    def now(self) -> int:
        """The time in ns on the scale of `Clock.elapsed`."""
        return self.page[_NOW]

    @property
    def tick(self) -> int:
        return self.page[_TICK]

    @tick.setter
    def tick(self, ns: int) -> None:
        self.page[_TICK] = ns

    @property
    def is_ahead(self) -> bool:
        return self.page[_NOW] > self.page[_LIMIT]

    def monotonic(self) -> int:
        return self.page[_NOW] + self.page[_MONOTONIC]

    def realtime(self) -> int:
        return self.page[_NOW] + self.page[_REALTIME]

    def spend(self, ns: int) -> None:
        self.page[_NOW] += ns

    def jitter(self) -> None:
        """Advance the clock by a pseudo-random fraction of a tick.

        If every reading took the same time, a loop that waits for the clock to step between two particular readings
        might never end.
        """
        page = self.page
        page[_NOW] += (page[_NOW] * 0x9E37_79B9_7F4A_7C15 % (1 << 64) >> 40) % page[_TICK]

    def from_monotonic(self, ns: int) -> int:
        return ns - self.page[_MONOTONIC]

    def advance(self, elapsed: int, monotonic_offset: int, realtime_offset: int) -> None:
        """Advance to the simulation's time.

        An absolute CLOCK_REALTIME timer expires when the wall clock reaches its deadline, so stepping the clock moves
        such alarms; see clock_settime(2).
        """
        page = self.page
        page[_NOW] = max(page[_NOW], elapsed)
        page[_LIMIT] = elapsed + LEAD_MAX
        page[_MONOTONIC] = monotonic_offset
        if step := realtime_offset - page[_REALTIME]:
            page[_REALTIME] = realtime_offset
            self._alarms = sorted(
                (due - step if alarm.realtime else due, serial, alarm) for due, serial, alarm in self._alarms
            )
            for callback in self.on_step.values():
                callback()

    def stop_at(self, ns: int) -> None:
        """Return to the simulation after the first call that ends later than `ns`, if not earlier."""
        self.page[_LIMIT] = min(self.page[_LIMIT], ns)

    def let_simulation_catch_up(self) -> None:
        """Suspend the node after the current call until the simulation reaches its time. A crash can happen here."""
        self.page[_LIMIT] = self.page[_NOW]

    def call_at(
        self, deadline: int, callback: Callable[[], None], *, realtime: bool = False, may_be_timeout: bool = True
    ) -> Alarm:
        alarm = Alarm(callback, realtime)
        self._serial += 1
        due = deadline - self.page[_REALTIME] if realtime else deadline
        if may_be_timeout:
            note_wait(self.timeouts, due - self.page[_NOW])
        heapq.heappush(self._alarms, (due, self._serial, alarm))
        return alarm

    def cancel(self, alarm: Alarm) -> None:
        if alarm.callback is not None:
            alarm.callback = None
            self._cancelled += 1
            if self._cancelled > 64 + len(self._alarms) // 2:  # long timeouts that never expire would pile up
                self._alarms = sorted(entry for entry in self._alarms if entry[2].callback is not None)
                self._cancelled = 0

    def fire_alarms(self) -> None:
        now = self.page[_NOW]
        while self._alarms and (self._alarms[0][0] <= now or self._alarms[0][2].callback is None):
            _, _, alarm = heapq.heappop(self._alarms)
            callback = alarm.callback
            alarm.callback = None
            if callback is None:
                self._cancelled -= 1
            else:
                callback()

    def next_alarm(self) -> int | None:
        return self._alarms[0][0] if self._alarms else None

    @property
    def alarm_count(self) -> int:
        return len(self._alarms) - self._cancelled


def to_ns(value: Timespec | Timeval) -> int:
    """Convert a program's time value to ns. Raise EINVAL if it is negative or not normalised; see nanosleep(2)."""
    if not value.is_valid:
        raise Errno(EINVAL)
    return min(value.ns, _DURATION_MAX)


def read_time(thread: Thread, address: int) -> int:
    """Read a timespec as ns."""
    return to_ns(thread.load(Timespec, address))


def deadline_after(thread: Thread, ns: int) -> int:
    """Return the deadline of a relative timeout. A timeout of 0 does not sleep, so it gets no timer slack."""
    return thread.kernel.clock.now + (ns and ns + TIMER_SLACK)


# The clocks that a program can name.


class Timeline(Protocol):
    """A clock on which alarms can be set."""

    def now(self) -> int: ...
    def call_at(self, deadline: int, callback: Callable[[], None]) -> Alarm: ...
    def cancel(self, alarm: Alarm) -> None: ...
    def for_durations(self) -> "Timeline":
        """Return the clock for relative timeouts, which a step of the wall clock must not affect.

        Linux moves relative CLOCK_REALTIME timers to CLOCK_MONOTONIC; see clock_settime(2) for the POSIX rule.
        """


class _SystemTime(NamedTuple):
    clock: NodeClock
    is_realtime: bool

    def now(self) -> int:
        return self.clock.realtime() if self.is_realtime else self.clock.monotonic()

    def call_at(self, deadline: int, callback: Callable[[], None]) -> Alarm:
        due = deadline if self.is_realtime else self.clock.from_monotonic(deadline)
        return self.clock.call_at(due, callback, realtime=self.is_realtime)

    def cancel(self, alarm: Alarm) -> None:
        self.clock.cancel(alarm)

    def for_durations(self) -> Timeline:
        return _SystemTime(self.clock, is_realtime=False)


class _ProcessorTime(NamedTuple):
    """The CPU-time clock of a process or of one of its threads. `Thread.charge` fires the alarms."""

    process: Process
    owner: Process | Thread

    def now(self) -> int:
        return self.owner.cpu_ns

    def call_at(self, deadline: int, callback: Callable[[], None]) -> Alarm:
        alarm = Alarm(callback)
        self.process.cpu_alarms[alarm] = (self.owner, deadline)
        return alarm

    def cancel(self, alarm: Alarm) -> None:
        self.process.cpu_alarms.pop(alarm, None)

    def for_durations(self) -> Timeline:
        return self


def _processor_time(thread: Thread, clock_id: int) -> _ProcessorTime:
    """Return a CPU-time clock. Linux: kernel/time/posix-cpu-timers.c:pid_for_clock.

    A negative clock id, as from clock_getcpuclockid(3), holds the complement of a pid or tid above its lowest three
    bits. Bit 2 marks a thread. A pid or tid of 0 means the caller.
    """
    if clock_id not in (time.CLOCK_PROCESS_CPUTIME_ID, time.CLOCK_THREAD_CPUTIME_ID) and clock_id >= 0:
        raise Errno(EINVAL)
    owner_id = ~clock_id >> 3 if clock_id < 0 else 0
    if clock_id == time.CLOCK_THREAD_CPUTIME_ID or (clock_id < 0 and clock_id & 4):
        for other in thread.process.threads:
            if other.tid == (owner_id or thread.tid):
                return _ProcessorTime(thread.process, other)
    elif process := thread.kernel.processes.get(owner_id or thread.process.pid):
        return _ProcessorTime(process, process)
    raise Errno(EINVAL)


def timeline_of(thread: Thread, clock_id: int) -> Timeline:
    """Return the clock for a timer or a sleep. The raw and coarse clocks can only be read.

    Linux: the table `posix_clocks` in kernel/time/posix-timers.c.
    """
    if clock_id in (time.CLOCK_MONOTONIC_RAW, *_COARSE_IDS):
        raise Errno(EOPNOTSUPP)
    if clock_id in _REALTIME_IDS or clock_id in _MONOTONIC_IDS:
        return _SystemTime(thread.kernel.clock, clock_id in _REALTIME_IDS)
    return _processor_time(thread, clock_id)


# Reading.


def _read_clock(thread: Thread, clock_id: int) -> int:
    clock = thread.kernel.clock
    clock.jitter()
    lag = clock.monotonic() % _JIFFY if clock_id in _COARSE_IDS else 0
    if clock_id in _REALTIME_IDS:
        return clock.realtime() - lag
    if clock_id in _MONOTONIC_IDS:
        return clock.monotonic() - lag
    thread.kernel.yield_processor = True  # processor time is added up when a thread stops running
    return _processor_time(thread, clock_id).now()


@system_call
def sys_clock_gettime(thread: Thread, clock_id: Int, address: int) -> int:
    thread.write(address, Timespec.layout.pack(*divmod(_read_clock(thread, clock_id), SECOND)))
    return 0


@system_call
def sys_clock_getres(thread: Thread, clock_id: Int, address: int) -> int:
    _read_clock(thread, clock_id)
    thread.write_if_wanted(address, Timespec.from_ns(_JIFFY if clock_id in _COARSE_IDS else 1).pack())
    return 0


@system_call
def sys_gettimeofday(thread: Thread, address: int, zone: int) -> int:
    thread.write_if_wanted(address, Timeval.from_ns(_read_clock(thread, time.CLOCK_REALTIME)).pack())
    thread.write_if_wanted(zone, bytes(8))  # UTC
    return 0


@system_call
def sys_time(thread: Thread, address: int) -> int:
    seconds = _read_clock(thread, time.CLOCK_REALTIME) // SECOND
    thread.write_if_wanted(address, LONG.pack(seconds))
    return seconds


@system_call
def sys_adjtimex(thread: Thread, address: int) -> int:
    """Report a synchronised clock, even if a fault has moved it. Adjusting the clock would need CAP_SYS_TIME."""
    modes = thread.load(Timex, address).modes
    if modes not in (0, _ADJ_OFFSET_SS_READ):
        raise Errno(EPERM)
    now = Timeval.from_ns(thread.kernel.clock.realtime())
    thread.store(address, Timex(modes, constant=2, precision=1, tolerance=500 << 16, time=now, tick=CLOCK_TICK // US))
    return 0


@system_call
def sys_clock_adjtime(thread: Thread, clock_id: Int, address: int) -> int:
    _read_clock(thread, clock_id)
    return sys_adjtimex(thread, address) if clock_id == time.CLOCK_REALTIME else -EOPNOTSUPP


# These calls need CAP_SYS_TIME, which Docker does not grant by default.
always("clock_settime settimeofday", -EPERM)

# Sleeping.


@system_call
def sys_clock_nanosleep(thread: Thread, clock_id: Int, flags: Int, request: int, remainder: int) -> Blocking[int]:
    """Sleep. If a signal interrupts a relative sleep, write back the remaining time; see clock_nanosleep(2)."""
    timeline = timeline_of(thread, clock_id)
    ns = read_time(thread, request)
    if isinstance(timeline, _ProcessorTime) and timeline.owner is thread:  # it would never wake
        raise Errno(EOPNOTSUPP if clock_id > 0 else EINVAL)
    deadline = ns
    if not flags & TIMER_ABSTIME:
        timeline = timeline.for_durations()
        deadline = timeline.now() + (ns and ns + TIMER_SLACK)
    while timeline.now() < deadline:
        alarm = timeline.call_at(deadline, thread.wake)
        try:
            yield from thread.block()
        except Errno:
            if not flags & TIMER_ABSTIME:
                thread.write_if_wanted(remainder, Timespec.from_ns(min(ns, deadline - timeline.now())).pack())
            raise
        finally:
            timeline.cancel(alarm)
    return 0


@system_call
def sys_nanosleep(thread: Thread, request: int, remainder: int) -> Blocking[int]:
    return sys_clock_nanosleep(thread, time.CLOCK_MONOTONIC, 0, request, remainder)


@system_call
def sys_sched_yield(thread: Thread) -> Blocking[int]:
    """Sleep briefly, so that simulated time advances in a loop that only yields."""
    yield from thread.block(deadline=thread.kernel.clock.now + 10 * TICK, on_signal=None)
    return 0
