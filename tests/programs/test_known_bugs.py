"""The bugs of redis-py, APScheduler and ZODB show, and do not with the version or option that repairs them."""

import subprocess
import sys
from pathlib import Path

import pytest

from sim import load, run
from tests.campaign import soak_only
from tests.programs.playing import play, printed

BUGS = Path(__file__).parents[2] / "scenarios" / "known_bugs"


@pytest.mark.parametrize(
    ("name", "remedy"),
    [
        ("redis-py-retry", "systems.lists.parameters.client=redis_clients:ListsWithoutRetry"),
        ("apscheduler-store-error", "systems.jobs.parameters.main=apscheduler_batches:repaired"),
    ],
)
def test_the_bug_shows_unless_its_condition_is_changed(name: str, remedy: str) -> None:
    assert run(load(BUGS / f"{name}.yaml")).as_expected
    assert run(load(BUGS / f"{name}.yaml", (remedy, "expect=pass"))).verdict == "pass"


def test_the_current_redis_py_keeps_the_reply_of_a_cancelled_call_from_the_next() -> None:
    result = run(load(BUGS / "redis-py-cancel.yaml", ("expect=pass",)))
    assert (result.verdict, result.counts.ok, result.counts.unknown) == ("pass", 3, 1)


def install(folder: Path, monkeypatch: pytest.MonkeyPatch, *requirements: str) -> None:
    subprocess.run([sys.executable, "-m", "pip", "install", "--quiet", "--target", folder, *requirements], check=True)
    monkeypatch.syspath_prepend(folder)


@soak_only
def test_redis_py_4_5_1_does_not(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    install(tmp_path / "site-packages", monkeypatch, "redis==4.5.1")
    assert run(load(BUGS / "redis-py-cancel.yaml")).as_expected


@soak_only
@pytest.mark.parametrize(("version", "is_stale"), [("5.5.1", True), ("6.4", False)])
def test_a_race_leaves_a_stale_cache_in_zodb(
    version: str, is_stale: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The bug is https://github.com/zopefoundation/ZODB/issues/290."""
    install(tmp_path / "site-packages", monkeypatch, f"ZODB=={version}", "setuptools==69.5.1")
    counts = [printed(play(module="zodb_race", seed=seed, duration="20s"))[-1].split() for seed in range(10)]
    assert {reads for _, reads in counts} == {"600"}
    assert any(int(stale) for stale, _ in counts) == is_stale
