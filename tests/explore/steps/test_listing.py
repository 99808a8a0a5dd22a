"""No commit is merged with another, and whatever is skipped is counted."""

from dataclasses import replace

import pytest

from sim.explore.steps.listing import BACKGROUND, places_of
from sim.explore.steps.trials import Call
from sim.steps.step import Step
from sim.wire.message import Access
from sim.world.units import SECOND

STEP = Step(0, "request", "n1", "a", peer="n2")
PUT = Call(1, "put", has_succeeded=True)


def rows_of(steps, calls=(PUT,)):
    return places_of(steps, calls, {"n1": "web", "n2": "db"}, 20 * SECOND)


@pytest.mark.parametrize("fields", [{"is_commit": True}, {"access": Access.UNDECODED}])
@pytest.mark.parametrize("calls", [[], [PUT], [PUT, PUT._replace(t_ns=15)], [PUT._replace(t_ns=SECOND)]])
def test_each_step_that_may_commit_is_kept(fields, calls):
    steps = [replace(STEP, t_ns=10 + number, **fields) for number in range(12)]
    (row,) = rows_of(steps, calls).values()
    assert [place.step for place in row] == steps


def test_the_later_passes_of_any_other_loop_are_counted_as_skipped():
    (row,) = rows_of([replace(STEP, t_ns=10 + number) for number in range(12)]).values()
    assert [(place.repetition, place.skipped) for place in row] == [(0, 0), (0, 0), (1, 0), (2, 8)]


def test_statements_that_differ_only_beyond_their_shortened_name_are_distinct():
    assert len(rows_of([replace(STEP, t_ns=10, name_rest=rest) for rest in "uvwxyz"])["put"]) == 6


def test_a_heartbeat_is_tried_once_but_hides_no_commits_of_the_same_name():
    beats = [replace(STEP, t_ns=second * SECOND, is_commit=True) for second in range(1, 15)]
    job = [replace(STEP, t_ns=16 * SECOND + number, is_commit=True) for number in range(5)]
    beat, *others = rows_of(beats + job)[BACKGROUND]
    assert beat.skipped == 12
    assert [place.step for place in others] == job


def test_a_poll_is_tried_again_after_an_operation_may_have_given_it_work():
    polls = [replace(STEP, t_ns=second * SECOND, is_commit=True) for second in range(1, 15)]
    order = replace(STEP, t_ns=5 * SECOND + 1, node="n2", name="order", is_commit=True)
    assert [place.step for place in rows_of([*polls[:5], order, *polls[5:]])[BACKGROUND]] == [polls[1], polls[5]]
