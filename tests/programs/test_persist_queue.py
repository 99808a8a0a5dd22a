"""The job that persist-queue loses is found, and is not lost with the one condition changed."""

from pathlib import Path

from sim import load, run

BUG = Path(__file__).parents[2] / "scenarios" / "known_bugs" / "persist-queue-put.yaml"


def test_a_job_that_nobody_has_done_is_lost_if_another_is_handed_in() -> None:
    assert run(load(BUG)).as_expected


def test_it_is_not_if_only_finished_jobs_leave_the_disk() -> None:
    repaired = ("systems.jobs.parameters.main=persist_queue_jobs:repaired", "expect=pass")
    assert run(load(BUG, repaired)).verdict == "pass"
