"""`sim list`: print one line for each scenario, model, fault, check, event or mutant (a deliberate bug)."""

import argparse
import inspect
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import TYPE_CHECKING

from sim.commands.output import print_json
from sim.commands.usage import UsageError
from sim.output import status

if TYPE_CHECKING:
    from pydantic import BaseModel

    from sim.checks.check import Check
    from sim.model import Model, System

NameAndAbout = tuple[str, str]
"""A name and its description."""

_SERVERS_MAX = 64
CATEGORIES = ("scenarios", "models", "faults", "checks", "events", "mutants")


def options(parser: argparse.ArgumentParser) -> None:
    group = parser.add_mutually_exclusive_group()
    for category in CATEGORIES[1:]:
        group.add_argument(f"--{category}", action="store_true", help=f"list {category} instead of scenarios")
    help_text = (
        "only this fault, check or model; or the folder of scenarios (default: ./scenarios, or the bundled scenarios)"
    )
    parser.add_argument("folder", metavar="NAME", nargs="?", help=help_text)
    parser.add_argument("--json", action="store_true", help="print one JSON object instead of text")


def execute(arguments: argparse.Namespace) -> int:
    category = next((flag for flag in CATEGORIES[1:] if getattr(arguments, flag)), "scenarios")
    listers: dict[str, Callable[[], list[NameAndAbout]]]
    listers = {"models": _models, "faults": _faults, "checks": _checks, "events": _events, "mutants": _mutants}
    if arguments.folder and category in ("faults", "checks", "models"):
        about, rows = _entry(category, arguments.folder)
        print(end="" if arguments.json else f"{about}\n\n")
        rows = [(arguments.folder, about), *rows] if arguments.json else rows
    elif arguments.folder and category in ("events", "mutants"):
        rows = (_events if category == "events" else _mutants)(arguments.folder)
    else:
        rows = listers[category]() if category in listers else _scenarios(arguments.folder or "scenarios")
    if arguments.json:
        entries = [{"name": name, "about": about} for name, about in rows]
        print_json(arguments, "list", {category: entries})
    elif rows:
        width = max(len(name) for name, _ in rows)
        print("\n".join(f"{name:<{width}}  {about}" for name, about in rows))
    elif category in ("events", "mutants"):
        print(f"{arguments.folder} declares no {category}")
    return status.PASS if rows or (arguments.folder and category != "scenarios") else status.NOTHING_TO_RUN


def _entry(category: str, name: str) -> tuple[str, list[NameAndAbout]]:
    """Return the description of one fault, check or model, and a row for each of its options."""
    from sim.checks.registry import find_check, options_model, registered_checks
    from sim.faults import FAULTS, load_installed_faults
    from sim.output.suggestions import did_you_mean

    load_installed_faults()
    if category == "models":
        model = _models_named(name)[name]
        return f"{name}: {model.about}", list(_option_rows(model.parameters))
    known = tuple(FAULTS if category == "faults" else registered_checks())
    if name not in known:
        raise UsageError(f"no {category[:-1]} named {name!r}{did_you_mean(name, known)}")
    if category == "faults":
        fault = FAULTS[name]
        example = f"Example: {{at: 2s, for: 1s, {name}: {fault.example}}}"
        return f"{name}: {inspect.getdoc(fault)}\n\n{example}", list(_option_rows(fault))
    check = find_check(name)
    assert check is not None
    return f"{name}: {inspect.getdoc(check)}", list(_option_rows(options_model(check)))


def _option_rows(section: "type[BaseModel]", prefix: str = "") -> Iterator[NameAndAbout]:
    from sim.scenario.options import options_of

    for option in options_of(section):
        default = "Required." if option.default is None else option.default and f"Default: {option.default}"
        choices = f"One of {', '.join(option.choices)}." if option.choices else ""
        yield prefix + option.key, " ".join(filter(None, (option.about, choices, default)))
        if option.nested is not None:
            yield from _option_rows(option.nested, f"{prefix}{option.key}.")


def _scenarios(folder: str) -> list[NameAndAbout]:
    from reports.outline import outline_of
    from sim.scenario.errors import ScenarioErrors
    from sim.scenario.folders import local_or_bundled
    from sim.scenario.loader import load
    from sim.scenario.yaml_text import read_text

    root = local_or_bundled(folder)
    if not root.is_dir():
        raise UsageError(f"{folder} is not a folder; name the one that holds your scenarios")
    rows = []
    for file in (Path(folder) / path.relative_to(root) for path in sorted(root.rglob("*.yaml"))):
        try:
            text = read_text(local_or_bundled(file))
            may_pull = "compose:" in text or "container:" in text
            scenario = (outline_of(text, str(file), ()) if may_pull else load(file)).scenario
        except ScenarioErrors as error:
            rows.append(
                (str(file), f"{len(error.problems)} error{'s' if len(error.problems) > 1 else ''}: sim validate {file}")
            )
            continue
        expected = "" if scenario.expect == "pass" else f" [expected: {scenario.expect}]"
        rows.append((str(file), scenario.about + expected + _last_verdict(scenario.name)))
    return rows


