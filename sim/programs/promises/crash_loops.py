"""Recognises a server that exits in a loop and will never start, so that the wait for its recovery can end early.

Three things can end such a loop: a change on the server's disk, another node, and time. A server whose starts have
left its disk as it was, and have contacted nobody, can only be waiting for a time, such as the end of a lease. So it
gets one trial start with its wall clock at the end of the wait. If it fails in the same way, the loop is hopeless. The
trial is undone whatever its outcome, so the server is cut off from all other nodes while it lasts.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from hashlib import blake2b
from typing import TYPE_CHECKING

from sim.output.error_text import error_gist
from sim.programs.health import AT_ONCE, Exit
from sim.programs.machine.machine import Machine
from sim.programs.supervised import Supervised
from sim.world.units import SECOND

if TYPE_CHECKING:
    from sim.world.node import Node

_IDLE_FAILURES_BEFORE_TRIAL = 2


@dataclass
class _Trial:
    incarnation: int
    jump_ns: int
    restore_disk: Callable[[Machine], None]


class CrashLoop:
    """Watches one server during a wait that ends at `limit_ns`."""

    def __init__(self, node: "Node", limit_ns: int) -> None:
        assert isinstance(node.machine, Machine)
        self.is_hopeless = False
        self._node, self._machine, self._limit_ns = node, node.machine, limit_ns
        self._seen: Exit | None = None
        self._signature: tuple[object, ...] = ()
        self._contacts, self._is_isolated = -1, False
        self._trial: _Trial | None = None
        self._has_had_trial = False
        self._machine.health.waits_until_ns = limit_ns

    def look(self) -> None:
        """Call this often. It counts new exits, and begins and ends the trial."""
        health, actor = self._machine.health, self._node.actor
        last = health.last_exit
        if last is not None and last is not self._seen:
            self._count(last)
        if (trial := self._trial) is not None:
            has_exited = last is not None and last.incarnation >= trial.incarnation
            self.is_hopeless = has_exited and health.idle_failures > 0 and self._is_isolated
            if has_exited or self._machine.contacts != self._contacts or self._outlives_last_start():
                self.end_trial()
        elif isinstance(actor, Supervised) and not actor.has_started and self._deserves_trial():
            jump_ns = self._limit_ns - self._node._world.now
            self._trial = _Trial(self._node.incarnation, jump_ns, self._machine.snapshot_disk())
            self._has_had_trial = True
            self._node.clock.jump(jump_ns)
            self._change_links(self._node._world.network.cut)

    def _count(self, last: Exit) -> None:
        health = self._machine.health
        signature = (last.how, error_gist(last.error), _digest_of_files(self._node))
        health.idle_failures = health.idle_failures + 1 if last.is_failure and signature == self._signature else 0
        self._lifetime_ns = last.at_ns - last.started_ns
        # A server that runs for a while may be waiting for another node to connect.
        self._is_isolated = self._machine.contacts == self._contacts and self._lifetime_ns < AT_ONCE
        self._seen, self._signature, self._contacts = last, signature, self._machine.contacts

    def _deserves_trial(self) -> bool:
        is_idle = self._machine.health.idle_failures >= _IDLE_FAILURES_BEFORE_TRIAL
        return is_idle and self._is_isolated and not self._has_had_trial

    def take_delay_ns(self) -> int:
        """If the server has left its loop, return by how much a long pause has delayed that. The wait is extended."""
        health = self._machine.health
        if self._seen is None or not health.extra_pause_ns or not self._outlives_last_start():
            return 0
        delay_ns, health.extra_pause_ns, health.waits_until_ns = health.extra_pause_ns, 0, None
        return delay_ns

    def _outlives_last_start(self) -> bool:
        actor = self._node.actor
        started_ns = actor.started_ns if isinstance(actor, Supervised) else None
        return started_ns is not None and self._node._world.now - started_ns > 2 * self._lifetime_ns + SECOND // 10

    def end_trial(self) -> None:
        """Undo the trial, if there is one. The server then starts again as usual."""
        trial, self._trial = self._trial, None
        if trial is not None:
            self._node.clock.jump(-trial.jump_ns)
            self._machine.health.waits_until_ns = None  # time helps, so rare restarts would only delay the recovery
            actor = self._node.actor
            if not (isinstance(actor, Supervised) and actor.has_ended):  # a job that has finished keeps its result
                self._node.crash_self()
                trial.restore_disk(self._machine)
            self._change_links(self._node._world.network.uncut)

    def _change_links(self, change: Callable[[str, str], None]) -> None:
        for other in self._node._world.nodes:
            if other != self._node.name:
                change(self._node.name, other)
                change(other, self._node.name)

    @property
    def is_on_trial(self) -> bool:
        return self._trial is not None


def _digest_of_files(node: "Node") -> bytes:
    disk, digest = node.disk_if_created, blake2b()
    files: Iterable[tuple[str, bytes | bytearray]] = (
        () if disk is None else ((name, inode.cached) for name, inode in sorted(disk.volume.files.items()))
    )
    for name, content in files:
        digest.update(ascii((name, len(content))).encode())
        digest.update(content)
    return digest.digest()
