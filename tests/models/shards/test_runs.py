"""Whole runs of the sharded store. tests/models/test_mutants.py runs its mutants and its scenarios."""

from pathlib import Path

import pytest

from models.raft import RaftNode
from models.shards import change_times
from models.shards.protocol import placement
from models.shards.protocol.coordinator import Coordinator
from models.shards.protocol.groups import Groups
from models.shards.protocol.messages import Reshard
from reports import emitted
from sim import MS, Timeout, load, run
from sim.scenario.errors import ScenarioErrors

CALM = Path(__file__).parents[3] / "scenarios/shards/calm.yaml"
SHORT = ("duration=1500ms", "settle=0s")


def listed(*operations, more=()):
    workload = f"workload=[{{operations: [{', '.join(operations)}]}}]"
    return run(load(CALM, (*SHORT, workload, "checks=[linearizable, transactions]", *more)))


def test_shards_split_merge_and_move_under_transactions_and_snapshot_reads():
    result = run(load(CALM, SHORT))
    assert result.ok
    assert sum(check.check.startswith("sometimes") and check.status == "pass" for check in result.checks) == 6


def test_a_transaction_across_groups_is_read_back_after_its_shard_moved():
    result = listed(
        "{at: 400ms, put: [a, one]}", "{at: 500ms, txn: [a, k3]}", "{at: 700ms, move: a}", "{at: 1s, read: [a, k3]}"
    )
    _, txn, read = result.history
    assert txn.result[:2] == (("r", "a", "one"), ("r", "k3", None))
    assert read.result == tuple(("r", key, value) for _, key, value in txn.result[2:])
    assert result.ok


def test_a_write_waits_twice_the_uncertainty_and_shards_serve_without_the_map():
    no_map = "faults=[{at: 0s, partition: {groups: [[n1], [n2], [n3], [others, clients]]}}]"
    settings = "systems.db.parameters={uncertainty: 50ms, request_timeout: 150ms}"
    _, put = listed("{at: 400ms, get: a}", "{at: 1200ms, put: [a, one]}", more=(no_map, settings)).history
    assert 100e6 < put.ret_ns - put.call_ns < 150e6


def test_raft_is_checked_in_the_last_group_too(monkeypatch):
    start_leading = RaftNode.start_leading

    def forget_shards(server):
        if server.group == 2:
            server.sessions.machine._installed_epoch = -1
        start_leading(server)

    monkeypatch.setattr(RaftNode, "start_leading", forget_shards)
    result = run(load(CALM, (*SHORT, "workload.1.mix={split: 1}", "systems.db.parameters.splits=[k0]")))
    assert [check.check for check in result.failed] == ["raft/same-state"]


@pytest.mark.parametrize(
    ("override", "message"),
    [
        ("systems.db.nodes=8", "found 8 servers, expected 3 for the map"),
        ("systems.db.nodes=3", "found 3 servers"),
        ("systems.db.parameters.splits=[k4, k2]", "ascending order"),
        ("systems.db.parameters.raft.voters=4", "more than the 3 servers"),
    ],
)
def test_a_layout_that_cannot_work_is_refused(override, message):
    with pytest.raises(ScenarioErrors, match=message):
        load(CALM, (override,))


@pytest.mark.parametrize(
    ("parameters", "message"),
    [
        ("{uncertainty: 500ms, lock_ttl: 2s}", "request_timeout: found 1s, expected more than the commit wait of 1s"),
        ("{uncertainty: 300ms}", "lock_ttl: found 500ms, expected more than the commit wait of 600ms"),
        ("{raft: {heartbeat: 0s}}", "heartbeat: found 0"),
    ],
)
def test_times_with_which_nothing_can_commit_are_refused(parameters, message):
    with pytest.raises(ScenarioErrors, match=message):
        load(CALM, (f"systems.db.parameters={parameters}",))


def test_a_change_is_made_once_though_the_operator_misses_the_replies():
    deaf = "faults=[{at: 550ms, for: 900ms, link: {from: servers, to: clients, both: false, loss: 100%}}]"
    open_session = "{at: 400ms, split: k2}"  # changes nothing
    workload = f"workload=[{{operations: [{open_session}, {{at: 600ms, merge: a}}], timeout: 2s}}]"
    result = run(load(CALM, ("duration=2s", "settle=0s", workload, "checks=[]", deaf)))
    assert [change.kind for change in change_times(emitted(result))] == ["move", "merge"]


