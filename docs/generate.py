"""Writes docs/reference from the code: `python -m docs.generate`."""

import dataclasses
import importlib
import inspect
import re
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

import pydantic

from sim.checks.registry import BUILT_IN, find_check, options_model
from sim.faults import FAULTS, selectors
from sim.model import find_model, model_names
from sim.programs.linux import (
    kernel,  # noqa: F401 - it registers the system calls
    prctl,
)
from sim.programs.linux.calls import call_table
from sim.programs.linux.file_control import FCNTLS, IOCTLS
from sim.programs.machine.options import LEVELS
from sim.programs.machine.support import Support
from sim.scenario.options import Option, options_of, summary_of
from sim.scenario.schema import Scenario, When
from sim.scenario.versions import DEFAULTS
from sim.world import quantities

FOLDER = Path(__file__).with_name("reference")
PUBLIC = (
    "sim", "sim.invariants", "sim.retries", "sim.parameters", "sim.distributions", "sim.programs", "sim.custom_faults",
    "sim.checks", "sim.mutant_catalogue", "sim.adversary", "sim.agreement", "sim.deprecation",
)  # fmt: skip
"""The modules that models import from."""
TOOLS = ("sim.strategies", "sim.checks.formats", "reports", "reports.frames", "reports.figures", "reports.page")
"""The modules that only tests, scripts and notebooks import from."""
_HEAD = "<!-- Written by `python -m docs.generate`. Change the docstrings instead. -->\n"


def _text(documented: object) -> str:
    """Return a docstring as Markdown."""
    text = inspect.cleandoc(documented.__doc__ or "").replace("``", "`")
    return _escaped(text.replace(":\n- ", ":\n\n- "))  # a list needs a blank line before it


def _escaped(text: str) -> str:
    """Keep `<` and `[` outside code from being read as HTML or as a link."""
    parts = text.split("`")
    return "`".join(part if index % 2 else re.sub(r"[<\[]", r"\\\g<0>", part) for index, part in enumerate(parts))


def _table(options: Iterable[Option]) -> Iterator[str]:
    rows = []
    for option in options:
        default = "required" if option.default is None else option.default and f"`{option.default}`"
        choices = f" One of {', '.join(f'`{value}`' for value in option.choices)}." if len(option.choices) > 1 else ""
        about = _escaped(option.about.replace("``", "`")).replace("|", "\\|")
        rows.append(f"| `{option.key}` | {default} | {(about + choices).strip()} |")
    if rows:
        yield "\n".join(("| key | default | meaning |", "|---|---|---|", *rows))


def _section(section: type[pydantic.BaseModel], path: str, level: int) -> Iterator[str]:
    """Yield the table of a mapping, and then the mappings inside it."""
    options = options_of(section)
    yield from _table(options)
    for option in options:
        if option.nested is not None and option.key != "faults":
            inner = f"{path}.{option.key}".lstrip(".")
            yield from (f"{'#' * min(level, 4)} `{inner}`", _text(option.nested))
            yield from _section(option.nested, inner, level + 1)


def _scenario() -> Iterator[str]:
    yield "# Scenario keys"
    yield "[Faults](faults.md), [checks](checks.md) and [parameters](parameters.md) have pages of their own."
    yield from _section(Scenario, "", 2)
    for version in sorted({default.since for default in DEFAULTS}):
        others = (
            "All other tables give those of version 1." if version == 2 else "It also has those of earlier versions."
        )
        yield from (f"## The defaults of version {version}", others)
        changed = [default for default in DEFAULTS if default.since == version]
        lines = (f"| `{one.path}` | `{one.earlier}` | `{one.value}` | {one.why} |" for one in changed)
        head = f"| key | version {version - 1} | version {version} | effect |"
        yield "\n".join((head, "|---|---|---|---|", *lines)).replace("`None`", "")
    yield from ("## When a fault fires", _text(When))
    yield from _section(When, "faults", 3)
    _, table, lists = (selectors.__doc__ or "").split("\n\n")
    yield from ("## Selectors", "A selector names the nodes that a fault hits.", table, lists.strip())
    yield (
        "`role:NAME` selects the nodes that hold that role when the fault fires. A model defines its roles in "
        "`Model.roles`; those of the shipped models stand with their [parameters](parameters.md)."
    )
    kinds = [value for value in vars(quantities).values() if isinstance(value, quantities.Kind)]
    rows = (f"| {kind.name} | `{kind.example}` | {', '.join(f'`{unit}`' for unit in kind.units)} |" for kind in kinds)
    yield from ("## Units", "\n".join(("| quantity | example | units |", "|---|---|---|", *rows)))
    yield "A range is `1s..5s`. A distribution is `{exponential: 4s}` or `{lognormal: {median: 1ms, p99: 8ms}}`."


def _faults() -> Iterator[str]:
    yield "# Faults"
    yield "An entry of `faults:` has one of these, and [says when](scenario.md#when-a-fault-fires) it fires."
    yield "Nodes are given as [selectors](scenario.md#selectors)."
    for verb, fault in sorted(FAULTS.items()):
        if fault.__module__.startswith("sim."):
            yield from (f"## `{verb}`", _text(fault), f"```yaml\n- {{at: 2s, for: 1s, {verb}: {fault.example}}}\n```")
            yield from _section(fault, verb, 3)


def _checks() -> Iterator[str]:
    yield "# Checks"
    yield "These go under `checks:`. The checks of a model always run; `sim list --checks` prints them."
    for name in BUILT_IN:
        check = find_check(name)
        assert check is not None
        about, _, example = _text(check).partition("Example:")
        yield from (f"## `{name}`", about.strip())
        if example.strip("` \n").startswith(name):
            yield f"Example: {example.strip()}"
        defaults = (
            f"`{option.key}` ({'required' if option.default is None else f'default `{option.default or None}`'})"
            for option in options_of(options_model(check))
        )
        if listed := ", ".join(defaults):
            yield f"Options: {listed}."


