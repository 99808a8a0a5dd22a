"""Compares runs from snapshots with straight ones: ``python -m benchmarks.finding.snapshots [--seeds N] BUG ...``.

Each seed of the bug's fixed version runs three times: straight, from its boot, and from the middle of its faults.
"""

import argparse
from contextlib import closing
from functools import partial

from benchmarks.finding.bugs import BUGS, install, scenario_of
from benchmarks.finding.processor import ProcessorClock
from sim import run
from sim.execution.snapshots import BOOTED, Course, Snapshot
from sim.programs.freezing import CannotCopy


def measure(bug: str, seeds: int, clock: ProcessorClock) -> str:
    install(bug)
    loaded, totals, same, size = scenario_of(bug, fixed=True), [0.0] * 4, 0, 0
    run(loaded.with_({"nemesis": None, "duration": "1ms", "settle": "0s"}))  # fills the caches
    for seed in range(2, 2 + seeds):
        course, fingerprints = Course(loaded, seed, keep_trace=False), []
        for column, at_ns in enumerate((BOOTED, course.fault_phase_ns // 2), 1):
            with closing(Snapshot(course, at_ns)) as snapshot:
                began = clock.seconds()
                fingerprints.append(snapshot.world.in_copy(partial(snapshot.branch, course, repr))[2])
                totals[column] += (ended := clock.seconds()) - began
                snapshot.world.in_copy(int)
                totals[3] += (clock.seconds() - ended) / 2
                size = max(size, snapshot.world.size_bytes)
        began = clock.seconds()
        same += fingerprints.count(run(loaded, seed).fingerprint)
        totals[0] += clock.seconds() - began
    *runs, restore = (total / seeds for total in totals)
    times = " | ".join(f"{seconds:.2f}" for seconds in runs)
    return f"{times} | {restore * 1000:.0f} | {size >> 20} | {same} of {2 * seeds}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("bugs", nargs="+", choices=BUGS, metavar="BUG")
    parser.add_argument("--seeds", type=int, default=5)
    options, clock = parser.parse_args(), ProcessorClock()
    print("| system of | s a run | from the boot | from the middle | restore, ms | MiB | same fingerprint |")
    print("|---" * 7 + "|")
    for bug in options.bugs:
        try:
            print(f"| {bug} | {measure(bug, options.seeds, clock)} |", flush=True)
        except CannotCopy as refusal:
            print(f"| {bug} | {refusal} | | | | | |", flush=True)


if __name__ == "__main__":
    main()
