"""Imitates the limits under which a container runs, so that `sim doctor` and the tests can try them anywhere.

It only takes rights away, from one thread and from the processes that this thread starts.
"""

import ctypes
import os
import struct
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from errno import ENOSYS, EPERM
from typing import TypeVar

from sim.programs.linux.x86_64.abi import CALL_NUMBERS

T = TypeVar("T")

_DENIED = """acct add_key bpf clock_settime delete_module finit_module fsconfig fsmount fsopen fspick get_mempolicy
    init_module io_uring_enter io_uring_register io_uring_setup ioperm iopl kcmp kexec_file_load kexec_load keyctl mbind
    mount mount_setattr move_mount move_pages open_by_handle_at open_tree perf_event_open personality pidfd_getfd
    pivot_root quotactl reboot request_key set_mempolicy setdomainname sethostname setns settimeofday swapoff swapon
    sysfs syslog umount2 unshare uselib userfaultfd ustat vhangup vmsplice"""
"""What the default seccomp profile of Docker or podman denies. Both allow some personalities, but not ours."""
_LOAD_NUMBER, _IF_EQUAL, _RETURN = 0x20, 0x15, 0x06
_ERRNO, _ALLOW = 0x5_0000, 0x7FFF_0000
_SET_SECCOMP, _SET_NO_NEW_PRIVS, _MODE_FILTER = 22, 38, 2
_INSTRUCTION = struct.Struct("HBBI")


def under_container_profile(action: Callable[[], T]) -> T:
    """Call `action` in a thread that has such a seccomp filter."""
    with ThreadPoolExecutor(1) as thread:
        thread.submit(install_filter).result()
        return thread.submit(action).result()


def install_filter() -> None:
    rules = [(_LOAD_NUMBER, 0, 0, 0)]
    for name, code in {"clone3": ENOSYS, **dict.fromkeys(_DENIED.split(), EPERM)}.items():
        rules += [(_IF_EQUAL, 0, 1, CALL_NUMBERS[name]), (_RETURN, 0, 0, _ERRNO | code)]
    rules.append((_RETURN, 0, 0, _ALLOW))
    instructions = ctypes.create_string_buffer(b"".join(_INSTRUCTION.pack(*rule) for rule in rules))
    program = ctypes.create_string_buffer(struct.pack("HP", len(rules), ctypes.addressof(instructions)))
    libc = ctypes.CDLL(None, use_errno=True)
    for arguments in ((_SET_NO_NEW_PRIVS, 1, 0), (_SET_SECCOMP, _MODE_FILTER, ctypes.addressof(program))):
        if libc.prctl(*map(ctypes.c_long, (*arguments, 0, 0))):
            raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
