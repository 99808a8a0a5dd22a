"""Learns the baseline of recorded requests from fault-free runs of the same scenario."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from sim.recorded.footprints import Baseline, Observation
from sim.recorded.judge import Judge
from sim.recorded.observe import EveryStateObserver, FinalStateObserver
from sim.recorded.replay import replay_of
from sim.scenario.folders import folders_near, local_or_bundled
from sim.scenario.loader import LoadedScenario
from sim.world.world import World

_RUNS = ((EveryStateObserver, 0), (EveryStateObserver, 7_300_000_000), (FinalStateObserver, 0))
"""The observer of each run, and its extra wait in ns. With another pace, all that depends on the time differs."""
_FAULT_FREE: dict[str, Any] = {
    "faults": [],
    "nemesis": None,
    "duration": "1ms",
    "settle": "0s",
    "recovery.required": False,
}

_kept: dict[int, Baseline] | None = None


@contextmanager
def baselines_kept_in(by_seed: dict[int, Baseline]) -> Iterator[None]:
    """Let runs share their baseline. Their scenarios may differ only in faults and duration."""
    global _kept
    outer, _kept = _kept, by_seed
    try:
        yield
    finally:
        _kept = outer


def give_baseline(
    world: World, loaded: LoadedScenario, seed: int, set_up: Callable[[LoadedScenario, int], Any]
) -> None:
    """Give the world's replay its baseline. `set_up` returns the `Running` of a scenario and a seed."""
    replay = replay_of(world)
    if not isinstance(replay, Judge):
        return
    kept = {} if _kept is None else _kept
    if seed not in kept:
        kept[seed] = _learn(replay, loaded.with_(_FAULT_FREE), seed, set_up)
    replay.baseline = kept[seed]


def _learn(
    replay: Judge, fault_free: LoadedScenario, seed: int, set_up: Callable[[LoadedScenario, int], Any]
) -> Baseline:
    folders = folders_near(str(local_or_bundled(fault_free.path)))
    observations: list[Observation] = []
    for number, (observer, extra_ns) in enumerate(_RUNS):
        running = set_up(fault_free, (seed + number) % 2**63)
        wait_ns = replay.options.quiet + extra_ns
        seen = observer(running.world, running.scenario, folders, wait_ns).observation
        observations.append(seen)
        running.finish()
        seen.problem = seen.problem or running.limit_message
        if seen.problem:
            return Baseline([seen], [], replay.options.ignore)
    *slow, final = observations
    return Baseline(slow, [request.is_safe for request in replay.requests], replay.options.ignore, final.states[-1])
