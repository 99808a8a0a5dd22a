"""Seedstorm's package names: `sim` and `models` in the repository, but `seedstorm.sim` and so on when installed.

A user may also have a package `sim` or `models`, so code that handles module names must use these helpers.
"""

PREFIX = __name__.removesuffix("sim.world.own_names")
"""`seedstorm.` when installed, and empty in the repository."""
ENGINE_PACKAGE = PREFIX + "sim"
MODELS_PACKAGE = PREFIX + "models"


def short_name(module: str) -> str:
    """Return a module name without the `seedstorm.` prefix."""
    return module.removeprefix(PREFIX)


def top_package(module: str) -> str:
    """Return the top-level package of a module. `seedstorm.sim` and its siblings count as top-level."""
    start = len(PREFIX) if module.startswith(PREFIX) else 0
    return module[:start] + module[start:].partition(".")[0]


def package_of(module: str) -> str:
    """Return the package of a built-in model, such as `models.raft`, or else the top-level package."""
    depth = 2 if top_package(module) == MODELS_PACKAGE else 1
    return (PREFIX if module.startswith(PREFIX) else "") + ".".join(short_name(module).split(".")[:depth])
