"""The debugger finds the places that commands print, shows the true state there, and does not disturb the run."""

import json
import re
from dataclasses import dataclass
from pathlib import Path

import jsonschema
import pytest

import sim
from reports.recording import run_recorded
from sim import MS, Actor, on
from sim.cli import main
from sim.commands.output_schema import schema
from sim.explore.debugger.errors import DebugError
from sim.explore.debugger.session import Session
from sim.explore.debugger.timeline import Timeline
from sim.explore.debugger.values import copy_of, format_change, format_value
from sim.world.units import format_ns
from tests import debugging
from tests.explore.debugger.stage import LEASE, SEED, Note, lease, scenario_of

Out = pytest.CaptureFixture[str]


def test_the_page_shows_what_its_sessions_print_and_reaches_the_wrong_line() -> None:
    page = debugging.PAGE.read_text()
    assert debugging.walked() == page, "run `python -m tests.pages`"
    first = page.split("```")[1]
    assert first.count("\n$ ") + first.count("\n(sim) ") == 3
    assert "in Cache.keep_lease: self.lease_until = self.monotonic() + LEASE\n" in first
    assert first.endswith("all checks pass\n")


def test_the_python_of_the_page_runs(monkeypatch: pytest.MonkeyPatch) -> None:
    plt = pytest.importorskip("matplotlib.pyplot")
    monkeypatch.chdir(debugging.ROOT)
    names: dict[str, object] = {}
    exec(re.findall(r"```python\n(.*?)```", debugging.PAGE.read_text(), flags=re.S)[0], names)
    plt.close("all")
    leases = names["leases"]
    assert set(leases["node"]) == {"n2"}  # type: ignore[index]
    assert leases["value"].is_monotonic_increasing  # type: ignore[index]


@pytest.mark.parametrize("path", [LEASE, "scenarios/known_bugs/forgets-vote.yaml"])
def test_a_watched_run_has_the_fingerprint_of_an_unwatched_one(path: str) -> None:
    loaded = sim.load(path, ("duration=2s", "settle=500ms"))
    seed = loaded.scenario.seed
    recorded, recording = run_recorded(loaded, seed, states=True)
    assert len(recording.states) > 50
    assert sim.run(loaded).fingerprint == recorded.fingerprint == Timeline(loaded, seed).fingerprint


def test_it_stops_at_the_stale_read_and_not_at_a_later_witness() -> None:
    session = Session(lease())
    assert lease().verdict is not None
    assert max(lease().verdict.involved) > 32  # type: ignore[union-attr]
    assert (session.node, session.moment.record.describe()) == ("n2", "c3 receives ok for #32: c1.9")


def test_every_printed_time_includes_its_record() -> None:
    for record in lease().records:
        found = lease().record(lease().locate(format_ns(record.t_ns)).record)
        assert found.number >= record.number
        assert lease().locate(f"{record.t_ns:,} ns").t_ns == record.t_ns
        assert format_ns(found.t_ns) == format_ns(record.t_ns)


@pytest.mark.parametrize(
    ("place", "text"),
    [
        ("Written#2", "n1: Written("),
        ("Written(value c3.10)", "n1: Written(value c3.10)"),
        ("get#32", "ok for #32"),
        ("get#32 of 'c1.9'", "ok for #32"),
        ("put('c3.10')#31", "ok for #31"),
        ("put('c3.10')#31 -> 'c3.10'", "ok for #31"),
        ("#1", "n1 starts"),
    ],
)
def test_places(place: str, text: str) -> None:
    assert text in lease().record(lease().locate(place).record).describe()


def test_a_fault_is_a_place() -> None:
    fault = sim.run(LEASE, SEED).fired[-1]
    assert lease().time_of(lease().locate(fault.id)) == fault.inject_ns


def test_save_does_not_replace_a_model(tmp_path: Path) -> None:
    (model := tmp_path / "model.py").write_text("pass")
    assert main(["debug", LEASE, "-c", f"save {model}"]) == 4
    assert model.read_text() == "pass"


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["--at", "9s"], "after the end of the run at 2s"),
        (["--at", "0"], "the records 1 to"),
        (["--at", "put#32"], "operation 32 is a get"),
        (["--at", "Writen"], "did you mean 'Written'"),
        (["--at", "Written#99"], "Written#1 to"),
        (["--at", "Written(value x)"], "the run has no Written(value x)"),
        (["--at", "1.5 parsecs"], "expected a time"),
        (["--node", "n9"], "no node named 'n9'"),
        (["--check", "other"], "it violates linearizable"),
        (["-c", "when n2.leas"], "no attribute 'leas'"),
        (["-c", "when n2."], "expected a Python expression"),
        (["-c", "first now < 0"], "never holds"),
        (["-c", "step x"], "expected a whole number"),
        (["-c", "drop 1"], "delivers no message"),
        (["-c", "calls"], "runs no Linux program"),
        (["-c", f"save {LEASE}"], "expected another name"),
        (["--set", "settle=1s", "--at", "1.5s", "-c", "crash"], "the settle phase begins at 1s"),
    ],
)
def test_a_mistake_gets_one_message(words: list[str], message: str, capsys: Out) -> None:
    assert main(["debug", LEASE, "--seed", str(SEED), *words]) == 4
    assert message in capsys.readouterr().err


