"""Checks that the retention of the Kafka-style log deletes only the records that it may delete."""

from models.smartsearch import events as e
from models.smartsearch.invariants.base import LogCheck
from models.smartsearch.invariants.replica_logs import ReplicaLogs
from models.smartsearch.settings import Settings
from sim import Emitted, format_ns
from sim.invariants import node_and_time, sees


class RetentionKept(LogCheck):
    """Retention may delete only committed records. It must not touch the partition of the consumer groups' offsets.

    Unless a size limit is set, a deleted segment's last record must be at least `retention_age` old, by the clock of
    the deleting broker.
    """

    name = "retention-kept"
    claim = "retention deleted only committed records that were due"
    events_under_test = (e.SegmentExpired,)

    def __init__(self, logs: ReplicaLogs, settings: Settings, offsets_partition: int) -> None:
        super().__init__(logs)
        self._settings = settings
        self._offsets_partition = offsets_partition
        self._timestamps: dict[tuple[int, int, int], int] = {}  # by (partition, offset, epoch)
        self._committed_ends: dict[tuple[str, int], int] = {}  # by (broker, partition)

    @sees(e.Produced)
    def _on_append(self, emitted: Emitted[e.Produced]) -> None:
        event = emitted.event
        self._timestamps[event.partition, event.offset, event.epoch] = event.time

    @sees(e.HighWatermark, e.Recovered)
    def _on_commit(self, emitted: Emitted[e.HighWatermark | e.Recovered]) -> None:
        """Count recovered records as committed too, because a crash can suppress their `HighWatermark` event."""
        event = emitted.event
        end = event.end if isinstance(event, e.Recovered) else event.offset
        self._committed_ends[emitted.node, event.partition] = end

    @sees(e.SegmentExpired)
    def _on_expired(self, emitted: Emitted[e.SegmentExpired]) -> None:
        event, age_min = emitted.event, self._settings.retention_age
        prefix = f"{node_and_time(emitted)} deletes offset {event.start - 1} of partition {event.partition}"
        if event.partition == self._offsets_partition or not (age_min or self._settings.retention_bytes):
            self.report_violation(emitted, f"{prefix}, which has no retention", variant="no-retention")
        if event.start > self._committed_ends.get((emitted.node, event.partition), 0):
            self.report_violation(emitted, f"{prefix}, which is not committed", variant="uncommitted")
        last = self._logs.committed.get(event.partition, {}).get(event.start - 1)
        if last is not None and not self._settings.retention_bytes:
            age = event.at - self._timestamps[event.partition, event.start - 1, last.epoch]
            if age < age_min:
                self.report_violation(emitted, f"{prefix} after only {format_ns(age)}", last.appended, variant="early")