def _parameters() -> Iterator[str]:
    yield "# Parameters of the models"
    yield "These go under a system's `parameters:`."
    for name in model_names():
        model = find_model(name)
        if model.build.__module__.startswith("models."):
            yield from (f"## `{name}`", _escaped(f"{model.about[:1].upper()}{model.about[1:].rstrip('.')}."))
            if model.all_verbs:
                yield f"Verbs of a workload: {', '.join(f'`{verb}`' for verb in model.all_verbs)}."
            if model.roles:
                yield f"Roles: {', '.join(f'`{role}`' for role in model.roles)}."
            yield from _section(model.parameters, name, 3)


def _features(rows: Iterable[Any]) -> str:
    """Return a table of features. Those with the same answer and the same note share a row."""
    names: dict[tuple[Support, str], list[str]] = {}
    for row in sorted(rows, key=lambda row: (list(Support).index(row.support), bool(row.about))):
        names.setdefault((row.support, row.about), []).append(f"`{row.name}`")
    lines = (f"| {', '.join(listed)} | {support.value} | {about} |" for (support, about), listed in names.items())
    return "\n".join(("| name | answer | note |", "|---|---|---|", *lines))


def _linux() -> Iterator[str]:
    yield "# Calls and options of Linux"
    yield "A node gives one of four answers to each of these. Only a refusal makes a run unknown."
    yield (
        "| answer | meaning |\n|---|---|\n"
        "| simulated | It acts as on Linux. |\n"
        "| accepted | The call succeeds, and cannot change a run. |\n"
        "| absent | The call fails as on a kernel without the feature, or as for a user without the privilege. |\n"
        "| refused | The call fails, and the run reports it by this name. |"
    )
    yield "## Socket options"
    yield (
        "These hold for `main:` and `command:`. Any other option fails with ENOPROTOOPT. "
        "A refused option can be set to its default."
    )
    for level, options in LEVELS.values():
        yield from (f"### `{level}`", _features(options))
    yield from ("## `fcntl`", "These hold for `command:`. Any other command fails with EINVAL.")
    yield _features(FCNTLS.values())
    yield "## `ioctl`"
    yield "These hold for `command:`. Any other request fails with ENOTTY: a node has no terminal and no block device."
    yield _features(IOCTLS.values())
    yield from ("## `prctl`", "These hold for `command:`. Any other option fails with EINVAL.")
    yield _features(prctl.OPTIONS.values())
    yield from ("## System calls", "These hold for `command:`.", _features(call_table()))


def _signature(name: str, function: Any) -> str:
    if inspect.isclass(function) and issubclass(function, pydantic.BaseModel):
        keys = (one.key if one.default is None else f"{one.key}={one.default or '...'}" for one in options_of(function))
        return f"{name}({', '.join(keys)})"
    try:
        signature = inspect.signature(function)
    except (TypeError, ValueError):
        return name
    text = str(signature)
    for default in (parameter.default for parameter in signature.parameters.values()):
        if isinstance(default, (str, tuple)):  # keep the quotes of defaults, and drop those of annotations below
            text = re.sub(f"(?<==) ?{re.escape(repr(default))}", lambda found: found[0].replace("'", '"'), text)
    text = re.sub(r"<function .*?>+(?: at 0x\w+>)?|<[^<>]* at 0x\w+>|<factory>", "...", text)
    text = re.sub(r"\b(?:[a-z_]+\.)+(?=[A-Za-z])|[~']|[+-](?=[A-Z])", "", text)
    return "async " * inspect.iscoroutinefunction(function) + name + re.sub(r"^\((?:self|cls)(?:, |(?=\)))", "(", text)


def _members(cls: type) -> Iterator[str]:
    """Yield a list item for each public field, property and method that the class itself defines."""
    for name in vars(cls).get("__annotations__", ()):
        if not name.startswith("_") and not dataclasses.is_dataclass(cls):
            yield f"* `{name}`"
    for name, member in list(vars(cls).items()):
        function = getattr(member, "__func__", member)
        getter = getattr(member, "fget", None) or getattr(member, "func", None)
        if not name.startswith(("_", "model_")) and (inspect.isfunction(function) or getter is not None):
            about = _escaped(summary_of(getter or function).replace("``", "`"))
            yield f"* `{name if getter else _signature(name, function)}`{f': {about}' if about else ''}"


def _python() -> Iterator[str]:
    yield "# Python API"
    yield "These names are public, and keep working in later releases."
    described: list[object] = []
    for module_name in (*PUBLIC, *TOOLS):
        module = importlib.import_module(module_name)
        yield from (f"## `{module_name}`", _escaped(summary_of(module)))
        values = {name: getattr(module, name) for name in module.__all__ if type(name) is str}  # not the old names
        own = {
            name: value
            for name, value in values.items()
            if (inspect.isclass(value) or inspect.isfunction(value)) and not any(value is one for one in described)
        }
        described += own.values()
        if others := ", ".join(f"`{name}`" for name in values if name not in own):
            yield f"Constants, types, and names that are described above: {others}."
        for name, value in own.items():
            yield from (f"### `{name}`", f"```python\n{_signature(name, value)}\n```", _text(value))
            yield "\n".join(_members(value)) if inspect.isclass(value) else ""


def pages() -> dict[str, str]:
    writers = (_scenario, _faults, _checks, _parameters, _linux, _python)
    return {f"{write.__name__[1:]}.md": _HEAD + "\n\n".join(filter(None, write())) + "\n" for write in writers}


if __name__ == "__main__":
    for file, page in pages().items():
        (FOLDER / file).write_text(page, "utf-8")
