"""`sim replay RUN`: repeat a saved run and compare the fingerprints (hashes of the whole trace)."""

import argparse
import sys
from pathlib import Path
from typing import Any

from sim.commands import common, output
from sim.commands.output import print_json
from sim.commands.usage import UsageError
from sim.execution import run_files
from sim.explore.determinism.replay import Replay, replay
from sim.output import status
from sim.scenario.errors import ScenarioErrors


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "run", metavar="RUN", help="the folder of a run, such as runs/raft-partition/7, or its run.json"
    )
    parser.add_argument("--json", action="store_true", help="print one JSON object instead of text")


def execute(arguments: argparse.Namespace) -> int:
    """Return 0 if the runs are identical and 6 if they diverge."""
    try:
        record = run_files.read(Path(arguments.run))
    except ValueError as error:
        raise UsageError(str(error)) from None
    try:
        folder = _trace_folder(arguments.run)
        result = common.report_model_crash(lambda: replay(record, folder), f"sim replay {arguments.run}")
    except ScenarioErrors as error:
        raise UsageError(f"the scenario of this run is not valid any more:\n{error}", with_program_name=False) from None
    loaded = result.run.loaded
    differences = [] if loaded is None else run_files.code_differences(record, loaded)
    differences += [] if result.identical else run_files.first_differing_file(record, result.run)
    if arguments.json:
        print_json(arguments, "replay", _as_json(result, differences))
    else:
        _print(record, result, differences)
    return status.PASS if result.identical else status.DIVERGED


def _trace_folder(path: str) -> Path | None:
    """Return the folder of the saved trace. Warn and return None if that trace belongs to another run."""
    folder = Path(path) if Path(path).is_dir() else Path(path).parent
    if not run_files.belongs_to_another_run(folder / run_files.TRACE_FILE):
        return folder
    problem = f"does not belong to the run in {run_files.RUN_FILE} beside it, so it is not compared"
    print(f"sim: the trace {folder / run_files.TRACE_FILE} {problem}", file=sys.stderr)
    return None


def _as_json(result: Replay, differences: list[str]) -> output.Replay:
    return {
        "identical": result.identical,
        "events": result.run.counts.events,
        "fingerprint": result.run.fingerprint,
        "diverged_at": _diverged_at(result),
        "equal_records": result.equal_records,
        "differs_by": result.difference_upper_bound,
        "divergence": None if result.divergence is None else result.divergence.as_json(),
        "unstable": result.nondeterministic,
        "changed_versions": differences,
    }


def _diverged_at(result: Replay) -> output.Event | None:
    if result.identical:
        return None
    divergence = result.divergence
    left, right = (None, None) if divergence is None else (divergence.left.description, divergence.right.description)
    return {"event": result.equal_records + 1, "left": left, "right": right}


def _print(record: dict[str, Any], result: Replay, differences: list[str]) -> None:
    if result.identical:
        print(f"identical ({result.run.counts.events:,} events)  fingerprint {result.run.fingerprint[:16]}")
        return
    exact = result.divergence is not None and not result.nondeterministic
    upper_bound = (
        ""
        if result.difference_upper_bound is None or exact
        else f", and before event {result.difference_upper_bound:,}"
    )
    print(f"diverged after {result.equal_records:,} equal events{'' if exact else ' or more'}{upper_bound}")
    print(f"  then  fingerprint {record['fingerprint'][:16]}   {record.get('events', 0):,} events")
    print(f"  now   fingerprint {result.run.fingerprint[:16]}   {result.run.counts.events:,} events")
    for difference in differences:
        print(f"  {difference}")
    if result.divergence is not None:
        _print_divergence(result)
    if differences and not result.nondeterministic:
        print("  The code has changed, so this difference is expected.")
    else:
        subject = "Two runs of the same code" if result.nondeterministic else "The code is the same, and the runs"
        print(f"  {subject} differ, so this is a determinism bug: sim doctor names the first record that differs.")


def _print_divergence(result: Replay) -> None:
    """Print the last common records, then the first differing record of each run with its causes."""
    divergence = result.divergence
    assert divergence is not None, "the caller must check for a divergence"
    names = ("one run", "another") if result.nondeterministic else ("then", "now")
    if result.nondeterministic:
        print("  two consecutive runs of the current code also diverge")
    for record in divergence.last_common_records:
        print(f"    both    {record}")
    for name, side in zip(names, (divergence.left, divergence.right), strict=True):
        print(f"    {name:<7} {side.description}")
        for cause in side.causes:
            print(f"              because {cause}")
