"""One suite of questions has the same answers on Linux, with `main:` and with `command:`.

Every public function of a module `posix_*.py` here is a question, which prints its answer.
"""

import importlib
import inspect
import json
import os
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest

from sim import run
from sim.scenario.loader import load_text
from tests.programs.linux.running import needs_linux, output

ROOT = Path(__file__).parents[2]
KINDS = ["main", pytest.param("command", marks=needs_linux)]
QUESTIONS = [
    f"{file.stem}.{name}"
    for file in sorted(Path(__file__).parent.glob("posix_*.py"))
    for name, function in inspect.getmembers(importlib.import_module(f"tests.programs.{file.stem}"), inspect.isfunction)
    if function.__module__.endswith(file.stem) and not name.startswith("_")
]
DIFFERENCES = {}
"""The questions that a kind of node answers otherwise, each with the reason."""

Answers = dict[str, list[str]]


def lines_on_node(
    kind: str,
    module: str,
    arguments: Sequence[str],
    *,
    seed: int = 1,
    nodes: int = 1,
    parameters: Any = None,
    **top: Any,
) -> list[str]:
    """Run `main` of a module here on nodes of this kind, and return what the last prints. `top` are scenario keys."""
    place = f"tests.programs.{module}"
    program = {
        "main": {"main": f"{place}:main", "arguments": list(arguments)},
        "command": {"command": [sys.executable, "-um", place, *arguments], "environment": {"PYTHONPATH": "/app"}},
    }[kind]
    system = {
        "model": "program",
        "nodes": nodes,
        "parameters": {**program, "supervisor": "never", **(parameters or {})},
    }
    scenario = {"version": 1, "name": "layers", "duration": "60s", "systems": {"s": system}, **top}
    return output(run(load_text(json.dumps(scenario), str(ROOT / "layers.yaml")), seed), f"n{nodes}")


def _by_question(lines: list[str]) -> Answers:
    answers: Answers = {}
    for line in lines:
        if line.startswith("-- "):
            asked = answers[line.removeprefix("-- ")] = []
        else:
            asked.append(line)
    return answers


@pytest.fixture(scope="module")
def on_linux(tmp_path_factory: pytest.TempPathFactory) -> Answers:
    command = [sys.executable, "-m", "tests.programs.posix", *QUESTIONS]
    folder, path = tmp_path_factory.mktemp("linux"), {**os.environ, "PYTHONPATH": str(ROOT)}
    real = subprocess.run(command, cwd=folder, env=path, capture_output=True, text=True, timeout=60, check=True)
    return _by_question(real.stdout.splitlines())


@pytest.fixture(scope="module", params=KINDS)
def kind(request: pytest.FixtureRequest) -> str:
    return str(request.param)


@pytest.fixture(scope="module")
def on_node(kind: str) -> Answers:
    return _by_question(lines_on_node(kind, "posix", QUESTIONS))


@pytest.mark.parametrize("question", QUESTIONS)
def test_a_node_answers_as_linux_does(question: str, kind: str, on_linux: Answers, on_node: Answers) -> None:
    assert on_linux[question]
    if (kind, question) in DIFFERENCES:
        assert on_node[question] != on_linux[question]
    else:
        assert on_node[question] == on_linux[question]
