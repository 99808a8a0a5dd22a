"""The versions of the scenario format. They have the same keys, and differ only in the defaults that this table lists.

Version 1 keeps the defaults of the first releases, so that their seeds keep their runs. The schema holds those.
"""

from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from typing import Any, Final, NamedTuple

from sim.model import UnknownModel, find_model
from sim.scenario.deployment import is_program
from sim.scenario.schema import expand_nemesis


class Default(NamedTuple):
    """The defaults of one key. In `path`, `*` stands for each entry of a list or mapping."""

    path: str
    version_1: object
    version_2: object
    why: str
    applies: Callable[[Mapping[str, Any]], bool] = lambda _: True
    """Takes the mapping that holds the key."""


def _runs_a_program(system: Mapping[str, Any]) -> bool:
    with suppress(UnknownModel):  # validation reports it
        return is_program(find_model(str(system.get("model"))))
    return False


def _is_auto(nemesis: Mapping[str, Any]) -> bool:
    expanded = expand_nemesis(nemesis)
    return isinstance(expanded, dict) and expanded.get("auto") is True


DEFAULTS: Final = (
    Default("count_from", "boot", "ready", "Faults and clients begin when all real programs are ready."),
    Default("systems.*.nodes", 3, 1, "A real program has one node. A model still has three.", _runs_a_program),
    Default("faults.*.crash.disk", "lose-unsynced", "power-cut", "The seed draws the kind of each power cut."),
    Default("date", "2026-01-01", "2027-01-01", "Programs accept more recent certificates."),
    Default("network.sockets", "lenient", "strict", "A `main` meets the errors of the network that Linux gives."),
    Default("machines.filesystem", None, "ext4", "A `main` has the disk of a `command`."),
    Default("nemesis.at_calls", "0%", "50%", "`auto` aims half of the crashes of programs at file calls.", _is_auto),
    Default("nemesis.episodes", False, True, "`auto` plays sequences of faults that are known to hurt.", _is_auto),
    Default("lookups", "ordered", "shuffled", "With `compose`, all replicas get traffic.", lambda it: "compose" in it),
    Default("restarted_clients", "start-over", "resume", "A client that restarts repeats no operation and no value."),
    Default("limits.storm", None, 200_000, "A storm of messages between real programs ends the run."),
    Default("recovery.wait", "after-verify", "before-verify", "`verify` meets a service that has recovered."),
)  # fmt: skip


def fill_defaults(data: dict[str, Any]) -> None:
    """Write the defaults of version 2 into a parsed scenario of that version, wherever it gives no value."""
    if data.get("version") == 2:
        for default in DEFAULTS:
            _set_default(data, default, default.version_2)


def spelt_out(fault: dict[str, Any], version: int) -> dict[str, Any]:
    """Complete a fault that is written without the schema's defaults, so that it means the same under `version`."""
    if version == 2:
        for default in DEFAULTS:
            _set_default({"faults": [fault]}, default, default.version_1)
    return fault


def _set_default(data: dict[str, Any], default: Default, value: object) -> None:
    *outer, key = default.path.split(".")
    if outer == ["nemesis"]:  # most scenarios have none
        if data.get("nemesis") == "auto":
            data["nemesis"] = {"auto": True}
    elif outer and "*" not in outer:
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
        if data[path[0]] is None and len(path) == 1 and path != ["nemesis"]:  # as in `crash:`
            data[path[0]] = {}
        yield from _mappings_at(data[path[0]], path[1:])
