"""Checks that no two clients hold a lease at the same time, and that fencing tokens increase.

A client certainly holds a lease once its `acquire` has returned. The hold ends when the client calls `release`, or at
the earliest possible expiry. That expiry is the time at which `acquire` was called, plus the lease's time to live. All
times are true simulated times, without clock drift.
"""

from collections.abc import Hashable, Iterator
from dataclasses import dataclass

from sim.checks.check import Check, RunRecord
from sim.checks.history import History, Op
from sim.checks.notation import format_name
from sim.checks.timeline import format_op
from sim.checks.values import strict_key, strictly_equal  # 1, True and 1.0 get different keys
from sim.checks.verdict import Verdict
from sim.world.units import format_ns


@dataclass(frozen=True, slots=True)
class Hold:
    """An interval in which the client of `acquire` certainly held the lease."""

    acquire: Op
    since_ns: int
    until_ns: int


class Lease(Check):
    """Leases that last `ttl` ns must not overlap. Every operation except `release` counts as an acquire."""

    name = "lease"

    def __init__(self, ttl: int) -> None:
        self._ttl = ttl

    def conclude(self, record: RunRecord) -> Verdict:
        return judge_lease(record.history, self._ttl)


def judge_lease(history: History, ttl: int) -> Verdict:
    """Check acquires and releases in O(n log n). The verdict is unknown unless two clients competed for a lease."""
    by_key: dict[Hashable, list[Hold]] = {}
    contenders: dict[Hashable, dict[Hashable, None]] = {}
    for key, hold in _holds(history, ttl):
        by_key.setdefault(key, []).append(hold)
    for op in history:
        if op.f != "release" and op.outcome == "ok":  # `op.f` is the operation's name
            contenders.setdefault(strict_key(op.key), {})[strict_key(_holder(op))] = None
    for holds in by_key.values():
        violation = _overlap(holds) or _token_regression(holds)
        if violation is not None:
            earlier, other, sentence = violation
            ops = (earlier.acquire.op, other.acquire.op)
            return Verdict(
                Lease.name,
                "fail",
                sentence,
                kind="history",
                algorithm="intervals",
                work=0,
                involved=ops,
                at_ns=other.since_ns,
            )
    count = sum(map(len, by_key.values()))
    if not count:
        return Verdict(Lease.name, "unknown", "no lease was acquired", kind="history", algorithm="intervals")
    if all(len(contenders[key]) < 2 for key in by_key):
        sentence = "only the holder of a lease requested it, so nothing was judged"
        return Verdict(Lease.name, "unknown", sentence, kind="history", algorithm="intervals")
    return Verdict(
        Lease.name, "pass", f"{count:,} leases, none held by two clients at once", kind="history", algorithm="intervals"
    )


def _holds(history: History, ttl: int) -> Iterator[tuple[Hashable, Hold]]:
    """Yield the key and the interval of each successful acquire.

    A release that failed or returned False does not end the hold. A slow acquire can return after the earliest possible
    expiry. Its interval is then empty, and only its fencing token is checked.
    """
    ends: dict[tuple[Hashable, Hashable], int] = {}
    for op in reversed(history.ops):
        key_holder = (strict_key(op.key), strict_key(_holder(op)))
        if op.f == "release":
            if op.outcome != "fail" and op.result is not False:
                ends[key_holder] = op.call_ns
        elif op.outcome == "ok" and op.result is not False and op.ret_ns is not None:
            until = min(op.call_ns + ttl, ends.get(key_holder, op.call_ns + ttl))
            yield key_holder[0], Hold(op, op.ret_ns, max(op.ret_ns, until))


def _overlap(holds: list[Hold]) -> tuple[Hold, Hold, str] | None:
    """Find overlapping holds of different clients."""
    last: Hold | None = None  # the hold that ends last so far
    other: Hold | None = None  # the hold that ends last among the other clients
    for hold in sorted(holds, key=lambda hold: hold.since_ns):
        rival = other if last is not None and _same_holder(last, hold) else last
        if rival is not None and hold.since_ns < min(rival.until_ns, hold.until_ns):
            sentence = (
                f"{format_op(hold.acquire)} gave {format_name(_holder(hold.acquire))} the lease at "
                f"{format_ns(hold.since_ns)}, but {format_name(_holder(rival.acquire))} certainly held it from "
                f"{format_ns(rival.since_ns)} to {format_ns(rival.until_ns)} ({format_op(rival.acquire)})"
            )
            return rival, hold, sentence
        if last is None or hold.until_ns > last.until_ns:
            last, other = hold, other if last is None or _same_holder(last, hold) else last
        elif not _same_holder(last, hold) and (other is None or hold.until_ns > other.until_ns):
            other = hold
    return None


def _token_regression(holds: list[Hold]) -> tuple[Hold, Hold, str] | None:
    """Find a fencing token that did not increase.

    A token must exceed every token that was granted before its acquire was called. The exception is that a holder may
    get its own token again.
    """
    granted = sorted((hold for hold in holds if type(hold.acquire.result) is int), key=lambda hold: hold.since_ns)
    requested = sorted(granted, key=lambda hold: hold.acquire.call_ns)
    highest: list[Hold] = []  # holds with the greatest token so far; two different holders are enough
    at = 0
    for hold in requested:
        while at < len(granted) and granted[at].since_ns < hold.acquire.call_ns:
            new = granted[at]
            if not highest or _token(new) > _token(highest[0]):
                highest = [new]
            elif _token(new) == _token(highest[0]) and not _same_holder(new, highest[0]):
                highest = [highest[0], new]
            at += 1
        for earlier in highest:
            if _token(hold) < _token(earlier) or (_token(hold) == _token(earlier) and not _same_holder(hold, earlier)):
                sentence = (
                    f"{format_op(hold.acquire)} was asked for at {format_ns(hold.acquire.call_ns)}, after "
                    f"{format_op(earlier.acquire)} had been granted, but its token is not greater"
                )
                return earlier, hold, sentence
    return None


def _same_holder(earlier: Hold, other: Hold) -> bool:
    return strictly_equal(_holder(earlier.acquire), _holder(other.acquire))


def _token(hold: Hold) -> int:
    assert type(hold.acquire.result) is int, "only tokens are compared"
    return hold.acquire.result


def _holder(op: Op) -> object:
    return op.client if op.arg is None else op.arg
