"""Builds the marks on the node lanes of a run's HTML page: events, timers, task wake-ups, starts and crashes."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass

from reports.page.clock import delta_encode, microseconds
from reports.page.messages import TypeCount
from reports.page.payloads import payload_text
from reports.page.recording import Recording
from reports.page.string_table import BoundedStringTable, StringTable
from reports.page.text import escape_and_truncate
from sim.checks.verdict import internal_ops_of
from sim.explore.traces.records import TraceRecord
from sim.world import trace as codes

_CAUSE_CODES = (codes.TIMER, codes.WAKE, codes.NODE)
EVENT, TIMER, TASK, LIFECYCLE = range(4)
_SORT_OF = {codes.EMIT: EVENT, codes.TIMER: TIMER, codes.WAKE: TASK, codes.NODE: LIFECYCLE}


@dataclass(frozen=True)
class Marks:
    """A table stored as columns, with one entry per mark in trace order."""

    record: list[int]  # the number of the trace record
    at: list[int]
    """The time in microseconds. This column and `record` are delta-encoded."""
    node: list[int]
    sort: list[int]
    """EVENT, TIMER, TASK or LIFECYCLE (a start, crash or pause)."""
    label: list[int]
    """An index into `labels`."""
    cause: list[int]
    """How many trace records earlier the mark's cause is, or 0 if it has no cause."""
    content: list[int]
    """The index of the event's formatted fields in the page's string table, or -1 if there is no such text."""
    labels: list[str]
    kinds: list[TypeCount]  # for each event type, how many the run had and how many the page shows
    total: int  # all events of the run, including those that the page omits


def marks_of(
    recording: Recording, sampled: set[int], type_by_record: dict[int, str], payload_texts: BoundedStringTable
) -> Marks:
    """Build the table. The page shows only a sample of the trace: the records whose numbers are in `sampled`."""
    node_index = {name: number for number, name in enumerate(recording.nodes)}
    # An internal operation has no record of its own, so the record at which it returned is drawn as an event.
    cited = {op.record: op.text for op in internal_ops_of(recording.run.failed)}
    wanted = _select_records(recording.records, sampled) | cited.keys()
    rows = [
        record
        for record in recording.records
        if record.number in wanted and record.code in _SORT_OF and record.node in node_index
    ]
    events = [record for record in recording.records if record.code == codes.EMIT]
    totals = Counter(type_by_record[record.number] for record in events)
    included = Counter(type_by_record[record.number] for record in rows if record.code == codes.EMIT)
    labels = StringTable()
    return Marks(
        record=delta_encode(record.number for record in rows),
        at=delta_encode(microseconds(record.t_ns) for record in rows),
        node=[node_index[record.node] for record in rows],
        sort=[EVENT if record.number in cited else _SORT_OF[record.code] for record in rows],
        label=[
            labels.intern(escape_and_truncate(cited.get(record.number) or _label(record, type_by_record), 80))
            for record in rows
        ],
        cause=[record.number - record.cause if record.cause else 0 for record in rows],
        content=[payload_texts.intern(payload_text(record)) if record.code == codes.EMIT else -1 for record in rows],
        labels=labels.strings,
        kinds=[TypeCount(escape_and_truncate(name, 60), total, included[name]) for name, total in totals.most_common()],
        total=len(events),
    )


def _select_records(records: Sequence[TraceRecord], sampled: set[int]) -> set[int]:
    """Select the sampled events, all lifecycle records, and the timers and tasks that caused a sampled record."""
    wanted = {
        record.number
        for record in records
        if record.code == codes.NODE or (record.code == codes.EMIT and record.number in sampled)
    }
    for number in sampled:
        cause = records[number - 1].cause
        if cause and records[cause - 1].code in _CAUSE_CODES:
            wanted.add(cause)
    return wanted


def _label(record: TraceRecord, type_by_record: dict[int, str]) -> str:
    """Return the event type, the name of the timer or task, or the lifecycle change."""
    if record.code == codes.EMIT:
        return type_by_record[record.number]
    if record.code == codes.TIMER:
        return f"timer {record.timer_or_task}"
    return f"{record.timer_or_task} resumes" if record.code == codes.WAKE else record.node_action
