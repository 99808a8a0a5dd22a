"""Checks that all live replicas reach the same state in the settle phase.

The settle phase is the last part of a simulated run, in which all faults are healed. It starts at `record.settle_ns`.
"""

from bisect import bisect_left
from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import pairwise
from statistics import median
from typing import Self

from sim.checks.check import CheckContext, NotApplicable, RunRecord, sees
from sim.checks.consistency.events import ReplicaGone, ReplicaState
from sim.checks.history import History
from sim.checks.invariant import Invariant
from sim.checks.verdict import Status, Verdict
from sim.world.message import Emitted
from sim.world.quantities import Duration
from sim.world.units import SECOND, format_ns

_Digest = bytes | int

_Report = tuple[int, str, _Digest | None]
"""(time in ns, replica, digest). The digest is None if the replica is gone."""

_AGREEMENTS_MIN = 5
"""Replicas that came to agree so often have shown how long they need for it."""
_PAUSES_MIN = 20
"""If each pause of that length gives an even chance to agree, one in a million divergences outlasts so many."""
_MARGIN = 10
"""A factor on the longest divergence that met no fault. It allows for a slow repair of rarely lost messages."""


@dataclass(frozen=True, slots=True)
class _Divergence:
    """An interval in which replicas differed. If it is not `resolved`, `digests` holds the final digests."""

    since_ns: int
    until_ns: int
    resolved: bool
    digests: tuple[tuple[str, _Digest], ...] = ()
    is_undone: bool = False
    """It ended in the state from which it began, so nothing had to spread."""


