"""What PySyncObj 0.3.17 loses, as its scenarios say; with the one condition changed it loses nothing."""

from pathlib import Path

import pytest

from sim import load, run

BUGS = Path(__file__).parents[2] / "scenarios" / "known_bugs"
REPAIRED = ("systems.kv.parameters.main=pysyncobj_table:repaired", "expect=pass")


@pytest.mark.parametrize("name", ["pysyncobj-snapshot", "pysyncobj-journal", "pysyncobj-power-cut"])
def test_an_acknowledged_write_is_lost(name: str) -> None:
    assert run(load(BUGS / f"{name}.yaml")).as_expected


def test_it_is_not_when_a_restart_keeps_what_came_after_the_snapshot() -> None:
    kept = ("systems.kv.parameters.main=pysyncobj_table:keeps_journal", "expect=pass")
    assert run(load(BUGS / "pysyncobj-journal.yaml", kept)).verdict == "pass"


def test_it_is_not_when_a_snapshot_confirms_nothing() -> None:
    assert run(load(BUGS / "pysyncobj-snapshot.yaml", REPAIRED)).verdict == "pass"


def test_a_killed_process_loses_nothing_that_a_power_cut_would() -> None:
    killed = ("faults.0.crash.disk=keep", "expect=pass")
    assert run(load(BUGS / "pysyncobj-power-cut.yaml", killed)).verdict == "pass"


def test_a_power_cut_loses_nothing_when_the_journal_is_synced() -> None:
    synced = ("systems.kv.parameters.main=pysyncobj_table:syncs_journal", "expect=pass")
    result = run(load(BUGS / "pysyncobj-power-cut.yaml", synced))
    assert (result.verdict, result.counts.ok) == ("pass", 2)
