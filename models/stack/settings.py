"""The parameters of the AI stack: its size, its optional layers, and the parameters of each layer."""

from typing import Annotated, Literal

import pydantic
from pydantic import TypeAdapter

from models import agentflow, llm_cache, rfid_moe, smartsearch, tyche, veriflow
from models.stack.protocol import sizes
from models.stack.protocol.sizes import Counts, Positive, SizeName
from models.stack.protocol.store.settings import StoreSettings
from sim import MS, SECOND, Duration, DurationRange, Parameters
from sim.parameters import VERSIONED, Size

_range = TypeAdapter(DurationRange).validate_python
ENGINE_TIME, TRAIN_TIME = _range("60ms..240ms"), _range("500ms..2s")


# The object store. `keep_tail` is the number of Raft log entries that compaction keeps for slow followers.
STORE: dict[str, object] = {"snapshot_every": 500, "keep_tail": 100, "tick_every": "2s", "collect_every": "10s"}
# Document search. `sweep` is the interval between scans for stalled jobs, and `collect` between deletions of obsolete
# chunks. `embed_first` is the embedder's warm-up time.
SEARCH: dict[str, object] = {
    "fetch_wait": "800ms", "relay_poll": "200ms", "broker_heartbeat": "150ms",
    "group_heartbeat": "300ms", "sweep": "500ms", "collect": "1s", "retry_first": "500ms", "retry_cap": "4s",
    "embed_first": "100ms", "results": 3,
}  # fmt: skip
# The workflow engine. `slots` and `decisions` limit the concurrent activities and decision tasks of a node.
# `patience`, here and below, is the time limit of the layer's liveness check.
FLOW: dict[str, object] = {
    "poll_wait": "1s", "slots": 6, "decisions": 4, "decision_timeout": "2s", "services": 1, "patience": "20s",
}  # fmt: skip
# LLM serving. `total` is the number of KV blocks per engine. A router retries after `stall` without progress.
SERVING: dict[str, object] = {
    "total": 512, "stream_tokens": 8, "load_every": "500ms", "dead_after": "1500ms", "queue_wait": "1s", "stall": "2s",
    "attempts_max": 2, "answer_within": "8s", "running_max": 8, "queue_max": 8, "answers_kept": "20s",
}  # fmt: skip
# Veriflow, the GPU orchestrator. A node that does not renew its lease is unreachable after `lost`, and is given up
# `tolerance` later. `leader` is the duration of a leader's lease.
CLUSTER: dict[str, object] = {
    "devices": 2, "types": ("a100",), "queues": ({"name": "training", "cohort": ""},), "renew": "1200ms", "lost": "3s",
    "tolerance": "2s", "resync": "3s", "bookmark": "1s", "leader": "3s", "ttl": "5s", "patience": "12s",
}  # fmt: skip
# The mixture of experts. Each token uses `top` experts. Each expert is stored on the disks of `images` nodes.
EXPERTS: dict[str, object] = {
    "controllers": 1, "dispatchers": 1, "layers": 2, "experts": 4, "group": 2, "top": 2, "replicas": 0, "images": 1,
    "beat": "200ms", "dead_after": "1s", "tick": "200ms",
}  # fmt: skip
# The serverless layer, with one function per tenant. Arrivals are "silent" because only workflows call the functions.
PRELOAD: dict[str, object] = {
    "functions": tuple(
        {
            "name": f"encode-{tenant}", "user": tenant, "load": "600ms", "transfer": "200ms", "mb": 3000,
            "execution": "20ms", "gpu": True, "arrivals": {"process": "silent"},
        }
        for tenant in smartsearch.TENANTS
    ),
    "estimator": "calibrated", "start": "100ms..300ms", "gpus": 1, "gpu_mb": 8192, "serve_within": "12s",
}  # fmt: skip
LAYER_DEFAULTS: dict[str, dict[str, object]] = {
    "store": STORE, "search": SEARCH, "flow": FLOW, "serving": SERVING, "cluster": CLUSTER, "mixture": EXPERTS,
    "preload": PRELOAD,
}  # fmt: skip
"""The stack's defaults for the parameters of its layers."""


ORGANISATION_COUNT = 4
"""Four organisations tolerate one Byzantine member."""


