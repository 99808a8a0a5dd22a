"""Whatever names a module of a release still finds it."""

import subprocess
import sys
from fnmatch import fnmatchcase
from importlib import import_module
from pathlib import Path

import pytest

import sim
from models.raft.events import LeaderSampled
from reports import emitted
from reports.recording import recording_of
from sim.cli import main
from sim.explore.mutation.model_source import model_source_of

ROOT = Path(__file__).parents[2]


@pytest.mark.parametrize(
    "package",
    sorted(
        ".".join(file.parent.relative_to(ROOT).parts)
        for file in [*ROOT.glob("models/*/aliases.py"), ROOT / "sim/aliases.py"]
    ),
)
def test_every_old_module_can_be_imported_and_hides_no_exported_name(package):
    moved = import_module(f"{package}.aliases").MOVED
    code = f"""
import importlib, {package} as package
before = {{name: getattr(package, name) for name in package.__all__}}
for old in {list(moved)}:
    importlib.import_module("{package}." + old)
assert [name for name in before if getattr(package, name) is not before[name]] == []
"""
    subprocess.run([sys.executable, "-W", "ignore", "-c", code], check=True, cwd=ROOT)


@pytest.mark.parametrize(
    ("pattern", "function"),
    [
        ("election.*", "Election.campaign"),
        ("commitment.Commitment.apply:*", "Commitment.apply"),
        ("storage.log.*", "Log.append"),
    ],
)
def test_an_old_pattern_selects_generated_mutants(pattern, function):
    source = model_source_of("raft")
    chosen = {
        one.function for one in source.changes if any(fnmatchcase(name, pattern) for name in source.names_of(one))
    }
    assert function in chosen
    assert "Reads.handle" not in chosen


def test_saved_events_of_a_merged_module_get_their_classes(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    main(
        [
            "run",
            str(ROOT / "scenarios/raft/replace-voters.yaml"),
            "--set",
            "duration=5s",
            "--set",
            "faults=[]",
            "--trace",
        ]
    )
    saved = sim.open_run("runs/raft-replace-voters/1")
    stand_in = next(
        type(one.event) for one in recording_of(saved).emitted if type(one.event).__name__ == "LeaderSampled"
    )
    stand_in.saved_module = "models.raft.debug_events"  # as the last release saved it
    assert any(isinstance(one.event, LeaderSampled) for one in emitted(saved))
