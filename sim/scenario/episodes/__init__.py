"""`nemesis.episodes`: `auto` plays short sequences of faults and load that are known to hurt.

Consecutive seeds take the styles in turn, so a short sweep meets them all. The seeds without a style keep the
independent faults of `auto.py`, which find what nobody has thought of.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from sim.faults.kinds import NETWORK_FAULTS
from sim.scenario import auto
from sim.scenario.deployment import client_names, may_share_boot, quorum_systems, runs_programs, software_of
from sim.scenario.episodes.clusters import LostServer, RealElections
from sim.scenario.episodes.gateways import with_added_faults
from sim.scenario.episodes.playbook import Playbook
from sim.scenario.episodes.protocols import Elections
from sim.scenario.episodes.services import Dense, LongOutage, Mixed
from sim.scenario.nemesis import Outage
from sim.scenario.planned import PlannedFault
from sim.scenario.schema import Scenario

SEEDS_A_BOOT: Final = 16
_FOR_PROGRAMS = (None, Mixed, Dense, Mixed, LongOutage, Dense, Mixed, Dense)
_WITH_FURTHER_KINDS = (None, Mixed, None, Dense, None, LongOutage)  # only independent faults have those of `also`
_FOR_CLUSTERS = (None, Mixed, RealElections, Dense, LostServer, RealElections, LongOutage, Mixed, None, Dense)
_FOR_MODELS = (Elections, None)


def _playbook(scenario: Scenario, seed: int, outages: list[Outage]) -> Playbook | None:
    assert scenario.nemesis is not None
    if not scenario.nemesis.episodes:
        return None
    styles: tuple[type[Playbook] | None, ...] = _FOR_MODELS
    if any(software_of(entry) not in ("actors", "maelstrom") for entry in scenario.systems.values()):
        styles = _WITH_FURTHER_KINDS if scenario.nemesis.also else _FOR_PROGRAMS
        if scenario.nemesis.elections and quorum_systems(scenario) and not scenario.nemesis.also:
            styles = _FOR_CLUSTERS
    elif auto.draws_for_programs(scenario):  # Maelstrom's nodes are slow to start, and have no connections
        return None
    style = styles[seed % len(styles)]
    playbook = None if style is None else style(scenario, seed, outages)
    return playbook if playbook and playbook.applies() else None


def shares_boot(scenario: Scenario, seed: int) -> bool:
    """The first seeds do not: a short sweep uses no snapshots, and gains more from different boots."""
    nemesis = scenario.nemesis
    if nemesis is None or not nemesis.episodes or seed < SEEDS_A_BOOT:
        return False
    return scenario.tests is None and scenario.seeds_per_boot == 1 and may_share_boot(scenario)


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
    if playbook and faults:
        note = playbook.note()
    else:
        faults, note = auto.drawn_faults(scenario, seed, servers, outages)
    return with_added_faults(scenario, seed, _fitted(scenario, faults), note)


def _fitted(scenario: Scenario, faults: list[PlannedFault]) -> list[PlannedFault]:
    """With `fitted`, let faults wait for a target. An outage that came later than planned could exceed `max_down`."""
    nemesis = scenario.nemesis
    if nemesis is None or not nemesis.fitted or not runs_programs(scenario):
        return faults
    is_limited = "max_down" in nemesis.model_fields_set
    if sum(entry.nodes for entry in scenario.systems.values()) + len(client_names(scenario)) == 1:
        faults = [planned for planned in faults if planned.fault.verb not in NETWORK_FAULTS]  # it has nobody to talk to
    return [
        planned if is_limited and planned.fault.max_unavailable(1) else replace(planned, if_none="merge")
        for planned in faults
    ]
