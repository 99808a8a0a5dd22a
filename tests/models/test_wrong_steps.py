"""Steps that the reference models once took wrongly. Their mutants keep the old behaviour."""

from pathlib import Path

import pytest

from sim import load, run

SCENARIOS = Path(__file__).parents[2] / "scenarios"


def run_of(name, *overrides, seed=1):
    return run(load(SCENARIOS / f"{name}.yaml", overrides), seed)


def failures(result):
    return [(verdict.check, verdict.variant) for verdict in result.failed]


def test_a_gang_that_loses_a_member_does_not_succeed():
    result = run_of("veriflow/member-lost")
    assert result.ok
    assert "FAILED" in str(list(result.history)[-1].result)


def test_version_2_keeps_the_old_gangs_and_reports_their_partial_result():
    (verdict,) = run_of("veriflow/member-lost", "version=2").failed
    assert (verdict.check, verdict.variant) == ("gang-whole", "partial-result")
    assert "collectives" in verdict.detail


def test_a_whole_gang_succeeds():
    result = run_of("veriflow/member-lost", "faults=[]")
    assert result.ok
    assert "SUCCEEDED" in str(list(result.history)[-1].result)


def test_a_raft_server_with_a_new_disk_is_promoted_once_it_knows():
    """Without the cut, the promotion completes, and the group survives the loss of its leader."""
    faults = (
        "faults=[{at: 1500ms, for: 100ms, crash: {nodes: n3, disk: wipe}}, "
        "{at: 4s, crash: {nodes: leader, restart: never}}]"
    )
    result = run_of("raft/mutants/promotes-unaware", "systems.kv.mutant=", "expect=pass", faults)
    assert result.ok
    assert {op.outcome for op in result.history} == {"ok"}


@pytest.mark.parametrize("where", ["head", "middle"])
@pytest.mark.parametrize("broker", ["n1", "n2"])
def test_rot_on_one_broker_loses_no_record(broker, where):
    faults = f"faults.0.disk.where={where}", f"faults.0.disk.nodes={broker}", f"faults.1.crash.nodes={broker}"
    assert run_of("smartsearch/log-rot", *faults).ok


def test_a_second_restart_does_not_hide_the_rot_of_a_broker():
    faults = (
        "faults=[{at: 2s, disk: {nodes: n1, files: 'p0.*', bit-rot: 1, where: head}}, "
        "{at: 2100ms, for: 50ms, crash: {nodes: n1}}, {at: 2100ms, for: 100ms, partition: {isolate: n1}}, "
        "{at: 2190ms, for: 20ms, crash: {nodes: n1}}]"
    )
    assert run_of("smartsearch/log-rot", faults).ok


def test_a_party_with_rot_inside_its_journal_refuses_to_start():
    result = run_of("bft/journal-rot")
    assert result.ok
    (termination,) = (verdict for verdict in result.checks if verdict.is_of("termination"))
    assert termination.detail.endswith("[down to the end: n1]")


def test_a_party_that_refuses_to_start_without_damage_is_reported(monkeypatch):
    monkeypatch.setattr("models.bft.protocol.core.journal.Journal.is_corrupt", lambda *_: True)
    monkeypatch.setattr("models.bft.protocol.core.journal._records", lambda *_: iter(()))
    result = run_of("bft/journal-rot", "faults=[{at: 600ms, for: 50ms, crash: {nodes: n1}}]")
    assert "termination" in dict(failures(result))
