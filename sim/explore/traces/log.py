"""Merges the output of all nodes with the clients' requests, their answers and the faults, in order of time."""

import re
from collections.abc import Iterable, Iterator, Sequence, Set
from itertools import pairwise
from typing import NamedTuple

from sim.checks.history import Op
from sim.checks.notation import format_arguments, format_name, format_short
from sim.checks.verdict import Verdict
from sim.execution.result import FiredFault, Run
from sim.explore.fault_words import describe_fired
from sim.output.error_text import without_colours
from sim.world.units import format_count, format_ns

_BEFORE, _AFTER = 6, 6
_MENTIONS_MAX = 12
_WORKLOAD_VALUE = re.compile(r"\bc\d+\.\d+\b")


class LogLine(NamedTuple):
    """`source` is a node, or "fault". What a node printed begins with "| "."""

    t_ns: int
    source: str
    text: str

    def __str__(self) -> str:
        return f"{format_ns(self.t_ns) if self.source else '...':>9}  {self.source:<10}  {self.text}"


def log_of(run: Run) -> list[LogLine]:
    """Return the log, which is empty if no node printed anything."""
    if not run.printed:
        return []
    lines = [LogLine(t_ns, node, f"| {without_colours(line)}") for t_ns, node, line in run.printed]
    awaited = {entry["id"]: after.get("output") for entry in run.plan if isinstance(after := entry.get("after"), dict)}
    for fault in run.fired:  # within an instant, a fault precedes its effects, and follows the line that it waited for
        name, text = f"{fault.kind} {', '.join(fault.targets)}", awaited.get(fault.id)
        same = [index for index, line in enumerate(lines) if line.t_ns == fault.inject_ns]
        position = next((index + 1 for index in same if text and text in lines[index].text), 0)
        lines.insert(position, LogLine(fault.inject_ns, "fault", describe_fired(fault)))
        if fault.heal_ns is not None:
            lines.insert(0, LogLine(fault.heal_ns, "fault", f"{name} ends"))
    lines += (line for op in run.history.ops for line in operation_lines(op))
    return sorted(lines, key=lambda line: line.t_ns)


def operation_lines(op: Op) -> Iterator[LogLine]:
    key = "" if op.key is None else f" of {format_name(op.key)}"
    yield LogLine(op.call_ns, op.client, f"calls {op.f}{format_arguments(op.arg)}#{op.op}{key}")
    if op.ret_ns is not None:
        result = "" if op.result is None else f": {format_short(op.result)}"
        yield LogLine(op.ret_ns, op.client, f"receives {op.outcome} for {op.f}#{op.op}{result}")


def fired_as(run: Run, ids: Set[object]) -> list[FiredFault]:
    """Find faults by their ids in a written-out scenario. There, one that waited for an event has its number added."""
    return [one for index, one in enumerate(run.fired) if one.id in ids or f"{one.id}-{index}" in ids]


def with_gaps_marked(lines: Sequence[LogLine], shown: Iterable[int], advice: str = "") -> Iterator[LogLine]:
    """Yield the lines at these rising indexes, and a line without a source for each run of the others."""
    for before, index in pairwise((-1, *shown, len(lines))):
        if gap := index - before - 1:
            yield LogLine(lines[before + 1].t_ns, "", f"{format_count(gap, 'line')} left out{advice}")
        yield from lines[index : index + 1]


def log_excerpt(run: Run | None, verdict: Verdict, faults: Sequence[FiredFault]) -> tuple[LogLine, ...]:
    """Return the lines that bear on a violation. `faults` are those that it needs, or is suspected to need.

    These are the lines around each such fault and around the operations that the verdict names, and the last lines
    before a violation that no `verify` found.
    """
    lines = [] if run is None else log_of(run)
    if run is None or not lines:
        return ()
    named = set(_WORKLOAD_VALUE.findall(verdict.detail) or _WORKLOAD_VALUE.findall(" ".join(verdict.because))[:1])
    ops = [
        op for op in run.history.ops if op.op in verdict.involved or named & set(_WORKLOAD_VALUE.findall(str(op.arg)))
    ]
    times = [fault.inject_ns for fault in faults] + [op.call_ns for op in ops[:2]]
    if verdict.at_ns is not None and not verdict.is_of("verify"):
        times.append(verdict.at_ns)
    numbers = "|".join(str(op.op) for op in ops)
    mentions = [
        index
        for index, line in enumerate(lines)
        if named & set(_WORKLOAD_VALUE.findall(line.text)) or (ops and re.search(rf"#({numbers})\b", line.text))
    ]
    shown = set(mentions[:_MENTIONS_MAX])
    for t_ns in times:
        after = sum(line.t_ns <= t_ns for line in lines)
        shown.update(range(max(after - _BEFORE, 0), min(after + _AFTER, len(lines))))
    return tuple(with_gaps_marked(lines, sorted(shown))) if shown else ()
