"""`breakpoint`, `print`, `logging` and `assert` work in actors, and change no run."""

import io
import json
import logging
import os
import subprocess
import sys
import time
from pathlib import Path

import pytest

import sim
from reports.recording import silenced
from sim import MS, Actor, on
from sim.cli import main
from sim.explore import explain as explain_module
from sim.explore.case import SeededScenario
from sim.explore.fault_words import describe_fault
from sim.explore.shrunk import ShrinkBudget
from sim.world import printing
from sim.world.crash_site import ModelCrash
from tests.debugging import ROOT
from tests.explore.debugger.stage import LEASE, SEED, Note, scenario_of, text_of

Out = pytest.CaptureFixture[str]


class Quiet(Actor):
    def on_start(self) -> None:
        self.timer(self.tick).reset(5 * MS)

    def tick(self) -> None:
        pass


class Loud(Quiet):
    def tick(self) -> None:
        print("one", end=" ")  # noqa: T201
        print("line", file=sys.stderr)  # noqa: T201
        logging.getLogger("app").warning("at %d", self.monotonic())
        sys.stdout.write("open")


def test_output_is_kept_with_node_and_time_and_reaches_other_handlers(
    capsys: Out, caplog: pytest.LogCaptureFixture
) -> None:
    streams, terminal = (sys.stdout, sys.stderr), logging.StreamHandler(sys.stdout)
    logging.getLogger("app").addHandler(terminal)
    try:
        loud = sim.run(scenario_of(Loud))
    finally:
        logging.getLogger("app").removeHandler(terminal)
    own = [(t_ns, line) for t_ns, node, line in loud.printed if node == "n2"]
    assert own == [(5 * MS, "one line"), (5 * MS, "WARNING app: at 5000000"), (5 * MS, "open")]
    assert loud.fingerprint == sim.run(scenario_of(Quiet)).fingerprint
    assert tuple(capsys.readouterr()) == ("one at 5000000\nopen" * 2, "line\n" * 2)  # as in any Python code
    assert caplog.messages == ["at 5000000"] * 2
    assert (sys.stdout, sys.stderr) == streams


def test_a_repeated_run_keeps_its_output_but_does_not_write_it_again(
    capsys: Out, caplog: pytest.LogCaptureFixture
) -> None:
    loaded = scenario_of(Loud)
    first = sim.run(loaded)
    capsys.readouterr()
    assert first.at("end").state["n1"] == {}
    with silenced():
        assert sim.run(loaded).printed == first.printed  # as when a sweep saves a failure
    assert tuple(capsys.readouterr()) == ("", "")
    assert len(caplog.messages) == 2


