"""A seccomp filter that stops C extensions from bypassing the simulated network and disk.

The kernel then fails every call that creates a socket, opens a file for writing or executes a program. Some containers
forbid filters. In those containers, the only protection is that the simulator refuses to import modules that are known
to bypass it, such as `uvloop`.
"""

import ctypes
import errno
import os
import struct

_BPF_LOAD, _BPF_JEQ, _BPF_JSET, _BPF_RET = 0x20, 0x15, 0x45, 0x06
_ALLOW, _ERRNO = 0x7FFF_0000, 0x0005_0000
_NR, _ARCH, _ARG1, _ARG2 = 0, 4, 24, 32  # offsets in struct seccomp_data
_WRITE_FLAGS = os.O_WRONLY | os.O_RDWR | os.O_CREAT

_SYSCALLS = {
    "x86_64": (0xC000_003E, {"socket": 41, "execve": 59, "execveat": 322, "creat": 85}, {2: _ARG1, 257: _ARG2}),
    "aarch64": (0xC000_00B7, {"socket": 198, "execve": 221, "execveat": 281}, {56: _ARG2}),
}
"""Machine type -> (AUDIT_ARCH value, denied system calls, {number of an open call: offset of its flags})."""


def _instruction(code: int, value: int, jump_true: int = 0, jump_false: int = 0) -> bytes:
    return struct.pack("<HBBI", code, jump_true, jump_false, value)


def _build_filter(architecture: int, denied: dict[str, int], open_calls: dict[int, int]) -> bytes:
    allow = _instruction(_BPF_RET, _ALLOW)
    program = [
        _instruction(_BPF_LOAD, _ARCH),
        _instruction(_BPF_JEQ, architecture, jump_true=1),
        allow,
        _instruction(_BPF_LOAD, _NR),
    ]
    for number in denied.values():
        program += [_instruction(_BPF_JEQ, number, jump_false=1), _instruction(_BPF_RET, _ERRNO | errno.EACCES)]
    for number, flags in open_calls.items():
        program += [
            _instruction(_BPF_JEQ, number, jump_false=4),
            _instruction(_BPF_LOAD, flags),
            _instruction(_BPF_JSET, _WRITE_FLAGS, jump_false=1),
            _instruction(_BPF_RET, _ERRNO | errno.EROFS),
            allow,
        ]
    return b"".join([*program, allow])


def install() -> bool:
    """Install the filter for this process and its descendants. Returns whether the kernel accepted it."""
    syscalls = _SYSCALLS.get(os.uname().machine)
    if syscalls is None:
        return False
    code = ctypes.create_string_buffer(_build_filter(*syscalls))
    program = struct.pack("HxxxxxxP", (len(code) - 1) // 8, ctypes.addressof(code))  # struct sock_fprog
    prctl = ctypes.CDLL(None, use_errno=True).prctl
    no_new_privileges, set_seccomp, mode_filter = 38, 22, 2
    return not prctl(no_new_privileges, 1, 0, 0, 0) and not prctl(set_seccomp, mode_filter, program, 0, 0)