class Convergence(Invariant):
    """In the settle phase, the replicas' latest `ReplicaState` events must not differ for longer than `within`.

    Replicas are expected to differ while a write is on its way. So the check counts only the time in which no write is
    pending: no client operation during which a replica changed. A short divergence at the end of the run passes if it
    follows an operation.

    Writes that come faster than they spread keep correct replicas apart, so end such a workload early with `until`.
    While operations and changes go on, a long divergence is unknown, unless the run shows that writes do not explain
    it. The replicas must have come to agree five times, and the divergence must be ten times as long as any other that
    met no fault. In it, the states must have stood still 20 times for longer than the median of the others. If all
    replicas but one agreed 20 times meanwhile, 5 pauses longer than the shortest suffice. This is evidence, not proof.

    A server is live from its first `ReplicaState` until a `ReplicaGone` names it. A server that stays down until the
    end of the run is ignored. The check passes only if two replicas were live and every running server reported a
    state. Import both events from `sim.invariants`.

    Example: ``convergence: {within: 2s}``
    """

    name = "convergence"
    verdict_kind = "liveness"

    def __init__(self, within: int = 5 * SECOND) -> None:
        self._within = self.settle_wanted_ns = within
        self._reports: list[_Report] = []
        self._events: list[Emitted] = []  # parallel to `_reports`

    @classmethod
    def from_scenario(cls, context: CheckContext, /, within: Duration = 5 * SECOND) -> Self:
        if not context.may_emit(ReplicaState.__name__):
            raise NotApplicable(f"{context.model} never reports the state of its replicas (the event ReplicaState)")
        return cls(within)

    @sees(ReplicaState)
    def _on_state(self, emitted: Emitted[ReplicaState]) -> None:
        self._reports.append((emitted.t_ns, emitted.node, emitted.event.digest))
        self._events.append(emitted)

    @sees(ReplicaGone)
    def _on_gone(self, emitted: Emitted[ReplicaGone]) -> None:
        self._reports.append((emitted.t_ns, emitted.event.replica or emitted.node, None))
        self._events.append(emitted)

    def conclude(self, record: RunRecord) -> Verdict:
        """Return the verdict, with the number of reports examined as its `work`."""
        return replace(super().conclude(record), work=len(self._server_reports(record)))

    def _server_reports(self, record: RunRecord) -> list[_Report]:
        return [
            entry
            for entry in self._reports
            if (not record.servers or entry[1] in record.servers) and entry[1] not in record.down
        ]

    def at_end(self, record: RunRecord) -> None:
        reports = self._server_reports(record)
        if all(digest is None for _, _, digest in reports):
            self.report_unknown("no replica reported its state")
            return
        reporters = {node for _, node, _ in reports}
        unreported = [name for name in record.servers if name not in reporters and name not in record.down]
        status, sentence, divergence = self._judge(reports, record)
        if unreported:
            sentence += f"; no state was reported by {', '.join(unreported)}"
        if divergence is not None:
            latest = {
                replica: emitted
                for (t_ns, replica, _), emitted in zip(self._reports, self._events, strict=True)
                if replica in reporters and t_ns <= divergence.until_ns
            }
            self.report_violation(
                divergence.until_ns, sentence, *latest.values(), variant="late" if divergence.resolved else "diverged"
            )
        elif unreported or status == "unknown":
            self.report_unknown(sentence)
        else:
            self.claim = sentence

    def _judge(self, reports: Sequence[_Report], record: RunRecord) -> tuple[Status, str, _Divergence | None]:
        diverged = _divergences(reports, record.settle_ns, record.end_ns)
        if too_long := [entry for entry in diverged if entry.until_ns - entry.since_ns > self._within]:
            return self._judge_long(too_long, reports, record)
        settled = format_ns(record.end_ns - record.settle_ns)
        if record.end_ns - record.settle_ns < self._within:
            return "unknown", f"the run ended {settled} after the fault phase, too early to require convergence", None
        if diverged and not diverged[-1].resolved and not self._follows_operation(diverged[-1], record):
            waited = format_ns(diverged[-1].until_ns - diverged[-1].since_ns)
            return "unknown", f"the replicas differed for the last {waited}, which is within the time limit", None
        if _most_live(reports, record.settle_ns) < 2:
            return "unknown", "no two replicas were live after the fault phase, so there was nothing to compare", None
        live = _count_live(reports)
        first = diverged[0] if diverged and diverged[0].since_ns == record.settle_ns else None
        duration = format_ns(0 if first is None else first.until_ns - record.settle_ns)
        return "pass", f"{live} replicas agree {duration} after the fault phase", None

    def _judge_long(
        self, too_long: Sequence[_Divergence], reports: Sequence[_Report], record: RunRecord
    ) -> tuple[Status, str, _Divergence | None]:
        changes = _change_times(reports)
        busy = _busy_intervals(record.history, changes)
        calls = sorted(at for op in record.history for at in (op.call_ns, op.ret_ns or op.call_ns))
        resolved = [entry for entry in _divergences(reports, 0, record.end_ns) if entry.resolved]
        reasons = []
        for divergence in too_long:
            since, until = divergence.since_ns, divergence.until_ns
            busy_ns = sum(max(0, min(end, until) - max(begin, since)) for begin, end in busy)
            pauses_ns = _pauses_ns(changes, since, until)
            is_in_motion = max(*pauses_ns, *_pauses_ns(calls, since, until)) <= self._within
            others = [entry for entry in resolved if entry.until_ns != until]
            is_one_apart = _most_agreements_without_one(reports, since, until) >= _PAUSES_MIN
            differed = f"the replicas differed for {format_ns(until - since)}"
            if until - since - busy_ns <= self._within:
                reasons.append(f"{differed}, but writes were pending for {format_ns(busy_ns)} of it")
            elif is_in_motion and not _had_time_to_agree(pauses_ns, others, record, is_one_apart=is_one_apart):
                reasons.append(f"{differed}, but writes may have come faster than they spread")
            else:
                return "fail", _format_divergence(divergence, record), divergence
        return "unknown", reasons[0], None

    def _follows_operation(self, divergence: _Divergence, record: RunRecord) -> bool:
        """Return whether the replicas had agreed in the settle phase, and a client may have set them apart again."""
        since = divergence.since_ns
        return since > record.settle_ns and _has_operation(record.history, since - self._within, since)


def _pauses_ns(times: Sequence[int], since_ns: int, until_ns: int) -> list[int]:
    """Return the lengths of the parts into which the sorted `times` divide an interval."""
    inner = (at for at in times if since_ns < at < until_ns)
    return [later - earlier for earlier, later in pairwise((since_ns, *inner, until_ns))]


def _most_agreements_without_one(reports: Sequence[_Report], since_ns: int, until_ns: int) -> int:
    """Return how often all replicas but one came to agree in the interval, for the one that gives the most."""
    rests = ([report for report in reports if report[1] != node] for node in {node for _, node, _ in reports})
    return max(
        sum(entry.resolved and entry.until_ns <= until_ns for entry in _divergences(rest, since_ns, until_ns))
        for rest in rests
    )


def _had_time_to_agree(
    pauses_ns: Sequence[int], others: Sequence[_Divergence], record: RunRecord, *, is_one_apart: bool
) -> bool:
    """Compare a divergence, given as the pauses between its changes, with the others that ended."""
    lengths_ns = [entry.until_ns - entry.since_ns for entry in others if not entry.is_undone]
    if len(others) < _AGREEMENTS_MIN or not lengths_ns:
        return False
    faults = record.disturbances.until_healed()
    long_ones = (entry for entry in others if _MARGIN * (entry.until_ns - entry.since_ns) >= sum(pauses_ns))
    if not all(faults.during(entry.since_ns, entry.until_ns) for entry in long_ones):
        return False
    usual_ns, needed = (min(lengths_ns), _AGREEMENTS_MIN) if is_one_apart else (median(lengths_ns), _PAUSES_MIN)
    return sum(pause_ns > usual_ns for pause_ns in pauses_ns) >= needed


