"""The standard output of the workload, and the standard input through which the check gets that output."""

import os
import re
import stat
import struct
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from sim.explore.crashes.commands import OUTPUT_FILE
from sim.explore.crashes.reads import END, ReadRecorder
from sim.programs.abi.files import Stat
from sim.programs.linux.credentials import Credentials
from sim.programs.linux.descriptors import Console
from sim.programs.linux.fs.memory_fs import MemoryFile
from sim.programs.linux.fs.vfs import Attributes, Regular
from sim.programs.linux.kernel import LinuxKernel
from sim.programs.linux.tasks import Thread

_PYTHON = re.compile(r"python[\d.]*t?")
_PYTHON_STARTUP_STATS = 2
_TCGETS, _TCSETS, _TCSETSW, _TCSETSF, _TIOCGWINSZ, _TCGETS2 = 0x5401, 0x5402, 0x5403, 0x5404, 0x5413, 0x802C542A
_TERMINAL_ANSWERS = {_TCGETS: bytes(36), _TCGETS2: bytes(44), _TIOCGWINSZ: struct.pack("4H", 24, 4096, 0, 0)}
"""A raw terminal, which translates no newlines, and is so wide that nobody wraps lines."""


class OutputPipe(Console):
    """The workload's standard output. `on_print` gets each write first."""

    def __init__(self, kernel: LinuxKernel, on_print: Callable[[bytes], None]) -> None:
        super().__init__(kernel)
        self.node.opener = lambda _: type(self)(kernel, on_print)
        self._on_print = on_print

    def write(self, thread: Thread, data: bytes) -> int:
        if data:
            self._on_print(data)
        return super().write(thread, data)


class OutputTerminal(OutputPipe):
    """Looks like a terminal, so that C's stdio, Python and others flush each line."""

    mode = stat.S_IFCHR | 0o620
    path = "/dev/console"

    def control(self, thread: Thread, request: int, argument: int) -> int:
        if request in _TERMINAL_ANSWERS:
            thread.write(argument, _TERMINAL_ANSWERS[request])
        elif request not in (_TCSETS, _TCSETSW, _TCSETSF):
            return super().control(thread, request, argument)
        return 0


class InputFile(MemoryFile):
    """The workload's output, as a check sees it. `recorder` hears of each access."""

    recorder: ReadRecorder | None = None

    def __init__(self, kernel: LinuxKernel, printed: bytes) -> None:
        super().__init__(kernel, Attributes(stat.S_IFREG | 0o444))
        self._kernel = kernel
        self._stats_by_pid: Counter[int] = Counter()
        self.replace(printed)

    def replace(self, printed: bytes) -> None:
        self._printed = printed
        self.truncate(0)
        self.write(0, printed)

    def size(self) -> int:
        if self.recorder is not None:
            self.recorder.ask("size", OUTPUT_FILE)
        return len(self._printed)

    def stat(self, caller: Credentials) -> Stat:
        """CPython calls fstat on its standard input twice at startup, and needs only the file's type.

        These calls see an empty file. Otherwise each length of the input would need a snapshot of its own.
        """
        assert self._kernel.current is not None
        process = self._kernel.current.process
        is_python = process.has_executed and _PYTHON.fullmatch(os.path.basename(process.executable))
        if is_python and 0 in process.files and process.files[0].node is self:
            self._stats_by_pid[process.pid] += 1
            if self._stats_by_pid[process.pid] <= _PYTHON_STARTUP_STATS:
                return Regular(self.number, self.attributes).stat(caller)
        return super().stat(caller)

    def read(self, offset: int, size: int) -> bytes:
        if self.recorder is not None:
            self.recorder.ask_range(OUTPUT_FILE, offset, offset + size)
        return self._printed[offset : offset + size]

    @contextmanager
    def mappable(self, *, stores: bool) -> Iterator[int]:
        self.read(0, END)
        with super().mappable(stores=stores) as fd:
            yield fd
