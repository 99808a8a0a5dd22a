"""Sets, queues, ids and counters. Where a test says so, the right answers are those of Jepsen's own tests."""

from pathlib import Path

import pytest

from sim.checks import judge_counter_bounds, judge_set_full, judge_total_queue, judge_unique_ids
from sim.checks.check import RunRecord
from sim.checks.workloads.counter_bounds import CounterBounds, bound_reads
from sim.checks.workloads.set_full import analyse_sets
from sim.checks.workloads.total_queue import total_queues
from sim.checks.workloads.unique_ids import find_duplicate_ids
from sim.cli import main
from tests.checks.workloads.events import history

SET_EVENTS = {
    "a": "0 invoke add 0",
    "A": "0 ok add 0",
    "r": "1 invoke read",
    "+": "1 ok read #{0}",
    "-": "1 ok read #{}",
}


@pytest.mark.parametrize(
    ("orders", "outcome", "status"),
    [
        ("aA ar- ra-A raA- ar-A arA-", "never-read", "unknown"),
        ("ra+A raA+ ar+A arA+ aAr+", "stable", "pass"),
        ("aAr-", "lost", "fail"),
    ],
)
def test_one_element_has_the_outcome_that_jepsen_gives_it(orders: str, outcome: str, status: str) -> None:
    for order in orders.split():
        events = history(";".join(SET_EVENTS[letter] for letter in order))
        assert [(item.outcome, item.is_stale) for item in analyse_sets(events).elements] == [(outcome, False)], order
        assert judge_set_full(events, linearizable=True).status == status


def test_of_overlapping_reads_the_one_that_began_last_decides_as_in_jepsen() -> None:
    events = history(
        "0 invoke add 0; 0 ok add 0; 1 invoke add 1; 2 invoke read; 2 ok read #{1}; 1 ok add 1;"
        "2 invoke read; 3 invoke read; 3 ok read #{1}; 2 ok read #{0}"
    )
    lost, stale = analyse_sets(events).elements
    assert (lost.outcome, stale.outcome, stale.is_stale, stale.stable_latency_ns) == ("lost", "stable", True, 2)
    assert judge_set_full(events).detail == (
        "read#4 by c3 missed the lost element 0 at event 7; add#0 had added it by event 1 (1 stable, 1 lost, 1 stale)"
    )


def test_a_stale_element_fails_only_a_linearizable_set() -> None:
    events = history(";".join(SET_EVENTS[letter] for letter in "aAr-r+"))
    assert (judge_set_full(events).status, judge_set_full(events, linearizable=True).variant) == ("pass", "stale")


def test_a_set_reports_duplicates_strangers_and_other_operations() -> None:
    verdict = judge_set_full(history("0 invoke add 1; 0 ok add 1; 0 invoke read; 0 ok read [1 1 9]; 0 invoke len"))
    assert (verdict.status, verdict.variant) == ("fail", "duplicated")
    assert verdict.notes == (
        "reads show 1 element that nobody added, or whose addition failed: 9",
        "left out: 1 operation of len, which this check does not know",
    )
    removed = history("0 invoke add 1; 0 ok add 1; 0 invoke remove 1; 0 ok remove 1; 0 invoke read; 0 ok read []")
    assert judge_set_full(removed).status == "unknown"


def totals(events: str) -> dict[str, list[object]]:
    found = total_queues(history(events))
    names = ("ok", "recovered", "duplicated", "unexpected", "lost")
    return {name: [element for element, _ in getattr(found, name)] for name in names if getattr(found, name)}


def test_a_queue_has_the_totals_that_jepsen_gives_it() -> None:
    sane = (
        "1 invoke enqueue 1; 2 invoke enqueue 2; 2 ok enqueue 2;"
        "3 invoke dequeue 1; 3 ok dequeue 1; 3 invoke dequeue 2; 3 ok dequeue 2"
    )
    assert totals(sane) == {"ok": [1, 2], "recovered": [1]}
    assert judge_total_queue(history(sane)).status == "pass"
    broken = (
        "1 invoke enqueue :a; 2 invoke enqueue :b; 2 ok enqueue :b; 3 invoke enqueue :c; 3 ok enqueue :c;"
        "4 invoke dequeue; 5 invoke dequeue; 5 ok dequeue :z; 6 invoke drain; 6 ok drain [:c :c]"
    )
    assert totals(broken) == {"ok": ["c"], "duplicated": ["c"], "unexpected": ["z"], "lost": ["b"]}
    assert judge_total_queue(history(broken)).detail == (
        "enqueue#1 by c2 put 'b' in the queue at event 2, and it was never dequeued "
        "(1 ok, 1 lost, 1 unexpected, 1 duplicated)"
    )


