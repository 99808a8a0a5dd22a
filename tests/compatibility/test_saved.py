"""Runs and sweeps that each release saved open with everything they hold. Never edit `saved/`.

The model of the first two is `backup` of `project/`. Seed 1 was saved with its trace, and seed 2 without.
"""

import html
import json
import shutil
import sys
from pathlib import Path
from typing import Any

import pytest

import sim
from reports import figures, frames
from reports.page.sweeps import load_sweep
from reports.recording import NotRecordable
from sim.cli import main
from sim.explore.sweeps.summary import summarise
from sim.model import find_model
from tests.compatibility.test_project import sim as command

HERE = Path(__file__).parent


@pytest.fixture(params=["09f6f52", "d95b6f8"])
def saved(request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A copy of what a release saved, far from its model."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setitem(sys.modules, "backup", None)
    find_model.cache_clear()
    return Path(shutil.copytree(HERE / "saved" / request.param, tmp_path / "runs"))


def page_data(page: str) -> Any:
    return json.loads(page.partition('type="application/json"')[2].partition(">")[2].partition("</script>")[0])


@pytest.mark.parametrize("seed", ["1", "2"])
def test_verdicts_faults_and_operations_are_those_in_the_files(saved: Path, seed: str) -> None:
    folder = saved / "failover" / seed
    record = json.loads((folder / "run.json").read_text())
    events = [json.loads(line) for line in (folder / "history.jsonl").read_text().splitlines()]
    run = sim.open_run(folder)
    (verdict,) = run.failed
    assert (run.fingerprint, verdict.detail) == (record["fingerprint"], record["checks"][0]["detail"])
    assert (run.servers, run.clients, run.settle_start_ns) == (("n1", "n2"), ("c1", "c2"), 800 * sim.MS)
    assert list(frames.faults(run)["kind"]) == ["partition", "pause", "crash"]
    assert [op.call_ns for op in run.history] == [event["time"] for event in events if event["type"] == "invoke"]
    assert all(f"#{op.op} " in " ".join(verdict.because) for op in run.history if op.op in verdict.involved)
    assert main(["report", str(folder)]) == 0
    page = (folder / "page.html").read_text()
    assert verdict.detail in html.unescape(page)
    assert record["versions"]["code"] in page
    data = page_data(page)
    assert "needs the model's sequential specification" in data["judged"]["note"]
    assert (len(data["faults"]), data["operations"]["total"]) == (3, sum(record["operations"].values()))


def test_a_saved_trace_gives_messages_exports_and_figures(saved: Path) -> None:
    folder = saved / "failover" / "1"
    run = sim.open_run(folder)
    fates = frames.messages(run)["fate"]
    assert (fates == "delivered").sum() == run.counts.delivered > 0
    assert figures.space_time(run, "0s", "1s").has_data()
    for name in ("perfetto", "shiviz", "mermaid", "jepsen", "jsonl"):
        assert main(["export", str(folder), "--to", name, "-o", name]) == 0
    assert len(Path("jsonl").read_text().splitlines()) == run.counts.events
    assert main(["report", str(folder)]) == 0
    data = page_data((folder / "page.html").read_text())
    assert data["messages"]["total"] == len(fates)
    assert any("calls get#10" in line["text"] for line in data["story"])


def test_the_events_of_a_saved_trace_keep_their_values_without_the_names_of_their_fields(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setitem(sys.modules, "register", None)
    monkeypatch.setattr(sys, "path", list(sys.path))
    find_model.cache_clear()
    stored = frames.events(sim.open_run(HERE / "project/kept/register/1"), "Stored")
    assert stored[["field_0", "field_1"]].iloc[0].tolist() == ["k0", "c2.2"]


def test_without_a_trace_one_line_says_why_messages_are_missing(
    saved: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    folder = saved / "failover" / "2"
    why = "Messages are missing: no trace was saved, and its scenario no longer loads"
    assert main(["report", str(folder)]) == 0
    assert (folder / "page.html").read_text().count(why) == 1
    assert main(["export", str(folder), "--to", "jsonl"]) == 6
    assert capsys.readouterr().err.count(why) == 2
    with pytest.raises(NotRecordable, match=why):
        frames.messages(sim.open_run(folder))


@pytest.mark.parametrize(("release", "is_repeated"), [("09f6f52", False), ("d95b6f8", True)])
def test_a_run_without_a_trace_gets_its_messages_if_the_seed_still_gives_it(
    release: str, is_repeated: bool, tmp_path: Path
) -> None:
    project = Path(shutil.copytree(HERE / "project", tmp_path / "project"))
    shutil.copytree(HERE / "saved" / release, project / "runs")
    done = command(project, "report runs/failover/2 -o page.html")
    assert ("with the current code, seed 2 gives another run" not in done.stderr) == is_repeated
    assert (page_data((project / "page.html").read_text())["messages"]["total"] > 0) == is_repeated


def test_a_sweep_opens_whole_and_stays_unchanged(saved: Path) -> None:
    file = saved / "rare" / "sweep.sqlite"
    before = file.read_bytes()
    summary = summarise(load_sweep(file))
    assert dict(summary.outcomes) == {"pass": 13, "unknown": 4, "violation": 3}
    assert dict(summary.fault_counts) == {"crash": 18, "pause": 6}
    assert summary.failure_groups[0].seeds[0] == 11
    assert [(len(group), group[0].detail) for group in summary.unknown_runs] == [(4, "no fault fired")]
    assert [reason for _, reason, _ in summary.skip_counts] == ["the reason was not saved"]
    assert main(["report", str(file), "-o", "page.html"]) == 0
    assert "3 of 16 runs failed" in Path("page.html").read_text()
    assert file.read_bytes() == before


def test_a_history_that_lost_its_end_is_refused(saved: Path, capsys: pytest.CaptureFixture[str]) -> None:
    file = saved / "failover" / "1" / "history.jsonl"
    file.write_text("".join(file.read_text().splitlines(keepends=True)[:10]))
    assert main(["report", str(file.parent)]) == main(["export", str(file.parent), "--to", "jepsen"]) == 4
    assert capsys.readouterr().err.count("history.jsonl: damaged") == 2


def test_a_trace_with_one_other_letter_is_not_shown(saved: Path) -> None:
    file = saved / "failover" / "1" / "trace.msgpack"
    file.write_bytes(file.read_bytes().replace(b"n2", b"n1", 1))
    with pytest.raises(NotRecordable, match=r"trace\.msgpack is damaged"):
        frames.messages(sim.open_run(file.parent))


@pytest.mark.parametrize("release", ["a74c390", "1d703a5", "645bf38"])
def test_the_recording_of_a_real_program_opens_whole_and_its_seed_repeats(tmp_path, monkeypatch, release):
    monkeypatch.setattr(sys, "path", list(sys.path))
    monkeypatch.chdir(shutil.copytree(HERE / "saved" / release, tmp_path / "project"))
    run = sim.open_run("journal/1")
    assert [verdict.check for verdict in run.failed] == ["linearizable"]
    assert (frames.messages(run)["fate"] == "delivered").sum() == run.counts.delivered > 0
    assert main(["report", "journal/1"]) == 0
    assert main(["replay", "journal/1"]) == 0
