"""Completes a parsed scenario with the defaults that its models supply: nodes, parameters and the workload's keys.

The schema's generic defaults, such as three nodes and a timeout of one second, suit few models. But seeds are
regression tests, so a scenario that runs with the generic defaults must keep them. A system therefore takes its model's
defaults only if the scenario asks for them, or if the generic ones cannot work.
"""

import re
from collections.abc import Mapping
from contextlib import suppress
from pathlib import PurePath
from typing import Any

from pydantic import ValidationError

from sim.faults.kinds import expanded
from sim.model import Model, UnknownModel, find_model
from sim.scenario.schema import NAME_LETTERS, SystemEntry, WorkloadEntry
from sim.world.quantities import show_exact_ns

Entry = dict[str, Any]
"""A mapping of a scenario that has not been validated yet."""

_GENERIC_NODES: int = SystemEntry.model_fields["nodes"].default
_GENERIC_TIMEOUT_NS: int = WorkloadEntry.model_fields["timeout"].default


def name_of_file(file: str) -> str:
    """Return the default name of the scenario in this file."""
    return re.sub(f"[^{NAME_LETTERS}_.-]+", "-", PurePath(file).stem).strip("_.-") or "scenario"


def fill_model_defaults(data: Entry) -> None:
    """Write the models' defaults into a scenario, wherever it gives no value."""
    systems = data.get("systems")
    if not isinstance(systems, dict):
        return
    for name, system in systems.items():
        if isinstance(system, dict) and isinstance(system.get("parameters", {}), dict):
            with suppress(UnknownModel, ValidationError):  # validation reports them
                model = find_model(str(system.get("model")))
                _fill_system(model, system, _workloads_of(data, name), has_auto_settle=data.get("settle") == "auto")
                _exclude_faults(model, system, data)


def _exclude_faults(model: Model, system: Entry, data: Entry) -> None:
    """Keep `nemesis: auto` within the model's assumptions, except for the kinds that are listed under `also`."""
    nemesis = data.get("nemesis")
    if model.defaults is None or system.get("defaults") != "model" or not isinstance(nemesis, dict):
        return
    written, added = nemesis.get("except", []), nemesis.get("also", [])
    if nemesis.get("auto") is True and isinstance(written, list) and isinstance(added, list):
        kinds = expanded(model.defaults(_parameters_of(model, system)).excluded_faults)
        if excluded := [kind for kind in kinds if kind not in expanded(map(str, [*written, *added]))]:
            nemesis["except"] = [*written, *excluded]


def _workloads_of(data: Entry, system: str) -> list[Entry]:
    written = data.get("workload")
    entries = written if isinstance(written, list) else [written]
    first_system = next(iter(data["systems"]))
    return [entry for entry in entries if isinstance(entry, dict) and (entry.get("system") or first_system) == system]


def _fill_system(model: Model, system: Entry, workloads: list[Entry], *, has_auto_settle: bool) -> None:
    is_open = model.defaults is not None and "defaults" not in system
    if is_open and (has_auto_settle or _lacks_nodes(model, system) or _lacks_time(model, system, workloads)):
        system["defaults"] = "model"
    if model.defaults is not None and system.get("defaults") == "model":
        _fill_own_defaults(model, system, workloads)
    if "nodes" not in system and model.servers_needed is not None:
        system["nodes"] = model.servers_needed(_parameters_of(model, system))


def _parameters_of(model: Model, system: Entry) -> Any:
    return model.parameters.model_validate(system.get("parameters", {}))


def _lacks_nodes(model: Model, system: Entry) -> bool:
    """Return whether the system leaves its size to the default, and the model refuses the generic size."""
    if "nodes" in system or model.servers_needed is not None:
        return False
    return any(model.validate(_parameters_of(model, system), _GENERIC_NODES))


def _lacks_time(model: Model, system: Entry, workloads: list[Entry]) -> bool:
    """Return whether a workload has an operation that outlasts the generic timeout even without faults."""
    assert model.defaults is not None
    untimed = [entry for entry in workloads if "timeout" not in entry]
    if not untimed:
        return False
    durations_ns = model.defaults(_parameters_of(model, system)).durations_ns
    slow_verbs = [verb for verb, duration_ns in durations_ns.items() if duration_ns > _GENERIC_TIMEOUT_NS]
    return any(_performs(entry, verb) for entry in untimed for verb in slow_verbs)


def _performs(workload: Entry, verb: str) -> bool:
    operations, mix = workload.get("operations"), workload.get("mix")
    if isinstance(operations, list):
        return any(isinstance(operation, dict) and verb in operation for operation in operations)
    return not mix or (isinstance(mix, Mapping) and bool(mix.get(verb)))


def _fill_own_defaults(model: Model, system: Entry, workloads: list[Entry]) -> None:
    assert model.defaults is not None
    defaults = model.defaults(_parameters_of(model, system))
    parameters = _merged(defaults.parameters, defaults.parameters_with_workload if workloads else {})
    system["parameters"] = _merged(parameters, system.get("parameters", {}))
    defaults = model.defaults(_parameters_of(model, system))  # the others may depend on those parameters
    if defaults.nodes is not None:
        system.setdefault("nodes", defaults.nodes)
    for entry in workloads:
        if "requests" in entry:
            continue
        if defaults.timeout_ns is not None:
            entry.setdefault("timeout", show_exact_ns(defaults.timeout_ns))
        if defaults.rate is not None:
            entry.setdefault("rate", defaults.rate)
        if defaults.mix:
            entry.setdefault("mix", dict(defaults.mix))


def _merged(defaults: Mapping[str, Any], written: Mapping[str, Any]) -> Entry:
    """Complete the written parameters, including those in nested mappings."""
    merged = {**defaults, **written}
    for name, value in written.items():
        if isinstance(value, Mapping) and isinstance(defaults.get(name), Mapping):
            merged[name] = _merged(defaults[name], value)
    return merged
