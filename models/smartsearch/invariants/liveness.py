"""Checks that document ingestion recovers in the settle phase, the end of a run in which all faults are healed.

A job embeds one document and ends READY (searchable) or DEAD (failed permanently). Job 0 is the first ingestion; job N
re-embeds the document with version N of the embedding model. Each claim of a job by a worker starts a new attempt.
"""

from collections.abc import Sequence

from models.patterns import RetryPolicy
from models.smartsearch.events import ChunkDue, DbEvent, EmbedCalled, RenewalTimedOut, Staged
from models.smartsearch.invariants.attempts import AttemptHistory
from models.smartsearch.invariants.database_history import DB_EVENTS, DatabaseHistory
from models.smartsearch.invariants.log_liveness import ConsumerProgressCheck, log_recovery_ns
from models.smartsearch.protocol.ingestion.chunker import Chunker
from models.smartsearch.protocol.ingestion.embedder import POISONED
from models.smartsearch.protocol.ingestion.messages import DEAD, PROCESSING, READY
from models.smartsearch.protocol.layout import Layout
from models.smartsearch.settings import Settings
from sim import SECOND, Emitted, RunRecord, Script, format_ns
from sim.invariants import sees

GOODPUT_PERCENT = 90
GOODPUT_SAMPLE_MIN = 10
GOODPUT_WINDOW = 2 * SECOND


def pipeline_recovery_ns(settings: Settings) -> int:
    """Return how long documents are allowed to take after healing, in ns. The backlog's time is not included.

    In the worst case the log recovers first. Then a lease expires, the job is requeued, and the longest backoff passes.
    """
    policy = RetryPolicy(settings.retry_first, settings.retry_cap)
    backoff = policy.delay(max(1, settings.attempts_max - 1))
    return log_recovery_ns(settings) + settings.lease + settings.sweep + backoff + 2 * SECOND


def _expected_submissions(scripts: Sequence[Script]) -> int:
    """Estimate how many documents the clients submit before the faults heal."""
    count = 0
    for script in scripts:
        if script.literal is not None:
            count += len(script.literal)
        else:
            operations = script.rate_mhz * script.surge * script.surge_until_ns // (1000 * SECOND)
            weight = script.mix.get("submit", 0) + script.mix.get("passage", 0)
            count += 1 + operations * weight // max(1, sum(script.mix.values()))
    return count


