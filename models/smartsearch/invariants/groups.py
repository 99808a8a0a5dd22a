"""Safety checks of Kafka-style consumer groups: partition ownership and offset commits."""

from models.smartsearch.events import (
    BecameLeader,
    CommitConfirmed,
    Generation,
    Handled,
    LogStartAdvanced,
    OffsetCommitted,
    PositionsServed,
    Rebalancing,
)
from models.smartsearch.invariants.base import LogCheck
from models.smartsearch.invariants.replica_logs import ReplicaLogs
from sim import Emitted
from sim.invariants import Invariant, node_and_time, sees


class OneOwner(Invariant):
    """Each partition has one owner per generation. Only the current generation's owner commits offsets."""

    name = "one-owner"
    claim = "offsets were committed by the owners of their partitions in the current generation"

    def __init__(self) -> None:
        self._last_log_offset: dict[str, int] = {}
        self._current_generation: dict[str, Emitted[Generation]] = {}

    def _is_first_emission(self, event: Generation | OffsetCommitted) -> bool:
        """Return whether the event is new. A new coordinator replays the offsets partition and repeats old events."""
        last_offset = self._last_log_offset.get(event.group, -1)
        self._last_log_offset[event.group] = max(event.at, last_offset)  # `at` is the position in the offsets partition
        return event.at > last_offset

    @sees(Generation)
    def _on_generation(self, emitted: Emitted[Generation]) -> None:
        event, before = emitted.event, self._current_generation.get(emitted.event.group)
        if not self._is_first_emission(event):
            return
        if before is not None and event.n <= before.event.n:
            detail = f"{event.group} begins generation {event.n} after {before.event.n} ({node_and_time(emitted)})"
            self.report_violation(emitted, detail, before, variant="generation-order")
        owned = [partition for _, partitions in event.assignment for partition in partitions]
        if len(owned) != len(set(owned)):
            detail = f"generation {event.n} of {event.group} gives a partition to two members"
            self.report_violation(
                emitted, f"{detail}: {event.assignment} ({node_and_time(emitted)})", variant="two-owners"
            )
        self._current_generation[event.group] = emitted

    @sees(OffsetCommitted)
    def _on_commit(self, emitted: Emitted[OffsetCommitted]) -> None:
        event, current = emitted.event, self._current_generation.get(emitted.event.group)
        if not self._is_first_emission(event) or not event.generation:  # generation 0 is an operator's reset
            return
        detail = (
            f"{event.member} commits offset {event.offset} of partition {event.partition} "
            f"in generation {event.generation}"
        )
        if current is None or event.generation != current.event.n:
            detail += f", but the current one is {current and current.event.n} ({node_and_time(emitted)})"
            self.report_violation(emitted, detail, current, variant="stale-generation")
        elif event.partition not in dict(current.event.assignment).get(event.member, ()):
            self.report_violation(
                emitted, f"{detail}, but does not own it ({node_and_time(emitted)})", current, variant="not-owner"
            )


class AtLeastOnce(LogCheck):
    """Every record below a committed offset was handled by some consumer, unless retention deleted it first."""

    name = "at-least-once"
    claim = "no offset was committed before all records below it were handled"
    events_under_test = (OffsetCommitted,)

    def __init__(self, logs: ReplicaLogs) -> None:
        super().__init__(logs)
        self._handled: dict[int, set[int]] = {}
        self._checked_end: dict[int, int] = {}

    @sees(Handled)
    def _on_handled(self, emitted: Emitted[Handled]) -> None:
        self._handled.setdefault(emitted.event.partition, set()).add(emitted.event.offset)

    @sees(LogStartAdvanced)
    def _on_retention(self, emitted: Emitted[LogStartAdvanced]) -> None:
        partition = emitted.event.partition
        self._checked_end[partition] = max(self._logs.log_starts[partition], self._checked_end.get(partition, 0))

    @sees(OffsetCommitted)
    def _on_commit(self, emitted: Emitted[OffsetCommitted]) -> None:
        event = emitted.event
        handled = self._handled.get(event.partition, set())
        for offset in range(self._checked_end.get(event.partition, 0), event.offset):
            if offset not in handled:
                detail = (
                    f"{event.member} committed {event.offset} of partition {event.partition} ({node_and_time(emitted)})"
                )
                self.report_violation(emitted, f"{detail}, and nobody has handled offset {offset}")
                return
        self._checked_end[event.partition] = max(event.offset, self._checked_end.get(event.partition, 0))


