"""Builds a frame of a run's messages, with the fate of each (such as delivered or lost) and the responsible fault."""

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any

from reports.recording import recording_of, records_with_current_names
from sim.execution.result import FiredFault, Run
from sim.explore.traces.records import TraceRecord
from sim.faults import FAULTS
from sim.world import trace as codes
from sim.world.link_rule import ENCODER

if TYPE_CHECKING:
    from pandas import DataFrame

FATES = ("delivered", "lost", "cut", "duplicate", "corrupt", "in flight", "down")
_HEADER_BYTES = 40
_MESSAGE_INDEX = 6  # in a raw DELIVER or LOST record


MessageRow = tuple[int, int | None, str, str, str, int, str, int, int, int]
"""sent_ns, delivered_ns, source, target, kind, bytes, fate, id, cause, and the time of delivery or loss (ns)."""


def messages(run: Run) -> "DataFrame":
    """Return a row per message copy, in order of delivery or loss. Messages still in flight come last.

    Unless the run was saved with its trace, the first call repeats it.

    Columns:
    - sent_ns (int64)
    - delivered_ns (Int64): missing unless the message was delivered
    - source, target (category)
    - kind (category): the type of the message; for an RPC, the type of its body
    - bytes (int32): the size, including headers
    - fate (category): one of `FATES`
    - fault (category): the Byzantine fault that altered or forged the message. Otherwise the faults that could explain
      the fate, or `network` for loss and the like without a fault
    - id (int64): the number of the trace record
    - cause (int64): the number of the trace record that led to the send; it may be another message's `id`
    - altered (string): for an altered or forged message that was delivered or lost, what the Byzantine node sent
    - original, change (string): for an altered message, what the honest code sent, and the fields that differ

    The fate `cut` means that a partition blocked the message, and `down` that the receiver was down. `duplicate` marks
    a further delivery of the same message.
    """
    import numpy as np
    import pandas as pd

    records = records_with_current_names(run)
    rows = [*_delivered_or_lost(run, records), *_in_flight(run)]
    sent, delivered, source, target, kind, size, fate, number, cause, _ = zip(*rows, strict=True) if rows else [()] * 10
    nodes = [*run.servers, *run.clients]
    lies = {record.number: record.lie for record in records if record.lie is not None}
    lie_of_row = [lies.get(id_) for id_ in number]
    faults = [
        lie.fault if lie else _responsible_faults(run.fired, row) for lie, row in zip(lie_of_row, rows, strict=True)
    ]
    return pd.DataFrame(
        {
            "sent_ns": np.asarray(sent, dtype=np.int64),
            "delivered_ns": pd.array(list(delivered), dtype="Int64"),
            "source": pd.Categorical(source, categories=nodes),
            "target": pd.Categorical(target, categories=nodes),
            "kind": pd.Categorical(kind),
            "bytes": np.asarray(size, dtype=np.int32),
            "fate": pd.Categorical(fate, categories=list(FATES)),
            "fault": pd.Categorical(faults),
            "id": np.asarray(number, dtype=np.int64),
            "cause": np.asarray(cause, dtype=np.int64),
            "altered": pd.array([lie.sent if lie else None for lie in lie_of_row], dtype="string"),
            "original": pd.array([(lie and lie.original) or None for lie in lie_of_row], dtype="string"),
            "change": pd.array([(lie and lie.change) or None for lie in lie_of_row], dtype="string"),
        }
    )


def kind_of(message: Sequence[Any]) -> str:
    """Return the type of a decoded message, or of its body if it is an RPC envelope (tag `Ask` or `Answer`)."""
    inner = message[3] if message[0] in ("Ask", "Answer") and len(message) > 3 else None
    return str(inner[0]) if isinstance(inner, (list, tuple)) and inner else str(message[0])


def current_kinds(run: Run, kinds: Sequence[str]) -> list[str]:
    """Replace the former names of renamed message classes with the current names, which the `kind` column uses."""
    names = {
        kind_of(raw[_MESSAGE_INDEX]): kind_of(renamed.payload or ())
        for raw, renamed in zip(recording_of(run).records, records_with_current_names(run), strict=True)
        if renamed.code in (codes.DELIVER, codes.LOST)
    }
    return [kind if kind in names.values() else names.get(kind, kind) for kind in kinds]


def _delivered_or_lost(run: Run, records: Sequence[TraceRecord]) -> Iterable[MessageRow]:
    has_duplicates = run.counts.duplicated > 0
    seen: set[tuple[object, ...]] = set()
    for record, renamed in zip(recording_of(run).records, records, strict=True):
        if record[1] not in (codes.DELIVER, codes.LOST):
            continue
        t_ns, code, source, target, sent_ns, cause, message = record[:7]
        encoded = ENCODER.encode(message)
        fate = "delivered" if code == codes.DELIVER else renamed.loss_reason
        if has_duplicates:
            key = (source, target, sent_ns, cause, encoded)
            if fate == "delivered" and key in seen:
                fate = "duplicate"
            seen.add(key)
        at = t_ns if code == codes.DELIVER else None
        kind = kind_of(renamed.payload or ())
        yield sent_ns, at, source, target, kind, len(encoded) + _HEADER_BYTES, fate, renamed.number, cause, t_ns


def _in_flight(run: Run) -> Iterable[MessageRow]:
    for number, message in enumerate(recording_of(run).in_flight, run.counts.events + 1):
        encoded = ENCODER.encode(message.message)
        size = len(encoded) + _HEADER_BYTES
        yield (
            message.sent_ns,
            None,
            message.source,
            message.target,
            message.kind,
            size,
            "in flight",
            number,
            message.cause,
            run.virtual_ns,
        )


def _responsible_faults(fired: Sequence[FiredFault], row: MessageRow) -> str | None:
    sent_ns, _, source, target, _, _, fate, _, _, ended_ns = row
    kinds = [verb for verb, fault in FAULTS.items() if fate in fault.message_fates]
    if not kinds:
        return None
    ids = [
        fault.id
        for fault in fired
        if fault.kind in kinds
        and fault.inject_ns <= ended_ns
        and (fault.heal_ns is None or fault.heal_ns >= sent_ns)
        and (source in fault.targets or target in fault.targets)
    ]
    return " or ".join(ids) if ids else None if fate in ("cut", "down") else "network"
