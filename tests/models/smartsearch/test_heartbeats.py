"""A session that is longer than two heartbeat intervals survives one lost heartbeat."""

import pytest

from models.smartsearch.events import IsrChanged, Rebalancing
from sim import SECOND, Emitted
from sim.running import Running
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
