"""Draws the state of each server over time, as coloured bands in a lane per server."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, NamedTuple

from reports.figures.canvas import (
    COLOURS,
    NEAR_BLACK,
    WindowBound,
    add_caption,
    add_lanes,
    lanes_height,
    set_time_axis,
    styled_axes,
    time_window_ns,
)
from reports.figures.nodes import node_labels, select_nodes
from reports.figures.shading import legend_on_right, mark_settle_phase
from reports.recording import recording_of
from sim.execution.result import Run

if TYPE_CHECKING:
    from matplotlib.axes import Axes

HATCHES = ("", "////", "....", "\\\\\\\\", "xxxx", "----")
_STATES_MAX = 6
DOWN = "down"


@dataclass(frozen=True)
class Band:
    """A period in which a node stayed in one state. An empty `state` means that the model reported none."""

    node: str
    since_ns: int
    until_ns: int
    state: str


def state_bands(
    run: Run,
    of: str = "role",
    start: WindowBound = None,
    end: WindowBound = None,
    *,
    nodes: Sequence[str] = (),
    ax: "Axes | None" = None,
) -> "Axes":
    """Draw the states of all servers. Unless the run was saved with its trace, the first call repeats it.

    With `of="role"`, the state is the server's role, such as `leader`. `of` can also name a field of an event, such as
    `Committed.index`. The state is then the last value that the server has emitted since it started. A lane is blank
    while its node is down. `nodes` selects servers, as in ``["role:veristore"]``.
    """
    begin_ns, end_ns = time_window_ns(run, start, end)
    names = select_nodes(run, nodes) if nodes else run.servers
    bands = [
        band for band in bands_of(run, of) if band.node in names and band.since_ns < end_ns and band.until_ns > begin_ns
    ]
    labels = node_labels(run, names)
    if of == "role" and labels != list(names):  # the labels already show the roles that never move
        bands = _of_changing_nodes(bands)
    states = [state for state in dict.fromkeys(band.state for band in bands) if state and state != DOWN]
    use_legend = len(states) <= _STATES_MAX
    with styled_axes(ax, height=1.3 + lanes_height(len(names), 0.32)) as ax:
        ns_per_unit = set_time_axis(ax, begin_ns, end_ns)
        lane_of = add_lanes(ax, names, labels)
        for band in bands:
            if band.state in states:
                style = states.index(band.state) if use_legend else states.index(band.state) % 2
                _draw(ax, band, lane_of[band.node], style, ns_per_unit, (begin_ns, end_ns), labelled=not use_legend)
        mark_settle_phase(ax, run, begin_ns, end_ns, ns_per_unit)  # the final phase, in which all faults are healed
        if use_legend:
            legend_on_right(ax, _legend(states))
        add_caption(ax, f"{run.scenario}, seed {run.seed}: {of} of {len(names)} servers; blank: down, or in no state")
    return ax


def _of_changing_nodes(bands: list[Band]) -> list[Band]:
    """Call the state `running` on each node that never has a second one."""
    states: dict[str, set[str]] = {}
    for band in bands:
        states.setdefault(band.node, set()).update({band.state} - {DOWN, ""})
    return [
        replace(band, state="running")
        if band.state != DOWN and len(states[band.node]) <= 1 and "leader" not in band.state
        else band
        for band in bands
    ]


def bands_of(run: Run, of: str = "role") -> list[Band]:
    changes = _role_changes(run) if of == "role" else _value_changes(run, of)
    lifecycle = _crashes_and_starts(run)
    bands: list[Band] = []
    for name in run.servers:
        states = _states_of(name, lifecycle, changes, start_clears=of != "role")
        for (since_ns, state), until_ns in zip(states.items(), [*list(states)[1:], run.virtual_ns], strict=False):
            if bands and bands[-1].node == name and bands[-1].state == state and bands[-1].until_ns == since_ns:
                bands[-1] = Band(name, bands[-1].since_ns, until_ns, state)
            elif until_ns > since_ns:
                bands.append(Band(name, since_ns, until_ns, state))
    return bands


class StateChange(NamedTuple):
    """A node enters a new state."""

    t_ns: int
    node: str
    state: str


def _states_of(
    node: str, lifecycle: list[StateChange], changes: list[StateChange], *, start_clears: bool
) -> dict[int, str]:
    """Return the node's state from each time on. A role is known at a start, but a value only once it is emitted."""
    starts_and_crashes, values = (
        {change.t_ns: change.state for change in group if change.node == node} for group in (lifecycle, changes)
    )
    states, state, is_down = {}, "", False
    for t_ns in sorted({*starts_and_crashes, *values}):
        if t_ns in starts_and_crashes:
            is_down = starts_and_crashes[t_ns] == DOWN
            state = "" if start_clears else state
        state = values.get(t_ns, state)
        states[t_ns] = DOWN if is_down else state
    return states


def _role_changes(run: Run) -> list[StateChange]:
    return [StateChange(change.t_ns, change.node, change.role) for change in recording_of(run).roles]


def _value_changes(run: Run, of: str) -> list[StateChange]:
    from reports.frames.samples import samples

    frame = samples(run, of)
    return [
        StateChange(int(t), str(node), f"{value:g}")
        for t, node, value in zip(frame["t_ns"], frame["node"], frame["value"], strict=True)
    ]


def _crashes_and_starts(run: Run) -> list[StateChange]:
    """Return crashes, with the state DOWN, and starts."""
    from sim.world import trace as codes

    node_records = (record for record in recording_of(run).records if record[1] == codes.NODE)
    return [
        StateChange(t_ns, node, "" if action == "start" else DOWN)
        for t_ns, _code, node, _incarnation, action in node_records
        if action.startswith(("crash", "start"))
    ]


def _draw(
    ax: "Axes", band: Band, lane: int, style: int, ns_per_unit: float, window_ns: tuple[int, int], *, labelled: bool
) -> None:
    left, right = max(band.since_ns, window_ns[0]) / ns_per_unit, min(band.until_ns, window_ns[1]) / ns_per_unit
    colour = COLOURS[style % len(COLOURS)]
    ax.barh(
        lane, right - left, left=left, height=0.66, facecolor=f"{colour}66", edgecolor=colour, linewidth=0.5,
        hatch=HATCHES[style % len(HATCHES)],
    )  # fmt: skip
    if labelled and right - left > (window_ns[1] - window_ns[0]) / ns_per_unit / 40:
        box = {"boxstyle": "round,pad=0.1", "facecolor": "white", "edgecolor": "none"}
        ax.annotate(
            band.state, ((left + right) / 2, lane), ha="center", va="center", fontsize=7, color=NEAR_BLACK, bbox=box
        )


def _legend(states: Sequence[str]) -> list[object]:
    from matplotlib.patches import Patch

    return [
        Patch(
            facecolor=f"{COLOURS[n % 7]}66", edgecolor=COLOURS[n % 7], hatch=HATCHES[n % 6], linewidth=0.5, label=state
        )
        for n, state in enumerate(states)
    ]
