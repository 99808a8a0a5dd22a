"""The command as a user calls it: what it prints, and what it exits with."""

import json
import os
import subprocess
import sys
from importlib.metadata import version
from pathlib import Path

import pytest

from sim.cli import main

ROOT = Path(__file__).parents[1]
CALM = str(ROOT / "scenarios" / "raft" / "calm.yaml")
SHORT = ["--set", "duration=8s", "--set", "settle=4s", "--no-save"]

Out = pytest.CaptureFixture[str]

CRASHING = """
from sim import Actor, Model, System


class Bad(Actor):
    def on_start(self) -> None:
        self.timer(self.ring).reset(1_500_000_000)

    def ring(self) -> None:
        {line}

    async def clinging(self) -> None:
        try:
            await self.sleep(10**12)
        finally:
            raise ValueError("not yet")


def build(system: System) -> None:
    for name in system.servers:
        system.server(name, Bad)


MODEL = Model("bad", "raises", build)
"""

SCENARIO = """\
version: 1
name: own
duration: 5s
systems: {main: {model: "MODULE:MODEL", nodes: 2}}
"""


def own_model(folder: Path, module: str, line: str) -> str:
    """A model of the user's own with this line in a timer, and a scenario for it; returns the scenario's path."""
    (folder / f"{module}.py").write_text(CRASHING.replace("{line}", line))
    scenario = folder / f"{module}.yaml"
    scenario.write_text(SCENARIO.replace("MODULE", module))
    return str(scenario)


def test_run_prints_the_verdict_the_checks_and_how_to_see_it_again(capsys: Out) -> None:
    assert main(["run", CALM, "--seed", "7", "--plain", *SHORT]) == 0
    out = capsys.readouterr().out
    assert out.splitlines()[0].startswith("raft-calm  seed 7  ")
    assert "  ok    linearizable" in out
    assert "PASS " in out
    assert f"Reproduce  sim run {CALM} --seed 7" in out
    assert len(out.splitlines()) <= 25


def test_run_json_has_the_keys_that_others_rely_on(capsys: Out) -> None:
    assert main(["run", CALM, "--seed", "7", "--json", *SHORT]) == 0
    found = json.loads(capsys.readouterr().out)
    keys = {
        "scenario", "seed", "verdict", "fingerprint", "checks", "events", "messages", "virtual_s", "wall_s", "faults",
        "operations", "reproduce", "schema", "command", "versions", "traffic", "skipped", "sometimes", "nodes",
        "expect", "artefact", "notes",
    }  # fmt: skip
    assert keys <= set(found)
    assert set(found["faults"]) == {"fired", "skipped"}
    assert set(found["operations"]) == {"ok", "fail", "unknown"}
    assert {"name", "verdict", "detail"} <= set(found["checks"][0])


def test_a_kept_run_replays_identically_and_a_changed_one_diverges(tmp_path: Path, capsys: Out) -> None:
    words = ["run", CALM, "--seed", "3", *SHORT[:-1], "--trace", "--save", str(tmp_path)]
    assert main(words) == 0
    place = tmp_path / "raft-calm" / "3"
    names = {"history.jsonl", "recording.msgpack.gz", "run.json", "trace.msgpack"}
    assert {file.name for file in place.iterdir()} == names
    assert main(["replay", str(place)]) == 0
    assert "identical (" in capsys.readouterr().out
    record = json.loads((place / "run.json").read_text())
    record["text"] = record["text"].replace("rate: 50/s", "rate: 40/s")
    (place / "run.json").write_text(json.dumps(record))
    assert main(["replay", str(place / "run.json")]) == 6
    assert "diverged after" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("text", "message"),
    [("", "not JSON"), ("{}", "no record of a run: it lacks schema"), ("[1]", "no record of a run")],
)
def test_replay_refuses_what_is_no_run(tmp_path: Path, capsys: Out, text: str, message: str) -> None:
    (tmp_path / "run.json").write_text(text)
    assert main(["replay", str(tmp_path)]) == 4
    assert message in capsys.readouterr().err


