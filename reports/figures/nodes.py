"""Selects the nodes of a figure, and labels them with their layer and role if the model has layers."""

from collections.abc import Sequence

from reports.recording import SavedRun
from sim.execution.result import Run
from sim.explore.traces.layers import layer_view_of
from sim.faults.selectors import Roster, resolve, selector_errors
from sim.scenario.choices import with_seed_choices
from sim.scenario.deployment import fixed_roles
from sim.world.streams import Stream


def _roles_by_node(run: Run) -> dict[str, str]:
    if isinstance(run, SavedRun):
        view = run.find_recording(run).layer_view if len(run.systems) == 1 else None
    elif run.loaded is not None and fixed_roles(scenario := with_seed_choices(run.loaded, run.seed).scenario):
        view = layer_view_of(scenario, run.seed)
    else:
        view = None
    return {} if view is None else {name: view.layering.role_of(name) for name in run.servers}


def node_labels(run: Run, names: Sequence[str]) -> list[str]:
    """Return labels such as ``agentflow/decider n15``."""
    roles = _roles_by_node(run)
    return [f"{roles.get(name, '')} {name}".lstrip() for name in names]


def select_nodes(run: Run, selector: Sequence[str]) -> tuple[str, ...]:
    """Resolve names, globs and fixed roles, such as ``role:agentflow``. Raise ValueError for an unknown one."""
    members = [selector] if isinstance(selector, str) else selector
    holders: dict[str, tuple[str, ...]] = {}
    for name, role in _roles_by_node(run).items():
        for key in dict.fromkeys((role, role.partition("/")[0])):
            holders[key] = (*holders.get(key, ()), name)
    if run.loaded is not None:
        holders |= fixed_roles(with_seed_choices(run.loaded, run.seed).scenario)
    for _, message in selector_errors(members, (*run.servers, *run.clients), tuple(holders), tuple(run.systems)):
        raise ValueError(f"nodes: {message}")
    return resolve(
        members, Roster(run.servers, run.clients, role=lambda role: holders.get(role, ())), Stream(0, "nodes")
    )
