"""The parameters of the GPU job orchestrator: cluster size, queues, scheduling policy, timeouts and generated jobs."""

from typing import Annotated, Literal

from pydantic import BaseModel, ConfigDict, Field, TypeAdapter, model_validator

from sim import MS, SECOND, Duration, DurationRange, Parameters
from sim.parameters import VERSIONED, Probability, Size

_range = TypeAdapter(DurationRange).validate_python

Count = Annotated[int, Field(strict=True, ge=1)]
Natural = Annotated[int, Field(strict=True, ge=0)]

GIB = 2**30

KUBE = {
    "renew": "10s",
    "lost": "40s",
    "tolerance": "300s",
    "pods_ready": "5m",
    "resync": "10m",
    "bookmark": "1m",
    "leader": "15s",
    "backoff": "10s",
    "backoff_cap": "6m",
    "age_max": "5m",
}
"""The defaults of Kubernetes and Kueue. `lost` follows the documentation; newer releases use 50 s."""


class QueueEntry(BaseModel):
    """A queue with its quota and limits per GPU type. Queues of one cohort lend each other quota."""

    model_config = ConfigDict(frozen=True, extra="forbid")

    name: str
    """The name by which jobs choose the queue."""
    cohort: str = "all"
    """The group of queues that lend each other quota; empty means none."""
    nominal: Natural = 4
    """The queue's own quota, in GPUs of each type."""
    borrow: Natural = 8
    """The most GPUs of each type that the queue may use beyond its quota."""
    lend: Natural = 4
    """The most GPUs of each type that the queue lends from its unused quota."""
    weight: Natural = 1
    """The queue's weight in fair sharing. With 0, it is served last and preempted first."""


QUEUES = (QueueEntry(name="research"), QueueEntry(name="batch"), QueueEntry(name="serving"))


class Settings(Parameters):
    """Parameters of `model: veriflow`.

    The servers are, in order: the store, `apis`, `schedulers`, `controllers`, the checkpoint server, then an agent and
    a runtime for each GPU node. Node i is in zone i % 3 and has `devices` GPUs of type `types[i % len(types)]`.
    """

    profile: Literal["fast", "kube"] = "fast"
    """`kube` uses the timeouts of Kubernetes as defaults."""
    apis: Count = 2
    """The number of API servers."""
    schedulers: Count = 2
    """The number of schedulers."""
    controllers: Count = 2
    """The number of controllers."""
    devices: Count = 4
    """The number of GPUs in each node."""
    types: tuple[str, ...] = ("a100", "h100")
    """The GPU types, which are assigned to the nodes in turn."""
    memory: Size = 80 * GIB
    """The memory of one GPU."""
    queues: tuple[QueueEntry, ...] = QUEUES
    order: Literal["strict", "best_effort"] = "best_effort"  # strict: a job that does not fit blocks its queue
    share: Literal["drf", "borrowed"] = "drf"  # a queue's share: by dominant resource fairness, or by borrowed GPUs
    preemption: bool = True
    """Whether a waiting job may evict others."""
    fair_sharing: bool = True
    """Whether a job may evict others to even out the queues' shares, besides by priority and to reclaim quota."""
    elect: bool = True
    """If false, all schedulers and controllers act at once."""
    collectives: Annotated[bool, VERSIONED] = False
    """Whether a gang saves only the work that all its members have done. It is true by default from version 3 on.

    If it is false, the first member saves its own work. It can then finish the job alone, which violates `gang-whole`.
    """
    renew: Duration = 500 * MS
    """How often a node renews its lease."""
    lost: Duration = 2 * SECOND
    """A node is unreachable after this long without a renewal, and lost `tolerance` later."""
    tolerance: Duration = 3 * SECOND
    """How long a node may be unreachable before it counts as lost."""
    pods_ready: Duration = 10 * SECOND
    """The time within which all members of a bound gang must run."""
    resync: Duration = 5 * SECOND  # how often to reconcile even without a watch event
    relist: Duration = 0
    """How often an agent reads its runtime's processes, as a kubelet does every second. 0 means at each `resync`."""
    bookmark: Duration = 500 * MS  # how often an idle watch is told the current revision
    leader: Duration = 2 * SECOND
    """The duration of a leader lease."""
    backoff: Duration = 100 * MS
    """The delay before the first retry of a job. It doubles up to `backoff_cap`."""
    backoff_cap: Duration = 3 * SECOND
    """The longest delay before the retry of a job."""
    age_max: Duration = 20 * SECOND
    """Younger jobs may not overtake a job that has waited this long."""
    preempt_wait: Duration = 5 * SECOND
    """How long a preemptor waits for its devices."""
    grace: Duration = 200 * MS
    """The time that a victim gets for a last checkpoint."""
    call_timeout: Duration = 500 * MS
    """How long a call to another server waits for its reply."""
    push: Duration = 1 * MS
    """How long watch events are batched."""
    history: Count = 1000
    """How many changes are kept for watches."""
    compact: Count = 1000
    """The store takes a snapshot after this many log records, unless `history` or the number of objects is larger."""
    tenants: Count = 2
    """The number of tenants, to which the clients are assigned in turn."""
    members: Count = 2
    """A generated job has up to this many members, with up to `gpus` GPUs each."""
    gpus: Count = 4
    """The most GPUs for each member of a generated job."""
    work: DurationRange = _range("500ms..4s")  # the running time of a generated job
    checkpoint_every: Duration = 500 * MS
    """How often a generated job writes a checkpoint; 0 means never."""
    retries: Natural = 3
    """How often a generated job is retried after a failure."""
    final: Probability = 0
    """The probability that a job fails permanently."""
    flaky: Probability = 0
    """The probability that a job fails once or twice."""
    huge: Probability = 0
    """The probability that a job is too large for the cluster."""
    ttl: Duration = 10 * SECOND
    """How long a finished job is kept."""
    until: Duration = 0
    """When the clients stop; 0 means never."""
    patience: Duration = 60 * SECOND
    """A job must end within this time of its submission or, if later, of the last fault's end.

    Once the job is older than `age_max`, its time in the queue behind older jobs does not count.
    """

    @model_validator(mode="before")
    @classmethod
    def _profile(cls, given: object) -> object:
        if isinstance(given, dict) and given.get("profile") == "kube":
            return {**KUBE, **given}
        return given

    @model_validator(mode="after")
    def _fit_together(self) -> "Settings":
        names = [queue.name for queue in self.queues]
        if not names or len(set(names)) < len(names):
            raise ValueError(f"queues: expected names that differ, found {', '.join(names) or 'none'}")
        if not self.types:
            raise ValueError("types: expected at least one GPU type")
        for name in ("renew", "bookmark", "resync", "leader", "backoff", "call_timeout", "push"):
            if getattr(self, name) <= 0:
                raise ValueError(f"{name}: expected more than 0s")
        if self.lost <= 2 * self.renew:
            raise ValueError("lost: expected more than two times renew, or every delay loses a node")
        if self.backoff_cap < self.backoff:
            raise ValueError("backoff_cap: expected at least backoff")
        return self

    def delay(self, failures: int) -> int:
        """Return the backoff in ns after this many failures, before jitter."""
        return min(self.backoff_cap, self.backoff << min(failures - 1, 40))
