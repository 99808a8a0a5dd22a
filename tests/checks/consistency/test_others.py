"""Sequential consistency agrees with trying every order; leases overlap or not by true time."""

from dataclasses import replace
from itertools import permutations

import pytest

from sim.checks.budget import Budget
from sim.checks.consistency.lease import judge_lease
from sim.checks.consistency.sequential import judge_sequential
from sim.checks.history import NEVER_RETURNED, History, Op
from sim.checks.specs import SPECS
from tests.checks.consistency.stores import SECOND, history, row, wild_history


def has_order(found: History) -> bool:
    """Whether some order of all operations keeps the order of each client and explains every read."""
    for order in permutations(found.ops):
        places = {one.op: place for place, one in enumerate(order)}
        if any(a.client == b.client and a.ret < b.call and places[a.op] > places[b.op] for a in order for b in order):
            continue
        held: dict[object, object] = {}
        for one in order:
            if one.f == "put":
                held[one.key] = one.arg
            elif held.get(one.key) != one.result:
                break
        else:
            return True
    return False


def test_sequential_consistency_agrees_with_trying_every_order() -> None:
    legal = 0
    for seed in range(250):
        found = wild_history(seed, 3 + seed % 4)
        verdict = judge_sequential(found, SPECS["kv"])
        if all(one.f == "put" for one in found):
            assert verdict.status == "unknown", f"seed {seed}: nothing was read"
            continue
        assert (verdict.status == "pass") == has_order(found), f"seed {seed}"
        legal += verdict.status == "pass"
    assert 50 < legal < 240


def test_a_stale_read_is_sequentially_consistent_and_a_swapped_order_is_not() -> None:
    stale = history(("a", "put", "x", 1), ("a", "put", "x", 2), ("b", "get", "x", 1))
    assert judge_sequential(stale, SPECS["kv"]).status == "pass"
    crossed = history(("a", "put", "x", 1), ("b", "put", "y", 1), ("a", "get", "y", None), ("b", "get", "x", None))
    verdict = judge_sequential(crossed, SPECS["kv"])
    assert (verdict.status, verdict.detail) == (
        "fail",
        "no order of 4 operations keeps the order of every client and explains all results",
    )


def test_it_is_not_local_so_keys_are_searched_together() -> None:
    """Each key alone has an order, but the two orders contradict each other."""
    crossed = history(("a", "put", "x", 1), ("b", "put", "y", 1), ("a", "get", "y", None), ("b", "get", "x", None))
    for key in "xy":
        assert judge_sequential(History(crossed.only(key)), SPECS["kv"]).status == "pass"
    assert judge_sequential(crossed, SPECS["kv"]).status == "fail"


def test_a_budget_ends_it_in_unknown_and_an_unknown_write_is_optional() -> None:
    found = wild_history(3, 40)
    assert judge_sequential(found, SPECS["kv"], Budget(5)).status == "unknown"
    lost = History(
        [row(0, "a", "put", "x", 1, outcome="unknown"), row(1, "b", "get", "x", None), row(2, "b", "get", "x", 1)]
    )
    assert judge_sequential(lost, SPECS["kv"]).status == "pass"
    assert judge_sequential(History(), SPECS["kv"]).status == "unknown"


def lease(n: int, client: str, f: str, result: object, call: int, ret: int) -> Op:
    end = None if ret == NEVER_RETURNED else ret * SECOND
    return Op(n, ord(client), client, f, "l", None, result, "ok", 2 * n, 2 * n + 1, call * SECOND, end)


@pytest.mark.parametrize(
    ("ops", "said"),
    [
        ([lease(0, "a", "acquire", 1, 0, 1), lease(1, "b", "acquire", 2, 11, 12)], ""),
        (
            [
                lease(0, "a", "acquire", 1, 0, 1),
                lease(1, "a", "release", True, 3, 4),
                lease(2, "b", "acquire", 2, 4, 5),
            ],
            "",
        ),
        (
            [lease(0, "a", "acquire", 1, 0, 1), lease(1, "b", "acquire", 2, 4, 5)],
            "acquire#1 of 2 gave b the lease at 5s, but a certainly held it from 1s to 10s (acquire#0 of 1)",
        ),
        ([lease(0, "a", "acquire", 1, 0, 1), lease(1, "b", "acquire", False, 4, 5)], ""),
        (
            [lease(0, "a", "acquire", 2, 0, 1), lease(1, "b", "acquire", 1, 11, 12)],
            "acquire#1 of 1 was asked for at 11s, after acquire#0 of 2 had been granted, but its token is not greater",
        ),
    ],
)
def test_leases_are_judged_by_true_time(ops: list[Op], said: str) -> None:
    verdict = judge_lease(History(ops), 10 * SECOND)
    assert (verdict.status, verdict.detail) == (("fail", said) if said else ("pass", verdict.detail))


def test_a_holder_may_acquire_again_what_it_has() -> None:
    renewed = [lease(0, "a", "acquire", 1, 0, 1), lease(1, "a", "acquire", 1, 5, 6)]
    late = lease(2, "b", "acquire", 2, 12, 13)
    assert judge_lease(History([*renewed, late]), 10 * SECOND).detail.endswith(
        "a certainly held it from 6s to 15s (acquire#1 of 1)"
    )
    assert judge_lease(History([*renewed, lease(2, "b", "try", False, 7, 8)]), 10 * SECOND).status == "pass"
    alone = judge_lease(History(renewed), 10 * SECOND)
    assert (alone.status, alone.detail) == (
        "unknown",
        "only the holder of a lease requested it, so nothing was judged",
    )


def test_a_release_that_did_not_happen_ends_no_lease() -> None:
    held, taken = lease(0, "a", "acquire", 1, 0, 1), lease(2, "b", "acquire", 2, 4, 5)
    released = lease(1, "a", "release", True, 2, 3)
    assert judge_lease(History([held, released, taken]), 10 * SECOND).status == "pass"
    for unmade in (replace(released, outcome="fail", result=None), replace(released, result=False)):
        assert judge_lease(History([held, unmade, taken]), 10 * SECOND).status == "fail"


def test_what_a_client_did_after_an_unknown_operation_is_still_in_its_order() -> None:
    ops = [row(0, "a", "put", "x", 1), row(1, "a", "put", "x", 2, outcome="unknown"), row(2, "a", "get", "x", None)]
    ops[2] = replace(ops[2], process=7)
    assert judge_sequential(History(ops), SPECS["kv"]).status == "fail"
    assert judge_sequential(History(ops), SPECS["kv"], sessions="process").status == "pass"


def test_no_lease_is_unknown() -> None:
    assert judge_lease(History([lease(0, "a", "acquire", False, 0, 1)]), SECOND).status == "unknown"
