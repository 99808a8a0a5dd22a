"""End-to-end checks of GPU use in the AI stack: reservations, checkpoints, and routing to restarted engines.

Veriflow, the GPU orchestrator, records each reservation as a row in its ledger. A GPU node or an inference engine
starts a new epoch when it loses its memory.
"""

from collections.abc import Sequence

from models import llm_cache, veriflow, veristore
from models.stack.events import GpuMemoryAllocated, GpuMemoryFreed
from models.stack.protocol.gpus.checkpoints import CHECKPOINT_BUCKET, checkpoint_body, checkpoint_key
from models.stack.protocol.gpus.engine import parse_reservation_owner
from sim import SECOND, Emitted, RunRecord, format_ns
from sim.invariants import Invariant, node_and_time, sees

Gpu = tuple[str, int]
"""(GPU node, device)"""


class LedgerView:
    """Rebuilds the ledger from events. Events that Veriflow's store replays after a restart are skipped."""

    def __init__(self) -> None:
        self.by_id: dict[str, veriflow.Row] = {}
        self.by_gpu: dict[Gpu, dict[str, veriflow.Row]] = {}
        self._last_seen = (0, -1)

    def apply(self, event: veriflow.Bound | veriflow.Claimed | veriflow.Released) -> tuple[veriflow.Row, ...]:
        """Return the rows that the event adds for a job (Bound), adds for a service (Claimed), or removes."""
        if (event.revision, event.n) <= self._last_seen:  # `n` numbers the events of one revision
            return ()
        self._last_seen = event.revision, event.n
        if isinstance(event, veriflow.Released):
            for row in event.rows:
                self.by_id.pop(row.id, None)
                self.by_gpu.get((row.node, row.device), {}).pop(row.id, None)
            return event.rows
        added = event.rows if isinstance(event, veriflow.Bound) else (event.row,)
        for row in added:
            self.by_id[row.id] = row
            self.by_gpu.setdefault((row.node, row.device), {})[row.id] = row
        return added


class OneGpuLedger(Invariant):
    """No GPU is overcommitted, and every job process and every memory allocation of a service has a reservation."""

    name = "one-gpu-ledger"
    claim = "every process and every engine had a reservation, and no GPU was overcommitted"

    def __init__(self, gpu_memory: int) -> None:
        self._gpu_memory = gpu_memory  # bytes per GPU
        self._ledger = LedgerView()
        self._allocations: dict[str, Emitted[GpuMemoryAllocated]] = {}
        self._running: dict[Gpu, Emitted[veriflow.ProcessStarted]] = {}
        self._epochs: dict[str, int] = {}

    @sees(veriflow.EpochBegan)
    def on_node_restart(self, emitted: Emitted[veriflow.EpochBegan]) -> None:
        node = emitted.event.node
        self._epochs[node] = emitted.event.epoch
        self._allocations = {
            owner: allocation for owner, allocation in self._allocations.items() if allocation.event.node != node
        }
        self._running = {gpu: process for gpu, process in self._running.items() if gpu[0] != node}

    @sees(veriflow.Bound, veriflow.Claimed)
    def on_reserved(self, emitted: Emitted[veriflow.Bound | veriflow.Claimed]) -> None:
        for added in self._ledger.apply(emitted.event):
            rows = self._ledger.by_gpu[added.node, added.device]
            sizes = [row.size for row in rows.values()]  # size 0 reserves the whole device
            if (0 in sizes and len(sizes) > 1) or sum(sizes) > self._gpu_memory:
                start = f"reservations {', '.join(rows)} overcommit device {added.device} of {added.node}"
                self.report_violation(emitted, f"{start} ({node_and_time(emitted)})", variant="overcommitted")

    @sees(veriflow.Released)
    def on_released(self, emitted: Emitted[veriflow.Released]) -> None:
        for row in self._ledger.apply(emitted.event):
            for allocation in self._allocations.values():
                if allocation.event.row == row.id:
                    start = f"reservation {row.id} was released ({node_and_time(emitted)})"
                    sentence = f"{start} while in use ({node_and_time(allocation)})"
                    self.report_violation(emitted, sentence, allocation, variant="released-in-use")

    @sees(GpuMemoryAllocated)
    def on_memory_allocated(self, emitted: Emitted[GpuMemoryAllocated]) -> None:
        allocation = emitted.event
        if allocation.epoch < self._epochs.get(allocation.node, 0):
            return  # the GPU node has restarted in the meantime, so this allocation does not exist
        self._allocations[emitted.node] = emitted
        start = f"{node_and_time(emitted)} uses memory on device {allocation.device} of {allocation.node}"
        row = self._ledger.by_id.get(allocation.row)
        location = allocation.node, allocation.device, allocation.epoch
        if row is None or (row.node, row.device, row.epoch) != location or row.size < allocation.size:
            self.report_violation(emitted, f"{start} without a reservation", variant="unreserved-memory")
        process = self._running.get((allocation.node, allocation.device))
        if process is not None:
            self.report_violation(
                emitted, f"{start}, where job {process.event.job} runs", process, variant="shared-with-job"
            )

    @sees(GpuMemoryFreed)
    def on_memory_freed(self, emitted: Emitted[GpuMemoryFreed]) -> None:
        self._allocations.pop(emitted.node, None)

    @sees(veriflow.ProcessStarted)
    def on_process_started(self, emitted: Emitted[veriflow.ProcessStarted]) -> None:
        event = emitted.event
        for device in event.devices:
            gpu = event.node, device
            self._running[gpu] = emitted
            start = f"attempt {event.attempt} of job {event.job} runs on device {device} of {event.node}"
            for allocation in self._allocations.values():
                if (allocation.event.node, allocation.event.device) == gpu:
                    sentence = (
                        f"{start} ({node_and_time(emitted)}), which a service is using ({node_and_time(allocation)})"
                    )
                    self.report_violation(emitted, sentence, allocation, variant="shared-with-job")
            rows = self._ledger.by_gpu.get(gpu, {}).values()
            if not any((row.owner, row.attempt) == (str(event.job), event.attempt) for row in rows):
                self.report_violation(
                    emitted, f"{start} without a reservation ({node_and_time(emitted)})", variant="unreserved-job"
                )

    @sees(veriflow.ProcessStopped)
    def on_process_stopped(self, emitted: Emitted[veriflow.ProcessStopped]) -> None:
        for device in emitted.event.devices:
            self._running.pop((emitted.event.node, device), None)


