"""Where a worker was started does not change a verdict, and a cluster that closes blames no seed."""

import sys
from dataclasses import replace
from pathlib import Path

import pytest

import sim
from sim.cli import main
from sim.execution.identity import current_code_version
from sim.explore.sweeps.spec import SweepSpec
from sim.explore.sweeps.sweep import sweep
from sim.explore.workers.pool import PoolError
from sim.explore.workers.worker import WorkerTask, run_task
from sim.scenario.loader import load_text
from tests.explore.test_killed import quick
from tests.explore.test_results import kept_in

PROGRAM = """
import os, time, sim

def main():
    with sim.operation("put", key="k", arg="True") as op:
        op.ok()
    with sim.operation("get", key="k") as op:
        op.ok(str(os.path.exists("data.txt")))
    time.sleep(1e6)

def idle():
    time.sleep(1e6)
"""
SCENARIO = """version: 1
name: data
duration: 1s
systems:
  p: {model: program, nodes: 1, parameters: {main: "reads_data:main"}}
checks: [linearizable]
"""


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    folder = tmp_path / "project"
    folder.mkdir()
    monkeypatch.chdir(folder)
    monkeypatch.setattr(sys, "path", [*sys.path, str(folder)])
    Path("reads_data.py").write_text(PROGRAM)
    Path("data.txt").touch()
    return folder


def test_a_worker_reads_the_files_of_the_callers_folder_or_refuses(
    project: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    task = WorkerTask(SCENARIO, "data.yaml", (), (), (1,), current_code_version())
    monkeypatch.chdir(project.parent)
    assert [row.outcome for row in run_task(task).rows] == ["pass"]
    assert Path.cwd() == project.parent
    assert "has no folder" in run_task(replace(task, folder=str(project / "absent"))).load_error


@pytest.mark.usefixtures("project")
def test_a_program_without_clients_or_operations_does_not_pass() -> None:
    run = sim.run(load_text(SCENARIO.replace(":main", ":idle").replace("[linearizable]", "[]")))
    assert (run.verdict, run.unknown_reason) == ("unknown", "no check had anything to judge")
    assert [check.check for check in run.checks if check.idle] == ["answers"]


def test_a_failing_program_opens_with_what_it_printed_after_it_is_deleted(project: Path) -> None:
    Path("data.txt").unlink()
    Path("reads_data.py").write_text(PROGRAM.replace("def main():", "def main():\n    print('hello')"))
    Path("data.yaml").write_text(SCENARIO)
    assert main(["run", "data.yaml"]) == 1
    Path("reads_data.py").unlink()
    assert main(["report", "runs/data/1"]) == 0
    assert "n1          | hello" in (project / "runs/data/1/page.html").read_text()


@pytest.mark.filterwarnings("ignore")  # distributed says a lot about a cluster that is gone
def test_a_dask_cluster_that_closes_ends_the_sweep_and_blames_no_seed(tmp_path: Path) -> None:
    distributed = pytest.importorskip("distributed")
    file = tmp_path / "rows.sqlite"
    options = {"n_workers": 1, "threads_per_worker": 1, "dashboard_address": None, "silence_logs": 50}
    with distributed.LocalCluster(**options) as cluster, pytest.raises(PoolError, match=r"has closed; .* --resume"):
        sweep(
            SweepSpec(quick(), range(1, 10_000)),
            f"dask:{cluster.scheduler_address}",
            file,
            lambda progress: cluster.close() if progress.newly_run else None,
        )
    assert {row.outcome for row in kept_in(file)} == {"pass"}
