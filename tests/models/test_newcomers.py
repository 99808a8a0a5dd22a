"""Every model works with its defaults, and on generated scenarios such as a new user writes."""

from dataclasses import replace

import pytest
from hypothesis import HealthCheck, Phase, given, settings
from msgspec import structs

import sim
from models.rfid_moe.protocol.serving.dispatch import Dispatch
from models.tyche.protocol.activations import Activations
from models.tyche.protocol.containers import Loads
from sim.cli import main
from sim.model import find_model, model_names
from sim.scenario.loader import load_text
from tests.models.newcomers import PARAMETERS, WRONG, outcome_of, scenarios
from tests.models.recipes import MUTANTS, recipe_of, recorded


def test_the_generator_covers_every_simulated_model():
    assert set(PARAMETERS) == {name for name in model_names() if find_model(name).runs in (None, "actors")}


@pytest.mark.parametrize("model", PARAMETERS)
def test_a_generated_scenario_is_refused_clearly_or_gets_the_right_verdict(model):
    @settings(max_examples=3, phases=[Phase.generate], suppress_health_check=list(HealthCheck))
    @given(scenarios([model]))
    def check(text):
        kind, detail = outcome_of(text)
        assert kind not in WRONG, detail

    check()


def test_a_failure_within_the_assumptions_counts_as_a_false_alarm():
    text = sim.load("scenarios/known_bugs/forgets-vote.yaml").text
    assert outcome_of(text).kind == "false alarm"


@pytest.mark.parametrize("model", PARAMETERS)
def test_no_model_refuses_its_own_defaults(model):
    text = f"version: 3\nduration: 2s\nsystems: {{main: {{model: {model}}}}}\nworkload: {{clients: 3, rate: 9/s}}\n"
    assert sim.run(load_text(text)).failed == ()


@pytest.mark.parametrize("model", PARAMETERS)
def test_the_scenario_of_sim_new_passes_and_its_clients_succeed(model, tmp_path):
    assert main(["new", "--model", model, "-o", str(tmp_path)]) == 0
    run = sim.run(tmp_path / f"{model}.yaml")
    assert run.verdict == "pass", run.failed or run.unknown_reason
    assert run.fired
    assert run.counts.ok > run.counts.fail + run.counts.unknown


def test_sim_new_says_what_a_model_of_programs_still_needs(tmp_path, capsys):
    assert main(["new", "mine", "--model", "maelstrom", "-o", str(tmp_path)]) == 0
    assert "there is no executable './node.py'" in capsys.readouterr().out
    assert (tmp_path / "mine.yaml").exists()


@pytest.mark.parametrize("model", ["redis", "nats"])
def test_sim_new_says_why_the_scenario_of_a_server_fails(model, tmp_path):
    assert main(["new", "--model", model, "-o", str(tmp_path)]) == 0
    assert "# Expect `linearizable` to fail: " in (tmp_path / f"{model}.yaml").read_text()


def test_sim_new_refuses_a_misspelt_model_and_an_existing_file(tmp_path, capsys):
    (tmp_path / "raft.yaml").write_text("mine")
    assert main(["new", "--model", "rafd", "-o", str(tmp_path)]) == 4
    assert "did you mean 'raft'?" in capsys.readouterr().err
    assert main(["new", "--model", "raft", "-o", str(tmp_path)]) == 4
    assert [path.read_text() for path in tmp_path.iterdir()] == ["mine"]


