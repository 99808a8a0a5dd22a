"""Removes one family of faults from a scenario, to measure which families are needed to detect a known bug.

A family is a fault kind, such as crash. Each kind has its own random streams, so a scenario without its crashes still
has the same partitions at the same times.
"""

from dataclasses import replace
from typing import Any

from sim.explore.case import YamlMapping, case_of, fault_kind_of
from sim.explore.kill_matrix.scenarios import MutantScenario
from sim.scenario.loader import load_text

NETWORK_FAMILY = "network"
"""The family of background network effects: loss, duplication, reordering and corruption."""
_NETWORK_EFFECTS = ("loss", "duplicate", "reorder", "corrupt")


def fault_families(scenario: MutantScenario) -> tuple[str, ...]:
    """Return the fault kinds that the scenario lists or draws at random. Add NETWORK_FAMILY if it applies."""
    data = case_of(scenario.loaded, seed=1).data
    listed = [fault_kind_of(fault) for fault in data.get("faults") or []]
    drawn = list(_nemesis_kinds(data))
    network = [NETWORK_FAMILY] if any(key in _NETWORK_EFFECTS for key in data.get("network") or {}) else []
    return tuple(sorted({*listed, *drawn, *network}))


def without_family(scenario: MutantScenario, family: str) -> MutantScenario:
    case = case_of(scenario.loaded, seed=1).edited(lambda data: _remove(data, family))
    loaded = load_text(case.text, scenario.loaded.path)
    return replace(scenario, name=f"{scenario.name} without {family}", loaded=loaded)


def _nemesis_kinds(data: YamlMapping) -> dict[str, Any]:
    """Return the weight of each fault kind that the scenario draws at random."""
    kinds: dict[str, Any] = (data.get("nemesis") or {}).get("kinds") or {}
    return kinds


def _remove(data: YamlMapping, family: str) -> None:
    if family == NETWORK_FAMILY:
        data["network"] = {key: value for key, value in data["network"].items() if key not in _NETWORK_EFFECTS}
        return
    data["faults"] = [fault for fault in data.get("faults") or [] if fault_kind_of(fault) != family]
    kinds = {kind: weight for kind, weight in _nemesis_kinds(data).items() if kind != family}
    if kinds:
        data["nemesis"]["kinds"] = kinds
    elif _nemesis_kinds(data):
        del data["nemesis"]
