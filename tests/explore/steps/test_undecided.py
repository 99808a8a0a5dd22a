"""A search does not pass if one of its runs has no verdict, or cannot be trusted."""

from dataclasses import replace

import pytest

import sim
from sim.explore.steps import campaign
from sim.explore.steps.result import StepTest
from sim.explore.steps.trials import Outcome
from tests.programs.linux.running import needs_linux

pytestmark = [needs_linux, pytest.mark.always]


@pytest.mark.parametrize(
    ("changes", "verdict", "reason"),
    [
        ({}, "pass", ""),
        ({"undecided": "the budget is spent"}, "unknown", "the budget is spent"),
        ({"has_diverged": True}, "unknown", "SEEDSTORM_SNAPSHOTS=0"),
    ],
)
def test_one_doubtful_run_makes_the_search_unknown(project, monkeypatch, changes, verdict, reason):
    trials = []

    def run_trial(trial):
        trials.append(trial)
        passed = Outcome(fired=tuple(fault["id"] for fault in trial.case.faults), fingerprint="same")
        return replace(passed, **changes) if len(trials) == 1 else passed

    monkeypatch.setattr(campaign, "run_trial", run_trial)
    result = campaign.step_test(sim.load(project / "counter.yaml"), StepTest(faults=("kill",)))
    assert len(trials) > 1
    assert result.verdict == verdict
    assert reason in " ".join(result.undecided)
