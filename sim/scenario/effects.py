"""Collects what a scenario declares about the effects of requests to its external systems."""

from typing import TYPE_CHECKING, cast

from sim.scenario.deployment import recorded_workload
from sim.scenario.schema import CheckEntry, Scenario
from sim.world.received import EffectRules

if TYPE_CHECKING:
    from sim.checks.requests import EffectsOnce


def counts_effects(scenario: Scenario) -> bool:
    return recorded_workload(scenario) is not None or bool(_listed(scenario))


def effect_rules(scenario: Scenario) -> dict[str, EffectRules]:
    """Return the rules by system. The options of `effects-once` are among them, so that both checks agree."""
    rules = {}
    for name, system in scenario.systems.items():
        own = EffectRules()
        if (entry := system.effects) is not None:
            own = EffectRules(entry.reads, entry.writes, () if entry.key is None else (("*", entry.key),))
        for check in _listed(scenario):
            own = cast("EffectsOnce", check.check_class(**check.options)).amended(name, own)
        rules[name] = own
    return rules


def _listed(scenario: Scenario) -> list[CheckEntry]:
    return [check for check in scenario.checks if check.name == "effects-once"]
