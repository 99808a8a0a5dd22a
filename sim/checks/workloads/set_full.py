"""The check `set-full`, after Jepsen's: what became of each element that was added to a set.

An element is known once its addition has returned, or a read that contains it has returned. Reads are ordered by their
calls. The element is stable if the last read contains it, and lost if the last read misses it although it was known by
then. Otherwise it was never read. A stable element is also stale if some read missed it after it was known.

`durability` differs: it allows removals, and it passes only if every element was read after the last fault.
"""

from collections import Counter, defaultdict
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Literal, Self

from pydantic import StrictBool

from sim.checks.check import CheckContext
from sim.checks.history import History, Op
from sim.checks.notation import counted, format_short, format_some, in_order
from sim.checks.timeline import format_culprit, format_id, format_return_time
from sim.checks.values import strict_key, strict_key_set
from sim.checks.verdict import Verdict
from sim.checks.workloads.base import Finding, WorkloadCheck, about, reject, summarise, verdict_of
from sim.world.units import format_ns

_ADDS = ("add", "broadcast")
VERBS = (*_ADDS, "read")


class SetFull(WorkloadCheck):
    """No element of a grow-only set is lost or duplicated. With `linearizable`, none is stale either.

    Example: ``set-full: {linearizable: true}``
    """

    name = "set-full"

    def __init__(self, *, linearizable: bool = False) -> None:
        self._linearizable = linearizable

    @classmethod
    def from_scenario(cls, context: CheckContext, /, linearizable: StrictBool = False) -> Self | None:
        return cls(linearizable=linearizable) if context.has_clients else None

    def judge(self, history: History) -> Verdict:
        return judge_set_full(history, linearizable=self._linearizable)


@dataclass(frozen=True, slots=True)
class SetElement:
    """What became of the element of `add`."""

    add: Op
    outcome: Literal["stable", "lost", "never-read"]
    known: Op | None
    """The addition or the read whose return made the element known."""
    missed_by: Op | None
    """The last read that missed the element after it was known."""

    @property
    def is_stale(self) -> bool:
        return self.outcome == "stable" and self.missed_by is not None

    @property
    def stable_latency_ns(self) -> int:
        """The time from when the element was known until the call of the last read that missed it."""
        if self.known is None or self.missed_by is None:
            return 0
        return max(0, self.missed_by.call_ns - (self.known.ret_ns or 0))


@dataclass(slots=True)
class SetAnalysis:
    """The elements of all sets, in order of addition."""

    elements: list[SetElement] = field(default_factory=list)
    duplicated: list[tuple[object, Op]] = field(default_factory=list)
    """Each element that a read shows more often than it was added, with the first such read."""
    unexpected: list[object] = field(default_factory=list)
    """The elements that were read, although nobody added them or all their additions failed."""


def analyse_sets(history: History) -> SetAnalysis:
    """Analyse each key's set, in time linear in the size of all reads."""
    adds: dict[Hashable, list[Op]] = defaultdict(list)
    reads: dict[Hashable, list[Op]] = defaultdict(list)
    for op in history:
        if op.f in _ADDS:
            adds[strict_key(op.key)].append(op)
        elif op.f == "read" and op.outcome == "ok":
            reads[strict_key(op.key)].append(op)
    analysis = SetAnalysis()
    for key in adds | reads:
        _analyse_set(adds[key], reads[key], analysis)
    return analysis


