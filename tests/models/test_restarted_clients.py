"""A client that restarts reuses no id, so it never gets the reply to one of its earlier requests."""

from collections import Counter

import pytest

from sim import Run, load, run
from tests.models.recipes import ROOT


def restarted(scenario: str, *overrides: str) -> Run:
    crash = "faults=[{at: 1500ms, for: 10ms, crash: {nodes: clients}}]"
    return run(load(ROOT / f"scenarios/{scenario}.yaml", (crash, "nemesis=", "checks=[]", *overrides)))


@pytest.mark.parametrize(
    ("scenario", "verb"),
    [
        ("agentflow/calm", "end"),
        ("agents/calm", "order"),
        ("ui_navigator/calm", "task"),
    ],
)
def test_every_request_has_a_name_of_its_own(scenario: str, verb: str) -> None:
    history = list(restarted(scenario, "duration=8s", "settle=0s").history)
    assert history[0].call_ns < 1_500_000_000 < history[-1].call_ns
    assert set(Counter(op.key for op in history if op.f == verb).values()) == {1}


def test_the_llm_cache_raises_no_alarm() -> None:
    assert not restarted("llm_cache/calm").failed


def test_in_version_2_no_value_is_written_twice() -> None:
    def repeats(version: int) -> int:
        history = restarted("raft/calm", "duration=3s", "settle=0s", f"version={version}").history
        return max(Counter(op.arg for op in history if op.f == "put").values())

    assert (repeats(1), repeats(2)) == (2, 1)


@pytest.mark.parametrize(("version", "values"), [(1, "aabc"), (2, "abc")])
def test_in_version_2_listed_operations_go_on_where_they_were(version: int, values: str) -> None:
    listed = "workload={operations: [{at: 1s, put: [x, a]}, {at: 1505ms, put: [x, b]}, {at: 2s, put: [x, c]}]}"
    history = restarted("raft/calm", listed, "duration=3s", "settle=0s", f"version={version}").history
    assert "".join(op.arg for op in history if op.f == "put") == values
