"""The liveness check `eventually`: clients make progress again after the faults.

It judges the settle phase: the last part of a simulated run, in which all faults are healed.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Self

from sim.checks.check import Check, CheckContext, RunRecord
from sim.checks.history import Op
from sim.checks.verdict import Verdict
from sim.world.quantities import Duration
from sim.world.units import SECOND, format_ns


@dataclass(frozen=True)
class _Wait:
    """A client's wait for its first successful operation in the settle phase."""

    client: str
    since_ns: int
    """The time of the client's call, or the start of the settle phase if that is later."""
    pending_ns: int
    """The total time for which the client had an operation pending."""
    served_ns: int | None
    """The time of the first success, if any."""
    late: bool


class Progress(Check):
    """After all faults have healed, each client completes an operation within the given time.

    A client's timer starts at its first call in the settle phase. If an operation is pending when that phase begins,
    the timer starts then. A client is late in two cases:
    * Its operations were pending for longer than the limit in total.
    * An operation failed or timed out after the limit had passed.

    If a client stays idle for as long as the limit, its timer restarts at its next call.

    Example: ``eventually: {progress: 5s}``
    """

    per_system = False  # one instance judges all systems of the scenario

    def __init__(self, within: int = 5 * SECOND) -> None:
        self.name = "eventually progress"
        self._within = within
        self.settle_wanted_ns = 2 * within  # a client may be idle when the phase begins

    @classmethod
    def from_scenario(cls, _: CheckContext, /, progress: Duration) -> Self:
        return cls(progress)

    def conclude(self, record: RunRecord) -> Verdict:
        settle_start_ns, duration = record.settle_ns, record.end_ns - record.settle_ns
        if not record.clients:
            return Verdict(self.name, "unknown", "there are no clients", kind="liveness")
        if self._within > duration:
            expected = f"less than the {format_ns(self._within)} to wait for"
            message = (
                f"the settle phase lasts {format_ns(duration)}, {expected}"
                if duration > 0
                else "the run ended before all faults had healed"
            )
            return Verdict(self.name, "unknown", message, kind="liveness")
        ops: dict[str, list[Op]] = {client: [] for client in record.clients}
        for op in record.history:
            if op.client in ops:
                ops[op.client].append(op)
        waits = {client: _measure_wait(record, client, client_ops, self._within) for client, client_ops in ops.items()}
        late = [wait for wait in waits.values() if wait is not None and wait.late]
        if late:
            return Verdict(
                self.name,
                "fail",
                self._format_late(late),
                kind="liveness",
                at_ns=late[0].since_ns + self._within,
                variant="late",
            )
        idle = [client for client, wait in waits.items() if wait is None or wait.served_ns is None]
        if idle:
            more = "" if len(idle) == 1 else f" and {len(idle) - 1} more"
            message = f"{idle[0]}{more} made no request from {format_ns(settle_start_ns)} on, or too late to tell"
            return Verdict(self.name, "unknown", message, kind="liveness")
        slowest = max(wait.pending_ns for wait in waits.values() if wait is not None)
        return Verdict(
            self.name,
            "pass",
            f"every client within {format_ns(slowest)}, from {format_ns(settle_start_ns)} on",
            kind="liveness",
        )

    def _format_late(self, late: list[_Wait]) -> str:
        first = late[0]
        done = first.served_ns
        outcome = "completed nothing" if done is None else f"completed an operation only at {format_ns(done)}"
        more = "" if len(late) == 1 else f", nor did {len(late) - 1} more in time"
        return (
            f"expected within {format_ns(self._within)} of {format_ns(first.since_ns)}; {first.client} {outcome}{more}"
        )


def _measure_wait(record: RunRecord, client: str, ops: Sequence[Op], within: int) -> _Wait | None:
    """Measure the wait of one client from its operations in call order. Return None if it called nothing."""
    settle_start_ns = record.settle_ns
    successes = [
        op.ret_ns for op in ops if op.outcome == "ok" and op.ret_ns is not None and op.ret_ns >= settle_start_ns
    ]
    served = min(successes, default=None)
    since: int | None = None
    last_end_ns = pending = 0
    for op in ops:
        begin, end = max(op.call_ns, settle_start_ns), _end_ns(record, op)
        if end < settle_start_ns or (served is not None and begin > served):
            continue
        if since is None or begin - last_end_ns >= within:
            since, last_end_ns, pending = begin, begin, 0
        done = served is not None and end >= served
        end = served if done and served is not None else end
        pending += max(0, end - max(begin, last_end_ns))
        last_end_ns = max(last_end_ns, end)
        if pending > within or (not done and end > since + within):
            return _Wait(client, since, pending, served, late=True)
    return None if since is None else _Wait(client, since, pending, served, late=False)


def _end_ns(record: RunRecord, op: Op) -> int:
    """Return when the client stopped waiting, or the time of the call if that was not recorded."""
    if op.ret_ns is not None:
        return op.ret_ns
    # `given_up` maps an operation's id to the time at which its client gave up.
    return op.call_ns if record.given_up is None else record.given_up.get(op.op, record.end_ns)
