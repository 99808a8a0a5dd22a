"""Runs the commands of a crash test as a scenario with one node, and records the points at which it can crash."""

import json
import os
import re
from collections.abc import Collection, Iterator
from contextlib import suppress
from functools import lru_cache, partial
from signal import Signals

from sim.execution.running import Running
from sim.explore.crashes import disks
from sim.explore.crashes.backtrace import Stack, capture_stack, source_lines
from sim.explore.crashes.commands import OUTPUT_FILE, CrashTest, CrashTestError
from sim.explore.crashes.content import LoggedInode, WriteLog, as_data, content_of
from sim.explore.crashes.reads import Case, ReadRecorder, input_use
from sim.explore.crashes.recording import InjectedFault, Outcome, Point, Recording, Trial
from sim.explore.crashes.standard_files import InputFile, OutputPipe, OutputTerminal
from sim.model import Model, Parameters, System
from sim.output.error_text import last_error, without_colours
from sim.programs.linux.calls import Stuck
from sim.programs.linux.clocks import TICK
from sim.programs.linux.command import Command, Installation, searching
from sim.programs.linux.descriptors import Console, File
from sim.programs.linux.fs.files import RegularFile
from sim.programs.linux.fs.memory_fs import MemoryDirectory, MemoryFile
from sim.programs.linux.fs.vfs import Directory, Entry, VNode
from sim.programs.linux.kernel import LinuxKernel
from sim.programs.linux.linux_machine import LinuxMachine
from sim.programs.linux.node import LinuxNode
from sim.programs.linux.tasks import Process, Thread
from sim.scenario.loader import LoadedScenario, load_text
from sim.world.crash_site import ModelCrash
from sim.world.disk.calls import FileCall
from sim.world.disk.inode import SECTOR, Write
from sim.world.disk.promises import FileSystemName
from sim.world.node import Node
from sim.world.quantities import show_exact_ns
from sim.world.streams import Stream
from sim.world.units import MS, SECOND, format_ns

HANG = "does not exit within"

_RUN_WRITES_MAX, _RUN_BYTES_MAX = 32, 256 << 10
"""In a run of consecutive writes, each write is a point up to these limits. All later ones together are one point."""
_FILE_BYTES_MAX = 64 << 30
_SNAPSHOT_BYTES_MAX = 2 << 30
_OUTPUT_LINES_MAX = 60
_ERROR_CHARACTERS_MAX = 400
_GO_FRAME = re.compile(r"\S+\.(go|s):\d+( \+0x\w+)?|[\w.-]+\.\w+/[\w./@()*-]+")
_DAY = 24 * 3600 * SECOND
_installations: dict[tuple[str, ...], Installation] = {}


def record(trial: Trial) -> Recording:
    return TrialRun(trial, has_points=True).finish()


def sources_of(trial: Trial, indexes: Collection[int]) -> dict[int, list[str]]:
    """Repeat a trial up to the last of these points, and return the lines of source that made their calls."""
    return TrialRun(trial, has_points=True, stacks_at=indexes).finish().sources


class TrialRun:
    """A trial that is ready to run. Without `has_points`, it is a check, and its reads are recorded instead."""

    def __init__(self, trial: Trial, *, has_points: bool = False, stacks_at: Collection[int] = ()) -> None:
        test = trial.test
        has_stalls = trial.thread_order % 2 == 0
        scenario = _scenario(test, trial.filesystem, trial.roles, trial.faults, has_stalls)
        stream = Stream(test.seed, "day", trial.day)
        seed = (stream if trial.thread_order == 1 else stream.child("order", trial.thread_order)).word() >> 1
        self._running = Running(scenario, seed, keep_trace=False, checks_enabled=False)
        self.world = self._running.world
        node = self.world.nodes["n1"]
        node.clock.jump(trial.day * _DAY)
        self.machine = node.machine = _RecordingMachine(node, trial, has_points=has_points, stacks_at=stacks_at)

    def advance(self, until_ns: int) -> None:
        self._running.advance(until_ns)

    def finish(self) -> Recording:
        machine, recording = self.machine, self.machine.recording
        test = recording.trial.test
        notes: tuple[str, ...] = ()
        try:
            notes = self._running.finish().notes
        except ModelCrash as error:
            if isinstance(error.__cause__, CrashTestError):
                raise error.__cause__ from None
            if not isinstance(error.__cause__, ModelCrash):
                raise
            if not isinstance(error.__cause__.__context__, Stuck):
                raise CrashTestError(f"--{machine.role}: {error.site.error}") from None
        if machine.failure is None:
            machine.failure = f"{HANG} {format_ns(test.timeout_ns)}"
            machine.add_point("exit")
        refused = tuple(note.partition(": ")[2] for note in notes if note.startswith("refused on"))
        output = tuple(machine.output()[-_OUTPUT_LINES_MAX:]) if machine.failure else ()
        recording.outcome = Outcome(machine.failure, tuple(machine.file_calls), refused, output)
        if (recorder := machine.recorder) is not None:
            reads = recorder.reads_of(machine.case)
            recording.outcome = recording.outcome._replace(
                reads=reads, input_use=input_use(reads), startup_end_ns=recorder.startup_end_ns
            )
        recording.host_files = sorted(set(self.world.host_files.values()))
        recording.sources = {index: source_lines(stack, test.folder) for index, stack in machine.stacks.items()}
        return recording

    def close(self) -> None:
        with suppress(Exception):
            self.world.close()


