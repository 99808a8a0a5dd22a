"""The database of the document pipeline. Each request is one transaction, which is durable before the reply leaves.

The database stores documents, their embedding jobs, embedded chunks and a transactional outbox. A worker starts a new
attempt whenever it claims a job. Transactions emit consecutively numbered events for the simulator's checks.
"""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager

from models.patterns import Journal, Lease, Leases
from models.smartsearch.ingestion import events as e
from models.smartsearch.ingestion import messages as m
from models.smartsearch.ingestion.tables import Tables, Transaction, TransactionBuilder
from models.smartsearch.server import Server
from sim import Caller, on

RELAY_LEASE = "relay"  # only the relay that holds this lease copies the outbox to the Kafka-style log


class DatabaseVectors:
    """Gives the search code access to the chunks, each as (version of the embedding model, packed vector)."""

    def __init__(self, tables: Tables) -> None:
        self._tables = tables

    def published_documents(self) -> Iterable[int]:
        return self._tables.published

    def staged_documents(self) -> Iterable[int]:
        return dict.fromkeys(doc for doc, _ in self._tables.chunks)

    def tenant(self, doc: int) -> str:
        return self._tables.documents[doc].tenant

    def published_vectors(self, doc: int) -> Iterable[tuple[int, bytes]]:
        chunks = self._tables.chunks.get((doc, self._tables.published[doc].attempt), {})
        return [(chunk.version, chunk.row) for chunk in chunks.values()]

    def all_vectors(self, doc: int) -> Iterable[tuple[int, bytes]]:
        return [
            (chunk.version, chunk.row)
            for (chunk_doc, _), chunks in self._tables.chunks.items()
            if chunk_doc == doc
            for chunk in chunks.values()
        ]


INDEX_PAGE = 32
"""The number of documents per page when an index replica resynchronises."""


