"""A run of the commands of a crash test, and the points at which it can crash. `running.py` produces these."""

from dataclasses import dataclass, field
from functools import cached_property
from typing import Final, Literal, NamedTuple

from sim.explore.crashes.commands import CrashTest
from sim.explore.crashes.disks import SavedDisk, Snapshot
from sim.explore.crashes.reads import InputUse, Reads
from sim.world.disk.promises import FileSystemName

NOT_FILE_CALLS: Final = ("start", "store", "print", "exit")
"""The names of the other points. A `store` stands for all stores through a mapping since the previous point."""
SETUP_DAY, WORKLOAD_DAY, RECOVERY_DAY, CHECK_DAY = range(4)
"""Commands that follow each other on one disk run on different days, so clocks go forward and process ids differ."""


class InjectedFault(NamedTuple):
    """A fault that begins after this many file calls. `free_bytes` is the room that a full disk has left."""

    kind: Literal["kill", "failing-fsync", "full-disk"]
    after_calls: int
    free_bytes: int = 0


@dataclass(frozen=True)
class Trial:
    """Commands that run in turn on a disk, such as ("workload", "check"). `printed` is the check's input."""

    test: CrashTest
    filesystem: FileSystemName
    roles: tuple[str, ...]
    disk: SavedDisk
    day: int
    printed: bytes = b""
    faults: tuple[InjectedFault, ...] = ()
    has_terminal: bool = False
    thread_order: int = 1
    """Each order has a seed of its own. The even orders also stall threads."""
    pause_ns: int | None = None
    """The node's time at which the kernel returns to the simulation, so that a snapshot can be taken there."""


class Point(NamedTuple):
    """The moment after a call. `text` is what a print has written.

    `calls` counts the file calls so far, `printed` the workload's bytes of output, and `used` the disk's bytes in use.
    `serial` is at least that of every change so far, and below that of every later change.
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
    writes: int = 1
    """How many consecutive writes the point stands for. The last of them begins at `last_offset`."""
    last_offset: int = 0
    is_direct: bool = False
    """Whether the file is open with O_DIRECT."""


class Outcome(NamedTuple):
    """How the last command of a trial ended. `failure` is empty for the status 0.

    `calls` are the names and files of its file calls. `refused` names the calls that the simulator lacks.
    """

    failure: str = ""
    calls: tuple[tuple[str, str], ...] = ()
    refused: tuple[str, ...] = ()
    output: tuple[str, ...] = ()
    """The last lines that a failed command has printed."""
    reads: Reads = ()
    input_use: InputUse = "never"
    startup_end_ns: int | None = None
    """A good `pause_ns` for further runs of this check."""
    is_copy: bool = False
    has_diverged: bool = False
    """Whether a copy from a snapshot had another verdict."""
    snapshot_problem: str = ""
    """Why the worker has given up on snapshots."""

    @property
    def is_rejection(self) -> bool:
        """A failure after a call that is not simulated proves nothing."""
        return bool(self.failure) and not self.refused


@dataclass
class Recording:
    """A trial with its points, and all that the workload has printed."""

    trial: Trial
    points: list[Point] = field(default_factory=list)
    printed: bytearray = field(default_factory=bytearray)
    outcome: Outcome = field(default_factory=Outcome)
    has_concurrent_writers: bool = False
    has_listened: bool = False
    left_running: list[str] = field(default_factory=list)
    """The command lines of the processes that were killed when the first process exited."""
    outside_files: dict[str, bool] = field(default_factory=dict)
    """The files that were left outside the simulated disk, and whether each was synced."""
    host_files: list[str] = field(default_factory=list)
    sources: dict[int, list[str]] = field(default_factory=dict)
    """For the points that were asked for, the lines of source that made the call."""

    @cached_property
    def recovery_start(self) -> int:
        """The index of the check's `start`, or the number of points if no check has run."""
        return next((index for index, point in enumerate(self.points) if point.role == "check"), len(self.points))
