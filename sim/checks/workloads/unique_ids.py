"""The check `unique-ids`: no two calls of ``generate`` return the same id."""

from collections.abc import Hashable
from typing import Self

from sim.checks.check import CheckContext
from sim.checks.history import History, Op
from sim.checks.notation import counted, format_short
from sim.checks.timeline import format_culprit, format_id, format_return_time
from sim.checks.values import strict_key
from sim.checks.verdict import Verdict
from sim.checks.workloads.base import Finding, WorkloadCheck, about, verdict_of

VERBS = ("generate",)


class UniqueIds(WorkloadCheck):
    """No two ``generate`` operations return the same id.

    Example: ``unique-ids``
    """

    name = "unique-ids"

    @classmethod
    def from_scenario(cls, context: CheckContext, /) -> Self | None:
        return cls() if context.has_clients else None

    def judge(self, history: History) -> Verdict:
        return judge_unique_ids(history)


def find_duplicate_ids(history: History) -> list[list[Op]]:
    """Return the operations that got each repeated id, in order of return. Each key has ids of its own."""
    by_id: dict[Hashable, list[Op]] = {}
    for op in sorted(_generated(history), key=lambda op: op.ret):
        by_id.setdefault((strict_key(op.key), strict_key(op.result)), []).append(op)
    return sorted((ops for ops in by_id.values() if len(ops) > 1), key=lambda ops: ops[1].ret)


def judge_unique_ids(history: History) -> Verdict:
    """Check that all generated ids are distinct. The verdict is unknown if fewer than two ids were generated."""
    findings = []
    for first, second, *others in find_duplicate_ids(history):
        got = format_culprit(second, f"got the id {format_short(second.result)}")
        sentence = f"{got}, which {format_id(first)} by {first.client} had got by {format_return_time(first)}"
        again = f"; it was issued {len(others) + 2:,} times" if others else ""
        findings.append(Finding("duplicated", about(second.key, sentence + again), (second, first)))
    count = len(_generated(history))
    summary = f"{counted(count, 'id')}, {len(findings):,} duplicated" if findings else counted(count, "distinct id")
    undecided = "no two ids could be compared" if count < 2 else ""
    return verdict_of(UniqueIds.name, history, VERBS, findings, summary, undecided=undecided)


def _generated(history: History) -> list[Op]:
    return [op for op in history if op.f in VERBS and op.outcome == "ok"]
