"""Loads and validates a scenario, the YAML file that describes a simulation. All errors are reported together."""

import json
import os
import sys
import warnings
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import lru_cache
from pathlib import Path

import pydantic

from sim.checks.check import OptionalModelCheck
from sim.checks.registry import find_check, options_model, registered_checks, required_options
from sim.faults import load_installed_faults
from sim.faults.fault import FAULTS
from sim.faults.link import Link, link_short_forms
from sim.model import Model, UnknownModel, describe_user_error, find_model, model_names
from sim.output.suggestions import did_you_mean
from sim.scenario.aliases import OldNameReplacer
from sim.scenario.cross_checks import cross_check, validate_system
from sim.scenario.deployment import model_of
from sim.scenario.emitted import unknown_events
from sim.scenario.error_messages import suggest_fault, validation_problems
from sim.scenario.errors import Problem, ScenarioErrors
from sim.scenario.folders import anchored, folders_near, local_or_bundled
from sim.scenario.model_defaults import name_of_file
from sim.scenario.overrides import apply_overrides
from sim.scenario.schema import (
    WHEN_KEYS,
    CheckEntry,
    ComposeEntry,
    FaultEntry,
    Scenario,
    SystemEntry,
    When,
)
from sim.scenario.settle import with_settle_phase, without_auto_settle
from sim.scenario.user_modules import add_import_paths, after_switch
from sim.scenario.versions import fill_defaults
from sim.scenario.yaml_text import Data, Document, KeyPath, parse, read_text

CLEAR_CHOICES = "nemesis.choose={}"
"""An override that empties `nemesis.choose`, which lists values from which each seed picks one."""


@dataclass(frozen=True)
class LoadedScenario:
    """A validated scenario with its source text, its path as the user gave it, and the overrides that were applied."""

    scenario: Scenario
    text: str
    path: str
    overrides: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()
    """What the reader should know about its Compose file."""
    _loaded_in: str = field(default_factory=os.getcwd, compare=False, repr=False)
    has_auto_settle: bool = False
    """Whether the text says `settle: auto`. Its `duration` is then that of `scenario` without the settle phase."""

    def from_here(self) -> "LoadedScenario":
        """Return it with a path that still leads to its project, if the working directory has changed."""
        return self if self._loaded_in == os.getcwd() else replace(self, path=anchored(self.path, self._loaded_in))

    def with_(self, changes: Mapping[str, Data] | None = None, **top: Data) -> "LoadedScenario":
        """Return a changed copy: ``with_({"network.loss": "1%"}, duration="20s")``.

        `changes` takes dotted paths, and keywords are top-level keys. Raise ScenarioErrors if the result is invalid.
        """
        values = {**(changes or {}), **top}
        more = tuple(
            f"{path}={value if isinstance(value, str) else json.dumps(value)}" for path, value in values.items()
        )
        return load_text(self.text, self.from_here().path, (*self.overrides, *more))


def load(file: str | Path, overrides: tuple[str, ...] = ()) -> LoadedScenario:
    """Load a file and apply `path=value` overrides. Raise ScenarioErrors if the result is invalid."""
    loaded = load_text(read_text(local_or_bundled(file)), str(file), overrides)
    if loaded.scenario.nemesis is not None and loaded.scenario.nemesis.choose:
        # Validate every value under `nemesis.choose` now, not only the one that a seed picks.
        written = parse(loaded.text, loaded.path).data if overrides else None
        is_replaced = any(assignment.startswith("nemesis=") for assignment in overrides)
        is_in_file = isinstance(written, dict) and written.get("nemesis") and not is_replaced
        of_choices = tuple(assignment for assignment in overrides if assignment.startswith("nemesis.choose"))
        _validate_choices(loaded.text, loaded.path, of_choices if is_in_file else overrides)
    return loaded