class CheckpointReadable(Invariant):
    """An acknowledged checkpoint stays in the object store. A restarted job resumes from its newest checkpoint."""

    name = "checkpoint-readable"
    claim = "every acknowledged checkpoint was in the store, and attempts began from the newest"
    not_judged_reason = "no job ran"

    def __init__(self) -> None:
        self._etags: dict[str, str] = {}
        self._newest: dict[int, dict[int, int]] = {}
        """The newest acknowledged step, by job and attempt. A step is the job's running time so far, in ns."""
        self._acknowledged: dict[str, Emitted] = {}

    @sees(veristore.ObjectCommitted)
    def on_committed(self, emitted: Emitted[veristore.ObjectCommitted]) -> None:
        if emitted.event.bucket == CHECKPOINT_BUCKET:
            self._etags[emitted.event.key] = emitted.event.etag

    @sees(veristore.ObjectDeleted)
    def on_deleted(self, emitted: Emitted[veristore.ObjectDeleted]) -> None:
        key = emitted.event.key
        if emitted.event.bucket == CHECKPOINT_BUCKET and key in self._acknowledged:
            sentence = f"{node_and_time(emitted)} deleted the acknowledged checkpoint {key}"
            self.report_violation(emitted, sentence, self._acknowledged[key], variant="deleted")

    @sees(veriflow.CheckpointTaken)
    def on_acknowledged(self, emitted: Emitted[veriflow.CheckpointTaken]) -> None:
        event = emitted.event
        steps = self._newest.setdefault(event.job, {})
        steps[event.attempt] = max(event.step, steps.get(event.attempt, 0))
        key = checkpoint_key(event.job, event.step)
        self._acknowledged.setdefault(key, emitted)
        if self._etags.get(key) != veristore.md5_of(checkpoint_body(event.job, event.step)):
            start = f"step {event.step} of job {event.job} was acknowledged to attempt {event.attempt}"
            self.report_violation(
                emitted, f"{start} ({node_and_time(emitted)}), but {key} was not in the store", variant="not-stored"
            )

    @sees(veriflow.ProcessStarted)
    def on_process_started(self, emitted: Emitted[veriflow.ProcessStarted]) -> None:
        event = emitted.event
        steps = self._newest.setdefault(event.job, {})
        self.judged = True
        newest = max([step for attempt, step in steps.items() if attempt < event.attempt], default=0)
        if event.step != newest:
            sentence = (
                f"attempt {event.attempt} of job {event.job} resumed at {format_ns(event.step)} of its work "
                f"({node_and_time(emitted)}), but the newest checkpoint was at {format_ns(newest)}"
            )
            checkpoint = self._acknowledged.get(checkpoint_key(event.job, newest))
            self.report_violation(emitted, sentence, checkpoint, variant="wrong-resume")


class NoStaleRouting(Invariant):
    """A router stops using an engine's old epoch soon after the engine has reserved memory for a newer one.

    The limit is the router's heartbeat timeout plus one second. The router gets that time again after each fault of the
    `needed` servers: those that serve, reserve GPUs or keep the routers' state.
    """

    name = "no-stale-routing"
    claim = "no router kept using an old epoch of an engine"
    not_judged_reason = "no request was routed to an engine with a reservation"

    def __init__(self, heartbeat_timeout: int, needed: Sequence[str] = ()) -> None:
        self._needed = needed
        self._time_limit = heartbeat_timeout + SECOND
        self._ledger = LedgerView()
        self._newest: dict[str, tuple[int, Emitted[veriflow.Claimed]]] = {}
        self._late: list[tuple[Emitted[veriflow.Claimed], Emitted[llm_cache.Routed]]] = []

    @sees(veriflow.Claimed)
    def on_claimed(self, emitted: Emitted[veriflow.Claimed]) -> None:
        if self._ledger.apply(emitted.event):
            engine, epoch = parse_reservation_owner(emitted.event.row.owner)
            self._newest[engine] = epoch, emitted

    @sees(llm_cache.Routed)
    def on_routed(self, emitted: Emitted[llm_cache.Routed]) -> None:
        if emitted.event.node in self._newest:
            self.judged = True
            epoch, claimed = self._newest[emitted.event.node]
            if emitted.event.epoch < epoch and emitted.t_ns > claimed.t_ns + self._time_limit:
                self._late.append((claimed, emitted))

    def at_end(self, record: RunRecord) -> None:
        for claimed, routed in self._late:
            faults = record.disturbances.among(self._needed or record.servers).exceeding(self._time_limit // 10)
            if not self.excused(faults.longest_quiet_ns(claimed.t_ns, routed.t_ns) <= self._time_limit):
                event = routed.event
                sentence = (
                    f"{node_and_time(routed)} sent attempt {event.attempt} to epoch {event.epoch} of {event.node}, "
                    f"after {claimed.event.row.owner} had reserved memory ({node_and_time(claimed)})"
                )
                self.report_violation(routed, sentence, claimed)
