"""Defines the model of Byzantine agreement. A scenario selects it with `systems: {abc: {model: bft, nodes: 4}}`."""

from collections.abc import Iterable, Mapping
from functools import partial
from typing import cast

from models.bft import events
from models.bft.aliases import ALIASES
from models.bft.clients import Environment, LogClient
from models.bft.invariants import CHECKS
from models.bft.invariants.assumptions import broken_assumptions
from models.bft.invariants.landmarks import LANDMARKS
from models.bft.mutants import MUTANTS
from models.bft.protocol.multivalued.ckps import Ckps
from models.bft.protocol.multivalued.pmvba import Pmvba
from models.bft.protocol.multivalued.views import LeaderBasedAgreement
from models.bft.protocol.parts import Parts
from models.bft.protocol.party import Party
from models.bft.settings import MULTIVALUED, Settings, group_size_error
from sim import SECOND, Actor, Model, Parameters, System
from sim.agreement import (
    Certified,
    CoinReleased,
    CoinRevealed,
    CrusaderOutput,
    CrusaderVoted,
    Decided,
    Delivered,
    Proposed,
    Signed,
)
from sim.parameters import Defaults


def build(system: System[Settings, Parts]) -> None:
    """Create the parties (servers), a client for each workload script, and the node that supplies inputs."""
    settings = system.parameters
    parts = system.parts(Parts())  # the protocol classes, which a mutation test may replace
    for name in system.servers:
        system.server(name, partial(Party, settings, system.servers, parts))
    for script in system.scripts:
        system.client(script.client, partial(LogClient, system.servers, script, settings))
    if settings.service == "agreement":  # The other service, the log, gets its inputs from clients.
        prefix = system.servers[0].rpartition("/")[0]
        name = f"{prefix}/environment" if prefix else "environment"
        system.client(name, partial(Environment, system.servers, settings))


def leaders(actors: Mapping[str, Actor]) -> Iterable[str]:
    """Return the nodes that `role:leader` means in a scenario.

    These are the most recently elected leaders. In protocols without elections, they are the parties whose proposals
    are being voted on.
    """
    names: dict[str, None] = {}
    for actor in actors.values():
        if isinstance(actor, Party):
            names.update(dict.fromkeys(_current_leaders(actor)))
    return names


def _current_leaders(party: Party) -> list[str]:
    roots = [root for path, root in party.protocols() if "/" not in path]  # top-level protocol instances
    elected = [
        root.leaders[max(root.leaders)] for root in roots if isinstance(root, LeaderBasedAgreement) and root.leaders
    ]
    loops = [root.candidates for root in roots if isinstance(root, (Ckps, Pmvba))]
    # Each iteration of a loop votes on the next proposer in `order`. The iteration is -1 before the first vote.
    candidates = [loop.order[max(loop.iteration, 0)] for loop in loops if loop.order]
    return elected + candidates


def committee_members(actors: Mapping[str, Actor]) -> Iterable[str]:
    """Return the nodes that `role:committee` means in a scenario.

    Prioritized-MVBA draws committees of f + 1 proposers. The role leaves out one member of each committee, because the
    protocol tolerates only f faulty parties.
    """
    names: dict[str, None] = {}
    for actor in actors.values():
        for _, root in actor.protocols() if isinstance(actor, Party) else ():
            if isinstance(root, Pmvba):
                names.update(dict.fromkeys(root.committee[: root.quorums.f]))
    return names


def validate(parameters: Parameters, nodes: int) -> Iterable[tuple[str, str]]:
    problem = group_size_error(cast("Settings", parameters), nodes)
    return () if problem is None else (("nodes", problem),)


def defaults(settings: Settings) -> Defaults:
    """Retransmission and a journal let the protocols survive lost messages and restarts. Clients need the log."""
    return Defaults(
        nodes=3 * (settings.f or 1) + 1,
        parameters={"reliable": True, "durable": True},
        parameters_with_workload={"service": "log"} if settings.protocol in MULTIVALUED else {},
        rate="4/s",
        timeout_ns=2 * SECOND,
    )


MODEL = Model(
    name="bft",
    about="Asynchronous Byzantine agreement: broadcasts, coins, binary, subsets, CKPS01, VABA, sMVBA, Prioritized-MVBA",
    build=build,
    parameters=Settings,
    spec="kv",
    verbs={"get": 0, "put": 1, "cas": 2},  # client operations, and how many arguments each takes besides the key
    defaults=defaults,
    assumptions=broken_assumptions,
    checks=CHECKS,
    landmarks=LANDMARKS,  # rare situations that a scenario can require its runs to reach
    roles={"leader": leaders, "committee": committee_members},
    mutants=MUTANTS,
    events=[
        events,
        Proposed,
        Decided,
        Delivered,
        Signed,
        Certified,
        CrusaderVoted,
        CrusaderOutput,
        CoinReleased,
        CoinRevealed,
    ],
    aliases=ALIASES,
    validate=validate,
)
