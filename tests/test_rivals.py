"""The comparison with other simulators does equal work on each, and reports it honestly. Nothing is installed."""

from dataclasses import replace
from functools import partial
from pathlib import Path

import pytest

from benchmarks.__main__ import ALL, main
from benchmarks.rivals import small_raft, workloads
from benchmarks.rivals.compare import Measurement, lead_over_rivals, simulate, unequal_work
from benchmarks.rivals.interface import Counts, Fault

SIMULATORS = ("seedstorm", "simpy")


def test_two_simulators_do_equal_work() -> None:
    for workload in (workloads.raft, partial(workloads.ping_pong, 20, 100)):
        runs = {name: [simulate(name, workload, seed) for seed in range(6)] for name in SIMULATORS}
        assert runs["simpy"][0].delivered > 300
        assert unequal_work({name: Measurement(runs=counts) for name, counts in runs.items()}) == []


@pytest.mark.parametrize("simulator", SIMULATORS)
def test_raft_commits_nothing_while_a_majority_is_down(simulator: str) -> None:
    outage = Fault("crash", 1, 11_900, ["n1", "n2", "n3"], [])
    counts = simulate(simulator, lambda seed: replace(workloads.raft(seed), faults=[outage]), 1)
    assert (counts.commits, counts.starts) == (0, 8)
    assert simulate(simulator, workloads.raft, 1).commits > 50


@pytest.mark.parametrize("simulator", SIMULATORS)
def test_a_partition_exposes_a_quorum_that_is_too_small(simulator: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(small_raft, "MAJORITY", 2)
    split = Fault("partition", 1, 5000, ["n1", "n2"], ["n3", "n4", "n5"])
    with pytest.raises(AssertionError, match="two leaders"):
        simulate(simulator, lambda seed: replace(workloads.raft(seed), faults=[split]), 1)


def test_unequal_work_is_reported() -> None:
    results = {"seedstorm": Measurement(runs=[Counts(100)]), "simloop": Measurement(runs=[Counts(110)])}
    assert unequal_work(results) == ["unequal work: delivered is 110.0 on simloop but 100.0 on seedstorm"]


def test_the_lead_is_that_over_the_fastest_rival() -> None:
    results = {"seedstorm": Measurement([1]), "slow": Measurement([20]), "fast": Measurement([9])}
    assert lead_over_rivals(results, ["slow", "fast"]).endswith(" 9.0 times as fast as the fastest rival, fast.")


def test_nothing_is_installed_by_default_or_without_python(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert "rivals" not in ALL
    assert main(["rivals", "--python", str(tmp_path / "missing"), "--cache", str(tmp_path)]) == 4
    assert "expected Python 3.12 or newer" in capsys.readouterr().err
    assert not list(tmp_path.iterdir())
