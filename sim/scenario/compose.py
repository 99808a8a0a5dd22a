"""Adds the services of a Compose file to a parsed scenario, each as a system."""

import os
import shlex
from collections.abc import Sequence
from contextlib import suppress
from copy import deepcopy
from itertools import count
from typing import Any

import yaml

from sim.model import UnknownModel, find_model
from sim.output.suggestions import did_you_mean
from sim.programs.containers.compose import (
    Json,
    Project,
    Service,
    add_one_off,
    aliases_of,
    is_awaited_job,
    read_project,
    replicas_of,
    sources_of,
)
from sim.programs.host import Unavailable
from sim.scenario.errors import Problem, ScenarioErrors
from sim.scenario.folders import folders_near, local_or_bundled
from sim.scenario.schema import ComposeEntry
from sim.scenario.yaml_text import Document


def find_files(entry: ComposeEntry, path: str) -> list[str]:
    """Return the Compose files of the scenario at `path`. Raise Unavailable."""
    found = []
    for name in entry.files:
        places = (os.path.normpath(os.path.join(folder, name)) for folder in folders_near(str(local_or_bundled(path))))
        found.append(next(filter(os.path.isfile, places), ""))
        if not found[-1]:
            raise Unavailable(f"there is no file {name!r} beside the scenario")
    return found


def add_services(document: Document, entry: ComposeEntry, path: str) -> tuple[str, ...]:
    """Complete the document's `systems`. Return notes on what has no effect, or raise ScenarioErrors."""
    data: Any = document.data

    def problem(message: str, *where: str) -> Problem:
        return Problem(path, *document.position(where), ".".join(where), message)

    try:
        files = find_files(entry, path)
        project = read_project(files, entry.profiles)
    except Unavailable as error:
        raise ScenarioErrors([problem(str(error), "compose")]) from None
    known, given = project.model.get("services") or {}, data.get("systems") or {}
    if not isinstance(given, dict) or not all(map(_is_well_formed, given.values())):
        expected = "expected a mapping such as {web: {parameters: {environment: {DEBUG: 1}}}}"
        raise ScenarioErrors([problem(expected, "systems")])
    try:
        one_offs = _add_one_offs(project, entry, files)
    except (ValueError, Unavailable) as error:
        raise ScenarioErrors([problem(str(error), "compose", "run")]) from None
    named = [(name, "compose", "without") for name in entry.without]
    named += [(name, "systems", name) for name, own in given.items() if "model" not in own]
    problems = [
        problem(f"there is no service {name!r}{did_you_mean(name, tuple(known))}", *where)
        for name, *where in named
        if name not in known
    ]
    counts = {name: given.get(name, {}).get("nodes", replicas_of(one)) for name, one in known.items()}
    for name, replicas in counts.items():
        if isinstance(replicas, int):  # the scenario's count decides whether a volume is shared
            known[name].setdefault("deploy", {})["replicas"] = replicas
    present = [name for name in known if name not in entry.without and counts[name]]
    running = [name for name in present if not _replaces(given.get(name, {}))]
    folders = folders_near(str(local_or_bundled(path)))
    own = {name: _own_parameters(given.get(name, {})) for name in running}
    jobs = [
        name for name in running if own[name].get("job", name in one_offs or is_awaited_job(project, name, running))
    ]
    services = {name: Service(project, name, running, present, own[name], folders, jobs) for name in running}
    for name, service in services.items():
        problems += [_in_file(files, one_offs.get(name, name), *one) for one in sorted(service.problems)]
    if problems:
        raise ScenarioErrors([*dict.fromkeys(problems)])
    for name, origin in one_offs.items():
        if name in services:  # it must reach the same database as its service
            variables = given.get(origin, {}).get("parameters", {}).get("environment", {})
            services[name].parameters["environment"] |= variables
    data["systems"] = {name: _system(project, name, services.get(name), given.get(name, {})) for name in present}
    data["systems"] |= {name: own for name, own in given.items() if name not in present and "model" in own}
    for name in present:
        document.positions.setdefault(("systems", name), document.position(("compose",)))
    unused = "; ".join(f"{name}: {', '.join(sorted(one.unused))}" for name, one in services.items() if one.unused)
    return (
        *(f"Compose says: {line}" for line in project.warnings),
        *([f"without effect in {unused}"] if unused else []),
    )


def _add_one_offs(project: Project, entry: ComposeEntry, files: Sequence[str]) -> dict[str, str]:
    """Add the jobs of `compose.run` to the project, and return the service of each. Raise ValueError."""
    known, added = project.model.get("services") or {}, dict[str, str]()
    definitions = deepcopy(known)
    for line in entry.run:
        origin, *command = shlex.split(line) or [""]
        if origin not in definitions:  # `docker compose run` enables the profile of its service
            every_profile = read_project(files, ["*"]).model
            definitions = every_profile["services"] | definitions
            for kind in ("secrets", "configs"):
                project.model[kind] = every_profile.get(kind, {}) | project.model.get(kind, {})
        if origin not in definitions:
            hint = did_you_mean(origin, tuple(definitions))
            raise ValueError(f"expected a service and its command, without options, found {origin!r}{hint}")
        name = next(
            name for number in count(1) if (name := f"{origin}-run" + (f"-{number}" if number > 1 else "")) not in known
        )
        add_one_off(project, name, [origin, *command], definitions)
        added[name] = origin
    return added


def _own_parameters(system: Json) -> Json:
    parameters: Json = system.get("parameters", {})
    return {"job": True, **parameters} if system.get("role") == "job" else parameters


def _is_well_formed(system: Any) -> bool:
    parameters = system.get("parameters", {}) if isinstance(system, dict) else None
    return isinstance(parameters, dict) and isinstance(parameters.get("environment", {}), dict)


def _replaces(system: Json) -> bool:
    """An entry with a model and a program of its own takes the place of a service. Any other one changes it."""
    if not system.get("model"):
        return False
    with suppress(UnknownModel):  # validation reports it
        model = find_model(str(system["model"]))
        if model.is_program and "command" in model.parameters.model_fields:
            return not system.get("parameters", {}).keys().isdisjoint({"main", "command", "container"})
    return True


def _system(project: Project, name: str, service: Service | None, given: Json) -> Json:
    system = {"aliases": aliases_of(project, name), **given}
    if service is None:
        return system
    own = given.get("parameters", {})
    parameters = service.parameters | own
    parameters["environment"] = service.parameters["environment"] | own.get("environment", {})
    return {
        "model": "program",
        "nodes": replicas_of(project.model["services"][name]),
        **system,
        "parameters": parameters,
    }


def _in_file(files: Sequence[str], service: str, key: str, message: str) -> Problem:
    """Place a problem in the file that has most of its key."""
    path = ("services", service, *key.split("."))
    places = [(0, files[0], 1, 1)]
    for file in (one for one in sources_of(files) if one in files or one.endswith((".yml", ".yaml"))):
        with (
            suppress(OSError, yaml.YAMLError, StopIteration, TypeError, ValueError, AttributeError),
            open(file, "rb") as text,
        ):
            node: Any = yaml.compose(text, yaml.SafeLoader)
            for depth, part in enumerate(path, 1):
                name, node = next((name, value) for name, value in node.value if name.value == part)
                places.append((depth, file, name.start_mark.line + 1, name.start_mark.column + 1))
    _, file, line, column = max(reversed(places), key=lambda place: place[0])
    return Problem(os.path.relpath(file), line, column, ".".join(path), message)
