"""Forks a whole world: the simulator, the Linux programs with their threads and shared memory, and the Python nodes.

The simulator's own fork copies what cannot be pickled, such as the generators of blocked calls. One copy runs at a
time, because all share the fork servers and the sockets on which files are lent.
"""

import ctypes
import gc
import os
import pickle
import signal
import warnings
from collections.abc import Callable, Sequence
from contextlib import ExitStack, closing, suppress
from multiprocessing import Pipe
from pathlib import Path
from typing import TypeVar

from sim.programs import cpu_affinity
from sim.programs.linux.kernel import LinuxKernel
from sim.programs.linux.node import LinuxNode
from sim.programs.linux.real_files import extents, memfd_create
from sim.programs.linux.x86_64 import copying
from sim.programs.python import launcher
from sim.programs.python.node import PythonNode
from sim.world.world import World

T = TypeVar("T")

_SET_DEATH_SIGNAL = 1
_POLL_S = 0.2  # a watchdog can interrupt this thread only between two waits


class CannotCopy(Exception):
    """A copy of the world would differ from it, or has not come to its end."""


class _FrozenKernel:
    def __init__(self, kernel: LinuxKernel) -> None:
        self._kernel = kernel
        alive = [process for process in kernel.processes.values() if process.status is None]
        if len({process.space for process in alive}) < len(alive):
            raise CannotCopy("two processes share all memory, as during vfork")
        copying.stop_watching(kernel._launcher)
        self.processes = [
            copying.FrozenProcess([*dict.fromkeys((one.real, *(thread.real for thread in one.threads)))])
            for one in alive
        ]
        self.files = {os.fstat(fd).st_ino: fd for fd, is_memory in kernel.real_files._open.items() if is_memory}
        regions = {region: process for process in self.processes for region in process.regions}
        code = {region.inode for region in regions if "x" in region.permissions}
        if any("p" in one.permissions and one.inode in self.files and one.inode not in code for one in regions):
            raise CannotCopy("a file that may change is mapped privately")
        self._recover_files(
            {one: regions[one] for one in regions if "s" in one.permissions and one.inode not in self.files}
        )

    def _recover_files(self, regions: dict[copying.Region, copying.FrozenProcess]) -> None:
        """Read the shared memory to which no descriptor leads: anonymous mappings, and deleted files."""
        for region, process in regions.items():
            if region.is_swapped:
                raise CannotCopy("shared memory is swapped out")
            if region.inode not in self.files:
                size = max(one.offset + len(one.addresses) for one in regions if one.inode == region.inode)
                self.files[region.inode] = self._kernel.real_files.memory(size)
            for offset, data in process.content(region):
                os.pwrite(self.files[region.inode], data, offset)

    def thaw(self, pids: Sequence[int]) -> None:
        kernel = self._kernel
        for fd in self.files.values():
            _replace_by_copy(fd)
        kernel.disk.mirrored = {os.fstat(self.files[old]).st_ino: file for old, file in kernel.disk.mirrored.items()}
        copying.map_here(kernel.clock.fd, kernel.clock.page)
        copying.watch_again(kernel._launcher)
        for process, pid in zip(self.processes, pids, strict=True):
            cpu_affinity.pin(pid)
            process.become(pid, self.files)


def _replace_by_copy(fd: int) -> None:
    copy, size = memfd_create(), os.fstat(fd).st_size
    os.ftruncate(copy, size)
    for start, end in extents(fd, 0, size):
        at = os.lseek(copy, start, os.SEEK_SET)
        while at < end:
            at += os.sendfile(copy, fd, at, end - at)
    os.dup2(copy, fd, inheritable=False)
    os.close(copy)


def _check_python_process(pid: int) -> None:
    process = Path(f"/proc/{pid}")
    if len(os.listdir(process / "task")) > 1:
        raise CannotCopy("C code in a Python program has started threads")
    if b" rw-s " in (process / "maps").read_bytes():
        raise CannotCopy("a Python program has shared memory")
    if any(fd.is_file() or fd.is_fifo() for fd in (process / "fd").iterdir() if int(fd.name) > 2):
        raise CannotCopy("a Python program has a file of the host open, whose offset the copies would share")


