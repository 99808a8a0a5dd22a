"""Learns the baseline of recorded requests from fault-free runs of the same scenario."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from sim.recorded.footprints import Baseline, Observation
from sim.recorded.replay import Replay, replay_of
from sim.scenario.folders import folders_near, local_or_bundled
from sim.scenario.loader import LoadedScenario
from sim.world.world import World

_RUNS = ((0, False), (7_300_000_000, False), (0, True))
"""For each run, its extra wait in ns, and whether it has the pace of a judged run.

With another pace, everything that depends on the time differs.
"""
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
    replay, kept = replay_of(world), {} if _kept is None else _kept
    if replay is None or replay.is_observing:
        return
    if seed not in kept:
        kept[seed] = _learn(replay, loaded.with_(_FAULT_FREE), seed, set_up)
    replay.baseline = kept[seed]


def _learn(
    replay: Replay, fault_free: LoadedScenario, seed: int, set_up: Callable[[LoadedScenario, int], Any]
) -> Baseline:
    folders, observations = folders_near(str(local_or_bundled(fault_free.path))), list[Observation]()
    for number, (extra_ns, is_brisk) in enumerate(_RUNS):
        running = set_up(fault_free, (seed + number) % 2**63)
        wait_ns = replay.options.quiet + extra_ns
        seen = Replay(running.world, running.scenario, folders, wait_ns, is_brisk=is_brisk).observation
        observations.append(seen)
        running.finish()
        seen.problem = seen.problem or running.limit_message
        if seen.problem:
            return Baseline([seen], [], replay.options.ignore)
    *slow, brisk = observations
    return Baseline(slow, [request.is_safe for request in replay.requests], replay.options.ignore, brisk.states[-1])
