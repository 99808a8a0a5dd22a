"""Wraps the raw records of a simulation's trace and formats them as text.

A payload is a decoded message or event: a list of its type name and its field values. Traces hold no field names, so
this module looks them up in the loaded classes.
"""

import sys
from collections.abc import Callable, Mapping, Sequence
from contextvars import ContextVar
from dataclasses import dataclass, field
from types import ModuleType
from typing import Any
from zlib import crc32

from sim.checks.verdict import InternalOp
from sim.execution.deploy import deploy
from sim.explore.traces.current_names import CurrentNames, NodePackages, decoded_types, has_decoded_type
from sim.explore.traces.wake_causes import causes_of_wakes
from sim.model import find_model
from sim.scenario.deployment import runs_programs
from sim.scenario.schema import Scenario
from sim.world import trace as codes
from sim.world.message import message_and_event_types
from sim.world.own_names import MODELS_PACKAGE, package_of, short_name
from sim.world.units import format_ns

_TEXT_MAX, _STRUCTURE_MAX = 60, 90
_DIGEST_LENGTH = 32
FieldNames = Mapping[str, tuple[tuple[str, ...], ...]]
"""The field names by type name. If several types share a name, those of the scenario's models come first."""
_in_use: "ContextVar[TypeNames | None]" = ContextVar("_in_use", default=None)


@dataclass(frozen=True)
class Lie:
    """How a Byzantine node's message differs from the one that its honest code sent."""

    fault: str  # its id
    behaviour: str
    sent: str
    original: str = ""
    """The honest message. It is empty if the behaviour sent a message of its own."""
    change: str = ""
    """The fields that differ, such as ``term 3 -> 4``."""

    def lines(self) -> tuple[str, ...]:
        if not self.original:
            return (f"FORGED by fault {self.fault} ({self.behaviour})",)
        return f"ALTERED by fault {self.fault} ({self.behaviour}): {self.change}", f"the original was {self.original}"

    def __str__(self) -> str:
        return "; ".join(self.lines())


@dataclass(frozen=True)
class TraceRecord:
    """One record of a trace. `number` counts from 1, and `code` is the record type from `sim.world.trace`."""

    number: int
    t_ns: int
    code: int
    fields: tuple[Any, ...]
    """The remaining fields, which depend on `code`. The parameters of the `_format_...` functions below name them."""
    woken_by: int | None = None
    """If this record resumes a task, the number of the record that woke the task."""
    in_words: str = ""
    """What only the whole run shows: the requests or replies in a TCP segment, or the settings of a fault."""
    lie: "Lie | None" = None
    """Set if a Byzantine fault altered or forged this message."""
    internal_ops: tuple[InternalOp, ...] = ()
    """The operations between servers that a verdict cites at this record."""

    @property
    def node(self) -> str:
        """The node that the record concerns, such as the receiver of a message; empty for a fault."""
        if self.code in (codes.DELIVER, codes.LOST, codes.CALL, codes.RETURN):
            return str(self.fields[1])
        return "" if self.code == codes.FAULT else str(self.fields[0])

    @property
    def cause(self) -> int | None:
        """The number of the record whose handler caused this one; None for a timer, a start or a fault."""
        if self.code in (codes.DELIVER, codes.LOST):
            return int(self.fields[3])
        return int(self.fields[2]) if self.code == codes.EMIT else self.woken_by

    @property
    def payload(self) -> list[Any] | None:
        """The message or event, if the record has one."""
        if self.code in (codes.DELIVER, codes.LOST):
            message: list[Any] = self.fields[4]
            return message
        if self.code == codes.EMIT:
            event: list[Any] = self.fields[3]
            return event
        return None

    @property
    def source(self) -> str:
        """The sender of a delivered or lost message."""
        return str(self.fields[0])

    @property
    def target(self) -> str:
        """The receiver of a delivered or lost message."""
        return str(self.fields[1])

    @property
    def sent_ns(self) -> int:
        """When a delivered or lost message was sent."""
        return int(self.fields[2])

    @property
    def loss_reason(self) -> str:
        """Why a message was lost."""
        return str(self.fields[5])

    @property
    def operation_number(self) -> int:
        """The client operation that a CALL or RETURN record belongs to."""
        return int(self.fields[0])

    @property
    def incarnation(self) -> int:
        """In a NODE or EMIT record, how often the node has started."""
        return int(self.fields[1])

    @property
    def node_action(self) -> str:
        """In a NODE record: a start, crash, pause or resume."""
        return str(self.fields[2])

    @property
    def timer_or_task(self) -> str:
        """The name in a TIMER or WAKE record."""
        return str(self.fields[1])

    @property
    def fault_action(self) -> str:
        """In a FAULT record: inject, heal or skip."""
        return str(self.fields[1])

    def describe(self) -> str:
        """Describe the record, without its time."""
        if self.in_words and self.code == codes.FAULT:
            return f"fault {self.fields[0]} begins: {self.in_words}"
        fields = (*self.fields[:4], [f"`{self.in_words}`"], *self.fields[5:]) if self.in_words else self.fields
        text = str(_FORMATTERS[self.code](*fields))
        if self.internal_ops:
            ops = "; ".join(map(str, self.internal_ops))
            text = ops if self.code == codes.WAKE else f"{text}; {ops}"
        return text if self.lie is None else f"{text}; {self.lie}"

    def describe_with_ns(self) -> str:
        """Describe the record, with its time in nanoseconds."""
        return f"{self.t_ns:,} ns  {self.describe()}"

    def __str__(self) -> str:
        return f"{format_ns(self.t_ns)}  {self.describe()}"


