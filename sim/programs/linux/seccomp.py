"""A program's own seccomp filter. It is accepted but not enforced, and the run's notes say so. See seccomp(2)."""

import os
from errno import EACCES, EINVAL, EOPNOTSUPP

from sim.programs.abi.structure import UINT, ULONG, USHORT
from sim.programs.linux.calls import Errno, Int, Unsupported, check_flags, system_call
from sim.programs.linux.tasks import Thread

_MODE_STRICT, _MODE_FILTER = 1, 2
_SET_MODE_STRICT, _SET_MODE_FILTER, _GET_ACTION_AVAIL = range(3)
_TSYNC, _LOG, _SPEC_ALLOW, _NEW_LISTENER, _TSYNC_ESRCH = (1 << bit for bit in range(5))
_ACTIONS = (0x8000_0000, 0, 0x3_0000, 0x5_0000, 0x7FF0_0000, 0x7FFC_0000, 0x7FFF_0000)  # all but USER_NOTIF
_INSTRUCTIONS_MAX, _INSTRUCTION_BYTES = 4096, 8


@system_call
def sys_seccomp(thread: Thread, operation: Int, flags: Int, address: int) -> int:
    if operation == _SET_MODE_FILTER:
        return _add_filter(thread, flags, address)
    if flags or operation not in (_SET_MODE_STRICT, _GET_ACTION_AVAIL) or (operation == _SET_MODE_STRICT and address):
        raise Errno(EINVAL)
    if operation == _SET_MODE_STRICT:
        return set_mode(thread, _MODE_STRICT, 0)
    return 0 if thread.load(UINT, address) in _ACTIONS else -EOPNOTSUPP


def set_mode(thread: Thread, mode: int, address: int) -> int:
    if mode == _MODE_STRICT:
        raise Unsupported("the strict mode of seccomp")
    return _add_filter(thread, 0, address) if mode == _MODE_FILTER else -EINVAL


def _add_filter(thread: Thread, flags: int, address: int) -> int:
    """Accept a filter. Servers first probe with invalid arguments, so errors are checked in the same order as in Linux.

    Linux: kernel/seccomp.c:seccomp_set_mode_filter.
    """
    check_flags(flags, _TSYNC | _LOG | _SPEC_ALLOW | _NEW_LISTENER | _TSYNC_ESRCH)
    count, instructions = thread.load(USHORT, address), thread.load(ULONG, address + ULONG.size)
    if not 0 < count <= _INSTRUCTIONS_MAX:
        raise Errno(EINVAL)
    if not thread.settings.get("no new privileges"):
        raise Errno(EACCES)
    if not instructions:
        raise Errno(EINVAL)
    thread.real.memory.read(instructions, count * _INSTRUCTION_BYTES)
    if flags & _NEW_LISTENER:
        raise Unsupported("a seccomp filter with a listener")
    for member in thread.process.threads if flags & _TSYNC else [thread]:
        member.settings |= {"seccomp": _MODE_FILTER, "no new privileges": 1}
    name = os.path.basename(thread.process.executable)
    thread.kernel.note(f"seccomp filter of {name}", f"{name} has installed a seccomp filter, which is not enforced")
    return 0
