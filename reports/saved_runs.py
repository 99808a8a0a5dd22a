"""Saves a run with all that pages, exports, frames and figures need, and opens it again without its model.

`sim.execution.run_files` writes the folder. A run that was saved without a recording is run again if its code
still gives the same fingerprint. Otherwise it opens with what its files hold.
"""

import re
from bisect import bisect_right
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

import msgspec

from reports import recording_file
from reports.outline import outline_of
from reports.recording import NotRecordable, Recording, SavedRun, described_by_models, record_again
from reports.recording_file import RecordingFile
from sim.checks.formats import read_history
from sim.checks.history import History
from sim.checks.verdict import Verdict
from sim.execution import run_files
from sim.execution.result import Counts, Exposure, FiredFault, Run, SkippedFault, Status
from sim.execution.run_files import HISTORY_FILE, RECORDING_FILE, RUN_FILE, TRACE_FILE
from sim.explore.failure import first_failed_verdict
from sim.explore.traces.excerpt import leading_to
from sim.scenario.errors import ScenarioErrors
from sim.scenario.loader import LoadedScenario, load_text
from sim.world.trace import fingerprint_of
from sim.world.units import SECOND, format_ns

TRACE_BYTES_MAX = 16_000_000
"""Of a longer trace, a failing run keeps only the part that leads to the violation."""

_SERVER_NAME = re.compile(r"(.*/)?n\d+")


def save_recorded(run: Run, recording: Recording, loaded: LoadedScenario, folder: Path, *, name: str = "") -> Path:
    """Save a run with its recording, and return its folder. Raise OSError."""
    whole = replace(run, trace=recording.trace if recording.numbers is None else ())
    return run_files.save(whole, loaded, folder, recording_file.encode(run, recording), name=name)


def within_size_limit(run: Run, recording: Recording) -> Recording:
    """Cut the recording of a failing run down to `TRACE_BYTES_MAX`."""
    verdict = first_failed_verdict(run)
    if verdict is None or sum(map(len, recording.trace)) <= TRACE_BYTES_MAX:
        return recording
    involved = set(verdict.involved)
    times = [op.ret_ns or op.call_ns for op in run.history if op.op in involved]
    at_ns = max(times if verdict.at_ns is None else [verdict.at_ns, *times], default=run.virtual_ns)
    numbered, span = leading_to(recording.trace, verdict, at_ns, TRACE_BYTES_MAX)
    chunk = msgspec.msgpack.encode([record for _, record in numbered])
    notice = (
        f"Messages and events are kept only from {format_ns(span.start)} to {format_ns(span.stop)}, the part that "
        f"leads to the violation, because the trace exceeds {TRACE_BYTES_MAX / 1e6:g} MB; sim run --trace saves all."
    )
    return replace(
        recording,
        trace=(len(chunk).to_bytes(4, "little") + chunk,),
        numbers=[number for number, _ in numbered],
        in_flight=(),
        missing=f"{notice} {recording.missing}".rstrip(),
    )


class _RunFile(msgspec.Struct):
    """The keys of run.json that make up a `Run`. Earlier releases did not write those that have a default."""

    scenario: str
    seed: int
    verdict: Status
    met: bool
    expect: str
    fingerprint: str
    checks: list[dict[str, Any]]
    plan: tuple[dict[str, Any], ...]
    fired: tuple[FiredFault, ...]
    skipped: tuple[SkippedFault, ...]
    events: int
    traffic: dict[str, int | None]
    operations: dict[str, int]
    nodes: tuple[str, ...]
    virtual_s: float
    wall_s: float
    notes: tuple[str, ...]
    checkpoints: tuple[tuple[int, str], ...]
    reproduce: str
    versions: dict[str, str]
    text: str
    path: str
    overrides: tuple[str, ...]
    servers: tuple[str, ...] | None = None
    model_checks: tuple[str, ...] = ()
    settle_start_ns: int | None = None
    inconclusive: tuple[str, ...] | None = None
    broken_assumptions: tuple[str, ...] = ()
    origin_ns: int = 0
    verify_start_ns: int | None = None
    exposure: tuple[Exposure, ...] = ()


