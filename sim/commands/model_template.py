"""The scenario that `sim new --model NAME` writes. It spells out the model's defaults, so they are easy to change."""

from textwrap import wrap
from typing import Any

import yaml

from sim.checks.specs import SPECS
from sim.model import Model
from sim.scenario.model_defaults import fill_model_defaults

_WIDTH = 118
_ROLES_MAX = 6
_CHECK_OF_VERB = {"txn": "transactions", "poll": "kafka", "dequeue": "total-queue"}
"""The check for a history that has no data type to be linearizable against."""


def scenario_for(model: Model, written_name: str) -> str:
    """Return the text of a scenario, which refers to the model as `written_name`."""
    system: dict[str, Any] = {"model": written_name}
    workload: dict[str, Any] = {"clients": 3}
    nemesis: dict[str, Any] = {"auto": True}
    fill_model_defaults({"settle": "auto", "systems": {"main": system}, "workload": workload, "nemesis": nemesis})
    if model.servers_needed is not None:
        system.pop("nodes", None)  # the parameters imply them
    model = model.with_parameters(system.get("parameters", {}))
    if model.example_parameters:
        system["parameters"] = dict(model.example_parameters)
    if model.default_role == "external":  # it is the only system, so it gets all faults
        system["role"] = "service"
    lines = [
        *_comment(f"{model.about[:1].upper()}{model.about[1:].rstrip('.')}."),
        "version: 3",
        "duration: 10s  # faults occur in this time",
        "settle: auto   # then they heal, and the run goes on for as long as the checks need",
        "systems:",
        *_comment(_system_hint(model), indent="  "),
        f"  main: {_flow({key: value for key, value in system.items() if value})}",
        *_comment("" if "mix" in workload else f"`mix` can weight the operations: {', '.join(model.verbs)}."),
        f"workload: {_flow(workload)}",
        f"nemesis: {_flow(nemesis) if 'except' in nemesis else 'auto'}  # each seed draws its own faults",
        *_comment(_selector_hint(model)),
        "# faults:",
        f"#   - {{at: 2s, for: 1s, crash: {{nodes: {'leader' if 'leader' in model.roles else 'random:1'}}}}}",
        "#   - {at: 4s, for: 2s, reorder: 30%}",
        f"checks: {_flow(_checks_for(model))}  # the model's own checks always run",
    ]
    return "\n".join(lines) + "\n"


def _checks_for(model: Model) -> list[str]:
    if model.spec is None:
        checks = [check for verb, check in _CHECK_OF_VERB.items() if verb in model.verbs and model.is_program]
    else:
        spec_verbs = SPECS[model.spec].verbs
        checks = ["linearizable"] if not spec_verbs or any(verb in spec_verbs for verb in model.verbs) else []
    own = (name for name in ("linearizable", "agreement") if name in model.checks or name in model.optional_checks)
    return list(dict.fromkeys((*checks, *own)))


def _system_hint(model: Model) -> str:
    if model.example_note:
        return model.example_note
    if model.example_parameters:
        return "Replace these parameters with the names of your own code."
    if model.is_program and "options" in model.parameters.model_fields:
        return "A real server may lose acknowledged writes by default. The parameter `options` configures it."
    hints = [f"The parameter `{name}: true` adds an optional part." for name in model.extensions]
    if model.mutants:
        hints.append(f"`mutant: {next(iter(model.mutants))}` plants a bug; `sim list --mutants` has the others.")
    return " ".join(hints)


def _selector_hint(model: Model) -> str:
    roles = [f"role:{role}" for role in model.roles if role != "leader"]
    examples = ["n1", "random:2", *roles[:_ROLES_MAX]]
    return f"You can also list faults. They select nodes such as {', '.join(examples)}."


def _comment(text: str, indent: str = "") -> list[str]:
    return [f"{indent}# {line}" for line in wrap(text, _WIDTH - len(indent), break_on_hyphens=False)]


def _flow(value: object) -> str:
    return yaml.safe_dump(value, default_flow_style=True, sort_keys=False, width=10_000, allow_unicode=True).strip()
