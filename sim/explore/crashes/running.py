"""Runs the commands of a crash test as a scenario with one node, and records the points at which it can crash."""

import json
import os
import stat
from dataclasses import dataclass, field
from functools import lru_cache
from typing import Final, NamedTuple

from sim.execution.running import Running
from sim.explore.crashes import disks
from sim.explore.crashes.backtrace import Stack, capture_stack
from sim.explore.crashes.commands import OUTPUT_FILE, CrashTest, CrashTestError
from sim.explore.crashes.disks import SavedDisk, Snapshot
from sim.model import Model, Parameters, System
from sim.programs.linux.calls import Stuck
from sim.programs.linux.command import Command, Installation
from sim.programs.linux.descriptors import Console, File
from sim.programs.linux.fs.files import RegularFile
from sim.programs.linux.fs.vfs import Attributes, Directory, Entry, Regular
from sim.programs.linux.kernel import LinuxKernel
from sim.programs.linux.linux_machine import LinuxMachine
from sim.programs.linux.node import LinuxNode
from sim.programs.linux.tasks import Thread
from sim.scenario.loader import LoadedScenario, load_text
from sim.world.crash_site import ModelCrash
from sim.world.disk.calls import FileCall
from sim.world.disk.promises import FileSystemName
from sim.world.node import Node
from sim.world.quantities import show_exact_ns
from sim.world.streams import Stream
from sim.world.units import SECOND, format_ns

NOT_FILE_CALLS: Final = ("start", "store", "print", "exit")
"""The names of the other points. A `store` stands for those through a mapping since the previous point."""
_FAULTS: Final[dict[str, dict[str, object]]] = {
    "kill": {"for": "1s", "crash": {"nodes": "n1", "disk": "keep"}},
    "failing-fsync": {"disk": {"nodes": "n1", "failing-fsync": 1}},
    "full-disk": {"for": "10ms", "disk": {"nodes": "n1", "full": "0B"}},
}
_SAVED_BYTES_MAX = 2 << 30
_DAY = 24 * 3600 * SECOND
_installations: dict[tuple[str, ...], Installation] = {}


@dataclass(frozen=True)
class Trial:
    """Commands that run in turn on a disk, such as ("workload", "check"). `printed` is the workload's earlier output.

    Each of `faults` is a key of `_FAULTS`, and the number of file calls after which it comes. Trials that follow each
    other on one disk count their `day` up, so that clocks go forward and process ids differ.
    """

    test: CrashTest
    filesystem: FileSystemName
    roles: tuple[str, ...]
    disk: SavedDisk
    day: int
    printed: bytes = b""
    faults: tuple[tuple[str, int], ...] = ()


class Point(NamedTuple):
    """The moment behind a call. `text` is what a print has written.

    `calls` counts the file calls so far, `printed` the workload's bytes of output, and `used` the disk's bytes in use.
    `serial` is at least that of every change so far, and below that of every later one.
    """

    name: str
    file: str
    target: str
    offset: int
    size: int
    text: str
    role: str
    calls: int
    printed: int
    used: int
    serial: int
    disk: Snapshot
    stack: Stack | None


class Outcome(NamedTuple):
    """How the last command of a trial ended. `failure` is empty for the status 0.

    `calls` are the names and files of its file calls. `refused` names the calls that the simulator lacks.
    """

    failure: str
    calls: tuple[tuple[str, str], ...]
    refused: tuple[str, ...]


@dataclass
class Recording:
    """A trial with its points, and all that the workload has printed."""

    trial: Trial
    points: list[Point] = field(default_factory=list)
    printed: bytearray = field(default_factory=bytearray)
    outcome: Outcome = Outcome("", (), ())


def run(trial: Trial, *, points: bool = False, stacks: bool = False) -> Recording:
    """Run a trial. Only with `points` does the recording have any, and only with `stacks` do these have one."""
    test = trial.test
    scenario = _scenario(test, trial.filesystem, trial.roles, trial.faults)
    running = Running(scenario, Stream(test.seed, "day", trial.day).word() >> 1, keep_trace=False)
    node = running.world.nodes["n1"]
    node.clock.jump(trial.day * _DAY)
    machine = node.machine = _RecordingMachine(node, trial, points=points, stacks=stacks)
    notes: tuple[str, ...] = ()
    try:
        notes = running.finish().notes
    except ModelCrash as error:
        if isinstance(error.__cause__, CrashTestError):
            raise error.__cause__ from None
        if not isinstance(error.__cause__, ModelCrash):
            raise
        if not isinstance(error.__cause__.__context__, Stuck):
            raise CrashTestError(f"--{machine.role}: {error.site.error}") from None
    failure = machine.failure
    if failure is None:
        failure = f"does not end within {format_ns(test.timeout_ns)}"
        machine.add_point("exit")
    refused = tuple(note.partition(": ")[2] for note in notes if note.startswith("refused on"))
    machine.recording.outcome = Outcome(failure, tuple(machine.file_calls), refused)
    return machine.recording


@lru_cache(maxsize=16)
def _scenario(
    test: CrashTest, filesystem: FileSystemName, roles: tuple[str, ...], faults: tuple[tuple[str, int], ...]
) -> LoadedScenario:
    commands = [test.command(role) for role in roles]
    parameters = {
        "commands": [command.arguments for command in commands],
        "helpers": [command.helpers for command in commands],
        "environment": commands[0].environment,
        "mounts": test.mounts,
    }
    scenario = {
        "version": 1,
        "name": "crash",
        "duration": show_exact_ns(len(roles) * (test.timeout_ns + SECOND)),
        "settle": "0s",
        "systems": {"store": {"model": f"{__name__}:MODEL", "nodes": 1, "parameters": parameters}},
        "machines": {"filesystem": filesystem},
        "recovery": {"required": False},
        "faults": [
            ({"after": {"call": "any", "nth": calls}} if calls else {"at": "0s"}) | _FAULTS[kind]
            for kind, calls in faults
        ],
    }
    return load_text(json.dumps(scenario), os.path.join(test.folder, "crash.yaml"))


