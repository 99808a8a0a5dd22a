"""A finding of `sim crash --workload` has what a maintainer needs to confirm it."""

import json
import os
import re
import subprocess
import sys
from dataclasses import fields
from pathlib import Path

import pytest

from sim.explore.crashes.result import CrashResult
from tests.programs.linux.running import needs_linux

pytestmark = needs_linux

REDO = """set -e
apply() { echo new 1<> table; sync table; }
case $1 in
setup) echo old > table; echo new > log;;
load) apply; rm log;;
check) if [ -e log ]; then [ "$(cat table)" = new ] || apply; rm log; fi; [ "$(cat table)" = new ];;
esac
"""


def roles(program):
    verbs = {"setup": "setup", "workload": "load", "check": "check"}
    return [word for role, verb in verbs.items() for word in (f"--{role}", f"{program} {verb}")]


def test_the_fields_of_a_result_have_their_released_order():
    released = ["test", "points", "findings", "coverage", "notes", "undecided", "interrupted"]
    assert [field.name for field in fields(CrashResult) if not field.kw_only] == released


def test_a_finding_in_a_recovery_names_both_crashes_and_numbers_the_calls_of_each_run(sim):
    Path("redo.sh").write_text(REDO)
    (finding,) = json.loads(sim(*roles("sh redo.sh"), "--json")[1])["findings"]
    first, second = finding["crashes"]
    assert [(call["role"], call["number"]) for call in finding["calls"]] == [("workload", 1), ("check", 1)]
    assert [call["text"] for call in finding["recovery_calls"]] == ["unlink(log)"]
    assert first == "the workload is killed after its call 1, write(table)"
    assert second.startswith("the power fails after the recovery's call 1, unlink(log)")


@pytest.mark.parametrize(
    ("workload", "extent"),
    [
        ("printf x >> log; echo 1", "last-commit"),
        (
            "printf xx >> log; sync log; echo 1; echo 2; echo a > t; sync t; mv t log; printf xx >> log",
            "older-data",
        ),
        ("rm log; printf 'a\\n' > t; mv t log", "whole-store"),
    ],
)
def test_a_finding_says_what_was_lost(workload, extent, crash):
    check = "text=$(cat log) && [ $(printf %s $text | tr -cd x | wc -c) -ge $(wc -l) ]"
    (finding,) = crash(workload, check, "echo a > log", faults=("kill", "power-cut"), states=4).findings[:1]
    assert finding.loss.extent == extent


def test_calls_that_leave_an_empty_file_are_one_finding_if_the_error_is_the_same(crash):
    workload = "echo x > a.log; echo x > b.idx; : > a.log; rm a.log"
    check = 'for f in *.*; do [ ! -e $f ] || [ -s $f ] || { echo "cannot open $f: MESSAGE"; exit 1; }; done'
    (finding,) = crash(workload, check.replace("MESSAGE", "file is empty"), faults=("kill",)).findings
    assert len(finding.also) == 2
    different = crash(workload, check.replace("MESSAGE", "bad ${f#*.} header"), faults=("kill",))
    assert len(different.findings) == 2


def test_failures_that_one_sync_would_fix_are_one_finding(crash):
    check = "if read -r line || [ ! -e old ]; then [ -s new ]; fi"
    (finding,) = crash("echo x > new; echo saved; sync .", check, "touch old", faults=("power-cut",)).findings
    assert not finding.also
    (finding,) = crash(
        "echo x > new; rm old; touch old; echo saved", check, "touch old", faults=("power-cut",)
    ).findings
    assert len(finding.also) == 1


def test_a_python_workload_shows_its_frames_and_the_exception_and_its_report_works_alone(sim, tmp_path, monkeypatch):
    Path("store.py").write_text(
        "import sys\n"
        "def save(text):\n"
        "    with open('<b>value', 'w') as file:\n"
        "        file.write(text)\n"
        "if sys.argv[1] != 'check':\n"
        "    save(sys.argv[1])\n"
        "elif not open('<b>value').read():\n"
        "    raise ValueError('```no value')\n"
    )
    monkeypatch.setenv("PATH", f"{os.path.dirname(sys.executable)}:{os.environ['PATH']}")
    status, text = sim(*roles("python store.py"), "--faults", "kill")
    assert status == 1
    assert re.search(r"store.py:3 in save\s+store.py:6 in <module>", text)
    assert "the check exits with status 1: ValueError: ```no value" in text
    report = Path("runs/crash/finding-1/report.md").read_text()
    assert "\\<b\\>value" in report.partition("\n")[0]
    assert "| Seedstorm |" in report
    elsewhere = tmp_path / "elsewhere"
    elsewhere.mkdir()
    (elsewhere / "store.py").write_text(re.search(r"`store.py`:\n\n````text\n(.*?)\n````", report, re.S)[1])
    script = re.search(r"```sh\n(mkdir failing-disk.*?)\n```", report, re.S)[1]
    done = subprocess.run(["sh", "-c", script], cwd=elsewhere, capture_output=True, text=True, check=False)
    assert done.stderr.endswith("ValueError: ```no value\n")


@pytest.mark.parametrize("has_shim", [False, True])
@pytest.mark.parametrize("workload", ["python show.py", "sh show.sh"])
def test_python_is_the_first_one_on_the_path(workload, has_shim, sim, tmp_path, monkeypatch):
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", tmp_path / "project"], check=True)
    Path("show.py").write_text("import sys; sys.exit(sys.prefix)")
    Path("show.sh").write_text("python /app/show.py")
    Path("shims").mkdir()
    for shim in (Path("shims/python"), Path("shims/python3")):
        shim.write_text(f'#!/bin/sh\nexec {tmp_path}/project/bin/python "$@"\n')
        shim.chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path / ('shims' if has_shim else 'project/bin')}:{os.environ['PATH']}")
    assert sim("--workload", workload)[1].endswith(f"status 1: {tmp_path}/project\n")
