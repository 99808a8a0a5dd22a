"""The kill matrix counts what it says: waits of disjoint blocks, promised checks only, every false alarm."""

import json
import re
from collections import deque
from dataclasses import replace
from pathlib import Path

import pytest

from reports.console import console
from reports.mutants import show_matrix
from reports.sweeps import format_median_interval
from sim.cli import main
from sim.execution.running import run
from sim.explore.kill_matrix.fault_families import fault_families, without_family
from sim.explore.kill_matrix.matrix import MatrixBudget
from sim.explore.kill_matrix.measure import measure_kill_matrix
from sim.explore.kill_matrix.repetitions import Repetition, RepetitionTasks
from sim.explore.kill_matrix.scenarios import MutantScenario, NoScenario, load_mutant_scenario, scenarios_for_mutant
from sim.explore.row import RunSummary
from sim.explore.shrunk import ShrinkBudget
from sim.explore.statistics import DetectionTime, median_interval
from sim.model import Mutant, find_model
from sim.scenario.loader import load
from tests.explore.stage import drawing

ROOT = Path(__file__).parents[2]
SHORT = ("duration=4s", "settle=1s")


def raft(name: str) -> tuple[str, Mutant, MutantScenario]:
    mutant = find_model("raft").mutants[name]
    return "raft", mutant, load_mutant_scenario(str(ROOT / mutant.scenario), "raft")


def test_a_matrix_says_who_found_a_mutant_how_soon_and_in_how_small_a_plan() -> None:
    found = measure_kill_matrix(
        [raft("leader-votes")],
        MatrixBudget(repeat=2, max_seeds=20, min_reference_runs=2),
        "serial",
        shrinking=ShrinkBudget(60, 30),
    )
    (cell,) = found.cells
    assert cell.killed
    assert dict(cell.found_by).keys() <= set(cell.mutant.breaks)
    assert len(cell.detection_times) == 2
    assert sum(wait.runs for wait in cell.detection_times) == len(cell.rows)
    for number, wait in enumerate(cell.detection_times):
        seeds = range(1 + 20 * number, 1 + 20 * number + wait.runs)
        failed = [
            bool(
                {one.check for one in run(cell.scenario.with_mutant("leader-votes"), seed).failed} & {"election-safety"}
            )
            for seed in seeds
        ]
        assert failed == [False] * (wait.runs - 1) + [True]
    assert cell.shrunk_size is not None
    assert cell.shrunk_size.faults <= 3
    assert found.survivors == ()
    (reference,) = found.reference
    assert len(reference.rows) >= max(2, len(cell.rows))
    assert reference.alarms == ()