class _RecordingMachine(LinuxMachine):
    """Begins with the disk of a trial, and outlives its commands."""

    def __init__(self, node: Node, trial: Trial, *, points: bool, stacks: bool) -> None:
        super().__init__(node)
        self.recording = Recording(trial, printed=bytearray(trial.printed))
        self.has_points = points
        self.failure: str | None = None
        self.file_calls: list[tuple[str, str]] = []
        self._has_stacks = stacks
        self._saved_bytes = 0
        disks.lay(trial.disk, node.disk.volume, self.attributes)
        self.imaged_disk = node.disk.replacements
        self.world.file_call_observers.append(self._on_file_call)

    @property
    def role(self) -> str:
        return self.recording.trial.roles[self.node.incarnation - 1]

    def _on_file_call(self, _: str, call: FileCall) -> None:
        self.file_calls.append((call.name, call.file))
        self.add_point(*call)

    def add_point(
        self, name: str, file: str = "", target: str = "", offset: int = 0, size: int = 0, text: str = ""
    ) -> None:
        if not self.has_points:
            return
        points = self.recording.points
        volume = self.node.disk.volume
        previous = points[-1].disk if points else None
        snapshot = disks.take_snapshot(volume, self.attributes, previous)
        shared = {id(saved.data) for saved in previous.files.values()} if previous else set()
        self._saved_bytes += sum(len(saved.data) for saved in snapshot.files.values() if id(saved.data) not in shared)
        self._saved_bytes += 8 * len(snapshot.pending) + 200 * len(snapshot.files)
        if self._saved_bytes > _SAVED_BYTES_MAX:
            raise CrashTestError(
                f"the disks of the first {len(points):,} calls take over {_SAVED_BYTES_MAX >> 30} GiB; "
                "use a shorter workload, or smaller files"
            )
        thread = self.kernel.current if self.kernel is not None and not self.kernel.halted else None
        stack = capture_stack(thread.real) if self._has_stacks and thread is not None and not thread.ended else None
        serial = max(points[-1].serial if points else 0, snapshot.pending[-1].serial if snapshot.pending else 0)
        points.append(
            Point(
                name, file, target, offset, size, text, self.role, len(self.file_calls), len(self.recording.printed),
                volume.used(), serial, snapshot, stack,
            )
        )  # fmt: skip


class _WorkloadOutput(Console):
    """The standard output of the workload. Every write is a point, because it may promise something."""

    def __init__(self, kernel: LinuxKernel, machine: _RecordingMachine) -> None:
        super().__init__(kernel)
        self.node.opener = lambda _: _WorkloadOutput(kernel, machine)
        self._machine = machine

    def write(self, thread: Thread, data: bytes) -> int:
        if data:
            self.kernel.disk.collect_stores()
            self._machine.recording.printed += data
            self._machine.add_point("print", text=data.decode(errors="replace").strip())
        return super().write(thread, data)


class _CommandNode(LinuxNode):
    """Runs the next command of the trial. The run ends with the last."""

    machine: _RecordingMachine

    def _install(self) -> Installation:
        """Finding the programs again for each disk would take a sixth of the time."""
        key = (repr(self._command), *self._folders)
        if key not in _installations:
            _installations[key] = super()._install()
        return _installations[key]

    def _standard_files(self, kernel: LinuxKernel) -> list[File]:
        machine = self.machine
        self._began_ns = machine.world.now
        if machine.has_points:
            kernel.disk.on_store = lambda name: machine.add_point("store", name)
            machine.add_point("start")
        folder, name = os.path.split(OUTPUT_FILE)
        directory = kernel.root.lookup(folder[1:])
        assert isinstance(directory, Directory)
        printed = directory.create(name, Attributes(stat.S_IFREG | 0o444))
        assert isinstance(printed, Regular)
        printed.write(0, bytes(machine.recording.printed))
        output = _WorkloadOutput(kernel, machine) if machine.role == "workload" else Console(kernel)
        return [RegularFile(kernel, Entry(directory, name, printed), os.O_RDONLY), output, Console(kernel)]

    def _after_exit(self, code: int, message: str, location: str = "") -> None:
        super()._after_exit(code, message, location)
        self.machine.add_point("exit")
        world = self._node._world
        if self._node.incarnation < len(self.machine.recording.trial.roles):
            world.at(world.now, self._node.crash_self)
            return
        lines = [line.strip() for at, _, line in world.printed if at >= self._began_ns and line.strip()]
        output = " | ".join(lines if len(lines) <= 3 else (*lines[:2], "...", lines[-1]))
        self.machine.failure = f"ends with {message.partition(':')[0]}{output and ': ' + output}" if code else ""
        world.halt()


class _Settings(Parameters):
    """The fields of `Command`, with a list of arguments and of helpers for each start of the node."""

    commands: list[list[str]]
    helpers: list[list[str]]
    environment: dict[str, str]
    mounts: list[str]


def _build(system: System[_Settings]) -> None:
    settings = system.parameters
    commands = (
        Command(arguments, settings.environment, mounts=settings.mounts, supervisor="never", helpers=helpers)
        for arguments, helpers in zip(settings.commands, settings.helpers, strict=True)
    )
    system.server(system.servers[0], lambda: _CommandNode(next(commands), system.folders[:1], lambda text, _: text))


MODEL = Model(name="crash", about="the commands of `sim crash`", build=_build, parameters=_Settings)
