"""Draws a space-time diagram (Lamport 1978), with a lane per node and an arrow per message."""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from reports.figures.canvas import (
    COLOURS,
    DASHES,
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
from reports.figures.nodes import node_labels, select_nodes
from reports.figures.shading import fault_colour_and_hatch, fault_end_ns, legend_on_right, shade_faults
from reports.frames.messages import current_kinds, messages
from sim.execution.result import Run
from sim.faults import FAULTS
from sim.world.units import MS

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from pandas import DataFrame

ARROWS_MAX = 250
_IDLE_SERVERS_MAX = 12
_OTHER_KINDS = "other"


def space_time(
    run: Run, start: WindowBound = None, end: WindowBound = None, *, kinds: Sequence[str] = (),
    nodes: Sequence[str] = (), ax: "Axes | None" = None,
) -> "Axes":  # fmt: skip
    """Draw a space-time diagram of the messages in a time window, optionally limited to some ``kinds`` and ``nodes``.

    ``nodes`` takes names, globs and roles such as ``role:agentflow``. A star marks a message that a Byzantine node
    altered or forged. Colour and dashes show the message type. An undelivered message ends in a cross. If there are
    more than 250 messages, only every n-th is drawn, and the caption gives n. The first call executes the run again to
    record its messages.
    """
    begin_ns, end_ns = time_window_ns(run, start, end)
    frame = messages(run)
    last_seen_ns = frame["delivered_ns"].fillna(frame["sent_ns"])
    frame = frame[(last_seen_ns >= begin_ns) & (frame["sent_ns"] < end_ns) & (frame["source"] != frame["target"])]
    if kinds:
        frame = frame[frame["kind"].isin(current_kinds(run, kinds))]  # translates old names of message types
    active = {*frame["source"], *frame["target"]}
    always_shown = run.servers if len(run.servers) <= _IDLE_SERVERS_MAX else ()
    shown = (name for name in (*run.servers, *run.clients) if name in active or name in always_shown)
    names = select_nodes(run, nodes) if nodes else tuple(shown)
    frame = frame[frame["source"].isin(list(names)) & frame["target"].isin(list(names))].sort_values(
        "sent_ns", kind="stable"
    )
    stride = -(-len(frame) // ARROWS_MAX) or 1
    drawn = frame.iloc[::stride]
    styles = _styles(drawn)
    with styled_axes(ax, height=1.4 + lanes_height(max(1, len(names)), 0.5)) as ax:
        ns_per_unit = set_time_axis(ax, begin_ns, end_ns)
        lane_of = add_lanes(ax, names, node_labels(run, names))
        note_if_empty(ax, drawn.empty, "no message in this window")
        handles = shade_faults(ax, run, begin_ns, end_ns, ns_per_unit, except_kinds=_kinds_on_lanes())
        _draw_lanes(ax, run, names, lane_of, begin_ns, end_ns, ns_per_unit)
        _draw_arrows(ax, drawn, styles, lane_of, ns_per_unit)
        legend_on_right(ax, [*_legend(styles), *handles])
        lies = drawn[drawn["altered"].notna()]
        lanes = [lane_of[name] for name in lies["source"]]
        ax.plot(lies["sent_ns"] / ns_per_unit, lanes, "*", color=NEAR_BLACK, markersize=9, zorder=6)
        undelivered = int((~drawn["fate"].isin(["delivered", "duplicate", "in flight"])).sum())
        text = f"{run.scenario}, seed {run.seed}: {len(frame):,} messages sent"
        if earlier := int((frame["sent_ns"] < begin_ns).sum()):
            text += f" ({earlier:,} before this window)"
        text += f", {undelivered:,} of the messages shown never arrived (\u00d7)" if undelivered else ""
        text += f", {len(lies):,} of those drawn altered or forged (\u2605)" if len(lies) else ""
        add_caption(ax, text + (f"; one in {stride} is drawn" if stride > 1 else ""))
    return ax


def _styles(drawn: "DataFrame") -> dict[str, int]:
    """Number the message types. If there are more types than colours, the rare ones share the last colour."""
    counts = drawn["kind"].astype(str).value_counts().sort_index().sort_values(ascending=False, kind="stable")
    kinds = (
        sorted(counts.index)
        if len(counts) <= len(COLOURS)
        else [*sorted(counts.index[: len(COLOURS) - 1]), _OTHER_KINDS]
    )
    return {kind: style for style, kind in enumerate(kinds)}


def _draw_lanes(
    ax: "Axes", run: Run, names: Sequence[str], lane_of: dict[str, int], begin_ns: int, end_ns: int, ns_per_unit: float
) -> None:
    """Draw a line per node, with hatched bars for faults such as crashes."""
    for name in names:
        ax.hlines(
            lane_of[name], begin_ns / ns_per_unit, end_ns / ns_per_unit, color=NEAR_BLACK, linewidth=1.1, zorder=2
        )
        for fault in run.fired:
            if fault.kind in _kinds_on_lanes() and name in fault.targets and fault.inject_ns < end_ns:
                left, right = max(fault.inject_ns, begin_ns), min(fault_end_ns(fault, run), end_ns)
                if left < right:
                    colour, hatch = fault_colour_and_hatch(fault.kind)
                    ax.barh(
                        lane_of[name],
                        (right - left) / ns_per_unit,
                        left=left / ns_per_unit,
                        height=0.2,
                        facecolor="white",
                        edgecolor=colour,
                        hatch=hatch,
                        linewidth=0.6,
                        zorder=3,
                    )


def _draw_arrows(
    ax: "Axes", drawn: "DataFrame", styles: dict[str, int], lane_of: dict[str, int], ns_per_unit: float
) -> None:
    line_width = 0.9 if len(drawn) < 80 else 0.6
    for sent, arrived, source, target, kind in zip(
        drawn["sent_ns"], drawn["delivered_ns"].fillna(-1), drawn["source"], drawn["target"], drawn["kind"], strict=True
    ):
        number = styles.get(str(kind), len(COLOURS) - 1)
        colour, dashes = COLOURS[number % len(COLOURS)], DASHES[number % len(DASHES)]
        lost = arrived < 0
        source_y, target_y = float(lane_of[source]), lane_of[target]
        tip_ns = sent + 2 * MS if lost else arrived
        tip_y = source_y + (target_y - source_y) * (0.55 if lost else 1.0)
        if (left_ns := ax.get_xlim()[0] * ns_per_unit) > sent and tip_ns > sent:  # the arrow enters from the left edge
            sent, source_y = left_ns, source_y + (tip_y - source_y) * (left_ns - sent) / (tip_ns - sent)
        ax.annotate(
            "", (tip_ns / ns_per_unit, tip_y), (sent / ns_per_unit, source_y), zorder=4, annotation_clip=False,
            arrowprops={
                "arrowstyle": "-" if lost else "-|>,head_width=0.12,head_length=0.28", "color": colour,
                "linewidth": line_width, "linestyle": dashes, "shrinkA": 0, "shrinkB": 0,
            },
        )  # fmt: skip
        if lost:
            ax.plot(
                tip_ns / ns_per_unit, tip_y, marker="x", color=colour, markersize=4.5, markeredgewidth=1.1, zorder=5
            )


def _legend(styles: dict[str, int]) -> list[object]:
    from matplotlib.lines import Line2D

    return [Line2D([], [], color=COLOURS[n % 7], linestyle=DASHES[n % 7], label=kind) for kind, n in styles.items()]


def _kinds_on_lanes() -> list[str]:
    """Return the kinds of fault that are drawn as bars on a node's lane, instead of as background shading."""
    return [verb for verb, fault in FAULTS.items() if fault.figure_style.on_node_lanes]
