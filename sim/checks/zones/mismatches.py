"""Inserts mismatches (compare-and-swaps that returned False) into a linearization of a register.

A mismatch is legal wherever the register's value differs from the expected value.
"""

from bisect import bisect_left
from collections.abc import Sequence
from itertools import accumulate

from sim.checks.zones.accesses import CAS, EMPTY_CODE, WRITE, Access


def insert_mismatches(
    order: Sequence[int], mismatches: Sequence[Access], accesses: Sequence[Access]
) -> list[int] | None:
    """Insert each mismatch into the first gap of `order` that real time and the value allow.

    Return None if a mismatch fits nowhere. That proves nothing, because another order might work.

    An `Access` is one operation. Its `read_code` identifies the value that it expected, and its `write_code` the value
    that it wrote.
    """
    by_index = {access.position: access for access in accesses}
    steps = [by_index[index] for index in order]
    values, value = [EMPTY_CODE], EMPTY_CODE
    for step in steps:
        value = step.write_code if step.kind in (WRITE, CAS) else value
        values.append(value)
    gaps: dict[int, list[int]] = {}
    allowed = _AllowedGaps(steps)
    for access in mismatches:
        low, high = allowed.of(access)
        gap = next((gap for gap in range(low, high + 1) if values[gap] != access.read_code), None)
        if gap is None:
            return None
        gaps.setdefault(gap, []).append(access.position)
    merged: list[int] = []
    for gap in range(len(order) + 1):
        merged += gaps.get(gap, ())
        merged += order[gap : gap + 1]
    by_index |= {access.position: access for access in mismatches}
    latest = accumulate((by_index[index].call for index in merged), max)
    return merged if all(by_index[index].ret > call for index, call in zip(merged, latest, strict=True)) else None


class _AllowedGaps:
    """Finds the gaps of an order in which real time allows an operation. Gap i lies before step i."""

    def __init__(self, steps: Sequence[Access]) -> None:
        rets = sorted((step.ret, index + 1) for index, step in enumerate(steps))
        calls = sorted((step.call, index) for index, step in enumerate(steps))
        self._rets, self._calls = [ret for ret, _ in rets], [call for call, _ in calls]
        self._low, self._high = [0], [len(steps)]
        for _, gap in rets:
            self._low.append(max(self._low[-1], gap))
        for _, gap in reversed(calls):
            self._high.append(min(self._high[-1], gap))
        self._high.reverse()

    def of(self, access: Access) -> tuple[int, int]:
        """Return the first and the last allowed gap."""
        return self._low[bisect_left(self._rets, access.call)], self._high[bisect_left(self._calls, access.ret)]
