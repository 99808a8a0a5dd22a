"""Planted bugs in the adapters between the layers of the AI stack.

Each layer still passes its own checks, but the end-to-end check in `breaks` fails in `scenario`. `source` says where
such a bug was seen. An `Attempt` is one execution of a workflow step.
"""

from functools import cached_property

from typing_extensions import override

from models import smartsearch, veriflow
from models.agentflow import Attempt, StepGiven
from models.stack.mutants.catalogue import LEDGER_MUTANTS, MUTANTS
from models.stack.protocol.gpus.checkpoints import ObjectCheckpoints
from models.stack.protocol.gpus.engine import GpuEngine, reservation_owner
from models.stack.protocol.organisations.anchor import Anchor
from models.stack.protocol.organisations.ledger import AnchorLedger
from models.stack.protocol.organisations.messages import Offer
from models.stack.protocol.organisations.reader import LedgerReader
from models.stack.protocol.ports.backpressure import CallerRetryBudget, ConcurrencyLimit
from models.stack.protocol.ports.interfaces import CallScope, Generated
from models.stack.protocol.store.group_replica import GroupReplica
from models.stack.protocol.store.whole_put import GroupMachine
from models.stack.protocol.workflows.api import StackApi
from models.stack.protocol.workflows.documents import DocumentWorkflow
from models.stack.protocol.workflows.leader_client import StackWorker
from models.stack.protocol.workflows.questions import (
    SEARCH_RESULTS,
    AnswerStepInput,
    QuestionInput,
    QuestionWorkflow,
    Sources,
)
from models.stack.protocol.workflows.rollouts import RolloutWorkflow
from sim import Caller, Refused, Timeout

CALLS_PER_STEP = 3
VECTORS_PREFIX = "vectors/"
INITIAL_VERSION = 1
"""The initial model version. Requesting it changes nothing and returns the current version."""


@MUTANTS.add(
    "key-per-attempt",
    replaces="worker",
    breaks="exactly-once-end-to-end",
    scenario="lost-reply",
    source="clients of payment services that generate a new key for each retry",
)
class KeyPerAttempt(StackWorker):
    """Uses a new idempotency key for each attempt, so the receiver cannot detect a retry."""

    @override
    def key(self, given: StepGiven) -> str:
        return f"{given.key}#{given.token.attempt}"


@MUTANTS.add(
    "accepts-first",
    replaces="api",
    breaks="accepted-is-kept",
    scenario="short-calm",
    source="a database row that points at an upload which never came",
)
class AcceptsFirst(StackApi):
    """Accepts a document before it stores the text."""

    @override
    async def ingest(self, caller: Caller, submission: smartsearch.Submit) -> None:
        await self.accept(caller, submission)
        await self.store_text(submission)


@MUTANTS.add(
    "retries-everywhere",
    replaces="questions",
    breaks="capped-amplification",
    scenario="engine-down",
    source="Site Reliability Engineering, chapter 22: retries at several layers multiply",
)
class RetriesEverywhere(QuestionWorkflow):
    """Retries the inference call inside a step that the workflow also retries."""

    @override
    async def ask_model(self, attempt: Attempt, step: AnswerStepInput) -> Generated:
        for _ in range(CALLS_PER_STEP - 1):
            try:
                return await super().ask_model(attempt, step)
            except (Refused, Timeout):
                continue
        return await super().ask_model(attempt, step)


@MUTANTS.add(
    "no-retry-budget",
    replaces="budget",
    breaks="capped-amplification",
    scenario="busy-engine",
    source="Metastable Failures in Distributed Systems, HotOS 2021: retry storms",
)
class NoRetryBudget(CallerRetryBudget):
    """Allows every retry."""

    @override
    def try_take_retry(self) -> bool:
        return True


@MUTANTS.add(
    "deadline-restarts",
    replaces="questions",
    breaks="deadline-kept",
    scenario="far-servers",
    source="timeouts set per hop and not per request",
)
class DeadlineRestarts(QuestionWorkflow):
    """Gives each step the full timeout of the operation."""

    @override
    def time_left(self, args: QuestionInput, spent: int) -> int:
        """Return the time that remained when the workflow began, without subtracting the time `spent` since."""
        return args.time_left


@MUTANTS.add(
    "hides-degraded",
    replaces="questions",
    breaks="degraded-tagged",
    scenario="search-down",
    source="fallbacks that look like answers",
)
class HidesDegraded(QuestionWorkflow):
    """Drops the reasons why an answer has reduced quality."""

    @override
    def degraded_reasons(self, sources: Sources, generated: Generated) -> tuple[str, ...]:
        return ()


@MUTANTS.add(
    "cache-over-tenants",
    replaces="questions",
    breaks="tenant-isolation-end-to-end answer-grounded",
    scenario="same-questions",
    source="shared caches keyed without the user",
)
class CacheOverTenants(QuestionWorkflow):
    """Omits the tenant from the key of the retrieval cache."""

    @override
    def cache_key(self, args: QuestionInput) -> tuple[str, str]:
        return "", args.question


@MUTANTS.add(
    "lease-apart",
    replaces="documents",
    breaks="exactly-once-end-to-end",
    scenario="paused-worker",
    source="Kleppmann, How to do distributed locking: the paused holder of a lease",
)
class LeaseApart(DocumentWorkflow):
    """Continues after it has lost its lease, so two workflow runs announce the same document."""

    @override
    def on_publish_refused(self, refusal: Refused) -> None:
        """Ignore the refusal."""


