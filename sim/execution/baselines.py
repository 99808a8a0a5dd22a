"""Learns the baseline of recorded requests from fault-free runs of the same scenario."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from sim.recorded.baseline import Baseline
from sim.recorded.judge import Judge
from sim.recorded.logins import plan_of
from sim.recorded.observe import EveryStateObserver, FinalStateObserver, Observation, Observer
from sim.recorded.plan import ReplayPlan
from sim.recorded.replay import background_ns, replay_of, workload_of
from sim.scenario.folders import folders_near, local_or_bundled
from sim.scenario.loader import LoadedScenario
from sim.scenario.schema import Scenario
from sim.world.world import World

Baselines = dict[int, Baseline | str]
"""By seed. A text says why there is no baseline."""

_RUNS = 3
_FAULT_FREE: dict[str, Any] = {
    "faults": [],
    "nemesis": None,
    "duration": "1ms",
    "settle": "0s",
    "recovery.required": False,
}

_kept: Baselines | None = None


@contextmanager
def baselines_kept_in(by_seed: Baselines) -> Iterator[None]:
    """Let runs share their baseline. Their scenarios may differ only in faults, duration and `requests.repeat`."""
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


def give_options(world: World, scenario: Scenario) -> None:
    """Let the replay of a snapshot go on with the options of another scenario."""
    if (replay := replay_of(world)) is not None:
        _, replay.options = workload_of(scenario)


def answering_systems(world: World) -> list[str]:
    """Return the workload's system, if the world's baseline shows that its first request succeeds without faults."""
    replay = replay_of(world)
    if not isinstance(replay, Judge) or isinstance(replay.baseline, str):
        return []
    return [replay.system] if replay.baseline.brisk.answers[0].status < 400 else []


def _learn(
    replay: Judge, fault_free: LoadedScenario, seed: int, set_up: Callable[[LoadedScenario, int], Any]
) -> Baseline | str:
    """The first run keeps the pace of a judged run, and the others look at every state."""
    folders = folders_near(str(local_or_bundled(fault_free.path)))
    observations: list[Observation] = []
    stores = plan_of(fault_free.scenario, replay.options)
    plan = ReplayPlan(stores, background_ns(replay.options))
    systems_read = None
    while (number := len(observations)) < _RUNS:
        running = set_up(fault_free, (seed + (number - 1) % _RUNS) % 2**63)
        observer: Observer
        if observations:
            observer = EveryStateObserver(running.world, running.scenario, folders, plan, observations[0], number - 1)
        else:
            observer = FinalStateObserver(running.world, running.scenario, folders, plan)
        running.finish()
        seen = observer.observation
        if observer.is_outdated or (observations and systems_read != stores.systems_to_read()):
            observations.clear()  # all states must cover the same stores; each system can cause this only twice
        elif problem := seen.problem or running.limit_message:
            return problem
        elif seen.deviation:
            if not _disturb_less(plan, seen, replay):
                request = replay.requests[seen.deviation - 1]
                return f"{request.place}: without faults, the status of {request.name} varies from run to run"
            del observations[1:]
        else:
            observations.append(seen)
        systems_read = stores.systems_to_read()
    brisk, *slow = observations
    return Baseline(replay.requests, plan, slow, brisk, replay.options.ignore)


def _disturb_less(plan: ReplayPlan, seen: Observation, replay: Judge) -> bool:
    """A request gets another status if a run pauses and looks at the state. Return whether there is more to try.

    A read may work only once, and a reservation or a token may expire.
    """
    options, deviation = replay.options, seen.deviation
    reads = [number for read in plan.reads for number in read.numbers]
    if deviation in reads and not seen.is_denied:
        plan.set_reads(replay.requests, sorted(set(reads) - {deviation}))
        plan.writes = sorted((*plan.writes, deviation))
    elif shorter := [wait_ns for wait_ns in (options.quiet, options.every) if wait_ns < plan.wait_ns]:
        plan.wait_ns, plan.is_hurried = max(shorter), True
    elif reads:
        plan.reads = []
        plan.wait_ns, plan.is_hurried = background_ns(options), False
    else:
        return False
    return True
