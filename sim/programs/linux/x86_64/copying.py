"""Copies a real process for a snapshot. fork copies its private memory; its threads and shared memory are made anew.

Only its tracer can make a process fork, and another simulator is to trace the copy. In between, the copy is parked:
stopped, and without a tracer.
"""

import ctypes
import os
import re
import signal
import struct
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from mmap import MAP_SHARED, PROT_EXEC, PROT_READ, PROT_WRITE
from pathlib import Path
from typing import NamedTuple

from sim.programs.linux.calls import Errno
from sim.programs.linux.x86_64.abi import PAGE
from sim.programs.linux.x86_64.tracee import (
    _PID,
    _SCRATCH,
    _SCRATCH_BYTES,
    _TID,
    _WATCH_PERIOD,
    GONE,
    MAP_FIXED,
    Launcher,
    Memory,
    Tracee,
    _addresses,
    _tracer,
)

_ATTACH, _DETACH, _GET_REGISTERS, _SET_REGISTERS, _NT_X86_XSTATE = 16, 17, 0x4204, 0x4205, 0x202
_CLONE_PARENT, _CLONE_FLAGS_OF_THREADS = 0x8000, 0x10F00
_SET_DEATH_SIGNAL, _SET_PTRACER = 1, 0x59616D61
_SIGNAL_STACK, _ON_STACK = struct.Struct("QI4xQ"), 1
_FORK_ADVICE = {"dc": (10, 11), "wf": (18, 19)}
"""By their flags in smaps: MADV_DONTFORK and MADV_WIPEONFORK, each with the advice that takes it back."""
_SMAPS = re.compile(r"^(\w+-\w+) (\S{4}) (\w+) \S+ (\d+) *(.*)\n(?:.*\n)*?Swap: *(\d+).*\n(?:.*\n)*?VmFlags:(.*)", re.M)
_PROTECTIONS = {"r": PROT_READ, "w": PROT_WRITE, "x": PROT_EXEC}

_libc = ctypes.CDLL(None, use_errno=True)


def _ptrace(*arguments: int) -> None:
    if _libc.ptrace(*map(ctypes.c_long, arguments)) < 0:
        raise OSError(ctypes.get_errno(), f"ptrace: {os.strerror(ctypes.get_errno())}")


def _vector_registers(request: int, real: Tracee, content: bytes) -> bytes:
    buffer = ctypes.create_string_buffer(content, len(content))
    vector = (ctypes.c_long * 2)(ctypes.addressof(buffer), len(content))
    _ptrace(request, real.tid, _NT_X86_XSTATE, ctypes.addressof(vector))
    return buffer.raw[: vector[1]]


def stop_watching(launcher: Launcher) -> None:
    _tracer().set_watchdog(launcher.watchdog, 0)


def watch_again(launcher: Launcher) -> None:
    """A forked simulator has no timers."""
    launcher.watchdog = _tracer().create_watchdog()
    _tracer().set_watchdog(launcher.watchdog, _WATCH_PERIOD)


def map_here(fd: int, page: memoryview) -> None:
    """Put another file behind a page that the simulator itself has mapped."""
    address = ctypes.addressof(ctypes.c_char.from_buffer(page))
    if _libc.mmap(*map(ctypes.c_long, (address, PAGE, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, fd, 0))) == -1:
        raise OSError(ctypes.get_errno(), "mmap")


class Region(NamedTuple):
    """A mapping of a file in memory. Anonymous shared memory is such a file too."""

    addresses: range
    permissions: str
    offset: int
    inode: int
    is_swapped: bool


