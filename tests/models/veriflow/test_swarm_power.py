"""The swarms find bugs in single steps that would otherwise need a second rare event to do harm."""

from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from models.veriflow import Machine, Runtime
from models.veriflow.protocol.clientlib.informer import Informer
from models.veriflow.protocol.controllers import GarbageCollector, JobController
from models.veriflow.protocol.scheduling.cache import SchedulerCache
from models.veriflow.protocol.storage.tables import Tables
from sim import load, run

SCENARIOS = Path(__file__).parents[3] / "scenarios" / "veriflow"

# Each bug replaces a method, and gets the correct method as its first argument.
BUGS: list[tuple[type, str, Callable[..., Any], str, str]] = [
    (
        Machine,
        "_unclaim",
        lambda unclaim, self, command: unclaim(self, replace(command, uid=0)),
        "quick",
        "commands-exact/wrong-object",
    ),
    (
        Tables,
        "load",
        lambda fill, self, objects, revision, _: fill(self, objects, revision, 0),
        "quick",
        "commands-exact/snapshot-differs",
    ),
    (Informer, "has_no_gap", lambda *_: True, "quick", "caches-consistent/wrong-objects"),
    (
        Runtime,
        "_refusal",
        lambda refusal, self, start: refusal(self, replace(start, devices=())),
        "quick",
        "runtime-safe/failed-device",
    ),
    (
        SchedulerCache,
        "_push",
        lambda push, self, job: push(self, replace(job, spec=replace(job.spec, priority=0))),
        "policy",
        "queue-order/overtaken",
    ),
    (
        JobController,
        "outcome",
        lambda outcome, *args: ("", "") if outcome(*args)[0] == "EVICTED" else outcome(*args),
        "policy",
        "drain-evicts/not-evicted",
    ),
    (
        GarbageCollector,
        "reconcile",
        lambda collect, self, job: collect(self, replace(job, changed_at=0)),
        "policy",
        "jobs-retained/before-ttl",
    ),
]


@pytest.mark.parametrize(("owner", "method", "bug", "swarm", "failure"), BUGS, ids=[bug[-1] for bug in BUGS])
def test_a_swarm_finds_the_broken_step(
    owner: type, method: str, bug: Callable[..., Any], swarm: str, failure: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    correct = getattr(owner, method)
    monkeypatch.setattr(owner, method, lambda *args, **options: bug(correct, *args, **options))
    loaded = load(SCENARIOS / f"{swarm}-swarm.yaml", ("systems.cluster.parameters.collectives=false",))
    verdicts = (verdict for seed in range(1, 21) for verdict in run(loaded, seed).failed)
    assert any(f"{verdict.check}/{verdict.variant}" == failure for verdict in verdicts)


def variants(swarm: str, *overrides: str) -> Iterator[str]:
    loaded = load(SCENARIOS / f"{swarm}-swarm.yaml", ("stop=end", *overrides))
    return (verdict.variant for seed in range(1, 21) for verdict in run(loaded, seed).failed)


def test_an_old_restart_of_the_store_excuses_no_early_deletion(monkeypatch: pytest.MonkeyPatch) -> None:
    collect = GarbageCollector.reconcile
    monkeypatch.setattr(GarbageCollector, "reconcile", lambda self, job: collect(self, replace(job, changed_at=0)))
    assert "before-ttl" in variants("policy", "faults=[{at: 10ms, for: 10ms, crash: {nodes: n1}}]")


@pytest.mark.parametrize(
    "other", ["{at: 10ms, for: 100ms, pause: {nodes: n1}}", "{every: 1s, for: 100ms, pause: {nodes: n6}}"]
)
def test_a_fault_long_ago_or_elsewhere_excuses_no_stop_by_a_restarted_agent(other: str) -> None:
    restarts = "{every: {exponential: 400ms}, for: 30ms..100ms, crash: {nodes: n7}}"
    mutant = "systems.cluster.mutant=stops-before-list"
    assert "stopped-by-restart" in variants("restart", mutant, "duration=10s", f"faults=[{restarts}, {other}]")
