"""The file `recording.msgpack.gz` of a saved run: all that the run's model added to its trace, as plain data.

Reading it imports no code. Events come back as instances of stand-in classes with the saved names and fields, and the
model's description of its layers comes back as tables.
"""

import gzip
import types
import typing
import zlib
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextvars import copy_context
from dataclasses import dataclass, replace
from functools import cache, reduce
from operator import or_
from typing import Any, cast

import msgspec

from reports.recording import InFlightMessage, Recording, RoleChange
from sim.checks.history import History, Op
from sim.execution.result import Run
from sim.explore.debugger.state_log import LoggedChange
from sim.explore.traces.current_names import SavedNames, SharedTag
from sim.explore.traces.layers import LayerTables, SavedLayerView
from sim.explore.traces.records import TypeNames
from sim.world import trace as codes
from sim.world.alterations import Alteration
from sim.world.link_rule import ENCODER
from sim.world.message import Emitted, tag_of
from sim.world.own_names import short_name

_COLUMN_TYPES: dict[str, type] = {"int": int, "bool": bool, "str": str, "NoneType": type(None)}
"""The types that decide the dtype of a frame's column."""


class EventType(msgspec.Struct, frozen=True):
    """The class of an event, or of a message inside one."""

    name: str
    tag: str
    fields: tuple[tuple[str, tuple[str, ...]], ...]  # each name, with the names of the types that it may hold
    module: str = ""

    @classmethod
    def of(cls, kind: type[msgspec.Struct]) -> "EventType":
        hints = typing.get_type_hints(kind)
        fields = tuple((name, _type_names(hints.get(name))) for name in kind.__struct_fields__)
        return cls(kind.__name__, tag_of(kind), fields, short_name(kind.__module__))


class RecordingFile(msgspec.Struct, frozen=True):
    """The content of the file. A field that is added later needs a default."""

    fingerprint: str
    operations: list[list[Any]]  # the fields of each `Op`
    printed: list[tuple[int, str, str]]
    excerpt: bytes  # in place of trace.msgpack, if `numbers` is set
    numbers: list[int] | None
    missing: str
    field_names: dict[str, tuple[tuple[str, ...], ...]]
    renamed_types: list[tuple[str, int, str]]
    renamed_tasks: dict[str, str]
    event_types: list[EventType]
    type_of_event: list[int]  # for each event in the trace, an index into `event_types`
    in_flight: list[tuple[str, str, int, int, str, list[Any]]]  # source, target, sent_ns, cause, kind, message
    roles: list[RoleChange]
    previous_task_steps: dict[int, int]
    systems: dict[str, str]
    zones: dict[str, str]
    byzantine: tuple[str, ...]
    specs: dict[str, str]
    layers: LayerTables | None
    field_types: dict[str, tuple[tuple[str, ...], ...]] = {}
    states: list[LoggedChange] = []
    shared_tags: list[SharedTag] = []
    node_packages: dict[str, tuple[str, ...]] = {}
    alterations: list[Alteration] = []

    @property
    def history(self) -> History:
        return History(Op(*map(_decoded, fields)) for fields in self.operations)

    def recording(self, trace: bytes) -> Recording:
        """Return the recording, given the content of trace.msgpack."""
        current_names = SavedNames(self.renamed_types, self.renamed_tasks, self.shared_tags, self.node_packages)
        recording = Recording(
            trace=(trace if self.numbers is None else self.excerpt,),
            numbers=self.numbers,
            in_flight=tuple(_in_flight(*message) for message in self.in_flight),
            roles=tuple(self.roles),
            names=TypeNames(self.field_names, current_names, self.field_types),
            previous_task_steps=self.previous_task_steps,
            systems=self.systems,
            zones=self.zones,
            byzantine=self.byzantine,
            specs=self.specs,
            layer_view=None if self.layers is None else SavedLayerView(self.layers),
            missing=self.missing,
            states=self.states,
            alterations=self.alterations,
        )
        return with_events(recording, (self.event_types[index] for index in self.type_of_event))


def encode(run: Run, recording: Recording) -> bytes:
    """Return the content of the file. If the recording holds an excerpt of the trace, the file includes it."""
    kept = range(1, run.counts.events + 1) if recording.numbers is None else frozenset(recording.numbers)
    kinds = [type(emitted.event) for emitted in recording.emitted if emitted.record in kept]
    index_of = {kind: index for index, kind in enumerate(dict.fromkeys(kinds))}
    records = (record for chunk in recording.trace for record in codes.decode_records(chunk))
    tasks = sorted({record[3] for record in records if record[1] in (codes.TIMER, codes.WAKE)})
    renamed_types, renamed_tasks = recording.names.current.tables(tasks)
    content = RecordingFile(
        fingerprint=run.fingerprint,
        operations=[[_encoded(getattr(op, name)) for name in Op.__dataclass_fields__] for op in run.history],
        printed=[(t_ns, node, line.encode(errors="backslashreplace").decode()) for t_ns, node, line in run.printed],
        excerpt=b"" if recording.numbers is None else b"".join(recording.trace),
        numbers=None if recording.numbers is None else list(recording.numbers),
        missing=recording.missing,
        states=list(recording.states),
        field_names=dict(recording.names.fields),
        field_types=dict(recording.names.field_types),
        renamed_types=renamed_types,
        renamed_tasks=renamed_tasks,
        shared_tags=recording.names.current.shared_tags,
        node_packages=dict(recording.names.current.node_packages),
        alterations=list(recording.alterations),
        event_types=[EventType.of(kind) for kind in index_of],
        type_of_event=[index_of[kind] for kind in kinds],
        in_flight=[
            (
                one.source,
                one.target,
                one.sent_ns,
                one.cause,
                one.kind,
                msgspec.msgpack.decode(ENCODER.encode(one.message)),
            )
            for one in recording.in_flight
        ],
        roles=list(recording.roles),
        previous_task_steps={wake: step for wake, step in recording.previous_task_steps.items() if wake in kept},
        systems=dict(recording.systems),
        zones=dict(recording.zones),
        byzantine=recording.byzantine,
        specs=dict(recording.specs),
        layers=copy_context().run(_layer_tables, run, recording),
    )
    return gzip.compress(msgspec.msgpack.encode(content), compresslevel=6, mtime=0)


