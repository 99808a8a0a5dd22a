"""Checks the four session guarantees, such as read-your-writes, on a key-value history.

See Terry and others, "Session Guarantees for Weakly Consistent Replicated Data" (1994).

Versions are ordered by the system's own version numbers (revisions), if it has them. Otherwise versions follow the
causal order of their writes. The initial value is the oldest version. Two versions can be unordered. The check counts
such pairs, but does not report them as violations.

An access is a read or write that took effect. A version is identified by the position of its write among all accesses.
"""

from collections.abc import Hashable, Iterable, Iterator
from dataclasses import dataclass, field
from typing import Literal, Self

from sim.checks.check import Check, CheckContext, RunRecord
from sim.checks.consistency.accesses import INITIAL_VALUE, THIN_AIR, Access, Accesses, SessionScope, read_accesses
from sim.checks.consistency.clocks import VectorClocks
from sim.checks.consistency.formatting import format_access
from sim.checks.consistency.order import KnownVersions, Revision, VersionOrder
from sim.checks.consistency.session_versions import SessionVersions
from sim.checks.history import History
from sim.checks.timeline import format_op
from sim.checks.verdict import Status, Verdict

Guarantee = Literal["read-your-writes", "monotonic-reads", "monotonic-writes", "writes-follow-reads"]

GUARANTEES: tuple[Guarantee, ...] = ("read-your-writes", "monotonic-reads", "monotonic-writes", "writes-follow-reads")


NEED_MONOTONIC_READS: tuple[Guarantee, ...] = ("monotonic-writes", "writes-follow-reads")
"""A client can observe a violation of these guarantees only if its reads are monotonic."""


class Session(Check):
    """Every client's session satisfies the guarantee. `revision` returns the system's version number of a write.

    `monotonic_reads` declares that the system also guarantees monotonic reads (see `judge_session`).

    A session is the operations of one client, or of one process with ``sessions="process"``.

    Example: ``read-your-writes``
    """

    def __init__(
        self,
        guarantee: Guarantee,
        revision: Revision | None = None,
        *,
        sessions: SessionScope = "client",
        monotonic_reads: bool = False,
    ) -> None:
        self.name = guarantee
        self._guarantee: Guarantee = guarantee
        self._revision = revision
        self._sessions: SessionScope = sessions
        self._monotonic_reads = monotonic_reads

    @classmethod
    def from_scenario(cls, context: CheckContext, /) -> Self | None:
        guarantee = next(name for name in GUARANTEES if name == context.name)
        monotonic = "causal" in context.listed or "monotonic-reads" in context.listed
        return cls(guarantee, monotonic_reads=monotonic) if context.has_clients else None

    def conclude(self, record: RunRecord) -> Verdict:
        return judge_session(
            record.history,
            self._guarantee,
            self._revision,
            sessions=self._sessions,
            monotonic_reads=self._monotonic_reads,
        )


def judge_session(
    history: History,
    guarantee: Guarantee,
    revision: Revision | None = None,
    *,
    sessions: SessionScope = "client",
    initial: object = None,
    monotonic_reads: bool = False,
) -> Verdict:
    """Check one session guarantee, in O(n x sessions) at most.

    Monotonic writes and writes-follow-reads constrain the order in which servers apply writes. Even if every server
    keeps that order, a client that switches to a lagging server can see a wrong order. So for these two guarantees, an
    apparent violation gives the verdict unknown. It counts as a failure only if `monotonic_reads` declares that the
    system guarantees monotonic reads.
    """
    accesses = read_accesses(history, sessions, initial)
    clocks = VectorClocks(accesses)
    if clocks.cycle and revision is None:
        sentence = "causality has a cycle, so no version is older than another: see the check causal"
        return Verdict(guarantee, "unknown", sentence, kind="history", algorithm="sessions", notes=history.notes)
    order = VersionOrder(accesses, clocks, revision)
    result = _ConstraintChecker(accesses, order).judge(guarantee)
    if result.constraint is not None:
        detail, ops = result.constraint.text(guarantee), tuple(access.op.op for access in result.constraint.ops)
        at_ns, notes = result.constraint.ops[-1].op.ret_ns, history.notes
        if guarantee in NEED_MONOTONIC_READS and not monotonic_reads:
            sentence = f"{detail}: so {guarantee} is broken, or monotonic-reads is; ask for both to have it judged"
            return Verdict(
                guarantee,
                "unknown",
                sentence,
                kind="history",
                algorithm="sessions",
                work=result.compared_pairs,
                involved=ops,
                notes=notes,
            )
        return Verdict(
            guarantee,
            "fail",
            detail,
            kind="history",
            algorithm="sessions",
            work=result.compared_pairs,
            involved=ops,
            at_ns=at_ns,
            notes=notes,
        )
    sentence, suffices = _summarise(result, order)
    status: Status = "pass" if suffices else "unknown"
    return Verdict(
        guarantee,
        status,
        sentence,
        kind="history",
        algorithm="sessions",
        work=result.compared_pairs,
        notes=history.notes,
    )


