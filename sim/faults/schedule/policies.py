"""Policies of a network adversary (the `schedule` fault). Each chooses a delay for every message, in any protocol.

`pending.delay` is the latency that the message would otherwise have. A policy is immutable, so it keeps its state in
the dict `scheduler.seen`. `verb` is the policy's name in a scenario.
"""

from fnmatch import fnmatchcase
from math import isqrt
from typing import Annotated, ClassVar

import pydantic

from sim.faults.byzantine.fields import has_type
from sim.faults.schedule.scheduler import AdversarialScheduler, SchedulingPolicy
from sim.faults.selectors import Selector
from sim.world.distributions import Exponential
from sim.world.pending_message import PendingMessage
from sim.world.quantities import Duration, LatencyField, Probability
from sim.world.units import MS, PERCENT

Count = Annotated[int, pydantic.Field(strict=True, ge=1, le=100_000)]


class Fifo(SchedulingPolicy):
    """Delivers the messages of each link in the order in which they were sent."""

    verb: ClassVar[str] = "fifo"

    def delay(self, scheduler: AdversarialScheduler, pending: PendingMessage) -> int:
        link, now = (pending.source, pending.target), scheduler.world.now
        arrival = max(now + pending.delay, scheduler.seen.get(link, 0) + 1)
        scheduler.seen[link] = arrival
        return arrival - now


class Random(SchedulingPolicy):
    """Draws each message's delay from the distribution `takes`."""

    verb: ClassVar[str] = "random"

    takes: LatencyField = Exponential(10 * MS)
    """A duration, range or distribution."""

    def delay(self, scheduler: AdversarialScheduler, pending: PendingMessage) -> int:  # noqa: ARG002
        return self.takes.draw(scheduler.stream)


