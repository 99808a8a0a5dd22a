"""Collects what a scenario declares about the effects of requests to its external systems."""

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, cast

from sim.checks.effects import guesses_about, matches
from sim.scenario.deployment import recorded_workload
from sim.scenario.schema import CheckEntry, Scenario
from sim.world.received import EffectRules, ReceivedRequest

if TYPE_CHECKING:
    from sim.checks.requests import EffectsOnce


def effect_notes(scenario: Scenario, requests: Sequence[ReceivedRequest]) -> Iterator[str]:
    """Yield the guesses that the count of effects has made, and the declarations that had no influence on it."""
    is_counted = recorded_workload(scenario) is not None or bool(_listed(scenario))
    if is_counted:
        yield from dict.fromkeys(guesses_about(requests, effect_rules(scenario)))
    for name, system in scenario.systems.items():
        if system.effects is None:
            continue
        if not is_counted:
            yield f"no check uses the `effects` of {name}; add `effects-once` to `checks`"
        for glob in (*system.effects.reads, *system.effects.writes):
            if not any(request.system == name and matches(request, [glob]) for request in requests):
                yield f"no request to {name} matches {glob!r} in its `effects`"


def effect_rules(scenario: Scenario) -> dict[str, EffectRules]:
    """Return the rules by system. The options of `effects-once` are among them, so that both checks agree."""
    rules = {}
    for name, system in scenario.systems.items():
        own = EffectRules()
        if (entry := system.effects) is not None:
            keys = () if entry.key is None else (("*", entry.key),)
            own = EffectRules(entry.reads, entry.writes, keys, entry.undoes)
        for check in _listed(scenario):
            own = cast("EffectsOnce", check.check_class(**check.options)).amended(name, own)
        rules[name] = own
    return rules


def _listed(scenario: Scenario) -> list[CheckEntry]:
    return [check for check in scenario.checks if check.name == "effects-once"]
