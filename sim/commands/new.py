"""`sim new`: create a model, a program or a scenario from templates, or requests from an OpenAPI document."""

import argparse
import importlib.util
import keyword
import os
import re
import shlex
from collections.abc import Iterable, Mapping
from datetime import UTC, datetime, timedelta
from pathlib import Path
from urllib.parse import urlsplit

from sim.commands.model_template import scenario_for
from sim.commands.program_templates import PROGRAM_SCENARIO, PROGRAM_TEMPLATE
from sim.commands.service_templates import SERVICE_FILES, SERVICE_LIBRARIES
from sim.commands.templates import MODEL_TEMPLATE, SCENARIO_TEMPLATE
from sim.commands.usage import UsageError
from sim.model import UnknownModel, find_model
from sim.output import status
from sim.output.suggestions import did_you_mean
from sim.scenario.errors import ScenarioErrors
from sim.scenario.folders import engine_seen_from, folders_near
from sim.scenario.loader import load
from sim.scenario.user_modules import add_import_paths

_FILE_NAME_MAX = 255


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "name", nargs="?", metavar="NAME", help="such as my_protocol; it becomes my_protocol.py and my_protocol.yaml"
    )
    kind = parser.add_mutually_exclusive_group()
    kind.add_argument("--model", metavar="MODEL", help="write only a scenario for this model; NAME is optional")
    kind.add_argument("--program", action="store_true", help="write a small real program and its client instead")
    kind.add_argument("--service", action="store_true", help="write a web service on PostgreSQL, a client and a test")
    kind.add_argument("--compose", metavar="FILE", help="write a scenario for this Compose file; NAME is optional")
    workload = parser.add_mutually_exclusive_group()
    workload.add_argument(
        "--openapi",
        metavar="DOCUMENT",
        help="write a .http file with a request for each operation; with --compose, it is the workload",
    )
    workload.add_argument(
        "--requests",
        metavar="RECORDING",
        help="with --compose: the workload is this HAR file, .http file or curl script",
    )
    parser.add_argument(
        "-o",
        "--output",
        "--folder",
        dest="folder",
        metavar="DIR",
        help="output folder (default: the current folder; with --compose, ./scenarios)",
    )


def execute(arguments: argparse.Namespace) -> int:
    """Write NAME.py, NAME.yaml and what else the template has. Never overwrite an existing file."""
    name, tomorrow = arguments.name, str(datetime.now(UTC).date() + timedelta(days=1))
    if arguments.compose is not None:
        return _for_compose(arguments, Path(arguments.folder or "scenarios"), tomorrow)
    if arguments.requests is not None:
        raise UsageError(
            "--requests needs --compose FILE; in a scenario of your own, write `workload: {requests: FILE}`"
        )
    if arguments.openapi is not None:
        return _for_openapi(arguments, Path(arguments.folder or "."))
    if arguments.model is not None:
        return _for_model(arguments.model, name, Path(arguments.folder or "."))
    if name is None:
        raise UsageError("expected a NAME such as my_protocol, --model MODEL, --compose FILE or --openapi DOCUMENT")
    folder = Path(arguments.folder or ".")
    model, scenario = MODEL_TEMPLATE, SCENARIO_TEMPLATE
    if arguments.program:
        model, scenario = PROGRAM_TEMPLATE, PROGRAM_SCENARIO
    texts = {folder / f"{name}.py": model, folder / f"{name}.yaml": scenario}
    if arguments.service:
        texts = {folder / file.replace("NAME", name): text for file, text in SERVICE_FILES.items()}
    _check_free(name, texts)
    if importlib.util.find_spec(name) is not None:
        raise UsageError(
            f"there is a Python module {name!r} already, which would be imported instead; choose another name"
        )
    engine = engine_seen_from(folder)  # `sim`, or `seedstorm.sim` if the user has a package named `sim`
    for path, text in texts.items():
        texts[path] = text.replace("TOMORROW", tomorrow).replace("NAME", name).replace("\nfrom sim", f"\nfrom {engine}")
    _write(folder, texts)
    if arguments.service and not all(map(importlib.util.find_spec, SERVICE_LIBRARIES)):
        print("  First   pip install 'seedstorm[services]'")
    print(f"  Run it  sim run {shlex.quote(str(folder / f'{name}.yaml'))}")
    return status.PASS


def _for_model(model: str, name: str | None, folder: Path) -> int:
    stem = name.removesuffix(".yaml") if name else model.removesuffix(":MODEL").rpartition(":")[2].lower()
    path = folder / f"{stem}.yaml"
    add_import_paths(folders_near(str(path)))
    try:
        text = scenario_for(find_model(model), model)
    except UnknownModel as error:
        raise UsageError(f"{error}{'' if error.reason else did_you_mean(model, error.known)}") from None
    if os.path.lexists(path):
        raise UsageError(f"{path} already exists")
    _write(path.parent, {path: text})
    try:
        load(path)
    except ScenarioErrors as error:  # a server is not installed yet, or the user's own code is missing
        _print_notes(f"it cannot run yet: {line}" for line in str(error).splitlines())
    print(f"  Run it  sim run {shlex.quote(str(path))}")
    print(f"  Search  sim sweep {shlex.quote(str(path))} --seeds 50")
    return status.PASS


