"""Draws one field of all actors over time."""

from typing import TYPE_CHECKING

from reports import frames
from reports.figures.canvas import COLOURS, DASHES, WindowBound, add_caption, set_time_axis, styled_axes, time_window_ns
from reports.figures.nodes import node_labels
from reports.figures.shading import legend_on_right, shade_faults
from sim.execution.result import Run
from sim.explore.debugger.values import format_value

if TYPE_CHECKING:
    from matplotlib.axes import Axes

_LABELS_MAX = 30


def state(
    run: Run, field: str, start: WindowBound = None, end: WindowBound = None, *, ax: "Axes | None" = None
) -> "Axes":
    """Draw a field's value over time, as one step line per node with a gap while the node is down.

    A non-numeric field gets one level for each distinct value. Raise ValueError if it has more than 30 values.
    """
    begin_ns, end_ns = time_window_ns(run, start, end)
    frame = frames.state(run, field)
    labels: list[str] = []
    if frame["value"].dtype in (object, "boolean"):
        texts = frame["value"].astype(object).map(lambda value: format_value(value, limit=40), na_action="ignore")
        labels = list(texts.dropna().unique())
        if len(labels) > _LABELS_MAX:
            raise ValueError(
                f"{field} takes {len(labels)} values that are not numbers; at most {_LABELS_MAX} are drawn"
            )
        frame["value"] = texts.map({label: level for level, label in enumerate(labels)})
    frame["value"] = frame["value"].astype("float64")
    with styled_axes(ax) as ax:
        ns_per_unit = set_time_axis(ax, begin_ns, end_ns)
        shading = shade_faults(ax, run, begin_ns, end_ns, ns_per_unit)
        lines: list[object] = []
        groups = list(frame.groupby("node", observed=True))
        names = node_labels(run, [str(node) for node, _ in groups])
        for style, (label, (_, rows)) in enumerate(zip(names, groups, strict=True)):
            before = int((rows["t_ns"] <= begin_ns).sum())
            shown = rows[rows["t_ns"] <= end_ns].iloc[max(0, before - 1) :]
            if len(shown):
                times = [*shown["t_ns"] / ns_per_unit, end_ns / ns_per_unit]
                colour, dashes = COLOURS[style % len(COLOURS)], DASHES[style % len(DASHES)]
                values = [*shown["value"], shown["value"].iloc[-1]]
                lines += ax.step(times, values, where="post", color=colour, linestyle=dashes, label=label, zorder=3)
        if labels:
            ax.set_yticks(range(len(labels)), [label.replace("$", r"\$") for label in labels])
        ax.set_ylabel(field)
        legend_on_right(ax, [*lines, *shading])
        add_caption(ax, f"{run.scenario}, seed {run.seed}: {field} of each node")
    return ax
