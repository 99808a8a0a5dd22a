"""Lets each seed pick its own settings. The scenario's key `nemesis.choose` lists the candidates by dotted path.

Varying the cluster size, duration or workload between seeds (swarm testing) reaches states that a fixed configuration
never does. The chosen values are applied as `path=value` overrides.
"""

import json
import re
from collections.abc import Mapping
from functools import lru_cache

from sim.scenario.aliases import original_path
from sim.scenario.deployment import may_share_boot
from sim.scenario.episodes import drawn_settings
from sim.scenario.errors import ScenarioErrors
from sim.scenario.loader import CLEAR_CHOICES, LoadedScenario, load_text
from sim.scenario.schema import Scenario
from sim.scenario.stalls import drawn_processors
from sim.scenario.user_modules import after_switch
from sim.world.quantities import DURATION, show_exact_ns
from sim.world.streams import Stream


def drawn_choices(scenario: Scenario, seed: int) -> Mapping[str, object]:
    """Return the value for each path. Each path has its own random stream, so removing a path affects no other.

    `nemesis.parameters` makes the same kind of choice for model parameters. This function skips any path that
    `nemesis.parameters` covers.
    """
    nemesis = scenario.nemesis
    if nemesis is None:
        return {}
    parameter_paths = {
        f"systems.{system}.parameters.{name}" for system, names in nemesis.parameters.items() for name in names
    }
    choices = {path: values for path, values in nemesis.choose.items() if path not in parameter_paths}
    # Key each stream by the path's original name, so that renaming a parameter does not change what a seed picks.
    return {
        path: Stream(seed, "nemesis", "choice", original_path(scenario, path)).choice(values)
        for path, values in choices.items()
    }


def with_seed_choices(loaded: LoadedScenario, seed: int) -> LoadedScenario:
    """Return the scenario with this seed's choices applied. A value that conflicts with earlier ones is skipped."""
    loaded = _apply_choices(loaded, drawn_choices(loaded.scenario, seed))
    scenario = loaded.scenario
    settings = dict(drawn_settings(scenario, seed)) if scenario.nemesis is not None and scenario.nemesis.auto else {}
    if loaded.has_auto_settle and "duration" in settings:  # loading appends the settle phase again
        settings["duration"] = show_exact_ns(DURATION.parse(settings["duration"]) - scenario.settle)
    if scenario.seeds_per_boot > 1 and may_share_boot(scenario):
        settings["boot_seed"] = seed // scenario.seeds_per_boot
    boot_seed = settings.get("boot_seed", scenario.boot_seed)
    settings.update(drawn_processors(scenario, seed, boot_seed if isinstance(boot_seed, int) else None))
    return _apply_choices(loaded, settings)


def format_choices(overrides: tuple[str, ...]) -> tuple[str, ...]:
    """Format the chosen values as a note for the run's result."""
    chosen = [re.sub(r"(?<=\.phases=).*", "[...]", override) for override in overrides if override != CLEAR_CHOICES]
    return (f"swarm: {', '.join(chosen)}",) if chosen else ()


@lru_cache(maxsize=256)
def _try_load(text: str, path: str, overrides: tuple[str, ...]) -> LoadedScenario | None:
    """Load the scenario with overrides, or return None if the result is invalid."""
    try:
        return load_text(text, path, (*overrides, CLEAR_CHOICES))
    except ScenarioErrors:
        return None


def _apply_choices(loaded: LoadedScenario, values: Mapping[str, object]) -> LoadedScenario:
    if not values:
        return loaded
    chosen = tuple(f"{path}={json.dumps(value)}" for path, value in values.items())
    result = _try_load(loaded.text, loaded.path, (*loaded.overrides, *chosen))
    if result is not None:
        return result
    accepted = loaded.overrides
    for override in chosen:
        if _try_load(loaded.text, loaded.path, (*accepted, override)) is not None:
            accepted = (*accepted, override)
    if accepted == loaded.overrides and not (loaded.scenario.nemesis and loaded.scenario.nemesis.choose):
        return loaded
    result = _try_load(loaded.text, loaded.path, accepted)
    assert result is not None, "each value was tried with those before it"
    return result


after_switch.append(_try_load.cache_clear)
