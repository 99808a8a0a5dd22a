"""The liveness check of a GPU job orchestrator: once faults are healed, jobs end, nodes recover and nothing leaks.

A job must end within the setting `patience`. A job older than `age_max` is called aged. The deadline of an aged job is
extended while jobs ahead of it hold GPUs of the same type. Another job is ahead in any of three cases:

* The other job is older.
* The other job was admitted before the waiting job became aged.
* The other job was admitted while the waiting job was not in the queue.

The jobs ahead have deadlines of their own, so the check still finds a stuck job.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import pairwise

from models.veriflow import events as e
from models.veriflow.invariants.base import ClusterCheck, sees_deduplicated
from models.veriflow.invariants.cluster_state import HOLDS_QUOTA, TERMINAL, ClusterState, gang_fits
from models.veriflow.protocol.layout import layout_of
from models.veriflow.protocol.objects import Job, Node
from models.veriflow.settings import Settings
from sim import SECOND, Emitted, RunRecord, format_ns
from sim.invariants import LivenessCheck, sees


@dataclass(frozen=True)
class _QuotaPeriod:
    """A period in which a job held quota, in ns."""

    uid: int
    since: int
    until: int


class Liveness(LivenessCheck, ClusterCheck):
    """Every job that the healthy nodes can run ends in time, and leaves no allocation, process or object behind."""

    def __init__(self, cluster: ClusterState, settings: Settings, agents: dict[str, str]) -> None:
        super().__init__(cluster, settings)
        # Two resyncs, the time to declare a silent node lost, and a margin.
        self._recovery_ns = 2 * settings.resync + settings.lost + settings.tolerance + 5 * SECOND
        self.settle_wanted_ns = settings.patience + self._recovery_ns
        self._runtime_of = agents  # GPU node -> the server that runs its processes
        self._device_reports: dict[str, Emitted[e.DevicesMissing]] = {}
        self._start_timeouts: list[Emitted[e.AttemptState]] = []
        self._submitted_at: dict[int, int] = {}
        self._ended_at: dict[int, int] = {}
        self._held_since: dict[int, int] = {}
        self._holds: dict[str, list[_QuotaPeriod]] = {}
        self._states: dict[int, list[tuple[int, str]]] = {}

    @sees(e.DevicesMissing)  # a node reports its failed GPUs
    def devices_missing(self, emitted: Emitted[e.DevicesMissing]) -> None:
        self._device_reports[emitted.event.node] = emitted

    @sees_deduplicated(e.JobState)
    def job_written(self, emitted: Emitted[e.JobState]) -> None:
        job, t_ns = emitted.event.job, emitted.t_ns
        self._submitted_at.setdefault(job.uid, t_ns)
        self._states.setdefault(job.uid, []).append((t_ns, job.state))
        if job.state in TERMINAL and emitted.event.before not in TERMINAL:
            self._ended_at[job.uid] = t_ns
        if job.state in HOLDS_QUOTA:
            self._held_since.setdefault(job.uid, t_ns)
        elif (since := self._held_since.pop(job.uid, None)) is not None:
            self._holds.setdefault(job.spec.gpu_type, []).append(_QuotaPeriod(job.uid, since, t_ns))

    @sees_deduplicated(e.AttemptState)
    def attempt_written(self, emitted: Emitted[e.AttemptState]) -> None:
        event, settings = emitted.event, self.settings
        waited = event.at - event.attempt.bound_at
        # Starting a gang (the processes of a job) takes up to six messages in sequence, each a call or a watch event.
        # Ignore a start that timed out before six call timeouts had passed: `pods_ready` might just be too short.
        if event.before in ("CREATED", "STARTING") and waited >= max(settings.pods_ready, 6 * settings.call_timeout):
            self._start_timeouts.append(emitted)

    def _check_start(self, timeout: Emitted[e.AttemptState], record: RunRecord) -> None:
        """Check that a gang on healthy nodes starts.

        A job that never starts ends as failed. The deadline check alone would accept that.
        """
        attempt = timeout.event.attempt
        bound_ns = timeout.t_ns - (timeout.event.at - attempt.bound_at)
        if bound_ns < record.settle_ns + self.settings.lost + self.settings.tolerance:
            return
        nodes = [member.node for member in attempt.members]
        if not self._is_control_plane_up(record) or any(self._is_down(node, record) for node in nodes):
            return
        if not any(self.cluster.nodes[n].missing or self.cluster.last_node_write[n].t_ns > bound_ns for n in nodes):
            self.fail(timeout, "gang-not-started", f"{attempt.name} did not start in time on healthy nodes")

    def _deadline(self, uid: int, since: int, record: RunRecord) -> int:
        at, left = max(since, record.settle_ns), self.settings.patience  # faults are healed at `settle_ns`
        for begin, end in self._excused_periods(uid, since + self.settings.age_max, record.end_ns):
            if end <= at:
                continue
            if begin - at >= left:
                break
            left -= max(0, begin - at)
            at = end
        return at + left

    def _excused_periods(self, uid: int, aged_at: int, end_ns: int) -> list[tuple[int, int]]:
        """Return the periods after `aged_at` in which the job waited while jobs ahead of it held GPUs."""
        gpu_type = self.cluster.jobs_by_uid[uid].spec.gpu_type
        holds = [*self._holds.get(gpu_type, ()), *self._held_now(gpu_type, end_ns)]
        own_holds = sorted((hold.since, hold.until) for hold in holds if hold.uid == uid)
        states = pairwise([*self._states[uid], (end_ns, "")])
        unqueued = [(since, until) for (since, state), (until, _) in states if state != "QUEUED"]
        spans: list[tuple[int, int]] = []
        for hold in holds:
            if hold.uid < uid or hold.since < aged_at:
                spans += _without(max(aged_at, hold.since), hold.until, own_holds)
            elif any(since <= hold.since < until for since, until in unqueued):
                # Only time in the queue is excused. Otherwise new arrivals would hide a job that is stuck in backoff.
                spans += _without(hold.since, hold.until, unqueued)
        return sorted(spans)

    def _held_now(self, gpu_type: str, end_ns: int) -> Iterator[_QuotaPeriod]:
        for uid, since in self._held_since.items():
            if self.cluster.jobs_by_uid[uid].spec.gpu_type == gpu_type:
                yield _QuotaPeriod(uid, since, end_ns)

    def after_settle(self, record: RunRecord) -> None:
        judged = 0
        for uid, since in self._submitted_at.items():
            due = max(since, record.settle_ns) + self.settings.patience
            if uid not in self._ended_at and due > record.end_ns:
                continue
            judged += 1
            if self._ended_at.get(uid, record.end_ns + 1) > due:
                self._check_deadline(uid, self._deadline(uid, since, record), record)
        recovery = self._recovery_ns
        for timeout in self._start_timeouts:
            self._check_start(timeout, record)
        self._check_released(record, recovery)
        self._check_garbage_collected(record, recovery)
        if record.settle_ns + recovery <= record.end_ns:
            self._check_nodes(record)
        elif not judged:
            self.not_judged("no job ended or reached its deadline")
        self.claim = f"{judged:,} jobs were judged, and finished jobs leaked nothing"

    def _check_deadline(self, uid: int, due: int, record: RunRecord) -> None:
        ended_at, job = self._ended_at.get(uid), self.cluster.jobs_by_uid[uid]
        if (record.end_ns if ended_at is None else ended_at) > due and self._can_run(job, record):
            outcome = f"it is {job.state}" if ended_at is None else f"it ended at {format_ns(ended_at)}"
            detail = f"{job.name} had not ended by {format_ns(due)}: {outcome}"
            detail += f" ({job.spec.queue}, {job.reason or 'no reason'})"
            self.report_violation(due, detail, self.cluster.last_job_write[uid], variant="late-job")

    def _can_run(self, job: Job, record: RunRecord) -> bool:
        """Return whether the live, uncordoned nodes and the queue's quota are large enough for the job."""
        spec = job.spec
        device_counts = [
            self._available_devices(node)
            for node in self.cluster.nodes.values()
            if node.gpu_type == spec.gpu_type
            and node.memory >= spec.memory
            and not node.cordoned
            and not self._is_down(node.name, record)
        ]
        return spec.members * spec.gpus <= self.cluster.quota_max(spec.queue, spec.gpu_type) and gang_fits(
            spec, device_counts
        )

    def _available_devices(self, node: Node) -> int:
        """Count the working GPUs that jobs can use. An allocation (row) with a `size` does not belong to a job."""
        at = self.cluster.rows_by_device
        return sum(
            device not in node.missing and not any(row.size for row in at.get((node.name, device), {}).values())
            for device in range(node.devices)
        )

    def _is_down(self, node: str, record: RunRecord) -> bool:
        return node in record.down or self._runtime_of.get(node, "") in record.down

    def _is_control_plane_up(self, record: RunRecord) -> bool:
        """Return whether the servers that declare a node lost still run. Of several in a role, one is enough."""
        layout = layout_of(record.servers, self.settings)
        return not any({*role} <= {*record.down} for role in ((layout.store,), layout.apis, layout.controllers))

    def _cleanup_start(self, uid: int, record: RunRecord) -> int:
        """Return the earliest time for a job's clean-up. The job must have ended, and the faults must be healed."""
        return max(self._ended_at.get(uid, record.end_ns), record.settle_ns)

    def _report_leak(self, record: RunRecord, uid: int, variant: str, detail: str, *earlier: Emitted) -> None:
        detail += f", but the job ended at {format_ns(self._ended_at[uid])}"
        self.report_violation(record.end_ns, detail, self.cluster.last_job_write[uid], *earlier, variant=variant)

    def _check_released(self, record: RunRecord, recovery: int) -> None:
        for gang, members in self.cluster.running_members.items():  # `gang` is (job uid, attempt number)
            for node in members.values():
                if self._cleanup_start(gang[0], record) + recovery <= record.end_ns and not self._is_down(node, record):
                    self._report_leak(record, gang[0], "leaked-process", f"attempt {gang} still runs on {node}")
        for row in self.cluster.rows.values():
            if row.size or self._is_down(row.node, record):
                continue
            if self._cleanup_start(int(row.owner), record) + recovery <= record.end_ns:
                detail = f"row {row.id} on {row.node} is not released"
                self._report_leak(record, int(row.owner), "leaked-row", detail, self.cluster.row_writes[row.id])

    def _check_garbage_collected(self, record: RunRecord, recovery: int) -> None:
        for job in self.cluster.jobs.values():
            if self._cleanup_start(job.uid, record) + self.settings.ttl + recovery < record.end_ns:
                rows = [row for number in range(job.attempt + 1) for row in self.cluster.rows_of(job.uid, number)]
                if not any(self._is_down(row.node, record) for row in rows):
                    self._report_leak(record, job.uid, "leaked-job", f"{job.name} is still in the store")

    def _check_nodes(self, record: RunRecord) -> None:
        for name, node in self.cluster.nodes.items():
            write, report = self.cluster.last_node_write[name], self._device_reports.get(name)
            missing = report.event.missing if report else ()
            if self._is_down(name, record):
                if node.state == "READY" and self._is_control_plane_up(record):
                    self.report_violation(
                        record.end_ns, f"{name} is down, but READY at the end", write, variant="dead-node"
                    )
            elif node.state != "READY":
                self.report_violation(
                    record.end_ns, f"{name} is up, but {node.state} at the end", write, variant="not-ready"
                )
            elif node.missing != missing:
                detail = f"{name} has devices {missing} missing, but the store lists {node.missing}"
                self.report_violation(record.end_ns, detail, write, report, variant="missing-devices")


def _without(begin: int, end: int, gaps: Sequence[tuple[int, int]]) -> Iterator[tuple[int, int]]:
    """Yield the parts of begin..end outside the gaps, which must be sorted."""
    for since, until in gaps:
        if begin < min(since, end):
            yield begin, min(since, end)
        begin = max(begin, until)
        if begin >= end:
            return
    if begin < end:
        yield begin, end
