"""Computes a causal trace: the few records of a full trace that led to a violation.

The selection starts at the evidence, the records that show the violation itself. From there it walks back along the
recorded causes, such as the handler that sent a message, to the client operation that started the chain. It then adds
the events, faults, crashes and restarts of the nodes involved.

Each record has a type code. EMIT is an event that a node reports to the checks. WAKE means that a task resumes. NODE
means that a node starts, crashes, pauses or resumes. CALL and RETURN bracket a client operation.
"""

import re
from collections.abc import Callable, Sequence
from dataclasses import replace
from itertools import takewhile

from sim.checks.verdict import InternalOp, Verdict, internal_ops_of
from sim.explore.traces.records import TraceRecord
from sim.world import trace as codes
from sim.world.units import format_ns

CAUSAL_TRACE_MAX = 30
_NODE_AT_TIME = re.compile(r"([\w/.-]+) at (\d[\d.]*(?:ns|us|ms|s|m|h))")
_SIBLINGS_MAX = 4
_LIES_MAX = 3

# The ranks of selected records, from the most relevant to the least.
EVIDENCE_RANK = 0
CAUSE_RANK = 1
_ACTIVE_FAULT_RANK = 2
_EVENT_RANK = 3
_SIBLING_RANK = 4
_LOST_MESSAGE_RANK = 5
_ENDED_FAULT_RANK = 7
_NOT_SELECTED = 9


def causal_trace(records: Sequence[TraceRecord], verdict: Verdict, limit: int = CAUSAL_TRACE_MAX) -> list[TraceRecord]:
    """Return at most `limit` records that led to the violation, in order; none if the verdict refers to no record."""
    selection = RankedSelection(records)
    evidence = evidence_records(records, verdict)
    for record in evidence:
        selection.add_evidence(record)
    if not evidence:
        return []
    selection.add_all_if_short(limit)
    start = min(record.number for record in selection.selected(max_rank=CAUSE_RANK))
    selection.add_handler_output()
    selection.add_sibling_messages()
    selection.add_lies()
    selection.add_faults(start)
    return selection.most_relevant(limit, max_rank=_ENDED_FAULT_RANK - 1)


def evidence_records(records: Sequence[TraceRecord], verdict: Verdict) -> list[TraceRecord]:
    """Return the records that the verdict cites, including the calls and returns of the operations involved.

    If the verdict has only text, find the events that the text names, as in "n1 at 2s".
    """
    named = set(_NODE_AT_TIME.findall(verdict.detail)) if verdict.is_text_only else set()
    involved = set(verdict.involved)

    def is_evidence(record: TraceRecord) -> bool:
        if record.code in (codes.CALL, codes.RETURN):
            return record.operation_number in involved
        if not named:
            return record.number in verdict.evidence
        return record.code in (codes.EMIT, codes.NODE) and (record.node, format_ns(record.t_ns)) in named

    evidence = [record for record in records if is_evidence(record)]
    return evidence or [record for record in records if record.code == codes.EMIT and record.t_ns == verdict.at_ns]


def with_cited_ops(records: Sequence[TraceRecord], verdicts: Sequence[Verdict]) -> list[TraceRecord]:
    """Attach the verdicts' internal operations to their records. The trace has no records of its own for them."""
    ops: dict[int, tuple[InternalOp, ...]] = {}
    for op in internal_ops_of(verdicts):
        ops[op.record] = (*ops.get(op.record, ()), op)
    return [replace(record, internal_ops=ops[record.number]) if record.number in ops else record for record in records]


def trigger_of(records: Sequence[TraceRecord], record: TraceRecord) -> TraceRecord:
    """If a record resumes a task because the node has just received a message, return that. Else return the record."""
    origin = record
    while origin.code == codes.WAKE and origin.cause:
        origin = records[origin.cause - 1]
        if origin.t_ns != record.t_ns or origin.node != record.node:
            break
        if origin.code == codes.DELIVER:
            return origin
    return (_only_input(records, record) if record.code == codes.WAKE else None) or record


