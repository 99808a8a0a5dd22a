"""Late messages, lost disks and dead nodes."""

from pathlib import Path

import pytest

from sim import Run, load, run
from sim.scenario.loader import load_text

SCENARIOS = Path(__file__).parents[3] / "scenarios/tyche"


def ran(name: str, *overrides: str) -> Run:
    return run(load(SCENARIOS / f"{name}.yaml", overrides))


P = "systems.serverless.parameters."
BUSY = (P + "functions=[{name: f, load: 100ms, mb: 100, arrivals: {gap: 300ms}}]", "duration=30s", "settle=20s")


@pytest.mark.parametrize("node", ["n1", "n2"])
def test_a_node_that_ran_with_its_clock_ahead_is_heard_after_it_lost_its_disk(node: str) -> None:
    faults = (
        "faults=[{at: 1s, for: 2s, clock: {nodes: X, jump: 1h}}, {at: 2s, for: 100ms, crash: {nodes: X}},"
        " {at: 5s, for: 100ms, crash: {nodes: X, disk: wipe}}]"
    )
    assert ran("wiped-controller", *BUSY, faults.replace("X", node)).failed == ()


def test_a_request_that_arrives_twice_keeps_no_model_under_the_ticket_of_another() -> None:
    twice = "faults=[{at: 0s, link: {from: clients, to: n1, replay: 100%, age: 400ms}}]"
    assert ran("wiped-controller", *BUSY, twice, P + "keep_after=until-drop", P + "overhead=500ms..600ms").failed == ()


def test_models_on_a_dead_worker_raise_no_alarm() -> None:
    dead = "faults=[{at: 6s, if_none: wait, crash: {nodes: 'role:resident', restart: never}}]"
    rare = P + "functions=[{name: f, load: 100ms, mb: 100, arrivals: {process: timer, gap: 4s}}]"
    assert ran("wiped-controller", *BUSY, rare, dead, P + "policy=fixed", P + "fixed=5s").failed == ()


def test_a_saved_window_that_ages_after_a_restart_raises_no_alarm() -> None:
    calls = ", ".join(f"{{at: {ms}ms, client: c{ms}, invoke: f}}" for ms in (1000, 1010, 3000, 4000, 5000))
    silent = P + "functions=[{name: f, load: 100ms, mb: 100, arrivals: {process: silent}}]"
    crash = "faults=[{at: 2s, for: 10ms, crash: {nodes: n1}}]"
    saved = (P + "windows=saved", P + "window=2", f"workload=[{{timeout: 9s, operations: [{calls}]}}]")
    assert ran("wiped-controller", *BUSY, silent, crash, *saved).failed == ()


def test_clients_may_retry_less_often_than_the_default_of_forget() -> None:
    assert ran("wiped-controller", *BUSY, "faults=[]", P + "retry=90s").failed == ()


@pytest.mark.parametrize("fault", ["crash_container", "crash_loading_container", "claim_memory", "slow_disk"])
def test_a_fault_may_fire_while_a_worker_is_paused_before_its_start(fault: str) -> None:
    faults = (
        "faults=[{at: 1s, for: 5s, pause: {nodes: n2}}, {at: 2s, for: 1s, crash: {nodes: n2}},"
        f" {{at: 4s, for: 1s, call: 'models.tyche.faults:{fault}'}}]"
    )
    result = ran("wiped-controller", *BUSY, "systems.serverless.nodes=2", faults)
    assert result.failed == ()


def test_a_dropped_preload_is_not_revived_on_a_worker_that_holds_an_older_copy() -> None:
    """In this seed n3 misses an Unload, and the next request outlasts its keep-alive time on n2."""
    assert run(load(SCENARIOS / "lull-swarm.yaml"), 200096).failed == ()


LOST_REPORTS = """
version: 1
name: lost-reports
duration: 20s
settle: 10s
systems:
  serverless:
    model: tyche
    nodes: 2
    parameters:
      functions:
        - {name: a, user: u1, load: 100ms, mb: 100, arrivals: {gap: 300ms}}
        - {name: b, user: u1, load: 200ms, mb: 200, arrivals: {gap: 300ms}}
      debug_events: true
      keep_after: until-load
      p_load: 50%
      window: 2
      start: 100ms..500ms
      retry: 2s
      forget: 5s
      serve_within: 9s
network: {latency: {lognormal: {median: 1ms, p99: 8ms}}}
faults: [{at: 0s, for: 10s, hold: {from: n2, messages: Dropped, drop: true}}]
"""


def test_a_worker_ignores_the_load_of_a_preload_that_ended_during_its_request() -> None:
    """In this seed a request outlasts its keep-alive time, and the controller still lists an older copy on n2."""
    assert run(load_text(LOST_REPORTS), 68).failed == ()
