"""A nemesis that aims, draws widely and chooses settings: what it did is written out, and keeps within its bounds."""

from pathlib import Path

import pytest

from sim.execution.running import run
from sim.explore.case import case_of
from sim.explore.determinism.doctor import with_literal_plan
from sim.explore.failure import FailureKind
from sim.explore.shrinking.materialise import with_literal_faults
from sim.scenario.choices import drawn_choices, with_seed_choices
from sim.scenario.errors import ScenarioErrors
from sim.scenario.loader import load, load_text
from sim.world.units import MS, SECOND

TEXT = """\
version: 1
name: wide
duration: 3s
systems: {kv: {model: raft, nodes: 5, parameters: {snapshot_every: 10, keep_tail: 2}}}
workload: {clients: 2, rate: 40/s, keys: 2, mix: {get: 1, put: 1}}
nemesis:
  every: {exponential: 150ms}
  for: 5ms..1s
  kinds: {partition: 3, crash: 4, pause: 2, clock: 1, link: 2, disk: 1, hold: 3}
  swarm: true
  aimed: 60%
  wide: true
  choose: {systems.kv.nodes: [3, 5], network.loss: [0%, 2%]}
"""


@pytest.mark.parametrize("seed", [2, 3, 4, 8])
def test_what_it_did_runs_again_as_an_ordinary_list_to_the_same_fingerprint(seed: int) -> None:
    loaded = load_text(TEXT)
    first = run(loaded, seed)
    again = run(with_literal_plan(loaded, first.plan, seed), seed)
    assert len(first.fired) > 3
    assert again.fingerprint == first.fingerprint


def test_it_never_takes_more_nodes_away_than_its_bound() -> None:
    loaded = load_text(TEXT.replace("kinds: {partition: 3, crash: 4", "max_down: 2\n  kinds: {crash: 9"))
    most = 0
    for seed in range(2, 8):
        fired = [one for one in run(loaded, seed).fired if one.kind in ("crash", "pause")]
        for one in fired:
            now = [x for x in fired if x.inject_ns <= one.inject_ns < (x.heal_ns or 3 * SECOND)]
            most = max(most, len({name for x in now for name in x.targets}))
    assert most == 2


def test_faults_last_milliseconds_as_often_as_seconds() -> None:
    fired = [one for seed in range(2, 8) for one in run(load_text(TEXT), seed).fired if one.inject_ns < 2 * SECOND]
    lasted = [(one.heal_ns or 0) - one.inject_ns for one in fired]
    short = sum(ns < 60 * MS for ns in lasted)
    assert 0.2 < short / len(lasted) < 0.8
    assert any(ns > 1 * SECOND for ns in lasted), "some last until everything heals"


def test_each_seed_chooses_settings_that_are_printed_and_written_out() -> None:
    loaded = load_text(TEXT)
    chosen = [drawn_choices(loaded.scenario, seed) for seed in range(20)]
    assert {(one["systems.kv.nodes"], one["network.loss"]) for one in chosen} == {
        (nodes, loss) for nodes in (3, 5) for loss in ("0%", "2%")
    }
    small = next(seed for seed, one in enumerate(chosen) if one["systems.kv.nodes"] == 3)
    result = run(loaded, small)
    assert len(result.servers) == 3
    assert any("systems.kv.nodes=3" in note for note in result.notes)
    literal = with_literal_faults(case_of(loaded, small), result, FailureKind("linearizable"))
    assert literal.data["systems"]["kv"]["nodes"] == 3
    assert run(with_seed_choices(loaded, small), small).fingerprint == result.fingerprint


def test_a_value_that_does_not_fit_with_the_others_is_left_out_alone() -> None:
    loaded = load_text(TEXT.replace("choose: {", "choose: {duration: [1s], settle: [2s], "))
    scenario = with_seed_choices(loaded, 1).scenario
    assert (scenario.duration, scenario.settle) == (1 * SECOND, 0)


def test_what_is_set_by_hand_is_not_chosen() -> None:
    loaded = load_text(TEXT, overrides=("systems.kv.nodes=4",))
    assert {with_seed_choices(loaded, seed).scenario.systems["kv"].nodes for seed in range(9)} == {4}
    assert {with_seed_choices(loaded, seed).scenario.network.loss for seed in range(9)} == {0, 20_000_000}


@pytest.mark.parametrize(
    ("choose", "message"),
    [
        ("{durration: [3s]}", "wide.yaml:13:24: nemesis.choose.durration.0: unknown key, did you mean 'duration'?"),
        ("{systems.kv.nodes: [3, 0]}", "nemesis.choose.systems.kv.nodes.1"),
        ("{systems.kv.nodes: []}", "nemesis.choose.systems.kv.nodes"),
    ],
)
def test_a_bad_choice_is_told_with_its_place(tmp_path: Path, choose: str, message: str) -> None:
    file = tmp_path / "wide.yaml"
    file.write_text(TEXT.replace("choose: {systems.kv.nodes: [3, 5], network.loss: [0%, 2%]}", f"choose: {choose}"))
    with pytest.raises(ScenarioErrors) as refused:
        load(file)
    assert message in str(refused.value)


def test_clients_begin_nothing_once_their_time_is_over() -> None:
    result = run(load_text(TEXT.split("nemesis:")[0].replace("keys: 2,", "keys: 2, until: 1s,")), 1)
    calls = [op.call_ns for op in result.history]
    assert calls
    assert 0.8 * SECOND < max(calls) < 1.1 * SECOND