@pytest.mark.parametrize(
    ("then", "drained", "otherwise"),
    [
        ("", "fail", "pass"),
        ("1 invoke dequeue; 1 ok dequeue nil", "fail", "fail"),
        ("2 invoke dequeue; 1 invoke drain; 1 ok drain []", "fail", "pass"),
        ("1 invoke drain; 1 info drain", "unknown", "pass"),
        ("1 invoke drain; 1 ok drain [1 2]", "pass", "pass"),
    ],
)
def test_without_a_final_drain_only_an_empty_queue_proves_a_loss(then: str, drained: str, otherwise: str) -> None:
    events = history(
        f"0 invoke enqueue 1; 0 ok enqueue 1; 0 invoke enqueue 2; 0 ok enqueue 2;"
        f"0 invoke dequeue; 0 ok dequeue 2; {then}"
    )
    assert (judge_total_queue(events).status, judge_total_queue(events, drained=False).status) == (drained, otherwise)


def test_a_completion_that_repeats_the_value_of_its_call_still_has_a_result() -> None:
    assert totals("0 invoke enqueue 1; 0 ok enqueue 1; 0 invoke drain [1]; 0 ok drain [1]") == {"ok": [1]}
    assert not find_duplicate_ids(history("0 invoke generate 1; 0 ok generate 1; 0 invoke generate 2; 0 ok generate 2"))


def test_ids_repeat_as_jepsen_counts_them() -> None:
    calls = [f"{i} invoke generate; {i} ok generate {value}" for i, value in enumerate(("0", "1", "0", "0", "0.0"))]
    events = history(";".join([*calls, "9 invoke generate; 9 info generate"]))
    assert [[op.op for op in ops] for ops in find_duplicate_ids(events)] == [[0, 2, 3]]
    assert judge_unique_ids(events).detail == (
        "generate#2 by c2 got the id 0 at event 5, which generate#0 by c0 had got by event 1; "
        "it was issued 3 times (5 ids, 1 duplicated)"
    )
    assert [judge_unique_ids(history(";".join(calls[:count]))).status for count in (1, 2)] == ["unknown", "pass"]


@pytest.mark.parametrize(
    ("events", "reads", "status"),
    [
        ("0 invoke read; 0 ok read 1", [(0, 1, 0)], "fail"),
        ("0 invoke add 1; 0 fail add 1; 0 invoke read; 0 ok read 0", [(0, 0, 0)], "pass"),
        ("0 invoke add 1; 1 invoke read; 1 ok read 0; 1 invoke read; 1 ok read 1", [(0, 0, 1), (0, 1, 1)], "pass"),
        (
            (
                "0 invoke read; 1 invoke add 1; 0 ok read 0; 0 invoke read; 1 ok add 1; 1 invoke add 2; 0 ok read 3;"
                "0 invoke read; 1 ok add 2; 0 ok read 5"
            ),
            [(0, 0, 1), (0, 3, 3), (1, 5, 3)],
            "fail",
        ),
        ("0 invoke add 4; 1 invoke add -2; 2 invoke read; 2 ok read 3", [(-2, 3, 4)], "pass"),  # Jepsen refuses -2
        ("0 invoke add 1; 0 ok add 1", [], "unknown"),  # Jepsen calls this valid
    ],
)
def test_a_read_has_the_bounds_that_jepsen_gives_it(events: str, reads: list[object], status: str) -> None:
    assert [read[:3] for read in bound_reads(history(events))] == reads
    assert judge_counter_bounds(history(events)).status == status


def test_a_malformed_operation_is_refused_in_a_file_and_unknown_in_a_run(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (file := tmp_path / "history.txt").write_text("0 :invoke :add 1\n1 :invoke :add [1]\n")
    message = "add#1 by c1 has [1], expected a whole number"
    assert main(["check", str(file), "--spec", "counter-bounds"]) == 4
    assert capsys.readouterr().err == f"{file}: line 2: {message}\n"
    verdict = CounterBounds().conclude(RunRecord(history("0 invoke add 1; 1 invoke add [1]"), 0, 0, 0, (), ()))
    assert (verdict.status, verdict.detail) == ("unknown", message)
