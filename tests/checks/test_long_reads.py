"""Long reads of a set are compared only after the prefix that they share. That shortcut must change no verdict."""

import random

import pytest

from sim.checks.history import History
from sim.checks.linearizability.portfolio import decide
from sim.checks.linearizability.split import split
from sim.checks.specs import SPECS
from sim.checks.values import shared_prefix_length
from tests.checks.histories import history_of, op

SET = SPECS["set"]


@pytest.mark.parametrize("equal", [0, 63, 64, 65, 1_000, 20_000])
def test_a_shared_prefix_is_never_too_long_and_hardly_too_short(equal: int) -> None:
    prefix = tuple(range(equal))
    for one, other in ((prefix, (*prefix, -1)), ((*prefix, -1, *prefix), (*prefix, -2, *prefix))):
        assert equal - 64 < shared_prefix_length(one, other) <= equal


def sequential_history(seed: int) -> tuple[History, bool]:
    """Return a history in which one read may be distorted, and whether it is legal."""
    chance = random.Random(seed)
    state: list[object] = []
    steps: list[tuple[str, object, object]] = []
    distorted, is_legal = chance.randrange(4), True
    for read in range(4):
        for element in range(200 * read, 200 * read + chance.choice([0, 3, 150])):
            state.append(element)
            steps.append(("add", element, None))
        if state and seed % 4 == 0:
            steps.append(("remove", state.pop(chance.choice([0, -1])), None))
        shown = state.copy()
        if shown and read == distorted:
            at = chance.choice([0, -1, chance.randrange(len(shown))])
            moved = shown.pop(at)
            shown += chance.choice([[], [moved], [moved, moved], shown[:1], [-1], [float(str(moved))]])
            is_legal = sorted(map(repr, shown)) == sorted(map(repr, state))
        steps.append(("read", None, tuple(shown)))
    return history_of([op(i, *step, 2 * i, 2 * i + 1) for i, step in enumerate(steps)]), is_legal


def test_the_checker_and_the_replay_see_every_distortion_of_a_long_read() -> None:
    verdicts = []
    for seed in range(300):
        history, is_legal = sequential_history(seed)
        (part,) = split(history, SET)
        assert (not SET.find_order_flaw(part, range(len(part)))) == is_legal, seed
        assert decide(history, SET).status == ("pass" if is_legal else "fail"), seed
        verdicts.append(is_legal)
    assert 0.1 < sum(verdicts) / len(verdicts) < 0.6
