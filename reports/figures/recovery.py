"""Draws how long clients took to make progress again after a fault healed, by kind of fault."""

from collections.abc import Iterable
from typing import TYPE_CHECKING

from reports.figures.canvas import NEAR_BLACK, add_caption, note_if_empty, set_log_scale, styled_axes
from reports.figures.shading import fault_colour_and_hatch
from reports.recoveries import Recovery, recoveries
from sim.execution.result import Run
from sim.explore.statistics import DetectionTime, median_interval
from sim.world.units import MS, format_count

if TYPE_CHECKING:
    from matplotlib.axes import Axes


def recovery(runs: Iterable[Run], *, ax: "Axes | None" = None) -> "Axes":
    """Draw a dot per recovery (ms, log scale), with a lane per kind of fault and a diamond at the median.

    Recovery lasts from the end of a fault to the first success of an operation called after that time. With six or
    more recoveries, a bar shows the median's 95% interval. Each lane's label also counts the faults after which no such
    operation succeeded.
    """
    samples = [sample for run in runs for sample in recoveries(run)]
    kinds = sorted({sample.kind for sample in samples})
    with styled_axes(ax, height=1.3 + 0.5 * max(1, len(kinds))) as ax:
        for lane, kind in enumerate(kinds):
            _lane(ax, lane, kind, [sample for sample in samples if sample.kind == kind])
        set_log_scale(ax, "x")
        ax.set_xlabel("from the end of the fault to the next success (ms)")
        ax.set_yticks(range(len(kinds)), kinds)
        ax.set_ylim(len(kinds) - 0.4, -0.6)
        ax.grid(visible=False, axis="y")
        seeds = len({(sample.scenario, sample.seed) for sample in samples})
        note_if_empty(ax, not samples, "no fault healed before the last operation")
        counts = f"{format_count(len(samples), 'fault')} that healed, in {format_count(seeds, 'run')}"
        add_caption(ax, f"n = {counts}; diamond: median, bar: its 95% interval")
    return ax


def _lane(ax: "Axes", lane: int, kind: str, samples: list[Recovery]) -> None:
    durations = sorted(sample.duration_ns for sample in samples if sample.duration_ns is not None)
    times = [duration / MS for duration in durations]
    colour = fault_colour_and_hatch(kind)[0]
    jitter = [lane + 0.26 * ((index * 7 % 11) / 5 - 1) for index in range(len(times))]
    ax.plot(times, jitter, marker="o", linestyle="", color=colour, alpha=0.45, markersize=3.5, zorder=2)
    summary = [f"{len(samples) - len(times)} never"] if len(samples) > len(times) else []
    if times:
        # `median_interval` takes possibly censored observations; `found=True` means uncensored.
        interval = median_interval([DetectionTime(duration, found=True) for duration in durations])
        median = times[(len(times) - 1) // 2]
        if interval.high is not None and interval.low:
            ax.hlines(lane, interval.low / MS, interval.high / MS, color=NEAR_BLACK, linewidth=2.2, zorder=3)
        ax.plot(
            median, lane, marker="D", color="white", markeredgecolor=NEAR_BLACK, markersize=6, zorder=4, linestyle=""
        )
        summary.insert(0, f"{median:,.0f} ms, n = {len(times)}")
    ax.annotate(
        ", ".join(summary), (1.0, lane), (4, 0), ("axes fraction", "data"), "offset points", va="center", fontsize=7.5,
        annotation_clip=False,
    )  # fmt: skip
