"""Draws a sweep's accumulation curve: the number of distinct coverage features seen after n runs.

A sweep runs one scenario with many seeds. A feature is a fact about a run, such as "this message type was lost".
"""

from typing import TYPE_CHECKING

from reports.figures.canvas import COLOURS, GREY, add_caption, styled_axes
from sim.explore.statistics import format_percent
from sim.explore.sweeps.coverage_estimate import estimate_coverage
from sim.explore.sweeps.sweep import Sweep
from sim.world.streams import Stream

if TYPE_CHECKING:
    from matplotlib.axes import Axes

PERMUTATIONS = 200


def accumulation(sweep: Sweep, *, ax: "Axes | None" = None) -> "Axes":
    """Draw how many coverage features were seen after n runs. Raise ValueError if the sweep has no coverage data.

    The sweep must have run with `coverage=True`. The line is the exact expectation over all orderings of the runs. The
    band covers 95% of 200 seeded random orderings. The dashed line is Chao's lower bound on the total number of
    features.
    """
    import numpy as np

    runs = [row.coverage_features for row in sweep.rows if row.coverage_features]
    if not runs:
        raise ValueError("the sweep collected no coverage features: run the sweep with coverage=True")
    estimate = estimate_coverage(runs)
    low, high = _permutation_band(runs)
    run_counts = np.arange(1, len(runs) + 1)
    with styled_axes(ax, height=3.0) as ax:
        ax.fill_between(run_counts, low, high, color=COLOURS[0], alpha=0.2, linewidth=0, label="95% of orders")
        xs, ys = zip(*estimate.curve, strict=True)
        ax.plot(xs, ys, color=COLOURS[0], marker="o", label="expected")
        ax.axhline(estimate.features_in_all, color=COLOURS[1], linestyle="--", label="lower bound on the total (Chao)")
        ax.set_xlabel("runs")
        ax.set_ylabel("features of behaviour seen")
        ax.set_xlim(0, len(runs) * 1.02)
        ax.set_ylim(0, max(estimate.features_in_all, max(high)) * 1.08)
        ax.legend(loc="lower right")
        # Runs with the same set of features form one class of behaviour.
        interval = f"{format_percent(estimate.interval.low)} to {format_percent(estimate.interval.high or 0)}"
        probability = f"{format_percent(estimate.new_class)} ({interval}, Good and Turing)"
        text = f"n = {len(runs):,} runs, {estimate.features:,} features, {estimate.classes:,} classes of behaviour"
        add_caption(
            ax,
            f"{text}; the next run is of a new class with probability {probability}, under this scenario",
        )
        ax.tick_params(color=GREY)
    return ax


def _permutation_band(runs: list[tuple[int, ...]]) -> tuple[list[float], list[float]]:
    """Return the 2.5% and 97.5% quantiles of the curve over random orderings of the runs."""
    import numpy as np

    stream = Stream(0, "accumulation")
    table = np.empty((PERMUTATIONS, len(runs)))
    for row in range(PERMUTATIONS):
        seen: set[int] = set()
        for column, index in enumerate(stream.sample(range(len(runs)), len(runs))):
            seen.update(runs[index])
            table[row, column] = len(seen)
    low, high = np.quantile(table, [0.025, 0.975], axis=0)
    return list(low), list(high)
