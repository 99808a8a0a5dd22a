"""Derives the names of the simulated servers and clients, and each client's workload (`Script`), from a scenario."""

from contextlib import suppress

from pydantic import ValidationError

from sim.model import Model, Parameters, Software, System, find_model
from sim.scenario.schema import Scenario, SystemEntry, WorkloadEntry
from sim.world.quantities import DURATION
from sim.world.script import Phase, Script, Step

REQUEST_CHECKS = ("all-or-nothing", "no-double-effect", "request-ends", "healthy")
"""The checks that a workload of recorded requests brings."""
_SOFTWARE_OF_BUILDS: dict[tuple[object, int, str], Software] = {}


def model_of(entry: SystemEntry) -> Model:
    """Return a system's model, with the checks, roles and mutants that its parameters add."""
    return find_model(entry.model).extended(entry.parameters)


def server_names(scenario: Scenario) -> dict[str, tuple[str, ...]]:
    """Return the server names by system: n1, n2, ... or, with several systems, kv/n1, kv/n2, ..."""
    single_system = len(scenario.systems) == 1
    names = {}
    for name, entry in scenario.systems.items():
        first = find_model(entry.model).first_server_number
        names[name] = tuple(f"n{i}" if single_system else f"{name}/n{i}" for i in range(first, first + entry.nodes))
    return names


def fixed_roles(scenario: Scenario) -> dict[str, tuple[str, ...]]:
    """Return the servers of each role that never moves, in all systems."""
    roles: dict[str, tuple[str, ...]] = {}
    for system, servers in server_names(scenario).items():
        entry = scenario.systems[system]
        model = find_model(entry.model)
        if model.fixed_roles is Model.fixed_roles:
            continue
        with suppress(ValidationError):  # validation reports it
            parameters = model.parameters.model_validate(dict(entry.parameters))
            if not any(model.validate(parameters, entry.nodes)):
                for role, holders in model.fixed_roles(parameters, servers).items():
                    roles[role] = (*roles.get(role, ()), *holders)
    return roles


def servers_for_faults(scenario: Scenario) -> dict[str, tuple[str, ...]]:
    """Like `server_names`, without the systems that only hold tests."""
    spared = scenario.tests.spare if scenario.tests else ()
    return {system: names for system, names in server_names(scenario).items() if system not in spared}


def driver_name(scenario: Scenario) -> str:
    """Return the client node of `tests.singleton`, or "" if there is none."""
    if scenario.tests is None or not scenario.tests.singleton:
        return ""
    return "tests" if len(scenario.systems) == 1 else f"{scenario.tests.system or next(iter(scenario.systems))}/tests"


def recorded_workload(scenario: Scenario) -> WorkloadEntry | None:
    return next((entry for entry in scenario.workload if entry.requests is not None), None)


def has_leader(scenario: Scenario) -> bool:
    return any(map(names_its_leader, scenario.systems.values()))


def names_its_leader(entry: SystemEntry) -> bool:
    """Return whether random faults can select the system's leader."""
    return "leader" in model_of(entry).roles_with(entry.parameters) and not hides_its_leader(entry)


def hides_its_leader(entry: SystemEntry) -> bool:
    return find_model(entry.model).hides_leader_from_nemesis and entry.defaults != "model"


def quorum_systems(scenario: Scenario) -> list[str]:
    """Return the systems of real programs that promise to work while a minority of their servers is down."""
    return [
        name
        for name, entry in scenario.systems.items()
        if entry.nodes > 2 and find_model(entry.model).needs_only_majority(entry.parameters)
    ]


def software_of(entry: SystemEntry) -> Software:
    """Return what a system's nodes run. If its model does not declare that, look at what `build` does."""
    model = find_model(entry.model)
    if model.runs is not None:
        return model.runs
    key = (model.build, entry.nodes, repr(entry.parameters))
    if key not in _SOFTWARE_OF_BUILDS:
        _SOFTWARE_OF_BUILDS[key] = _built_software(model, entry)
    return _SOFTWARE_OF_BUILDS[key]


