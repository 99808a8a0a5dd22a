"""The scheduler of a GPU job orchestrator. It decides from its cache, and the store (etcd) validates every write again.

Each round does the first possible step: continue a preemption, bind or requeue an admitted job, or admit the next job.
The scheduler keeps no durable state, so the next leader can continue after a crash between any two writes.

To admit a job is to give it quota, and to bind it is to allocate its GPUs for one attempt (one run of the job).
"""

import msgspec

from models.veriflow import messages as m
from models.veriflow.clientlib.control_loop import ControlLoop
from models.veriflow.clientlib.elector import Elector
from models.veriflow.clientlib.informer import Informer, Selector
from models.veriflow.clientlib.wakeup import Wakeup
from models.veriflow.commands import Admit, Bind, Command, Finish, Reply, Update, revision_to_await
from models.veriflow.events import BindRefused, JobAged
from models.veriflow.objects import ADMITTED, EVICTED, HOLDS_QUOTA, QUEUED, SUCCEEDED, Job, Member, Object
from models.veriflow.scheduling.picking import Pick
from models.veriflow.step_events import JobPicked
from models.veriflow.storage.admission import replace_state
from models.veriflow.storage.finishing import ILLEGAL_VICTIM
from sim import MS, Refused, Timeout

SELECTOR = Selector(("Job", "Attempt", "Node", "Queue", "Claim"))
POLL_INTERVAL = 20 * MS
REFUSED_PAUSE = 100 * MS
"""The pause after a refused write, which lets the cache or the store's clock catch up."""
GIVEN_UP = "not bound in time"


