"""The messages with which organisations enter batches of documents into their shared ledger.

An organisation has a Raft group that stores its batches, and an anchor node that takes part in the agreement.
"""

from dataclasses import dataclass

import msgspec

from sim import Message, Request
from sim.agreement import Share, Tag


class Endorsed(Message):
    """The root (digest) of the batch, and the signature of one server that has applied it."""

    root: str
    share: Share


class Endorse(Request[Endorsed]):
    """An anchor asks a server of its group to sign batch `n`."""

    n: int


class Anchored(Message):
    """The document is in a batch of the organisation."""

    batch: int


class AnchorDocument(Request[Anchored], tag="Hand"):
    """A workflow asks an anchor to add a document to a batch. The request is idempotent."""

    doc: int


class Offer(Message):
    """The root of an organisation's batch `n`, with its certificate. Any node may relay an offer.

    The certificate, `shares`, holds signatures on the root from a quorum of the organisation's servers.
    """

    organisation: str
    n: int
    root: str
    shares: tuple[Share, ...]


LedgerRow = tuple[int, str, int, str]
"""An entry as clients read it: the epoch, the organisation, the batch number and the root."""


class LedgerPage(Message):
    """An anchor's entries from position `start` on. The first entry of the ledger has position 0."""

    start: int
    rows: tuple[LedgerRow, ...]


class ReadLedger(Request[LedgerPage]):
    """A client asks an anchor for the entries from position `start` on."""

    start: int


class Entry(Message):
    """A proposal for one agreement instance. `offer` is None if the proposer has no batch."""

    epoch: int
    offer: Offer | None


class Documents(Message):
    """The stored form of a batch."""

    documents: tuple[int, ...]


encode = msgspec.msgpack.Encoder().encode
decode_documents = msgspec.msgpack.Decoder(Documents).decode
_decode = msgspec.msgpack.Decoder(Entry).decode


def decode_entry(value: bytes) -> Entry | None:
    """Return None if the bytes are malformed."""
    try:
        return _decode(value)
    except (msgspec.DecodeError, UnicodeDecodeError):
        return None


def batch_key(n: int) -> str:
    return f"batches/{n}"


def root_tag(organisation: str, n: int) -> Tag:
    """Return the context under which servers sign the root of batch `n`."""
    return Tag(protocol="anchor", instance=organisation, phase="root", round=n, proposer=organisation)


@dataclass(frozen=True)
class Organisation:
    """The nodes of one organisation. Its bucket has the organisation's name."""

    name: str
    servers: tuple[str, ...]
    anchor: str

    @property
    def quorum(self) -> int:
        return len(self.servers) // 2 + 1


class Organisations:
    """Shares the organisations of a run with its checks."""

    def __init__(self) -> None:
        self.all: tuple[Organisation, ...] = ()
