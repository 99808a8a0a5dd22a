"""A session that is longer than two heartbeat intervals survives one lost heartbeat, and a consumer's slow start."""

import pytest

from models.smartsearch.events import Generation, Handled, IsrChanged, Rebalancing
from sim import SECOND, Emitted
from sim.execution.running import Running
from sim.scenario.loader import load_text

SCENARIO = """
version: 1
name: lost-heartbeat
duration: 3s
settle: 0s
systems:
  log:
    model: smartsearch
    nodes: 6
    parameters:
      {only_log: true, broker_heartbeat: 100ms, broker_session: 210ms, group_heartbeat: 200ms, group_session: 420ms}
network: {latency: 1ms}
faults: [{at: 2s, for: 500ms, hold: {messages: MESSAGE, from: NODE, count: LOST, drop: true}}]
"""


def expiries(message: str, node: str, lost: int) -> list[Emitted]:
    text = SCENARIO.replace("MESSAGE", message).replace("NODE", node).replace("LOST", str(lost))
    running, changes = Running(load_text(text, "lost-heartbeat.yaml"), 1, keep_trace=False), list[Emitted]()
    running.world.subscribe((IsrChanged, Rebalancing), changes.append)
    running.finish()
    return [change for change in changes if change.t_ns > 2 * SECOND]


@pytest.mark.parametrize(("message", "node"), [("BrokerHeartbeat", "n1"), ("GroupHeartbeat", "n5")])
def test_one_lost_heartbeat_ends_no_session(message: str, node: str) -> None:
    assert expiries(message, node, lost=1) == []
    assert expiries(message, node, lost=3) != []


def generations_and_readers(faults: str, *overrides: str) -> tuple[list[int], list[str]]:
    """Return the group's generations, and the consumer of each handled record. One record arrives at 2s."""
    workload = "workload=[{system: log, operations: [{at: 2s, client: c1, append: [k0, a]}]}]"
    loaded = load_text(SCENARIO, "slow-start.yaml", (workload, f"faults=[{faults}]", *overrides))
    running, events = Running(loaded, 1, keep_trace=False), list[Emitted]()
    running.world.subscribe((Generation, Handled), events.append)
    running.finish()
    generations = [one.event.n for one in events if isinstance(one.event, Generation)]
    return generations, [one.node for one in events if isinstance(one.event, Handled)]


@pytest.mark.parametrize("message", ["FetchPositions", "ListOffsets"])
def test_a_consumer_sends_heartbeats_while_it_looks_for_its_start_position(message: str) -> None:
    lost = f"{{at: 0s, for: 1500ms, hold: {{messages: {message}, from: n5, count: 1, drop: true}}}}"
    generations, readers = generations_and_readers(lost)
    assert (generations, len(readers)) == ([1], 1)


@pytest.mark.parametrize("message", ["FetchPositions", "ListOffsets"])
def test_a_consumer_that_waits_for_its_start_position_counts_as_polling(message: str) -> None:
    lost = f"{{at: 0s, for: 1500ms, hold: {{messages: {message}, from: n5, drop: true}}}}"
    generations, readers = generations_and_readers(lost, "systems.log.parameters.poll_interval=600ms")
    assert (generations, len(readers)) == ([1], 1)


def test_a_start_position_that_arrives_after_its_generation_starts_no_reader() -> None:
    """n5 still waits for the positions of generation 1 when the restart of n6 ends that generation."""
    late = "{at: 0s, for: 1500ms, hold: {messages: Positions, to: n5, count: 1}}"
    restart = "{at: 600ms, for: 10ms, crash: {nodes: n6}}"
    generations, readers = generations_and_readers(f"{late}, {restart}", "systems.log.parameters.request_timeout=2s")
    assert (generations, len(readers)) == ([1, 2], 1)
