"""Defines the stream processor for scenarios: `systems: {job: {model: streams, nodes: 10}}`."""

from collections.abc import Callable, Iterable, Mapping
from functools import partial

from models.patterns.assumptions import crashes_only
from models.smartsearch import MODEL as SMARTSEARCH
from models.smartsearch import BecameLeader, Broker, HighWatermark, Produced, Recovered
from models.smartsearch import Parts as LogParts
from models.streams import events
from models.streams.clients import Client, HeartbeatWriter
from models.streams.invariants import CHECKS
from models.streams.invariants.landmarks import LANDMARKS
from models.streams.mutants import MUTANTS
from models.streams.protocol.job_manager import JobManager
from models.streams.protocol.parts import Parts
from models.streams.protocol.sink import Sink
from models.streams.protocol.worker import Worker
from models.streams.settings import SINGLE_ROLES, Cluster, Settings
from sim import Actor, Model, System
from sim.parameters import Defaults


def build(system: System[Settings, Parts]) -> None:
    cluster, parts, log_parts = Cluster.of(system.servers, system.parameters), system.parts(Parts()), LogParts()
    for name in cluster.log.brokers:
        system.server(name, partial(Broker, cluster.log_settings, cluster.log, log_parts))
    system.server(cluster.log.controller, partial(log_parts.controller, cluster.log_settings, cluster.log, log_parts))
    system.server(cluster.heartbeats, partial(HeartbeatWriter, cluster))
    system.server(cluster.job_manager, partial(parts.job_manager, cluster))
    system.server(cluster.sink, parts.sink)
    for name in cluster.workers:
        system.server(name, partial(parts.worker, cluster, parts.source, parts.operator))
    for script in system.scripts:
        system.client(script.client, partial(Client, cluster, script))


def validate(settings: Settings, servers: int) -> Iterable[tuple[str, str]]:
    needed = settings.brokers + SINGLE_ROLES + settings.parallelism
    if servers < needed:
        roles = f"{settings.brokers} brokers, {SINGLE_ROLES} other roles and {settings.parallelism} workers"
        yield "parallelism", f"expected at least {needed} nodes for {roles}, found {servers}"


def _nodes_of(kind: type[Actor]) -> Callable[[Mapping[str, Actor]], list[str]]:
    return lambda actors: [name for name, actor in actors.items() if isinstance(actor, kind)]


def defaults(settings: Settings) -> Defaults:
    return Defaults(settings.brokers + SINGLE_ROLES + settings.parallelism, rate="20/s")


MODEL = Model(
    name="streams",
    about="Stream processing: event-time windows over SmartSearch's log; checkpoints, a transactional sink, rescaling",
    build=build,
    parameters=Settings,
    verbs={"append": 0},
    admin_verbs={"rescale": 1},
    validate=validate,
    defaults=defaults,
    assumptions=crashes_only,
    checks=CHECKS,
    landmarks=LANDMARKS,
    roles={
        **{role: SMARTSEARCH.roles[role] for role in ("leader", "broker", "controller")},
        "heartbeats": _nodes_of(HeartbeatWriter),
        "job_manager": _nodes_of(JobManager),
        "sink": _nodes_of(Sink),
        "worker": _nodes_of(Worker),
    },
    mutants=MUTANTS,
    events=[events, BecameLeader, HighWatermark, Produced, Recovered],
)
