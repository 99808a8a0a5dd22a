"""Describes how the faults of a run exceed what a model promises to tolerate.

A broken assumption excuses nothing: the checks still fail. It tells the user that the failure need not be a bug.
"""

from collections.abc import Sequence
from dataclasses import dataclass

from sim.checks.verdict import Verdict


@dataclass(frozen=True)
class BrokenAssumption:
    """One way in which a run is outside a model's fault model."""

    kind: str
    """A name that is the same in every seed, such as ``byzantine``."""
    sentence: str
    """What happened, what the model tolerates, and what the user can change."""
    is_for_liveness: bool = False
    """Whether only progress depends on the assumption. The model must then still be safe."""
    shown_by: str = ""
    """The check that fails whenever breaking the assumption has done harm, if there is one."""

    @property
    def may_explain_anything(self) -> bool:
        return not (self.is_for_liveness or self.shown_by)

    def may_explain(self, verdicts: Sequence[Verdict]) -> bool:
        """Return whether it can be the reason for a failure among these or, if there is none, an undecided verdict."""
        failed = [verdict for verdict in verdicts if verdict.status == "fail"]
        if self.shown_by:
            return any(verdict.is_of(self.shown_by) for verdict in failed)
        doubtful = failed or [verdict for verdict in verdicts if verdict.undecided]
        return any(verdict.kind == "liveness" or not self.is_for_liveness for verdict in doubtful)