@pytest.mark.parametrize(
    ("key", "value"),
    [("text", None), ("seed", "x"), ("seed", -1), ("overrides", 5), ("checkpoints", [[1]]), ("path", 7)],
)
def test_a_damaged_record_is_named_with_its_key(key: str, value: object, tmp_path: Path, capsys: Out) -> None:
    record = {
        "schema": "seedstorm/1", "text": "", "path": "a.yaml", "seed": 1, "fingerprint": "ab", "checkpoints": [],
        "overrides": [],
    }  # fmt: skip
    (tmp_path / "run.json").write_text(json.dumps(record | {key: value}))
    for verb in ("replay", "explain"):
        assert main([verb, str(tmp_path)]) == 4
        said = capsys.readouterr().err
        assert "a damaged record of a run: expected " in said
        assert key in said


def test_a_known_bug_is_expected_to_fail_and_then_the_command_passes(capsys: Out) -> None:
    path = str(ROOT / "scenarios" / "known_bugs" / "forgets-vote.yaml")
    assert main(["run", path, "--plain", "--no-save"]) == 0
    out = capsys.readouterr().out
    assert "  FAIL  " in out
    assert "expected: violates" in out
    assert main(["run", path, "--plain", "--no-save", "--set", "expect=pass"]) == 1


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["run", "scenarios/none.yaml"], "scenarios/none.yaml: there is no such file"),
        (["rnu"], "sim: no verb named 'rnu', did you mean 'run'?"),
        (["run"], "sim: the following arguments are required: FILE"),
        (["run", CALM, "--seed", "x"], "sim: argument --seed: expected a whole number, found 'x'"),
        (["run", CALM, "--sed", "1"], "sim: unrecognized arguments: --sed 1, did you mean '--seed'?"),
        (["run", CALM, "--set", "nodes"], "--set nodes: expected path=value"),
        (["validate", "pyproject.toml"], ""),
        (["new", "1st"], "sim: '1st' cannot name a Python module"),
        (["new", "json"], "sim: there is a Python module 'json' already"),
    ],
)
def test_bad_calls_say_what_is_wrong_and_exit_with_4(words: list[str], message: str, capsys: Out) -> None:
    assert main(words) == 4
    captured = capsys.readouterr()
    assert message in captured.err
    assert "Traceback" not in captured.err + captured.out


def test_validate_counts_good_files_and_lists_every_problem(tmp_path: Path, capsys: Out) -> None:
    assert main(["validate", CALM, CALM]) == 0
    assert capsys.readouterr().out == "2 files ok\n"
    bad = tmp_path / "bad.yaml"
    bad.write_text("version: 1\nname: x\nduration: 60\nsystem: {}\n")
    assert main(["validate", str(bad), "--json"]) == 4
    problems = json.loads(capsys.readouterr().out)["problems"]
    assert [(p["line"], p["path"]) for p in problems] == [(1, "systems"), (3, "duration"), (4, "system")]


def test_a_model_that_raises_ends_with_3_the_actor_the_time_and_its_own_line(tmp_path: Path, capsys: Out) -> None:
    path = own_model(tmp_path, "raising_model", "raise ValueError('out of cheese')")
    assert main(["run", path, "--no-save", "--set", "duration=4s"]) == 3
    said = capsys.readouterr().err
    assert "Bad on n" in said
    assert "raised at 1.5s: ValueError: out of cheese" in said
    assert "raising_model.py:10 in Bad.ring: raise ValueError('out of cheese')" in said
    assert f"Reproduce  sim run {path} --seed 1 --set duration=4s\n" in said
    assert "Traceback" not in said


def test_a_task_that_raises_as_its_run_ends_is_the_models_error(tmp_path: Path, capsys: Out) -> None:
    path = own_model(tmp_path, "clinging_model", "self.spawn(self.clinging())")
    assert main(["run", path, "--no-save"]) == 3
    err = capsys.readouterr().err
    assert "Bad on n1 raised at 5s: ValueError: not yet" in err
    assert "Traceback" not in err


def sim_in(folder: Path, *words: str) -> "subprocess.CompletedProcess[str]":
    """The command as it is installed: unlike `python -m sim` it finds nothing in the current folder by itself."""
    command = [str(Path(sys.executable).with_name("sim")), *words]
    return subprocess.run(command, check=False, capture_output=True, text=True, cwd=folder)


