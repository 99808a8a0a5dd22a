"""Parties recover from crashes and from full buffers."""

import pytest

from models.bft.events import UNKNOWN_INSTANCE, Dropped, QuotaExceeded, Resumed, ViewEntered
from models.bft.invariants.recovery import FaithfulReplay, HonestMessagesKept
from sim import Emitted, Event, RunRecord
from sim.checks.agreement.base import judge
from sim.checks.history import History
from sim.execution.running import run
from sim.scenario.loader import load
from tests.models.bft.stage import Stage

A, B, C = (ViewEntered("1", view, b"v") for view in (1, 2, 3))
REPLAY = Resumed(1)


@pytest.mark.parametrize(
    ("incarnations", "status"),
    [
        ([[A], [REPLAY, A, B], [REPLAY, A, B, C]], "pass"),
        ([[A], [REPLAY, A, B], [REPLAY, A, C]], "fail"),
        ([[A, B], [REPLAY, A], [REPLAY, A, C]], "fail"),
        ([[A], [B], [REPLAY, B, C]], "pass"),  # the first crash wiped the disk
    ],
)
def test_a_replay_repeats_the_earlier_steps(incarnations: list[list[Event]], status: str) -> None:
    events = [Emitted(0, "n1", number, 0, event) for number, steps in enumerate(incarnations) for event in steps]
    assert judge(FaithfulReplay(1), events, RunRecord(History(), 0, 1, 0, ("n1",), ())).status == status


@pytest.mark.parametrize(
    ("dropped", "status"),
    [
        (Dropped(UNKNOWN_INSTANCE, "n2"), "fail"),
        (Dropped(UNKNOWN_INSTANCE, "n4"), "pass"),
        (Dropped("too early", "n2"), "pass"),  # it is not acknowledged
    ],
)
def test_only_a_byzantine_message_may_be_dropped_for_its_instance(dropped: Dropped, status: str) -> None:
    check = HonestMessagesKept(byzantine=frozenset({"n4"}), f=1)
    record = RunRecord(History(), 0, 1, 0, ("n1", "n2", "n3", "n4"), ())
    assert judge(check, [Emitted(0, "n1", 0, 0, dropped)], record).status == status


def test_a_busy_party_journals_inputs_in_the_order_in_which_it_handles_them() -> None:
    faults = "faults=[{at: 250ms, for: 1ms, crash: {nodes: servers}}]"
    overrides = ("systems.abc.parameters.verify=1ms", "systems.abc.parameters.spread=200ms", faults)
    loaded = load("scenarios/bft/repeated-power-loss.yaml", (*overrides, "systems.abc.parameters.instances=8"))
    assert [run(loaded, seed).verdict for seed in (1, 2)] == ["pass", "pass"]


def test_a_busy_party_journals_commands_in_the_order_in_which_it_handles_them() -> None:
    assert run(load("scenarios/bft/swarm-recovery.yaml"), 40).verdict == "pass"


def test_a_party_catches_up_on_a_whole_window_of_buffered_epochs() -> None:
    assert run(load("scenarios/bft/swarm-lag.yaml"), 1_000_001).verdict == "pass"


def test_a_message_that_an_instance_cannot_buffer_is_sent_again() -> None:
    stage = Stage(4, protocol="pmvba", reliable=True, buffer_quota=1)
    stage.put_in_all()
    for _ in range(8):  # n4 hears nothing, so it does not know the committee.
        for name in ("n1", "n2", "n3"):
            stage.deliver(to=name)
    early = stage.deliver("Propose", to="n4") + stage.deliver("Recommend", to="n4")
    refused = len(stage.said(QuotaExceeded, "n4"))
    assert refused
    assert len(stage.waiting("Acknowledged", source="n4")) == early - refused
