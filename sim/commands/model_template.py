"""The scenario that `sim new --model NAME` writes. It shows the model's own defaults, so that they are easy to change."""

import json
from textwrap import wrap
from typing import Any

import yaml

from sim.commands.usage import UsageError
from sim.model import Model, UnknownModel, find_model
from sim.output.suggestions import did_you_mean
from sim.scenario.errors import ScenarioErrors
from sim.scenario.folders import folders_near
from sim.scenario.loader import load_text
from sim.scenario.model_defaults import fill_model_defaults
from sim.scenario.user_modules import add_import_paths

_WIDTH = 118
_ROLES_MAX = 6


def scenario_for(model_name: str, file: str) -> str:
    """Return the text of a scenario that will be saved as `file`. Raise UsageError if the model cannot run alone."""
    add_import_paths(folders_near(file))
    try:
        model = find_model(model_name)
    except UnknownModel as error:
        raise UsageError(f"{error}{'' if error.reason else did_you_mean(model_name, error.known)}") from None
    system: dict[str, Any] = {"model": model_name}
    workload: dict[str, Any] = {"clients": 3}
    fill_model_defaults({"settle": "auto", "systems": {"main": system}, "workload": workload})
    if model.servers_needed is not None:
        del system["nodes"]  # the parameters imply them
    lines = [
        *_comment(f"{model.about.rstrip('.')}."),
        "version: 3",
        "duration: 10s  # faults occur in this time",
        "settle: auto   # then they heal, and the run goes on for as long as the checks need",
        "systems:",
        *_comment(_mutant_hint(model), "  "),
        f"  main: {_flow({key: value for key, value in system.items() if value})}",
        *_comment("" if "mix" in workload else f"`mix` can weigh the operations: {', '.join(model.verbs)}."),
        f"workload: {_flow(workload)}",
        "nemesis: auto  # each seed draws its own faults",
        *_comment(_selector_hint(model)),
        "# faults:",
        f"#   - {{at: 2s, for: 1s, crash: {{nodes: {'leader' if 'leader' in model.roles else 'random:1'}}}}}",
        "#   - {at: 4s, for: 2s, reorder: 30%}",
    ]
    text = "\n".join(lines) + "\n"
    try:
        load_text(text, file)
    except ScenarioErrors as error:
        problem = error.problems[0]
        raise UsageError(
            f"{model_name} does not run with its defaults alone: {problem.path}: {problem.message}"
        ) from None
    checks = [name for name in ("linearizable", "agreement") if _applies(name, text, file)]
    return f"{text}checks: {_flow(checks)}  # the model's own checks always run\n"


def _applies(check: str, text: str, file: str) -> bool:
    try:
        load_text(text, file, (f"checks={json.dumps([check])}",))
    except ScenarioErrors:
        return False
    return True


def _mutant_hint(model: Model) -> str:
    if not model.mutants:
        return ""
    return (
        f"To plant a bug, add for example `mutant: {next(iter(model.mutants))}`. `sim list --mutants` has the others."
    )


def _selector_hint(model: Model) -> str:
    roles = [f"role:{role}" for role in model.roles if role != "leader"]
    examples = roles[:: -(-len(roles) // _ROLES_MAX)] if roles else []  # spread over the layers of a composed model
    return f"You can also list faults. They select nodes such as {', '.join(['n1', 'random:2', *examples])}."


def _comment(text: str, indent: str = "") -> list[str]:
    return [f"{indent}# {line}" for line in wrap(text, _WIDTH - len(indent), break_on_hyphens=False)]


def _flow(value: object) -> str:
    return yaml.safe_dump(value, default_flow_style=True, sort_keys=False, width=10_000, allow_unicode=True).strip()