def _fault_entry(fault: InjectedFault) -> dict[str, object]:
    when: dict[str, object] = (
        {"after": {"call": "any", "nth": fault.after_calls}} if fault.after_calls else {"at": "0s"}
    )
    if fault.kind == "kill":
        return {**when, "for": "1s", "crash": {"nodes": "n1", "disk": "keep"}}
    if fault.kind == "failing-fsync":
        return {**when, "disk": {"nodes": "n1", "failing-fsync": 1}}
    return {**when, "disk": {"nodes": "n1", "full": f"{fault.free_bytes}B"}, "for": show_exact_ns(_full_ns(fault))}


def _full_ns(fault: InjectedFault) -> int:
    """The disk stays full for 10 ms after the workload could have used up its room, at 512 bytes for each call."""
    return 10 * MS + fault.free_bytes // SECTOR * TICK


@lru_cache(maxsize=16)
def _scenario(
    test: CrashTest,
    filesystem: FileSystemName,
    roles: tuple[str, ...],
    faults: tuple[InjectedFault, ...],
    has_stalls: bool,
) -> LoadedScenario:
    commands = [test.command(role) for role in roles]
    parameters = {
        "commands": [command.arguments for command in commands],
        "helpers": [command.helpers for command in commands],
        "environment": commands[0].environment,
        "mounts": test.mounts,
    }
    stalls = [{"at": "0s", "stall": {"nodes": "n1", "longest": "5ms"}}] if has_stalls else []
    scenario = {
        "version": 1,
        "name": "crash",
        "duration": show_exact_ns(len(roles) * (test.timeout_ns + SECOND)),
        "settle": "0s",
        "systems": {"store": {"model": f"{__name__}:MODEL", "nodes": 1, "parameters": parameters}},
        "machines": {"filesystem": filesystem},
        "recovery": {"required": False},
        "faults": [*map(_fault_entry, faults), *stalls],
    }
    return load_text(json.dumps(scenario), os.path.join(test.folder, "crash.yaml"))


