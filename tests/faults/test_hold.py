"""Single messages can be held back or lost, until something happens; events can be awaited from one node."""

import pytest

from sim import run
from sim.faults.awaited import dump_awaited, parse_awaited
from sim.scenario.fault_injector import Fired
from sim.scenario.loader import load_text
from sim.scenario.plan import PlannedFault
from sim.world.message import Emitted
from sim.world.units import MS
from tests.faults.stage import GAP, SERVERS, Told, heard, inject, make_fault, running_world
from tests.scenario.test_fault_injector_world import planned, storm_of

N1_TO_N2 = "from: n1, to: n2"


def test_what_is_held_arrives_when_the_fault_heals() -> None:
    world = running_world()
    heal, _ = inject(world, "hold", f"{{{N1_TO_N2}}}")
    counts = heard(world, 100 * MS)
    assert counts.get(("n1", "n2"), 0) <= 1, "what was on its way arrives"
    assert counts["n2", "n1"] == counts["n1", "n3"] == 20
    heal()
    assert heard(world, 2 * MS)["n1", "n2"] >= 19


def test_one_message_can_be_late_alone() -> None:
    world = running_world()
    said: list[int] = []

    def note(one: Emitted) -> None:
        if one.node == "n2" and isinstance(one.event, Told) and one.event.source == "n1":
            said.append(one.event.number)

    world.subscribe([Told], note)
    heal, context = inject(world, "hold", f"{{{N1_TO_N2}, messages: Word, count: 1}}")
    world.run_until(world.now + 10 * GAP)
    heal()
    world.run_until(world.now + GAP)
    late = next(number for place, number in enumerate(said[1:]) if number < said[place])
    assert sorted(said) == list(range(min(said), max(said) + 1)), "nothing is lost"
    assert said.index(late) >= 9
    assert context.action_counts == {"hold": 1}


def test_messages_of_other_types_pass() -> None:
    world = running_world()
    inject(world, "hold", f"{{{N1_TO_N2}, messages: [RequestVote, Vote]}}")
    assert heard(world, 100 * MS)["n1", "n2"] == 20


def test_what_is_dropped_never_arrives() -> None:
    world = running_world()
    heal, _ = inject(world, "hold", f"{{{N1_TO_N2}, drop: true, count: 3}}")
    assert heard(world, 100 * MS)["n1", "n2"] == 17
    heal()
    assert world.network.traffic.lost == 3


def fired_of(*faults: PlannedFault) -> list[Fired]:
    return storm_of(*faults)[0].fired


def test_it_ends_when_the_event_comes_from_the_node_that_is_named() -> None:
    def end(until: str) -> int | None:
        return fired_of(planned("f1", f"hold: {{{N1_TO_N2}, until: {until}}}", at=102 * MS))[0].heal_ns

    ends = [end(f"{{event: Written, node: {name}}}") for name in SERVERS]
    assert None not in ends
    assert len(set(ends)) > 1
    assert end("Written") == min(one for one in ends if one is not None)


def test_a_fault_fires_after_an_event_of_the_node_that_is_named() -> None:
    awaited = parse_awaited({"event": "Told", "node": "c1"})
    storm, _ = storm_of(planned("f1", "pause: {nodes: n1}", after=awaited, lasting=MS))
    assert len(storm.fired) == 1
    missed, _ = storm_of(planned("f1", "pause: {nodes: n1}", after=parse_awaited({"event": "Written", "node": "c1"})))
    assert [one.reason for one in missed.skipped] == ["no Written of c1 was emitted"]


@pytest.mark.parametrize("value", ["Written", {"event": "Written", "node": "n2"}, {"event": "E", "node": ["n1", "n2"]}])
def test_an_awaited_event_is_written_as_it_was_read(value: object) -> None:
    assert dump_awaited(parse_awaited(value)) == value


@pytest.mark.parametrize(
    "value", [7, "", {"event": "E"}, {"event": "E", "nod": "n1"}, {"event": "E", "node": "random:1"}]
)
def test_what_is_no_event_is_refused(value: object) -> None:
    with pytest.raises(ValueError, match=r"expected an event|different nodes each time"):
        make_fault("hold", {"until": value})


def test_a_copy_arrives_in_time_and_once_more_when_the_fault_heals() -> None:
    world = running_world()
    heal, _ = inject(world, "hold", f"{{{N1_TO_N2}, copy: true, count: 3}}")
    assert heard(world, 100 * MS)["n1", "n2"] == 20
    heal()
    assert heard(world, 100 * MS)["n1", "n2"] == 23


@pytest.mark.parametrize(("type_", "passed"), [(1, 0), (2, 20)])
def test_a_type_can_be_meant_by_the_order_in_which_types_come(type_: int, passed: int) -> None:
    world = running_world()
    inject(world, "hold", f"{{{N1_TO_N2}, type: {type_}}}")
    assert heard(world, 100 * MS).get(("n1", "n2"), 0) in (passed, passed + 1)


def test_a_copy_can_be_dropped_on_a_fifo_link() -> None:
    text = """
        version: 1
        name: copies
        duration: 2s
        network: {fifo: true}
        systems: {kv: {model: raft}}
        faults: [{at: 0s, for: 1s, hold: {copy: true}}, {at: 900ms, for: 500ms, hold: {drop: true}}]
    """
    counts = run(load_text(text)).counts
    assert counts.lost >= counts.duplicated > 0
