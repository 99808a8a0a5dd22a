"""The check `total-queue`, after Jepsen's: what goes into a queue comes out, and nothing else does.

The order does not matter. An element may come out more than once; that is counted, and is no violation.
"""

from collections import defaultdict
from collections.abc import Hashable, Iterable
from dataclasses import dataclass, field
from typing import Self

from pydantic import StrictBool

from sim.checks.check import CheckContext
from sim.checks.history import History, Op
from sim.checks.notation import counted, format_short, in_order
from sim.checks.timeline import format_culprit
from sim.checks.values import strict_key
from sim.checks.verdict import Verdict
from sim.checks.workloads.base import Finding, WorkloadCheck, about, reject, summarise, verdict_of

VERBS = ("enqueue", "dequeue", "drain")

Item = tuple[object, Op]
"""An element, and the operation that enqueued or took it."""


class TotalQueue(WorkloadCheck):
    """Every acknowledged element of a queue comes out, in any order, and nothing else does.

    An element counts as lost once a later dequeue finds the queue empty. With `drained`, all that stay count as lost.

    Example: ``total-queue: {drained: true}``
    """

    name = "total-queue"

    def __init__(self, *, drained: bool = False) -> None:
        self._drained = drained

    @classmethod
    def from_scenario(cls, context: CheckContext, /, drained: StrictBool = False) -> Self | None:
        return cls(drained=drained) if context.has_clients else None

    def judge(self, history: History) -> Verdict:
        return judge_total_queue(history, drained=self._drained)


@dataclass(slots=True)
class QueueTotals:
    """What became of the elements of all queues. An element is listed once for each of its copies."""

    ok: list[Item] = field(default_factory=list)
    """Taken, after an attempt to enqueue them."""
    recovered: list[Item] = field(default_factory=list)
    """Those of `ok` whose enqueue was not acknowledged."""
    duplicated: list[Item] = field(default_factory=list)
    unexpected: list[Item] = field(default_factory=list)
    lost: list[Item] = field(default_factory=list)
    """Acknowledged, and never taken."""


def total_queues(history: History) -> QueueTotals:
    """Compare what went into each key's queue with what came out. A dequeue of nil found the queue empty."""
    attempts: dict[Hashable, list[Item]] = defaultdict(list)
    taken: dict[Hashable, list[Item]] = defaultdict(list)
    for op in history:
        if op.f == "enqueue":
            attempts[strict_key(op.key), strict_key(op.arg)].append((op.arg, op))
        for element in _taken_by(op):
            taken[strict_key(op.key), strict_key(element)].append((element, op))
    totals = QueueTotals()
    for name in attempts | taken:
        tried, out = attempts[name], taken[name]
        acknowledged = [item for item in tried if item[1].outcome == "ok"]
        totals.ok += out[: len(tried)]
        totals.recovered += out[len(acknowledged) : len(tried)]
        (totals.duplicated if tried else totals.unexpected).extend(out[len(tried) :])
        totals.lost += acknowledged[len(out) :]
    return totals


def judge_total_queue(history: History, *, drained: bool = True) -> Verdict:
    """Check that queues lose no element, like Jepsen's total-queue checker.

    With ``drained``, which Jepsen assumes, the queues were emptied at the end, so every element that was never dequeued
    is lost. Otherwise an element is lost only if its queue was later found empty, and no dequeue with an unknown
    outcome can have removed it.
    """
    totals = total_queues(history)
    open_dequeues = [op for op in history if op.f in ("dequeue", "drain") and op.outcome == "unknown"]
    emptied = {strict_key(op.key): op for op in history if _found_empty(op)}
    lost = _provably_lost(totals.lost, emptied, open_dequeues)
    unproven = len(totals.lost) - len(lost)
    has_open_drain = any(op.f == "drain" for op in open_dequeues)
    notes = []
    if drained and unproven and not has_open_drain:
        lost = totals.lost
        notes.append(
            f"{counted(unproven, 'lost element')} may still be queued, or taken by a dequeue of unknown outcome: "
            "this check assumes that the history ends with a complete drain"
        )
    findings = [_lost(element, op, emptied.get(strict_key(op.key))) for element, op in lost]
    for element, op in totals.unexpected:
        sentence = f"{format_culprit(op, f'took {format_short(element)}')}, which nobody tried to enqueue"
        findings.append(Finding("unexpected", about(op.key, sentence), (op,)))
    counts = {
        "ok": len(totals.ok),
        "lost": len(lost),
        "unexpected": len(totals.unexpected),
        "duplicated": len(totals.duplicated),
        "recovered": len(totals.recovered),
        "still queued or in doubt": len(totals.lost) - len(lost),
    }
    undecided = "" if totals.ok else "nothing was dequeued, so nothing was judged"
    if drained and len(lost) < len(totals.lost):
        undecided = "a drain of unknown outcome may have taken what is missing"
    return verdict_of(TotalQueue.name, history, VERBS, findings, summarise(counts), undecided=undecided, notes=notes)


def _taken_by(op: Op) -> Iterable[object]:
    if op.outcome != "ok" or op.f not in ("dequeue", "drain") or op.result is None:
        return ()
    if op.f == "dequeue":
        return (op.result,)
    if isinstance(op.result, frozenset):
        return in_order(op.result)
    return op.result if isinstance(op.result, tuple) else reject(op, op.result, "a list of elements")


def _found_empty(op: Op) -> bool:
    return op.outcome == "ok" and (op.f == "drain" or (op.f == "dequeue" and op.result is None))


def _provably_lost(missing: list[Item], emptied: dict[Hashable, Op], open_dequeues: list[Op]) -> list[Item]:
    """Return the elements that were gone when their queue was last found empty.

    A queue is exempt if its dequeues of unknown outcome can have taken all of these.
    """
    gone: dict[Hashable, list[Item]] = defaultdict(list)
    for element, op in missing:
        key = strict_key(op.key)
        if key in emptied and op.ret < emptied[key].call:
            gone[key].append((element, op))
    excused: dict[Hashable, int] = defaultdict(int)
    for op in open_dequeues:
        excused[strict_key(op.key)] += 1 if op.f == "dequeue" else len(missing)
    return [item for key, items in gone.items() if len(items) > excused[key] for item in items]


def _lost(element: object, enqueue: Op, empty: Op | None) -> Finding:
    sentence = f"{format_culprit(enqueue, f'put {format_short(element)} in the queue')}, and it was never dequeued"
    later = (empty,) if empty is not None and enqueue.ret < empty.call else ()
    return Finding("lost", about(enqueue.key, sentence), (enqueue, *later))
