"""Interval timers, POSIX timers and timerfd, on every clock. See setitimer(2), timer_create(2), timerfd_create(2)."""

import os
import time
from collections.abc import Callable
from dataclasses import replace
from errno import EAGAIN, ECANCELED, EINVAL
from select import POLLIN
from signal import ITIMER_PROF, ITIMER_REAL, ITIMER_VIRTUAL, SIGALRM, SIGPROF, SIGVTALRM
from typing import TYPE_CHECKING

from sim.programs.abi.signals import SI_KERNEL, SI_TIMER, Siginfo
from sim.programs.abi.structure import INT, ULONG
from sim.programs.abi.time import Itimerspec, Itimerval, Sigevent, Timespec, Timeval
from sim.programs.linux import signals
from sim.programs.linux.calls import Errno, Int, check_flags, system_call
from sim.programs.linux.clocks import TIMER_ABSTIME, Alarm, Timeline, timeline_of, to_ns
from sim.programs.linux.descriptors import File
from sim.programs.linux.tasks import Process, Thread
from sim.world.units import SECOND, US

if TYPE_CHECKING:
    from sim.programs.linux.kernel import LinuxKernel

_EXPIRY_GAP_MIN = 100 * US  # a timer with a shorter interval reports several expirations at once
_OVERRUNS_MAX = (1 << 31) - 1
_SIGEV_SIGNAL, _SIGEV_NONE, _SIGEV_THREAD, _SIGEV_THREAD_ID = 0, 1, 2, 4
_TFD_TIMER_CANCEL_ON_SET = 2
_ITIMERS = {
    ITIMER_REAL: (time.CLOCK_MONOTONIC, SIGALRM),
    ITIMER_VIRTUAL: (time.CLOCK_PROCESS_CPUTIME_ID, SIGVTALRM),  # all processor time counts as the user's
    ITIMER_PROF: (time.CLOCK_PROCESS_CPUTIME_ID, SIGPROF),
}


class IntervalTimer:
    """The timer behind setitimer, timer_create and timerfd. `on_expiry` receives the number of expirations."""

    def __init__(self, timeline: Timeline, on_expiry: Callable[[int], None]) -> None:
        self._own_timeline = self._timeline = timeline
        self._on_expiry = on_expiry
        self._alarm: Alarm | None = None
        self._deadline = self.interval = self.overruns = 0

    def set(self, value: int, interval: int = 0, *, absolute: bool = False) -> None:
        """Expire after `value` ns, or at the time `value` if `absolute` is set. A value of 0 disarms the timer."""
        if self._alarm is not None:
            self._timeline.cancel(self._alarm)
        self._alarm = None
        self.interval = interval
        self._timeline = self._own_timeline if absolute else self._own_timeline.for_durations()
        if value:
            self._deadline = value if absolute else self._timeline.now() + value
            if self._deadline <= self._timeline.now():
                self._expire()
            else:
                self._alarm = self._timeline.call_at(self._deadline, self._expire)

    def remaining(self, least: int = 1) -> int:
        """Return the time until expiry. An armed timer reports at least `least`, because 0 means disarmed.

        Linux: kernel/time/itimer.c:itimer_get_remtime.
        """
        return 0 if self._alarm is None else max(self._deadline - self._timeline.now(), least)

    def as_itimerspec(self) -> Itimerspec:
        return Itimerspec(Timespec.from_ns(self.interval), Timespec.from_ns(self.remaining()))

    def as_itimerval(self) -> Itimerval:
        return Itimerval(Timeval.from_ns(self.interval), Timeval.from_ns(self.remaining(US)))

    def _expire(self) -> None:
        self._alarm = None
        count = 1
        if self.interval:
            count += (self._timeline.now() - self._deadline) // self.interval
            self._deadline += count * self.interval
            self._alarm = self._timeline.call_at(self._deadline + max(_EXPIRY_GAP_MIN - self.interval, 0), self._expire)
        self._on_expiry(count)


