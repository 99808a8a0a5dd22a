"""`sim check HISTORY... --spec NAME`: checks recorded histories for linearizability, isolation or a workload.

A `Spec` is the sequential specification of a data type.
"""

import argparse
import importlib
import json
import os
import re
import shlex
import sys
from collections.abc import Callable, Collection, Iterable, Sequence
from contextlib import AbstractContextManager, nullcontext
from dataclasses import replace
from difflib import get_close_matches
from pathlib import Path
from typing import TYPE_CHECKING

from sim.checks.budget import Budget
from sim.checks.formats import FormatError, Imported, read_history
from sim.checks.formats.detect import detect
from sim.checks.formats.nemesis import fault_spans
from sim.checks.formats.normalise import normalise
from sim.checks.formats.read_write import READABLE
from sim.checks.formats.store import RUN_FILES, histories_in_store, history_of_run
from sim.checks.history import NUMPY_OPS_MIN, HistoryError
from sim.checks.linearizability.initial_state import with_initial_value
from sim.checks.linearizability.linearizable import judge
from sim.checks.notation import format_datum
from sim.checks.specs import SPECS, Spec
from sim.checks.transactions.isolation import STRICTEST
from sim.checks.transactions.isolation import judge as judge_transactions
from sim.checks.transactions.levels import WEAKER
from sim.checks.transactions.transaction import LISTS, REGISTERS, transactions_of
from sim.checks.verdict import Verdict
from sim.checks.workloads import counter_bounds, kafka, kafka_log, set_full, total_queue, unique_ids
from sim.checks.workloads.base import MalformedOperation, with_faults
from sim.commands import output
from sim.commands.common import EXIT_STATUS_BY_VERDICT, output_options, parse_jobs
from sim.commands.output import print_json
from sim.commands.usage import UsageError
from sim.execution.run_files import RUN_FILE, belongs_to_another_run
from sim.output import status
from sim.output.visible import escape_invisible
from sim.world.garbage import infrequent_gc
from sim.world.quantities import DURATION
from sim.world.units import SECOND

if TYPE_CHECKING:
    from concurrent.futures import Executor

TRANSACTION_SPECS = (LISTS, REGISTERS)
"""These values of ``--spec`` select the transaction checker instead of the linearizability checker."""

_WORKLOADS: dict[str, tuple[Callable[..., Verdict], Collection[str]]] = {
    "set-full": (set_full.judge_set_full, set_full.VERBS),
    "total-queue": (total_queue.judge_total_queue, total_queue.VERBS),
    "unique-ids": (unique_ids.judge_unique_ids, unique_ids.VERBS),
    "counter-bounds": (counter_bounds.judge_counter_bounds, counter_bounds.VERBS),
    "kafka": (kafka.judge_kafka, kafka_log.VERBS),
}
"""These values select one of Jepsen's other checks. Each has its function and its verbs."""
_SPEC_NAMES = (*SPECS, *TRANSACTION_SPECS, *_WORKLOADS)

_RUN_FILE_OF_FORMAT = dict(zip(("jepsen", "jepsen-txt", "etcd"), RUN_FILES, strict=True))

_DEFAULT_BUDGET = 500_000
_BUDGET_PER_OP = 5
"""The budget is the number of states that the checker may search. A large history gets this many per operation."""
_UNBOUNDED = 10**12
_BYTES_PER_JOB = 1 << 25
"""One more process helps to read a file for each this many bytes. It takes half a second to start."""
_JOBS_DEFAULT_MAX = 4


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "histories", nargs="+", metavar="HISTORY", help="files of histories, folders of them, or a store/ of Jepsen"
    )
    parser.add_argument("--spec", required=True, help=f"{', '.join(_SPEC_NAMES)}, or your own as pkg.mod:NAME")
    parser.add_argument("--explain", action="store_true", help="show the reasons, the operations and the faults")
    _checking_options(parser)
    output_options(parser)


