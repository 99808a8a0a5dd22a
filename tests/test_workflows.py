"""actionlint accepts our GitHub workflow, and the one that the manual gives to users."""

import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[1]


@pytest.mark.parametrize("name", [".github/workflows/ci.yml", "docs/pytest.md"])
def test_actionlint_accepts_the_workflow(name):
    if shutil.which("actionlint") is None:
        (pytest.fail if "SEEDSTORM_NEEDS_TOOLS" in os.environ else pytest.skip)("actionlint is not installed")
    text = (ROOT / name).read_text()
    if name.endswith(".md"):
        (text,) = re.findall(r"(?s)```yaml\n(name: seedstorm\n.*?)```", text)
    done = subprocess.run(["actionlint", "-"], input=text, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
