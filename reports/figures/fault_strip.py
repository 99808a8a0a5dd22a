"""Draws a run's faults over time, with a lane per node and a bar per fault."""

from typing import TYPE_CHECKING

from reports.figures.canvas import (
    GREY,
    NEAR_BLACK,
    WindowBound,
    add_caption,
    add_lanes,
    lanes_height,
    note_if_empty,
    set_time_axis,
    styled_axes,
    time_window_ns,
)
from reports.figures.nodes import node_labels
from reports.figures.shading import (
    active_faults,
    fault_colour_and_hatch,
    fault_end_ns,
    fault_legend_patches,
    legend_on_right,
    mark_settle_phase,
)
from sim.execution.result import FiredFault, Run
from sim.world.units import format_count

if TYPE_CHECKING:
    from matplotlib.axes import Axes

SKIPPED = "skipped"
_SERVERS_MAX = 12


def fault_strip(run: Run, start: WindowBound = None, end: WindowBound = None, *, ax: "Axes | None" = None) -> "Axes":
    """Draw faults as bars, hatched by kind. Letters mark the sides of a partition.

    Faults that had no target appear as crosses in a separate lane. If there are more than 12 servers, only the servers
    that a fault hit get a lane.
    """
    begin_ns, end_ns = time_window_ns(run, start, end)
    fired = active_faults(run, begin_ns, end_ns)
    skipped = [fault for fault in run.skipped if begin_ns <= fault.at_ns <= end_ns]
    targets = {name for fault in fired for name in fault.targets}
    servers = [name for name in run.servers if len(run.servers) <= _SERVERS_MAX or name in targets]
    names = (*servers, *(name for name in run.clients if name in targets), *((SKIPPED,) if skipped else ()))
    with styled_axes(ax, height=1.3 + lanes_height(max(2, len(names)), 0.3)) as ax:
        ns_per_unit = set_time_axis(ax, begin_ns, end_ns)
        lane_of = add_lanes(ax, names, node_labels(run, names))
        note_if_empty(ax, not fired and not skipped, "no fault in this window")
        for fault in fired:
            _draw(ax, run, fault, lane_of, ns_per_unit)
        for skipped_fault in skipped:
            ax.plot(
                skipped_fault.at_ns / ns_per_unit,
                lane_of[SKIPPED],
                marker="x",
                color=fault_colour_and_hatch(skipped_fault.kind)[0],
                markersize=6,
                linestyle="",
            )
        mark_settle_phase(ax, run, begin_ns, end_ns, ns_per_unit)  # the final phase, in which all faults are healed
        legend_on_right(
            ax, fault_legend_patches([*(fault.kind for fault in fired), *(fault.kind for fault in skipped)])
        )
        text = f"{run.scenario}, seed {run.seed}: {format_count(len(fired), 'fault')} fired"
        text += f", {len(skipped)} found no target"
        text += f"; {spared} servers had no fault" if (spared := len(run.servers) - len(servers)) else ""
        add_caption(
            ax, text + ("; letters are the sides of a partition" if any(_sides(fault) for fault in fired) else "")
        )
    return ax


def _draw(ax: "Axes", run: Run, fault: FiredFault, lane_of: dict[str, int], ns_per_unit: float) -> None:
    colour, hatch = fault_colour_and_hatch(fault.kind)
    left, width = fault.inject_ns / ns_per_unit, max((fault_end_ns(fault, run) - fault.inject_ns) / ns_per_unit, 0.0)
    sides = _sides(fault)
    for name in fault.targets:
        if name not in lane_of:
            continue
        ax.barh(
            lane_of[name], width, left=left, height=0.62, facecolor=f"{colour}40", edgecolor=colour, hatch=hatch,
            linewidth=0.7,
        )  # fmt: skip
        if name in sides:
            ax.annotate(
                sides[name], (left + width / 2, lane_of[name]), ha="center", va="center", fontsize=7.5,
                color=NEAR_BLACK, annotation_clip=True,
                bbox={"boxstyle": "round,pad=0.15", "facecolor": "white", "edgecolor": GREY, "linewidth": 0.4},
            )  # fmt: skip


def _sides(fault: FiredFault) -> dict[str, str]:
    """Map each node to the letter of its side, given a partition whose effect reads ``n1 n2 | n3``."""
    groups = fault.effect.split(" | ") if " | " in fault.effect else []
    return {name: "ABCDEFGH"[min(side, 7)] for side, group in enumerate(groups) for name in group.split()}
