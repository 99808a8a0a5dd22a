"""Exports a run as Chrome trace events, for Perfetto and chrome://tracing.

Each node becomes a thread. Threads are grouped into processes by zone if there are several zones, and otherwise by
system. Timestamps are fractional microseconds.

A node's handler for a message or timer takes no virtual time, but a flow arrow needs a span to attach to. A handler's
span therefore lasts until the node's next handler, but at most one microsecond.

An event's phase `ph` is X for a span, i for an instant, s or f for the start or finish of a flow, b or e for the
beginning or end of an async span, C for a counter, and M for metadata.

Format: "Trace Event Format" (Google), https://docs.google.com/document/d/1CvAClvFfyA5R-PhYUmn5OOQtYMH4h6I0nSsKchNAySU
"""

import json
from collections.abc import Iterator
from itertools import pairwise

from reports.page.bands import state_variables
from reports.page.clock import NS_PER_MICROSECOND
from reports.page.payloads import payload_text, payload_type
from reports.page.recording import Recording
from reports.page.text import escape_and_truncate
from sim.explore.traces.records import TraceRecord
from sim.world import trace as codes

TraceEvent = dict[str, object]
_FAULTS, _CLIENTS = "faults", "operations"
# WAKE means that a task resumes. NODE means that a node starts, crashes, pauses or resumes.
_HANDLER_CODES = (codes.DELIVER, codes.TIMER, codes.WAKE, codes.NODE)
_SPAN_MAX_NS = 1_000


def perfetto(recording: Recording) -> bytes:
    recording.use_model_names()  # format messages with the type and field names of this run's models
    run = recording.run
    spans = _Spans(recording)
    events = [*_name_events(recording), *_handlers(recording, spans), *_flows(recording, spans), *_faults(recording)]
    events += [*_operations(recording), *_counters(recording)]
    trace = {
        "displayTimeUnit": "ms",
        "otherData": {
            "scenario": escape_and_truncate(run.scenario),
            "seed": str(run.seed),
            "fingerprint": run.fingerprint,
            "verdict": run.verdict,
        },
        "traceEvents": events,
    }
    return json.dumps(trace, separators=(",", ":"), ensure_ascii=True).encode()


def _us(ns: int) -> float | int:
    return ns // 1_000 if ns % 1_000 == 0 else ns / 1_000


def _thread_ids(recording: Recording) -> dict[str, tuple[int, int]]:
    """Return each node's process and thread id. Both count from 1."""
    groups: dict[str, int] = {}
    ids = {}
    for thread, name in enumerate(recording.nodes, 1):
        process = groups.setdefault(_process_name(recording, name), len(groups) + 1)
        ids[name] = (process, thread)
    return ids


def _process_name(recording: Recording, name: str) -> str:
    zones = set(recording.zones.values())
    return recording.zones.get(name, "") if len(zones) > 1 else recording.systems.get(name, "nodes")


def _name_events(recording: Recording) -> Iterator[TraceEvent]:
    thread_ids = _thread_ids(recording)
    for process, group in {thread_ids[name][0]: _process_name(recording, name) for name in recording.nodes}.items():
        yield _metadata_event("process_name", process, 0, escape_and_truncate(group or "nodes"))
    for name, (process, thread) in thread_ids.items():
        yield _metadata_event("thread_name", process, thread, escape_and_truncate(name))


def _metadata_event(kind: str, process: int, thread: int, name: str) -> TraceEvent:
    return {"ph": "M", "name": kind, "pid": process, "tid": thread, "ts": 0, "args": {"name": name}}


