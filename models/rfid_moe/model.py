"""Defines the model `rfid_moe`. A scenario deploys it with `systems: {moe: {model: rfid_moe, nodes: 11}}`."""

from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import partial
from itertools import product
from typing import NamedTuple

from models.patterns.assumptions import crashes_only
from models.rfid_moe import events
from models.rfid_moe.aliases import ALIASES
from models.rfid_moe.clients import Client
from models.rfid_moe.invariants import CHECKS
from models.rfid_moe.invariants.landmarks import LANDMARKS
from models.rfid_moe.mutants import MUTANTS
from models.rfid_moe.protocol.compression.releases import Infeasible, RankAllocator, release_of
from models.rfid_moe.protocol.controller import Controller
from models.rfid_moe.protocol.dispatcher import Dispatcher
from models.rfid_moe.protocol.images import StoredWeights
from models.rfid_moe.protocol.ledger import VramLedger
from models.rfid_moe.protocol.node import ExpertNode
from models.rfid_moe.protocol.parts import Parts
from models.rfid_moe.protocol.shards import LOADING
from models.rfid_moe.settings import Settings
from sim import SECOND, Actor, Model, RunRecord, System
from sim.invariants import BrokenAssumption, join_names
from sim.parameters import Defaults

NODES_MIN = 2
LAYERS_MAX, EXPERTS_MAX = 8, 64


class Layout(NamedTuple):
    """The server names by role. The ledger is the durable store, and `nodes` hold the experts."""

    ledger: str
    controllers: tuple[str, ...]
    dispatchers: tuple[str, ...]
    nodes: tuple[str, ...]


def assign_roles(servers: tuple[str, ...], settings: Settings) -> Layout:
    """Assign roles in this order: ledger, controllers, dispatchers, expert nodes."""
    ledger, *rest = servers
    controllers = tuple(rest[: settings.controllers])
    rest = rest[settings.controllers :]
    return Layout(ledger, controllers, tuple(rest[: settings.dispatchers]), tuple(rest[settings.dispatchers :]))


def stored_weights_of(nodes: tuple[str, ...], settings: Settings, parts: Parts) -> StoredWeights:
    """Build the stored weights, with each release (version of the compressed experts) that fits its budget."""
    releases = {}
    if settings.shadows:  # whether the cluster uses compressed experts
        for number in range(1, len(settings.rollouts) + 2):  # the initial release, and one per rollout
            recipe = settings.recipe(settings.keep_of(number))  # the release's compression parameters
            try:
                # None selects the default rule for allocating ranks. That rule's results are cached.
                allocation = None if parts.allocation is RankAllocator else parts.allocation()
                releases[number] = release_of(settings.shape, number, recipe, allocation)
            except Infeasible:
                continue
    return StoredWeights(nodes, settings, releases)


def build(system: System[Settings, Parts]) -> None:
    settings = system.parameters
    parts = system.parts(Parts())  # the component classes, which mutation tests replace
    layout = assign_roles(system.servers, settings)
    stored_weights = stored_weights_of(layout.nodes, settings, parts)
    # The list collects the VRAM claims that other workloads release. It is created here to survive crashes.
    system.server(layout.ledger, partial(parts.ledger, layout.nodes, settings, released_claims=[]))
    for name in layout.controllers:
        factory = partial(Controller, layout.ledger, layout.nodes, layout.dispatchers, stored_weights, settings, parts)
        system.server(name, factory)
    for name in layout.dispatchers:
        system.server(name, partial(Dispatcher, layout.controllers, stored_weights, settings, parts))
    for name in layout.nodes:
        system.server(name, partial(ExpertNode, layout.controllers, stored_weights, settings, parts))
    for script in system.scripts:
        system.client(script.client, partial(Client, layout.dispatchers, script, settings))


def validate(settings: Settings, servers: int) -> Iterable[tuple[str, str]]:
    """Yield (parameter, problem) for settings that do not fit the number of servers."""
    nodes = servers - 1 - settings.controllers - settings.dispatchers
    if nodes < NODES_MIN:
        others = f"a ledger, {settings.controllers} controllers and {settings.dispatchers} dispatchers"
        yield "nodes", f"{others} leave {max(0, nodes)} of {servers} servers for experts; expected {NODES_MIN} or more"
        return
    needed = settings.layers * settings.experts * settings.full_bytes + nodes * settings.full_bytes
    if needed > nodes * settings.vram:
        have = f"{nodes} nodes of {settings.vram:,} bytes"
        yield "vram", f"{have} cannot hold every expert once plus a staging buffer per node: {needed:,} bytes"


Finder = Callable[[Mapping[str, Actor]], Iterable[str]]


def _of_kind(kind: type[Actor]) -> Finder:
    return lambda actors: [name for name, actor in actors.items() if isinstance(actor, kind)]


