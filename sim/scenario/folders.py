"""Locates scenario files, and makes the user's modules near them (models, faults, checks) importable."""

import importlib
import os
import sys
from collections.abc import Callable
from importlib.machinery import PathFinder
from pathlib import Path
from types import ModuleType

from sim.aliases import MOVED_SCENARIOS
from sim.model import find_model
from sim.world.own_names import ENGINE_PACKAGE

SCENARIOS = "scenarios"
"""The name of a project's scenario folder. The project's modules are in its parent."""

after_switch: list[Callable[[], None]] = [find_model.cache_clear]
"""These clear what was cached by a module's name, when that name begins to mean a module in another folder."""

_ROOT = Path(__file__).parents[2]
_hidden: dict[tuple[str, str], dict[str, ModuleType]] = {}  # by folder and top-level name
_last_arranged: tuple[tuple[str, ...], list[str]] = ((), [])  # the folders, and `sys.path`


def folders_near(path: str) -> tuple[str, ...]:
    """Return the scenario's folder, the parent of the nearest `scenarios` folder, and the working directory."""
    directory = Path(path).resolve().parent
    projects = [folder.parent for folder in (directory, *directory.parents) if folder.name == SCENARIOS]
    return tuple(dict.fromkeys(map(str, (directory, *projects[:1], Path.cwd()))))


def add_import_paths(folders: tuple[str, ...]) -> None:
    """Add folders at the end of `sys.path`, so that a user's `models` package cannot shadow an installed one.

    One process may run several projects that each have a `client.py`. The modules of `folders` then replace the others.
    """
    global _last_arranged
    if not folders or _last_arranged == (folders, sys.path):
        return
    sys.path += [folder for folder in folders if folder not in sys.path]
    importlib.invalidate_caches()
    others = {entry: _names_in(entry) for entry in sys.path if _may_be_a_project(entry)}
    taken: set[str] = set()  # by a nearer folder
    switches = []
    for folder in folders:
        others.pop(folder, None)
        names = _names_in(folder) - taken
        for other, its_names in others.items():
            for name in sorted(names & its_names):
                if _has_module(folder, name) and _has_module(other, name):
                    taken.add(name)
                    switches += _move_behind(other, folder), _hide(other, name)
        for name in names - sys.modules.keys():  # the same objects return, because loaded scenarios hold their classes
            sys.modules.update(_hidden.pop((folder, name), {}))
    if any(switches):
        for clear in after_switch:
            clear()
    _last_arranged = (folders, [*sys.path])


def _may_be_a_project(entry: str) -> bool:
    """Return whether a scenario or pytest can have put this on `sys.path`. What is installed keeps its precedence."""
    kept = (*filter(None, os.environ.get("PYTHONPATH", "").split(os.pathsep)), _ROOT)
    is_installed = entry.endswith(("site-packages", "dist-packages")) or entry.startswith(os.path.dirname(os.__file__))
    return os.path.isabs(entry) and not is_installed and entry not in map(os.path.abspath, kept)


def _names_in(folder: str) -> set[str]:
    """Return the names that may be modules of the user. pytest looks after its own modules."""
    try:
        names = {name.removesuffix(".py") for name in os.listdir(folder)}
    except OSError:
        return set()
    return {name for name in names - {"conftest", "tests"} if not name.startswith(("__", "test_"))}


def _has_module(folder: str, name: str) -> bool:
    return name.isidentifier() and (Path(folder, f"{name}.py").is_file() or any(Path(folder, name).glob("*.py")))


def _move_behind(other: str, folder: str) -> bool:
    """Put `other` behind `folder` on `sys.path`. Return whether it had to move."""
    if sys.path.index(other) > sys.path.index(folder):
        return False
    sys.path[:] = [entry for entry in sys.path if entry != other]
    sys.path.insert(sys.path.index(folder) + 1, other)
    return True


def _hide(folder: str, top: str) -> bool:
    """Take a module and its submodules out of `sys.modules` if they are from this folder. Return whether they were."""
    family = {name: module for name, module in sys.modules.items() if name.partition(".")[0] == top}
    files = (Path(getattr(module, "__file__", None) or "") for module in family.values())
    if not any(file == Path(folder, f"{top}.py") or file.is_relative_to(Path(folder, top)) for file in files):
        return False
    _hidden[folder, top] = {name: sys.modules.pop(name) for name in family}
    return True


def engine_seen_from(folder: str | Path) -> str:
    """Return the import name of the simulator: `sim`, or `seedstorm.sim` if the user has a package `sim`."""
    spec = PathFinder.find_spec("sim", [str(folder), str(Path.cwd()), *sys.path])
    is_shadowed = spec is not None and spec.origin not in (None, sys.modules[ENGINE_PACKAGE].__file__)
    return "seedstorm.sim" if is_shadowed else "sim"


def local_or_bundled(file: str | Path) -> Path:
    """Return the path. If it does not exist and names one of Seedstorm's scenarios, now or formerly, return that."""
    local = Path(file)
    if os.path.exists(local):
        return local
    bundled = _ROOT / local if local.parts[:1] == (SCENARIOS,) else local
    for old, new in MOVED_SCENARIOS.items():
        if bundled.name == Path(old).name and bundled.resolve() == (_ROOT / SCENARIOS / old).resolve():
            return _ROOT / SCENARIOS / new
    return bundled if os.path.exists(bundled) else local
