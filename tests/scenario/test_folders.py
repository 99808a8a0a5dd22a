"""Projects whose modules have the same names can be run in one process, in any order."""

import subprocess
import sys

import pytest

from sim import load, run, sweep

MODEL = """
from sim import Actor, Model
from twin_parts.word import WORD

class Speaker(Actor):
    def on_start(self):
        print(WORD)

MODEL = Model("twin", "prints a word", lambda system: system.server("n1", Speaker))
"""
PROGRAM = """
import time
from twin_parts.word import WORD

def main():
    print(WORD, flush=True)
    time.sleep(9)
"""
SYSTEMS = {
    "model": '{model: "twin:MODEL", nodes: 1}',
    "program": '{model: program, nodes: 1, parameters: {main: "twin_program:main"}}',
}


def project(folder, kind):
    (folder / "twin_parts").mkdir(parents=True)
    (folder / "twin_parts" / "word.py").write_text(f"WORD = {folder.name!r}")
    (folder / "twin.py").write_text(MODEL)
    (folder / "twin_program.py").write_text(PROGRAM)
    (folder / "s.yaml").write_text(f"version: 1\nname: twin\nduration: 1s\nsystems: {{main: {SYSTEMS[kind]}}}")
    return folder / "s.yaml"


@pytest.mark.parametrize("kind", SYSTEMS)
def test_each_scenario_runs_the_modules_beside_it(tmp_path, kind):
    first, second = (load(project(tmp_path / name, kind)) for name in ("first", "second"))
    assert [run(one).printed[0][2] for one in (first, second, first)] == ["first", "second", "first"]


def test_a_project_gets_the_same_classes_back(tmp_path):
    first = load(project(tmp_path / "first", "model"))
    module = sys.modules["twin"]
    load(project(tmp_path / "second", "model"))
    assert sys.modules["twin"] is not module
    run(first)
    assert sys.modules["twin"] is module


def test_the_workers_of_a_sweep_run_the_right_project(tmp_path):
    paths = [project(tmp_path / name, "model") for name in ("first", "second")]
    (tmp_path / "second" / "twin.py").write_text(MODEL.replace("print(WORD)", "raise ValueError"))
    first, second = map(load, paths)
    outcomes = [{row.outcome for row in sweep(one, 2, jobs=2, quiet=True).rows} for one in (first, second)]
    assert outcomes == [{"unknown"}, {"crashed"}]


def test_it_holds_when_pytest_has_put_both_folders_first_on_the_path(tmp_path):
    for name in ("first", "second"):
        path = project(tmp_path / name, "model")
        test = f"from sim import run\ndef test_it():\n    assert run({str(path)!r}).printed[0][2] == {name!r}"
        (path.parent / f"test_{name}.py").write_text(test)
    done = subprocess.run([sys.executable, "-m", "pytest"], cwd=tmp_path, capture_output=True, text=True, check=False)
    assert "2 passed" in done.stdout, done.stdout
