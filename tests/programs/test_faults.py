"""Every fault that a scenario can plan also hits real programs, and a program that syncs survives it."""

import pytest

from sim.faults import FAULTS
from tests.programs.playing import play

WORK = "workload: {clients: 2, rate: 20/s, keys: 2, mix: {get: 1, put: 1}}\nchecks: [linearizable]\n"


@pytest.mark.parametrize("verb", sorted(FAULTS.keys() - {"http", "stall"}))  # they need HTTP, or a Linux program
def test_a_program_that_syncs_survives_it(verb: str) -> None:
    example = FAULTS[verb].example
    for who in ("leader", "random:1", "random:2"):
        example = example.replace(who, "n1")
    fault = f"faults: [{{at: 500ms, for: 1s, {verb}: {example}}}]"
    result = play("store", "sync", nodes=3, duration="3s", more=WORK + fault)
    assert [one.kind for one in result.fired] == [verb]
    assert result.counts.ok > 30
    if verb != "byzantine":  # it changes what the clients are told
        assert result.verdict == ("fail" if verb == "rollback" else "pass")  # an old disk lacks synced writes


@pytest.mark.parametrize("fault", ["http: {nodes: n1, status: 503}", "stall: {nodes: n1}"])
def test_a_fault_that_cannot_affect_the_program_gives_no_pass(fault: str) -> None:
    more = f"{WORK}faults: [{{at: 500ms, for: 1s, {fault}}}]"
    assert play("store", "sync", nodes=3, duration="3s", more=more).verdict == "unknown"
