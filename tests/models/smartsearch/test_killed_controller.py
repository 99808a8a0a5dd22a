"""`isr-justified` relies on the event `UncleanElection`, so a killed controller must not store one silently."""

import sim
from models.smartsearch.events import IsrLoaded, UncleanElection
from reports.recording import recording_of
from sim.scenario.loader import load_text

# The controller n4 elects n3 at about 3.7 s. Its stalled disk saves that during a pause, which ends in a kill.
KILLED = """
version: 1
name: killed-controller
duration: 5500ms
settle: 0s
systems:
  log: {model: smartsearch, nodes: 7, parameters: {only_log: true, replica_lag: 500ms, unclean: true}}
network: {latency: 1ms}
workload:
  - {clients: 2, rate: 20/s, keys: 4, mix: {append: 1}, timeout: 2s, until: 3s}
faults:
  - {at: 500ms, for: 3200ms, partition: {isolate: n3}}
  - {at: 3s, for: 2500ms, crash: {nodes: [n1, n2], disk: keep}}
  - {at: 3100ms, disk: {nodes: n4, stall: 1s}}
  - {at: 3900ms, for: 500ms, pause: {nodes: n4}}
  - {at: 4300ms, for: 600ms, crash: {nodes: n4, disk: keep}}
"""


def test_an_unclean_election_that_survives_a_kill_has_its_event() -> None:
    run = sim.run(load_text(KILLED), 1)
    events = [(one.incarnation, one.event) for one in recording_of(run).emitted if one.node == "n4"]
    assert any(life == 2 and isinstance(event, IsrLoaded) and event.leader == "n3" for life, event in events)
    assert any(life == 1 and isinstance(event, UncleanElection) for life, event in events)
    assert "isr-justified" not in [verdict.check for verdict in run.failed]
