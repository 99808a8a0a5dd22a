"""A change by hand leaves the past as it was, and its scenario reproduces the changed run."""

from itertools import pairwise

import pytest

import sim
from sim import MS, Actor, on
from sim.explore.debugger.errors import DebugError
from sim.explore.debugger.session import Session
from sim.explore.debugger.timeline import Timeline
from sim.explore.debugger.what_if import Branch
from sim.scenario.loader import load_text
from sim.world import trace as codes
from tests.explore.debugger.stage import LEASE, SEED, Note, lease, scenario_of

NEMESIS = "nemesis={every: 150ms, for: 200ms..600ms, kinds: {crash: 1, link: 1}, max_down: 1}"


def until(timeline: Timeline, t_ns: int) -> list[str]:
    return [
        record.describe_with_ns() for record in timeline.records if record.t_ns <= t_ns and record.code != codes.FAULT
    ]


@pytest.mark.parametrize("kind", ["drop", "delay", "crash", "seed"])
def test_the_past_stays_and_the_written_scenario_gives_the_changed_run(kind: str) -> None:
    session = Session(Timeline(sim.load(LEASE, (NEMESIS, "faults=[]")), 2))
    before = session.timeline
    sent = next(
        one
        for one in before.messages
        if one.sent_ns > 500 * MS and before.record(one.record or 1).code == codes.DELIVER
    )
    edits = {
        "drop": lambda branch: branch.hold(before, sent, None),
        "delay": lambda branch: branch.hold(before, sent, 30 * MS),
        "crash": lambda branch: branch.crash("n1", sent.sent_ns - 1, 100 * MS, "torn"),
        "seed": lambda branch: branch.reseed(sent.sent_ns - 1, 7),
    }
    session.change_run(edits[kind])
    after = session.timeline
    assert until(after, sent.sent_ns - 1) == until(before, sent.sent_ns - 1)
    assert until(after, 1000 * MS) != until(before, 1000 * MS)
    assert sim.run(load_text(session.branch.text(), LEASE)).fingerprint == after.fingerprint
    if kind == "delay":
        (late,) = [one for one in after.messages if (one.sent_ns, one.message) == (sent.sent_ns, sent.message)]
        assert after.record(late.record or 0).t_ns == before.record(sent.record or 0).t_ns + 30 * MS
    session.undo()
    assert session.timeline is before


def test_reseeding_alone_changes_only_the_future_and_each_seed_differently() -> None:
    one, two = (Timeline(sim.load(LEASE, (f"reseed=[{{at: 500ms, seed: {seed}}}]",)), SEED) for seed in (1, 2))
    assert until(one, 500 * MS) == until(two, 500 * MS) == until(lease(), 500 * MS)
    assert len({tuple(until(timeline, 600 * MS)) for timeline in (one, two, lease())}) == 3
    assert sim.run(sim.load(LEASE, ("reseed=[{at: 2s, seed: 1}]",)), SEED).fingerprint == lease().fingerprint


def test_a_new_future_keeps_to_max_down() -> None:
    branch = Branch.of(sim.load(LEASE, (NEMESIS, "faults=[]")), 2)
    for seed in range(12):
        crashes = [fault for fault in sim.run(branch.reseed(700 * MS, seed).load()).fired if fault.kind == "crash"]
        assert len(crashes) > 1
        for first, second in pairwise(crashes):
            assert first.heal_ns is not None
            assert first.heal_ns <= second.inject_ns or first.targets == second.targets


def test_futures_fail_once_the_wrong_answer_is_given_and_rarely_from_the_start() -> None:
    first, last = sim.run(LEASE, SEED).futures(seeds=8, times=["0s", "1.7s"]).points
    assert first.failed <= 2
    assert last.failed == last.runs == 8


class Sender(Actor):
    def on_start(self) -> None:
        self.seen: list[int] = []
        self.spawn(self.count())

    async def count(self) -> None:
        for number in range(6 if self.name == "n1" else 0):
            await self.sleep(MS)
            self.send("n2", Note(number))

    @on(Note)
    def note(self, source: str, message: Note) -> None:
        self.seen.append(message.number)


@pytest.mark.parametrize(
    "fault",
    [
        "for: 50ms, hold: {from: n1, to: n2}",
        "for: 50ms, hold: {from: n1, to: n2, copy: true}",
        "straggle: {share: 100%, max_delay: 100ms}",
        "link: {bandwidth: 10KiB/s}",
    ],
)
def test_a_message_that_another_fault_has_kept_waiting_is_dropped(fault: str) -> None:
    timeline = Timeline(scenario_of(Sender, f"faults: [{{at: 0s, {fault}}}]"), 1)
    order = Session(timeline).evaluate("n2.seen")
    assert len(order) >= 6
    for index, sent in enumerate(timeline.messages):
        session = Session(timeline)
        session.change_run(lambda branch: branch.hold(timeline, sent, None))  # noqa: B023
        session.go_to("end")
        assert session.evaluate("n2.seen") == order[:index] + order[index + 1 :]


def test_a_change_that_does_nothing_is_refused() -> None:
    session = Session(Timeline(scenario_of(Sender, "faults: [{at: 0s, for: 9ms, hold: {from: n1, to: n2}}]"), 1))
    before = session.timeline
    with pytest.raises(DebugError, match="cannot be tried"):
        session.change_run(lambda branch: branch._with_fault(MS, {"for": "1ms", "hold": {"from": "n2"}}, "nothing"))
    assert session.timeline is before
