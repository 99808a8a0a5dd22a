"""Deploys the workflow engine on a system's servers.

The first server is the store, which keeps the histories. Next come the deciders, which run workflow code, and then the
workers, which run activities.
"""

from collections.abc import Callable, Iterable, Mapping
from functools import partial

from models.agentflow.protocol.decider import Decider
from models.agentflow.protocol.parts import EngineParts
from models.agentflow.protocol.program import Program
from models.agentflow.protocol.store import Store
from models.agentflow.protocol.worker import Worker
from models.agentflow.settings import EngineSettings
from sim import Actor, System

Role = Callable[[Mapping[str, Actor]], Iterable[str]]


def deploy(
    system: System, settings: EngineSettings, parts: EngineParts, program: Program, others: int
) -> tuple[str, tuple[str, ...]]:
    """Put the engine on the servers, but leave the last `others` servers to the application.

    `parts` holds the classes of the engine's components. Return the store's name and the names of the application's
    servers.
    """
    store, *rest = system.servers
    system.server(store, partial(parts.store or Store, settings, parts))
    workers_end = len(rest) - others
    for name in rest[: settings.deciders]:
        system.server(name, partial(Decider, store, settings, parts, program))
    for name in rest[settings.deciders : workers_end]:
        system.server(name, partial(parts.worker or Worker, store, settings, program))
    return store, tuple(rest[workers_end:])


def workers_of(settings: EngineSettings, servers: int, others: int) -> int:
    """Return how many of the servers become workers."""
    return servers - 1 - settings.deciders - others


def default_node_count(settings: EngineSettings, others: int) -> int:
    """Count a store, the deciders, two workers and `others` application nodes."""
    return 1 + settings.deciders + 2 + others


def validate_node_count(settings: EngineSettings, servers: int, others: int) -> Iterable[tuple[str, str]]:
    """Yield (field, error message) if the servers do not suffice for the engine and `others` application nodes."""
    if workers_of(settings, servers, others) < 1:
        needed = 2 + settings.deciders + others
        yield (
            "nodes",
            f"expected at least {needed}: a store, {settings.deciders} deciders, a worker and {others} others",
        )


def roles_of(**others: type[Actor]) -> dict[str, Role]:
    """Return the roles by which a fault can select nodes. The role `leader` selects the store.

    `others` adds the application's own roles, each with its actor class.
    """
    kinds: dict[str, type[Actor]] = {"leader": Store, "store": Store, "decider": Decider, "worker": Worker, **others}
    return {role: _in_role(kind) for role, kind in kinds.items()}


def _in_role(kind: type[Actor]) -> Role:
    def find(actors: Mapping[str, Actor]) -> list[str]:
        return [name for name, actor in actors.items() if isinstance(actor, kind)]

    return find
