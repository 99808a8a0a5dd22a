"""The events that the adapters between the layers of the AI stack emit for the end-to-end checks."""

from typing import ClassVar

from sim import Event


class PortCalled(Event):
    """A node called a port, the interface of another layer, on behalf of a client's operation."""

    port: str
    verb: str
    place: str
    """The target of the call: a bucket for objects, a session for inference."""
    operation: str
    key: str  # the idempotency key
    tenant: str
    attempt: int
    left: int
    """The time until the operation's deadline, in ns."""


class Submitted(Event):
    """The API acknowledged a document to its client. `bucket` and `key` locate the text."""

    tenant: str
    request: str
    doc: int
    bucket: str
    key: str


class HandedOver(Event):
    """A worker of the search service passed its lease on a document to the workflow run `run`."""

    doc: int
    job: int  # 0 for the first ingestion; later jobs re-embed the document
    attempt: int
    run: str


class TextFetched(Event):
    """A workflow run read its document's text from the object store. `digest` is the text's hash, in hex."""

    run: str
    doc: int
    tenant: str
    bucket: str
    digest: str


class Retrieved(Event):
    """A workflow retrieved searchable documents for a question. `degraded` says why the result is incomplete."""

    operation: str
    tenant: str
    documents: tuple[int, ...]
    degraded: tuple[str, ...]


class Answered(Event):
    """A client received an answer from model `version`. `degraded` lists the reasons for reduced quality."""

    operation: str
    tenant: str
    documents: tuple[int, ...]
    prompt: bytes
    text: bytes
    degraded: tuple[str, ...]
    version: int


class Asked(Event):
    """A client began an operation with a timeout of `time` ns. A client may repeat an operation."""

    operation: str
    verb: str
    tenant: str
    time: int


class CallerStarted(Event, tag="AskerBegan"):
    """A workflow worker started or restarted, so it no longer waits for its earlier requests."""


class CallAbandoned(Event, tag="AskerLeft"):
    """The caller of a serverless function stopped waiting for this request."""

    request: str


class GpuMemoryAllocated(Event, tag="PoolHeld"):
    """An inference engine or serverless worker allocated GPU memory under the reservation with the id `row`."""

    node: str
    device: int
    epoch: int  # of the GPU node; it rises at each restart
    row: str
    size: int  # in bytes


class GpuMemoryFreed(Event, tag="PoolFreed"):
    """The emitting engine or serverless worker no longer holds GPU memory."""


class SubmissionAdmitted(Event):
    """The API began to work on a submission. A copy that the network has made has the same `call` as its original."""

    traced: ClassVar[bool] = False

    operation: str
    call: tuple[str, int, int]
    """The client, its incarnation and the id of its call."""


class StoreCalled(Event):
    """A layer sent an encoded command or query to the Raft group of `server`."""

    traced: ClassVar[bool] = False

    server: str
    request: bytes
    is_query: bool


class StoreReplied(Event):
    """A call ended with this encoded reply, or with None if it had no effect. A call that times out has no such event.

    `call` is the very object that began the call, because a retry is an equal one.
    """

    traced: ClassVar[bool] = False

    call: StoreCalled
    reply: bytes | None


class VolumeCommitted(Event):
    """A Raft leader applied a batch of writes to a volume, the files that a service keeps in the object store."""

    volume: str
    version: int  # rises with the position in the Raft log
    epoch: int  # rises with each new owner
    batch: int  # batch 0 of an epoch takes ownership
    checksum: int | None  # of the owner's files; None for a takeover, or if the changes continue in the next batch


class VolumeOpened(Event):
    """A service took ownership of its volume, and recovered files with this checksum."""

    volume: str
    epoch: int
    checksum: int


class VolumeSynced(Event):
    """A service began to release the messages and events that were waiting for this batch to commit."""

    volume: str
    epoch: int
    batch: int


# The events of a ledger that several organisations share.
#
# Each organisation has one anchor, a node that enters the organisation's batches of documents into the ledger.


class LedgerEntry(Event):
    """The agreement instance `epoch` decided on batch `n` of an organisation. `root` is the digest of the batch."""

    epoch: int
    organisation: str
    n: int
    root: str


class LedgerRead(Event):
    """A client accepted these entries of the ledger, from position `start` on. The first entry has position 0."""

    start: int
    entries: tuple[tuple[int, str, int, str], ...]  # the fields of `LedgerEntry`


class Batched(Event):
    """A quorum of the organisation's servers signed `root`, the digest of its batch `n`."""

    organisation: str
    n: int
    root: str
    documents: tuple[int, ...]


class DocumentAnchored(Event):
    """An anchor told the emitting workflow worker that the document is in batch `n` of its organisation."""

    traced: ClassVar[bool] = False

    organisation: str
    n: int
    doc: int
