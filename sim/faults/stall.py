"""The `stall` fault, which finds thread races in Linux programs. `sim.programs.linux.stalls` carries it out."""

import re
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Annotated, ClassVar, Final, Literal, Protocol, Self, cast, runtime_checkable

import pydantic
from pydantic import Field

from sim.checks.impact import Impact
from sim.faults.fault import Fault, FaultContext, FigureStyle, Heal, heal_all
from sim.faults.selectors import Selector, selector_for_replay
from sim.world.quantities import Duration, Probability
from sim.world.streams import Stream
from sim.world.units import MS, SECOND, US, format_ns
from sim.world.world import World

Places = Literal["any", "calls", "atomics"]
FIRST_CREDIT_NS: Final = 100 * MS
"""The time that a node can stall before `share` limits it."""
_LONGEST = {200 * US: 1, 5 * MS: 2, 30 * MS: 4, 1 * SECOND: 2}
_PLACES: dict[Places, int] = {"any": 2, "calls": 1, "atomics": 2}
_PLACE = re.compile(r"[a-z_0-9]+|.+\+0x[0-9a-f]+")


class ListedStall(pydantic.BaseModel):
    """One stall of one thread."""

    model_config = pydantic.ConfigDict(frozen=True, extra="forbid", populate_by_name=True, defer_build=True)

    node: str = ""
    """The node that the thread runs on. By default, the stall applies to each node in `nodes`."""
    at: Duration = 0
    """The earliest time of the stall, counted from the start of the fault."""
    thread: Annotated[int, Field(strict=True, ge=1)] | None = None
    """The thread's id. By default, the first thread that reaches `place` stalls."""
    place: str
    """A system call, such as `write`, or the file offset of an atomic instruction, such as `libc.so.6+0x8c0d5`."""
    nth: Annotated[int, Field(strict=True, ge=1)] = 1
    """Stall when the thread reaches `place` for the nth time within one instant of simulated time."""
    after: pydantic.StrictBool = False
    """Whether the thread stalls after the atomic instruction, and not before it."""
    for_: Duration = Field(alias="for")
    """The duration of the stall."""
    function: str = ""
    """The function that the thread was executing. This is for information only, and does not affect the run."""

    @pydantic.field_validator("place")
    @classmethod
    def _is_place(cls, place: str) -> str:
        if not _PLACE.fullmatch(place):
            raise ValueError(f"expected a system call, or an offset such as libc.so.6+0x8c0d5, found {place!r}")
        return place


@dataclass(frozen=True)
class StallOrder:
    """What a fault asks of one node. If `listed` is None, the node draws its stalls, and reports each to `on_stall`."""

    stream: Stream
    places: Places
    longest_ns: int
    share_ppb: int
    listed: tuple[ListedStall, ...] | None
    on_stall: Callable[[ListedStall], None]


@runtime_checkable
class _Machine(Protocol):
    @property
    def is_stalling(self) -> bool: ...

    def begin_stalls(self, order: StallOrder) -> Heal: ...


class Stall(Fault):
    """Briefly stop individual threads of Linux programs at system calls and atomic instructions, to expose races.

    The other threads keep running. The fault stays active when its nodes restart. The fault plan of a finished run
    lists each stall under `only`.
    """

    verb: ClassVar[str] = "stall"
    figure_style = FigureStyle(colour="#F0E442", hatch="..", on_node_lanes=True)
    example: ClassVar[str] = "{nodes: servers, longest: 30ms}"
    heal_order: ClassVar[int] = 1
    needs_programs = True

    nodes: Selector = ("servers",)
    """The target nodes. Only nodes that run a `command` or a `container` are affected."""
    places: Places | None = None
    """Where threads stall: on entry to system calls (`calls`), at atomic instructions (`atomics`), or at both (`any`).
    By default the seed chooses.
    """
    longest: Duration | None = None
    """The longest stall. By default the seed chooses 200us, 5ms, 30ms or 1s."""
    share: Probability = 100_000_000
    """Limits the total stall time of a node to this fraction of the fault's duration, plus 100ms, plus `longest`."""
    seed: Annotated[int, Field(strict=True, ge=0, lt=2**63)] | None = None
    """A separate seed for choosing the stalls, so that one run can be tried with several thread interleavings. By
    default the run's seed is used.
    """
    only: tuple[ListedStall, ...] | None = None
    """Inject exactly these stalls, instead of random ones."""

    @pydantic.model_validator(mode="after")
    def _is_consistent(self) -> Self:
        if self.longest == 0:
            raise ValueError("expected a `longest` of more than 0s")
        drawing = [name for name in ("places", "longest", "share", "seed") if name in self.as_body()]
        if self.only is not None and drawing:
            raise ValueError(f"`only` lists the stalls, so nothing is drawn; remove `{drawing[0]}`")
        return self

    def selectors(self) -> list[tuple[str, Selector]]:
        named = dict.fromkeys(stall.node for stall in self.only or () if stall.node)
        return [("nodes", self.nodes), *(("only", (name,)) for name in named)]

    def with_resolved_nodes(self, context: FaultContext) -> Self:
        return self.model_copy(update={"nodes": selector_for_replay(self.nodes, context.resolved_nodes[0])})

    def inject(self, world: World, context: FaultContext) -> Heal | None:
        machines = {
            name: cast("_Machine", node.machine)
            for name, node in world.nodes.items()
            if isinstance(node.machine, _Machine) and not node.machine.is_stalling
        }
        context.targets = tuple(name for name in context.resolve(self.nodes, among=[*machines]) if name in machines)
        if not context.targets:
            context.skip_reason = f"no Linux program on {' '.join(self.nodes)} that is free of other stalls"
            return None
        stream = context.stream if self.seed is None else Stream(self.seed, "stall")
        places = self.places or stream.child("places").weighted(_PLACES)
        longest_ns = self.longest or stream.child("longest").weighted(_LONGEST)
        made: list[ListedStall] = []

        def on_stall(stall: ListedStall) -> None:
            made.append(stall)
            context.action_counts["stall"] = len(made)
            context.acted_on.add(stall.node)

        context.action_counts["stall"] = 0
        delay_ns_max = FIRST_CREDIT_NS + longest_ns if self.only is None else sum(stall.for_ for stall in self.only)
        context.impact = Impact(("paused",), delay_ns_max=delay_ns_max)
        if self.only is None:
            where = "calls and atomics" if places == "any" else places
            context.effect = f"for up to {format_ns(longest_ns)} at {where}"
            nodes = self.with_resolved_nodes(context).nodes
            context.replay = lambda: type(self).model_construct(nodes=nodes, only=tuple(made))
        heals = []
        for name in context.targets:
            listed = None if self.only is None else tuple(stall for stall in self.only if stall.node in ("", name))
            order = StallOrder(stream.child("node", name), places, longest_ns, self.share, listed, on_stall)
            heals.append(machines[name].begin_stalls(order))
        return partial(heal_all, heals)