def _summarise(result: "_Result", order: VersionOrder) -> tuple[str, bool]:
    """Return a summary of the comparisons, and whether they suffice to pass."""
    unordered_pairs = f"; not decided on {result.unordered_pairs:,} pairs" if result.unordered_pairs else ""
    sentence = f"{result.compared_pairs:,} pairs compared{unordered_pairs}"
    if result.unattributed_reads:
        return f"{sentence}; {result.unattributed_reads:,} reads have no known writer", False
    if result.non_monotonic_sessions:
        sentence += f"; the reads of {result.non_monotonic_sessions:,} sessions went back: see monotonic-reads"
    if not result.compared_pairs:
        return sentence if result.non_monotonic_sessions else "no session had two operations to compare", False
    if not order.is_known:
        return f"{sentence}; causality has a cycle, and not every version has a revision", False
    if result.unordered_pairs == result.compared_pairs:
        return f"no pair could be compared{unordered_pairs}", False
    return sentence, True


@dataclass(frozen=True, slots=True)
class _Constraint:
    """The read `access` must not return a version older than `known`, which `witness` wrote or read.

    If `access` and `witness` belong to different sessions, `linking_write` is the write that links them.
    """

    known: int
    witness: Access
    access: Access
    linking_write: Access | None = None

    @property
    def ops(self) -> tuple[Access, ...]:
        """The accesses involved. The read comes last."""
        return (
            (self.witness, self.access)
            if self.linking_write is None
            else (self.witness, self.linking_write, self.access)
        )

    def text(self, guarantee: Guarantee) -> str:
        """Describe a violation of this constraint."""
        saw, witness = f"{format_access(self.access)} saw a version older than", format_op(self.witness.op)
        linking_write = "" if self.linking_write is None else format_op(self.linking_write.op)
        return {
            "read-your-writes": f"{saw} {witness}, which it had written itself before",
            "monotonic-reads": f"{saw} what {witness} had seen before in its session",
            "monotonic-writes": f"{saw} {witness}, though its session had seen {linking_write}, which came after that",
            "writes-follow-reads": (
                f"{saw} what {witness} had seen before {linking_write} was written, which its session had seen"
            ),
        }[guarantee]


@dataclass(frozen=True, slots=True)
class _Result:
    """The first violated constraint, and counts for the verdict."""

    constraint: _Constraint | None
    compared_pairs: int
    unordered_pairs: int
    unattributed_reads: int
    """The number of reads without a unique writer."""
    non_monotonic_sessions: int
    """The number of sessions that were skipped after a non-monotonic read."""


@dataclass(slots=True)
class _SessionReads:
    """What one session has read."""

    latest: dict[int, Access] = field(default_factory=dict)
    """For each writing session, the latest of its writes that this session has read."""
    swaps: dict[Hashable, KnownVersions] = field(default_factory=dict)
    """For each key, the versions that were replaced by a compare-and-swap of unknown outcome.

    A swap counts only after this session has read the value that the swap wrote.
    """

    def record(self, writer: Access, order: VersionOrder) -> None:
        # `read_from` is the version that an access read. It is below INITIAL_VALUE if no unique writer is known.
        if writer.is_unknown_write and writer.read_from is not None and writer.read_from >= INITIAL_VALUE:
            known = self.swaps.get(writer.key, KnownVersions())
            self.swaps[writer.key] = known.with_version(writer.read_from, writer, order)
        latest = self.latest.get(writer.session)
        if latest is None or _preceding_steps(latest) < _preceding_steps(writer):
            self.latest[writer.session] = writer


