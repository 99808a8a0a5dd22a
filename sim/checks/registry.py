"""Finds the class of a check by the name in a scenario file, and derives the check's options from that class."""

import inspect
import typing
from importlib import import_module
from importlib.metadata import entry_points
from typing import Any

import pydantic

from sim.checks.check import Check

BUILT_IN = {
    "linearizable": ".linearizability.linearizable:Linearizable",
    "causal": ".consistency.causal:Causal",
    "read-your-writes": ".consistency.sessions:Session",
    "monotonic-reads": ".consistency.sessions:Session",
    "monotonic-writes": ".consistency.sessions:Session",
    "writes-follow-reads": ".consistency.sessions:Session",
    "transactions": ".transactions:Transactions",
    "durability": ".consistency.durability:Durability",
    "set-full": ".workloads.set_full:SetFull",
    "total-queue": ".workloads.total_queue:TotalQueue",
    "unique-ids": ".workloads.unique_ids:UniqueIds",
    "counter-bounds": ".workloads.counter_bounds:CounterBounds",
    "kafka": ".workloads.kafka:Kafka",
    "convergence": ".consistency.convergence:Convergence",
    "bounded": ".bounded:Bounded",
    "sometimes": ".temporal:Sometimes",
    "always": ".temporal:Always",
    "never-prints": ".output:NeverPrints",
    "effects-once": ".requests:EffectsOnce",
    "token-budget": ".requests:TokenBudget",
    "eventually": ".progress:Progress",
}
"""Where each class is defined. A run imports only the checks that it uses."""

_OPTIONS_MODELS: dict[type[Check], type[pydantic.BaseModel]] = {}


def registered_checks() -> dict[str, str]:
    """Map the name of every built-in check and every entry point in `seedstorm.checks` to ``module:Class``."""
    installed = {point.name: point.value for point in entry_points(group="seedstorm.checks")}
    return BUILT_IN | {name: path for name, path in sorted(installed.items()) if name not in BUILT_IN}


def find_check(name: str) -> type[Check] | None:
    """Return the class for a registered name, ``module:Class`` or ``file.py:Class``; None if the name is unknown.

    Raises LookupError if the module has no such check. Errors from importing the module propagate.
    """
    path = name if ":" in name else BUILT_IN.get(name) or registered_checks().get(name)
    if path is None:
        return None
    module_name, _, class_name = path.partition(":")
    module = import_module(module_name.removeprefix("./").removesuffix(".py").replace("/", "."), __package__)
    checks: dict[str, Any] = {
        key: member for key, member in vars(module).items() if inspect.isclass(member) and Check in member.__mro__
    }
    if class_name not in checks:
        defined = ", ".join(key for key, member in checks.items() if member.__module__ == module.__name__) or "none"
        raise LookupError(f"{module_name} has no check class {class_name!r}; it defines {defined}")
    return typing.cast("type[Check]", checks[class_name])


def options_model(check: type[Check]) -> type[pydantic.BaseModel]:
    """Return the pydantic model that validates the options of a check.

    The options are the parameters of `from_scenario`. If `from_scenario` takes ``**options``, they are the
    constructor's parameters instead.
    """
    if check not in _OPTIONS_MODELS:
        _OPTIONS_MODELS[check] = _build_options_model(check)
    return _OPTIONS_MODELS[check]


def _build_options_model(check: type[Check]) -> type[pydantic.BaseModel]:
    parameters = list(inspect.signature(check.from_scenario).parameters.values())[1:]
    function: Any = check.from_scenario
    if any(parameter.kind is parameter.VAR_KEYWORD for parameter in parameters):
        parameters, function = list(inspect.signature(check).parameters.values()), check.__init__
    hints = typing.get_type_hints(function, include_extras=True)
    fields: dict[str, Any] = {}
    for parameter in parameters:
        dataclass_field = getattr(check, "__dataclass_fields__", {}).get(parameter.name)
        if not parameter.name.startswith("_") and parameter.kind not in (
            parameter.VAR_KEYWORD,
            parameter.VAR_POSITIONAL,
        ):
            default = dataclass_field or (... if parameter.default is parameter.empty else parameter.default)
            fields[parameter.name] = (hints.get(parameter.name, Any), default)
    config = pydantic.ConfigDict(frozen=True, extra="forbid")
    return pydantic.create_model(check.__name__, __config__=config, __doc__=inspect.getdoc(check), **fields)


def required_options(check: type[Check]) -> list[str]:
    """Return the names of the options that have no default.

    If there is only one such option, a scenario may omit its name: ``sometimes: leader_changed``.
    """
    return [name for name, field in options_model(check).model_fields.items() if field.is_required()]


def example_of(check: type[Check]) -> str:
    """Return the YAML after ``Example:`` in the docstring of a check, or an empty string."""
    return (inspect.getdoc(check) or "").partition("Example:")[2].strip().partition("\n")[0].strip("`")
