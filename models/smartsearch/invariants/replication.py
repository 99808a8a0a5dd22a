"""Checks of Kafka-style replication that detect a wrong step at once, before a failover turns it into lost records."""

from models.smartsearch.events import (
    BecameLeader,
    FollowerEpochChanged,
    HighWatermark,
    IsrAdopted,
    IsrChanged,
    IsrLoaded,
    LogsKept,
    Produced,
    Recovered,
    Replicated,
    SequenceUsed,
)
from models.smartsearch.invariants.base import LogCheck
from models.smartsearch.invariants.replica_logs import ReplicaLogs
from sim import Emitted
from sim.invariants import Invariant, node_and_time, sees


class IsrComplete(LogCheck):
    """A leader commits a record only when every member of the controller's in-sync replica set (ISR) has it.

    Eligible replicas have left the ISR but may still be elected, so the check treats them as members. The controller
    learns of a crash only after a delay. A member that lost records in a crash is therefore exempt until it leaves the
    ISR.

    The check also requires three things of restarts:

    * A leader must ignore the fetches that a follower sent before it restarted.
    * A restarted controller must remember its elections.
    * A restarted broker may report intact logs only if it has all records below its last high watermark.
    """

    name = "isr-complete"
    claim = "every in-sync replica had each record when the leader committed it"
    events_under_test = (HighWatermark,)

    def __init__(self, logs: ReplicaLogs) -> None:
        super().__init__(logs)
        self._latest_isr: dict[int, IsrChanged | IsrLoaded] = {}
        self._last_leader: dict[int, Emitted[BecameLeader]] = {}
        self._exempt_after_crash: dict[int, set[str]] = {}
        self._watermarks: dict[str, dict[int, int]] = {}  # broker -> partition -> its last high watermark
        self._losses: dict[tuple[str, int], tuple[str, Emitted]] = {}  # by (broker, incarnation of its process)

    @sees(LogsKept)
    def _on_logs_kept(self, emitted: Emitted[LogsKept]) -> None:
        if loss := self._losses.get((emitted.node, emitted.incarnation)):
            detail, recovered = loss
            self.report_violation(
                emitted, f"{node_and_time(emitted)} reports intact logs, but {detail}", recovered, variant="hidden-loss"
            )

    @sees(IsrChanged, IsrLoaded)
    def _on_isr(self, emitted: Emitted[IsrChanged | IsrLoaded]) -> None:
        self._latest_isr[emitted.event.partition] = emitted.event
        self._exempt_after_crash.setdefault(emitted.event.partition, set()).intersection_update(
            emitted.event.isr + emitted.event.eligible
        )

    @sees(BecameLeader)
    def _on_leader(self, emitted: Emitted[BecameLeader]) -> None:
        self._last_leader[emitted.event.partition] = emitted

    @sees(IsrLoaded)
    def _on_controller_start(self, emitted: Emitted[IsrLoaded]) -> None:
        event, leader = emitted.event, self._last_leader.get(emitted.event.partition)
        if leader is not None and event.epoch < leader.event.epoch:
            detail = f"{node_and_time(emitted)} restarts with epoch {event.epoch} of partition {event.partition}"
            detail += f", but {leader.node} already led epoch {leader.event.epoch}"
            self.report_violation(emitted, detail, leader, variant="lost-election")

    @sees(FollowerEpochChanged)
    def _on_follower_epoch(self, emitted: Emitted[FollowerEpochChanged]) -> None:
        event = emitted.event
        if event.current < event.previous:
            detail = f"{node_and_time(emitted)} accepts a fetch from {event.follower} with broker epoch {event.current}"
            self.report_violation(emitted, f"{detail} after one with {event.previous}", variant="stale-fetch")

    @sees(Recovered)
    def _on_recover(self, emitted: Emitted[Recovered]) -> None:
        event = emitted.event
        watermarks = self._watermarks.setdefault(emitted.node, {})
        watermark = watermarks.get(event.partition, 0)
        watermarks[event.partition] = min(watermark, event.end)
        if not self._logs.log_of(emitted.node, event.partition).lost_records:
            return
        self._exempt_after_crash.setdefault(event.partition, set()).add(emitted.node)
        if event.end < watermark:
            detail = f"its log of partition {event.partition} ends at {event.end}, below its high watermark {watermark}"
            self._losses[emitted.node, emitted.incarnation] = detail, emitted

    @sees(HighWatermark)
    def _on_commit(self, emitted: Emitted[HighWatermark]) -> None:
        event = emitted.event
        self._watermarks.setdefault(emitted.node, {})[event.partition] = event.offset
        state = self._latest_isr.get(event.partition)
        if state is None or (state.leader, state.epoch) != (event.broker, event.epoch):
            return
        for member in state.isr + state.eligible:
            end = self._logs.log_of(member, event.partition).end
            if end < event.offset and member not in self._exempt_after_crash[event.partition]:
                detail = f"{node_and_time(emitted)} commits partition {event.partition} up to offset {event.offset}"
                self.report_violation(
                    emitted,
                    f"{detail}, but the log of {member}, which may be elected, ends at {end}",
                    variant="not-replicated",
                )
            self._compare_last_record(emitted, member)

    def _compare_last_record(self, emitted: Emitted[HighWatermark], member: str) -> None:
        partition, offset = emitted.event.partition, emitted.event.offset - 1
        ours, theirs = (self._logs.log_of(broker, partition).at(offset) for broker in (emitted.node, member))
        if ours is not None and theirs is not None and ours.digest != theirs.digest:
            detail = f"{node_and_time(emitted)} commits offset {offset} of partition {partition}"
            self.report_violation(
                emitted, f"{detail}, but {member} has another record there", theirs.appended, variant="other-record"
            )