class Liveness(ConsumerProgressCheck):
    """Requires the pipeline to catch up after healing.

    Documents accepted before healing must become READY or DEAD. The outbox must drain, and obsolete chunks must be
    deleted. Most new documents must finish. A valid document may become DEAD only if all its attempts really failed.
    """

    name = "liveness"

    def __init__(
        self, database: DatabaseHistory, settings: Settings, layout: Layout, scripts: Sequence[Script] = ()
    ) -> None:
        super().__init__(settings, layout)
        if not settings.only_log:  # in the worst case, the faults hold up every document
            chunks = min(settings.backlog_max, _expected_submissions(scripts)) * settings.paragraphs
            self.settle_wanted_ns = pipeline_recovery_ns(settings) + settings.relay_lease + self._embedding_ns(chunks)
        self._database = database
        self._chunker = Chunker()
        self._attempts = AttemptHistory(settings, layout, self.excused)

    @sees(ChunkDue, EmbedCalled, RenewalTimedOut)
    def _update_attempts(self, emitted: Emitted[ChunkDue | EmbedCalled | RenewalTimedOut]) -> None:
        self._attempts.apply(emitted)

    @sees(*DB_EVENTS)
    def _update_history(self, emitted: Emitted[DbEvent]) -> None:
        self._database.apply(emitted)

    def at_end(self, record: RunRecord) -> None:
        if self._settings.only_log:
            self.not_judged("there are no documents")
        elif self._irreplaceable(record.down):  # `down` holds the nodes that never restarted
            self.not_judged(f"{', '.join(record.down)} did not come back")
        else:
            self.settle_needed_ns = pipeline_recovery_ns(self._settings) + self._backlog_ns(record.settle_ns)
            if set(record.down).intersection(self._layout.relays):
                self.settle_needed_ns += self._settings.relay_lease
            super().at_end(record)

    def after_settle(self, record: RunRecord) -> None:
        # `settle_ns` is the time at which the settle phase starts.
        healed_at, deadline = record.settle_ns, record.settle_ns + self.settle_needed_ns
        self.claim = f"all documents were READY or DEAD within {format_ns(deadline - healed_at)} of healing"
        self._check_finished(healed_at, deadline)
        self._check_outbox(healed_at, deadline)
        self._check_consumed(healed_at, deadline, log_starts={})
        self._check_garbage(healed_at, deadline)
        self._check_versions(healed_at, deadline)
        self._check_dead_jobs(deadline, record)
        self._check_goodput(deadline, record)
        if not self._database.documents:
            self.not_judged("there are no documents")

    def _backlog_ns(self, healed_at: int) -> int:
        """Return twice the time needed to embed the documents that were unfinished at `healed_at`."""
        chunks = 0
        for document in self._database.documents.values():
            if document.accepted_ns <= healed_at and document.state_at(healed_at) not in (READY, DEAD):
                chunks += len(self._chunker.chunks(document.accepted.text))
        return self._embedding_ns(chunks)

    def _embedding_ns(self, chunks: int) -> int:
        return 2 * chunks * (self._settings.embed_mean + self._settings.embed_delay + self._settings.overhead)

    def _check_finished(self, healed_at: int, deadline: int) -> None:
        for doc, document in self._database.documents.items():
            state = document.state_at(deadline)
            if document.accepted_ns <= healed_at and state not in (READY, DEAD):
                accepted_at = format_ns(document.accepted_ns)
                detail = f"document {doc}, accepted at {accepted_at}, is {state} at {format_ns(deadline)}"
                self.report_violation(
                    deadline,
                    f"{detail}, though everything healed at {format_ns(healed_at)}",
                    document.acceptance,
                    variant="unfinished",
                )

    def _check_outbox(self, healed_at: int, deadline: int) -> None:
        for row, (queued, *sent) in self._database.outbox_events.items():
            if queued.t_ns <= healed_at and (not sent or sent[0].t_ns > deadline):
                detail = f"outbox row {row}, written at {format_ns(queued.t_ns)}, is not sent at {format_ns(deadline)}"
                self.report_violation(deadline, detail, queued, variant="unsent")

    def _check_garbage(self, healed_at: int, deadline: int) -> None:
        """Require that chunks stored before healing are deleted, except searchable chunks and those still in use."""
        for (doc, attempt), changes in self._database.chunk_events.items():
            past = [change for change in changes if change.t_ns <= deadline]
            document = self._database.documents[doc]
            published_attempts = [event.attempt for t_ns, event in document.publications if t_ns <= deadline]
            if (
                not past
                or not isinstance(past[-1].event, Staged)
                or past[-1].t_ns > healed_at
                or attempt in published_attempts[-1:]
            ):
                continue
            if document.state_at(deadline) != PROCESSING:
                detail = f"chunks of attempt {attempt} of document {doc}, staged at {format_ns(past[-1].t_ns)}"
                self.report_violation(
                    deadline, f"{detail}, still exist at {format_ns(deadline)}", past[-1], variant="garbage"
                )

    def _check_versions(self, healed_at: int, deadline: int) -> None:
        """Require every READY document to reach the newest embedding version."""
        job_numbers = [
            transition.job
            for document in self._database.documents.values()
            for t_ns, transition in document.transitions
            if t_ns <= healed_at
        ]
        newest = max(job_numbers, default=0)
        for doc, document in self._database.documents.items():
            ready = [event.version for t_ns, event in document.publications if t_ns <= deadline]
            last = document.transitions[-1][1] if document.transitions else None
            if last is not None and last.now == DEAD and last.job >= newest:
                continue  # `_check_dead_jobs` judges whether its reindex job had a reason to fail
            if document.accepted_ns <= healed_at and ready and ready[-1] < newest:
                detail = f"document {doc} has embedding version {ready[-1]} at {format_ns(deadline)}, not {newest}"
                self.report_violation(deadline, detail, document.acceptance, variant="old-version")

    def _check_dead_jobs(self, deadline: int, record: RunRecord) -> None:
        for document in self._database.documents.values():
            for detail in self._attempts.unjustified_failures(document, record):
                self.report_violation(deadline, detail, document.acceptance, variant="dead")

    def _check_goodput(self, deadline: int, record: RunRecord) -> None:
        """Require the pipeline to finish most of the valid documents that it accepts late in the run.

        Documents from the run's last `GOODPUT_WINDOW` are ignored. DEAD counts as finished, because lost messages can
        exhaust a small retry budget. At least one document must become READY, though.
        """
        accepted = ready_count = dead_count = 0
        for document in self._database.documents.values():
            if (
                deadline - GOODPUT_WINDOW <= document.accepted_ns <= record.end_ns - GOODPUT_WINDOW
                and POISONED not in document.accepted.text
            ):
                accepted += 1
                ready_count += any(t_ns <= record.end_ns for t_ns, _ in document.publications)
                dead_count += document.state_at(record.end_ns) == DEAD
        if accepted >= GOODPUT_SAMPLE_MIN and (
            not ready_count or (ready_count + dead_count) * 100 < GOODPUT_PERCENT * accepted
        ):
            detail = (
                f"{ready_count} of {accepted} documents accepted after {format_ns(deadline - GOODPUT_WINDOW)} are READY"
            )
            self.report_violation(deadline, detail, variant="goodput")
