"""Golden fingerprints: they change only with a reason, and never between processes, hash seeds or Python versions."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests import golden

ROOT = Path(__file__).parents[1]
FILE = "scenarios/raft/partition.yaml"


def fingerprint(python: str, hash_seed: str) -> str:
    done = subprocess.run(
        [python, "-m", "sim", "run", FILE, "--seed", "7", "--json", "--no-save"],
        check=False,
        capture_output=True,
        text=True,
        cwd=ROOT,
        env=os.environ | {"PYTHONHASHSEED": hash_seed},
    )
    return str(json.loads(done.stdout)["fingerprint"])


def pythons() -> list[str]:
    """Other versions of Python that have what Seedstorm needs: named in SEEDSTORM_PYTHONS, or on the path."""
    named = os.environ.get("SEEDSTORM_PYTHONS", "").split(os.pathsep)
    found = [shutil.which(f"python3.{minor}") or "" for minor in range(11, 20)]
    able, own = [], sys.version_info.minor
    for python in filter(None, [*named, *found]):
        needed = [
            python,
            "-c",
            f"import sys, simpy, msgspec, pydantic, yaml; sys.exit(sys.version_info.minor == {own})",
        ]
        if subprocess.run(needed, check=False, capture_output=True).returncode == 0:
            able.append(python)
    return able


@pytest.mark.always
def test_hash_seeds_and_processes_do_not_matter() -> None:
    assert len({fingerprint(sys.executable, hash_seed) for hash_seed in ("1", "2")}) == 1


def test_versions_of_python_do_not_matter() -> None:
    others = pythons()
    if not others:
        give_up = pytest.fail if "SEEDSTORM_NEEDS_TOOLS" in os.environ else pytest.skip
        give_up("no other version of Python has Seedstorm's dependencies; name one in SEEDSTORM_PYTHONS")
    assert {fingerprint(python, "3") for python in others} == {fingerprint(sys.executable, "1")}


@pytest.mark.always
@pytest.mark.parametrize("path", golden.SCENARIOS)
def test_a_scenario_keeps_its_fingerprint_unless_there_is_a_reason(path: str) -> None:
    renew = 'python -m tests.golden --why "what makes runs differ"'
    assert golden.fingerprint(path) == golden.read()["fingerprints"][path], f"meant to change? {renew}"


def test_every_change_of_a_fingerprint_has_its_reason() -> None:
    found = golden.read()
    assert found["fingerprints"].keys() == golden.SCENARIOS.keys()
    assert {path for change in found["changes"] for path in change["scenarios"]} == set(golden.SCENARIOS)
    assert all(change["why"].strip() for change in found["changes"])
