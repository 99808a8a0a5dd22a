"""Checks on GPU allocation: exclusive use, complete gangs and suitable nodes.

A row is one GPU allocation in the store's ledger. An attempt is one run of a job.
"""

from dataclasses import dataclass

from models.veriflow import events as e
from models.veriflow.invariants.base import ClusterCheck, sees_deduplicated
from models.veriflow.invariants.cluster_state import RUNTIME_EVENTS, STORE_EVENTS, AttemptId, ClusterState
from models.veriflow.protocol.layout import layout_of
from models.veriflow.protocol.ledger import Row
from models.veriflow.settings import Settings
from sim import SECOND, Emitted, RunRecord, format_ns
from sim.invariants import node_and_time, sees


class ExclusiveGpuUse(ClusterCheck):
    """A device has one exclusive row, or shared rows that fit its memory. Every running process has its rows."""

    name = "one-gpu-ledger"
    claim = "no device had two owners, and every process had its ledger rows"

    def __init__(self, cluster: ClusterState, settings: Settings) -> None:
        super().__init__(cluster, settings)
        self._running: dict[tuple[str, int], Emitted[e.ProcessStarted]] = {}

    @sees(*STORE_EVENTS, *RUNTIME_EVENTS)
    def update_cluster(self, emitted: Emitted) -> None:
        """Keep the cluster state complete for the other checks, which run after this one."""
        self.cluster.update(emitted)

    @sees_deduplicated(e.Bound, e.Claimed)
    def rows_written(self, emitted: Emitted[e.Bound | e.Claimed]) -> None:
        for row in emitted.event.rows if isinstance(emitted.event, e.Bound) else (emitted.event.row,):
            rows, node = self.cluster.rows_by_device[row.node, row.device], self.cluster.nodes.get(row.node)
            sizes = [other.size for other in rows.values()]
            writes = [self.cluster.row_writes[id_] for id_ in rows]
            device = f"device {row.device} of {row.node}"
            if 0 in sizes and len(rows) > 1:  # a row of size 0 takes the whole device
                self.fail(emitted, "two-owners", f"{device} has rows {' and '.join(rows)}", *writes)
            elif node is not None and sum(sizes) > node.memory:
                self.fail(emitted, "memory", f"shared rows of {device} exceed its memory", *writes)

    @sees_deduplicated(e.Released)
    def rows_released(self, emitted: Emitted[e.Released]) -> None:
        for row in emitted.event.rows:
            start = self._running.get((row.node, row.device))
            if start and not row.size and (start.event.job, start.event.attempt) == (int(row.owner), row.attempt):
                self.fail(emitted, "released-early", f"row {row.id} was released while its process ran", start)

    @sees_deduplicated(e.ProcessStarted)
    def process_started(self, emitted: Emitted[e.ProcessStarted]) -> None:
        event = emitted.event
        gang = event.job, event.attempt
        for device in event.devices:
            where = f"device {device} of {event.node}"
            if other := self._running.get((event.node, device)):
                other_gang = other.event.job, other.event.attempt
                self.fail(emitted, "two-processes", f"{where} runs attempts {other_gang} and {gang}", other)
            self._running[event.node, device] = emitted
            if not any(
                _covers(row, event) for row in self.cluster.rows_by_device.get((event.node, device), {}).values()
            ):
                self.fail(emitted, "no-row", f"attempt {gang} runs on {where} in epoch {event.epoch} without a row")

    @sees_deduplicated(e.ProcessStopped)
    def process_stopped(self, emitted: Emitted[e.ProcessStopped]) -> None:
        for device in emitted.event.devices:
            self._running.pop((emitted.event.node, device), None)

    @sees_deduplicated(e.EpochBegan)
    def epoch_began(self, emitted: Emitted[e.EpochBegan]) -> None:
        """A node begins a new epoch when it restarts, which ends all its processes."""
        self._running = {device: start for device, start in self._running.items() if device[0] != emitted.event.node}

    def at_end(self, record: RunRecord) -> None:  # noqa: ARG002
        if not self.cluster.row_writes:
            self.not_judged("no device was allocated")


def _covers(row: Row, event: e.ProcessStarted) -> bool:
    return (row.owner, row.attempt, row.epoch, row.size) == (str(event.job), event.attempt, event.epoch, 0)


