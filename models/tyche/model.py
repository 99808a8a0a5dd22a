"""Defines the model `tyche`: a serverless cluster that preloads ML models before their requests arrive.

`systems: {serverless: {model: tyche, nodes: 5}}` deploys a controller and four workers.
"""

from collections.abc import Callable, Iterable, Mapping
from functools import partial
from typing import cast

from models.patterns.assumptions import crashes_only
from models.tyche import events
from models.tyche.aliases import ALIASES
from models.tyche.clients import Caller, ScriptedCaller
from models.tyche.invariants import CHECKS
from models.tyche.invariants.landmarks import LANDMARKS
from models.tyche.mutants import MUTANTS
from models.tyche.protocol.controller import Controller
from models.tyche.protocol.parts import Parts
from models.tyche.protocol.worker import Worker
from models.tyche.settings import Settings
from sim import Actor, Model, Parameters, System
from sim.parameters import Defaults


def build(system: System[Settings, Parts]) -> None:
    """Deploy the controller on the first node, workers on the others, and a client for each function with arrivals."""
    settings = system.parameters
    parts = system.parts(Parts())  # the component classes; a mutation test replaces one
    functions = {entry.name: entry.as_function() for entry in settings.functions}
    controller, *workers = system.servers
    system.server(controller, partial(Controller, tuple(workers), settings, parts))
    for name in workers:
        system.server(name, partial(Worker, controller, settings, functions, parts))
    prefix = controller.rpartition("/")[0]
    for entry in settings.functions:
        if entry.arrivals.process != "silent" or entry.arrivals.burst_count:
            name = f"{prefix}/calls-{entry.name}" if prefix else f"calls-{entry.name}"
            system.client(name, partial(Caller, controller, entry.name, entry.arrivals, settings))
    for script in system.scripts:
        system.client(script.client, partial(ScriptedCaller, controller, tuple(functions), script, settings))


def _controllers(actors: Mapping[str, Actor]) -> Iterable[str]:
    return [name for name, actor in actors.items() if isinstance(actor, Controller)]


def _workers(actors: Mapping[str, Actor]) -> Iterable[str]:
    return [name for name, actor in actors.items() if isinstance(actor, Worker)]


def _workers_with(state: str) -> Callable[[Mapping[str, Actor]], Iterable[str]]:
    """Return a function that finds the workers that have a preloaded model in `state`."""

    def find(actors: Mapping[str, Actor]) -> list[str]:
        workers = [(name, actor) for name, actor in actors.items() if isinstance(actor, Worker)]
        return [name for name, actor in workers if any(entry.state == state for entry in actor.loads.preloads())]

    return find


def validate(parameters: Parameters, servers: int) -> Iterable[tuple[str, str]]:
    """Yield (parameter, problem) for settings that do not fit the number of nodes."""
    if servers < 2:
        yield "nodes", f"{servers} node is the controller alone; expected at least one worker beside it"
    settings = cast("Settings", parameters)
    # With `oracle`, the run is compared with a closed-form prediction.
    if settings.oracle and (servers > 2 or any(entry.execution or entry.gpu for entry in settings.functions)):
        yield "oracle", "the closed form is for one worker and executions of 0s in containers"


def defaults(settings: Settings) -> Defaults:
    return Defaults(rate="1/s", timeout_ns=settings.serve_within)


MODEL = Model(
    name="tyche",
    about="Tyche: predictive preloading of models into idle memory of a serverless cluster, with a closed-form oracle",
    build=build,
    parameters=Settings,
    verbs={"invoke": 0},  # the workload's operations, each with its number of arguments
    validate=validate,
    events=[events],
    aliases=ALIASES,
    defaults=defaults,
    assumptions=partial(crashes_only, stateful=()),
    checks=CHECKS,
    landmarks=LANDMARKS,
    roles={  # groups of nodes that a fault can target
        "controller": _controllers,
        "worker": _workers,
        "loading": _workers_with("LOADING"),
        "resident": _workers_with("RESIDENT"),
    },
    mutants=MUTANTS,
)
