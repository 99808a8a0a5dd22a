"""A compacted journal stays small, and recovers what a plain one would."""

from pathlib import Path

from sim import load
from sim.execution.running import Running

ROOT = Path(__file__).parents[3]


def stored_bytes(*settings: str) -> int:
    calm = (
        "nemesis=",
        "faults=[]",
        "duration=8s",
        "systems.flow.parameters.retention=500ms",
        "workload.0.mix={chain: 1}",
    )
    running = Running(load(ROOT / "scenarios/agentflow/compaction-swarm.yaml", (*calm, *settings)), 1, keep_trace=False)
    assert running.finish().failed == ()
    disk = running.world.nodes["n1"].disk
    return sum(disk.size(name) for name in disk.names("book"))


def test_compaction_deletes_the_runs_that_ended_long_ago() -> None:
    assert 0 < 3 * stored_bytes() < stored_bytes("systems.flow.parameters.compact_every=0")


def test_the_checkpoint_server_recovers_from_its_compacted_journal() -> None:
    settings = (
        "duration=7s", "settle=0s", "systems.stack.parameters.flow.compact_every=2",
        'faults=[{at: 5s, for: 200ms, crash: {nodes: "role:veriflow/checkpoints"}}]',
    )  # fmt: skip
    running = Running(load(ROOT / "scenarios/stack/state-without-quorum.yaml", settings), 1, keep_trace=False)
    assert running.finish().failed == ()
    server = running.world.nodes["n25"].actor
    assert server is not None
    (name,) = server.disk.names("checkpoints")
    assert int(name.removeprefix("checkpoints.")) > 1
