"""Builds the table of messages for a run's HTML page. Times are in microseconds."""

from collections import Counter
from dataclasses import dataclass

from reports.page.clock import delta_encode, microseconds
from reports.page.payloads import payload_text, payload_type
from reports.page.recording import Recording
from reports.page.string_table import BoundedStringTable, StringTable
from reports.page.text import escape_and_truncate
from sim.explore.traces.records import TraceRecord
from sim.world import trace as codes

DELIVERED, DUPLICATE, LOST, CUT, DOWN, CORRUPT, IN_FLIGHT = range(7)  # CUT means blocked by a partition
FATES = ("delivered", "delivered again", "lost", "cut", "receiver down", "corrupt", "in flight at the end")
_FATE_OF = {"lost": LOST, "cut": CUT, "down": DOWN, "corrupt": CORRUPT}


@dataclass(frozen=True)
class TypeCount:
    """The number of messages or events of one type in the run (`total`) and in the page (`kept`)."""

    name: str
    total: int
    kept: int


@dataclass(frozen=True)
class Messages:
    """A table stored as columns, with one entry per message in trace order."""

    record: list[int]  # the number of the trace record
    at: list[int]
    """The time of delivery or loss. This column and `record` are delta-encoded."""
    took: list[int]  # the time since the message was sent
    route: list[int]
    """source * number of nodes + target."""
    kind: list[int]
    fate: list[int]
    """An index into `fates`. Likewise, `kind` is an index into `kinds`."""
    cause: list[int]
    """How many trace records earlier the cause of the send is, or 0 if it has no cause."""
    content: list[int]
    """The index of the message's formatted fields in the page's string table, or -1 if they did not fit."""
    kinds: list[TypeCount]
    fates: tuple[str, ...]
    total: int


def messages_of(
    recording: Recording, sampled: set[int], type_by_record: dict[int, str], payload_texts: BoundedStringTable
) -> Messages:
    """Build the table from the records whose numbers are in `sampled`."""
    node_index = {name: number for number, name in enumerate(recording.nodes)}
    all_messages = [record for record in recording.records if record.code in (codes.DELIVER, codes.LOST)]
    rows = [record for record in all_messages if record.number in sampled]
    totals = Counter(type_by_record[record.number] for record in all_messages)
    names = StringTable()
    for kind, _ in sorted(totals.items(), key=lambda item: (-item[1], item[0])):
        names.intern(kind)  # assigns the next index, so the most frequent types come first
    included = Counter(type_by_record[record.number] for record in rows)
    node_count = len(node_index)
    return Messages(
        record=delta_encode(record.number for record in rows),
        at=delta_encode(microseconds(record.t_ns) for record in rows),
        took=[microseconds(record.t_ns) - microseconds(record.sent_ns) for record in rows],
        route=[node_index[record.source] * node_count + node_index[record.target] for record in rows],
        kind=[names.intern(type_by_record[record.number]) for record in rows],
        fate=_fates(rows),
        cause=[record.number - record.cause if record.cause else 0 for record in rows],
        content=[payload_texts.intern(payload_text(record)) for record in rows],
        kinds=[TypeCount(escape_and_truncate(name, 60), totals[name], included[name]) for name in names.strings],
        fates=FATES,
        total=len(all_messages),
    )


def _fates(rows: list[TraceRecord]) -> list[int]:
    """Classify each message. A second delivery of the same send is a duplicate."""
    seen: set[tuple[object, ...]] = set()
    fates = []
    for record in rows:
        if record.code == codes.LOST:
            fates.append(_FATE_OF.get(record.loss_reason, LOST))
            continue
        key = (record.source, record.target, record.sent_ns, record.cause, repr(record.payload))
        fates.append(DUPLICATE if key in seen else DELIVERED)
        seen.add(key)
    return fates


def payload_types(recording: Recording) -> dict[int, str]:
    """Map the record number of each message and event to its type name."""
    return {
        record.number: payload_type(record)
        for record in recording.records
        if record.code in (codes.DELIVER, codes.LOST, codes.EMIT)
    }
