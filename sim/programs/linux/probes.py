"""Probes of readiness. Like the health check of a container, each runs on the node that it tests."""

import os
import re
from collections.abc import Callable, Mapping, Sequence
from signal import SIGKILL
from typing import Any
from urllib.parse import quote, urlsplit

from sim.programs.health import excerpt
from sim.programs.linux import processes
from sim.programs.linux.fs.vfs import Directory, Regular
from sim.programs.linux.kernel import LinuxKernel
from sim.programs.linux.standard_files import Input, Output
from sim.programs.linux.tasks import Process
from sim.programs.machine.addresses import LOOPBACK
from sim.programs.supervised import decode_output

_HEAD_BYTES_MAX = 1024
_OUTPUT_BYTES_MAX = 1 << 16


class Attempt:
    """One try. It begins when it is made. `outcome` is None until it ends, then "" if it passed, or else the reason."""

    outcome: str | None = None

    def poll(self) -> None:
        """Update `outcome`."""

    def close(self) -> None:
        raise NotImplementedError


class HttpAttempt(Attempt):
    """A GET over the node's own TCP, without a process. The node passes it the events of the socket `handle`."""

    def __init__(self, kernel: LinuxKernel, url: str) -> None:
        parts, self._machine, self.handle = urlsplit(url), kernel.machine, kernel.next_serial()
        target = quote((parts.path or "/") + (parts.query and f"?{parts.query}"), safe="%/?&=:@+,;")
        self._request = f"GET {target} HTTP/1.1\r\nHost: {parts.netloc}\r\nConnection: close\r\n\r\n".encode()
        self._head, self._is_connected = b"", False
        host = parts.hostname or ""
        address = self._machine.addresses.hosts.get(host, [LOOPBACK if host == "localhost" else host])[0]
        self._machine.connect(self.handle, address, (address, parts.port or 80), reuse_address=False)

    def on_event(self, name: str, *arguments: Any) -> None:
        if name == "connected":
            self._is_connected = True
        elif name == "data":
            self._head += arguments[0][: _HEAD_BYTES_MAX - len(self._head)]
            self._machine.on_data_read(self.handle, len(arguments[0]))
        elif name in ("eof", "error") and self.outcome is None:  # to close earlier would reset the server's socket
            line = decode_output(self._head).partition("\r\n")[0]
            problem = f"it answered {line!r}" if line else os.strerror(arguments[0]) if arguments else "it hung up"
            self.outcome = "" if re.match(r"HTTP/\S+ [23]\d\d", line) else problem

    def poll(self) -> None:
        if self._is_connected and self._request:
            self._machine.send(self.handle, self._request)
            self._request = b""
        elif re.match(rb"HTTP/\S+ [23]\d\d", self._head):  # a server may keep the connection open
            self.outcome = ""

    def close(self) -> None:
        self._machine.close_socket(self.handle)


class CommandAttempt(Attempt):
    """A further process of the node. `log` receives its output in whole lines."""

    def __init__(
        self,
        kernel: LinuxKernel,
        cwd: Directory,
        path: str,
        arguments: Sequence[str],
        environment: Mapping[str, str],
        log: Callable[[bytes], None] = lambda _: None,
    ) -> None:
        self.xml_files: dict[str, Regular] = {}
        """What a test command may have written as its report."""
        self._output = bytearray()
        self._log = log
        self._partial_line = b""
        output = Output(kernel, self._receive)
        stdio = (Input().open(kernel, ends=True), output, output)
        self.process: Process = kernel.spawn(cwd, path, arguments, environment, stdio)

    def _receive(self, data: bytes) -> None:
        self._output += data
        del self._output[:-_OUTPUT_BYTES_MAX]
        lines, newline, self._partial_line = (self._partial_line + data).rpartition(b"\n")
        self._log(lines + newline)

    def lines(self) -> list[str]:
        """Return the end of its output."""
        return decode_output(bytes(self._output)).splitlines()

    def poll(self) -> None:
        if (status := self.process.status) is not None:
            self._receive(b"\n" if self._partial_line else b"")
            words = excerpt(self.lines())
            self.outcome = f"status {os.waitstatus_to_exitcode(status)}{words and f': {words}'}" if status else ""

    def close(self) -> None:
        for process in list(self.process.kernel.processes.values()):
            if process.session == self.process.pid:
                processes.end_process(process, SIGKILL)
