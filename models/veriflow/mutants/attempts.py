"""Planted bugs in retries, fencing, idempotency keys and late messages of a GPU job orchestrator.

Each class overrides one rule of the correct model. An attempt is one run of a job, with one process per gang member.
"""

from msgspec.structs import replace
from typing_extensions import override

from models.patterns import digest
from models.patterns.epochs import Epochs
from models.veriflow.mutants.catalogue import COMMON, FAULT_FREE_SEEDS, MUTANTS, PUBLISHED
from models.veriflow.protocol import messages as m
from models.veriflow.protocol.api import ApiPolicy, JobNaming, job_status, spec_digest
from models.veriflow.protocol.checkpoint import FenceRule
from models.veriflow.protocol.clientlib.informer import Informer
from models.veriflow.protocol.commands import Submit
from models.veriflow.protocol.node.agent import AgentPolicy, LocalMembers
from models.veriflow.protocol.node.runtime import ClosedAttempts, ProcessState, Workload
from models.veriflow.protocol.objects import READY_TO_START, Attempt, Job, JobSpec, Member
from models.veriflow.protocol.storage.transactions import (
    AttemptNumbers,
    Backoff,
    Binding,
    ReadmissionRule,
    Registry,
    Transitions,
)
from sim import Actor


@MUTANTS.add(
    "no-stop",
    replaces="agent_policy",
    breaks="one-gpu-ledger one-effective gang-whole",
    source=PUBLISHED,
    scenario="preempt-gang",
)
class NoStop(AgentPolicy):
    """Releases an attempt's GPUs without stopping its processes."""

    @override
    async def tear_down(self, attempt: Attempt, local_members: LocalMembers) -> None:
        await self.agent.release(attempt, local_members)


@MUTANTS.add(
    "forgets-binds",
    replaces="agent_policy",
    breaks="gang-whole one-gpu-ledger liveness",
    source="Volcano #5805",
    scenario="mutants/crash-in-start",
)
class ForgetsBinds(AgentPolicy):
    """Assumes that gang members are running if they were bound before the node's agent restarted."""

    @override
    def is_running(self, member: Member, process: m.Process | None, *, inherited: bool) -> bool:
        return process is not None or (inherited and member.state == READY_TO_START)


@MUTANTS.add(
    "stops-before-list", replaces="agent_policy", breaks="legal-state", source=COMMON, scenario="restart-swarm"
)
class StopsBeforeList(AgentPolicy):
    """Stops orphan processes after a restart, before it has listed the node's attempts."""

    @override
    def knows_bound_attempts(self) -> bool:
        return True


@MUTANTS.add(
    "last-writer-checkpoint",
    replaces="fence_rule",
    breaks="one-effective",
    source=PUBLISHED,
    scenario="cut-node-writes-on",
)
class LastWriterCheckpoint(FenceRule):
    """Accepts checkpoints from any attempt, at any step."""

    @override
    def admits(self, token: int, saved_step: int, attempt: int, new_step: int) -> bool:
        return True


@MUTANTS.add(
    "blind-terminal", replaces="transitions", breaks="legal-state", source=PUBLISHED, scenario="mutants/late-duplicates"
)
class BlindTerminal(Transitions):
    """Finishes a job without checking its state."""

    @override
    def allows(self, job: Job, number: int, to: str) -> bool:
        return True


@MUTANTS.add(
    "two-retry-layers",
    replaces="workload",
    breaks="one-budget",
    source=f"{PUBLISHED} (the default back-off limit of 6 left on)",
    scenario="failing-jobs",
    seeds=FAULT_FREE_SEEDS,
)
class TwoRetryLayers(Workload):
    """Restarts failed processes on the node, outside the job's retry budget."""

    @override
    def after_end(self, running: ProcessState) -> None:
        if running.code == m.ERROR_CODE:
            self.runtime.begin(running)


@MUTANTS.add(
    "always-attempt-1",
    replaces="attempt_numbers",
    breaks="legal-state one-effective",
    source=PUBLISHED,
    scenario="failing-jobs",
)
class AlwaysAttempt1(AttemptNumbers):
    """Does not raise the number of the attempt."""

    @override
    def next(self, job: Job) -> int:
        return 1


@MUTANTS.add(
    "ignores-not-before",
    replaces="backoff",
    breaks="one-budget",
    source=PUBLISHED,
    scenario="failing-jobs",
    seeds=FAULT_FREE_SEEDS,
)
class IgnoresNotBefore(Backoff):
    """Retries without waiting for the backoff."""

    @override
    def remaining_ns(self, job: Job, now: int) -> int:
        return 0


@MUTANTS.add(
    "readmits-empty",
    replaces="readmission",
    breaks="legal-state liveness",
    source="Kueue #12656",
    scenario="mutants/drained-on-dead-agent",
)
class ReadmitsEmpty(ReadmissionRule):
    """Admits an evicted job again before its earlier attempts have released their GPUs."""

    @override
    def has_released_gpus(self, attempts: object, nodes: object) -> bool:
        return True


