"""Finds faults that wait for an event that no model (simulated system) in the scenario emits."""

import inspect
import re
import sys
from collections.abc import Iterator
from types import ModuleType

from sim.faults.awaited import AwaitedCount, AwaitedOutput, defining_package
from sim.faults.byzantine.behaviour import Acted
from sim.model import Model, find_model
from sim.output.suggestions import did_you_mean
from sim.scenario.schema import Scenario
from sim.world.message import Event, is_named, loaded_subclasses
from sim.world.own_names import ENGINE_PACKAGE, MODELS_PACKAGE, package_of, top_package


def unknown_events(scenario: Scenario) -> Iterator[tuple[tuple[str | int, ...], str]]:
    """Yield (path in the scenario, message) for each event that a fault would wait for in vain."""
    for index, entry in enumerate(scenario.faults):
        awaited: list[tuple[tuple[str, ...], str]] = [(("after",), entry.when.after)] if entry.when.after else []
        awaited += [((entry.fault.verb, field), event) for field, event in entry.fault.awaited_events()]
        for path, event in awaited:
            if not isinstance(event, AwaitedOutput | AwaitedCount) and (message := _why_unknown(scenario, event)):
                yield ("faults", index, *path), message


def _why_unknown(scenario: Scenario, event: str) -> str:
    """Return an error message if no model has the event, and otherwise an empty string.

    An event name may have a scope, as in ``raft/BecameLeader``. The scope names a system or the event's package.
    """
    scope, _, name = event.rpartition("/")
    known: dict[str, None] = {}
    for system, entry in scenario.systems.items():
        model = find_model(entry.model)
        if not model.events and may_emit(model, name):
            return ""
        for kind in _event_types(model, entry.model):
            if is_named(kind, (name,)) and scope in ("", system, defining_package(kind)):
                return ""
            prefix = f"{system if scope == system else defining_package(kind)}/" if scope else ""
            known[prefix + kind.__name__] = None
    return f"no event named {event!r}{did_you_mean(event, sorted(known))}"


def _event_types(model: Model, reference: str) -> list[type[Event]]:
    """Return the events that the model declares or its packages define, plus `Acted`, which Byzantine nodes emit.

    `reference` is the model's name in the scenario. The form ``module:NAME`` may refer to a user's modified copy of a
    model. Such a copy inherits the declared events, and may define more events in its own package.
    """
    packages = (*model.packages, package_of(reference.rpartition(":")[0]))
    own = (kind for kind in loaded_subclasses(Event) if package_of(kind.__module__) in packages)
    return [*model.event_types, *own, Acted]


def may_emit(model: Model, event: str) -> bool:
    """Return whether the model declares the event. If the model declares no events, search its source instead."""
    if model.events:
        # A user's copy of a built-in model may replace `build`, the function that creates the actors. Any event that
        # the new function's module imports also counts, even if it is not declared.
        module = inspect.getmodule(model.build)
        is_imported = hasattr(module, event) and top_package(model.build.__module__) != MODELS_PACKAGE
        return is_imported or any(is_named(kind, (event,)) for kind in model.event_types)
    return _mentions(model, event)


def _mentions(model: Model, event: str) -> bool:
    """Return True if the model's source mentions the event. Also return True if the source cannot be read.

    The search covers the module of `build` and its transitive imports, except the simulator and installed packages.
    """
    first = sys.modules.get(getattr(model.build, "__module__", ""))
    waiting = [] if first is None else [first]
    seen = {module.__name__ for module in waiting}
    for module in waiting:  # the list grows during the loop
        try:
            if re.search(rf"\b{re.escape(event)}\b", inspect.getsource(module)):
                return True
        except (OSError, TypeError):
            return True
        for value in vars(module).values():
            name = value.__name__ if isinstance(value, ModuleType) else getattr(value, "__module__", None)
            if isinstance(name, str) and name not in seen and name in sys.modules and _is_model_code(sys.modules[name]):
                seen.add(name)
                waiting.append(sys.modules[name])
    return first is None


def _is_model_code(module: ModuleType) -> bool:
    top, file = top_package(module.__name__), getattr(module, "__file__", None) or ""
    is_library = top == ENGINE_PACKAGE or top in sys.stdlib_module_names or "site-packages" in file
    return bool(file) and (top == MODELS_PACKAGE or not is_library)
