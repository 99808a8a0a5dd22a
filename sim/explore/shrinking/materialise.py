"""Writes the random faults and client operations of a run into its scenario as literal entries.

Shrinking can then remove one entry without changing the others.
"""

from collections.abc import Mapping
from typing import Any

from sim.checks.history import Op
from sim.execution.result import FiredFault, Run
from sim.explore.case import SeededScenario, YamlMapping, time_ns_of, with_times_ns
from sim.explore.failure import CRASH_CHECK, FailureKind
from sim.model import Model, find_model
from sim.scenario.plan import draw_plan
from sim.world.quantities import show_exact_ns
from sim.world.script import Step


def with_literal_faults(case: SeededScenario, run: Run, target: FailureKind) -> SeededScenario:
    """Replace the nemesis (the section that draws random faults) with the faults that it drew in `run`.

    The faults get their actual targets and durations. The new scenario expects the `target` failure, and lists only
    the checks that can report that failure.
    """
    case = case.with_drawn_settings()
    fired = {}
    for fault in run.fired:
        fired[fault.id] = None if fault.id in fired else fault  # a repeated fault has no single duration
    data = {key: value for key, value in case.data.items() if key not in ("nemesis", "vary", "about")}
    data["faults"] = [_with_actual_duration(dict(entry), fired.get(str(entry["id"]))) for entry in run.plan]
    data["checks"] = [entry for entry in case.data.get("checks") or [] if _may_report(entry, target.check)]
    if run.test_commands:
        data["tests"] = {**data["tests"], "commands": list(run.test_commands)}
    if target.check != CRASH_CHECK and not data.get("known"):  # see `expecting`
        data["expect"] = {"violates": target.check}
    return case.with_data(data)


def without_known(case: SeededScenario, run: Run | None, target: FailureKind) -> SeededScenario:
    """Remove `known` if it lists the `target`. Otherwise it stays, so that no known failure is taken for the target."""
    if run is None or not case.data.get("known") or any(one.check == target.check for one in run.new_failures):
        return case
    return case.with_data({key: value for key, value in case.data.items() if key != "known"})


def expecting(case: SeededScenario, target: FailureKind) -> SeededScenario:
    """Replace `known` with `expect`, because a scenario can have only one of them."""
    if target.check == CRASH_CHECK or not case.data.get("known"):
        return case
    data = {key: value for key, value in case.data.items() if key != "known"}
    return case.with_data({**data, "expect": {"violates": target.check}})


def with_drawn_faults(case: SeededScenario) -> SeededScenario:
    """Replace the nemesis with the faults that the seed draws. This does not run the scenario."""
    case = case.with_drawn_settings()
    plan = draw_plan(case.load().scenario, case.seed, case.nodes)
    data = {key: value for key, value in case.data.items() if key not in ("nemesis", "vary", "about")}
    return case.with_data({**data, "faults": plan.as_entries()})


def _may_report(entry: Any, check: str) -> bool:
    """Whether an entry of `checks:` might report under the name `check`. A `module:Class` entry can use any name."""
    name = _check_name(entry)
    return ":" in name or f"/{check}".endswith(f"/{name}")


def _check_name(entry: Any) -> str:
    """Return the name that verdicts use for an entry of `checks:`, such as `sometimes leader_changed`."""
    if isinstance(entry, str):
        return entry
    ((name, options),) = entry.items()
    if name == "eventually":
        return "eventually progress"
    if name == "never-prints":
        return "never-prints"
    return f"{name} {options}" if isinstance(options, str) else str(name)


def _with_actual_duration(entry: YamlMapping, fired: FiredFault | None) -> YamlMapping:
    """Shorten a fault that was healed before its planned end."""
    if fired is None or fired.heal_ns is None or time_ns_of(entry, "at") is None:
        return entry
    if entry.get("aim", {}).get("outlast"):  # `for` limits what it draws
        return entry
    lasted = fired.heal_ns - fired.inject_ns
    planned = time_ns_of(entry, "for")
    return with_times_ns(entry, for_=lasted) if planned is None or planned > lasted else entry


def with_resolved_selectors(case: SeededScenario, run: Run) -> SeededScenario:
    """Replace selectors such as `leader` with node names, for the faults that fired once."""
    resolved = {str(entry["id"]): dict(entry) for entry in run.plan}
    return case.with_faults([resolved.get(str(fault.get("id")), fault) for fault in case.faults])


