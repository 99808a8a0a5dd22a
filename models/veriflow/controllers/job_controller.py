"""The job controller. It compares a job with its current attempt (one run of the job) and makes the next transition.

The controller is level-triggered: it acts on the current state, not on events. So if a reconciliation is interrupted,
the next reconciliation completes the work.
"""

from typing import TYPE_CHECKING

import msgspec

from models.veriflow import messages as m
from models.veriflow.commands import Finish, Update
from models.veriflow.objects import (
    BACKOFF,
    BOUND,
    BOUND_OR_RUNNING,
    CANCELED,
    EVICTED,
    EXITED,
    FAILED,
    LOST,
    QUEUED,
    RUNNING,
    SUCCEEDED,
    TERMINAL,
    Attempt,
    Job,
    Node,
    attempt_name,
)
from models.veriflow.storage.admission import Backoff, replace_state
from models.veriflow.storage.finishing import DRAIN_PREFIX

if TYPE_CHECKING:
    from models.veriflow.controllers.controller import Controller

JITTER_PERCENT = 20


class JobController:
    """Marks jobs as running, and retries, cancels or finishes them."""

    def __init__(self, controller: "Controller", backoff: Backoff) -> None:
        self.controller = controller
        self._backoff = backoff

    async def reconcile(self, name: str) -> None:
        controller = self.controller
        job = controller.find(Job, name)
        if job is None or not self.should_reconcile(job):
            return
        if self.has_unhandled_change(job):
            await controller.write(job.name, Update(msgspec.structs.replace(job, observed=job.generation)))
        elif job.state in TERMINAL:
            await controller.garbage_collector.reconcile(job)
        elif job.cancel:
            await self._end_job(job, to=CANCELED, reason="canceled")
        elif job.state == BACKOFF:
            await self._requeue(job)
        elif job.state in BOUND_OR_RUNNING:
            attempt = controller.find(Attempt, attempt_name(job.name, job.uid, job.attempt))
            if attempt is not None and attempt.is_active:
                await self._reconcile_attempt(job, attempt)

    def should_reconcile(self, job: Job) -> bool:  # noqa: ARG002
        """Return whether to reconcile the job. Mutation tests override this."""
        return True

    def has_unhandled_change(self, job: Job) -> bool:
        """Return whether the user has changed a finished job since a controller last handled it."""
        return job.state in TERMINAL and job.observed != job.generation

    async def _requeue(self, job: Job) -> None:
        remaining_ns = self.backoff_remaining(job)
        if remaining_ns > 0:
            self.controller.work_queue.add_after(job.name, remaining_ns)
            return
        reply = await self.controller.write(job.name, Update(replace_state(job, QUEUED, job.changed_at)))
        if not reply.ok:
            self.controller.work_queue.add_after(job.name, self.controller.settings.backoff)

    def backoff_remaining(self, job: Job) -> int:
        return self._backoff.remaining_ns(job, self.controller.informer.store_now())

    async def _reconcile_attempt(self, job: Job, attempt: Attempt) -> None:
        outcome, reason = self.outcome(attempt)
        if outcome in (SUCCEEDED, "") and attempt.state == RUNNING and job.state == BOUND:
            await self.controller.write(job.name, Update(replace_state(job, RUNNING, job.changed_at)))
        elif outcome == SUCCEEDED:
            await self._end_job(job, to=SUCCEEDED, reason="")
        elif outcome == EVICTED:
            drained = Finish(
                job.name,
                job.uid,
                number=job.attempt,
                outcome=EVICTED,
                to=QUEUED,
                by=f"{DRAIN_PREFIX}{reason}",
                reason="drained",
            )
            await self.controller.write(job.name, drained)
        elif outcome:
            await self._retry_or_fail(job, outcome, reason)
        elif attempt.state != RUNNING:
            self.controller.work_queue.add_after(job.name, self.start_time_remaining(attempt))

    def outcome(self, attempt: Attempt) -> tuple[str, str]:
        """Return the attempt's outcome and the reason, or two empty strings if the attempt should keep running."""
        nodes = [self.controller.find(Node, member.node) for member in attempt.members]
        for member, node in zip(attempt.members, nodes, strict=True):
            if node is None or node.epoch != member.epoch or node.state == LOST:  # a new epoch means a restart
                return LOST, f"{member.node} is gone"
        ended = [member for member in attempt.members if member.state == EXITED]
        failed_members = [member for member in ended if member.code != m.OK_CODE]
        if failed_members:
            final = any(member.code == m.PERMANENT_ERROR_CODE for member in failed_members)
            is_node_fault = all(member.code in m.NODE_CODES for member in failed_members)
            return (LOST if is_node_fault else FAILED), "final" if final else f"exit {failed_members[0].code}"
        if len(ended) == len(attempt.members):
            return SUCCEEDED, ""
        if attempt.state != RUNNING and self.start_time_remaining(attempt) <= 0:
            return FAILED, "not ready in time"
        draining = next((node.name for node in nodes if node is not None and node.draining), "")
        return (EVICTED, draining) if draining else ("", "")

    def start_time_remaining(self, attempt: Attempt) -> int:
        """Return the ns left until all gang members must be running."""
        return attempt.bound_at + self.controller.settings.pods_ready - self.controller.informer.store_now()

    async def _retry_or_fail(self, job: Job, outcome: str, reason: str) -> None:
        """Schedule a retry with backoff, or fail the job if its error is permanent or its retries are used up."""
        controller = self.controller
        failures = job.failures + 1
        if reason == "final" or failures > job.spec.retries_max:
            await self._end_job(job, to=FAILED, reason=reason, outcome=outcome)
            return
        delay = controller.settings.delay(failures)
        delay += controller.random.below(delay * JITTER_PERCENT // 100 + 1)
        await self.finish(
            job, Finish(job.name, job.uid, number=job.attempt, outcome=outcome, to=BACKOFF, delay=delay, reason=reason)
        )

    async def _end_job(self, job: Job, to: str, reason: str, outcome: str = "") -> None:
        """Move the job to the terminal state `to`.

        Before failing or cancelling the job, fence its attempts: make the checkpoint server refuse their writes. If
        that server already has the job's result, the job succeeds instead.
        """
        controller = self.controller
        if to != SUCCEEDED and job.attempt:
            fence = m.Fence(job=job.uid, attempt=job.attempt + 1)
            newest = await controller.call(
                controller.checkpoint_server, fence, timeout=controller.settings.call_timeout
            )
            if newest.done:  # the result is stored
                to, outcome, reason = SUCCEEDED, SUCCEEDED, "its result had been accepted"
        if to == SUCCEEDED and job.state == BOUND:
            await controller.write(job.name, Update(replace_state(job, RUNNING, job.changed_at)))
            return
        await self.finish(
            job, Finish(job.name, job.uid, number=job.attempt, outcome=outcome or to, to=to, reason=reason)
        )

    async def finish(self, job: Job, command: Finish) -> None:
        reply = await self.controller.write(job.name, command)
        if not reply.ok:
            self.controller.work_queue.add_after(job.name, self.controller.settings.backoff)