def open_run(path: str | Path) -> SavedRun:
    """Open a saved run, given its folder or its run.json. Raise ValueError if it is missing or damaged."""
    path = Path(path)
    folder = path if path.is_dir() else path.parent
    try:
        saved = msgspec.convert(run_files.read(path), _RunFile)
        checks = [{**check, "check": check.get("name"), "status": check.get("verdict")} for check in saved.checks]
        verdicts = msgspec.convert(checks, tuple[Verdict, ...])
        counts = msgspec.convert({"events": saved.events, **saved.traffic, **saved.operations}, Counts)
        outline = outline_of(saved.text, saved.path, saved.overrides)
    except (msgspec.ValidationError, ScenarioErrors) as error:
        raise ValueError(f"{folder / RUN_FILE}: a damaged record of a run: {error}") from None
    file = _read_recording(folder, saved.fingerprint)
    history = _read_history(folder, saved.fired) if file is None else file.history
    servers = saved.servers or tuple(name for name in saved.nodes if _SERVER_NAME.fullmatch(name))
    planned = outline.scenario.duration - outline.scenario.settle
    noted = tuple(note for note in saved.notes if note.startswith("no fault fired") or "were not enough" in note)
    return SavedRun(
        scenario=saved.scenario,
        seed=saved.seed,
        verdict=saved.verdict,
        as_expected=saved.met,
        expect=saved.expect,
        fingerprint=saved.fingerprint,
        checks=verdicts,
        model_check_names=saved.model_checks,
        plan=saved.plan,
        fired=saved.fired,
        skipped=saved.skipped,
        history=history,
        counts=counts,
        servers=servers,
        clients=tuple(name for name in saved.nodes if name not in servers),
        virtual_ns=round(saved.virtual_s * SECOND),
        wall_s=saved.wall_s,
        notes=saved.notes,
        checkpoints=saved.checkpoints,
        reproduce=saved.reproduce,
        printed=() if file is None else tuple(file.printed),
        settle_start_ns=planned if saved.settle_start_ns is None else saved.settle_start_ns,
        inconclusive=noted if saved.inconclusive is None else saved.inconclusive,
        broken_assumptions=saved.broken_assumptions,
        origin_ns=saved.origin_ns,
        verify_start_ns=saved.verify_start_ns,
        exposure=saved.exposure,
        folder=folder,
        outline=outline,
        versions=saved.versions,
        find_recording=partial(_find_recording, file),
    )


def _read_recording(folder: Path, fingerprint: str) -> RecordingFile | None:
    """Return None if the file is absent, damaged or of another run."""
    try:
        file = recording_file.decode((folder / RECORDING_FILE).read_bytes())
    except (OSError, ValueError):
        return None
    return file if file.fingerprint == fingerprint else None


def _read_trace(run: SavedRun) -> bytes:
    """Return b"" if the file is absent, damaged or of another run."""
    try:
        data = (run.folder / TRACE_FILE).read_bytes()
    except OSError:
        return b""
    # The fingerprint does not cover a wait for recovery that follows `verify`.
    is_listed = run_files.is_listed_in_its_run(run.folder / TRACE_FILE, data)
    return data if is_listed or fingerprint_of(data) == run.fingerprint else b""


def _read_history(folder: Path, fired: tuple[FiredFault, ...]) -> History:
    file = folder / HISTORY_FILE
    if not file.is_file():
        raise ValueError(f"{file}: missing; it holds the operations of the run")
    if run_files.belongs_to_another_run(file):
        raise ValueError(f"{file}: damaged, or not the history of the run in {RUN_FILE} beside it")
    try:
        history = read_history(file).history if file.stat().st_size else History()
    except ValueError as error:
        raise ValueError(f"{file}: {error}") from None
    changes = sorted({at for fault in fired for at in (fault.inject_ns, fault.heal_ns) if at is not None})
    return History(replace(op, epoch=bisect_right(changes, op.call_ns), record=0) for op in history)


def _find_recording(file: RecordingFile | None, run: SavedRun) -> Recording:
    trace = _read_trace(run)
    if file is not None and (trace or file.numbers is not None):
        return file.recording(trace)
    try:
        loaded = load_text(run.outline.text, run.outline.path, run.outline.overrides)
        known = replace(described_by_models(loaded.scenario, run.seed), layer_view=None)
    except (Exception, SystemExit) as error:  # the model's code may raise anything
        problem = error.problems[0].message if isinstance(error, ScenarioErrors) else error
        known, why = Recording(), f"its scenario no longer loads ({problem})"
    else:
        try:
            return record_again(run, loaded)
        except NotRecordable:
            why = f"with the current code, seed {run.seed} gives another run"
    several = len(run.outline.scenario.systems) > 1
    known = replace(known, systems={name: name.partition("/")[0] for name in (*run.servers, *run.clients) if several})
    if not trace:
        cause = "no trace was saved" if file is None else f"{TRACE_FILE} is gone"
        if (run.folder / TRACE_FILE).exists():
            cause = f"{TRACE_FILE} is damaged"
        elif file is None and (run.folder / RECORDING_FILE).exists():  # it held the excerpt of a long trace
            cause = f"{RECORDING_FILE} is damaged"
        return replace(known, missing=f"Messages are missing: {cause}, and {why}.")
    names = "Field names are those of the current code." if known.names.fields else "Fields have no names."
    cause = f"{RECORDING_FILE} is damaged" if (run.folder / RECORDING_FILE).exists() else "only the trace was saved"
    known = replace(known, trace=(trace,), missing=f"Roles are missing: {cause}, and {why}. {names}")
    return recording_file.with_events(known, recording_file.guessed_event_types(known))
