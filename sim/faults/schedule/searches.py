"""Policies of a network adversary. `sim search` uses them to look for message orders that expose a bug.

They reorder messages while keeping latencies within given bounds. `verb` is a policy's name in a scenario.
"""

from dataclasses import dataclass
from typing import Annotated, ClassVar

import pydantic

from sim.faults.schedule.scheduler import AdversarialScheduler, SchedulingPolicy
from sim.world.pending_message import PendingMessage
from sim.world.quantities import Duration
from sim.world.units import MS

Number = Annotated[int, pydantic.Field(strict=True, ge=1, le=10_000_000)]


@dataclass
class _Ranks:
    """The rank of each link.

    Messages are numbered from 1, and `change_points` holds some of those numbers. When such a message is sent, its link
    drops to the last rank.
    """

    ranks: dict[tuple[str, str], int]
    change_points: frozenset[int]
    last_rank: int


class Chains(SchedulingPolicy):
    """Gives each link a random rank, which maps to a latency between `least` and `most`.

    Of the first `moments` messages, `changes` are chosen at random. The link of such a message drops to the last rank.
    This approximates PCT (Burckhardt and others, ASPLOS 2010) with links as the causal chains of Ozkan and others
    (OOPSLA 2018).
    """

    verb: ClassVar[str] = "chains"

    changes: Annotated[int, pydantic.Field(strict=True, ge=0, le=100)] = 2
    """The number of times that a link drops to the last rank."""
    moments: Number = 1000
    """The rank changes happen within this many messages from the start."""
    least: Duration = 1 * MS
    """The latency of the first rank."""
    most: Duration = 20 * MS
    """The latency of the last rank."""

    def begin(self, scheduler: AdversarialScheduler) -> None:
        nodes = (*scheduler.context.roster.servers, *scheduler.context.roster.clients)
        links = [(source, target) for source in nodes for target in nodes if source != target]
        ranks = {link: rank for rank, link in enumerate(scheduler.stream.shuffled(links))}
        change_points = frozenset(scheduler.stream.between(1, self.moments) for _ in range(self.changes))
        scheduler.memory = _Ranks(ranks, change_points, last_rank=max(1, len(links) - 1))

    def delay(self, scheduler: AdversarialScheduler, pending: PendingMessage) -> int:
        state, link = scheduler.memory, (pending.source, pending.target)
        assert isinstance(state, _Ranks), "begin drew the ranks"
        if scheduler.increment("messages") in state.change_points:
            state.last_rank += 1
            state.ranks[link] = state.last_rank
        return self.least + (self.most - self.least) * state.ranks.get(link, 0) // state.last_rank


class Deviations(SchedulingPolicy):
    """Gives every message the latency `takes`, except that those numbered in `messages` get `late`.

    Messages are numbered in send order. This implements delay-bounded search (Emmi and others, POPL 2011).
    """

    verb: ClassVar[str] = "deviations"

    messages: tuple[Number, ...] = ()
    """The sequence numbers of the delayed messages."""
    takes: Duration = 1 * MS
    """The latency of all other messages."""
    late: Duration = 20 * MS
    """The latency of the delayed messages."""

    def delay(self, scheduler: AdversarialScheduler, pending: PendingMessage) -> int:  # noqa: ARG002
        return self.late if scheduler.increment("messages") in self.messages else self.takes
