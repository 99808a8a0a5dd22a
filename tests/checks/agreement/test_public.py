"""The consensus checks as users see them: the exports, the example of their page, evidence and subclasses."""

import os
import re
import subprocess
import sys
from pathlib import Path

from sim import Emitted, agreement
from sim.agreement import Decided, Proposed, WeakValidity
from tests.checks.agreement.runs import verdict

ROOT = Path(__file__).parents[3]
PAGE = (ROOT / "docs" / "consensus-checks.md").read_text()


def sweep_example(folder: Path, page: str) -> subprocess.CompletedProcess[str]:
    for name, text in re.findall(r"`(\w+\.\w+)`:\n\n```\w+\n(.*?)```", page, re.DOTALL):
        (folder / name).write_text(text)
    command = [sys.executable, "-m", "sim", "sweep", "smallest.yaml", "--seeds", "10", "--jobs", "1"]
    environment = os.environ | {"PYTHONPATH": str(ROOT), "COLUMNS": "200"}
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)


def test_the_bug_of_the_example_is_found(tmp_path: Path) -> None:
    result = sweep_example(tmp_path, PAGE)
    assert result.returncode == 1, result.stdout + result.stderr
    assert re.search(r"agreement.*in instance", result.stdout), result.stdout


def test_the_repaired_example_passes(tmp_path: Path) -> None:
    result = sweep_example(tmp_path, PAGE.replace(" // 2 + 1", ""))
    assert result.returncode == 0, result.stdout + result.stderr


def test_every_check_and_event_is_exported_and_documented() -> None:
    source = "".join(file.read_text() for file in (ROOT / "sim" / "checks" / "agreement").glob("*.py"))
    defined = set(re.findall(r"class (\w+)\((?:ConsensusInvariant|Event)\)", source))
    documented = {getattr(agreement, name).__name__ for name in agreement.__all__ if f"`{name}`" in PAGE}
    assert defined == documented - {"Group", "ConsensusInvariant"}


def test_the_evidence_is_the_conflicting_events() -> None:
    rows = (1, "n1", Decided(1, "a")), (2, "n2", Decided(2, "a")), (3, "n3", Decided(1, "b"))
    assert verdict(agreement.Agreement(), *rows).evidence == (1, 3)


def test_a_subclass_can_filter_in_fold_or_narrow_watches() -> None:
    class Filtering(WeakValidity):
        def fold(self, emitted: Emitted) -> None:
            if emitted.node != "n1":
                super().fold(emitted)

    class Narrow(WeakValidity):
        watches = (Decided,)

    rows = (1, "n1", Proposed(1, "a")), (2, "n2", Decided(1, "a"))
    assert [verdict(check(), *rows).status for check in (WeakValidity, Filtering, Narrow)] == ["pass", "fail", "fail"]
