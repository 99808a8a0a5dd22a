"""Tells the user when a run is not what its models were made for: its faults, its selectors or its generic defaults."""

from collections.abc import Iterator, Sequence
from typing import Final

from sim.checks.assumptions import BrokenAssumption
from sim.checks.history import History
from sim.checks.verdict import NO_EXCEPTION, Verdict
from sim.execution.deploy import Deployment
from sim.scenario.schema import Scenario
from sim.world.crash_site import CrashSite

_ROLES_MAX: Final = 6


def assumption_notes(broken: Sequence[BrokenAssumption], verdicts: Sequence[Verdict]) -> list[tuple[str, str]]:
    """Return (kind, note) for each broken assumption that can explain why the run has not passed."""
    return [
        (f"assumption {assumption.kind}", f"outside the fault model: {assumption.sentence}")
        for assumption in broken
        if assumption.may_explain(verdicts)
    ]


def exception_verdict(site: CrashSite) -> Verdict:
    """Return the verdict on a model that has raised an exception under faults that it does not claim to tolerate."""
    summary, error_class = site.say().partition("\n")[0], site.error.partition(":")[0]
    return Verdict(NO_EXCEPTION, "fail", summary, at_ns=site.t_ns, because=site.frames[-1:], variant=error_class)


def usage_notes(scenario: Scenario, deployments: Sequence[Deployment], history: History) -> Iterator[str]:
    """Yield advice on what makes a run test less than its author is likely to think."""
    roles = [role for item in deployments for role in item.model.roles_with(vars(item.system.parameters))]
    selectors = (selector for entry in scenario.faults for _, selector in entry.fault.selectors())
    if roles and "leader" not in roles and any("leader" in selector for selector in selectors):
        others = ", ".join(f"role:{role}" for role in roles[:_ROLES_MAX])
        yield f"`leader` selects no node, because no system here has a leader; select a role such as {others}"
    has_clients = any(is_client for item in deployments for _, is_client in item.system.factories.values())
    if not has_clients and all(entry.defaults == "model" for entry in scenario.systems.values()):
        yield "there are no clients, so most checks have nothing to judge; add `workload: {clients: 3}`"
    if len(history) and not history.count("ok"):
        for item in deployments:
            name = item.system.name
            if scenario.systems[name].defaults == "generic" and _has_short_timeout(item):
                yield f"no operation succeeded; omit `timeout`, and try --set systems.{name}.defaults=model"


def _has_short_timeout(deployment: Deployment) -> bool:
    """Return whether a client gives up sooner than the model's defaults would let it."""
    model, system = deployment.model, deployment.system
    timeout_ns = None if model.defaults is None else model.defaults(system.parameters).timeout_ns
    return timeout_ns is not None and any(script.timeout_ns < timeout_ns for script in system.scripts)
