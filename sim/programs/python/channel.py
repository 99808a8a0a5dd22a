"""The simulator's end of the Unix socket to a child process that runs the program under test.

A watchdog kills a program that computes for too long without blocking, or that waits in C code.
"""

import marshal
import os
import signal
import socket
import struct
import sys
import time
from contextlib import suppress
from pathlib import Path
from typing import Any, NoReturn

from sim.programs import cpu_time

BUSY_LIMIT_S = 10.0
"""How many seconds a program may compute, or sleep in C code, without blocking, from the watchdog's first check."""
CHECK_INTERVAL_S = 1.0
"""How often the watchdog checks the CPU time of a child that has not replied."""
_IDLE_CPU_SHARE = 0.01
_BUSY = "the program is in a busy loop; make it wait on a sleep, a lock or a socket"
_ASLEEP = "the program waits in C code, which is not simulated; run this program with `command:` instead of `main:`"


class ProgramFailed(Exception):
    """The program cannot run in the simulator. The message gives the location and the reason."""


def _lifeline(pid: int) -> list[int]:
    """Return the ends of a pipe. When either is closed, also by our own death, Linux kills the process: fcntl(2).

    A child in a busy loop would never see the end of its socket.
    """
    if sys.platform != "linux":
        return []
    import fcntl

    ends = [*os.pipe()]
    with suppress(ProcessLookupError):
        for end in ends:
            fcntl.fcntl(end, fcntl.F_SETOWN, pid)
            fcntl.fcntl(end, fcntl.F_SETSIG, signal.SIGKILL)
            fcntl.fcntl(end, fcntl.F_SETFL, os.O_ASYNC)
    return ends


class Channel:
    """Exchanges frames with the process `pid`. A frame is a four-byte length followed by a marshalled value."""

    def __init__(self, stream: socket.socket) -> None:
        timeout = struct.pack("ll", int(CHECK_INTERVAL_S), int(CHECK_INTERVAL_S % 1 * 1e6))
        stream.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, timeout)  # `settimeout` would add a poll to each read
        self._stream = stream
        self.pid = 0
        self.is_filtered = False
        """Whether the kernel accepted the seccomp filter of the process."""
        self._lifeline: list[int] = []

    def adopt(self, pid: int) -> None:
        """Name the process at the other end, which must not outlive this channel."""
        self.pid, self._lifeline = pid, _lifeline(pid)

    def send(self, message: Any) -> None:
        body = marshal.dumps(message)
        self._stream.sendall(len(body).to_bytes(4, "little") + body)

    def receive(self) -> Any:
        """Wait for one frame. Raises ProgramFailed if the process dies or the watchdog kills it."""
        data = self._read(1 << 16)  # with a larger buffer, malloc would call mmap and munmap on every read
        while len(data) < 4:
            data += self._read(4)
        size = int.from_bytes(data[:4], "little") + 4
        if len(data) < size:
            parts, missing = [data], size - len(data)
            while missing:
                parts.append(self._read(missing))
                missing -= len(parts[-1])
            data = b"".join(parts)
        return marshal.loads(data[4:])

    def _read(self, size: int) -> bytes:
        cpu_times: list[float] = []  # one for each check
        asleep_s = 0.0
        while True:
            try:
                data = self._stream.recv(size)
            except ConnectionError:
                data = b""
            except BlockingIOError:
                cpu_times.append(self.cpu_time())
                if self.pid and len(cpu_times) > 1:
                    if cpu_times[-1] - cpu_times[-2] < _IDLE_CPU_SHARE * CHECK_INTERVAL_S and self._is_asleep():
                        asleep_s += CHECK_INTERVAL_S
                    if max(asleep_s, cpu_times[-1] - cpu_times[0]) > BUSY_LIMIT_S:
                        self._stop(_ASLEEP if asleep_s > BUSY_LIMIT_S else _BUSY)
                continue
            if not data:
                raise ProgramFailed("the process died; a C extension may have crashed, or memory ran out")
            return data

    def cpu_time(self) -> float:
        """Return the CPU seconds that the child has used, or 0 if it is gone."""
        try:
            return time.clock_gettime(~self.pid << 3 | 2)  # the id that clock_getcpuclockid(3) returns on Linux
        except OSError:
            return 0.0

    def _is_asleep(self) -> bool:
        """Whether the child waits by its own choice, and not for a CPU or for the host's disk."""
        try:
            return Path(f"/proc/{self.pid}/stat").read_bytes().rpartition(b") ")[2].startswith(b"S")
        except OSError:
            return False

    def _stop(self, reason: str) -> NoReturn:
        """Ask the child for its current source line with SIGUSR1, then kill it. If it stays in C, it cannot reply."""
        location = ""
        with suppress(OSError, EOFError):
            os.kill(self.pid, signal.SIGUSR1)
            # The child replies with (buffered calls, ("busy", "file:line")).
            _, request = marshal.loads(self._stream.recv(1 << 16)[4:])
            if request[0] == "busy" and request[1]:
                location = f"{request[1]}: "
        with suppress(ProcessLookupError):
            os.kill(self.pid, signal.SIGKILL)
        raise ProgramFailed(location + reason)

    def move_to_copy(self) -> None:
        """Make the blocked child fork, and talk to its copy from now on."""
        own_end, far_end = socket.socketpair()
        self.send("copy")
        self.receive()
        with far_end, self._stream:
            socket.send_fds(self._stream, [b"x"], [far_end.fileno()])
        self._stream = Channel(own_end)._stream
        self.adopt(self.receive())

    def close(self) -> None:
        """End the child without any cleanup."""
        if self._lifeline:
            cpu_time.report(self.cpu_time())
        while self._lifeline:
            os.close(self._lifeline.pop())
        self._stream.close()
