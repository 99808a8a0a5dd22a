"""Draws the load, latency, retries and GPU use of a run of the AI stack on the caller's matplotlib axes."""

from collections.abc import Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any

from models.stack.analysis.gauges import Gauge
from models.stack.analysis.layering import StackLayering
from models.stack.analysis.metrics import TIMED_LAYERS, Amplification, Timeline, amplification, journeys, recoveries
from models.stack.analysis.reservation_bars import ReservationBar, rows_of
from models.stack.model import build
from sim import SECOND, Emitted, Run, System
from sim.model import find_model

if TYPE_CHECKING:
    from matplotlib.axes import Axes

__all__ = [
    "amplification", "draw_amplification", "draw_bands", "draw_path", "draw_recovery", "draw_rows", "draw_shares",
    "faults_of", "gauges_of", "journeys", "recoveries", "rows_of",
]  # fmt: skip

COLOURS = {
    "smartsearch": "#0072B2",
    "agentflow": "#E69F00",
    "veristore": "#009E73",
    "embedder": "#56B4E9",
    "serving": "#CC79A7",
    "veriflow": "#8C6BB1",
}
HATCHES = {
    "smartsearch": "",
    "agentflow": "///",
    "veristore": "...",
    "embedder": "\\\\\\",
    "serving": "xxx",
    "veriflow": "++",
}
OWNER_LABELS = {"serving": "engine (shared)", "veriflow": "job (whole device)"}
FAULT_COLOUR, RED, INK = "#D55E00", "#C0392B", "#222222"
NS_PER_MS = SECOND / 1000

Span = tuple[int, int]
"""Begin and end in ns."""


def _layering_of(run: Run) -> StackLayering:
    """Rebuild the run's system to find out which layer and role each node has."""
    entry = next(iter(run.systems.values()))
    names = sorted(run.servers, key=lambda name: (len(name), name))  # n1, n2, ... in the order of deployment
    system: System[Any] = System(
        "stack", names, find_model(entry.model).parameters.model_validate(dict(entry.parameters))
    )
    build(system)
    return StackLayering(system)


def gauges_of(run: Run, emitted: Iterable[Emitted]) -> Mapping[str, Gauge]:
    """Return each layer's load as a (metric name, time series) pair, top layer first."""
    layering = _layering_of(run)
    gauges = layering.gauges(emitted, run.virtual_ns)
    return {layer: gauges[layer] for layer in reversed(layering.layers) if layer in gauges}


def faults_of(run: Run) -> list[tuple[str, int, int]]:
    """Return (label, start, end) for each injected fault, with times in ns."""
    layering = _layering_of(run)
    faults = []
    for fault in run.fired:
        node = fault.targets[0] if fault.targets else "network"
        end = run.virtual_ns if fault.heal_ns is None else fault.heal_ns
        faults.append((f"{layering.role_of(node)}\n{node} {fault.kind}".replace("/", "\n"), fault.inject_ns, end))
    return faults


def draw_bands(
    axes: "Sequence[Axes]",
    gauges: Mapping[str, Gauge],
    faults: Sequence[Span],
    end_ns: int,
    violation: int | None = None,
) -> None:
    """Plot each layer's load on one of `axes`. Faults are shaded, and a dashed line marks the violation."""
    for ax, (layer, (metric, series)) in zip(axes, gauges.items(), strict=True):
        for begin, end in faults:
            ax.axvspan(begin / SECOND, min(end, end_ns) / SECOND, facecolor=FAULT_COLOUR, alpha=0.13, linewidth=0)
        times = [0.0, *(t_ns / SECOND for t_ns, _ in series), end_ns / SECOND]
        values = [0, *(value for _, value in series), series[-1][1] if series else 0]
        colour = COLOURS.get(layer, INK)
        ax.fill_between(times, values, step="post", color=colour, alpha=0.3, linewidth=0)
        ax.step(times, values, where="post", color=colour, linewidth=1.2)
        if violation is not None:
            ax.axvline(violation / SECOND, color=RED, linewidth=1.2, linestyle="--")
        ax.set_ylabel(layer, rotation=0, ha="right", va="center", fontsize=9)
        ax.annotate(metric, (0.004, 0.84), xycoords="axes fraction", fontsize=7, color="#555555")
        ax.set_ylim(0, max(1, *values) * 1.25)
        ax.set_xlim(0, end_ns / SECOND)
        ax.tick_params(labelsize=7)
    axes[-1].set_xlabel("virtual time (s); faults are shaded")