def _leaders(actors: Mapping[str, Actor]) -> list[str]:
    return [name for name, actor in actors.items() if isinstance(actor, Controller) and actor.is_leader]


def _loading(actors: Mapping[str, Actor]) -> list[str]:
    nodes = [(name, actor) for name, actor in actors.items() if isinstance(actor, ExpertNode)]
    return [name for name, actor in nodes if any(shard.state == LOADING for shard in actor.shards.resident.values())]


def _hottest(actors: Mapping[str, Actor]) -> list[str]:
    busiest_node = [
        actor.busiest_node() for actor in actors.values() if isinstance(actor, Controller) and actor.is_leader
    ]
    return [name for name in busiest_node if name in actors]


def _sole_holder(layer: int, expert: int) -> Finder:
    def find(actors: Mapping[str, Actor]) -> list[str]:
        leading = [actor for actor in actors.values() if isinstance(actor, Controller) and actor.is_leader]
        return [name for actor in leading if (name := actor.holder_of_only_copy(layer, expert)) in actors]

    return find


# Names by which faults can select nodes. "only:L/E" is the node with the only full copy of expert E in layer L.
ROLES: Mapping[str, Finder] = {
    "leader": _leaders,
    "placement": _leaders,
    "controller": _of_kind(Controller),
    "ledger": _of_kind(VramLedger),
    "dispatcher": _of_kind(Dispatcher),
    "expert": _of_kind(ExpertNode),
    "loading": _loading,
    "hottest": _hottest,
    **{
        f"only:{layer}/{expert}": _sole_holder(layer, expert)
        for layer in range(LAYERS_MAX)
        for expert in range(EXPERTS_MAX)
    },
}


def defaults(settings: Settings) -> Defaults:
    expert_nodes = min(max(6, settings.expert_nodes_needed + 1), 100)  # one is spare
    return Defaults(1 + settings.controllers + settings.dispatchers + expert_nodes, rate="4/s", timeout_ns=6 * SECOND)


def broken_assumptions(system: System[Settings], record: RunRecord) -> Iterator[BrokenAssumption]:
    layout = assign_roles(system.servers, system.parameters)
    yield from crashes_only(system, record, stateful=(layout.ledger,))
    nodes, needed = len(layout.nodes), system.parameters.expert_nodes_needed
    if nodes < needed:
        sentence = f"{nodes} expert nodes lack the memory for full service, which needs about {needed}"
        yield BrokenAssumption("capacity", f"{sentence}; omit `nodes`, or raise `vram`", is_for_liveness=True)
    if holders := _lost_image_holders(layout, system.parameters, record):
        sentence = f"{join_names(holders)} stayed down, and no other node stores the weights of one of their experts"
        yield BrokenAssumption("lost-weights", f"{sentence}; raise `images`", is_for_liveness=True)
    if node := _falsely_suspected(layout, system.parameters, record):
        sentence = f"after the faults, the network lost so many heartbeats in a row that {node} could seem dead"
        yield BrokenAssumption("heartbeats", f"{sentence}; raise `dead_after`", is_for_liveness=True)


def _lost_image_holders(layout: Layout, settings: Settings, record: RunRecord) -> tuple[str, ...]:
    """Return the nodes that store some expert's weights on disk, if all of them stay down."""
    stored_weights = StoredWeights(layout.nodes, settings, releases={})
    for layer, expert in product(range(settings.layers), range(settings.experts)):
        holders = stored_weights.nodes_storing(layer, expert)
        if set(holders) <= set(record.down):
            return holders
    return ()


def _falsely_suspected(layout: Layout, settings: Settings, record: RunRecord) -> str | None:
    """Return an expert node whose heartbeats to a controller were lost for `dead_after` in the settle phase."""
    beats = max(1, settings.dead_after // settings.beat)
    for node, controller in product(layout.nodes, layout.controllers):
        lost_ns = [t_ns for t_ns in record.drops.get((node, controller), ()) if t_ns >= record.settle_ns]
        if any(last - first < settings.dead_after for first, last in zip(lost_ns, lost_ns[beats - 1 :], strict=False)):
            return node
    return None


MODEL = Model(
    name="rfid_moe",
    about="RFID-MoE: a mixture of experts served from scarce VRAM, with compressed fallbacks for lost experts",
    build=build,
    parameters=Settings,
    verbs={"ask": 0},  # the workload's only operation, with its number of arguments
    validate=validate,
    events=[events],
    aliases=ALIASES,
    defaults=defaults,
    assumptions=broken_assumptions,
    checks=CHECKS,
    landmarks=LANDMARKS,  # situations that a scenario can require a run to reach
    roles=ROLES,
    mutants=MUTANTS,
)