def test_what_nothing_finds_is_listed_first_and_is_not_hidden(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.syspath_prepend(str(tmp_path))
    name, mutant, place = raft("vow-unsynced")
    harmless = replace(mutant, breaks=("exactly-once",))
    short = replace(place, loaded=load(place.loaded.path, SHORT))
    found = measure_kill_matrix(
        [raft("leader-votes"), (name, harmless, short)],
        MatrixBudget(repeat=2, max_seeds=3, min_reference_runs=1),
        "serial",
    )
    assert [cell.mutant.name for cell in found.cells] == ["vow-unsynced", "leader-votes"]
    assert found.survivors == ("raft vow-unsynced",)
    first = found.cells[0]
    assert first.detection_times == (DetectionTime(3, False), DetectionTime(3, False))
    assert first.median_runs_to_kill is None
    assert first.cpu_median_s is None
    assert "hard-state-kept" in dict(first.other_failed_checks)


def test_a_reference_that_fails_is_a_false_alarm(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.syspath_prepend(str(tmp_path))
    path = drawing(tmp_path, "alarming_model", limit=60)
    model = "alarming_model:MODEL"
    mutant = Mutant("none", "does nothing", ("low",), object())
    place = MutantScenario("drawing", load(path), model)
    monkeypatch.setattr("sim.explore.kill_matrix.scenarios.MutantScenario.with_mutant", lambda self, _: self.loaded)
    found = measure_kill_matrix(
        [(model, mutant, place)], MatrixBudget(repeat=2, max_seeds=5, min_reference_runs=9), "serial"
    )
    (reference,) = found.reference
    assert reference.alarms
    assert {row.check for row in reference.alarms} == {"low"}


def test_a_matrix_does_not_depend_on_who_computes() -> None:
    plan = MatrixBudget(repeat=2, max_seeds=6, min_reference_runs=1)
    one, other = (
        measure_kill_matrix([raft("old-votes"), raft("leader-votes")], plan, spec) for spec in ("serial", "process:2")
    )
    for left, right in zip(one.cells, other.cells, strict=True):
        assert left.detection_times == right.detection_times
        assert left.found_by == right.found_by
        assert [row.fingerprint for row in left.rows] == [row.fingerprint for row in right.rows]


def test_a_block_ends_at_its_first_find_and_takes_back_what_was_not_run() -> None:
    loaded = load(ROOT / "scenarios/raft/calm.yaml")
    block = Repetition("b", loaded, ("low",), deque(range(1, 11)))
    feed = RepetitionTasks([block], 60, ())
    first = feed.next()
    assert first is not None
    assert first.seeds == (1,)
    assert feed.next() is None  # its seeds are run one after another
    feed.record("b", ())
    second = feed.next()
    assert second is not None
    assert second.seeds == (2, 3)
    feed.put_back(second.with_seeds((3,)))
    feed.record("b", ())
    third = feed.next()
    assert third is not None
    assert third.seeds == (3, 4, 5, 6)


def test_the_swarm_and_named_scenarios_are_grounds_too(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(ROOT)
    mutant = find_model("raft").mutants["local-read"]
    names = [
        one.name for one in scenarios_for_mutant("raft", mutant, swarm=True, extra_files=["scenarios/raft/ring.yaml"])
    ]
    assert (names[0], names[-1]) == ("raft-pause-leader", "raft-ring")
    assert {"raft-swarm", "raft-swarm-lease"} < set(names)
    with pytest.raises(NoScenario, match="has no system of model bft"):
        load_mutant_scenario("scenarios/raft/ring.yaml", "bft")


def test_the_reference_of_a_mutants_own_scenario_has_no_mutant(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(ROOT)
    place = load_mutant_scenario("scenarios/raft/mutants/old-votes.yaml", "raft")
    assert place.loaded.scenario.systems["kv"].mutant == "old-votes"
    assert place.with_mutant(None).scenario.systems["kv"].mutant is None
    assert place.with_mutant("leader-votes").scenario.systems["kv"].mutant == "leader-votes"
    assert place.with_mutant(None).scenario.expect == "pass"


def test_the_command_prints_the_matrix_and_fails_if_one_survives(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(ROOT)
    words = ["mutants", "raft", "--mutant", "leader-votes", "--reference", "1", "--executor", "serial"]
    assert main([*words, "--repeat", "2", "--seeds", "20", "--plain"]) == 0
    out = capsys.readouterr().out
    assert "leader-votes  raft-leader-votes  election-safety" in out
    assert "no alarm" in out
    assert main([*words, "--repeat", "1", "--seeds", "1", "--json"]) == 1
    found = json.loads(capsys.readouterr().out)
    assert found["survivors"] == ["raft leader-votes"]
    assert found["mutants"][0]["waits"] == [{"runs": 1, "found": False}]


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["mutants", "rfat"], "no model named 'rfat', did you mean 'raft'?"),
        (["mutants", "raft", "--mutant", "old-vote"], "raft has no mutant 'old-vote', did you mean 'old-votes'?"),
        (["mutants", "raft", "--repeat", "0"], "expected 1 or more"),
        (["mutants", "raft", "--scenario", "none.yaml"], "none.yaml: there is no such file"),
        (["mutants", "raft", "--executor", "serail"], "no executor named 'serail'"),
    ],
)
def test_bad_calls_are_told_in_one_line(
    words: list[str], message: str, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(ROOT)
    assert main(words) == 4
    assert message in capsys.readouterr().err


def test_families_are_switched_off_one_at_a_time(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(ROOT)
    place = load_mutant_scenario("scenarios/raft/swarm.yaml", "raft")
    assert fault_families(place) == ("clock", "crash", "disk", "hold", "link", "network", "partition", "pause")
    nemesis = without_family(place, "crash").loaded.scenario.nemesis
    assert nemesis is not None
    assert set(nemesis.kinds) == {"clock", "disk", "hold", "link", "partition", "pause"}
    assert without_family(place, "network").loaded.scenario.network.loss == 0
    only = load_mutant_scenario("scenarios/raft/mutants/leader-votes.yaml", "raft")
    assert without_family(only, "crash").loaded.scenario.faults == ()


def test_a_matrix_says_which_faults_a_mutant_needs(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(ROOT)
    name, mutant, place = raft("forgets-vote")
    faults = "faults=[{every: 1s, for: 300ms, crash: {nodes: random:2}}, {at: 1s, for: 100ms, pause: {nodes: n1}}]"
    short = replace(place, loaded=load(place.loaded.path, ("duration=6s", "settle=1s", faults)))
    found = measure_kill_matrix(
        [(name, mutant, short)], MatrixBudget(repeat=1, max_seeds=4, min_reference_runs=1, seeds_per_family=2), "serial"
    )
    assert [cell.needed_families for cell in found.cells] == [("crash",)]
    show_matrix(console(plain=True), found)
    out = capsys.readouterr().out
    assert "seeds until found without a family of faults (-: not found within 2)" in out
    assert re.search(r"forgets-vote .* \d+ +- +\d+%", out), "one repetition gives its median no interval"
    assert main(["mutants", "raft", "--families", "-1"]) == 4


@pytest.mark.parametrize(
    ("found", "shown"), [([True] * 5, "-"), ([True] * 6, "2 to 7"), ([True] * 5 + [False], "2 or more")]
)
def test_the_interval_of_a_median_shows_only_the_bounds_that_it_has(found: list[bool], shown: str) -> None:
    times = [DetectionTime(runs, hit) for runs, hit in enumerate(found, 2)]
    assert format_median_interval(median_interval(times)) == shown


def test_a_repetition_ends_in_vain_when_its_processor_time_is_spent() -> None:
    _, mutant, place = raft("leader-votes")
    block = Repetition("b", place.loaded, mutant.breaks, deque(range(1, 9)), cpu_limit_s=2.0)
    block.record([RunSummary((), 1, "pass", cpu_s=1.5)])
    assert block.pending_seeds
    block.record([RunSummary((), 2, "pass", cpu_s=0.5)])
    assert not block.pending_seeds
