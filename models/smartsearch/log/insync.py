"""A leader's view of its in-sync replica set (ISR), which bounds the high watermark (Kafka's KIP-497, KIP-966).

A proposed ISR takes effect when the controller stores it. Until then, the next leader could come from either the stored
or the proposed ISR. The leader therefore commits a record only when the members of both have it.
"""

from dataclasses import dataclass

UNKNOWN_END = 0


@dataclass
class Follower:
    """A follower's replication progress. Times are on the leader's clock, in ns."""

    end: int = UNKNOWN_END
    broker_epoch: int = 0
    last_caught_up_at: int = 0  # the last time at which it had all of the leader's records
    last_fetch: int = 0
    leader_end: int = 0
    """The leader's log end at the follower's last fetch."""

    def record_fetch(self, offset: int, broker_epoch: int, leader_end: int, now: int) -> bool:
        """Record a fetch, which confirms all records below `offset`. Return whether the follower's log end changed."""
        if broker_epoch != self.broker_epoch:
            self.broker_epoch, self.leader_end = broker_epoch, 0
        if offset >= leader_end:
            self.last_caught_up_at = now
        elif self.leader_end and offset >= self.leader_end:
            self.last_caught_up_at = max(self.last_caught_up_at, self.last_fetch)
        moved = offset != self.end
        self.end, self.last_fetch, self.leader_end = offset, now, leader_end
        return moved


class InSyncReplicas:
    """The ISR of one partition during one leader epoch."""

    def __init__(self, leader: str, replicas: tuple[str, ...], isr: tuple[str, ...], min_isr: int, now: int) -> None:
        self._leader = leader
        self._min_isr = min_isr
        self.committed_isr = isr
        self.proposed_isr: tuple[str, ...] | None = None
        self.proposed_broker_epochs: dict[str, int] = {}
        self.followers = {name: Follower(last_caught_up_at=now) for name in replicas if name != leader}

    def propose(self, isr: tuple[str, ...]) -> None:
        """Record a proposal, with the broker epochs of the fetches that justify it (KIP-903).

        A later fetch may come from a follower that has restarted and lost its log. Its epoch must not replace these.
        """
        self.proposed_isr = isr
        self.proposed_broker_epochs = {name: follower.broker_epoch for name, follower in self.followers.items()}

    def maximal_isr(self) -> tuple[str, ...]:
        """Return the union of the stored and the proposed ISR."""
        return (
            self.committed_isr
            if self.proposed_isr is None
            else tuple(dict.fromkeys((*self.committed_isr, *self.proposed_isr)))
        )

    @property
    def has_min_isr(self) -> bool:
        return len(self.committed_isr) >= self._min_isr

    def is_stale_fetch(self, follower: Follower, broker_epoch: int) -> bool:
        """Return whether a fetch with this broker epoch predates the follower's last restart."""
        return broker_epoch < follower.broker_epoch

    def replicated_end(self, leader_end: int) -> int:
        return min(leader_end if name == self._leader else self.followers[name].end for name in self.maximal_isr())

    def lagging(self, now: int, lag: int) -> tuple[str, ...]:
        """Return the ISR members that have not caught up for `lag` ns."""
        return tuple(
            name
            for name in self.committed_isr
            if name != self._leader and now - self.followers[name].last_caught_up_at > lag
        )

    def followers_to_add(self, follower: str, high_watermark: int, epoch_start_offset: int) -> tuple[str, ...]:
        """Return the followers to add to the ISR. Only `follower`, which has just fetched, is considered.

        Other followers might have died after their last fetch. The controller would reject a proposal that includes a
        dead broker.
        """
        return (follower,) if self.has_reached(follower, max(high_watermark, epoch_start_offset)) else ()

    def has_reached(self, follower: str, min_end: int) -> bool:
        """Return whether a follower outside the ISR had reached `min_end` at its last fetch."""
        progress = self.followers.get(follower)
        return (
            progress is not None
            and follower not in self.committed_isr
            and bool(progress.broker_epoch)  # 0 until its first fetch
            and progress.end >= min_end
        )
