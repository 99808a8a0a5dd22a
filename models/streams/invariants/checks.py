"""Compares the sink's table and the checkpoints with the batch.

The input comes from the clients and the brokers, and the output from the sink. No worker is asked.
"""

from collections import Counter
from collections.abc import Sequence
from functools import cached_property
from typing import cast

from models.smartsearch import HighWatermark, IsrChanged, LogCheck, Produced, Recovered, ReplicaLogs
from models.streams.events import CheckpointCompleted, Deployed, Published, RecordSent
from models.streams.invariants.batch import Batch, compute
from models.streams.protocol.messages import Checkpoint, Heartbeat, Reading, Row
from models.streams.settings import Cluster
from sim import Emitted, RunRecord
from sim.invariants import Invariant, LivenessCheck, format_ns, node_and_time, sees


def describe(row: Row) -> str:
    return f"the {'late row' if row.late else 'row'} of {row.key} at {format_ns(row.start)} [{', '.join(row.events)}]"


_SERVER_DOWN = "a server that the job or its log cannot do without stays down"


class ProgressCheck(LivenessCheck):
    """Knows whether the servers that stay down make progress impossible."""

    @cached_property
    def _partitions(self) -> dict[int, IsrChanged]:
        """The last state of each partition."""
        return {}

    @sees(IsrChanged)
    def _on_isr(self, emitted: Emitted[IsrChanged]) -> None:
        self._partitions[emitted.event.partition] = emitted.event

    def lacks_server(self, cluster: Cluster, record: RunRecord) -> bool:
        """The log does without one broker, unless that is the only one which may lead a partition."""
        down, brokers = set(record.down), cluster.log.brokers
        is_offline = any(
            not state.leader and down.issuperset((*state.isr, *state.eligible)) for state in self._partitions.values()
        )
        lacks_brokers = is_offline or len(down.intersection(brokers)) > 1 or down.issuperset(brokers)
        needed = (cluster.log.controller, cluster.job_manager, cluster.sink)
        return bool(down) and (lacks_brokers or not down.isdisjoint(needed) or down.issuperset(cluster.workers))


def _lag_ns(cluster: Cluster) -> int:
    """Return the time for a fetch to time out and for one checkpoint."""
    settings = cluster.settings
    checkpoint_ns = settings.checkpoint_interval + settings.checkpoint_timeout + settings.request_timeout
    return cluster.log_settings.request_timeout + checkpoint_ns


class BatchCheck(LogCheck):
    """A check that knows the committed input and the sink's table."""

    def __init__(self, logs: ReplicaLogs, cluster: Cluster) -> None:
        super().__init__(logs)
        self.cluster = cluster
        self.table: dict[Row, Emitted] = {}  # each row, with the event that first showed it
        self._sent: dict[str, Reading | Heartbeat] = {}
        self._ids: dict[bytes, str] = {}  # by the log's digest of the record
        self._recovered_ends = [0] * cluster.settings.partitions
        self.committed_at: list[list[int]] = [[] for _ in range(cluster.settings.partitions)]  # by partition, offset
        self.checkpoints: list[Emitted[CheckpointCompleted]] = []

    @sees(RecordSent)
    def _on_sent(self, emitted: Emitted[RecordSent]) -> None:
        self._sent[emitted.event.record.id] = emitted.event.record

    @sees(Produced)
    def _on_produced(self, emitted: Emitted[Produced]) -> None:
        self._ids[emitted.event.digest] = emitted.event.key

    @sees(HighWatermark)
    def _on_high_watermark(self, emitted: Emitted[HighWatermark]) -> None:
        for partition, _, _ in self._logs.newly_committed:
            self.committed_at[partition].append(emitted.t_ns)

    @sees(Recovered)
    def _on_recovered(self, emitted: Emitted[Recovered]) -> None:
        partition, end = emitted.event.partition, emitted.event.end
        if partition < len(self._recovered_ends):  # the log also has a partition for consumer groups
            self._recovered_ends[partition] = max(end, self._recovered_ends[partition])

    @sees(Published)
    def _on_published(self, emitted: Emitted[Published]) -> None:
        for row in emitted.event.rows:
            self.table.setdefault(row, emitted)

    @sees(CheckpointCompleted)
    def _on_checkpoint(self, emitted: Emitted[CheckpointCompleted]) -> None:
        self.checkpoints.append(emitted)

    def batch(self, ends: Sequence[int]) -> Batch:
        """Compute the batch over each partition's records before its offset in `ends`."""
        committed, settings = self._logs.committed, self.cluster.settings
        partitions = [
            [self._sent[self._ids[committed[partition][offset].digest]] for offset in range(end)]
            for partition, end in enumerate(ends)
        ]
        return compute(partitions, settings.window, settings.out_of_orderness)

    @property
    def ends(self) -> list[int]:
        return [len(times) for times in self.committed_at]

    def offsets_of(self, checkpoint: Checkpoint) -> list[int]:
        offsets = {one.partition: one.offset for snapshot in checkpoint.snapshots for one in snapshot.positions}
        return [offsets.get(partition, 0) for partition in range(len(self.ends))]

    def report_beyond_input(self, emitted: Emitted, sentence: str, variant: str) -> None:
        """Report a result that only further input could explain.

        A crash can suppress a broker's report of a commit, although the broker serves the record after its restart.
        The input is then uncertain until the partition's next commit.
        """
        if any(recovered > end for recovered, end in zip(self._recovered_ends, self.ends, strict=True)):
            self.report_unknown(f"{sentence}, but a restarted broker may have committed more than it reported")
        else:
            self.report_violation(emitted, sentence, variant=variant)


