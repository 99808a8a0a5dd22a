"""Saves a simulation run in the folder `runs/<scenario>/<seed>/`, and reads it back for a replay."""

import hashlib
import json
import os
import platform
from contextlib import suppress
from importlib.metadata import PackageNotFoundError, version
from pathlib import Path
from typing import Annotated, Any

import msgspec

from sim.checks.formats import write_history
from sim.checks.formats.events import Fault
from sim.execution.identity import code_hash, module_hashes, own_modules_of, package_versions, service_hashes
from sim.execution.result import Run
from sim.output.files import write_all_atomically
from sim.scenario.loader import LoadedScenario
from sim.world.link_rule import ENCODER
from sim.world.network import HEADER_BYTES
from sim.world.trace import DELIVER, decode_records
from sim.world.units import SECOND

SCHEMA = "seedstorm/1"
RUN_FILE = "run.json"
HISTORY_FILE, TRACE_FILE, RECORDING_FILE = "history.jsonl", "trace.msgpack", "recording.msgpack.gz"
Json = dict[str, Any]


def versions(loaded: LoadedScenario | None = None) -> dict[str, str]:
    """Return the versions of Seedstorm and Python, and a hash of the source code."""
    try:
        sim_version = version("seedstorm")
    except PackageNotFoundError:
        sim_version = "unknown"
    modules = () if loaded is None else own_modules_of(loaded)
    return {"sim": sim_version, "python": platform.python_version(), "code": code_hash(modules)}


def source_versions(loaded: LoadedScenario) -> dict[str, dict[str, str]]:
    """Return the hashes of the user's modules and Compose services, and the versions of installed dependencies."""
    modules = own_modules_of(loaded)
    services = {"services": service_hashes(loaded.scenario)} if loaded.scenario.compose else {}
    return {"modules": module_hashes(modules), "packages": package_versions(modules), **services}


def code_differences(record: Json, loaded: LoadedScenario) -> list[str]:
    """List the differences between the current code and that of a saved run."""
    then, now = record.get("versions", {}), versions(loaded)
    changes = [
        f"{name} was {then.get(name)}, is {current}" for name, current in now.items() if then.get(name) != current
    ]
    for category, current in source_versions(loaded).items():
        before = record.get(category)
        if before is not None:  # older saved runs lack this key
            changed = sorted(name for name in {*before, *current} if before.get(name) != current.get(name))
            changes += [_describe_change(name, before.get(name), current.get(name), category) for name in changed]
    return changes


def _describe_change(name: str, before: str | None, current: str | None, category: str) -> str:
    if before is None or current is None:
        return f"{name} is {'new' if before is None else 'gone'}"
    return f"{name} was {before}, is {current}" if category == "packages" else f"{category[:-1]} {name} was edited"


def _hashes_of_host_files(run: Run) -> dict[str, str]:
    """A folder counts by its names."""
    from sim.programs.linux.command import CHANGED_BY_RUNS  # a run of models does not load it

    hashes = {}
    for path, real in run.host_files.items():
        with suppress(OSError):
            if os.path.isdir(real):
                names = sorted(set(os.listdir(real)).difference(CHANGED_BY_RUNS))
                hashes[f"the listing of {path}"] = _digest(ascii(names).encode())[:16]
            else:
                with open(real, "rb") as file:
                    hashes[path] = hashlib.file_digest(file, "sha256").hexdigest()[:16]
    return hashes


def first_differing_file(record: Json, run: Run) -> list[str]:
    """Name the first thing of the host that the programs of a saved run read, and that `run` has found otherwise.

    Another listing seldom matters, and a run that has diverged reads other files. So a changed content is named first.
    """
    then = record.get("host_files")
    if not isinstance(then, dict):
        return []
    now = _hashes_of_host_files(run)
    changed = [path for path in then if now.get(path, then[path]) != then[path]]
    changed.sort(key=lambda path: path.startswith("the listing"))
    gone, new = ([path for path in one if path not in other] for one, other in ((then, now), (now, then)))
    if changed:
        return [f"{changed[0]} differs" + (f", and {len(changed) - 1} more" if len(changed) > 1 else "")]
    return [*(f"{path} was read only then" for path in gone[:1]), *(f"{path} is read only now" for path in new[:1])]


