"""Reports and commands show a model's current names and accept its old ones."""

import json
import re
import subprocess
import sys
from contextvars import Context
from pathlib import Path

import matplotlib.pyplot as plt
import pytest

import sim
from reports import figures, frames
from reports.exports import EXPORTS
from reports.page import page_of, record
from sim.cli import main

SOURCE = """
from sim import *
from sim.deprecation import traced_as
from sim.invariants import Invariant, sees

class NewPong(Message, tag="OldPong"): pass
class NewPing(Request[NewPong], tag="OldPing"): pass
class NewSeen(Event, tag="OldSeen"):
    term: int

@traced_as("OldServer")
class NewServer(Actor):
    def on_start(self): self.spawn(self.loop())
    async def loop(self):
        await self.sleep(MS)
        while self.name == "n1": await self.call("n2", NewPing(), timeout=SECOND)
    @on(NewPing)
    def ping(self, caller, request):
        self.emit(NewSeen(7))
        return NewPong()

class Silent(Invariant):
    @sees(NewSeen)
    def seen(self, now): self.report_violation(now, "a ping arrived", variant="ping")

def build(system):
    for name in system.servers: system.server(name, NewServer)

MODEL = Model(
    "m", "", build, events=[NewSeen], checks={"silent": lambda _: Silent()}, aliases={"old-bug": "new-bug"},
    mutants={"new-bug": Mutant("new-bug", "", ("silent",), None)},
)
"""


@pytest.fixture(scope="module")
def scenario(tmp_path_factory: pytest.TempPathFactory) -> Path:
    file = tmp_path_factory.mktemp("names") / "pings.yaml"
    file.with_name("renamed_pings.py").write_text(SOURCE)
    file.write_text("version: 1\nname: pings\nduration: 20ms\nsystems: {s: {model: 'renamed_pings:MODEL', nodes: 2}}")
    return file


@pytest.mark.parametrize("report", ["page", "perfetto", "shiviz", "mermaid", "jsonl"])
def test_pages_and_exports_show_current_names(scenario: Path, report: str) -> None:
    recording = Context().run(record, sim.load(scenario), 1)  # as in a new process
    text = page_of(recording) if report == "page" else EXPORTS[report].write(recording).decode()
    assert "NewPing" in text
    assert re.findall(r"Old(?:Ping|Pong|Seen|Server)|CallRe\w+", text) == []


def test_frames_show_current_names_and_accept_old_ones(scenario: Path) -> None:
    run = sim.run(scenario)
    messages = frames.messages(run)
    assert set(messages["fate"]) == {"delivered", "in flight"}
    assert set(messages["kind"]) == {"NewPing", "NewPong"}
    assert set(frames.events(run, "OldSeen")["kind"]) == {"NewSeen"}
    assert set(frames.samples(run, "OldSeen.term")["value"]) == {7}


@pytest.mark.parametrize("kind", ["OldPing", "NewPing"])
def test_a_figure_selects_messages_by_either_name(scenario: Path, kind: str) -> None:
    legend = figures.space_time(sim.run(scenario), kinds=[kind]).get_legend()
    plt.close()
    assert legend is not None
    assert [text.get_text() for text in legend.get_texts()] == ["NewPing"]


def test_state_bands_accept_an_old_event_name(scenario: Path) -> None:
    legend = figures.state_bands(sim.run(scenario), "OldSeen.term").get_legend()
    plt.close()
    assert legend is not None
    assert [text.get_text() for text in legend.get_texts()] == ["7"]


def test_json_has_the_evidence_and_variant_of_a_verdict(scenario: Path, capsys: pytest.CaptureFixture[str]) -> None:
    main(["run", str(scenario), "--no-save", "--json"])
    (verdict,) = json.loads(capsys.readouterr().out)["checks"]
    assert verdict["variant"] == "ping"
    assert "NewSeen" in str(record(sim.load(scenario), 1).records[verdict["evidence"][0] - 1])


def test_the_mutants_command_accepts_an_old_name(scenario: Path, capsys: pytest.CaptureFixture[str]) -> None:
    options = ["--repeat=1", "--reference=1", "--executor=serial", "--json"]
    main(["mutants", "renamed_pings:MODEL", "--mutant=old-bug", f"--scenario={scenario}", *options])
    out, err = capsys.readouterr()
    assert [mutant["id"] for mutant in json.loads(out)["mutants"]] == ["new-bug"]
    assert err.count("'old-bug' is deprecated") == 1


@pytest.mark.parametrize("option", ["--set", "--vary"])
def test_a_sweep_on_several_workers_warns_once(scenario: Path, option: str) -> None:
    options = [option, "systems.s.mutant=old-bug", "--seeds=4", "--jobs=2", "--no-save"]
    command = [sys.executable, "-m", "sim", "sweep", str(scenario), *options]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert "4 of 4 failed" in result.stdout
    assert result.stderr.count("'old-bug' is deprecated") == 1


def test_the_list_of_events_shows_current_names(
    scenario: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.syspath_prepend(scenario.parent)
    monkeypatch.setattr("sim.model.model_names", lambda: ["renamed_pings:MODEL"])
    assert main(["list", "--events", "--json"]) == 0
    assert json.loads(capsys.readouterr().out)["events"] == [{"name": "renamed_pings:MODEL NewSeen", "about": ""}]
