"""The actor that runs a client class as a Linux program, for libraries whose C code does its own I/O."""

import marshal
import os
import sys
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from sim.programs.linux.command import CHANGED_BY_RUNS, Command, Installation, Mount
from sim.programs.linux.descriptors import Console, File
from sim.programs.linux.kernel import LinuxKernel
from sim.programs.linux.node import LinuxNode
from sim.programs.linux.standard_files import Input, Output
from sim.programs.machine.machine import Machine
from sim.programs.promises.workload import WorkloadRunner
from sim.world.own_names import ENGINE_PACKAGE
from sim.world.script import Script

_MAIN = f"{ENGINE_PACKAGE}.programs.python.child.clients.on_linux"
_MARSHAL_VERSION = 2  # later ones mark shared objects, so equal values could give different bytes
_NOT_SHOWN = ("/", "/tmp", "/data")


class LinuxClient(LinuxNode, WorkloadRunner):
    """Starts this Python. It reads its task and steps from descriptor 3, and writes its calls to descriptor 4."""

    def __init__(
        self,
        entry_point: str,
        script: Script,
        environment: Mapping[str, str],
        depends_on: Sequence[str],
        folders: Sequence[str],
        expand: Callable[[str, Machine], str],
    ) -> None:
        start = f"import sys; sys.path[:] = sys.argv[1:]; from {_MAIN} import main; main()"
        self._paths = [path for path in map(os.path.abspath, sys.path) if os.path.exists(path)]
        arguments = [sys.executable, "-u", "-c", start, *self._paths]
        super().__init__(Command(arguments, environment, depends_on=depends_on), folders, expand)
        self._program = entry_point
        self._prepare_workload(entry_point, script)

    def _install(self) -> Installation:
        """Show it all that this Python can import, and the working directory, as a client under `main:` sees them."""
        installation = super()._install()
        paths = [path for path in (*self._paths, os.getcwd()) if path not in _NOT_SHOWN]
        shown = [Mount(path, os.path.realpath(path), CHANGED_BY_RUNS) for path in paths]
        known = {mount.path for mount in installation.mounts}
        return installation._replace(mounts=(*installation.mounts, *(one for one in shown if one.path not in known)))

    def _standard_files(self, kernel: LinuxKernel) -> Sequence[File]:
        self._calls: dict[str, Callable[..., Any]] = {
            **self._begin_workload(),
            "fail": self._fail,
            "received": lambda: self._send(self._received()),
        }
        self._input, self._frames = Input(), bytearray()
        self._send({**self._task(), "folder": os.getcwd()})
        console = Console(kernel)
        return Input().open(kernel, ends=True), console, console, self._input.open(kernel), Output(kernel, self._read)

    def _send(self, value: Any) -> None:
        body = marshal.dumps(value, _MARSHAL_VERSION)
        self._input.write(len(body).to_bytes(4, "little") + body)

    def _read(self, data: bytes) -> None:
        self._frames += data
        while len(self._frames) >= (end := 4 + int.from_bytes(self._frames[:4], "little")):
            name, *arguments = marshal.loads(self._frames[4:end])
            del self._frames[:end]
            self._calls[name](*arguments)

    def _fail(self, reason: str) -> None:
        raise self._abort_error(reason)

    def notify(self, event: tuple[Any, ...]) -> None:
        if event[1] != "step":
            super().notify(event)
        elif self._kernel is not None:
            self._send(event[2])
            self._wake()

    def kill(self) -> None:
        super().kill()
        self._abandon_operations()

    def _on_exit(self, code: int, how: str) -> None:
        if self._is_verifying:
            self._end_verifying("", how)
        elif code and not self.machine.health.has_worked and self._node.incarnation == 1 and self._is_early():
            raise self._exits_at_once("check its imports")
        else:
            self._after_exit(code, how)