@dataclass
class _PartialRun:
    """A period in which only some members of an attempt ran. `ended` means that a member had already exited."""

    gang: AttemptId
    start: Emitted
    running: int
    ended: bool


@dataclass(frozen=True)
class _MemberRun:
    """The last event of a member's process, and the work that it had completed by then, in ns."""

    last: Emitted[e.ProcessStarted | e.ProcessStopped]
    step: int


class GangWhole(ClusterCheck):
    """A gang gets all its GPUs at once. All its members run, except while it starts or a failure is being detected.

    A job's result comes from an attempt in which every member did all its work. No fault excuses another result.
    """

    name = "gang-whole"
    claim = "every gang was bound and ran with all its members"

    def __init__(self, cluster: ClusterState, settings: Settings) -> None:
        super().__init__(cluster, settings)
        self._partial_runs: dict[AttemptId, _PartialRun] = {}
        self._gangs_with_exit: dict[AttemptId, None] = {}
        self._long_partial_runs: list[tuple[_PartialRun, int]] = []
        self._nodes_by_gang: dict[AttemptId, tuple[str, ...]] = {}  # the node of each member
        self._members: dict[tuple[int, int, int], _MemberRun] = {}  # by job, attempt and member
        self._results: dict[AttemptId, tuple[Emitted, int]] = {}  # with the job's work, in ns
        self._epoch_records: dict[str, int] = {}  # by node: the trace record at which its last epoch began

    @sees(e.ResultTaken)
    def result_taken(self, emitted: Emitted[e.ResultTaken]) -> None:
        if job := self.cluster.jobs_by_uid.get(emitted.event.job):
            self._results.setdefault((job.uid, emitted.event.attempt), (emitted, job.spec.work))

    @sees_deduplicated(e.Bound)
    def bound(self, emitted: Emitted[e.Bound]) -> None:
        job, rows = self.cluster.jobs.get(emitted.event.job), emitted.event.rows
        devices = {(row.node, row.device) for row in rows}
        if job is not None and not len(rows) == len(devices) == job.spec.members * job.spec.gpus:
            counts = f"{job.spec.members} x {job.spec.gpus} requested, {len(devices)} devices in {len(rows)} rows"
            self.fail(emitted, "partly-bound", f"only a part of {job.name} was bound: {counts}")

    @sees_deduplicated(e.ProcessStarted, e.ProcessStopped)
    def process_changed(self, emitted: Emitted[e.ProcessStarted | e.ProcessStopped]) -> None:
        gang = emitted.event.job, emitted.event.attempt
        self._track_member(emitted)
        if isinstance(emitted.event, e.ProcessStopped):
            self._gangs_with_exit[gang] = None
        elif (attempt := self.cluster.attempts.get(gang)) and any(
            member.node != emitted.event.node and not member.state for member in attempt.members
        ):
            self.fail(emitted, "started-early", f"{attempt.name} started before its members on other nodes were ready")
        self._track_partial_run(gang, emitted)

    def _track_member(self, emitted: Emitted[e.ProcessStarted | e.ProcessStopped]) -> None:
        event = emitted.event
        key = event.job, event.attempt, event.member
        if isinstance(event, e.ProcessStarted):
            self._members[key] = _MemberRun(emitted, event.step)
        elif member := self._members.get(key):
            self._members[key] = _MemberRun(emitted, member.step + event.worked)

    @sees_deduplicated(e.EpochBegan)
    def epoch_began(self, emitted: Emitted[e.EpochBegan]) -> None:
        self._epoch_records[emitted.event.node] = emitted.record
        for gang in list(self._partial_runs):
            self._gangs_with_exit[gang] = None
            self._track_partial_run(gang, emitted)

    @sees_deduplicated(e.AttemptState)
    def attempt_written(self, emitted: Emitted[e.AttemptState]) -> None:
        attempt = emitted.event.attempt
        self._nodes_by_gang.setdefault(
            (attempt.job_uid, attempt.number), tuple(member.node for member in attempt.members)
        )
        self._track_partial_run((attempt.job_uid, attempt.number), emitted)

    def _track_partial_run(self, gang: AttemptId, emitted: Emitted) -> None:
        attempt = self.cluster.attempts.get(gang)
        running = len(self.cluster.running_members.get(gang, ()))
        is_active = attempt is not None and attempt.state in ("CREATED", "STARTING", "RUNNING")
        if is_active and attempt is not None and 0 < running < len(attempt.members):
            ended = gang in self._gangs_with_exit
            known = self._partial_runs.get(gang)
            if known is None or known.ended != ended:
                self._end_partial_run(gang, emitted.t_ns)
                self._partial_runs[gang] = _PartialRun(gang, emitted, running, ended)
        else:
            self._end_partial_run(gang, emitted.t_ns)

    def _end_partial_run(self, gang: AttemptId, t_ns: int) -> None:
        period = self._partial_runs.pop(gang, None)
        if period is not None and t_ns - period.start.t_ns > min(
            self._partial_run_ns_max(ended=True), self._partial_run_ns_max(ended=False)
        ):
            self._long_partial_runs.append((period, t_ns))

    def _partial_run_ns_max(self, ended: bool) -> int:
        """Return how long a gang may run with members missing.

        If a member has `ended`, allow time to detect that and stop the gang. If not, allow time for the gang to start.
        """
        settings = self.settings
        if ended:
            return settings.lost + settings.tolerance + settings.grace + SECOND
        return settings.pods_ready + SECOND

    def at_end(self, record: RunRecord) -> None:
        super().at_end(record)
        self._check_results(record)
        layout = layout_of(record.servers, self.settings)
        for period, until in [
            *self._long_partial_runs,
            *((period, record.end_ns) for period in self._partial_runs.values()),
        ]:
            other_nodes = [agent for agent in layout.agents if agent not in self._nodes_by_gang[period.gang]]
            bystanders = (*other_nodes, *map(layout.runtime_of, other_nodes))
            if self.took_too_long(record, period.start.t_ns, until, self._partial_run_ns_max(period.ended), bystanders):
                duration = self.fault_free_ns(record, period.start.t_ns, until, bystanders)
                detail = f"attempt {period.gang} ran only {period.running} of its members for {format_ns(duration)}"
                self.report_violation(until, detail, period.start, variant="partly-running")

    def _check_results(self, record: RunRecord) -> None:
        advice = "" if self.settings.collectives else "; set the parameter collectives to true, or use version 3"
        for gang, (result, work_ns) in self._results.items():
            for index, node in enumerate(self._nodes_by_gang.get(gang, ())):
                member = self._members.get((*gang, index))
                if index and (member is None or (member.step < work_ns and self._has_ended(member, record))):
                    detail = f"attempt {gang[1]} of job {gang[0]} stored the result ({node_and_time(result)}), "
                    detail += f"but its member {index} on {node} never finished its work{advice}"
                    self.report_violation(result, detail, member.last if member else None, variant="partial-result")

    def _has_ended(self, member: _MemberRun, record: RunRecord) -> bool:
        """Return whether the member's process has exited, or has died with its runtime."""
        last = member.last
        has_died = last.node in record.down or self._epoch_records.get(last.event.node, 0) > last.record
        return has_died or isinstance(last.event, e.ProcessStopped)