def _count_organisations(value: object) -> int:
    if not isinstance(value, bool) and value not in (0, ORGANISATION_COUNT):
        raise ValueError(f"expected true, which adds {ORGANISATION_COUNT} organisations, or false; found {value!r}")
    return ORGANISATION_COUNT if value else 0


Organisations = Annotated[
    int,
    pydantic.BeforeValidator(_count_organisations, json_schema_input_type=bool),
    pydantic.PlainSerializer(bool, bool),
]


class StackSettings(Parameters):
    """Parameters of `model: stack`."""

    size: SizeName = "small"
    """The preset for the number of servers in each layer."""
    counts: Counts = Counts()
    """Overrides single server counts of the preset."""
    store: StoreSettings
    search: smartsearch.Settings
    flow: agentflow.Settings
    serving: llm_cache.Settings
    inference: Literal["cache", "stand_in"] = "cache"
    """Use the LLM serving layer, or simple stand-in engines."""
    cluster: veriflow.Settings
    gpus: Literal["veriflow", "stand_in"] = "veriflow"
    """Schedule GPUs with Veriflow, or assume that every job and engine has its own GPU."""
    service_state: Literal["veristore", "local"] = "local"
    """Keep Veriflow's metadata and the routers' state in VeriStore on Raft, or on each server's own disk."""
    experts: bool = False
    """Pass answers through a mixture-of-experts layer, configured by `mixture`."""
    mixture: rfid_moe.Settings
    functions: bool = False
    """Encode questions with serverless functions, configured by `preload`."""
    preload: tyche.Settings
    embed: Literal["light", "jobs"] = "light"
    """Embed a document with SmartSearch's embedder (`light`) or with a GPU job."""
    rollouts: bool = False
    """Release each trained model to the engines."""
    engine_memory: Size = 20 * 2**30
    """The GPU memory that an engine reserves."""
    train: DurationRange = TRAIN_TIME
    """The running time of a training job."""
    engine_places: Positive = 4
    """The number of requests that a stand-in engine admits at once."""
    engine_time: DurationRange = ENGINE_TIME
    """A stand-in engine's service time for one request."""
    engine_patience: Duration = 2 * SECOND
    """The timeout of an inference call."""
    submits_max: Positive = 16
    """The number of concurrent submissions above which the API replies with 429."""
    gather: Duration = 25 * MS
    """The minimum time between two group commits of AgentFlow's store."""
    retrieval_ttl: Duration = 4 * SECOND
    """How long a workflow worker reuses the documents that it found for a question."""
    questions: Annotated[int, pydantic.Field(strict=True, ge=0, le=smartsearch.WORDS)] = 0
    """The number of different questions that clients ask. With 0, each one is a random query."""
    operator: Annotated[bool, VERSIONED] = False
    """Add a replica that has lost its disk to its Raft group again. It is true by default from version 3 on."""
    organisations: Organisations = 0
    """`true` adds four organisations that keep a shared ledger by Byzantine agreement. One of their anchors may lie."""
    read_ledger: Annotated[Duration, VERSIONED] = 0
    """How often each client reads that ledger; 0 means never. It is 1 s by default from version 3 on."""
    patience: Duration = 18 * SECOND
    """Goodput must recover within this time after all faults have healed."""

    @pydantic.model_validator(mode="before")
    @classmethod
    def _with_defaults(cls, values: object) -> object:
        """Merge the scenario's parameters for each layer over the stack's defaults."""
        if not isinstance(values, dict):
            return values
        return {**values, **{name: _merge(defaults, values.get(name, {})) for name, defaults in LAYER_DEFAULTS.items()}}

    @property
    def server_counts(self) -> sizes.Size:
        return self.counts.apply_to(self.size)


class OrganisationSettings(StackSettings):
    """Parameters of `model: models.stack:ORGANISATIONS`: those of the stack, with four organisations beside it."""

    organisations: Annotated[Organisations, pydantic.Field(ge=ORGANISATION_COUNT)] = ORGANISATION_COUNT
    """This model always has them."""


def _merge(defaults: dict[str, object], values: object) -> object:
    return {**defaults, **values} if isinstance(values, dict) else values
