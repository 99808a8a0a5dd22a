"""Reads the assertions that programs make with an Antithesis SDK, and judges them.

Outside Antithesis, each SDK writes JSON lines to the file that `assertion_file.py` names. The format is that of
https://antithesis.com/docs/using_antithesis/sdk/fallback/. An assertion is identified by its message, on all nodes.
"""

import json
import os
import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from typing import Any, Literal

import msgspec

from sim.checks.check import Check, RunRecord, sees
from sim.checks.verdict import Verdict
from sim.programs.events import Asserted, RefusedCall
from sim.world.message import Emitted
from sim.world.units import format_count, format_ns

_DETAILS_MAX = 1_000
_STRING_OR_NOT_FINITE = re.compile(r'("(?:[^"\\]|\\.)*+"?)|-?\b(?:nan|inf)\b')


class _Location(msgspec.Struct):
    file: str = ""
    begin_line: int = 0


class _Assertion(msgspec.Struct):
    assert_type: Literal["always", "sometimes", "reachability"]
    message: str
    condition: bool
    hit: bool
    must_hit: bool = True
    location: _Location | None = None
    details: Any = None


class _Line(msgspec.Struct):
    """The other kinds of lines (the SDK's version, guidance, lifecycle and custom events) promise nothing."""

    antithesis_assert: _Assertion | None = None


def split_lines(data: bytes) -> tuple[list[bytes], bytes]:
    """Return the whole lines and the rest. A whole JSON object needs no newline, which may stay in a buffer."""
    *lines, rest = data.split(b"\n")
    if rest.endswith(b"}"):
        with suppress(ValueError, RecursionError):
            _decode(rest)
            lines, rest = [*lines, rest], b""
    return list(filter(bytes.strip, lines)), rest


def _decode(line: bytes) -> object:
    """Also take what is no JSON: Python writes NaN, and C++ writes nan, inf, and the bytes of a string as they are."""
    text = line.decode(errors="replace")
    return json.loads(_STRING_OR_NOT_FINITE.sub(lambda found: found[1] or f'"{found[0]}"', text))


def is_setup_complete(line: bytes) -> bool:
    with suppress(ValueError, RecursionError):
        return b"antithesis_setup" in line and isinstance(found := _decode(line), dict) and "antithesis_setup" in found
    return False


def parse_line(line: bytes) -> Asserted | RefusedCall | None:
    """Return the event for a line of an SDK, if it has one. A malformed line makes the run unknown."""
    try:
        found = msgspec.convert(_decode(line), _Line).antithesis_assert
    except (ValueError, RecursionError, msgspec.ValidationError) as error:
        shown = line[:80].decode(errors="replace")
        return RefusedCall(f"the assertion {shown!r}", "", f"expected a JSON line of an Antithesis SDK ({error})")
    if found is None:
        return None
    kind: str = found.assert_type
    holds = found.condition
    if kind == "reachability":
        kind, holds = ("sometimes", True) if found.must_hit else ("always", False)
    location = found.location or _Location()
    place = f"{os.path.basename(location.file)}:{location.begin_line}" if location.begin_line else ""
    details = json.dumps(found.details)[:_DETAILS_MAX] if found.details else ""
    message = found.message.encode(errors="backslashreplace").decode()
    return Asserted(kind, message, holds if found.hit else None, place, details)


def _readable(details: str) -> str:
    """Show letters in place of their escapes. The event keeps those, because it is part of the fingerprint."""
    with suppress(ValueError):  # the details are empty or cut
        details = json.dumps(json.loads(details), ensure_ascii=False)
    return details.encode(errors="backslashreplace").decode()


class Assertions(Check):
    """No `always` assertion of an Antithesis SDK is false, and no `unreachable` assertion is reached.

    A `sometimes` assertion is reported as a landmark.
    """

    name = "assertions"
    per_system = False

    def __init__(self) -> None:
        self._violations: dict[str, Emitted[Asserted]] = {}  # the first of each message
        self._evaluated: dict[str, bool] = {}  # by the message of each `always`
        self._reached: dict[str, int] = {}  # by the message of each `sometimes`

    @property
    def violated(self) -> bool:
        return bool(self._violations)

    @sees(Asserted)
    def on_asserted(self, emitted: Emitted[Asserted]) -> None:
        event = emitted.event
        if event.kind == "sometimes":
            self._reached[event.message] = self._reached.get(event.message, 0) + bool(event.holds)
            return
        self._evaluated[event.message] = self._evaluated.get(event.message, False) or event.holds is not None
        if event.holds is False:
            self._violations.setdefault(event.message, emitted)

    def verdicts(self, record: RunRecord) -> Iterator[Verdict]:
        if self._evaluated:
            yield self.conclude(record)
        for message, count in sorted(self._reached.items()):
            name = f"sometimes {message}"
            if count:  # an SDK reports only the first time in each process
                yield Verdict(name, "pass", f"reported {format_count(count, 'time')}", "landmark", work=count)
            else:
                yield Verdict(name, "unknown", "not reached in this run", "landmark", idle=True)

    def conclude(self, record: RunRecord) -> Verdict:  # noqa: ARG002
        if self._violations:
            first, *further = map(self._failure, self._violations.values())
            return replace(first, further=tuple(further))
        held = sum(self._evaluated.values())
        unreached = f", {len(self._evaluated) - held} not reached" if held < len(self._evaluated) else ""
        detail = f"{format_count(held, 'assertion')} held{unreached}"
        return Verdict(self.name, "pass" if held else "unknown", detail, work=held, idle=not held)

    def _failure(self, emitted: Emitted[Asserted]) -> Verdict:
        event, where = emitted.event, f"on {emitted.node} at {format_ns(emitted.t_ns)}"
        detail = ": ".join(filter(None, (event.place, f"{event.message!r} fails {where}", _readable(event.details))))
        return Verdict(self.name, "fail", detail, at_ns=emitted.t_ns, evidence=(emitted.record,), variant=event.message)
