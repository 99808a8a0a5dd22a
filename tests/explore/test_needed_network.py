"""What a failure needs of an everyday network is found, said, and nothing else of it is left."""

import json
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from sim.cli import main
from sim.execution.running import run
from sim.explore.case import SeededScenario, YamlMapping
from sim.explore.explain import explain
from sim.explore.failure import FailureKind, failures_of
from sim.explore.shrink import shrink
from sim.explore.shrinking.network import needed_network_effects, simplify_network
from sim.explore.shrinking.tester import CandidateTester
from sim.explore.workers.pool import open_pool
from sim.scenario.loader import load
from tests.explore.stage import race

COUNT = '''"""A model that fails if n2 misses one of the numbers that n1 tells it."""

from sim import MS, Actor, Emitted, Event, Message, Model, System, on
from sim.invariants import Invariant, node_and_time


class Next(Message):
    number: int


class Heard(Event):
    """A number that n2 heard."""

    number: int


class Counter(Actor):
    def on_start(self) -> None:
        if self.name == "n1":
            self.spawn(self.body())

    async def body(self) -> None:
        for number in range(1, 100):
            self.send("n2", Next(number))
            await self.sleep(20 * MS)

    @on(Next)
    def next(self, source: str, message: Next) -> None:
        self.emit(Heard(message.number))


class NoneMissing(Invariant):
    name = "none-missing"
    watches = (Heard,)
    claim = "no number is missing"
    last = 0

    def observe(self, emitted: Emitted) -> None:
        if emitted.event.number > self.last + 1:
            self.report_violation(emitted, f"{node_and_time(emitted)} heard {emitted.event.number} after {self.last}")
        self.last = max(self.last, emitted.event.number)


def build(system: System) -> None:
    for name in system.servers:
        system.server(name, Counter)


MODEL = Model("counter", "counts", build, checks={"none-missing": lambda _: NoneMissing()})
'''


def counting(folder: Path, module: str) -> Path:
    """A scenario that fails because its network loses messages, whatever else that and its one fault do."""
    (folder / f"{module}.py").write_text(COUNT)
    scenario = folder / f"{module}.yaml"
    scenario.write_text(
        f'version: 1\nname: counting\nduration: 3s\nsystems: {{main: {{model: "{module}:MODEL", nodes: 3}}}}\n'
        "network: {latency: {uniform: [1ms, 3ms]}, loss: 5%, duplicate: 2%}\n"
        "faults: [{at: 1500ms, for: 500ms, pause: {nodes: n3}}]\n"
    )
    return scenario


FULL: YamlMapping = {
    "latency": {"lognormal": {"median": "2ms", "p99": "9ms"}},
    "loss": "1%",
    "duplicate": "2%",
    "reorder": "3%",
    "bandwidth": "1MiB/s",
}
network_effects = st.sets(st.sampled_from(sorted(FULL)))


class Known(CandidateTester):
    """A tester that runs nothing: a case fails while its network has all that is needed."""

    def __init__(self, needed: set[str]) -> None:
        super().__init__(
            open_pool("serial"), FailureKind("check"), runs=10, seconds=10, user_modules=(), import_paths=()
        )
        self.needed = needed

    def would_fail(self, case: SeededScenario) -> bool:
        network = case.data["network"]
        return all(network.get(key) == FULL[key] for key in self.needed)

    def accept_first_failing(self, candidates: object) -> SeededScenario | None:
        return next((case for case in candidates if self.would_fail(case)), None)  # type: ignore[attr-defined]


@settings(max_examples=100, deadline=None)
@given(network_effects, network_effects)
def test_exactly_what_is_needed_of_a_network_is_found_and_left(needed: set[str], more: set[str]) -> None:
    case = SeededScenario(json.dumps({"network": {key: FULL[key] for key in FULL if key in needed | more}}), 1)
    tester = Known(needed)
    assert set(needed_network_effects(case, tester)) == needed
    left = simplify_network(case, tester).data["network"]
    assert {key for key, one in left.items() if (key, one) != ("latency", "1ms")} == needed


def test_a_failure_by_loss_needs_a_network_that_loses_and_shrinks_to_the_one_message(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.syspath_prepend(tmp_path)
    path = counting(tmp_path, "lossy_counter")
    assert main(["explain", str(path), "--executor", "serial", "--plain"]) == 0
    said = capsys.readouterr().out
    assert "  needed      no fault; a network that loses 5% of messages" in said
    assert "duplicates" not in said
    found = shrink(load(path), 1)
    assert found.case.data["network"] == {"latency": "1ms"}
    assert [fault["link"] for fault in found.needed] == [{"from": "n1", "to": "n2", "loss": "100%"}]
    assert found.kind in failures_of(run(found.case.load(), found.case.seed))


def test_the_causal_trace_of_a_lost_message_is_compared_with_a_run_that_loses_none(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.syspath_prepend(tmp_path)
    against = explain(load(counting(tmp_path, "compared_counter")), 1).comparison
    assert against is not None
    assert (against.name, against.passes) == ("the same run without loss", True)
    assert against.divergence is not None
    assert "never reaches n2: lost" in against.divergence.left.description


def test_a_race_needs_latencies_that_differ(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.syspath_prepend(tmp_path)
    loaded = load(race(tmp_path, "needed_race"))
    seed = next(seed for seed in range(100) if run(loaded, seed).failed)
    found = explain(loaded, seed).attribution
    assert found is not None
    assert found.network_description == "a network that delays messages by {uniform: [1ms, 20ms]}"