class CommitStored(Invariant):
    """A commit that a consumer considers successful is stored in the offsets partition."""

    name = "commit-stored"
    claim = "every commit that a consumer relied on was stored"
    events_under_test = (CommitConfirmed,)

    def __init__(self) -> None:
        self._stored: set[tuple[int, int, int]] = set()

    @sees(OffsetCommitted)
    def _on_stored(self, emitted: Emitted[OffsetCommitted]) -> None:
        self._stored.add((emitted.event.partition, emitted.event.offset, emitted.event.generation))

    @sees(CommitConfirmed)
    def _on_confirmed(self, emitted: Emitted[CommitConfirmed]) -> None:
        event = emitted.event
        if (event.partition, event.offset, event.generation) not in self._stored:
            detail = (
                f"{node_and_time(emitted)} considers offset {event.offset} of partition {event.partition} committed"
            )
            self.report_violation(emitted, f"{detail}, but no coordinator has stored it")


class ResumesAtCommit(Invariant):
    """The offsets that a coordinator serves must reflect all commits stored by itself and by earlier coordinators.

    The offsets need not reflect commits stored by later coordinators, because a deposed coordinator cannot know those.
    A new coordinator must replay the records of its predecessors before it starts a rebalance.
    """

    name = "resumes-at-commit"
    claim = "every consumer was told the group's committed offsets"
    events_under_test = (PositionsServed,)

    def __init__(self, offsets_partition: int) -> None:
        self._offsets_partition = offsets_partition
        self._epochs: dict[str, int] = {}  # broker -> the last epoch in which it coordinated
        self._elections: dict[int, Emitted[BecameLeader]] = {}  # by epoch
        self._replayed_ends: dict[str, int] = {}  # by broker
        # (group, partition) -> position in the offsets partition -> (coordinator's epoch, commit)
        self._commits: dict[tuple[str, int], dict[int, tuple[int, Emitted[OffsetCommitted]]]] = {}

    @sees(BecameLeader)
    def _on_leader(self, emitted: Emitted[BecameLeader]) -> None:
        if emitted.event.partition == self._offsets_partition:
            self._epochs[emitted.node] = emitted.event.epoch
            self._elections[emitted.event.epoch] = emitted

    @sees(Generation, OffsetCommitted)
    def _on_record(self, emitted: Emitted[Generation | OffsetCommitted]) -> None:
        self._replayed_ends[emitted.node] = emitted.event.at + 1

    @sees(Rebalancing)
    def _on_rebalance(self, emitted: Emitted[Rebalancing]) -> None:
        election, replayed = self._elections.get(emitted.event.epoch), self._replayed_ends.get(emitted.node, 0)
        if election is not None and replayed < election.event.end:
            detail = f"{node_and_time(emitted)} coordinates after it has replayed {replayed} records"
            self.report_violation(emitted, f"{detail} of {election.event.end}", election, variant="not-loaded")

    @sees(OffsetCommitted)
    def _on_commit(self, emitted: Emitted[OffsetCommitted]) -> None:
        event = emitted.event
        commits = self._commits.setdefault((event.group, event.partition), {})
        commits.setdefault(event.at, (self._epochs.get(emitted.node, 0), emitted))

    @sees(PositionsServed)
    def _on_served(self, emitted: Emitted[PositionsServed]) -> None:
        event = emitted.event
        for (group, partition), commits in self._commits.items():
            newest = max((at for at, (epoch, _) in commits.items() if epoch <= event.epoch), default=None)
            if group != event.group or newest is None:
                continue
            served, (_, required) = dict(event.offsets).get(partition), commits[newest]
            if not any(at >= newest and commit.event.offset == served for at, (_, commit) in commits.items()):
                detail = f"{node_and_time(emitted)} serves offset {served} of partition {partition}"
                self.report_violation(
                    emitted, f"{detail}, but {node_and_time(required)} committed {required.event.offset}", required
                )