class SuitableDevices(ClusterCheck):
    """A job is bound only to working GPUs of its type and size, on ready, uncordoned nodes in their current epoch."""

    name = "fits"
    claim = "every job was bound to suitable devices"

    @sees_deduplicated(e.Bound)
    def bound(self, emitted: Emitted[e.Bound]) -> None:
        event = emitted.event
        job = self.cluster.jobs.get(event.job)
        if job is None:
            self.fail(emitted, "no-job", f"rows were written for {event.job}, which does not exist")
            return
        if job.spec.one_node and len({row.node for row in event.rows}) > 1:
            self.fail(emitted, "several-nodes", f"{event.job} requires one node and has rows on several")
        for row in event.rows:
            node = self.cluster.nodes[row.node]
            problems = {
                f"a {node.gpu_type}, not a {job.spec.gpu_type}": node.gpu_type != job.spec.gpu_type,
                "too small": node.memory < job.spec.memory,
                node.state: node.state != "READY",
                "cordoned": node.cordoned,
                f"in epoch {node.epoch}, not {row.epoch}": node.epoch != row.epoch,
                f"without device {row.device}": row.device in node.missing or row.device >= node.devices,
            }
            for problem, applies in problems.items():
                if applies:
                    detail = f"{event.job} has a row on {row.node}, which is {problem}"
                    self.fail(emitted, "unsuitable-node", detail, self.cluster.last_node_write[row.node])
