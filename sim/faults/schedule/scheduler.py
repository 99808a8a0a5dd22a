"""The network adversary of the asynchronous model, which delays each message by any finite time.

A `SchedulingPolicy` makes the decisions, and an `AdversarialScheduler` holds its state. The policy sees message headers
(type, instance, round, sender, receiver), and it sees the contents only if the scenario sets `sees: all`. The
`schedule` fault installs the adversary. When that fault heals, all held messages are released. By default, a node's
messages to itself are not scheduled.
"""

from collections.abc import Callable
from typing import ClassVar, Literal

import pydantic

from sim.faults.fault import FaultContext
from sim.world.message import Message
from sim.world.pending_message import PendingMessage
from sim.world.signatures import Signer, Tag
from sim.world.streams import Stream
from sim.world.units import MS
from sim.world.world import World

TICK = 1 * MS
"""The interval between calls of `SchedulingPolicy.tick`."""
_RELEASE_LATENCY = MS // 10
"""The default latency of a released message."""


class SchedulingPolicy(pydantic.BaseModel):
    """A scheduling strategy. `verb` is its key in YAML, and its fields are its options."""

    model_config = pydantic.ConfigDict(frozen=True, extra="forbid", populate_by_name=True, defer_build=True)

    verb: ClassVar[str] = ""
    reads: ClassVar[bool] = False
    """Whether the policy reads message contents, which requires `sees: all`."""

    def names(self) -> tuple[str, ...]:
        """Return the node names in the options, so that the loader can validate them."""
        return ()

    def begin(self, scheduler: "AdversarialScheduler") -> None:
        """Called when the fault is injected."""

    def delay(self, scheduler: "AdversarialScheduler", pending: PendingMessage) -> int | None:
        """Return the delay of a message in ns, or None to hold it."""
        raise TypeError(f"{type(self).__name__} must define delay() to schedule {pending.kind} of {scheduler.id}")

    def tick(self, scheduler: "AdversarialScheduler") -> None:
        """Called every TICK ns, once the policy has called `scheduler.start_ticking`."""


class AdversarialScheduler:
    """The state of an active policy. The policy may store anything in `memory`, and integers in `seen`.

    If `selves` is set, a node's messages to itself are scheduled too, as some published attacks assume.
    """

    def __init__(
        self, world: World, policy: SchedulingPolicy, context: FaultContext, sees: Literal["headers", "all"]
    ) -> None:
        self.id = context.id
        self.world = world
        self.policy = policy
        self.context = context
        self.stream: Stream = context.stream.child(policy.verb)
        self.held: list[PendingMessage] = []
        self.seen: dict[object, int] = {}
        self.memory: object = None
        self.selves = False
        self._sees = sees
        self._ended = False
        context.action_counts.setdefault(policy.verb, 0)  # counts the messages whose delay the policy changes

    @property
    def corrupt(self) -> tuple[str, ...]:
        """The Byzantine nodes, in order of corruption."""
        return tuple(self.world.byzantine)

    @property
    def honest(self) -> tuple[str, ...]:
        return tuple(name for name in self.context.roster.servers if name not in self.world.byzantine)

    def schedule(self, pending: PendingMessage) -> int | None:
        """Return the policy's delay for a message, and hold the message if the delay is None."""
        delay = self.policy.delay(self, pending)
        if delay != pending.delay:
            self.context.action_counts[self.policy.verb] += 1
        if delay is None:
            self.held.append(pending)
        return delay

    def read(self, pending: PendingMessage) -> Message:
        """Return the content of a message. This requires `sees: all`."""
        assert self._sees == "all", f"{self.policy.verb} reads messages: write 'sees: all'"
        return pending.message

    def send_as(self, source: str, to: str, message: Message) -> None:
        """Send a message from a Byzantine node, without latency."""
        assert source in self.world.byzantine, f"{source} is honest: nobody can speak for it"
        node = self.world.nodes[source]
        if node.up:
            (node.links.get(to) or node.link(to)).deliver_now(message)

    def signer(self, name: str) -> Signer:
        """Return the object that signs with a Byzantine node's key."""
        assert name in self.world.byzantine, f"{name} is honest: nobody can sign for it"
        return self.world.nodes[name].signer

    def known_coin_bit(self, tag: Tag, k: int) -> int | None:
        """Return the lowest bit of the common coin `tag`. It takes `k` shares to reveal the coin.

        Return None while the adversary cannot know the coin.
        """
        number = self.world.registry.coins.adversary_coin(tag, k)
        return None if number is None else number & 1

    def increment(self, key: object) -> int:
        """Add one to the counter `seen[key]` and return the new value, which starts at 1."""
        self.seen[key] = number = self.seen.get(key, 0) + 1
        return number

    def release(self, wanted: Callable[[PendingMessage], bool] = lambda _: True, delay: int = _RELEASE_LATENCY) -> int:
        """Release the held messages that `wanted` selects, to arrive in `delay` ns. Return their count."""
        decisions = [(pending, wanted(pending)) for pending in self.held]
        self.held = [pending for pending, release in decisions if not release]
        released = [pending for pending, release in decisions if release]
        for pending in released:
            pending.depart(delay)
        return len(released)

    def start_ticking(self) -> None:
        """Call the policy's `tick` every TICK ns from now on."""
        self.world.at(self.world.now + TICK, self._tick)

    def _tick(self) -> None:
        if not self._ended:
            self.policy.tick(self)
            self.start_ticking()

    def end(self) -> None:
        """Release all held messages and stop ticking."""
        self._ended = True
        self.release()
