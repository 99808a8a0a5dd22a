"""Draws latency quantiles over time, and shades the periods in which faults were active."""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from reports.figures.canvas import (
    COLOURS,
    DASHES,
    NEAR_BLACK,
    WindowBound,
    add_caption,
    note_if_empty,
    set_log_scale,
    set_time_axis,
    styled_axes,
    time_window_ns,
)
from reports.figures.shading import legend_on_right, shade_faults
from reports.frames.operations import operations
from sim.execution.result import Run
from sim.world.quantities import DURATION

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from pandas import DataFrame

QUANTILES = (0.5, 0.95, 0.99)
_MIN_SAMPLES = 5


def latency(
    run: Run, start: WindowBound = None, end: WindowBound = None, *, every: str = "1s",
    quantiles: Sequence[float] = QUANTILES, ax: "Axes | None" = None,
) -> "Axes":  # fmt: skip
    """Draw the latency quantiles of successful operations (ms, log scale).

    Operations are grouped by call time into windows of length `every`. In a window with fewer than five, each
    operation is a dot instead. The band is the median's 95% interval, from order statistics. Crosses at the bottom mark
    operations that failed or never returned.
    """
    begin_ns, end_ns = time_window_ns(run, start, end)
    width_ns = DURATION.parse(every)
    frame = operations(run)
    frame = frame[(frame["call_ns"] >= begin_ns) & (frame["call_ns"] < end_ns)]
    succeeded = frame[frame["outcome"] == "ok"]
    with styled_axes(ax, height=3.0) as ax:
        ns_per_unit = set_time_axis(ax, begin_ns, end_ns)
        handles = shade_faults(ax, run, begin_ns, end_ns, ns_per_unit)
        set_log_scale(ax, "y")
        ax.set_ylabel("latency (ms)")
        is_sparse = succeeded.groupby(succeeded["call_ns"] // width_ns)["call_ns"].transform("size") < _MIN_SAMPLES
        sparse, dense = succeeded[is_sparse], succeeded[~is_sparse]
        for style, quantile in enumerate(() if dense.empty else quantiles):
            _draw_quantile(ax, dense, quantile, style, width_ns, ns_per_unit)
        if not sparse.empty:
            times, latencies = sparse["call_ns"] / ns_per_unit, sparse["latency_ms"].to_numpy(dtype=float)
            ax.plot(times, latencies, "o", color=COLOURS[-1], markersize=3.5, label="one operation", zorder=3)
        note_if_empty(ax, succeeded.empty, "no operation succeeded in this window")
        _mark_unsuccessful(ax, frame, ns_per_unit)
        legend_on_right(ax, [*ax.get_legend_handles_labels()[0], *handles])
        text = f"{run.scenario}, seed {run.seed}: {len(succeeded):,} operations succeeded"
        text += "" if dense.empty else f", in windows of {every}"
        unsuccessful = len(frame) - len(succeeded)
        text += f"; {unsuccessful:,} failed or never returned (\u00d7)" if unsuccessful else ""
        add_caption(ax, text + ("; band: 95% interval of the median" if 0.5 in quantiles and not dense.empty else ""))
    return ax


def _draw_quantile(
    ax: "Axes", succeeded: "DataFrame", quantile: float, style: int, width_ns: int, ns_per_unit: float
) -> None:
    import numpy as np

    groups = succeeded.groupby(succeeded["call_ns"] // width_ns)["latency_ms"]
    times, estimates, low, high = [], [], [], []
    last = None
    for number, values in groups:
        if last is not None and int(str(number)) > last + 1:  # break the line across empty windows
            times.append(np.nan)
            estimates.append(np.nan)
            low.append(np.nan)
            high.append(np.nan)
        last = int(str(number))
        ordered = np.sort(values.to_numpy(dtype=float))
        half = 0.98 * len(ordered) ** 0.5  # 1.96 standard deviations of the median's rank
        low_rank, high_rank = int(max(0, len(ordered) / 2 - half)), int(min(len(ordered) - 1, len(ordered) / 2 + half))
        times.append((last + 0.5) * width_ns / ns_per_unit)
        estimates.append(float(np.quantile(ordered, quantile)))
        low.append(float(ordered[low_rank]))
        high.append(float(ordered[high_rank]))
    name = "median" if quantile == 0.5 else f"p{100 * quantile:g}"
    colour = COLOURS[style % len(COLOURS)]
    ax.plot(times, estimates, color=colour, linestyle=DASHES[style % len(DASHES)], label=name, zorder=3)
    is_gap = np.isnan([np.nan, *times, np.nan])
    is_alone = is_gap[:-2] & is_gap[2:]  # a line through a single window is invisible
    ax.scatter(np.array(times)[is_alone], np.array(estimates)[is_alone], color=colour, marker="_", s=120, zorder=3)
    if quantile == 0.5:
        ax.fill_between(times, low, high, color=colour, alpha=0.22, linewidth=0, zorder=2)


def _mark_unsuccessful(ax: "Axes", frame: "DataFrame", ns_per_unit: float) -> None:
    unsuccessful = frame[frame["outcome"] != "ok"]["call_ns"] / ns_per_unit
    ax.plot(
        unsuccessful, [0.02] * len(unsuccessful), transform=ax.get_xaxis_transform(), marker="x", linestyle="",
        color=NEAR_BLACK, markersize=4, clip_on=False, zorder=4,
    )  # fmt: skip
