"""The modes and times of a Python program's files, which the simulated disk does not store."""

from dataclasses import dataclass, field


@dataclass(slots=True)
class Status:
    """What `stat` reports of a file besides its size."""

    mode: int
    atime_ns: int = 0
    mtime_ns: int = 0


@dataclass
class Metadata:
    """What a machine knows of its files, and the simulated disk does not store. No crash loses it."""

    statuses: dict[int | str, Status] = field(default_factory=dict)
    """By inode number, or by name for a directory that the program did not create."""
    copied_up: dict[str, int] = field(default_factory=dict)
    """The names at which the disk hides the host's file -> how often the disk had been replaced by then."""