def test_moves_go_there_and_back() -> None:
    session = Session(lease())
    start, state = session.moment.record.number, session.moment.state
    session.step(-30)
    assert session.moment.state != state
    session.step(30)
    assert (session.moment.record.number, session.moment.state) == (start, state)
    for _ in range(3):
        session.to_cause()
    assert "n2 receives Get from c3" in session.moment.record.describe()
    session.to_effect()
    assert "c3 receives Value" in session.moment.record.describe()
    session.node = "n1"
    session.step(-2, own=True)
    assert session.moment.record.node == "n1"


def test_a_condition_stops_where_it_first_holds_and_a_question_changes_nothing() -> None:
    session = Session(lease())
    session.until("n1.writers > 0", from_start=True)
    assert [str(change) for change in session.changes()] == ["writers: 0 -> 1"]
    session.evaluate("setattr(n1, 'writers', 7)")
    assert session.evaluate("writers") == 1
    session.step(-1)
    assert session.evaluate("n1.writers") == 0


def test_a_paused_node_has_its_messages_under_way_until_each_is_handled() -> None:
    session = Session(lease())
    session.when("n2.lease_until")
    grant = session.message(None)
    assert grant.record is not None
    session.go_to(str(grant.record - 1))
    assert grant in session.moment.messages
    session.step(1)
    assert grant not in session.moment.messages
    session.go_to("1.5s")
    assert session.moment.nodes["n2"].status == "paused"


class Saver(Actor):
    def on_start(self) -> None:
        self.saved = False
        self.timer(self.save, name="later").reset(10 * MS)

    def save(self) -> None:
        self.disk.append("log", b"one")
        self.disk.fsync("log")
        self.disk.fsync_dir()
        self.when_durable(self.done)

    def done(self) -> None:
        self.saved = True
        self.disk.append("log", b"two")
        self.timer(lambda: None).reset(100 * MS)


def test_disk_timers_and_a_change_that_writes_no_record(tmp_path: Path) -> None:
    result = sim.run(scenario_of(Saver))
    assert [(timer.name, timer.due_ns) for timer in result.at("5ms").timers["n1"]] == [("later", 10 * MS)]
    before, after = result.at("10ms").disks["n1"]["log"], result.at("50ms").disks["n1"]["log"]
    assert (before.current, before.durable, after.current, after.durable) == (b"one", None, b"onetwo", b"one")
    session = Session(result.at("end").timeline)
    found = session.when("n1.saved")
    assert found.line.endswith("in Saver.done: self.saved = True")
    assert session.timeline.record(found.change.record).describe() == "n1: timer later"


def test_a_node_that_is_down_has_no_state_and_no_violation_has_no_futures() -> None:
    result = sim.run(scenario_of(Saver, "faults: [{at: 100ms, for: 100ms, crash: {nodes: n1}}]"))
    assert result.at("150ms").state == {"n1": None, "n2": {"saved": True}}
    assert result.at("201ms").state["n1"] == {"saved": False}
    with pytest.raises(DebugError, match="violates nothing"):
        result.futures()
    with pytest.raises(DebugError, match="violates nothing"):
        result.at("violation")


class Echo(Actor):
    def on_start(self) -> None:
        self.seen: list[int] = []
        self.timer(self.burst).reset(MS)

    def burst(self) -> None:
        for number in range(4 if self.name == "n1" else 0):
            self.send("n2", Note(number))

    @on(Note)
    def note(self, source: str, message: Note) -> None:
        self.seen.append(message.number)


@pytest.mark.parametrize("index", range(4))
def test_one_of_several_like_messages_is_dropped(index: int) -> None:
    session = Session(Timeline(scenario_of(Echo, "network: {latency: {uniform: 1ms..9ms}}"), 1))
    order, sent = session.evaluate("n2.seen"), session.timeline.messages[index]
    session.change_run(lambda branch: branch.hold(session.timeline, sent, None))
    session.go_to("end")
    assert session.evaluate("n2.seen") == order[:index] + order[index + 1 :]


def test_a_saved_run_is_debugged_as_json(tmp_path: Path, capsys: Out) -> None:
    main(["run", LEASE, "--seed", str(SEED), "--save", str(tmp_path)])
    assert f"  Debug      sim debug {LEASE} --seed {SEED}\n" in capsys.readouterr().out
    folder = tmp_path / "lease" / str(SEED)
    assert main(["debug", str(folder), "--node", "n2", "-c", "when lease_until", "--json"]) == 0
    found = json.loads(capsys.readouterr().out)
    jsonschema.validate(found, schema())
    assert found["state"] == {"n2": sim.open_run(folder).at(found["record"]).state["n2"]}
    assert found["state"]["n2"]["lease_until"] == found["t_ns"] + 100 * MS
    (folder / "run.json").write_text((folder / "run.json").read_text().replace("rate: 30/s", "rate: 31/s"))
    assert main(["debug", str(folder), "--json"]) == 6


@dataclass
class Part:
    items: list[int]
    other: object = None

    @property
    def dangerous(self) -> None:
        raise AssertionError("a copy runs no code of the model")


def test_values_are_copied_with_cycles_and_changes_show_only_what_differs() -> None:
    part = Part([1, 2])
    part.other = [part]
    copy = copy_of(part)
    part.items.append(3)
    assert format_value(copy) == "Part(items=[1, 2], other=[<Part>])"
    assert format_change("p", copy, copy_of(part)) == "p.items gains [3]"
    assert format_change("log", [1, 2, 3], [1, 5]) == "log[1:]: [2, 3] -> [5]"
    assert format_change("s", {1, 2}, {2, 3}) == "s gains {3} and loses {1}"
    assert format_value(list(range(1000))).endswith("... (1,000 items)")
    assert len(format_value("x" * 10_000)) == 203
