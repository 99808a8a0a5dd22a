"""Every notebook runs from its first cell to its last, asks and answers, and is the same as its text."""

import ast
import re
from collections.abc import Iterator
from pathlib import Path

import jupytext
import nbformat
import pytest
from jupyter_client.manager import KernelManager
from nbclient import NotebookClient

import sim
import sim.checks
from notebooks.__main__ import digest_of, small
from reports import figures, frames
from tests.programs.linux.running import needs_linux
from tests.programs.services.running import needs_pipeline, needs_servers

ROOT = Path(__file__).parents[2]
TEXTS = sorted((ROOT / "notebooks").glob("[0-9]*.py"))
MARKS = {"12_a_real_service": [needs_linux, needs_servers], "14_the_real_pipeline": [needs_pipeline]}
RUN = [pytest.param(text, id=text.stem, marks=MARKS.get(text.stem, ())) for text in TEXTS]
FACES = {"sim": sim, "sim.checks": sim.checks, "reports.figures": figures, "reports.frames": frames}
PUBLIC = {"sim", "sim.checks", "sim.agreement", "reports"}


@pytest.fixture(scope="session")
def kernel() -> Iterator[KernelManager]:
    """One kernel for all: a process that has imported everything once. `python -m notebooks` gives each its own."""
    manager = KernelManager()
    yield manager
    if manager.has_kernel:
        manager.shutdown_kernel(now=True)
        manager.cleanup_resources()


@pytest.mark.parametrize("text", RUN)
@pytest.mark.filterwarnings("ignore")  # of the kernel's own machinery
def test_a_notebook_runs_and_its_last_cell_answers(text: Path, kernel: KernelManager) -> None:
    notebook = small(jupytext.read(text))
    notebook.cells.insert(0, nbformat.v4.new_code_cell(f"%reset -f\n%cd -q {ROOT}\n__spec__ = None"))
    client = NotebookClient(notebook, km=kernel, timeout=600, resources={"metadata": {"path": str(ROOT)}})
    try:
        client.execute()
    finally:
        client.kc.stop_channels()
    answer = "".join(one["data"].get("text/markdown", "") for one in notebook.cells[-1].outputs if "data" in one)
    assert answer.startswith("**Answer.**")
    shown = nbformat.read(text.with_suffix(".ipynb"), as_version=4)
    assert digest_of(notebook) == shown.metadata.seedstorm.small_run, f"stale: python -m notebooks {text.stem[:2]}"


def test_outputs_are_stale_if_a_number_differs_and_not_if_a_word_does() -> None:
    def digest(shown: str) -> str:
        output = nbformat.v4.new_output("display_data", {"text/markdown": shown})
        return digest_of(nbformat.v4.new_notebook(cells=[nbformat.v4.new_code_cell(outputs=[output])]))

    assert digest("p99 is 12 ms") == digest("p99 was 12 ms") != digest("p99 is 13 ms")


@pytest.mark.parametrize("text", TEXTS, ids=[text.stem for text in TEXTS])
def test_the_pair_is_in_sync_and_what_is_shown_was_made_by_it(text: Path) -> None:
    source, shown = jupytext.read(text), nbformat.read(text.with_suffix(".ipynb"), as_version=4)
    assert [(cell.cell_type, cell.source) for cell in source.cells] == [(c.cell_type, c.source) for c in shown.cells]
    outputs = [one for cell in shown.cells if cell.cell_type == "code" for one in cell.outputs]
    assert not [one for one in outputs if one.get("name") == "stderr" or one.output_type == "error"]
    assert text.with_suffix(".ipynb").stat().st_size < 700_000


@pytest.mark.parametrize("text", TEXTS, ids=[text.stem for text in TEXTS])
def test_it_checks_before_it_answers(text: Path) -> None:
    cells = jupytext.read(text).cells
    assert any(isinstance(node, ast.Assert) for node in ast.walk(ast.parse(cells[-1].source)))


@pytest.mark.parametrize("text", TEXTS, ids=[text.stem for text in TEXTS])
def test_it_uses_public_names_only(text: Path) -> None:
    for node in ast.walk(ast.parse(text.read_text())):
        if (
            isinstance(node, ast.ImportFrom)
            and node.module
            and node.module.split(".")[0] in ("sim", "reports", "models")
        ):
            assert node.module in PUBLIC or re.fullmatch(r"models\.\w+(\.analysis(\.\w+)?)?", node.module)
            face = FACES.get(node.module)
            assert face is None or all(alias.name in face.__all__ for alias in node.names)
        elif isinstance(node, ast.Import):
            assert not [one.name for one in node.names if one.name.startswith(("models", "benchmarks", "sim.explore"))]
        elif isinstance(node, ast.Attribute):
            assert not (node.attr.startswith("_") and not node.attr.startswith("__"))


def test_the_page_lists_every_notebook_with_its_question() -> None:
    page = (ROOT / "docs" / "notebooks.md").read_text()
    for text in TEXTS:
        asked = re.search(r"\*\*(.+?\?)\*\*", jupytext.read(text).cells[0].source, flags=re.S)
        assert asked is not None
        assert " ".join(asked[1].split()) in page, f"docs/notebooks.md lists {text.name} with its question"
    (code,) = re.findall(r"```python\n(.*?)```", page, flags=re.S)
    assert ast.parse(code)


def test_the_code_of_the_page_runs(monkeypatch: pytest.MonkeyPatch) -> None:
    import matplotlib as mpl
    import matplotlib.pyplot as plt

    mpl.use("Agg")
    monkeypatch.chdir(ROOT)
    (code,) = re.findall(r"```python\n(.*?)```", (ROOT / "docs" / "notebooks.md").read_text(), flags=re.S)
    names: dict[str, object] = {}
    exec(code, names)
    assert getattr(names["run"], "ok", False)
    plt.close("all")


def test_no_output_shows_a_memory_address() -> None:
    """It would differ in every run. A `;` behind the last line of a cell hides its value."""
    assert [text.stem for text in TEXTS if " at 0x" in text.with_suffix(".ipynb").read_text("utf-8")] == []
