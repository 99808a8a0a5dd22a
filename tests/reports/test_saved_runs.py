"""A saved run is data: its page, exports, frames and figures need no model."""

import json
import sys
from pathlib import Path

import pytest
from pandas import DataFrame

import sim
from reports import emitted, figures, frames, saved_runs
from reports.exports import EXPORTS
from reports.figures.state_bands import bands_of
from reports.page import page_of, record
from reports.page.recording import saved_recording
from reports.recording import recording_of, run_recorded
from sim.cli import main
from tests.reports.relay import SOURCE, fix_model, project, write_model  # noqa: F401

pytestmark = pytest.mark.usefixtures("project")
ROOT = Path(__file__).parents[2]
FOLDER = "runs/relay/1"


def tables(run: sim.Run) -> list[DataFrame]:
    named = (frames.operations, frames.faults, frames.messages, frames.events)
    events = frames.events(run, "Stored")
    return [
        *(table(run) for table in named),
        events.assign(what=events["what"].map(repr)),
        frames.samples(run, "Stored.count"),
        frames.samples(run, "queue_depth"),
    ]


def test_a_failing_run_gives_the_same_outputs_after_its_model_is_deleted() -> None:
    live, run = record(sim.load("relay.yaml"), 1), sim.run("relay.yaml", 1)
    exports = {name: export.write(live) for name, export in EXPORTS.items() if name != "parquet"}
    page, live_tables, bands = page_of(live), tables(run), bands_of(run)
    assert live.in_flight
    assert main(["run", "relay.yaml"]) == 1
    write_model(None)
    assert main(["report", FOLDER]) == 0
    assert Path(FOLDER, "page.html").read_text() == page
    for name, content in exports.items():
        assert main(["export", FOLDER, "--to", name, "-o", name]) == 0
        assert Path(name).read_bytes() == content
    saved = sim.open_run(FOLDER)
    assert (saved.checks, saved.history.ops, saved.counts) == (run.checks, run.history.ops, run.counts)
    assert all(one.equals(other) for one, other in zip(tables(saved), live_tables, strict=True))
    assert bands_of(saved) == bands
    assert figures.space_time(saved, "290ms", "330ms").has_data()


def test_the_page_of_a_layered_system_is_the_same_from_its_files() -> None:
    loaded = sim.load(ROOT / "scenarios/stack/what-if-worker-crashes.yaml", ("systems.stack.mutant=key-per-attempt",))
    loaded = loaded.with_(stop="violation")
    run, recording = run_recorded(loaded, loaded.scenario.seed)
    assert run.failed
    folder = saved_runs.save_recorded(run, recording, loaded, Path("runs"))
    assert page_of(saved_recording(saved_runs.open_run(folder))) == page_of(record(loaded, run.seed))


def test_running_the_seed_after_the_fix_keeps_the_run_that_failed(capsys: pytest.CaptureFixture[str]) -> None:
    main(["run", "relay.yaml"])
    failing = sim.open_run(FOLDER).fingerprint
    fix_model()
    assert main(["explain", FOLDER]) == 6
    assert main(["run", "relay.yaml"]) == 0
    kept = f"{FOLDER}-{failing[:8]}"
    assert kept in capsys.readouterr().err
    assert (sim.open_run(kept).verdict, sim.open_run(FOLDER).verdict) == ("fail", "pass")
    assert len(frames.messages(sim.open_run(kept))) == sim.open_run(kept).counts.sent


def test_recording_a_failure_does_not_repeat_what_the_model_prints(capsys: pytest.CaptureFixture[str]) -> None:
    write_model(SOURCE.replace("self.spawn(self.hand_over())", "self.spawn(self.hand_over()); print('up', self.name)"))
    main(["run", "relay.yaml", "-v"])
    assert capsys.readouterr().out.count("up n1") == 1


def test_a_run_that_cannot_be_repeated_keeps_its_verdict(capsys: pytest.CaptureFixture[str]) -> None:
    write_model(SOURCE.replace("300 * MS", "next(LATER) * MS") + "LATER = iter(range(300, 400))")
    assert main(["run", "relay.yaml"]) == 1
    assert "saved without its messages: relay seed 1 diverged" in capsys.readouterr().err
    assert sim.open_run(FOLDER).failed


def test_a_sweep_saves_its_first_failing_seed() -> None:
    assert main(["sweep", "relay.yaml", "--seeds", "3", "--vary", "duration=250ms,600ms", "--executor", "serial"]) == 1
    write_model(None)
    assert sorted(path.name for path in Path("runs/relay").iterdir()) == ["1", "sweep.sqlite"]
    saved = sim.open_run(FOLDER)
    assert (saved.verdict, saved.virtual_ns) == ("fail", 600 * sim.MS)
    assert len(frames.messages(saved)) == saved.counts.sent
    assert main(["report", "runs/relay/sweep.sqlite"]) == 0


