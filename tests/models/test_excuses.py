"""A check excuses a violation only by a fault that can cause it. Most tests pair such a fault with one that cannot."""

from pathlib import Path
from types import SimpleNamespace

import pytest

from models.agents.invariants.promises import FundedCompletes
from models.llm_cache.invariants.rollouts import RolloutCompletes
from models.raft.invariants.logs import DurableLogs
from models.resumesnap.invariants.calls import _may_have_exited
from models.rfid_moe.invariants.claims import ClaimsServed
from models.rfid_moe.settings import Settings as MoeSettings
from models.tyche.invariants.hints import HintCorrected
from models.tyche.settings import Settings as TycheSettings
from models.veriflow.invariants.runtimes import RuntimeSafe
from models.veriflow.settings import Settings as VeriflowSettings
from models.veristore.invariants.durability import DurablePrefix
from sim import SECOND, Emitted, RunRecord, load, run
from sim.checks.history import History
from sim.checks.impact import Impact
from sim.checks.timeline import FaultSpan

SCENARIOS = Path(__file__).parents[2] / "scenarios"
SERVERS = tuple(f"n{number}" for number in range(1, 9))
KINDS = {
    "wipe": ("crash", Impact(("down", "damage"))),
    "rollback": ("rollback", Impact(("down", "damage"))),
    "rot": ("disk", Impact(("damage",))),
    "failed-sync": ("disk", Impact(("disk-error", "failed-sync"))),
    "full": ("disk", Impact(("disk-error",))),
    "pause": ("pause", Impact(("paused",))),
}


def record_with(name, at_s, node="n1", for_s=1):
    kind, impact = KINDS[name]
    fault = FaultSpan("", at_s * SECOND, (at_s + for_s) * SECOND, kind=kind, targets=(node,), impact=impact)
    return RunRecord(History(()), 800 * SECOND, 900 * SECOND, 1, SERVERS, (), (fault,))


def emitted(at_s, by="n1", **fields):
    return Emitted(at_s * SECOND, by, 1, 1, SimpleNamespace(**fields))


def fails(check, record):
    return check.conclude(record).status == "fail"


def verdict_of(check, name, *overrides, seed=1):
    return next(verdict for verdict in run(load(SCENARIOS / name, overrides), seed).checks if verdict.is_of(check))


@pytest.mark.parametrize(
    ("fault", "at_s", "explains"),
    [
        ("wipe", 1, False), ("wipe", 15, True), ("wipe", 25, False), ("rollback", 1, False), ("rollback", 15, True),
        ("rot", 1, True), ("rot", 25, False), ("failed-sync", 1, True), ("full", 15, False),
    ],
)  # fmt: skip
def test_only_some_faults_can_lose_what_was_saved_at_10_s_and_missed_at_20_s(fault, at_s, explains):
    assert bool(record_with(fault, at_s).disturbances.losing("n1", 10 * SECOND, 20 * SECOND)) == explains


@pytest.mark.parametrize(
    ("fault", "is_reported"), [("rot", False), ("failed-sync", False), ("full", True), ("wipe", True)]
)
def test_veristore_may_find_corruption_only_after_a_fault_that_leaves_some(fault, is_reported):
    check = DurablePrefix(SimpleNamespace(finish_recovery=lambda: None, logs={}), strict_recovery=False)
    check.on_corruption(emitted(10, item="wal"))
    check.at_end(record_with(fault, 1))
    assert check.violated == is_reported


@pytest.mark.parametrize("is_serving", [False, True])
def test_strict_recovery_excuses_only_a_refusal_to_start(is_serving):
    check = DurablePrefix(SimpleNamespace(), strict_recovery=True)
    check._serving = {("n1", 1)} if is_serving else set()
    check.on_corruption(emitted(10, item="wal"))
    check.at_end(record_with("pause", 1))
    assert check.violated == is_serving


@pytest.mark.parametrize(("fault", "excused"), [("rot", {"n1"}), ("wipe", set())])
def test_a_wipe_does_not_excuse_a_raft_server_that_refuses_to_start(fault, excused):
    logs = DurableLogs()
    logs._failed_to_start.add("n1")
    assert logs.servers_too_damaged_to_start(record_with(fault, 1)) == excused


