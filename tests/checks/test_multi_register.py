"""Knossos' multi-register: reads and writes of several keys at one instant."""

from random import Random

import pytest

from benchmarks.histories.checkers import Load
from sim.checks.budget import Budget
from sim.checks.formats import read_history
from sim.checks.linearizability.linearizable import judge
from sim.checks.linearizability.portfolio import decide
from sim.checks.linearizability.split import split
from sim.checks.part import Subhistory
from sim.checks.specs import SPECS
from tests.checks.histories import brute_force


def decided(*steps: str) -> str:
    """The verdict over transactions that follow each other, each written as it ended."""
    lines = [f"{{:process 0, :type :{kind}, :f :txn, :value [{step}]}}" for step in steps for kind in ("invoke", "ok")]
    return judge(read_history("\n".join(lines)).history, SPECS["multi-register"], Budget(1000)).status


@pytest.mark.parametrize("end", ["[:read :x 1] [:read :y 2]", "[:r :x nil] [:r :y 2]", "[:write :x 3] [:read :x 3]"])
def test_a_transaction_reads_what_one_before_it_wrote(end: str) -> None:
    assert decided("[:write :x 1] [:write :y 2]", end) == "pass"


def test_half_of_a_transaction_is_never_seen() -> None:
    assert decided("[:write :x 1] [:write :y 1]", "[:write :x 2] [:write :y 2]", "[:read :x 2] [:read :y 1]") == "fail"


def test_ignoring_unread_writes_of_unknown_outcome_changes_no_verdict() -> None:
    spec, ignored, passed = SPECS["multi-register"], 0, 0
    for seed in range(300):
        load = Load(seed, 3, unknown=0.4)

        def act(_key: str, _number: int, rng: Random = load.rng) -> tuple[str, object, object]:
            return "txn", tuple((rng.choice("rww"), rng.choice("xy"), rng.choice((1, True, 2))) for _ in range(2)), None

        history = load.history(5, act)
        legal = brute_force(Subhistory(history, range(5)), spec)
        assert decide(history, spec).status == ("pass" if legal else "fail"), f"seed {seed}"
        ignored += 5 - len(split(*spec.for_history(history))[0])
        passed += legal
    assert ignored > 100
    assert 30 < passed < 270