def records_of(
    decoded: Sequence[Sequence[Any]], before: int = 0, previous_task_steps: Mapping[int, int] | None = None
) -> list[TraceRecord]:
    """Wrap decoded records, numbering them from `before + 1`.

    `previous_task_steps` maps each record that resumes a task to that task's previous record. Pass it with a complete
    trace, so that such records get a cause too.
    """
    in_use = _in_use.get()
    names = CurrentNames(()) if in_use is None else in_use.current
    woken = causes_of_wakes(enumerate(decoded, 1), previous_task_steps) if previous_task_steps else {}
    return [
        TraceRecord(number=number, t_ns=raw[0], code=raw[1], fields=names.in_record(raw), woken_by=woken.get(number))
        for number, raw in enumerate(decoded, before + 1)
    ]


def _format_deliver(source: str, target: str, sent_ns: int, cause: int, message: Sequence[Any]) -> str:  # noqa: ARG001
    return f"{target} receives {format_payload(message)} from {source}, sent at {format_ns(sent_ns)}"


def _format_lost(source: str, target: str, sent_ns: int, cause: int, message: Sequence[Any], reason: str) -> str:  # noqa: ARG001
    return f"{format_payload(message)} from {source} never reaches {target}: {reason}"


def _format_emit(node: str, incarnation: int, cause: int, event: Sequence[Any]) -> str:  # noqa: ARG001
    return f"{node}: {format_payload(event)}"


def _format_fault(fault: str, action: str, kind: str, targets: Sequence[str]) -> str:
    verb = {"inject": "begins", "heal": "ends", "skip": "finds no target"}.get(action, action)
    target_text = f" of {', '.join(targets)}" if targets else ""
    return f"fault {fault}: {kind}{target_text} {verb}"


def _format_node(node: str, incarnation: int, action: str) -> str:
    if action == "start":
        return f"{node} starts" if incarnation == 1 else f"{node} starts again (incarnation {incarnation})"
    return f"{node}: {action}"


def _format_call(op: int, client: str, verb: str, key: object, arg: object) -> str:
    shown = "" if arg is None else f" {_format_value(arg)}"
    return f"{client} calls {verb}#{op}{'' if key is None else f' of {key}'}{shown}"


def _format_return(op: int, client: str, outcome: str, result: object) -> str:
    return f"{client} receives {outcome} for #{op}" + ("" if result is None else f": {_format_value(result)}")


def _format_timer(node: str, name: str) -> str:
    return f"{node}: timer {name}"


def _format_wake(node: str, task: str) -> str:
    return f"{node}: {task} resumes"


_FORMATTERS: dict[int, Any] = {
    codes.DELIVER: _format_deliver,
    codes.LOST: _format_lost,
    codes.TIMER: _format_timer,
    codes.EMIT: _format_emit,
    codes.FAULT: _format_fault,
    codes.NODE: _format_node,
    codes.CALL: _format_call,
    codes.RETURN: _format_return,
    codes.WAKE: _format_wake,
}


def format_payload(payload: Sequence[Any]) -> str:
    """Format a payload as in ``Granted(term 1, to n2)``. For an RPC envelope (Ask or Answer), show only the body."""
    name, values = str(payload[0]), list(payload[1:])
    if name in ("Ask", "Answer") and len(values) > 2 and isinstance(values[2], list):
        return format_payload(values[2])
    names = field_names_of(payload)
    shown = [
        f"{label} {_format_value(value)}" for label, value in zip(names, values, strict=False) if _is_readable(value)
    ]
    if not names:
        shown = [_format_value(value) for value in values if _is_readable(value)]
    return f"{name}({', '.join(shown)})" if shown else name


def _is_readable(value: Any) -> bool:
    """Whether a value is worth showing. Bytes, digests and empty lists are not."""
    return not isinstance(value, bytes) and value != [] and not _is_digest(value)


def _is_digest(value: Any) -> bool:
    return isinstance(value, str) and len(value) == _DIGEST_LENGTH and not value.strip("0123456789abcdef")


def _format_value(value: Any) -> str:
    """Of a long value give the beginning and a checksum, so that different values do not look alike."""
    text = _whole_text(value)
    if len(text) > (length_max := _STRUCTURE_MAX if isinstance(value, (list, tuple)) else _TEXT_MAX):
        items = f"{len(value):,} items, " if _is_collection(value) and len(value) > 1 else ""
        text = f"{text[:length_max]}... ({items}crc {crc32(repr(value).encode()) & 0xFFFF:04x})"
    return text.replace("\r", r"\r").replace("\n", r"\n")  # one record, one line


