"""Builds the bands that show each layer of a layered system on a run's HTML page. Times are in microseconds."""

from collections.abc import Sequence
from dataclasses import dataclass

from reports.page.clock import microseconds
from reports.page.recording import Recording
from reports.page.series import TIME_BUCKETS
from reports.page.text import escape_and_truncate
from sim.checks.verdict import Verdict
from sim.explore.traces.layers import LayerView
from sim.world import trace as codes

POINTS_MAX = 1500
"""Longer gauge series are downsampled to about this many points."""


@dataclass(frozen=True)
class LayerBand:
    """The activity, load and verdict of one layer."""

    name: str
    width: int
    activity: list[int]
    """The number of deliveries and events in each bucket of `width` microseconds."""
    gauge: str
    """The name of the quantity that `at` and `value` plot, such as "open operations". Empty if there is none."""
    at: list[int]
    value: list[int]
    verdict: str
    """States whether the layer kept its guarantees. Empty if no check examined them."""
    violated: bool
    blamed: bool
    """Whether this is the lowest layer with a violation, and so the likely cause of those above it."""
    undecided: bool


def layer_bands_of(recording: Recording) -> list[LayerBand]:
    """Return a band for each layer that has nodes, from the clients down."""
    layer_view = recording.layer_view
    if layer_view is None:
        return []
    width = max(1, -(-microseconds(recording.run.virtual_ns) // TIME_BUCKETS))
    activity = _activity(recording, layer_view, width)
    gauges = layer_view.layering.gauges(recording.emitted, recording.run.virtual_ns)
    verdicts = _layer_verdicts(recording, layer_view)
    violated = _layers_of(recording.run.failed, layer_view)
    undecided = _layers_of([verdict for verdict in recording.run.checks if verdict.undecided], layer_view)
    bands = []
    for name in reversed(layer_view.layering.layers):
        if name not in activity:
            continue
        gauge, series = gauges.get(name, ("", []))
        if name == "clients":
            gauge, series = "open operations", _open_operations(recording)
        verdict = verdicts.get(name, "")
        at, value = _downsample([(microseconds(t_ns), number) for t_ns, number in series])
        bands.append(
            LayerBand(
                name=escape_and_truncate(name, 40),
                width=width,
                activity=activity[name],
                gauge=gauge,
                at=at,
                value=value,
                verdict=escape_and_truncate(verdict, 300),
                violated=name in violated,
                blamed=name in violated[:1],
                undecided=name in undecided,
            )
        )
    return bands


def _layers_of(verdicts: Sequence[Verdict], layer_view: LayerView) -> list[str]:
    """Return the layers that the verdicts concern, lowest first."""
    named = {layer for verdict in verdicts for layer in verdict.layers}
    # Runs of earlier releases have no `layers`, but the variant of their summary starts with the lowest layer.
    paths = [verdict.variant if verdict.check == layer_view.layering.check else verdict.check for verdict in verdicts]
    named.update(path.partition("/")[0] for path in paths if "/" in path)
    return [layer for layer in layer_view.layering.layers if layer in named]


def _activity(recording: Recording, layer_view: LayerView, width: int) -> dict[str, list[int]]:
    size = microseconds(recording.run.virtual_ns) // width + 1
    by_layer = {layer_view.layer_of(name): [0] * size for name in recording.nodes}
    by_layer.pop("", None)
    for record in recording.records:
        if record.code in (codes.DELIVER, codes.EMIT):
            counts = by_layer.get(layer_view.layer(record))
            if counts is not None:
                counts[microseconds(record.t_ns) // width] += 1
    return by_layer


def _layer_verdicts(recording: Recording, layer_view: LayerView) -> dict[str, str]:
    """Return a line of text for each layer, taken from the check that reports which layers kept their guarantees."""
    verdict = next((verdict for verdict in recording.run.checks if verdict.check == layer_view.layering.check), None)
    lines = () if verdict is None else verdict.because  # each line starts with the name of a layer
    return {name: rest for name, _, rest in (line.partition(" ") for line in lines)}


def _open_operations(recording: Recording) -> list[tuple[int, int]]:
    """Return (time in ns, number of pending client operations) at each change."""
    changes = [(op.call_ns, 1) for op in recording.run.history]
    changes += [(op.ret_ns, -1) for op in recording.run.history if op.ret_ns is not None]
    series, pending = [], 0
    for t_ns, change in sorted(changes):
        pending += change
        series.append((t_ns, pending))
    return series


def _downsample(series: list[tuple[int, int]]) -> tuple[list[int], list[int]]:
    step = max(1, -(-len(series) // POINTS_MAX))
    kept = series if step == 1 else [*series[:-1:step], series[-1]]
    return [at for at, _ in kept], [value for _, value in kept]
