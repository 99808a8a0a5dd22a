"""The check `counter-bounds`, after Jepsen's ``counter``: each read lies between a lower and an upper bound.

The lower bound is the sum of the additions that were acknowledged before the read began. The upper bound adds those
that were called before it returned, unless they failed. A concurrent negative amount lowers the lower bound instead.
"""

from collections.abc import Hashable
from typing import NamedTuple, Self

from sim.checks.check import CheckContext
from sim.checks.history import History, Op
from sim.checks.linearizability.certificate_text import format_bounds
from sim.checks.notation import counted
from sim.checks.specs.counter import ReadBounds
from sim.checks.timeline import format_culprit
from sim.checks.values import strict_key
from sim.checks.verdict import Verdict
from sim.checks.workloads.base import Finding, WorkloadCheck, about, reject, verdict_of

VERBS = ("add", "read", "get")


class CounterBounds(WorkloadCheck):
    """Each read of a counter lies between the sum of the acknowledged additions and that of the attempted ones.

    Example: ``counter-bounds``
    """

    name = "counter-bounds"

    @classmethod
    def from_scenario(cls, context: CheckContext, /) -> Self | None:
        return cls() if context.has_clients else None

    def judge(self, history: History) -> Verdict:
        return judge_counter_bounds(history)


class BoundedRead(NamedTuple):
    """A completed read, with the lowest and the highest value that it could return."""

    low: int
    value: int
    high: int
    op: Op


def bound_reads(history: History) -> list[BoundedRead]:
    """Return all completed reads in order of return. Each key is a counter that starts at zero."""
    adds: dict[Hashable, list[tuple[int, int, int]]] = {strict_key(key): [] for key in history.keys}
    for op in history:
        if op.f == "add" and op.outcome != "fail":
            adds[strict_key(op.key)].append((op.call, op.ret, _integer(op, op.arg)))
    counters = {key: ReadBounds(amounts) for key, amounts in adds.items()}
    reads = []
    for op in history:
        if op.f in ("read", "get") and op.outcome == "ok":
            low, high = counters[strict_key(op.key)].bounds(op.call, op.ret)
            reads.append(BoundedRead(low, _integer(op, op.result), high, op))
    return sorted(reads, key=lambda read: read.op.ret)


def judge_counter_bounds(history: History) -> Verdict:
    """Check that each read of a counter lies within the possible bounds. The verdict is unknown without reads."""
    reads = bound_reads(history)
    findings = [
        Finding(
            "too-low" if value < low else "too-high",
            about(op.key, f"{format_culprit(op, f'read {value}')}, but {format_bounds(low, high)}"),
            (op,),
        )
        for low, value, high, op in reads
        if not low <= value <= high
    ]
    total = counted(len(reads), "read")
    summary = f"{len(findings):,} of {total} out of bounds" if findings else f"{total} within bounds" if reads else ""
    undecided = "" if reads else "nothing was read, so nothing was judged"
    return verdict_of(CounterBounds.name, history, VERBS, findings, summary, undecided=undecided)


def _integer(op: Op, value: object) -> int:
    return value if type(value) is int else reject(op, value, "a whole number")
