"""Rooms import downwards only, the public face is small, and a run loads nothing heavy."""

import ast
import importlib
import json
import re
import subprocess
import sys
from functools import cache
from pathlib import Path

import networkx as nx
import pytest

import sim
from sim.aliases import RENAMED

ROOT = Path(__file__).parents[1]

RANKS = {
    "sim.aliases": -1,
    "sim.deprecation": -1,
    "sim.output": -1,
    "sim.retries": 1,
    "sim.distributions": 1,
    "sim.world": 0,
    "sim.wire.names": -2,
    "sim.wire.http": -1,
    "sim.wire": 0.25,
    "sim.steps": 0.5,
    "sim.checks": 1,
    "sim.model": 2,
    "sim.mutant_catalogue": 3,
    "sim.agreement": 3,
    "sim.invariants": 3,
    "sim.adversary": 3,
    "sim.custom_faults": 3,
    "sim.levers": 3,
    "sim.faults": 2,
    "sim.recorded.files": 2,
    "sim.scenario": 3,
    "sim.recorded": 3.5,
    "sim.stores": 1,
    "sim.execution.baselines": 5,
    "sim.programs": 3,
    "sim.programs.containers": 2,
    "sim.programs.placeholders": 1,
    "sim.programs.machine.addresses": 0,
    "sim.programs.host": 0,
    "sim.programs.abi": 1,
    "sim.programs.python.child": 4,
    "sim.execution": 0,
    "sim.execution.deploy": 4,
    "sim.execution.fault_model": 5,
    "sim.execution.result": 4,
    "sim.execution.storms": 4,
    "sim.execution.refusals": 4,
    "sim.execution.known": 5,
    "sim.execution.exposure": 5,
    "sim.execution.program_phases": 5,
    "sim.execution.identity": 4,
    "sim.execution.imports": 0,
    "sim.execution.check_setup": 5,
    "sim.execution.running": 6,
    "sim.execution.run_files": 7,
    "sim.execution.snapshots": 6.5,
    "sim.explore": 7,
    "sim.pytest_plugin": 8,
    "sim.strategies": 8,
    "reports": 8,
    "sim.parameters": 3,
    "sim.commands": 9,
    "sim.cli": 10,
    "sim.__main__": 11,
}
"""Room -> floor. A module may import from its own room and from lower floors."""


VERBS = ("explain", "mutants", "open_run", "open_sweep", "shrink", "sweep")
"""What a notebook does beside run and load, by the names of the command; no author of a model has to know them."""

PROGRAMS = ("operation",)
"""What a real program that drives itself says; no author of a model has to know it."""

FACES = (
    "sim", "sim.adversary", "sim.agreement", "sim.invariants", "sim.custom_faults", "sim.parameters", "sim.programs",
    "sim.deprecation", "sim.distributions", "sim.retries", "sim.mutant_catalogue", "sim.checks",
)  # fmt: skip
"""What models may import: the public face, and those for adversaries, agreement, invariants, parameters, programs."""


def room_of(module: str) -> str:
    """The room of a module: the longest name in RANKS that it begins with."""
    fitting = [room for room in RANKS if module == room or module.startswith(room + ".")]
    return max(fitting, key=len, default="")


@cache
def imports_of(file: Path, *, on_load: bool = False) -> set[str]:
    """The modules of ours that a file imports: wherever it does, or only as it is loaded."""
    found, tree = set(), ast.parse(file.read_text())
    for node in tree.body if on_load else ast.walk(tree):
        if isinstance(node, ast.ImportFrom) and node.module:
            names = [node.module, *(f"{node.module}.{alias.name}" for alias in node.names)]
            found.add(names[0] if len(names) == 1 else max((n for n in names if exists(n)), key=len, default=names[0]))
        elif isinstance(node, ast.Import):
            found.update(alias.name for alias in node.names)
    return {name for name in found if name.split(".")[0] in ("sim", "models", "reports")}


def exists(module: str) -> bool:
    path = ROOT / module.replace(".", "/")
    return path.with_suffix(".py").exists() or (path / "__init__.py").exists()


def module_of(file: Path) -> str:
    parts = file.relative_to(ROOT).with_suffix("").parts
    return ".".join(parts[:-1] if parts[-1] == "__init__" else parts)


@pytest.mark.always
def test_every_room_imports_only_from_lower_ones() -> None:
    wrong: list[str] = []
    for file in sorted([*ROOT.glob("sim/**/*.py"), *ROOT.glob("reports/**/*.py")]):
        module = module_of(file)
        room = room_of(module)
        if module == "sim":
            continue
        assert room, f"{module} stands in no room: add it to RANKS"
        wrong += [
            f"{module} imports {other}"
            for other in imports_of(file)
            if room_of(other) != room and RANKS.get(room_of(other), 99) >= RANKS[room]
        ]
    assert wrong == []


def _within(name: str, allowed: tuple[str, ...]) -> bool:
    """Whether a module is a public face (exactly), or stands in one of the allowed packages of models."""
    return any(name == home or (home.startswith("models.") and name.startswith(home + ".")) for home in allowed)


RUN_ON = {
    "models.agents": "models.agentflow",
    "models.ui_navigator": "models.agentflow",
    "models.resumesnap": "models.agentflow",
    "models.servers": "models.program",
    "models.streams": "models.smartsearch",
    "models.shards": "models.raft",
}
"""Applications, and the engine whose public face they live on: their flows are code that only the engine can run."""