def decode(data: bytes) -> RecordingFile:
    """Raise ValueError if the file is damaged."""
    try:
        return msgspec.msgpack.decode(gzip.decompress(data), type=RecordingFile)
    except (OSError, EOFError, zlib.error, msgspec.DecodeError) as error:
        raise ValueError(str(error)) from None


def _layer_tables(run: Run, recording: Recording) -> LayerTables | None:
    if recording.layer_view is None:
        return None
    recording.names.use()
    nodes = (*run.servers, *run.clients)
    return recording.layer_view.tables(nodes, recording.with_current_names(), recording.emitted, run.virtual_ns)


def with_events(recording: Recording, event_types: Iterable[EventType]) -> Recording:
    """Rebuild `emitted` from the trace, given the type of each of its events."""
    numbered = zip(recording.numbers or range(1, len(recording.records) + 1), recording.records, strict=True)
    events = ((number, record) for number, record in numbered if record[1] == codes.EMIT)
    emitted = []
    for (number, (t_ns, _, node, incarnation, _, event)), kind in zip(events, event_types, strict=True):
        values = [_field_value(value, recording.names) for value in event[1:]]
        emitted.append(Emitted(t_ns, node, incarnation, number, _stand_in(kind)(*values)))
    return replace(recording, emitted=tuple(emitted))


def guessed_event_types(recording: Recording) -> Iterator[EventType]:
    """Derive the type of each event from a trace that was saved without its recording."""
    return (_guessed_type(record[5], recording.names) for record in recording.records if record[1] == codes.EMIT)


def _guessed_type(payload: Sequence[Any], names: TypeNames) -> EventType:
    name, count = names.current.in_payload(list(payload))[0], len(payload) - 1
    known = names.fields_of([name, *payload[1:]])
    fields = known if len(known) == count else [f"field_{index}" for index in range(count)]
    hints = [(type(value).__name__,) for value in payload[1:]]
    return EventType(name, payload[0], tuple(zip(fields, hints, strict=True)))


def _field_value(value: Any, names: TypeNames) -> Any:
    """Turn a decoded list back into a tuple or a message."""
    if type(value) is not list:
        return value
    if value and type(value[0]) is str:
        kind = _guessed_type(value, names)
        if any(len(fields) == len(kind.fields) for fields in names.fields.get(kind.name, ())):
            untyped = EventType(kind.name, kind.tag, tuple((name, ()) for name, _ in kind.fields))
            return _stand_in(untyped)(*(_field_value(part, names) for part in value[1:]))
    return tuple(_field_value(part, names) for part in value)


def _in_flight(source: str, target: str, sent_ns: int, cause: int, kind: str, message: list[Any]) -> InFlightMessage:
    fields = tuple((f"field_{index}", ()) for index in range(len(message) - 1))
    return InFlightMessage(source, target, sent_ns, cause, _stand_in(EventType(kind, message[0], fields))(*message[1:]))


@cache
def _stand_in(kind: EventType) -> Any:
    """Return a class for a saved type. It is no `Event`, so that no later run in this process can see it."""
    fields = [(name, _hint(type_names)) for name, type_names in kind.fields]
    namespace = {"saved_module": kind.module}
    return msgspec.defstruct(kind.name, fields, namespace=namespace, tag=kind.tag, frozen=True, array_like=True)


def _type_names(hint: object) -> tuple[str, ...]:
    members = typing.get_args(hint) if isinstance(hint, types.UnionType) else (hint,)
    return tuple(member.__name__ if member in _COLUMN_TYPES.values() else "object" for member in cast("Any", members))


def _hint(type_names: tuple[str, ...]) -> Any:
    return reduce(or_, [_COLUMN_TYPES.get(name, object) for name in type_names or ("object",)])


@dataclass(frozen=True)
class _Shown:
    """Stands in for a value of the model's own type in an operation."""

    text: str

    def __repr__(self) -> str:
        return self.text


def _encoded(value: object) -> object:
    if value is None or type(value) in (bool, int, float, str, bytes):
        return value
    if isinstance(value, tuple):
        return [_encoded(part) for part in value]
    if isinstance(value, frozenset):
        return {"set": sorted(map(_encoded, value), key=repr)}
    if isinstance(value, dict):
        return {"dict": _encoded(tuple(value.items()))}
    return {"repr": repr(value)}


def _decoded(value: Any) -> Any:
    if isinstance(value, list):
        return tuple(map(_decoded, value))
    if isinstance(value, Mapping) and "dict" in value:
        return dict(_decoded(value["dict"]))
    if isinstance(value, Mapping):
        return frozenset(map(_decoded, value["set"])) if "set" in value else _Shown(value["repr"])
    return value
