"""Every mutant is found by a check that knows nothing of it, and the reference is silent where it is found."""

from itertools import chain
from pathlib import Path

import pytest

from sim.execution.running import run
from sim.model import find_model
from sim.scenario.loader import load
from tests.campaign import size, soak_only
from tests.models.recipes import MUTANTS, ROOT, found_after, recipe_of, recorded, seeds_of

SCENARIOS = [
    path
    for path in sorted(ROOT.glob("scenarios/*/*.yaml"))
    if path.parent.name not in ("servers", "services", "stores", "maelstrom") and path.stem != "redis-py-cancel"
]
"""The others need a real server or an old version of a library, and have their own tests in tests/programs."""
RECIPES = {mutant.scenario: mutant for mutant in MUTANTS.values()}
"""One mutant for each recipe."""
SCENARIOS += [
    path for path in sorted(ROOT.glob("scenarios/*/mutants/*.yaml")) if str(path.relative_to(ROOT)) not in RECIPES
]


@pytest.mark.nightly
@pytest.mark.parametrize("name", MUTANTS)
def test_an_expected_check_finds_a_mutant_within_the_stated_seeds(name: str) -> None:
    mutant = MUTANTS[name]
    allowed = list(seeds_of(mutant))
    first = [seed for seed in (recorded().get(name),) if seed in allowed]
    found = any(found_after(mutant, seed) is not None for seed in dict.fromkeys(chain(first, allowed)))
    assert found, f"not found in {len(allowed)} seeds of {mutant.scenario}"


def runs_plain(recipe: str) -> bool:
    """Whether the test of all scenarios runs it with the reference anyway."""
    return ROOT / recipe in SCENARIOS and load(ROOT / recipe).scenario.expect == "pass"


@pytest.mark.nightly
@pytest.mark.parametrize("recipe", [recipe for recipe in sorted(RECIPES) if not runs_plain(recipe)])
def test_the_reference_is_silent_on_the_recipes(recipe: str) -> None:
    assert run(recipe_of(RECIPES[recipe], planted=False), 2).failed == ()


def name_of(path: Path) -> str:
    """The folder and the name of a scenario."""
    return path.relative_to(ROOT / "scenarios").with_suffix("").as_posix()


@pytest.mark.nightly
@pytest.mark.parametrize("path", SCENARIOS, ids=name_of)
def test_every_shipped_scenario_does_what_it_expects(path: Path) -> None:
    loaded = load(path)
    if loaded.scenario.expect != "pass":
        loaded = load(path, ("stop=violation",))
    result = run(loaded)
    assert result.as_expected, [
        (check.check, check.status, check.detail) for check in result.checks if check.status != "pass"
    ]


@soak_only
@pytest.mark.parametrize("path", SCENARIOS, ids=name_of)
def test_a_scenario_that_expects_a_pass_holds_on_twenty_seeds(path: Path) -> None:
    loaded = load(path)
    if loaded.scenario.expect != "pass":
        pytest.skip("it expects no pass")
    assert {seed: failed[0].detail for seed in range(1, 21) if (failed := run(loaded, seed).failed)} == {}


@pytest.mark.parametrize("seed", range(1, 1 + size(1, soak=5)))
def test_the_reference_survives_the_swarm(seed: int) -> None:
    assert run(load(ROOT / "scenarios/raft/swarm.yaml", ("duration=15s",)), seed).failed == ()


def test_every_mutant_says_what_it_breaks_and_where_it_was_seen() -> None:
    for name, mutant in MUTANTS.items():
        known = {*find_model(name.partition("/")[0]).checks, "linearizable", "transactions"}
        assert mutant.breaks, mutant.name
        assert set(mutant.breaks) <= known, mutant.name
        assert mutant.source, mutant.name
        assert (ROOT / mutant.scenario).exists(), mutant.scenario
