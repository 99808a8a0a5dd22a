"""The examples of docs/extending.md, run in a folder outside the repository."""

import json
import os
import re
import shutil
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[1]
EXAMPLE = ROOT / "docs" / "twophase"
BLOCKS = dict(re.findall(r"```(\w+)\n(.*?)```", (ROOT / "docs" / "extending.md").read_text(), re.DOTALL))


@pytest.fixture
def project(tmp_path: Path) -> Path:
    shutil.copytree(EXAMPLE, tmp_path, dirs_exist_ok=True)
    (tmp_path / "my_checks.py").write_text(BLOCKS["python"])
    return tmp_path


def sim(project: Path, *arguments: str) -> tuple[int, str]:
    environment = os.environ | {"PYTHONPATH": str(ROOT), "COLUMNS": "200"}
    command = [sys.executable, "-m", "sim", *arguments]
    done = subprocess.run(command, cwd=project, env=environment, capture_output=True, text=True, check=False)
    return done.returncode, done.stdout + done.stderr


def test_the_example_survives_its_own_fault(project: Path) -> None:
    status, output = sim(project, "run", "twophase.yaml")
    assert status == 0, output
    assert re.search(r"\d+ crash-in-doubt", output)


def test_the_check_finds_a_coordinator_that_does_not_save_its_log(project: Path) -> None:
    source = project / "twophase.py"
    source.write_text(re.sub(r".*save.*self\.committed.*\n", "", source.read_text()))
    status, output = sim(project, "run", "twophase.yaml")
    assert status == 1, output
    assert "disagree on" in output


@pytest.mark.parametrize(
    ("override", "status", "message"),
    [
        ('checks=[{"my_checks.py:FewAborts": {limit: 10}}]', 1, "more than 10 aborts"),
        ('checks=[{"my_checks:FewAborts": {limt: 10}}]', 4, "did you mean 'limit'?"),
        ('checks=["my_checks:Few"]', 4, "has no check class 'Few'; it defines FewAborts"),
        ('checks=["nowhere:Few"]', 4, "No module named 'nowhere'"),
        ("workload=[]", 2, "nothing to judge: nobody emitted Ended"),
    ],
)
def test_a_check_by_path_takes_options(project: Path, override: str, status: int, message: str) -> None:
    found, output = sim(project, "run", "twophase.yaml", "--set", override)
    assert found == status, output
    assert message in output


def test_an_installed_package_brings_its_model_check_and_fault(project: Path) -> None:
    metadata = project / "twophase-1.dist-info"
    metadata.mkdir()
    (metadata / "METADATA").write_text("Metadata-Version: 2.1\nName: twophase\nVersion: 1\n")
    groups = tomllib.loads(BLOCKS["toml"])["project"]["entry-points"]
    sections = [f"[{group}]\n{name} = {path}\n" for group, points in groups.items() for name, path in points.items()]
    (metadata / "entry_points.txt").write_text("".join(sections))

    by_name = ("--set", "systems.db.model=twophase", "--set", "checks=[few-aborts]")
    status, output = sim(project, "run", "twophase.yaml", *by_name)
    assert status == 0, output
    assert "For example: few-aborts: {limit: 10}" in sim(project, "list", "--checks")[1]
    assert "few-aborts" in json.loads(sim(project, "schema")[1])["properties"]["checks"]["items"]["anyOf"][0]["enum"]
    subprocess.run([sys.executable, "-c", "import twophase"], cwd=project, check=True)
