"""Two projects with the same files stay apart after a change of directory, on shared workers, and under pytest."""

import subprocess
import sys
import time
from contextlib import chdir
from importlib import import_module
from pathlib import Path

import pytest

import sim
from sim.cli import main
from sim.explore.workers.pool import open_pool
from sim.explore.workers.worker import exclusive_run
from tests.scenario.test_user_modules import forget_the_projects, word_of  # noqa: F401

MODEL = """
from sim import Actor, Event, Model
from sim.invariants import Invariant, sees
from sim.mutant_catalogue import MutantCatalogue

class Said(Event):
    word: str

class Speaker(Actor):
    word = WORD

    def on_start(self):
        print(self.word)
        self.emit(Said(self.word))

MUTANTS = MutantCatalogue()

@MUTANTS.add(f"{WORD}-lies", breaks="own-word")
class Liar(Speaker):
    word = "a lie"

class OwnWord(Invariant):
    name = "own-word"

    @sees(Said)
    def said(self, now):
        if now.event.word != WORD:
            self.report_violation(now, "another word")

def build(system):
    system.server("n1", system.mutant.part if system.mutant else Speaker)

MODEL = Model("twin", "says a word", build, mutants=MUTANTS)
"""
SCENARIO = """version: 1
name: twin
duration: 1s
systems: {main: {model: "twin:MODEL", nodes: 1}}
checks: ["twin.py:OwnWord"]
"""
NAMES = ("first", "second")


@pytest.fixture(autouse=True)
def projects(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name in NAMES:
        Path(name, "cases").mkdir(parents=True)
        Path(name, "twin.py").write_text(f"WORD = {name!r}{MODEL}")
        for file in ("s.yaml", "cases/s.yaml"):
            Path(name, file).write_text(SCENARIO)


@pytest.mark.parametrize("file", ["s.yaml", "cases/s.yaml"])
def test_a_scenario_keeps_its_project_when_the_directory_changes(file):
    with chdir("first"):
        first = sim.load(file)
        lying = sim.run(first.with_({"systems.main.mutant": "first-lies"}))
    with chdir("second"):
        assert [word_of(one) for one in (file, first, first.with_(duration="2s"))] == ["second", "first", "first"]
        assert [row.fingerprint[:8] for row in sim.sweep(first, 1, quiet=True).rows] == [
            sim.run(first, 1).fingerprint[:8]
        ]
        sim.shrink(lying, runs=3, quiet=True)
        lying.at("500ms")


def test_a_worker_does_not_judge_a_project_by_the_checks_of_the_last():
    for name in NAMES:
        with chdir(name):
            assert [row.outcome for row in sim.sweep("s.yaml", 1, quiet=True).rows] == ["pass"]


def test_a_notebook_gets_the_mutants_of_the_scenarios_project():
    for name in NAMES:
        matrix = sim.mutants("twin:MODEL", scenarios=[f"{name}/s.yaml"], repeat=1, reference=1, jobs=1, quiet=True)
        assert [(cell.mutant.name, bool(cell.killed)) for cell in matrix.cells] == [(f"{name}-lies", True)]


@pytest.fixture
def one_worker():
    """It was started in the first project."""
    from distributed import LocalCluster

    with chdir("first"):
        cluster = LocalCluster(
            n_workers=1, threads_per_worker=2, host="127.0.0.1", dashboard_address="127.0.0.1:0", silence_logs=50
        )
    with cluster:
        yield f"dask:{cluster.scheduler_address}"


def test_one_dask_worker_finds_the_mutants_of_each_project(one_worker, capsys):
    command = ["mutants", "twin:MODEL", "--executor", one_worker, "--seeds", "1", "--repeat", "1"]
    for name in NAMES:
        assert main([*command, "--scenario", f"{name}/s.yaml"]) == 0
        assert f"{name}-lies" in capsys.readouterr().out
    with chdir("second"):
        for more in (["--shrink"], ["--strategies", "random"]):
            assert main([*command, "--scenario", "s.yaml", *more]) == 0


def import_late(folder):
    with exclusive_run((str(folder),)):
        import_module("twin")
        (folder / "running").touch()
        time.sleep(1)
        return import_module("twin").WORD


def test_a_sweep_that_joins_a_worker_leaves_the_running_task_its_modules(one_worker, tmp_path):
    pool = open_pool(one_worker, ("twin",))
    try:
        task = pool.submit(import_late, tmp_path / "first")
        while not (task.done() or Path("first/running").exists()):
            time.sleep(0.01)
        pool.code_versions((str(tmp_path / "second"),))
        assert task.result() == "first"
    finally:
        pool.close()


def test_under_pytest_each_test_imports_from_its_own_project():
    for name in NAMES:
        Path(name, f"test_{name}.py").write_text(
            "from twin import WORD\n"
            "def test_it(sim_run):\n"
            "    import twin\n"
            f"    assert WORD == twin.WORD == '{name}' and sim_run('{name}/s.yaml').ok"
        )
    done = subprocess.run([sys.executable, "-m", "pytest"], capture_output=True, text=True, check=False)
    assert "2 passed" in done.stdout, done.stdout
