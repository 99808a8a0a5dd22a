"""The work of every checker is about proportional to its input. Work is counted in executed lines of Python."""

import sys
from types import FrameType
from typing import Any

import pytest

from benchmarks.histories.checker_workloads import WORKLOADS, Workload

SIZE = 100
FACTOR = 5
GROWTH_MAX = 1.4 * FACTOR
SEARCHED = ("counter", "multi-register")
"""The general search works in slices that double, so its cost per operation varies by a factor of up to two."""


def executed_lines(workload: Workload, size: int) -> int:
    data, lines = workload.generate(size), 0

    def count(_frame: FrameType, event: str, _argument: object) -> Any:
        nonlocal lines
        lines += event == "line"
        return count

    assert workload.check(data).status == workload.expected  # this also keeps imports out of the count
    previous = sys.gettrace()
    sys.settrace(count)
    try:
        workload.check(data)
    finally:
        sys.settrace(previous)
    return lines


def growth(workload: Workload) -> float:
    return executed_lines(workload, FACTOR * SIZE) / executed_lines(workload, SIZE)


@pytest.mark.parametrize("name", WORKLOADS)
def test_work_grows_like_the_input(name: str) -> None:
    assert 1 < growth(WORKLOADS[name]) < (2 * FACTOR if name in SEARCHED else GROWTH_MAX)


def test_a_checker_that_compares_all_pairs_is_noticed() -> None:
    linear = WORKLOADS["agreement"]

    def check(events: list[object]) -> object:
        assert sum(first is second for first in events for second in events) == len(events)
        return linear.check(events)

    assert growth(Workload(linear.generate, check)) > GROWTH_MAX
