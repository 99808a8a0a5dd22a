"""A stale read in the stack's store is shown by the sweep, and by everything that the sweep's output leads to."""

import json
import re
import shlex
import shutil
import sqlite3
from contextlib import chdir, closing
from dataclasses import replace
from pathlib import Path

import matplotlib.pyplot as plt
import pytest

import sim
from reports import figures, frames
from reports.page.layers import layer_bands_of
from reports.page.operations import operations_of
from reports.page.recording import saved_recording
from sim.cli import main
from tests.tutorial import printed

SCENARIO = Path(__file__).parents[2] / "scenarios/stack/mutants/restarted-router.yaml"
SWEEP = Path("runs/stack-restarted-router")
CALLS = ("cas(nil, 'epoch 1 batch 0')#5", "get#22 of nil")
PLACEHOLDER = re.compile(r"#N\b|\bNODE at\b|\bat TIME\b")


@pytest.fixture(scope="module")
def swept(tmp_path_factory):
    folder = tmp_path_factory.mktemp("swept")
    options = "--set systems.stack.mutant=stale-read --seeds 2 --executor serial --junit junit.xml"
    with chdir(folder):
        return folder, printed(f"sim sweep {shlex.quote(str(SCENARIO))} {options}")


@pytest.fixture(autouse=True)
def shown(swept, tmp_path, monkeypatch):
    folder, output = swept
    monkeypatch.chdir(shutil.copytree(folder, tmp_path / "copy"))
    return output


def execute(command):
    assert main(shlex.split(command)[1:]) == 0


def after(label, output):
    return re.search(rf"^ +{label} +(.*)", output, flags=re.M)[1]


def test_every_report_of_a_sweep_has_real_messages(shown):
    execute(after("page", shown))
    execute(f"sim report {SWEEP}")
    sweep = eval(after("notebook", shown))
    for text in (shown, Path("sweep.html").read_text(), (SWEEP / "page.html").read_text(), sweep._repr_html_()):
        assert "the term went from 1 to 1: n20 at 830.219ms" in text
        assert not PLACEHOLDER.search(text)
    assert "get#22 by n20" in after("linearizable", shown)
    assert "get#22 by n20" in Path("junit.xml").read_text()


def test_a_sweep_that_saved_only_first_messages_has_the_same_groups():
    kinds = [group.kind for group in sim.open_sweep(SWEEP).failures]
    with closing(sqlite3.connect(SWEEP / "sweep.sqlite")) as database:
        database.execute("DROP TABLE further_details")
    sweep = sim.open_sweep(SWEEP)
    assert [group.kind for group in sweep.failures] == kinds
    assert all(group.how for group in sweep.failures)
    assert list(frames.rows(sweep)["seed"]) == [1, 2]


@pytest.mark.parametrize("path", ["runs", "absent/sweep.sqlite"])
def test_opening_a_missing_sweep_creates_nothing(path):
    before = set(Path().rglob("*"))
    with pytest.raises(ValueError, match="no such file"):
        sim.open_sweep(path)
    assert set(Path().rglob("*")) == before


def test_a_saved_sweep_warns_if_a_seed_now_gives_another_run():
    sweep = sim.open_sweep(SWEEP)
    assert sweep.run(1).failed
    with pytest.warns(UserWarning, match="another run"):
        replace(sweep, rows=(replace(sweep.rows[0], fingerprint="other"),)).run(1)


def test_explain_shows_both_calls_and_the_line_of_the_store_that_is_wrong(shown):
    output = printed(f"{after('Explain', shown)} --runs 1 --executor serial")
    assert all(f"n20: {call} on key heads/n20" in output for call in CALLS)
    assert "_QueryCache.query" in output


def test_the_reproduction_leads_to_a_page_with_both_calls(shown):
    execute(after("Page", printed(after("Reproduce", shown))))
    execute(f"sim export {SWEEP}/1 --to mermaid -o run.mmd")
    for file in (SWEEP / "1/page.html", Path("run.mmd")):
        assert all(f"{end} on key heads" in file.read_text() for end in ("5", "of nil"))


def test_the_timeline_has_both_calls_on_the_lane_of_the_caller(shown):
    ax = figures.timeline(eval(after("Notebook", shown)))
    plt.close("all")
    assert {f"heads/n20: {call}" for call in CALLS} <= {text.get_text() for text in ax.texts}
    assert [label.get_text() for label in ax.get_yticklabels()] == ["c1", "serving/router n20"]


def recording_with(change):
    file = SWEEP / "1/run.json"
    saved = json.loads(file.read_text())
    change({check["name"]: check for check in saved["checks"]})
    file.write_text(json.dumps(saved))
    return saved_recording(sim.open_run(file))


def test_a_client_operation_with_the_number_of_a_cited_call_is_not_involved():
    def renumber(checks):
        for name in ("linearizable", "layers"):
            checks[name]["internal_ops"][0]["op"] = 0

    table = operations_of(recording_with(renumber), set())
    keys = [table.keys[key] for number, key in zip(table.number, table.key, strict=True) if number in table.involved]
    assert 0 in table.number
    assert keys == ["heads/n20"] * 2


def test_a_run_of_an_earlier_release_blames_the_store_too():
    def strip(checks):
        for check in checks.values():
            del check["layers"], check["internal_ops"]

    bands = layer_bands_of(recording_with(strip))
    assert {band.name: band.blamed for band in bands if band.violated} == {"veristore": True, "serving": False}


def test_a_layer_with_an_undecided_check_is_marked():
    recording = recording_with(lambda checks: checks["agentflow/start-once"].update(verdict="unknown", idle=False))
    assert [band.name for band in layer_bands_of(recording) if band.undecided] == ["agentflow"]


def test_explain_looks_at_the_server_that_answered_its_own_call():
    changes = "--set systems.stack.mutant=stale-read --set faults=[] --set duration=2s --set settle=0s"
    output = printed(f"sim explain scenarios/stack/first.yaml {changes} --runs 1 --executor serial")
    assert "_QueryCache.query" in output