def _value_and_interval(setting: Itimerspec | Itimerval) -> tuple[int, int]:
    return to_ns(setting.it_value), to_ns(setting.it_interval)


# Interval timers.


def _itimer(thread: Thread, which: int) -> IntervalTimer:
    if which not in _ITIMERS:
        raise Errno(EINVAL)
    process = thread.process
    clock_id, number = _ITIMERS[which]

    def expire(_: int) -> None:
        target = None if which == ITIMER_REAL else _running_thread(process, number)
        signals.send(process, Siginfo(number, si_code=SI_KERNEL), target)

    if which not in process.itimers:
        process.itimers[which] = IntervalTimer(timeline_of(thread, clock_id), expire)
    return process.itimers[which]


def _running_thread(process: Process, number: int) -> Thread | None:
    """Return the thread that consumed the CPU time, unless it blocks the signal. Profilers rely on this choice."""
    thread = process.kernel.current
    return thread if thread in process.threads and not thread.mask >> number - 1 & 1 else None


@system_call
def sys_setitimer(thread: Thread, which: Int, new: int, old: int) -> int:
    timer = _itimer(thread, which)
    # Linux treats a NULL `new` as a request to disarm the timer; see setitimer(2).
    value, interval = _value_and_interval(thread.load(Itimerval, new)) if new else (0, 0)
    thread.write_if_wanted(old, timer.as_itimerval().pack())
    timer.set(value, interval)
    return 0


@system_call
def sys_getitimer(thread: Thread, which: Int, address: int) -> int:
    thread.store(address, _itimer(thread, which).as_itimerval())
    return 0


