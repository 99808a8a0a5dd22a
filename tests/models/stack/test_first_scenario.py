"""The stack as the README introduces it: organisations, `leader`, `agreement` and a lying anchor."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

import sim
from models import veristore
from models.stack.protocol.organisations.anchor import Anchor
from models.stack.protocol.organisations.messages import Anchored, LedgerPage
from models.stack.protocol.store import whole_put
from sim.model import find_model
from sim.scenario.loader import load_text


def scenario_of(rest, parameters="organisations: true", model="stack", duration="3s"):
    system = f'{{model: "{model}", parameters: {{gpus: stand_in, inference: stand_in, {parameters}}}}}'
    return load_text(f"version: 3\nduration: {duration}\nsystems: {{stack: {system}}}\n{rest}\n")


def verdict_of(run, check):
    (verdict,) = (verdict for verdict in run.checks if verdict.check == check)
    return verdict


@pytest.mark.always
def test_the_scenario_of_the_readme_passes_and_says_which_groups_agreed():
    run = sim.run("scenarios/stack/first.yaml")
    assert (run.verdict, len(run.fired), run.notes) == ("pass", 5, ())
    groups = [part.partition(":")[0] for part in verdict_of(run, "agreement").detail.split("; ")]
    assert groups == ["ledger", "veristore", "org-1", "org-2", "org-3", "org-4"]


def test_the_parameter_gives_the_run_of_the_model_with_organisations():
    workload = "workload: {rate: 2/s, mix: {submit: 1}}"
    run, old = sim.run(scenario_of(workload)), sim.run(scenario_of(workload, "", "models.stack:ORGANISATIONS"))
    assert (run.fingerprint, run.checks) == (old.fingerprint, old.checks)
    assert "agreement" not in [verdict.check for verdict in run.checks]  # it would be a new failure for a `known:` list


def test_agreement_fails_on_a_forged_ledger_entry():
    recipe = sim.load(find_model("models.stack:ORGANISATIONS").mutants["trusts-root"].scenario)
    changes = {
        "systems.stack.model": "stack",
        "systems.stack.parameters.organisations": True,
        "systems.stack.mutant": "trusts-root",
    }
    verdict = verdict_of(sim.run(recipe.with_(changes, checks=["agreement"])), "agreement")
    assert (verdict.status, verdict.variant, verdict.layers) == ("fail", "forged", ("agreement",))


def test_agreement_fails_if_replicas_apply_different_entries():
    faults = "faults: [{at: 1s, for: 10ms, crash: {nodes: role:veristore/replica, disk: wipe}}]"
    run = sim.run(
        scenario_of(
            f"workload: {{rate: 9/s, mix: {{submit: 1}}}}\n{faults}\nchecks: [agreement]", "store: {rejoin: voter}"
        )
    )
    assert (verdict_of(run, "agreement").status, verdict_of(run, "agreement").layers) == ("fail", ("veristore",))


def test_agreement_does_not_pass_on_an_empty_ledger():
    assert verdict_of(sim.run(scenario_of("checks: [agreement]", duration="1s")), "agreement").undecided


@pytest.mark.parametrize("selector", ["leader", "role:veristore/leader"])
def test_the_leader_is_that_of_the_object_store_and_not_of_an_organisation(selector):
    (crash,) = sim.run(scenario_of(f"faults: [{{at: 800ms, crash: {{nodes: {selector}}}}}]", duration="1s")).fired
    assert crash.targets in (("n1",), ("n2",), ("n3",))


def test_random_faults_of_older_scenarios_still_see_no_leader():
    nemesis = "nemesis: {every: 100ms, for: 10ms, kinds: {partition: 1, crash: 1}}"
    assert sim.run(scenario_of(nemesis, "")).fingerprint == "ac0693d83ceb6e1130921ada01e65adb"  # as in release 0.4.0


def test_a_training_job_that_outlasts_the_wait_is_unknown():
    run = sim.run(scenario_of("workload: {timeout: 1s, operations: [{at: 100ms, train: k0}]}", "train: 2s..3s"))
    assert [op.outcome for op in run.history] == ["unknown"]


@given(st.binary(min_size=1, max_size=8), st.integers(2, 40))
def test_a_replica_refuses_a_malformed_put(tail, length):
    command = whole_put.encode(whole_put.WholePut("bucket", "key", b"body", veristore.md5_of(b"body")))
    for malformed in (command + tail, command[:length]):
        assert veristore.decode_reply(whole_put.GroupMachine().apply(1, malformed)).code == "MalformedCommand"


def test_a_worker_survives_an_anchors_reply_of_the_wrong_type(monkeypatch):
    wrong_replies = []

    def reply(anchor, caller, message):
        if isinstance(message, Anchored):
            message = LedgerPage(0, ())
            wrong_replies.append(message)
        sim.Actor.reply(anchor, caller, message)

    monkeypatch.setattr(Anchor, "reply", reply)
    run = sim.run(scenario_of("workload: {timeout: 3s, operations: [{at: 500ms, submit: k0}]}"))
    assert wrong_replies
    assert run.failed == ()


@pytest.mark.parametrize(("seed", "rate", "is_restarted"), [(3, "3/s", False), (112, "6/s", True), (210, "6/s", True)])
def test_an_anchor_that_alters_its_own_store_requests_fails_no_check(seed, rate, is_restarted):
    mutate = "{chance: 30%, limit: 5000, to: [role:org-1/replica, role:agentflow, clients]}"
    faults = [f"{{at: 0s, byzantine: {{nodes: role:org-1/anchor, mutate: {mutate}}}}}"]
    if is_restarted:  # the anchor then reads its batches again
        anchors = ", ".join(f"role:org-{number}/anchor" for number in range(1, 5))
        faults += [
            f"{{at: 0s, partition: {{groups: [{anchors}]}}}}",
            "{at: 3s, for: 100ms, crash: {nodes: role:org-1/anchor}}",
        ]
    rest = f"workload: {{clients: 2, rate: {rate}, mix: {{submit: 1}}}}\nfaults: [{', '.join(faults)}]"
    run = sim.run(scenario_of(rest, duration="6s").with_({"systems.stack.defaults": "model"}), seed)
    assert (run.failed, run.virtual_ns) == ((), 6 * sim.SECOND)


def test_a_submission_that_the_network_duplicates_is_no_retry():
    rest = "workload: {rate: 10/s, mix: {submit: 1}}\nfaults: [{at: 0s, link: {from: clients, duplicate: 100%}}]"
    assert verdict_of(sim.run(scenario_of(rest, "")), "capped-amplification").status == "pass"


def test_a_question_may_take_the_time_that_its_client_has_given_it():
    faults = "faults: [{at: 1500ms, for: 100ms, crash: {nodes: role:agentflow/worker}}]"
    rest = f"settle: 10s\nworkload: {{timeout: 8s, operations: [{{at: 500ms, ask: k0}}]}}\n{faults}"
    scenario = scenario_of(rest, "flow: {patience: 4s}, engine_time: 1s..1s", duration="12s")
    verdict = verdict_of(sim.run(scenario), "agentflow/liveness")
    assert (verdict.status, verdict.excused) == ("pass", 1)


def test_anchors_that_wait_for_their_stores_exceed_no_retry_budget():
    replicas = ", ".join(f"role:org-{number}/replica" for number in range(1, 5))
    run = sim.run(scenario_of(f"faults: [{{at: 0s, crash: {{nodes: [{replicas}]}}}}]", duration="12s"))
    assert verdict_of(run, "capped-amplification").status == "pass"
