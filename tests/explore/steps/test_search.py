"""`sim crash SCENARIO` finds a bug that needs one fault after one step, and passes the same program without it."""

import json
import re
from pathlib import Path
from xml.etree import ElementTree

import pytest

import sim as seedstorm
from sim.execution.identity import current_code_version
from sim.explore.steps import campaign, trials
from sim.explore.steps.campaign import step_test
from sim.explore.steps.fault_free import fault_free
from sim.explore.steps.result import StepTest
from sim.scenario.loader import load_text
from tests.programs.linux.running import needs_linux

pytestmark = needs_linux

ROOT = Path(__file__).parents[3]
IN_PLACE = "systems.store.parameters.environment.MISTAKE=in-place"
KILL = ("--faults", "kill")


def test_a_correct_program_passes_and_the_output_says_what_was_tried(sim):
    status, text = sim("crash", "app/counter.yaml", "--faults", "kill,lost-reply,second-restart")
    tried, steps, runs = map(int, re.search(r"PASS +(\d+) of (\d+) steps tried, in (\d+) runs", text).groups())
    assert status == 0
    assert 4 <= tried == steps < runs
    assert "the scenario's own `faults` and `nemesis`" in text
    assert re.search(r"the faults .*power-cut", text)


def test_a_finding_is_a_scenario_that_fails_under_sim_run_and_can_be_explained(sim):
    status, text = sim("crash", "app/counter.yaml", "--set", IN_PLACE, *KILL, "--junit", "out.xml")
    assert status == 1
    assert "1. verify fails after add if store crashes after `truncate value` and before `write value`" in text
    assert "2." not in text
    assert len(ElementTree.parse("out.xml").findall(".//failure")) == 1
    assert Path("runs/counter/crash/index.html").read_text().count('has-failed"') >= 1
    for verb, expected in (("run", 1), ("explain", 0)):
        status, text = sim(verb, "runs/counter/crash/finding-1.yaml")
        assert (status, "an acknowledged addition is lost" in text) == (expected, True)


def test_the_printed_entry_makes_a_finding_known(sim):
    _, text = sim("crash", "app/counter.yaml", "--set", IN_PLACE, *KILL, "--no-save")
    entry = re.search(r"- ({check.*})", text)[1].replace('reason: ""', "reason: later")
    status, text = sim("crash", "app/counter.yaml", "--set", IN_PLACE, *KILL, "--set", f"known=[{entry}]", "--json")
    result = json.loads(text)
    assert (status, result["verdict"], [finding["known"] for finding in result["findings"]]) == (0, "pass", ["later"])


def test_some_damage_shows_only_after_a_second_restart(project):
    (project / "late.py").write_text(
        "import os, stepshop\n"
        "def main():\n"
        "    if os.path.exists('value.tmp'):\n"
        "        stepshop.Counter.value = int(open('value').read()) if os.path.exists('value') else 0\n"
        "        for name in sorted({'value', 'value.tmp'} & {*os.listdir()}):\n"
        "            os.remove(name)\n"
        "    stepshop.counter()\n"
    )
    operations = "workload={operations: [{at: 100ms, add: k}, {at: 200ms, add: k}]}"
    loaded = seedstorm.load(project / "counter.yaml", ("systems.store.parameters.main=late:main", operations))
    assert step_test(loaded, StepTest(faults=("kill",))).ok
    for test in (StepTest(faults=("kill", "second-restart")), StepTest(faults=("kill",), depth=2)):
        (finding,) = step_test(loaded, test).findings
        assert ", and then " in finding.sentence
        assert len(finding.case.faults) == 2


def test_each_trial_from_a_snapshot_is_the_run_from_nothing(project, monkeypatch):
    pairs = []

    def run_twice(trial):
        outcome = trials.run_trial(trial)
        if outcome.is_copy:
            pairs.append((outcome.fingerprint, seedstorm.run(trial.case.load()).fingerprint))
        return outcome

    monkeypatch.setattr(campaign, "run_trial", run_twice)
    faults = ("kill", "lost-request", "lost-reply", "slow-reply", "callee-restart", "full-disk")
    result = step_test(seedstorm.load(project / "counter.yaml"), StepTest(faults=faults))
    assert len(pairs) > result.runs // 2
    assert all(copy == straight for copy, straight in pairs)
    assert not any(tally.missed for tally in result.tallies.values())


def test_workers_find_the_same(sim):
    words = ("crash", "app/counter.yaml", "--set", IN_PLACE, *KILL, "--json", "--no-save")
    serial, parallel = (json.loads(sim(*words, "--jobs", jobs)[1]) for jobs in "12")
    assert (serial["findings"], serial["steps"]) == (parallel["findings"], parallel["steps"])