def _last_verdict(name: str) -> str:
    """Describe the verdict of the scenario's most recent saved run, if there is one."""
    import json

    saved_runs = sorted(Path("runs", name).glob("*/run.json"), key=lambda file: file.stat().st_mtime)
    try:
        record = json.loads(saved_runs[-1].read_text("utf-8")) if saved_runs else {}
        return f" [last: {record['verdict']}, seed {record['seed']}]" if record else ""
    except (OSError, ValueError, KeyError):
        return ""


def _models() -> list[NameAndAbout]:
    from sim.model import find_model, model_names

    return [(name, find_model(name).about) for name in model_names()]


def _faults() -> list[NameAndAbout]:
    from sim.faults import FAULTS, load_installed_faults

    load_installed_faults()
    return [(verb, f"{_first_doc_line(fault)} For example: {fault.example}") for verb, fault in sorted(FAULTS.items())]


def _checks() -> list[NameAndAbout]:
    """List the general checks, then each model's invariants and landmarks (situations that some run should reach)."""
    from sim.checks.registry import example_of, find_check, registered_checks
    from sim.model import find_model, model_names

    rows = []
    for name in registered_checks():
        if (check_class := find_check(name)) is not None:
            example = example_of(check_class)
            rows.append(
                (name, _first_doc_line(check_class) + (f" For example: {example}" if example.startswith(name) else ""))
            )
    for name in model_names():
        model = find_model(name)
        system = _smallest_system(model)
        rows += [(check, f"{_describe_check(make, system)} (always, {name})") for check, make in model.checks.items()]
        optional = model.optional_checks.items()
        rows += [(check, f"{_describe_check(make, system)} (if listed, {name})") for check, make in optional]
        rows += [(f"sometimes: {landmark}", f"a landmark of {name}") for landmark in model.landmarks]
    return rows


def _smallest_system(model: "Model") -> "System | None":
    """Build the model's smallest valid system. Return None if the model requires parameters or accepts no size."""
    from sim.model import System

    try:
        parameters = model.parameters()
    except ValueError:
        return None
    for size in range(1, _SERVERS_MAX + 1):
        if not list(model.validate(parameters, size)):
            system = System("it", [f"n{number}" for number in range(1, size + 1)], parameters)
            model.build(system)
            return system
    return None


def _describe_check(make: "Callable[[System], Check]", system: "System | None") -> str:
    return "an invariant of the model" if system is None else _first_doc_line(type(make(system)))


def _models_named(only: str) -> "dict[str, Model]":
    """Return one model, or all if the name is empty."""
    from sim.model import UnknownModel, find_model, model_names
    from sim.output.suggestions import did_you_mean

    try:
        return {name: find_model(name) for name in ([only] if only else model_names())}
    except UnknownModel as error:
        raise UsageError(f"{error}{did_you_mean(only, model_names())}") from None


def _events(only: str = "") -> list[NameAndAbout]:
    return [
        (f"{name} {kind.__name__}", _first_doc_line(kind) if kind.__doc__ else "")
        for name, model in _models_named(only).items()
        for kind in model.event_types or (_undeclared_events(name, model) if only else ())
    ]


def _undeclared_events(name: str, model: "Model") -> list[type]:
    """Return the events of the model's own package, and those of real programs if it uses them."""
    from sim.programs import events
    from sim.scenario.deployment import software_of
    from sim.scenario.schema import SystemEntry
    from sim.world.message import Event, loaded_subclasses
    from sim.world.own_names import package_of

    runs_programs = software_of(SystemEntry(model=name)) != "actors"
    return [
        kind
        for kind in loaded_subclasses(Event)
        if package_of(kind.__module__) in model.packages or (runs_programs and kind.__module__ == events.__name__)
    ]


def _mutants(only: str = "") -> list[NameAndAbout]:
    return [
        (f"{name} {mutant.name}", f"{mutant.about}; breaks {', '.join(mutant.breaks)}")
        for name, model in _models_named(only).items()
        for mutant in model.extended(dict.fromkeys(model.extensions, True)).mutants.values()
    ]


def _first_doc_line(documented: object) -> str:
    return (inspect.getdoc(documented) or "").partition("\n")[0]
