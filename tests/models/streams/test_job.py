"""Whole runs of the job. tests/models/test_mutants.py covers the shipped scenarios."""

from functools import cache

import pytest

from models.streams import MODEL
from models.streams.protocol.job_manager import JobManager
from models.streams.protocol.messages import Row
from reports import frames
from sim import Run, load, run
from sim.checks.verdict import Verdict
from sim.scenario.errors import ScenarioErrors
from tests.models.recipes import ROOT, recorded

FOLDER = ROOT / "scenarios/streams"


@cache
def recovery(*overrides: str) -> Run:
    return run(load(FOLDER / "recovery.yaml", overrides), keep_trace=True)


def table(result: Run) -> list[Row]:
    """The rows in the sink at the end."""
    rows: list[Row] = []
    for published in frames.events(result, "Published").to_dict("records"):
        rows[published["first"] :] = published["rows"]
    return rows


def verdicts(result: Run) -> dict[str, Verdict]:
    return {verdict.check: verdict for verdict in result.checks}


def test_faults_and_parallelism_change_no_row() -> None:
    calm = recovery("faults=[]", "checks=[]", "workload.1.operations=[{at: 0s, client: c3, rescale: [job, 1]}]")
    assert calm.ok
    assert recovery().ok
    assert sorted(map(repr, table(recovery()))) == sorted(map(repr, table(calm)))


def test_every_acknowledged_event_is_in_one_row() -> None:
    acknowledged = [str(op.arg) for op in recovery().history if op.f == "append" and op.outcome == "ok"]
    assert len(acknowledged) > 100
    assert sorted(event for row in table(recovery()) for event in row.events) == sorted(acknowledged)


def test_the_job_follows_the_wanted_parallelism_and_the_workers_that_are_up() -> None:
    assert list(frames.events(recovery(), "Deployed").parallelism) == [2, 3, 2, 3, 3, 3]


def test_a_repeated_deploy_does_not_start_an_attempt_again_on_a_restarted_worker() -> None:
    copies = "{at: 0s, for: 1010ms, hold: {messages: [RequestSlot, Deploy], to: n9, copy: true}}"
    faults = f"faults=[{copies}, {{at: 1s, for: 1ms, crash: {{nodes: n9}}}}]"
    for seed in (1, 2, 3):  # the order of the two copies varies
        result = run(load(FOLDER / "calm.yaml", (faults, "checks=[]")), seed, keep_trace=True)
        advanced = frames.events(result, "PartitionAdvanced").query("node == 'n9' and incarnation == 2")
        assert advanced.t_ns.min() > frames.events(result, "AttemptFailed").t_ns.min()


def test_the_swarm_reaches_every_landmark() -> None:
    checks = ", ".join(f"{{sometimes: {name}}}" for name in MODEL.landmarks)
    scenario = load(FOLDER / "swarm.yaml", (f"checks=[{checks}]",))
    missing = {f"sometimes {name}" for name in MODEL.landmarks}
    for seed in dict.fromkeys((recorded()["streams/recovery-aborts-all"], *range(1, 30))):
        result = run(scenario, seed)
        assert result.failed == ()
        missing -= {verdict.check for verdict in result.checks if verdict.status == "pass"}
        if not missing:
            break
    assert missing == set()


@pytest.mark.parametrize("name", [name for name, mutant in MODEL.mutants.items() if mutant.breaks != ("requests-end",)])
def test_the_output_alone_shows_a_mutant(name: str) -> None:
    scenario = load(ROOT / MODEL.mutants[name].scenario, (f"systems.job.mutant={name}",))
    seeds = dict.fromkeys((recorded()[f"streams/{name}"], *range(1, MODEL.mutants[name].seeds + 1)))
    of_output = {"equals-batch", "output-once", "output-complete"}
    assert any(verdict.check in of_output for seed in seeds for verdict in run(scenario, seed).failed)


@pytest.mark.parametrize(("fault", "event"), [("n6, failing-fsync: 1", "Deployed"), ("n7, full: 30B", "Published")])
def test_the_job_manager_and_the_sink_survive_a_disk_error(fault: str, event: str) -> None:
    faults = f"faults=[{{at: 500ms, for: 300ms, disk: {{nodes: {fault}}}}}]"
    result = run(load(FOLDER / "calm.yaml", (faults,)), keep_trace=True)
    assert {verdict.status for verdict in result.checks} == {"pass"}
    assert frames.events(result, event).incarnation.max() > 1


