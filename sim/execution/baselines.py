"""Learns the baseline of recorded requests from fault-free runs of the same scenario."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from sim.recorded.footprints import Baseline, Observation
from sim.recorded.replay import Replay, replay_of
from sim.scenario.folders import folders_near, local_or_bundled
from sim.scenario.loader import LoadedScenario
from sim.world.world import World

_EXTRA_WAITS_NS = (0, 7_300_000_000)
"""One for each run. With another pace, all that depends on the time differs."""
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
        fault_free, observations = loaded.with_(_FAULT_FREE), list[Observation]()
        folders = folders_near(str(local_or_bundled(loaded.path)))
        for number, extra_ns in enumerate(_EXTRA_WAITS_NS):
            running = set_up(fault_free, (seed + number) % 2**63)
            seen = Replay(running.world, running.scenario, folders, replay.options.quiet + extra_ns).observation
            observations.append(seen)
            running.finish()
            seen.problem = seen.problem or running.limit_message
            if seen.problem:
                break
        kept[seed] = Baseline(observations, [request.is_safe for request in replay.requests], replay.options.ignore)
    replay.baseline = kept[seed]