FORMER_FALSE_ALARMS = {
    "crashed-client-sends-no-signal": """
        systems: {main: {model: agentflow}}
        workload: {operations: [{at: 900ms, reminder: k0}, {at: 4s, chain: k0}]}
        faults: [{at: 1s, for: 2s, crash: {nodes: clients}}]""",
    "crashed-client-awaits-no-reply": """
        systems: {main: {model: tyche}}
        workload: {operations: [{at: 900ms, invoke: classify}]}
        faults: [{at: 1s, for: 2s, crash: {nodes: all}}]""",
    "store-stays-down-in-recovery": """
        systems: {main: {model: veristore}}
        workload: {rate: 2/s}
        faults: [{at: 0s, crash: {nodes: n3, restart: never}}]""",
    "scan-of-unknown-product": """
        systems: {main: {model: gandom}}
        workload: {clients: 1, keys: 10, mix: {deliver: 1}, until: 4s}""",
    "lost-message-causes-a-fallback": """
        seed: 905
        duration: 6s
        systems: {main: {model: rfid_moe}}
        network: {loss: 0.5%}
        workload: {clients: 2, rate: 5/s, mix: {ask: 2}}
        faults:
          - {at: 2s, for: 5s, duplicate: 50%}
          - {at: 1s, for: 1s, partition: {groups: [[role:only:0/3], others]}}
          - {at: 2s, link: {from: role:hottest, latency: 200ms}}""",
    "new-leader-has-not-heard-of-a-restart": """
        seed: 901
        systems: {main: {model: rfid_moe, parameters: {experts: 16, top: 2}}}
        workload: {rate: 2/s, until: 15s}
        faults: [{every: 2s, for: 2s, link: {from: clients, loss: 50%}}]
        nemesis: auto""",
    "standby-gets-an-upload-in-a-snapshot": """
        seed: 766
        duration: 6s
        systems:
          main: {model: veristore, parameters: {memtable_max: 4096, standby: true, group_window: 5ms}}
          kv: {model: raft}
        workload: {clients: 1, rate: 1/s, keys: 10, system: main}""",
    "unload-overtakes-its-load": """
        seed: 586
        duration: 10s
        systems: {main: {model: tyche, parameters: {gpus: 1}}}
        network: {latency: 1ms..10ms}
        workload: {clients: 3, rate: 5/s}
        faults: [{at: 3s, for: 200ms, disk: {nodes: clients, stall: 500ms}}]""",
    "order-to-keep-a-model-is-lost": """
        seed: 3
        duration: 6s
        systems: {main: {model: tyche, parameters: {policy: histogram}}}
        network: {loss: 2%}
        workload: {clients: 3, rate: 5/s}""",
    "duplicate-overtakes-the-order-to-keep-a-model": """
        seed: 8
        duration: 6s
        systems: {main: {model: tyche, parameters: {policy: histogram}}}
        network: {duplicate: 5%, reorder: 30%}
        workload: {clients: 3, rate: 5/s}""",
}


def former_false_alarm(name):
    return f"        version: 3\n        settle: auto{FORMER_FALSE_ALARMS[name]}"


@pytest.mark.parametrize("name", FORMER_FALSE_ALARMS)
def test_a_former_false_alarm_passes(name):
    assert outcome_of(former_false_alarm(name)) == ("pass", "")


def test_a_lossy_network_does_not_excuse_an_expert_that_always_times_out(monkeypatch):
    accept = Dispatch.on_computed

    def ignore_one_expert(dispatch, computed):
        sub_batch = dispatch._sub_batches[computed.number]
        if not any((sub_batch.layer, target.expert, target.kind) == (0, 0, "full") for target in sub_batch.targets):
            accept(dispatch, computed)

    monkeypatch.setattr(Dispatch, "on_computed", ignore_one_expert)
    run = sim.run(load_text(former_false_alarm("lost-message-causes-a-fallback")).with_(faults=[]))
    assert ("liveness", "degraded") in [(verdict.check, verdict.variant) for verdict in run.failed]
    assert not run.broken_assumptions


def test_a_controller_that_stays_down_fails_only_liveness():
    text = """
        version: 3
        settle: auto
        systems: {main: {model: tyche, parameters: {policy: histogram}}}
        workload: {operations: [{at: 900ms, invoke: classify}]}
        faults: [{at: 1s, crash: {nodes: role:controller, restart: never}}]"""
    assert [verdict.check for verdict in sim.run(load_text(text)).failed] == ["liveness"]


@pytest.mark.parametrize(("images", "kind"), [(2, "outside the fault model"), (6, "pass")])
def test_an_expert_needs_one_running_node_that_stores_its_weights(images, kind):
    text = f"""
        version: 3
        seed: 684
        settle: auto
        systems: {{main: {{model: rfid_moe, parameters: {{top: 2, dispatchers: 1, images: {images}}}}}}}
        workload: {{}}
        faults: [{{every: 2s, for: 1s, crash: {{nodes: role:only:0/3, restart: never}}}}]"""
    assert outcome_of(text).kind == kind


