"""Compares the fault `stall` with a native loop, on the small races in `programs/`.

    python -m benchmarks.races find   [--seeds 100] [--native-cpu 3] [NAME ...]   CPU seconds for each failure
    python -m benchmarks.races fixed  [--seeds 200] [NAME ...]                    false alarms, and the cost of stalls

A NAME is a bug or a language. The programs need cc, go, rustc, javac and node; a language whose tool is missing is
left out, with a message.
"""

import argparse
import json
import shutil
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

from benchmarks.finding.processor import ProcessorClock
from sim import run
from sim.scenario.loader import LoadedScenario, load_text

PROGRAMS = Path(__file__).with_name("programs")
NATIVE_RUNS_AT_ONCE = 32  # the programs mostly sleep


class Language(NamedTuple):
    """In `command`, {} stands for the folder of the programs."""

    build: str
    command: str
    bugs: str


LANGUAGES = {
    "c": Language(
        "cc -O1 -g -pthread -o races-c races.c",
        "{}/races-c",
        "two-files lock-file lock-order-log close-use slow-holder lost-update missed-wakeup lock-order no-lock",
    ),
    "go": Language("go build -o races-go races.go", "{}/races-go", "get-or-create close-send read-twice"),
    "rust": Language("rustc -O -g -o races-rust races.rs", "{}/races-rust", "over-limit out-of-order"),
    "python": Language("", f"{Path(sys.executable).resolve()} -S {{}}/races.py", "oversell make-folder"),
    "java": Language("javac Races.java", "java -XX:+UseSerialGC -XX:-UsePerfData -Xmx32m -cp {} Races", ""),
    "node": Language("node --check races.js", "node {}/races.js", ""),
}


class Race(NamedTuple):
    name: str
    command: str
    folder: Path

    def scenario(self, *, is_fixed: bool = False, has_stalls: bool = True) -> LoadedScenario:
        command = self.command.format("/app") + (" fixed" if is_fixed else "")
        scenario = {
            "version": 3,
            "name": "race",
            "duration": "5s",
            "settle": "4s",
            "systems": {"app": {"model": "program", "parameters": {"command": command, "supervisor": "never"}}},
            "faults": [{"at": "0s", "stall": {}}] if has_stalls else [],
            "checks": [{"never-prints": "BUG"}],
        }
        return load_text(json.dumps(scenario), str(self.folder / "race.yaml"))

    def fails_natively(self, _run_number: int) -> bool:
        with tempfile.TemporaryDirectory() as scratch:
            command = self.command.format(self.folder).split()
            return b"BUG" in subprocess.run(command, cwd=scratch, capture_output=True, timeout=60, check=False).stdout


def build(folder: Path, names: Sequence[str]) -> Iterator[Race]:
    shutil.copytree(PROGRAMS, folder, dirs_exist_ok=True)
    for name, language in LANGUAGES.items():
        bugs = [bug for bug in language.bugs.split() or [""] if not names or name in names or bug in names]
        if bugs and language.build:
            words = language.build.split()
            if shutil.which(words[0]) is None:
                print(f"{name} is left out, because {words[0]} is not installed", file=sys.stderr)
                continue
            subprocess.run(words, cwd=folder, check=True)
        yield from (Race(f"{name} {bug}".strip(), f"{language.command} {bug}".strip(), folder) for bug in bugs)


def simulate(scenario: LoadedScenario, seeds: int, clock: ProcessorClock) -> tuple[Counter[str], float]:
    """Return the verdicts, and their CPU seconds. A run before them fills the caches."""
    run(scenario, 0)
    began = clock.seconds()
    return Counter(run(scenario, seed).verdict for seed in range(1, seeds + 1)), clock.seconds() - began


def loop_natively(race: Race, cpu_s: float, clock: ProcessorClock) -> tuple[int, int, float]:
    """Return the failures, the runs and their CPU seconds."""
    began = clock.seconds()
    outcomes: list[bool] = []
    with ThreadPoolExecutor(NATIVE_RUNS_AT_ONCE) as pool:
        while clock.seconds() - began < cpu_s:
            outcomes += pool.map(race.fails_natively, range(NATIVE_RUNS_AT_ONCE))
    return sum(outcomes), len(outcomes), clock.seconds() - began


def _cells(failures: int, runs: int, cpu_s: float) -> str:
    return f"{failures} of {runs} | " + (f"{cpu_s / failures:.2f}" if failures else f"none in {cpu_s:.1f}")


def find(races: Sequence[Race], seeds: int, native_cpu_s: float) -> None:
    clock = ProcessorClock()
    print("| bug | seeds that fail | CPU s per failure | native runs that fail | CPU s per failure |")
    print("|---" * 5 + "|")
    for race in races:
        verdicts, cpu_s = simulate(race.scenario(), seeds, clock)
        native = _cells(*loop_natively(race, native_cpu_s, clock))
        print(f"| {race.name} | {_cells(verdicts['fail'], seeds, cpu_s)} | {native} |", flush=True)


def fixed(races: Sequence[Race], seeds: int) -> None:
    clock = ProcessorClock()
    print("| fixed program | verdicts with stalls | CPU ms per seed | without stalls | ratio |")
    print("|---" * 5 + "|")
    plain_seeds = max(seeds // 10, 3)
    for race in races:
        verdicts, cpu_s = simulate(race.scenario(is_fixed=True), seeds, clock)
        _, plain_cpu_s = simulate(race.scenario(is_fixed=True, has_stalls=False), plain_seeds, clock)
        cost_ms, plain_ms = 1000 * cpu_s / seeds, 1000 * plain_cpu_s / plain_seeds
        counts = ", ".join(f"{count} {verdict}" for verdict, count in verdicts.most_common())
        print(f"| {race.name} | {counts} | {cost_ms:.0f} | {plain_ms:.0f} | {cost_ms / plain_ms:.2f} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=("find", "fixed"), nargs="?", default="find")
    parser.add_argument("names", nargs="*")
    parser.add_argument("--seeds", type=int)
    parser.add_argument("--native-cpu", type=float, default=3, help="the CPU seconds of each native loop")
    arguments = parser.parse_intermixed_args()
    known = [*LANGUAGES, *(bug for language in LANGUAGES.values() for bug in language.bugs.split())]
    if unknown := [name for name in arguments.names if name not in known]:
        parser.error(f"no bug or language named {unknown[0]!r}; there are {', '.join(known)}")
    with tempfile.TemporaryDirectory() as folder:
        races = list(build(Path(folder), arguments.names))
        if arguments.what == "find":
            find(races, arguments.seeds or 100, arguments.native_cpu)
        else:
            fixed(races, arguments.seeds or 200)


if __name__ == "__main__":
    main()
