"""The base class of Byzantine behaviours, which intercept the messages of a node's unchanged, honest code.

A behaviour works with any model. It can sign with the node's key and knows the colluding nodes. It cannot impersonate
other nodes, sign for honest ones, or read messages that the node did not receive.
"""

from collections import deque
from collections.abc import Iterable, Sequence
from typing import ClassVar

import pydantic

from sim.faults.byzantine.fields import has_type, kind_of
from sim.faults.byzantine.variants import Vocabulary
from sim.faults.fault import FaultContext
from sim.faults.selectors import Selector
from sim.world.message import CallRequest, Event, Message
from sim.world.node import Node
from sim.world.streams import Stream
from sim.world.world import World

Outgoing = Iterable[tuple[str, Message]]
_RECENT_MESSAGES_MAX = 256


class Acted(Event):
    """A Byzantine node deviated: `behaviour` acted on a message of type `kind` for the receiver `to`."""

    behaviour: str
    kind: str
    to: str


class Behaviour(pydantic.BaseModel):
    """A behaviour with its options. It applies to messages of `types` (all if empty) for the receivers in `to`."""

    model_config = pydantic.ConfigDict(frozen=True, extra="forbid", populate_by_name=True, defer_build=True)

    verb: ClassVar[str] = ""
    """The behaviour's key in YAML."""

    types: tuple[str, ...] = ()
    """The message types that the behaviour applies to. By default, all types."""
    to: Selector = ("all",)
    """The receivers whose messages the behaviour applies to."""

    def begin(self, faulty: "ByzantineNode") -> None:
        """Called when the node becomes Byzantine."""

    def end(self, faulty: "ByzantineNode") -> None:
        """Called when the fault heals."""

    def outgoing(self, faulty: "ByzantineNode", to: str, message: Message) -> Outgoing:  # noqa: ARG002
        """Return the (receiver, message) pairs to send instead of `message`."""
        return ((to, message),)

    def incoming(self, faulty: "ByzantineNode", source: str, message: Message) -> bool:  # noqa: ARG002
        """Return whether the node's code receives the message."""
        return True

    def selectors(self) -> list[Selector]:
        """Return all node selectors, so that the loader can validate them."""
        return [self.to]


class ByzantineNode:
    """The state of one behaviour on one node. A behaviour may use `seen` and `memory` freely."""

    def __init__(
        self, world: World, node: Node, behaviour: Behaviour, context: FaultContext, colluders: Sequence[str]
    ) -> None:
        self.world = world
        self.node = node
        self.behaviour = behaviour
        self.context = context
        self.stream: Stream = context.stream.child(node.name, behaviour.verb)
        self.signer = node.signer
        self.colluders = tuple(colluders)
        """The other nodes that the same fault made Byzantine."""
        self.peers = tuple(name for name in (*context.roster.servers, *context.roster.clients) if name != node.name)
        self.targets = frozenset(context.resolve(behaviour.to))
        self.vocabulary = Vocabulary(context.roster.servers)  # recent field values, used to alter messages
        self.recently_received: deque[Message] = deque(maxlen=_RECENT_MESSAGES_MAX)
        self.recently_sent: deque[Message] = deque(maxlen=_RECENT_MESSAGES_MAX)
        self.altered_messages: dict[Message, Message] = {}
        """Maps each message to its altered version, so that an equivocation always sends the same altered version."""
        self.sides: dict[str, int] = {}
        """Divides the peers into two sides: 0 (the default) and 1.

        In an equivocation, side 1 gets the altered messages. If the node has a `twin`, side 1 talks to the twin.
        """
        self.substitutions: dict[tuple[str | int, str | bytes], str | bytes] = {}
        """Maps (field, original value) to the value that an equivocation substitutes."""
        self.seen: dict[object, None] = {}
        self.step_numbers: dict[tuple[str, int], int] = {}
        """Numbers the protocol steps in order of first appearance. A step is a (message type, round) pair."""
        self.memory: object = None
        self.twin: Node | None = None  # a second copy of the node, with the same identity
        self.action_count = 0
        context.action_counts.setdefault(behaviour.verb, 0)

    @property
    def name(self) -> str:
        return self.node.name

    def outgoing(self, to: str, message: Message) -> Outgoing:
        """Remember an outgoing message, and pass it to the behaviour if its type and receiver match."""
        if not self.recently_sent or self.recently_sent[-1] is not message:
            self.recently_sent.append(message)
            self.vocabulary.learn(message)
        if to not in self.targets or not self.applies_to(message):
            return ((to, message),)
        outgoing = self.behaviour.outgoing(self, to, message)
        if self.world.trace.keep is not False:
            outgoing = list(outgoing)
            is_replaced = (to, message) not in outgoing
            for target, sent in outgoing:
                if sent != message:
                    is_version = is_replaced or kind_of(sent) == kind_of(message)
                    is_repeated = any(sent is old for old in (*self.recently_sent, *self.recently_received))
                    self.record_lie(target, sent, message if is_version and not is_repeated else None)
        return outgoing

    def record_lie(self, to: str, sent: Message, original: Message | None = None) -> None:
        """Record for reports that `sent` is an altered `original`, or a forgery. This does not affect the run.

        A behaviour needs to call this only for a message that it passes to `send`.
        """
        if self.world.trace.keep is not False:
            by = self.context.id, self.behaviour.verb
            self.world.alterations.add(self.name, to, self.world.now, by, sent, original)

    def incoming(self, source: str, message: Message) -> bool:
        """Remember an incoming message, and pass it to the behaviour."""
        self.recently_received.append(message)
        self.vocabulary.learn(message)
        return self.behaviour.incoming(self, source, message)

    def applies_to(self, message: Message) -> bool:
        """Return whether the behaviour applies to messages of this type."""
        return has_type(message, self.behaviour.types)

    def has_handler(self, to: str, message: Message) -> bool:
        """Return whether `to` has a handler for the message. A real node would drop a message that it cannot parse."""
        parts = (message, message.body) if isinstance(message, CallRequest) else (message,)
        return all(map(self.world.nodes[to].handler_of, parts))

    def send(self, to: str, message: Message) -> None:
        """Send a message from this node, bypassing all behaviours."""
        if self.node.up:
            self.world.alterations.add_if_altered(self.name, to, self.world.now, message)
            (self.node.links.get(to) or self.node.link(to)).send(message)

    def deliver(self, source: str, message: Message) -> None:
        """Deliver a message to this node's code, bypassing all behaviours."""
        actor = self.node.actor
        if actor is not None:
            actor._handlers[type(message)](actor, source, message)

    def record_misbehaviour(self, message: Message, to: str) -> None:
        """Count a deviation from the protocol in `action_count`, and emit it as an event."""
        self.action_count += 1
        self.context.action_counts[self.behaviour.verb] += 1
        self.node.emit(Acted(self.behaviour.verb, kind_of(message), to))
