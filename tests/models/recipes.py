"""The recipes of planted bugs, and the seed under which each shows its bug soonest.

``python -m tests.models.recipes`` finds these seeds and writes finding_seeds.json. The tests try the recorded seed
first, which keeps them quick; with a stale one they search, and are right all the same.
"""

import json
import sys
from collections.abc import Iterator
from itertools import chain, islice
from pathlib import Path

from sim.execution.running import run
from sim.model import Mutant, find_model, model_names
from sim.scenario.loader import LoadedScenario, load
from sim.world.crash_site import ModelCrash

ROOT = Path(__file__).parents[2]
FILE = Path(__file__).with_name("finding_seeds.json")
MODELS = (*model_names(), "models.stack:REPLICATED_STORE", "models.stack:ORGANISATIONS")
MUTANTS = {f"{name}/{mutant.name}": mutant for name in MODELS for mutant in find_model(name).mutants.values()}
_COMPARED = 3
"""Of so many seeds that show a bug, the one that shows it after the shortest simulated time is recorded."""


def recipe_of(mutant: Mutant, planted: bool) -> LoadedScenario:
    """The recipe of a mutant: with it planted, up to the violation that it names first, or without it, whole."""
    path = ROOT / mutant.scenario
    (system,) = load(path).scenario.systems
    if not planted:
        return load(path, (f"systems.{system}.mutant=", "expect=pass", "stop=end"))
    expect = f"expect={{violates: {mutant.breaks[0]}}}"
    return load(path, (f"systems.{system}.mutant={mutant.name}", expect, "stop=violation"))


def seeds_of(mutant: Mutant) -> Iterator[int]:
    """The seeds within which it must be found: the recipe's own, and others unless the recipe plants this mutant."""
    scenario = load(ROOT / mutant.scenario).scenario
    if any(system.mutant == mutant.name for system in scenario.systems.values()):
        return iter((scenario.seed,))
    others = (seed for seed in range(1, mutant.seeds + 1) if seed != scenario.seed)
    return islice(chain((scenario.seed,), others), mutant.seeds)


def found_after(mutant: Mutant, seed: int) -> int | None:
    """The simulated nanoseconds after which an expected check finds it; None if none does.

    A node may raise at what another one said, as mutants can make it: then no check has found anything.
    """
    try:
        result = run(recipe_of(mutant, planted=True), seed)
    except ModelCrash:
        return None
    text_only = [verdict.check for verdict in result.failed if verdict.is_text_only]
    assert not text_only, f"these checks give neither evidence nor a variant: {text_only}"
    # The recipe of this one mutant crashes two brokers that do not sync, which the reference happens to survive.
    assert not result.broken_assumptions or mutant.name == "duplicate-registration", "the note would hide a bug"
    return result.virtual_ns if {check.check for check in result.failed} & set(mutant.breaks) else None


def recorded() -> dict[str, int]:
    """Mutant -> the seed that is tried first."""
    found: dict[str, int] = json.loads(FILE.read_text())
    return found


def _soonest(mutant: Mutant) -> int | None:
    finds: list[tuple[int, int]] = []
    for seed in seeds_of(mutant):
        after = found_after(mutant, seed)
        if after is not None:
            finds.append((after, seed))
        if len(finds) == _COMPARED:
            break
    return min(finds)[1] if finds else None


def main() -> None:
    """Search all seeds again, and write them."""
    seeds = {}
    for name, mutant in MUTANTS.items():
        seed = _soonest(mutant)
        if seed is None:
            sys.stderr.write(f"{name} is not found\n")
        else:
            seeds[name] = seed
    FILE.write_text(json.dumps(seeds, indent=1) + "\n")


if __name__ == "__main__":
    main()
