"""The versions of the scenario format. They have the same keys, and differ only in the defaults that this table lists.

Version 1 keeps the defaults of the first releases, so that their seeds keep their runs. The schema holds those.
"""

from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from typing import Any, Final, NamedTuple

from sim.model import UnknownModel, find_model
from sim.scenario.model_defaults import fill_model_defaults
from sim.scenario.schema import expand_nemesis
from sim.world.quantities import VERSIONED


class Default(NamedTuple):
    """A key whose default changes in version `since`. In `path`, `*` stands for each entry of a list or mapping."""

    since: int
    path: str
    earlier: object
    value: object
    why: str
    applies: Callable[[Mapping[str, Any]], bool] = lambda _: True
    """Takes the mapping that holds the key or, for a model's parameter, the system."""


def _runs_a_program(system: Mapping[str, Any]) -> bool:
    with suppress(UnknownModel):  # validation reports it
        return find_model(str(system.get("model"))).is_program
    return False


def _of_models(since: int, name: str, earlier: object, value: object, why: str) -> Default:
    """Return the default of a parameter, for the models that have it and mark it as `VERSIONED`."""

    def applies(system: Mapping[str, Any]) -> bool:
        with suppress(UnknownModel):
            field = find_model(str(system.get("model"))).parameters.model_fields.get(name)
            return field is not None and VERSIONED in field.metadata
        return False

    return Default(since, f"systems.*.parameters.{name}", earlier, value, why, applies)


def _is_auto(nemesis: Mapping[str, Any]) -> bool:
    expanded = expand_nemesis(nemesis)
    return isinstance(expanded, dict) and expanded.get("auto") is True


def _has_compose(scenario: Mapping[str, Any]) -> bool:
    return "compose" in scenario


def _is_singleton(tests: Mapping[str, Any]) -> bool:
    return bool(tests.get("singleton"))


def _has_containers(scenario: Mapping[str, Any]) -> bool:
    systems = _mappings_at(scenario.get("systems"), ["*"])
    given = (system["parameters"] for system in systems if isinstance(system.get("parameters"), dict))
    return _has_compose(scenario) or any("container" in parameters for parameters in given)


DEFAULTS: Final = (
    Default(2, "count_from", "boot", "ready", "Faults and clients begin when all real programs are ready."),
    Default(2, "systems.*.nodes", 3, 1, "A real program has one node. A model still has three.", _runs_a_program),
    Default(2, "faults.*.crash.disk", "lose-unsynced", "power-cut", "The seed draws the kind of each power cut."),
    Default(2, "date", "2026-01-01", "2027-01-01", "Programs accept more recent certificates."),
    Default(2, "network.sockets", "lenient", "strict", "A `main` gets Linux's network errors."),
    Default(2, "machines.filesystem", None, "ext4", "A `main` has the disk of a `command`."),
    Default(2, "nemesis.at_calls", "0%", "50%", "`auto` aims half of its crashes at file calls.", _is_auto),
    Default(2, "nemesis.episodes", False, True, "`auto` injects sequences known to expose bugs.", _is_auto),
    Default(2, "lookups", "ordered", "shuffled", "With `compose`, all replicas get traffic.", _has_compose),
    Default(2, "restarted_clients", "start-over", "resume", "A restarted client repeats no operation or value."),
    Default(2, "limits.storm", None, 200_000, "A message storm between real programs stops the run."),
    Default(2, "recovery.wait", "after-verify", "before-verify", "`verify` runs after the service has recovered."),
    Default(3, "roles_from", "dependencies", "software", "A service behind a proxy is still a service."),
    Default(3, "jobs_start", "boot", "ready", "A job that nothing depends on runs during the fault phase."),
    Default(3, "nemesis.fitted", False, True, "`auto` skips few faults.", _is_auto),
    Default(3, "nemesis.elections", False, True, "`auto` changes the leaders of real clusters too.", _is_auto),
    Default(3, "nemesis.stalls", "0%", "40%", "`auto` searches Linux programs for thread races.", _is_auto),
    Default(3, "nemesis.requests", False, True, "`auto` fails, repeats and cuts HTTP requests.", _is_auto),
    Default(3, "tests.must_pass", "always", "after-faults", "A test suite may fail during a fault.", _is_singleton),
    Default(3, "machines.commit_interval", None, "5s", "ext4 commits its journal as Linux does by default."),
    Default(3, "recovery.back_off", False, True, "A recovery that cannot succeed costs little."),
    Default(3, "first_start", "every-run", "once", "Containers initialise themselves once.", _has_containers),
    Default(3, "seeds_per_boot", 1, 16, "With containers, a sweep starts most runs from a snapshot.", _has_containers),
    _of_models(3, "operator", False, True, "The stack adds a wiped replica to its Raft group again."),
    _of_models(3, "read_ledger", "0s", "1s", "With organisations, the stack's clients read the shared ledger."),
    _of_models(3, "collectives", False, True, "A gang of Veriflow saves only the work that all members have done."),
)  # fmt: skip


def _defaults_of(version: object) -> list[Default]:
    return [default for default in DEFAULTS if isinstance(version, int) and default.since <= version]


def fill_defaults(data: dict[str, Any]) -> None:
    """Write the defaults of its version and of its models into a parsed scenario, wherever it gives no value."""
    for default in _defaults_of(data.get("version")):
        _set_default(data, default, default.value)
    fill_model_defaults(data)


def spelt_out(fault: dict[str, Any], version: int) -> dict[str, Any]:
    """Complete a fault that is written without the schema's defaults, so that it means the same under `version`."""
    for default in _defaults_of(version):
        _set_default({"faults": [fault]}, default, default.earlier)
    return fault


def _set_default(data: dict[str, Any], default: Default, value: object) -> None:
    *outer, key = default.path.split(".")
    if outer == ["systems", "*", "parameters"]:  # `applies` takes the system, which may have no parameters yet
        for system in filter(default.applies, _mappings_at(data.get("systems"), ["*"])):
            if isinstance(parameters := system.get("parameters", {}), dict):
                system["parameters"] = {key: value} | parameters  # a copy, because systems may share a YAML anchor
        return
    if outer == ["nemesis"]:  # most scenarios have none
        if data.get("nemesis") == "auto":
            data["nemesis"] = {"auto": True}
    elif outer and "*" not in outer and outer != ["tests"]:
        data.setdefault(outer[0], {})
    for mapping in _mappings_at(data, outer):
        if key not in mapping and default.applies(mapping):
            mapping[key] = value


def _mappings_at(data: object, path: list[str]) -> Iterator[dict[str, Any]]:
    if not path:
        yield from [data] if isinstance(data, dict) else []
    elif path[0] == "*":
        for entry in data.values() if isinstance(data, dict) else data if isinstance(data, list) else ():
            yield from _mappings_at(entry, path[1:])
    elif isinstance(data, dict) and path[0] in data:
        if data[path[0]] is None and len(path) == 1 and path not in (["nemesis"], ["tests"]):  # as in `crash:`
            data[path[0]] = {}
        yield from _mappings_at(data[path[0]], path[1:])