def _checking_options(parser: argparse.ArgumentParser) -> None:
    """Add the options that a command needs to repeat a check."""
    parser.add_argument("--format", help=f"{', '.join(READABLE)} (default: guessed from the first lines)")
    parser.add_argument(
        "--budget",
        help=f"maximum number of search states to examine, or a time such as 10s "
        f"(default: {_DEFAULT_BUDGET:,}, or {_BUDGET_PER_OP} for each operation)",
    )
    parser.add_argument(
        "--memory", type=int, metavar="MB", help="stop when the process uses this much additional memory"
    )
    parser.add_argument(
        "--jobs",
        type=parse_jobs,
        metavar="N",
        help=f"number of processes that read a large file (default: one per CPU, at most {_JOBS_DEFAULT_MAX})",
    )
    parser.add_argument("--algorithm", choices=("auto", "zones", "search", "frontier"), default="auto")
    parser.add_argument("--all", action="store_true", help="continue after the first object that fails")
    parser.add_argument("--independent", action="store_true", help="each value is a [key value] pair")
    parser.add_argument("--failed-cas", choices=("drop", "mismatch"), default="drop", help="what a failed cas means")
    parser.add_argument("--level", choices=tuple(WEAKER), default=STRICTEST, help="the isolation level to check")
    parser.add_argument(
        "--initial", metavar="JSON", help="the initial value of every key, or {key: value}; for a bank its balances"
    )
    parser.add_argument("--linearizable", action="store_true", help="with set-full, a stale element is a violation")


def execute(arguments: argparse.Namespace) -> int:
    """Check every history, and return the exit status of the worst verdict."""
    spec = None if arguments.spec in (*TRANSACTION_SPECS, *_WORKLOADS) else _spec(arguments.spec)
    if arguments.spec == LISTS and arguments.initial is not None:
        raise UsageError(f"--initial does not apply to {LISTS}: lists begin empty")
    if arguments.spec in _WORKLOADS and arguments.initial is not None:
        raise UsageError(f"--initial does not apply to {arguments.spec}: its objects begin empty")
    if arguments.linearizable and arguments.spec != "set-full":
        raise UsageError(f"--linearizable applies only to --spec set-full, found --spec {arguments.spec}")
    # Reject malformed options before reading any file.
    _parse_initial(arguments.initial)
    _budget(arguments)
    files = [file for name in arguments.histories for file in _files(name, arguments)]
    if not files:
        message = f"no history in {', '.join(arguments.histories)}; subfolders are searched only for runs of Jepsen"
        raise UsageError(message, status.NOTHING_TO_RUN)
    results = []
    for file in files:
        with infrequent_gc():
            imported = _read(file, spec, arguments)
            verdict = _judge(file, imported, spec, arguments)
        results.append((file, imported, verdict))
        if not arguments.json:
            _show(file, imported, verdict, arguments)
    if arguments.json:
        print_json(arguments, "check", _as_json(results, arguments))
    return status.worst(EXIT_STATUS_BY_VERDICT[verdict.status] for _, _, verdict in results)


def _files(name: str, arguments: argparse.Namespace) -> list[str]:
    """Return the named file, or the histories in the named folder. Warn about each non-history in the folder.

    A folder that is one of Jepsen's runs, or has no history but such runs below it, gives one file for each run.
    """
    path = Path(name)
    if not path.is_dir():
        return [name]
    # Maelstrom's history.edn can lack the results of the final polls of its workload kafka.
    first = _RUN_FILE_OF_FORMAT.get(arguments.format, "history.txt" if arguments.spec == "kafka" else RUN_FILES[0])
    if history := history_of_run(path, (first, *RUN_FILES)):
        return [str(history)]
    files = sorted(file for file in path.iterdir() if file.is_file())
    histories = [file for file in files if arguments.format or _is_history(file)] or histories_in_store(
        path, (first, *RUN_FILES)
    )
    for file in files:
        if file not in histories:
            print(f"sim: {file} is not a history, so it was skipped", file=sys.stderr)
    return list(map(str, histories))


def _is_history(file: Path) -> bool:
    if file.name == RUN_FILE or file.suffix == ".part":  # a saved run's description, or a half-written file
        return False
    try:
        text = file.read_text("utf-8-sig", errors="replace")
        return not text.strip() or bool(detect(text, tuple(READABLE)))
    except (OSError, FormatError):
        return False


def _spec(name: str) -> Spec:
    spec = _import_spec(name) if ":" in name else SPECS.get(name)
    if spec is None:
        near = get_close_matches(name, _SPEC_NAMES, 1)
        hint = f", did you mean {near[0]!r}?" if near else ""
        raise UsageError(
            f"no spec named {name!r}{hint}; there are {', '.join(_SPEC_NAMES)}, or your own as pkg.mod:NAME"
        )
    return spec


