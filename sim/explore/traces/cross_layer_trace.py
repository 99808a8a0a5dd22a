"""Selects the trace records that explain a violation in a layered system, such as a service on top of a database.

A trace record normally names the record that caused it. This chain of causes breaks where a handler sleeps, waits for
its disk or batches requests. Correlation ids, such as the id of a request or a document, bridge these gaps.

The selection starts with the evidence, the records that show the violation itself. For each id in the evidence, the
selection then adds the first record with that id, the records where the id enters another layer, and the id's latest
events.

Each selected record has a rank, which is 0 for the evidence. If there are too many records, those with the largest rank
numbers are dropped.

Each record has a type code. EMIT is an event that a node reports to the checks. WAKE means that a task resumes. CALL
and RETURN bracket a client operation.
"""

import re
from collections.abc import Iterable, Mapping, Sequence

from sim.checks.verdict import Verdict
from sim.execution.result import Run
from sim.explore.traces.causal_trace import (
    CAUSAL_TRACE_MAX,
    CAUSE_RANK,
    EVIDENCE_RANK,
    RankedSelection,
    causal_trace,
    evidence_records,
    with_cited_ops,
)
from sim.explore.traces.layers import LayerView
from sim.explore.traces.records import TraceRecord
from sim.world import trace as codes

_FIELD_AND_NUMBER = re.compile(r"\b([a-z_]+) (\d+)\b")
_IDS_MAX = 8  # the selection stops adding related ids once it follows this many
_CODES_WITH_IDS = (codes.EMIT, codes.CALL)
_CHAIN_MAX = 12  # the longest chain of causes to follow
_LOOKAHEAD_RECORDS = 400  # how far to search for the delivery of a message
_WAKE_RANK = 5
"""The rank of a task's resumption, which carries little information."""


def causal_trace_of(
    records: Sequence[TraceRecord], verdict: Verdict, layer_view: LayerView | None
) -> list[TraceRecord]:
    """Return the records that led to a violation, in order. `layer_view` is None for a system without layers."""
    trace = causal_trace(records, verdict) if layer_view is None else cross_layer_trace(records, verdict, layer_view)
    return with_cited_ops(trace, [verdict])


def layer_summary(run: Run, verdict: Verdict, records: Sequence[TraceRecord], layer_view: LayerView) -> str:
    """Say which layers passed their own checks. If all layers passed, also say where the violation appears."""
    layer_verdict = next((other for other in run.checks if other.check == layer_view.layering.check), None)
    if layer_verdict is None or not records:
        return "" if layer_verdict is None else layer_verdict.detail
    if layer_verdict.status == "fail":
        return layer_verdict.detail
    where = layer_view.role_of(records[-1])
    other_layers = [record for record in records if layer_view.layer(record) not in ("", layer_view.layer(records[-1]))]
    origin = f", on the way from {layer_view.role_of(other_layers[-1])}" if other_layers else ""
    return f"{layer_verdict.detail}; {verdict.check} broke between them: it shows at {where}{origin}"


def cross_layer_trace(
    records: Sequence[TraceRecord], verdict: Verdict, layer_view: LayerView, limit: int = CAUSAL_TRACE_MAX
) -> list[TraceRecord]:
    """Return at most `limit` records that led to the violation; none if the verdict refers to no record."""
    evidence = _narrow_by_text(evidence_records(records, verdict), verdict, layer_view)
    if not evidence:
        return []
    builder = _TraceBuilder(records[: evidence[-1].number], evidence[0].number, verdict, layer_view)
    for end in evidence:
        builder.add_evidence(end)
    builder.follow_ids()
    builder.add_lost_messages()
    first = min(record.number for record in builder.selection.selected(max_rank=3))
    builder.selection.add_lies()
    builder.selection.add_faults(first)
    return builder.selection.most_relevant(limit)


