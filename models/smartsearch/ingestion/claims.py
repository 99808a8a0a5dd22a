"""The database transactions with which a worker claims a document, stages its embedded chunks and publishes them.

A lease only decides when another worker is allowed to claim the document. Safety comes from the attempt number, which
is a fencing token. Each claim raises that number, and older attempts cannot publish (Kleppmann, "How to do distributed
locking", 2016).

A document can have several jobs. Job 0 is its first ingestion; job N re-embeds it with embedding model version N.
"""

from typing import TYPE_CHECKING

import msgspec
from msgspec.structs import replace

from models.patterns import RetryPolicy
from models.smartsearch.ingestion import events as e
from models.smartsearch.ingestion import messages as m
from models.smartsearch.ingestion.tables import Job, PublishedAttempt, StoredChunk, Tables, TransactionBuilder, new_job
from models.smartsearch.settings import Settings

if TYPE_CHECKING:
    from models.smartsearch.ingestion.outbox import TaskOutbox

MILLION = 1_000_000
encode = msgspec.msgpack.Encoder().encode


class JobTransactions:
    """`now` is always the database's clock, in ns. Each rule is a small method that mutation tests can override."""

    def __init__(self, tables: Tables, settings: Settings, outbox: "TaskOutbox") -> None:
        self._tables = tables
        self._settings = settings
        self._outbox = outbox
        self._policy = RetryPolicy(settings.retry_first, settings.retry_cap, settings.attempts_max)

    def is_done(self, job: Job, log_position: tuple[int, int]) -> bool:  # noqa: ARG002 - for mutation tests
        return job.state == m.READY

    def why_not_claimable(self, job: Job, now: int, log_position: tuple[int, int]) -> str:
        """Return why the job cannot be claimed now, or "" if it can.

        A refusal does not lose the job, because the sweeper requeues unfinished jobs later.
        """
        if self.is_done(job, log_position):
            return "done"
        if job.state == m.DEAD:  # failed permanently
            return "dead"
        if job.state == m.PROCESSING and job.lease_until > now:
            return "held"
        if job.state == m.RETRY_WAIT and job.retry_at > now:
            return "waiting"
        return ""

    def lease_clock(self, now: int, worker_now: int) -> int:  # noqa: ARG002 - for mutation tests
        """Measure leases on the database's clock, never on a worker's."""
        return now

    def claim(self, txn: TransactionBuilder, request: m.Claim, now: int) -> m.Claimed:
        now = self.lease_clock(now, request.at)  # `at` is the worker's clock
        job = self._tables.jobs.get((request.doc, request.job))
        if job is None:
            return _no_work("unknown")
        reason = self.why_not_claimable(job, now, (request.partition, request.offset))
        if reason:
            return _no_work(reason)
        if self.retries_exhausted(job):
            self.give_up(txn, job, now)
            return _no_work("dead")
        attempt = self._tables.newest_attempt(job.doc) + 1
        lease = now + self._settings.lease
        txn.set_job_state(
            replace(job, state=m.PROCESSING, attempt=attempt, tries=job.tries + 1, lease_until=lease, updated_at=now)
        )
        txn.emit(lambda serial: e.Claimed(serial, job.doc, job.number, attempt, request.worker))
        document = self._tables.documents[job.doc]
        version = job.number or self._tables.embedding_version  # job 0 uses the embedding model's current version
        return m.Claimed(outcome="", attempt=attempt, version=version, tenant=document.tenant, text=document.text)

    def retries_exhausted(self, job: Job) -> bool:
        return job.tries >= self._settings.attempts_max

    def give_up(self, txn: TransactionBuilder, job: Job, now: int) -> None:
        """Mark the job DEAD and write a dead letter.

        While a re-embedding job ran, an operator might have requested a newer version. If so, start a job for that
        version.
        """
        txn.mark_dead(replace(job, state=m.DEAD), encode(m.Task(job.doc, job.number)))
        if job.number:
            self.reindex_if_outdated(txn, job.doc, job.number, now)

    def owns_job(self, job: Job | None, attempt: int) -> bool:
        return job is not None and job.state == m.PROCESSING and job.attempt == attempt

    def renew(self, txn: TransactionBuilder, request: m.Renew, now: int) -> bool:
        """Extend the lease. Return False if the attempt is fenced."""
        job = self._tables.jobs.get((request.doc, request.job))
        if job is None or not self.owns_job(job, request.attempt):
            return self._reject_fenced(txn, request.doc, request.attempt)
        txn.update_job(replace(job, lease_until=self.lease_clock(now, request.at) + self._settings.lease))
        return True

    def stage(self, txn: TransactionBuilder, request: m.Stage) -> None:
        """Store a chunk under its attempt. Searches ignore it until the attempt is published."""
        chunk = request.chunk  # `n` is its position in the document, and `row` is its packed vector
        txn.stage(StoredChunk(request.doc, request.attempt, chunk.n, request.version, chunk.digest, chunk.row))

    def may_publish(self, job: Job, attempt: int) -> bool:
        return self.owns_job(job, attempt)

    def publish(self, txn: TransactionBuilder, request: m.Publish, now: int) -> bool:
        """Make all chunks of the attempt searchable atomically. Return False if the attempt is fenced or incomplete."""
        job = self._tables.jobs.get((request.doc, request.job))
        published = self._tables.published.get(request.doc)
        if published is not None and published.attempt == request.attempt:
            return True  # a retry after a lost reply
        if job is None or not self.may_publish(job, request.attempt):
            return self._reject_fenced(txn, request.doc, request.attempt)
        staged = self._tables.chunks.get((request.doc, request.attempt), {})
        if sorted(staged) != list(range(request.count)):
            return self._reject_fenced(txn, request.doc, request.attempt)
        version = staged[0].version
        txn.set_job_state(replace(job, state=m.READY, updated_at=now))
        if published is not None and published.attempt > request.attempt:
            return True  # another job has published a newer attempt, so these chunks are garbage
        txn.publish(PublishedAttempt(job.doc, request.attempt, version))
        txn.emit(lambda serial: e.Ready(serial, job.doc, job.number, request.attempt, version, request.count))
        # The outbox carries the update to the replicas of the search index.
        txn.add_outbox_row(m.INDEX_TOPIC, job.doc, encode(self._tables.index_update(job.doc, request.attempt)))
        self.reindex_if_outdated(txn, job.doc, version, now)
        return True

    def reindex_if_outdated(self, txn: TransactionBuilder, doc: int, version: int, now: int) -> None:
        """Start another job if an operator has requested an embedding version newer than `version`."""
        newest = self._tables.embedding_version
        if version < newest and (doc, newest) not in self._tables.jobs:
            txn.set_job_state(new_job(doc, newest, now))
            self._outbox.queue_task(txn, doc, newest)

    def _reject_fenced(self, txn: TransactionBuilder, doc: int, attempt: int) -> bool:
        newest = self._tables.newest_attempt(doc)
        txn.emit(lambda serial: e.FencedWrite(serial, doc, attempt, newest))
        self.on_fenced(txn, doc, attempt)
        return False

    def on_fenced(self, txn: TransactionBuilder, doc: int, attempt: int) -> None:
        """Do nothing: garbage collection removes a fenced attempt's chunks. Mutation tests override this."""

    def may_fail(self, job: Job, attempt: int) -> bool:
        """Accept a failure report only from the attempt that is still processing the job.

        If the reply to `Publish` is lost, the worker reports a failure although the job is already READY.
        """
        return self.owns_job(job, attempt)

    def fail(self, txn: TransactionBuilder, request: m.Fail, now: int) -> bool:
        """Schedule a retry with backoff, or give up after the last attempt. Return False if the attempt is fenced."""
        job = self._tables.jobs.get((request.doc, request.job))
        if job is None or not self.may_fail(job, request.attempt):
            return self._reject_fenced(txn, request.doc, request.attempt)
        if self.retries_exhausted(job) or not request.retryable:
            self.give_up(txn, job, now)
            return True
        backoff = self._policy.delay(job.tries)
        retry_at = now + backoff - backoff * request.jitter_ppm // MILLION
        waiting = replace(
            job, state=m.RETRY_WAIT, attempt=self.attempt_after_failure(job), retry_at=retry_at, updated_at=now
        )
        txn.set_job_state(waiting)
        self.on_retry(txn, waiting)
        return True

    def attempt_after_failure(self, job: Job) -> int:
        return job.attempt

    def on_retry(self, txn: TransactionBuilder, job: Job) -> None:
        """Do nothing. Mutation tests override this."""

    def revive(self, txn: TransactionBuilder, doc: int, now: int) -> bool:
        """Retry a DEAD document with a fresh retry budget. Attempt numbers keep increasing."""
        job = self._tables.jobs.get((doc, 0))
        if job is None or job.state != m.DEAD:
            return False
        txn.set_job_state(replace(job, state=m.PENDING, tries=0, updated_at=now))
        txn.emit(lambda serial: e.Revived(serial, doc))
        self._outbox.queue_task(txn, doc, job=0)
        return True


def _no_work(reason: str) -> m.Claimed:
    return m.Claimed(outcome=reason, attempt=0, version=0, tenant="", text="")
