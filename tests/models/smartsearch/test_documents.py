"""Documents under any order of requests: legal states, fences, one document per request, one budget."""

from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, invariant, rule

from models.smartsearch.invariants.documents import NEXT_STATES
from models.smartsearch.protocol.ingestion import messages as m
from models.smartsearch.protocol.ingestion.database import Intake, JobTransactions, TaskOutbox
from models.smartsearch.protocol.ingestion.sweeper import Sweeper
from models.smartsearch.protocol.ingestion.tables import Tables, TransactionBuilder
from models.smartsearch.settings import Settings
from sim import MS

TENANTS = st.sampled_from(["ann", "bob"])
TEXTS = st.sampled_from(["one text", "another text"])
REQUESTS = st.sampled_from(["r1", "r2", "r3"])
DOCS = st.integers(1, 6)
ATTEMPTS = st.integers(1, 12)
SETTINGS = Settings.model_validate({"attempts_max": 3, "backlog_max": 4, "lease": "900ms", "retry_first": "100ms"})


class Documents(RuleBasedStateMachine):
    """The database's rules without a database: requests in any order, late and twice, while time goes on."""

    def __init__(self) -> None:
        super().__init__()
        self.tables = Tables()
        self.tables.embedding_version = 1
        announcer = TaskOutbox(None)  # type: ignore[arg-type] # the outbox needs no database
        self.intake = Intake(self.tables, SETTINGS, announcer)
        self.claims = JobTransactions(self.tables, SETTINGS, announcer)
        self.sweeping = Sweeper(self.tables, SETTINGS, self.claims, announcer)
        self.now = 0
        self.accepted: dict[tuple[str, str], tuple[int, str]] = {}
        self.ready: dict[int, int] = {}
        self.claimed: dict[int, int] = {}

    def commit(self, txn: TransactionBuilder) -> None:
        before = dict(self.tables.jobs)
        transaction = txn.build(0)
        if transaction is None:
            return
        self.tables.apply(transaction)
        for job in transaction.jobs:
            was = before.get((job.doc, job.number))
            assert (
                was is None
                or job.state == was.state
                or job.state in NEXT_STATES[was.state]
                or job.state == m.PROCESSING
            )
            assert was is None or was.state != m.READY
            if job.state == m.PENDING and (was is None or was.state != m.PENDING):
                assert any(outbox_row.to == f"{m.TASK_TOPIC}/{job.doc}" for outbox_row in transaction.outbox_rows)

    @rule(ms=st.integers(1, 2000))
    def time_passes(self, ms: int) -> None:
        self.now += ms * MS

    @rule(tenant=TENANTS, request=REQUESTS, text=TEXTS)
    def submit(self, tenant: str, request: str, text: str) -> None:
        txn = TransactionBuilder(self.tables)
        said = self.intake.submit(txn, m.Submit(tenant, request, text), self.now)
        self.commit(txn)
        first = self.accepted.get((tenant, request))
        if first is None:
            full = len(self.tables.unfinished_job_keys) >= SETTINGS.backlog_max
            assert isinstance(said, int) or (full and said.startswith(m.BACKLOG))
            if isinstance(said, int):
                self.accepted[tenant, request] = said, text
        elif first[1] == text:
            assert said == first[0]
        else:
            assert isinstance(said, str)
            assert said.startswith(m.CONFLICT)

    @rule(doc=DOCS, worker=st.sampled_from(["w1", "w2"]))
    def claim(self, doc: int, worker: str) -> None:
        txn = TransactionBuilder(self.tables)
        said = self.claims.claim(txn, m.Claim(doc, 0, worker, 0, 0, doc), self.now)
        self.commit(txn)
        if not said.outcome:
            assert said.attempt == self.claimed.get(doc, 0) + 1
            self.claimed[doc] = said.attempt

    @rule(doc=DOCS, attempt=ATTEMPTS)
    def stage(self, doc: int, attempt: int) -> None:
        if attempt <= self.claimed.get(doc, 0):
            txn = TransactionBuilder(self.tables)
            self.claims.stage(txn, m.Stage(doc, 0, attempt, 1, m.ChunkRow(0, b"", b"")))
            self.commit(txn)

    @rule(doc=DOCS, attempt=ATTEMPTS)
    def publish(self, doc: int, attempt: int) -> None:
        txn = TransactionBuilder(self.tables)
        published = self.claims.publish(txn, m.Publish(doc, 0, attempt, 1), self.now)
        self.commit(txn)
        if published:
            assert attempt == self.claimed[doc]
            assert self.ready.setdefault(doc, attempt) == attempt

    @rule(doc=DOCS, attempt=ATTEMPTS, retryable=st.booleans())
    def fail(self, doc: int, attempt: int, retryable: bool) -> None:
        txn = TransactionBuilder(self.tables)
        held = self.claims.fail(txn, m.Fail(doc, 0, attempt, retryable, 0), self.now)
        self.commit(txn)
        assert not held or attempt == self.claimed[doc]

    @rule()
    def sweep(self) -> None:
        txn = TransactionBuilder(self.tables)
        self.sweeping.requeue_stalled_jobs(txn, self.now)
        self.commit(txn)
        for job in self.tables.unfinished_jobs():
            assert job.state != m.PROCESSING or job.lease_until > self.now
            assert job.state != m.RETRY_WAIT or job.retry_at > self.now

    @rule()
    def collect(self) -> None:
        txn = TransactionBuilder(self.tables)
        self.sweeping.collect_garbage(txn)
        self.commit(txn)
        for doc, attempt in self.tables.chunks:
            job, live = self.tables.jobs[doc, 0], self.tables.published.get(doc)
            held = job.state == m.PROCESSING and job.attempt == attempt
            assert held or (live is not None and live.attempt == attempt)

    @rule(doc=DOCS)
    def revive(self, doc: int) -> None:
        txn = TransactionBuilder(self.tables)
        self.claims.revive(txn, doc, self.now)
        self.commit(txn)

    @rule()
    def relay(self) -> None:
        txn = TransactionBuilder(self.tables)
        for row in list(self.tables.outbox):
            txn.mark_sent(row)
        self.commit(txn)

    @invariant()
    def budgets_hold(self) -> None:
        assert all(job.tries <= SETTINGS.attempts_max for job in self.tables.jobs.values())

    @invariant()
    def what_is_ready_is_live_with_all_its_chunks(self) -> None:
        for (doc, _), job in self.tables.jobs.items():
            assert (job.state == m.READY) == (doc in self.tables.published)
        for live in self.tables.published.values():
            assert (live.doc, live.attempt) in self.tables.chunks