def draw_shares(ax: "Axes", operations: Sequence[Timeline], bins: int = 12) -> "Axes":
    """Plot the mean time from submission until a document is searchable, split by layer.

    The `shares()` of a timeline are the times in ns that its operation spent in each layer.
    """
    documents = [
        timeline for timeline in operations if timeline.end is not None and timeline.name.startswith("document")
    ]
    width = max(1, -(-(max((timeline.begin for timeline in documents), default=0) + 1) // bins))
    groups = [[timeline for timeline in documents if timeline.begin // width == n] for n in range(bins)]
    base = [0.0] * bins
    for layer in TIMED_LAYERS:
        heights = [
            sum(timeline.shares()[layer] for timeline in group) / max(1, len(group)) / NS_PER_MS for group in groups
        ]
        if any(heights):
            lefts = [n * width / SECOND for n in range(bins)]
            bars = ax.bar(lefts, heights, width / SECOND * 0.92, base, align="edge", color=COLOURS[layer], label=layer)
            for bar in bars:
                bar.set(hatch=HATCHES[layer], edgecolor="white", linewidth=0.5)
            base = [bottom + height for bottom, height in zip(base, heights, strict=True)]
    ax.set_xlabel("submitted at (s of virtual time)")
    ax.set_ylabel("mean ms until searchable")
    ax.legend(fontsize=8)
    return ax


def draw_amplification(ax: "Axes", costs: Mapping[str, Sequence[Amplification]]) -> "Axes":
    """Plot each run's retry amplification as a fraction of its cap, the nominal maximum.

    Amplification is the number of calls per piece of work. Calls between layers may slightly exceed their cap, because
    each caller is allowed one extra retry.
    """
    names = list(dict.fromkeys(cost.name for run_costs in costs.values() for cost in run_costs))
    height = 0.8 / len(costs)
    for n, (label, run_costs) in enumerate(costs.items()):
        by_name = {cost.name: cost for cost in run_costs}
        for position, name in enumerate(names):
            if name not in by_name:
                continue
            cost, y = by_name[name], position + (n - (len(costs) - 1) / 2) * height
            colour = tuple(COLOURS.values())[n]
            ax.barh(y, cost.value / cost.cap, height * 0.9, color=colour, label=label if position == 0 else "_")
            ax.annotate(f"{cost.value:.2f} of {cost.cap:g}", (cost.value / cost.cap, y), xytext=(4, 0),
                        textcoords="offset points", va="center", fontsize=7)  # fmt: skip
    ax.axvline(1, color=RED, linewidth=1, linestyle="--")
    ax.set_yticks(range(len(names)), names, fontsize=8)
    ax.invert_yaxis()
    ax.set_xlabel("fraction of the cap")
    ax.margins(x=0.18)
    ax.legend(fontsize=8)
    return ax


def draw_recovery(ax: "Axes", times: Mapping[str, Mapping[str, int | None]]) -> "Axes":
    """Plot each layer's recovery time after each fault. A cross means that the layer did not recover."""
    faults = list(dict.fromkeys(name for row in times.values() for name in row))
    for y, (layer, row) in enumerate(times.items()):
        for x, name in enumerate(faults):
            took = row.get(name)
            if took is None:
                ax.plot(x, y, "x", color=RED, markersize=9)
                continue
            size = 20 + 700 * min(1.0, took / (10 * SECOND))
            ax.scatter(x, y, s=size, color=COLOURS.get(layer, INK), alpha=0.75 if took else 0.2, linewidth=0)
            ax.annotate(f"{took / SECOND:.1f} s" if took else "0", (x, y), ha="center", va="center", fontsize=8)
    ax.set_xticks(range(len(faults)), faults, fontsize=8)
    ax.set_yticks(range(len(times)), list(times), fontsize=8)
    ax.set_xlim(-0.5, len(faults) - 0.5)
    ax.set_ylim(len(times) - 0.5, -0.5)
    return ax


def draw_rows(ax: "Axes", bars: Sequence[ReservationBar], faults: Sequence[Span] = ()) -> "Axes":
    """Plot the reservations of each GPU over time, coloured by the kind of owner."""
    lanes = list(dict.fromkeys((bar.node, bar.device) for bar in bars))
    labelled: dict[str, None] = {}
    for begin, end in faults:
        ax.axvspan(begin / SECOND, end / SECOND, facecolor=FAULT_COLOUR, alpha=0.13, linewidth=0)
    for bar in bars:
        kind = "serving" if bar.size else "veriflow"  # a job reserves the whole device, which is written as size 0
        label = "_" if kind in labelled else OWNER_LABELS[kind]
        labelled[kind] = None
        y, width = lanes.index((bar.node, bar.device)), (bar.end - bar.begin) / SECOND
        ax.barh(y, width, 0.8, left=bar.begin / SECOND, color=COLOURS[kind], edgecolor="white", label=label)
    ax.set_yticks(range(len(lanes)), [f"{node}.{device}" for node, device in lanes], fontsize=8)
    ax.invert_yaxis()
    ax.set_xlabel("virtual time (s); faults are shaded")
    ax.set_ylabel("GPU")
    ax.legend(fontsize=8)
    return ax


def draw_path(ax: "Axes", timeline: Timeline) -> "Axes":
    """Plot the timeline of one operation across the layers."""
    rows = [layer for layer in TIMED_LAYERS if timeline.shares()[layer]]
    last: tuple[float, int] | None = None
    for interval in timeline.stretches:  # each is spent in one layer
        y = rows.index(interval.layer)
        begin, end = (interval.begin - timeline.begin) / NS_PER_MS, (interval.end - timeline.begin) / NS_PER_MS
        if last is not None:
            ax.plot([begin, begin], [last[1], y], color="#888888", linewidth=0.7)
        ax.barh(y, end - begin, 0.6, left=begin, color=COLOURS[interval.layer])
        last = end, y
    for y, layer in enumerate(rows):
        share = timeline.shares()[layer]
        label = f"{share / NS_PER_MS:,.0f} ms ({100 * share / timeline.took:.0f}%)"
        ax.annotate(label, (1.01, y), xycoords=("axes fraction", "data"), va="center", fontsize=8)
    ax.set_yticks(range(len(rows)), rows, fontsize=8)
    ax.invert_yaxis()
    ax.set_xlabel(f"ms since {timeline.name} was requested")
    return ax
