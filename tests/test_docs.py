"""What the pages in docs show is what the commands print, and their examples run."""

import re
import shlex
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest
import yaml

from sim import run
from sim.cli import main
from sim.scenario.loader import load_text
from tests import tutorial

ROOT = Path(__file__).parents[1]
PAGE = "".join((ROOT / "docs" / f"{name}.md").read_text() for name in ("exploring", "mutation", "pytest", "hypothesis"))
CONSOLE = re.findall(r"```console\n\$ sim (.*?)\n(.*?)```", PAGE, flags=re.S)
FILES = dict(re.findall(r"`((?:scenarios/)?\w+\.(?:py|yaml))`:\n\n```\w+\n(.*?)```", PAGE, flags=re.S))
"""File name -> text, of blocks that stand below the name of a file"""
FINGERPRINT = re.compile(r"fingerprint (\w+)")
RUNS = [
    (file.stem, command, shown)
    for file in sorted((ROOT / "docs").glob("**/*.md"))
    if file != tutorial.PAGE
    for command, shown in re.findall(r"```console\n\$ sim run (.*?)\n(.*?)```", file.read_text(), flags=re.S)
    if "fingerprint" in shown
]
"""Page, command and what is shown of every run on a page; the tutorial's are of files that it writes"""
PYTHON = [code for code in re.findall(r"```python\n(.*?)```", PAGE, flags=re.S) if code not in FILES.values()]
VARYING = re.compile(r"[0-9.]+s wall(, [0-9.]+/s)?| in [0-9.]+s$| +[0-9]+\.[0-9]{2}(?=  |$)|^ .* CPU s .*$", flags=re.M)
"""What the clock on the wall says, and the heading of that column."""


@pytest.mark.parametrize(("command", "shown"), CONSOLE, ids=[command.split()[0] for command, _ in CONSOLE])
def test_a_command_prints_what_the_page_shows(
    command: str, shown: str, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(ROOT)
    assert main([*command.split(), "--executor", "serial", "--plain"]) in (0, 1)
    printed = capsys.readouterr().out
    assert VARYING.sub("", printed).rstrip() == VARYING.sub("", shown).rstrip()


def test_the_tutorial_shows_what_its_reader_sees(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sys, "path", [*sys.path])  # models are looked for beside their scenarios
    page = tutorial.PAGE.read_text()
    seen = tutorial.walked(page, tmp_path)
    assert VARYING.sub("", seen).splitlines() == VARYING.sub("", page).splitlines()


@pytest.mark.parametrize(("page", "command", "shown"), RUNS, ids=[f"{page} {command}" for page, command, _ in RUNS])
def test_a_run_on_a_page_gives_the_fingerprint_that_stands_there(
    page: str, command: str, shown: str, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(ROOT)
    words = [word for word in command.split() if word != "--no-save"]
    assert main(["run", *words, "--no-save", "--plain"]) in (0, 1), page
    assert FINGERPRINT.findall(capsys.readouterr().out) == FINGERPRINT.findall(shown)


@pytest.mark.parametrize("code", PYTHON)
def test_an_example_runs(code: str, sim_run: Callable[..., object], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(ROOT)
    namespace: dict[str, object] = {}
    exec(code, namespace)
    (test,) = [one for name, one in namespace.items() if name.startswith("test_")]
    if "sim_run" in code:
        test(sim_run)  # type: ignore[operator] # the example's test
    else:
        test()  # type: ignore[operator] # the example's test


def pytest_in(folder: Path, *words: str) -> "subprocess.CompletedProcess[str]":
    command = [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", *words]
    return subprocess.run(command, check=False, capture_output=True, text=True, cwd=folder)


def test_a_project_of_ones_own_works_as_it_is_written_there(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    assert main(["new", "register"]) == 0
    (tmp_path / "test_register.py").write_text(FILES["test_register.py"])
    done = pytest_in(tmp_path)
    assert done.returncode == 0, done.stdout + done.stderr
    server = tmp_path / "register.py"
    server.write_text("\n".join(line for line in server.read_text().splitlines() if "disk.save" not in line))
    done = pytest_in(tmp_path)
    assert done.returncode == 1
    assert "linearizable: key k" in done.stdout
    assert "sim shrink register.yaml --seed" in done.stdout


def test_the_sweep_of_the_ci_job_runs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (workflow,) = re.findall(r"```yaml\n(name: seedstorm.*?)```", PAGE, flags=re.S)
    (command,) = [
        step["run"] for step in yaml.safe_load(workflow)["jobs"]["simulate"]["steps"] if "if" in step and "run" in step
    ]
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "path", [*sys.path])
    assert main(["new", "nightly"]) == 0
    words = shlex.split(
        command.replace("${GITHUB_RUN_NUMBER}", "7").replace("30m", "300ms").replace("register", "nightly")
    )
    assert main([*words[1:], "--executor", "serial"]) in (0, 2)
    assert "7000001" in (tmp_path / "runs" / "sweep.xml").read_text()


@pytest.mark.parametrize("page", ["README.md", "docs/models/raft.md", "docs/models/veristore.md"])
def test_the_scenario_of_a_page_passes_and_all_its_faults_fire(page: str) -> None:
    (text,) = re.findall(r"```yaml\n(.*?)```", (ROOT / page).read_text(), flags=re.S)
    loaded = load_text(text)
    result = run(loaded)
    assert result.ok
    named = {*getattr(loaded.scenario.nemesis, "kinds", ()), *re.findall(r"(partition|crash|byzantine):", text)}
    named |= {"link"} if "reorder:" in text else set()
    assert {fault.kind for fault in result.fired} == named


def test_every_verb_of_the_page_is_there() -> None:
    assert [command.split()[0] for command, _ in CONSOLE] == ["sweep", "shrink", "explain", "mutants"]