def _narrow_by_text(evidence: list[TraceRecord], verdict: Verdict, layer_view: LayerView) -> list[TraceRecord]:
    """For a verdict that has only text, prefer the records whose correlation ids appear in that text."""
    if not verdict.is_text_only:
        return evidence
    mentioned = [
        record
        for record in evidence
        if any(_mentions(verdict.detail, correlation_id) for correlation_id in layer_view.correlation_ids(record))
    ]
    return mentioned or evidence


def _mentions(sentence: str, correlation_id: str) -> bool:
    """Whether the sentence contains the id as a whole word."""
    return re.search(rf"(?<![\w./#]){re.escape(correlation_id)}(?![\w])", sentence) is not None


class _TraceBuilder:
    """Extends a selection of records along recorded causes and correlation ids."""

    def __init__(
        self, records: Sequence[TraceRecord], first_evidence: int, verdict: Verdict, layer_view: LayerView
    ) -> None:
        self.selection = RankedSelection(records)
        self._first_evidence = first_evidence
        self._records = records
        self._is_text_only = verdict.is_text_only
        self._sentence = verdict.detail if verdict.is_text_only else ""
        self._layer_view = layer_view
        self._records_with_ids = [
            (record, ids)
            for record in records
            if record.code in _CODES_WITH_IDS and (ids := layer_view.correlation_ids(record))
        ]
        self._followed_ids: dict[str, None] = {}

    def add_evidence(self, end: TraceRecord) -> None:
        """Add an evidence record, the events related to it, and the causes of all of them."""
        self.selection.add(end, EVIDENCE_RANK)
        self._add_causes(end)
        self._followed_ids.update(dict.fromkeys(self._layer_view.correlation_ids(end)))
        for related in self._related_events(end):
            self.selection.add(related, CAUSE_RANK)
            self._add_causes(related)

    def _add_causes(self, end: TraceRecord) -> None:
        """Add the chain of causes and the events that those causes emitted. Follow the ids in those events.

        A nearer cause gets a lower rank, so it is dropped later.
        """
        record, distance = self._cause_of(end), 1
        while record is not None and distance <= _CHAIN_MAX:
            rank = CAUSE_RANK if distance <= 3 else 3 + distance // 4
            self.selection.add(record, max(rank, _WAKE_RANK) if record.code == codes.WAKE else rank)
            for event, ids in self._emitted_by(record):
                self.selection.add(event, rank=4)
                self._followed_ids.update(dict.fromkeys(ids))
            record, distance = self._cause_of(record), distance + 1

    def _cause_of(self, record: TraceRecord) -> TraceRecord | None:
        """Return the cause of a record. For a WAKE, return the message delivered just before it, or None."""
        if record.code == codes.WAKE and record.number > 1:
            last = self._records[record.number - 2]  # the previous record, since numbers start at 1
            return last if (last.code, last.node, last.t_ns) == (codes.DELIVER, record.node, record.t_ns) else None
        return self.selection.cause_of(record)

    def _emitted_by(self, cause: TraceRecord) -> Iterable[tuple[TraceRecord, tuple[str, ...]]]:
        return [(record, ids) for record, ids in self._records_with_ids if record.cause == cause.number]

    def _related_events(self, end: TraceRecord) -> list[TraceRecord]:
        """Return up to three earlier events of the same node that share a field value with `end`, such as a log index.

        Only integer fields count. If the verdict has only text, the fields and their values are parsed from that text.
        """
        if self._is_text_only:
            int_fields = {field: int(number) for field, number in _FIELD_AND_NUMBER.findall(self._sentence)}
        else:
            int_fields = {
                field: value for field, value in self._layer_view.fields_of(end).items() if type(value) is int
            }
        if not int_fields or end.code != codes.EMIT:
            return []
        on_node = [
            record
            for record in self._records[: end.number - 1]
            if record.code == codes.EMIT and record.node == end.node
        ]
        matching = [record for record in on_node if self._matches(record, int_fields)]
        latest = {(record.payload or [""])[0]: record for record in matching}  # the last event of each type
        return sorted(latest.values(), key=lambda record: record.number)[-3:]

    def _matches(self, record: TraceRecord, int_fields: Mapping[str, int]) -> bool:
        """Whether the event shares at least one field with `int_fields`, and all shared fields have equal values."""
        values = [(self._layer_view.fields_of(record).get(field), number) for field, number in int_fields.items()]
        shared = [(value, number) for value, number in values if value is not None]
        return bool(shared) and all(value == number for value, number in shared)

    def follow_ids(self) -> None:
        """Add the events and client calls that carry a followed correlation id."""
        self._expand_ids()
        seen_ids: set[str] = set()
        layer, last = "", None
        for record, ids in self._correlated_records():
            followed = {correlation_id for correlation_id in ids if correlation_id in self._followed_ids}
            current_layer = self._layer_view.layer(record)
            has_new_id = not followed <= seen_ids
            seen_ids |= followed
            if record.code == codes.CALL:
                self.selection.add(record, CAUSE_RANK)
                self._add_return(record)
            elif current_layer != layer or has_new_id:
                self.selection.add(record, rank=2 if has_new_id or record.number > self._first_evidence else 3)
                self._add_arrival(record, current_layer)
                if last is not None:
                    self.selection.add(last, rank=5)
            else:
                self.selection.add(record, rank=2 if record.number > self._first_evidence else 6)
            self._add_departure(record, current_layer)
            layer, last = current_layer, record

    def _correlated_records(self) -> list[tuple[TraceRecord, tuple[str, ...]]]:
        """Return the records with a followed id. If several nodes emit the same event, keep only the first."""
        distinct: dict[str, tuple[TraceRecord, tuple[str, ...]]] = {}
        for record, ids in self._records_with_ids:
            if not self._followed_ids.keys().isdisjoint(ids):
                distinct.setdefault(f"{record.code} {record.payload or record.fields}", (record, ids))
        return list(distinct.values())

    def add_lost_messages(self) -> None:
        """Add the lost messages that were sent together with a selected event."""
        evidence_causes = {record.cause for record in self.selection.selected(max_rank=EVIDENCE_RANK)}
        event_sites = {
            (record.node, record.t_ns) for record in self.selection.selected(max_rank=6) if record.code == codes.EMIT
        }
        for record in self._records:
            if record.code != codes.LOST or not record.cause:
                continue
            cause = self._records[record.cause - 1]
            if cause.number in evidence_causes or (cause.node, cause.t_ns) in event_sites:
                self.selection.add(record, CAUSE_RANK if cause.number in evidence_causes else 3)

    def _expand_ids(self) -> None:
        """Follow more ids: those in a text-only verdict, and those that appear in a record beside a followed id."""
        for _, ids in self._records_with_ids:
            self._followed_ids.update(
                dict.fromkeys(candidate for candidate in ids if _mentions(self._sentence, candidate))
            )
        for _ in range(2):
            known = dict(self._followed_ids)
            for _, ids in self._records_with_ids:
                if len(self._followed_ids) < _IDS_MAX and not known.keys().isdisjoint(ids):
                    self._followed_ids.update(dict.fromkeys(ids))

    def _add_return(self, call: TraceRecord) -> None:
        """Add the return of a client call."""
        reply = next(
            (
                record
                for record in self._records
                if record.code == codes.RETURN and record.operation_number == call.operation_number
            ),
            None,
        )
        if reply is not None:
            self.selection.add(reply, rank=4)

    def _add_arrival(self, record: TraceRecord, layer: str) -> None:
        """Add the message from another layer that caused this record."""
        cause = self._records[record.cause - 1] if record.cause else None
        if cause is not None and cause.code == codes.DELIVER and self._layer_view.layer_of(cause.source) != layer:
            self.selection.add(cause, rank=4)

    def _add_departure(self, record: TraceRecord, layer: str) -> None:
        """Add the first message that this event's handler sent, if it went to another layer."""
        if record.code != codes.EMIT or not record.cause:
            return
        for later in self._records[record.number : record.number + _LOOKAHEAD_RECORDS]:
            if later.code in (codes.DELIVER, codes.LOST) and later.cause == record.cause:
                if self._layer_view.layer(later) != layer:
                    self.selection.add(later, rank=5)
                return
