"""Exports a run as a Mermaid sequence diagram of the 60 most relevant messages.

All text uses Mermaid's entity codes (``#59;`` for a semicolon), so user data cannot become diagram syntax.
"""

from collections.abc import Iterator

from reports.page.causal_trace import causal_records, main_verdict
from reports.page.payloads import payload_text, payload_type
from reports.page.recording import Recording
from reports.page.text import escape_and_truncate, escape_and_truncate_end
from sim.explore.traces.records import TraceRecord
from sim.world import trace as codes
from sim.world.units import format_ns

MESSAGES_MAX = 60
_UNESCAPED_CHARACTERS = frozenset("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789 .,_-'/()=")
_LABEL_MAX = 80


def mermaid(recording: Recording) -> bytes:
    recording.use_model_names()  # format messages with the type and field names of this run's models
    shown = _select_records(recording)
    nodes = [
        name
        for name in recording.nodes
        if any(name in (record.source, record.target) for record in shown if _is_message(record))
    ]
    alias = {name: f"p{number}" for number, name in enumerate(nodes)}
    lines = ["sequenceDiagram"]
    lines += [f"    participant {alias[name]} as {escape_mermaid(escape_and_truncate(name, 40))}" for name in nodes]
    lines += [f"    {line}" for line in _opening_notes(recording, shown, alias)]
    for record in shown:
        lines += [f"    {line}" for line in _lines(record, alias)]
    return ("\n".join(lines) + "\n").encode()


def escape_mermaid(text: str) -> str:
    """Escape Mermaid's special characters and its keyword `end`."""
    encoded = "".join(char if char in _UNESCAPED_CHARACTERS else f"#{ord(char)};" for char in text).strip()
    bare = encoded.lower() == "end" or not encoded
    return f"#{ord(encoded[0])};{encoded[1:]}" if bare and encoded else encoded or "#32;"


def _is_message(record: TraceRecord) -> bool:
    return record.code in (codes.DELIVER, codes.LOST)


def _select_records(recording: Recording) -> list[TraceRecord]:
    """Select the messages that caused a check's violation. Fill the remaining room with the last ones before it.

    If there is no violation, select the last messages of the run. In both cases, add the faults, crashes and restarts
    that occurred among the selected messages.
    """
    verdict = main_verdict(recording)
    causal = {record.number: record for record in causal_records(recording, verdict)}
    end = recording.run.virtual_ns if verdict is None or verdict.at_ns is None else verdict.at_ns
    messages = [record for record in recording.records if _is_message(record) and record.t_ns <= end]
    messages = messages or [record for record in recording.records if _is_message(record)]
    ranked = sorted(messages, key=lambda record: (record.number not in causal, -record.number))[:MESSAGES_MAX]
    if not ranked:
        return []
    first = min(record.t_ns for record in ranked)
    names = {name for record in ranked for name in (record.source, record.target)}
    # NODE records are starts, crashes and pauses. EMIT records are the events that nodes report to the checks.
    others = [
        record
        for record in recording.records
        if first <= record.t_ns <= end
        and (record.code == codes.FAULT or (record.code in (codes.NODE, codes.EMIT) and record.node in names))
        and (record.code != codes.EMIT or record.number in causal)
    ]
    cited = [record for record in causal.values() if record.internal_ops and record.code == codes.WAKE]
    others += [record for record in cited if record.node in names]
    return sorted([*ranked, *others], key=lambda record: record.number)


def _opening_notes(recording: Recording, shown: list[TraceRecord], alias: dict[str, str]) -> Iterator[str]:
    """Yield a title note, and a note for each fault that is already active when the diagram begins."""
    if not alias:
        return
    over = _note_span(list(alias.values()))
    run = recording.run
    total = sum(map(_is_message, recording.records))
    count = sum(map(_is_message, shown))
    part = f", {count} of {total} messages" if count < total else ""
    scenario = escape_mermaid(escape_and_truncate(run.scenario, 60))
    yield f"Note over {over}: {scenario} seed {run.seed}{escape_mermaid(part)}"
    for fault in run.fired:
        if shown and fault.inject_ns < shown[0].t_ns and (fault.heal_ns is None or fault.heal_ns > shown[0].t_ns):
            yield _fault_note(fault.kind, fault.targets, f"since {format_ns(fault.inject_ns)}", alias)


def _lines(record: TraceRecord, alias: dict[str, str]) -> Iterator[str]:
    if _is_message(record):
        source, target = (alias[name] for name in (record.source, record.target))
        arrow = "->>" if record.code == codes.DELIVER else "-x"
        content = payload_text(record)
        label = f"{escape_and_truncate(payload_type(record), 40)}" + (f" {content}" if content else "")
        yield f"{source}{arrow}{target}: {escape_mermaid(escape_and_truncate_end(label, _LABEL_MAX))}"
    elif record.code == codes.FAULT:
        _fault_id, action, kind, targets = record.fields
        verb = {"inject": "begins", "heal": "ends", "skip": "finds no target"}.get(action, action)
        yield _fault_note(kind, tuple(targets), f"{verb} at {format_ns(record.t_ns)}", alias)
    else:
        text = escape_and_truncate_end(record.describe(), _LABEL_MAX)
        yield f"Note over {alias[record.node]}: {escape_mermaid(text)}"


def _fault_note(kind: str, targets: tuple[str, ...], when: str, alias: dict[str, str]) -> str:
    over = [alias[name] for name in targets if name in alias]
    label = escape_and_truncate_end(f"{kind} {', '.join(targets)} {when}", _LABEL_MAX)
    return f"Note over {_note_span(over or list(alias.values()))}: {escape_mermaid(label)}"


def _note_span(aliases: list[str]) -> str:
    """Format the range of participants that a note spans."""
    ordered = sorted(aliases, key=lambda name: int(name[1:]))
    return ordered[0] if len(ordered) == 1 else f"{ordered[0]},{ordered[-1]}"
