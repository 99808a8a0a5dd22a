"""Draws Kaplan-Meier curves of how long the deliberate bugs of mutation testing stay undetected.

A `DetectionTime` is one repetition of a search: the number of runs that it took, and whether it found the bug.
"""

from collections.abc import Mapping, Sequence
from math import exp, log, sqrt
from typing import TYPE_CHECKING

from reports.figures.canvas import COLOURS, DASHES, add_caption, styled_axes
from reports.figures.shading import legend_on_right
from sim.explore.kill_matrix.matrix import KillMatrix
from sim.explore.statistics import Z95, DetectionTime

if TYPE_CHECKING:
    from matplotlib.axes import Axes


def survival(waits: KillMatrix | Mapping[str, Sequence[DetectionTime]], *, ax: "Axes | None" = None) -> "Axes":
    """Draw the share of repetitions that had not found the bug after n runs, with a curve per bug or strategy.

    Pass the result of `sim.mutants`, or a mapping from each curve's name to its detection times. Bands are 95%
    intervals (Greenwood's variance on the log-log scale, Kalbfleisch and Prentice 1980). A `|` marks a censored
    repetition, which ended without finding the bug.
    """
    from matplotlib.ticker import MaxNLocator

    curves = _detection_times_by_cell(waits) if isinstance(waits, KillMatrix) else dict(waits)
    with styled_axes(ax, height=3.2) as ax:
        max_runs = max((observation.runs for repetitions in curves.values() for observation in repetitions), default=1)
        for style, (name, repetitions) in enumerate(curves.items()):
            _curve(ax, name, repetitions, style, max_runs)
        ax.xaxis.set_major_locator(MaxNLocator(integer=True))
        ax.set_ylim(-0.02, 1.04)
        ax.set_xlim(0, max_runs * 1.02)
        ax.set_xlabel("runs")
        ax.set_ylabel("share still undetected")
        legend_on_right(ax, ax.get_legend_handles_labels()[0])
        counts = {len(repetitions) for repetitions in curves.values()}
        shown = f"{min(counts)}" if len(counts) == 1 else f"{min(counts)} to {max(counts)}" if counts else "no"
        add_caption(ax, f"n = {shown} repetitions each; bands: 95% intervals (Greenwood, log-log); |: censored")
    return ax


def _detection_times_by_cell(matrix: KillMatrix) -> dict[str, Sequence[DetectionTime]]:
    """Return the detection times of each cell of the matrix. A cell is one bug on one scenario."""
    names = [cell.mutant.name for cell in matrix.cells]
    return {
        cell.mutant.name
        if names.count(cell.mutant.name) == 1
        else f"{cell.mutant.name}, {cell.scenario.name}": cell.detection_times
        for cell in matrix.cells
    }


def kaplan_meier(detection_times: Sequence[DetectionTime]) -> list[tuple[int, float, float, float]]:
    """Return (n, share undetected after n runs, lower bound, upper bound) for each n with a detection."""
    at_risk, share, variance = len(detection_times), 1.0, 0.0
    curve = []
    for runs in sorted({observation.runs for observation in detection_times}):
        ending = [observation for observation in detection_times if observation.runs == runs]
        detections = sum(observation.found for observation in ending)
        if detections:
            share *= 1 - detections / at_risk
            variance += detections / (at_risk * (at_risk - detections)) if at_risk > detections else 0.0
            curve.append((runs, share, *_interval(share, variance)))
        at_risk -= len(ending)
    return curve


def _interval(share: float, variance: float) -> tuple[float, float]:
    if not 0 < share < 1 or not variance:
        return (share, share) if share else (0.0, 0.0)
    theta = Z95 * sqrt(variance) / abs(log(share))
    return share ** exp(theta), share ** exp(-theta)


def _curve(ax: "Axes", name: str, detection_times: Sequence[DetectionTime], style: int, max_runs: int) -> None:
    steps = [(0, 1.0, 1.0, 1.0), *kaplan_meier(detection_times)]
    steps.append((max_runs, *steps[-1][1:]))
    runs, share, low, high = (list(column) for column in zip(*steps, strict=True))
    colour, dashes = COLOURS[style % len(COLOURS)], DASHES[style % len(DASHES)]
    ax.step(runs, share, where="post", color=colour, linestyle=dashes, label=name, zorder=3)
    ax.fill_between(runs, low, high, step="post", color=colour, alpha=0.12, linewidth=0)
    for observation in detection_times:
        if not observation.found:
            at = next(step[1] for step in reversed(steps[:-1]) if step[0] <= observation.runs)
            ax.plot(observation.runs, at, marker="|", color=colour, markersize=9, markeredgewidth=1.6, zorder=4)
