"""Draws client operations as bars in plain text, followed by the faults that were active at the time."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from sim.checks.history import NEVER_RETURNED, Op
from sim.checks.impact import Impact
from sim.checks.notation import format_arguments, format_short
from sim.checks.verdict import InternalOp
from sim.world.units import format_ns

if TYPE_CHECKING:
    from sim.checks.transactions.transaction import Transaction

_WIDTH = 48
_TAKING_VERBS = ("get", "read", "list", "scan", "dequeue", "acquire")
"""After any other verb, "of 17" would read as an argument."""
_NO_VALUE_VERBS = frozenset(("acquire", "delete", "release", "try"))
"""Verbs that read no value, so a result of None is not printed."""


@dataclass(frozen=True, slots=True)
class FaultSpan:
    """A fault and the interval in which it was active, in simulated ns. `until_ns` is None if it never ended.

    If `timed` is false, the history has no timestamps and the numbers are event indices.
    """

    text: str
    since_ns: int
    until_ns: int | None
    timed: bool = True
    damaged: tuple[str, ...] = ()
    """The nodes on whose disks the fault may have destroyed synced data."""
    kind: str = ""
    """The fault's name in scenarios, such as `crash`. It is empty for imported histories."""
    targets: tuple[str, ...] = ()
    impact: Impact | None = None
    """What the fault can do. If None, checks assume the worst of its kind."""

    def covers(self, from_ns: int, to_ns: int) -> bool:
        """Return whether the fault was active at any time in the interval."""
        return self.since_ns <= to_ns and (self.until_ns is None or self.until_ns >= from_ns)

    def __str__(self) -> str:
        format_time = format_ns if self.timed else "event {}".format
        end = "the end" if self.until_ns is None else format_time(self.until_ns)
        return f"{self.text}, {format_time(self.since_ns)} to {end}"


def timeline(ops: Sequence[Op], faults: Sequence[FaultSpan] = ()) -> list[str]:
    """Return a line for each operation in call order, and then a line for each active fault.

    The horizontal axis is the order of events, not time, so that short overlaps stay visible.
    """
    # `op.call` and `op.ret` are positions in the sequence of all calls and returns.
    ops = sorted(ops, key=lambda op: op.call)
    events = sorted({*(op.call for op in ops), *(op.ret for op in ops if op.ret < NEVER_RETURNED)})
    step = max(1, min(6, _WIDTH // max(1, len(events))))
    column = {event: i * step for i, event in enumerate(events)}
    end = len(events) * step
    names = [format_op(op) for op in ops]
    name_width = max(map(len, names), default=0)
    client_width = max((len(op.client) for op in ops), default=0)
    lines = [
        f"{op.client:<{client_width}}  {name:<{name_width}}  "
        f"{_bar(column[op.call], column.get(op.ret), end)}  {_format_times(op)}".rstrip()
        for op, name in zip(ops, names, strict=True)
    ]
    return lines + [f"fault: {fault}" for fault in active_faults(ops, faults)]


def active_faults(ops: Sequence[Op], faults: Sequence[FaultSpan]) -> list[FaultSpan]:
    """Return the faults that were active between the first call and the last return."""
    if not ops:
        return []
    first = min(op.call_ns for op in ops)
    last = max(op.call_ns if op.ret_ns is None else op.ret_ns for op in ops)
    return [fault for fault in faults if fault.covers(first, last)]


def format_op(op: Op | InternalOp) -> str:
    """Format an operation without its client. The text starts with its verb, `op.f`.

    ``put(18)#74`` is operation number 74, a put of 18. ``get#83 of 17`` is a get that returned 17.
    """
    if isinstance(op, InternalOp):
        return op.text
    arg = format_arguments(op.arg)
    if op.outcome != "ok":
        return f"{op.f}{arg}#{op.op} ?"
    if op.arg is None and (op.result is not None or op.f not in _NO_VALUE_VERBS):
        return f"{op.f}#{op.op} {'of' if op.f in _TAKING_VERBS else '->'} {format_short(op.result, 40)}"
    result = "" if op.result is None or op.result is True else f" -> {format_short(op.result, 40)}"
    return f"{op.f}{arg}#{op.op}{result}"


def format_id(op: Op) -> str:
    """Format an operation's verb and number: ``put#74``."""
    return f"{op.f}#{op.op}"


def format_culprit(op: Op, did: str, *, is_stale: bool = False) -> str:
    """Begin the sentence of a violation: ``get#83 by c1 read 17 at 1.5s``. `did` is the part ``read 17``.

    The time is that of the return. If the operation `is_stale`, it is that of the call, which is what came too late.
    """
    time = format_call_time(op) if is_stale or op.ret_ns is None else format_return_time(op)
    return f"{format_id(op)} by {op.client} {did} {'after' if op.ret_ns is None else 'at'} {time}"


def _bar(begin: int, end: int | None, width: int) -> str:
    if end is None:
        return " " * begin + "[" + "=" * (width - begin - 1) + ">"
    return " " * begin + "[" + "=" * (end - begin - 1) + "]" + " " * (width - end)


def format_call_time(op: "Op | Transaction") -> str:
    """Format the time of the call, or its event index if the history has no timestamps."""
    return f"event {op.call}" if _is_untimed(op) else format_ns(op.call_ns)


def format_return_time(op: "Op | Transaction") -> str:
    return "never" if op.ret_ns is None else f"event {op.ret}" if _is_untimed(op) else format_ns(op.ret_ns)


def _is_untimed(op: "Op | Transaction") -> bool:
    return op.call == op.call_ns and op.ret_ns in (None, op.ret)


def _format_times(op: Op) -> str:
    return (
        f"{format_call_time(op)} never returned"
        if op.ret_ns is None
        else f"{format_call_time(op)} to {format_return_time(op)}"
    )