class Pareto(SchedulingPolicy):
    """Draws delays between `least` and `most` from a Pareto distribution with shape 2, so a few are very long."""

    verb: ClassVar[str] = "pareto"

    least: Duration = 1 * MS
    """The shortest delay."""
    most: Duration = 1000 * MS
    """The longest delay."""

    def delay(self, scheduler: AdversarialScheduler, pending: PendingMessage) -> int:  # noqa: ARG002
        """Use inverse transform sampling: least / sqrt(u), where u = u32 / 2**32 is uniform in [0, 1)."""
        u32 = scheduler.stream.word() >> 32
        return min(self.most, (self.least << 16) // max(isqrt(u32), 1))


class Priority(SchedulingPolicy):
    """Gives each sender a random rank, and delays its messages by `apart` per rank (Burckhardt and others, 2010).

    `changes` of the first thousand messages are chosen at random. The sender of such a message drops to the last rank.
    """

    verb: ClassVar[str] = "priority"

    changes: Annotated[int, pydantic.Field(strict=True, ge=0, le=100)] = 3
    """The number of times that a sender drops to the last rank."""
    apart: Duration = 20 * MS
    """The delay for each rank."""

    def begin(self, scheduler: AdversarialScheduler) -> None:
        names = scheduler.stream.shuffled(scheduler.context.roster.servers)
        scheduler.seen.update({("rank", name): position for position, name in enumerate(names)})
        change_points = [scheduler.stream.below(1000) for _ in range(self.changes)]
        scheduler.seen.update({("change", point): 1 for point in change_points})

    def delay(self, scheduler: AdversarialScheduler, pending: PendingMessage) -> int:
        seen, number = scheduler.seen, scheduler.increment("messages")
        if ("change", number) in seen:
            seen["rank", pending.source] = max(seen.get(("rank", n), 0) for n in scheduler.context.roster.servers) + 1
        return pending.delay + self.apart * seen.get(("rank", pending.source), 0)


class Rushing(SchedulingPolicy):
    """Delivers messages to and from Byzantine nodes at once, and delays all others by `late`."""

    verb: ClassVar[str] = "rushing"

    late: Duration = 20 * MS
    """The delay of messages between honest nodes."""

    def delay(self, scheduler: AdversarialScheduler, pending: PendingMessage) -> int:
        corrupt = scheduler.world.byzantine
        quick = pending.source in corrupt or pending.target in corrupt
        return 0 if quick else pending.delay + self.late


class QuorumBlocking(SchedulingPolicy):
    """Delays the message that would complete a receiver's quorum, and all later ones, by at least `late`.

    Messages are counted per receiver, type, instance and round. The default quorum is n - f, where n > 3f.
    """

    verb: ClassVar[str] = "quorum-blocking"

    quorum: Count | None = None
    """The size of a quorum."""
    late: Duration = 50 * MS
    """The least delay."""

    def delay(self, scheduler: AdversarialScheduler, pending: PendingMessage) -> int:
        size = len(scheduler.context.roster.servers)
        quorum = self.quorum or size - (size - 1) // 3
        position = scheduler.increment((pending.target, pending.kind, pending.instance, pending.round))
        if position < quorum - 1:  # the receiver's own vote counts towards the quorum, but bypasses the scheduler
            return pending.delay
        return pending.delay + self.late + self.late * scheduler.stream.below(100) // 100


class Isolating(SchedulingPolicy):
    """Delays all messages to and from `whom`, by default the current leader, by `late`."""

    verb: ClassVar[str] = "isolating"

    whom: Selector = ("leader",)
    """The nodes whose messages are delayed."""
    late: Duration = 100 * MS
    """The delay."""

    def delay(self, scheduler: AdversarialScheduler, pending: PendingMessage) -> int:
        chosen = scheduler.context.resolve(self.whom)
        return pending.delay + (self.late if pending.source in chosen or pending.target in chosen else 0)


class SlowTypes(SchedulingPolicy):
    """Delays messages of `types` (all if empty) between the given nodes by `late`.

    `instances` is a glob over protocol instances, such as `*/v-*`.
    """

    verb: ClassVar[str] = "slow-types"

    types: tuple[str, ...] = ()
    """The message types. By default all."""
    instances: str = "*"
    """A glob that selects the protocol instances."""
    source: Selector = pydantic.Field(("all",), alias="from")
    """The senders."""
    target: Selector = pydantic.Field(("all",), alias="to")
    """The receivers."""
    late: Duration = 100 * MS
    """The delay."""

    def begin(self, scheduler: AdversarialScheduler) -> None:
        for end, selector in (("from", self.source), ("to", self.target)):
            scheduler.seen.update({(end, name): 1 for name in scheduler.context.resolve(selector)})

    def delay(self, scheduler: AdversarialScheduler, pending: PendingMessage) -> int:
        on_link = ("from", pending.source) in scheduler.seen and ("to", pending.target) in scheduler.seen
        matches = has_type(pending.message, self.types) and fnmatchcase(pending.instance, self.instances)
        return pending.delay + (self.late if on_link and matches else 0)


class Uneven(SchedulingPolicy):
    """Always delays some message types for some receivers. Each such pair is chosen with probability `share`.

    A node may then learn the outcome of a round before it sees the proposal.
    """

    verb: ClassVar[str] = "uneven"

    share: Probability = 25 * PERCENT
    """The probability that a given message type is delayed for a given receiver."""
    late: Duration = 100 * MS
    """The delay."""

    def delay(self, scheduler: AdversarialScheduler, pending: PendingMessage) -> int:
        # The random stream is derived from the (type, receiver) pair, so a pair always gets the same decision.
        is_late = scheduler.stream.child(pending.kind, pending.target).chance(self.share)
        return pending.delay + (self.late if is_late else 0)


class LastMinute(SchedulingPolicy):
    """Collects messages for periods of `hold`, and delivers each batch in random order."""

    verb: ClassVar[str] = "last-minute"

    hold: Duration = 50 * MS
    """The length of a period."""

    def delay(self, scheduler: AdversarialScheduler, pending: PendingMessage) -> int:  # noqa: ARG002
        now = scheduler.world.now
        return self.hold - now % (self.hold or 1) + scheduler.stream.below(MS)


class Bounded(SchedulingPolicy):
    """Draws delays uniformly from 0 to `bound`."""

    verb: ClassVar[str] = "bounded"

    bound: Duration = 20 * MS
    """The longest delay."""

    def delay(self, scheduler: AdversarialScheduler, pending: PendingMessage) -> int:  # noqa: ARG002
        return scheduler.stream.below(self.bound + 1)


class ByRound(SchedulingPolicy):
    """Partitions the nodes per protocol step (Twins, Bano and others). Messages between groups wait for healing.

    A step is a (message type, round) pair, numbered in order of first appearance. `rounds` lists the groups of each
    step, and later steps are unrestricted. In addition, `walls` lists for each step which senders cannot reach which
    receivers.
    """

    verb: ClassVar[str] = "by-round"

    rounds: Annotated[tuple[tuple[tuple[str, ...], ...], ...], pydantic.Field(min_length=1)]
    """The groups of each step."""
    walls: tuple[dict[str, tuple[str, ...]], ...] = ()
    """For each step, the receivers that each sender cannot reach."""

    def names(self) -> tuple[str, ...]:
        grouped = [name for groups in self.rounds for group in groups for name in group]
        walled = [name for wall in self.walls for source, targets in wall.items() for name in (source, *targets)]
        return tuple(dict.fromkeys((*grouped, *walled)))

    def delay(self, scheduler: AdversarialScheduler, pending: PendingMessage) -> int | None:
        step = scheduler.seen.setdefault((pending.kind, pending.round), len(scheduler.seen))
        if step >= len(self.rounds):
            return pending.delay
        together = any(pending.source in group and pending.target in group for group in self.rounds[step])
        wall = self.walls[step] if step < len(self.walls) else {}
        return pending.delay if together and pending.target not in wall.get(pending.source, ()) else None
