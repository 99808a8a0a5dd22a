"""A user's project from release 0.1.0 still works. Never edit `project/`: it comes from that release and its docs."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

HERE = Path(__file__).parent


@pytest.fixture
def project(tmp_path: Path) -> Path:
    return Path(shutil.copytree(HERE / "project", tmp_path / "project"))


def sim(project: Path, arguments: str) -> subprocess.CompletedProcess[str]:
    environment = os.environ | {"PYTHONPATH": str(HERE.parents[1]), "COLUMNS": "200"}
    command = [sys.executable, "-m", "sim", *arguments.split()]
    return subprocess.run(command, cwd=project, env=environment, capture_output=True, text=True, check=False)


@pytest.mark.parametrize(("arguments", "expected"), json.loads((HERE / "runs.json").read_text()).items())
def test_a_scenario_keeps_its_verdict_and_fingerprint(project: Path, arguments: str, expected: str) -> None:
    result = json.loads(sim(project, f"run {arguments} --json").stdout)
    assert f"{result['verdict']} {result['fingerprint']}" == expected


def test_each_old_name_gets_one_warning_line(project: Path) -> None:
    literal = 'workload={"operations":[{"at":"1s","get":"x"},{"at":"2s","get":"x"}]}'
    lines = sim(project, f"run register.yaml --set {literal}").stderr.splitlines()
    assert [line.rpartition("/")[2] for line in lines] == [
        "register.py:7: DeprecationWarning: 'when' is deprecated, use 'node_and_time'",
        "register.py:87: DeprecationWarning: 'elapsed' is deprecated, use 'monotonic'",
    ]


@pytest.mark.parametrize(
    "arguments",
    [
        "replay kept/register/1",
        "check kept/register/1/history.jsonl --spec kv",
        "report kept/register/1 -o page.html",
    ],
)
def test_a_kept_run_opens(project: Path, arguments: str) -> None:
    done = sim(project, arguments)
    assert done.returncode == 0, done.stdout + done.stderr


def test_a_kept_sweep_opens_with_its_failures(project: Path) -> None:
    sim(project, "report kept/raft-forgets-vote/sweep.sqlite -o page.html")
    assert "had voted for n3 in term 1" in (project / "page.html").read_text()


def test_old_names_of_a_shipped_model_give_the_run_of_the_new_names(project: Path) -> None:
    results = []
    for event, check in (("VowSaved", "vow-kept"), ("HardStateSaved", "hard-state-kept")):
        faults = f'faults=[{{"after":"{event}","times":9,"for":"5ms..9ms","crash":{{"nodes":"servers"}}}}]'
        done = sim(project, f'run forgets-vote.yaml --json --set {faults} --set expect={{"violates":"{check}"}}')
        results.append((done.returncode, json.loads(done.stdout)["fingerprint"], done.stderr.count("is deprecated")))
    fingerprint = results[0][1]
    assert results == [(0, fingerprint, 2), (0, fingerprint, 0)]
