"""The `layers` check, which summarises the verdicts of the AI stack's layers. It must conclude after their checks."""

from dataclasses import replace

from typing_extensions import override

from models.stack.invariants.layers.verdicts import LayerVerdicts
from sim import Check, RunRecord, Verdict


class LowestViolation(Check):
    """Every layer passes its own checks.

    If several layers fail, the lowest one is the likely root cause. This check returns a copy of that layer's verdict.
    Failures are grouped by `variant`, so the copy's `variant` starts with ``<layer>/<check>``. The copy's `because`
    holds a summary line for each layer.
    """

    name = "layers"

    def __init__(self, verdicts: LayerVerdicts) -> None:
        self._verdicts = verdicts

    @override
    def conclude(self, record: RunRecord) -> Verdict:
        violations, summary = self._verdicts.violations(), self._verdicts.summary()
        undecided = self._verdicts.undecided_layers()
        if not violations and undecided:  # the undecided checks themselves make the run's result unknown
            detail = f"no layer broke a guarantee of its own (undecided: {', '.join(undecided)})"
            return Verdict(self.name, "pass", detail, because=summary)
        if not violations:
            return Verdict(self.name, "pass", "every layer kept its own guarantees", because=summary)
        layers = tuple(violation.check.partition("/")[0] for violation in violations)
        lowest, layer = violations[0], layers[0]
        below = self._verdicts.passing_below(layer)
        outcome = "broke no guarantee" if set(below) & set(undecided) else "kept all guarantees"
        detail = f"{' and '.join(below)} {outcome}; " if below else ""
        detail += f"{layer} is the lowest layer that has a violation: {lowest.check}: {lowest.detail}"
        variant = f"{lowest.check}/{lowest.variant}".rstrip("/")
        return replace(
            lowest, check=self.name, kind="invariant", detail=detail, because=summary, variant=variant, layers=layers
        )
