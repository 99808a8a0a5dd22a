"""Defines the browser agent's model. Select it with `systems: {agent: {model: ui_navigator, nodes: 9}}`."""

from functools import partial

from models.agentflow import ENGINE_EVENTS, EngineParts, default_node_count, deploy, roles_of, validate_node_count
from models.patterns.assumptions import crashes_only
from models.ui_navigator import events
from models.ui_navigator.aliases import ALIASES
from models.ui_navigator.clients import VERBS, User
from models.ui_navigator.invariants import CHECKS
from models.ui_navigator.invariants.landmarks import LANDMARKS
from models.ui_navigator.mutants import MUTANTS
from models.ui_navigator.protocol.agent import Parts, program
from models.ui_navigator.protocol.planner import Planner
from models.ui_navigator.protocol.web_server import WebServer
from models.ui_navigator.settings import Settings
from sim import Model, System
from sim.parameters import Defaults

APPLICATION_NODES = 3
"""The browser, the planner and the web server."""


def build(system: System[Settings, Parts]) -> None:
    """Deploy the workflow engine, the browser, the planner, the web server and the users."""
    settings = system.parameters
    parts = system.parts(Parts())  # the component classes, which mutation tests replace
    browser, planner, web_server = system.servers[-APPLICATION_NODES:]
    workflow_server, _ = deploy(
        system, settings, EngineParts(), program(settings, parts, browser, planner), APPLICATION_NODES
    )
    system.server(browser, partial(parts.browser, settings, web_server, parts.page))
    system.server(planner, partial(Planner, settings))
    system.server(web_server, partial(WebServer, settings))
    for script in system.scripts:
        system.client(script.client, partial(User, workflow_server, script))


def defaults(settings: Settings) -> Defaults:
    """Tasks get one minute instead of five, which shortens the settle phase that `liveness` needs."""
    parameters = {} if {"time_max", "patience"} & settings.model_fields_set else {"time_max": "60s", "patience": "120s"}
    return Defaults(
        default_node_count(settings, APPLICATION_NODES), parameters, rate="1/s", timeout_ns=settings.patience
    )


MODEL = Model(
    name="ui_navigator",
    about="UI-Navigator: a browser agent on AgentFlow; irreversible acts once, verified on the server",
    build=build,
    parameters=Settings,
    verbs=VERBS,
    validate=partial(validate_node_count, others=APPLICATION_NODES),
    defaults=defaults,
    assumptions=crashes_only,
    checks=CHECKS,
    landmarks=LANDMARKS,
    roles=roles_of(),  # the groups of workflow engine nodes that a fault can target
    mutants=MUTANTS,
    events=[events, *ENGINE_EVENTS],
    aliases=ALIASES,
)