def test_a_fast_client_does_not_reuse_a_serial_number_after_its_restart():
    write, read = "{at: 500ms, txn: [a, b]}", "{at: 500ms, get: a}"
    fast = (
        *("systems.db.nodes=2", "systems.db.parameters={replicas: 1, uncertainty: 0s}", "machines.clock.offset=0s"),
        *("network.latency=10us", "duration=560ms", "faults=[{at: 520ms, for: 1ms, crash: {nodes: clients}}]"),
    )
    result = listed(write, *[read] * 40, write, more=fast)  # a client that restarts begins its list again
    assert [op.outcome for op in result.history] == ["ok"] * 84
    assert result.ok


def liveness(workload, *more):
    quick = "systems.db.parameters={request_timeout: 200ms, lock_ttl: 100ms}"  # the limit is 1.8s
    result = run(load(CALM, ("duration=4s", "settle=3s", "checks=[]", quick, f"workload={workload}", *more)))
    return next(check.status for check in result.checks if check.check == "liveness")


def test_liveness_fails_if_reads_succeed_but_writes_do_not(monkeypatch):
    async def never(coordinator, ts):
        raise Timeout("commit")

    monkeypatch.setattr(Coordinator, "commit_wait", never)
    operations = ", ".join(["{at: 1s, put: [a, v]}, {at: 1s, get: b}"] * 3)
    assert liveness(f"{{operations: [{operations}], timeout: 800ms}}") == "fail"


def test_liveness_fails_if_the_success_comes_too_late(monkeypatch):
    monkeypatch.setattr(Coordinator, "wait_for_safe_time", lambda self, _: self._wait_until_past(3500 * MS))
    assert liveness("{operations: [{at: 1s, get: a}], timeout: 5s}") == "fail"


def test_liveness_does_not_count_the_time_for_which_a_snapshot_ages():
    workload = "{operations: [{at: 500ms, get: a}, {at: 500ms, snapshot: [a, b]}]}"
    assert liveness(workload, "systems.db.parameters.staleness=1000s") == "pass"


@pytest.mark.parametrize(("lost", "excused"), [("[n4]", True), ("[n5, n6]", False)])
def test_liveness_needs_a_majority_of_the_voters_only(lost, excused):
    workload = "{operations: [{at: 400ms, get: k3}, {at: 1s, get: a}], timeout: 5s}"
    more = "systems.db.parameters.raft={voters: 1}", f"faults=[{{at: 900ms, crash: {{nodes: {lost}, restart: never}}}}]"
    assert liveness(workload, *more) == ("unknown" if excused else "pass")


def test_a_server_with_a_new_disk_counts_as_lost():
    workload = "{operations: [{at: 400ms, get: k3}, {at: 1s, get: a}], timeout: 5s}"
    faults = "faults=[{at: 800ms, for: 5ms, crash: {nodes: n4, disk: wipe}}, %s]"
    assert liveness(workload, faults % "") == "pass"
    assert liveness(workload, faults % "{at: 900ms, crash: {nodes: n5, restart: never}}") == "unknown"


def test_transactions_commit_under_contention_though_each_takes_longer_than_a_lock_lives():
    slow = "systems.db.parameters={request_timeout: 300ms, lock_ttl: 20ms}", "machines.disk=hdd"
    assert liveness("{clients: 3, rate: 100/s, keys: 1, mix: {txn: 1}, timeout: 3s}", *slow) == "pass"


def test_a_change_at_another_key_is_noticed(monkeypatch):
    plan = placement.plan
    monkeypatch.setattr(placement, "plan", lambda old, request, groups: plan(old, Reshard(request.verb, "k3"), groups))
    assert [verdict.check for verdict in listed("{at: 400ms, move: a}").failed] == ["reshards-as-requested"]


def test_liveness_fails_if_an_operator_gets_no_reply(monkeypatch):
    call = Groups.call

    async def lose_reshards(groups, group, command, **options):
        if isinstance(command, Reshard):
            await groups._actor.sleep(2000 * MS)
            raise Timeout("map")
        return await call(groups, group, command, **options)

    monkeypatch.setattr(Groups, "call", lose_reshards)
    assert liveness("{operations: [{at: 1s, split: a}]}") == "fail"
