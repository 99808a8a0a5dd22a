"""Statistics over simulation runs: intervals for failure rates, survival analysis and significance tests.

All results hold only for the distribution of runs that the scenario defines.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cache
from math import comb, erfc, exp, log, sqrt

Z95 = 1.959963984540054
"""The normal quantile of a two-sided interval of 95%."""


@dataclass(frozen=True)
class ConfidenceInterval:
    """A closed 95% confidence interval. `high` is None if there is no upper bound."""

    low: float
    high: float | None


def wilson_interval(hits: int, runs: int) -> ConfidenceInterval:
    """Return the score interval of a proportion (Wilson 1927), which stays accurate near 0 and 1."""
    assert 0 <= hits <= runs, f"{hits} of {runs}"
    if not runs:
        return ConfidenceInterval(0.0, 1.0)
    share, square = hits / runs, Z95 * Z95
    centre = (share + square / (2 * runs)) / (1 + square / runs)
    half = Z95 * sqrt(share * (1 - share) / runs + square / (4 * runs * runs)) / (1 + square / runs)
    return ConfidenceInterval(
        0.0 if not hits else max(0.0, centre - half), 1.0 if hits == runs else min(1.0, centre + half)
    )


def rule_of_three(runs: int) -> float:
    """Return the 95% upper bound on the probability of an event that no run showed. It is about 3/runs."""
    return 1.0 if not runs else 1 - exp(log(0.05) / runs)


def mcnemar_p_value(only_first: int, only_second: int) -> float:
    """Apply McNemar's exact two-sided test to the counts of discordant pairs."""
    discordant, fewer = only_first + only_second, min(only_first, only_second)
    if not discordant:
        return 1.0
    tail = sum(comb(discordant, k) for k in range(fewer + 1)) / (1 << discordant)
    return min(1.0, 2.0 * tail)


@dataclass(frozen=True)
class DetectionTime:
    """The number of runs until a bug was detected. If `found` is False, the observation is right-censored."""

    runs: int
    found: bool


def survival_curve(detection_times: Sequence[DetectionTime]) -> list[tuple[int, float]]:
    """Return (n, share undetected after n runs) for each n with a detection (Kaplan and Meier 1958)."""
    at_risk, share = len(detection_times), 1.0
    curve: list[tuple[int, float]] = []
    for runs in sorted({observation.runs for observation in detection_times}):
        ended = [observation for observation in detection_times if observation.runs == runs]
        detections = sum(observation.found for observation in ended)
        if detections:
            share *= 1 - detections / at_risk
            curve.append((runs, share))
        at_risk -= len(ended)
    return curve


def median_detection_time(detection_times: Sequence[DetectionTime]) -> int | None:
    """Return the number of runs by which half of the searches had detected the bug; None if they never did."""
    return next((runs for runs, share in survival_curve(detection_times) if share <= 0.5 + 1e-12), None)


def median_interval(detection_times: Sequence[DetectionTime]) -> ConfidenceInterval:
    """Return a distribution-free interval of the median, from order statistics.

    A search that never found the bug is censored. For the lower bound, it counts with its actual number of runs. For
    the upper bound, it counts as infinitely long. Fewer than six observations give an unbounded interval.
    """
    k = _median_interval_rank(len(detection_times))
    if not k:
        return ConfidenceInterval(0, None)
    low = sorted(observation.runs for observation in detection_times)[k - 1]
    high = sorted(observation.runs if observation.found else _NEVER for observation in detection_times)[-k]
    return ConfidenceInterval(low, None if high == _NEVER else high)


_NEVER = 2**62


@cache
def _median_interval_rank(n: int) -> int:
    """Return the largest k such that P(X < k) <= 2.5% for X ~ Binomial(n, 1/2); 0 if there is none."""
    tail, k = 0, 0
    while k < n and (tail + comb(n, k)) * 40 <= 2**n:
        tail += comb(n, k)
        k += 1
    return k


def log_rank_p_value(first: Sequence[DetectionTime], second: Sequence[DetectionTime]) -> float:
    """Return the p-value of the log-rank test for equal times to detection (Mantel 1966)."""
    times = sorted({observation.runs for observation in (*first, *second) if observation.found})
    excess = variance = 0.0
    for time in times:
        # In each group, n counts the observations still at risk and d the detections at this time.
        n1, n2 = (sum(observation.runs >= time for observation in group) for group in (first, second))
        d1, d2 = (
            sum(observation.found and observation.runs == time for observation in group) for group in (first, second)
        )
        n, d = n1 + n2, d1 + d2
        excess += d1 - d * n1 / n
        if n > 1:
            variance += d * (n1 / n) * (n2 / n) * (n - d) / (n - 1)
    return 1.0 if not variance else erfc(abs(excess) / sqrt(2 * variance))


def holm_corrected(p_values: Sequence[float]) -> list[float]:
    """Correct p-values for multiple comparisons (Holm 1979), keeping their order."""
    order = sorted(range(len(p_values)), key=p_values.__getitem__)
    corrected, highest = [0.0] * len(p_values), 0.0
    for rank, index in enumerate(order):
        highest = max(highest, min(1.0, (len(order) - rank) * p_values[index]))
        corrected[index] = highest
    return corrected


def format_percent(share: float) -> str:
    """Format a proportion as a percentage with two significant digits."""
    shown = 100 * share
    return f"{shown:.2g}%" if 0 < shown < 10 else f"{shown:.0f}%"
