"""Reads a saved scenario without importing its models, checks or faults, which may have changed or be gone."""

import pydantic

from sim.faults import FAULTS
from sim.faults.link import with_link_spelt_out
from sim.scenario.errors import Problem, ScenarioErrors
from sim.scenario.loader import LoadedScenario
from sim.scenario.model_defaults import name_of_file
from sim.scenario.overrides import apply_overrides
from sim.scenario.schema import FaultEntry, Scenario, When
from sim.scenario.settle import without_auto_settle
from sim.scenario.yaml_text import parse

_PLAIN_KEYS = ("version", "name", "about", "duration", "settle", "systems", "nemesis", "expect")


def outline_of(text: str, path: str, overrides: tuple[str, ...]) -> LoadedScenario:
    """Return enough of a scenario to describe it, but not to run it. Raise ScenarioErrors.

    Of its faults only the kinds remain. It has no network, workload or checks.
    """
    document = parse(text, path)
    apply_overrides(document, overrides)
    data = {"name": name_of_file(path), **without_auto_settle(document.data if isinstance(document.data, dict) else {})}
    if "compose" in data:  # its file and images may be missing here
        data["systems"] = {"compose": {"model": "program"}}
    try:
        scenario = Scenario.model_validate({key: data[key] for key in _PLAIN_KEYS if key in data})
    except pydantic.ValidationError as error:
        first = error.errors()[0]
        raise ScenarioErrors([Problem(path, 1, 1, ".".join(map(str, first["loc"])), first["msg"])]) from None
    entries = data.get("faults")
    keys = (
        [key for entry in entries if isinstance(entry, dict) for key in with_link_spelt_out(entry)]
        if isinstance(entries, list)
        else []
    )
    faults = tuple(FaultEntry(When.model_construct(), FAULTS[key].model_construct()) for key in keys if key in FAULTS)
    return LoadedScenario(scenario.model_copy(update={"faults": faults}), text, path, overrides)
