"""The code of a run is all that it imports: an edit anywhere in it is other code, and accuses nobody."""

import json
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from sim.cli import main
from sim.execution import run_files as artefact
from sim.execution.identity import code_hash, current_code_version
from sim.execution.imports import imported_by
from sim.execution.running import run
from sim.explore.sweeps.spec import SweepSpec
from sim.explore.sweeps.sweep import sweep
from sim.scenario.loader import load
from tests.explore.stage import drawing

Files = Callable[..., None]


@pytest.fixture
def written(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Files:
    """Writes files of a user's project, whose folder is on the path."""
    monkeypatch.syspath_prepend(str(tmp_path))

    def write(**texts: str) -> None:
        for name, text in texts.items():
            file = tmp_path / f"{name.replace('__', '/')}.py"
            file.parent.mkdir(exist_ok=True)
            file.write_text(text)

    return write


@pytest.mark.parametrize(
    "imports",
    [
        "import idt_rules",
        "from idt_rules import anything",
        "def late():\n    import idt_rules",
        "from idt_shared import middle",
        "import idt_shared.middle as one",
        "import importlib\nrules = importlib.import_module('idt_' + 'rules')",
    ],
)
def test_code_that_is_imported_in_any_way_counts(written: Files, imports: str) -> None:
    written(idt_shared__init="", idt_shared__middle="from . import deep", idt_shared__deep="import idt_rules")
    written(idt_model=f"import json, yaml\n{imports}\n", idt_rules="LIMIT = 1", idt_other="LIMIT = 1")
    before = code_hash(("idt_model",))
    assert "idt_rules" in imported_by(["idt_model"]).files
    written(idt_rules="LIMIT = 2")
    assert code_hash(("idt_model",)) != before


def test_what_is_not_imported_does_not_count_and_installed_packages_count_by_version(written: Files) -> None:
    written(idt_alone="import json, yaml, hypothesis, sim\n", idt_unused="")
    assert imported_by(["idt_alone"]).files.keys() == {"idt_alone"}
    names = [one.partition(" ")[0] for one in current_code_version(("idt_alone",)).packages]
    assert "hypothesis" in names
    assert names.count("PyYAML") == 1


def test_another_process_finds_the_same_identity(tmp_path: Path, written: Files) -> None:
    written(idt_first="import idt_second", idt_second="from sim import Actor")
    program = "from sim.execution.identity import current_code_version as version; print(version(('idt_first',)).key)"
    found = subprocess.run([sys.executable, "-c", program], cwd=tmp_path, capture_output=True, text=True, check=True)
    assert found.stdout.strip() == current_code_version(("idt_first",)).key


def test_a_sweep_is_not_resumed_after_an_edit_of_what_the_model_imports(tmp_path: Path, written: Files) -> None:
    path, file = drawing(tmp_path, "idt_swept"), tmp_path / "rows.sqlite"
    model = tmp_path / "idt_swept.py"
    model.write_text(model.read_text() + "\nimport idt_helper\n")
    written(idt_helper="LIMIT = 1")
    sweep(SweepSpec(load(path), range(1, 4)), results=file)
    assert sweep(SweepSpec(load(path), range(1, 4), resume=True), results=file).reused == 3
    written(idt_helper="LIMIT = 2")
    current_code_version.cache_clear()
    resumed = sweep(SweepSpec(load(path), range(1, 4), resume=True), results=file)
    assert resumed.reused == 0
    assert resumed.notes == ("the code has changed: 3 earlier rows stay in the file but are not reused",)


@pytest.mark.parametrize("old", [False, True])
def test_a_kept_run_of_other_code_names_the_edit_and_accuses_nobody(
    old: bool, tmp_path: Path, written: Files, capsys: pytest.CaptureFixture[str]
) -> None:
    name = f"idt_kept_{old}".lower()
    loaded = load(drawing(tmp_path, name))
    place = artefact.save(run(loaded, 3), loaded, tmp_path)
    record = json.loads((place / "run.json").read_text())
    record["fingerprint"] = "0" * 32  # as the code before the edit gave it
    if old:
        del record["modules"], record["packages"]
        record["versions"]["code"] = "0" * 12
    (place / "run.json").write_text(json.dumps(record))
    assert main(["replay", str(place)]) == 6
    assert ("determinism bug" in capsys.readouterr().out) != old
    model = tmp_path / f"{name}.py"
    model.write_text(model.read_text() + "\n# edited\n")
    main(["replay", str(place)])
    said = capsys.readouterr().out
    assert "determinism bug" not in said
    assert (f"module {name} was edited" in said) != old
