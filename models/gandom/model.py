"""Defines the bakery model for scenarios: `systems: {bakery: {model: gandom, nodes: 7}}`."""

from collections.abc import Callable, Iterable, Mapping
from functools import partial

from models.gandom import events
from models.gandom.aliases import ALIASES
from models.gandom.clients.client import ARGUMENT_COUNTS, BakeryClient
from models.gandom.invariants import CHECKS
from models.gandom.invariants.landmarks import LANDMARKS
from models.gandom.mutants import MUTANTS
from models.gandom.protocol.admin import Admin
from models.gandom.protocol.parts import Parts
from models.gandom.protocol.provider import Provider
from models.gandom.protocol.scanner import Scanner
from models.gandom.protocol.site.node import Site
from models.gandom.protocol.topology import assign_roles, count_sites
from models.gandom.settings import Settings
from models.patterns.assumptions import crashes_only
from sim import SECOND, Actor, Model, System
from sim.parameters import Defaults

SITES_MIN = 2
"""Sites are the servers that sell stock. There must be the office and at least one storefront."""


def build(system: System[Settings, Parts]) -> None:
    settings = system.parameters
    parts = system.parts(Parts())  # the component classes, which mutation tests replace
    topology = assign_roles(system.servers, settings)
    for name in topology.sites:
        system.server(name, partial(Site, settings, topology, parts))
    system.server(topology.provider, partial(Provider, settings))
    for name in topology.admins:
        system.server(name, partial(parts.admin, settings, topology.sites))
    for name in topology.scanners:
        system.server(name, partial(Scanner, settings, topology.office))
    for number, script in enumerate(system.scripts):
        system.client(script.client, partial(BakeryClient, topology, script, settings, number))


def _office(actors: Mapping[str, Actor]) -> list[str]:
    return [name for name, actor in actors.items() if isinstance(actor, Site) and actor.sites[0] == name]


def _shops(actors: Mapping[str, Actor]) -> list[str]:
    return [name for name, actor in actors.items() if isinstance(actor, Site) and actor.sites[0] != name]


def _of_kind(kind: type[Actor]) -> Callable[[Mapping[str, Actor]], list[str]]:
    def find(actors: Mapping[str, Actor]) -> list[str]:
        return [name for name, actor in actors.items() if isinstance(actor, kind)]

    return find


def validate(settings: Settings, servers: int) -> Iterable[tuple[str, str]]:
    """Yield (parameter, error message) for each setting that cannot work."""
    sites = count_sites(servers, settings)
    if sites < SITES_MIN:
        others = f"a provider, {settings.admins} admins and {settings.scanners} scanners"
        yield "admins", f"{others} leave {max(0, sites)} of {servers} servers; office and storefront need {SITES_MIN}"
    if settings.webhook_lost and not settings.poll:
        yield "webhook_lost", "poll: 0s turns polling off, so an order whose webhook is lost would wait for ever"
    if settings.contact <= settings.sync:
        yield "contact", "must be longer than the interval 'sync', or peers would time out between two sync rounds"


def defaults(settings: Settings) -> Defaults:
    """Most operations are those of customers. Orders expire, and payments are polled, within a short run."""
    nodes = SITES_MIN + 2 + settings.admins + settings.scanners  # with a second storefront and the provider
    mix = dict.fromkeys(ARGUMENT_COUNTS, 1) | {"order": 6, "collect": 3, "serve": 6}
    return Defaults(nodes, {"expiry": "15s", "poll": "5s"}, rate="2/s", mix=mix, timeout_ns=5 * SECOND)


MODEL = Model(
    name="gandom",
    about="Gandom Bakery: storefronts and office with one stock, payments, webhooks, admins' tabs, scanners",
    build=build,
    parameters=Settings,
    verbs=ARGUMENT_COUNTS,  # the operations of clients, each with its number of arguments
    validate=validate,
    defaults=defaults,
    assumptions=crashes_only,
    checks=CHECKS,
    landmarks=LANDMARKS,  # rare situations that a scenario can require its runs to reach
    roles={
        "leader": _office,
        "office": _office,
        "shop": _shops,
        "provider": _of_kind(Provider),
        "admin": _of_kind(Admin),
        "scanner": _of_kind(Scanner),
    },
    events=[events],
    aliases=ALIASES,
    mutants=MUTANTS,
)
