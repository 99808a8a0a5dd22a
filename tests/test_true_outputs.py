"""Commands say what is so: about the run that failed, skipped faults, unknown runs, and checks that judged nothing."""

import json
import runpy
from dataclasses import replace
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import pytest

import sim
from reports.page import run_page
from reports.page.sweeps import load_sweep
from sim.cli import main
from sim.explore.row import RunSummary
from sim.explore.sweeps.summary import summarise
from sim.explore.traces.records import type_names_of
from sim.scenario.plan import draw_plan
from tests.reports.relay import SOURCE, fix_model, project, write_model  # noqa: F401

pytestmark = pytest.mark.usefixtures("project")
ROOT = Path(__file__).parents[1]
SWEEP = ("sweep", "relay.yaml", "--executor", "serial", "--quiet", "--seeds")
NO_TARGET = "{at: 50ms, for: 10ms, crash: {nodes: leader}}"


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_explain_tells_of_the_run_that_failed(seed: int) -> None:
    run = sim.run("relay.yaml", seed)
    explanation = sim.explain(run)
    assert (explanation.fingerprint, explanation.verdict) == (run.fingerprint, run.failed[0])
    for op in run.history:
        if op.op in explanation.verdict.involved:
            assert (op.record, op.call_ns) in [(one.number, one.t_ns) for one in explanation.causal_trace]


@pytest.mark.parametrize("wide", [False, True])
def test_the_nemesis_aims_at_no_leader_where_there_is_none_and_draws_the_same_otherwise(wide: bool) -> None:
    kinds = dict.fromkeys(("crash", "pause", "link", "clock", "hold", "disk", "partition"), 1)
    nemesis: Any = {"every": "5ms", "for": "1ms", "kinds": kinds, "wide": wide, "max_down": 2}
    leaderless = sim.load("relay.yaml").with_(faults=[], nemesis=nemesis)
    with_leader = leaderless.with_({"systems.main.model": "raft"})
    drawn, expected = (repr(draw_plan(one.scenario, 1, 2).faults) for one in (leaderless, with_leader))
    assert "=('leader',)" in expected
    assert drawn == expected.replace("=('leader',)", "=('random:1',)")


def test_a_sweep_says_what_was_skipped_and_why(capsys: pytest.CaptureFixture[str]) -> None:
    faults = f"faults=[{NO_TARGET}, {{at: 60ms, for: 10ms, crash: {{nodes: n2}}}}]"
    main([*SWEEP, "3", "--set", faults])
    assert "skipped     3 of 6 faults: 3 crash (no leader)" in capsys.readouterr().out
    assert summarise(load_sweep(Path("runs/relay/sweep.sqlite"))).skip_counts == (("crash", "no leader", 3),)


def test_a_sweep_gives_the_reason_for_unknown_runs(capsys: pytest.CaptureFixture[str]) -> None:
    fix_model()
    nemesis = "nemesis={every: 1h, kinds: {pause: 1}, swarm: true}"
    assert main([*SWEEP, "2", "--set", f"faults=[{NO_TARGET}]", "--set", nemesis, "--json"]) == 2
    (reason,) = json.loads(capsys.readouterr().out)["undecided"]
    assert (reason["detail"].partition(" (")[0], reason["seeds"]) == ("no fault fired", [1, 2])


def test_a_sweep_lists_every_failing_seed(capsys: pytest.CaptureFixture[str]) -> None:
    failing = [seed for seed in range(1, 17) if sim.run("relay.yaml", seed).failed]
    assert len(failing) > 10
    main([*SWEEP, "16", "--json"])
    (failure,) = json.loads(capsys.readouterr().out)["failures"]
    assert (failure["seeds"], failure["artefact"]) == (failing, str(Path("runs/relay/1")))
    main([*SWEEP, "16", "--resume", "-v"])
    assert f"Seeds      {', '.join(map(str, failing))}\n" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("setting", "status", "begin", "end"),
    [
        ("expect=fail", 1, "FAIL", "but the scenario expects: fail"),
        (f"faults=[{NO_TARGET}, {{at: 60ms, for: 1ms, pause: {{nodes: n2}}}}]", 2, "??", "fired (no leader)"),
        ("expect=pass", 0, "PASS", "distribution"),
    ],
)
def test_a_sweep_prints_pass_only_if_it_exits_so(
    setting: str, status: int, begin: str, end: str, capsys: pytest.CaptureFixture[str]
) -> None:
    fix_model()
    assert main([*SWEEP, "2", "--set", setting]) == status
    last = capsys.readouterr().out.splitlines()[-1]
    assert (last.split()[0], last[-len(end) :]) == (begin, end)


