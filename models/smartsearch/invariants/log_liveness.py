"""Checks that the Kafka-style log recovers in the settle phase, the end of a run in which all faults are healed.

Replicas must be in sync, consumers must catch up, appends must succeed and rebalances must stop. The log must recover
even if some brokers or consumers never restart, as long as each partition keeps `min_isr` replicas and one consumer
remains.
"""

from models.smartsearch import events as e
from models.smartsearch.protocol.layout import Layout
from models.smartsearch.settings import Settings
from sim import SECOND, Emitted, RunRecord, format_ns
from sim.invariants import LivenessCheck, node_and_time, sees

SLACK = 2 * SECOND


def log_recovery_ns(settings: Settings) -> int:
    """Return the time in ns that the log may need to recover after all faults have healed."""
    # These are the timeouts for a silent consumer, a lagging follower and a silent broker.
    return 2 * settings.group_session + settings.replica_lag + settings.broker_session + SLACK


class ConsumerProgressCheck(LivenessCheck):
    """Tracks high watermarks and committed offsets for the liveness checks of the log and of ingestion."""

    def __init__(self, settings: Settings, layout: Layout) -> None:
        self._settings = settings
        self._layout = layout
        self._watermarks: dict[int, list[Emitted[e.HighWatermark]]] = {}
        self._commits: dict[int, list[Emitted[e.OffsetCommitted]]] = {}

    @sees(e.HighWatermark)
    def _on_watermark(self, emitted: Emitted[e.HighWatermark]) -> None:
        self._watermarks.setdefault(emitted.event.partition, []).append(emitted)

    @sees(e.OffsetCommitted)
    def _on_commit(self, emitted: Emitted[e.OffsetCommitted]) -> None:
        self._commits.setdefault(emitted.event.partition, []).append(emitted)

    def _irreplaceable(self, down: tuple[str, ...]) -> set[str]:
        """Return the nodes that stay down. Leave out a worker or an outbox relay if a peer can take over its work."""
        lost = set(down)
        for peers in (self._layout.workers, self._layout.relays):
            if not lost.issuperset(peers):
                lost.difference_update(peers)
        return lost

    def _check_consumed(self, healed_at: int, deadline: int, log_starts: dict[int, int]) -> None:
        """Require the group to consume all records from before `healed_at`, the start of the settle phase.

        Skip a partition if retention has deleted the record at the group's offset. `log_starts` holds each partition's
        first offset.
        """
        for partition in range(self._layout.task_partition_count):
            commits = [commit for commit in self._commits.get(partition, ()) if commit.t_ns <= deadline]
            watermarks = [watermark for watermark in self._watermarks.get(partition, ()) if watermark.t_ns <= healed_at]
            consumed = max((commit.event.offset for commit in commits), default=0)
            available = max((watermark.event.offset for watermark in watermarks), default=0)
            if log_starts.get(partition, 0) <= consumed < available:
                detail = f"the group has read partition {partition} up to offset {consumed} at {format_ns(deadline)}"
                detail += f", but it had {available} records at {format_ns(healed_at)}"
                self.report_violation(deadline, detail, watermarks[-1], *commits[-1:], variant="unread")