Documents.TestCase.settings = settings(max_examples=40, stateful_step_count=40, deadline=None, database=None)
test_documents_under_any_order_of_requests = Documents.TestCase


def test_a_request_without_a_tenant_and_a_text_too_long_are_refused_in_words() -> None:
    tables = Tables()
    intake = Intake(tables, SETTINGS, TaskOutbox(None))  # type: ignore[arg-type] # nothing is announced
    assert (
        intake.submit(TransactionBuilder(tables), m.Submit("", "r", "text"), 0)
        == "400: expected a tenant and a request id"
    )
    said = intake.submit(TransactionBuilder(tables), m.Submit("ann", "r", "x" * 100_001), 0)
    assert said == "413: a text of 100001 characters, more than 100,000"


def test_a_reindex_that_waited_for_an_older_job_starts_when_that_job_dies() -> None:
    machine = Documents()
    machine.submit("ann", "r1", "one text")
    machine.claim(1, "w1")
    machine.stage(1, 1)
    machine.publish(1, 1)
    for version in (2, 3):
        txn = TransactionBuilder(machine.tables)
        machine.sweeping.reindex(txn, version, 0)
        machine.commit(txn)
    for expired_leases in range(SETTINGS.attempts_max + 1):
        txn = TransactionBuilder(machine.tables)
        machine.claims.claim(txn, m.Claim(1, 2, "w1", 0, 0, 0), expired_leases * SETTINGS.lease)
        machine.commit(txn)
    assert {job.number: job.state for job in machine.tables.jobs.values()} == {0: m.READY, 2: m.DEAD, 3: m.PENDING}
