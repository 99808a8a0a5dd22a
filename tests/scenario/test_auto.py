"""`nemesis: auto`, the kinds of fault that a nemesis leaves out, and what a sweep says about them."""

import hashlib
import json
from dataclasses import replace
from pathlib import Path

import pytest

from benchmarks.protocols.__main__ import scenario_of
from reports.outline import outline_of
from reports.page.sweeps import _data
from sim import run, shrink, sweep
from sim.cli import main
from sim.explore.case import case_of
from sim.explore.failure import FailureKind
from sim.explore.kill_matrix.fault_families import fault_families, without_family
from sim.explore.kill_matrix.scenarios import MutantScenario
from sim.explore.row import RunSummary
from sim.explore.searching.delays import DelayBoundedStrategy
from sim.explore.searching.strategies import SwarmStrategy
from sim.explore.shrinking.materialise import with_drawn_faults
from sim.explore.sweeps.needs import find_needs
from sim.explore.sweeps.summary import summarise, sweep_exit_status, verdict_without_failures
from sim.faults.kill import Kill
from sim.faults.kinds import expanded, kinds_of
from sim.model import find_model
from sim.scenario.auto import SHARES
from sim.scenario.choices import with_seed_choices
from sim.scenario.errors import ScenarioErrors
from sim.scenario.loader import LoadedScenario, load, load_text
from sim.scenario.plan import Plan, draw_plan

TEXT = """version: 1
name: x
duration: 20s
settle: 2s
systems:
  main: {model: raft, nodes: 3}
workload: {clients: 3, rate: 30/s, keys: 4, mix: {get: 1, put: 1}}
nemesis: auto
"""
SEEDS = range(1, 121)
OWN_MIX = "nemesis={every: 200ms, kinds: {clock: 1, link: 1, crash: 1}, wide: true, stragglers: 100%}"


def _load(*overrides: str) -> LoadedScenario:
    return load_text(TEXT, "x.yaml", overrides)


def _plan(loaded: LoadedScenario, seed: int) -> Plan:
    scenario = with_seed_choices(loaded, seed).scenario
    return draw_plan(scenario, seed, scenario.systems["main"].nodes)


def _kinds(loaded: LoadedScenario) -> set[str]:
    return {kind for seed in SEEDS for planned in _plan(loaded, seed).faults for kind in kinds_of(planned.fault)}


def test_the_draws_of_auto_stay_as_they_were_released() -> None:
    cases = [with_drawn_faults(case_of(_load(f"systems.main.nodes={1 + seed % 5}"), seed)).data for seed in SEEDS]
    assert hashlib.sha256(json.dumps(cases).encode()).hexdigest()[:16] == "da5bd3ceb2e661b3"


@pytest.mark.parametrize("nodes", [1, 3])
def test_auto_draws_every_kind_but_none_that_destroys_synced_data(nodes: int) -> None:
    assert _kinds(_load(f"systems.main.nodes={nodes}")) == set(SHARES)


def test_except_and_also_change_the_kinds_by_name_or_by_fault() -> None:
    loaded = _load("nemesis={except: [duplicate, clock, wipe], also: [bit-rot]}")
    assert _kinds(loaded) == {*SHARES, "bit-rot"} - {"duplicate", *expanded(["clock"])}


def test_a_mix_of_ones_own_loses_the_excepted_kinds_and_keeps_its_other_faults() -> None:
    whole, less = _load(OWN_MIX), _load(OWN_MIX, "nemesis.except=[clock-freeze, duplicate]")
    assert _kinds(whole) - _kinds(less) == {"clock-freeze", "duplicate"}
    untouched = [one for one in _plan(whole, 1).faults if not {"clock-freeze", "duplicate"} & set(kinds_of(one.fault))]
    assert untouched
    assert all(one in _plan(less, 1).faults for one in untouched)


def test_max_down_keeps_auto_from_crashing_all_servers() -> None:
    def crashes_all(loaded: LoadedScenario) -> bool:
        return any(one.fault.max_unavailable(3) > 1 for seed in SEEDS for one in _plan(loaded, seed).faults)

    assert crashes_all(_load())
    assert not crashes_all(_load("nemesis.max_down=minority"))


@pytest.mark.parametrize("kept", [("nemesis.keep=[duration, keys]",), ("duration=20s", "workload.keys=4")])
def test_auto_leaves_alone_what_the_user_keeps_or_sets(kept: tuple[str, ...]) -> None:
    def settings(loaded: LoadedScenario) -> set[tuple[int, int]]:
        scenarios = (with_seed_choices(loaded, seed).scenario for seed in SEEDS)
        return {(scenario.duration, scenario.workload[0].keys) for scenario in scenarios}

    assert len(settings(_load())) > 4
    assert settings(_load(*kept)) == {(20 * 10**9, 4)}


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_what_a_seed_drew_gives_the_same_run_when_it_is_written_out(seed: int) -> None:
    loaded = scenario_of("wal", has_bug=False)
    written = with_drawn_faults(case_of(loaded, seed))
    assert "nemesis" not in written.data
    assert run(written.load(), seed).fingerprint == run(loaded, seed).fingerprint


