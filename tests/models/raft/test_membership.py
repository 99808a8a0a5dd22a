"""Section 6 and the dissertation, 3.10 and 4: one voter at a time, learners, transfer, disks that were replaced."""

from pathlib import Path

import pytest

from models.raft.events import BecameLeader, ConfigAppended
from models.raft.protocol.election import LEADER
from models.raft.protocol.membership import ConfigChanges
from models.raft.protocol.messages import (
    AND,
    ChangeMembers,
    Members,
    NotLeader,
    NotNow,
    ReplaceVoters,
    TimeoutNow,
    TransferLeadership,
    halves,
)
from reports import emitted
from sim import MS, Message, Run, load, run
from sim.scenario.errors import ScenarioErrors
from tests.models.raft.stage import CLIENT, Stage


def change(stage: Stage, leader: str, verb: str, server: str, generation: int = 0) -> Message | None:
    """The leader's answer to an operator, after everybody has heard of it."""
    node = stage[leader]
    said = node.change_members(CLIENT, ChangeMembers(verb, server, generation))
    if said is not None:
        return said
    stage.settle()
    return node.answers[-1][1]


def test_4_1_own_term_before_change() -> None:
    stage = Stage("n1", "n2", "n3", "n4", voters=3)
    stage.stand("n1")
    stage.deliver("n1", kind=Message)
    stage.deliver("n2", "n1")
    stage.deliver("n1")
    stage.deliver("n2", "n1")
    assert stage["n1"].role == LEADER
    said = stage["n1"].change_members(CLIENT, ChangeMembers("learn", "n4"))
    assert said == NotNow("another change is not committed yet, or nothing of this term is")
    stage.settle()
    assert isinstance(change(stage, "n1", "learn", "n4"), Members)


def test_4_1_one_change_at_a_time() -> None:
    stage = Stage("n1", "n2", "n3", "n4", "n5", voters=3)
    stage.elect("n1")
    assert stage["n1"].change_members(CLIENT, ChangeMembers("learn", "n4")) is None
    assert isinstance(stage["n1"].change_members(CLIENT, ChangeMembers("learn", "n5")), NotNow)


def test_4_2_1_learner_is_replicated_to_and_not_counted() -> None:
    stage = Stage("n1", "n2", "n3", "n4", voters=3, learners=1)
    stage.elect("n1")
    before = stage["n1"].commitment.commit
    stage.put("n1", "x", "1")
    stage.settle("n1", "n4")
    assert stage.log("n4") == stage.log("n1")
    assert stage["n1"].commitment.commit == before


def test_4_2_1_learner_is_promoted_once_it_has_caught_up() -> None:
    stage = Stage("n1", "n2", "n3", "n4", voters=3)
    stage.elect("n1")
    for value in "abc":
        stage.put("n1", "x", value)
    stage.settle("n1", "n2", "n3")
    assert isinstance(change(stage, "n1", "learn", "n4"), Members)
    stage["n1"].replication.progress["n4"].match = 0
    stage.wait(200 * MS)
    stage["n1"].ring(stage["n1"].replication.send_heartbeats)
    stage.take("n1", "n4")
    assert change(stage, "n1", "promote", "n4") == NotNow("n4 lags behind")
    stage.beat("n1")
    stage.beat("n1")
    promoted = change(stage, "n1", "promote", "n4")
    assert promoted == Members(("n1", "n2", "n3", "n4"), ())


def test_4_2_2_leader_that_is_removed_leads_until_that_is_committed() -> None:
    stage = Stage("n1", "n2", "n3")
    stage.elect("n1")
    assert stage["n1"].change_members(CLIENT, ChangeMembers("remove", "n1")) is None
    assert stage["n1"].role == LEADER
    stage.settle()
    assert stage["n1"].role != LEADER
    stage.elect("n2", "n2", "n3")


def test_4_1_change_that_is_cut_never_was() -> None:
    stage = Stage("n1", "n2", "n3", "n4", voters=3)
    stage.elect("n1")
    stage["n1"].change_members(CLIENT, ChangeMembers("learn", "n4"))
    stage.take()
    assert len(stage["n1"].membership.learners) == 1
    stage.elect("n2", "n2", "n3")
    stage.beat("n2")
    assert len(stage["n1"].membership.learners) == 0


