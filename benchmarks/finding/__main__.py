"""Measures the processor seconds to the first failure of each bug: ``python -m benchmarks.finding [BUG ...]``.

The modes `version-1` to `version-3` sweep under that version's `nemesis: auto`, and `search` takes the strategy
`branches`. `fixed` sweeps the version without the bug, beginning with the seed that has failed. Each run is a line of
`--log`, and a measurement goes on where that ends. `--seconds 0` only prints the table. The mode `steps` applies to
the findings of `missed.py`, which need `make findings-queues findings-servers findings-raft`.
"""

import argparse
import json
import math
import multiprocessing
import re
from collections.abc import Callable, Iterator
from itertools import chain, count
from pathlib import Path
from statistics import median
from typing import NamedTuple

from benchmarks.finding.bugs import AI_BUGS, BUGS, HELD_OUT, first_seed, install, scenario_of, version_for
from benchmarks.finding.missed import MISSED, search_steps
from benchmarks.finding.processor import ProcessorClock
from sim.execution.snapshots import Snapshots
from sim.explore.case import case_of
from sim.explore.row import RunSummary
from sim.explore.searching.branches import BranchStrategy
from sim.explore.workers.worker import RUN_TIMEOUT_S, run_seed
from sim.scenario.loader import LoadedScenario

MODES = ("version-1", "version-2", "version-3", "search", "fixed")


class Line(NamedTuple):
    bug: str
    mode: str
    seed: int
    seconds: float
    outcome: str
    detail: str


def read(log: Path, bug: str, mode: str) -> list[Line]:
    lines = [Line(*json.loads(text)) for text in log.read_text("utf-8").splitlines()] if log.exists() else []
    return [line for line in lines if (line.bug, line.mode) == (bug, mode)]


def spent(lines: list[Line]) -> float:
    return sum(line.seconds for line in lines)


def failures(lines: list[Line]) -> list[Line]:
    """Return the runs that show the bug. In the fixed version, every violation counts."""
    failed = [line for line in lines if line.outcome == "violation"]
    return [
        one for one in failed if one.mode == "fixed" or re.match(BUGS[one.bug].get("sign", "(?!recovery)"), one.detail)
    ]


def is_done(lines: list[Line], mode: str, seconds: float, finds: int) -> bool:
    return spent(lines) >= seconds or (mode != "fixed" and len(failures(lines)) >= finds)


def searched(loaded: LoadedScenario, seed: int, snapshots: Snapshots) -> Iterator[RunSummary]:
    strategy = BranchStrategy(case_of(loaded, seed), seed)
    options = {"collect_coverage": True, "collect_moments": True, "hash_input_order": False}
    while True:
        rows = []
        for case in strategy.propose():
            rows.append((case, run_seed(case.load(), case.seed, (), RUN_TIMEOUT_S, snapshots=snapshots, **options)))
            yield rows[-1][1]
        strategy.learn(rows)


def measure(log: Path, bug: str, mode: str, seconds: float, finds: int) -> None:
    """A short run first fills the caches of disk images and imports, and does not count."""
    lines = read(log, bug, mode)
    if (version := version_for(bug, mode)) is None or is_done(lines, mode, seconds, finds):
        return
    install(bug)
    clock, loaded = ProcessorClock(), scenario_of(bug, version=version, fixed=mode == "fixed")
    brief = {"nemesis": None, "count_from": "ready", "duration": "1ms", "settle": "0s", "recovery.required": False}
    run_seed(loaded.with_(brief), 0)
    snapshots = Snapshots()
    if mode == "search":
        rows = searched(loaded, first_seed(bug), snapshots)
        for _ in lines:  # a search goes on only by repeating itself
            next(rows)
    else:
        suspects = [line.seed for line in failures(read(log, bug, f"version-{version}"))] if mode == "fixed" else []
        seeds = (seed for seed in chain(suspects, count(first_seed(bug))) if all(one.seed != seed for one in lines))
        rows = (run_seed(loaded, seed, snapshots=snapshots) for seed in seeds)
    while not is_done(lines, mode, seconds, finds):
        began, row = clock.seconds(), next(rows)
        detail = " ".join(filter(None, (row.check, row.detail, dict(row.warnings).get("snapshots"))))
        lines.append(Line(bug, mode, row.seed, round(clock.seconds() - began, 3), row.outcome, detail))
        with log.open("a", encoding="utf-8") as file:
            print(json.dumps(lines[-1]), file=file)
    print(f"{bug}, {mode}: {cell(lines)}", flush=True)