def test_a_surge_ends_when_the_settle_phase_begins() -> None:
    result = run(scenario_of("dedup", has_bug=False).with_({"workload.0.surge": 5}, nemesis="", duration="4s"))
    before = sum(op.call_ns < 2 * 10**9 for op in result.history)
    assert 3 < before / (len(result.history) - before) < 7


@pytest.mark.parametrize(
    ("nemesis", "message"),
    [
        ("Auto", "expected auto or a mapping"),
        ("{except: [clock-freez]}", "did you mean 'clock-freeze'"),
        ("{except: [latency]}", "did you mean 'delay'"),
        ("{except: [torn]}", "did you mean 'power-cut'"),
        ("{except: [disk], also: [bit-rot]}", "`except` leaves out 'bit-rot'"),
        ("{auto: true, every: 1s}", "`auto` chooses this for each seed"),
        ("{every: 1s}", "missing, expected a key 'kinds'"),
        ("{every: 1s, kinds: {crash: 1}, also: [wipe]}", "goes only with `auto: true`"),
        ("{except: [crash, link, clock, disk, pause, partition]}", "no kind of fault is left"),
    ],
)
def test_a_wrong_nemesis_is_reported_with_its_line(nemesis: str, message: str) -> None:
    with pytest.raises(ScenarioErrors) as caught:
        load_text(TEXT.replace("auto", nemesis), "x.yaml")
    (problem,) = caught.value.problems
    assert (problem.line, message in problem.message) == (8, True), problem


def test_a_sweep_keeps_a_rare_bug_apart_from_a_common_one() -> None:
    """The log loses a checkpoint in a power cut. Its requests have no ids, so a late copy is applied again."""
    found = sweep(scenario_of("wal", has_bug=True).with_({"nemesis.except": []}), 40, jobs=1, quiet=True)
    needs = {group.needs: group for group in found.failures}
    assert {("duplicate",), ("power-cut",)} <= set(needs)
    assert sum(group.count for group in found.failures) == len(found.failed)
    page = _data(found, summarise(found), ())
    assert [page.cells.kind.count(number) for number in range(len(page.kinds))] == [row.first for row in page.kinds]
    assert any(row.sentence.startswith("needs power-cut") for row in page.kinds)
    small = shrink(found.spec.loaded, needs["power-cut",].example_run.seed, runs=15, quiet=True)
    assert "nemesis" not in small.case.data
    assert any("crash" in fault for fault in small.case.faults)


def test_a_sweep_in_which_the_nemesis_could_not_crash_the_only_server_is_unknown() -> None:
    loaded = scenario_of("dedup", has_bug=False).with_(duration="3s", nemesis={"every": "200ms", "kinds": {"crash": 1}})
    found = sweep(loaded, 2, jobs=1, quiet=True)
    verdict, caveat = verdict_without_failures(found, summarise(found))
    assert (verdict, sweep_exit_status(found, summarise(found))) == ("unknown", 2)
    assert "max_down is 0" in caveat
    allowed = sweep(loaded.with_({"nemesis.max_down": 1}), 2, jobs=1, quiet=True)
    assert verdict_without_failures(allowed, summarise(allowed)) == ("pass", "")


@pytest.mark.parametrize("later", ["nemesis=auto", "nemesis={except: [loss]}", "nemesis.keep=[keys]"])
def test_an_override_is_kept_whatever_sets_the_nemesis_after_it(later: str) -> None:
    assert {with_seed_choices(_load("duration=9s", later), seed).scenario.duration for seed in (1, 2)} == {9 * 10**9}


def test_overrides_can_turn_auto_into_a_mix_of_ones_own() -> None:
    mix = ("nemesis.except=[wipe]", "duration=9s", "nemesis.every=1s", "nemesis.kinds={crash: 1}")
    for loaded in (_load(*mix, "nemesis.auto=false"), load_text(TEXT.replace("nemesis: auto", ""), "x.yaml", mix)):
        assert loaded.scenario.nemesis is not None
        assert not loaded.scenario.nemesis.auto


@pytest.mark.parametrize(
    ("choice", "override"),
    [
        ("workload: [{keys: 7}, [{keys: 8}]]", "workload.keys=5"),
        ("workload.0: [{keys: 7}]", "workload.0.keys=5"),
        ("workload.0.keys: [7]", "workload.keys=5"),
        ("workload.keys: [7]", "workload.0.keys=5"),
    ],
)
def test_an_override_wins_over_a_choice_however_both_are_spelt(choice: str, override: str) -> None:
    loaded = _load(f"nemesis={{every: 1s, kinds: {{crash: 1}}, choose: {{{choice}}}}}", override)
    assert {with_seed_choices(loaded, seed).scenario.workload[0].keys for seed in range(8)} == {5}


