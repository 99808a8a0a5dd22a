"""Defines the model `shards`, which a scenario selects with `systems: {db: {model: shards, nodes: 9}}`."""

from collections.abc import Iterable, Iterator, Mapping
from functools import partial

from models import raft
from models.patterns.assumptions import honest_nodes, intact_messages
from models.shards import events
from models.shards.clients import ADMIN_VERBS, VERBS, Client
from models.shards.invariants import CHECKS, LANDMARKS
from models.shards.mutants import MUTANTS
from models.shards.protocol.messages import MAP_GROUP
from models.shards.protocol.server import Parts, Server
from models.shards.settings import Settings
from sim import SECOND, Actor, Model, RunRecord, System, format_ns
from sim.invariants import BrokenAssumption
from sim.parameters import Defaults


def build(system: System[Settings, Parts]) -> None:
    settings, parts = system.parameters, system.parts(Parts())
    members = settings.groups(system.servers)
    for group, names in enumerate(members):
        for name in names:
            system.server(name, partial(Server, members, group, settings, parts))
    for script in system.scripts:
        system.client(script.client, partial(Client, members, script, settings))


def _leaders(actors: Mapping[str, Actor], only: int | None = None) -> list[str]:
    """Return the leader of each group, or of the group `only`."""
    groups: dict[int, dict[str, Actor]] = {}
    for name, actor in actors.items():
        if isinstance(actor, Server) and only in (None, actor.group):
            groups.setdefault(actor.group, {})[name] = actor
    return [name for group in groups.values() for name in raft.leaders(group)]


def validate(settings: Settings, servers: int) -> Iterable[tuple[str, str]]:
    replicas = settings.replicas
    if servers % replicas or servers < 2 * replicas:
        expected = f"{replicas} for the map and {replicas} for each group of shards, such as {3 * replicas}"
        yield "replicas", f"found {servers} servers, expected {expected}"
    yield from (("raft", f"{name}: {error}") for name, error in raft.MODEL.validate(settings.raft, replicas))


def defaults(settings: Settings) -> Defaults:
    """One group holds the map, and two hold the shards."""
    return Defaults(3 * settings.replicas, rate="20/s", timeout_ns=3 * SECOND, excluded_faults=("clock",))


def broken_assumptions(system: System[Settings], record: RunRecord) -> Iterator[BrokenAssumption]:
    settings = system.parameters
    yield from honest_nodes(record)
    yield from intact_messages(record)
    for group in settings.groups(system.servers):
        yield from raft.group_assumptions(settings.raft, group, record)
    nodes = (*record.servers, *record.clients)
    error_ns = max(record.disturbances.on(node).clock_error_ns(0, record.end_ns) for node in nodes)
    if record.clock_error_ns_max + error_ns > settings.uncertainty:
        sentence = f"a clock may have been off by more than the `uncertainty` of {format_ns(settings.uncertainty)}"
        yield BrokenAssumption("clock", f"{sentence}, on which the order of transactions relies")


def _agreement(system: System[Settings]) -> raft.ReplicasAgree:
    groups = system.parameters.groups(system.servers)
    return raft.ReplicasAgree({f"group {number}": servers for number, servers in enumerate(groups)})


MODEL = Model(
    name="shards",
    about="A sharded store: Raft groups, shards that split, merge and move, two-phase commit, snapshot reads",
    build=build,
    parameters=Settings,
    spec="multi-register",
    verbs=VERBS,
    admin_verbs=ADMIN_VERBS,
    validate=validate,
    defaults=defaults,
    assumptions=broken_assumptions,
    optional_checks={"agreement": _agreement},
    checks=CHECKS,
    landmarks=LANDMARKS,
    roles={**raft.MODEL.roles, "leader": _leaders, "placement": partial(_leaders, only=MAP_GROUP)},
    mutants=MUTANTS,
    events=[events, *raft.MODEL.events],
)
