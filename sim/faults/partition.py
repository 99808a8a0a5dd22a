"""The `partition` fault, which cuts the network links between groups of simulated nodes.

A selector, such as `leader` or `random:1`, is resolved to node names when the fault fires. `context.resolved_nodes`
collects those names, so that a replay can cut the same links.
"""

from collections.abc import Iterator, Sequence
from typing import ClassVar

import pydantic

from sim.checks.impact import Impact
from sim.faults.fault import Fault, FaultContext, FigureStyle, Heal, YamlOptions, chosen_option, without_option
from sim.faults.selectors import Selector, max_servers_matched, selector_for_replay
from sim.world.quantities import Duration
from sim.world.streams import Stream
from sim.world.world import World

Pairs = list[tuple[str, str]]
_SHAPES = ("groups", "isolate", "halves", "bridge", "ring", "one_way")


class Direction(pydantic.BaseModel):
    """The senders and receivers of a one-way partition."""

    model_config = pydantic.ConfigDict(frozen=True, extra="forbid", populate_by_name=True, defer_build=True)

    source: Selector = pydantic.Field(alias="from")
    """The senders."""
    target: Selector = pydantic.Field(alias="to")
    """The receivers that the senders cannot reach."""


class Partition(Fault):
    """Partition the network in one of six patterns. Clients can reach all servers unless a group includes them."""

    verb: ClassVar[str] = "partition"
    figure_style = FigureStyle(colour="#CC79A7", hatch="///")
    message_fates = ("cut",)  # what this fault can do to a message
    described_by_effect = True  # summaries show the sides instead of a list of nodes
    example: ClassVar[str] = "{groups: [[leader, random:1], others]}"

    groups: tuple[Selector, ...] | None = None
    """Groups of nodes that cannot reach each other, each given as a selector."""
    isolate: Selector | None = None
    """Cut each of these nodes off from the other servers."""
    halves: pydantic.StrictBool = False
    """Split the servers into two random halves."""
    bridge: Selector | None = None
    """Split the servers into two halves that cannot reach each other, but can both reach this node."""
    sides: tuple[Selector, Selector] | None = None
    """The halves of a `bridge`. By default they are random."""
    ring: pydantic.StrictBool = False
    """Let each server reach only its two neighbours."""
    order: Selector | None = None
    """The nodes around a `ring`. By default the order is random."""
    one_way: Direction | None = pydantic.Field(None, alias="one-way")
    """Block messages in one direction only."""
    flapping: Duration | None = None
    """Turn the partition on and off with this period."""

    @pydantic.model_validator(mode="after")
    def _one_shape(self) -> "Partition":
        chosen_option(self, _SHAPES)
        if self.groups is not None and len(self.groups) < 2:
            raise ValueError("expected two or more groups")
        for name, shape in (("sides", self.bridge is not None), ("order", self.ring)):
            if getattr(self, name) is not None and not shape:
                raise ValueError(f"'{name}' goes with '{'bridge' if name == 'sides' else 'ring'}' only")
        if self.flapping == 0:
            raise ValueError("the flapping period must be above 0")
        return self

    @classmethod
    def simpler_forms(cls, body: YamlOptions) -> Iterator[YamlOptions]:
        if "flapping" in body:
            yield without_option(body, "flapping")
        if "one-way" in body:
            ends = body["one-way"]
            yield {**without_option(body, "one-way"), "groups": [ends["from"], ends["to"]]}

    @classmethod
    def draw(cls, stream: Stream) -> "Partition":
        """Draw any shape. One partition in five flaps."""
        shape = stream.weighted({"leader": 3, "halves": 2, "isolate": 2, "bridge": 1, "ring": 1, "one-way": 2})
        forms: dict[str, dict[str, object]] = {
            "leader": {"groups": [["leader", "random:1"], "others"]},
            "halves": {"halves": True},
            "isolate": {"isolate": "random:1"},
            "bridge": {"bridge": "random:1"},
            "ring": {"ring": True},
            "one-way": {"one-way": {"from": "random:1", "to": "others"}},
        }
        flapping = {"flapping": f"{stream.between(200, 2000)}ms"} if stream.below(5) == 0 else {}
        return cls.model_validate(forms[shape] | flapping)

    @classmethod
    def draw_wide(cls, stream: Stream) -> "Partition":
        """Like `draw`, but half of the draws have a rarer shape.

        There are three rarer shapes. One cuts a single link, and one cuts a single direction of a link. The third puts
        the leader and the clients on one side, and the other servers on the other.
        """
        forms: dict[str, dict[str, object]] = {
            "pair": {"groups": ["random:1", "random:1"]},
            "way": {"one-way": {"from": "random:1", "to": "random:1"}},
            "clients": {"groups": [["leader", "clients"], "others"]},
        }
        return cls.model_validate(stream.choice(list(forms.values()))) if stream.below(2) else cls.draw(stream)

    def selectors(self) -> list[tuple[str, Selector]]:
        if self.one_way is not None:
            return [("one-way", self.one_way.source), ("one-way", self.one_way.target)]
        if self.groups is not None:
            return [("groups", group) for group in self.groups]
        sides = [("sides", side) for side in self.sides or ()]
        single = (("isolate", self.isolate), ("bridge", self.bridge), ("order", self.order))
        return [*((name, selector) for name, selector in single if selector is not None), *sides]

    def with_resolved_nodes(self, context: FaultContext) -> "Partition":
        """Return the partition with concrete node names. Random halves become groups."""
        resolved = context.resolved_nodes
        if self.one_way is not None:
            ends = {
                "source": selector_for_replay(self.one_way.source, resolved[0]),
                "target": selector_for_replay(self.one_way.target, resolved[1]),
            }
            return self.model_copy(update={"one_way": self.one_way.model_copy(update=ends)})
        if self.isolate is not None:
            return self.model_copy(update={"isolate": selector_for_replay(self.isolate, resolved[0])})
        if self.bridge is not None:
            return self.model_copy(
                update={"bridge": selector_for_replay(self.bridge, resolved[0]), "sides": tuple(resolved[1:])}
            )
        if self.ring:
            return self.model_copy(update={"order": resolved[0]})
        pinned = tuple(
            selector_for_replay(group, nodes)
            for group, nodes in zip(self.groups or resolved, resolved, strict=True)
            if nodes
        )
        return self.model_copy(update={"halves": False, "groups": pinned})

    def max_unavailable(self, servers: int) -> int:
        """Estimate the number of servers outside the largest side. It is 0 for a bridge."""
        if self.isolate is not None:
            return max_servers_matched(self.isolate, servers)
        if self.one_way is not None:
            return min(_group_sizes((self.one_way.source, self.one_way.target), servers))
        if self.groups is not None:
            sizes = _group_sizes(self.groups, servers)
            return sum(sizes) - max(sizes)
        return servers // 2 if self.halves or self.ring else 0

    def inject(self, world: World, context: FaultContext) -> Heal | None:
        pairs = self._pairs(context)
        if not pairs:
            return None
        context.impact = Impact(("loss",), frozenset(pairs))
        links = _CutLinks(world, pairs)
        links.cut()
        if self.flapping is not None:
            links.flap(self.flapping // 2)
        return links.end

    def _pairs(self, context: FaultContext) -> Pairs:
        context.skip_reason = "only one side has nodes"
        if self.one_way is not None:
            return self._one_way_pairs(context, self.one_way)
        if self.ring:
            return _ring_pairs(context, self.order)
        if self.bridge is not None:
            return self._bridge_pairs(context, self.bridge)
        return _pairs_between(self._sides(context), context)

    def _sides(self, context: FaultContext) -> list[tuple[str, ...]]:
        """Return the groups that cannot reach each other."""
        servers = context.roster.servers
        if self.isolate is not None:
            alone = context.resolve(self.isolate)
            others = tuple(name for name in servers if name not in alone)
            return [*((name,) for name in alone), others] if alone else []
        if self.halves:
            order = context.stream.shuffled(servers)
            context.resolved_nodes = [tuple(order[: len(order) // 2]), tuple(order[len(order) // 2 :])]
            return context.resolved_nodes
        sides: list[tuple[str, ...]] = []
        for group in self.groups or ():
            sides.append(context.resolve(group, taken=[name for side in sides for name in side]))
        return sides

    def _bridge_pairs(self, context: FaultContext, selector: Selector) -> Pairs:
        bridge = context.resolve(selector)
        if not bridge:
            return []
        pairs = _pairs_between(self._halves(context, bridge), context)
        context.targets = (*bridge, *context.targets)
        context.effect += f", joined by {' '.join(bridge)}"
        return pairs

    def _halves(self, context: FaultContext, bridge: tuple[str, ...]) -> list[tuple[str, ...]]:
        """Return the two halves that a bridge joins: those in `sides`, or else random halves."""
        if self.sides is not None:
            first = context.resolve(self.sides[0], taken=bridge)
            return [first, context.resolve(self.sides[1], taken=(*bridge, *first))]
        others = context.stream.shuffled([name for name in context.roster.servers if name not in bridge])
        halves = [tuple(others[: len(others) // 2]), tuple(others[len(others) // 2 :])]
        context.resolved_nodes += halves
        return halves

    def _one_way_pairs(self, context: FaultContext, direction: Direction) -> Pairs:
        sources = context.resolve(direction.source)
        targets = context.resolve(direction.target, taken=sources)
        context.targets = (*sources, *targets)
        context.effect = f"{' '.join(sources)} -> {' '.join(targets)}"
        return [(source, target) for source in sources for target in targets]


class _CutLinks:
    """A set of directed links that are cut and restored together."""

    def __init__(self, world: World, pairs: Pairs) -> None:
        self._world = world
        self._pairs = pairs
        self._is_cut = False
        self._ended = False

    def cut(self) -> None:
        self._is_cut = True
        for source, target in self._pairs:
            self._world.network.cut(source, target)

    def uncut(self) -> None:
        self._is_cut = False
        for source, target in self._pairs:
            self._world.network.uncut(source, target)

    def flap(self, half_period: int) -> None:
        """Toggle the cut every `half_period` ns until `end`."""
        self._world.at(self._world.now + max(half_period, 1), lambda: self._toggle(half_period))

    def _toggle(self, half_period: int) -> None:
        if not self._ended:
            (self.uncut if self._is_cut else self.cut)()
            self.flap(half_period)

    def end(self) -> None:
        self._ended = True
        if self._is_cut:
            self.uncut()


def _group_sizes(groups: Sequence[Selector], servers: int) -> list[int]:
    """Estimate the number of servers in each group. `others` gets the remainder."""
    sizes = [0 if "others" in group else max_servers_matched(group, servers) for group in groups]
    remainder = max(0, servers - sum(sizes))
    return [remainder if "others" in group else size for group, size in zip(groups, sizes, strict=True)]


def _pairs_between(sides: Sequence[tuple[str, ...]], context: FaultContext) -> Pairs:
    """Return all ordered pairs of nodes on different sides."""
    sides = [side for side in sides if side]
    context.targets = tuple(name for side in sides for name in side)
    context.effect = " | ".join(" ".join(side) for side in sides)
    return [
        (source, target)
        for side in sides
        for far_side in sides
        if side is not far_side
        for source in side
        for target in far_side
    ]


def _ring_pairs(context: FaultContext, named_order: Selector | None) -> Pairs:
    order = context.resolve(named_order) if named_order else tuple(context.stream.shuffled(context.roster.servers))
    context.resolved_nodes = [order]
    context.targets = order
    context.effect = " - ".join(order)
    size = len(order)
    neighbours = {(order[i], order[(i + step) % size]) for i in range(size) for step in (1, -1, 0)}
    pairs = [(source, target) for source in order for target in order if (source, target) not in neighbours]
    context.skip_reason = "fewer than four servers are a ring already"
    return pairs
