"""Identifies the code that produces a run: the versions of Python and of the dependencies, and a source hash.

The hash covers `sim`, `models`, and the user's modules with their imports. Each worker process compares its code
version with that of the main process, so that results from different code are never mixed.
"""

import os
import platform
import re
import socket
from collections.abc import Iterator
from dataclasses import dataclass, field, fields
from functools import cache
from hashlib import blake2b, sha256
from importlib.metadata import PackageNotFoundError, distribution, packages_distributions
from pathlib import Path

from sim.execution.imports import imported_by
from sim.faults.call import Call
from sim.model import find_model
from sim.scenario.folders import folders_near
from sim.scenario.loader import LoadedScenario
from sim.scenario.schema import Scenario
from sim.scenario.user_modules import add_import_paths, after_switch
from sim.world.own_names import ENGINE_PACKAGE, MODELS_PACKAGE, top_package

DEPENDENCIES = ("simpy", "msgspec", "pydantic", "PyYAML", "networkx", "numpy")


@dataclass(frozen=True)
class CodeVersion:
    """Processes with equal code versions produce equal results. `host` is not compared."""

    python: str
    packages: tuple[str, ...]
    code: str  # the hash of the source
    host: str = field(default="", compare=False)

    @property
    def key(self) -> str:
        """A hash of the compared fields, as 12 hex digits."""
        return blake2b(repr((self.python, self.packages, self.code)).encode(), digest_size=6).hexdigest()

    def differences(self, other: "CodeVersion") -> list[tuple[str, str, str]]:
        """Return (field, this value, other value) for each field that differs."""
        differing = []
        for attribute in fields(self):
            here, there = getattr(self, attribute.name), getattr(other, attribute.name)
            if attribute.compare and here != there:
                differing.append((attribute.name, *_differing(here, there)))
        return differing


def _differing(here: object, there: object) -> tuple[str, str]:
    """Format two values. For tuples, show only the differing elements."""
    if isinstance(here, tuple) and isinstance(there, tuple):
        return ", ".join(sorted({*here} - {*there})), ", ".join(sorted({*there} - {*here}))
    return str(here), str(there)


_PROGRAM_PARAMETERS = ("main", "client")
"""With these parameters, a model of programs names the user's Python modules."""


def user_modules_of(scenario: Scenario) -> tuple[str, ...]:
    """Return the user's modules that a scenario refers to for models, programs, faults, checks or predicates."""
    return tuple(sorted(set(_referenced_modules(scenario))))


def own_modules_of(loaded: LoadedScenario) -> tuple[str, ...]:
    """Like `user_modules_of`, and make these names mean the modules near this scenario, whatever was loaded since."""
    add_import_paths(folders_near(loaded.path))
    return user_modules_of(loaded.scenario)


def _referenced_modules(scenario: Scenario) -> Iterator[str]:
    for entry in scenario.systems.values():
        module, colon, _ = entry.model.partition(":")
        if colon:
            yield module
        elif top_package(built := find_model(module).build.__module__) != MODELS_PACKAGE:  # a third-party model
            yield built
        if find_model(entry.model).runs == "programs":
            yield from (
                str(entry.parameters[name]).partition(":")[0]
                for name in _PROGRAM_PARAMETERS
                if entry.parameters.get(name)
            )
    for fault in scenario.faults:
        if isinstance(fault.fault, Call):  # a fault that calls a function, given as `module:name`
            yield fault.fault.function.partition(":")[0]
    for check in scenario.checks:
        if check.name == "always":
            yield str(check.options["predicate"]).partition(":")[0]
    for kind in (*(type(item.fault) for item in scenario.faults), *(item.check_class for item in scenario.checks)):
        if top_package(kind.__module__) not in (ENGINE_PACKAGE, MODELS_PACKAGE):
            yield kind.__module__


@cache
def current_code_version(modules: tuple[str, ...] = ()) -> CodeVersion:
    """Return the code version of this process, including the user's `modules`. Files are read once."""
    packages = tuple(f"{name} {version}" for name, version in package_versions(modules).items())
    host = f"{socket.gethostname()} ({platform.system()})"
    return CodeVersion(platform.python_version(), packages, code_hash(modules), host)


after_switch.append(current_code_version.cache_clear)


def package_versions(modules: tuple[str, ...]) -> dict[str, str]:
    """Return the versions of Seedstorm's dependencies and of the installed packages that `modules` import."""
    imported = sorted({item for top in imported_by(modules).packages for item in _distributions(top)} - {*DEPENDENCIES})
    return {name: _version(name) for name in (*DEPENDENCIES, *imported)}


def _distributions(top: str) -> tuple[str, ...]:
    """Return the distributions that provide the top-level module `top`.

    Searching all distributions is slow, so first try the one with the same name as the module.
    """
    return (top,) if _version(top) != "absent" else tuple(packages_distributions().get(top, (top,)))


@cache
def _version(package: str) -> str:
    """Read the version from the head of the package's metadata. Parsing all of it takes milliseconds."""
    try:
        found = distribution(package)
    except PackageNotFoundError:
        return "absent"
    line = re.search(r"^Version: (\S+)", found.read_text("METADATA") or "", re.MULTILINE)
    return found.version if line is None else line[1]


def code_hash(modules: tuple[str, ...] = ()) -> str:
    """Hash the source of `sim`, `models` and the given user modules with their imports, to 12 hex digits."""
    digest = blake2b(_own_source_hash(), digest_size=6)
    for name, content in module_hashes(modules).items():
        digest.update(f"{name} {content}".encode())
    return digest.hexdigest()


@cache
def _own_source_hash() -> bytes:
    """Hash `sim` and `models`. Every `sim run` pays for this, so it avoids pathlib and buffered files."""
    root, digest = str(Path(__file__).parents[2]), sha256()
    for package in ("sim", "models"):
        for folder, children, names in os.walk(os.path.join(root, package)):
            children[:] = sorted(child for child in children if child != "__pycache__")
            for path in sorted(os.path.join(folder, name) for name in names if name.endswith(".py")):
                with open(path, "rb", buffering=0) as file:
                    source = file.read().replace(b"seedstorm.", b"")  # installed copies have this import prefix
                digest.update(path.removeprefix(root).replace(os.sep, "/").encode() + b"\0" + source + b"\0")
    return digest.digest()


def module_hashes(modules: tuple[str, ...]) -> dict[str, str]:
    """Return the source hash of each of these user modules and of the user modules that they import."""
    files = imported_by(modules).files
    return {name: blake2b(file.read_bytes(), digest_size=6).hexdigest() for name, file in files.items()}


def service_hashes(scenario: Scenario) -> dict[str, str]:
    """Hash each system of a scenario with `compose`, whose own text does not show what that file says."""
    return {
        name: blake2b(repr(entry).encode(), digest_size=6).hexdigest()
        for name, entry in (scenario.systems if scenario.compose else {}).items()
    }
