"""What a scenario may leave out or abbreviate, and that scenarios which spell it out keep their meaning."""

import jsonschema
import pytest
import yaml

import sim
from sim import SECOND
from sim.cli import main
from sim.explore.case import case_of
from sim.faults.kinds import kinds_of
from sim.scenario.errors import ScenarioErrors
from sim.scenario.jsonschema import schema
from sim.scenario.loader import load_text
from sim.scenario.plan import draw_plan


def text_of(system="model: raft", rest="", times="settle: auto", workload="{clients: 2}"):
    return f"version: 3\n{times}\nsystems:\n  main: {{{system}}}\nworkload: {workload}\n{rest}\n"


def loaded(*arguments, **keywords):
    return load_text(text_of(*arguments, **keywords), "mine.yaml")


def problem_of(*arguments, **keywords):
    with pytest.raises(ScenarioErrors) as caught:
        loaded(*arguments, **keywords)
    (problem,) = caught.value.problems
    return problem


@pytest.mark.parametrize(
    ("file", "name"),
    [("a/first.yaml", "first"), ("My test (2).yml", "My-test-2"), ("größe.yaml", "größe"), ("_.yaml", "scenario")],
)
def test_the_name_defaults_to_that_of_the_file(file, name):
    assert load_text(text_of(), file).scenario.name == name


@pytest.mark.parametrize(
    ("system", "rest", "settle_s"),
    [
        ("model: raft", "", 5),
        ("model: raft", "checks: [{eventually: {progress: 20s}}]", 41),
        ("model: llm_cache", "", 61),
        ("model: agentflow, parameters: {patience: 31500ms}", "", 32),
        ("model: agentflow", "nemesis: {auto: true, parameters: {main: {patience: [10s, 50s]}}}", 51),
        ("model: stack, parameters: {flow: {patience: 70s}}", "", 71),
    ],
)
def test_settle_auto_appends_the_time_that_the_checks_need(system, rest, settle_s):
    scenario = loaded(system, rest, times="duration: 3s\nsettle: auto").scenario
    assert (scenario.settle, scenario.duration) == (settle_s * SECOND, (3 + settle_s) * SECOND)


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_settle_auto_gives_the_run_of_the_same_times_written_out(seed):
    auto = loaded(rest="nemesis: auto", workload="{rate: 5/s}")
    written = loaded(rest="nemesis: auto", workload="{rate: 5/s}", times="duration: 15s\nsettle: 5s")
    assert sim.run(auto, seed).fingerprint == sim.run(written, seed).fingerprint


def test_a_case_keeps_its_run_when_the_times_are_written_out():
    original = loaded("model: tyche", "nemesis: auto")
    case = case_of(original, 3).with_drawn_settings()
    assert case.data["settle"] == "101s"
    assert sim.run(case.load(), 3).fingerprint == sim.run(original, 3).fingerprint


@pytest.mark.parametrize(
    ("system", "times", "workload", "nodes", "timeout_s"),
    [
        ("model: agentflow", "settle: auto", "{}", 7, 30),
        ("model: agentflow", "duration: 9s", "{}", 7, 30),
        ("model: agentflow, nodes: 9", "duration: 9s", "{}", 9, 1),
        ("model: agentflow, nodes: 9, defaults: model", "duration: 9s", "{}", 9, 30),
        ("model: agentflow, nodes: 9, defaults: generic", "settle: auto", "{}", 9, 1),
        ("model: agentflow, parameters: {deciders: 4}", "settle: auto", "{timeout: 2s}", 9, 2),
        ("model: bft", "duration: 9s", "{}", 3, 1),
        ("model: bft", "settle: auto", "{}", 4, 2),
        ("model: stack", "duration: 9s", "{}", 29, 10),
        ("model: stack", "duration: 9s", "{mix: {submit: 1}}", 29, 1),
    ],
)
def test_a_model_supplies_defaults_only_if_asked_or_if_the_generic_ones_cannot_work(
    system, times, workload, nodes, timeout_s
):
    scenario = loaded(system, times=times, workload=workload).scenario
    assert (scenario.systems["main"].nodes, scenario.workload[0].timeout) == (nodes, timeout_s * SECOND)


