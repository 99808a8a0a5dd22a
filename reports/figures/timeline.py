"""Draws the history of client operations, with a lane per client and a bar per operation."""

from collections.abc import Sequence
from itertools import count
from typing import TYPE_CHECKING, NamedTuple

from reports.console import elide_middle
from reports.figures.canvas import (
    COLOURS,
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
from reports.figures.shading import legend_on_right, shade_faults
from sim.checks.history import Op
from sim.checks.timeline import format_op
from sim.checks.verdict import InternalOp, internal_ops_of
from sim.execution.result import Run
from sim.world.units import MS

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from matplotlib.patches import Patch

HATCHES = ("", "////", "....", "xxxx", "----", "++++")
_LABELS_MAX = 24
_LABEL_LENGTH_MAX = 34
_CHARACTERS_PER_AXIS = 88
_ROW_INCHES = 0.14
_RED = "#B00020"


class _Bar(NamedTuple):
    """An operation as it is drawn."""

    op: Op | InternalOp
    end_ns: int
    is_involved: bool


def timeline(
    run: Run,
    keys: Sequence[str] = (),
    start: WindowBound = None,
    end: WindowBound = None,
    *,
    ops: Sequence[int] = (),
    ax: "Axes | None" = None,
) -> "Axes":
    """Draw operations as bars from call to return, optionally only those on `keys` or with the numbers `ops`.

    A bar ends in an arrow if the outcome is unknown, and in a cross if the operation failed. Operations involved in a
    violation have a thick red edge. They include operations between servers, such as a layer's calls to its store.
    If there are more than 24 bars, only those of the violation have labels.
    """
    # `op.op` is an operation's number, and `op.f` is its verb, such as `get`.
    bars = [bar for bar in _bars(run) if (not keys or str(bar.op.key) in keys) and (not ops or bar.op.op in ops)]
    begin_ns, end_ns = _window(run, [bar.op for bar in bars], start, end, zoom=bool(ops))
    bars = [bar for bar in bars if bar.op.call_ns < end_ns and (bar.op.ret_ns is None or bar.op.ret_ns > begin_ns)]
    callers = {bar.op.client for bar in bars}
    names = tuple(name for name in (*run.clients, *run.servers) if name in callers) or run.clients[:1]
    verbs = {verb: style for style, verb in enumerate(sorted({bar.op.f for bar in bars}))}
    labelled = bars if len(bars) <= _LABELS_MAX else [bar for bar in bars if bar.is_involved]
    labels = _place_labels(labelled, begin_ns, end_ns) if len(labelled) <= _LABELS_MAX else []
    rows = 1 + max((label.row for label in labels), default=-1)
    lane_inches = 0.3 + rows * _ROW_INCHES
    lanes_inches = len(names) * lane_inches if labels else lanes_height(len(names), lane_inches)
    with styled_axes(ax, height=1.3 + lanes_inches) as ax:
        ns_per_unit = set_time_axis(ax, begin_ns, end_ns)
        lane_of = add_lanes(ax, names, () if callers.isdisjoint(run.servers) else node_labels(run, names))
        bar_height = 0.2 / lane_inches
        ax.set_ylim(len(names) - 1 + bar_height, bar_height - 1)
        handles = shade_faults(ax, run, begin_ns, end_ns, ns_per_unit)
        groups: dict[tuple[str, str, str, bool], list[tuple[float, float]]] = {}
        for op, bar_end_ns, is_involved in bars:
            span = op.call_ns / ns_per_unit, (bar_end_ns - op.call_ns) / ns_per_unit
            groups.setdefault((op.client, op.f, op.outcome, is_involved), []).append(span)
        for (client, verb, outcome, is_involved), spans in groups.items():
            _draw_bars(ax, spans, lane_of[client], bar_height, verbs[verb], outcome, involved=is_involved)
        for label in labels:
            _draw_label(ax, label, lane_of[label.bar.op.client] - bar_height / 2, ns_per_unit, label.bar.is_involved)
        note_if_empty(ax, not bars, "no operation in this window")
        legend_on_right(ax, [*_legend(verbs), *handles])
        _add_outcome_caption(ax, run, bars)
    return ax


def _window(
    run: Run, chosen: Sequence[Op | InternalOp], start: WindowBound, end: WindowBound, *, zoom: bool
) -> tuple[int, int]:
    """Return the requested window. With `zoom` and no bounds, fit the window to the chosen operations."""
    if not zoom or not chosen or start is not None or end is not None:
        return time_window_ns(run, start, end)
    first, last = min(op.call_ns for op in chosen), max(op.ret_ns or op.call_ns for op in chosen)
    margin = max((last - first) // 12, 20 * MS)
    return max(0, first - margin), last + margin


def _bars(run: Run) -> list[_Bar]:
    """End a bar when the operation returns. If it never does, use its client's next call or the run's end."""
    involved = {op for verdict in run.failed for op in verdict.involved}
    bars, next_calls_ns = [], dict[str, int]()
    ops: list[Op | InternalOp] = [*run.history, *internal_ops_of(run.failed)]
    for op in reversed(ops):
        end_ns = next_calls_ns.get(op.client, run.virtual_ns) if op.ret_ns is None else op.ret_ns
        bars.append(_Bar(op, end_ns, isinstance(op, InternalOp) or op.op in involved))
        next_calls_ns[op.client] = op.call_ns
    return bars[::-1]


class _Label(NamedTuple):
    """The text of an operation. It stands `row` lines above the bar, and begins or ends at `at_ns`."""

    bar: _Bar
    text: str
    at_ns: int
    row: int
    extends_left: bool


def _place_labels(bars: Sequence[_Bar], begin_ns: int, end_ns: int) -> list[_Label]:
    """Put each label into the lowest row of its lane in which it covers no other. Violations get the first choice."""
    ns_per_character = (end_ns - begin_ns) / _CHARACTERS_PER_AXIS
    taken: dict[tuple[str, int], list[tuple[float, float]]] = {}
    labels = []
    for bar in sorted(bars, key=lambda bar: (not bar.is_involved, -bar.op.call_ns)):
        op = bar.op
        text = elide_middle(format_op(op), _LABEL_LENGTH_MAX)
        if isinstance(op, InternalOp):
            text = elide_middle(f"{op.key}: {op.text}", 2 * _LABEL_LENGTH_MAX)
        width, at_ns = (len(text) + 1) * ns_per_character, max(op.call_ns, begin_ns)
        if extends_left := at_ns + width > end_ns:
            at_ns = min(bar.end_ns, end_ns)
        left, right = (at_ns - width, at_ns) if extends_left else (at_ns, at_ns + width)
        row = next(row for row in count() if all(right <= a or b <= left for a, b in taken.get((op.client, row), ())))
        taken.setdefault((op.client, row), []).append((left, right))
        labels.append(_Label(bar, text, at_ns, row, extends_left))
    return labels


def _draw_label(ax: "Axes", label: _Label, bar_top: float, ns_per_unit: float, involved: bool) -> None:
    """A thin line leads from the bar to a label in a higher row."""
    anchor, rise = (label.at_ns / ns_per_unit, bar_top), 2 + label.row * _ROW_INCHES * 72
    ax.annotate(
        label.text, anchor, (-1 if label.extends_left else 1, rise), textcoords="offset points", fontsize=7,
        ha="right" if label.extends_left else "left", va="bottom", color=_RED if involved else NEAR_BLACK,
        parse_math=False, zorder=5, bbox={"facecolor": "white", "edgecolor": "none", "alpha": 0.7, "pad": 0},
    )  # fmt: skip
    if label.row:
        line = {"arrowstyle": "-", "color": GREY, "linewidth": 0.5, "shrinkA": 0, "shrinkB": 0}
        ax.annotate("", anchor, (0, rise + 7), textcoords="offset points", arrowprops=line)


def _draw_bars(
    ax: "Axes",
    spans: Sequence[tuple[float, float]],
    lane: int,
    height: float,
    style: int,
    outcome: str,
    *,
    involved: bool,
) -> None:
    """Draw the (start, length) pairs of one client's operations with the same verb and outcome."""
    colour = COLOURS[style % len(COLOURS)]
    ax.broken_barh(
        spans, (lane - height / 2, height), facecolor=f"{colour}55", edgecolor=_RED if involved else colour,
        linewidth=2.0 if involved else 0.6, hatch=HATCHES[style % len(HATCHES)],
        linestyle="-" if outcome == "ok" else "--", zorder=3 if involved else 2,
    )  # fmt: skip
    if outcome != "ok":
        ends = [start + length for start, length in spans]
        ax.plot(ends, [lane] * len(ends), "x" if outcome == "fail" else ">", color=NEAR_BLACK, markersize=5, zorder=4)


def _legend(verbs: dict[str, int]) -> list["Patch"]:
    from matplotlib.patches import Patch

    return [
        Patch(
            facecolor=f"{COLOURS[n % 7]}55", edgecolor=COLOURS[n % 7], hatch=HATCHES[n % 6], linewidth=0.6, label=verb
        )
        for verb, n in verbs.items()
    ]


def _add_outcome_caption(ax: "Axes", run: Run, bars: Sequence[_Bar]) -> None:
    counts = {outcome: sum(bar.op.outcome == outcome for bar in bars) for outcome in ("ok", "fail", "unknown")}
    text = f"{run.scenario}, seed {run.seed}: {len(bars):,} operations: {counts['ok']:,} ok"
    text += f", {counts['fail']:,} failed (\u00d7)" if counts["fail"] else ""
    text += f", {counts['unknown']:,} unknown (\u25b6)" if counts["unknown"] else ""
    red = any(bar.is_involved for bar in bars)
    add_caption(ax, text + ("; thick red: involved in the violation" if red else ""))
