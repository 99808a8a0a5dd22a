"""Times and timers."""

from typing import Self

from sim.programs.abi.structure import I32, I64, U32, U64, Structure
from sim.world.units import SECOND, US


class Timespec(Structure, c_type="struct timespec", headers="time.h"):
    tv_sec: I64 = 0
    tv_nsec: I64 = 0

    @classmethod
    def from_ns(cls, ns: int) -> Self:
        return cls(*divmod(ns, SECOND))

    @property
    def ns(self) -> int:
        return self.tv_sec * SECOND + self.tv_nsec

    @property
    def is_valid(self) -> bool:
        return self.tv_sec >= 0 and 0 <= self.tv_nsec < SECOND


class Timeval(Structure, c_type="struct timeval", headers="sys/time.h"):
    tv_sec: I64 = 0
    tv_usec: I64 = 0

    @classmethod
    def from_ns(cls, ns: int) -> Self:
        return cls(ns // SECOND, ns % SECOND // US)

    @property
    def ns(self) -> int:
        return self.tv_sec * SECOND + self.tv_usec * US

    @property
    def is_valid(self) -> bool:
        return self.tv_sec >= 0 and 0 <= self.tv_usec * US < SECOND


class Itimerspec(Structure, c_type="struct itimerspec", headers="time.h"):
    it_interval: Timespec
    it_value: Timespec


class Itimerval(Structure, c_type="struct itimerval", headers="sys/time.h"):
    it_interval: Timeval
    it_value: Timeval


class Sigevent(Structure, c_type="struct sigevent", headers="linux/signal.h", size=64):
    sigev_value: U64
    sigev_signo: I32
    sigev_notify: I32
    sigev_notify_thread_id: I32


class Tms(Structure, c_type="struct tms", headers="sys/times.h"):
    tms_utime: I64
    tms_stime: I64
    tms_cutime: I64
    tms_cstime: I64


class Timex(Structure, c_type="struct timex", headers="sys/timex.h", size=208):
    modes: U32 = 0
    offset: I64 = 0
    freq: I64 = 0
    maxerror: I64 = 0
    esterror: I64 = 0
    status: I32 = 0
    constant: I64 = 0
    precision: I64 = 0
    tolerance: I64 = 0
    time: Timeval = Timeval()
    tick: I64 = 0
