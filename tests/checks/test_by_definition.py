"""A few random cases of every check that has a plain definition beside it; the rest is for `benchmarks.oracle`."""

from collections import Counter

import pytest

from tests.checks.by_definition.all import DEFINED


@pytest.mark.parametrize("name", DEFINED)
def test_the_check_says_what_its_definition_says(name: str) -> None:
    counts: Counter[str] = Counter()
    for seed in range(300):
        case = DEFINED[name](seed)
        assert case.found == case.right, f"seed {seed}: {case.shown}"
        counts[case.right] += 1
    assert min(counts["pass"], counts["fail"]) > 10, "one kind of case is hardly tried"