def measure_steps(log: Path, bug: str, seconds: float) -> None:
    if seconds and not read(log, bug, "steps"):
        lines = [
            Line(bug, "steps", 1, round(time, 3), outcome, text) for time, outcome, text in search_steps(bug, seconds)
        ]
        with log.open("a", encoding="utf-8") as file:
            file.writelines(json.dumps(line) + "\n" for line in lines)
        print(f"{bug}, steps: {'; '.join(line.detail for line in lines)}", flush=True)


def print_steps_table(log: Path, bugs: list[str]) -> None:
    print("\n| missed by sweeps | processor seconds | runs | other findings |\n|---|--:|--:|--:|")
    for bug in bugs:
        if lines := read(log, bug, "steps"):
            outcomes = [line.outcome for line in lines]
            time = f"{spent(lines):.0f}" if "violation" in outcomes else f"not found in {spent(lines):.0f}"
            print(f"| {bug} | {time} | {lines[-1].detail.split()[0]} | {outcomes.count('another finding')} |")


def in_own_process(function: Callable[..., None], *arguments: object) -> None:
    process = multiprocessing.get_context("fork").Process(target=function, args=arguments)
    process.start()
    process.join()


def seconds_a_find(lines: list[Line]) -> float:
    return spent(lines) / len(failures(lines)) if failures(lines) else math.inf


def cell(lines: list[Line]) -> str:
    if not lines:
        return "not run"
    if lines[0].mode == "fixed":
        undecided = sum(line.outcome not in ("pass", "violation") for line in lines)
        return f"{len(failures(lines))} of {len(lines)} fail" + f", {undecided} undecided" * bool(undecided)
    time = f"{seconds_a_find(lines):.1f}" if failures(lines) else f"over {spent(lines):.0f}"
    return f"{time} ({len(failures(lines))} of {len(lines)})"


def print_table(log: Path, title: str, bugs: list[str]) -> None:
    print(f"\n| {title} | {' | '.join(MODES)} |\n|{'---|' * (len(MODES) + 1)}")
    for bug in bugs:
        print(f"| {bug} | {' | '.join(cell(read(log, bug, mode)) for mode in MODES)} |")
    columns = [[seconds_a_find(lines) for bug in bugs if (lines := read(log, bug, mode))] for mode in MODES[:-1]]
    sums = [f"{sum(map(math.isfinite, one))} of {len(one)}; {median(one):.1f}" if one else "" for one in columns]
    print(f"| found; median | {' | '.join(sums)} | |")


def main() -> None:
    names = [*BUGS, *MISSED]
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("bugs", nargs="*", metavar="BUG", default=names, help=", ".join(names))
    parser.add_argument("--modes", nargs="+", choices=(*MODES, "steps"), default=(*MODES, "steps"))
    parser.add_argument("--seconds", type=float, default=120, help="the processor time for each bug and mode")
    parser.add_argument("--finds", type=int, default=1, help="go on until so many failures, and give the mean")
    parser.add_argument("--log", type=Path, default=Path("runs/finding.jsonl"))
    options = parser.parse_args()
    if unknown := [bug for bug in options.bugs if bug not in names]:
        parser.error(f"no bug named {unknown[0]!r}; there are {', '.join(names)}")
    options.log.parent.mkdir(parents=True, exist_ok=True)
    for bug in options.bugs:
        for mode in options.modes:
            if bug in MISSED and mode == "steps":
                in_own_process(measure_steps, options.log, bug, options.seconds)
            elif bug in BUGS and mode != "steps":
                in_own_process(measure, options.log, bug, mode, options.seconds, options.finds)
    if missed := [bug for bug in options.bugs if bug in MISSED]:
        print_steps_table(options.log, missed)
    groups = {"tuned on": BUGS.keys() - HELD_OUT - AI_BUGS.keys(), "held out": HELD_OUT, "AI services": AI_BUGS.keys()}
    for title, members in groups.items():
        if bugs := [bug for bug in options.bugs if bug in members]:
            print_table(options.log, title, bugs)


if __name__ == "__main__":
    main()