def with_literal_times(case: SeededScenario, run: Run) -> SeededScenario:
    """Replace each event-triggered fault with one timed fault per firing."""
    timed = [entry for entry in case.faults if "after" not in entry]
    triggered = {str(entry["id"]): entry for entry in case.faults if "after" in entry}
    for number, fired in enumerate(run.fired):
        entry = triggered.get(fired.id)
        if entry is not None:
            kept = {key: value for key, value in entry.items() if key not in ("after", "times", "if_none")}
            # `fired.written` is the injected fault in scenario form, with its actual targets.
            literal = with_times_ns({**kept, **fired.written}, at=fired.inject_ns - run.origin_ns)
            literal["id"] = f"{fired.id}-{number}"
            timed.append(
                literal if fired.heal_ns is None else with_times_ns(literal, for_=fired.heal_ns - fired.inject_ns)
            )
    return case.with_faults(sorted(timed, key=lambda entry: time_ns_of(entry, "at") or 0))


def with_literal_operations(case: SeededScenario, run: Run) -> SeededScenario | None:
    """Replace the workload with the operations of the history. Return None if a scenario cannot express them."""
    if not case.data.get("workload"):
        return None
    systems = case.data["systems"]
    single_system = len(systems) == 1
    entries: list[YamlMapping] = []
    for name, system in systems.items():
        prefix = "" if single_system else f"{name}/"
        model = find_model(system.get("model", "program"))
        history = [op for op in run.history.ops if single_system or op.client.startswith(prefix)]
        operations = [_operation(op, model, prefix, run.origin_ns) for op in history]
        if any(operation is None for operation in operations):
            return None
        if operations:
            entry: YamlMapping = {} if single_system else {"system": name}
            timeout = _timeout(case, name)
            entries.append(entry | ({"timeout": timeout} if timeout else {}) | {"operations": operations})
    return case.with_data({**case.data, "workload": entries})


def with_literal_steps(case: SeededScenario, run: Run) -> SeededScenario | None:
    """Replace the workload with the steps that clients took. Return None if a scenario cannot express them.

    A step is an instruction from the workload to a client. The operations that a client records in the history may
    differ from its steps. `with_literal_operations` reads the history, so it cannot reproduce such a run.
    """
    systems = case.data["systems"]
    entries: list[YamlMapping] = []
    for name, system in systems.items():
        prefix = "" if len(systems) == 1 else f"{name}/"
        argument_counts = (
            find_model(system.get("model", "program")).with_parameters(system.get("parameters") or {}).all_verbs
        )
        steps = [(client, at, step) for client, at, step in run.steps if client.startswith(prefix)]
        operations = [
            _literal_step(client.removeprefix(prefix), at, step, argument_counts) for client, at, step in steps
        ]
        if any(operation is None for operation in operations):
            return None
        if operations:
            timeout = _timeout(case, name)
            entry: YamlMapping = {"system": name} if prefix else {}
            entries.append(entry | ({"timeout": timeout} if timeout else {}) | {"operations": operations})
    return case.with_data({**case.data, "workload": entries}) if entries else None


def _literal_step(client: str, at: int, step: Step, argument_counts: Mapping[str, int]) -> YamlMapping | None:
    arguments = list(step.arg) if isinstance(step.arg, tuple) else [step.arg]
    count = argument_counts[step.verb]
    return (
        {"at": show_exact_ns(at), "client": client, step.verb: [step.key, *arguments[:count]]}
        if (count <= len(arguments))
        else None
    )


def _timeout(case: SeededScenario, system: str) -> str | None:
    workload = case.data["workload"]
    entries = workload if isinstance(workload, list) else [workload]
    return next((entry.get("timeout") for entry in entries if entry.get("system", system) == system), None)


def _operation(op: Op, model: Model, prefix: str, origin_ns: int) -> YamlMapping | None:
    """Return an entry such as ``{at: 2s, client: c1, put: [x, v]}``, or None if it would lose information."""
    arguments = [] if op.arg is None else list(op.arg) if isinstance(op.arg, tuple) else [op.arg]
    # `op.f` is the operation's name, and `model.verbs` gives the number of arguments that follow its key.
    if model.verbs.get(op.f) != len(arguments) or not isinstance(op.key, str):
        return None
    if not all(argument is None or isinstance(argument, str) for argument in arguments):
        return None
    client = op.client.removeprefix(prefix)
    return {"at": show_exact_ns(max(op.call_ns - origin_ns, 0)), "client": client, op.f: [op.key, *arguments]}
