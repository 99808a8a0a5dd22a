"""The checks of actions and decisions notice a component that breaks one rule."""

from pathlib import Path

import pytest

import sim
from models.ui_navigator.protocol import agent
from models.ui_navigator.protocol.agent import Agent
from models.ui_navigator.protocol.browser import Browser, Page
from models.ui_navigator.protocol.web_server import WebServer

SCENARIO = Path(__file__).parents[3] / "scenarios/ui_navigator/calm.yaml"
ONE_TASK = ("duration=8s", "settle=0s", "checks=[]", "workload=[{clients: 1, rate: 9/s, until: 1s, mix: {project: 1}}]")
IMPOSSIBLE = "workload.0.mix={impossible: 1}"
ALL_TWICE = "network.duplicate=100%"
START_SERVER = WebServer.on_start


class ReusableNonces(dict[int, int]):
    def pop(self, nonce: int, _: object = None) -> int:
        return self[nonce]


class AgelessNonces(dict[int, int]):
    def __setitem__(self, nonce: int, issued_at: int) -> None:
        super().__setitem__(nonce, issued_at + 60 * sim.SECOND)


def start_with(nonces: type[dict[int, int]]) -> object:
    def on_start(server: WebServer) -> None:
        START_SERVER(server)
        server._nonces = nonces()

    return on_start


def setting(text: str) -> str:
    return f"systems.agent.parameters.{text}"


@pytest.mark.parametrize(
    ("owner", "name", "wrong", "override", "failure"),
    [
        (Page, "rerender", lambda _: None, ALL_TWICE, "acts-as-planned/same-render"),
        (Browser, "_rejection_reason", lambda *_: "", ALL_TWICE, "acts-as-planned/unplanned"),
        (WebServer, "on_start", start_with(ReusableNonces), ALL_TWICE, "forms-expire/not-open"),
        (WebServer, "on_start", start_with(AgelessNonces), setting("act_within=1ms"), "forms-expire/too-old"),
        (Agent, "visibility_bound", lambda _: sim.MS, setting("lies=100%"), "absence-verified/started-over"),
        (Agent, "_is_within_budget", lambda _: True, setting("time_max=300ms"), "stops-in-time/late"),
        (agent, "MAX_VISITS", 99, IMPOSSIBLE, "stops-in-time/endless-loop"),
        (agent, "MAX_VISITS", 2, IMPOSSIBLE, "stops-in-time/impatient"),
    ],
)
def test_a_broken_rule_is_reported(owner: object, name: str, wrong: object, override: str, failure: str) -> None:
    scenario = sim.load(SCENARIO, (*ONE_TASK, setting("done_share=0%"), override))
    assert sim.run(scenario, 1).failed == ()
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(owner, name, wrong)
        result = sim.run(scenario, 1)
    assert failure in [f"{verdict.check}/{verdict.variant}" for verdict in result.failed]