def as_json(run: Run, saved_folder: str = "") -> Json:
    """Return the run as `sim run --json` prints it.

    The keys are stable. Those ending in `_ns` hold integer nanoseconds, and those ending in `_s` hold seconds as
    floats.
    """
    head = {"schema": SCHEMA, "command": "run", "versions": versions(run.loaded), "wall_s": round(run.wall_s, 4)}
    return head | json_body(run, saved_folder)


def json_body(run: Run, saved_folder: str = "") -> Json:
    """Return the JSON keys that are specific to a run."""
    counts = run.counts
    return {
        "scenario": run.scenario,
        "seed": run.seed,
        "verdict": run.verdict,
        "expect": run.expect,
        "met": run.as_expected,
        "fingerprint": run.fingerprint,
        "checks": [_verdict(item) for item in run.checks],
        "events": counts.events,
        "messages": counts.sent,
        "virtual_s": run.virtual_ns / SECOND,
        "faults": {"fired": len(run.fired), "skipped": len(run.skipped)},
        "operations": {"ok": counts.ok, "fail": counts.fail, "unknown": counts.unknown},
        "traffic": {
            "sent": counts.sent,
            "delivered": counts.delivered,
            "lost": counts.lost,
            "duplicated": counts.duplicated,
            "corrupted": counts.corrupted,
            "bytes": _delivered_bytes(run),
        },
        "fired": [msgspec.to_builtins(item) for item in run.fired],
        "skipped": [msgspec.to_builtins(item) for item in run.skipped],
        # A landmark is a state that a `sometimes:` check looks for. `work` counts how often the run reached it.
        "sometimes": {
            item.check.removeprefix("sometimes "): item.work for item in run.checks if item.kind == "landmark"
        },
        "nodes": [*run.servers, *run.clients],
        "reproduce": run.reproduce,
        "artefact": saved_folder or None,
        "notes": list(run.notes),
    }


def _delivered_bytes(run: Run) -> int | None:
    """Return the delivered bytes including headers, or None if the run has no trace."""
    if not run.trace:
        return None
    records = decode_records(b"".join(run.trace))
    return sum(len(ENCODER.encode(message)) + HEADER_BYTES for _, kind, *_, message in records if kind == DELIVER)


def _verdict(verdict: object) -> Json:
    fields: Json = msgspec.to_builtins(verdict)
    return {"name": fields.pop("check"), "verdict": fields.pop("status"), **fields}


def save(run: Run, loaded: LoadedScenario, folder: Path, recording: bytes | None = None, *, name: str = "") -> Path:
    """Write run.json, history.jsonl and, if there are any, the trace and the recording. Return the run's folder.

    The folder's `name` defaults to the seed. An error leaves earlier files intact. Raise OSError if writing fails, and
    ValueError if there is no recording and JSON cannot encode the history.
    """
    run_folder = folder / run.scenario / (name or str(run.seed))
    data_files = {HISTORY_FILE: None, TRACE_FILE: b"".join(run.trace) or None, RECORDING_FILE: recording}
    try:
        data_files[HISTORY_FILE] = history_jsonl(run)
    except ValueError:
        if recording is None:  # a recording holds the history too
            raise
    content = as_json(run, str(run_folder)) | {
        "text": loaded.text,
        "path": loaded.path,
        "overrides": list(loaded.overrides),
        "plan": list(run.plan),
        "checkpoints": [list(item) for item in run.checkpoints],
        "servers": list(run.servers),
        "model_checks": list(run.model_check_names),
        "settle_start_ns": run.settle_start_ns,
        "origin_ns": run.origin_ns,
        "verify_start_ns": run.verify_start_ns,
        "exposure": run.exposure,
        "inconclusive": list(run.inconclusive),
        "broken_assumptions": list(run.broken_assumptions),
        "files": {name: _digest(data) for name, data in data_files.items() if data is not None},
        **source_versions(loaded),
        **({"host_files": _hashes_of_host_files(run)} if run.host_files else {}),
    }
    run_folder.mkdir(parents=True, exist_ok=True)
    record = json.dumps(content, indent=1).encode()
    write_all_atomically({run_folder / name: data for name, data in (data_files | {RUN_FILE: record}).items()})
    return run_folder


