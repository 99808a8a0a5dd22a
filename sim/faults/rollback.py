"""The `rollback` fault: a real program comes back with an old disk."""

from collections.abc import Callable
from typing import ClassVar, Protocol, Self, cast

from sim.checks.impact import Impact
from sim.faults.fault import FaultContext, FigureStyle, Heal
from sim.faults.selectors import max_servers_matched
from sim.faults.services import ProgramFault
from sim.world.node import Node
from sim.world.world import World


class _Machine(Protocol):
    def snapshot_disk(self) -> Callable[[Self], None]: ...


class Rollback(ProgramFault):
    """Restart real programs with an old copy of their disk, as when a backup or a VM snapshot is restored.

    The disk is copied when the fault fires, and the node keeps running. When the fault ends, the node loses power and
    restarts from the copy. It therefore loses everything that it stored or acknowledged in between.
    """

    verb: ClassVar[str] = "rollback"
    figure_style = FigureStyle(colour="#882255", hatch="\\\\")
    example: ClassVar[str] = "{nodes: random:1}"
    heal_order: ClassVar[int] = 2

    def max_unavailable(self, servers: int) -> int:
        return max_servers_matched(self.nodes, servers)

    def outlasts_healing(self) -> bool:
        return True

    def destroys_synced_data(self) -> bool:
        return True

    def _hit(self, world: World, node: Node, context: FaultContext) -> Heal:
        machine = cast("_Machine", node.machine)
        restore = machine.snapshot_disk()
        context.effect, context.impact = "to the disk of this moment", Impact(("down", "damage"))
        context.damaged_disks.add(node.name)

        def come_back() -> None:
            world.crash(node.name, "lose-unsynced", context.stream.child(node.name))
            restore(machine)
            world.start(node.name)

        return come_back
