"""Prepares the causal trace for a run's HTML page, and chooses the time window that the page opens with.

The causal trace is the subset of trace records that led to a violation. Times are in microseconds.
"""

import re
from dataclasses import dataclass, replace

from reports.page.clock import microseconds
from reports.page.recording import Recording
from reports.page.text import escape_and_truncate
from sim.checks.verdict import Verdict
from sim.explore.failure import first_failed_verdict
from sim.explore.fault_words import with_fault_settings
from sim.explore.traces.causal_trace import evidence_records
from sim.explore.traces.cross_layer_trace import causal_trace_of
from sim.explore.traces.layers import LayerView
from sim.explore.traces.records import TraceRecord
from sim.world import trace as codes
from sim.world.quantities import DURATION
from sim.world.units import format_ns

_TIMES = re.compile(r"\bat (\d[\d.]*(?:ns|us|ms|s|m|h))\b")
_RECORD_TYPES = {
    codes.DELIVER: "message", codes.LOST: "lost", codes.TIMER: "timer", codes.EMIT: "event", codes.FAULT: "fault",
    codes.NODE: "node", codes.CALL: "call", codes.RETURN: "return", codes.WAKE: "task",
}  # fmt: skip


@dataclass(frozen=True)
class TraceLine:
    """One record of the causal trace, prepared for display."""

    at: int
    when: str  # the time `at`, as text
    node: str
    sort: str
    """The type of the record, such as "message" or "timer"."""
    text: str
    record: int
    layer: str = ""
    """The layer that the trace enters at this line. Empty if the layer is unchanged or the system has no layers."""
    part: str = ""
    """The node's role in its layer."""


@dataclass(frozen=True)
class TraceSections:
    """The causal trace, split around the violation."""

    violation: TraceLine
    earlier: list[TraceLine]
    """The lines before the initial time window, which the page shows collapsed."""
    before: list[TraceLine]
    after: list[TraceLine]


@dataclass(frozen=True)
class InitialWindow:
    """The initial time window, and the time of the violation if it is known."""

    since: int
    until: int
    violation: int | None


def main_verdict(recording: Recording) -> Verdict | None:
    """Return the first failed verdict, or else the first undecided one."""
    undecided = next((verdict for verdict in recording.run.checks if verdict.undecided), None)
    return first_failed_verdict(recording.run) or undecided


def causal_records(recording: Recording, verdict: Verdict | None) -> list[TraceRecord]:
    """Return the causal trace, which is empty unless the verdict is a failure."""
    if verdict is None or verdict.status != "fail":
        return []
    return with_fault_settings(causal_trace_of(recording.records, verdict, recording.layer_view), recording.run.fired)


def trace_lines_of(records: list[TraceRecord], layer_view: LayerView | None = None) -> list[TraceLine]:
    lines, layer = [], ""
    for record in records:
        record_layer, _, role = ("" if layer_view is None else layer_view.role_of(record)).partition("/")
        enters = record_layer if record_layer != layer else ""
        layer = record_layer or layer
        text = escape_and_truncate(record.describe() if layer_view is None else layer_view.describe(record))
        when, node = format_ns(record.t_ns), escape_and_truncate(record.node, 60)
        lines.append(
            TraceLine(
                at=microseconds(record.t_ns),
                when=when,
                node=node,
                sort=_RECORD_TYPES[record.code],
                text=text,
                record=record.number,
                layer=enters,
                part=role,
            )
        )
    return lines


def split_at_violation(
    recording: Recording, verdict: Verdict | None, lines: list[TraceLine], view: InitialWindow
) -> TraceSections | None:
    """Find the line that shows the violation, and group the other lines around it."""
    if verdict is None or not lines:
        return None
    shown = {line.record for line in lines}
    # A verdict's evidence is the set of records that show the violation itself.
    evidence = [record for record in evidence_records(recording.records, verdict) if record.number in shown]
    # A handler may emit several events at one instant. The first is the violation, the rest follow from it.
    candidates = [record for record in evidence if record.t_ns == verdict.at_ns] or [
        record for record in evidence if record.t_ns == evidence[-1].t_ns
    ]
    violation_record = candidates[0].number if candidates else lines[-1].record
    index = next(index for index, line in enumerate(lines) if line.record == violation_record)
    window_start = sum(line.at < view.since for line in lines[:index])
    sections = (lines[index : index + 1], lines[:window_start], lines[window_start:index], lines[index + 1 :])
    (violation, *_), earlier, before, after = (_with_layer(section, lines) for section in sections)
    return TraceSections(violation, earlier, before, after)


def _with_layer(section: list[TraceLine], lines: list[TraceLine]) -> list[TraceLine]:
    """Make the section's first line name its layer, so that the section can be read alone."""
    if not section:
        return []
    entered = [line.layer for line in lines[: lines.index(section[0]) + 1] if line.layer]
    return [replace(section[0], layer=entered[-1] if entered else ""), *section[1:]]


def initial_window(recording: Recording, verdict: Verdict | None, records: list[TraceRecord]) -> InitialWindow:
    """Return a window around the verdict's evidence, or the whole run if there is none."""
    end = microseconds(recording.run.virtual_ns)
    if verdict is None or verdict.status != "fail":
        return InitialWindow(since=0, until=end, violation=None)
    moments = _evidence_times(recording, verdict) or [record.t_ns for record in records[-6:]]
    if verdict.kind == "liveness":  # include the moment when all faults heal, after which progress is required
        moments.append(recording.settle_start_ns)
    if not moments:
        return InitialWindow(
            since=0, until=end, violation=None if verdict.at_ns is None else microseconds(verdict.at_ns)
        )
    first, last = microseconds(min(moments)), microseconds(max(moments))
    margin = max((last - first) // 5, end // 500, 200)
    violation = last if verdict.at_ns is None else microseconds(verdict.at_ns)
    return InitialWindow(max(0, first - margin), min(end, last + margin), violation)


def _evidence_times(recording: Recording, verdict: Verdict) -> list[int]:
    """Return the times (ns) of the violation and its evidence. If the verdict has only text, parse that text."""
    involved = set(verdict.involved)  # the numbers of the client operations that show the violation
    times = [] if verdict.at_ns is None else [verdict.at_ns]
    times += [op.call_ns for op in verdict.internal_ops]
    if involved:
        for op in recording.run.history:
            if op.op in involved:
                times += [op.call_ns, *([] if op.ret_ns is None else [op.ret_ns])]
    elif not verdict.is_text_only:
        times += [record.t_ns for record in recording.records if record.number in verdict.evidence]
    else:
        times += [DURATION.parse(text) for text in _TIMES.findall(verdict.detail)]
    return [time for time in times if time <= recording.run.virtual_ns]
