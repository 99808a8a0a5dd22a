"""The `hold` fault, which delays, drops or duplicates selected messages, such as those of a known bug."""

from collections.abc import Sequence
from itertools import product
from typing import Annotated, ClassVar

import pydantic
from pydantic import BeforeValidator

from sim.checks.impact import Effect, Impact
from sim.faults.awaited import AwaitedField, on_each_event
from sim.faults.byzantine.fields import has_type
from sim.faults.fault import Fault, FaultContext, FigureStyle, Heal, log_uniform
from sim.faults.selectors import Selector, selector_for_replay
from sim.world.pending_message import PendingMessage
from sim.world.streams import Stream
from sim.world.world import World

Types = Annotated[
    tuple[str, ...],
    BeforeValidator(lambda value: (value,) if isinstance(value, str) else value),
    pydantic.WithJsonSchema({"anyOf": [{"type": "string"}, {"type": "array", "items": {"type": "string"}}]}),
]

_DIRECTIONS = (
    ("random:1", "random:1"), ("random:1", "others"), ("servers", "random:1"), ("clients", "servers"),
    ("servers", "clients"),
)  # fmt: skip


class Hold(Fault):
    """Hold back messages between nodes until an event occurs or the fault heals.

    Released messages take their usual latency. A node's messages to itself are never held.
    """

    verb: ClassVar[str] = "hold"
    figure_style = FigureStyle(colour="#AA4499", hatch="||..")
    message_fates = ("lost", "duplicate")  # what this fault can do to a message
    example: ClassVar[str] = "{from: random:1, to: others, count: 1}"

    messages: Types = ()
    """The message types to hold. For an RPC, give the type of the request or of the reply. By default, all types."""
    source: Selector = pydantic.Field(("servers",), alias="from")
    """The senders."""
    target: Selector = pydantic.Field(("all",), alias="to")
    """The receivers."""
    count: Annotated[int, pydantic.Field(strict=True, ge=1, le=1_000_000)] | None = None
    """Hold only this many messages."""
    until: AwaitedField | None = None
    """Release the messages when this event is emitted: an event name, or `{event: BecameLeader, node: n2}`."""
    drop: pydantic.StrictBool = False
    """Drop the messages instead of holding them."""
    copy_: pydantic.StrictBool = pydantic.Field(False, alias="copy")
    """Deliver the messages on time, and again after the release."""
    type: Annotated[int, pydantic.Field(strict=True, ge=1, le=100)] | None = None
    """Select the message type by order of first appearance, as an alternative to `messages`. For example, 2 holds the
    second distinct type that is sent.
    """
    skip: Annotated[int, pydantic.Field(strict=True, ge=0, le=1_000_000)] = 0
    """Let this many matching messages pass before holding any."""
    id_optional_fields: ClassVar[tuple[str, ...]] = ("copy_", "type", "skip")  # part of the generated id only if set

    @pydantic.model_validator(mode="after")
    def _one_choice(self) -> "Hold":
        if self.drop and self.copy_:
            raise ValueError("expected drop or copy, not both")
        if self.messages and self.type is not None:
            raise ValueError("expected messages or type, not both")
        return self

    @classmethod
    def draw(cls, stream: Stream) -> "Hold":
        source = stream.weighted({"random:1": 2, "leader": 1})
        return cls.model_validate({"from": source, "count": stream.between(1, 20)})

    @classmethod
    def draw_wide(cls, stream: Stream) -> "Hold":
        """Like `draw`, but also cover clients' links, single message types, copies and drops."""
        source, target = stream.choice(_DIRECTIONS)
        action = stream.weighted({"hold": 3, "copy": 3, "drop": 1})
        options: dict[str, object] = {"from": source, "to": target, "type": log_uniform(stream, 1, 7)}
        if action != "hold":
            options[action] = True
        if stream.below(2):
            options["count"] = log_uniform(stream, 1, 20)
        return cls.model_validate(options)

    def selectors(self) -> list[tuple[str, Selector]]:
        ends = [("from", self.source), ("to", self.target)]
        return ends if self.until is None or not self.until.nodes else [*ends, ("until", self.until.nodes)]

    def awaited_events(self) -> list[tuple[str, str]]:
        return [] if self.until is None else [("until", self.until)]

    def with_resolved_nodes(self, context: FaultContext) -> "Hold":
        sources, targets = context.resolved_nodes
        return self.model_copy(
            update={
                "source": selector_for_replay(self.source, sources),
                "target": selector_for_replay(self.target, targets),
            }
        )

    def inject(self, world: World, context: FaultContext) -> Heal | None:
        sources = context.resolve(self.source)
        is_pair = self.type is not None and len(sources) == 1
        excluded = sources if is_pair or "others" in self.target else ()
        targets = context.resolve(self.target, taken=excluded)
        if not any(source != target for source in sources for target in targets):
            return None
        context.targets = tuple(dict.fromkeys((*sources, *targets)))
        context.effect = f"{' '.join(self.messages) or 'messages'} {' '.join(sources)} -> {' '.join(targets)}"
        effect: Effect = "loss" if self.drop else "duplicate" if self.copy_ else "delay"
        context.impact = Impact((effect,), frozenset(product(sources, targets)))
        holder = _Holder(self, context, sources, targets)
        world.network.add_scheduler(holder)

        def heal() -> None:
            if not holder.ended:
                holder.ended = True
                world.network.remove_scheduler(holder)
                for pending in holder.held:
                    pending.depart(pending.delay)

        def on_event() -> None:
            if not holder.ended:
                world.at(world.now, context.heal_early or heal)

        if self.until is not None:
            on_each_event(world, self.until, context.roster, on_event)
        return heal


class _Holder:
    """The network scheduler that holds the messages."""

    selves = False  # a node's messages to itself bypass this scheduler

    def __init__(self, fault: Hold, context: FaultContext, sources: Sequence[str], targets: Sequence[str]) -> None:
        self.id = context.id
        self.held: list[PendingMessage] = []
        self.ended = False
        self._fault = fault
        self._to_skip = fault.skip
        self._action_counts = context.action_counts
        self._action_counts["hold"] = 0  # the number of messages affected so far
        self._sources = frozenset(sources)
        self._targets = frozenset(targets)
        self._types: dict[str, None] = {}
        """The distinct message types seen so far, in order. With `type: 2`, only the first two are kept."""

    def schedule(self, pending: PendingMessage) -> int | None:
        """Return the message's usual delay to let it pass, or None if it is held or dropped."""
        fault = self._fault
        if (
            pending.source not in self._sources
            or pending.target not in self._targets
            or not self._matches_type(pending)
            or (fault.count is not None and self._action_counts["hold"] >= fault.count)
        ):
            return pending.delay
        if self._to_skip:
            self._to_skip -= 1
            return pending.delay
        self._action_counts["hold"] += 1
        if fault.copy_:
            self.held.append(pending.copy())
            return pending.delay
        if fault.drop:
            pending.drop()
        else:
            self.held.append(pending)
        return None

    def _matches_type(self, pending: PendingMessage) -> bool:
        number, kind = self._fault.type, pending.kind
        if number is None:
            return has_type(pending.message, self._fault.messages)
        if len(self._types) < number:
            self._types.setdefault(kind)
        return len(self._types) == number and kind == next(reversed(self._types))
