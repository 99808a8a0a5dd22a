"""Defines the model `raft`, which a scenario selects with `systems: {kv: {model: raft, nodes: 5}}`."""

from collections.abc import Callable, Iterable, Mapping
from functools import partial
from typing import cast

from models.raft import events
from models.raft.aliases import ALIASES
from models.raft.clients.admin import ADMIN_VERBS, removable, validate_key
from models.raft.clients.workload import RaftClient
from models.raft.invariants import CHECKS
from models.raft.invariants.agreement import ReplicasAgree
from models.raft.invariants.assumptions import broken_assumptions
from models.raft.invariants.landmarks import LANDMARKS
from models.raft.mutants import MUTANTS
from models.raft.protocol.election import CANDIDATE, FOLLOWER, LEADER
from models.raft.protocol.membership import bootstrap
from models.raft.protocol.node import Parts, RaftNode
from models.raft.settings import Settings
from sim import Actor, Model, Parameters, System
from sim.parameters import Defaults


def build(system: System[Settings, Parts]) -> None:
    settings = system.parameters.model_copy(update={"removable": removable(system)})
    parts = system.parts(Parts())  # the class of each server component; a mutation test replaces one
    initial_config = bootstrap(system.servers, settings.voters, settings.learners)
    for name in system.servers:
        system.server(name, partial(RaftNode, settings, initial_config, parts))
    for script in system.scripts:
        system.client(script.client, partial(RaftClient, system.servers, script, settings))


def leaders(actors: Mapping[str, Actor]) -> Iterable[str]:
    """Return the leaders of the highest term, which excludes stale leaders."""
    leading = _in_role(LEADER)(actors)
    terms = {name: cast("RaftNode", actors[name]).hard_state.term for name in leading}
    return [name for name in leading if terms[name] == max(terms.values())]


def _in_role(role: str) -> Callable[[Mapping[str, Actor]], list[str]]:
    def find(actors: Mapping[str, Actor]) -> list[str]:
        return [name for name, actor in actors.items() if isinstance(actor, RaftNode) and actor.role == role]

    return find


def validate(parameters: Parameters, servers: int) -> Iterable[tuple[str, str]]:
    """Yield (parameter, error) if the numbers of voters and learners do not fit the number of servers."""
    settings = cast("Settings", parameters)
    voters = servers - settings.learners if settings.voters is None else settings.voters
    if voters < 1:
        yield "learners", f"{settings.learners} of {servers} servers are learners, so nobody is left to vote"
    elif voters + settings.learners > servers:
        members = f"{voters} voters and {settings.learners} learners"
        yield ("learners" if settings.voters is None else "voters"), f"{members} are more than the {servers} servers"


def defaults(settings: Settings) -> Defaults:
    excluded_faults = ("clock-drift", "clock-freeze") if settings.reads == "lease" else ()
    return Defaults(nodes=(settings.voters or 3) + settings.learners, excluded_faults=excluded_faults)


MODEL = Model(
    name="raft",
    about="Raft: a replicated key-value machine; snapshots, membership change, learners, transfer, lease reads",
    build=build,
    parameters=Settings,
    spec="kv",  # the history is checked against a key-value store
    verbs={"get": 0, "put": 1, "cas": 2},  # operation -> number of arguments besides the key
    admin_verbs=ADMIN_VERBS,
    validate=validate,
    validate_key=validate_key,
    defaults=defaults,
    assumptions=broken_assumptions,
    optional_checks={"agreement": lambda system: ReplicasAgree({system.name: system.servers})},
    checks=CHECKS,
    landmarks=LANDMARKS,  # notable states that a scenario can require a run to reach
    roles={"leader": leaders, "follower": _in_role(FOLLOWER), "candidate": _in_role(CANDIDATE)},
    mutants=MUTANTS,
    events=[events],
    aliases=ALIASES,
)
