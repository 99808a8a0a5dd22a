"""Formats what the debugger finds at a moment, as lines of text and as JSON."""

from collections.abc import Iterator, Mapping
from itertools import takewhile
from operator import eq
from typing import Any

import msgspec

from sim.explore.debugger.moment import File, Moment, NodeView
from sim.explore.debugger.timeline import Sent, Timeline
from sim.explore.debugger.values import flattened, format_value
from sim.explore.debugger.what_if import Futures
from sim.explore.traces.records import TraceRecord
from sim.world import trace as codes
from sim.world.disk.records import newest_records
from sim.world.message import CallReply, CallRequest
from sim.world.units import format_count, format_ns

_BAR_WIDTH = 30


def record_line(record: TraceRecord, mark: str) -> str:
    return f"{mark} #{record.number}  {format_ns(record.t_ns)}  {record.describe()}"


def node_lines(name: str, view: NodeView, now_ns: int) -> Iterator[str]:
    again = f", incarnation {view.incarnation}" if view.incarnation > 1 else ""
    yield f"{name}  {view.actor}{', ' if view.actor else ''}{view.status}{again}"
    fields = flattened(view.fields)
    width = min(32, max(map(len, fields), default=0))
    yield from (f"    {path:<{width}}  {format_value(value, path)}" for path, value in fields.items())
    for timer in view.timers:
        due = "on a frozen clock" if timer.due_ns is None else f"at {format_ns(timer.due_ns)}"
        yield f"  timer {timer.name} {'is due' if timer.due_ns == now_ns else due}"
    yield from (f"  task {task}" for task in view.tasks)


def _message_text(sent: Sent) -> str:
    message = sent.message
    if isinstance(message, CallReply) and message.refused is not None:
        return f"Refused({message.refused!r})"
    return format_value(message.body if isinstance(message, (CallRequest, CallReply)) else message)


def message_line(timeline: Timeline, sent: Sent) -> str:
    number, fate = "", "still in flight at the end"
    if sent.record is not None:
        record = timeline.record(sent.record)
        verb = "handled" if record.code == codes.DELIVER else f"lost ({record.loss_reason})"
        number, fate = f"#{sent.record}  ", f"{verb} at {format_ns(record.t_ns)}"
        fate += "" if record.lie is None else f"; {record.lie}"
    text = (sent.record and timeline.record(sent.record).in_words) or _message_text(sent)
    return f"  {number}{sent.source} -> {sent.target}  {text}, sent at {format_ns(sent.sent_ns)}, {fate}"


def disk_lines(files: Mapping[str, File]) -> Iterator[str]:
    for name, file in files.items():
        if file.current is None:
            yield f"  {name}  removed, but a power cut brings it back"
            continue
        if file.durable is None or file.durable == file.current:
            state = "lost in a power cut" if file.durable is None else "durable"
        else:
            same = sum(1 for _ in takewhile(bool, map(eq, file.current, file.durable)))
            state = f"pending from byte {same:,} on; a power cut leaves {format_count(len(file.durable), 'byte')}"
        yield f"  {name}  {format_count(len(file.current), 'byte')}, {state}"
    for kind, (current, durable) in _saved_records(files).items():
        yield f"  saved {kind}: {current}" + ("" if current == durable else f"; after a power cut: {durable}")


def _saved_records(files: Mapping[str, File]) -> dict[str, tuple[str, str]]:
    """Return the current and the durable content of what `disk.save` has stored."""
    current = newest_records({name: file.current or b"" for name, file in files.items()})
    durable = newest_records({name: file.durable or b"" for name, file in files.items()})
    return {kind: (format_value(current.get(kind)), format_value(durable.get(kind))) for kind in current | durable}


def futures_lines(found: Futures) -> Iterator[str]:
    yield f"futures that violate {found.check}, by the time at which another seed takes over"
    for point in found.points:
        bar = "#" * round(point.share * _BAR_WIDTH)
        yield f"  {format_ns(point.t_ns):>10}  {point.failed:>4} of {point.runs}  {bar}".rstrip()
    if (rise := found.steepest_rise()) is not None:
        yield f"the share rises most in {format_ns(rise[0].t_ns)}..{format_ns(rise[1].t_ns)}"


def moment_as_json(moment: Moment, nodes: list[str]) -> dict[str, Any]:
    """Return the keys of `sim debug --json` that describe these nodes, and the messages to and from them."""
    return {
        "record": moment.record.number,
        "t_ns": moment.t_ns,
        "text": moment.record.describe(),
        "state": {name: _plain(moment.state[name]) for name in nodes},
        "status": {name: moment.nodes[name].status for name in nodes},
        "timers": {name: msgspec.to_builtins(moment.timers[name]) for name in nodes},
        "tasks": {name: moment.nodes[name].tasks for name in nodes},
        "disks": {name: {path: _file_as_json(file) for path, file in moment.disks[name].items()} for name in nodes},
        "messages": [
            {
                "source": one.source,
                "target": one.target,
                "sent_ns": one.sent_ns,
                "record": one.record,
                "text": _message_text(one),
            }
            for one in moment.messages
            if one.source in nodes or one.target in nodes
        ],
    }


def _file_as_json(file: File) -> dict[str, object]:
    return {
        "bytes": None if file.current is None else len(file.current),
        "durable_bytes": None if file.durable is None else len(file.durable),
        "pending": file.current != file.durable,
    }


def _plain(value: Any) -> Any:
    """Convert a copied value to JSON's types. What has none becomes text."""
    if value is None or isinstance(value, (bool, str)) or (type(value) in (int, float) and abs(value) < 10**300):
        return value
    if isinstance(value, msgspec.Struct):
        return {name: _plain(getattr(value, name)) for name in value.__struct_fields__}
    if isinstance(value, dict):
        keys = [key if isinstance(key, str) else format_value(key, limit=10**6) for key in value]
        if len(set(keys)) < len(keys):  # as for 1 and "1"
            keys = [format_value(key, limit=10**6) for key in value]
        return dict(zip(keys, map(_plain, value.values()), strict=True))
    if isinstance(value, (list, tuple, set, frozenset)):
        return [
            _plain(part) for part in (value if isinstance(value, (list, tuple)) else sorted(value, key=format_value))
        ]
    return value.hex() if isinstance(value, bytes) else format_value(value)