@lru_cache
def _validate_choices(text: str, file: str, overrides: tuple[str, ...]) -> None:
    """Try each value under `nemesis.choose` on its own. Raise ScenarioErrors for all that are invalid."""
    nemesis = load_text(text, file, overrides).scenario.nemesis
    assert nemesis is not None, "only a scenario with a nemesis has choices"
    document = parse(text, file)
    problems: list[Problem] = []
    for path, values in nemesis.choose.items():
        for index, value in enumerate(values):
            try:
                load_text(text, file, (*overrides, f"{path}={json.dumps(value)}", CLEAR_CHOICES))
            except ScenarioErrors as error:
                where = ("nemesis", "choose", path, index)
                message = error.problems[0].message
                problems.append(Problem(file, *document.position(where), f"nemesis.choose.{path}.{index}", message))
    if problems:
        raise ScenarioErrors(problems)


def load_text(text: str, file: str = "<text>", overrides: tuple[str, ...] = ()) -> LoadedScenario:
    """Like `load`, for a string. `file` appears in errors, and the user's modules are looked up near it."""
    add_import_paths(folders_near(file))
    load_installed_faults()
    document = parse(text, file)
    replacer = OldNameReplacer(document, file)
    replacer.rename_all()
    assignments = []
    for assignment in overrides:
        path = assignment.partition("=")[0]
        if (current := replacer.current_path(path)) != path:
            replacer.warn(path, current)
        assignments.append(current + assignment.removeprefix(path))
    apply_overrides(document, assignments)
    if overrides:
        OldNameReplacer(document, file).rename_all()
    validator = _Validator(document, file)
    notes = validator.add_services()
    return LoadedScenario(validator.scenario(), text, file, overrides, notes, has_auto_settle=validator.has_auto_settle)


def _register_current_faults() -> None:
    """A module that returns is not executed again, so it cannot register its faults in place of their namesakes."""
    for verb, kind in FAULTS.items():
        current = getattr(sys.modules.get(kind.__module__), kind.__qualname__, kind)
        if getattr(current, "verb", None) == verb:
            FAULTS[verb] = current


after_switch.extend((_register_current_faults, _validate_choices.cache_clear))


