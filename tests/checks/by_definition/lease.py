"""Leases second by second: who certainly held one, and whose token was granted before whose was asked for."""

import random
from itertools import combinations, permutations

from sim.checks.consistency.lease import judge_lease
from sim.checks.history import NEVER_RETURNED, History, Op
from tests.checks.by_definition import Case
from tests.checks.histories import SECOND

TTL = 6


def lease_case(seed: int) -> Case:
    """Up to three clients acquire and release one lease, one operation after the other each."""
    chance = random.Random(seed)
    events: list[tuple[float, int, int]] = []
    calls = []
    free = dict.fromkeys("abc"[: 2 + seed % 2], 0)
    for number in range(chance.randrange(2, 7)):
        client = chance.choice(list(free))
        call = free[client] + chance.randrange(1, 5)
        ret = call + chance.choice([1, 1, 2, 7])
        free[client] = ret
        f = chance.choice(["acquire", "acquire", "release"])
        outcome = chance.choice(["ok", "ok", "ok", "fail", "unknown"])
        result = chance.choice([True, False, None]) if f == "release" else chance.choice([False, True, 1, 2, 3])
        calls.append((client, f, outcome, result if outcome == "ok" else None, call, ret))
        events += [(call + number / 100, number, 0), (ret - 0.5 + number / 100, number, 1)]
    places = {(number, end): place for place, (_, number, end) in enumerate(sorted(events))}
    ops = []
    for number, (client, f, outcome, result, call, ret) in enumerate(calls):
        done = outcome != "unknown"
        after = places[number, 1] if done else NEVER_RETURNED
        ops.append(
            Op(number, number, client, f, "l", None, result, outcome, places[number, 0], after,  # type: ignore[arg-type]
               call * SECOND, ret * SECOND if done else None)
        )  # fmt: skip
    history = History(sorted(ops, key=lambda op: op.call))
    return Case(defined(list(history)), judge_lease(history, TTL * SECOND).status, history.ops)


def defined(ops: list[Op]) -> str:
    """What the promise says, pair by pair."""
    got = [op for op in ops if op.f == "acquire" and op.outcome == "ok" and op.result is not False]
    for one, other in combinations(got, 2):
        if one.client != other.client and held(one, ops) & held(other, ops):
            return "fail"
    for one, other in permutations(got, 2):
        tokens = type(one.result) is int and type(other.result) is int
        if tokens and one.ret_ns < other.call_ns and not rises(one, other):  # type: ignore[operator]
            return "fail"
    asked = {op.client for op in ops if op.f == "acquire" and op.outcome == "ok"}
    return "pass" if got and len(asked) > 1 else "unknown"


def rises(one: Op, other: Op) -> bool:
    """Whether the second token is greater, or the same one for the same client."""
    same = one.client == other.client and one.result == other.result
    return same or other.result > one.result  # type: ignore[operator]


def held(got: Op, ops: list[Op]) -> set[int]:
    """The seconds in which a lease was certainly held by who got it."""
    seconds: set[int] = set()
    for second in range(got.ret_ns // SECOND, got.call_ns // SECOND + TTL):  # type: ignore[operator]
        released = any(
            op.f == "release" and op.client == got.client and op.call > got.call and op.call_ns <= second * SECOND
            and op.outcome != "fail" and op.result is not False
            for op in ops
        )  # fmt: skip
        if not released:
            seconds.add(second)
    return seconds
