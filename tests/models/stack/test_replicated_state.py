"""Veriflow and the routers keep their state in VeriStore, and depend on it instead of their disks."""

import re
from pathlib import Path

import pytest

from models import veriflow
from models.stack.events import VolumeCommitted, VolumeOpened
from models.stack.invariants.layers.wrappers import Layers
from models.stack.protocol.store.commit_gate import CommitGate
from models.stack.protocol.store.settings import StoreSettings
from sim import MS, SECOND, Emitted, System, load, run
from sim.execution.running import Running
from sim.world.trace import DELIVER

SCENARIOS = Path(__file__).parents[3] / "scenarios/stack"
GROUP, ROUTER, STORE, API, CHECKPOINTS = ("n1", "n2", "n3"), "n20", "n21", "n22", "n25"
SHORT = ("duration=8s", "settle=0s")


def traced(name: str) -> tuple[Running, list[Emitted]]:
    running, events = Running(load(SCENARIOS / f"{name}.yaml", SHORT), 1, keep_trace=True), list[Emitted]()
    running.world.subscribe((VolumeCommitted, VolumeOpened, veriflow.JobState), events.append)
    assert running.finish().failed == ()
    return running, events


def test_services_recover_with_empty_disks_unless_their_state_is_local() -> None:
    _, events = traced("state-disks-wiped")
    recovered = {seen.node for seen in events if isinstance(seen.event, VolumeOpened) and seen.event.checksum}
    assert recovered == {ROUTER, STORE, CHECKPOINTS}
    local = load(SCENARIOS / "state-disks-wiped.yaml", (*SHORT, "systems.stack.parameters.service_state=local"))
    assert any(verdict.check.startswith("veriflow/") for verdict in run(local).failed)


def test_without_a_quorum_no_reply_watch_event_or_recovery_happens() -> None:
    running, events = traced("state-without-quorum")
    records = [record for record in running.world.trace.records() if record[1] == DELIVER]
    from_store = [record[0] for record in records if (record[2], record[3]) == (STORE, API)]
    for times in (from_store, [seen.t_ns for seen in events]):
        assert not [t_ns for t_ns in times if 2800 * MS < t_ns < 6 * SECOND]
        assert max(times) > 6 * SECOND


def test_liveness_checks_take_a_service_for_down_if_its_group_never_regains_a_quorum() -> None:
    layers = Layers()
    layers.systems["metadata"], layers.volume_owners = System("metadata", GROUP, StoreSettings()), (STORE,)
    assert layers.unavailable_nodes(("n1",)) == ("n1",)
    assert layers.unavailable_nodes(("n1", "n2")) == ("n1", "n2", STORE)


def test_only_fencing_rejects_the_late_write_of_an_old_incarnation() -> None:
    traced("state-late-write")
    unfenced = run(load(SCENARIOS / "state-late-write.yaml", (*SHORT, "systems.stack.mutant=unfenced-writes")))
    assert ("volume-fenced", "old-owner") in [(verdict.check, verdict.variant) for verdict in unfenced.failed]


def test_goodput_fails_if_no_output_is_ever_released(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(CommitGate, "after_commit", lambda *_: None)
    result = run(load(SCENARIOS / "state-disks-wiped.yaml", ("workload.1.timeout=30s",)))
    assert ("goodput", "total-stall") in [(verdict.check, verdict.variant) for verdict in result.failed]


@pytest.mark.parametrize(("state", "expected"), [("veristore", [f"{ROUTER}, {STORE}"]), ("local", [])])
def test_a_note_names_the_nodes_on_which_a_disk_fault_has_no_effect(state: str, expected: list[str]) -> None:
    faults = f"faults=[{{at: 100ms, for: 100ms, disk: {{nodes: [n2, {ROUTER}, {STORE}], slow: 9}}}}]"
    overrides = ("duration=1s", "settle=0s", faults, f"systems.stack.parameters.service_state={state}")
    result = run(load(SCENARIOS / "state-disks-wiped.yaml", overrides))
    notes = " ".join(result.notes)
    assert re.findall("no effect on (.*), whose .* service_state", notes) == expected


def test_the_writes_of_a_long_stall_do_not_congest_slow_links() -> None:
    assert run(SCENARIOS / "state-slow-links.yaml").verdict == "pass"