class _Validator:
    """Converts a parsed document to a Scenario and collects its errors."""

    def __init__(self, document: Document, file: str) -> None:
        self._document = document
        self._file = file
        self._problems: list[Problem] = []
        self.has_auto_settle = isinstance(document.data, dict) and document.data.get("settle") == "auto"

    def add_services(self) -> tuple[str, ...]:
        """Add the services of a Compose file to the document, and return the notes on them."""
        data = self._document.data
        if not isinstance(data, dict) or data.get("compose") is None:
            return ()
        from sim.scenario.compose import add_services  # most scenarios have no need of it

        entry = self._validated(ComposeEntry, data["compose"], ("compose",))
        if not isinstance(entry, ComposeEntry):
            raise ScenarioErrors(self._problems)
        return add_services(self._document, entry, self._file)

    def scenario(self) -> Scenario:
        """Return the scenario, or raise ScenarioErrors with all its problems."""
        data = self._document.data
        if not isinstance(data, dict):
            raise ScenarioErrors(
                [
                    Problem(
                        self._file,
                        line=1,
                        column=1,
                        path="",
                        message="expected a mapping with version, name, duration, systems",
                    )
                ]
            )
        fill_defaults(data)
        _mark_jobs(data.get("systems"))
        built = {"name": name_of_file(self._file), **without_auto_settle(data)}
        built["faults"] = self._entries(data, "faults", self._fault)
        built["checks"] = self._entries(data, "checks", self._check)
        if isinstance(data.get("workload"), dict):
            built["workload"] = [data["workload"]]
            self._document.wrap_in_list("workload")
        scenario = self._validated(Scenario, built, path=())
        if isinstance(scenario, Scenario):
            for path, message in cross_check(scenario):
                self._report(path, message)
            if not self._problems:
                self._check_events(scenario)
        else:
            self._check_parameters(data.get("systems"))
        if self._problems:
            raise ScenarioErrors(self._problems)
        assert isinstance(scenario, Scenario), "without problems there is a scenario"
        return self._with_settle_phase(scenario) if self.has_auto_settle else scenario

    def _with_settle_phase(self, scenario: Scenario) -> Scenario:
        try:
            return with_settle_phase(scenario)
        except Exception as error:  # the user's model may raise anything
            self._report(("settle",), f"`auto` could not create the checks: {describe_user_error(error)}")
            raise ScenarioErrors(self._problems) from None

    def _check_parameters(self, systems: Data) -> None:
        """Report the mistakes in the systems' parameters too, when those elsewhere leave no scenario to cross-check."""
        for name, entry in systems.items() if isinstance(systems, dict) else ():
            if isinstance(entry, dict):
                known = {key: value for key, value in entry.items() if key in SystemEntry.model_fields}
                with suppress(pydantic.ValidationError, UnknownModel):
                    system = SystemEntry.model_validate(known)
                    for path, message in validate_system(name, system, model_of(system)):
                        self._report(path, message)

    def _check_events(self, scenario: Scenario) -> None:
        """Report faults that wait for an unknown event.

        If a model does not declare its events, the loader can only guess them. It then gives a warning, not an error.
        """
        models = [find_model(entry.model) for entry in scenario.systems.values()]
        for path, message in unknown_events(scenario):
            if all(model.events for model in models):
                self._report(path, message)
            else:
                warnings.warn_explicit(message, UserWarning, self._file, self._document.position(path)[0])

    def _entries(self, data: Mapping[str, Data], key: str, build: Callable[[Data, KeyPath], object]) -> list[object]:
        entries = data.get(key)
        if entries is None:
            return []
        if not isinstance(entries, list):
            dash = isinstance(entries, str) and entries.startswith("-")
            self._report((key,), "expected a list" + (f"; a space is missing after '-' in {entries!r}" if dash else ""))
            return []
        built = (build(entry, (key, index)) for index, entry in enumerate(entries))
        return [value for value in built if value is not None]

    def _fault(self, entry: Data, path: KeyPath) -> object:
        """Validate an entry such as {at: 5s, for: 2s, crash: {...}}: timing keys and exactly one fault."""
        if not isinstance(entry, dict):
            self._report(path, "expected a mapping such as {at: 5s, for: 2s, crash: {nodes: leader}}")
            return None
        short_forms = {name: entry[name] for name in link_short_forms() if name in entry}
        fault_names = [key for key in entry if key not in WHEN_KEYS and key not in short_forms]
        for fault_name in fault_names:
            if fault_name not in FAULTS:
                hint = suggest_fault(fault_name, (*FAULTS, *link_short_forms()), WHEN_KEYS)
                self._report((*path, fault_name), f"unknown key{hint}")
        known = [fault_name for fault_name in fault_names if fault_name in FAULTS]
        if len(known) + bool(short_forms) > 1 or not (fault_names or short_forms):
            found = " and ".join((*known, *short_forms)) or "none"
            self._report(path, f"expected one fault of {', '.join(FAULTS)}; found {found}")
        when = self._validated(When, {key: value for key, value in entry.items() if key in WHEN_KEYS}, path)
        faults = [
            self._validated(FAULTS[fault_name], _options(fault_name, entry[fault_name]), (*path, fault_name))
            for fault_name in known
        ]
        if short_forms:
            faults.append(self._short_link(short_forms, path))
        if when is None or len(faults) != 1 or faults[0] is None:
            return None
        return FaultEntry(when, faults[0])  # type: ignore[arg-type] # validated as these classes

    def _short_link(self, options: dict[str, Data], path: KeyPath) -> pydantic.BaseModel | None:
        for name, value in options.items():
            if value is None or isinstance(value, dict):
                long_form = f"link: {{from: n1, {name}: 30%}}"
                self._report((*path, name), f"expected a share such as 30%; to choose the links, write `{long_form}`")
                return None
        return self._validated(Link, options, path)

    def _check(self, entry: Data, path: KeyPath) -> object:
        """Validate an entry such as `linearizable` or {sometimes: leader_changed}."""
        if isinstance(entry, str):
            entry = {entry: {}}
        if not isinstance(entry, dict) or len(entry) != 1:
            self._report(path, "expected a check such as linearizable or {sometimes: leader_changed}")
            return None
        ((name, options),) = entry.items()
        try:
            check = find_check(name)
            required = [] if check is None else required_options(check)
        except Exception as error:  # the user's module may raise anything
            self._report((*path, name), describe_user_error(error))
            return None
        if check is None:
            models = self._models()
            if models is None:
                return None
            if not any(name in model.optional_checks for model in models):
                self._require_model_check(name, models, path)
                return None  # a model's own check needs no entry, because it always runs
            check = OptionalModelCheck
        if len(required) == 1 and isinstance(options, (str, list)):
            options = {required[0]: options}
        validated = self._validated(options_model(check), options if options is not None else {}, (*path, name))
        return None if validated is None else CheckEntry(name, check, dict(validated))

    def _require_model_check(self, name: str, models: list[Model], path: KeyPath) -> None:
        known = [check for model in models for check in (*model.optional_checks, *model.checks)]
        if name not in known:
            hints = (model.extension_hint(name) for model in models)
            hint = (
                next(filter(None, hints), "")
                or _owners_hint(name, known)
                or did_you_mean(name, (*registered_checks(), *known))
            )
            self._report((*path, name), f"no check named {name!r}{hint}")

    def _models(self) -> list[Model] | None:
        """Return the systems' models, or None if one is unknown. Other code reports that error."""
        data = self._document.data
        systems = data.get("systems") if isinstance(data, dict) else None
        models = []
        for entry in systems.values() if isinstance(systems, dict) else ():
            if isinstance(entry, dict):
                try:
                    model = find_model(str(entry.get("model")))
                except UnknownModel:
                    return None
                parameters = entry.get("parameters")
                models.append(model.extended(parameters) if isinstance(parameters, dict) else model)
        return models

    def _validated(self, model: type[pydantic.BaseModel], data: object, path: KeyPath) -> pydantic.BaseModel | None:
        try:
            return model.model_validate(data)
        except pydantic.ValidationError as error:
            self._problems += validation_problems(error, model, self._document, self._file, path)
            return None

    def _report(self, path: KeyPath, message: str) -> None:
        line, column = self._document.position(path)
        self._problems.append(Problem(self._file, line, column, ".".join(map(str, path)), message))


def _owners_hint(check: str, known: list[str]) -> str:
    """Return a message suffix that names the other models which have a check, or an empty string."""
    if any(name.endswith(f"/{check}") for name in known):  # it lacks only the prefix of its layer
        return ""
    owners = []
    for name in model_names():
        with suppress(UnknownModel):
            owners += [name] if check in find_model(name).checks_with([check]) else []
    return f" here; it is a check of {', '.join(owners)}" if owners else ""


def _mark_jobs(systems: Data) -> None:
    """`role: job` implies the parameter `job`, if the model has it."""
    for entry in systems.values() if isinstance(systems, dict) else ():
        if isinstance(entry, dict) and entry.get("role") == "job":
            with suppress(UnknownModel):  # validation reports it
                has_parameter = "job" in find_model(str(entry.get("model"))).parameters.model_fields
                if has_parameter and isinstance(parameters := entry.setdefault("parameters", {}), dict):
                    parameters.setdefault("job", True)


def _options(fault_name: str, data: Data) -> object:
    """Return a fault's options. `call: pkg.mod:function` is short for {function: ...}."""
    if fault_name == "call" and isinstance(data, str):
        return {"function": data}
    return {} if data is None else data


__all__ = ["LoadedScenario", "load", "load_text"]
