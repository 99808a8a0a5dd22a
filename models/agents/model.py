"""Defines the model of cooperating agents. Select it with `systems: {team: {model: agents, nodes: 10}}`."""

from functools import partial

from models.agentflow import ENGINE_EVENTS, EngineParts, default_node_count, deploy, roles_of, validate_node_count
from models.agents import events
from models.agents.clients import VERBS, User
from models.agents.invariants import CHECKS
from models.agents.invariants.landmarks import LANDMARKS
from models.agents.mutants import MUTANTS
from models.agents.protocol.agent import Agent
from models.agents.protocol.contracts import Contracts
from models.agents.protocol.delegation import Delegator, Layout
from models.agents.protocol.gateway import Gateway
from models.agents.protocol.parts import Parts
from models.agents.protocol.supervisor import program
from models.agents.protocol.vendor import Vendor
from models.agents.settings import Settings
from models.patterns.assumptions import crashes_only
from sim import SECOND, Actor, Model, System
from sim.parameters import Defaults


def build(system: System[Settings, Parts]) -> None:
    """Deploy the workflow engine with the supervisor, the agents, the gateway, its vendor and the users."""
    settings, parts = system.parameters, system.parts(Parts())
    services = system.servers[-settings.services :]
    *agents, gateway = services[: settings.agents + 1]
    vendor = services[-1] if settings.vendor else ""
    layout = Layout(system.servers[0], tuple(agents), gateway)

    def contracts(actor: Actor) -> Contracts:
        """The rollout upgrades the supervisor's workers first, and then one agent after another."""
        turn = agents.index(actor.name) + 1 if actor.name in agents else 0
        return parts.contracts(actor, settings.rollout_at and settings.rollout_at + turn * settings.rollout_gap)

    def delegator(actor: Actor) -> Delegator:
        return parts.delegator(actor, gateway, contracts(actor), settings.call_timeout)

    deploy(system, settings, EngineParts(), program(settings, layout, parts.supervisor, delegator), len(services))
    for name in agents:
        system.server(name, partial(parts.agent, settings, layout, delegator))
    system.server(gateway, partial(parts.gateway, parts.escrow, vendor, settings.call_timeout))
    if vendor:
        system.server(vendor, Vendor)
    for script in system.scripts:
        system.client(script.client, partial(User, settings, layout.store, script))


def defaults(settings: Settings) -> Defaults:
    return Defaults(default_node_count(settings, settings.services), rate="1/s", timeout_ns=10 * SECOND)


MODEL = Model(
    name="agents",
    about="Cooperating agents: a supervisor on AgentFlow; delegation, one budget, cancellation, liars, mixed contracts",
    build=build,
    parameters=Settings,
    verbs=VERBS,
    validate=lambda settings, servers: validate_node_count(settings, servers, others=settings.services),
    defaults=defaults,
    assumptions=crashes_only,
    checks=CHECKS,
    landmarks=LANDMARKS,
    roles=roles_of(agent=Agent, gateway=Gateway, vendor=Vendor),
    mutants=MUTANTS,
    events=[events, *ENGINE_EVENTS],
)
