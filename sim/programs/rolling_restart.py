"""A fault that restarts the servers of real programs one by one, as a rolling deployment does.

In a scenario: ``{at: 5s, for: 30s, call: {function: "sim.programs:roll_out"}}``.
"""

from collections.abc import Callable
from typing import TYPE_CHECKING, Final, Protocol

from sim.programs.supervised import Supervised
from sim.world.units import MS, SECOND

if TYPE_CHECKING:
    from sim.world.node import Node
    from sim.world.world import World

GRACE_PERIOD: Final = 10 * SECOND
"""The time between SIGTERM and SIGKILL. It is Docker's default."""
READY_DELAY: Final = 2 * SECOND
"""The time between one server's restart and the next server's SIGTERM."""
_POLL_INTERVAL: Final = 100 * MS


class _RollingRestart:
    def __init__(self, world: "World", nodes: "list[Node]") -> None:
        self._world = world
        self.pending = nodes

    def stop_next(self) -> None:
        """Send SIGTERM to the next server. Servers that are down or paused are skipped."""
        while self.pending:
            node = self.pending.pop(0)
            process = node.actor
            if isinstance(process, Supervised) and not node.paused:
                process.terminate()
                grace_ns = GRACE_PERIOD if process.stop_grace_ns is None else process.stop_grace_ns
                self._await_restart(node, process, self._world.now + grace_ns)
                return

    def _await_restart(self, node: "Node", old: Supervised, deadline: int) -> None:
        """Poll until the node has a new process. Kill the old one at the deadline."""
        now = self._world.now
        if node.actor is old and now >= deadline:
            node.crash_self()  # also schedules the restart
        if node.up and node.actor is not old:
            self._world.at(now + READY_DELAY, self.stop_next)
        else:
            self._world.at(now + _POLL_INTERVAL, lambda: self._await_restart(node, old, deadline))


class FaultContext(Protocol):
    """The object in which a fault reports the nodes that it affects."""

    targets: tuple[str, ...]


def roll_out(world: "World", scene: FaultContext) -> Callable[[], None] | None:
    """Start a rolling restart.
    Return a function that cancels the remaining restarts, or None if no server is running.
    """
    servers = [node for node in world.nodes.values() if isinstance(node.actor, Supervised) and not node.is_client]
    if not servers:
        return None
    scene.targets = tuple(node.name for node in servers)
    restart = _RollingRestart(world, servers)
    restart.stop_next()
    return restart.pending.clear