@pytest.mark.parametrize(("nemesis", "has_jumps"), [("auto", False), ("{also: [clock]}", True)])
def test_auto_leaves_out_what_the_model_does_not_claim_to_survive(nemesis, has_jumps):
    scenario = loaded("model: shards", f"nemesis: {nemesis}", times="duration: 2s\nsettle: auto").scenario
    kinds = {
        kind
        for seed in range(12)
        for planned in draw_plan(scenario, seed, 9).faults
        for kind in kinds_of(planned.fault)
    }
    assert ("clock-jump" in kinds) == has_jumps


@pytest.mark.parametrize("options", ["reorder: 30%", "duplicate: 20%", "loss: 5%, reorder: 10%"])
def test_a_short_form_is_the_same_fault_as_link(options):
    short, long = (f"faults: [{{at: 1s, {fault}}}]" for fault in (options, f"link: {{{options}}}"))
    assert draw_plan(loaded(rest=short).scenario, 1, 3) == draw_plan(loaded(rest=long).scenario, 1, 3)
    jsonschema.validate(yaml.safe_load(text_of(rest=short)), schema())


def test_a_nemesis_can_draw_a_short_form():
    plan = draw_plan(loaded(rest="nemesis: {every: 300ms, aimed: 100%, kinds: {duplicate: 1}}").scenario, 1, 3)
    assert {kinds_of(planned.fault) for planned in plan.faults} == {("duplicate",)}


@pytest.mark.parametrize(
    ("fault", "message"),
    [
        ("reorder: {from: n1}", "write `link: {from: n1, reorder: 30%}`"),
        ("reorder: 5%, crash: {}", "found crash and reorder"),
        ("duplicates: 5%", "did you mean 'duplicate'?"),
    ],
)
def test_a_wrong_short_form_gets_one_message(fault, message):
    problem = problem_of(rest=f"faults: [{{at: 1s, {fault}}}]")
    assert message in problem.message
    assert problem.line == 6


def test_byzantine_draws_its_behaviours_and_the_plan_replays_them():
    scenario = loaded("model: bft", "faults: [{at: 3ms, byzantine: {}}]", workload="[]")
    runs = [sim.run(scenario, seed) for seed in range(6)]
    assert len({run.fired[0].effect for run in runs}) > 3
    for run in runs:
        assert {"silent", "delay", "rush"}.isdisjoint(run.plan[0]["byzantine"])  # they would hide the lie
        assert set(run.plan[0]["byzantine"]) == set(run.fired[0].effect.split(", "))
        assert sim.run(scenario.with_(faults=list(run.plan)), run.seed).fingerprint == run.fingerprint


@pytest.mark.parametrize(
    ("system", "rest", "message"),
    [
        ("model: stack", "checks: [zzzqq]", "the nearest of"),
        ("model: stack", "checks: [log-matching]", "'veristore/log-matching' or 'metadata/log-matching'"),
        ("model: stack", "checks: [ledgers-agree]", "`parameters: {organisations: true}`"),
        ("model: stack, mutant: trusts-root", "", "`parameters: {organisations: true}`"),
        (
            "model: stack",
            "faults: [{at: 1s, crash: {nodes: role:org-1/anchor}}]",
            "`parameters: {organisations: true}`",
        ),
        ("model: stack, parameters: {organisations: 7}", "", "expected true, which adds 4"),
    ],
)
def test_an_unknown_name_gets_a_short_hint(system, rest, message):
    problem = problem_of(system, rest)
    assert message in problem.message
    assert len(problem.message) < 160


def test_a_saved_run_of_a_short_scenario_opens_and_replays(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    faults = "faults: [{at: 1s, reorder: 9%}, {at: 1s, byzantine: {nodes: leader, twin: {}}}]"
    (tmp_path / "mine.yaml").write_text(
        text_of(rest=faults, times="duration: 2s\nsettle: auto", workload="{rate: 5/s}")
    )
    assert main(["run", "mine.yaml"]) == 1
    saved = sim.open_run("runs/mine/1")
    assert (saved.scenario, saved.settle_start_ns) == ("mine", 2 * SECOND)
    assert saved.broken_assumptions == sim.run("mine.yaml").broken_assumptions != ()
