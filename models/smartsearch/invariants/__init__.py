"""The checks of SmartSearch, by name. Each factory creates the check for one run.

`system.shared(X)` returns the run's single instance of X, so that several checks can use the same data.
"""

from collections.abc import Callable, Mapping
from typing import Any

from models.smartsearch.invariants.controller import ControllerRemembers, IsrJustified
from models.smartsearch.invariants.database_history import DatabaseHistory
from models.smartsearch.invariants.documents import (
    AttemptsBound,
    DeterministicChunks,
    EffectOnce,
    FenceHolds,
    LegalState,
    OneDocument,
    ReadyOrDead,
)
from models.smartsearch.invariants.expected_results import ExpectedResults
from models.smartsearch.invariants.groups import AtLeastOnce, CommitStored, OneOwner, ResumesAtCommit
from models.smartsearch.invariants.jobs import BacklogBound, LeaseKept, RetriesKept
from models.smartsearch.invariants.lag import LagBound
from models.smartsearch.invariants.liveness import Liveness
from models.smartsearch.invariants.log import AckedKept, HighWatermarkMonotonic, NoDuplicate, OneLeader, OneOrder
from models.smartsearch.invariants.log_liveness import LogLiveness
from models.smartsearch.invariants.outbox import OutboxDelivers, TransactionsComplete
from models.smartsearch.invariants.replica_logs import ReplicaLogs
from models.smartsearch.invariants.replication import EpochFences, IsrComplete, SequenceOnce
from models.smartsearch.invariants.retention import RetentionKept
from models.smartsearch.invariants.searches import ReadyIffFound, TenantIsolation
from models.smartsearch.protocol.ingestion.embedding import Embedding
from models.smartsearch.protocol.ingestion.word_vectors import embedding_named
from models.smartsearch.protocol.layout import Layout, lay_out
from models.smartsearch.settings import Settings
from sim import Check, System


def _layout(system: System[Settings]) -> Layout:
    return lay_out(system.servers, system.parameters)


def _log_liveness(system: System[Settings]) -> Check:
    return LogLiveness(system.parameters, _layout(system))


def _liveness(system: System[Settings]) -> Check:
    return Liveness(system.shared(DatabaseHistory), system.parameters, _layout(system), system.scripts)


def _expected(system: System[Settings]) -> ExpectedResults:
    expected = system.shared(ExpectedResults)
    expected.embedding = embedding_named(system.parameters.embedding, Embedding())
    return expected


def _ready_iff_found(system: System[Settings]) -> Check:
    """Create the check of search results. An index replica may lag behind the database by `staleness` ns."""
    settings = system.parameters
    staleness = settings.staleness if settings.index == "replica" else 0
    return ReadyIffFound(system.shared(DatabaseHistory), _expected(system), staleness)


CHECKS: Mapping[str, Callable[[System[Any]], Check]] = {
    "acked-kept": lambda system: AckedKept(system.shared(ReplicaLogs)),
    "one-order": lambda system: OneOrder(system.shared(ReplicaLogs)),
    "high-watermark-monotonic": lambda _: HighWatermarkMonotonic(),
    "one-leader": lambda _: OneLeader(),
    "no-duplicate": lambda system: NoDuplicate(system.shared(ReplicaLogs)),
    "isr-complete": lambda system: IsrComplete(system.shared(ReplicaLogs)),
    "sequence-once": lambda _: SequenceOnce(),
    "isr-justified": lambda system: IsrJustified(system.shared(ReplicaLogs)),
    "epoch-fences": lambda _: EpochFences(),
    "lag-bound": lambda system: LagBound(system.parameters.replica_lag),
    "controller-remembers": lambda _: ControllerRemembers(),
    "retention-kept": lambda system: RetentionKept(
        system.shared(ReplicaLogs), system.parameters, _layout(system).offsets_partition
    ),
    "one-owner": lambda _: OneOwner(),
    "at-least-once": lambda system: AtLeastOnce(system.shared(ReplicaLogs)),
    "commit-stored": lambda _: CommitStored(),
    "resumes-at-commit": lambda system: ResumesAtCommit(_layout(system).offsets_partition),
    "legal-state": lambda system: LegalState(system.shared(DatabaseHistory)),
    "fence-holds": lambda system: FenceHolds(system.shared(DatabaseHistory)),
    "ready-iff-found": _ready_iff_found,
    "one-document": lambda _: OneDocument(),
    "ready-or-dead": lambda system: ReadyOrDead(system.shared(DatabaseHistory)),
    "effect-once": lambda system: EffectOnce(system.shared(DatabaseHistory)),
    "deterministic-chunks": lambda system: DeterministicChunks(system.shared(DatabaseHistory), _expected(system)),
    "attempts-bound": lambda system: AttemptsBound(system.shared(DatabaseHistory), system.parameters.attempts_max),
    "lease-kept": lambda system: LeaseKept(system.shared(DatabaseHistory), system.parameters.lease),
    "retries-kept": lambda system: RetriesKept(system.shared(DatabaseHistory), system.parameters),
    "backlog-bound": lambda system: BacklogBound(system.shared(DatabaseHistory), system.parameters.backlog_max),
    "transactions-complete": lambda system: TransactionsComplete(system.shared(DatabaseHistory)),
    "outbox-delivers": lambda system: OutboxDelivers(system.shared(DatabaseHistory), _layout(system)),
    "tenant-isolation": lambda _: TenantIsolation(),
    "log-liveness": _log_liveness,
    "liveness": _liveness,
}
