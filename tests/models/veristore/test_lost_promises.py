"""The checks notice a batch that only a read had seen, and a standby that is abandoned without a reason."""

import pytest

import sim
from models.veristore.events import Acked
from models.veristore.replication import Replicator


def variants(scenario: str, seed: int, *overrides: str) -> list[str]:
    run = sim.run(sim.load(f"scenarios/veristore/{scenario}.yaml", overrides), seed)
    return [f"{verdict.check}/{verdict.variant}" for verdict in run.failed]


def test_a_batch_that_was_read_must_survive_even_if_nobody_got_its_acknowledgement(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    emit = sim.Actor.emit

    def emit_unless_acked(actor: sim.Actor, event: sim.Event, *, at_once: bool = False) -> None:
        if not isinstance(event, Acked):
            emit(actor, event, at_once=at_once)

    monkeypatch.setattr(sim.Actor, "emit", emit_unless_acked)
    assert "durable-prefix/lost-read" in variants(
        "power-cut", 1, "faults.0.crash.disk=wipe", "duration=3s", "settle=1s"
    )


def test_a_primary_that_lost_nothing_may_not_abandon_its_standby(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Replicator, "is_ahead", lambda _self, _seq: True)
    assert "standby-same/abandoned" in variants("swarm-standby", 9)
