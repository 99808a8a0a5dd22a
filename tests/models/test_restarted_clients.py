"""A client that restarts reuses no id, so it never gets the reply to one of its earlier requests."""

from collections import Counter
from functools import partial

import pytest

from sim import Actor, Model, Run, Script, System, load, run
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


class OwnLoop(Actor):
    """Does without `run_steps`."""

    def __init__(self, script: Script) -> None:
        self.script = script

    def on_start(self) -> None:
        self.spawn(self.work())

    async def work(self) -> None:
        for step in self.script.steps(self.random.child("script")):
            await self.sleep(step.wait_ns if step.at_ns is None else max(0, step.at_ns - self.monotonic()))
            self.operation("put", key=step.key, arg=step.arg).ok()


def build(system: System) -> None:
    for name in system.servers:
        system.server(name, Actor)
    for script in system.scripts:
        system.client(script.client, partial(OwnLoop, script))


OWN_LOOP = Model("own-loop", "clients with a loop of their own", build, verbs={"put": 1})


@pytest.mark.parametrize("workload", ["{clients: 1}", "{operations: [{at: 1s, put: [x, a]}, {at: 2s, put: [x, b]}]}"])
def test_a_client_with_a_loop_of_its_own_resumes_and_keeps_its_earlier_steps(workload: str) -> None:
    systems = f"systems={{kv: {{model: '{__name__}:OWN_LOOP'}}}}"
    result = restarted("raft/calm", systems, f"workload={workload}", "duration=3s", "settle=0s", "version=2")
    values = [op.arg for op in result.history]
    assert len(set(values)) == len(values) > 1
    assert set(values) <= {step.arg for _, _, step in result.steps}
