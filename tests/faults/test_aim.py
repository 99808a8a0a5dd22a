"""Faults that are aimed strike who emitted an event, right after it, and rare kinds of events as often as others."""

from collections import Counter
from dataclasses import replace
from functools import partial

import pytest

from sim.faults.aim import Aim, EventTrigger
from sim.scenario.planned import PlannedFault
from sim.world.actor import Actor
from sim.world.message import Emitted, Event
from sim.world.units import MS, SECOND
from sim.world.world import World
from tests.faults.stage import Told, Written, make_world
from tests.scenario.test_fault_injector_world import planned, storm_of


class Common(Event):
    """Emitted each millisecond."""


class Rare(Event):
    """Emitted each 50 ms."""


class Ticker(Actor):
    """Emits both."""

    def on_start(self) -> None:
        self.number = 0
        self.tick = self.timer(self.go_on)
        self.tick.reset(1 * MS)

    def go_on(self) -> None:
        self.number += 1
        self.emit(Common())
        if self.number % 50 == 0:
            self.emit(Rare())
        self.tick.reset(1 * MS)


def aimed(at: int, within: int, delay: int, entry: str = "crash: {nodes: random:1}", name: str = "f") -> PlannedFault:
    aim = Aim.model_construct(within=within, delay=delay)
    return replace(planned(name, entry, at, lasting=20 * MS), aim=aim)


@pytest.mark.parametrize("at", [100 * MS, 200 * MS, 300 * MS])
def test_an_aimed_fault_strikes_who_emitted_an_event_and_so_does_the_one_behind_it(at: int) -> None:
    world = make_world()
    emitted: set[tuple[int, str]] = set()
    world.subscribe([Told, Written], lambda one: emitted.add((one.t_ns, one.node)))
    first = aimed(at, 400 * MS, 3)
    second = aimed(at, 400 * MS, 7 * MS, "pause: {nodes: leader}", "g")
    storm, _ = storm_of(first, second, world=world)
    crash, pause = storm.fired
    (hit,) = crash.targets
    assert (crash.inject_ns - 3, hit) in emitted
    assert pause.targets == (hit,)
    assert pause.inject_ns - crash.inject_ns == 7 * MS - 3


def test_without_an_event_it_strikes_all_the_same_when_its_time_is_over() -> None:
    world = World(1)
    world.add("n1", Actor)
    storm, _ = storm_of(aimed(100 * MS, 50 * MS, 1, "crash: {nodes: n1}"), world=world)
    assert [one.inject_ns for one in storm.fired] == [150 * MS + 1]


def test_rare_kinds_of_events_are_struck_about_as_often_as_common_ones() -> None:
    struck: Counter[str] = Counter()
    for seed in range(40):
        world = World(seed)
        world.add("n1", Ticker)
        trigger = EventTrigger(world, ["n1"])
        kinds: dict[int, str] = {}

        def note(one: Emitted, kinds: dict[int, str] = kinds) -> None:
            kinds[one.t_ns] = type(one.event).__name__  # of one instant the rare one is the last

        def strike(_: str, world: World = world, kinds: dict[int, str] = kinds) -> None:
            struck[kinds.get(world.now - 1, "none")] += 1

        world.subscribe([Common, Rare], note)
        world.boot()
        world.at(300 * MS, partial(trigger.wait, _WIDE, strike))
        world.run_until(800 * MS)
    assert struck.total() > 20
    assert 0.25 < struck["Rare"] / struck.total() < 0.75, "one event in 51 is rare"


_WIDE = Aim.model_construct(within=SECOND, delay=1)
