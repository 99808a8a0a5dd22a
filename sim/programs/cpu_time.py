"""The processor time of real programs and of forked simulators. Each counts when it has ended."""

import os

_reported_s = 0.0


def report(seconds: float) -> None:
    """Count a process that no simulator reaps, such as a child of a fork server."""
    global _reported_s
    _reported_s += seconds


def reported_s() -> float:
    return _reported_s


def children_s() -> float:
    times = os.times()
    return times.children_user + times.children_system + _reported_s
