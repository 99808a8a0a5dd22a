"""The comparison of stores ignores what varies without faults, and nothing else."""

from collections import Counter

import pytest

from sim.recorded.footprints import Baseline, Observation
from sim.stores.contents import Contents


def stores(orders, parcels, balance, *, run=0, log=0):
    return {
        "db.orders": [{"id": str(n), "item": "book", "secret": f"{run}", "attempts": "1"} for n in range(orders)],
        "db.parcels": [{"state": "sent"}] * parcels,
        "db.accounts": [{"balance": str(balance)}],
        "db.log": [{"line": "x"}] * log,
        "db.errors": [],
    }


def baseline(ignore=()):
    """Two orders and a GET, which adds to the log."""
    observations = []
    for run in (1, 2):
        states = [Contents(stores(min(n, 2), min(n, 2), 100 - 10 * min(n, 2), run=run, log=n)) for n in range(4)]
        effects = [Counter({"bank: POST /pay": min(n, 2)}) for n in range(4)]
        observations.append(Observation(states, effects, idle=states[-1], restarted=states[-1]))
    return Baseline(observations, [False, False, True], ignore)


@pytest.mark.parametrize(
    ("found", "is_acknowledged", "expected"),
    [
        ((2, 2, 80), True, None),
        ((2, 2, 80), False, None),
        ((1, 1, 90), False, None),
        ((1, 1, 90), True, ("lost", 2)),
        ((0, 0, 100), False, ("lost", 1)),
        ((2, 1, 80), False, ("half-done", 2)),
        ((2, 2, 90), True, ("half-done", 2)),
        ((2, 3, 80), True, ("doubled", 2)),
        ((2, 2, 70), True, ("doubled", 2)),
    ],
)
def test_a_request_leaves_all_or_nothing(found, is_acknowledged, expected):
    difference = baseline().compare(stores(*found), 2, is_acknowledged=is_acknowledged)
    assert (difference and difference[:2]) == expected


def test_logs_errors_generated_values_and_retry_counts_are_no_difference():
    found = stores(1, 1, 90, run=9, log=50) | {"db.errors": [{"text": "timeout"}]}
    found["db.orders"][0] |= {"id": "33", "attempts": "2"}
    assert baseline().compare(found, 1, is_acknowledged=True) is None
    assert baseline().varying == ["db.log"]


def test_a_changed_value_is_a_difference_unless_its_column_is_ignored():
    found = stores(1, 1, 90) | {"db.parcels": [{"state": "new"}]}
    lines = baseline().compare(found, 1, is_acknowledged=True).lines
    assert {"  missing: state=sent", "  unexpected: state=new"} <= set(lines)
    ignoring = baseline(["parcels.state", "absent"])
    assert (ignoring.compare(found, 1, is_acknowledged=True), ignoring.unmatched) == (None, ["absent"])


def test_an_external_effect_may_not_occur_more_often():
    assert not list(baseline().doubled_effects(Counter({"bank: POST /pay": 2}), 2))
    assert list(baseline().doubled_effects(Counter({"bank: POST /pay": 2}), 1))
    assert not list(baseline(["bank.POST /pay"]).doubled_effects(Counter({"bank: POST /pay": 2}), 1))


def test_a_time_that_is_missing_is_a_difference_although_its_value_is_none():
    def state(paid_at, locked_at="NULL"):
        return {"db.orders": [{"paid_at": paid_at, "locked_at": locked_at}]}

    runs = [[Contents(state("NULL")), Contents(state(f"2027-01-01 00:00:0{run}"))] for run in (1, 2)]
    learned = Baseline([Observation(states, idle=states[-1], restarted=states[-1]) for states in runs], [False], ())
    assert learned.compare(state("2027-05-05 05:05:05", "2027-05-05 05:05:05"), 1, is_acknowledged=True) is None
    assert learned.compare(state("NULL"), 1, is_acknowledged=True).variant == "lost"
    assert learned.columns_left_out() == ["db.orders (paid_at, locked_at)"]


def test_a_table_that_depends_on_the_pace_is_not_compared():
    brisk = stores(2, 1, 80, log=3)
    assert Baseline(baseline().observations, [False, False, True], (), Contents(brisk)).varying == [
        "db.log",
        "db.parcels",
    ]
