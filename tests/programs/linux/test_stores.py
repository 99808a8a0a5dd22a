"""Embedded stores fail as their manuals say, and pass with the setting that each scenario names."""

import os
import re
import shlex
import shutil
from pathlib import Path

import pytest

from sim import load, run
from tests.programs.linux.running import needs_linux, output

pytestmark = needs_linux

FOLDER = Path(__file__).parents[3] / "scenarios" / "stores"
IS_INSTALLED = {"sqlite": shutil.which("sqlite3"), "leveldb": os.path.exists("/usr/include/leveldb/c.h")}


@pytest.mark.parametrize("file", sorted(FOLDER.glob("*.yaml")), ids=lambda file: file.stem)
def test_a_scenario_fails_and_passes_with_its_remedy(file: Path) -> None:
    if not IS_INSTALLED[file.stem.partition("-")[0]]:
        (pytest.fail if "SEEDSTORM_NEEDS_TOOLS" in os.environ else pytest.skip)("needs sqlite3 and libleveldb-dev")
    scenario = load(file)
    assert run(scenario).as_expected
    (remedy,) = re.findall(r"^# Passes with: (.*)", scenario.text, re.MULTILINE)
    fixed = run(load(file, tuple(shlex.split(remedy)[1::2])))
    assert (fixed.verdict, output(fixed)[-1]) == ("pass", "verified")
