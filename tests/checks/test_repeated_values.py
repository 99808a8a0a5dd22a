"""A register whose values repeat, as in Jepsen's cas-register test, is decided without the general search."""

import pytest

from benchmarks.histories.checkers import register_history
from sim.checks.history import NEVER_RETURNED
from sim.checks.linearizability.portfolio import decide
from sim.checks.linearizability.search import DepthFirstSearch
from sim.checks.linearizability.split import split
from sim.checks.specs import SPECS
from tests.checks.histories import history_of, op
from tests.checks.worlds import simulated_history

REGISTER = SPECS["cas-register"]


@pytest.mark.parametrize(
    ("clients", "values", "unknown"), [(10, 5, 0.001), (5, 5, 0.2), (20, 5, 0.01), (10, 50, 0.05), (1, 5, 0.1)]
)
def test_many_clients_on_one_register_need_no_general_search(clients: int, values: int, unknown: float) -> None:
    decision = decide(register_history(5_000, clients, swaps=0.3, unknown=unknown, values=values), REGISTER)
    assert (decision.status, decision.algorithm, decision.work) == ("pass", "one pass", 0)


def test_an_order_is_found_if_and_only_if_a_short_history_has_one() -> None:
    legal = []
    for seed in range(1_000):
        (part,) = split(simulated_history("kv", seed, 25, 2 + seed % 4, wrong=0.1, unknown=0.15), REGISTER)
        exhaustive = DepthFirstSearch(part, REGISTER).run(10**9)
        assert exhaustive is not None
        order = REGISTER.guess_order(part)
        assert (order is not None) == (exhaustive.status == "pass"), seed
        assert order is None or not REGISTER.find_order_flaw(part, order), seed
        legal.append(order is not None)
    assert 0.2 < sum(legal) / len(legal) < 0.9


def test_a_write_of_unknown_outcome_is_saved_for_the_read_that_needs_it() -> None:
    ops = [
        op(0, "put", 1, None, 0, NEVER_RETURNED, "unknown"),
        op(1, "put", 2, None, 1, 4),
        op(2, "put", 1, None, 2, 5),  # the search first hides this write, which the next read needs
        op(3, "get", None, 1, 6, 7),
        *(op(i, "put", 2, None, 2 * i, 2 * i + 3) for i in range(4, 3_000)),  # too many choices to backtrack over
        op(3_000, "get", None, 1, 6_002, 6_003),
    ]
    decision = decide(history_of(ops), REGISTER)
    assert (decision.status, decision.algorithm) == ("pass", "one pass")