def _analyse_set(adds: Sequence[Op], reads: Sequence[Op], analysis: SetAnalysis) -> None:
    adds_of: dict[Hashable, list[Op]] = {}
    for add in adds:
        adds_of.setdefault(strict_key(add.arg), []).append(add)
    first_read: dict[Hashable, Op] = {}
    seen: set[Hashable] = set()
    duplicated: dict[Hashable, Op] = {}
    for read in sorted(reads, key=lambda read: read.ret):
        members = _members(read)
        new = members - seen
        seen |= new
        first_read |= dict.fromkeys(new, read)
        if isinstance(read.result, tuple) and len(members) < len(read.result):
            for element, count in Counter(map(strict_key, read.result)).items():
                if count > max(1, len(adds_of.get(element, ()))):
                    duplicated.setdefault(element, read)
    last_miss = dict(_last_misses(frozenset(adds_of), reads))
    for element, attempts in adds_of.items():
        proofs = [op for op in (*attempts, first_read.get(element)) if op is not None and op.outcome == "ok"]
        known, miss = min(proofs, key=lambda op: op.ret, default=None), last_miss.get(element)
        missed_by = miss if miss is not None and known is not None and known.ret < miss.call else None
        is_stable = bool(reads) and miss is not reads[-1]
        outcome: Literal["stable", "lost", "never-read"] = (
            "stable" if is_stable else "lost" if missed_by else "never-read"
        )
        analysis.elements.append(SetElement(attempts[0], outcome, known, missed_by))
    analysis.duplicated += duplicated.items()
    analysis.unexpected += in_order(
        element for element in seen if all(add.outcome == "fail" for add in adds_of.get(element, ()))
    )


def _last_misses(elements: frozenset[Hashable], reads: Sequence[Op]) -> Iterator[tuple[Hashable, Op]]:
    """Yield each element that some read misses, with the last such read."""
    for read in reversed(reads):
        if missing := elements - _members(read):
            elements -= missing
            yield from ((element, read) for element in missing)


def _members(read: Op) -> frozenset[Hashable]:
    if isinstance(read.result, (tuple, frozenset)):
        return strict_key_set(read.result)
    return frozenset() if read.result is None else reject(read, read.result, "a list of elements")


def judge_set_full(history: History, *, linearizable: bool = False) -> Verdict:
    """Check grow-only sets, like Jepsen's set-full checker. The verdict is unknown if no element is stable."""
    if history.verbs.find("remove") >= 0:
        return Verdict(SetFull.name, "unknown", "elements were removed; the check durability allows that", "history")
    analysis = analyse_sets(history)
    stale = sorted((item for item in analysis.elements if item.is_stale), key=lambda item: -item.stable_latency_ns)
    findings = [_missed(item) for item in analysis.elements if item.outcome == "lost"]
    for element, read in analysis.duplicated:
        sentence = f"{format_culprit(read, f'read {format_short(element)} twice')}, and a set has it once"
        findings.append(Finding("duplicated", about(read.key, sentence), (read,)))
    findings += map(_missed, stale if linearizable else ())
    outcomes = Counter(item.outcome for item in analysis.elements)
    counts = {
        "stable": outcomes["stable"],
        "lost": outcomes["lost"],
        "stale": len(stale),
        "never-read": outcomes["never-read"],
        "duplicated": len(analysis.duplicated),
    }
    notes = []
    if stale and history.columns.call != history.columns.call_ns:
        notes.append(f"{format_short(stale[0].add.arg)} was stale the longest: {format_ns(stale[0].stable_latency_ns)}")
    if analysis.unexpected:
        count = counted(len(analysis.unexpected), "element")
        notes.append(
            f"reads show {count} that nobody added, or whose addition failed: {format_some(analysis.unexpected)}"
        )
    undecided = "" if outcomes["stable"] else "no element was read after its addition"
    return verdict_of(SetFull.name, history, VERBS, findings, summarise(counts), undecided=undecided, notes=notes)


def _missed(item: SetElement) -> Finding:
    read, known = item.missed_by, item.known
    assert read is not None, "a lost or stale element was missed"
    assert known is not None, "only a known element can be missed"
    kind = "lost" if item.outcome == "lost" else "stale"
    missed = format_culprit(read, f"missed the {kind} element {format_short(item.add.arg)}", is_stale=True)
    proof = f"{format_id(known)} had {'read' if known.f == 'read' else 'added'} it by {format_return_time(known)}"
    return Finding(kind, about(read.key, f"{missed}; {proof}"), (read, item.add, known))