def keep_earlier_failure(run: Run, run_folder: Path) -> Path | None:
    """Move a saved run aside if it shows a failure that `run`, which is to replace it, lacks. Return its new folder.

    Running a seed again after a fix would otherwise destroy the run that showed the bug.
    """
    with suppress(ValueError, LookupError, TypeError):  # there is no saved run, or it is damaged
        earlier = read(run_folder)
        failed = [check["name"] for check in earlier["checks"] if check["verdict"] == "fail"]
        if not all(any(verdict.is_of(name) for verdict in run.failed) for name in failed):
            kept = run_folder.with_name(f"{run_folder.name}-{earlier['fingerprint'][:8]}")
            kept.mkdir(exist_ok=True)
            for file in run_folder.iterdir():
                file.replace(kept / file.name)
            return kept
    return None


def _digest(data: bytes) -> str:
    return hashlib.blake2b(data, digest_size=16).hexdigest()


def is_listed_in_its_run(file: Path, data: bytes) -> bool:
    """Return whether the run.json beside a file has the hash of this content."""
    with suppress(OSError, ValueError, LookupError, TypeError):
        return bool(json.loads((file.parent / RUN_FILE).read_text("utf-8"))["files"][file.name] == _digest(data))
    return False


def belongs_to_another_run(file: Path) -> bool:
    """Return whether a file, damaged or replaced, differs from what the run.json beside it says of it."""
    try:
        record = json.loads((file.parent / RUN_FILE).read_text("utf-8"))
        if "files" not in record and file.name == HISTORY_FILE:  # the first release saved no hashes
            data, operations = file.read_bytes(), record["operations"]
            found = data.count(b'"type": "invoke", "f"'), data.count(b'"type": "ok", "f"')
            return found != (sum(operations.values()), operations["ok"])
        return bool(record["files"][file.name] != _digest(file.read_bytes()))
    except (OSError, ValueError, LookupError, TypeError):
        return False  # run.json is missing, or does not list this file


def history_jsonl(run: Run) -> bytes:
    """Return the history of a run with its faults, as JSON lines."""
    return write_history(run.history, "json", _nemesis_entries(run)).encode()


def _nemesis_entries(run: Run) -> list[Fault]:
    """Return the start and stop of each fault, like the nemesis entries of a Jepsen history."""
    entries: list[Fault] = []
    for fault in run.fired:
        text = " ".join((fault.kind, *fault.targets))
        entries.append((fault.inject_ns, "start", text))
        if fault.heal_ns is not None:
            entries.append((fault.heal_ns, "stop", text))
    return sorted(entries, key=lambda item: item[0])


class _ReplayFields(msgspec.Struct):
    schema: str
    text: str  # the scenario's YAML
    path: str
    seed: Annotated[int, msgspec.Meta(ge=0, le=2**63 - 1)]
    fingerprint: str
    checkpoints: list[tuple[int, str]]  # (number of trace records, hash of the trace up to there)
    overrides: list[str]


def read(path: Path) -> Json:
    """Read a run.json, given its path or its folder. Raise ValueError if it is invalid."""
    file = path / RUN_FILE if path.is_dir() else path
    try:
        content = json.loads(file.read_text("utf-8"))
    except (OSError, UnicodeDecodeError) as error:
        reason = getattr(error, "strerror", None) or "not text"
        raise ValueError(f"{file}: {reason}; expected a run's folder, such as runs/raft-partition/7") from None
    except json.JSONDecodeError as error:
        message = f"{file}:{error.lineno}:{error.colno}: not JSON: {error.msg}"
        raise ValueError(f"{message}; expected a run's folder, such as runs/raft-partition/7") from None
    needed = ("schema", "text", "path", "seed", "fingerprint", "checkpoints", "overrides")
    missing = [key for key in needed if not isinstance(content, dict) or key not in content]
    if missing:
        raise ValueError(f"{file}: no record of a run: it lacks {', '.join(missing)}")
    if content["schema"] != SCHEMA:
        raise ValueError(f"{file}: schema {content['schema']!r}, expected {SCHEMA!r}")
    try:
        msgspec.convert({key: content[key] for key in needed}, _ReplayFields)
    except msgspec.ValidationError as error:
        message = str(error).replace("`", "").replace("$.", "")
        raise ValueError(f"{file}: a damaged record of a run: {message[:1].lower()}{message[1:]}") from None
    return dict(content) | {"path": _scenario_path(file, str(content["path"]))}


def _scenario_path(file: Path, path: str) -> str:
    """Look for the scenario relative to the parent of `runs/`, in case the working directory has changed."""
    parents = file.resolve().parents
    candidate = parents[3] / path if len(parents) > 3 else Path(path)
    return str(candidate) if candidate.is_file() and parents[3] != Path.cwd() else path