class EqualsBatch(BatchCheck):
    """Every row in the sink is a row of the batch over the committed input."""

    name = "equals-batch"

    def at_end(self, _: RunRecord) -> None:
        batch = self.batch(self.ends)
        output = set(batch.output)
        for row, emitted in self.table.items():
            if row in output:
                continue
            sentence = f"{node_and_time(emitted)} commits {describe(row)}"
            related = [other for other in batch.output if not set(other.events).isdisjoint(row.events)]
            if related:
                expected = " and ".join(map(describe, related))
                self.report_violation(emitted, f"{sentence}; the batch has {expected}", variant="differs")
            else:
                self.report_beyond_input(emitted, f"{sentence}; the batch has closed no such window", "premature")
        self.claim = f"all {len(self.table)} rows are rows of the batch"
        if not self.table:
            self.not_judged("the sink committed no row")


class OutputOnce(Invariant):
    """The sink's table holds no row twice, and a visible row never changes or disappears."""

    name = "output-once"
    claim = "every row was committed once, and stayed"
    not_judged_reason = "the sink committed no row"

    def __init__(self) -> None:
        self._rows: list[Row] = []
        self._first: dict[Row, Emitted] = {}

    @sees(Published)
    def _on_published(self, emitted: Emitted[Published]) -> None:
        known, rows = self._rows[emitted.event.first :], list(emitted.event.rows)
        for index, row in enumerate(known):
            if rows[index : index + 1] != [row]:
                sentence = f"{node_and_time(emitted)} has lost {describe(row)}"
                self.report_violation(emitted, sentence, self._first[row], variant="lost")
        for row in rows[len(known) :]:
            if row in self._first:
                sentence = f"{node_and_time(emitted)} commits {describe(row)} a second time"
                self.report_violation(emitted, sentence, self._first[row], variant="duplicate")
            self._first.setdefault(row, emitted)
            self._rows.append(row)
            self.judged = True


class OutputComplete(BatchCheck, ProgressCheck):
    """After the faults, the sink has every row of the batch over all but the latest input.

    The latest input may wait for a fetch to time out and for one checkpoint: 980 ms by default. The settle
    phase must be twice as long, because the log first elects its leaders and the job restarts.

    The rows of all checkpoints but the last are due in any run, even without a settle phase or with servers down.
    """

    name = "output-complete"

    def __init__(self, logs: ReplicaLogs, cluster: Cluster) -> None:
        super().__init__(logs, cluster)
        self._lag_ns = _lag_ns(cluster)
        self.settle_needed_ns = 2 * self._lag_ns

    def at_end(self, record: RunRecord) -> None:
        super().at_end(record)
        if len(self.checkpoints) < 2:
            return
        committed, last = self.checkpoints[-2:]  # a checkpoint starts only after the commit of the one before
        ends = list(map(min, self.offsets_of(committed.event.checkpoint), self.ends))
        if missing := [row for row in self.batch(ends).output if row not in self.table]:
            sentence = f"{node_and_time(last)} has moved on from the offsets {ends}, but the sink lacks"
            self.report_violation(last, f"{sentence} {describe(missing[0])}", committed, variant="skipped")

    def after_settle(self, record: RunRecord) -> None:
        if self.lacks_server(self.cluster, record):
            self.not_judged(_SERVER_DOWN)
            return
        until_ns = record.end_ns - self._lag_ns
        due = self.batch([sum(t_ns <= until_ns for t_ns in times) for times in self.committed_at]).output
        if missing := [row for row in due if row not in self.table]:
            sentence = f"the input up to {format_ns(until_ns)} gives {len(due)} rows; the sink lacks {len(missing)}"
            self.report_violation(record.end_ns, f"{sentence}, such as {describe(missing[0])}", variant="missing")
        self.claim = f"the sink has all {len(due)} rows of the input up to {format_ns(until_ns)}"
        if not due:
            self.not_judged("the input closes no window")