def _for_openapi(arguments: argparse.Namespace, folder: Path) -> int:
    if arguments.program or arguments.service or arguments.model:
        raise UsageError("--openapi goes alone or with --compose, not with --model, --program or --service")
    text, notes = _requests_from(arguments.openapi)
    name = arguments.name or "requests"
    path = folder / f"{name}.http"
    _check_free(name, [path])
    _write(folder, {path: text})
    _print_notes(f"{path}: {note}" for note in notes)
    print(f"  Use it  workload: {{requests: {path.name}}}   in a scenario beside it, then sim crash SCENARIO --for 10m")
    return status.PASS


def _requests_from(document: str) -> tuple[str, list[str]]:
    """Return the text of a .http file, and notes on it."""
    if importlib.util.find_spec("hypothesis_jsonschema") is None:
        raise UsageError("--openapi needs the library hypothesis-jsonschema: pip install 'seedstorm[openapi]'")
    from sim.commands.openapi.document import Document
    from sim.commands.openapi.writer import requests_for

    return requests_for(Document(document))


def _for_compose(arguments: argparse.Namespace, folder: Path, date: str) -> int:
    """Write the files even if the project cannot run yet, since the scenario is where a service is left out."""
    from sim.commands.compose_template import Recorded, files_for

    recorded, text, notes = None, "", list[str]()
    if arguments.openapi is not None:
        text, notes = _requests_from(arguments.openapi)
        port = re.search(r"(?m)^@base = http://localhost:(\d+)", text)
        recorded = Recorded(None, int(port[1]) if port else None)
    elif arguments.requests is not None:
        port_number, notes = _inspect(arguments.requests)
        recorded = Recorded(os.path.relpath(arguments.requests, folder), port_number)
    name, texts = files_for(arguments.compose, arguments.name, folder, date, recorded)
    if text:
        path = folder / f"{name}.http"
        texts[path], notes = text, [f"{path}: {note}" for note in notes]
    _check_free(name if recorded else f"{name}_client", texts)
    _write(folder, texts)
    _print_notes(notes)
    scenario = folder / f"{name}.yaml"
    try:
        loaded = load(scenario)
    except ScenarioErrors as error:
        raise UsageError(f"it cannot run yet:\n{error}") from None
    if loaded.scenario.compose and loaded.scenario.compose.without:
        _print_notes([f"left out: {', '.join(loaded.scenario.compose.without)}; the scenario says why"])
    _print_notes(loaded.notes)
    print(f"  Run it  sim {'crash' if recorded else 'sweep'} {shlex.quote(str(scenario))} --for 10m")
    return status.PASS


def _inspect(file: str) -> tuple[int | None, list[str]]:
    """Return the port on this machine to which most requests of a recording go, and its note."""
    from sim.recorded.files import LOCAL_HOSTS, VARIABLE, BadRecording, read_recording

    if not os.path.isfile(file):
        raise UsageError(f"{file}: there is no such file; expected a HAR file, a .http file or curl lines")
    try:
        recording = read_recording(file, [os.curdir])
    except BadRecording as error:
        raise UsageError(str(error)) from None
    urls = [urlsplit(VARIABLE.sub("1", request.url)) for request in recording.requests]
    ports = [url.port or 80 for url in urls if url.hostname in LOCAL_HOSTS]
    return max(ports, key=ports.count, default=None), [recording.note] if recording.note else []


def _print_notes(notes: Iterable[str]) -> None:
    for note in notes:
        print(f"  note    {note}")


def _write(folder: Path, texts: Mapping[Path, str]) -> None:
    try:
        folder.mkdir(parents=True, exist_ok=True)
        for path, text in texts.items():
            path.write_text(text, "utf-8")
    except OSError as error:
        raise UsageError(f"{folder}: {error.strerror}") from None
    for path in texts:
        print(f"{path}  {path.stat().st_size:,} bytes", flush=True)


def _check_free(name: str, paths: Iterable[Path]) -> None:
    if not name.isidentifier() or keyword.iskeyword(name):
        raise UsageError(f"{name!r} cannot name a Python module; expected a word such as my_protocol")
    if name.startswith("_") or name.lower() in ("null", "true", "false", "conftest"):
        raise UsageError(f"{name!r} has a meaning of its own in Python or YAML; expected a word such as my_protocol")
    for path in paths:
        if len(os.fsencode(path.name)) > _FILE_NAME_MAX:
            raise UsageError(f"the name has {len(name)} letters, too many for a file; choose a shorter one")
        if os.path.lexists(path):
            raise UsageError(f"{path} already exists")
        if path.suffix == ".py" and os.path.exists(package := path.with_suffix("") / "__init__.py"):
            raise UsageError(f"the package {package.parent} would be imported instead of {path}; choose another name")
