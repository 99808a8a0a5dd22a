"""`settle: auto`, which appends to a scenario's duration the time that its checks need after the last fault."""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import Any

from pydantic import ValidationError

from sim.checks.check import Check, NotApplicable
from sim.model import System
from sim.scenario.check_context import create_check
from sim.scenario.deployment import model_of, scripts, server_names, software_of
from sim.scenario.schema import Scenario
from sim.scenario.swarm import merge_parameters
from sim.world.units import SECOND

FAULT_PHASE = "10s"
"""The default of `duration` under `settle: auto`."""
SETTLE_NS_MIN = 5 * SECOND
"""The time for checks that state no need. Real programs get more if they need it; see the key `recovery`."""


def without_auto_settle(data: Mapping[str, Any]) -> dict[str, Any]:
    """Return a copy of a parsed scenario. Under `settle: auto`, the copy has only the fault phase."""
    if data.get("settle") != "auto":
        return dict(data)
    return {"duration": FAULT_PHASE, **data, "settle": "0s"}


def with_settle_phase(scenario: Scenario) -> Scenario:
    """Append a settle phase of whole seconds to a valid scenario that has none."""
    checks = (check for system in scenario.systems for check in _checks_of(scenario, system))
    wanted_ns = max((max(check.settle_needed_ns, check.settle_wanted_ns) for check in checks), default=0)
    # The run must end after a deadline, and not on it, or nothing is ever late.
    settle_ns = max(SETTLE_NS_MIN, (wanted_ns // SECOND + 1) * SECOND)
    return scenario.model_copy(update={"duration": scenario.duration + settle_ns, "settle": settle_ns})


def _checks_of(scenario: Scenario, name: str) -> Iterator[Check]:
    for listed in scenario.checks:
        with suppress(NotApplicable):
            yield from filter(None, [create_check(listed, scenario, name)])
    entry = scenario.systems[name]
    if software_of(entry) != "actors":  # building real programs would read their files
        return
    model = model_of(entry)
    listed_names = {listed.name for listed in scenario.checks}
    for written in _parameter_choices(scenario, name):
        try:
            parameters = model.parameters.model_validate(written)
        except ValidationError:
            continue  # no seed picks a value that conflicts with the others
        if not any(model.validate(parameters, entry.nodes)):
            system = System(name, server_names(scenario)[name], parameters, None, scripts(scenario)[name])
            model.build(system)  # the checks of a composed model need its layers
            yield from (create(system) for create in model.checks_with(listed_names).values())


def _parameter_choices(scenario: Scenario, system: str) -> Iterator[dict[str, object]]:
    """Yield the system's parameters, and then those with each value that `nemesis.parameters` may pick."""
    written = scenario.systems[system].parameters
    yield written
    choices = scenario.nemesis.parameters.get(system, {}) if scenario.nemesis else {}
    for parameter, values in choices.items():
        yield from (merge_parameters(written, {parameter: value}) for value in values)
