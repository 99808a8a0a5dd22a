"""The faults that only real programs can have: `deploy`, `connection` and `dns`."""

from abc import abstractmethod
from functools import partial
from typing import ClassVar, Literal, Protocol, Self, cast

from sim.checks.impact import Impact
from sim.faults.fault import Fault, FaultContext, FigureStyle, Heal, heal_all
from sim.faults.selectors import Selector, max_servers_matched, selector_for_replay
from sim.world.node import Node
from sim.world.pending_message import PendingMessage
from sim.world.quantities import Duration
from sim.world.streams import Stream
from sim.world.units import SECOND, format_ns
from sim.world.world import World


class _Connection(Protocol):
    peer: str
    local_port: int
    connection_id: int
    silenced: int

    def reset(self) -> None: ...


class _Machine(Protocol):
    lookup_faults: list[str]

    def latest_connection(self) -> list[_Connection]: ...

    def connection_with_id(self, connection_id: int) -> list[_Connection]: ...


class _Program(Protocol):
    """The actor of a node that has a machine."""

    has_ended: bool
    stop_signal_name: str
    stop_grace_ns: int | None

    def terminate(self) -> None: ...


def is_running(node: Node) -> bool:
    return node.up and node.booted and not cast("_Program", node.actor).has_ended


class ProgramFault(Fault):
    """A fault that hits each of its nodes on its own."""

    needs_programs = True
    retargetable = True
    _lacking: ClassVar[str] = "real program"

    nodes: Selector = ("random:1",)
    """The nodes to hit."""

    def selectors(self) -> list[tuple[str, Selector]]:
        return [("nodes", self.nodes)]

    def with_resolved_nodes(self, context: FaultContext) -> Self:
        return self.model_copy(update={"nodes": selector_for_replay(self.nodes, context.resolved_nodes[0])})

    def inject(self, world: World, context: FaultContext) -> Heal | None:
        fitting = [
            name for name, node in world.nodes.items() if node.machine is not None and self._applies_to(node, context)
        ]
        context.targets = tuple(name for name in context.resolve(self.nodes, among=fitting) if name in fitting)
        if not context.targets:
            context.skip_reason = f"no {self._lacking} on {' '.join(self.nodes)}"
            return None
        return partial(heal_all, [self._hit(world, world.nodes[name], context) for name in context.targets])

    def _applies_to(self, _: Node, __: FaultContext, /) -> bool:
        return True

    @abstractmethod
    def _hit(self, world: World, node: Node, context: FaultContext, /) -> Heal: ...


class Deploy(ProgramFault):
    """Restart real programs as an orchestrator does: send SIGTERM, wait for a grace period, and then send KILL.

    Each program starts again `machines.restart` after it has exited, regardless of its exit status and its
    `supervisor`.
    """

    verb: ClassVar[str] = "deploy"
    figure_style = FigureStyle(colour="#D55E00", hatch="oo", on_node_lanes=True)
    message_fates = ("down",)
    example: ClassVar[str] = "{nodes: random:1, grace: 5s}"
    heal_order: ClassVar[int] = 2
    _lacking: ClassVar[str] = "running program"

    grace: Duration = 10 * SECOND
    """The time between SIGTERM and KILL, unless the program sets `stop_grace`. The grace period ends early if the fault
    heals.
    """

    def max_unavailable(self, servers: int) -> int:
        return max_servers_matched(self.nodes, servers)

    def may_crash_process(self) -> bool:
        return True

    def _applies_to(self, node: Node, _: FaultContext) -> bool:
        return is_running(node)

    def _hit(self, world: World, node: Node, context: FaultContext) -> Heal:
        old = node.actor

        def kill() -> None:
            if node.actor is old:
                node.crash_self()

        program = cast("_Program", old)
        program.terminate()
        grace = self.grace if program.stop_grace_ns is None else program.stop_grace_ns
        world.at(world.now + grace, kill)
        context.effect, context.impact = (
            f"{program.stop_signal_name}, with up to {format_ns(grace)} to end",
            Impact(("down",)),
        )
        return kill