@system_call
def sys_alarm(thread: Thread, seconds: Int) -> int:
    """Return the seconds left on the previous alarm, rounded. The result is at least 1 if an alarm was pending.

    Linux: kernel/time/itimer.c:alarm_setitimer.
    """
    timer = _itimer(thread, ITIMER_REAL)
    remaining = timer.remaining()
    timer.set(seconds % (1 << 32) * SECOND)
    return max((remaining + SECOND // 2) // SECOND, 1) if remaining else 0


# POSIX timers.


@system_call
def sys_timer_create(thread: Thread, clock_id: Int, event_address: int, address: int) -> int:
    process = thread.process
    timeline = timeline_of(thread, clock_id)
    timer_id = max(process.timers, default=-1) + 1
    # Without a sigevent, the timer sends SIGALRM with its id as the value; see timer_create(2).
    event = thread.load(Sigevent, event_address) if event_address else Sigevent(timer_id, SIGALRM, _SIGEV_SIGNAL, 0)
    how = event.sigev_notify
    target = None
    if how == _SIGEV_THREAD_ID:
        target = next((other for other in process.threads if other.tid == event.sigev_notify_thread_id), None)
    if how not in (_SIGEV_SIGNAL, _SIGEV_NONE, _SIGEV_THREAD) and target is None:
        raise Errno(EINVAL)
    if how != _SIGEV_NONE and not 0 < event.sigev_signo <= signals.SIGNAL_MAX:
        raise Errno(EINVAL)
    signal = Siginfo(event.sigev_signo, si_code=SI_TIMER, si_pid=timer_id, si_value=event.sigev_value)

    def expire(count: int) -> None:
        """A timer has at most one pending signal. Further expirations count as overruns; see timer_getoverrun(2)."""
        pending = (target or process).pending
        last = replace(signal, si_uid=timer.overruns)
        timer.overruns = min(timer.overruns + count if last in pending else count - 1, _OVERRUNS_MAX)
        if last in pending:
            pending[pending.index(last)] = replace(signal, si_uid=timer.overruns)
        elif how != _SIGEV_NONE:
            signals.send(process, replace(signal, si_uid=timer.overruns), target)

    timer = IntervalTimer(timeline, expire)
    thread.write(address, INT.pack(timer_id))
    process.timers[timer_id] = timer
    return 0


def _posix_timer(thread: Thread, timer_id: int) -> IntervalTimer:
    if timer_id not in thread.process.timers:
        raise Errno(EINVAL)
    return thread.process.timers[timer_id]


@system_call
def sys_timer_settime(thread: Thread, timer_id: Int, flags: Int, new: int, old: int) -> int:
    timer = _posix_timer(thread, timer_id)
    value, interval = _value_and_interval(thread.load(Itimerspec, new))
    thread.write_if_wanted(old, timer.as_itimerspec().pack())
    timer.set(value, interval, absolute=bool(flags & TIMER_ABSTIME))
    return 0


@system_call
def sys_timer_gettime(thread: Thread, timer_id: Int, address: int) -> int:
    thread.store(address, _posix_timer(thread, timer_id).as_itimerspec())
    return 0


@system_call
def sys_timer_getoverrun(thread: Thread, timer_id: Int) -> int:
    return _posix_timer(thread, timer_id).overruns


@system_call
def sys_timer_delete(thread: Thread, timer_id: Int) -> int:
    _posix_timer(thread, timer_id).set(0)
    del thread.process.timers[timer_id]
    return 0


# Timers as files.


class TimerFd(File):
    """See timerfd_create(2)."""

    def __init__(self, kernel: "LinuxKernel", timeline: Timeline, *, is_realtime: bool) -> None:
        super().__init__(kernel)
        self.timer = IntervalTimer(timeline, self._expire)
        self._is_realtime = is_realtime
        self._expirations = 0
        self._is_cancelled = False

    def set(self, value: int, interval: int, flags: int) -> None:
        self._expirations = 0
        self._is_cancelled = False
        self.kernel.clock.on_step.pop(self, None)
        # TFD_TIMER_CANCEL_ON_SET applies only to an absolute wall-clock timer. A step of the clock then makes the next
        # read fail with ECANCELED. Linux: fs/timerfd.c:timerfd_setup_cancel.
        if self._is_realtime and flags == TIMER_ABSTIME | _TFD_TIMER_CANCEL_ON_SET:
            self.kernel.clock.on_step[self] = self._cancel
        self.timer.set(value, interval, absolute=bool(flags & TIMER_ABSTIME))

    def _cancel(self) -> None:
        self._is_cancelled = True
        self._expire(1)

    def _expire(self, count: int) -> None:
        self._expirations += count
        self.notify(POLLIN)

    def poll(self, thread: Thread) -> int:
        return POLLIN if self._expirations else 0

    def read(self, thread: Thread, size: int) -> bytes:
        if size < ULONG.size or not self._expirations:
            raise Errno(EINVAL if size < ULONG.size else EAGAIN)
        count = self._expirations
        self._expirations = 0
        if self._is_cancelled:
            self._is_cancelled = False
            raise Errno(ECANCELED)
        return ULONG.pack(count)

    def release(self) -> None:
        self.set(0, 0, 0)


@system_call
def sys_timerfd_create(thread: Thread, clock_id: Int, flags: Int) -> int:
    check_flags(flags, os.O_CLOEXEC | os.O_NONBLOCK)
    if clock_id not in (time.CLOCK_REALTIME, time.CLOCK_MONOTONIC, time.CLOCK_BOOTTIME):
        raise Errno(EINVAL)
    file = TimerFd(thread.kernel, timeline_of(thread, clock_id), is_realtime=clock_id == time.CLOCK_REALTIME)
    return thread.process.install(file, flags)


@system_call
def sys_timerfd_settime(thread: Thread, fd: Int, flags: Int, new: int, old: int) -> int:
    file = thread.file(fd).as_a(TimerFd)
    check_flags(flags, TIMER_ABSTIME | _TFD_TIMER_CANCEL_ON_SET)
    value, interval = _value_and_interval(thread.load(Itimerspec, new))
    thread.write_if_wanted(old, file.timer.as_itimerspec().pack())
    file.set(value, interval, flags)
    return 0


@system_call
def sys_timerfd_gettime(thread: Thread, fd: Int, address: int) -> int:
    thread.store(address, thread.file(fd).as_a(TimerFd).timer.as_itimerspec())
    return 0
