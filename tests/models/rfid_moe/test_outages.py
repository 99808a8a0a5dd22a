"""Late messages, lost disks and dead nodes."""

from pathlib import Path

import pytest

from models.rfid_moe.control.node_monitor import NodeMonitor
from models.rfid_moe.events import ShardState
from models.rfid_moe.messages import Heartbeat, ShardStatus
from models.rfid_moe.shards import FULL, LOADING, READY, Copy, PlacementMap, Row
from reports.recording import recording_of
from sim import SECOND, Run, load, run

SCENARIOS = Path(__file__).parents[3] / "scenarios/rfid_moe"


def ran(name: str, *overrides: str) -> Run:
    return run(load(SCENARIOS / f"{name}.yaml", overrides))


def test_a_node_that_ran_with_its_clock_ahead_is_heard_after_it_lost_its_disk() -> None:
    faults = (
        "faults=[{at: 1s, for: 2s, clock: {nodes: n6, jump: 1h}}, {at: 2s, for: 100ms, crash: {nodes: n6}},"
        " {at: 5s, for: 100ms, crash: {nodes: n6, disk: wipe}}]"
    )
    assert ran("wiped-node", faults, "duration=20s", "settle=14s").failed == ()


def test_a_claim_that_ends_while_the_ledger_is_down_is_given_back() -> None:
    faults = "faults=[{at: 1s, for: 1s, call: models.rfid_moe.faults:claim_vram}, {at: 1500ms, crash: {nodes: n1}}]"
    assert ran("rollout-without-room", faults, "systems.moe.parameters.rollouts=[]").failed == ()


def test_a_node_fetches_an_image_from_the_next_holder_if_one_is_dead() -> None:
    dead = "faults=[{at: 1s, crash: {nodes: n9, restart: never}}]"
    emitted = recording_of(
        ran("rollout-without-room", "systems.moe.nodes=11", "systems.moe.parameters.layers=3", dead)
    ).emitted
    reasons = {one.event.why for one in emitted if isinstance(one.event, ShardState)}
    assert "loaded" in reasons
    assert "no image to be had" not in reasons


@pytest.mark.parametrize("arrives_before_the_election", [True, False])
def test_a_new_leader_ignores_a_heartbeat_that_is_older_than_the_map(*, arrives_before_the_election: bool) -> None:
    row, monitor = Row(9, "n7", 1, 0, 5, FULL, release=0, size=1), NodeMonitor(dead_after=SECOND)
    stale = Heartbeat(epoch=1, serial=3, shards=(ShardStatus(9, LOADING),))
    if arrives_before_the_election:
        monitor.record("n7", stale, now=0)
    monitor.assume_alive(PlacementMap(3, (Copy(9, "n7", 1, 0, 5, FULL, 0),), (("n7", 1),), (("n7", 4),)), now=0)
    monitor.record("n7", stale, now=0)
    assert monitor.shard_state(row) == READY
    monitor.record("n7", Heartbeat(epoch=1, serial=5, shards=()), now=0)
    assert monitor.shard_state(row) is None


def test_a_late_copy_of_a_load_does_not_free_the_row_of_a_busy_buffer() -> None:
    faults = (
        "faults=[{at: 500ms, crash: {nodes: n6, restart: never}},"
        " {every: 700ms, for: 500ms, call: models.rfid_moe.faults:claim_vram},"
        " {at: 0s, straggle: {from: n2, to: 'role:expert', share: 100%, copy: 100%, max_delay: 2s}}]"
    )
    loaded = load(SCENARIOS / "mutants/busy-buffer.yaml", (faults, "systems.moe.mutant=", "expect=pass"))
    assert run(loaded, 16).failed == ()
