"""Every way to decide agrees with brute force over all orders, for every kind of object."""

import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

import pytest

from sim.checks.linearizability.frontier import FrontierSearch
from sim.checks.linearizability.portfolio import decide
from sim.checks.linearizability.search import REDUCTIONS, DepthFirstSearch
from sim.checks.linearizability.split import split
from sim.checks.part import Subhistory, calls_of
from sim.checks.proofs.result import PartResult
from sim.checks.specs import Spec
from tests.campaign import size
from tests.checks.histories import brute_force
from tests.checks.worlds import WORLDS, random_history, simulated_history

SMALL = 1_500
CHUNKS = 5
WHOLE = 10**9


def found_by(part: Subhistory, spec: Spec) -> dict[str, PartResult]:
    """What each member of the portfolio says; those that do not apply are left out."""
    found = {
        f"search without {name}": DepthFirstSearch(part, spec, REDUCTIONS - {name}).run(WHOLE)
        for name in sorted(REDUCTIONS)
    }
    found |= {
        "search": DepthFirstSearch(part, spec).run(WHOLE),
        "plain search": DepthFirstSearch(part, spec, ()).run(WHOLE),
    }
    found |= {"frontier": FrontierSearch(part, spec).run(WHOLE)}
    order = spec.guess_order(part)
    found |= {"sanity": spec.find_obvious_violation(part), "monitor": spec.decide_without_search(part)}
    found |= {"guess": None if order is None else PartResult("pass", order)}
    return {name: one for name, one in found.items() if one is not None}


def prove(part: Subhistory, spec: Spec, found: PartResult) -> str:
    """What is wrong with the proof of a decision."""
    if found.status == "pass":
        return spec.find_order_flaw(part, found.order)
    return (
        spec.find_certificate_flaw(dict(enumerate(part.ops)), found.certificate)
        if found.certificate is not None
        else ""
    )


@pytest.mark.parametrize("chunk", range(size(1, soak=CHUNKS)))
@pytest.mark.parametrize("name", WORLDS)
def test_every_member_agrees_with_brute_force_and_proves_what_it_says(name: str, chunk: int) -> None:
    passed = 0
    for seed in range(chunk, SMALL, CHUNKS):
        spec = WORLDS[name][1]
        history = random_history(name, seed, 2 + seed % 7, wrong=0.7 if name == "object-store" else 0.4)
        fitted, whole = spec.for_history(history)
        legal = True
        for part in split(fitted, whole):
            ready = whole.for_part(part)
            right = brute_force(part, ready)
            legal = legal and right
            for member, found in found_by(part, ready).items():
                assert found.status == ("pass" if right else "fail"), f"{name}, seed {seed}: {member}"
                assert prove(part, ready, found) == "", f"{name}, seed {seed}: {member}"
        assert decide(history, spec).status == ("pass" if legal else "fail"), f"{name}, seed {seed}"
        passed += legal
    assert 0.15 < passed / (SMALL / CHUNKS) < 0.88


@pytest.mark.parametrize("name", WORLDS)
def test_members_do_not_contradict_each_other_on_histories_that_brute_force_cannot_decide(name: str) -> None:
    decided: list[str] = []
    monitored = 0
    for seed in range(size(16, soak=24)):  # `python -m benchmarks.oracle` asks many more
        spec = WORLDS[name][1]
        history = simulated_history(name, seed, 40 + 4 * seed, 5, wrong=0.1 * (seed % 2))
        fitted, whole = spec.for_history(history)
        for part in split(fitted, whole):
            ready = whole.for_part(part)
            said = {member: one for member, one in _within(part, ready).items() if one is not None}
            assert len({one.status for one in said.values()}) <= 1, f"{name}, seed {seed}: {said}"
            assert all(prove(part, ready, one) == "" for one in said.values())
            decided += [one.status for one in list(said.values())[:1]]
            monitored += "monitor" in said
    assert {"pass", "fail"} <= set(decided)


def _within(part: Subhistory, spec: Spec, limit: int = 20_000) -> dict[str, PartResult | None]:
    return {
        "search": DepthFirstSearch(part, spec).run(limit),
        "frontier": FrontierSearch(part, spec).run(limit),
        "sanity": spec.find_obvious_violation(part),
        "monitor": spec.decide_without_search(part),
    }


@pytest.mark.parametrize("name", ["kv", "kv-append", "queue", "append-log"])
def test_zones_apply_to_almost_every_history_of_unique_values(name: str) -> None:
    parts = [
        (part, WORLDS[name][1].for_part(part))
        for seed in range(size(60, soak=300))
        if seed % 3 and (seed % 2 or name != "kv")
        for part in split(simulated_history(name, seed, 60, 5, unknown=0.0), WORLDS[name][1])
    ]
    missed = sum(
        spec.find_obvious_violation(part) is None and spec.decide_without_search(part) is None for part, spec in parts
    )
    assert missed / len(parts) <= 0.05


def test_verdict_work_and_text_do_not_depend_on_the_hash_seed() -> None:
    code = (
        "from tests.checks.worlds import WORLDS, random_history\n"
        "from sim.checks.linearizability.portfolio import decide\n"
        "for name, (_, spec) in WORLDS.items():\n"
        "    for seed in range(30):\n"
        "        d = decide(random_history(name, seed, 9), spec)\n"
        "        print(d.status, d.work, d.algorithm, d.explain().sentence if d.status == 'fail' else '')"
    )
    assert len({_output(code, seed) for seed in ("0", "1", "2")}) == 1


def _output(code: str, hash_seed: str) -> str:
    command: Sequence[str] = [sys.executable, "-c", code]
    root = Path(__file__).parents[2]
    return subprocess.run(
        command, check=True, capture_output=True, text=True, cwd=root, env={"PYTHONHASHSEED": hash_seed}
    ).stdout


@pytest.mark.parametrize("name", WORLDS)
def test_certificates_verify_on_operations_that_are_built_on_demand(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("sim.checks.part._STORED_OPS_MAX", 0)
    for seed in range(100):
        history, spec = WORLDS[name][1].for_history(random_history(name, seed, 6))
        parts = split(history, spec)
        for part in parts:
            stored = dict(enumerate(part.ops))
            assert dict(part.ops_by_index()) == stored
            assert list(calls_of(part.ops_by_index())) == list(calls_of(stored))
        is_legal = all(brute_force(part, spec.for_part(part)) for part in parts)
        assert (decide(random_history(name, seed, 6), WORLDS[name][1]).status == "pass") == is_legal, seed
