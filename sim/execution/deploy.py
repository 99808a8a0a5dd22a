"""Builds the simulated world of a scenario: its network, servers, clients and clocks."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import date
from functools import partial

from sim.faults.selectors import Roster, resolve
from sim.model import Model, System
from sim.scenario.deployment import (
    driver_name,
    hides_its_leader,
    model_of,
    recorded_workload,
    scripts,
    server_names,
    servers_for_faults,
)
from sim.scenario.effects import effect_rules
from sim.scenario.folders import folders_near, local_or_bundled
from sim.scenario.roles import decrypts_https, roles_of
from sim.scenario.schema import NetworkEntry, Scenario
from sim.world.actor import Actor
from sim.world.disk.profiles import PROFILES
from sim.world.distributions import Distribution
from sim.world.link_rule import LinkRule
from sim.world.streams import Stream
from sim.world.topology import Topology
from sim.world.units import SECOND
from sim.world.world import Cost, ProgramSetting, Setting, World


@dataclass(frozen=True)
class Deployment:
    """One entry of the scenario's `systems:`, with the model that built it."""

    model: Model
    system: System


def deploy(
    scenario: Scenario,
    now: Callable[[], int] = lambda: 0,
    path: str = "scenario.yaml",
    origin: Callable[[], int] = lambda: 0,
    has_restarted: Callable[[str], bool] = lambda _: False,
) -> list[Deployment]:
    """Let each system's model register its actor factories.

    `now` returns the ns since the world's `origin`, and `path` is that of the scenario's file.
    """
    workloads, servers = scripts(scenario), server_names(scenario)
    deployments, folders = [], folders_near(str(local_or_bundled(path)))
    for name, entry in scenario.systems.items():
        model = model_of(entry)
        parameters = model.parameters.model_validate(dict(entry.parameters))
        mutant = None if entry.mutant is None else model.mutants[entry.mutant]
        own = [replace(script, now=now, origin=origin) for script in workloads[name]]
        if scenario.restarted_clients == "resume":
            own = [replace(script, has_resumed=partial(has_restarted, script.client)) for script in own]
        system = System(name, servers[name], parameters, mutant, own)
        system.folders = folders
        model.build(system)
        if (tests := scenario.tests) and tests.singleton and name == (tests.system or next(iter(scenario.systems))):
            from sim.programs.model_builder import put_test_driver  # a run of models does not load it

            put_test_driver(
                system, driver_name(scenario), tests.singleton, tests.environment, like_its_servers=bool(tests.system)
            )
        if own and recorded_workload(scenario) is not None:
            from sim.recorded.judge import put_replay  # a run of models does not load it

            put_replay(system, scenario)
        deployments.append(Deployment(model, system))
    return deployments


def build_world(
    scenario: Scenario,
    seed: int,
    deployments: Sequence[Deployment],
    *,
    keep_trace: bool | range,
    is_reseedable: bool = False,
) -> World:
    """Create the world with all nodes, without booting it."""
    world = World(
        seed if scenario.boot_seed is None else scenario.boot_seed, _world_setting(scenario, keep_trace, is_reseedable)
    )
    zones = _zones(scenario, deployments)
    for deployment in deployments:
        for name, (factory, is_client) in deployment.system.factories.items():
            system, zone = deployment.system.name, zones.get(name, "")
            world.add(name, factory, system=system, zone=zone, is_client=is_client)
    _set_clocks(scenario, world)
    for source, target in scenario.network.missing:
        world.network.cut(source, target)
        world.network.cut(target, source)
    return world


def roster(scenario: Scenario, deployments: Sequence[Deployment], world: World) -> Roster:
    """Return the nodes among which faults select their targets. A role such as `leader` is looked up on each use."""

    def role(name: str) -> tuple[str, ...]:
        return _nodes_in_role(deployments, world, name)

    return _roster(scenario, deployments, role)


def without_spared(whole: Roster, scenario: Scenario) -> Roster:
    """Return the roster for faults, to which a server that only holds tests is a client."""
    if scenario.tests is None:
        return whole
    servers = tuple(name for names in servers_for_faults(scenario).values() for name in names)
    spared = (name for name in whole.servers if name not in servers)
    return replace(whole, servers=servers, clients=(*whole.clients, *spared))


def for_nemesis(whole: Roster, scenario: Scenario) -> Roster:
    """Return the roster for random faults. See `Model.hides_leader_from_nemesis`."""
    servers = server_names(scenario)
    hidden = {name for system, entry in scenario.systems.items() if hides_its_leader(entry) for name in servers[system]}

    def role(name: str) -> tuple[str, ...]:
        return tuple(node for node in whole.role(name) if name != "leader" or node not in hidden)

    return replace(whole, role=role) if hidden else whole


def servers_in_order(deployments: Sequence[Deployment]) -> tuple[str, ...]:
    """Return the servers as n1, n2, ... for display. A model may create them in another order, or add its own."""
    names: dict[str, None] = {}
    for system in (deployment.system for deployment in deployments):
        created = [name for name, (_, is_client) in system.factories.items() if not is_client]
        names |= dict.fromkeys((*filter(set(created).__contains__, system.servers), *created))
    return tuple(names)


