"""The checks of answers, deletions, failures and breakers notice a component that breaks one rule."""

from pathlib import Path

import pytest

import sim
from models.agentflow import pack
from models.resumesnap import breaker
from models.resumesnap.gateway import Gateway
from models.resumesnap.gateway_client import GatewayClient
from models.resumesnap.messages import Ack, GeneratedText
from models.resumesnap.steps import Activities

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
        (breaker, "MIN_CALLS", 9, "paused-probe", OUTAGE, "breaker-justified/wrong-state"),
        (breaker, "OPEN_DURATION", sim.SECOND, "paused-probe", OUTAGE, "breaker-justified/early-probe"),
    ],
)
def test_a_broken_rule_is_reported(
    owner: object, name: str, wrong: object, scenario: str, overrides: tuple[str, ...], failure: str
) -> None:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(owner, name, wrong)
        result = sim.run(sim.load(SCENARIOS / f"{scenario}.yaml", overrides), 1)
    assert failure in [f"{verdict.check}/{verdict.variant}" for verdict in result.failed]
