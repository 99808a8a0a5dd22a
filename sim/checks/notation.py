"""Writes the values of a history for a sentence, in one notation for every file format and model.

``nil``, ``true``, ``3``, ``'text'``, ``bytes 'text'``, ``0x00ff``, the list ``[1, 2]`` and the set ``{1, 2}``.
A record is ``{name: value}``, unless its class defines `__str__`. No text depends on the hash seed.
"""

from collections.abc import Iterable, Mapping
from dataclasses import fields, is_dataclass

from sim.output.visible import escape_invisible


def format_datum(value: object) -> str:
    """Format a value, or the `strict_key` of a value."""
    if value is None:
        return "nil"
    if isinstance(value, bool):
        return "true" if value else "false"
    if type(value) in (str, int, float):
        return repr(value)
    if isinstance(value, bytes):
        is_text = value.isascii() and value.decode().isprintable()
        return f"bytes {value.decode()!r}" if is_text else f"0x{value.hex()}"
    if _has_own_text(value):
        return str(value)
    if isinstance(value, tuple) and value and isinstance(value[0], type):
        return _format_strict_key(*value)
    if isinstance(value, (tuple, list)):
        return f"[{_join(value)}]"
    if isinstance(value, (frozenset, set)):
        return f"{{{_join(in_order(value))}}}"
    pairs = _fields_of(value)
    if pairs is None:
        return repr(value)
    return f"{{{', '.join(f'{format_name(name)}: {format_datum(item)}' for name, item in pairs)}}}"


def format_short(value: object, length_max: int = 60) -> str:
    """Like `format_datum`, but without the middle of a long text."""
    text, kept = format_datum(value), length_max // 2 - 2
    return text if len(text) <= length_max else f"{text[:kept]} … {text[-kept:]}"


def format_name(name: object) -> str:
    """Format a key or another name. A text gets no quotes."""
    return escape_invisible(name) if isinstance(name, str) else format_datum(name)


def format_arguments(arg: object, length_max: int = 40) -> str:
    """Format the argument of an operation to follow its verb: ``(1, 2)``, or nothing if there is none."""
    if arg is None:
        return ""
    if isinstance(arg, dict):
        return f"({', '.join(f'{format_name(name)}={format_short(value, length_max)}' for name, value in arg.items())})"
    args = arg if isinstance(arg, tuple) and not _has_own_text(arg) else (arg,)
    return f"({', '.join(format_short(value, length_max) for value in args)})"


def format_some(values: Iterable[object], shown_max: int = 6) -> str:
    """List the first few values, and count the others: ``1, 2, 3 and 40 more``."""
    items = list(values)
    more = f" and {len(items) - shown_max:,} more" if len(items) > shown_max else ""
    return ", ".join(format_short(item, 40) for item in items[:shown_max]) + more


def counted(count: int, noun: str) -> str:
    """Return ``1 read`` or ``1,200 reads``."""
    return f"{count:,} {noun}{'s' if count != 1 else ''}"


def in_order(members: Iterable[object]) -> list[object]:
    """Sort values of any types: integers by size, and then the others by their text."""
    return sorted(members, key=lambda member: (0, member, "") if type(member) is int else (1, 0, format_datum(member)))


def _has_own_text(value: object) -> bool:
    return type(value).__str__ is not object.__str__


def _format_strict_key(kind: type, *contents: object) -> str:
    if kind is tuple or len(contents) != 1:
        return f"[{_join(contents)}]"
    return str(contents[0]) if kind is float else format_datum(contents[0])


def _fields_of(value: object) -> Iterable[tuple[object, object]] | None:
    if isinstance(value, Mapping):
        return value.items()
    names = [field.name for field in fields(value)] if is_dataclass(value) else getattr(value, "__struct_fields__", ())
    return [(name, getattr(value, name)) for name in names] or None


def _join(values: Iterable[object]) -> str:
    return ", ".join(map(format_datum, values))
