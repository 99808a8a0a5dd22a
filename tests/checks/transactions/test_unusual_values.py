"""A serial execution satisfies every isolation level, whatever values it writes."""

import json
from pathlib import Path
from random import Random

import pytest

from sim.checks import check_transactions, read_history
from sim.checks.transactions.transaction import transactions_of

Steps = list[list[object]]


def verdict(folder: Path, transactions: list[tuple[str, Steps]]) -> tuple[str, str]:
    """Judge (outcome, steps) pairs that ran one after the other, each in its own process."""
    events = [
        {"process": process, "type": kind, "f": "txn", "value": steps}
        for process, (outcome, steps) in enumerate(transactions)
        for kind in ("invoke", outcome)
    ]
    file = folder / "history.jsonl"
    file.write_text("".join(json.dumps(event) + "\n" for event in events))
    result = check_transactions(transactions_of(read_history(file).history, None), "strict-serializable")
    return result.status, result.sentence


@pytest.mark.parametrize("elements", [[1.5, 2.5], [True, False], [1, 1.0]])
def test_one_transaction_may_append_floats_and_booleans(tmp_path: Path, elements: list[object]) -> None:
    appends: Steps = [["append", "x", element] for element in elements]
    assert verdict(tmp_path, [("ok", appends), ("ok", [["r", "x", elements]])])[0] == "pass"
    assert verdict(tmp_path, [("ok", appends), ("ok", [["r", "x", elements[::-1]]])])[0] == "fail"


def test_registers_with_repeated_values_raise_no_false_alarm(tmp_path: Path) -> None:
    for seed in range(600):
        random = Random(seed)
        state: dict[str, object] = {}
        transactions: list[tuple[str, Steps]] = []
        for _ in range(random.randint(3, 7)):
            view, steps = dict(state), list[list[object]]()
            for key in random.choices("xy", k=random.randint(1, 3)):
                if writes := random.random() < 0.5:
                    view[key] = random.choice((1, 2, 3, 1.0, None))
                steps.append(["w" if writes else "r", key, view.get(key)])
            outcome = random.choice(("ok", "ok", "ok", "fail", "info"))
            if outcome == "ok" or (outcome == "info" and random.random() < 0.5):
                state = view
            transactions.append((outcome, steps))
        status, sentence = verdict(tmp_path, transactions)
        assert status != "fail", (transactions, sentence)
