"""The stack as a whole: its history, its ledger's readers, its roles and its operator."""

from pathlib import Path

import pytest

from models.stack.events import LedgerEntry, LedgerRead
from models.stack.invariants.ledgers import LedgerReadsFinal
from models.stack.protocol.organisations.messages import Organisation
from models.stack.protocol.store.whole_put import GroupMachine
from models.veristore.protocol.machine import queries, replies
from sim import SECOND, Emitted, RunRecord, load, run
from sim.checks.history import History
from sim.cli import main
from sim.scenario.errors import ScenarioErrors
from sim.scenario.loader import load_text

SCENARIOS = Path(__file__).parents[3] / "scenarios/stack"
SMALL = """
version: 3
name: small
duration: 2s
systems:
  stack: {model: stack, parameters: {size: small, inference: stand_in, gpus: stand_in}}
workload: {clients: 1, rate: 3/s, keys: 2, mix: {submit: 1}}
"""


def small(*overrides):
    return load_text(SMALL, "small.yaml", overrides)


def verdict_of(result, check):
    (verdict,) = (verdict for verdict in result.checks if verdict.check == check)
    return verdict


@pytest.mark.parametrize("checks", ["[]", "[linearizable]"])
def test_the_calls_to_the_store_are_checked_whether_listed_or_not(checks):
    verdict = verdict_of(run(small(f"checks={checks}")), "linearizable")
    assert verdict.status == "pass"
    assert verdict.detail.startswith("veristore: ")


def test_a_stale_read_of_an_object_is_not_linearizable(monkeypatch):
    """The index of objects lags, so the first read of each misses it."""
    query, seen = GroupMachine.query, set()

    def lagging(machine, encoded):
        is_first = isinstance(queries.decode_query(encoded), queries.Head) and encoded not in seen
        seen.add(encoded)
        return replies.encode_reply(replies.Absent()) if is_first else query(machine, encoded)

    monkeypatch.setattr(GroupMachine, "query", lagging)
    verdict = verdict_of(run(small()), "linearizable")
    assert (verdict.status, verdict.variant) == ("fail", "veristore")
    assert "/texts/" in verdict.detail
    assert verdict.evidence


def test_a_stale_read_of_a_volume_fails_in_the_group_that_holds_it():
    overrides = "systems.stack.mutant=stale-read", "systems.stack.parameters.counts={groups: 2}"
    verdict = verdict_of(run(load(SCENARIOS / "mutants/restarted-router.yaml", overrides)), "linearizable")
    assert (verdict.status, verdict.variant) == ("fail", "metadata")
    assert "heads/" in verdict.detail


def test_a_pass_omits_absent_layers_and_lists_idle_checks_only_on_request(tmp_path, capsys):
    path = tmp_path / "small.yaml"
    path.write_text(SMALL)
    assert main(["run", str(path), "--no-save"]) == 0
    brief = capsys.readouterr().out
    main(["run", str(path), "--no-save", "-v"])
    verbose = capsys.readouterr().out
    assert "??" not in brief + verbose
    assert "replicas-return" not in brief
    assert "replicas-return" in verbose
    assert "veriflow/" not in verbose
    assert "one-gpu-ledger" not in verbose


def test_the_size_implies_the_number_of_nodes():
    assert small().scenario.systems["stack"].nodes == 19
    assert small("systems.stack.parameters.counts={workers: 3}").scenario.systems["stack"].nodes == 21
    with pytest.raises(ScenarioErrors, match="has 19 servers, found 20; omit `nodes`"):
        small("systems.stack.nodes=20")


@pytest.mark.parametrize(
    ("role", "targets"),
    [
        ("veristore/replica", ("n1", "n2", "n3")),
        ("smartsearch/embedder", ("n9",)),
        ("agentflow", ("n15", "n16", "n17")),
    ],
)
def test_a_fault_selects_a_layer_or_a_role(role, targets):
    result = run(small("duration=20ms", f"faults=[{{at: 1ms, for: 1ms, pause: {{nodes: 'role:{role}'}}}}]"))
    assert result.fired[0].targets == targets


def test_a_misspelt_role_gets_a_suggestion():
    with pytest.raises(ScenarioErrors, match="smartsearch/embedder"):
        small("faults=[{at: 1ms, for: 1ms, pause: {nodes: 'role:smartsearch/embeder'}}]")


def test_a_wiped_replica_returns_and_the_group_survives_another_loss():
    result = run(load(SCENARIOS / "replica-wiped.yaml"))
    assert [verdict_of(result, check).status for check in ("replicas-return", "goodput")] == ["pass", "pass"]


def test_without_the_operator_a_note_names_the_lost_replica():
    result = run(load(SCENARIOS / "replica-wiped.yaml", ("version=2",)))
    assert verdict_of(result, "goodput").idle
    assert any("nobody added n1 again" in note for note in result.notes)


def test_an_operator_that_never_acts_is_reported(monkeypatch):
    monkeypatch.setattr("models.stack.protocol.store.operator.INSPECTION_INTERVAL", 100 * SECOND)
    wipe = "faults=[{at: 1s, for: 100ms, crash: {nodes: n1, disk: wipe}}]"
    result = run(load(SCENARIOS / "replica-wiped.yaml", (wipe, "duration=11s", "settle=9s")))
    assert verdict_of(result, "replicas-return").status == "fail"


FIRST, OTHER = (1, "a", 1, "root"), (1, "b", 1, "other")


@pytest.mark.parametrize(
    ("entered", "reads", "variant"),
    [
        ({"a": FIRST, "b": FIRST}, [FIRST, FIRST], None),
        ({"a": FIRST, "b": FIRST}, [OTHER], "not-agreed"),
        ({"a": FIRST, "d": OTHER}, [OTHER], "not-agreed"),
        ({"a": FIRST, "b": OTHER}, [FIRST, OTHER], "changed"),
        ({"a": FIRST, "b": FIRST}, [], "never-read"),
    ],
    ids=["agreed", "invented", "only-a-liar-entered-it", "changed", "never-read"],
)
def test_a_client_must_read_the_agreed_and_final_ledger(entered, reads, variant):
    check = LedgerReadsFinal([Organisation(name, (), name) for name in "abcd"], timeout=SECOND)
    for anchor, row in entered.items():
        check.on_entry(Emitted(SECOND, anchor, 1, 1, LedgerEntry(*row)))
    for row in reads:
        check.on_read(Emitted(2 * SECOND, "c1", 1, 2, LedgerRead(0, (row,))))
    record = RunRecord(History(()), 0, 9 * SECOND, 1, tuple("abcd"), ("c1",), (), byzantine=frozenset("d"))
    verdict = check.conclude(record)
    assert (verdict.variant if verdict.status == "fail" else None) == variant
