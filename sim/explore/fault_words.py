"""Describes an entry of a scenario's `faults:` in words, such as ``pause of n4 at 453.542ms for 690.186ms``."""

import re
from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import Any

from sim.execution.result import FiredFault
from sim.explore.case import YamlMapping, fault_kind_of
from sim.explore.traces.records import TraceRecord
from sim.world import trace as codes
from sim.world.quantities import DURATION
from sim.world.units import format_count, format_ns

_NANOSECONDS = re.compile(r"\b(\d+)ns\b")
_STALLS_NAMED = 3


def describe_fault(entry: YamlMapping, origin_ns: int = 0) -> str:
    """The fault's id comes last, in brackets. With the run's `origin_ns`, its time is that of the run's logs."""
    if origin_ns and "at" in entry:
        entry = {**entry, "at": f"{origin_ns + DURATION.parse(entry['at'])}ns"}
    kind = fault_kind_of(entry)
    options = dict(entry[kind]) if isinstance(entry[kind], dict) else {"with": entry[kind]} if entry[kind] else {}
    words = [kind]
    if "nodes" in options:
        words.append(f"of {_words(options.pop('nodes'))}")
    if kind == "stall" and isinstance(options.get("only"), list):
        options["only"] = _stalls_in_words(options["only"])
    if "isolate" in options:
        words.append(f"that isolates {_words(options.pop('isolate'))}")
    if "groups" in options:
        words.append("into " + " | ".join(map(_words, options.pop("groups"))))
    words += [f"{key} {_words(options.pop(key))}" for key in ("from", "to") if key in options]
    words += [f"{key} {_words(entry[key])}" for key in ("at", "every", "after", "for") if key in entry]
    options |= {key: entry[key] for key in ("aim", "times") if entry.get(key, 1) != 1}
    details = f", with {_words(options)}" if options else ""
    return " ".join(words) + details + (f" ({entry['id']})" if "id" in entry else "")


def _stalls_in_words(stalls: list[YamlMapping]) -> str:
    if not 0 < len(stalls) <= _STALLS_NAMED:
        return format_count(len(stalls), "listed stall")
    return " and ".join(f"{stall['for']} in {stall.get('function') or stall['place']}" for stall in stalls)


def describe_fired(fault: FiredFault) -> str:
    """Describe a fault with its settings and what it hit, but without its times."""
    text = describe_fault({**(fault.written or {fault.kind: {"nodes": list(fault.targets)}}), "id": fault.id})
    if unnamed := [name for name in fault.targets if name not in text + fault.effect and fault.kind != "partition"]:
        text += f" on {', '.join(unnamed)}"
    is_told = set(re.findall(r"\w+", fault.effect)) <= set(re.findall(r"\w+", text))
    return text if is_told else f"{text}: {fault.effect}"


def with_fault_settings(records: Sequence[TraceRecord], fired: Iterable[FiredFault]) -> list[TraceRecord]:
    """Return the records, in which the start of each fault says all that is known of it."""
    faults = {(one.id, one.inject_ns): one for one in fired}
    return [
        replace(one, in_words=describe_fired(fault).replace(f" ({fault.id})", ""))
        if one.code == codes.FAULT and one.fault_action == "inject" and (fault := faults.get((one.fields[0], one.t_ns)))
        else one
        for one in records
    ]


def _words(value: Any, *, is_nested: bool = False) -> str:
    if isinstance(value, dict):
        parts = (key if part is True else f"{key} {_words(part, is_nested=True)}" for key, part in value.items())
        text = ", ".join(parts)
    elif isinstance(value, list):
        text = ", ".join(_words(part, is_nested=True) for part in value)
    else:
        return _NANOSECONDS.sub(lambda match: format_ns(int(match[1])), "no" if value is False else str(value))
    return f"({text})" if is_nested and len(value) > 1 else text
