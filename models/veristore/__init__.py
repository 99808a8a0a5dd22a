"""VeriStore: a crash-consistent key-value engine in the style of LevelDB, with an S3-like object store on top.

To build a larger system on it, drive `StoreMachine` from a replicated log. Give `StoreClient` your own
`StoreConnection`, and reuse the checks of values and objects.
"""

from models.veristore.clients.bodies import md5_of
from models.veristore.clients.caretaker import Caretaker
from models.veristore.clients.client import VERBS, StoreClient
from models.veristore.clients.connection import StoreConnection
from models.veristore.clients.reader import ObjectReader
from models.veristore.clients.shards import expect_reply, raise_if_denied
from models.veristore.clients.uploader import Uploader
from models.veristore.events import ObjectCommitted, ObjectDeleted, ObjectStored, events_of
from models.veristore.invariants.client_checks import KV_CHECKS, object_checks
from models.veristore.invariants.landmarks import OBJECT_LANDMARKS
from models.veristore.model import MODEL, QUICK_COLLECTION
from models.veristore.protocol.machine.clock import LogicalClock
from models.veristore.protocol.machine.commands import (
    Command,
    CommitPut,
    DeleteObject,
    IfAbsent,
    OpenPut,
    Tick,
    WriteChunk,
    encode_command,
)
from models.veristore.protocol.machine.parts import MachineParts
from models.veristore.protocol.machine.queries import Head, ListObjects, Query, encode_query
from models.veristore.protocol.machine.replica import StoreMachine
from models.veristore.protocol.machine.replies import (
    Committed,
    Denied,
    Found,
    Listed,
    Reply,
    UploadOpen,
    Written,
    decode_reply,
)
from models.veristore.protocol.machine.view import Change, Transaction
from models.veristore.protocol.parts import Parts
from models.veristore.settings import ClientSettings
from sim.deprecation import install_aliases

__all__ = [
    "KV_CHECKS",
    "MODEL",
    "OBJECT_LANDMARKS",
    "QUICK_COLLECTION",
    "VERBS",
    "Caretaker",
    "Change",
    "ClientSettings",
    "Command",
    "CommitPut",
    "Committed",
    "DeleteObject",
    "Denied",
    "Found",
    "Head",
    "IfAbsent",
    "ListObjects",
    "Listed",
    "LogicalClock",
    "MachineParts",
    "ObjectCommitted",
    "ObjectDeleted",
    "ObjectReader",
    "ObjectStored",
    "OpenPut",
    "Parts",
    "Query",
    "Reply",
    "StoreClient",
    "StoreConnection",
    "StoreMachine",
    "Tick",
    "Transaction",
    "UploadOpen",
    "Uploader",
    "WriteChunk",
    "Written",
    "decode_reply",
    "encode_command",
    "encode_query",
    "events_of",
    "expect_reply",
    "md5_of",
    "object_checks",
    "raise_if_denied",
]

install_aliases(__name__)
