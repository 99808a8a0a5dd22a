"""A failure says when its faults exceed a model's assumptions, and only then."""

import pytest

import sim
from models.raft.protocol.proposals import Sessions
from sim.cli import main
from sim.scenario.loader import load_text
from sim.world.crash_site import ModelCrash


def run_of(system, faults, rest="", workload="{rate: 5/s}"):
    text = f"version: 3\nduration: 3s\nsettle: auto\nsystems: {{main: {{{system}}}}}\nworkload: {workload}\n"
    return sim.run(load_text(f"{text}faults: [{faults}]\n{rest}"))


def broken(run):
    return [kind.removeprefix("assumption ") for kind, note in run.warnings if note in run.broken_assumptions]


@pytest.mark.parametrize(
    ("system", "faults", "kinds"),
    [
        ("model: raft", "{at: 1s, byzantine: {nodes: leader, twin: {}}}", ["byzantine"]),
        ("model: raft", "{at: 1s, byzantine: {nodes: all, twin: {}}}", ["byzantine"]),
        ("model: raft", "{at: 1s, crash: {nodes: servers, restart: never}}", ["lost-quorum"]),
        ("model: bft, nodes: 4, defaults: generic", "{at: 2ms, for: 1s, loss: 100%}", ["lossy-links"]),
        ("model: bft, nodes: 4, defaults: generic", "{at: 2ms, for: 1s, crash: {nodes: n1}}", ["volatile-parties"]),
        ("model: bft", "{at: 0s, crash: {nodes: [n1, n2], restart: never}}", ["too-many-faulty"]),
    ],
)
def test_a_run_that_does_not_pass_names_the_broken_assumption(system, faults, kinds):
    run = run_of(system, faults)
    assert run.verdict != "pass"
    assert broken(run) == kinds


def test_a_run_that_passes_has_no_such_note():
    run = run_of("model: raft", "{at: 1s, byzantine: {nodes: n1, delay: {}}}")
    assert (run.verdict, run.broken_assumptions) == ("pass", ())


def test_an_assumption_for_progress_is_not_offered_for_a_violation_of_safety():
    scenario = sim.load("scenarios/known_bugs/forgets-vote.yaml")
    faults = [*sim.run(scenario).plan, {"at": "1s", "crash": {"nodes": "servers", "restart": "never"}}]
    run = sim.run(scenario.with_(faults=faults, settle="0s"))
    assert "election-safety" in [verdict.check for verdict in run.failed]
    assert run.broken_assumptions == ()


def test_an_exception_is_a_verdict_only_outside_the_fault_model(monkeypatch):
    monkeypatch.setattr(Sessions, "is_duplicate", lambda *_: 1 // 0)
    run = run_of("model: raft", "{at: 0s, byzantine: {nodes: n1, rush: {}}}")
    assert [(verdict.check, verdict.variant) for verdict in run.failed] == [("no-exception", "ZeroDivisionError")]
    assert broken(run) == ["byzantine"]
    with pytest.raises(ModelCrash):
        run_of("model: raft", "{at: 0s, crash: {nodes: n1}}")


def test_the_output_names_the_layer_and_the_roles_that_tolerate_a_liar(tmp_path, capsys):
    file = tmp_path / "mine.yaml"
    file.write_text(
        "version: 3\nduration: 3s\nsettle: 1s\nsystems: {stack: {model: stack}}\nworkload: {}\n"
        "faults: [{at: 1s, byzantine: {nodes: leader, twin: {}}}]\n"
    )
    assert main(["run", str(file), "--no-save", "--plain"]) == 1
    (note,) = (line for line in capsys.readouterr().out.splitlines() if "outside the fault model" in line)
    assert "(veristore/replica)" in note
    assert "role:org-1/anchor" in note


def test_a_model_without_a_leader_offers_its_roles():
    run = run_of("model: tyche", "{at: 1s, crash: {nodes: leader}}")
    assert run.verdict == "unknown"
    assert any("role:controller" in note for note in run.notes)