class ConnectionFault(ProgramFault):
    """Break one TCP connection of each node: the connection that was most recently written to, from either end.

    With `aim: {step: receive}`, this loses either a request, or the reply to a request that was already executed. If
    the fault is triggered by a `request` or a `reply` under `after`, it breaks the connection that carries that request
    or reply.
    """

    verb: ClassVar[str] = "connection"
    figure_style = FigureStyle(colour="#CC79A7", hatch="xx", on_node_lanes=True)
    example: ClassVar[str] = "{nodes: random:1, mode: silence}"
    _lacking: ClassVar[str] = "open connection"

    mode: Literal["reset", "silence", "delay"] = "reset"
    """How the connection breaks. `reset`: both ends get ECONNRESET. `silence`: both ends ignore the connection's
    packets until the fault heals. `delay`: data that is sent to the node from now on arrives when the fault heals.
    """

    @classmethod
    def draw(cls, stream: Stream) -> "ConnectionFault":
        return cls(mode="reset" if stream.below(2) else "silence")

    def _applies_to(self, node: Node, context: FaultContext) -> bool:
        return bool(self._ends(node, context))

    @staticmethod
    def _ends(node: Node, context: FaultContext) -> list[_Connection]:
        machine, chosen = cast("_Machine", node.machine), context.connection_id
        return machine.latest_connection() if chosen is None else machine.connection_with_id(chosen)

    def _hit(self, world: World, node: Node, context: FaultContext) -> Heal:
        ends = self._ends(node, context)

        def silence(change: int) -> None:
            for end in ends:
                end.silenced += change

        context.impact = Impact(("delay" if self.mode == "delay" else "loss",))
        if ends:  # the program of another target may just have closed it
            context.effect += ", " if context.effect else f"{self.mode} of "
            context.effect += f"{node.name}:{ends[0].local_port} to {ends[0].peer}"
        if self.mode == "silence":
            silence(1)
            return partial(silence, -1)
        if self.mode == "delay" and ends:
            return _DelayedData(world, context.id, node.name, ends[0].connection_id).release
        for end in ends[:1]:
            end.reset()
        return lambda: None


class _DelayedData:
    """The network scheduler that holds back one direction of a connection. Acknowledgements pass."""

    selves = False

    def __init__(self, world: World, fault_id: str, receiver: str, connection_id: int) -> None:
        self.id = fault_id
        self._network, self._receiver, self._connection_id = world.network, receiver, connection_id
        self._held: list[PendingMessage] = []
        world.network.add_scheduler(self)

    def schedule(self, pending: PendingMessage) -> int | None:
        is_data = pending.kind in ("Data", "Urgent", "Fin") and pending.target == self._receiver
        if not is_data or getattr(pending.message, "stream", None) != self._connection_id:
            return pending.delay
        self._held.append(pending)
        return None

    def release(self) -> None:
        self._network.remove_scheduler(self)
        for pending in self._held:
            pending.depart(pending.delay)


class Dns(ProgramFault):
    """Make DNS lookups fail on the selected nodes. Their open connections are not affected."""

    verb: ClassVar[str] = "dns"
    figure_style = FigureStyle(colour="#CC79A7", hatch="**", on_node_lanes=True)
    example: ClassVar[str] = "{nodes: random:1, mode: timeout}"

    mode: Literal["no-such-name", "timeout"] = "no-such-name"
    """How lookups fail. `no-such-name`: the name server answers NXDOMAIN, as it does for a removed container.
    `timeout`: the name server does not answer.
    """

    @classmethod
    def draw(cls, stream: Stream) -> "Dns":
        return cls(mode="no-such-name" if stream.below(2) else "timeout")

    def _hit(self, _: World, node: Node, context: FaultContext) -> Heal:
        faults = cast("_Machine", node.machine).lookup_faults
        faults.append(self.mode)
        context.effect, context.impact = self.mode, Impact(("loss",))
        return partial(faults.remove, self.mode)