class ConsistentCut(BatchCheck):
    """A completed checkpoint holds exactly the windows that are open in the batch over the input before its offsets.

    This is feasibility (Carbone 2015, section 4.1). It also judges checkpoints that are never restored.
    """

    name = "consistent-cut"
    claim = "every checkpoint held the state of the input before its offsets"
    events_under_test = (CheckpointCompleted,)

    def at_end(self, _: RunRecord) -> None:
        for emitted in self.checkpoints:
            checkpoint = emitted.event.checkpoint
            ends = self.offsets_of(checkpoint)
            sentence = f"checkpoint {checkpoint.number} of {node_and_time(emitted)}, at the offsets {ends},"
            if any(end > committed for end, committed in zip(ends, self.ends, strict=True)):
                self.report_beyond_input(emitted, f"{sentence} is past the end of the log", "past-the-end")
                continue
            held, expected = [row for one in checkpoint.snapshots for row in one.windows], self.batch(ends).open
            if extra := [row for row in held if held.count(row) > expected.count(row)]:
                sentence += f" holds {describe(extra[0])}, which is no open window of that input"
                self.report_violation(emitted, sentence, variant="extra")
            elif missing := [row for row in expected if row not in held]:
                self.report_violation(emitted, f"{sentence} lacks {describe(missing[0])}", variant="missing")


class RequestsEnd(ProgressCheck):
    """After the faults, clients are served, and the job runs with the parallelism that was asked for last.

    The limits are those of `OutputComplete`.
    """

    name = "requests-end"
    claim = "after healing, appends and rescales succeeded, and the job had the parallelism that was asked for"

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._lag_ns = _lag_ns(cluster)
        self.settle_needed_ns = 2 * self._lag_ns
        self._deployments: list[Emitted[Deployed]] = []

    @sees(Deployed)
    def _on_deployed(self, emitted: Emitted[Deployed]) -> None:
        self._deployments.append(emitted)

    def after_settle(self, record: RunRecord) -> None:
        if self.lacks_server(self._cluster, record):
            self.not_judged(_SERVER_DOWN)
            return
        self._check_clients(record)
        self._check_parallelism(record)

    def _check_clients(self, record: RunRecord) -> None:
        """Add up each client's time in calls of one kind, from one success to the next."""
        waited_ns: Counter[tuple[str, str]] = Counter()
        for op in record.history:
            ended_ns = op.ret_ns or (record.given_up or {}).get(op.op, record.end_ns)
            ns = waited_ns[op.client, op.f] + max(0, ended_ns - max(op.call_ns, record.settle_ns))
            waited_ns[op.client, op.f] = 0 if op.outcome == "ok" else ns
            if ns >= self.settle_needed_ns and op.client not in record.down:
                sentence = f"{op.client} waited {format_ns(ns)} for a success after healing, last in {op}"
                self.report_violation(ended_ns, sentence, variant="client-starved")

    def _check_parallelism(self, record: RunRecord) -> None:
        """A lost message can cost an attempt a worker, so one fitting attempt in the last `_lag_ns` is enough."""
        cluster, since_ns = self._cluster, record.end_ns - self._lag_ns
        rescales = [op for op in record.history if op.f == "rescale" and op.outcome != "fail"]
        if any((op.ret_ns or op.call_ns) > since_ns for op in rescales):
            return
        last_call_ns = max((op.call_ns for op in rescales if op.outcome == "ok"), default=None)
        asked = {cast("int", op.arg) for op in rescales if op.ret_ns is None or op.ret_ns >= (last_call_ns or 0)}
        if last_call_ns is None:
            asked.add(cluster.settings.parallelism)
        expected = {min(number, len(set(cluster.workers) - set(record.down))) for number in asked}
        earlier = sum(deployed.t_ns <= since_ns for deployed in self._deployments)
        recent = self._deployments[max(0, earlier - 1) :]
        is_wrong = recent and expected.isdisjoint(deployed.event.parallelism for deployed in recent)
        damage = record.disturbances.causing("damage").losing(cluster.job_manager, last_call_ns or 0, record.end_ns)
        if is_wrong and not self.excused(rescales and damage):  # without a rescale, it had saved nothing to lose
            last = recent[-1]
            sentence = f"{node_and_time(last)} deployed the job on {last.event.parallelism} workers, and left it so"
            wanted = " or ".join(map(str, sorted(expected)))
            self.report_violation(record.end_ns, f"{sentence}; expected {wanted}", last, variant="parallelism")