class LogLiveness(ConsumerProgressCheck):
    """The log recovers within `log_recovery_ns`."""

    name = "log-liveness"

    def __init__(self, settings: Settings, layout: Layout) -> None:
        super().__init__(settings, layout)
        self.settle_needed_ns = log_recovery_ns(settings)
        self.settle_wanted_ns = self.settle_needed_ns + settings.poll_interval  # after which a consumer may leave
        self.claim = f"the log recovered within {format_ns(self.settle_needed_ns)} of healing"
        self._isr_events: dict[int, list[Emitted[e.IsrChanged | e.IsrLoaded]]] = {}
        self._rebalances: list[Emitted[e.Rebalancing]] = []
        self._log_starts: dict[int, int] = {}

    @sees(e.IsrChanged, e.IsrLoaded)
    def _on_isr(self, emitted: Emitted[e.IsrChanged | e.IsrLoaded]) -> None:
        self._isr_events.setdefault(emitted.event.partition, []).append(emitted)

    @sees(e.Rebalancing)
    def _on_rebalance(self, emitted: Emitted[e.Rebalancing]) -> None:
        self._rebalances.append(emitted)

    @sees(e.LogStartAdvanced)
    def _on_retention(self, emitted: Emitted[e.LogStartAdvanced]) -> None:
        self._log_starts[emitted.event.partition] = max(
            emitted.event.start, self._log_starts.get(emitted.event.partition, 0)
        )

    @sees(e.Stopped)
    def _on_stop(self, emitted: Emitted[e.Stopped]) -> None:
        """Allow a consumer to stop only if retention has deleted its offset. This rule applies throughout the run."""
        if emitted.event.offset >= self._log_starts.get(emitted.event.partition, 0):
            event = emitted.event
            detail = f"{node_and_time(emitted)} stops at offset {event.offset} of partition {event.partition}"
            self.report_violation(emitted, f"{detail}, which retention has not deleted", variant="stopped")

    def after_settle(self, record: RunRecord) -> None:
        if self._cannot_recover(record.down):
            self.not_judged(f"{', '.join(record.down)} did not come back")
            return
        healed_at, deadline = record.settle_ns, record.settle_ns + self.settle_needed_ns
        self._check_in_sync(deadline, self._replicas_left(record.down))
        if self._settings.only_log:  # the log runs without the document pipeline
            self._check_consumed(healed_at, deadline, self._log_starts)
            self._check_stable(deadline)
        self._check_appends(record, healed_at, deadline)

    def _cannot_recover(self, down: tuple[str, ...]) -> bool:
        """Return whether the nodes that stay down make recovery impossible.

        The log can recover only if the controller, a consumer and enough brokers remain, and every partition has a
        possible leader.
        """
        others = self._irreplaceable(down).difference(self._layout.brokers)
        last = [isr_events[-1].event for isr_events in self._isr_events.values()]
        # `eligible` replicas are outside the in-sync set, but are safe to elect.
        offline = any(not state.leader and {*state.isr, *state.eligible} <= set(down) for state in last)
        return bool(others) or self._replicas_left(down) < self._settings.min_isr or offline

    def _replicas_left(self, down: tuple[str, ...]) -> int:
        return self._settings.replication - len(set(down).intersection(self._layout.brokers))

    def _check_stable(self, deadline: int) -> None:
        for rebalance in self._rebalances:
            if rebalance.t_ns > deadline:
                detail = f"group {rebalance.event.group} is rebalanced at {format_ns(rebalance.t_ns)}"
                self.report_violation(rebalance, f"{detail}: {rebalance.event.why}", variant="rebalancing")

    def _check_in_sync(self, deadline: int, expected: int) -> None:
        for partition, isr_events in sorted(self._isr_events.items()):
            last = next((state for state in reversed(isr_events) if state.t_ns <= deadline), None)
            if last is not None and (len(last.event.isr) < expected or not last.event.leader):
                detail = f"at {format_ns(deadline)} {last.event.leader or 'nobody'} leads partition {partition}"
                detail += f", and the in-sync set is [{', '.join(last.event.isr)}]"
                self.report_violation(deadline, detail, last, variant="out-of-sync")

    def _check_appends(self, record: RunRecord, healed_at: int, deadline: int) -> None:
        """Require a successful append from every client that tried after healing. `op.f` is the operation's name."""
        appends = [op for op in record.history if op.f == "append" and healed_at <= op.call_ns <= deadline]
        starved = {op.client for op in appends} - {op.client for op in appends if op.outcome == "ok"}
        if starved and self._settings.acks != "none":
            detail = (
                f"no append of {min(starved)} was acknowledged between {format_ns(healed_at)} and {format_ns(deadline)}"
            )
            self.report_violation(deadline, detail, variant="no-append")