def _preceding_steps(write: Access) -> tuple[int, int]:
    """Return two steps of the session: the last whose write precedes `write`, and the last whose read does.

    The two can differ. If `write` is a compare-and-swap at step 5, the result is (4, 5): the swap's own read precedes
    its write.
    """
    return (write.session_step if write.is_unknown_write else write.session_step - 1), write.session_step


class _ConstraintChecker:
    """Derives the constraints on each read of a history, and tests them."""

    def __init__(self, accesses: Accesses, order: VersionOrder) -> None:
        self._accesses = accesses
        self._order = order
        self._writes, self._reads = SessionVersions(order), SessionVersions(order)
        for access in accesses.all:
            if not access.is_unknown_write:
                self._record(access)

    def _record(self, access: Access) -> None:
        if access.read_from is not None and access.read_from >= INITIAL_VALUE:
            self._reads.record(access, access.read_from)
        if access.writes:
            self._writes.record(access, access.position)

    def judge(self, guarantee: Guarantee) -> _Result:
        compared_pairs = unordered_pairs = unattributed_reads = 0
        within_session = guarantee not in NEED_MONOTONIC_READS
        constraints = self._from_own_session if within_session else self._from_other_sessions
        non_monotonic_sessions: dict[int, None] = {}
        seen_by: dict[int, _SessionReads] = {}
        for access in self._accesses.all:
            # A swap that returned False does not say what it read, so it has no known writer.
            source = THIN_AIR if access.effect.failed_cas_expected else access.read_from
            if source is not None and source < INITIAL_VALUE:
                unattributed_reads += 1
                continue
            if source is None or access.is_unknown_write:
                continue
            seen = seen_by.setdefault(access.session, _SessionReads())
            if not within_session and (
                access.session in non_monotonic_sessions or self._is_non_monotonic(access, seen)
            ):
                non_monotonic_sessions[access.session] = None
                continue
            for constraint in constraints(guarantee, access, seen):
                compared_pairs += 1
                older = self._order.is_older(source, constraint.known)
                if older:
                    return _Result(
                        constraint, compared_pairs, unordered_pairs, unattributed_reads, len(non_monotonic_sessions)
                    )
                unordered_pairs += older is None
            if source >= 0:
                seen.record(self._accesses.all[source], self._order)
        return _Result(None, compared_pairs, unordered_pairs, unattributed_reads, len(non_monotonic_sessions))

    def _from_own_session(self, guarantee: Guarantee, access: Access, _seen: _SessionReads) -> Iterator[_Constraint]:
        """Yield constraints from the session's own earlier writes or reads."""
        versions = self._writes if guarantee == "read-your-writes" else self._reads
        for position in self._accesses.session_predecessors[access.position]:
            before = self._accesses.all[position]
            known = versions.up_to(before.session, access.key, before.session_step)
            for version, witness in self._compared(known, access):
                yield _Constraint(version, witness, access)

    def _is_non_monotonic(self, access: Access, seen: _SessionReads) -> bool:
        """Whether a read surely saw an older version than its session had seen before."""
        source = access.read_from
        assert source is not None, "only reads are compared"
        return any(
            self._order.is_older(source, constraint.known)
            for constraint in self._from_own_session("monotonic-reads", access, seen)
        )

    def _from_other_sessions(self, guarantee: Guarantee, access: Access, seen: _SessionReads) -> Iterator[_Constraint]:
        """For each write that this session has read, yield constraints from the accesses before that write."""
        writes = guarantee == "monotonic-writes"
        versions = self._writes if writes else self._reads
        for session, write in seen.latest.items():
            known = versions.up_to(session, access.key, _preceding_steps(write)[0 if writes else 1])
            for version, witness in self._compared(known, access):
                yield _Constraint(version, witness, access, write)
        if not writes:
            yield from self._from_unknown_swaps(access, seen)

    def _from_unknown_swaps(self, access: Access, seen: _SessionReads) -> Iterator[_Constraint]:
        """Yield constraints from swaps of unknown outcome whose new value this session has read."""
        for version, swap in self._compared(seen.swaps.get(access.key, KnownVersions()), access):
            yield _Constraint(version, swap, access, swap)

    def _compared(self, known: KnownVersions, access: Access) -> Iterable[tuple[int, Access]]:
        source = access.read_from
        assert source is not None, "only reads are compared"
        return known.to_compare_with(source, self._order)