@pytest.mark.parametrize(
    ("verb", "server", "why"),
    [
        ("promote", "n4", "n4 is no learner"),
        ("learn", "n2", "n2 is a member with another disk"),
    ],
)
def test_order_that_makes_no_sense_is_refused_with_the_reason(verb: str, server: str, why: str) -> None:
    stage = Stage("n1", "n2", "n3", "n4", voters=3)
    stage.elect("n1")
    assert change(stage, "n1", verb, server, generation=1) == NotNow(why)


def test_order_that_is_fulfilled_already_is_answered() -> None:
    stage = Stage("n1", "n2", "n3", "n4", voters=3)
    stage.elect("n1")
    assert change(stage, "n1", "remove", "n4") == Members(("n1", "n2", "n3"), ())


def test_server_with_a_new_disk_has_no_vote_until_it_is_taken_in_again() -> None:
    stage = Stage("n1", "n2", "n3")
    stage.elect("n1")
    stage.disks["n3"].files.clear()
    stage.disks["n3"].records.clear()
    stage.disks["n3"].replacements = 1
    stage.restart("n3")
    stage.stand("n2")
    stage.settle("n2", "n3")
    assert stage["n2"].role != LEADER, "n3 must not vote"
    stage.beat("n1")
    assert isinstance(change(stage, "n1", "remove", "n3"), Members)
    assert isinstance(change(stage, "n1", "learn", "n3", generation=1), Members)
    stage.beat("n1")
    stage.wait(200 * MS)
    stage.beat("n1")
    assert isinstance(change(stage, "n1", "promote", "n3"), Members)
    stage.stand("n2")
    stage.settle("n2", "n3")
    assert stage["n2"].role == LEADER


def test_thesis_3_10_transfer_brings_the_target_up_to_date_first() -> None:
    stage = Stage("n1", "n2", "n3")
    stage.elect("n1")
    stage.put("n1", "x", "1")
    stage.settle("n1", "n3")
    stage["n1"].transfer_leadership(CLIENT, TransferLeadership("n2"))
    assert stage.take(kind=TimeoutNow) == []
    stage.beat("n1")
    assert stage["n2"].role == LEADER
    assert stage.log("n2")[-1] == (3, 2)


def test_thesis_3_10_no_proposals_are_taken_during_a_transfer() -> None:
    stage = Stage("n1", "n2", "n3")
    stage.elect("n1")
    stage["n1"].transfer_leadership(CLIENT, TransferLeadership("n2"))
    assert stage["n1"].change_members(CLIENT, ChangeMembers("remove", "n3")) == NotLeader("n2")
    stage["n1"].ring(stage["n1"].transfer.abort)
    assert stage["n1"].change_members(CLIENT, ChangeMembers("remove", "n3")) is None


def test_thesis_3_10_timeout_now_of_an_old_term_means_nothing() -> None:
    stage = Stage("n1", "n2", "n3")
    stage.elect("n1")
    stage.hand("n1", "n2", TimeoutNow(0))
    assert stage["n2"].hard_state.term == 1


def test_thesis_6_4_1_lease_counts_from_the_sending_and_allows_for_drift() -> None:
    stage = Stage("n1", "n2", "n3", reads="lease", clock_drift_max="10%")
    stage.elect("n1")
    lease = stage["n1"].reads.lease
    sent = stage.now
    stage["n1"].ring(stage["n1"].replication.send_heartbeats)
    stage.wait(60 * MS)
    stage.settle()
    assert lease.is_valid()
    stage.now = sent + 150 * MS * 900_000 // 1_100_000 - 1
    assert lease.is_valid()
    stage.now += 1
    assert not lease.is_valid()


