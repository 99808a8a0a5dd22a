"""The Byzantine behaviour Twins (Bano and others, 2020): two honest copies of a node share one identity and key.

Each copy communicates with different peers, which produces equivocation without protocol-specific attack code.
In this module, `faulty` is the first copy, and `faulty.twin` is the second.
"""

from typing import ClassVar

import pydantic

from sim.faults.byzantine.behaviour import Behaviour, ByzantineNode, Outgoing
from sim.faults.byzantine.program_twins import ProgramTwins
from sim.faults.fault import FaultContext, Heal
from sim.faults.selectors import Selector
from sim.world.message import Message
from sim.world.node import Node
from sim.world.pending_message import header_of
from sim.world.world import World


class Sides(pydantic.BaseModel):
    """The peers of the first and the second copy in one step of the protocol."""

    model_config = pydantic.ConfigDict(frozen=True, extra="forbid", defer_build=True)

    first: tuple[str, ...] = ()
    """The peers of the first copy."""
    second: tuple[str, ...] = ()
    """The peers of the second copy."""


class Twin(Behaviour):
    """Starts a second copy with an empty disk. That copy talks to the peers in `with` (default: a random half).

    Both copies receive client messages. If several nodes are Byzantine, their first copies talk to each other, and so
    do their second copies. So f + 1 Byzantine nodes can sustain a split brain.

    Instead of `with`, `rounds` can assign the peers separately for each step. A step is a (message type, round) pair,
    numbered in order of first appearance. After the last step, both copies reach all peers.

    The second copy of a real program starts from a copy of the disk. Each client reaches one copy, like any other peer,
    and only `with` applies.
    """

    verb: ClassVar[str] = "twin"

    with_: Selector | None = pydantic.Field(None, alias="with")
    """The peers of the second copy. By default a random half."""
    rounds: tuple[Sides, ...] = ()
    """The peers of both copies in each protocol step, as an alternative to `with`."""

    def begin(self, faulty: ByzantineNode) -> None:
        others = [name for name in faulty.context.roster.servers if name != faulty.name]
        drawn = faulty.stream.shuffled(others)[: (len(others) + 1) // 2]
        chosen = drawn if self.with_ is None else faulty.context.resolve(self.with_)
        faulty.sides = dict.fromkeys(chosen, 1)  # side 1 talks to the second copy
        faulty.twin = twin = faulty.node.twin(faulty.stream.child("ties"))  # the stream orders simultaneous events
        twin.outbox = lambda to, message: self._second_outgoing(faulty, to, message)
        twin.start()

    def of_programs(self, world: World, context: FaultContext) -> Heal | None:
        """Give the targets of a fault their twins, if they are real programs."""
        if self.model_dump(exclude_defaults=True).keys() - {"with_"}:
            context.skip_reason = "the twin of a real program takes only `with`"
        elif not world.network.twins.keys().isdisjoint(context.targets):
            context.skip_reason = "a target has a twin already"
        else:
            return ProgramTwins(world, context, self.with_).end
        return None

    def _connected(self, faulty: ByzantineNode, second: bool, peer: str, message: Message) -> bool:
        """Return whether the message can pass between `peer` and a copy of the node. `second` selects which copy."""
        if not self.rounds:
            return bool(faulty.sides.get(peer, 0)) == second
        _, kind, round_number = header_of(message)
        step = (kind, round_number)
        if step not in faulty.step_numbers:
            faulty.step_numbers[step] = len(faulty.step_numbers)
        index = faulty.step_numbers[step]
        if index >= len(self.rounds):
            return True
        sides = self.rounds[index]
        return peer in (sides.second if second else sides.first)

    def end(self, faulty: ByzantineNode) -> None:
        assert faulty.twin is not None, "begin() created the twin"
        faulty.twin.stop("wipe", faulty.stream)

    def outgoing(self, faulty: ByzantineNode, to: str, message: Message) -> Outgoing:
        return ((to, message),) if self._connected(faulty, False, to, message) else ()

    def incoming(self, faulty: ByzantineNode, source: str, message: Message) -> bool:
        twin = faulty.twin
        assert twin is not None, "begin() created the twin"
        from_client = source not in faulty.context.roster.servers
        if from_client or self._connected(faulty, True, source, message):
            twin.run_or_queue(lambda _: _deliver(twin, source, message), None)
        return from_client or self._connected(faulty, False, source, message)

    def _second_outgoing(self, faulty: ByzantineNode, to: str, message: Message) -> Outgoing:
        twin = faulty.twin
        assert twin is not None, "begin() created the twin"
        receiver = twin if to == faulty.name else None if self.rounds else _twin_of(faulty, to)
        if receiver is not None:
            faulty.world.at(
                faulty.world.now,
                lambda: receiver.run_or_queue(lambda _: _deliver(receiver, faulty.name, message), None),
            )
        elif self._connected(faulty, True, to, message):
            faulty.record_misbehaviour(message, to)
            faulty.record_lie(to, message)
            faulty.send(to, message)  # sends from the original node, bypassing all behaviours
        return ()

    def selectors(self) -> list[Selector]:
        named = tuple(name for sides in self.rounds for name in (*sides.first, *sides.second))
        return [self.to, *(() if self.with_ is None else (self.with_,)), *((named,) if named else ())]


def _twin_of(faulty: ByzantineNode, name: str) -> Node | None:
    """Return the second copy of `name`, if the same fault made that node Byzantine too."""
    if name not in faulty.colluders:
        return None
    interceptors = faulty.world.nodes[name].interceptors
    return next(
        (other.twin for other in interceptors if isinstance(other, ByzantineNode) and other.twin is not None), None
    )


def _deliver(twin: Node, source: str, message: Message) -> None:
    handler = twin.handler_of(message)
    if handler is not None and twin.actor is not None:
        handler(twin.actor, source, message)
