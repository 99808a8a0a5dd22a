"""The wheel, as a user has it: installed outside of the repository, in a project with folders named as ours."""

import ast
import json
import os
import subprocess
import sys
import sysconfig
import tarfile
import venv
import zipfile
from pathlib import Path

import pytest

from sim import run

ROOT = Path(__file__).parents[1]
PROJECT = {
    "sim/__init__.py": "WAIT = 1\n",
    "reports/__init__.py": "",
    "models/__init__.py": "",
    "scenarios/docker-compose.yaml": "version: '3'\nname: web\nservices: {}\n",
    "scenarios/shop/Chart.yaml": "apiVersion: v2\nname: shop\nversion: 1.0.0\n",
    "tests/test_own.py": (
        "from sim import WAIT\n"
        "def test_both(sim_run):\n"
        "    assert WAIT == 1 and sim_run('scenarios/mine.yaml').ok and sim_run('scenarios/raft/calm.yaml').ok\n"
    ),
}


@pytest.fixture(scope="module")
def wheel(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return _build(ROOT, "wheel", tmp_path_factory.mktemp("wheel"))


def _build(source: Path, target: str, folder: Path) -> Path:
    pytest.importorskip("hatchling")
    command = [sys.executable, "-m", "hatchling", "build", "--target", target, "--directory", str(folder)]
    subprocess.run(command, cwd=source, check=True, capture_output=True)
    return next(folder.iterdir())


@pytest.fixture(scope="module")
def python(wheel: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """An interpreter that has the wheel, and the present one's packages for what that depends on."""
    home = tmp_path_factory.mktemp("installed")
    venv.create(home, symlinks=os.name != "nt")
    paths = sysconfig.get_paths(vars={"base": str(home), "platbase": str(home)})
    site = Path(paths["purelib"])
    zipfile.ZipFile(wheel).extractall(site)
    (site / "dependencies.pth").write_text(sysconfig.get_path("purelib"))
    return Path(paths["scripts"]) / "python"


@pytest.fixture(scope="module")
def project(python: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A project with packages `sim`, `models` and `reports`, and what `sim new` writes into it."""
    folder = tmp_path_factory.mktemp("project")
    for path, text in PROJECT.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_text(text)
    _ask(python, folder, "-m", "seedstorm", "new", "mine", "--folder", "models")
    scenario = (folder / "models" / "mine.yaml").read_text().replace("mine:MODEL", "models.mine:MODEL")
    (folder / "scenarios" / "mine.yaml").write_text(scenario)
    return folder


def _ask(python: Path, folder: Path, *words: str) -> str:
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("PYTHON", "PYTEST"))}
    done = subprocess.run([python, *words], cwd=folder, env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def test_a_wheel_takes_one_name(wheel: Path) -> None:
    tops = {name.partition("/")[0] for name in zipfile.ZipFile(wheel).namelist()}
    assert {top for top in tops if not top.endswith(".dist-info")} == {"seedstorm", "seedstorm.pth"}


def test_no_module_in_it_imports_by_a_name_that_may_be_the_users(wheel: Path) -> None:
    archive = zipfile.ZipFile(wheel)
    imported = set()
    for name in archive.namelist():
        for node in ast.walk(ast.parse(archive.read(name))) if name.endswith(".py") else ():
            if isinstance(node, ast.ImportFrom) and not node.level:
                imported.add(str(node.module).partition(".")[0])
            elif isinstance(node, ast.Import):
                imported.update(one.name.partition(".")[0] for one in node.names)
    assert "seedstorm" in imported
    assert not imported & {"sim", "models", "reports", "scenarios"}


def test_a_wheel_from_the_source_distribution_is_the_same(wheel: Path, tmp_path: Path) -> None:
    with tarfile.open(_build(ROOT, "sdist", tmp_path / "sdist")) as archive:
        archive.extraction_filter = getattr(tarfile, "data_filter", None)  # Debian 12's Python has none
        archive.extractall(tmp_path)
    again = _build(next(tmp_path.glob("seedstorm-*")), "wheel", tmp_path / "wheel")
    assert again.read_bytes() == wheel.read_bytes()


def test_old_imports_give_the_modules_below_seedstorm(python: Path, tmp_path: Path) -> None:
    code = (
        "import sys; assert 'seedstorm.sim' not in sys.modules\n"
        "import sim, seedstorm.sim, sim.world.actor, seedstorm.sim.world.actor\n"
        "from models.raft import MODEL\n"
        "from reports import frames\n"
        "assert sim is seedstorm.sim and sim.world.actor is seedstorm.sim.world.actor\n"
        "assert MODEL is sim.model.find_model('raft')"
    )
    _ask(python, tmp_path, "-c", code)


def test_a_run_is_the_same_in_the_repository_and_installed(python: Path, tmp_path: Path) -> None:
    ours = run(ROOT / "scenarios" / "raft" / "calm.yaml")
    theirs = json.loads(_ask(python, tmp_path, "-m", "sim", "run", "scenarios/raft/calm.yaml", "--json"))
    assert theirs["fingerprint"] == ours.fingerprint


def test_moved_scenarios_and_modules_keep_their_paths(python: Path, tmp_path: Path) -> None:
    _ask(python, tmp_path, "-m", "sim", "validate", "scenarios/gandom/pn-counter.yaml")
    code = "import sim, sim.running; assert sim.running.run is sim.run\n"
    code += "sim.load('scenarios/stack/metastable.yaml')"
    _ask(python, tmp_path, "-W", "ignore::DeprecationWarning", "-c", code)


def test_code_has_the_same_identity_in_both(python: Path, tmp_path: Path) -> None:
    code = "from sim.execution.identity import code_hash; print(code_hash())"
    assert _ask(python, tmp_path, "-c", code) == _ask(Path(sys.executable), ROOT, "-c", code)


@pytest.mark.parametrize("scenario", ["mine", "raft/calm", "stack/store-partition"])
def test_in_a_project_with_our_names_all_models_run(scenario: str, python: Path, project: Path) -> None:
    words = [f"scenarios/{scenario}.yaml", "--seeds", "2", "--executor", "process:2"]
    _ask(python, project, "-m", "seedstorm", "sweep", *words)


def test_in_such_a_project_pytest_runs_its_scenarios_and_no_others_files(python: Path, project: Path) -> None:
    said = _ask(python, project, "-m", "pytest", "-q", "-W", "error", "-p", "no:cacheprovider")
    assert "2 passed" in said


def test_in_such_a_project_a_run_has_a_page_and_an_explanation(python: Path, project: Path) -> None:
    _ask(python, project, "-m", "seedstorm", "run", "scenarios/mine.yaml")
    _ask(python, project, "-m", "seedstorm", "replay", "runs/mine/1")
    _ask(python, project, "-m", "seedstorm", "report", "scenarios/mine.yaml", "--out", "page.html")
    assert "<html" in (project / "page.html").read_text("utf-8")
