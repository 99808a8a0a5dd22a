"""Classifies each element that was added to a collection, using all reads, as Jepsen's set-full checker does.

An element is "known" once its addition has returned, or a read that contains it has returned.
"""

from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Hashable, Sequence
from dataclasses import dataclass, field
from typing import Literal

from sim.checks.history import NEVER_RETURNED, History, Op
from sim.checks.values import strict_key  # 1, True and 1.0 get different keys

Fate = Literal["ok", "lost", "stale", "duplicated", "never-read", "unknown"]
"""The classification of an element.

Below, a "later read" is a read that began after the element became known.

ok: every later read contains the element.
lost: a later read misses the element, which never appears again.
stale: a later read misses the element, which does appear again.
duplicated: a read contains the element more often than it was added.
never-read: no later read began after the last fault.
unknown: the addition may have failed, or the element may have been removed.
"""

ADD_VERBS = ("add", "append", "enqueue", "insert")
"""The default names of the operations that add an element. A caller can list `put` too, if puts never overwrite."""

_READ_ONLY = frozenset(("contains", "get", "len", "list", "peek", "read", "size", "tail"))
"""Operations that remove nothing."""


@dataclass(frozen=True, slots=True)
class Element:
    """The result for the element that operation `op` added. Times are None if they do not apply."""

    key: Hashable
    value: object
    op: int
    fate: Fate
    known_since: int
    """When the element became known, as a position among the history's calls and returns."""
    missed: int = 0  # the number of reads that should have contained it and did not
    witness: Op | None = None
    """The last read that wrongly missed the element, or the read that contains it too often."""
    known_ns: int | None = None
    lost_ns: int | None = None
    """The call time of the first read after the element's last appearance."""
    stale_ns: int | None = None
    """How long reads still missed the element after it became known."""
    reason: str = ""
    """Explains the fate "unknown"."""

    @property
    def was_known(self) -> bool:
        return self.known_since < NEVER_RETURNED


@dataclass(slots=True)
class _Sightings:
    """The additions of one element, and the reads that contain it."""

    adds: list[Op]
    known_since: int = NEVER_RETURNED
    known_ns: int | None = None
    first_due_read: int = 0
    """The index of the first read that must contain the element."""
    last_sighting: int = -1
    """The last read from `first_due_read` on that contains the element."""
    sighting_count: int = 0  # the number of reads from `first_due_read` on that contain it
    last_missing_read: int = -1
    """The last read before `last_sighting` that misses the element."""
    last_seen_ret: int = -1  # the position of the latest return of a read that contains it
    min_count: int = NEVER_RETURNED  # the fewest copies in any read that contains it
    duplicate_read: int | None = None

    def mark_present(self, ret: int, ret_ns: int | None) -> None:
        if ret < self.known_since:
            self.known_since, self.known_ns = ret, ret_ns

    def record_read(self, i: int, ret: int) -> None:
        self.last_seen_ret = max(self.last_seen_ret, ret)
        if i >= self.first_due_read:
            if self.last_sighting < i - 1:
                self.last_missing_read = i - 1
            self.last_sighting = i
            self.sighting_count += 1


@dataclass(slots=True)
class _Collection:
    """All operations on one key."""

    added: dict[Hashable, _Sightings] = field(default_factory=dict)
    reads: list[Op] = field(default_factory=list)
    removals: dict[Hashable, list[Op]] = field(default_factory=dict)
    opaque_ops: list[Op] = field(default_factory=list)
    """Unrecognised operations, which might remove any element. The list is sorted by call, and also by return."""

    def last_opaque_op(self, event: int) -> list[Op]:
        """Return the last unrecognised operation called before position `event`, as a list of at most one item."""
        count = bisect_left(self.opaque_ops, event, key=lambda op: op.call)
        return self.opaque_ops[max(0, count - 1) : count]


def classify_elements(
    history: History, *, reads: str = "read", adds: Sequence[str] = ADD_VERBS, after_ns: int | None = None
) -> list[Element]:
    """Classify all elements, in order of addition. Apart from sorting, this is linear in the size of all reads.

    A read has no argument, and returns a tuple or a frozenset. A result of None means an empty collection. Each element
    must be read after `after_ns`, the time at which the last fault ended.
    """
    collections: dict[Hashable, _Collection] = {}
    for op in history:
        if op.outcome != "fail":
            _add_op(collections.setdefault(strict_key(op.key), _Collection()), op, reads, adds)
    elements = [
        element for collection in collections.values() for element in _classify_collection(collection, after_ns)
    ]
    return sorted(elements, key=lambda element: element.op)