class _RecordingMachine(LinuxMachine):
    """Starts with the disk of a trial, and outlives its commands."""

    input: InputFile

    def __init__(self, node: Node, trial: Trial, *, has_points: bool, stacks_at: Collection[int]) -> None:
        super().__init__(node)
        self.recording = Recording(trial, printed=bytearray(trial.printed))
        self.case = Case(trial.disk, trial.printed)
        self.has_points = has_points
        self.recorder: ReadRecorder | None = None
        self.failure: str | None = None
        self.file_calls: list[tuple[str, str]] = []
        self.stacks: dict[int, Stack] = {}
        self.synced_in_memory: set[VNode] = set()
        self.first_line = 0
        """The index in `world.printed` at which the output of the current command begins."""
        self._stacks_at = stacks_at
        self._snapshot_bytes = 0
        self._run_writes = self._run_bytes = 0
        self._writers: dict[Thread, None] = {}
        node.disk.volume.new_inode = partial(LoggedInode, WriteLog())
        disks.restore(trial.disk, node.disk.volume, self.attributes)
        self.imaged_disk = node.disk.replacements
        self.world.file_call_observers.append(self._on_file_call)

    @property
    def role(self) -> str:
        return self.recording.trial.roles[self.node.incarnation - 1]

    def output(self) -> list[str]:
        return [without_colours(line).rstrip() for _, _, line in self.world.printed[self.first_line :] if line.strip()]

    def exchange(self, case: Case) -> None:
        """Give a check another disk and input. They must match all that it has learnt so far."""
        assert self.kernel is not None
        assert self.recorder is not None
        self.case = case
        disks.restore(case.disk, self.node.disk.volume, self.attributes)
        self.kernel.disk.count_links()
        self.recorder.name_files()
        self.input.replace(case.printed)

    def on_print(self, data: bytes) -> None:
        """Every write to standard output is a point, because it may acknowledge a commit."""
        assert self.kernel is not None
        self.kernel.disk.collect_stores()
        self.recording.printed += data
        self.add_point("print", text=data.decode(errors="replace").strip())

    def _on_file_call(self, _: str, call: FileCall) -> None:
        self.file_calls.append((call.name, call.file))
        if self.has_points and not self._extends_last_point(call):
            self.add_point(*call)

    def _extends_last_point(self, call: FileCall) -> bool:
        """Merge a write into the last point, and into its pending change, if both are late in a run of writes."""
        points, volume = self.recording.points, self.node.disk.volume
        last = points[-1]
        continues = call.name == last.name == "write" and (call.file, call.offset) == (
            last.file,
            last.offset + last.size,
        )
        if not continues:
            self._run_writes = self._run_bytes = 0
            return False
        is_late = self._run_writes >= _RUN_WRITES_MAX or self._run_bytes >= _RUN_BYTES_MAX  # before the last point
        inode = volume.files.get(call.file)
        changes = [] if inode is None else [change for change in inode.pending[-2:] if isinstance(change, Write)]
        if inode is None or not is_late or [change.serial for change in changes] != [last.serial, last.serial + 1]:
            self._run_writes += 1
            self._run_bytes += last.size
            return False
        first, second = changes
        if (first.offset, first.end, second.end) != (last.offset, second.offset, call.offset + call.size):
            return False  # a hole was punched, or a failed sync has widened the write
        data = content_of(first.data).copy()
        data += content_of(second.data)
        inode.pending[-2:] = [
            Write(inode, second.serial, first.begun_at, first.offset, as_data(data), first.size_before)
        ]
        self._note_writer()
        points[-1] = last._replace(
            size=last.size + call.size, calls=len(self.file_calls), used=volume.used(), serial=second.serial,
            disk=disks.take_snapshot(volume, self.attributes, last.disk), writes=last.writes + 1,
            last_offset=call.offset,
        )  # fmt: skip
        return True

    def add_point(
        self, name: str, file: str = "", target: str = "", offset: int = 0, size: int = 0, text: str = ""
    ) -> None:
        if not self.has_points:
            return
        points = self.recording.points
        volume = self.node.disk.volume
        previous = points[-1].disk if points else None
        snapshot = disks.take_snapshot(volume, self.attributes, previous)
        self._count_memory(snapshot, previous)
        if name not in ("start", "store", "exit"):
            self._note_writer()
            self._capture_stack(len(points))
        if self._stacks_at and len(points) >= max(self._stacks_at):
            self.failure = ""
            self.world.halt()
        serial = max(points[-1].serial if points else 0, snapshot.pending[-1].serial if snapshot.pending else 0)
        points.append(
            Point(
                name, file, target, offset, size, text, self.role, len(self.file_calls), len(self.recording.printed),
                volume.used(), serial, snapshot, is_direct=name == "write" and self._is_direct(file),
            )
        )  # fmt: skip

    def _count_memory(self, snapshot: disks.Snapshot, previous: disks.Snapshot | None) -> None:
        shared = {id(file.content) for file in previous.files.values()} if previous else set()
        extents = sum(file.content.extent_count for file in snapshot.files.values() if id(file.content) not in shared)
        self._snapshot_bytes += 16 * extents + 8 * len(snapshot.pending) + 100 * len(snapshot.files)
        if self._snapshot_bytes > _SNAPSHOT_BYTES_MAX:
            raise CrashTestError(
                f"recording the first {len(self.recording.points):,} file calls takes over "
                f"{_SNAPSHOT_BYTES_MAX >> 30} GiB of memory; use a shorter workload"
            )

    def _is_direct(self, name: str) -> bool:
        assert self.kernel is not None
        inode = self.node.disk.volume.files.get(name)
        node = None if inode is None else self.kernel.disk.nodes.get(inode)
        return node is not None and any(file.flags & os.O_DIRECT for file in node.open_files)

    def _capture_stack(self, index: int) -> None:
        if index in self._stacks_at and self.kernel is not None and self.kernel.current is not None:
            self.stacks[index] = capture_stack(self.kernel.current)

    def _note_writer(self) -> None:
        """Notice writers whose order can differ. A shell that runs one command after another has none."""
        if self.recording.has_concurrent_writers or self.kernel is None or (thread := self.kernel.current) is None:
            return
        self._writers = {other: None for other in (*self._writers, thread) if other.process.status is None}
        ancestors = set(_ancestors_of(thread.process))
        rivals = (other for other in self._writers if other is not thread and other.process not in ancestors)
        self.recording.has_concurrent_writers = any(other.kernel is self.kernel for other in rivals)


