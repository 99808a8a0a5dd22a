"""Runs the tests of Go's standard library, each on a node of its own, and prints a table of the outcomes.

The exit status is 1 if a test fails that `known.txt` does not explain. No test runs on this machine itself.
"""

import argparse
import json
import os
import re
import sys
from collections import Counter
from fnmatch import fnmatchcase
from pathlib import Path

from benchmarks.judges.suites import Suite, build_go
from sim import run
from sim.scenario.loader import load_text
from sim.world.crash_site import ModelCrash

COLUMNS = ("passed", "skipped", "known", "wrong")
KNOWN = Path(__file__).with_name("known.txt")
_PASSED = "exit status 0"
_LINES_SHOWN = 15


def is_known(test: str) -> bool:
    lines = (line for line in KNOWN.read_text().splitlines() if not line.startswith("#"))
    return any(fnmatchcase(test, pattern) for line in lines for pattern in line.split())


def on_node(folder: Path, command: str) -> list[str]:
    """Return what a command prints, then its exit status, then the calls that were refused."""
    parameters = {
        "command": ["sh", "-c", f'({command}); status=$?; echo; echo "exit status $status"'],
        "supervisor": "never",
        "cpus": 2,
    }
    system = {"model": "program", "nodes": 1, "parameters": parameters}
    scenario = {"version": 1, "name": "judge", "duration": "300s", "systems": {"s": system}}
    try:
        result = run(load_text(json.dumps(scenario), str(folder / "judge.yaml")), seed=1)
    except ModelCrash as error:
        return [str(error)]
    return [line for _, _, line in result.printed] + [note for note in result.notes if "is not simulated" in note]


def judge(folder: Path, suite: Suite, patterns: list[str]) -> Counter[str]:
    """Run a suite, and print each wrong result to standard error."""
    counts: Counter[str] = Counter()
    listing = on_node(folder, suite.list_command)
    if listing[-1:] != [_PASSED]:
        sys.exit("\n".join([f"cannot list the tests of {suite.name}:", *listing]))
    for test in re.findall(suite.test_pattern, "\n".join(listing[:-1]), re.MULTILINE):
        name = f"{suite.name}.{test}"
        if patterns and not any(fnmatchcase(name, pattern) for pattern in patterns):
            continue
        lines = on_node(folder, suite.test_command.format(test))
        if any(re.search(suite.skip_pattern, line) for line in lines):
            counts["skipped"] += 1
        elif lines[-1:] == [_PASSED]:
            counts["passed"] += 1
            if is_known(name):
                print(f"{name} passes, but {KNOWN.name} lists it", file=sys.stderr)
        elif is_known(name):
            counts["known"] += 1
        else:
            counts["wrong"] += 1
            print(name, *lines[-_LINES_SHOWN:], sep="\n    ", file=sys.stderr)
    return counts


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m benchmarks.judges", description=__doc__)
    parser.add_argument("--build", type=Path, default=Path("build/judges"), help="where the tests are compiled")
    parser.add_argument("--only", nargs="+", default=[], metavar="PATTERN", help="such as 'net.TestDial*'")
    options = parser.parse_args()
    if os.geteuid() == 0:
        parser.error("other projects' tests must not run as root; use an ordinary user")
    folder = options.build.resolve() / "go"
    folder.mkdir(parents=True, exist_ok=True)
    suites = build_go(folder)
    print("| suite | tests |", *(f"{column} |" for column in COLUMNS))
    print("|---" * (len(COLUMNS) + 2) + "|")
    wrong = 0
    for suite in suites:
        counts = judge(folder, suite, options.only)
        if not counts:
            continue
        print(f"| {suite.name} | {counts.total()} |", *(f"{counts[column]} |" for column in COLUMNS), flush=True)
        wrong += counts["wrong"]
    return int(wrong > 0)


if __name__ == "__main__":
    sys.exit(main())
