"""Exports a trace as one JSON object per record.

Every object has `record` (counting from 1), `t_ns` and `what`. `FIELDS` lists the other keys. Messages and events
become objects with their `type` and their fields. Bytes become hexadecimal strings.
"""

import json
from collections.abc import Iterator

from reports.page.recording import Recording
from sim.explore.traces.records import FieldNames, TraceRecord, field_names, field_names_of
from sim.world import trace as codes

RECORD_TYPES = {
    codes.DELIVER: "deliver", codes.LOST: "lost", codes.TIMER: "timer", codes.EMIT: "emit", codes.FAULT: "fault",
    codes.NODE: "node", codes.CALL: "call", codes.RETURN: "return", codes.WAKE: "wake",
}  # fmt: skip
FIELDS = {
    codes.DELIVER: ("source", "target", "sent_ns", "cause", "message"),
    codes.LOST: ("source", "target", "sent_ns", "cause", "message", "why"),
    codes.TIMER: ("node", "timer"),
    codes.EMIT: ("node", "incarnation", "cause", "event"),
    codes.FAULT: ("fault", "change", "kind", "targets"),
    codes.NODE: ("node", "incarnation", "change"),
    codes.CALL: ("op", "client", "f", "key", "arg"),  # `op` is the operation's number, and `f` its name
    codes.RETURN: ("op", "client", "outcome", "result"),
    codes.WAKE: ("node", "task"),
}
"""The field names of each type of record."""

JsonObject = dict[str, object]


def jsonl(recording: Recording) -> bytes:
    return "".join(json.dumps(row, ensure_ascii=True) + "\n" for row in rows(recording)).encode()


def rows(recording: Recording) -> Iterator[JsonObject]:
    recording.use_model_names()
    names = field_names()  # the field names of each message and event type in this run's models
    for record in recording.records:
        yield {
            "record": record.number,
            "t_ns": record.t_ns,
            "what": RECORD_TYPES[record.code],
            **_fields(record, names),
        }


def _fields(record: TraceRecord, names: FieldNames) -> JsonObject:
    return {
        name: _payload_to_json(value, names) if name in ("message", "event") else _value_to_json(value, names)
        for name, value in zip(FIELDS[record.code], record.fields, strict=True)
    }


def _payload_to_json(value: list[object], names: FieldNames) -> JsonObject:
    """Convert a message or event, given as ``[type, *values]``. A field with no known name is keyed by its index."""
    known = _envelope_fields(value) or field_names_of(value)
    labels = [known[i] if i < len(known) else str(i) for i in range(len(value) - 1)]
    return {
        "type": value[0],
        **{name: _field_to_json(name, field, names) for name, field in zip(labels, value[1:], strict=True)},
    }


def _field_to_json(name: str, value: object, names: FieldNames) -> object:
    """Convert one field. Always treat an RPC's `body` as a message, even if that message has no fields."""
    return (
        _payload_to_json(value, names)
        if name == "body" and isinstance(value, list) and value
        else _value_to_json(value, names)
    )


def _envelope_fields(value: list[object]) -> tuple[str, ...]:
    """Return the field names of an RPC envelope (tag `Ask` or `Answer`), or () for any other message."""
    names = {"Ask": ("id", "incarnation", "body"), "Answer": ("id", "incarnation", "body", "refused")}
    fields = names.get(str(value[0]), ())
    return fields if fields and len(value) > 3 and isinstance(value[3], (list, type(None))) else ()


def _value_to_json(value: object, names: FieldNames) -> object:
    if isinstance(value, bytes):
        return value.hex()
    if isinstance(value, (list, tuple)):
        if len(value) > 1 and isinstance(value[0], str) and (value[0] in names or _envelope_fields(list(value))):
            return _payload_to_json(list(value), names)
        return [_value_to_json(part, names) for part in value]
    return value