def test_thesis_6_4_1_transfer_ends_the_lease_for_the_term() -> None:
    stage = Stage("n1", "n2", "n3", reads="lease")
    stage.elect("n1")
    stage.beat("n1")
    assert stage["n1"].reads.lease.is_valid()
    stage["n1"].transfer_leadership(CLIENT, TransferLeadership("n2"))
    stage.take()
    stage["n1"].ring(stage["n1"].transfer.abort)
    stage.beat("n1")
    assert not stage["n1"].reads.lease.is_valid()


def test_thesis_6_4_1_server_that_restarts_keeps_a_promise_it_may_have_given() -> None:
    stage = Stage("n1", "n2", "n3", reads="lease")
    stage.elect("n1")
    stage.restart("n3")
    stage.nodes["n2"].ring(stage["n2"].election.election_timeout)
    stage.settle("n2", "n3")
    assert stage["n2"].role != LEADER
    stage.stand("n2")
    stage.settle("n2", "n3")
    assert stage["n2"].role == LEADER


def joint_stage():
    """n1 leads n1, n2 and n3, and has appended the joint configuration that leads to n3, n4 and n5."""
    stage = Stage("n1", "n2", "n3", "n4", "n5", voters=3, learners=2)
    stage.elect("n1")
    stage["n1"].config_changes.sample_for_catch_up()
    assert stage["n1"].replace_voters(CLIENT, ReplaceVoters(("n5", "n4", "n3"))) is None
    assert stage["n1"].membership.voters == ("n1", "n2", "n3", AND, "n3", "n4", "n5")
    return stage


@pytest.mark.parametrize("reached", [("n1", "n2"), ("n1", "n4", "n5"), ("n1", "n2", "n4")])
def test_4_3_one_majority_does_not_commit_a_joint_configuration(reached):
    stage = joint_stage()
    stage.settle(*reached)
    assert stage["n1"].commitment.commit < stage["n1"].log.last
    assert stage["n1"].membership.is_joint
    assert isinstance(stage["n1"].change_members(CLIENT, ChangeMembers("remove", "n2")), NotNow)


def test_4_3_a_leader_outside_the_new_configuration_commits_it_and_steps_down():
    stage = joint_stage()
    stage.settle()
    assert stage["n1"].answers[-1][1] == Members(("n3", "n4", "n5"), ())
    assert stage["n1"].role != LEADER


def test_4_3_only_learners_become_voters():
    stage = Stage("n1", "n2", "n3", "n4", voters=3)
    stage.elect("n1")
    assert stage["n1"].replace_voters(CLIENT, ReplaceVoters(("n2", "n3", "n4"))) == NotNow("n4 is no learner")


def test_4_3_a_new_leader_ends_the_joint_configuration_of_the_old_one():
    swarm = load(
        Path(__file__).parents[3] / "scenarios/raft/swarm-joint.yaml", ("checks=[{sometimes: elected_while_joint}]",)
    )
    result = next(one for one in (run(swarm, seed) for seed in range(1, 30)) if one.verdict != "unknown")
    assert result.ok
    changes = [one for one in emitted(result) if isinstance(one.event, BecameLeader | ConfigAppended)]
    at = next(n for n, one in enumerate(changes) if isinstance(one.event, BecameLeader) and AND in one.event.voters)
    assert any(halves(changes[at].event.voters)[1] == one.event.voters for one in changes[at:])


def test_4_3_any_word_draws_the_voters():
    step = "workload.1.operations=[{at: 2s, client: operator, replace: random}]"
    assert load(Path(__file__).parents[3] / "scenarios/raft/replace-voters.yaml", (step,)).overrides == (step,)


@pytest.mark.parametrize("voters", ["n4,n5,n7", "n7"])
def test_4_3_a_misspelt_voter_is_an_error_and_not_a_draw(voters):
    typo = f'workload.1.operations=[{{at: 2s, client: operator, replace: "{voters}"}}]'
    with pytest.raises(ScenarioErrors, match=r"among n1, .*, n6, found 'n7'"):
        load(Path(__file__).parents[3] / "scenarios/raft/replace-voters.yaml", (typo,))


