"""A standby that is ahead of its source gets no more; one that is far behind gets another snapshot."""

from typing import cast

import pytest

from models.veristore.events import Restored
from models.veristore.protocol.node import StoreNode
from models.veristore.protocol.replication import Replicator
from sim import MS, Emitted, Verdict
from sim.execution.running import Running, run
from sim.scenario.loader import load_text
from tests.models.recipes import ROOT

SCENARIO = ROOT / "scenarios/veristore/standby-ahead.yaml"


def failed() -> set[str]:
    """The checks that fail in the scenario."""
    return {check.check for check in run(SCENARIO).failed}


def test_a_source_that_lost_batches_leaves_a_standby_that_holds_them(monkeypatch: pytest.MonkeyPatch) -> None:
    assert "standby-same" not in failed()
    monkeypatch.setattr(Replicator, "is_ahead", lambda *_: False)
    assert "standby-same" in failed()


@pytest.mark.parametrize("disk", ["keep", "reordered"])
def test_a_standby_survives_a_crash_at_any_time_of_its_second_snapshot(disk: str) -> None:
    text = (ROOT / "scenarios/veristore/standby-lags.yaml").read_text()
    settings = ("machines.disk=hdd", "workload.0.rate=20/s")
    began = second_snapshot_ns(text, settings)
    for after_ms in range(1, 130, 9):
        crash = f"  - {{at: {began + after_ms * MS}ns, for: 5ms, crash: {{nodes: n2, disk: {disk}}}}}\nchecks:"
        assert run(load_text(text.replace("checks:", crash), overrides=settings)).verdict == "pass", after_ms


def second_snapshot_ns(text: str, settings: tuple[str, ...]) -> int:
    """When the standby has read its second snapshot, by a fault that waits for it and changes nothing."""
    probe = "  - {id: probe, after: SnapshotRead, times: 2, for: 1ms, disk: {nodes: n2, slow: 1}}\nchecks:"
    fired = run(load_text(text.replace("checks:", probe), overrides=settings)).fired
    _, second = [one.inject_ns for one in fired if one.kind == "disk"]
    return second


def test_a_source_that_recovers_twice_keeps_each_batch_once() -> None:
    source = Replicator(cast("StoreNode", None), "n2")
    for seq in (5, 6, 5, 6, 7):
        source.on_apply(seq, [])
    assert [seq for seq, _ in source._backlog] == [5, 6, 7]


def verdicts(scenario: str, fault: str, *overrides: str) -> dict[str, Verdict]:
    """Run a scenario with one more fault."""
    text = (ROOT / f"scenarios/veristore/{scenario}.yaml").read_text().replace("checks:", f"  - {fault}\nchecks:")
    return {verdict.check: verdict for verdict in run(load_text(text, overrides=overrides)).checks}


def test_a_primary_reports_corruption_that_it_finds_while_taking_a_snapshot() -> None:
    fault = "{at: 2400ms, for: 500ms, disk: {nodes: n1, files: 'run-*', unreadable: true}}"
    results = verdicts("standby-lags", fault)
    assert [verdict for verdict in results.values() if verdict.status == "fail"] == []
    assert results["standby-follows"].undecided


def test_new_writes_do_not_hide_that_a_standby_has_diverged() -> None:
    fault = "{at: 2900ms, for: 1s, crash: {nodes: n2, disk: keep}}"
    writes = ", ".join(f"{{at: {ms}ms, client: c1, put: [k1, v{ms}]}}" for ms in (2000, *range(3300, 3700, 20)))
    results = verdicts("standby-ahead", fault, f"workload.0.operations=[{writes}]")
    assert results["standby-same"].status != "fail"
    assert results["standby-follows"].undecided


def test_a_wiped_standby_receives_a_new_snapshot() -> None:
    results = verdicts(
        "standby-follows", "{at: 6s, for: 100ms, crash: {nodes: n2, disk: wipe}}", "duration=16s", "settle=8s"
    )
    assert results["standby-follows"].status == "pass"
    assert [verdict for verdict in results.values() if verdict.status == "fail"] == []


def test_a_standby_restores_a_complete_snapshot_although_the_next_one_has_begun() -> None:
    """The paused n2 wakes up to the last chunk of one snapshot, and to the first chunks of the primary's retries."""
    overrides = (
        "workload.0.operations=[{at: 100ms, client: c1, put: [k1, a]}, {at: 4s, client: c1, get: [k1]}]",
        "faults=[{at: 302ms, for: 2s, pause: {nodes: n2}}]",
    )
    text = (ROOT / "scenarios/veristore/standby-follows.yaml").read_text()
    running, restores = Running(load_text(text, overrides=overrides), 1, keep_trace=False), list[Emitted]()
    running.world.subscribe((Restored,), restores.append)
    assert running.finish().failed == ()
    [restore] = restores
    assert restore.t_ns < 2310 * MS
