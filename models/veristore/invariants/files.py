"""Checks of an LSM storage engine's log deletion, snapshots, space reclamation and recovery time."""

from models.veristore.events import (
    Appended,
    CorruptionFound,
    Digest,
    Flushed,
    Recovered,
    RecoveryBegan,
    RefusedNoSpace,
    Restored,
    SegmentDropped,
    SnapshotRead,
    SpaceRanOut,
)
from models.veristore.invariants.shadow_log import ShadowLogCheck, ShadowLogs, contains_delete
from sim import SECOND, Emitted, RunRecord, format_ns
from sim.invariants import Invariant, LivenessCheck, node_and_time, sees

RECLAIM_WITHIN = 3 * SECOND
"""A store that runs out of space must flush its deletes within this time."""

BANDWIDTH = 200_000_000
"""The assumed read speed of a disk, in bytes per second."""


class LogFloor(Invariant):
    """A store deletes a log segment only if all its batches are in SSTables. The floor is the last flushed batch."""

    name = "log-floor"
    claim = "no log segment was deleted before it was flushed"

    def __init__(self) -> None:
        self._floors: dict[str, int] = {}

    @sees(Flushed, Recovered)
    def on_floor(self, emitted: Emitted[Flushed | Recovered]) -> None:
        self._floors[emitted.node] = emitted.event.floor

    @sees(SegmentDropped)
    def on_drop(self, drop: Emitted[SegmentDropped]) -> None:
        last, floor = drop.event.last, self._floors.get(drop.node, 0)
        if drop.event.first <= last and last > floor:
            self.report_violation(
                drop, f"{node_and_time(drop)} deleted the log up to batch {last}, but had flushed only up to {floor}"
            )


class SnapshotEqual(ShadowLogCheck):
    """A snapshot holds the same data as its source did at that sequence number. So does a standby restored from it.

    The check compares digests, which are hashes of all live entries. The expected digest comes from `ShadowLogs`, which
    rebuilds each store's log from events.
    """

    name = "snapshot-equal"
    claim = "every snapshot matched its source"

    def __init__(self, logs: ShadowLogs) -> None:
        super().__init__(logs)
        self._sources: dict[str, str] = {}

    @sees(SnapshotRead)
    def on_snapshot(self, snapshot: Emitted[SnapshotRead]) -> None:
        self._compare(snapshot, snapshot.event.source, snapshot.event.seq)

    @sees(Restored)
    def on_restored(self, restore: Emitted[Restored]) -> None:
        self._sources[restore.node] = restore.event.source

    @sees(Digest, Recovered)
    def on_digest(self, emitted: Emitted[Digest | Recovered]) -> None:
        event = emitted.event
        if emitted.node in self._sources:
            self._compare(emitted, self._sources[emitted.node], event.seq if isinstance(event, Digest) else event.last)

    def _compare(self, emitted: Emitted[SnapshotRead | Digest | Recovered], source: str, seq: int) -> None:
        if self._shadow_logs.log_of(source).digest_at(seq) not in (None, emitted.event.digest):
            self.report_violation(emitted, f"{node_and_time(emitted)} differs from its source {source} at batch {seq}")


class SpaceReclaimed(Invariant):
    """On a full disk, a store flushes its deletes and accepts the bookkeeping writes that garbage collection needs."""

    name = "space-reclaimed"
    claim = "every store with a full disk reclaimed deleted data"

    def __init__(self) -> None:
        self._deletes: dict[str, Emitted] = {}  # by store: its first unflushed delete
        self._full_ns: dict[str, int] = {}  # by store: when it first ran out of space after that delete

    @sees(Appended)
    def on_append(self, append: Emitted[Appended]) -> None:
        if contains_delete(append.event.effects):
            self._deletes.setdefault(append.node, append)

    @sees(Flushed, RecoveryBegan)
    def reset(self, emitted: Emitted) -> None:
        self._deletes.pop(emitted.node, None)
        self._full_ns.pop(emitted.node, None)

    @sees(RefusedNoSpace)
    def on_refusal(self, refusal: Emitted[RefusedNoSpace]) -> None:
        if refusal.event.upkeep:  # a bookkeeping write, which only updates logical time or a session
            detail = f"{node_and_time(refusal)} refused a tick or session write, which it needs to free space"
            self.report_violation(refusal, detail, variant="bookkeeping-refused")

    @sees(SpaceRanOut)
    def on_full(self, full: Emitted[SpaceRanOut]) -> None:
        delete = self._deletes.get(full.node)
        if delete is not None and full.t_ns - self._full_ns.setdefault(full.node, full.t_ns) > RECLAIM_WITHIN:
            detail = f"{node_and_time(full)} ran out of space and has not flushed the delete of {node_and_time(delete)}"
            self.report_violation(full, detail, delete, variant="not-reclaimed")


class RecoveryEnds(LivenessCheck):
    """After faults stop, a recovery must succeed or report corruption in time.

    The limit is one second, plus the time to read the log.
    """

    name = "recovery-ends"
    claim = "every recovery finished"

    def __init__(self) -> None:
        self._running: dict[str, Emitted[RecoveryBegan]] = {}

    @sees(RecoveryBegan)
    def on_begin(self, start: Emitted[RecoveryBegan]) -> None:
        self._running[start.node] = start

    @sees(Recovered, CorruptionFound)
    def on_finish(self, finish: Emitted) -> None:
        self._running.pop(finish.node, None)

    def after_settle(self, record: RunRecord) -> None:
        for start in self._running.values():
            if self.excused(start.node in record.down):  # it crashed during the recovery, and never restarted
                continue
            allowed_ns = SECOND + start.event.log_bytes * SECOND // BANDWIDTH
            if record.end_ns - max(start.t_ns, record.settle_ns) > allowed_ns:  # faults stopped at `settle_ns`
                self.report_violation(
                    start, f"the recovery of {node_and_time(start)} had not ended at {format_ns(record.end_ns)}"
                )
            else:
                self.not_judged(f"the run ended before the recovery of {start.node} was overdue")
