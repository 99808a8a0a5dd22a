"""Writes a scenario as compact YAML: one entry per line, with nested mappings in flow style. The text round-trips."""

import json
import re
from collections.abc import Mapping, Sequence
from math import isfinite

from sim.scenario.yaml_text import Data, parse

KEY_ORDER = (
    "version", "name", "about", "seed", "date", "duration", "settle", "count_from", "stop", "compose", "systems",
    "network", "machines", "workload", "tests", "faults", "nemesis", "checks", "recovery", "accept_refusals", "expect",
    "known", "vary", "limits",
)  # fmt: skip
"""The order of the top-level keys."""
_MAX_WIDTH = 110
_PLAIN = re.compile(r"-?[A-Za-z0-9_./][A-Za-z0-9_./%:+-]*$")

Notes = Mapping[int, str]
"""Maps the index of a fault to its trailing comment."""


def write_scenario(data: Mapping[str, Data], header: Sequence[str] = (), notes: Notes | None = None) -> str:
    """Return the text of a scenario, below the comment lines of `header`."""
    known = [key for key in KEY_ORDER if key in data]
    lines = [f"# {visible(line)}".rstrip() for line in header]
    for key in [*known, *(key for key in data if key not in known)]:
        lines += _entry(key, data[key], notes or {} if key == "faults" else {})
    text = "\n".join(lines) + "\n"
    assert parse(text, "<written>").data == dict(data), "the written scenario does not round-trip"
    return text


def _entry(key: str, value: Data, notes: Notes) -> list[str]:
    """Format a key and its value, on one line if they fit."""
    name = _scalar(key)
    flat = f"{name}: {one_line_yaml(value)}"
    if isinstance(value, list) and value and not all(isinstance(child, str) for child in value):
        lines = [f"{name}:"]
        for number, child in enumerate(value):
            lines += _item(child, notes.get(number, ""))
        return lines
    if len(flat) <= _MAX_WIDTH or not isinstance(value, dict):
        return [flat]
    return [f"{name}:", *(f"  {line}" for inner, child in value.items() for line in _entry(inner, child, notes={}))]


def _item(value: Data, note: str) -> list[str]:
    """Format a list item. A long mapping gets one line per key."""
    flat = f"  - {one_line_yaml(value)}"
    if len(flat) <= _MAX_WIDTH or not isinstance(value, dict):
        return [flat + (f"  # {visible(note)}" if note else "")]
    inner = [line for key, child in value.items() for line in _entry(key, child, notes={})]
    first = f"  - {inner[0]}" + (f"  # {visible(note)}" if note else "")
    return [first, *(f"    {line}" for line in inner[1:])]


def one_line_yaml(value: Data) -> str:
    """Format a value in flow style: ``{at: 2s, partition: {bridge: n2}}``."""
    if isinstance(value, dict):
        return "{" + ", ".join(f"{_scalar(key)}: {one_line_yaml(child)}" for key, child in value.items()) + "}"
    if isinstance(value, list):
        return "[" + ", ".join(one_line_yaml(child) for child in value) + "]"
    return _scalar(value)


def _scalar(value: Data) -> str:
    """Format a scalar, with quotes only if it needs them."""
    if isinstance(value, float) and not isfinite(value):
        return f".{value}".replace(".-", "-.")
    if not isinstance(value, str):
        return json.dumps(value)
    plain = (
        value.isascii()
        and value.isprintable()
        and _PLAIN.match(value)
        and not value.endswith(":")
        and parse(f"x: {value}", "<scalar>").data == {"x": value}
    )
    return value if plain else visible(json.dumps(value, ensure_ascii=False))


def visible(text: str) -> str:
    """Escape unprintable characters, which libyaml rejects even in comments."""
    return text if text.isprintable() else "".join(map(_escaped, text))


def _escaped(character: str) -> str:
    """Escape a character for a double-quoted string."""
    code = ord(character)
    if character.isprintable() or character == " ":
        return character
    return f"\\x{code:02x}" if code < 0x100 else f"\\u{code:04x}" if code < 0x10000 else f"\\U{code:08x}"
