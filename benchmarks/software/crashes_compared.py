"""Compares `sim crash --workload` with another checkout: ``python -m benchmarks.crashes_compared CHECKOUT [CASE...]``.

It needs a C compiler, sqlite3, the headers of LMDB and LevelDB, and a `python3` on PATH that can import DuckDB. Each
measurement is a process of its own with one worker. It is stopped after LIMIT_S seconds of CPU time.
"""

import json
import os
import re
import resource
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

ROOT = Path(__file__).parents[2]
STORES = ROOT / "scenarios" / "stores"
LIMIT_S = float(os.environ.get("LIMIT_S", "300"))


def cases(folder: str) -> dict[str, dict[str, Any]]:
    """Return the arguments of `CrashTest` for each case."""

    def driver(program: str, load: str = "load", check: str = "check", setup: str = "setup") -> dict[str, Any]:
        commands = {"workload": load, "check": check, "setup": setup}
        return {"folder": folder, **{role: f"{program} {words}" for role, words in commands.items() if words}}

    pragmas = "pragma journal_mode=delete; pragma synchronous=extra"
    return {
        "duckdb": driver(f"{shutil.which('python3')} duckdb/driver.py"),
        "lmdb-3": driver("./lmdb/driver", "load 3", setup="load 0"),
        "lmdb-30": driver("./lmdb/driver", "load 30", setup="load 0"),
        "leveldb": driver("./leveldb/driver") | {"environment": [["SYNC", "1"], ["PARANOID", "1"]]},
        "sqlite": {
            "workload": f"sqlite3 -bail db '{pragmas}' '.read load.sql'",
            "check": "sqlite3 -bail db '.read check.sql'",
            "setup": f"sqlite3 db '{pragmas}' '.read setup.sql'",
            "folder": f"{folder}/sqlite",
        },
        "checkpoint-10": driver("./checkpoint/driver", "save 10", "check 10", ""),
        "checkpoint-1024": driver("./checkpoint/driver", "save 1024", "check 1024", ""),
    }


def cpu_s() -> float:
    return sum(os.times()[:4])


def measure(arguments: dict[str, Any]) -> str:
    """Run one case with whichever Seedstorm is on the import path, and return the cells of its row."""
    from sim.explore.crashes.campaign import crash_test
    from sim.explore.crashes.commands import CrashTest, CrashTestError

    began_s = cpu_s()
    found_s: list[float] = []

    def on_progress(line: str) -> None:
        count = re.search(r"(\d+) findings?$", line)
        found_s.extend([cpu_s() - began_s] * (int(count[1]) - len(found_s) if count else 0))
        if cpu_s() - began_s > LIMIT_S:
            raise KeyboardInterrupt

    arguments["environment"] = tuple(map(tuple, arguments.get("environment", ())))
    try:
        result = crash_test(CrashTest(**arguments), "serial", on_progress)
    except CrashTestError as error:
        return f"{error} | | | | {cpu_s() - began_s:.1f} |"
    verdict = "stopped" if result.interrupted else result.verdict
    times = ", ".join(f"{seconds:.1f}" for seconds in found_s)
    memory_mib = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss >> 10
    cells = (
        verdict,
        len(result.findings),
        times,
        f"{result.coverage.checked:,}",
        f"{cpu_s() - began_s:.1f}",
        memory_mib,
    )
    return " | ".join(map(str, cells))


def compare(other: str, names: list[str]) -> None:
    with tempfile.TemporaryDirectory() as scratch:
        folder = str(shutil.copytree(STORES, Path(scratch, "stores")))
        for name, libraries in (("lmdb", ["-llmdb"]), ("leveldb", ["-lleveldb"]), ("checkpoint", [])):
            subprocess.run(["cc", "-O2", "-o", "driver", "driver.c", *libraries], cwd=f"{folder}/{name}", check=True)
        print("| case | code | verdict | findings | found after (CPU s) | runs of the check | CPU s | memory (MiB) |")
        print("|---" * 8 + "|")
        for name in names or cases(folder):
            for label, checkout in (("other", other), ("this", str(ROOT))):
                command = [sys.executable, "-P", __file__, "--measure", json.dumps(cases(folder)[name])]
                environment = {**os.environ, "PYTHONPATH": os.path.abspath(checkout)}
                row = subprocess.run(command, env=environment, stdout=subprocess.PIPE, text=True, check=True).stdout
                print(f"| {name} | {label} | {row.strip()} |", flush=True)


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    if sys.argv[1] == "--measure":
        print(measure(json.loads(sys.argv[2])))
    else:
        compare(sys.argv[1], sys.argv[2:])
