"""Late messages, lost disks and dead nodes."""

from pathlib import Path

import pytest

from models.rfid_moe.events import ShardState
from models.rfid_moe.protocol.control.node_monitor import NodeMonitor
from models.rfid_moe.protocol.messages import Compute, EpochOutdated, Heartbeat, Load, ShardStatus, TokenExpertPair
from models.rfid_moe.protocol.node import ExpertNode
from models.rfid_moe.protocol.shards import FULL, LOADING, READY, STAGING_BUFFER, Copy, PlacementMap, Row
from reports.recording import recording_of
from sim import MS, SECOND, Run, load, run
from sim.execution.running import Running

SCENARIOS = Path(__file__).parents[3] / "scenarios/rfid_moe"


def ran(name: str, *overrides: str) -> Run:
    return run(load(SCENARIOS / f"{name}.yaml", overrides))


def test_a_node_that_ran_with_its_clock_ahead_is_heard_after_it_lost_its_disk() -> None:
    faults = (
        "faults=[{at: 1s, for: 2s, clock: {nodes: n6, jump: 1h}}, {at: 2s, for: 100ms, crash: {nodes: n6}},"
        " {at: 5s, for: 100ms, crash: {nodes: n6, disk: wipe}}]"
    )
    assert ran("wiped-node", faults, "duration=20s", "settle=14s").verdict == "pass"


def test_a_claim_that_ends_while_the_ledger_is_down_is_given_back() -> None:
    faults = "faults=[{at: 1s, for: 1s, call: models.rfid_moe.faults:claim_vram}, {at: 1500ms, crash: {nodes: n1}}]"
    assert ran("rollout-without-room", faults, "systems.moe.parameters.rollouts=[]").verdict == "pass"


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


@pytest.mark.parametrize("known_epoch", [1, 2, 3])
def test_a_new_leader_gives_a_mapped_node_a_whole_timeout(known_epoch: int) -> None:
    """The controller last heard n7 long before the election. The map lists n7 in epoch 2."""
    monitor = NodeMonitor(dead_after=SECOND)
    monitor.record("n7", Heartbeat(known_epoch, serial=3, shards=()), now=0)
    monitor.assume_alive(PlacementMap(3, (), (("n7", 2),), (("n7", 4),)), now=5 * SECOND)
    assert monitor.is_alive("n7", now=6 * SECOND) == (known_epoch <= 2)  # the map says nothing about a later epoch
    assert not monitor.is_alive("n7", now=6 * SECOND + 1)


def test_a_new_leader_does_not_map_a_shard_because_of_an_expired_heartbeat() -> None:
    """The last leader took shard 5 out of the map and drained it, but did not delete its row."""
    monitor, row = NodeMonitor(dead_after=SECOND), Row(5, "n7", 2, 0, 0, FULL, 0, 1)
    monitor.record("n7", Heartbeat(2, serial=4, shards=(ShardStatus(5, READY),)), now=0)
    monitor.assume_alive(PlacementMap(3, (), (("n7", 2),), (("n7", 4),)), now=5 * SECOND)
    assert monitor.shard_state(row) is None


def test_a_late_copy_of_a_load_does_not_free_the_row_of_a_busy_buffer() -> None:
    faults = (
        "faults=[{at: 500ms, crash: {nodes: n6, restart: never}},"
        " {every: 700ms, for: 500ms, call: models.rfid_moe.faults:claim_vram},"
        " {at: 0s, straggle: {from: n2, to: 'role:expert', share: 100%, copy: 100%, max_delay: 2s}}]"
    )
    loaded = load(SCENARIOS / "mutants/busy-buffer.yaml", (faults, "systems.moe.mutant=", "expect=pass"))
    assert run(loaded, 16).verdict == "pass"


def test_a_fetch_from_an_earlier_epoch_does_not_block_the_staging_buffer() -> None:
    """The node begins a new epoch and gets a new buffer between the arrival of a fetch and its turn."""
    loaded = load(SCENARIOS / "mutants/busy-buffer.yaml", ("faults=[]",))
    world = Running(loaded, 1, keep_trace=False).world
    world.boot()
    world.run_until(MS)
    node = world.nodes["n6"].actor
    assert isinstance(node, ExpertNode)
    expert = next(number for number in range(8) if "n6" in node.stored_weights.nodes_storing(0, number))
    node.compute("n3", Compute(1, 1, 0, node.epoch, (TokenExpertPair(0, 1, expert, FULL, 0),), fetch=True))
    node.outdated("n2", EpochOutdated(known=node.epoch + 1))
    node.load("n2", Load(1, Row(999, "n6", node.epoch, -1, -1, STAGING_BUFFER, 0, node.settings.full_bytes)))
    world.run_until(SECOND // 10)
    assert not node.shards.is_buffer_in_use(node.shards.resident[999])
    world.close()
