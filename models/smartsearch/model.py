"""Defines the SmartSearch model for scenarios: `systems: {search: {model: smartsearch, nodes: 14}}`."""

from collections.abc import Callable, Iterable, Mapping
from functools import partial

from models.smartsearch import events
from models.smartsearch.aliases import ALIASES
from models.smartsearch.clients.log import LogClient, PlainConsumer
from models.smartsearch.clients.pipeline import ADMIN_VERBS, VERBS, SearchClient
from models.smartsearch.invariants import CHECKS
from models.smartsearch.invariants.assumptions import broken_assumptions
from models.smartsearch.invariants.landmarks import LANDMARKS
from models.smartsearch.mutants import MUTANTS
from models.smartsearch.protocol.api import Api
from models.smartsearch.protocol.ingestion.database import Database
from models.smartsearch.protocol.ingestion.embedder import Embedder
from models.smartsearch.protocol.ingestion.relay import OutboxRelay
from models.smartsearch.protocol.ingestion.sweeper import MaintenanceScheduler
from models.smartsearch.protocol.ingestion.worker import Worker
from models.smartsearch.protocol.layout import Layout, lay_out, servers_needed
from models.smartsearch.protocol.log.broker import Broker
from models.smartsearch.protocol.log.controller import Controller
from models.smartsearch.protocol.parts import Parts
from models.smartsearch.settings import Settings
from sim import SECOND, Actor, Model, System
from sim.parameters import Defaults

LOG_VERBS = {"append": 1, "read": 1}


def build(system: System[Settings, Parts]) -> None:
    settings = system.parameters
    parts = system.parts(Parts())  # the component classes, which mutation tests replace
    layout = lay_out(system.servers, settings)
    for name in layout.brokers:
        system.server(name, partial(Broker, settings, layout, parts))
    system.server(layout.controller, partial(parts.controller, settings, layout, parts))
    for name in layout.workers:
        system.server(name, partial(PlainConsumer if settings.only_log else Worker, settings, layout, parts))
    if not settings.only_log:
        _add_pipeline(system, layout, settings, parts)
    for script in system.scripts:  # one sequence of operations per client
        if settings.only_log:
            system.client(script.client, partial(LogClient, settings, layout, parts, script))
        else:
            system.client(script.client, partial(SearchClient, settings, layout, script))


def _add_pipeline(system: System[Settings, Parts], layout: Layout, settings: Settings, parts: Parts) -> None:
    system.server(layout.database, partial(Database, settings, layout, parts))
    system.server(layout.embedder, partial(Embedder, settings, layout, parts))
    system.server(layout.api, partial(parts.api, settings, layout, parts))
    for name in layout.relays:
        system.server(name, partial(OutboxRelay, settings, layout, parts))
    system.server(layout.caretaker, partial(MaintenanceScheduler, settings, layout, parts))


def leaders(actors: Mapping[str, Actor]) -> Iterable[str]:
    """Return the broker that leads partition 0 in the highest epoch."""
    brokers = {
        name: actor for name, actor in actors.items() if isinstance(actor, Broker) and hasattr(actor, "replicas")
    }
    epochs = {name: actor.replicas[0].epoch for name, actor in brokers.items() if actor.replicas[0].is_leader}
    return [name for name, epoch in epochs.items() if epoch == max(epochs.values())]


def _nodes_of_type(*kinds: type[Actor]) -> Callable[[Mapping[str, Actor]], list[str]]:
    def find(actors: Mapping[str, Actor]) -> list[str]:
        return [name for name, actor in actors.items() if isinstance(actor, kinds)]

    return find


def validate(settings: Settings, servers: int) -> Iterable[tuple[str, str]]:
    """Yield (parameter, error message) if there are too few servers."""
    needed = servers_needed(settings)
    if servers <= needed:
        yield (
            "brokers",
            f"with {settings.brokers} brokers and one worker, expected at least {needed + 1} nodes, found {servers}",
        )


def defaults(settings: Settings) -> Defaults:
    """Brokers sync each append, so that the log survives a power cut of all of them."""
    workers = 2
    mix = dict.fromkeys(LOG_VERBS, 1) if settings.only_log else {}
    return Defaults(servers_needed(settings) + workers, {"flush": "each"}, rate="5/s", mix=mix, timeout_ns=3 * SECOND)


def verbs_of(settings: Settings, verbs: Mapping[str, int]) -> tuple[Mapping[str, int], Mapping[str, int]]:
    """Only the bare log has `append` and `read`. Its clients perform any other operation as a read."""
    known = verbs if settings.only_log else {verb: count for verb, count in verbs.items() if verb not in LOG_VERBS}
    return known, known


MODEL = Model(
    name="smartsearch",
    about="SmartSearch: a replicated log, exactly-once ingestion on it, and retrieval by meaning",
    build=build,
    parameters=Settings,
    spec="append-log",  # the sequential specification for checking the clients' history
    verbs={**VERBS, **LOG_VERBS},  # each operation, with its number of arguments besides the key
    admin_verbs=ADMIN_VERBS,
    validate=validate,
    defaults=defaults,
    assumptions=broken_assumptions,
    verbs_of=verbs_of,
    checks=CHECKS,
    landmarks=LANDMARKS,  # states that a scenario can require a run to reach
    roles={
        "leader": leaders,
        "broker": _nodes_of_type(Broker),
        "controller": _nodes_of_type(Controller),
        "worker": _nodes_of_type(PlainConsumer, Worker),
        "database": _nodes_of_type(Database),
        "embedder": _nodes_of_type(Embedder),
        "api": _nodes_of_type(Api),
        "relay": _nodes_of_type(OutboxRelay),
        "caretaker": _nodes_of_type(MaintenanceScheduler),
    },
    mutants=MUTANTS,
    events=[events],
    aliases=ALIASES,
)
