"""The `Bind` transaction in the store of a GPU job orchestrator. It allocates all GPUs of a gang or changes nothing.

It creates an attempt (one run of the job) and one row per GPU in the allocation ledger.
"""

import msgspec

from models.veriflow.events import Bound
from models.veriflow.ledger import allocated_rows
from models.veriflow.objects import ADMITTED, BOUND, READY, Attempt, Job, Member, attempt_name
from models.veriflow.policy.placement import GangRule
from models.veriflow.storage.admission import replace_state
from models.veriflow.storage.tables import Tables

STALE_JOB, WRONG_GPU_TYPE, TOO_LITTLE_MEMORY, INVALID_GANG, TAKEN, STALE_NODE = (
    "late",
    "type",
    "memory",
    "gang_unsatisfied",
    "taken",
    "stale_node",
)
"""Reasons for refusing a bind."""


class AttemptNumbers:
    """Numbers the attempts of a job 1, 2, 3 and so on."""

    def next(self, job: Job) -> int:
        return job.attempt + 1


class Nominations:
    """Reserves the devices that a preemptor has freed, until the preemptor is bound or gives up."""

    def is_reserved_for_other(self, preemptor: str | None, job: str) -> bool:
        """Return whether `job` must leave a device alone. `preemptor` has reserved the device; None means nobody."""
        return preemptor is not None and preemptor != job


class Binding:
    """Validates a placement against the current objects and writes it."""

    def __init__(
        self, tables: Tables, rule: GangRule, attempt_numbers: AttemptNumbers, nominations: Nominations
    ) -> None:
        self._tables = tables
        self._gang_rule = rule
        self._attempt_numbers = attempt_numbers
        self._nominations = nominations

    def bind(self, job: Job, number: int, members: tuple[Member, ...], step: int) -> str:
        """Bind the job and return an empty string, or return the reason for the refusal.

        The new attempt has this `number` and resumes from checkpoint `step`.
        """
        reason = self.refusal(job, number, members)
        if not reason:
            self.write(job, number, members, step)
        return reason

    def refusal(self, job: Job, number: int, members: tuple[Member, ...]) -> str:
        if job.state != ADMITTED or number != self._attempt_numbers.next(job) or job.cancel:
            return STALE_JOB
        if not self._gang_rule.is_whole(job.spec, members):
            return INVALID_GANG
        if job.spec.one_node and len({member.node for member in members}) > 1:
            return INVALID_GANG
        return next((reason for member in members if (reason := self._member_refusal(job, member))), "")

    def _member_refusal(self, job: Job, member: Member) -> str:
        node = self._tables.nodes.get(member.node)
        # A different epoch means that the node has restarted since the scheduler placed the member.
        if node is None or node.state != READY or node.cordoned or node.epoch != member.epoch:
            return STALE_NODE
        if node.gpu_type != job.spec.gpu_type:
            return WRONG_GPU_TYPE
        if node.memory < job.spec.memory:
            return TOO_LITTLE_MEMORY
        for device in member.devices:
            preemptor = self._tables.nominated.get((node.name, device))
            if self._tables.ledger.occupied(node.name, device) or self._nominations.is_reserved_for_other(
                preemptor, job.name
            ):
                return TAKEN
            if device in node.missing or not 0 <= device < node.devices:  # `missing` lists the failed devices
                return STALE_NODE
        return ""

    def nominates_reserved_device(self, job: Job) -> bool:
        """Return whether `job` tries to reserve a device that another job has reserved.

        This can happen when two schedulers run at once.
        """
        nominated = self._tables.nominated
        return any(self._nominations.is_reserved_for_other(nominated.get(device), job.name) for device in job.nominated)

    def write(self, job: Job, number: int, members: tuple[Member, ...], step: int) -> None:
        tables = self._tables
        name = attempt_name(job.name, job.uid, number)
        attempt = Attempt(name, job.name, job.uid, job.tenant, job.spec, number, members, step, bound_at=tables.now_ns)
        rows = allocated_rows(attempt)
        for row in rows:
            tables.ledger.write(row)
        tables.put(replace_state(job, BOUND, tables.now_ns, attempt=number, nominated=(), victims=(), reason=""))
        tables.put(attempt)
        tables.record_event(Bound, job.name, number, tuple(rows))


def with_member(attempt: Attempt, index: int, **fields: object) -> Attempt:
    """Return a copy of the attempt with one member changed."""
    member = msgspec.structs.replace(attempt.members[index], **fields)
    members = (*attempt.members[:index], member, *attempt.members[index + 1 :])
    return msgspec.structs.replace(attempt, members=members)
