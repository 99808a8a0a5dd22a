"""Whom the system owes an answer after the storm, from when on, and who asked for nothing."""

import pytest

from sim.checks.progress import Progress
from tests.checks.by_definition.progress import END, Call, record
from tests.checks.histories import SECOND

FIVE = Progress(5 * SECOND)


@pytest.mark.parametrize(
    ("calls", "status", "detail"),
    [
        ([(11, 12, "ok")], "pass", "every client within 1s, from 10s on"),
        ([(1, 2, "unknown"), (18, 19, "ok")], "pass", "every client within 1s, from 10s on"),
        ([(9, 11, "ok"), (17, 18, "ok")], "pass", "every client within 1s, from 10s on"),
        ([(9, 11, "ok")], "pass", "every client within 1s, from 10s on"),
        ([(11, 12, "fail"), (18, 19, "ok")], "pass", "every client within 1s, from 10s on"),
        ([(1, 2, "unknown")], "unknown", "c made no request from 10s on, or too late to tell"),
        ([(1, END, "unknown")], "fail", "expected within 5s of 10s; c completed nothing"),
        ([(11, 17, "ok")], "fail", "expected within 5s of 11s; c completed an operation only at 17s"),
        ([(at, at, "fail") for at in range(11, 20)], "fail", "expected within 5s of 11s; c completed nothing"),
        (
            [(at, at + 2, "unknown") for at in range(11, 17, 2)],
            "fail",
            "expected within 5s of 11s; c completed nothing",
        ),
    ],
)
def test_a_client_is_served_late_only_if_it_waited(calls: list[Call], status: str, detail: str) -> None:
    found = FIVE.conclude(record(calls))
    assert (found.status, found.detail) == (status, detail)


def test_progress_says_what_it_could_not_judge() -> None:
    from dataclasses import replace

    run = record([(11, 12, "ok")])
    assert FIVE.conclude(replace(run, clients=())).detail == "there are no clients"
    assert Progress(60 * SECOND).conclude(run).status == "unknown"
    early = FIVE.conclude(replace(run, end_ns=8 * SECOND))
    assert (early.status, early.detail) == ("unknown", "the run ended before all faults had healed")
    unheard = replace(record([(11, 12, "unknown")]), given_up=None)
    assert FIVE.conclude(unheard).status == "unknown", "nobody knows when it was given up"
