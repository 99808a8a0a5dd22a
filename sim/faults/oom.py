"""The `oom` fault: a node runs out of memory, and the kernel kills one of its processes."""

from collections.abc import Iterator
from typing import ClassVar, Protocol, runtime_checkable

from sim.checks.impact import Impact
from sim.faults.fault import FaultContext, FigureStyle, Heal, YamlOptions
from sim.faults.selectors import max_servers_matched
from sim.faults.services import ProgramFault, is_running
from sim.world.node import Node
from sim.world.quantities import Duration
from sim.world.units import SECOND, format_ns
from sim.world.world import World


@runtime_checkable
class HasMemory(Protocol):
    """An actor that runs the processes of a Linux program."""

    def fill_memory(self, within_ns: int) -> None:
        """Let the memory that the node shows as used rise to its limit."""

    def kill_for_memory(self) -> None: ...


class Oom(ProgramFault):
    """Exhaust each node's memory, and then send SIGKILL to the process that Linux's OOM killer would choose.

    The victim is the process with the most private memory mapped, adjusted by its `oom_score_adj`. A Python program
    (`main`) counts as one process.
    """

    verb: ClassVar[str] = "oom"
    figure_style = FigureStyle(colour="#D55E00", hatch="OO", on_node_lanes=True)
    message_fates = ("down",)
    example: ClassVar[str] = "{nodes: random:1, pressure: 2s}"
    heal_order: ClassVar[int] = 2
    _lacking: ClassVar[str] = "running program"

    pressure: Duration = 1 * SECOND
    """How long /proc and the cgroup files show rising memory use and pressure before the kill. This period ends early
    if the fault heals.
    """

    @classmethod
    def simpler_forms(cls, body: YamlOptions) -> Iterator[YamlOptions]:
        if cls.model_validate(body).pressure:
            yield {**body, "pressure": "0s"}

    def max_unavailable(self, servers: int) -> int:
        return max_servers_matched(self.nodes, servers)

    def may_crash_process(self) -> bool:
        return True

    def _applies_to(self, node: Node, _: FaultContext) -> bool:
        return is_running(node)

    def _hit(self, world: World, node: Node, context: FaultContext) -> Heal:
        program = node.actor
        pending = [program.kill_for_memory if isinstance(program, HasMemory) else node.crash_self]

        def kill() -> None:
            if pending and node.actor is program:
                pending.pop()()

        if isinstance(program, HasMemory):
            program.fill_memory(self.pressure)
        world.at(world.now + self.pressure, kill)
        context.effect, context.impact = f"SIGKILL after {format_ns(self.pressure)} of pressure", Impact(("down",))
        return kill