def test_a_mutant_survives_the_choice_of_its_whole_system() -> None:
    mutant = next(iter(find_model("raft").mutants))
    loaded = load("scenarios/raft/swarm-rot.yaml", (f"systems.kv.mutant={mutant}",))
    systems = [case_of(loaded, seed).with_drawn_settings().data["systems"]["kv"] for seed in range(1, 6)]
    assert {system.get("mutant") for system in systems} == {mutant}
    assert len({system["nodes"] for system in systems}) > 1


def test_overrides_can_give_choices_to_a_file_without_a_nemesis(tmp_path: Path) -> None:
    (file := tmp_path / "x.yaml").write_text(TEXT.replace("nemesis: auto", ""))
    loaded = load(file, ("nemesis={auto: true, choose: {duration: [9s]}}",))
    assert with_seed_choices(loaded, 1).scenario.duration == 9 * 10**9


def test_the_swarm_strategy_of_a_search_takes_auto() -> None:
    assert SwarmStrategy(case_of(_load(), 1), 1).propose()[0].load().scenario.nemesis == _load().scenario.nemesis


def test_a_search_that_runs_out_of_time_has_not_exhausted_its_orders() -> None:
    strategy = DelayBoundedStrategy(case_of(scenario_of("dedup", has_bug=False), 1), 1)
    strategy.propose()
    assert strategy.summary() == "stopped at the first order"


def test_a_sweep_over_a_range_refuses_to_find_needs(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["sweep", "scenarios/raft/swarm-auto.yaml", "--range", "network.loss=0%..1%", "--needs"]) == 4
    assert "--range and --needs cannot be used together" in capsys.readouterr().err


def test_a_short_sweep_with_a_time_limit_is_not_followed_by_a_long_search_for_needs() -> None:
    rows, reruns = [RunSummary((), 1, "violation", failures=(FailureKind("x"),))], []
    assert not find_needs(_load(), rows, lambda case: reruns.append(case) or (), is_hurried=True)
    assert not reruns
    assert find_needs(_load(), rows, lambda _: ())


def test_the_families_of_auto_are_its_faults() -> None:
    scenario = MutantScenario(name="x", model="raft", loaded=_load("nemesis={except: [clock], also: [wipe]}"))
    assert fault_families(scenario) == ("crash", "disk", "link", "partition", "pause")
    assert fault_families(without_family(scenario, "crash")) == ("disk", "link", "partition", "pause")
    last = replace(scenario, loaded=_load("nemesis.except=[clock, crash, disk, link, partition]"))
    assert without_family(last, "pause").loaded.scenario.nemesis is None


def test_a_sweep_of_auto_that_may_not_crash_the_only_server_is_unknown_also_when_it_is_reopened() -> None:
    loaded = scenario_of("dedup", has_bug=False).with_({"nemesis.max_down": "minority"}, duration="2200ms")
    found = sweep(loaded, 1, jobs=1, quiet=True)
    outline = outline_of(loaded.text, loaded.path, loaded.overrides)
    for one in (found, replace(found, spec=replace(found.spec, loaded=outline))):
        verdict, caveat = verdict_without_failures(one, summarise(one))
        assert (verdict, "no crash fired (max_down is 0" in caveat) == ("unknown", True)


def test_a_sweep_does_not_miss_the_kinds_that_its_points_replace() -> None:
    loaded = scenario_of("dedup", has_bug=False).with_(duration="3s", nemesis={"every": "200ms", "kinds": {"crash": 1}})
    found = sweep(loaded, 1, vary={"nemesis.kinds": ["{clock: 1}"]}, jobs=1, quiet=True)
    assert verdict_without_failures(found, summarise(found)) == ("pass", "")


def test_auto_kills_workers_of_real_programs_and_keeps_to_the_verbs_of_their_client(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "auto_shop.py").write_text("class C:\n def read(self): ...\n def buy(self): ...")
    monkeypatch.syspath_prepend(tmp_path)
    text = TEXT.replace("raft", "program, parameters: {main: auto_shop, client: 'auto_shop:C'}")
    loaded = load_text(text.replace(", mix: {get: 1, put: 1}", ""), "x.yaml")
    faults = [one.fault for seed in range(20) for one in _plan(loaded, seed).faults]
    assert {(fault.process, fault.signal) for fault in faults if isinstance(fault, Kill)} == {("worker", "KILL")}
    mixes = [with_seed_choices(loaded, seed).scenario.workload[0].mix for seed in range(9)]
    assert {json.dumps(mix) for mix in mixes if mix} == {'{"read": 4, "buy": 1}'}
    for excepted in ("kill", "crash"):
        assert "kill" not in _kinds(load_text(text, "x.yaml", (f"nemesis={{except: [{excepted}]}}",)))
