"""Rare schedules from the swarms. Each test also requires that its seed still reaches the situation."""

from pathlib import Path
from typing import Any

from models.smartsearch.events import Recovered, Truncated
from sim import SECOND, Emitted, load, run
from sim.execution.running import Running
from sim.world.trace import EMIT, decode_records

SCENARIOS = Path(__file__).parents[2] / "scenarios"


def events_of_passing_run(name: str, seed: int) -> list[tuple[Any, ...]]:
    """Return (node, event type, first field, second field) for each event."""
    result = run(load(SCENARIOS / f"{name}.yaml", ("nemesis.stragglers=0%",)), seed, keep_trace=True)
    assert result.failed == ()
    return [(record[2], *record[-1][:3]) for record in decode_records(b"".join(result.trace)) if record[1] == EMIT]


def test_raft_repairs_an_unknown_entry_that_follows_a_hole_without_a_mark() -> None:
    events = events_of_passing_run("raft/swarm-bad-disk", 20243)
    assert events.index(("n1", "CopyLost", 6, 6)) < events.index(("n1", "Repaired", 6, 6))


def test_a_deposed_broker_may_acknowledge_after_its_successor_has_lost_its_disk() -> None:
    events = events_of_passing_run("smartsearch/log-only-page-cache-swarm", 20215)
    elected, acknowledged = events.index(("n2", "BecameLeader", 0, 2)), events.index(("n1", "Acked", 0, 18))
    assert ("n2", "Recovered", 0, 0) in events[elected:acknowledged]


def test_a_crash_may_undo_a_brokers_truncation() -> None:
    settings = ("systems.log.parameters.request_timeout=3s", "workload.0.timeout=5s")
    path = SCENARIOS / "smartsearch/log-only-retention-swarm.yaml"
    running, events = Running(load(path, settings), 900015, keep_trace=False), list[Emitted[Any]]()
    running.world.subscribe((Truncated, Recovered), events.append)
    assert running.finish().failed == ()
    *_, truncated, recovered = (one.event for one in events if one.node == "n2" and one.event.partition == 0)
    assert truncated.to < recovered.end


def test_veristore_may_recover_twice_in_one_process_on_a_full_disk() -> None:
    result = run(load(SCENARIOS / "veristore/swarm.yaml"), 900175, keep_trace=True)
    events = [(record[2], *record[-1][:3]) for record in decode_records(b"".join(result.trace)) if record[1] == EMIT]
    assert events.count(("n1", "UploadChanged", 4, 4)) > 1
    assert result.failed == ()


def test_veristore_gets_time_to_collect_after_its_logical_time_leaps() -> None:
    result = run(load(SCENARIOS / "veristore/swarm.yaml"), 900055)
    assert [check.status for check in result.checks if check.is_of("uploads-collected")] == ["pass"]


def test_tyche_need_not_end_a_preload_whose_unload_overtakes_its_load() -> None:
    result = run(load(SCENARIOS / "tyche/small-swarm.yaml"), 710265, keep_trace=True)
    events = [record[-1] for record in decode_records(b"".join(result.trace)) if record[1] == EMIT]
    verbs = [event[1] for event in events if event[0] == "CommandReceived" and event[4] == 60]
    assert verbs[-2:] == ["unload", "load"]
    assert result.failed == ()


def test_tyche_may_answer_late_while_it_works_off_the_requests_of_a_long_outage() -> None:
    result = run(load(SCENARIOS / "tyche/swarm.yaml"), 710068)
    assert [(check.status, check.excused > 0) for check in result.checks if check.is_of("liveness")] == [("pass", True)]


def test_the_stack_gives_no_step_to_a_replayed_poll() -> None:
    result = run(load(SCENARIOS / "stack/swarm-state.yaml"), 1000002, keep_trace=True)
    records = list(decode_records(b"".join(result.trace)))
    late = [record for record in records if [*record[1:4]] == [1, "n16", "n1"] and record[0] - record[4] > 20 * SECOND]
    assert "PollStep" in str(late)
    assert result.failed == ()


def test_a_veriflow_agent_that_polls_its_runtime_survives_a_lost_notice_of_an_exit() -> None:
    swarm = load(SCENARIOS / "veriflow/timeouts-swarm.yaml")
    assert run(swarm, 1000034).failed == ()
    without = run(swarm.with_({"systems.cluster.parameters.relist": "0s"}), 1000034)
    assert [verdict.variant for verdict in without.failed] == ["late-job"]


def test_a_conditional_put_whose_second_commit_is_refused_may_have_taken_effect() -> None:
    result = run(load(SCENARIOS / "veristore/swarm-objects.yaml"), 2000088)
    assert [op.outcome for op in result.history if op.arg == (None, "c3.4")] == ["unknown"]
    assert result.failed == ()


def test_an_honest_anchor_takes_no_document_that_a_byzantine_anchor_passes_on() -> None:
    loaded = load(SCENARIOS / "stack/swarm-organisations.yaml", ("duration=6100ms", "settle=100ms"))
    result = run(loaded, 2000007, keep_trace=True)
    assert b"only a workflow may add a document" in b"".join(result.trace)
    assert result.failed == ()


def test_a_veriflow_controller_looks_at_all_jobs_when_its_lapsed_lease_is_renewed() -> None:
    assert run(load(SCENARIOS / "veriflow/timeouts-swarm.yaml"), 3000127).failed == ()
