"""The durable workflow that makes a document searchable: fetch, embed, store, publish, announce.

SmartSearch, the search service, gives each ingestion attempt a claim (a lease) on its document. One workflow run holds
and renews that claim. The workflow retries every step except `embed`. If `embed` fails, SmartSearch starts a new
ingestion attempt. Publishing is the saga's pivot: the run never rolls back after it. So each published document is
announced exactly once.

`args.attempt` numbers the ingestion attempt, while an `Attempt` is one execution of a workflow step.
`attempt.worker_cached` returns an object that the worker keeps between steps.
"""

from collections.abc import Sequence
from functools import partial
from typing import TypeVar

import msgspec

from models import agentflow, smartsearch
from models.agentflow import Attempt, Flow, Policy, Program, StepFailure
from models.patterns import RetryPolicy
from models.stack.events import DocumentAnchored, TextFetched
from models.stack.protocol.organisations.messages import AnchorDocument, Anchored
from models.stack.protocol.ports.fifo_cache import FifoCache
from models.stack.protocol.ports.interfaces import CallContext, CallScope
from models.stack.protocol.wiring import Wiring
from models.stack.protocol.workflows.embedding_jobs import EmbeddingJobs
from sim import MS, SECOND, Message, Refused, Request, Timeout

R = TypeVar("R", bound=Message)

WORKFLOW_NAME = "document"
TEXT_LOST = "the text is lost"
JITTER_PPM_MAX = 200_000
TEXT_CACHE_SIZE = 64
ANCHOR_TIMEOUT = 2 * SECOND
STEP_TIMEOUT = 20 * SECOND
"""The time budget for the calls of one step."""


class DocumentInput(Message, tag="DocumentOrder"):
    """The workflow's input: one ingestion attempt. `digest` identifies the document's text."""

    tenant: str
    doc: int
    job: int
    """0 for the first ingestion. Job N embeds the document again with version N of the embedding model."""
    attempt: int
    version: int
    """The embedding model's version."""
    digest: str


class StoreInput(Message, tag="StoreOrder"):
    """The input of the `store` step. `vectors` holds the encoded vectors of all chunks."""

    args: DocumentInput
    vectors: bytes


class VectorObject(Message):
    """The stored result of an attempt: the digest of the text, and one packed vector for each chunk."""

    digest: str
    vectors: tuple[bytes, ...]


encode = msgspec.msgpack.Encoder().encode
decode_input = msgspec.msgpack.Decoder(DocumentInput).decode
_decode_store = msgspec.msgpack.Decoder(StoreInput).decode
_decode_vector_list = msgspec.msgpack.Decoder(tuple[bytes, ...]).decode
decode_vectors = msgspec.msgpack.Decoder(VectorObject).decode


def text_key(digest: str) -> str:
    return f"texts/{digest}"


def vectors_key(doc: int, attempt: int) -> str:
    return f"vectors/{doc}/{attempt}"


def run_id(args: DocumentInput) -> str:
    """Return the run id. It is deterministic, so a repeated start finds the existing run."""
    return f"doc-{args.doc}.{args.job}.{args.attempt}"


NON_RETRYABLE = (smartsearch.FENCED, TEXT_LOST)  # FENCED: a newer ingestion attempt has taken the claim
LIMITED_RETRIES = Policy(
    RetryPolicy(initial=100 * MS, cap=2 * SECOND, attempts=6), start_to_close=3 * SECOND, final=NON_RETRYABLE
)
ONCE = Policy(
    RetryPolicy(initial=100 * MS, cap=2 * SECOND, attempts=1), start_to_close=10 * SECOND, final=NON_RETRYABLE
)
UNTIL_DONE = Policy(RetryPolicy(initial=100 * MS, cap=2 * SECOND), start_to_close=3 * SECOND, final=NON_RETRYABLE)