def test_a_sink_that_loses_its_disk_is_reported() -> None:
    wipe = "faults=[{at: 1500ms, for: 10ms, crash: {nodes: 'role:sink', disk: wipe}}]"
    assert verdicts(run(load(FOLDER / "calm.yaml", (wipe,))))["output-once"].variant == "lost"


def test_completeness_is_not_judged_without_a_job_manager() -> None:
    down = "faults=[{at: 1s, crash: {nodes: 'role:job_manager', restart: never}}]"
    checks = verdicts(run(load(FOLDER / "calm.yaml", (down,))))
    assert (checks["equals-batch"].status, checks["output-complete"].status) == ("pass", "unknown")


@pytest.mark.parametrize("obstacle", ["settle=0s", "faults.2.crash.restart=never"])
def test_lost_rows_are_reported_even_if_progress_is_not_judged(obstacle: str) -> None:
    faults = (
        "faults=[{at: 1s, for: 700ms, hold: {messages: Commit}}, {at: 1900ms, crash: {nodes: n3}}, "
        "{at: 1990ms, crash: {nodes: n4}}]"
    )
    reference, mutant = (
        verdicts(run(load(FOLDER / "calm.yaml", (faults, obstacle, *bug))))["output-complete"]
        for bug in ((), ("systems.job.mutant=recovery-aborts-all",))
    )
    assert (reference.status, mutant.status, mutant.variant) == ("unknown", "fail", "skipped")


@pytest.mark.parametrize("argument", ["three", "2.5", "0", "17"])
def test_an_impossible_parallelism_is_refused(argument: str) -> None:
    workload = (
        f"workload=[{{system: job, clients: 1, operations: [{{at: 0s, client: c1, rescale: [job, {argument}]}}]}}]"
    )
    result = run(load(FOLDER / "calm.yaml", (workload, "duration=100ms", "settle=0s")))
    assert [operation.outcome for operation in result.history] == ["fail"]


def test_rare_checkpoints_need_a_longer_settle_phase_and_raise_no_alarm() -> None:
    result = run(load(FOLDER / "calm.yaml", ("systems.job.parameters.checkpoint_interval=5s",)))
    assert result.failed == ()
    assert verdicts(result)["output-complete"].status == "unknown"


@pytest.mark.parametrize(
    ("override", "message"),
    [
        ("nodes=8", "expected at least 9 nodes"),
        ("parameters.idle_partitions=3", "expected fewer than the 3 partitions"),
        ("parameters.key_groups=1", "expected at most the 1 key groups"),
        ("parameters.window=0s", "window"),
        ("parameters.delay_max=100000000h", "delay_max: expected at most"),
        ("parameters.request_timeout=1ns", "request_timeout: expected at least 1ms"),
    ],
)
def test_impossible_settings_are_refused(override: str, message: str) -> None:
    with pytest.raises(ScenarioErrors, match=message):
        load(FOLDER / "calm.yaml", (f"systems.job.{override}",))


@pytest.mark.parametrize(("mutant", "failures"), [("", []), ("rescales-again", ["parallelism"])])
def test_a_copy_of_a_rescale_undoes_no_later_one_even_after_a_restart(mutant: str, failures: list[str]) -> None:
    overrides = (
        *("nemesis=", "duration=4s", f"systems.job.mutant={mutant}"),
        "workload.1={operations: [{at: 500ms, rescale: [job, 1]}, {at: 1s, rescale: [job, 3]}]}",
        "faults.0={at: 0s, for: 1500ms, hold: {from: clients, messages: Rescale, count: 1, copy: true}}",
        "faults.1={at: 1400ms, for: 5ms, crash: {nodes: 'role:job_manager'}}",
    )
    result = run(load(FOLDER / "swarm-replay.yaml", overrides))
    assert [verdict.variant for verdict in result.failed] == failures


def test_a_request_that_never_succeeds_is_noticed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(JobManager, "reply", lambda *_: None)
    client = "workload.1={operations: [{at: 3s, rescale: [job, 2]}], timeout: 3s}"
    result = run(load(FOLDER / "swarm-replay.yaml", ("nemesis=", "faults=[]", client)))
    assert verdicts(result)["requests-end"].variant == "client-starved"
