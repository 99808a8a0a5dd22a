"""Saves a minimised failure as a scenario file that is expected to fail, and as a pytest regression test."""

import os
import re
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from sim.explore.case import SeededScenario
from sim.explore.failure import CRASH_CHECK
from sim.explore.shrunk import Shrunk
from sim.faults import FAULTS
from sim.output.files import write_atomically
from sim.scenario.folders import engine_seen_from
from sim.scenario.yaml_writer import visible, write_scenario
from sim.world.units import format_count, format_ns

_COMMENT_WIDTH = 112


@dataclass(frozen=True)
class SavedFiles:
    """The files that were written. `test` is None if no test was requested."""

    scenario: Path
    test: Path | None


def save_regression(shrunk: Shrunk, folder: Path, tests: Path | None) -> SavedFiles:
    """Write `<name>.yaml` into `folder` and `test_<name>.py` into `tests`. May raise OSError."""
    name = _name(shrunk)
    folder.mkdir(parents=True, exist_ok=True)
    case = with_name_and_seed(shrunk.case, name)
    path, text = _unused_path(
        folder, name, lambda candidate: scenario_text(shrunk, with_name_and_seed(shrunk.case, candidate), folder)
    )
    write_atomically(path, text.encode())
    if tests is None:
        return SavedFiles(path, None)
    tests.mkdir(parents=True, exist_ok=True)
    test = tests / f"test_{path.stem.replace('-', '_').replace('.', '_')}.py"
    write_atomically(test, pytest_text(shrunk, with_name_and_seed(case, path.stem), engine_seen_from(tests)).encode())
    return SavedFiles(path, test)


def with_name_and_seed(case: SeededScenario, name: str) -> SeededScenario:
    """Write `name` and the case's seed into the scenario, and remove its empty sections."""
    sections = {
        key: value for key, value in case.data.items() if value not in ([], {}) and (key, value) != ("settle", "0s")
    }
    return case.with_data({**sections, "name": name, "seed": case.seed})


def _unused_path(folder: Path, name: str, text_of: Callable[[str], str]) -> tuple[Path, str]:
    """Try name, name-2, ... until the file is missing or already has the same text. Return its path and text."""
    number = 1
    while True:
        candidate = name if number == 1 else f"{name}-{number}"
        path, text = folder / f"{candidate}.yaml", text_of(candidate)
        if not path.exists() or path.read_bytes() == text.encode():
            return path, text
        number += 1


def _name(shrunk: Shrunk) -> str:
    origin = str(shrunk.case.data["name"])
    return re.sub(r"[^A-Za-z0-9_.-]+", "-", f"{origin}-{shrunk.kind.check}")


def scenario_text(shrunk: Shrunk, case: SeededScenario, folder: Path | None = None) -> str:
    """Return the scenario as YAML, with a comment that describes the failure."""
    return write_scenario(case.data, [*_schema_line(folder), *header_lines(shrunk)], dict(shrunk.duration_notes))


def _schema_line(folder: Path | None) -> list[str]:
    """Return the comment that points editors to schema.json, if the folder or an ancestor has one."""
    for ancestor in () if folder is None else (folder.resolve(), *folder.resolve().parents):
        schema = ancestor / "schema.json"
        if schema.is_file():
            assert folder is not None, "the loop runs only if a folder was given"
            return [f"yaml-language-server: $schema={Path(os.path.relpath(schema, folder.resolve())).as_posix()}"]
    return []


def header_lines(shrunk: Shrunk) -> list[str]:
    """Describe how the failure was found and shrunk. Then list its faults and its violation."""
    before, after = shrunk.size_before, shrunk.size_after
    faults, nodes = format_count(before.faults, "fault"), format_count(before.nodes, "node")
    size = f"{faults}, {nodes}, {format_ns(before.duration_ns)}"
    end = "" if shrunk.is_minimal else "; it may shrink further"
    origin = f"Found by: {shrunk.found_by}; shrunk from {size} in {shrunk.runs} runs{end}."
    lines = _wrapped(origin)
    if shrunk.result is not None:
        for fault in shrunk.result.fired:
            until = "" if fault.heal_ns is None else f" to {format_ns(fault.heal_ns)}"
            targets = fault.effect if FAULTS[fault.kind].described_by_effect else ", ".join(fault.targets)
            lines += _wrapped(f"{format_ns(fault.inject_ns)}{until}: {fault.kind} {targets} ({fault.id})")
    if not after.faults:
        lines += _wrapped(
            f"No fault is needed{f', but {shrunk.network_description}' if shrunk.network_description else ''}."
        )
    return lines + _wrapped(f"{shrunk.kind.check}: {shrunk.run_summary.detail}")


def _wrapped(text: str) -> list[str]:
    lines = [""]
    for word in text.replace("\n", " ").split():
        if lines[-1] and len(lines[-1]) + len(word) >= _COMMENT_WIDTH:
            lines.append("")
        lines[-1] = f"{lines[-1]} {word}".strip()
    return lines


_TEST = '''"""{title}

{description}
"""

from {engine} import run
from {engine}.scenario.loader import load_text

SCENARIO = r"""
{scenario}"""


def test_{function}() -> None:
    result = run(load_text(SCENARIO))
    if result.expect == "pass":
        assert not result.failed, f"the bug is there: {{result.failed[0].detail}}"
    else:
        advice = "if the bug is fixed, write `expect: pass` in SCENARIO above and in {name}.yaml"
        assert result.as_expected, f"{check} is not violated: {{advice}}"
'''

_CRASH_TEST = '''"""{title}

{description}
"""

import pytest

from {engine} import run
from {engine}.scenario.loader import load_text
from {engine}.world.crash_site import ModelCrash

SCENARIO = r"""
{scenario}"""
FIXED = False


def test_{function}() -> None:
    if FIXED:
        assert not run(load_text(SCENARIO)).failed
        return
    with pytest.raises(ModelCrash):
        run(load_text(SCENARIO))
        pytest.fail("the model no longer raises: if the bug is fixed, write `FIXED = True`")
'''


def pytest_text(shrunk: Shrunk, case: SeededScenario, engine: str = "sim") -> str:
    """Return the source of a test that imports the simulator under the name `engine`.

    The test lists its faults explicitly, so changes to how faults are drawn do not affect it.
    """
    name = str(case.data["name"])
    return (_CRASH_TEST if shrunk.kind.check == CRASH_CHECK else _TEST).format(
        title=f"A known bug: {name}.",
        description="\n".join(map(visible, header_lines(shrunk))).replace('"""', "'''").replace("\\", "/"),
        scenario=write_scenario(case.data),
        function=re.sub(r"\W", "_", name),
        name=name,
        check=shrunk.kind.check,
        engine=engine,
    )
