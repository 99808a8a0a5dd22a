"""Defines the model of a Kubernetes-style GPU job orchestrator: `systems: {cluster: {model: veriflow, nodes: 20}}`."""

from collections.abc import Iterable
from functools import partial

from models.veriflow import events, step_events
from models.veriflow.aliases import ALIASES
from models.veriflow.api import Api
from models.veriflow.checkpoint import Checkpoints
from models.veriflow.client import ADMIN_VERBS, VERBS, Tenant
from models.veriflow.controllers.controller import Controller
from models.veriflow.invariants import CHECKS
from models.veriflow.landmarks import LANDMARKS
from models.veriflow.layout import control_plane_size, layout_of
from models.veriflow.mutants import MUTANTS
from models.veriflow.node.agent import Agent
from models.veriflow.node.runtime import Runtime
from models.veriflow.parts import Parts
from models.veriflow.roles import ROLES
from models.veriflow.scheduling.scheduler import Scheduler
from models.veriflow.settings import Settings
from models.veriflow.storage.store import Store
from sim import Model, System


def build(system: System[Settings, Parts]) -> None:
    """Create the control plane, an agent and a runtime for each GPU node, and a tenant for each workload script."""
    settings, parts = system.parameters, system.parts(Parts())  # parts: the classes that mutation tests replace
    layout = layout_of(system.servers, settings)
    system.server(layout.store, partial(Store, settings, layout, parts))
    for name in layout.apis:
        system.server(name, partial(Api, settings, layout, parts))
    for number, name in enumerate(layout.schedulers):
        system.server(name, partial(Scheduler, settings, layout, parts, number))
    for number, name in enumerate(layout.controllers):
        system.server(name, partial(Controller, settings, layout, parts, number))
    system.server(layout.checkpoints, partial(Checkpoints, settings, parts))
    for number, (agent, runtime) in enumerate(zip(layout.agents, layout.runtimes, strict=True)):
        system.server(agent, partial(Agent, settings, layout, parts, number))
        system.server(runtime, partial(Runtime, settings, layout, parts, agent))
    for number, script in enumerate(system.scripts):
        system.client(script.client, partial(Tenant, layout, script, settings, number))


def validate(settings: Settings, servers: int) -> Iterable[tuple[str, str]]:
    """Yield (key, problem) if the number of servers does not match the settings."""
    left = servers - control_plane_size(settings)
    if left < 2 or left % 2:
        loops = f"{settings.apis} apis, {settings.schedulers} schedulers, {settings.controllers} controllers"
        problem = f"store, checkpoints, {loops} leave {max(0, left)} of {servers} servers"
        yield "nodes", f"{problem}; GPU nodes are pairs of agent and runtime"


MODEL = Model(
    name="veriflow",
    about="Veriflow: GPU jobs; quotas with borrowing, gangs, preemption, one ledger, leases with fencing, watches",
    build=build,
    parameters=Settings,
    verbs=VERBS,
    admin_verbs=ADMIN_VERBS,
    validate=validate,
    checks=CHECKS,
    landmarks=LANDMARKS,
    roles=ROLES,
    mutants=MUTANTS,
    events=[events, step_events],
    aliases=ALIASES,
)
