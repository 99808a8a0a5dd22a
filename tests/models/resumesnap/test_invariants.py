"""The checks of answers, deletions, failures and breakers notice a component that breaks one rule."""

from pathlib import Path

import pytest

import sim
from models.agentflow import pack, unpack
from models.patterns import Letter
from models.resumesnap.clients import GatewayClient
from models.resumesnap.protocol import service_client
from models.resumesnap.protocol.gateway import Gateway
from models.resumesnap.protocol.messages import AcceptedRequest, Ack, GeneratedText
from models.resumesnap.protocol.program import Activities
from sim.scenario.loader import load_text

SCENARIOS = Path(__file__).parents[3] / "scenarios/resumesnap"
SHORT = ("duration=2s", "settle=0s", "checks=[]")
DELETIONS = (*SHORT, "workload.0.rate=20/s", "workload.0.mix={submit: 2, delete: 1}")
OUTAGE = ("duration=9s", "faults=[]", "workload.0.until=9s", "workload.0.rate=3/s", "systems.snap.parameters.cold=60s")


async def empty_outline(*_: object) -> bytes:
    return pack(GeneratedText("outliner", 1, b""))


async def confirm_unsent(*_: object) -> Ack:
    return Ack("")


def expire_at_once(gateway: Gateway, id_: str) -> None:
    gateway._expire(id_)


@pytest.mark.parametrize(
    ("owner", "name", "wrong", "scenario", "overrides", "failure"),
    [
        (Gateway, "has_quota", lambda *_: False, "calm", SHORT, "answers-true/quota-left"),
        (Activities, "outline", empty_outline, "calm", SHORT, "answers-true/wrong-result"),
        (
            GatewayClient,
            "call_with_retries",
            confirm_unsent,
            "calm",
            (*SHORT, "workload.0.mix={reuse: 1}"),
            "answers-true/two-submissions",
        ),
        (Gateway, "is_user_data_kept", lambda *_: True, "calm", DELETIONS, "deletion-kept/served"),
        (Gateway, "_commit", lambda *_: None, "calm", (*SHORT, "workload.0.mix={delete: 1}"), "deletion-kept/ignored"),
        (Gateway, "_schedule_expiry", expire_at_once, "calm", SHORT, "failure-justified/early-end"),
        (
            Gateway,
            "_deliver",
            confirm_unsent,
            "calm",
            (*SHORT, "duration=12s", "settle=11s"),
            "failure-justified/never-started",
        ),
        (service_client, "MIN_CALLS", 9, "paused-probe", OUTAGE, "breaker-justified/wrong-state"),
        (service_client, "OPEN_DURATION", sim.SECOND, "paused-probe", OUTAGE, "breaker-justified/early-probe"),
    ],
)
def test_a_broken_rule_is_reported(
    owner: object, name: str, wrong: object, scenario: str, overrides: tuple[str, ...], failure: str
) -> None:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(owner, name, wrong)
        result = sim.run(sim.load(SCENARIOS / f"{scenario}.yaml", overrides), 1)
    assert failure in [f"{verdict.check}/{verdict.variant}" for verdict in result.failed]


RESTARTED_CLIENT = """
version: 1
name: snap-client
duration: 20s
settle: 0s
systems:
  snap:
    model: resumesnap
    nodes: 10
    parameters: {deciders: 1, deadline: 8s, quota: 1000}
workload:
  - {clients: 1, rate: 1/s, timeout: 300ms, mix: {submit: 1}}
faults:
  - {at: 1ms, for: 15s, crash: {nodes: n3}}
  - {at: 3s, for: 1s, crash: {nodes: c1}}
"""
BACKLOG = """
version: 1
name: snap-backlog
duration: 40s
settle: 15s
systems:
  snap:
    model: resumesnap
    nodes: 10
    parameters: {deciders: 1, deadline: 4s, quota: 1000}
network:
  latency: {lognormal: {median: 60ms, p99: 80ms}}
workload:
  - {clients: 9, rate: 20/s, timeout: 300ms, until: 24s, mix: {submit: 1}}
faults:
  - {at: 1s, for: 38s, crash: {nodes: n1}}
"""


@pytest.mark.parametrize("text", [RESTARTED_CLIENT, BACKLOG], ids=["reused-id", "backlog"])
def test_a_reused_request_id_and_a_draining_outbox_are_no_violations(text: str) -> None:
    assert not sim.run(load_text(text), 1).failed


@pytest.mark.parametrize("faults", ["[]", "[{at: 1s, crash: {nodes: 'role:worker', restart: never}}]"])
def test_neither_later_workflows_nor_dead_workers_excuse_one_that_never_starts(
    faults: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    deliver = Gateway._deliver

    async def skip_first(gateway: Gateway, letter: Letter) -> sim.Message:
        return Ack("") if unpack(letter.body, AcceptedRequest).id == "u1:c1-1" else await deliver(gateway, letter)

    monkeypatch.setattr(Gateway, "_deliver", skip_first)
    result = sim.run(load_text(RESTARTED_CLIENT, overrides=(f"faults={faults}", "duration=20s", "settle=12s")), 1)
    assert "never-started" in [verdict.variant for verdict in result.failed]
