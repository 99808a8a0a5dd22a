"""Decides whether one job may preempt another, by Kueue's rules for priority, reclaim and fair sharing.

Each queue owns a nominal quota of GPUs. The queues of a cohort may borrow each other's unused quota.

Together these rules can form a cycle (Kueue #14543). First, a job of queue A reclaims A's quota from queue B. Next, a
larger job of A evicts that job by priority, and borrows. Then B evicts the larger job by fair share. One more rule
breaks the cycle, and applies to any job that would borrow. Such a job may not evict its own preemptor, that preemptor's
preemptor, and so on. If the job has been evicted itself, it also may not evict the same victim twice in a row.
Otherwise the cycle could continue, with a different waiting job of B in each round.
"""

from collections.abc import Mapping

from models.veriflow.objects import HOLDS_QUOTA, Job, Queue
from models.veriflow.policy.fair_share import FairShare
from models.veriflow.policy.quota import GpuUsage, is_borrowing


class EvictionRules:
    """The eviction rules. `share` selects the share formula. With `fair` false, only priority and reclaim apply."""

    def __init__(self, share: str, fair: bool) -> None:
        self._share = share
        self._fair = fair

    def is_legal(
        self,
        jobs: Mapping[str, Job],
        queues: Mapping[str, Queue],
        usage: GpuUsage,
        capacity: Mapping[str, int],
        preemptor: Job,
        victim: Job,
    ) -> bool:
        """Return whether `preemptor` may evict `victim`.

        `usage` holds the GPUs in use by (queue, GPU type).
        """
        spec, victim_spec = preemptor.spec, victim.spec
        if victim.state not in HOLDS_QUOTA or spec.gpu_type != victim_spec.gpu_type or victim.name == preemptor.name:
            return False
        if self.is_protected(victim, preemptor):
            return False
        own_queue, victim_queue = queues[spec.queue], queues[victim_spec.queue]
        extra_gpus = 0 if preemptor.state in HOLDS_QUOTA else spec.total_gpus
        if own_queue is victim_queue:
            within_nominal = self.stays_within_nominal(
                own_queue, usage, spec.gpu_type, extra_gpus - victim_spec.total_gpus
            )
            return victim_spec.priority < spec.priority and (
                within_nominal or not self.would_close_cycle(jobs, preemptor, victim)
            )
        if (
            not own_queue.cohort
            or own_queue.cohort != victim_queue.cohort
            or not is_borrowing(victim_queue, usage, spec.gpu_type)
        ):
            return False
        if self.stays_within_nominal(own_queue, usage, spec.gpu_type, extra_gpus):
            return True
        if not self._fair or self.would_close_cycle(jobs, preemptor, victim):
            return False
        return self._is_fairer(FairShare(self._share, capacity, queues), usage, preemptor, victim, extra_gpus)

    def would_close_cycle(self, jobs: Mapping[str, Job], preemptor: Job, victim: Job) -> bool:
        """Return whether `is_repeated` holds, or the chain of `evicted_by` leads from the preemptor to the victim."""
        if self.is_repeated(preemptor, victim):
            return True
        visited: dict[str, None] = {}
        name = preemptor.evicted_by
        while name in jobs and name not in visited:
            if name == victim.name:
                return True
            visited[name] = None
            name = jobs[name].evicted_by
        return False

    def is_repeated(self, preemptor: Job, victim: Job) -> bool:
        """Return whether the victim's last eviction was for this preemptor, and the preemptor was evicted too."""
        return victim.evicted_by == preemptor.name and bool(preemptor.evicted_by)

    def is_protected(self, victim: Job, preemptor: Job) -> bool:
        """Protect a job that was admitted after a long wait (`elder`) from younger jobs, so it cannot starve."""
        return victim.elder and victim.uid < preemptor.uid  # a lower uid means an older job

    def stays_within_nominal(self, queue: Queue, usage: GpuUsage, gpu_type: str, extra_gpus: int) -> bool:
        return usage.get((queue.name, gpu_type), 0) + extra_gpus <= queue.quota(gpu_type).nominal

    def _is_fairer(self, shares: FairShare, usage: GpuUsage, preemptor: Job, victim: Job, extra_gpus: int) -> bool:
        """Compare the share that the preemptor's queue would reach with the share of the victim's queue.

        Either of two conditions is enough. The preemptor's share is at most the victim's share after the eviction
        (LessThanOrEqualToFinalShare in Kueue). Or the preemptor's share is below the victim's share before the eviction
        (LessThanInitialShare).
        """
        gpu_type = preemptor.spec.gpu_type
        own_share = shares.share_of(preemptor.spec.queue, usage, {gpu_type: extra_gpus})
        final = shares.share_of(victim.spec.queue, usage, {gpu_type: -victim.spec.total_gpus})
        return own_share <= final or own_share < shares.share_of(victim.spec.queue, usage)