def _built_software(model: Model, entry: SystemEntry) -> Software:
    servers = [f"n{model.first_server_number + index}" for index in range(entry.nodes)]
    system = System("", servers, Parameters(), scripts=[Script("c1")])
    with suppress(Exception):  # validation or the run reports it
        system.parameters = model.parameters.model_validate(dict(entry.parameters))
        model.build(system)
    return "mixed" if system.must_recover else "maelstrom" if system.runs_programs else "actors"


def runs_programs(scenario: Scenario) -> bool:
    """Return whether any system has real programs."""
    return any(software_of(entry) != "actors" for entry in scenario.systems.values())


def suits_snapshots(scenario: Scenario) -> bool:
    """Models may share state with their clients."""
    return all(find_model(entry.model).is_program for entry in scenario.systems.values())


def may_share_boot(scenario: Scenario) -> bool:
    """Return whether a seed may be given a `boot_seed`."""
    is_kept = scenario.nemesis is not None and "boot_seed" in scenario.nemesis.keep
    return scenario.count_from == "ready" and scenario.boot_seed is None and not is_kept and suits_snapshots(scenario)


def scripts(scenario: Scenario) -> dict[str, list[Script]]:
    """Return the client workloads by system. Clients are c1, c2, ... or, with several systems, kv/c1, kv/c2, ..."""
    single_system = len(scenario.systems) == 1
    by_system: dict[str, list[Script]] = {name: [] for name in scenario.systems}
    for entry in scenario.workload:
        system = entry.system or next(iter(scenario.systems))
        if system not in by_system:
            continue  # validation reports the unknown system
        prefix = "" if single_system else f"{system}/"
        by_system[system] += _scripts_of(scenario, entry, system, prefix, len(by_system[system]))
    return by_system


def client_names(scenario: Scenario) -> tuple[str, ...]:
    """Return the names of all clients, in order. The workloads must be valid."""
    names = (script.client for group in scripts(scenario).values() for script in group)
    return (*names, *filter(None, [driver_name(scenario)]))


def _scripts_of(
    scenario: Scenario, entry: WorkloadEntry, system: str, prefix: str, clients_before: int
) -> list[Script]:
    if entry.requests is not None:
        return [Script(f"{prefix}c1", timeout_ns=entry.timeout, literal=(), system=system)]
    if entry.operations is not None:
        return _explicit_scripts(entry, system, prefix)
    # By default, all of the model's operation types (`verbs`, such as get and put) have the same weight.
    own = scenario.systems[system]
    mix = entry.mix or dict.fromkeys(find_model(own.model).with_parameters(own.parameters).verbs, 1)
    rate = max(1, entry.rate // entry.clients)
    return [
        Script(
            f"{prefix}c{clients_before + i}",
            mix,
            entry.keys,
            rate_mhz=rate,  # millihertz: operations per 1,000 s
            timeout_ns=entry.timeout,
            literal=None,  # no explicit list of steps: they are drawn at random
            system=system,
            until_ns=entry.until,
            phases=tuple(
                Phase(one.at, one.at + one.for_, one.reads, one.rate and max(1, one.rate // entry.clients))
                for one in entry.phases
            ),
            surge=entry.surge,
            surge_until_ns=scenario.duration - scenario.settle,
        )
        for i in range(1, entry.clients + 1)
    ]


def _explicit_scripts(entry: WorkloadEntry, system: str, prefix: str) -> list[Script]:
    """Build a script for each client that appears in the explicit list of `operations`."""
    steps: dict[str, list[Step]] = {}
    for operation in entry.operations or ():
        client = f"{prefix}{operation.get('client', 'c1')}"
        verb = next(key for key in operation if key not in ("at", "client"))
        steps.setdefault(client, []).append(_step(verb, operation[verb], DURATION.parse(operation["at"])))
    return [Script(name, timeout_ns=entry.timeout, literal=tuple(steps[name]), system=system) for name in sorted(steps)]


def _step(verb: str, arguments: object, at_ns: int) -> Step:
    """Build a step. The first argument is the key; the rest is a value, or a tuple such as (old, new)."""
    values = arguments if isinstance(arguments, list) else [arguments]
    key, operands = str(values[0]), [None if value is None else str(value) for value in values[1:]]
    return Step(
        verb, key, None if not operands else operands[0] if len(operands) == 1 else tuple(operands), at_ns=at_ns
    )
