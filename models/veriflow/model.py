"""Defines the model of a Kubernetes-style GPU job orchestrator, and the roles that faults can select."""

from collections.abc import Callable, Iterable, Mapping
from functools import partial

from models.patterns.assumptions import crashes_only
from models.veriflow import events
from models.veriflow.aliases import ALIASES
from models.veriflow.clients import ADMIN_VERBS, VERBS, Tenant
from models.veriflow.invariants import CHECKS
from models.veriflow.invariants.landmarks import LANDMARKS
from models.veriflow.mutants import MUTANTS
from models.veriflow.protocol.api import Api
from models.veriflow.protocol.checkpoint import Checkpoints
from models.veriflow.protocol.controllers import Controller
from models.veriflow.protocol.layout import control_plane_size, layout_of
from models.veriflow.protocol.node.agent import Agent
from models.veriflow.protocol.node.runtime import Runtime
from models.veriflow.protocol.parts import Parts
from models.veriflow.protocol.scheduling.scheduler import Scheduler
from models.veriflow.protocol.storage.store import Store
from models.veriflow.settings import Settings
from sim import SECOND, Actor, Model, RunRecord, System
from sim.invariants import BrokenAssumption
from sim.parameters import Defaults

# Resolves fault targets such as `role:scheduler` to the servers of the GPU job orchestrator that have that role.


Actors = Mapping[str, Actor]


def _all_of_type(kind: type[Actor]) -> Callable[[Actors], list[str]]:
    return lambda actors: [name for name, actor in actors.items() if isinstance(actor, kind)]


def _leading_schedulers(actors: Actors) -> list[str]:
    return [name for name, actor in actors.items() if isinstance(actor, Scheduler) and actor.elector.is_leader]


def _leading_controllers(actors: Actors) -> list[str]:
    return [name for name, actor in actors.items() if isinstance(actor, Controller) and actor.elector.is_leader]


def _standby(actors: Actors) -> list[str]:
    loops = {name: actor for name, actor in actors.items() if isinstance(actor, (Scheduler, Controller))}
    return [name for name, actor in loops.items() if not actor.elector.is_leader]


def _by_load(actors: Actors) -> list[tuple[int, str, str]]:
    """Return (running processes, runtime, agent) for each live GPU node, busiest last.

    A GPU node consists of two servers: a container runtime and an agent, which is like a kubelet.
    """
    loads = []
    for name, actor in actors.items():
        if isinstance(actor, Runtime):
            running = sum(process.code is None for process in actor.processes.values())  # no exit code yet
            loads.append((running, name, actor.agent))
    return sorted(loads)


def _busiest_node(actors: Actors) -> list[str]:
    loads = _by_load(actors)
    return [loads[-1][2], loads[-1][1]] if loads and loads[-1][0] else []


def _idlest_node(actors: Actors) -> list[str]:
    loads = _by_load(actors)
    return [loads[0][2], loads[0][1]] if loads else []


def _hosts_of_widest_job(actors: Actors) -> list[str]:
    """Return the servers of the running job that spans the most nodes. The oldest job wins a tie."""
    hosts: dict[tuple[int, int], list[str]] = {}  # by (job uid, attempt number)
    for name, actor in actors.items():
        if isinstance(actor, Runtime):
            for key in dict.fromkeys(
                process.attempt_id for process in actor.processes.values() if process.code is None
            ):
                hosts.setdefault(key, []).extend((actor.agent, name))
    return max(sorted(hosts.items()), key=lambda entry: len(entry[1]))[1] if hosts else []


ROLES: Mapping[str, Callable[[Actors], list[str]]] = {
    "leader": _all_of_type(Store),
    "store": _all_of_type(Store),
    "api": _all_of_type(Api),
    "scheduler": _leading_schedulers,
    "controller": _leading_controllers,
    "standby": _standby,
    "checkpoints": _all_of_type(Checkpoints),
    "agent": _all_of_type(Agent),
    "runtime": _all_of_type(Runtime),
    "busy": _busiest_node,
    "idle": _idlest_node,
    "host": _hosts_of_widest_job,
}
"""`busy`, `idle` and `host` select both servers of a GPU node, its agent and its runtime."""


# Defines the model of a Kubernetes-style GPU job orchestrator: `systems: {cluster: {model: veriflow, nodes: 20}}`.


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


def defaults(settings: Settings) -> Defaults:
    gpu_nodes = 4  # each has two servers: an agent and a runtime
    mix = dict.fromkeys(VERBS, 1) | {"submit": 4, "status": 3}
    return Defaults(control_plane_size(settings) + 2 * gpu_nodes, rate="2/s", mix=mix, timeout_ns=5 * SECOND)


def broken_assumptions(system: System[Settings], record: RunRecord) -> Iterable[BrokenAssumption]:
    layout = layout_of(system.servers, system.parameters)
    return crashes_only(system, record, stateful=(layout.store, layout.checkpoints))


MODEL = Model(
    name="veriflow",
    about="Veriflow: GPU jobs; quotas with borrowing, gangs, preemption, one ledger, leases with fencing, watches",
    build=build,
    parameters=Settings,
    verbs=VERBS,
    admin_verbs=ADMIN_VERBS,
    validate=validate,
    defaults=defaults,
    assumptions=broken_assumptions,
    checks=CHECKS,
    landmarks=LANDMARKS,
    roles=ROLES,
    mutants=MUTANTS,
    events=[events],
    aliases=ALIASES,
)