class DocumentWorkflow:
    """The workflow and its activities."""

    def __init__(self, wiring: Wiring) -> None:
        self._wiring = wiring
        self._search_servers = wiring.search_layout

    def program(self) -> Program:
        workflow = self.anchored if self._wiring.deployment.organisations else self.document
        activities = {
            "fetch": self.fetch,
            "embed": self.embed,
            "store": self.store,
            "publish": self.publish,
            "give back": self.report_failure,
            "announce": self.announce,
            "anchor": self.anchor,
        }
        return Program({WORKFLOW_NAME: workflow}, activities)

    async def document(self, flow: Flow, payload: bytes) -> bytes:
        args = decode_input(payload)
        try:
            await flow.step("fetch", payload, LIMITED_RETRIES)
            vectors = await flow.step("embed", payload, ONCE)
            await flow.step("store", encode(StoreInput(args, vectors)), LIMITED_RETRIES)
            await flow.step("publish", payload, UNTIL_DONE, pivot=True)
        except StepFailure as failure:
            if failure.kind != smartsearch.FENCED:
                await flow.step("give back", payload, LIMITED_RETRIES)
            raise
        return await flow.step("announce", payload, UNTIL_DONE, pivot=True)

    async def anchored(self, flow: Flow, payload: bytes) -> bytes:
        """Run the workflow, then try to add the document to the organisations' ledger. Ignore a failure to add it."""
        result = await self.document(flow, payload)
        try:
            return await flow.step("anchor", payload, LIMITED_RETRIES)
        except StepFailure:
            return result

    async def fetch(self, attempt: Attempt) -> bytes:
        """Verify that the text exists and matches its digest. Return the number of its chunks."""
        args = decode_input(attempt.input)
        text = await self.read_text(attempt, args)
        return str(len(smartsearch.Chunker().chunks(text))).encode()

    async def read_text(self, attempt: Attempt, args: DocumentInput) -> str:
        """Read a text through the worker's cache. Texts are content-addressed, so the cache cannot be stale."""
        texts = attempt.worker_cached("texts", lambda _: FifoCache[str](TEXT_CACHE_SIZE))
        cached = texts.get((args.tenant, args.digest))
        if cached is not None:
            return cached
        scope = call_scope(attempt, args)
        body = await self._wiring.cached_object_client(attempt).get(
            scope.child_context("text"), args.tenant, text_key(args.digest)
        )
        if body is None:
            raise agentflow.ActivityFailed(TEXT_LOST)
        text = body.decode()
        digest = smartsearch.digest_of(text).hex()
        attempt.worker.emit(TextFetched(attempt.run, args.doc, args.tenant, bucket=args.tenant, digest=digest))
        if digest != args.digest:
            raise agentflow.ActivityFailed(TEXT_LOST)
        texts.put((args.tenant, args.digest), text)
        return text

    async def embed(self, attempt: Attempt) -> bytes:
        """Compute the vectors of all chunks, with one embedder call per chunk or with one GPU job."""
        args = decode_input(attempt.input)
        chunks = smartsearch.Chunker().chunks(await self.read_text(attempt, args))
        if self._wiring.settings.embed == "jobs":
            return encode(await self._embed_by_job(attempt, args, chunks))
        vectors = []
        for n, chunk in enumerate(chunks):
            await self._renew_claim(attempt, args)
            attempt.worker.emit(smartsearch.EmbedCalled(args.doc, args.attempt, n))
            request = smartsearch.Embed(chunk, args.version)
            timeout = self._wiring.search_settings.embed_timeout
            vectors.append((await attempt.call_service(self._search_servers.embedder, request, timeout)).row)
        return encode(tuple(vectors))

    async def _embed_by_job(self, attempt: Attempt, args: DocumentInput, chunks: Sequence[str]) -> tuple[bytes, ...]:
        await self._renew_claim(attempt, args)
        for n in range(len(chunks)):
            attempt.worker.emit(smartsearch.EmbedCalled(args.doc, args.attempt, n))
        scope, renew = call_scope(attempt, args), partial(self._renew_claim, attempt, args)
        return await EmbeddingJobs(self._wiring).vectors(attempt, scope, chunks, args.version, renew)

    async def store(self, attempt: Attempt) -> bytes:
        payload = _decode_store(attempt.input)
        args = payload.args
        await self._renew_claim(attempt, args)
        body = encode(VectorObject(args.digest, _decode_vector_list(payload.vectors)))
        key = vectors_key(args.doc, args.attempt)
        await self._wiring.cached_object_client(attempt).put(
            call_scope(attempt, args).child_context("vectors"), args.tenant, key, body
        )
        return b"kept"

    async def publish(self, attempt: Attempt) -> bytes:
        """Stage the stored vectors and make them searchable. Raise Refused if a newer attempt has begun."""
        args = decode_input(attempt.input)
        scope = call_scope(attempt, args)
        key = vectors_key(args.doc, args.attempt)
        body = await self._wiring.cached_object_client(attempt).get(scope.child_context("vectors"), args.tenant, key)
        if body is None:
            raise agentflow.ActivityFailed("the vectors are lost")
        vectors = decode_vectors(body).vectors
        chunks = smartsearch.Chunker().chunks(await self.read_text(attempt, args))
        for n, (row, chunk) in enumerate(zip(vectors, chunks, strict=True)):
            staged = smartsearch.ChunkRow(n, smartsearch.digest_of(chunk), row)
            await self._call_database(
                attempt, smartsearch.Stage(args.doc, args.job, args.attempt, args.version, staged)
            )
        try:
            await self._call_database(attempt, smartsearch.Publish(args.doc, args.job, args.attempt, len(vectors)))
        except Refused as refusal:
            self.on_publish_refused(refusal)
        return b"published"

    def on_publish_refused(self, refusal: Refused) -> None:
        """End the run, because it has lost its claim. The claim's new holder will announce the document."""
        raise refusal

    async def report_failure(self, attempt: Attempt) -> bytes:
        """Report a retryable failure to SmartSearch, which retries later or gives up."""
        args = decode_input(attempt.input)
        jitter = attempt.worker.random.below(JITTER_PPM_MAX + 1)  # shortens the backoff
        await self._call_database(
            attempt, smartsearch.Fail(args.doc, args.job, args.attempt, retryable=True, jitter_ppm=jitter)
        )
        return b"given back"

    async def announce(self, attempt: Attempt) -> bytes:
        """Notify the user. The step's idempotency key prevents duplicates."""
        args = decode_input(attempt.input)
        notification = agentflow.Do(attempt.key, f"{args.tenant}/{args.doc}".encode())
        return (await attempt.call_service(self._wiring.deployment.notifier, notification)).result

    async def anchor(self, attempt: Attempt) -> bytes:
        """Send the document to an organisation, and return the number of the batch that holds it."""
        args = decode_input(attempt.input)
        organisations = self._wiring.deployment.organisations
        organisation = organisations[args.doc % len(organisations)]
        anchored = await attempt.call_service(organisation.anchor, AnchorDocument(args.doc), ANCHOR_TIMEOUT)
        if not isinstance(anchored, Anchored):  # a Byzantine anchor may send any reply
            raise Timeout(organisation.anchor)
        attempt.worker.emit(DocumentAnchored(organisation.name, anchored.batch, args.doc))
        return str(anchored.batch).encode()

    async def _renew_claim(self, attempt: Attempt, args: DocumentInput) -> None:
        """Extend the claim. Raise Refused if a newer attempt has fenced this one."""
        now = attempt.worker.wall_time()
        await self._call_database(attempt, smartsearch.Renew(args.doc, args.job, args.attempt, now))

    async def _call_database(self, attempt: Attempt, request: Request[R]) -> None:
        await attempt.call_service(self._search_servers.database, request, self._wiring.search_settings.request_timeout)


def call_scope(attempt: Attempt, args: DocumentInput) -> CallScope:
    operation = f"doc-{args.doc}"
    return CallScope(attempt.worker, CallContext(operation, attempt.key, args.tenant, STEP_TIMEOUT, attempt.number))
