"""`sim export RUN --to FORMAT`: write a run in the format of another tool.

Viewers read the trace, which holds every event. Consistency checkers read the history of client operations.
"""

import argparse
import sys
from pathlib import Path

from sim.checks.formats import FORMATS, FormatError, Imported, read_history, write_history
from sim.commands import common
from sim.commands.recorded import is_scenario, load_recording, open_saved_run, say_what_is_missing
from sim.commands.usage import UsageError
from sim.execution import run_files
from sim.execution.running import run
from sim.explore.commands import reproduce_command
from sim.output.status import DIVERGED, PASS
from sim.output.suggestions import did_you_mean

TRACE_FORMATS = ("perfetto", "shiviz", "mermaid", "jsonl", "parquet", "pcap")
"""The formats that hold the whole trace. All other formats hold only the history."""


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "run",
        metavar="RUN",
        help="a saved run, such as runs/raft-partition/7; a scenario; or a history file",
    )
    histories = "; ".join(f"{name}: {file_format.says}" for name, file_format in FORMATS.items())
    parser.add_argument(
        "--to",
        "--format",
        dest="to",
        required=True,
        metavar="FORMAT",
        help=f"trace formats: {', '.join(TRACE_FORMATS)}; history formats: {histories}",
    )
    parser.add_argument("--key", help="export only the operations on this key (history formats only)")
    parser.add_argument("--seed", type=common.parse_seed, help="for a scenario (default: the scenario's seed)")
    parser.add_argument("--set", action="append", default=[], metavar="PATH=VALUE", help="such as network.loss=1%%")
    parser.add_argument("-o", "--output", metavar="FILE", help="output file (default: standard output)")


def execute(arguments: argparse.Namespace) -> int:
    data = _trace(arguments) if arguments.to in TRACE_FORMATS else _history(arguments)
    if arguments.output is None:
        sys.stdout.flush()
        sys.stdout.buffer.write(data)
        return PASS
    common.write(arguments.output, data)
    print(common.describe_file(Path(arguments.output), len(data), _usage_hint(arguments.to, arguments.output)))
    return PASS


def _usage_hint(name: str, file: str) -> str:
    hints = {
        "perfetto": "open it at https://ui.perfetto.dev",
        "shiviz": "load it at https://bestchai.bitbucket.io/shiviz",
        "mermaid": "paste it into an issue",
        "pcap": "open it in Wireshark; lost packets have ip.ttl == 1",
    }
    spec = "kv-append" if name == "porcupine-kv" else "..."
    return hints.get(name, f"sim check {file} --spec {spec}" if name in FORMATS else "")


def _trace(arguments: argparse.Namespace) -> bytes:
    from reports.exports import EXPORTS
    from reports.exports.parquet import PyArrowMissing
    from reports.exports.pcap import FILE_HEADER

    if arguments.key is not None:
        raise UsageError(f"--key applies only to history formats; {arguments.to} shows the whole trace")
    recording = load_recording(arguments.run, arguments.seed, tuple(arguments.set))
    if not recording.records and arguments.to != "perfetto":  # which also shows faults and operations
        raise UsageError(f"{arguments.run}: {recording.missing} --to json exports its operations.", DIVERGED)
    say_what_is_missing(recording)
    try:
        data = EXPORTS[arguments.to].write(recording)
    except PyArrowMissing as error:
        raise UsageError(str(error)) from None
    if data == FILE_HEADER:
        print("sim: the capture is empty; only real programs send TCP or UDP packets", file=sys.stderr)
    return data


def _history(arguments: argparse.Namespace) -> bytes:
    """Export the history. Faults appear in it as operations of the nemesis, as in Jepsen."""
    known = (*TRACE_FORMATS, *FORMATS)
    if arguments.to not in known:
        raise UsageError(f"unknown format {arguments.to!r}{did_you_mean(arguments.to, known)}")
    try:
        imported = read_history(_source(arguments))
        history = imported.history
        if arguments.key is not None:
            other_ops = [op.op for op in history if str(op.key) != arguments.key]
            history = history.without(frozenset(other_ops))
        return write_history(history, arguments.to, _faults(imported)).encode()
    except FormatError as error:
        raise UsageError(f"{arguments.run}: {error}", with_program_name=False) from None


def _source(arguments: argparse.Namespace) -> Path | bytes:
    """Return the path of the history file. If RUN is a scenario, run it and return the history as bytes."""
    path = Path(arguments.run)
    if path.is_dir() or path.name == run_files.RUN_FILE:
        file = (path if path.is_dir() else path.parent) / run_files.HISTORY_FILE
        is_whole = file.exists() and not run_files.belongs_to_another_run(file)
        return file if is_whole else run_files.history_jsonl(open_saved_run(arguments.run))
    if not is_scenario(path):
        return path
    loaded = common.load_scenario(arguments.run, tuple(arguments.set))
    seed = loaded.scenario.seed if arguments.seed is None else arguments.seed
    return run_files.history_jsonl(
        common.report_model_crash(lambda: run(loaded, seed), reproduce_command(loaded, seed))
    )


def _faults(imported: Imported) -> list[tuple[int, str, str]]:
    """Return (time in ns, verb, description) for each fault event that the history file records."""
    return [(annotation.time_ns, annotation.f, annotation.text) for annotation in imported.annotations]
