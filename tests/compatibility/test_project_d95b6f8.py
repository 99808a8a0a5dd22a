"""A user's project from release d95b6f8 still works, without a warning. Never edit `project_d95b6f8/`."""

import os
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).parent
PRINTED_BY_THE_RELEASE = "6f53290627ebfe6526d0dbe0d454181f aa2e4354970aa30bb00fb973e8366b7c 642.625ms\n"


def test_the_project_passes_its_own_tests_with_the_same_fingerprints() -> None:
    done = subprocess.run(
        [sys.executable, "-B", "-W", "error", "check_tickets.py"],
        cwd=HERE / "project_d95b6f8",
        env=os.environ | {"PYTHONPATH": str(HERE.parents[1])},
        capture_output=True,
        text=True,
        check=False,
    )
    assert (done.stdout, done.stderr) == (PRINTED_BY_THE_RELEASE, "")
