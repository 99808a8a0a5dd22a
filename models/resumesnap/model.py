"""Defines the ResumeSnap model. A scenario selects it with `systems: {snap: {model: resumesnap, nodes: 14}}`."""

from collections.abc import Iterable
from functools import partial

from models.agentflow import ENGINE_EVENTS, EngineParts, default_node_count, deploy, roles_of, validate_node_count
from models.patterns.assumptions import crashes_only
from models.resumesnap import events
from models.resumesnap.aliases import ALIASES
from models.resumesnap.clients import ARGUMENT_COUNTS, Extension, ResumeClient
from models.resumesnap.invariants import CHECKS
from models.resumesnap.invariants.landmarks import LANDMARKS
from models.resumesnap.mutants import MUTANTS
from models.resumesnap.protocol.cache import Cache
from models.resumesnap.protocol.gateway import Gateway
from models.resumesnap.protocol.messages import ANALYZER, OUTLINER, SPEECH, SPEECH_FALLBACK
from models.resumesnap.protocol.program import Nodes, Parts, program
from models.resumesnap.protocol.provider import Provider
from models.resumesnap.settings import Settings
from sim import SECOND, Model, RunRecord, System
from sim.invariants import BrokenAssumption
from sim.parameters import Defaults

SERVICES = (ANALYZER, OUTLINER, SPEECH, SPEECH_FALLBACK)
APPLICATION_NODES = 3 + len(SERVICES)
"""The gateway, the cache, the browser extension and the external services."""


def build(system: System[Settings, Parts]) -> None:
    """Deploy the workflow engine, the application's nodes and one client per workload script."""
    settings = system.parameters
    parts = system.parts(Parts())  # the component classes, which mutation tests replace
    gateway, cache, extension, *services = system.servers[-APPLICATION_NODES:]
    nodes = Nodes(gateway, cache, dict(zip(SERVICES, services, strict=True)))
    workflow_server, _ = deploy(
        system, settings, EngineParts(), program(settings, parts, nodes), others=APPLICATION_NODES
    )
    system.server(gateway, partial(parts.gateway, settings, workflow_server))
    system.server(cache, partial(Cache, settings))
    system.server(extension, partial(Extension, gateway))
    for name, node in nodes.services.items():
        system.server(node, partial(Provider, settings, name))
    for script in system.scripts:
        system.client(script.client, partial(ResumeClient, gateway, script, extension))


def defaults(settings: Settings) -> Defaults:
    return Defaults(
        default_node_count(settings, APPLICATION_NODES),
        {"quota": 1000},
        rate="2/s",
        timeout_ns=settings.deadline + 10 * SECOND,
    )


def broken_assumptions(system: System[Settings], record: RunRecord) -> Iterable[BrokenAssumption]:
    """Each service runs on only one node."""
    return crashes_only(system, record, unique=system.servers[-APPLICATION_NODES:])


MODEL = Model(
    name="resumesnap",
    about="ResumeSnap: a pipeline on AgentFlow over flaky services; quota, cache, hedging, breakers, one deadline",
    build=build,
    parameters=Settings,
    verbs=ARGUMENT_COUNTS,  # the operations that a workload may use
    validate=partial(validate_node_count, others=APPLICATION_NODES),
    defaults=defaults,
    assumptions=broken_assumptions,
    checks=CHECKS,
    landmarks=LANDMARKS,  # situations that a scenario can require a run to reach
    roles=roles_of(gateway=Gateway, service=Provider),  # names by which faults can select nodes
    mutants=MUTANTS,
    events=[events, *ENGINE_EVENTS],
    aliases=ALIASES,
)