def _roster(
    scenario: Scenario, deployments: Sequence[Deployment], role: Callable[[str], tuple[str, ...]] | None = None
) -> Roster:
    names = [
        (name, is_client) for deployment in deployments for name, (_, is_client) in deployment.system.factories.items()
    ]
    servers = tuple(name for name, is_client in names if not is_client)
    clients = tuple(name for name, is_client in names if is_client)
    only_system = deployments[0].system.name if len(deployments) == 1 else ""
    if role is None:
        return Roster(servers, clients, role=partial(_nodes_in_role, deployments, None), system=only_system)
    return Roster(servers, clients, _zones(scenario, deployments), role, only_system)


def _nodes_in_role(deployments: Sequence[Deployment], world: World | None, role: str) -> tuple[str, ...]:
    """Without a world, only the roles that never move have nodes."""
    holders: list[str] = []
    for deployment in deployments:
        select = deployment.model.roles_with(vars(deployment.system.parameters)).get(role)
        system = deployment.system
        if select is not None and world is not None:
            holders += select(_running_actors(world, system.servers))
        else:
            holders += deployment.model.fixed_roles(system.parameters, system.servers).get(role, ())
    return tuple(holders)


def _running_actors(world: World, names: Sequence[str]) -> Mapping[str, Actor]:
    """Return the actors of the named nodes that are up and have run their `on_start`."""
    nodes = ((name, world.nodes[name]) for name in names)
    return {name: node.actor for name, node in nodes if node.actor is not None and node.booted}


def _world_setting(scenario: Scenario, keep_trace: bool | range, is_reseedable: bool) -> Setting:
    network = scenario.network
    return Setting(
        latency=network.latency,
        topology=_topology(network),
        rule=_base_rule(network),
        fifo=network.fifo,
        loopback=network.loopback,
        disk=replace(
            PROFILES[scenario.machines.disk],
            filesystem=scenario.machines.filesystem,
            commit_interval_ns=scenario.machines.commit_interval,
        ),
        restart_after=scenario.machines.restart,
        keep_trace=keep_trace,
        reseeds=tuple((entry.at, entry.seed) for entry in scenario.reseed),
        is_reseedable=is_reseedable or scenario.boot_seed is not None,
        programs=ProgramSetting(
            boot_unix_ns=(scenario.date - date(1970, 1, 1)).days * 24 * 3600 * SECOND,
            accepted_refusals=scenario.accept_refusals,
            strict_sockets=scenario.network.sockets == "strict",
            verify_ns_max=scenario.limits.verify,
            busy_ns_max=scenario.limits.busy,
            aliases=tuple(
                (alias, name) for name, one in scenario.systems.items() for alias in (*one.aliases, *one.https)
            ),
            https={name: one.https for name, one in scenario.systems.items() if one.https},
            shuffles_lookups=scenario.lookups == "shuffled",
            has_tests=scenario.tests is not None,
            decrypts_https=decrypts_https(scenario),
            http2=scenario.network.http2,
            effects=effect_rules(scenario),
            external_systems=tuple(name for name, role in roles_of(scenario).items() if role == "external"),
            costs={
                name: Cost(cost.start, cost.request, cost.chunk, cost.path)
                for name, entry in scenario.systems.items()
                if (cost := entry.cost) is not None
            },
        ),
    )


def _base_rule(network: NetworkEntry) -> LinkRule | None:
    """Return the impairments that the network has even without faults, or None."""
    rule = LinkRule(
        "network", loss=network.loss, duplicate=network.duplicate, reorder=network.reorder, window=network.window,
        corrupt=network.corrupt, bandwidth=network.bandwidth,
    )  # fmt: skip
    is_perfect = not (rule.loss or rule.duplicate or rule.reorder or rule.corrupt or rule.bandwidth)
    return None if is_perfect else rule


def _topology(network: NetworkEntry) -> Topology | None:
    if network.zones is None:
        return None
    between: dict[tuple[str, str], Distribution] = {link.zones: link.latency for link in network.zones.links}
    return Topology(network.latency, between)


def _zones(scenario: Scenario, deployments: Sequence[Deployment]) -> dict[str, str]:
    """Map each node to its zone. Zone selectors are resolved once, before the run."""
    zones = scenario.network.zones
    if zones is None:
        return {}
    all_nodes, unused_stream = _roster(scenario, deployments), Stream(0, "zones")
    return {
        name: zone for zone, members in zones.members.items() for name in resolve(members, all_nodes, unused_stream)
    }


def _set_clocks(scenario: Scenario, world: World) -> None:
    """Give each server's clock a random offset and drift within the scenario's bounds."""
    entry = scenario.machines.clock
    for name, node in world.nodes.items():
        if node.is_client or not (entry.offset or entry.drift):
            continue
        stream = world.stream("node", name, "clock")
        node.clock.jump(stream.between(-abs(entry.offset), abs(entry.offset)))
        node.clock.set_drift(stream.between(-abs(entry.drift), abs(entry.drift)))
