"""Events that show single steps of the GPU job orchestrator to the checks: commands, cache updates and decisions.

Unlike the store's events in `events.py`, these events are not emitted again after a restart. A crash can suppress them.
"""

from models.veriflow.commands import Command
from sim import Event


class CommandExecuted(Event):
    """The store executed a command. `written` has the kind and uid of each object that it wrote or removed."""

    command: Command
    ok: bool
    reason: str
    written: tuple[tuple[str, int], ...]


class SnapshotTaken(Event):
    """The store took a snapshot of the state that has this digest."""

    digest: bytes


class SnapshotRestored(Event):
    """A restarted store loaded a snapshot, and its state now has this digest."""

    digest: bytes


class CacheUpdated(Event):
    """An informer's cache is at `revision`. With `node`, it holds only the attempts (job runs) on that node."""

    revision: int
    node: str
    checksums: tuple[tuple[str, int], ...]  # for each kind of object, the sum of the cached objects' revisions


class JobPicked(Event):
    """A scheduler whose cache is at revision `seen` chose the job with this uid as the next to admit."""

    job: int
    seen: int


class DeviceSwitched(Event):
    """A device of the node failed or was restored. The node's container runtime has not saved the change yet."""

    node: str
    device: int
    failed: bool


class RuntimeReset(Event):
    """A runtime killed all its processes, because a request demanded an epoch (boot number) higher than `above`."""

    node: str
    above: int


class DiskReplaced(Event):
    """A runtime started on a disk that was wiped earlier in the run. Every later start repeats this event."""

    node: str
