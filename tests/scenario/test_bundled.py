"""The bundled scenarios have one layout and a complete index, and those that moved load by their old paths."""

import re
from pathlib import Path

import pytest

from docs import scenario_index
from sim import load
from sim.aliases import MOVED_SCENARIOS
from sim.cli import main
from sim.model import model_names

FOLDER = scenario_index.FOLDER


def test_the_index_is_the_generated_one_and_describes_every_scenario() -> None:
    page = scenario_index.PAGE.read_text("utf-8")
    assert page == scenario_index.page(), "make schema"
    described = re.findall(r"\]\((\S+\.yaml)\) \| [^ |]", page)
    assert {FOLDER / path for path in described} == set(FOLDER.rglob("*.yaml"))


@pytest.mark.parametrize("model", [name for name in model_names() if (FOLDER / name).is_dir()])
def test_the_only_subfolder_of_a_model_is_mutants_and_no_bug_is_planted_outside_it(model: str) -> None:
    assert {file.parent.name for file in (FOLDER / model).rglob("*.yaml")} <= {model, "mutants"}
    planted = re.compile(r"(?m)^[^#\n]*\bmutant: *\w")
    assert [file.name for file in (FOLDER / model).glob("*.yaml") if planted.search(file.read_text("utf-8"))] == []


@pytest.mark.parametrize("old", MOVED_SCENARIOS)
def test_an_old_path_loads_in_any_folder(old: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    text = (FOLDER / MOVED_SCENARIOS[old]).read_text("utf-8")
    assert load(FOLDER / old).text == text
    for folder, path in ((FOLDER.parent, f"scenarios/{old}"), (FOLDER, old), (tmp_path, f"scenarios/{old}")):
        monkeypatch.chdir(folder)
        assert load(path).text == text
        assert main(["validate", path]) == 0


def test_a_file_of_the_user_at_an_old_path_wins(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    own = tmp_path / "scenarios/gandom/pn-counter.yaml"
    own.parent.mkdir(parents=True)
    own.write_text((FOLDER / "raft/calm.yaml").read_text("utf-8"), "utf-8")
    monkeypatch.chdir(tmp_path)
    assert load("scenarios/gandom/pn-counter.yaml").scenario.name == "raft-calm"
