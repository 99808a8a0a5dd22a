"""Learns the baseline of recorded requests from fault-free runs of the same scenario."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from sim.recorded.footprints import Baseline, Observation
from sim.recorded.judge import Judge
from sim.recorded.logins import plan_of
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


def answering_systems(world: World) -> list[str]:
    """Return the workload's system, if the world's baseline shows that its first request succeeds without faults."""
    replay = replay_of(world)
    if not isinstance(replay, Judge) or replay.baseline is None or replay.baseline.problem:
        return []
    return [replay.system] if replay.baseline.observations[0].statuses[0] < 400 else []


def _learn(
    replay: Judge, fault_free: LoadedScenario, seed: int, set_up: Callable[[LoadedScenario, int], Any]
) -> Baseline:
    folders = folders_near(str(local_or_bundled(fault_free.path)))
    observations: list[Observation] = []
    plan = plan_of(fault_free.scenario, replay.options)
    systems_read = None
    while len(observations) < len(_RUNS):
        number = len(observations)
        observer_class, extra_ns = _RUNS[number]
        running = set_up(fault_free, (seed + number) % 2**63)
        observer = observer_class(running.world, running.scenario, folders, replay.options.quiet + extra_ns, plan)
        running.finish()
        seen = observer.observation
        seen.problem = seen.problem or running.limit_message
        if observer.is_outdated or (observations and systems_read != plan.systems_to_read()):
            observations.clear()  # all states must cover the same stores; each system can cause this only twice
        elif seen.problem:
            return Baseline([seen], [], replay.options.ignore)
        else:
            observations.append(seen)
        systems_read = plan.systems_to_read()
    *slow, final = observations
    are_safe = [request.is_safe for request in replay.requests]
    return Baseline(slow, are_safe, replay.options.ignore, final.states[-1], plan)