@pytest.mark.parametrize(("fault", "is_excused"), [("rot", True), ("wipe", False)])
def test_an_earlier_wipe_does_not_excuse_a_request_that_resumesnap_never_ends(fault, is_excused):
    assert _may_have_exited(emitted(10), None, 900 * SECOND, record_with(fault, 1).disturbances) == is_excused


@pytest.mark.parametrize(("wipe_s", "is_reported"), [(1, True), (15, False)])
def test_only_a_later_wipe_excuses_a_forgotten_gpu_failure(wipe_s, is_reported):
    check = RuntimeSafe(SimpleNamespace(jobs_by_uid={1: None}), VeriflowSettings())
    check.reported(emitted(10, node="n7", missing=(0,)))
    check.reported(Emitted(20 * SECOND, "n1", 2, 2, SimpleNamespace(node="n7", missing=())))
    check.at_end(record_with("wipe", wipe_s))
    assert check.violated == is_reported


@pytest.mark.parametrize(("wipe_s", "is_lost"), [(1, False), (15, True)])
def test_only_a_later_wipe_excuses_a_router_that_forgets_a_rollout(wipe_s, is_lost):
    plans = [emitted(10, version=2), emitted(20, version=1)]
    check = SimpleNamespace(_newest_version=2, _targets={"n1": plans})
    assert RolloutCompletes._is_target_lost(check, record_with("wipe", wipe_s)) == is_lost


@pytest.mark.parametrize(("wipe_s", "is_reported"), [(1, True), (15, False)])
def test_only_a_wipe_of_the_gateway_during_a_goal_excuses_its_failure(wipe_s, is_reported):
    check = FundedCompletes(recovery_ns=SECOND, tolerated_ns=0)
    check._gateways, check.started["g"], check._failed = {"n1"}, emitted(10), [("g", emitted(20), False)]
    check.at_end(record_with("wipe", wipe_s))
    assert check.violated == is_reported


@pytest.mark.parametrize(("node", "is_reported"), [("n1", False), ("n2", True), ("n8", False)])
def test_a_wipe_of_a_controller_without_a_disk_does_not_excuse_a_starved_claim(node, is_reported):
    check = ClaimsServed(MoeSettings())
    check._waiting[1] = emitted(500, claim=1, of="n8")
    assert fails(check, record_with("wipe", 1, node)) == is_reported


@pytest.mark.parametrize(("paused", "is_reported"), [("n1", False), ("n2", False), ("n3", True)])
def test_a_fault_of_another_worker_does_not_excuse_a_wrong_hint(paused, is_reported):
    check = HintCorrected(TycheSettings.model_construct(functions=()))
    check.on_load(emitted(100, "n2", container="c", function="f", source="LOADING", target="RESIDENT"))
    assert fails(check, record_with("pause", 90, paused, for_s=809)) == is_reported


def test_one_dead_scheduler_does_not_excuse_a_dead_node_that_stays_ready():
    mutant = (
        "systems.cluster.mutant=ignores-runtime",
        "workload.0.operations.0.submit=[small, research, 1, 1, a100, 1, 0]",
    )
    dead = "faults=[{at: 2s, crash: {nodes: [n4, n10], restart: never}}]"
    assert verdict_of("liveness", "veriflow/dead-runtime.yaml", dead, *mutant).variant == "dead-node"
    assert verdict_of("liveness", "veriflow/dead-runtime.yaml", dead).status == "pass"


@pytest.mark.parametrize(("brokers", "status"), [("n1", "pass"), ("[n1, n2]", "unknown")])
def test_a_stream_job_must_do_without_one_broker(brokers, status):
    dead = f"faults=[{{at: 500ms, crash: {{nodes: {brokers}, restart: never}}}}]"
    assert verdict_of("output-complete", "streams/calm.yaml", dead, "duration=8s", "settle=6s").status == status


def test_the_last_in_sync_broker_of_a_partition_cannot_be_replaced():
    dead = "faults=[{at: 1s, crash: {nodes: n1, restart: never}}]"
    assert verdict_of("output-complete", "streams/swarm.yaml", dead, seed=23).idle
