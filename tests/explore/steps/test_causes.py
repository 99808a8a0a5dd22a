"""Failures are merged only if they can have one cause."""

import json

from sim.execution.known import NamedFailure
from sim.explore.case import SeededScenario
from sim.explore.steps.causes import finding_of, unexplained
from sim.explore.steps.listing import Place, spread_out
from sim.explore.steps.result import StepFinding, StepResult
from sim.explore.steps.trials import Failure
from sim.steps.step import Step

LOST, STUCK = Failure(NamedFailure("verify", "lost"), ""), Failure(NamedFailure("recovery", "stuck"), "")


def search_with_one_finding():
    row = [Place(Step(number, "request", "n1", name), "put") for number, name in enumerate("abc")]
    finding = StepFinding("", (LOST,), SeededScenario(json.dumps({"faults": [{}]}), 1), [row[0]])
    return StepResult(name="", seed=1, rows={"put": row}, findings=[finding]), row


def test_a_step_that_survives_the_fault_separates_two_causes():
    result, (_, between, last) = search_with_one_finding()
    assert finding_of(result, last, ["kill"], LOST) == 1
    between.survived.add("kill")
    assert (finding_of(result, last, ["kill"], LOST), finding_of(result, last, ["power-cut"], LOST)) == (None, 1)


def test_a_failure_that_needs_two_faults_has_another_cause():
    result, row = search_with_one_finding()
    assert finding_of(result, row[1], ["kill", "second-restart"], LOST) is None


def test_a_reported_failure_does_not_hide_another_in_the_same_run():
    result, row = search_with_one_finding()
    assert [unexplained(result, row[1], ["kill"], failures) for failures in ([LOST], [LOST, STUCK])] == [None, STUCK]


def test_every_step_gets_its_turn_and_the_first_turns_are_far_apart():
    assert spread_out(range(8)) == [7, 3, 1, 5, 0, 2, 4, 6]
    assert all(sorted(spread_out(range(size))) == list(range(size)) for size in range(20))
