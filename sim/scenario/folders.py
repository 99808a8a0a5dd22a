"""Locates scenario files, and the folders of the user's project near them."""

import os
import sys
from importlib.machinery import PathFinder
from pathlib import Path

from sim.aliases import MOVED_SCENARIOS
from sim.world.own_names import ENGINE_PACKAGE

SCENARIOS = "scenarios"
"""The name of a project's scenario folder. The project's modules are in its parent."""

ROOT = Path(__file__).parents[2]
"""The folder of Seedstorm's own packages and scenarios."""

SOURCE_FILE = ".source-scenario"
"""Lies beside generated scenarios, and holds the relative path of the scenario whose folders they use."""

_ANCHOR = "/./"  # as in rsync, it ends the part of a path that was the working directory


def folders_near(path: str) -> tuple[str, ...]:
    """Return the scenario's folder, the parent of the nearest `scenarios` folder, and the working directory."""
    try:
        directory = Path(path).resolve().parent
    except ValueError:  # no file can have this name, but a scenario that was loaded from text can
        return (str(Path.cwd()),)
    if os.path.isfile(source := directory / SOURCE_FILE):
        directory = (directory / os.fsdecode(source.read_bytes().rstrip(b"\r\n"))).resolve().parent
    projects = [folder.parent for folder in (directory, *directory.parents) if folder.name == SCENARIOS]
    former, is_anchored, _ = path.partition(_ANCHOR)
    working = [Path(former).resolve(), Path.cwd()] if is_anchored else [Path.cwd()]
    return tuple(dict.fromkeys(map(str, (directory, *projects[:1], *working))))


def anchored(path: str, working_directory: str) -> str:
    """Return a path that means, from anywhere, the file and the folders that `path` meant in `working_directory`."""
    whole = f"{working_directory}{_ANCHOR}{path}"
    return whole if not os.path.isabs(path) and os.path.isfile(whole) else path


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
    bundled = ROOT / local if local.parts[:1] == (SCENARIOS,) else local
    for old, new in MOVED_SCENARIOS.items():
        if bundled.name == Path(old).name and bundled.resolve() == (ROOT / SCENARIOS / old).resolve():
            return ROOT / SCENARIOS / new
    return bundled if os.path.exists(bundled) else local