def _resident_bytes(pid: int) -> int:
    """Count only anonymous memory. Files of the host are shared with all other runs."""
    _, resident, of_files = map(int, Path(f"/proc/{pid}/statm").read_bytes().split()[:3])
    return (resident - of_files) * os.sysconf("SC_PAGE_SIZE")


class FrozenWorld:
    """A world between two events, which must never run again. Only the thread that has run it can copy it."""

    def __init__(self, world: World) -> None:
        cpu_affinity.unpin()
        actors = [node.actor for node in world.nodes_and_twins]
        kernels = [one._kernel for one in actors if isinstance(one, LinuxNode) and one._kernel]
        self._kernels = [_FrozenKernel(kernel) for kernel in kernels]
        self._channels = [one._channel for one in actors if isinstance(one, PythonNode) and one._channel]
        for channel in self._channels:
            _check_python_process(channel.pid)
        launcher.start_all_hash_seeds()
        pids = [one.real.pid for kernel in kernels for one in kernel.processes.values() if one.status is None]
        disks = filter(None, (node.disk_if_created for node in world.nodes_and_twins))
        self.size_bytes = (
            sum(map(_resident_bytes, (*pids, *(channel.pid for channel in self._channels))))
            + sum(os.fstat(fd).st_blocks * 512 for kernel in self._kernels for fd in kernel.files.values())
            + sum(len(inode.cached) for disk in disks for inode in disk.inodes())
        )

    def in_copy(self, action: Callable[[], T]) -> T:
        """Call `action` in a forked simulator with a world of its own. After any exception, close the frozen world."""
        with ExitStack() as stack:
            pids: list[list[int]] = []
            groups = stack.enter_context(closing(_Groups()))
            for kernel in self._kernels:
                pids.append([])
                for process in kernel.processes:
                    pids[-1].append(pid := process.fork())
                    groups.add(pid)
            reader, writer = map(stack.enter_context, Pipe(duplex=False))
            with warnings.catch_warnings(action="ignore", category=DeprecationWarning):  # a watchdog is a thread
                child = os.fork()
            if not child:
                try:
                    writer.send_bytes(self._answer(pids, action))
                finally:
                    os._exit(0)
            stack.callback(_kill_and_reap, child)
            writer.close()
            while not reader.poll(_POLL_S):
                groups.reap()
            answer: T | CannotCopy = reader.recv()
        if isinstance(answer, CannotCopy):
            raise answer
        return answer

    def _answer(self, pids: Sequence[Sequence[int]], action: Callable[[], object]) -> bytes:
        try:
            ctypes.CDLL(None).prctl(_SET_DEATH_SIGNAL, signal.SIGKILL)
            gc.freeze()  # a collection would write to every page
            launcher.inherit_fork_servers()
            for kernel, own in zip(self._kernels, pids, strict=True):
                kernel.thaw(own)
            for channel in self._channels:
                channel.move_to_copy()
                cpu_affinity.pin(channel.pid)
            answer = action()
            if any(one._kernel._launcher.has_shown_copy for one in self._kernels):
                raise CannotCopy("a program has read its memory mappings, which differ in a copy")
            return pickle.dumps(answer)
        except Exception as error:
            return pickle.dumps(CannotCopy(repr(error)))


class _Groups(set[int]):
    """The process groups of a copy. Whatever its programs start is our child, and holds an id until we reap it."""

    def reap(self) -> None:
        for group in [*self]:
            try:
                while os.waitpid(-group, os.WNOHANG)[0]:
                    pass
            except ChildProcessError:  # its id is no longer ours
                self.remove(group)

    def close(self) -> None:
        for group in self:
            _kill_and_reap(-group)


def _kill_and_reap(pid: int) -> None:
    """End a child, or with a negative id a group of them. The id is ours until then."""
    with suppress(ProcessLookupError):
        os.kill(pid, signal.SIGKILL)
    with suppress(ChildProcessError):
        while True:
            os.waitpid(pid, 0)