class _Spans:
    """Lays out the handlers' spans, in ns. Handlers that ran at the same instant on one node are drawn in sequence.

    Perfetto attaches a flow to the topmost slice at its timestamp. An instant event at the start of a span would
    capture the flow, so instant events go in the middle.
    """

    def __init__(self, recording: Recording) -> None:
        self.send_times: dict[str, set[int]] = {name: set() for name in recording.nodes}
        """The send times of each node's delivered messages."""
        self._begin: dict[int, int] = {}
        self._width: dict[tuple[str, int], int] = {}
        # node -> time -> the record numbers of the handlers that ran then
        at: dict[str, dict[int, list[int]]] = {name: {} for name in recording.nodes}
        for record in recording.records:
            if record.code == codes.DELIVER:
                self.send_times[record.source].add(record.sent_ns)
            if record.code in (*_HANDLER_CODES, codes.EMIT) and record.node in at:
                handled = at[record.node].setdefault(record.t_ns, [])
                if _is_span(record):
                    handled.append(record.number)
        for name, handlers_at in at.items():
            moments = sorted({*handlers_at, *self.send_times[name]})
            gaps = {now: min(_SPAN_MAX_NS, after - now) for now, after in pairwise(moments)}
            for now in moments:
                handled = handlers_at.get(now, [])
                width = self._width[name, now] = max(1, gaps.get(now, _SPAN_MAX_NS) // max(1, len(handled)))
                fits = width * len(handled) <= gaps.get(now, _SPAN_MAX_NS)  # if not, all spans begin at `now`
                self._begin |= {number: now + (index * width if fits else 0) for index, number in enumerate(handled)}

    def width(self, node: str, at: int) -> int:
        return self._width[node, at]

    def begin(self, record: int | None, at: int) -> int:
        """Return the start of a record's span, or `at` if it has no span."""
        return at if record is None else self._begin.get(record, at)

    def middle(self, node: str, cause: int | None, at: int) -> float:
        """Return the middle of the span that caused an instant event."""
        return max(self.begin(cause, at), at) + self._width.get((node, at), 0) / 2


def _is_span(record: TraceRecord) -> bool:
    return record.code in _HANDLER_CODES and (record.code != codes.NODE or record.node_action == "start")


def _handlers(recording: Recording, spans: _Spans) -> Iterator[TraceEvent]:
    """Yield spans for handlers and delayed sends, and instants for emitted events, crashes and pauses."""
    thread_ids = _thread_ids(recording)
    drawn: dict[str, set[int]] = {name: set() for name in recording.nodes}
    for record in recording.records:
        if record.code not in (*_HANDLER_CODES, codes.EMIT) or record.node not in thread_ids:
            continue
        process, thread = thread_ids[record.node]
        width = spans.width(record.node, record.t_ns)
        if _is_span(record):
            drawn[record.node].add(record.t_ns)
            at = spans.begin(record.number, record.t_ns) / 1_000
        else:
            at = min(spans.middle(record.node, record.cause, record.t_ns), recording.run.virtual_ns) / 1_000
        yield {**_trace_event(record, width), "ts": int(at) if at.is_integer() else at, "pid": process, "tid": thread}
    # A message is sent only after its handler's disk writes are durable. The handler's span may have ended by then,
    # so the flow arrow needs another span to start from.
    for name, sent in spans.send_times.items():
        process, thread = thread_ids[name]
        for moment in sorted(sent - drawn[name]):
            width = _us(spans.width(name, moment))  # type: ignore[assignment]
            late: TraceEvent = {"ph": "X", "name": "send", "cat": "send", "ts": _us(moment), "dur": width}
            yield {**late, "pid": process, "tid": thread}


def _trace_event(record: TraceRecord, width: int) -> TraceEvent:
    args: TraceEvent = {"record": record.number}
    if record.code == codes.EMIT:
        args["contents"] = payload_text(record)
        return {
            "ph": "i",
            "s": "t",
            "name": escape_and_truncate(payload_type(record), 80),
            "cat": "event",
            "ts": _us(record.t_ns),
            "args": args,
        }
    if record.code == codes.NODE and record.node_action != "start":
        return {
            "ph": "i",
            "s": "t",
            "name": escape_and_truncate(record.node_action, 80),
            "cat": "node",
            "ts": _us(record.t_ns),
            "args": args,
        }
    if record.code == codes.DELIVER:
        name, args["contents"], args["from"] = (
            payload_type(record),
            payload_text(record),
            escape_and_truncate(record.source, 80),
        )
    else:
        name = {codes.TIMER: "timer ", codes.WAKE: ""}.get(record.code, "") + str(record.fields[-1])
    span = {
        "name": escape_and_truncate(name, 80),
        "cat": "handler",
        "ts": _us(record.t_ns),
        "dur": _us(width),
        "args": args,
    }
    return {"ph": "X", **span}


def _flows(recording: Recording, spans: _Spans) -> Iterator[TraceEvent]:
    """Yield a flow for each delivered message, and an instant at the sender for each lost one."""
    thread_ids = _thread_ids(recording)
    for record in recording.records:
        if record.code not in (codes.DELIVER, codes.LOST):
            continue
        source_pid, source_tid = thread_ids[record.source]
        target_pid, target_tid = thread_ids[record.target]
        base: TraceEvent = {"name": escape_and_truncate(payload_type(record), 80), "cat": "message"}
        if record.code == codes.LOST:
            mark = spans.middle(record.source, record.cause, record.sent_ns)
            at = {"ts": min(mark, recording.run.virtual_ns) / 1_000, "pid": source_pid, "tid": source_tid}
            args = {
                "to": escape_and_truncate(record.target, 80),
                "why": record.loss_reason,
                "contents": payload_text(record),
            }
            yield {**base, **at, "ph": "i", "s": "t", "cat": "lost", "args": args}
            continue
        sender = recording.records[record.cause - 1] if record.cause else None
        sent_by_handler = sender is not None and sender.node == record.source and sender.t_ns == record.sent_ns
        start_ns = spans.begin(record.cause, record.sent_ns) if sent_by_handler else record.sent_ns
        end_ns = spans.begin(record.number, record.t_ns)
        yield {**base, "ph": "s", "id": record.number, "ts": _us(start_ns), "pid": source_pid, "tid": source_tid}
        yield {
            **base,
            "ph": "f",
            "bp": "e",
            "id": record.number,
            "ts": _us(end_ns),
            "pid": target_pid,
            "tid": target_tid,
        }


def _faults(recording: Recording) -> Iterator[TraceEvent]:
    """Yield faults as async spans, because they can overlap. Skipped faults are instants."""
    run, process = recording.run, len(recording.nodes) + 1
    yield _metadata_event("process_name", process, 0, _FAULTS)
    for number, fault in enumerate(run.fired, 1):
        end = run.virtual_ns if fault.heal_ns is None else fault.heal_ns
        args = {
            "targets": [escape_and_truncate(name, 80) for name in fault.targets],
            "effect": escape_and_truncate(fault.effect),
            "id": fault.id,
        }
        base: TraceEvent = {"cat": "fault", "name": fault.kind, "id": number, "pid": process, "tid": 1}
        yield {**base, "ph": "b", "ts": _us(fault.inject_ns), "args": {**args, "id": escape_and_truncate(fault.id, 80)}}
        yield {**base, "ph": "e", "ts": _us(max(end, fault.inject_ns))}
    for skipped in run.skipped:
        args = {"reason": escape_and_truncate(skipped.reason)}
        base = {"cat": "fault", "name": f"{skipped.kind} skipped", "pid": process, "tid": 1}
        yield {**base, "ph": "i", "s": "p", "ts": _us(skipped.at_ns), "args": args}


def _operations(recording: Recording) -> Iterator[TraceEvent]:
    """Yield a span per client operation, from its call to its return or the end of the run."""
    process = len(recording.nodes) + 2
    yield _metadata_event("process_name", process, 0, _CLIENTS)
    for op in recording.run.history:
        args = {
            "client": escape_and_truncate(op.client, 80),
            "key": escape_and_truncate(op.key, 80),
            "arg": escape_and_truncate(op.arg, 120),
        }
        args |= {"result": escape_and_truncate(op.result, 120), "outcome": op.outcome}
        base: TraceEvent = {
            "cat": "operation",
            "name": escape_and_truncate(op.f, 40),
            "id": op.op,
            "pid": process,
            "tid": 1,
        }
        end = recording.run.virtual_ns if op.ret_ns is None else op.ret_ns
        yield {**base, "ph": "b", "ts": _us(op.call_ns), "args": args}
        yield {**base, "ph": "e", "ts": _us(end)}


def _counters(recording: Recording) -> Iterator[TraceEvent]:
    """Yield each node's numeric state, such as its term and commit index."""
    thread_ids = _thread_ids(recording)
    for variable in state_variables(recording):
        if variable.words:  # the values are labels, not numbers
            continue
        for track in variable.tracks:
            name = recording.nodes[track.node]
            for at, value in zip(track.at, track.value, strict=True):
                label = f"{variable.name} {escape_and_truncate(name, 60)}"
                base: TraceEvent = {
                    "ph": "C",
                    "name": label,
                    "ts": _us(at * NS_PER_MICROSECOND),
                    "pid": thread_ids[name][0],
                    "tid": 0,
                }
                yield {**base, "args": {variable.name: value}}