def test_a_page_counts_only_the_checks_that_held() -> None:
    loaded = sim.load(ROOT / "scenarios/raft/calm.yaml").with_(duration="1s", settle="0s", checks=["linearizable"])
    statuses = [check.status for check in sim.run(loaded, 1).checks]
    held, idle = statuses.count("pass"), statuses.count("unknown")
    assert f"{held} checks hold; {idle} had nothing to judge." in run_page(loaded, 1)


def test_the_page_of_a_run_without_a_fired_fault_says_so_first() -> None:
    fix_model()
    assert '<p class="sentence">no fault fired' in run_page(sim.load("relay.yaml", (f"faults=[{NO_TARGET}]",)), 1)


@pytest.mark.parametrize(
    ("old", "new", "setting", "tag", "message"),
    [
        ("self.count + 1", "1 // 0", "seed=1", "error", "ZeroDivisionError"),
        ("", "", "duration=long", "error", "duration"),
        ("FIXED = False", "FIXED = True", "expect=fail", "failure", "expected fail, found pass"),
        ("FIXED = False", "FIXED = True", f"faults=[{NO_TARGET}]", "skipped", "no fault fired"),
    ],
)
def test_junit_shows_every_way_in_which_a_run_goes_wrong(
    old: str, new: str, setting: str, tag: str, message: str
) -> None:
    write_model(SOURCE.replace(old, new))
    assert main(["run", "relay.yaml", "--set", setting, "--junit", "out.xml"]) != 0
    (element,) = ElementTree.parse("out.xml").findall(".//testcase/*")
    assert (element.tag, message in element.attrib["message"]) == (tag, True)


@pytest.mark.parametrize(
    ("source", "advice", "before", "after"),
    [
        (SOURCE, "`expect: pass`", "expect: {violates: linearizable}", "expect: pass"),
        (SOURCE.replace("self.count + 1", "1 // 0"), "`FIXED = True`", "FIXED = False", "FIXED = True"),
    ],
    ids=["violation", "crash"],
)
def test_the_test_that_shrink_writes_guards_the_fix_once_its_advice_is_followed(
    source: str, advice: str, before: str, after: str
) -> None:
    def run_test() -> None:
        (test,) = (value for name, value in runpy.run_path(str(file)).items() if name.startswith("test_"))
        test()

    write_model(source)
    assert main(["shrink", "relay.yaml", "--runs", "5", "--executor", "serial", "--quiet"]) == 0
    (file,) = Path("tests/known_bugs").glob("*.py")
    run_test()
    fix_model()
    with pytest.raises((AssertionError, pytest.fail.Exception), match=advice):
        run_test()
    file.write_text(file.read_text().replace(before, after, 1))
    run_test()
    write_model(source)
    with pytest.raises(Exception, match=r"the bug is there|ZeroDivisionError"):
        run_test()


def test_events_with_one_name_and_as_many_fields_each_show_their_own_fields() -> None:
    scenario = sim.load(Path(__file__).parents[1] / "scenarios/stack/calm.yaml").scenario
    names = type_names_of(scenario)
    assert names.fields_of(["Claimed", 1, 2, 3, 1, "n7"]) == ("n", "doc", "job", "attempt", "worker")
    assert names.fields_of(["Claimed", 1, 2, 3, "n7", ["Row"]]) == ("revision", "n", "at", "by", "row")
    assert names.fields_of(["Vote", 3, True, False]) == ("term", "granted", "pre")


def test_a_sweep_keeps_apart_the_reasons_for_which_one_check_is_undecided() -> None:
    details = ["linearizable: no operation was called", *(f"linearizable: out of budget after {n}" for n in (5, 7))]
    rows = tuple(RunSummary((), seed, "unknown", detail=detail) for seed, detail in enumerate(details))
    summary = summarise(replace(sim.sweep("relay.yaml", 1, quiet=True), rows=rows))
    assert [[row.seed for row in group] for group in summary.unknown_runs] == [[0], [1, 2]]
