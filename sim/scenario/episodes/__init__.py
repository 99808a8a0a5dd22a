"""`nemesis.episodes`: `auto` plays short sequences of faults and load that are known to hurt.

Consecutive seeds take the styles in turn, so a short sweep meets them all. The seeds without a style keep the
independent faults of `auto.py`, which find what nobody has thought of.
"""

from collections.abc import Iterator
from typing import Final

from sim.model import Model, find_model
from sim.scenario import auto
from sim.scenario.deployment import is_program, runs_programs, suits_snapshots
from sim.scenario.episodes.playbook import Playbook
from sim.scenario.episodes.protocols import Elections
from sim.scenario.episodes.services import Dense, LongOutage, Mixed
from sim.scenario.nemesis import Outage
from sim.scenario.planned import PlannedFault
from sim.scenario.schema import Scenario
from sim.world.own_names import ENGINE_PACKAGE

SEEDS_A_BOOT: Final = 16
_FOR_PROGRAMS = (None, Mixed, Dense, Mixed, LongOutage, Dense, Mixed, Dense)
_WITH_FURTHER_KINDS = (None, Mixed, None, Dense, None, LongOutage)  # only independent faults have those of `also`
_FOR_MODELS = (Elections, None)


def _puts_programs(model: Model) -> bool:
    """A user's own model does if its module has imported `put` or `put_command`. No system has been built yet."""
    imported = getattr(model.build, "__globals__", {})
    modules = (getattr(imported.get(name), "__module__", "") for name in ("put", "put_command"))
    return is_program(model) or f"{ENGINE_PACKAGE}.programs.model_builder" in modules


def _playbook(scenario: Scenario, seed: int, outages: list[Outage]) -> Playbook | None:
    assert scenario.nemesis is not None
    if not scenario.nemesis.episodes:
        return None
    styles: tuple[type[Playbook] | None, ...] = _FOR_MODELS
    if any(_puts_programs(find_model(entry.model)) for entry in scenario.systems.values()):
        styles = _WITH_FURTHER_KINDS if scenario.nemesis.also else _FOR_PROGRAMS
    elif runs_programs(scenario):  # Maelstrom's nodes are slow to start, and have no connections
        return None
    style = styles[seed % len(styles)]
    playbook = None if style is None else style(scenario, seed, outages)
    return playbook if playbook and playbook.applies() else None


def shares_boot(scenario: Scenario, seed: int) -> bool:
    """The first seeds do not: a short sweep uses no snapshots, and gains more from different boots."""
    nemesis = scenario.nemesis
    if nemesis is None or not nemesis.episodes or "boot_seed" in nemesis.keep or seed < SEEDS_A_BOOT:
        return False
    return scenario.count_from == "ready" and scenario.boot_seed is None and suits_snapshots(scenario)


def drawn_settings(scenario: Scenario, seed: int) -> Iterator[tuple[str, object]]:
    """Yield (path, value) for each setting that this seed of `auto` changes."""
    playbook = _playbook(scenario, seed, [])
    yield from auto.drawn_settings(scenario, seed) if playbook is None else playbook.settings()
    if shares_boot(scenario, seed):
        yield "boot_seed", seed // SEEDS_A_BOOT


def drawn_faults(scenario: Scenario, seed: int, servers: int, outages: list[Outage]) -> tuple[list[PlannedFault], str]:
    """Return the faults of a seed of `auto`, and a note on them."""
    playbook = _playbook(scenario, seed, outages)
    faults = playbook.play(scenario.duration) if playbook else []
    return (faults, playbook.note()) if playbook and faults else auto.drawn_faults(scenario, seed, servers, outages)
