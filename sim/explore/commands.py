"""Formats the shell commands that reproduce, explain or shrink a run. `varied_overrides` come from `--vary`."""

import shlex

from sim.scenario.loader import LoadedScenario


def reproduce_command(loaded: LoadedScenario, seed: int, varied_overrides: tuple[str, ...] = ()) -> str:
    """Return `sim run FILE --seed N` with the scenario's overrides."""
    return _command("run", loaded, varied_overrides, seed)


def shrink_command(loaded: LoadedScenario, seed: int, varied_overrides: tuple[str, ...] = (), check: str = "") -> str:
    """Return `sim shrink FILE --seed N`. By default the command shrinks the first failure; `check` selects another."""
    return _command("shrink", loaded, varied_overrides, seed, *(("--check", check) if check else ()))


def explain_command(loaded: LoadedScenario, seed: int, varied_overrides: tuple[str, ...] = (), check: str = "") -> str:
    return _command("explain", loaded, varied_overrides, seed, *(("--check", check) if check else ()))


def _command(verb: str, loaded: LoadedScenario, varied_overrides: tuple[str, ...], seed: int, *options: str) -> str:
    arguments = ["sim", verb, loaded.path, "--seed", str(seed), *options]
    for override in (*loaded.overrides, *varied_overrides):
        arguments += ["--set", override]
    return shlex.join(arguments)