def test_a_resumed_search_repeats_no_run_unless_the_program_has_changed(sim, project):
    (project / "changing.py").write_text("from stepshop import counter\n")
    words = ("crash", "app/counter.yaml", "--set", IN_PLACE, "--set", "systems.store.parameters.main=changing:counter")
    first, resumed = (json.loads(sim(*words, *KILL, "--json", *more)[1]) for more in ((), ("--resume",)))
    assert (first["findings"], first["steps"]) == (resumed["findings"], resumed["steps"])
    assert f"{first['runs']['kill']['tried']} runs taken from the earlier search" in resumed["notes"]
    (project / "changing.py").write_text("from stepshop import counter\nprint()\n")
    current_code_version.cache_clear()
    assert "0 runs taken from the earlier search" in json.loads(sim(*words, *KILL, "--json", "--resume")[1])["notes"]


def test_an_exhausted_budget_is_no_pass(sim):
    status, text = sim("crash", "app/counter.yaml", "--for", "1ms")
    assert (status, "the time was over" in text, "0 of " in text) == (2, True, True)


def test_a_failure_without_faults_is_a_finding(sim):
    Path("app/noisy.py").write_text("import stepshop\ndef main():\n    print('x')\n    stepshop.counter()\n")
    status, text = sim("crash", "app/counter.yaml", "--set", "checks=[{never-prints: x}]", "--set",
                       "systems.store.parameters.main=noisy:main", "--no-save")  # fmt: skip
    assert (status, "without any fault" in text) == (1, True)


def test_the_steps_of_a_model_are_its_messages_and_disk_writes():
    loaded = seedstorm.load(ROOT / "scenarios/raft/calm.yaml", ("duration=6s", "settle=4s"))
    result = step_test(loaded, StepTest(faults=("lost-request", "failing-fsync")))
    assert {place.step.kind for place in result.places} == {"message", "write"}
    assert result.ok, result
    assert not any(tally.missed for tally in result.tallies.values())


def test_clients_that_a_model_adds_itself_have_steps():
    system = {"model": "llm_cache", "nodes": 4, "parameters": {"traffic": {"clients": 1}}}
    scenario = {"version": 3, "name": "cache", "duration": "62s", "settle": "60s", "systems": {"s": system}}
    result = step_test(load_text(json.dumps(scenario), "cache.yaml"), StepTest(faults=("lost-request",)))
    assert any(place.step.node == "users-1" and place.was_hit for place in result.places), result


def test_a_search_keeps_the_stalls_of_its_scenario(project):
    server = "systems.store.parameters={command: python -c 'import stepshop; stepshop.counter()', ready: 8000, "
    server += "client: 'stepshop:CounterClient', environment: {MISTAKE: in-place, PYTHONPATH: /app}}"
    loaded = seedstorm.load(project / "counter.yaml", (server, "faults=[{at: 0s, stall: {}}]"))
    (finding,) = step_test(loaded, StepTest(faults=("kill",))).findings
    assert ["stall" in fault for fault in finding.case.faults] == [True, False]
    assert seedstorm.run(finding.case.load()).failed


def test_recording_steps_changes_no_run():
    loaded = seedstorm.load(ROOT / "scenarios/raft/partition.yaml")
    case = fault_free(loaded, 1)
    recorded = trials.run_trial(trials.Trial(case, records_steps=True))
    assert recorded.steps
    assert recorded.fingerprint == seedstorm.run(case.load()).fingerprint


def test_the_fixture_takes_a_scenario(sim_crash, project):
    result = sim_crash(scenario=project / "counter.yaml", overrides=[IN_PLACE], faults=("kill",))
    assert (result.ok, "truncate value" in repr(result)) == (False, True)


@pytest.mark.parametrize(
    ("words", "message"),
    [
        ((), "expected a scenario file or --workload COMMAND, found neither"),
        (("app/counter.yaml", "--workload", "true"), "found both"),
        (("app/counter.yaml", "--check", "true"), "--check applies only to --workload"),
        (("--workload", "true", "--depth", "2"), "--depth applies only to a scenario"),
        (("app/counter.yaml", "--faults", "lost-replies"), "did you mean 'lost-reply'?"),
        (("app/absent.yaml",), "there is no such file"),
    ],
)
def test_bad_options_get_one_message(sim, words, message):
    status, text = sim("crash", *words)
    assert (status, message in text) == (4, True), text
