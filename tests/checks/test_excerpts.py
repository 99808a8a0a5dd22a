"""A violation late in a long history is proved on a short excerpt. An excerpt of a legal history never fails."""

from dataclasses import replace

import pytest

from benchmarks.histories.checkers import bank_history, register_history
from sim.checks.budget import Budget
from sim.checks.excerpts import STUCK_AT
from sim.checks.history import NEVER_RETURNED, History
from sim.checks.linearizability.linearizable import judge
from sim.checks.linearizability.portfolio import EXCERPTS_FROM, Algorithm, decide
from sim.checks.linearizability.split import split
from sim.checks.specs import SPECS
from tests.checks.histories import brute_force, op
from tests.checks.worlds import WORLDS, simulated_history


@pytest.mark.parametrize("name", ["kv", "bank"])
def test_every_excerpt_of_a_legal_history_is_legal(name: str) -> None:
    checked = 0
    for seed in range(200):
        history, spec = WORLDS[name][1].for_history(simulated_history(name, seed, 12, 2 + seed % 3, unknown=0.1))
        (part,) = split(history, spec)
        for event in [ret for ret in part.ret if ret < NEVER_RETURNED]:
            part.memo[STUCK_AT] = event
            for excerpt in spec.suspect_excerpts(part):
                assert brute_force(excerpt, spec.for_part(excerpt)), (seed, event)
                checked += 1
    assert checked > 500


def with_late_read(history: History, verb: str, result: object) -> tuple[History, int]:
    """Replace the result of a read near the end. Also return the number of that read."""
    ops = list(history)
    late = [i for i, op in enumerate(ops) if op.f == verb and op.outcome == "ok"][-20]
    ops[late] = replace(ops[late], result=result)
    return History(ops), late


def test_a_register_that_loses_its_value_late_fails_on_a_small_budget() -> None:
    history, late = with_late_read(register_history(20_000, 10, swaps=0.3, unknown=0.002, values=5), "get", None)
    verdict = judge(history, SPECS["cas-register"], Budget(5_000), hint=True)
    assert verdict.status == "fail"
    assert late in verdict.involved
    assert not verdict.notes


@pytest.mark.parametrize("knows_balances", [False, True])
def test_a_stale_read_late_in_a_bank_fails_on_a_small_budget(*, knows_balances: bool) -> None:
    legal, spec = bank_history(10_000, 4, balance=1_000)
    history, late = with_late_read(legal, "read", next(op.result for op in legal.ops[9_000:] if op.f == "read"))
    verdict = judge(history, spec if knows_balances else SPECS["bank"], Budget(5_000))
    assert verdict.status == "fail"
    assert late in verdict.involved
    assert "never returned" not in "".join(verdict.because)


@pytest.mark.parametrize("seed", range(4))
def test_an_explanation_shows_the_returns_that_its_counterexample_does_not_need(seed: int) -> None:
    history, late = with_late_read(register_history(80, 3, swaps=0.3, values=3, seed=seed), "get", None)
    decision = decide(history, SPECS["kv"])
    assert any(decision.minimal().part.unknown)
    assert late in list(decision.to_frame()["op"])
    assert "never returned" not in "".join([*judge(history, SPECS["kv"], Budget()).because, *decision.timeline()])


def long_register_ending_with(*steps: tuple[str, object, object, int, int]) -> History:
    """Write and read 0, 1 and 2 in turns. Then add steps (verb, argument, result, call, return), timed from there."""
    count = EXCERPTS_FROM
    ops = [
        op(i, "get", None, i // 2 % 3, 2 * i, 2 * i + 1) if i % 2 else op(i, "put", i // 2 % 3, None, 2 * i, 2 * i + 1)
        for i in range(count)
    ]
    for verb, arg, result, call, ret in steps:
        ops.append(op(len(ops), verb, arg, result, 2 * count + call, 2 * count + ret))
    return History(ops)


def test_the_counterexample_of_an_excerpt_keeps_the_write_that_makes_a_read_stale() -> None:
    history = long_register_ending_with(("put", 2, None, 0, 1), ("put", 1, None, 2, 3), ("get", None, 2, 4, 5))
    write, read = len(history) - 2, len(history) - 1
    verdict = judge(history, SPECS["kv"], Budget())
    assert verdict.involved == (write, read)
    assert verdict.because[0] == f"these operations have no legal order: put(1)#{write}, get#{read} of 2"


def test_the_explanation_of_an_excerpt_tells_apart_the_values_that_it_does_not_read() -> None:
    history = long_register_ending_with(("put", 1, None, 0, 1), ("put", 2, None, 2, 4), ("get", None, 0, 3, 5))
    assert "could only hold 2" in judge(history, SPECS["kv"], Budget()).detail


@pytest.mark.parametrize("algorithm", ["auto", "search", "frontier"])
def test_the_explanation_of_a_whole_history_names_a_value_that_nobody_reads(algorithm: Algorithm) -> None:
    steps = [("put", 0, None), ("put", 0, None), ("get", None, 0), ("put", 1, None), ("put", 2, None), ("get", None, 0)]
    history = History([op(i, *step, 2 * i, 2 * i + 1) for i, step in enumerate(steps)])
    assert judge(history, SPECS["kv"], Budget(), algorithm=algorithm).detail.endswith("could only hold 2")
