"""Defines the workflow engine's model. A scenario selects it with `systems: {flow: {model: agentflow, nodes: 9}}`."""

from collections.abc import Iterable
from functools import partial

from models.agentflow import events
from models.agentflow.aliases import ALIASES
from models.agentflow.clients import ARGUMENT_COUNTS, FlowClient
from models.agentflow.invariants import CHECKS
from models.agentflow.invariants.landmarks import LANDMARKS
from models.agentflow.mutants import MUTANTS
from models.agentflow.protocol.engine import default_node_count, deploy, roles_of, validate_node_count
from models.agentflow.protocol.example.parts import Parts
from models.agentflow.protocol.example.service import Service
from models.agentflow.protocol.example.workflows import program
from models.agentflow.settings import Settings
from models.patterns.assumptions import crashes_only
from sim import SECOND, Model, RunRecord, System
from sim.invariants import BrokenAssumption
from sim.parameters import Defaults


def build(system: System[Settings, Parts]) -> None:
    """Deploy the engine, the services and one client per workload script."""
    settings = system.parameters
    parts = system.parts(Parts())  # the component classes, which mutation tests replace
    services = system.servers[-settings.services :]
    store, service_nodes = deploy(system, settings, parts.engine, program(settings, services), others=settings.services)
    for name in service_nodes:
        system.server(name, partial(Service, settings, parts.ledger))
    for script in system.scripts:
        system.client(script.client, partial(FlowClient, store, script, settings))


def defaults(settings: Settings) -> Defaults:
    return Defaults(default_node_count(settings, settings.services), rate="4/s", timeout_ns=30 * SECOND)


def broken_assumptions(system: System[Settings], record: RunRecord) -> Iterable[BrokenAssumption]:
    """Each service runs on only one node."""
    return crashes_only(system, record, unique=system.servers[-system.parameters.services :])


MODEL = Model(
    name="agentflow",
    about="AgentFlow: event-sourced workflows; replay, retries, four timeouts, leases with fencing, signals, sagas",
    build=build,
    parameters=Settings,
    verbs=ARGUMENT_COUNTS,
    validate=lambda settings, servers: validate_node_count(settings, servers, others=settings.services),
    defaults=defaults,
    assumptions=broken_assumptions,
    checks=CHECKS,
    landmarks=LANDMARKS,
    roles=roles_of(service=Service),
    mutants=MUTANTS,
    events=[events],
    aliases=ALIASES,
)
