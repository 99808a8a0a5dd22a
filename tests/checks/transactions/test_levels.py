"""Each level forbids what its definition says and no more: small histories, and random ones before brute force."""

import pytest

from sim.checks.budget import Budget
from sim.checks.transactions import check_transactions
from sim.checks.transactions.isolation import judge
from tests.checks.transactions.definitions import LEVELS, holds
from tests.checks.transactions.notation import history
from tests.checks.transactions.scrambled import scrambled

RU, RC, MAV, RA = "read-uncommitted", "read-committed", "monotonic-atomic-view", "read-atomic"
RR, SI, SER, STRICT = "repeatable-read", "snapshot-isolation", "serializable", "strict-serializable"

Case = tuple[tuple[str, ...], dict[str, str]]

CASES: dict[str, Case] = {
    "the first of two own appends is gone": (("x+1 x+2", "x:2"), {RC: "fail", RU: "pass", SER: "fail"}),
    "own appends stand in the other order": (("x+1 x+2", "x+3", "x:213"), {RC: "fail", STRICT: "fail"}),
    "an own append shows twice": (("x+1 x:11",), {STRICT: "fail"}),
    "an own append is not seen": (("x+1 x:", "x:1"), {RC: "pass", RA: "fail", RR: "fail"}),
    "one write of another is seen, one is not": (("x:1 y:", "x+1 y+1"), {MAV: "fail", RA: "fail", RC: "pass"}),
    "the older version is read first": (("y: x:1", "x+1 y+1"), {MAV: "pass", RA: "fail"}),
    "a read does not repeat": (("x+1", "x:1 x:12", "x+2"), {RC: "pass", MAV: "pass", RA: "fail", RR: "fail"}),
    "a list gets shorter again": (("x+1", "x:12 x:1", "x+2"), {RC: "pass", MAV: "fail"}),
    "a second read is of an aborted append": (("x+1", "fail x+2", "x:1 x:12"), {RC: "fail"}),
    "a second read is of nobody's": (("x+1", "x:1 x:17"), {RC: "fail"}),
    "a second read is of an intermediate list": (("x+1 x+2", "x:12 x:1"), {RC: "fail"}),
    "an append behind a read that does not repeat": (("x+1", "x: x:1 x+3", "x:13"), {RC: "pass", RR: "fail"}),
    "two writers missed each other, and nobody read the key": (("y: x+1", "z: x+2 y+1", "z+1"), {SI: "pass"}),
    "two writers of one key missed each other": (("y: x+1 z+1", "z: x+2 y+1"), {SI: "fail", RC: "pass"}),
    "a register is read before its writer wrote elsewhere": (("x=1 y=2", "x?1 y?"), {RA: "fail", RC: "pass"}),
    "a long fork": (("x=1", "y=1", "x?1 y?", "x? y?1"), {SI: "fail", RA: "pass"}),
    "a register shows what nobody wrote": (("x?7",), {RC: "fail", RU: "pass"}),
    "only reads of what the reader appended": (("x+1 x:1", "y+1"), {STRICT: "unknown"}),
    "only reads of what the reader wrote": (("x=1 x?1", "y=1"), {STRICT: "unknown"}),
    "only failed and unknown transactions": (("fail x+1", "info x+2 x:"), {RC: "unknown", STRICT: "unknown"}),
}


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_a_level_forbids_what_its_definition_says(case: Case) -> None:
    lines, wanted = case
    transactions = history(*lines)
    assert {level: check_transactions(transactions, level).status for level in wanted} == wanted


def test_a_session_goes_on_after_a_transaction_of_unknown_outcome() -> None:
    """The client did the first before the last. What nobody knows of comes before nothing."""
    lines = ("c0 x+1", "c0 info y+1", "c0 x: y:", "x:1 y:1")
    found = check_transactions(history(*lines, serial=True), "strong-session-serializable")
    assert found.status == "fail"
    assert "x" in found.anomalies[0].keys
    late = history("c0 info y+1", "c0 y:", "y:1", serial=True)
    assert check_transactions(late).status == "pass"


def test_a_verdict_is_that_of_all_orders() -> None:
    """Benchmarks try many more. Nothing about lists is missed; no alarm about registers is false."""
    seen = set()
    for seed in range(60):
        lists, registers = scrambled(seed), scrambled(seed, "w")
        for level in LEVELS[seed % 2 :: 2]:
            found = check_transactions(lists, level)
            right = holds(lists, level)
            assert (found.status == "fail") == (not right), f"{level}, seed {seed}: {found.sentence}"
            seen.add((level, right))
            found = check_transactions(registers, level)
            assert found.status != "fail" or not holds(registers, level, "w"), f"{level}, seed {seed}: {found.sentence}"
    assert len(seen) == 2 * len(LEVELS)


def test_many_stale_reads_are_reported_as_a_cycle_of_two() -> None:
    """Every transaction but the first is in one component, and each is in a cycle of two with the first."""
    count = 200
    lines = ["x+0", *(f"x: y+{i}" for i in range(1, count))]
    transactions = history(*lines, serial=True)
    found = check_transactions(transactions)
    assert (found.anomalies[0].name, len(found.anomalies[0].transactions)) == ("G-single-realtime", 2)


def test_many_writers_that_all_readers_missed_need_no_edge_for_each_pair() -> None:
    lines = [*(f"x+{i}" for i in range(3_000)), *("x:" for _ in range(3_000))]
    found = check_transactions(history(*lines), SER)
    assert found.status == "pass"
    stale = check_transactions(history(*lines, serial=True))
    assert [one.name for one in stale.anomalies] == ["G-single-realtime"]


def test_what_the_budget_leaves_open_is_unknown_and_says_so() -> None:
    transactions = history("x+1", "x:1")
    late = judge(transactions, budget=Budget(seconds=-1.0))
    assert (late.status, late.detail) == (
        "unknown",
        "out of time: the rest was not examined, and another run may find more",
    )
    large = judge(transactions, budget=Budget(megabytes=-(10**6)))
    assert (large.status, large.detail.split(":")[0]) == ("unknown", "out of memory")
    found = judge(history("fail x+1", "x:1"), budget=Budget(seconds=-1.0))
    assert found.status == "fail", "what was found before counts"


def test_lists_and_registers_in_one_history_are_refused() -> None:
    with pytest.raises(ValueError, match="lists and on registers"):
        check_transactions(history("x+1", "y=1"))


def test_registers_may_begin_with_a_value() -> None:
    transactions = history("x?0 x=1", "x?1")
    assert check_transactions(transactions).anomalies[0].name == "thin-air"
    assert check_transactions(transactions, initial=0).status == "pass"


def test_a_reason_on_registers_names_the_values() -> None:
    found = check_transactions(history("x=1", "y=1", "x?1 y?", "x? y?1"))
    assert found.anomalies[0].text == (
        "G-nonadjacent on y and x, a long fork: two writes were seen in different orders. "
        "T2 = read x 1, read y nil; T1 = write y 1; T3 = read x nil, read y 1; T0 = write x 1. "
        "T2 is before T1, because T2 read y as nil and so missed the later 1 of T1. "
        "T1 is before T3, because T3 read T1's 1 in y. "
        "T3 is before T0, because T3 read x as nil and so missed the later 1 of T0. "
        "T0 is before T2, because T2 read T0's 1 in x. These cannot all hold."
    )
