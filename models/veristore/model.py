"""Registers VeriStore as a model for scenarios: `systems: {store: {model: veristore, nodes: 1}}`."""

from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import partial

from models.patterns.assumptions import (
    honest_nodes,
    intact_disks,
    intact_messages,
    truthful_disks,
    wiped_servers,
)
from models.veristore import events
from models.veristore.aliases import ALIASES
from models.veristore.clients.client import VERBS, StoreClient
from models.veristore.invariants.client_checks import KV_CHECKS, OBJECT_CHECKS, SINGLE_NODE_CHECKS
from models.veristore.invariants.engine_checks import ENGINE_CHECKS, primary_and_standby
from models.veristore.invariants.landmarks import ENGINE_LANDMARKS, OBJECT_LANDMARKS
from models.veristore.mutants import MUTANTS
from models.veristore.protocol.engine.recovery import FAULTY, READY
from models.veristore.protocol.node import StoreNode
from models.veristore.protocol.parts import Parts
from models.veristore.settings import Settings
from sim import Actor, Model, RunRecord, System
from sim.invariants import BrokenAssumption
from sim.parameters import Defaults

QUICK_COLLECTION = {"upload_ttl": "10s", "grace": "2s", "collect_every": "1s"}
"""Parameters with which uploads expire, and are collected, within a short run."""


def build(system: System[Settings, Parts]) -> None:
    """Deploy an independent store on each node, and the clients. With `standby`, the last node replicates the first."""
    settings = system.parameters
    parts = system.parts(Parts())  # the component classes, which mutation tests replace
    first, *others = system.servers
    standby = others.pop() if settings.standby and others else ""
    system.server(first, partial(StoreNode, settings, parts, standby=standby))
    for name in others:
        system.server(name, partial(StoreNode, settings, parts))
    if standby:
        system.server(standby, partial(StoreNode, settings, parts, is_standby=True))
    for number, script in enumerate(system.scripts):
        # The first client is the caretaker: it also drives the stores' logical clocks and garbage collection.
        client = partial(StoreClient, (first, *others), script, settings, parts.client, caretaker=number == 0)
        system.client(script.client, client)


def _in_state(state: str) -> Callable[[Mapping[str, Actor]], Iterable[str]]:
    def find(actors: Mapping[str, Actor]) -> list[str]:
        return [name for name, actor in actors.items() if isinstance(actor, StoreNode) and actor.state == state]

    return find


def defaults(_: Settings) -> Defaults:
    """With synced marks, recovery tells all corruption from torn writes."""
    return Defaults(parameters={**QUICK_COLLECTION, "marks": "synced"}, rate="10/s")


def broken_assumptions(system: System[Settings], record: RunRecord) -> Iterator[BrokenAssumption]:
    """Corruption is within the fault model, because the store promises to detect it."""
    yield from honest_nodes(record)
    yield from intact_messages(record)
    yield from truthful_disks(record, system.servers)
    _, standby = primary_and_standby(system)
    primaries = [server for server in system.servers if server != standby]
    yield from intact_disks(record, wiped_servers(record, primaries))


MODEL = Model(
    name="veristore",
    about="VeriStore: a crash-consistent key-value engine, and an object store on it, on one node or several",
    build=build,
    parameters=Settings,
    spec="object-store",  # the sequential specification for the linearizability check
    verbs=VERBS,  # the operations that clients can perform
    events=[events],
    aliases=ALIASES,
    defaults=defaults,
    assumptions=broken_assumptions,
    checks={**ENGINE_CHECKS, **KV_CHECKS, **OBJECT_CHECKS, **SINGLE_NODE_CHECKS},
    landmarks={**ENGINE_LANDMARKS, **OBJECT_LANDMARKS},
    mutants=MUTANTS,
    roles={"ready": _in_state(READY), "faulty": _in_state(FAULTY)},
)