def test_a_long_run_keeps_the_part_that_leads_to_the_violation(monkeypatch: pytest.MonkeyPatch) -> None:
    write_model(SOURCE.replace("300 * MS", "3000 * MS"))
    monkeypatch.setattr(saved_runs, "TRACE_BYTES_MAX", 40_000)
    assert main(["run", "relay.yaml", "--set", "duration=6s"]) == 1
    whole = record(sim.load("relay.yaml", ("duration=6s",)), 1)
    write_model(None)
    saved = saved_runs.open_run(FOLDER)
    part = saved_recording(saved)
    numbers = [one.number for one in part.records]
    assert len(numbers) < len(whole.records) / 3
    assert all(str(one) == str(whole.records[one.number - 1]) for one in part.records)
    assert any("pause of n2 begins" in str(one) for one in part.records)
    page, stale = page_of(part), max(saved.failed[0].involved)
    assert "Messages and events are kept only from" in page
    assert f"receives ok for #{stale}" in page
    assert set(frames.messages(saved)["id"]) < set(numbers)
    assert frames.samples(saved, "Stored.count")["value"].iloc[0] > 1
    assert [json.loads(line)["record"] for line in EXPORTS["jsonl"].write(part).splitlines()] == numbers
    assert all(EXPORTS[name].write(part) for name in ("perfetto", "shiviz", "mermaid"))


def test_a_history_that_json_cannot_hold_is_saved_too() -> None:
    write_model(SOURCE.replace("arg=step.arg", "arg=step.arg and step.arg.encode()"))
    assert main(["run", "relay.yaml"]) == 1
    assert sim.open_run(FOLDER).history.ops == sim.run("relay.yaml").history.ops


@pytest.mark.parametrize(
    ("name", "line"), [("trace.msgpack", "Messages are missing"), ("recording.msgpack.gz", "Roles are missing")]
)
def test_a_damaged_file_costs_only_what_it_held(name: str, line: str) -> None:
    main(["run", "relay.yaml"])
    write_model(None)
    Path(FOLDER, name).write_bytes(Path(FOLDER, name).read_bytes()[:-9])
    assert main(["report", FOLDER]) == 0
    assert f"{line}: {name} is damaged" in Path(FOLDER, "page.html").read_text()


def test_a_damaged_record_gets_one_message(capsys: pytest.CaptureFixture[str]) -> None:
    main(["run", "relay.yaml"])
    file = Path(FOLDER, "run.json")
    file.write_text(json.dumps(json.loads(file.read_text()) | {"fired": 3}))
    assert main(["report", FOLDER]) == 4
    assert "run.json: a damaged record of a run: Expected `array`, got `int`" in capsys.readouterr().err


def test_roles_change_when_they_do_and_not_at_the_next_event() -> None:
    tails = [band for band in bands_of(sim.run("relay.yaml")) if band.state == "tail"]
    spans = [(band.node, band.since_ns // sim.MS, band.until_ns // sim.MS) for band in tails]
    assert spans == [("n1", 0, 300), ("n2", 300, 600)]


def test_a_role_function_that_raises_costs_only_the_role() -> None:
    write_model(SOURCE.replace("if actor.is_tail]", "if actor.value.isascii()]"))
    assert "tail is missing where its function raised relay.py:" in recording_of(sim.run("relay.yaml")).missing


def test_watching_roles_does_not_move_the_event_limit() -> None:
    loaded = sim.load("relay.yaml", ("limits.events=300",))
    plain, (watched, _) = sim.run(loaded), run_recorded(loaded, 1)
    assert "300 events were not enough" in plain.unknown_reason
    assert (watched.fingerprint, watched.notes) == (plain.fingerprint, plain.notes)


def test_saved_events_get_the_classes_that_their_module_holds_and_not_later_copies() -> None:
    main(["run", "relay.yaml"])
    current = sys.modules["relay"]
    copies = {"__name__": "relay"}
    exec(SOURCE, copies)
    kinds = {type(one.event) for one in emitted(sim.open_run(FOLDER))}
    assert kinds == {current.Stored} != {copies["Stored"]}


def test_the_figures_of_a_model_take_a_saved_run() -> None:
    from models.stack.analysis import figures as figure

    loaded = sim.load(ROOT / "scenarios/stack/what-if-worker-crashes.yaml", ("systems.stack.mutant=key-per-attempt",))
    run, recording = run_recorded(loaded.with_(stop="violation"), loaded.scenario.seed)
    assert run.loaded is not None
    saved = sim.open_run(saved_runs.save_recorded(run, recording, run.loaded, Path("runs")))
    assert emitted(saved) == recording.emitted
    assert figure.journeys(emitted(saved))
    assert figure.gauges_of(saved, emitted(saved)) == figure.gauges_of(run, recording.emitted)
    assert figure.faults_of(saved) == figure.faults_of(run) != []


@pytest.mark.parametrize("target", [FOLDER, f"{FOLDER}/run.json"])
def test_a_history_that_is_cut_short_is_exported_whole_from_the_recording(target: str) -> None:
    main(["run", "relay.yaml"])
    assert main(["export", FOLDER, "--to", "json", "-o", "before"]) == 0
    file = Path(FOLDER, "history.jsonl")
    file.write_text("".join(file.read_text().splitlines(keepends=True)[:4]))
    assert main(["export", target, "--to", "json", "-o", "after"]) == 0
    assert Path("after").read_text() == Path("before").read_text()


def test_a_model_that_exits_when_it_is_imported_costs_only_the_messages() -> None:
    fix_model()
    main(["run", "relay.yaml"])
    write_model("raise SystemExit('usage: relay PORT')")
    assert "no longer loads (usage: relay PORT)" in saved_recording(saved_runs.open_run(FOLDER)).missing


def test_a_deleted_trace_is_not_called_damaged() -> None:
    main(["run", "relay.yaml"])
    write_model(None)
    Path(FOLDER, "trace.msgpack").unlink()
    assert "trace.msgpack is gone" in saved_recording(saved_runs.open_run(FOLDER)).missing
