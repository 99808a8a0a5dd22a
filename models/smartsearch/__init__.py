"""SmartSearch: fault-tolerant document ingestion and semantic search on a partitioned, replicated log.

To use it in a larger model, call `MODEL.build` with your own `Parts`, the set of component classes. For example,
subclass `Api` (the API server) or `Attempt` (a worker's processing of one document). The package also exports the
client, the database's messages, the checks, and the parts of the log that another model needs to run on it.
"""

from models.smartsearch.analysis.recall import paraphrase_ranks, recall
from models.smartsearch.clients.pipeline import CORPUS_VERBS, TENANTS, VERBS, SearchClient
from models.smartsearch.clients.pipeline import Flow as ClientFlow
from models.smartsearch.clients.text import WORDS, query, vocabulary
from models.smartsearch.events import (
    Accepted,
    BecameLeader,
    EmbedCalled,
    Found,
    HighWatermark,
    IsrChanged,
    Moved,
    Produced,
    Ready,
    Recovered,
)
from models.smartsearch.invariants import CHECKS
from models.smartsearch.invariants.assumptions import log_assumptions
from models.smartsearch.invariants.base import LogCheck
from models.smartsearch.invariants.landmarks import LANDMARKS
from models.smartsearch.invariants.replica_logs import ReplicaLogs
from models.smartsearch.model import MODEL
from models.smartsearch.protocol.api import Api
from models.smartsearch.protocol.ingestion.chunker import Chunker
from models.smartsearch.protocol.ingestion.embedder import POISONED
from models.smartsearch.protocol.ingestion.embedding import pack
from models.smartsearch.protocol.ingestion.messages import (
    BACKLOG,
    DEAD,
    FENCED,
    POISON,
    READY,
    AskStatus,
    ChunkRow,
    Claimed,
    Embed,
    Fail,
    Hits,
    Publish,
    Renew,
    Search,
    Stage,
    Status,
    Submit,
    Submitted,
    Task,
)
from models.smartsearch.protocol.ingestion.tables import digest_of
from models.smartsearch.protocol.ingestion.word_vectors import embedding_named
from models.smartsearch.protocol.ingestion.worker import Attempt, Worker
from models.smartsearch.protocol.layout import Layout, lay_out, servers_needed
from models.smartsearch.protocol.log.broker import Broker
from models.smartsearch.protocol.log.leader_cache import LeaderCache
from models.smartsearch.protocol.log.producer import Producer
from models.smartsearch.protocol.parts import Parts
from models.smartsearch.settings import Settings
from sim.deprecation import install_aliases

__all__ = [
    "BACKLOG",
    "CHECKS",
    "CORPUS_VERBS",
    "DEAD",
    "FENCED",
    "LANDMARKS",
    "MODEL",
    "POISON",
    "POISONED",
    "READY",
    "TENANTS",
    "VERBS",
    "WORDS",
    "Accepted",
    "Api",
    "AskStatus",
    "Attempt",
    "BecameLeader",
    "Broker",
    "ChunkRow",
    "Chunker",
    "Claimed",
    "ClientFlow",
    "Embed",
    "EmbedCalled",
    "Fail",
    "Found",
    "HighWatermark",
    "Hits",
    "IsrChanged",
    "Layout",
    "LeaderCache",
    "LogCheck",
    "Moved",
    "Parts",
    "Produced",
    "Producer",
    "Publish",
    "Ready",
    "Recovered",
    "Renew",
    "ReplicaLogs",
    "Search",
    "SearchClient",
    "Settings",
    "Stage",
    "Status",
    "Submit",
    "Submitted",
    "Task",
    "Worker",
    "digest_of",
    "embedding_named",
    "lay_out",
    "log_assumptions",
    "pack",
    "paraphrase_ranks",
    "query",
    "recall",
    "servers_needed",
    "vocabulary",
]

install_aliases(__name__)
