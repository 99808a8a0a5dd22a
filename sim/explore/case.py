"""A scenario as editable data, together with a seed. Shrinking and searching derive new test cases from old ones."""

import json
import os
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from functools import cached_property
from hashlib import blake2b
from typing import Any

from sim.faults.link import with_link_spelt_out
from sim.scenario.choices import with_seed_choices
from sim.scenario.loader import LoadedScenario, load_text
from sim.scenario.overrides import apply_overrides
from sim.scenario.schema import WHEN_KEYS, Scenario
from sim.scenario.swarm import drawn_parameters, merge_parameters
from sim.scenario.versions import fill_defaults
from sim.scenario.yaml_text import parse
from sim.world.quantities import DURATION, show_exact_ns

YamlMapping = dict[str, Any]
"""A mapping in a scenario, as parsed from YAML."""


@dataclass(frozen=True)
class SeededScenario:
    """A scenario as JSON text, and its seed. `path` names the scenario in error messages.

    The order of keys is preserved, because the order of the operations in a workload's `mix` affects which ones are
    drawn.
    """

    text: str
    seed: int
    path: str = "<case>"

    @cached_property
    def data(self) -> YamlMapping:
        """The parsed scenario. Treat it as read-only, and use `edited` to edit a copy."""
        parsed: YamlMapping = json.loads(self.text)
        return parsed

    @property
    def key(self) -> bytes:
        """A hash of the text and the seed."""
        return blake2b(f"{self.seed} {self.text}".encode(), digest_size=16).digest()

    def load(self) -> LoadedScenario:
        """Validate and load the scenario, or raise ScenarioErrors."""
        return load_text(self.text, self.path)

    def with_seed(self, seed: int) -> "SeededScenario":
        return replace(self, seed=seed)

    def with_data(self, data: Mapping[str, Any]) -> "SeededScenario":
        """Replace the scenario and keep the seed."""
        return replace(self, text=json.dumps(data))

    def edited(self, change: Callable[[YamlMapping], None]) -> "SeededScenario":
        """Apply `change` to a copy of the data."""
        data: YamlMapping = json.loads(self.text)
        change(data)
        return self.with_data(data)

    @property
    def faults(self) -> list[YamlMapping]:
        entries: list[YamlMapping] = self.data.get("faults") or []
        return entries

    @property
    def workload(self) -> list[YamlMapping]:
        workload = self.data.get("workload") or []
        return list(workload) if isinstance(workload, list) else [workload]

    def with_faults(self, faults: list[YamlMapping]) -> "SeededScenario":
        return self.with_data({**self.data, "faults": faults})

    def with_drawn_settings(self) -> "SeededScenario":
        """Replace each setting that the scenario draws at random with the value that this seed draws."""
        loaded = self.load()
        resolved = with_seed_choices(loaded, self.seed)
        if resolved is not loaded:
            case = case_of(resolved, self.seed)
            if case.text != self.text:  # a seed may draw a value that the scenario already has
                return case.with_drawn_settings()
        chosen = drawn_parameters(loaded.scenario, self.seed)

        def change(data: YamlMapping) -> None:
            if data.get("nemesis"):  # the section that draws faults and settings at random
                data["nemesis"].pop("parameters", None)
            for system, values in chosen.items():
                entry = data["systems"][system]
                entry["parameters"] = merge_parameters(entry.get("parameters") or {}, values)

        fixed = self.with_duration(self.duration_ns) if loaded.has_auto_settle else self
        return fixed.edited(change) if chosen else fixed

    def with_duration(self, duration_ns: int) -> "SeededScenario":
        """Set the length of the whole run. The settle phase keeps its present length, even if it was `auto`."""
        times = {"duration": show_exact_ns(duration_ns)}
        if self._has_auto_settle:
            times["settle"] = show_exact_ns(self.settle_ns)
        return self.with_data({**self.data, **times})

    @property
    def _has_auto_settle(self) -> bool:
        return self.data.get("settle") == "auto"

    @cached_property
    def _scenario(self) -> Scenario:
        return self.load().scenario

    @property
    def duration_ns(self) -> int:
        return self._scenario.duration if self._has_auto_settle else DURATION.parse(self.data["duration"])

    @property
    def settle_ns(self) -> int:
        """The length of the settle phase, which is the last part of the run and has no faults."""
        return self._scenario.settle if self._has_auto_settle else DURATION.parse(self.data.get("settle", "0s"))

    @property
    def nodes(self) -> int:
        """The number of servers in all systems."""
        return sum(map(self.nodes_of, self.data["systems"]))

    def nodes_of(self, system: str) -> int:
        return int(self.edited(fill_defaults).data["systems"][system].get("nodes", 3))


def case_of(loaded: LoadedScenario, seed: int) -> SeededScenario:
    """Convert a loaded scenario, and apply its overrides."""
    document = parse(loaded.text, loaded.path)
    apply_overrides(document, loaded.overrides)
    data: Any = document.data
    # Write out what the file only implies, because the case may be edited, or saved under another name.
    data.setdefault("name", loaded.scenario.name)
    for name, system in loaded.scenario.systems.items():
        if system.defaults == "model":
            data["systems"][name]["defaults"] = "model"
    if data.get("faults"):
        data["faults"] = [with_link_spelt_out(entry) for entry in data["faults"]]
    if (compose := loaded.scenario.compose) is not None:  # the case lists each service, and may be saved elsewhere
        from sim.scenario.compose import find_files

        files = [os.path.relpath(file) for file in find_files(compose, loaded.path)]
        data["compose"] = compose.model_dump(mode="json", exclude_defaults=True) | {"files": files}
        given = data.get("systems") or {}
        data["compose"]["without"] = sorted({*compose.without, *given} - {*loaded.scenario.systems})
        data["systems"] = {
            name: {"nodes": one.nodes, **given.get(name, {})} for name, one in loaded.scenario.systems.items()
        }
    return SeededScenario(json.dumps(data), seed, loaded.path)


def fault_kind_of(fault: YamlMapping) -> str:
    """Return the kind of a fault, such as `crash`."""
    return next(key for key in fault if key not in WHEN_KEYS)  # skip general keys such as `at` and `for`


def time_ns_of(fault: YamlMapping, key: str) -> int | None:
    """Return the time under `key`, such as `at` or `for`, in ns. Return None if it is missing or is a range."""
    text = fault.get(key)
    return None if text is None or ".." in str(text) or isinstance(text, list) else DURATION.parse(text)


def with_times_ns(fault: YamlMapping, **times: int) -> YamlMapping:
    """Return a copy of a fault with these times. `for_` sets the key `for`."""
    return {**fault, **{name.rstrip("_"): show_exact_ns(ns) for name, ns in times.items()}}
