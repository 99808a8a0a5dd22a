"""What the README and the pages of checks and models show is what the commands print, and links lead somewhere."""

import re
import subprocess
import sys
import tomllib
from importlib import metadata
from pathlib import Path

import pytest
import yaml
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

from sim.cli import main
from sim.scenario.loader import load, load_text
from tests.readme import PAGE, renewed

ROOT = Path(__file__).parents[1]
README = (ROOT / "README.md").read_text()
PAGES = [ROOT / "README.md", ROOT / "DESIGN.md", ROOT / "CONTRIBUTING.md", *sorted((ROOT / "docs").glob("**/*.md"))]
PAGES += sorted([ROOT / "sim/README.md", *ROOT.glob("sim/*/README.md"), *ROOT.glob("models/*/README.md")])
WALL = re.compile(r"[0-9]+\.[0-9]+s wall")


def blocks(language: str, text: str = README) -> list[str]:
    return re.findall(rf"```{language}\n(.*?)```", text, flags=re.S)


def test_the_planted_bug_looks_as_shown(capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(ROOT)
    shown = next(block for block in blocks("console") if "forgets-vote" in block)
    command, _, output = shown.partition("\n")
    assert main([*command.removeprefix("$ sim ").split(), "--no-save", "--plain"]) == 0
    assert WALL.sub("wall", capsys.readouterr().out) == WALL.sub("wall", output)


def test_the_explained_violation_looks_as_shown(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(ROOT)
    page = (ROOT / "docs" / "checks.md").read_text()
    shown = next(block for block in blocks("console", page) if "raft-stale-read" in block)
    command, *lines = shown.splitlines()
    assert main([*command.removeprefix("$ sim ").split(), "--no-save", "--plain"]) == 0
    printed = capsys.readouterr().out.splitlines()
    assert [line for line in printed if line in lines] == lines


def test_the_four_questions_match_the_tested_page_of_failures() -> None:
    rows = re.findall(r"\? \| `sim run (\S+)` \| `(\S+)` \| `(\S+)` \|", README)
    failures = (ROOT / "docs" / "failures.md").read_text()
    assert len(rows) == 4
    for file, check, mutant in rows:
        seed = load(ROOT / file).scenario.seed
        assert f"`sim run {file} --seed {seed}` | `{check}` | `--set systems.stack.mutant={mutant}`" in failures


def test_the_scenario_of_the_readme_is_the_one_that_the_tests_run() -> None:
    (text,) = blocks("yaml")
    assert load_text(text, "first.yaml").scenario.name == "first"
    shipped = yaml.safe_load((ROOT / "scenarios/stack/first.yaml").read_text())
    assert yaml.safe_load(text) == {key: value for key, value in shipped.items() if key not in ("name", "about")}


@pytest.mark.parametrize("page", PAGES, ids=lambda page: str(page.relative_to(ROOT)))
def test_links_lead_somewhere(page: Path) -> None:
    for link in re.findall(r"\]\(([^)#:]+)(?:#[^)]*)?\)", page.read_text()):
        assert (page.parent / link).exists(), link


def test_the_picture_of_layers_and_the_table_of_models_are_what_the_code_says() -> None:
    page = PAGE.read_text()
    assert renewed(page) == page, "python -m tests.readme writes them again"


def installed_by(requirement: str) -> set[str]:
    """Return the distributions that pip installs for a requirement on this project."""
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
    own = {"": project["dependencies"], **project["optional-dependencies"]}
    seen, pending = set(), [Requirement(requirement)]
    while pending:
        wanted = pending.pop()
        for name, extra in {(canonicalize_name(wanted.name), extra) for extra in ("", *wanted.extras)} - seen:
            seen.add((name, extra))
            found = (line for distribution in metadata.distributions(name=name) for line in distribution.requires or ())
            needs = map(Requirement, own[extra] if name == "seedstorm" else found)
            pending += [need for need in needs if need.marker is None or need.marker.evaluate({"extra": extra})]
    return {name for name, _ in seen}


def test_the_install_line_is_enough_for_the_python_examples(tmp_path: Path) -> None:
    installed = installed_by(re.search(r"pip install '(seedstorm\S*) @", README)[1])
    absent = [
        module
        for module, distributions in metadata.packages_distributions().items()
        if installed.isdisjoint(map(canonicalize_name, distributions))
        and module not in sys.stdlib_module_names
        and not (ROOT / module).is_dir()
    ]
    assert "selenium" in absent
    assert blocks("python")
    (tmp_path / "first.yaml").write_text(blocks("yaml")[0])
    hide = f"import sys; sys.path.insert(0, {str(ROOT)!r}); sys.modules.update(dict.fromkeys({absent}))"
    subprocess.run([sys.executable, "-c", "\n".join([hide, *blocks("python")])], cwd=tmp_path, check=True)
