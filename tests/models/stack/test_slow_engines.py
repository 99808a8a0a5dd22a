"""A slowdown fault reaches an engine that is still waiting for its GPU memory."""

from pathlib import Path

from models.llm_cache.faults import SLOWDOWN
from models.stack.protocol.gpus.engine import GpuEngine
from sim import load
from sim.execution.running import Running
from sim.world.units import SECOND

CALM = Path(__file__).parents[3] / "scenarios/stack/calm.yaml"


def test_a_slowdown_before_the_first_reservation_takes_effect_with_it() -> None:
    world = Running(load(CALM), 1, keep_trace=False).world
    world.boot()
    world.run_until(0)
    engine = next(node.actor for node in world.nodes.values() if isinstance(node.actor, GpuEngine))
    assert not engine.is_serving
    engine.slow_down(SLOWDOWN)
    world.run_until(3 * SECOND)
    assert engine.timing.slowdown == SLOWDOWN
