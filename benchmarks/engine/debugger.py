"""Measures what an unwatched run pays for the debugging tools, and what the debugger's moves cost.

An unwatched run executes only the capture of `print` and `logging` for them. The first lines compare it without that.
"""

import time
from collections.abc import Callable
from contextlib import nullcontext
from functools import partial
from statistics import median
from unittest.mock import patch

from benchmarks.finding.processor import ProcessorClock
from sim import load, run
from sim.execution import running
from sim.explore.debugger.moment import Moment
from sim.explore.debugger.programs import processes_at
from sim.explore.debugger.session import Session
from sim.explore.debugger.timeline import Timeline
from sim.scenario.loader import LoadedScenario

SCENARIOS = ("docs/lease/lease.yaml", "scenarios/known_bugs/forgets-vote.yaml", "scenarios/raft/partition.yaml")
SERVICE = "scenarios/services/payments.yaml"
STEPS = 100


def without_capture(loaded: LoadedScenario) -> None:
    with patch.object(running, "captured_output", lambda _: nullcontext()):
        run(loaded)


def seconds(action: Callable[[], object]) -> float:
    began = time.process_time()
    action()
    return time.process_time() - began


def step_back(session: Session) -> None:
    session.step(-1)
    session.changes()


def main() -> None:
    compare_unwatched()
    time_moves()
    time_looks_at_programs()


def compare_unwatched() -> None:
    for path in SCENARIOS[:2]:
        loaded = load(path)
        ratios = [seconds(partial(run, loaded)) / seconds(partial(without_capture, loaded)) for _ in range(21)]
        print(f"{path}: an unwatched run takes {median(ratios):.2f} times as long")


def time_moves() -> None:
    print(f"processor seconds, from the end of the run: a run, opening it, {STEPS} steps back (median, slowest), state")
    for path in SCENARIOS:
        loaded = load(path)
        plain, began = seconds(partial(run, loaded)), time.process_time()
        session = Session(Timeline(loaded, loaded.scenario.seed))
        opening = time.process_time() - began
        session.go_to("end")
        steps = [seconds(partial(step_back, session)) for _ in range(STEPS)]
        state = seconds(partial(getattr, session.moment, "state"))
        figures = "  ".join(f"{value:.3f}" for value in (plain, opening, median(steps), max(steps), state))
        print(f"{path}  {len(session.timeline.records):,} records  {figures}")


def time_looks_at_programs() -> None:
    clock, timeline = ProcessorClock(), Timeline(load(SERVICE), 1)

    def look(place: str) -> str:
        began = clock.seconds()
        processes_at(Moment(timeline, timeline.locate(place)), timeline.nodes, "python")
        return f"{clock.seconds() - began:.2f}"

    straight = look("19s")
    timeline.keep_snapshots()
    print(f"{SERVICE}: `stacks all` {straight}; with snapshots, going back:", *map(look, ("19s", "18s", "17s")))
    timeline.drop_snapshots()


if __name__ == "__main__":
    main()