def test_output_leaves_json_intact_and_its_limit_is_stated(
    tmp_path: Path, capsys: Out, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(printing, "LINES_MAX", 4)
    (tmp_path / "loud.yaml").write_text(text_of(Loud))
    main(["run", str(tmp_path / "loud.yaml"), "--no-save", "--json"])
    assert json.loads(capsys.readouterr().out)["notes"] == ["actors printed 6 lines; -v shows the first 4"]
    main(["run", str(tmp_path / "loud.yaml"), "--no-save", "-v"])
    assert "  5ms  n1 printed  one line\n" in capsys.readouterr().out


class Stopping(Quiet):
    def tick(self) -> None:
        breakpoint()
        self.ticked = True


class StoppingThenCheating(Quiet):
    def tick(self) -> None:
        breakpoint()
        time.time()


def test_breakpoint_stops_in_pdb_and_under_pytest(tmp_path: Path) -> None:
    (tmp_path / "test_stop.py").write_text(
        f"import pytest, sim\nfrom {__name__} import *\n"
        "def test_stop():\n"
        "    assert sim.run(scenario_of(Stopping)).fingerprint == sim.run(scenario_of(Quiet)).fingerprint\n"
        "    with pytest.raises(ModelCrash, match='Forbidden: time.time'):\n"
        "        sim.run(scenario_of(StoppingThenCheating))\n"
    )
    command = [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", f"{tmp_path}/test_stop.py::test_stop"]
    environment = {**os.environ, "PYTHONBREAKPOINT": "", "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "PYTHONPATH": str(ROOT)}
    typed = "p self.monotonic() + 1\nlist\n" + "continue\n" * 4
    done = subprocess.run(
        command, input=typed, capture_output=True, text=True, env=environment, cwd=tmp_path, check=False
    )
    assert done.returncode == 0, done.stdout
    assert "(Pdb) 5000001" in done.stdout
    assert "self.ticked = True" in done.stdout


def test_the_debugger_runs_a_handler_again_in_pdb(capsys: Out, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("sys.stdin", io.StringIO("when lease_until\npdb\np grant\nquit\nprint 6 * 7\n"))
    assert main(["debug", LEASE, "--seed", str(SEED)]) == 0
    out = capsys.readouterr().out
    assert "(Pdb) Grant(value='c1.9')" in out
    assert out.endswith("\n42\n")
    monkeypatch.setattr("sys.stdin", io.StringIO("continue\n"))
    assert main(["debug", LEASE, "--seed", str(SEED), "--json", "-c", "pdb", "-c", "print print(1)"]) == 0
    assert json.loads(capsys.readouterr().out)["node"] == "n2"


class Asserting(Actor):
    def on_start(self) -> None:
        self.highest = 0
        self.spawn(self.count())

    async def count(self) -> None:
        for number in range(1, 20 if self.name == "n1" else 0):
            await self.sleep(10 * MS)
            self.send("n2", Note(number))

    @on(Note)
    def note(self, source: str, message: Note) -> None:
        print("got", message.number)  # noqa: T201
        assert message.number == self.highest + 1, "a gap"
        self.highest = message.number


GAP = (
    "faults: [{id: cut, at: 25ms, for: 10ms, partition: {groups: [n1, n2]}}, {id: late, at: 900ms, pause: {nodes: n1}}]"
)


def test_a_failed_assert_is_explained_and_debugged(tmp_path: Path, capsys: Out) -> None:
    with pytest.raises(ModelCrash, match="41ms  n2 printed  got 4"):
        sim.run(scenario_of(Asserting, GAP))
    file = tmp_path / "gap.yaml"
    file.write_text(text_of(Asserting, GAP))
    assert main(["run", str(file)]) == 3
    assert f"Debug      sim debug {file} --seed 1" in capsys.readouterr().err
    assert main(["explain", str(file), "--executor", "serial"]) == 0
    out = capsys.readouterr().out
    assert "needed      partition into n1 | n2 at 25ms for 10ms (cut)\n" in out
    assert "highest: 1 -> 2" in out
    assert "resumes" not in out
    assert main(["debug", str(file), "--json"]) == 0
    found = json.loads(capsys.readouterr().out)
    assert (found["node"], found["t_ns"], found["state"]["n2"]) == ("n2", 41 * MS, {"highest": 2})


def test_explain_names_the_late_message_and_the_line() -> None:
    trail = sim.explain(LEASE, SEED).state
    assert trail is not None
    last = trail.steps[-1]
    assert last.record.t_ns - last.record.sent_ns > 500 * MS
    assert [change.field for change in last.changes] == ["lease_until"]
    assert last.changes[0].line.endswith("self.lease_until = self.monotonic() + LEASE")


def test_explain_shows_what_a_restart_forgot() -> None:
    loaded = sim.load("scenarios/known_bugs/forgets-vote.yaml", ("stop=violation",))
    trail = explain_module.explain(loaded, 69, check="hard-state-kept", budget=ShrinkBudget(1, 1)).state
    assert trail is not None
    assert "hard_state.voted: 'n2' -> None" in [change.text for step in trail.steps for change in step.changes]


def test_explain_gives_the_error_of_an_invalid_rewritten_scenario(capsys: Out, monkeypatch: pytest.MonkeyPatch) -> None:
    def broken(case: SeededScenario, *_: object) -> SeededScenario:
        return case.with_faults([{"id": "x", "at": "1s", "pause": {"nodes": "n7"}}])

    monkeypatch.setattr(explain_module, "with_literal_faults", broken)
    assert main(["explain", LEASE, "--seed", str(SEED), "--executor", "serial"]) == 3
    error = capsys.readouterr().err
    assert "the scenario is invalid" in error
    assert "n7" in error
    assert "doctor" not in error


def test_faults_in_words() -> None:
    hold = {"from": "n1", "to": ["n2", "n3"], "drop": True, "until": {"event": "Led", "node": "n2"}}
    assert describe_fault({"at": "453542895ns", "for": "1s..2000000001ns", "hold": hold}) == (
        "hold from n1 to n2, n3 at 453.542ms for 1s..2s, with drop, until (event Led, node n2)"
    )