class Database(Server):
    """Keeps the tables in memory and rebuilds them from a journal at each start."""

    def on_start(self) -> None:
        parts, settings = self.parts, self.settings  # `parts` holds the class of each component
        self.tables = Tables()
        self.tables.embedding_version = settings.version
        self._journal: Journal[Transaction | Lease] = Journal(self.disk, "database", Transaction | Lease)
        self._relay_leases = Leases(self._journal.append)
        self._last_emitted_serial = 0  # all events up to this serial number have reached the checks
        self._recover()
        self.outbox = parts.outbox(self)
        self.intake = parts.intake(self.tables, settings, self.outbox)  # accepts documents
        self.claims = parts.claims(self.tables, settings, self.outbox)  # the workers' transactions
        # The sweeper retries stalled jobs, deletes obsolete chunks and starts re-embedding.
        self.sweeper = parts.sweeper(self.tables, settings, self.claims, self.outbox)
        self.retrieval = parts.retrieval(DatabaseVectors(self.tables), parts.embedding())

    def _recover(self) -> None:
        """Replay the journal. Repeat the events that might not have reached the checks before the crash."""
        records = self._journal.read()
        transactions = [record for record in records if isinstance(record, Transaction)]
        for record in records:
            if isinstance(record, Lease):
                self._relay_leases.restore(record)
            else:
                self.tables.apply(record)
        last_emitted_serial = transactions[-1].last_emitted_serial if transactions else 0
        for transaction in transactions:
            for event in transaction.events:
                if event.n > last_emitted_serial:
                    self.emit(event)
        self._last_emitted_serial = self.tables.event_count

    @contextmanager
    def _transaction(self) -> Iterator[TransactionBuilder]:
        txn = TransactionBuilder(self.tables)
        yield txn
        self.commit(txn)

    def commit(self, txn: TransactionBuilder) -> None:
        """Journal and apply a transaction, and emit its events."""
        transaction = txn.build(self._last_emitted_serial)
        if transaction is None:  # nothing changed
            return
        self._journal.append(transaction)
        self.tables.apply(transaction)
        if transaction.jobs:
            self.emit(e.JobsChanged(self.tables.event_count, self.monotonic()))
        for event in transaction.events:
            self.emit(event)
        last_emitted_serial = self.tables.event_count
        # The events reach the checks only after the transaction is durable.
        self.when_durable(lambda: self._mark_emitted(last_emitted_serial))

    def _mark_emitted(self, last_emitted_serial: int) -> None:
        self._last_emitted_serial = max(self._last_emitted_serial, last_emitted_serial)

    # Clients

    @on(m.Submit)
    def submit(self, caller: Caller, request: m.Submit) -> m.Submitted | None:
        txn = TransactionBuilder(self.tables)
        doc_or_error = self.intake.submit(txn, request, self.monotonic())
        if isinstance(doc_or_error, str):
            self.emit(e.Refusal(request.tenant, request.request, why=doc_or_error[:3]))  # the HTTP status code
            self.refuse(caller, doc_or_error)
            return None
        self.commit(txn)
        return m.Submitted(doc_or_error)

    @on(m.AskStatus)
    def status(self, caller: Caller, request: m.AskStatus) -> m.Status | None:
        # Job 0 is a document's first ingestion.
        document, job = self.tables.documents.get(request.doc), self.tables.jobs.get((request.doc, 0))
        if document is None or job is None or document.tenant != request.tenant:
            self.refuse(caller, f"404: tenant {request.tenant} has no document {request.doc}")
            return None
        self.emit(e.StatusSeen(request.tenant, request.doc, job.state))
        return m.Status(job.state, job.attempt)

    @on(m.Search)
    def search(self, caller: Caller, request: m.Search) -> m.Hits | None:
        try:
            documents, scores = self.retrieval.search(request.tenant, request.text, request.k)
        except ValueError as error:
            self.refuse(caller, f"400: {error}")
            return None
        # `number` is the client's id for the search, and `k` is the number of hits wanted.
        event = e.Found(request.number, caller.source, request.tenant, request.text, request.k, documents, scores)
        self.emit(event)
        return m.Hits(documents, scores)

    # Workers

    @on(m.Claim)
    def claim(self, _: Caller, request: m.Claim) -> m.Claimed:
        with self._transaction() as txn:
            return self.claims.claim(txn, request, self.monotonic())

    @on(m.Renew)
    def renew(self, caller: Caller, request: m.Renew) -> m.Done | None:
        with self._transaction() as txn:
            owns_job = self.claims.renew(txn, request, self.monotonic())
        if owns_job:
            self.emit(e.LeaseRenewed(request.doc, request.job, request.attempt, self.monotonic()))
            return m.Done()
        self.refuse(caller, m.FENCED)
        return None

    @on(m.Stage)
    def stage(self, _: Caller, request: m.Stage) -> m.Done:
        with self._transaction() as txn:
            self.claims.stage(txn, request)
        return m.Done()

    @on(m.Publish)
    def publish(self, caller: Caller, request: m.Publish) -> m.Status | None:
        with self._transaction() as txn:
            published = self.claims.publish(txn, request, self.monotonic())
        return self._status_or_fenced(caller, request.doc, request.job, published)

    @on(m.Fail)
    def fail(self, caller: Caller, request: m.Fail) -> m.Status | None:
        with self._transaction() as txn:
            owns_job = self.claims.fail(txn, request, self.monotonic())
            if owns_job:
                self.emit(e.FailureAccepted(request.doc, request.job, request.attempt, request.retryable))
        return self._status_or_fenced(caller, request.doc, request.job, owns_job)

    @on(m.BadRecord)
    def bad_record(self, _: Caller, request: m.BadRecord) -> m.Done:
        """Write a dead letter for a log record that a worker cannot decode."""
        with self._transaction() as txn:
            txn.add_outbox_row(m.DEAD_LETTER_TOPIC, doc=0, body=request.value)
            txn.emit(lambda serial: e.BadRecordKept(serial, request.partition, request.offset))
        return m.Done()

    def _status_or_fenced(self, caller: Caller, doc: int, job_number: int, owns_job: bool) -> m.Status | None:
        if not owns_job:
            self.refuse(caller, m.FENCED)
            return None
        job = self.tables.jobs[doc, job_number]
        return m.Status(job.state, job.attempt)

    # Relays, periodic maintenance, replicas of the index, operators

    @on(m.AskIndex)
    def ask_index(self, _: Caller, request: m.AskIndex) -> m.IndexPage:
        tables = self.tables
        page = [doc for doc in sorted(tables.published) if doc > request.after][:INDEX_PAGE]
        return m.IndexPage(tuple(tables.index_update(doc, tables.published[doc].attempt) for doc in page))

    @on(m.AcquireRelayLease)
    def acquire_relay_lease(self, _: Caller, request: m.AcquireRelayLease) -> m.RelayLease:
        """Grant or renew the lease of the active relay."""
        now, lease = self.monotonic(), self.settings.relay_lease
        current = self._relay_leases.current(RELAY_LEASE)
        if (
            current is not None
            and current.holder == request.relay
            and self._relay_leases.renew(RELAY_LEASE, current.token, now, lease)
        ):
            return m.RelayLease(active=True)
        return m.RelayLease(active=self._relay_leases.grant(RELAY_LEASE, request.relay, now, lease) is not None)

    @on(m.ReadOutbox)
    def read_outbox(self, _: Caller, request: m.ReadOutbox) -> m.OutboxRows:
        rows = self.tables.outbox
        return m.OutboxRows(tuple(rows[row] for row in sorted(rows)[: request.limit]))

    @on(m.MarkSent)
    def mark_sent(self, _: Caller, request: m.MarkSent) -> m.Done:
        with self._transaction() as txn:
            for row in request.rows:
                txn.mark_sent(row)
        return m.Done()

    @on(m.RequeueStalledJobs)
    def requeue_stalled_jobs(self, _: Caller, __: m.RequeueStalledJobs) -> m.MaintenanceResult:
        with self._transaction() as txn:
            return m.MaintenanceResult(self.sweeper.requeue_stalled_jobs(txn, self.monotonic()))

    @on(m.CollectGarbage)
    def collect_garbage(self, _: Caller, __: m.CollectGarbage) -> m.MaintenanceResult:
        with self._transaction() as txn:
            return m.MaintenanceResult(self.sweeper.collect_garbage(txn))

    @on(m.Revive)
    def revive(self, caller: Caller, request: m.Revive) -> m.Status | None:
        """Retry one DEAD (permanently failed) document, or all of them if `doc` is 0."""
        with self._transaction() as txn:
            dead = [doc for doc, job in self.tables.jobs if job == 0 and self.tables.jobs[doc, job].state == m.DEAD]
            selected = [doc for doc in dead if request.doc in (0, doc)]
            for doc in selected:
                self.claims.revive(txn, doc, self.monotonic())
        if not selected:
            self.refuse(caller, f"document {request.doc} is not dead")
            return None
        return m.Status(m.PENDING, attempt=0)

    @on(m.Reindex)
    def reindex(self, caller: Caller, request: m.Reindex) -> m.Status | None:
        if request.version <= self.tables.embedding_version:
            self.refuse(caller, f"version: expected more than {self.tables.embedding_version}, found {request.version}")
            return None
        with self._transaction() as txn:
            self.sweeper.reindex(txn, request.version, self.monotonic())
        self.emit(e.ReindexAccepted(request.version))
        return m.Status(m.READY, attempt=0)