def _import_spec(name: str) -> Spec:
    """Import ``module:NAME``, which is a subclass of Spec or an instance of one."""
    module, _, attribute = name.partition(":")
    sys.path.insert(0, str(Path.cwd()))
    try:
        spec = getattr(importlib.import_module(module), attribute, None)
    except ModuleNotFoundError as error:
        raise UsageError(f"no module {error.name!r} for the spec {name!r}") from None
    except Exception as error:
        raise UsageError(
            f"the module of the spec {name!r} cannot be loaded: {type(error).__name__}: {error}"
        ) from error
    if isinstance(spec, type) and issubclass(spec, Spec):
        spec = spec()
    if not isinstance(spec, Spec):
        raise UsageError(f"{name!r} is not a Spec: it is {type(spec).__name__}")
    missing = [method for method in ("initial", "step") if getattr(type(spec), method) is getattr(Spec, method)]
    if missing:
        raise UsageError(f"the spec {name!r} lacks {' and '.join(missing)}, expected a class with initial and step")
    return spec


def _parse_initial(text: str | None) -> object:
    """Parse ``--initial``. Lists become tuples, as in histories."""
    try:
        parsed = None if text is None else json.loads(text)
    except json.JSONDecodeError as error:
        raise UsageError(f"--initial is not JSON: {error.msg} at {error.pos}") from None
    return (
        {key: normalise(value, 1) for key, value in parsed.items()}
        if isinstance(parsed, dict)
        else normalise(parsed, 1)
    )


def _budget(arguments: argparse.Namespace, operations: int = 0) -> Budget:
    text = arguments.budget
    if text is None:
        return Budget(max(_DEFAULT_BUDGET, _BUDGET_PER_OP * operations), megabytes=arguments.memory)
    if re.fullmatch(r"[0-9][0-9_,]*", text):
        return Budget(int(text.replace(",", "").replace("_", "")), megabytes=arguments.memory)
    try:
        seconds = DURATION.parse(text) / SECOND
    except ValueError as error:
        raise UsageError(f"--budget: expected a number of configurations, or a time: {error}") from None
    return Budget(_UNBOUNDED, seconds=seconds, megabytes=arguments.memory)


def _read(file: str, spec: Spec | None, arguments: argparse.Namespace) -> Imported:
    verbs: Collection[str] | None = None if spec is None else spec.verbs or None
    verbs = _WORKLOADS[arguments.spec][1] if arguments.spec in _WORKLOADS else verbs
    try:
        with _workers_for(file, arguments.jobs) as executor:
            imported = read_history(
                Path(file),
                arguments.format,
                independent=arguments.independent,
                failed_cas=arguments.failed_cas,
                known_verbs=verbs,
                executor=executor,
            )
    except FormatError as error:
        raise UsageError(f"{file}: {error}", with_program_name=False) from None
    if spec is not None:
        _validate_operations(file, imported, spec)
    if belongs_to_another_run(Path(file)):
        message = f"this history does not belong to the run in {RUN_FILE} beside it"
        imported = replace(imported, notes=(message, *imported.notes))
    return imported


def _workers_for(file: str, jobs: int | None) -> "AbstractContextManager[Executor | None]":
    """Provide the processes that help this one to read a large file."""
    useful = os.path.getsize(file) // _BYTES_PER_JOB if os.path.isfile(file) else 0
    if not useful:
        return nullcontext()
    from sim.explore.workers.pool import PROCESSES_MAX, cores
    from sim.explore.workers.processes import optional_workers

    jobs = jobs or min(cores(), _JOBS_DEFAULT_MAX)
    return optional_workers(min(useful, jobs - 1, PROCESSES_MAX))


def _validate_operations(file: str, imported: Imported, spec: Spec) -> None:
    """Raise UsageError for the first operation that does not fit the specification."""
    history = imported.history
    rows: Iterable[int] = range(len(history))
    if len(history) >= NUMPY_OPS_MIN and imported.format != "porcupine-kv":
        from sim.checks.specs.shapes import representative_rows, validates_by_shape

        # To save time, validate only one operation for each combination of verb and value types.
        rows = representative_rows(history) if validates_by_shape(spec) else rows
    for op in map(history.op, rows):
        if imported.format == "porcupine-kv" and spec is SPECS["kv"] and op.result == "":
            message = "in the format porcupine-kv, reading a key that was never written returns ''"
            raise UsageError(f"{file}: line {op.record}: {message}; expected --spec kv-append", with_program_name=False)
        expected = "" if op.outcome == "fail" else spec.expected_if_malformed(op)
        if expected:
            operation = f"{op.f} {format_datum(op.arg)}" + (
                f" -> {format_datum(op.result)}" if op.outcome == "ok" else ""
            )
            raise UsageError(
                f"{file}: line {op.record}: {operation[:80]}, expected {expected}", with_program_name=False
            )


