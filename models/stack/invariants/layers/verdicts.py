"""Collects the verdicts of each layer of the AI stack, to find the lowest layer with a violation."""

from typing import TYPE_CHECKING

from sim import RunRecord, Verdict, format_ns

if TYPE_CHECKING:
    from sim.checks.history import History

LAYER_ORDER = (
    "veristore",
    "metadata",
    "org-1",
    "org-2",
    "org-3",
    "org-4",
    "veriflow",
    "serving",
    "experts",
    "preload",
    "smartsearch",
    "agentflow",
    "agreement",
)
"""The layers from the bottom up. A violation in one layer may cause violations in those above it."""

LONG_RUNNING_VERBS = ("ask", "train")
"""Client operations that wait for a whole workflow or job. A single layer's time limits do not apply to them."""


class LayerVerdicts:
    """The verdicts of one run, by layer."""

    def __init__(self) -> None:
        self._verdicts: dict[str, list[Verdict]] = {}
        self._history: History | None = None

    def history(self, record: RunRecord) -> "History":
        """Return the client history without the long-running operations."""
        if self._history is None:
            operations = [op for op in record.history if op.f not in LONG_RUNNING_VERBS]  # `f` is the verb
            self._history = (
                record.history if len(operations) == len(record.history) else type(record.history)(operations)
            )
        return self._history

    def add(self, layer: str, verdict: Verdict) -> None:
        self._verdicts.setdefault(layer, []).append(verdict)

    def violations(self) -> list[Verdict]:
        """Return each layer's earliest violation, lowest layer first."""
        return [first for layer in LAYER_ORDER if (first := self._first_violation(layer)) is not None]

    def undecided_layers(self) -> list[str]:
        return [layer for layer in LAYER_ORDER if any(verdict.undecided for verdict in self._verdicts.get(layer, ()))]

    def passing_below(self, layer: str) -> list[str]:
        below = LAYER_ORDER[: LAYER_ORDER.index(layer)]
        return [name for name in below if name in self._verdicts and self._first_violation(name) is None]

    def summary(self) -> tuple[str, ...]:
        """Return one line for each layer, starting with the layer's name."""
        lines = []
        for layer in LAYER_ORDER:
            first = self._first_violation(layer)
            if layer not in self._verdicts:
                continue
            undecided = sum(verdict.undecided for verdict in self._verdicts[layer])
            if first is None and undecided:
                lines.append(
                    f"{layer} broke none of its {len(self._verdicts[layer])} guarantees, with {undecided} undecided"
                )
            elif first is None:
                lines.append(f"{layer} kept its {len(self._verdicts[layer])} guarantees")
            else:
                at = "" if first.at_ns is None else f" at {format_ns(first.at_ns)}"
                lines.append(f"{layer} broke {first.check.rpartition('/')[2]}{at}: {first.detail}")
        return tuple(lines)

    def _first_violation(self, layer: str) -> Verdict | None:
        failed = [verdict for verdict in self._verdicts.get(layer, ()) if verdict.status == "fail"]
        return min(failed, key=lambda verdict: (verdict.at_ns is None, verdict.at_ns or 0), default=None)
