"""Formats the payload of a trace record, which is a message or event decoded as ``[type, *values]``.

An envelope is a message whose `body` is another message. The page shows only that body. An RPC request is the envelope
``["Ask", id, incarnation, body]``, and a reply is ``["Answer", id, incarnation, body, refusal]``.
"""

from reports.page.text import escape_and_truncate
from sim.explore.traces.records import TraceRecord, field_names_of, format_payload

CONTENT_MAX = 160

Payload = list[object]


def payload_type(record: TraceRecord) -> str:
    """Return the type name of the payload."""
    payload = record.payload
    assert payload is not None, "only messages and events have a kind"
    if record.lie is not None:  # a type of its own, which the page can highlight and filter
        return f"{_type_name(payload)} ({'altered' if record.lie.original else 'forged'})"
    # For speed, call `_type_name` only if the payload may have a body (a nested list) or be a refusal.
    return _type_name(payload) if list in map(type, payload) or payload[0] == "Answer" else str(payload[0])


def payload_text(record: TraceRecord) -> str:
    """Return the fields of the payload as text, without the type name."""
    payload = record.payload
    assert payload is not None, "only messages and events have contents"
    text = escape_and_truncate(record.in_words or _format_fields(payload), CONTENT_MAX)
    return text if record.lie is None else f"{text}; {escape_and_truncate(str(record.lie), 3 * CONTENT_MAX)}"


def _type_name(payload: Payload) -> str:
    body = _unwrap(payload)
    if body is not None:
        return _type_name(body)
    return "Refused" if _refusal_reason(payload) else str(payload[0])


def _unwrap(payload: Payload) -> Payload | None:
    """Return the body of an envelope, or None for any other payload."""
    if list not in map(type, payload):
        return None
    index = 3 if payload[0] in ("Ask", "Answer") else _body_index(payload)
    if not 0 < index < len(payload):
        return None
    body = payload[index]
    return body if isinstance(body, list) and body and isinstance(body[0], str) else None


def _body_index(payload: Payload) -> int:
    """Return the position of the field named `body`, or 0 if the payload's type has no such field."""
    names = field_names_of(payload)
    return names.index("body") + 1 if "body" in names else 0


def _refusal_reason(payload: Payload) -> str:
    """Return the reason in an RPC reply that refuses a request, or an empty string."""
    return str(payload[4] or "") if payload[0] == "Answer" and len(payload) > 4 else ""


def _format_fields(payload: Payload) -> str:
    body = _unwrap(payload)
    if body is None:
        text = format_payload(payload)  # "Type(fields)"
        return _refusal_reason(payload) or (text[text.index("(") + 1 : -1] if text.endswith(")") else "")
    prefix = f"{payload[1]}: " if payload[0] not in ("Ask", "Answer") and isinstance(payload[1], str) else ""
    return prefix + _format_fields(body)