class EpochFences(Invariant):
    """Replication stays within one leader epoch.

    A follower may append a record only if the leader of the follower's current epoch has appended it before.
    A leader may commit only after every member of its ISR has entered the leader's epoch.
    """

    name = "epoch-fences"
    claim = "no fetch of an earlier epoch took effect"
    events_under_test = (Replicated,)

    def __init__(self) -> None:
        self._leaders: dict[tuple[int, int], str] = {}  # by (partition, epoch)
        self._epochs: dict[tuple[str, int], int] = {}  # by (broker, partition)
        # (broker, partition, an epoch that it has entered) -> the replicas that never left its ISR in that epoch
        self._steady_members: dict[tuple[str, int, int], set[str]] = {}
        self._appended: set[tuple[str | None, int, int, int]] = set()  # (broker, partition, offset, epoch)

    @sees(BecameLeader)
    def _on_leader(self, emitted: Emitted[BecameLeader]) -> None:
        self._leaders[emitted.event.partition, emitted.event.epoch] = emitted.node

    @sees(IsrAdopted)
    def _on_adopted(self, emitted: Emitted[IsrAdopted]) -> None:
        event = emitted.event
        key = emitted.node, event.partition, event.epoch
        self._epochs[emitted.node, event.partition] = event.epoch
        self._steady_members.setdefault(key, set(event.isr)).intersection_update(event.isr)

    @sees(Produced, Replicated)
    def _on_append(self, emitted: Emitted[Produced | Replicated]) -> None:
        event = emitted.event
        self._appended.add((emitted.node, event.partition, event.offset, event.epoch))
        epoch = self._epochs.get((emitted.node, event.partition), 0)
        leader = self._leaders.get((event.partition, epoch))
        if (leader, event.partition, event.offset, event.epoch) not in self._appended:
            detail = f"{node_and_time(emitted)} appends offset {event.offset} of partition {event.partition}"
            self.report_violation(emitted, f"{detail}, which the leader of its epoch {epoch} lacks", variant="follower")

    @sees(HighWatermark)
    def _on_commit(self, emitted: Emitted[HighWatermark]) -> None:
        partition, epoch = emitted.event.partition, emitted.event.epoch
        if self._leaders.get((partition, epoch)) != emitted.node:
            return
        for member in sorted(self._steady_members.get((emitted.node, partition, epoch), ())):
            if (member, partition, epoch) not in self._steady_members:
                detail = f"{node_and_time(emitted)} commits partition {partition} in epoch {epoch}"
                self.report_violation(emitted, f"{detail}, which {member} has not entered", variant="leader")


class SequenceOnce(Invariant):
    """A producer must not send two records under one sequence number: a broker would drop the second as a retry."""

    name = "sequence-once"
    claim = "no producer sent two records under one sequence number"

    def __init__(self) -> None:
        self._used: dict[SequenceUsed, Emitted] = {}

    @sees(SequenceUsed)
    def _on_send(self, emitted: Emitted[SequenceUsed]) -> None:
        event = emitted.event
        first = self._used.setdefault(event, emitted)
        if first is not emitted:
            detail = f"sequence {event.sequence} of partition {event.partition} is used for two records"
            self.report_violation(
                emitted, f"{detail} in one session: {node_and_time(first)} and {node_and_time(emitted)}", first
            )
