"""The general adversaries of sim.adversary, and what the random search finds with them."""

from unittest.mock import patch

import pytest

from models.bft.events import Halted
from sim.agreement import Decided
from sim.execution.running import Running, run
from sim.faults.byzantine.behaviour import Acted
from sim.scenario.loader import load
from sim.world.message import Emitted, Event

DECIDED = '{"at": "0s", "schedule": {"own": {"name": "bft/decided-isolating", "with": {"late": "300ms"}}}}'
MULTICASTS = (
    '{"at": "0s", "schedule": {"own": {"name": "bft/late-multicasts", "with": {"share": "100%", "late": "80ms"}}}}'
)
SELECTIVE = (
    '{"at": "0s", "byzantine": {"nodes": "n1", "own": {"name": "bft/selective", "with": '
    '{"share": "100%", "certified": true}}}}'
)


def emitted(scenario: str, faults: str, kind: type[Event], *overrides: str) -> list[Emitted]:
    """All events of a kind in a run under these faults alone."""
    running = Running(load(f"scenarios/bft/{scenario}.yaml", (f"faults=[{faults}]", *overrides)), 1, keep_trace=False)
    found: list[Emitted] = []
    running.world.subscribe([kind], found.append)
    assert running.finish().verdict == "pass"
    return found


def test_who_has_decided_is_heard_late() -> None:
    protocol = "systems.abc.parameters={protocol: bca, inputs: split}"
    soon, late = (min(one.t_ns for one in emitted("pmvba-calm", faults, Halted, protocol)) for faults in ("", DECIDED))
    assert soon < 100_000_000 < 300_000_000 < late  # a party halts when a quorum has said that it decided


def test_late_multicasts_are_late_by_one_of_two_times() -> None:
    times = [one.t_ns for one in emitted("vaba-calm", MULTICASTS, Decided)]
    assert min(times) > 13 * 10_000_000  # 13 rounds, each late by at least an eighth of 80 ms


def test_a_selective_liar_may_keep_back_certificates_only() -> None:
    kinds = {one.event.kind for one in emitted("ckps-calm", SELECTIVE, Acted) if isinstance(one.event, Acted)}
    assert "VcbcFinal" in kinds
    assert not kinds & {"PbSend", "PbShare", "Toss"}


def test_random_schedules_find_an_agreement_that_forgets_earlier_views() -> None:
    late = '{"at": "0s", "schedule": {"own": {"name": "bft/late-multicasts"}}}'
    isolating = '{"at": "0s", "schedule": {"own": {"name": "bft/decided-isolating"}}}'
    overrides = (f"faults=[{late}, {isolating}]", "systems.abc.parameters.instances=16")
    planted = "systems.abc.mutant=smvba-forgets-earlier-views"
    found = run(load("scenarios/bft/swarm-instances.yaml", (*overrides, planted)), 28)
    assert "agreement" in {one.check for one in found.failed}
    assert run(load("scenarios/bft/swarm-instances.yaml", overrides), 28).verdict == "pass"


@pytest.mark.parametrize(
    ("scenario", "coin", "shares"),
    [
        ("smvba-leader-isolated", "f+1", 3),
        ("vaba-leader-isolated", "f+1", 2),
        ("vaba-leader-isolated", "2f+1", 3),
        ("bca-splitter", "2f+1", 3),
        ("abba-splitter", "f+1", 3),
    ],
)
def test_a_scheduler_needs_as_many_coin_shares_as_a_party(scenario: str, coin: str, shares: int) -> None:
    running = Running(
        load(f"scenarios/bft/{scenario}.yaml", (f"systems.abc.parameters.coin={coin}",)), 1, keep_trace=False
    )
    coins = running.world.registry.coins
    with patch.object(type(coins), "adversary_coin", wraps=coins.adversary_coin) as look_up:
        running.finish()
    assert {call.args[1] for call in look_up.call_args_list} == {shares}