def _ancestors_of(process: Process) -> Iterator[Process]:
    while process.parent is not None:
        yield (process := process.parent)


class _CommandNode(LinuxNode):
    """Runs the next command of the trial. The run ends with the last command."""

    machine: _RecordingMachine

    def _install(self) -> Installation:
        """Finding the programs again for each disk would take a sixth of the time."""
        path = self.machine.recording.trial.test.program_folders
        key = (repr(self._command), repr(path), *self._folders)
        if key not in _installations:
            with searching(path):
                _installations[key] = super()._install()
        return _installations[key]

    def _standard_files(self, kernel: LinuxKernel) -> list[File]:
        machine = self.machine
        machine.first_line = len(machine.world.printed)
        kernel.disk.file_bytes_max = _FILE_BYTES_MAX
        folder, name = os.path.split(OUTPUT_FILE)
        directory = kernel.root.lookup(folder[1:])
        assert isinstance(directory, MemoryDirectory)
        directory.entries[name] = machine.input = InputFile(kernel, bytes(machine.recording.printed))
        machine.input.device = directory.device
        if machine.has_points:
            kernel.disk.on_store = lambda name: machine.add_point("store", name)
            machine.add_point("start")
        else:
            kernel.disk.observer = machine.input.recorder = machine.recorder = ReadRecorder(kernel)
        output_type = OutputTerminal if machine.recording.trial.has_terminal else OutputPipe
        output = output_type(kernel, machine.on_print) if machine.role == "workload" else Console(kernel)
        return [RegularFile(kernel, Entry(directory, name, machine.input), os.O_RDONLY), output, Console(kernel)]

    def _follow_clock(self, kernel: LinuxKernel, elapsed: int) -> None:
        super()._follow_clock(kernel, elapsed)
        if (pause_ns := self.machine.recording.trial.pause_ns) is not None and kernel.clock.now <= pause_ns:
            kernel.clock.stop_at(pause_ns)

    def on_listen(self, port: int) -> None:
        super().on_listen(port)
        self.machine.recording.has_listened = True

    def on_sync_in_memory(self, path: str, file: VNode) -> None:  # noqa: ARG002
        self.machine.synced_in_memory.add(file)

    def _after_exit(self, code: int, message: str, location: str = "") -> None:
        machine, world = self.machine, self._node._world
        if machine.has_points:
            self._note_what_is_left()
        super()._after_exit(code, message, location)
        machine.add_point("exit")
        if self._node.incarnation < len(machine.recording.trial.roles):
            world.at(world.now, self._node.crash_self)
            return
        how = f"is killed by {_signal_name(self._fatal_signal)}" if self._fatal_signal else f"exits with status {code}"
        error = _error_in(machine.output())
        machine.failure = f"{how}{error and ': ' + error}" if code else ""
        world.halt()

    def _note_what_is_left(self) -> None:
        kernel, recording = self._kernel, self.machine.recording
        assert kernel is not None
        alive = (process for process in kernel.processes.values() if process.status is None)
        recording.left_running = [os.fsdecode(b" ".join(process.arguments)) for process in alive]
        files = dict(_files_in_memory(kernel.root))
        left = (path for path in sorted(files) if not path.endswith((OUTPUT_FILE, ".lock", ".pid")))
        recording.outside_files = {path: files[path] in self.machine.synced_in_memory for path in left}


def _files_in_memory(directory: Directory) -> Iterator[tuple[str, MemoryFile]]:
    for name, node in directory.entries.items() if isinstance(directory, MemoryDirectory) else ():
        if isinstance(node, MemoryFile) and node.size():
            yield os.path.join(directory.path, name), node
        elif isinstance(node, Directory):
            yield from _files_in_memory(node)


def _signal_name(number: int) -> str:
    return next((known.name for known in Signals if known == number), f"signal {number}")


def _error_in(output: list[str]) -> str:
    """Return the line that states the error, without a traceback around it. Short output is returned whole."""
    lines = [line.strip() for line in output if not _GO_FRAME.fullmatch(line.strip())]
    error = " | ".join(lines) if len(lines) <= 2 else last_error(lines)
    if error.endswith(":") and error in lines[:-1]:  # as after a panic in Rust
        error += " " + lines[lines.index(error) + 1]
    return error if len(error) <= _ERROR_CHARACTERS_MAX else error[:_ERROR_CHARACTERS_MAX] + "..."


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
