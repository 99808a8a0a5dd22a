"""Defines `llm_cache`, a model of LLM serving with prefix caches.

By default, `nodes: 6` gives two routers and four inference engines.
"""

from collections.abc import Callable, Iterable, Mapping
from functools import partial

from models.llm_cache import events
from models.llm_cache.aliases import ALIASES
from models.llm_cache.clients.client import ADMIN_VERBS, Client, ScriptedClient
from models.llm_cache.clients.traces import BadTrace, Row, read_trace
from models.llm_cache.invariants import CHECKS
from models.llm_cache.invariants.landmarks import LANDMARKS
from models.llm_cache.mutants import MUTANTS
from models.llm_cache.protocol.engine import Engine
from models.llm_cache.protocol.parts import Parts
from models.llm_cache.protocol.router import Router
from models.llm_cache.settings import Settings
from models.patterns.assumptions import crashes_only
from sim import Actor, Model, System
from sim.parameters import Defaults


def build(system: System[Settings, Parts]) -> None:
    """Make the first nodes routers and the rest engines, and add clients. Engines get their LLM round-robin."""
    settings = system.parameters
    parts = system.parts(Parts())
    routers, engines = system.servers[: settings.routers], system.servers[settings.routers :]
    for name in routers:
        system.server(name, partial(Router, engines, settings, parts))
    for number, name in enumerate(engines):
        model = f"m{number % settings.traffic.models}"
        system.server(name, partial(parts.engine or Engine, routers, model, settings, parts))
    traffic, prefix = settings.traffic, routers[0].rpartition("/")[0]
    rows = _trace_rows(settings)
    for number in range(traffic.clients if traffic.arrivals != "none" else 0):
        client_rows = rows[number :: traffic.clients]
        name = f"users-{number + 1}"
        system.client(f"{prefix}/{name}" if prefix else name, partial(Client, routers, number, settings, client_rows))
    for script in system.scripts:
        system.client(script.client, partial(ScriptedClient, routers, script, settings))


def _trace_rows(settings: Settings) -> list[Row]:
    """Return the recorded requests to replay, if any. `traffic.most` limits their number."""
    traffic = settings.traffic
    return read_trace(traffic.trace, traffic.most) if traffic.arrivals == "trace" else []


def validate(settings: Settings, servers: int) -> Iterable[tuple[str, str]]:
    """Yield (parameter, message) if there are too few engines or the trace file is invalid."""
    engines = servers - settings.routers
    if engines < settings.traffic.models:
        problem = f"{servers} nodes leave {max(0, engines)} engines beside {settings.routers} routers"
        yield "nodes", f"{problem}; expected at least one for each of {settings.traffic.models} models"
    try:
        _trace_rows(settings)
    except BadTrace as error:
        yield "traffic", str(error)


def _select_by_type(kind: type[Actor]) -> Callable[[Mapping[str, Actor]], Iterable[str]]:
    return lambda actors: [name for name, actor in actors.items() if isinstance(actor, kind)]


def _engines(actors: Mapping[str, Actor]) -> list[tuple[str, Engine]]:
    return [(name, actor) for name, actor in actors.items() if isinstance(actor, Engine)]


def _busiest_engine(actors: Mapping[str, Actor]) -> list[str]:
    """Select the engine with the most queued and running sequences."""
    loads = [(len(engine.scheduler.running) + len(engine.scheduler.queue), name) for name, engine in _engines(actors)]
    return [max(loads)[1]] if loads else []


def _engine_with_longest_sequence(actors: Mapping[str, Actor]) -> list[str]:
    lengths = [
        (max([len(seq.blocks) for seq in engine.scheduler.running.values()], default=0), name)
        for name, engine in _engines(actors)
    ]
    return [max(lengths)[1]] if lengths else []


def defaults(settings: Settings) -> Defaults:
    engines = 3 * settings.traffic.models
    return Defaults(settings.routers + engines, rate="1/s", timeout_ns=settings.answer_within)


MODEL = Model(
    name="llm_cache",
    about="LLM serving: KV caches with shared prefixes, cache-aware routers, streaming, rollouts",
    build=build,
    parameters=Settings,
    verbs={"generate": 0},  # the workload's operations, each with its number of arguments
    admin_verbs=ADMIN_VERBS,
    validate=validate,
    defaults=defaults,
    assumptions=partial(crashes_only, stateful=()),
    checks=CHECKS,
    landmarks=LANDMARKS,
    roles={
        "router": _select_by_type(Router),
        "engine": _select_by_type(Engine),
        "hot": _busiest_engine,
        "warm": _engine_with_longest_sequence,
    },
    mutants=MUTANTS,
    events=[events],
    aliases=ALIASES,
)
