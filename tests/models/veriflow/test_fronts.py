"""Fronts that lose the store: loops follow another, and jobs go on."""

from pathlib import Path

from models.veriflow.events import JobState
from reports.recording import recording_of
from sim import SECOND, Run, load, run

ROOT = Path(__file__).parents[3]


def test_jobs_run_while_one_of_two_fronts_is_cut_off_from_the_store() -> None:
    found = run(load(str(ROOT / "scenarios/veriflow/front-cut.yaml"), ("duration=40s", "settle=5s", "faults=[]")), 1)
    assert _first_run(found) < 13 * SECOND
    disconnect = "faults=[{at: 5s, for: 30s, partition: {groups: [[n2], [n1]]}}]"
    found = run(load(str(ROOT / "scenarios/veriflow/front-cut.yaml"), ("duration=40s", "settle=5s", disconnect)), 1)
    assert _first_run(found) < 13 * SECOND


def _first_run(found: Run) -> int:
    report_serial = recording_of(found).emitted
    return next(
        one.t_ns for one in report_serial if isinstance(one.event, JobState) and one.event.job.state == "RUNNING"
    )
