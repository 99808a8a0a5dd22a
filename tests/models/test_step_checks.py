"""The checks of single steps fail when a model omits, repeats or falsifies one step."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

import sim
from models.agentflow.protocol import history as h
from models.gandom.protocol.site.payment import Payments
from models.ui_navigator.protocol.agent import Agent
from models.veristore.events import CorruptionFound

SCENARIOS = Path(__file__).parents[2] / "scenarios"
SHORT = ("duration=6s", "settle=0s")
Rewrite = Callable[[Any], list[sim.Event]]


def failures(scenario: str, *overrides: str) -> list[str]:
    run = sim.run(sim.load(SCENARIOS / f"{scenario}.yaml", overrides), 1)
    return [f"{verdict.check}/{verdict.variant}" for verdict in run.failed]


def rewrite_events(monkeypatch: pytest.MonkeyPatch, kind: str, rewrite: Rewrite) -> None:
    emit = sim.Actor.emit

    def emit_rewritten(actor: sim.Actor, event: sim.Event, *, at_once: bool = False) -> None:
        for rewritten in rewrite(event) if type(event).__name__ == kind else [event]:
            emit(actor, rewritten, at_once=at_once)

    monkeypatch.setattr(sim.Actor, "emit", emit_rewritten)


def omit(_: sim.Event) -> list[sim.Event]:
    return []


def repeat(event: sim.Event) -> list[sim.Event]:
    return [event, event]


def change(**fields: object) -> Rewrite:
    return lambda event: [replace(event, **fields)]


def fail_instead(recorded: Any) -> list[sim.Event]:
    return [replace(recorded, event=h.Failed("")) if isinstance(recorded.event, h.Completed) else recorded]


@pytest.mark.parametrize(
    ("scenario", "kind", "rewrite", "failure"),
    [
        ("agentflow/calm", "Leased", change(epoch=99), "deadlines-exact/lease"),
        ("agentflow/calm", "Recorded", fail_instead, "outcome-justified/Failed"),
        ("agentflow/trip-undo", "Undone", omit, "saga-exact/undo-without-effect"),
        ("gandom/calm", "FeedAppended", change(what="other"), "transactions-complete/incomplete"),
        ("gandom/calm", "TransactionCommitted", repeat, "transactions-complete/lost"),
        ("resumesnap/calm", "Charged", change(serial=1), "charge-once/charge-lost"),
        ("resumesnap/calm", "RequestEnded", omit, "one-outcome/wrong-reply"),
        ("ui_navigator/many-tasks", "Created", change(serial=1), "irreversible-once/entity-lost"),
        ("rfid_moe/calm", "ReservationHandled", repeat, "vram-kept/handled-twice"),
        ("veriflow/calm", "Answered", change(state="FAILED"), "one-job/wrong-status"),
        ("llm_cache/calm", "IndexUpdated", repeat, "index-converges/out-of-order"),
    ],
)
def test_a_wrong_step_is_reported(
    scenario: str, kind: str, rewrite: Rewrite, failure: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    rewrite_events(monkeypatch, kind, rewrite)
    assert failure in failures(scenario, *SHORT)


def test_a_map_without_copies_is_not_full_service(monkeypatch: pytest.MonkeyPatch) -> None:
    rewrite_events(monkeypatch, "MapChanged", lambda event: [replace(event, map=replace(event.map, copies=()))])
    assert "liveness/incomplete-map" in failures("rfid_moe/small-swarm")


def test_a_restart_does_not_excuse_corruption_while_serving(monkeypatch: pytest.MonkeyPatch) -> None:
    pending = [CorruptionFound("table", "missing")]
    rewrite_events(monkeypatch, "Acked", lambda event: [event, pending.pop()] if pending else [event])
    restart = "faults=[{at: 500ms, for: 10ms, crash: {nodes: n1}}]"
    assert "durable-prefix/stopped" in failures("veristore/calm", restart, "duration=1s", "settle=0s")


def test_an_agent_that_gives_up_early_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Agent, "_is_within_budget", lambda _: False)
    assert "in-bounds/budget-left" in failures("ui_navigator/calm", *SHORT)


@pytest.mark.parametrize(
    ("methods", "variant"), [(("start_pending_calls",), "charge-stuck"), (("pay", "close"), "cancel-stuck")]
)
def test_a_stuck_order_is_reported(methods: tuple[str, ...], variant: str, monkeypatch: pytest.MonkeyPatch) -> None:
    for method in methods:
        monkeypatch.setattr(Payments, method, lambda *_, **__: None)
    load = "workload=[{clients: 4, rate: 8/s, keys: 3, until: 8s, timeout: 2s, mix: {order: 1, cancel: 2}}]"
    overrides = (load, "systems.bakery.parameters.expiry=900s", "duration=200s", "settle=190s")
    assert f"liveness/{variant}" in failures("gandom/calm", *overrides)
