"""What a signal carries. See sigaction(2) and signalfd(2)."""

from typing import Self

from sim.programs.abi.structure import I32, U32, U64, Structure

SI_USER, SI_KERNEL, SI_TIMER, SI_TKILL = 0, 0x80, -2, -6


class Siginfo(Structure, c_type="siginfo_t", headers="signal.h", size=128):
    """The last three fields overlay a union.

    A timer has its id and its overruns in place of the sender, a child its status in place of the value, and a fault
    its address in place of the sender.
    """

    si_signo: I32
    si_errno: I32 = 0
    si_code: I32 = 0
    _padding: I32 = 0
    si_pid: I32 = 0
    si_uid: U32 = 0
    si_value: U64 = 0

    @classmethod
    def for_poll(cls, number: int, code: int, band: int, fd: int) -> Self:
        return cls(number, si_code=code, si_pid=band, si_value=fd % (1 << 32))


class SignalfdSiginfo(Structure, c_type="struct signalfd_siginfo", headers="sys/signalfd.h", size=128):
    ssi_signo: U32
    ssi_errno: I32 = 0
    ssi_code: I32 = 0
    ssi_pid: U32 = 0
    ssi_uid: U32 = 0
    ssi_fd: I32 = 0
    ssi_tid: U32 = 0
    ssi_band: U32 = 0
    ssi_overrun: U32 = 0
    ssi_trapno: U32 = 0
    ssi_status: U32 = 0
    ssi_int: U32 = 0
    ssi_ptr: U64 = 0