def _whole_text(value: Any) -> str:
    if isinstance(value, bytes):
        return value.hex()[:8]
    if isinstance(value, bool):
        return "yes" if value else "no"
    if _is_collection(value):
        shown = value[:_STRUCTURE_MAX]  # the others would be cut off
        return " ".join(f"({_whole_text(item)})" if _is_collection(item) else _whole_text(item) for item in shown)
    return format_payload(value) if isinstance(value, (list, tuple)) else str(value)


def _is_collection(value: Any) -> bool:
    """A decoded message is a list too, which begins with the name of its type."""
    if not isinstance(value, (list, tuple)):
        return False
    return not (len(value) > 1 and isinstance(value[0], str) and value[0] in field_names())


@dataclass(frozen=True)
class TypeNames:
    """The names that a trace lacks: those of fields, and the current names of renamed types and tasks."""

    fields: FieldNames
    current: CurrentNames
    field_types: FieldNames = field(default_factory=dict)
    """Where types share a name and a number of fields: for each entry of `fields`, the types of its decoded values."""

    def fields_of(self, payload: Sequence[Any]) -> tuple[str, ...]:
        """Return the field names of a payload, preferring a type with the same number and types of fields."""
        name, values = str(payload[0]), payload[1:]
        known = self.fields.get(name, ())
        for names, types in zip(known, self.field_types.get(name, ()), strict=False):
            if len(types) == len(values) and all(map(has_decoded_type, values, types)):
                return names
        return next((names for names in known if len(names) == len(values)), known[0] if known else ())

    def use(self) -> None:
        """From now on, format records with these names."""
        _in_use.set(self)


def use_type_names_of(scenario: Scenario) -> None:
    """From now on, format records with the types of this scenario's models."""
    type_names_of(scenario).use()


def type_names_of(scenario: Scenario) -> TypeNames:
    """Return the names in this scenario's models. Two models can have different types with the same name."""
    packages: dict[str, None] = {}
    for entry in scenario.systems.values():
        package = package_of(find_model(entry.model).build.__module__)
        packages.update(dict.fromkeys(find_model(entry.model).packages))
        for name in sorted(sys.modules):
            if name.startswith(package):
                used = [
                    module.__name__ for module in vars(sys.modules[name]).values() if isinstance(module, ModuleType)
                ]
                packages.update(
                    dict.fromkeys(package_of(module) for module in used if module.startswith(f"{MODELS_PACKAGE}."))
                )
    return _type_names(tuple(packages), lambda: _node_packages(scenario))


def _node_packages(scenario: Scenario) -> NodePackages:
    """Return the packages of each actor's class and its base classes, or else those of the actor's model."""
    packages: dict[str, tuple[str, ...]] = {}
    for deployment in () if runs_programs(scenario) else deploy(scenario):
        for node, (factory, _) in deployment.system.factories.items():
            bases = getattr(getattr(factory, "func", factory), "__mro__", ())
            packages[node] = tuple(dict.fromkeys(package_of(base.__module__) for base in bases))
            packages[node] = packages[node] or deployment.model.packages
    return packages


def field_names() -> FieldNames:
    return (_in_use.get() or _type_names(())).fields


def field_names_of(payload: Sequence[Any]) -> tuple[str, ...]:
    """Return the field names of a payload, by the names that are in use."""
    return (_in_use.get() or _type_names(())).fields_of(payload)


def _type_names(packages: tuple[str, ...], find_node_packages: Callable[[], NodePackages] = dict) -> TypeNames:
    def priority(kind: Any) -> tuple[int, str, bool, tuple[str, ...]]:
        ranks = [index for index, package in enumerate(packages) if kind.__module__.startswith(package)]
        is_replaced = getattr(sys.modules.get(kind.__module__), kind.__name__, None) is not kind
        return min(ranks, default=len(packages)), short_name(kind.__module__), is_replaced, kind.__struct_fields__

    by_name: dict[str, list[Any]] = {}
    for kind in sorted(message_and_event_types(), key=priority):
        by_name.setdefault(kind.__name__, []).append(kind)
    fields = {name: tuple(kind.__struct_fields__ for kind in kinds) for name, kinds in by_name.items()}
    alike = [name for name, known in fields.items() if len(set(map(len, known))) < len(set(known))]
    return TypeNames(
        fields,
        CurrentNames(packages, find_node_packages),
        {name: tuple(map(decoded_types, by_name[name])) for name in alike},
    )


def packages_by_type() -> Mapping[str, tuple[str, ...]]:
    by_name: dict[str, dict[str, None]] = {}
    for kind in message_and_event_types():
        by_name.setdefault(kind.__name__, {})[package_of(kind.__module__)] = None
    return {name: tuple(sorted(packages)) for name, packages in by_name.items()}