def test_an_own_model_is_found_from_any_folder_and_by_every_command(tmp_path: Path) -> None:
    project, elsewhere = tmp_path / "project", tmp_path / "elsewhere"
    (project / "scenarios" / "deep").mkdir(parents=True)
    elsewhere.mkdir()
    assert sim_in(project, "new", "found_model").returncode == 0
    (project / "found_model.yaml").rename(project / "scenarios" / "deep" / "found_model.yaml")
    assert sim_in(project, "run", "scenarios/deep/found_model.yaml").returncode == 0
    for folder, before in ((project, ""), (elsewhere, "../project/")):
        assert sim_in(folder, "run", f"{before}scenarios/deep/found_model.yaml", "--no-save").returncode == 0
        assert "identical (" in sim_in(folder, "replay", f"{before}runs/found_model/1").stdout
        assert ": sim validate " not in sim_in(folder, "list", f"{before}scenarios").stdout


@pytest.mark.parametrize("words", [["run", CALM, *SHORT], ["list", "--faults"]])
def test_a_reader_who_leaves_changes_no_exit_status(words: list[str]) -> None:
    read, write = os.pipe()
    os.close(read)
    command = [sys.executable, "-m", "sim", *words]
    done = subprocess.run(command, check=False, stdout=write, stderr=subprocess.PIPE, text=True)
    os.close(write)
    assert (done.returncode, done.stderr) == (0, "")


def test_letters_that_an_output_does_not_know_are_written_as_escapes(tmp_path: Path) -> None:
    environment = {**os.environ, "PYTHONIOENCODING": "ascii"}
    scenario = tmp_path / "strange.yaml"
    scenario.write_text(SCENARIO.replace("nodes: 2", "nodes: b\u00e4r"), "utf-8")
    command = [sys.executable, "-m", "sim", "validate", str(scenario)]
    done = subprocess.run(command, check=False, capture_output=True, text=True, env=environment)
    assert done.returncode == 4
    assert "found 'b\\xe4r'" in done.stdout


def test_scenarios_that_come_with_the_models_run_from_any_folder(tmp_path: Path) -> None:
    listed = sim_in(tmp_path, "list")
    assert "scenarios/raft/calm.yaml " in listed.stdout
    assert sim_in(tmp_path, "run", "scenarios/raft/calm.yaml", *SHORT).returncode == 0
    (tmp_path / "scenarios").mkdir()
    assert sim_in(tmp_path, "list").returncode == 5, "a folder of one's own is the one that is meant"


def test_a_package_named_models_in_a_project_hides_none_of_ours(tmp_path: Path) -> None:
    (tmp_path / "models").mkdir()
    (tmp_path / "models" / "__init__.py").write_text("")
    done = sim_in(tmp_path, "validate", str(Path(CALM).resolve()))
    assert (done.returncode, done.stdout) == (0, "1 file ok\n")


def test_a_model_that_looks_at_the_wall_clock_is_told_what_to_use(tmp_path: Path, capsys: Out) -> None:
    path = own_model(tmp_path, "looking_model", "import time; time.time()")
    assert main(["run", path, "--no-save"]) == 3
    assert "use self.wall_time() or self.monotonic()" in capsys.readouterr().err


