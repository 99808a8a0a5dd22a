"""Marks the trace records of messages that Byzantine nodes altered or forged, and says what they changed."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from sim.explore.traces.current_names import CurrentNames
from sim.explore.traces.records import Lie, TraceRecord, field_names_of, format_payload
from sim.world import trace as codes
from sim.world.alterations import Alteration

_CHANGES_MAX = 3
_VALUE_LENGTH_MAX = 40
_CALL_FIELDS = {"Ask": ("call id", "incarnation", ""), "Answer": ("call id", "incarnation", "", "refused")}
"""The fields of the envelopes of a call. The fields of the body need no prefix."""


def with_lies(
    records: Iterable[TraceRecord], alterations: Iterable[Alteration], names: CurrentNames
) -> list[TraceRecord]:
    """Return the records, with `lie` set for each message that is one of the alterations."""
    by_send: dict[tuple[str, str, int], list[Alteration]] = {}
    for alteration in alterations:
        by_send.setdefault((alteration.source, alteration.target, alteration.sent_ns), []).append(alteration)

    def marked(record: TraceRecord) -> TraceRecord:
        nodes = record.source, record.target
        for alteration in reversed(by_send.get((*nodes, record.sent_ns), ())):
            sent = names.in_payload(alteration.sent, nodes)
            if sent != record.payload:
                continue
            lie = Lie(alteration.fault, alteration.behaviour, format_payload(sent))
            if alteration.original is None:
                return replace(record, lie=lie)
            original = names.in_payload(alteration.original, nodes)
            if original == sent:  # a second behaviour has undone the change
                break
            change = describe_change(original, sent)
            return replace(record, lie=replace(lie, original=format_payload(original), change=change))
        return record

    return [marked(record) if by_send and record.code in (codes.DELIVER, codes.LOST) else record for record in records]


def describe_change(original: Sequence[Any], sent: Sequence[Any]) -> str:
    """List the fields in which two decoded messages differ, as in ``term 3 -> 4``."""
    changes = list(_changes("", original, sent))
    more = f" and {len(changes) - _CHANGES_MAX} more" if len(changes) > _CHANGES_MAX else ""
    return ", ".join(changes[:_CHANGES_MAX]) + more


def _changes(path: str, old: Any, new: Any) -> Iterator[str]:
    if old == new and type(old) is type(new):
        return
    if not (isinstance(old, list) and isinstance(new, list) and len(old) == len(new)):
        yield f"{path or 'message'} {_format_pair(old, new)}"
    elif not (fields := _fields(old)):
        for index, pair in enumerate(zip(old, new, strict=True)):
            yield from _changes(f"{path}[{index}]", *pair)
    elif old[0] != new[0]:
        yield f"{path or 'message'} {old[0]} -> {new[0]}"
    else:
        for field, old_value, new_value in zip(fields, old[1:], new[1:], strict=True):
            yield from _changes(".".join(filter(None, (path, field))), old_value, new_value)


def _fields(value: list[Any]) -> tuple[str, ...]:
    """Return the field names of a decoded message, or nothing for a plain list."""
    if not value or not isinstance(value[0], str):
        return ()
    known = (_CALL_FIELDS.get(value[0], ()), field_names_of(value))
    return next((fields for fields in known if len(fields) == len(value) - 1), ())


def _format_pair(old: Any, new: Any) -> str:
    """Format both values. Of long values, show the part around the first difference."""
    texts = _text(old), _text(new)
    equal_length = next(
        (index for index, (a, b) in enumerate(zip(*texts, strict=False)) if a != b), min(map(len, texts))
    )
    start = max(0, equal_length - _VALUE_LENGTH_MAX // 2) if max(map(len, texts)) > _VALUE_LENGTH_MAX else 0
    end = start + _VALUE_LENGTH_MAX
    return " -> ".join(("..." if start else "") + text[start:end] + ("..." if text[end:] else "") for text in texts)


def _text(value: Any) -> str:
    if isinstance(value, list):
        return format_payload(value) if _fields(value) else f"({' '.join(map(_text, value))})"
    if isinstance(value, bytes):
        return value.hex() or "(empty)"
    return value if isinstance(value, str) and value and value.isprintable() else repr(value)