def test_models_import_public_names_of_sim_and_nothing_of_each_other() -> None:
    wrong: list[str] = []
    for file in sorted(ROOT.glob("models/*/**/*.py")):
        own = ".".join(file.relative_to(ROOT).parts[:2])
        if own == "models.stack":
            continue  # it composes the others
        allowed = (*FACES, own, "models.patterns")
        others = [name for name in imports_of(file) if not _within(name, allowed)]
        wrong += [f"{file.name}: {name}" for name in others if name != RUN_ON.get(own)]
    assert wrong == []


SKELETON = {"model", "settings", "events", "protocol", "clients", "invariants", "mutants"}
OPTIONAL = {"__init__", "README", "aliases", "faults", "analysis", "__pycache__"}
RUNNERS = {"patterns", "program", "servers", "maelstrom", "__pycache__"}
"""These have no protocol of their own: they hold shared parts, or run the user's programs."""
MODELS = sorted(folder for folder in ROOT.glob("models/*/") if folder.is_dir() and folder.name not in RUNNERS)


@pytest.mark.parametrize("folder", MODELS, ids=lambda folder: folder.name)
def test_a_model_has_the_skeleton(folder: Path) -> None:
    assert {entry.stem for entry in folder.iterdir()} - OPTIONAL == SKELETON
    first_section = (folder / "README.md").read_text().split("\n## ")[1]
    named = re.findall(r"`((?:protocol|clients)[\w/]*(?:\.py|/))`", first_section)
    assert named
    assert [name for name in named if not (folder / name).exists()] == []


@pytest.mark.parametrize("folder", MODELS, ids=lambda folder: folder.name)
def test_a_protocol_imports_nothing_that_judges_it(folder: Path) -> None:
    judges = re.compile(r"models\.\w+\.(invariants|mutants|analysis)\b")
    files = [*folder.glob("protocol.py"), *folder.glob("protocol/**/*.py")]
    assert [(module_of(file), name) for file in files for name in imports_of(file) if judges.match(name)] == []


def test_no_files_of_a_model_load_each_other_in_a_circle() -> None:
    """A component may still name the type of its server, under TYPE_CHECKING."""
    files = ROOT.glob("models/**/*.py")
    graph = nx.DiGraph((module_of(file), name) for file in files for name in imports_of(file, on_load=True))
    assert [sorted(circle) for circle in nx.strongly_connected_components(graph) if len(circle) > 1] == []


def test_the_public_face_is_small_and_every_name_of_it_loads() -> None:
    assert len(set(sim.__all__) - {*VERBS, *PROGRAMS, *RENAMED[""]}) <= 33
    assert sorted(sim.__all__) == sorted(set(sim.__all__))
    assert all(getattr(sim, name) is not None for name in sim.__all__)
    assert dir(sim) == sorted(sim.__all__)


@pytest.mark.parametrize("face", FACES[1:])
def test_the_further_faces_are_small(face: str) -> None:
    module = importlib.import_module(face)
    assert len(module.__all__) <= 40 or module.__name__ == "sim.agreement"  # a catalogue of checks and events
    assert len(module.__all__) == len(set(module.__all__))
    assert all(getattr(module, name) is not None for name in module.__all__)


def test_the_readme_of_sim_marks_every_loose_file_as_public_or_private() -> None:
    public, private = (ROOT / "sim" / "README.md").read_text().split("## Private files")
    assert set(re.findall(r"(?m)^\| `([\w.]+)`", public)) == set(FACES)
    loose = {file.name for file in ROOT.glob("sim/*.py") if module_of(file) not in FACES}
    assert set(re.findall(r"`(\w+\.py)`", private)) == loose


def loaded_after(code: str) -> set[str]:
    show = f"{code}\nimport sys, json; print(json.dumps(sorted(m.partition('.')[0] for m in sys.modules)))"
    done = subprocess.run([sys.executable, "-c", show], check=True, capture_output=True, text=True, cwd=ROOT)
    return set(json.loads(done.stdout.splitlines()[-1]))


def test_importing_sim_loads_next_to_nothing() -> None:
    assert not loaded_after("import sim") & {"simpy", "pydantic", "msgspec", "numpy", "networkx", "rich", "yaml"}


def test_importing_frames_and_figures_loads_neither_pandas_nor_matplotlib() -> None:
    assert not loaded_after("from reports import figures, frames") & {"pandas", "matplotlib"}


def test_a_run_loads_nothing_heavy_and_nothing_of_real_programs() -> None:
    words = ["run", "scenarios/raft/calm.yaml", "--set", "duration=3s", "--set", "settle=1s", "--no-save"]
    code = f"from sim.cli import main; main({words!r})\nassert 'sim.programs' not in __import__('sys').modules"
    assert not loaded_after(code) & {"pandas", "matplotlib", "distributed", "numpy", "networkx", "jinja2"}


def test_what_all_programs_share_imports_no_kind_of_program() -> None:
    shared = [file for folder in ("abi", "machine", "containers") for file in ROOT.glob(f"sim/programs/{folder}/*.py")]
    kinds = ("sim.programs.linux", "sim.programs.python")
    assert [(module_of(file), name) for file in shared for name in imports_of(file) if name.startswith(kinds)] == []
