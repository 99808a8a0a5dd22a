"""Creates the checks, such as `linearizable`, that a scenario file lists under `checks:`."""

from functools import partial

from sim.checks.check import Check, CheckContext
from sim.scenario.deployment import model_of
from sim.scenario.emitted import may_emit
from sim.scenario.schema import CheckEntry, Scenario


def create_check(entry: CheckEntry, scenario: Scenario, system: str) -> Check | None:
    """Create a listed check for one of the scenario's systems. Return None if the check skips that system."""
    model = model_of(scenario.systems[system])
    context = CheckContext(
        name=entry.name,
        model=model.name,
        spec=model.spec,  # the data type, such as `kv`, against which the history is checked
        landmarks=model.landmarks,  # the states that a `sometimes:` check can look for
        has_clients=any(
            workload.system in (None, system) and workload.operations != () for workload in scenario.workload
        ),
        listed=tuple(check.name for check in scenario.checks),
        may_emit=partial(may_emit, model),
        model_checks=tuple(model.checks),
    )
    check = entry.check_class.from_scenario(context, **entry.options)
    if check is not None and not check.name:
        check.name = entry.name.rpartition(":")[2]
    return check
