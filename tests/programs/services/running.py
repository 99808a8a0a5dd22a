"""Runs a scenario in a folder of its own, beside the files of its programs."""

import json
import os
import sys
import textwrap
from pathlib import Path

import pytest

from sim import Run, Verdict, load, run
from sim.programs import find_installation, find_program
from sim.scenario.loader import LoadedScenario

_HAS_SERVERS = "SEEDSTORM_NEEDS_TOOLS" in os.environ or (find_program("postgres") and find_program("redis-server"))
needs_servers = pytest.mark.skipif(not _HAS_SERVERS, reason="`make servers` gets PostgreSQL and Redis")
_HAS_PIPELINE = (Path(__file__).parents[3] / "scenarios/services/pipeline/build").exists()
needs_pipeline = pytest.mark.skipif(
    not (_HAS_PIPELINE or "SEEDSTORM_NEEDS_TOOLS" in os.environ), reason="`make pipeline` builds it"
)


def need_installation(name: str) -> None:
    if find_installation("", name) is None:
        reason = f"no {name}; `make more-servers reported-servers` gets it"
        (pytest.fail if "SEEDSTORM_NEEDS_TOOLS" in os.environ else pytest.skip)(reason)


class Project:
    def __init__(self, folder: Path) -> None:
        self.folder = folder

    def write(self, **modules: str) -> None:
        for name, text in modules.items():
            (self.folder / f"{name}.py").write_text(textwrap.dedent(text).lstrip())

    def load(self, **scenario: object) -> LoadedScenario:
        path = self.folder / "scenario.yaml"
        path.write_text(json.dumps({"version": 1, "name": "service", "duration": "2s", **scenario}, indent=1))
        return load(path)

    def run(self, **scenario: object) -> Run:
        return run(self.load(**scenario))


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Project:
    monkeypatch.setattr(sys, "path", [str(tmp_path), *sys.path])  # ahead of the folders of earlier tests
    monkeypatch.chdir(tmp_path)
    return Project(tmp_path)


@pytest.fixture
def shared_project(tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch) -> Project:
    """A project in the same folder for all tests, so that they share the fork servers of their programs."""
    (folder := tmp_path_factory.getbasetemp() / "shared-project").mkdir(exist_ok=True)
    monkeypatch.setattr(sys, "path", [str(folder), *(path for path in sys.path if path != str(folder))])
    monkeypatch.chdir(folder)
    return Project(folder)


def system(nodes: int = 1, **parameters: object) -> dict[str, object]:
    return {"model": "program", "nodes": nodes, "parameters": parameters}


def verdict(result: Run, check: str) -> Verdict:
    (found,) = [one for one in result.checks if one.is_of(check)]
    return found


def lines(result: Run) -> list[str]:
    return [line for _, _, line in result.printed]
