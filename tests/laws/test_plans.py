"""What scenarios promise about their faults, tried on random ones: a fault that is taken away moves no other."""

import json
from collections.abc import Sequence

from hypothesis import given, settings
from hypothesis import strategies as st

import sim
from sim import MS, Actor, Model, System
from sim.execution.result import FiredFault
from sim.scenario.loader import load_text
from sim.world.trace import NODE, decode_records

Entry = dict[str, object]


class Writer(Actor):
    """Writes all the time, so it falls when its disk refuses."""

    def on_start(self) -> None:
        self.tick = self.timer(self.write)
        self.tick.reset(5 * MS)

    def write(self) -> None:
        self.disk.append("log", b"x")
        self.disk.fsync("log")
        self.tick.reset(5 * MS)


def build(system: System) -> None:
    for name in system.servers:
        system.server(name, Writer)


MODEL = Model(name="writer", about="a node that writes", build=build)


def run(seed: int, *, faults: Sequence[Entry] = (), **more: object) -> sim.Run:
    top: Entry = {"version": 1, "name": "plan", "duration": "2s", "settle": "500ms", "faults": list(faults), **more}
    top["systems"] = {"main": {"model": f"{__name__}:MODEL", "nodes": 5}}
    return sim.run(load_text(json.dumps(top)), seed, keep_trace=True)


@st.composite
def crashes(draw: st.DrawFn) -> Entry:
    at, lasts = draw(st.integers(1, 1400)), draw(st.integers(1, 1400))
    return {"at": f"{at}ms", "for": f"{lasts}ms", "crash": {"nodes": draw(st.sampled_from(("random:1", "random:2")))}}


SETTINGS = settings(max_examples=6, deadline=None, derandomize=True, database=None)


@SETTINGS
@given(st.lists(crashes(), min_size=2, max_size=5, unique_by=json.dumps), st.integers(0, 99))
def test_a_fault_that_is_taken_away_moves_others_only_to_nodes_that_it_frees(faults: list[Entry], seed: int) -> None:
    faults = [{"id": f"f{number}", **fault} for number, fault in enumerate(faults)]
    before, after = ({one.id: one for one in run(seed, faults=some).fired} for some in (faults, faults[1:]))
    changed = set(_targets(before.pop("f0", None)))
    for name in sorted(before.keys() | after.keys(), key=lambda name: _begin(before.get(name) or after[name])):
        old, new = set(_targets(before.get(name))), set(_targets(after.get(name)))
        assert new - old <= changed, f"{name} hits {sorted(new)} instead of {sorted(old)}; free are {sorted(changed)}"
        changed |= old ^ new


def _targets(fault: FiredFault | None) -> tuple[str, ...]:
    return fault.targets if fault else ()


def _begin(fault: FiredFault) -> int:
    return fault.inject_ns


def test_faults_that_are_taken_away_rename_no_other() -> None:
    faults: list[Entry] = [
        {"at": f"{at + 1}ms", "for": "3ms", "pause": {"nodes": f"n{at % 5 + 1}"}} for at in range(400)
    ]
    every, half = ({one.inject_ns: one.id for one in run(1, faults=some).fired} for some in (faults, faults[200:]))
    assert half == {at: name for at, name in every.items() if at > 200 * MS}


@SETTINGS
@given(st.integers(1, 2), st.integers(100, 800), st.integers(50, 600), st.integers(0, 99))
def test_no_more_nodes_are_down_at_once_than_max_down(bound: int, every: int, lasts: int, seed: int) -> None:
    kinds = {"crash": 2, "disk": 2}
    nemesis = {"every": f"{every}ms", "for": f"{lasts}ms..{lasts + 100}ms", "kinds": kinds, "max_down": bound}
    down: set[str] = set()
    for _, kind, node, *rest in decode_records(b"".join(run(seed, duration="5s", nemesis=nemesis).trace)):
        if kind == NODE and rest[-1] == "start":
            down.discard(node)
        elif kind == NODE and rest[-1].startswith("crash"):
            down.add(node)
            assert len(down) <= bound
