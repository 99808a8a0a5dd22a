"""The role of each system, which decides the faults that it gets. A scenario declares it, or it is inferred."""

import re

from sim.faults.fault import FAULTS
from sim.faults.http import Http
from sim.model import SystemRole, find_model
from sim.scenario.deployment import server_names, servers_for_faults, software_of
from sim.scenario.schema import Scenario, SystemEntry


def roles_of(scenario: Scenario) -> dict[str, SystemRole]:
    """Return the role of each system that gets faults."""
    return {name: scenario.systems[name].role or _inferred(scenario, name) for name in servers_for_faults(scenario)}


def _inferred(scenario: Scenario, name: str) -> SystemRole:
    entry = scenario.systems[name]
    model = find_model(entry.model)
    if entry.parameters.get("job"):
        return "job"
    if model.default_role is not None:
        return model.default_role
    if len(scenario.systems) == 1 and entry.nodes > 1:  # a cluster that stands alone replicates its own data
        return "store"
    if scenario.roles_from == "dependencies":
        return "store" if name in depended_on(scenario) else "service"
    if entry.https and len(scenario.systems) > 1:
        return "external"
    return "store" if software_of(entry) == "actors" or _runs_a_known_store(entry) else "service"


def _runs_a_known_store(entry: SystemEntry) -> bool:
    from sim.stores.table import ROLE_IMAGES  # a run of models does not load it

    return program_of(entry) in ROLE_IMAGES


def program_of(entry: SystemEntry) -> str:
    """Return the name of a system's program or image, or "" if it is not known.

    An image of a store is often used for its client tools, so a `command` that names a program decides.
    """
    program = next(iter(words_of(entry, "command")), "")
    if program and not program.startswith("-"):
        return program.rpartition("/")[2]
    image = str(entry.parameters.get("container", "")).partition("@")[0]
    return "" if words_of(entry, "entrypoint") else re.split(r"[:.]", image.rpartition("/")[2])[0]


def words_of(entry: SystemEntry, parameter: str) -> list[str]:
    """Return a parameter that is written as a list or as one line."""
    value = entry.parameters.get(parameter)
    return value.split() if isinstance(value, str) else [*map(str, value)] if isinstance(value, list) else []


def dependencies_of(entry: SystemEntry) -> list[str]:
    return [*words_of(entry, "depends_on"), *words_of(entry, "starts_after")]


def depended_on(scenario: Scenario) -> set[str]:
    """Return the systems for which a system that gets faults waits."""
    return {needed for name in servers_for_faults(scenario) for needed in dependencies_of(scenario.systems[name])}


def external_servers(scenario: Scenario) -> tuple[str, ...]:
    names = server_names(scenario)
    return tuple(node for system, role in roles_of(scenario).items() if role == "external" for node in names[system])


def decrypts_https(scenario: Scenario) -> bool:
    """Decrypting changes the bytes on the wire, so a scenario that needs none of it keeps its earlier runs."""
    if scenario.network.https is not None:
        return scenario.network.https == "decrypted"
    stubs, nemesis = [name for name, entry in scenario.systems.items() if entry.https], scenario.nemesis
    if not stubs:
        return False
    is_drawn = nemesis is not None and (nemesis.requests or Http.verb in (*nemesis.kinds, *nemesis.also))
    return (
        (is_drawn and FAULTS[Http.verb] is Http)
        or any(isinstance(entry.fault, Http) for entry in scenario.faults)
        or any(scenario.systems[name].cost or roles_of(scenario).get(name) == "external" for name in stubs)
    )


def jobs_under_test(scenario: Scenario) -> list[str]:
    """Return the jobs that start with the scenario's times, so that they get their faults while they run."""
    tests = scenario.tests
    if scenario.jobs_start == "boot" or (tests is not None and tests.awaits_setup):  # a job may report the set-up
        return []
    needed = {name for entry in scenario.systems.values() for name in dependencies_of(entry)}
    return [name for name, role in roles_of(scenario).items() if role == "job" and name not in needed]


def doubtful_roles(scenario: Scenario) -> str:
    """Return a note if `roles_from: dependencies` makes stores of systems that may be services, or else ""."""
    if scenario.nemesis is None or not scenario.nemesis.episodes or scenario.roles_from != "dependencies":
        return ""
    by_software = roles_of(scenario.model_copy(update={"roles_from": "software"}))
    names = [name for name, role in roles_of(scenario).items() if role == "store" and by_software[name] == "service"]
    advice = "a service needs `role: service` or `version: 3`"
    return f"treated as stores only because others depend on them: {', '.join(names)}; {advice}" if names else ""
