"""Five small protocols, written as docs/protocols.md says, each with one bug: of a run that shows it little is left."""

from pathlib import Path

import pytest

from sim import load
from sim.execution.running import run
from sim.explore.failure import failures_of
from sim.explore.shrink import shrink
from sim.explore.traces.causal_trace import causal_trace
from sim.explore.traces.records import records_of, use_type_names_of
from sim.scenario.loader import load_text
from sim.world.trace import decode_records

USERS = Path(__file__).parent / "users"
SEEDS = {"two_phase": 1, "fenced_lock": 31, "queue": 1, "cache": 16, "counter": 1}
"""Protocol -> a seed under which it fails."""


@pytest.mark.parametrize("name", SEEDS)
def test_a_bug_of_a_users_protocol_shrinks_to_a_few_faults_and_operations(name: str) -> None:
    found = shrink(load(USERS / f"user_{name}.yaml"), SEEDS[name])
    assert found.is_minimal
    assert found.kind in failures_of(run(found.case.load(), found.case.seed))
    assert found.size_after.faults <= 3
    assert found.size_after.operations <= 12


def test_a_causal_trace_goes_through_awaited_calls_from_the_clients_operation_to_both_ends() -> None:
    loaded = load(USERS / "user_two_phase.yaml")
    result = run(loaded, SEEDS["two_phase"], keep_trace=True)
    use_type_names_of(loaded.scenario)
    records = records_of(list(decode_records(b"".join(result.trace))), previous_task_steps=result.previous_task_steps)
    told = [record.describe() for record in causal_trace(records, result.failed[0])]
    assert told[0] == "c2 calls transfer#13 of k0 c2.6"
    in_order = [
        "n1 receives Transfer(tx c2.6) from c2",
        "n1 receives Vote(yes yes) from n3",
        "n1: Ended(tx c2.6, commit yes)",
        "Decide(tx c2.6, commit yes) from n1 never reaches n4: lost",
        "n4: Ended(tx c2.6, commit no)",
    ]
    places = [next(at for at, line in enumerate(told) if line.startswith(begin)) for begin in in_order]
    assert places == sorted(places)
    assert len(told) <= 13


RACE = """version: 1
name: race
duration: 1100ms
systems: {main: {model: "user_cache:MODEL", nodes: 2}}
network: {latency: 200us}
workload:
  operations:
    - {at: 1s, client: c3, get: [k]}
    - {at: 1004ms, client: c1, put: [k, new]}
    - {at: 1080ms, client: c1, get: [k]}
faults: [{at: 1s, for: 1ms, link: {from: n2, to: n1, both: false, latency: 6ms}}]
checks: [linearizable]
"""


def test_a_run_that_is_small_is_told_whole() -> None:
    """The late answer that fills the cache with an old value belongs to an operation that the check does not name."""
    loaded = load_text(RACE, str(USERS / "race.yaml"))
    result = run(loaded, keep_trace=True)
    use_type_names_of(loaded.scenario)
    records = records_of(list(decode_records(b"".join(result.trace))), previous_task_steps=result.previous_task_steps)
    told = [record.describe() for record in causal_trace(records, result.failed[0])]
    assert any(line.startswith("n1 receives Value(value None) from n2") for line in told)