def test_a_network_that_loses_many_heartbeats_is_outside_the_fault_model():
    kind, detail = outcome_of(former_false_alarm("lost-message-causes-a-fallback").replace("0.5%", "25%"))
    assert kind == "outside the fault model"
    assert "raise `dead_after`" in detail


@pytest.mark.parametrize(
    "name",
    ["unload-overtakes-its-load", "order-to-keep-a-model-is-lost", "duplicate-overtakes-the-order-to-keep-a-model"],
)
def test_an_unreliable_network_does_not_excuse_a_worker_that_starts_no_preload(name, monkeypatch):
    monkeypatch.setattr(Loads, "load", lambda *_: None)
    accept = Activations.accept
    monkeypatch.setattr(Activations, "accept", lambda own, command: accept(own, structs.replace(command, keep_ns=0)))
    run = sim.run(load_text(former_false_alarm(name)))
    assert ("ends-once", "never-ended") in [(verdict.check, verdict.variant) for verdict in run.failed]


@pytest.mark.parametrize(("node", "kind"), [("n2", "outside the fault model"), ("n3", "pass")])
def test_only_the_standby_of_veristore_may_be_wiped(node, kind):
    text = f"""
        version: 3
        settle: auto
        systems: {{main: {{model: veristore, parameters: {{standby: true}}}}}}
        workload: {{clients: 3}}
        faults: [{{at: 3s, for: 1s, crash: {{nodes: {node}, disk: wipe}}}}]"""
    assert outcome_of(text).kind == kind


@pytest.mark.parametrize(
    "system",
    ["agentflow", "agents", "bft", "gandom", "stack, parameters: {organisations: true, experts: true}"],
    ids=lambda system: system.partition(",")[0],
)
def test_a_model_works_beside_a_second_system(system):
    """The names of its nodes then have a slash, which these models also use in their ids."""
    systems = f"{{main: {{defaults: model, model: {system}}}, kv: {{model: raft}}}}"
    workload = "{system: main, rate: 5/s, mix: {deliver: 1}}" if system == "gandom" else "{system: main, rate: 5/s}"
    run = sim.run(load_text(f"version: 3\nduration: 3s\nsystems: {systems}\nworkload: {workload}\n"))
    assert run.failed == ()
    assert run.counts.ok


@pytest.mark.parametrize(
    "name",
    [
        "veriflow/edge-triggered",
        "veriflow/evicted-stuck",
        "tyche/waits-for-runs",
        "tyche/busy-for-ever",
        "rfid_moe/calibration-only",
    ],
)
def test_settle_auto_is_long_enough_to_show_a_planted_bug_of_liveness(name):
    recipe = recipe_of(MUTANTS[name], planted=True)
    (system,) = recipe.scenario.systems
    fault_phase = f"{recipe.scenario.duration - recipe.scenario.settle}ns"
    auto = recipe.with_({f"systems.{system}.defaults": "generic"}, settle="auto", duration=fault_phase)
    assert sim.run(auto, recorded().get(name)).as_expected


def test_a_copy_of_the_stack_with_its_own_build_still_checks_the_organisations():
    stack = find_model("stack")
    copy = replace(stack, build=lambda _: None)
    extended = copy.extended({"organisations": True})
    assert extended.build is copy.build
    assert set(extended.checks) == set(stack.extended({"organisations": True}).checks) > set(stack.checks)
    assert not replace(stack, parameters=sim.Parameters).extensions


def test_a_copy_of_a_model_inherits_only_the_claims_that_still_describe_it():
    raft, stack = find_model("raft"), find_model("stack")
    assert replace(raft, name="mine").defaults is raft.defaults
    for copy in (replace(raft, parameters=sim.Parameters), replace(raft, build=lambda _: None)):
        assert (copy.defaults, copy.optional_checks, copy.assumptions(None, None)) == (None, {}, ())
    assert replace(stack, build=lambda _: None).hides_leader_from_nemesis
    assert not replace(stack, roles={**stack.roles, "leader": list}).hides_leader_from_nemesis