def test_4_3_a_joint_configuration_in_a_snapshot_needs_both_majorities_after_a_restart():
    stage = Stage("n1", "n2", "n3", "n4", "n5", voters=3, learners=2, snapshot_every=2, keep_tail=0)
    stage.elect("n1")
    stage["n1"].config_changes.sample_for_catch_up()
    stage["n1"].replace_voters(CLIENT, ReplaceVoters(("n3", "n4", "n5")))
    stage.deliver("n1")
    stage.deliver(target="n1")
    stage.take()
    stage["n2"].commitment.advance(2)  # n2 learns of the commit, but nobody gets the new configuration
    stage.restart("n2")
    assert stage["n2"].log.compacted_upto == 2
    assert stage["n2"].membership.is_joint
    stage.stand("n2")
    stage.settle("n2", "n3")
    assert stage["n2"].role != LEADER
    stage.stand("n2")
    stage.settle("n2", "n3", "n4")
    assert stage["n3"].membership.voters == ("n3", "n4", "n5")
    assert stage["n2"].said(BecameLeader)
    assert stage["n2"].role != LEADER


def operated(*overrides: str) -> Run:
    return run(
        load(Path(__file__).parents[3] / "scenarios/raft/calm.yaml", ("checks=[]", *overrides)), 1, keep_trace=True
    )


def orders(*steps: str) -> str:
    listed = ", ".join(f"{{client: operator, at: {step}}}" for step in steps)
    return f"workload=[{{clients: 1, rate: 2/s, keys: 1, mix: {{get: 1}}}}, {{operations: [{listed}]}}]"


@pytest.mark.parametrize("verb", ["add", "learn", "remove", "transfer"])
def test_a_mistyped_server_is_an_error_for_every_verb(verb: str) -> None:
    with pytest.raises(ScenarioErrors, match="found 'n17'"):
        operated(orders(f"1s, {verb}: n17"))


@pytest.mark.parametrize("snapshot_every", [0, 2])
def test_a_late_copy_of_a_change_has_no_effect(snapshot_every: int) -> None:
    scenario = (
        *("duration=5s", "settle=0s", orders("1s, replace: 'n1,n2,n3'", "2500ms, replace: 'n1,n2,n3,n4,n5'")),
        f"systems.kv={{model: raft, nodes: 5, parameters: {{snapshot_every: {snapshot_every}, keep_tail: 0}}}}",
        "faults=[{at: 900ms, for: 3100ms, hold: {from: clients, messages: ReplaceVoters, copy: true}}]",
    )
    result = operated(*scenario)
    changes = [one for one in emitted(result) if isinstance(one.event, ConfigAppended)]
    assert (len(changes[-1].event.voters), changes[-1].t_ns < 3000 * MS) == (5, True)
    repeated = operated(*scenario, "systems.kv.mutant=repeats-change")
    assert [verdict.variant for verdict in repeated.failed] == ["outdated"]


def test_a_server_that_is_added_with_a_higher_term_may_cause_an_election() -> None:
    stall = "{at: 1490ms, for: 300ms, disk: {nodes: n3, stall: 300ms}}"
    scenario = (
        *("duration=7s", "settle=4s", "machines={disk: hdd}", "network={}"),
        "systems.kv={model: raft, nodes: 4, parameters: {voters: 3}}",
        orders("600ms, transfer: n1", "1500ms, transfer: n3", "2s, replace: 'n1,n2,n4'", "6s, replace: 'n1,n2,n3'"),
        f"faults=[{stall}, {{at: 1600ms, for: 1s, crash: {{nodes: n3, disk: keep}}}}]",
    )
    result = operated(*scenario)
    assert any(isinstance(one.event, BecameLeader) and one.t_ns > 6000 * MS for one in emitted(result))
    assert not result.failed


@pytest.mark.parametrize("method", ["may_change", "is_caught_up"])
def test_liveness_fails_if_a_leader_puts_a_change_off_for_ever(method: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ConfigChanges, method, lambda *_: False)
    group = "systems.kv={model: raft, nodes: 4, parameters: {voters: 3, learners: 1}}"
    result = operated("duration=5s", "settle=4s", group, orders("1100ms, add: n4"))
    assert [(verdict.check, verdict.variant) for verdict in result.failed] == [("liveness", "unanswered")]