def _has_operation(history: History, since_ns: int, until_ns: int) -> bool:
    return any(op.call_ns <= until_ns and (op.ret_ns or op.call_ns) >= since_ns for op in history)


def _change_times(reports: Sequence[_Report]) -> list[int]:
    """Return the times of the reports that differ from their replica's last one."""
    last: dict[str, _Digest | None] = {}
    times = []
    for t_ns, node, digest in reports:
        if last.get(node) != digest:
            times.append(t_ns)
        last[node] = digest
    return times


def _count_live(reports: Sequence[_Report]) -> int:
    last = {node: digest for _, node, digest in reports}
    return sum(digest is not None for digest in last.values())


def _most_live(reports: Sequence[_Report], since_ns: int) -> int:
    """Return the largest number of live replicas from `since_ns` on. Simultaneous reports apply together."""
    digests: dict[str, _Digest] = {}
    most, at_ns = 0, 0
    for t_ns, node, digest in reports:
        if t_ns > since_ns and t_ns > at_ns:
            most = max(most, len(digests))
        at_ns = t_ns
        _apply_report(digests, node, digest)
    return max(most, len(digests))


def _apply_report(digests: dict[str, _Digest], node: str, digest: _Digest | None) -> None:
    if digest is None:
        digests.pop(node, None)
    else:
        digests[node] = digest


def _divergences(reports: Sequence[_Report], from_ns: int, end_ns: int) -> list[_Divergence]:
    """Return the intervals from `from_ns` on in which replicas differed. Simultaneous reports apply together.

    Until its first report, a replica counts as differing from the others.
    """
    unreported = dict.fromkeys(node for _, node, digest in reports if digest is not None)
    digests: dict[str, _Digest] = {}
    intervals: list[_Divergence] = []
    since: int | None = 0
    agreed: set[_Digest] = set()
    for i, (t_ns, node, digest) in enumerate(reports):
        _apply_report(digests, node, digest)
        unreported.pop(node, None)
        if i + 1 < len(reports) and reports[i + 1][0] == t_ns:
            continue
        diverged = bool(unreported) or len(set(digests.values())) > 1
        if diverged and since is None:
            since = t_ns
        elif not diverged and since is not None:
            if t_ns > from_ns:
                is_undone = agreed == set(digests.values())
                intervals.append(_Divergence(max(since, from_ns), t_ns, resolved=True, is_undone=is_undone))
            since = None
        if not diverged:
            agreed = set(digests.values())
    if since is not None and end_ns > from_ns:
        intervals.append(
            _Divergence(max(since, from_ns), end_ns, resolved=False, digests=tuple(sorted(digests.items())))
        )
    return intervals


def _busy_intervals(history: History, changes: Sequence[int]) -> list[tuple[int, int]]:
    """Return the sorted intervals (ns) in which an operation was pending that saw one of the `changes`.

    An operation that never returned counts as pending only at the instant of its call. If it stayed pending for ever,
    it would excuse all later divergence.
    """
    spans = sorted((op.call_ns, op.call_ns if op.ret_ns is None else op.ret_ns) for op in history)
    intervals: list[tuple[int, int]] = []
    for begin, end in spans:
        if bisect_left(changes, begin) == bisect_left(changes, end + 1):
            continue
        if intervals and begin <= intervals[-1][1]:
            intervals[-1] = (intervals[-1][0], max(end, intervals[-1][1]))
        else:
            intervals.append((begin, end))
    return intervals


def _format_divergence(divergence: _Divergence, record: RunRecord) -> str:
    if divergence.resolved:
        duration = format_ns(divergence.until_ns - record.settle_ns)
        return f"the replicas did not agree until {format_ns(divergence.until_ns)}, {duration} after the fault phase"
    groups: dict[_Digest, list[str]] = {}
    for node, digest in divergence.digests:
        groups.setdefault(digest, []).append(node)
    listing = "; ".join(f"{', '.join(nodes)}: {_short(digest)}" for digest, nodes in groups.items())
    return f"the replicas differ at the end: {listing}"


def _short(digest: _Digest) -> str:
    return digest.hex()[:8] if isinstance(digest, bytes) else str(digest)