@MUTANTS.add(
    "cites-pending",
    replaces="questions",
    breaks="answer-grounded",
    scenario="questions-beside-documents",
    source="reads from a replica that skip the check which the primary makes",
)
class CitesPending(QuestionWorkflow):
    """Finds documents by listing stored vectors, and so also finds unpublished documents."""

    @override
    async def find(self, attempt: Attempt, args: QuestionInput, scope: CallScope) -> list[tuple[int, int]]:
        keys = await self._wiring.cached_object_client(attempt).list(
            scope.child_context("vectors"), args.tenant, VECTORS_PREFIX
        )
        versions = sorted(
            (int(doc), int(ingestion_attempt)) for doc, ingestion_attempt in (key.split("/")[1:] for key in keys)
        )
        return versions[-SEARCH_RESULTS:]


@MUTANTS.add(
    "queues-unbounded",
    replaces="concurrency_limit",
    breaks="goodput",
    scenario="paused-engine",
    source="Site Reliability Engineering, chapter 22: a queue in front of an overloaded server",
)
class QueuesUnbounded(ConcurrencyLimit):
    """Admits every request."""

    @override
    def try_acquire(self) -> bool:
        return True


@MUTANTS.add(
    "second-ledger",
    replaces="gpu_engine",
    breaks="one-gpu-ledger",
    scenario="jobs-beside-engine",
    source="daemons that use GPUs beside the scheduler's allocation",
)
class SecondLedger(GpuEngine):
    """Uses GPU memory without reserving it in the ledger of Veriflow, the GPU orchestrator."""

    @override
    async def reserve(self, epoch: int) -> veriflow.Row:
        gpu_node = self.wiring.veriflow_layout.agents[0]
        return veriflow.Row(  # a made-up reservation
            id="",
            node=gpu_node,
            epoch=1,
            device=0,
            owner=reservation_owner(self.name, epoch),
            attempt=0,
            size=self.wiring.settings.engine_memory,
        )


@MUTANTS.add(
    "ack-before-apply",
    replaces="checkpoints",
    breaks="checkpoint-readable",
    scenario="jobs-beside-engine",
    source="asynchronous uploads that count as done",
)
class AckBeforeApply(ObjectCheckpoints):
    """Acknowledges a checkpoint without waiting for the write."""

    @override
    async def write_object(self, request: veriflow.PutCheckpoint) -> None:
        self.spawn(super().write_object(request))


@MUTANTS.add(
    "compensates-late",
    replaces="rollouts",
    breaks="answer-released",
    scenario="late-swap",
    source="saga compensations that overtake the action which they undo",
)
class CompensatesLate(RolloutWorkflow):
    """Skips the rollback if the release is not serving yet, although a delayed request can still activate it."""

    @override
    async def needs_rollback(self, attempt: Attempt, release: int) -> bool:
        return await self.request_version(attempt, INITIAL_VERSION) == release


@MUTANTS.add(
    "cache-never-expires",
    replaces="questions",
    breaks="retrieval-fresh",
    scenario="stale-retrieval",
    source="a cache of search results that no write invalidates",
)
class CacheNeverExpires(QuestionWorkflow):
    """Reuses the documents that it once found for a question, however old the search is."""

    @override
    def has_expired(self, age: int) -> bool:
        return False


@LEDGER_MUTANTS.add(
    "any-epoch",
    replaces="ledger",
    breaks="ledgers-agree",
    scenario="replayed-entry",
    source="external validity that does not depend on the instance",
)
class AnyEpoch(AnchorLedger):
    """Validates an entry against the epoch that it names, so an old entry is accepted again."""

    @override
    def belongs_to(self, root: str, value: bytes) -> bool:
        return True


@LEDGER_MUTANTS.add(
    "trusts-root",
    replaces="ledger",
    breaks="ledgers-agree",
    scenario="lying-organisation",
    source="external validity that is not checked: Cachin and others, CRYPTO 2001, section 3",
)
class TrustsRoot(AnchorLedger):
    """Accepts the digest of a batch without verifying its signatures."""

    @override
    def is_certified(self, offer: Offer) -> bool:
        return True


@LEDGER_MUTANTS.add(
    "keeps-last-batch",
    replaces="anchor",
    breaks="ledger-progress",
    scenario="promised-batches",
    source="an off-by-one error in a queue, which shows only when no further item follows",
)
class KeepsLastBatch(Anchor):
    """Offers a batch only once the next one exists, so the last promised batch never enters the ledger."""

    @override
    def has_batch(self, batch_number: int) -> bool:
        return super().has_batch(batch_number + 1)


@LEDGER_MUTANTS.add(
    "trusts-one-anchor",
    replaces="ledger_reader",
    breaks="ledger-reads-final",
    scenario="lying-to-readers",
    source="Castro and Liskov, OSDI 1999, section 4.1: a client waits for f + 1 equal replies",
)
class TrustsOneAnchor(LedgerReader):
    """Accepts an entry that a single anchor reports."""

    @override
    def reports_needed(self) -> int:
        return 1


class _QueryCache(GroupMachine):
    """Answers a repeated query with its previous reply, and only then renews that reply."""

    @cached_property
    def _replies(self) -> dict[bytes, bytes]:
        return {}

    @override
    def query(self, query: bytes) -> bytes:
        fresh = super().query(query)
        reply, self._replies[query] = self._replies.get(query, fresh), fresh
        return reply


@MUTANTS.add(
    "stale-read",
    replaces="replica",
    breaks="linearizable",
    scenario="restarted-router",
    source="a read cache that no write invalidates (stale-while-revalidate, RFC 5861)",
)
class StaleRead(GroupReplica):
    """Serves reads from a cache behind Raft's read protocol, so Raft's own checks see nothing wrong."""

    machine_class = _QueryCache
