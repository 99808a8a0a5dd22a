"""A proposal for the in-sync replica set (ISR) vouches only for the incarnation of a follower that has caught up."""

from models.smartsearch.events import FollowerEpochChanged, IsrChanged, IsrProposed, Recovered
from reports.recording import recording_of
from sim import MS, run
from sim.scenario.loader import load_text

SCENARIO = """
version: 1
name: two-fetches
duration: 2s
settle: 0s
systems:
  log: {model: smartsearch, nodes: 5, parameters: {only_log: true, partitions: 1}}
network: {latency: 1ms}
workload:
  - {system: log, operations: [{at: 200ms, client: c1, append: [k0, a]}]}
faults:
  - {at: 500ms, for: 50ms, crash: {nodes: n2, disk: keep}}  # n2 leaves the ISR, but keeps its log
  - {at: 540ms, for: 70ms, hold: {from: n2, to: n1, messages: Fetch}}
  - {at: 600ms, for: 200ms, pause: {nodes: n1}}
  - {at: 650ms, for: 50ms, crash: {nodes: n2, disk: wipe}}
"""


def test_an_isr_proposal_keeps_the_broker_epoch_of_the_fetch_that_caused_it() -> None:
    """A paused leader wakes up to two fetches of n2: one at the log end, and one from after a restart with no log."""
    result = run(load_text(SCENARIO, "two-fetches.yaml"), 1)
    emitted = recording_of(result).emitted
    starts = [one.event for one in emitted if one.node == "n2" and isinstance(one.event, Recovered)]
    assert [start.end for start in starts if start.partition == 0] == [0, 1, 0]
    proposed, restarted, *decisions = (
        one.event
        for one in emitted
        if isinstance(one.event, IsrProposed | FollowerEpochChanged | IsrChanged)
        and one.event.partition == 0
        and one.t_ns >= 800 * MS
        and one.event != FollowerEpochChanged(0, "n2", 1, 2)  # the first restart
    )
    assert proposed == IsrProposed(0, 2, ("n1", "n3", "n2"))
    assert restarted == FollowerEpochChanged(0, "n2", 2, 3)
    # The controller rejects this proposal. It accepts the next one, which follows when n2 has caught up again.
    assert ["n2" in decision.isr for decision in decisions if isinstance(decision, IsrChanged)] == [False, True]
    assert result.failed == ()