class Scheduler(ControlLoop):
    """A scheduler replica. It acts only while it is the leader."""

    def on_start(self) -> None:
        settings, parts, apis = self.settings, self._parts, self._layout.apis
        # `parts` supplies the class of each component, so that mutation tests can replace it.
        self.cache = parts.scheduler_cache(settings, parts)
        self.job_picker = parts.job_picker(self.cache, settings, parts)
        self._attempt_numbers = parts.attempt_numbers()
        self._policy = parts.scheduler_policy(self)
        self._wakeup = Wakeup(self)
        self._alarm = self.timer(self._wakeup.notify)
        self.jobs_begun: dict[str, None] = {}
        """The jobs whose admission or preemption this replica has begun since it started."""
        self._reported_aged: set[int] = set()
        self._bind_refused_at: dict[str, int] = {}  # job name -> revision of the cache
        self.informer = parts.informer(self, apis, SELECTOR, settings, self._on_change, self._on_list)
        self.elector = Elector(
            self,
            self.api_client,
            lease_name="scheduler",
            lease_ns=settings.leader,
            elect=settings.elect,
            on_elected=self._wakeup.notify,
        )
        self._informer_started = False
        self.spawn(self.elector.campaign())
        self.spawn(self._rounds())

    def _on_change(self, before: Object | None, after: Object | None) -> None:
        self.cache.change(before, after)
        self._wakeup.notify()

    def _on_list(self) -> None:
        self.cache.rebuild(obj for table in self.informer.objects.values() for obj in table.values())
        self._wakeup.notify()

    # Rounds

    async def _rounds(self) -> None:
        while True:
            await self._wakeup.wait()
            if self.elector.is_leader and not self._informer_started:
                self._informer_started = True
                self.spawn(self.informer.follow(self._first_server))
            while self.elector.is_leader and self.informer.synced and await self._round():
                pass
            self._alarm.reset(self._ns_until_next_round())

    def _ns_until_next_round(self) -> int:
        """Return how many ns the scheduler can sleep before a backoff or timeout might expire."""
        now = self.informer.store_now()
        due = self.cache.end_backoffs(now)  # when the next backoff ends
        wait = self.settings.leader if due is None else min(self.settings.leader, max(POLL_INTERVAL, due - now))
        if self.cache.preempting:
            return POLL_INTERVAL
        return min(wait, 10 * POLL_INTERVAL) if self.cache.admitted else wait

    async def _round(self) -> bool:
        """Do one step. Return False if there was nothing to do."""
        now = self.informer.store_now()
        self.cache.end_backoffs(now)
        job = self._next_half_scheduled(now)
        try:
            if job is not None:
                return await self._advance(job, now)
            pick = self.job_picker.next(now)
            self._report_aged_jobs(now)
            if pick is None:
                return False
            await self._begin(pick, now)
        except Refused:
            pass
        except Timeout:
            await self.sleep(POLL_INTERVAL)  # the cache will show whether the write took effect
        return True

    def _report_aged_jobs(self, now: int) -> None:
        """Emit an event when a job has waited so long that younger jobs may not overtake it."""
        for gpu_type in self.cache.capacity:
            job = self.job_picker.oldest_aged(gpu_type, now)
            if job is not None and job.uid not in self._reported_aged:
                self._reported_aged.add(job.uid)
                self.emit(JobAged(job.name), at_once=True)

    def _next_half_scheduled(self, now: int) -> Job | None:
        """Return a preempting or admitted job that can advance, preemptors first."""
        jobs = (self.cache.jobs[name] for name in self.cache.preempting | self.cache.admitted)
        return next((job for job in jobs if self._policy.should_resume(job) and self._can_advance(job, now)), None)

    def _can_advance(self, job: Job, now: int) -> bool:
        if job.cancel:
            return False
        if self._policy.has_timed_out(job, now):
            return True
        if job.state == QUEUED:
            return bool(job.victims)
        return any(self._holds_quota(name) for name in job.victims) or self._can_bind(job)

    def _can_bind(self, job: Job) -> bool:
        """Return whether the job fits. After a refused bind, return False until the cache's revision changes."""
        return self._bind_refused_at.get(job.name) != self.informer.revision and self.cache.inventory.can_place(job)

    def _holds_quota(self, name: str) -> bool:
        victim = self.cache.jobs.get(name)
        return victim is not None and victim.state in HOLDS_QUOTA

    # Steps

    async def _begin(self, pick: Pick, now: int) -> None:
        job = pick.job
        self.jobs_begun[job.name] = None
        self.emit(JobPicked(job.uid, self.informer.revision), at_once=True)
        if pick.plan is None:
            self._policy.before_admit(job)
            reply = await self.write(job.name, Admit(job.name, job.uid))
        else:
            plan, until = pick.plan, now + self.settings.preempt_wait
            changed = msgspec.structs.replace(job, victims=plan.victims, nominated=plan.devices, nominated_until=until)
            reply = await self.write(job.name, Update(changed))
        if not reply.ok:
            await self.sleep(REFUSED_PAUSE)

    async def _advance(self, job: Job, now: int) -> bool:
        victim = next((name for name in job.victims if self._holds_quota(name)), None)
        if self._policy.has_timed_out(job, now):
            await self._give_up(job)
        elif victim is not None:
            await self._evict(self.cache.jobs[victim], job)
        elif job.state == QUEUED:
            reply = await self.write(job.name, Admit(job.name, job.uid))
            if not reply.ok:
                await self._give_up(job)
        else:
            await self._bind(job)
        return True

    async def _evict(self, victim: Job, job: Job) -> None:
        command = Finish(
            victim.name, victim.uid, number=victim.attempt, outcome=EVICTED, to=QUEUED, by=job.name, reason="preempted"
        )
        reply = await self.write(victim.name, command)
        if reply.reason == ILLEGAL_VICTIM:  # other refusals mean that the victim has already left
            await self._give_up(job)

    async def _give_up(self, job: Job) -> None:
        """Requeue the job, which releases its quota and its nominated devices."""
        changed = replace_state(job, QUEUED, job.changed_at, victims=(), nominated=(), reason=GIVEN_UP)
        if job.state == ADMITTED:
            later = self.informer.store_now() + self.settings.backoff
            changed = msgspec.structs.replace(changed, not_before=later)
        await self.write(job.name, Update(changed))

    async def _bind(self, job: Job) -> None:
        """Fence the job's earlier attempts, read its newest checkpoint, then bind it."""
        number = self._attempt_numbers.next(job)
        fence = m.Fence(job=job.uid, attempt=number)
        newest = await self.call(self._layout.checkpoints, fence, timeout=self.settings.call_timeout)
        if newest.done:  # an earlier attempt has stored the result
            await self.write(job.name, Finish(job.name, job.uid, number=job.attempt, outcome=SUCCEEDED, to=SUCCEEDED))
            return
        current = self.cache.jobs.get(job.name)
        members = self.cache.inventory.place(job) if current == job else None
        if members is None:
            return
        cache_revision = self.informer.revision
        await self._write_bind(job, number, members, newest.step)
        if self.informer.revision == cache_revision:
            self._bind_refused_at[job.name] = cache_revision

    async def _write_bind(self, job: Job, number: int, members: tuple[Member, ...], step: int) -> None:
        reply = await self.write(job.name, Bind(job.name, job.uid, number, members, step))
        if reply.ok:
            self._bind_refused_at.pop(job.name, None)
        else:
            self.emit(BindRefused(job.name, reply.reason), at_once=True)

    async def write(self, name: str, command: Command) -> Reply:
        """Execute a command and wait until the cache reflects it, so that the next round does not repeat it."""
        reply = await self.execute(name, command)
        await self._policy.wait_for_cache(self.informer, reply)
        return reply


class SchedulerPolicy:
    """The scheduler's decisions that mutation tests override."""

    def __init__(self, scheduler: Scheduler) -> None:
        self._scheduler = scheduler

    def should_resume(self, job: Job) -> bool:  # noqa: ARG002
        """Return whether to continue a half-scheduled job. The leader that began it may have crashed."""
        return True

    def has_timed_out(self, job: Job, now: int) -> bool:
        settings = self._scheduler.settings
        if job.nominated or job.victims:
            return now > job.nominated_until
        return job.state == ADMITTED and now > job.changed_at + settings.pods_ready

    def before_admit(self, job: Job) -> None:
        """Do nothing: only the store charges quota."""

    async def wait_for_cache(self, informer: Informer, reply: Reply) -> None:
        await informer.wait_for_revision(revision_to_await(reply))
