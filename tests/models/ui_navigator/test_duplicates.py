"""A duplicate of a click does not make the agent submit its form twice."""

from pathlib import Path

import sim
from sim.scenario.loader import load

SCENARIO = Path(__file__).parents[3] / "scenarios/ui_navigator/duplicate-click.yaml"


def test_the_agent_verifies_a_rejected_submission_whose_form_has_gone() -> None:
    assert sim.run(load(SCENARIO), 1).failed == ()
    careless = sim.run(load(SCENARIO, ("systems.agent.mutant=trusts-rejection",)), 1)
    assert [verdict.check for verdict in careless.failed] == [
        "irreversible-once",
        "waits-for-effect",
        "absence-verified",
    ]


def test_the_agent_verifies_a_rejected_submission_that_used_up_its_budget() -> None:
    assert sim.run(load(SCENARIO, ("systems.agent.parameters.acts_max=6",)), 1).failed == ()
