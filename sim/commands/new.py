"""`sim new NAME`: create a small working model and a scenario for it from templates."""

import argparse
import importlib.util
import keyword
import os
import shlex
from collections.abc import Iterable, Mapping
from datetime import UTC, datetime, timedelta
from pathlib import Path

from sim.commands.program_templates import PROGRAM_SCENARIO, PROGRAM_TEMPLATE
from sim.commands.service_templates import SERVICE_FILES, SERVICE_LIBRARIES
from sim.commands.templates import MODEL_TEMPLATE, SCENARIO_TEMPLATE
from sim.commands.usage import UsageError
from sim.output import status
from sim.scenario.errors import ScenarioErrors
from sim.scenario.folders import engine_seen_from
from sim.scenario.loader import load

_FILE_NAME_MAX = 255


def options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "name", nargs="?", metavar="NAME", help="such as my_protocol; it becomes my_protocol.py and my_protocol.yaml"
    )
    kind = parser.add_mutually_exclusive_group()
    kind.add_argument("--program", action="store_true", help="write a small real program and its client instead")
    kind.add_argument("--service", action="store_true", help="write a web service on PostgreSQL, a client and a test")
    kind.add_argument("--compose", metavar="FILE", help="write a scenario for this Compose file; NAME is optional")
    parser.add_argument(
        "-o",
        "--output",
        "--folder",
        dest="folder",
        metavar="DIR",
        help="where to write (default: here, or with --compose: scenarios)",
    )


def execute(arguments: argparse.Namespace) -> int:
    """Write NAME.py, NAME.yaml and what else the template has. Never overwrite an existing file."""
    name, tomorrow = arguments.name, str(datetime.now(UTC).date() + timedelta(days=1))
    if arguments.compose is not None:
        return _for_compose(arguments.compose, name, Path(arguments.folder or "scenarios"), tomorrow)
    if name is None:
        raise UsageError("expected a NAME such as my_protocol, or --compose FILE")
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


def _for_compose(file: str, name: str | None, folder: Path, date: str) -> int:
    """Write the files even if the project cannot run yet, since the scenario is where a service is left out."""
    from sim.commands.compose_template import files_for

    name, texts = files_for(file, name, folder, date)
    _check_free(f"{name}_client", texts)
    _write(folder, texts)
    scenario = folder / f"{name}.yaml"
    try:
        loaded = load(scenario)
    except ScenarioErrors as error:
        raise UsageError(f"it cannot run yet:\n{error}") from None
    left_out = ", ".join(loaded.scenario.compose.without if loaded.scenario.compose else ())
    for note in (*[f"left out: {left_out}; the scenario says why"] * bool(left_out), *loaded.notes):
        print(f"  note    {note}")
    print(f"  Run it  sim sweep {shlex.quote(str(scenario))} --for 10m")
    return status.PASS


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
