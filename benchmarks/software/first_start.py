"""Measures what the cached first start and shared boots save, as the CPU time of whole `sim` commands.

The earlier side has `version: 2`. With --release it also runs from a checkout of an earlier release. The image
postgres:15 comes from `make images`, unless SEEDSTORM_IMAGES is set.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path
from resource import RUSAGE_CHILDREN, getrusage
from statistics import median
from typing import Any

ROOT = Path(__file__).parents[2]
POSTGRES = {"model": "program", "parameters": {"container": "postgres:15", "environment": {"POSTGRES_PASSWORD": "x"}}}
PAIRS = 3
SWEEP = """
import json, sys
from sim import load
from sim.explore.sweeps.spec import SweepSpec
from sim.explore.sweeps.sweep import sweep

def stop_after_seeds(progress):
    if progress.reruns:
        raise KeyboardInterrupt

rows = sweep(SweepSpec(load(sys.argv[1]), range(1, 1 + int(sys.argv[2]))), "serial", None, stop_after_seeds).rows
print(json.dumps([(round(row.cpu_s, 1), row.outcome) for row in rows]))
"""
"""It leaves out the further runs that find the faults of a failure, whose number depends on the failures."""


def python(code: Path, cache: str, *arguments: str) -> tuple[float, Any]:
    """Return the CPU seconds of a command with all its processes, and the JSON that it has printed."""
    variables = {"SEEDSTORM_IMAGES": str(ROOT / ".images"), **os.environ}
    variables |= {"PYTHONPATH": str(code), "XDG_CACHE_HOME": cache}
    began = sum(getrusage(RUSAGE_CHILDREN)[:2])
    done = subprocess.run([sys.executable, "-P", *arguments], env=variables, stdout=subprocess.PIPE, check=False)
    return sum(getrusage(RUSAGE_CHILDREN)[:2]) - began, json.loads(done.stdout)


def sim(code: Path, cache: str, *arguments: str) -> tuple[float, Any]:
    return python(code, cache, "-m", "seedstorm", *arguments, "--no-save", "--json")


def compare_runs(release: Path, scratch: str) -> None:
    files = {version: f"{scratch}/{version}.yaml" for version in (2, 3)}
    for version, file in files.items():
        scenario = {"version": version, "name": "pg", "duration": "1s", "settle": "500ms", "systems": {"db": POSTGRES}}
        Path(file).write_text(json.dumps(scenario), "utf-8")
    for code in (release, ROOT):  # this unpacks the image, and compiles the C parts
        sim(code, scratch, "run", files[2], "--set", "limits.start=1ms")
    cold_s, cold = sim(ROOT, scratch, "run", files[3])
    pairs = [(sim(release, scratch, "run", files[2]), sim(ROOT, scratch, "run", files[3])) for _ in range(PAIRS)]
    assert all(warm["fingerprint"] == cold["fingerprint"] for _, (_, warm) in pairs), "the cache has changed the run"
    before_s, warm_s = (median(seconds for seconds, _ in side) for side in zip(*pairs, strict=True))
    print(f"| `sim run` of PostgreSQL, the first time | {before_s:.1f} | {cold_s:.1f} | {before_s / cold_s:.1f} |")
    print(f"| the same, every later time | {before_s:.1f} | {warm_s:.1f} | {before_s / warm_s:.1f} |", flush=True)


def compare_sweeps(release: Path, scratch: str, files: Sequence[str], seeds: int) -> None:
    totals = []
    for code, file in zip((release, ROOT), files, strict=True):
        _, rows = python(code, scratch, "-c", SWEEP, file, str(seeds))
        print(f"{file}: CPU seconds and outcome of each seed: {rows}", file=sys.stderr, flush=True)
        totals.append(sum(seconds for seconds, _ in rows))
    print(f"| {seeds} seeds, with a cold cache | {totals[0]:.0f} | {totals[1]:.0f} | {totals[0] / totals[1]:.1f} |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--release", type=Path, default=ROOT, metavar="FOLDER", help="a checkout for the earlier side")
    parser.add_argument("--sweep", nargs=2, metavar=("EARLIER", "NOW"), help="compare sweeps of these two scenarios")
    parser.add_argument("--seeds", type=int, default=10)
    arguments = parser.parse_args()
    print("| command | CPU s: earlier | now | ratio |\n|---|---|---|---|")
    with tempfile.TemporaryDirectory() as scratch:
        if arguments.sweep:
            compare_sweeps(arguments.release, scratch, arguments.sweep, arguments.seeds)
        else:
            compare_runs(arguments.release, scratch)


if __name__ == "__main__":
    main()