class FrozenProcess:
    """A process that never runs again, so that it can be copied any number of times. Its first thread comes first."""

    def __init__(self, threads: Sequence[Tracee]) -> None:
        self._first, *others = threads
        self._others = [(real, *_hidden_state(real)) for real in others]
        self._advice: list[tuple[int, int, int]] = []
        self.regions: list[Region] = []
        smaps = Path(f"/proc/{self._first.pid}/smaps").read_text("latin-1")
        for span, permissions, offset, inode, name, swapped, flags in _SMAPS.findall(smaps):
            addresses = _addresses(span)
            if name.startswith(("/memfd:", "/dev/zero")):
                self.regions.append(Region(addresses, permissions, int(offset, 16), int(inode), swapped != "0"))
            for advice, opposite in (pair for flag, pair in _FORK_ADVICE.items() if flag in flags.split()):
                self._first.call("madvise", addresses.start, len(addresses), opposite)
                self._advice.append((addresses.start, len(addresses), advice))

    def content(self, region: Region) -> Iterator[tuple[int, bytes]]:
        """Yield the pages that any process has touched, each run of them with its offset in the file."""
        real, addresses = self._first, region.addresses
        for start in addresses[:: _SCRATCH_BYTES * PAGE]:
            size = min(addresses.stop - start, _SCRATCH_BYTES * PAGE)
            real.call("mincore", start, size, _SCRATCH)
            for run in re.finditer(rb"[^\0]{1,4096}", real.memory.read(_SCRATCH, size // PAGE)):
                at = start + run.start() * PAGE
                yield region.offset + at - addresses.start, real.memory.read(at, len(run[0]) * PAGE)

    def fork(self) -> int:
        """Return the id of a parked copy. It and its offspring are our own children, in a group of that id."""
        copy = self._first.clone(_CLONE_PARENT | signal.SIGCHLD, 0, 0, is_thread=False)
        copy.memory.close()
        copy.call("setsid")
        copy.call("prctl", _SET_DEATH_SIGNAL, signal.SIGKILL)
        with suppress(Errno):  # a kernel without Yama needs no permission
            copy.call("prctl", _SET_PTRACER, os.getpid())
        os.kill(copy.pid, signal.SIGSTOP)
        _ptrace(_DETACH, copy.pid, 0, 0)
        os.waitid(os.P_PID, copy.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        return copy.pid

    def become(self, pid: int, files: Mapping[int, int]) -> None:
        """In a forked simulator: let the threads stand for those of a parked copy. `files` are by inode."""
        first = Tracee(self._first._launcher, pid, pid)
        _ptrace(_ATTACH, pid, 0, 0)
        if _tracer().adopt(first.address) == GONE:
            raise ProcessLookupError(pid)
        os.kill(pid, signal.SIGCONT)  # it ends the stop of the group, and is dropped like any real signal
        first.memory = Memory(pid)
        for addresses, permissions, offset, inode, _ in self.regions:
            if "s" in permissions:
                protection = sum(_PROTECTIONS.get(letter, 0) for letter in permissions)
                first.map_file(
                    files[inode], addresses.start, len(addresses), protection, MAP_SHARED | MAP_FIXED, offset
                )
        for advice in self._advice:
            first.call("madvise", *advice)
        for real, vectors, signal_stack in self._others:
            thread = first.clone(_CLONE_FLAGS_OF_THREADS, 0, 0, is_thread=True)
            thread.memory.write(_SCRATCH, signal_stack)
            thread.call("sigaltstack", _SCRATCH, 0)
            _vector_registers(_SET_REGISTERS, thread, vectors)
            _rebind(real, thread)
        _rebind(self._first, first)


def _hidden_state(real: Tracee) -> tuple[bytes, bytes]:
    """Return what only the real kernel knows of a thread: its vector registers and its signal stack."""
    real.call("sigaltstack", 0, _SCRATCH)
    base, flags, size = _SIGNAL_STACK.unpack(real.memory.read(_SCRATCH, _SIGNAL_STACK.size))
    return _vector_registers(_GET_REGISTERS, real, bytes(16 << 10)), _SIGNAL_STACK.pack(base, flags & ~_ON_STACK, size)


def _rebind(real: Tracee, copy: Tracee) -> None:
    """Blocked handlers hold `real`. It keeps its general registers, which are stored whenever it resumes."""
    real.pid = real.words[_PID] = copy.pid
    real.tid = real.words[_TID] = copy.tid
    if real.pid == real.tid:
        real.memory.close()
        real.memory._fd = copy.memory._fd
        real.memory.is_from_snapshot = True