def _judge(file: str, imported: Imported, spec: Spec | None, arguments: argparse.Namespace) -> Verdict:
    if not len(imported.history):
        check = "linearizable" if spec else arguments.spec if arguments.spec in _WORKLOADS else "transactions"
        return Verdict(check, "unknown", "an empty history, so nothing was decided", "history")
    budget = _budget(arguments, len(imported.history))
    history = imported.history
    spans = fault_spans(imported.annotations, timed=history.columns.call != history.columns.call_ns)
    try:
        if arguments.spec in _WORKLOADS:
            judge_workload = _WORKLOADS[arguments.spec][0]
            verdict = judge_workload(history, linearizable=True) if arguments.linearizable else judge_workload(history)
            return with_faults(verdict, history, spans)
        if spec is None:
            transactions = transactions_of(history, arguments.spec, strict=True)
            initial = _parse_initial(arguments.initial)
            return judge_transactions(transactions, arguments.level, budget, initial, hint=arguments.initial is None)
        has_initial = arguments.initial is not None
        if has_initial:
            history, spec = with_initial_value(history, spec, _parse_initial(arguments.initial))
        options = {"all_parts": arguments.all, "hint": not has_initial}
        return judge(history, spec, budget, spans, arguments.algorithm, **options)
    except MalformedOperation as error:
        raise UsageError(f"{file}: line {error.op.record}: {error}", with_program_name=False) from None
    except HistoryError as error:
        raise UsageError(f"{file}: {error}", with_program_name=False) from None


def _show(file: str, imported: Imported, verdict: Verdict, arguments: argparse.Namespace) -> None:
    from rich.text import Text

    from reports.console import check_line, console

    out = console(plain=arguments.plain, color=arguments.color)
    history = imported.history
    counts = ", ".join(f"{history.count(outcome):,} {outcome}" for outcome in ("ok", "fail", "unknown"))
    guessed = f"{imported.format}, guessed" if imported.guessed else imported.format
    out.print(Text(f"{file}  ({guessed})  {len(history):,} operations: {counts}", "bold"))
    out.print(check_line(verdict))
    for line in verdict.because if arguments.explain else ():
        out.print(f"          {escape_invisible(line)}")
    for note in (*imported.notes, *verdict.notes):
        out.print(f"  note  {escape_invisible(note)}")
    if verdict.status == "fail" and not arguments.explain:
        out.print(Text(f"  Explain    {escape_invisible(_explain_command(file, arguments))}"))


def _explain_command(file: str, arguments: argparse.Namespace) -> str:
    """Return the command that checks a file again in the same way, with ``--explain``."""
    parser = argparse.ArgumentParser()
    _checking_options(parser)
    words = ["sim", "check", f"./{file}" if file.startswith("-") else file, "--spec", arguments.spec]
    for name, default in vars(parser.parse_args([])).items():
        flag, value = f"--{name.replace('_', '-')}", getattr(arguments, name)
        if value != default:
            words += [flag] if value is True else [f"{flag}={value}"] if str(value)[:1] == "-" else [flag, str(value)]
    return shlex.join([*words, "--explain"])


def _as_json(results: Sequence[tuple[str, Imported, Verdict]], arguments: argparse.Namespace) -> output.Check:
    rows: list[output.History] = [
        {
            "file": file,
            "format": imported.format,
            "verdict": verdict.status,
            "detail": verdict.detail,
            "sentence": verdict.detail,
            "algorithm": verdict.algorithm,
            "work": verdict.work,  # the number of states that the search examined
            "operations": {
                "ok": imported.history.count("ok"),
                "fail": imported.history.count("fail"),
                "unknown": imported.history.count("unknown"),
            },
            "involved": list(verdict.involved),  # the operations that show the violation
            "minimal": list(verdict.involved),
            "because": list(verdict.because),
            "notes": [*imported.notes, *verdict.notes],
        }
        for file, imported, verdict in results
    ]
    return {"spec": arguments.spec, "histories": rows}
