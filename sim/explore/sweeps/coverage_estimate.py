"""Estimates how much of a scenario's behaviour its runs have not shown yet.

A feature is a hashed fact about a run, such as "this message type was lost". Runs with the same set of features form a
behaviour class. The estimates hold only for the distribution of runs that the scenario defines.
"""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from math import comb, log, sqrt

from sim.explore.coverage import Features, behaviour_class_of
from sim.explore.statistics import ConfidenceInterval

_ALPHA = 0.05
_CURVE_POINTS = 8


@dataclass(frozen=True)
class CoverageEstimate:
    """The numbers of features and classes seen in `runs` runs, and extrapolations from them."""

    runs: int
    features: int
    classes: int
    new_class: float
    """The Good-Turing probability that the next run belongs to an unseen class."""
    interval: ConfidenceInterval
    """The interval of `new_class` (McAllester and Schapire 2000)."""
    new_features: float
    """The expected number of unseen features in the next run."""
    features_in_all: float
    """A lower bound on the total number of features (Chao 1987)."""
    curve: tuple[tuple[int, float], ...]
    """(n, expected number of features in n of these runs)."""
    flat: bool
    """Whether 10% more runs are expected to show less than one new feature."""


def estimate_coverage(runs: Sequence[Features]) -> CoverageEstimate:
    count = len(runs)
    assert count, "an estimate needs at least one run"
    seen = Counter(feature for features in runs for feature in features)
    classes = Counter(behaviour_class_of(features) for features in runs)
    once, twice = (sum(times == n for times in seen.values()) for n in (1, 2))
    missing_mass = sum(times == 1 for times in classes.values()) / count
    new_features = once / count
    return CoverageEstimate(
        runs=count,
        features=len(seen),
        classes=len(classes),
        new_class=missing_mass,
        interval=_missing_mass_interval(missing_mass, count),
        new_features=new_features,
        features_in_all=len(seen) + _chao_unseen_features(once, twice, count),
        curve=_curve(list(seen.values()), count),
        flat=new_features * count < 10,
    )


def _missing_mass_interval(estimate: float, runs: int) -> ConfidenceInterval:
    half = (2 * sqrt(2) + sqrt(3)) * sqrt(log(3 / _ALPHA) / runs)
    return ConfidenceInterval(max(0.0, estimate - half), min(1.0, estimate + half))


def _chao_unseen_features(once: int, twice: int, runs: int) -> float:
    """Estimate the number of unseen features (bias-corrected form).

    `once` counts the features seen in exactly one run, and `twice` those seen in exactly two.
    """
    return (runs - 1) / runs * once * (once - 1) / (2 * (twice + 1))


def _curve(times: Sequence[int], runs: int) -> tuple[tuple[int, float], ...]:
    """Return the exact rarefaction curve. `times` holds the number of runs that showed each feature."""
    points = sorted({max(1, runs * k // _CURVE_POINTS) for k in range(1, _CURVE_POINTS + 1)})
    grouped = Counter(times)
    return tuple((m, sum(n * (1 - comb(runs - t, m) / comb(runs, m)) for t, n in grouped.items())) for m in points)
