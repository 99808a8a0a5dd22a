"""The checks notice a lost batch, an abandoned standby and a missing upload, unless there is a reason."""

import pytest

import sim
from models.veristore.events import Acked, ProbeAnswered, UploadChanged
from models.veristore.invariants.answers import AnswersRight
from models.veristore.protocol.replication import Replicator
from sim.checks.history import History
from sim.scenario.loader import load_text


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


WIPED_PRIMARY = """
version: 1
name: wiped-primary
duration: 4s
settle: 1s
systems:
  store: {model: veristore, nodes: 2, parameters: {standby: true, snapshot_every: 300ms}}
workload:
  - operations: [{at: 1s, client: c1, put: [k1, a]}]
faults:
  - {at: 2s, for: 200ms, crash: {nodes: n1, disk: wipe}}
"""
LARGE_PARTS = """
version: 1
name: large-parts
duration: 1600ms
settle: 1s
systems:
  store: {model: veristore, nodes: 1, parameters: {part_min: 196608}}
workload:
  - {clients: 1, rate: 20/s, keys: 1, mix: {probe: 1}, timeout: 400ms}
"""


def test_a_wiped_primary_may_abandon_its_standby() -> None:
    verdicts = {verdict.check: verdict for verdict in sim.run(load_text(WIPED_PRIMARY), 1).checks}
    assert verdicts["durable-prefix"].status == "fail"
    assert verdicts["standby-same"].status == "unknown"


def test_a_probe_splits_a_large_part_into_valid_chunks() -> None:
    assert not sim.run(load_text(LARGE_PARTS), 1).failed


@pytest.mark.parametrize(("store", "upload", "status"), [("n1", 7, "pass"), ("n2", 7, "fail"), ("n1", 8, "fail")])
def test_only_the_forgotten_upload_may_be_missing(store: str, upload: int, status: str) -> None:
    check = AnswersRight(upload_ttl=sim.SECOND)
    check.observe(sim.Emitted(0, "n1", 1, 0, UploadChanged(9, 7, "", "forgotten", 0, 0, answered=False)))
    check.observe(sim.Emitted(1, "c1", 1, 1, ProbeAnswered(store, "CommitPut", "Committed", "NoSuchUpload", (upload,))))
    assert check.conclude(sim.RunRecord(History(()), 1, 1, 0, ("n1", "n2"), ("c1",))).status == status