def _only_input(records: Sequence[TraceRecord], wake: TraceRecord) -> TraceRecord | None:
    """Find the message whose handler woke a task, as in a client that matches replies itself.

    The trace does not name it, so it must be the only message or timer of that node and instant, and no RPC.
    """
    before = (records[index] for index in range(wake.number - 2, -1, -1))
    instant = takewhile(lambda record: record.t_ns == wake.t_ns, before)
    inputs = [record for record in instant if record.code in (codes.DELIVER, codes.TIMER) and record.node == wake.node]
    return inputs[0] if len(inputs) == 1 and _payload_type(inputs[0]) not in ("", "Ask", "Answer") else None


class RankedSelection:
    """Ranked records. Rank 0 is the most relevant. If there are too many records, the least relevant are dropped."""

    def __init__(self, records: Sequence[TraceRecord]) -> None:
        self._records = records
        self._rank: dict[int, int] = {}
        # Client calls, keyed by the number of the record just before them.
        self._calls_by_previous = {record.number - 1: record for record in records if record.code == codes.CALL}

    def add_evidence(self, end: TraceRecord) -> None:
        """Add an evidence record and its chain of causes."""
        self.add(end, EVIDENCE_RANK)
        record: TraceRecord | None = end
        while record is not None:
            record = self.cause_of(record)
            if record is None or self._rank.get(record.number, _NOT_SELECTED) <= CAUSE_RANK:
                return
            self.add(record, CAUSE_RANK)
            call = self._calls_by_previous.get(record.number)
            if call is not None and call.node == record.node:
                self.add(call, CAUSE_RANK)
                return

    def add(self, record: TraceRecord, rank: int) -> None:
        """Add a record. A record that is added twice keeps the lower rank."""
        self._rank[record.number] = min(rank, self._rank.get(record.number, rank))

    def cause_of(self, record: TraceRecord) -> TraceRecord | None:
        if record.cause:
            return self._records[record.cause - 1]
        if record.code == codes.RETURN:
            return self._latest_before(
                record, lambda earlier: earlier.code == codes.DELIVER and earlier.node == record.node
            )
        if record.code == codes.NODE and record.node_action.startswith("start"):
            return self._latest_before(
                record, lambda earlier: earlier.code == codes.NODE and earlier.node == record.node
            )
        return None

    def _latest_before(self, record: TraceRecord, matches: Callable[[TraceRecord], bool]) -> TraceRecord | None:
        return next((earlier for earlier in reversed(self._records[: record.number - 1]) if matches(earlier)), None)

    def add_all_if_short(self, limit: int) -> None:
        """If `limit` allows it, add all records except timers, task resumptions and the first start of each node."""
        last = max(self._rank)
        candidates = [
            record
            for record in self._records[:last]
            if record.code not in (codes.WAKE, codes.TIMER) and not _is_boot(record)
        ]
        if len(candidates) <= limit:
            for record in candidates:
                self.add(record, CAUSE_RANK)

    def add_handler_output(self) -> None:
        """Add the events and the lost messages that the handlers of the selected records produced."""
        chain = {number for number, rank in self._rank.items() if rank <= CAUSE_RANK}
        for record in self._records[min(chain) - 1 :]:
            if record.code in (codes.EMIT, codes.LOST) and self._handler(record, chain) in chain:
                self.add(record, _EVENT_RANK if record.code == codes.EMIT else _LOST_MESSAGE_RANK)

    def _handler(self, record: TraceRecord, chain: set[int]) -> int:
        """Find the handler in `chain` that produced a record, directly or through a task.

        Return the handler's record number, or 0 if there is no such handler.
        """
        cause = record.cause or 0
        while cause and cause not in chain:
            task = self._records[cause - 1]
            if task.code != codes.WAKE or not task.cause or self._records[task.cause - 1].t_ns != task.t_ns:
                return 0
            cause = task.cause
        return cause

    def add_sibling_messages(self) -> None:
        """For each selected message, add the messages of the same type that its receiver got just before.

        For example, if the deciding vote is selected, add the votes before it.
        """
        chain = [record for record in self._records if self._rank.get(record.number, _NOT_SELECTED) <= CAUSE_RANK]
        start = chain[0].number
        for record in chain:
            if record.code != codes.DELIVER:
                continue
            earlier = [other.number for other in chain if other.node == record.node and other.number < record.number]
            between = self._records[max(earlier, default=start) : record.number - 1]
            alike = [
                other
                for other in between
                if other.code == codes.DELIVER
                and other.node == record.node
                and _payload_type(other) == _payload_type(record)
            ]
            for other in alike[-_SIBLINGS_MAX:]:
                self.add(other, _SIBLING_RANK)

    def add_lies(self) -> None:
        """Add the last altered or forged messages that a node received before one of its selected records."""
        last_by_node = {self._records[number - 1].node: number for number in sorted(self._rank)}
        lies = [
            record
            for record in self._records[: max(self._rank)]
            if record.lie is not None
            and record.code == codes.DELIVER
            and record.number <= last_by_node.get(record.node, 0)
        ]
        selected = [record for record in lies if record.number in self._rank]
        for record in (selected or lies)[-_LIES_MAX:]:
            self.add(record, CAUSE_RANK)

    def add_faults(self, start: int = 0) -> None:
        """Add the faults, crashes and restarts of the nodes involved.

        `start` is the record number of the first cause. Faults that ended before that record are less relevant.
        """
        chosen = [self._records[number - 1] for number in self._rank]
        nodes = {record.node for record in chosen} | {
            record.source for record in chosen if record.code == codes.DELIVER
        }
        last = max(record.number for record in chosen)
        past = self._ended_before(start)
        for record in self._records[:last]:
            if record.code == codes.FAULT:
                _fault_id, action, _fault_kind, targets = record.fields
                is_relevant = action != "skip" and not nodes.isdisjoint(targets)
            else:
                is_relevant = record.code == codes.NODE and record.node in nodes and not _is_boot(record)
            if is_relevant:
                self.add(record, _ENDED_FAULT_RANK if record.number in past else _ACTIVE_FAULT_RANK)

    def _ended_before(self, start: int) -> set[int]:
        """Return the numbers of the fault and node records that are no longer in effect at record `start`."""
        candidates = [record for record in self._records[:start] if record.code in (codes.FAULT, codes.NODE)]
        latest = {(record.code, record.fields[0]): record for record in candidates}  # by fault id or node name
        ongoing = {
            record.number
            for record in latest.values()
            if (record.code == codes.FAULT and record.fault_action == "inject") or _is_crash_or_pause(record)
        }
        return {record.number for record in candidates if record.number not in ongoing}

    def selected(self, max_rank: int) -> list[TraceRecord]:
        """Return the selected records up to a rank, unordered."""
        return [self._records[number - 1] for number, rank in self._rank.items() if rank <= max_rank]

    def most_relevant(self, limit: int, max_rank: int = _NOT_SELECTED) -> list[TraceRecord]:
        """Return the `limit` records with the lowest ranks, in order of time. Later records win ties.

        The resumptions of tasks only link causes and effects, so they are left out.
        """
        candidates = [
            number
            for number, rank in self._rank.items()
            if rank <= max_rank and (rank == EVIDENCE_RANK or self._records[number - 1].code != codes.WAKE)
        ]
        order = sorted(candidates, key=lambda number: (self._rank[number], -number))
        return [self._records[number - 1] for number in sorted(order[:limit])]


def _is_boot(record: TraceRecord) -> bool:
    """Whether a node starts for the first time."""
    return record.code == codes.NODE and record.incarnation == 1 and record.node_action == "start"


def _is_crash_or_pause(record: TraceRecord) -> bool:
    return record.code == codes.NODE and record.node_action.startswith(("crash", "pause"))


def _payload_type(record: TraceRecord) -> str:
    payload = record.payload
    return "" if payload is None else str(payload[0])
