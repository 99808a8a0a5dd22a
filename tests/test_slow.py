"""Each test runs in `make test`, in continuous integration or at night, and a slow one that is not listed is named."""

import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.slow import TURNS, Stopwatch, read_list

ROOT = Path(__file__).parents[1]
TESTS = """
import pytest

def test_quick(): pass
def test_slow(): pass
def test_very_slow(): pass

@pytest.mark.nightly
def test_marked(): pass

@pytest.mark.always(only_in_ci=True)
def test_guard(): pass

def test_unlisted(request):
    request.node.stopwatch.own_s -= 60
"""
LISTED = (
    "2 test_it.py::test_slow\n50 test_it.py::test_very_slow\n2 test_it.py::test_marked\n50 test_it.py::test_guard\n"
)


@pytest.fixture
def run(tmp_path):
    (tmp_path / "tests").mkdir()
    (tmp_path / "tests" / "slow.txt").write_text(LISTED)
    (tmp_path / "test_it.py").write_text(TESTS)

    def run(*options, **variables):
        command = [sys.executable, "-P", "-m", "pytest", "-p", "tests.slow", "-rp", "test_it.py", *options]
        variables |= {"PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
        out = subprocess.check_output(command, cwd=tmp_path, env=variables, text=True)
        return re.findall(r"PASSED test_it.py::test_(\w+)", out), out

    return run


def test_slow_tests_are_left_out_locally_and_an_unlisted_one_is_named(run):
    passed, out = run()
    assert passed == ["quick", "unlisted"]
    assert re.findall(r"--record-slow: (\S+)", out) == ["test_it.py::test_unlisted"]


def test_the_samples_of_continuous_integration_cover_each_nightly_test_once(run):
    passed = [name for turn in range(TURNS) for name in run(CI="true", SEEDSTORM_TURN=str(turn))[0]]
    assert [passed.count(name) for name in ("slow", "very_slow", "marked", "guard")] == [TURNS, 1, 1, TURNS]


def test_a_nightly_run_has_all_tests_and_can_record_their_times(run, tmp_path):
    assert len(run("--record-slow", SEEDSTORM_NIGHTLY="1")[0]) == 6
    recorded = read_list(tmp_path)
    assert (recorded["test_it.py::test_unlisted"] >= 60, "test_it.py::test_very_slow" in recorded) == (True, False)


def test_the_list_names_only_tests_that_exist():
    functions = {tuple(name.partition("[")[0].split("::")[:2]) for name in read_list(ROOT)}
    assert [(file, name) for file, name in sorted(functions) if name not in (ROOT / file).read_text()] == []


def test_a_child_that_has_served_earlier_tests_is_not_charged_to_the_test_that_reaps_it():
    stopwatch = Stopwatch()
    stopwatch.children_s -= 300
    assert stopwatch.cost_s() < 10