def _add_op(collection: _Collection, op: Op, reads: str, adds: Sequence[str]) -> None:
    if op.f in adds:  # `op.f` is the operation's name
        sightings = collection.added.setdefault(strict_key(op.arg), _Sightings([]))
        sightings.adds.append(op)
        sightings.mark_present(op.ret, op.ret_ns)
    elif op.f == reads:
        if op.outcome == "ok" and op.arg is None and (op.result is None or isinstance(op.result, (tuple, frozenset))):
            collection.reads.append(op)
    elif op.f == "remove":
        if op.result is not False:
            collection.removals.setdefault(strict_key(op.arg), []).append(op)
    elif op.f not in _READ_ONLY and (not collection.opaque_ops or op.ret > collection.opaque_ops[-1].ret):
        collection.opaque_ops.append(op)


def _classify_collection(collection: _Collection, after_ns: int | None) -> list[Element]:
    """Classify the elements of one collection. The reads must be in order of call."""
    reads, added = collection.reads, collection.added
    for i, read in enumerate(reads):
        for value, count in _counts(read):
            sightings = added.get(value)
            if sightings is not None:
                sightings.mark_present(read.ret, read.ret_ns)
                sightings.min_count = min(sightings.min_count, count)
                if count > len(sightings.adds) and sightings.duplicate_read is None:
                    sightings.duplicate_read = i
    calls = [read.call for read in reads]
    for sightings in added.values():
        sightings.first_due_read = bisect_right(calls, sightings.known_since)
        sightings.last_sighting = sightings.first_due_read - 1
    for i, read in enumerate(reads):
        for value, _ in _counts(read):
            if value in added:
                added[value].record_read(i, read.ret)
    first_final_read = 0 if after_ns is None else bisect_left([read.call_ns for read in reads], after_ns)
    return [_fate(value, sightings, collection, calls, first_final_read) for value, sightings in added.items()]


def _counts(read: Op) -> list[tuple[Hashable, int]]:
    elements = read.result if isinstance(read.result, (tuple, frozenset)) else ()
    return [*Counter(map(strict_key, elements)).items()]


def _fate(
    value: Hashable, sightings: _Sightings, collection: _Collection, calls: list[int], first_final_read: int
) -> Element:
    reads = collection.reads
    op, known_since, known_ns = sightings.adds[0], sightings.known_since, sightings.known_ns
    if sightings.duplicate_read is not None:
        return Element(
            op.key,
            op.arg,
            op.op,
            "duplicated",
            known_since,
            missed=0,
            witness=reads[sightings.duplicate_read],
            known_ns=known_ns,
        )
    if known_since == NEVER_RETURNED:
        reason = "its addition may not have happened, and nobody saw it"
        return Element(op.key, op.arg, op.op, "unknown", known_since, reason=reason)
    missed = len(reads) - sightings.first_due_read - sightings.sighting_count
    if missed:
        return _classify_missed(value, sightings, collection, calls, missed)
    if max(sightings.first_due_read, first_final_read) >= len(reads):
        return Element(op.key, op.arg, op.op, "never-read", known_since, known_ns=known_ns)
    if sightings.min_count < len(sightings.adds) and any(add.f != "add" for add in sightings.adds):
        reason = f"it was added {len(sightings.adds)} times, and a read shows it {sightings.min_count}"
        return Element(op.key, op.arg, op.op, "unknown", known_since, known_ns=known_ns, reason=reason)
    return Element(op.key, op.arg, op.op, "ok", known_since, known_ns=known_ns)


def _classify_missed(
    value: Hashable, sightings: _Sightings, collection: _Collection, calls: list[int], missed: int
) -> Element:
    """Classify an element that a read missed."""
    reads, op = collection.reads, sightings.adds[0]
    known_since, known_ns = sightings.known_since, sightings.known_ns
    last = reads[len(reads) - 1 if sightings.last_sighting < len(reads) - 1 else sightings.last_missing_read]
    removal = _possible_removal(collection.removals.get(value, []), op, last) or _possible_removal(
        collection.last_opaque_op(last.ret), op, last
    )
    if removal is not None:
        reason = f"it may have been taken away by {removal}"
        return Element(op.key, op.arg, op.op, "unknown", known_since, missed, known_ns=known_ns, reason=reason)
    if last.call > sightings.last_seen_ret:
        gone = reads[max(sightings.first_due_read, bisect_right(calls, sightings.last_seen_ret))]
        return Element(
            op.key, op.arg, op.op, "lost", known_since, missed, witness=last, known_ns=known_ns, lost_ns=gone.call_ns
        )
    stale_ns = None if known_ns is None else max(0, last.call_ns - known_ns)
    return Element(
        op.key, op.arg, op.op, "stale", known_since, missed, witness=last, known_ns=known_ns, stale_ns=stale_ns
    )


def _possible_removal(removals: Sequence[Op], added: Op, read: Op) -> Op | None:
    """Return an operation that may have taken effect between the addition and the read."""
    return next((op for op in removals if op.ret > added.call and op.call < read.ret), None)