@MUTANTS.add(
    "select-then-insert",
    replaces="api_policy",
    breaks="one-job",
    source=PUBLISHED,
    scenario="duplicate-submit",
    seeds=FAULT_FREE_SEEDS,
)
class SelectThenInsert(ApiPolicy):
    """Hides the error of a duplicate submit and returns an empty job."""

    @override
    async def submit(self, request: m.SubmitJob) -> m.JobSeen:
        name = self.api.naming.job_name(request.tenant, request.key)
        # `key` is the idempotency key, and `serial` numbers the submits within the client's session.
        command = Submit(name, request.tenant, request.key, request.spec, request.session, request.serial)
        reply = await self.api.ask_store(command, request.tenant)
        job = reply.object
        if isinstance(job, Job) and reply.ok:
            return job_status(job, reply.revision)
        return m.JobSeen(
            name="",
            uid=0,
            tenant=request.tenant,
            key=request.key,
            state="",
            revision=reply.revision,
            spec=spec_digest(request.spec),
        )


@MUTANTS.add(
    "reuses-tokens", replaces="api_policy", breaks="monotonic-revisions liveness", source=COMMON, scenario="old-answer"
)
class ReusesTokens(ApiPolicy):
    """Reuses request ids after a restart, so an old reply matches a new request."""

    @override
    def first_request_id(self) -> int:
        return 0


@MUTANTS.add(
    "takes-old-words",
    replaces="registry",
    breaks="monotonic-revisions liveness",
    source=COMMON,
    scenario="late-register",
)
class AcceptsStaleReports(Registry):
    """Lets an old report of a node's devices overwrite a newer one."""

    @override
    def is_stale_report(self, stored_serial: int, serial: int) -> bool:
        return False


@MUTANTS.add(
    "key-not-tenant",
    replaces="naming",
    breaks="one-job tenant-isolation",
    source=PUBLISHED,
    scenario="duplicate-submit",
    seeds=FAULT_FREE_SEEDS,
)
class KeyNotTenant(JobNaming):
    """Shares idempotency keys between tenants."""

    @override
    def job_name(self, tenant: str, key: str) -> str:
        return digest(key.encode()).hex()


@MUTANTS.add(
    "payload-unread",
    replaces="api_policy",
    breaks="one-job",
    source=PUBLISHED,
    scenario="duplicate-submit",
    seeds=FAULT_FREE_SEEDS,
)
class PayloadUnread(ApiPolicy):
    """Returns the existing job when an idempotency key is reused, even if the new spec differs."""

    @override
    def has_same_spec(self, job: Job, spec: JobSpec) -> bool:
        return True


@MUTANTS.add(
    "deletes-by-name",
    replaces="registry",
    breaks="legal-state liveness",
    source="Kubernetes: why there are uid preconditions",
    scenario="mutants/late-duplicates",
)
class DeletesByName(Registry):
    """Deletes by name and ignores the uid."""

    @override
    def uid_matches(self, stored_uid: int, uid: int) -> bool:
        return True


@MUTANTS.add(
    "counts-starts", replaces="epochs", breaks="monotonic-revisions liveness", source=COMMON, scenario="wiped-runtime"
)
class CountsStarts(Epochs):
    """Counts a node's epochs (boot numbers) from 1 again after its disk is lost."""

    @override
    def after(self, before: int, node: Actor) -> int:
        return before + 1

    @override
    def is_outdated(self, own: int, known: int) -> bool:
        return False


@MUTANTS.add(
    "serves-cut-off",
    replaces="api_policy",
    breaks="monotonic-revisions",
    source="derived from Kubernetes, Cacher.startCaching",
    scenario="front-cut",
)
class ServesCutOff(ApiPolicy):
    """Keeps serving watches while the API server is cut off from the store."""

    @override
    def may_serve_watches(self, cache: Informer) -> bool:
        return True


@MUTANTS.add("forgets-submits", replaces="registry", breaks="one-job", source=COMMON, scenario="late-submit")
class ForgetsSubmits(Registry):
    """Lets a late duplicate of a submit recreate a removed job."""

    @override
    def is_duplicate(self, highest_serial: int, serial: int) -> bool:
        return False


@MUTANTS.add(
    "ignores-runtime",
    replaces="agent_policy",
    breaks="liveness",
    source="derived from Kubernetes, the kubelet's runtime health",
    scenario="dead-runtime",
)
class IgnoresRuntime(AgentPolicy):
    """Renews the lease of a node whose container runtime is dead."""

    @override
    def is_healthy(self, runtime_silence_ns: int) -> bool:
        return True


@MUTANTS.add(
    "forgets-early-stop", replaces="closed_attempts", breaks="one-gpu-ledger", source=COMMON, scenario="late-start"
)
class ForgetsEarlyStop(ClosedAttempts):
    """Forgets a stop request that finds no process, so a late start request succeeds."""

    @override
    def close(self, attempt_id: tuple[int, int]) -> None:
        if any(process.attempt_id == attempt_id for process in self.runtime.processes.values()):
            super().close(attempt_id)


@MUTANTS.add("binds-old-epoch", replaces="binding", breaks="fits", source=COMMON, scenario="late-bind")
class BindsOldEpoch(Binding):
    """Accepts a placement that was chosen before the node restarted."""

    @override
    def _member_refusal(self, job: Job, member: Member) -> str:
        return super()._member_refusal(job, replace(member, epoch=self._tables.nodes[member.node].epoch))


@MUTANTS.add("half-gang-finishes", replaces="workload", breaks="gang-whole", source=COMMON, scenario="member-lost")
class HalfGangFinishes(Workload):
    """Stores the result when the first member is done, whatever has become of the others."""

    @override
    async def wait_for_gang(self, running: ProcessState) -> None:
        pass