def test_what_new_writes_validates_and_runs(tmp_path: Path, capsys: Out) -> None:
    assert main(["new", "fresh_protocol", "--folder", str(tmp_path)]) == 0
    scenario = str(tmp_path / "fresh_protocol.yaml")
    assert main(["validate", scenario]) == 0
    assert main(["run", scenario, "--no-save", "--plain"]) == 0
    assert "  ok    linearizable" in capsys.readouterr().out
    assert main(["new", "fresh_protocol", "--folder", str(tmp_path)]) == 4
    assert "already exists" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("from sim import Actr", "broken_1.py:1: ImportError: cannot import name 'Actr' from 'sim'"),
        ("\ndef x(:", "broken_2.py:2: SyntaxError: "),
        ("import nowhere_to_be_found", "broken_3.py:1: ModuleNotFoundError: No module named 'nowhere_to_be_found'"),
        (
            "from sim import Model\nMODEL = Model('x', 'x', print, mutants=())",
            "broken_4.py:2: TypeError: mutants of a model: expected a dict by name, found a tuple",
        ),
    ],
)
def test_a_model_that_cannot_be_imported_is_told_with_its_line(
    text: str, said: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    module = said.partition(".")[0]
    (tmp_path / f"{module}.py").write_text(text)
    scenario = tmp_path / "x.yaml"
    scenario.write_text(f'version: 1\nname: x\nduration: 1s\nsystems: {{main: {{model: "{module}:MODEL"}}}}\n')
    assert main(["run", str(scenario)]) == 4
    assert f"x.yaml:4:18: systems.main.model: no model named '{module}:MODEL': {said}" in capsys.readouterr().err


def test_what_new_writes_is_checked_with_our_types(tmp_path: Path) -> None:
    assert main(["new", "typed_protocol", "--folder", str(tmp_path)]) == 0
    as_here = ["--config-file", str(ROOT / "pyproject.toml"), "--cache-dir", str(ROOT / ".mypy_cache")]
    command = [sys.executable, "-m", "mypy", *as_here, "typed_protocol.py"]
    done = subprocess.run(command, check=False, capture_output=True, text=True, cwd=tmp_path)
    assert done.stdout == "Success: no issues found in 1 source file\n"


def test_a_client_that_new_writes_calls_when_its_scenario_says(tmp_path: Path, capsys: Out) -> None:
    assert main(["new", "punctual_protocol", "--folder", str(tmp_path)]) == 0
    work = "workload=[{operations: [{at: 3s, client: c1, put: [k, v]}]}]"
    words = ["run", str(tmp_path / "punctual_protocol.yaml"), "--save", str(tmp_path), "--set", "checks=[]"]
    assert main([*words, "--set", "nemesis=", "--set", work]) == 0
    (call, _) = (tmp_path / "punctual_protocol" / "1" / "history.jsonl").read_text().splitlines()
    assert json.loads(call)["time"] == 3_000_000_000


@pytest.mark.parametrize("what", ["--models", "--faults", "--checks", "--mutants"])
def test_list_names_everything_there_is(what: str, capsys: Out) -> None:
    assert main(["list", what]) == 0
    assert len(capsys.readouterr().out.splitlines()) >= 1


def test_list_says_what_each_check_claims(capsys: Out) -> None:
    assert main(["list", "--checks"]) == 0
    lines = capsys.readouterr().out.splitlines()
    said = next(line for line in lines if line.startswith("vote-once"))
    assert "A server votes for one candidate per term" in said
    assert said.endswith("(always, raft)")
    assert not [line for line in lines if len(line.split()) < 3], "each says something"


def test_doctor_finds_every_way_of_running_the_same(capsys: Out) -> None:
    assert main(["doctor", CALM, "--seeds", "1", "--set", "duration=3s", "--set", "settle=1s"]) == 0
    out = capsys.readouterr().out
    assert out.count("  ok   ") == 13
    assert out.splitlines()[-1].startswith("PASS  ")


def test_doctor_names_the_first_record_that_differs(tmp_path: Path, capsys: Out) -> None:
    count = "import builtins; builtins.runs = getattr(builtins, 'runs', 0) + 1"
    line = f"{count}; self.timer(self.ring).reset(10**9 + builtins.runs)"
    path = own_model(tmp_path, "counting_model", line)
    assert main(["doctor", path, "--seeds", "1"]) == 6
    out = capsys.readouterr().out
    assert "FAIL again, after junk and a collection" in out
    assert "diverges from the first run at record" in out
    left, right = [line for line in out.splitlines() if line.startswith(("  left ", "  right "))][:2]
    assert left.endswith(" ns  n1: timer ring")
    assert right.removeprefix("  right ") != left.removeprefix("  left  ")
    assert "  both   " in out


def test_module_and_command_are_the_same() -> None:
    command = [sys.executable, "-m", "sim", "--version"]
    done = subprocess.run(command, check=True, capture_output=True, text=True, cwd=ROOT)
    assert done.stdout.strip() == version("seedstorm")
