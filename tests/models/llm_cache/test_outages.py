"""Late messages, lost disks and dead nodes."""

from pathlib import Path
from unittest.mock import Mock

import pytest

from models.llm_cache.clients.client import PartialAnswer
from models.llm_cache.events import EngineStarted, LoadReported
from models.llm_cache.invariants.liveness import BalancedLiveness
from models.llm_cache.protocol.messages import Answer, Chunk, Cleared, Generate, Origin
from models.llm_cache.protocol.routing.feed import FeedConsumer
from models.llm_cache.settings import Settings
from sim import MS, SECOND, Emitted, Run, RunRecord, load, run
from sim.checks.history import History
from sim.checks.impact import Effect, Impact
from sim.checks.timeline import FaultSpan

SCENARIOS = Path(__file__).parents[3] / "scenarios/llm_cache"


def ran(name: str, *overrides: str) -> Run:
    return run(load(SCENARIOS / f"{name}.yaml", overrides))


def test_a_node_that_ran_with_its_clock_ahead_is_heard_after_it_lost_its_disk() -> None:
    faults = (
        "faults=[{at: 1s, for: 2s, clock: {nodes: n3, jump: 1h}}, {at: 2s, for: 100ms, crash: {nodes: n3}},"
        " {at: 5s, for: 100ms, crash: {nodes: n3, disk: wipe}}]"
    )
    assert ran("wiped-engine", faults, "duration=70s", "settle=62s").failed == ()


@pytest.mark.parametrize("node", ["n1", "n3"])
def test_guessed_index_entries_do_not_survive_a_restart(node: str) -> None:
    settings = ('feed="off"', "snapshot_every=1", "traffic.arrivals=closed")
    crash = f"faults=[{{at: 2s, for: 10ms, crash: {{nodes: {node}}}}}]"
    overrides = (f"systems.llm.parameters.{setting}" for setting in settings)
    assert ran("calm", *overrides, crash, "systems.llm.nodes=3", "duration=3s", "settle=0s").failed == ()


def test_a_snapshot_cannot_date_old_entries_after_the_cache_was_cleared() -> None:
    view = Mock(epoch=1, serial=4, out_of_order={})
    FeedConsumer(Mock()).receive(view, Cleared(epoch=1, serial=5))
    assert view.serial == 4


def begun() -> PartialAnswer:
    """A client that has some tokens of version 1 and listens to n1."""
    receiving = PartialAnswer()
    receiving.text, receiving.version = bytes(8), 1
    receiving.switch_router("n1")
    return receiving


def test_a_client_takes_a_new_stream_only_if_it_continues_its_text() -> None:
    receiving = begun()
    assert not receiving.accept_chunk("n1", Chunk("r", "a", 1, 0, bytes(8), 1))
    assert not receiving.accept_chunk("n1", Chunk("r", "b", 1, receiving.position, bytes(8), 2))
    assert receiving.accept_chunk("n1", Chunk("r", "c", 1, receiving.position, bytes(8), 1))


def test_a_client_asks_again_if_another_version_began_after_it_had_asked() -> None:
    asked = Generate("r", Origin("t", "m", "", 0), "s", bytes(8), 10)
    assert begun().has_version_conflict(asked, Answer("r", "DONE", "", bytes(16), 2))
    assert not begun().has_version_conflict(asked, Answer("r", "DONE", "", bytes(16), 1))


def test_a_request_is_not_retried_on_the_engine_that_has_begun_to_drain() -> None:
    changes = ("systems.llm.parameters.attempts_max=2", "network.latency=1ms..5ms")
    scenario = load(SCENARIOS / "rollout-before-the-first-token.yaml", changes)
    assert [run(scenario, seed).failed for seed in range(1, 7)] == [()] * 6


@pytest.mark.parametrize(
    ("effect", "since_ms", "until_ms", "fails"),
    [
        ("paused", 20_000, 20_050, True),
        ("paused", 10_000, 30_000, False),
        ("down", 1_000, 2_000, True),
        ("down", 20_000, 20_050, False),
    ],
)
def test_a_fault_excuses_only_as_much_overload_as_it_explains(
    effect: Effect, since_ms: int, until_ms: int, fails: bool
) -> None:
    """One of three engines has all the load for 40s, and 30s are tolerated."""
    check, engines = BalancedLiveness(Settings()), ("n1", "n2", "n3")
    for engine in engines:
        check.observe(Emitted(0, engine, 1, 0, EngineStarted(1, 1, "m", 1, 1, 0)))
    for second in range(41):
        check.observe(Emitted(second * SECOND, "n1", 1, second + 1, LoadReported(9, 0, 0, 0, 0, 0)))
    fault = FaultSpan("", since_ms * MS, until_ms * MS, targets=("n2",), impact=Impact((effect,)))
    verdict = check.conclude(RunRecord(History(), 30 * SECOND, 900 * SECOND, 1, engines, (), (fault,)))
    assert (verdict.variant == "unbalanced") == fails
