"""Saga compensation: a failed workflow undoes its steps in reverse order (Garcia-Molina and Salem, 1987)."""

from collections.abc import Sequence

from models.agentflow import history as h
from models.agentflow.flow import CANCELED, Flow, StepFailure, StepState


class Saga:
    """Compensates one step at a time. The workflow server retries each compensation until it succeeds.

    If one step's compensation is missing from the program, the saga still undoes the other steps. The run then ends as
    Failed.
    """

    async def compensate(self, flow: Flow, why: str) -> None:
        """Undo the steps and end the run. After the pivot (point of no return) the run fails without undoing."""
        steps = [] if flow.is_past_pivot else self.in_order(self.to_undo(list(flow.steps.values())))
        if not steps:
            flow.issue_command(h.Canceled() if why == CANCELED else h.Failed(why))
            return
        flow.compensating = True
        flow.issue_command(h.CompensationBegan(why))
        errors = []
        for step in steps:
            try:
                await flow.undo(step.command.id)
            except StepFailure as failure:
                errors.append(f"undo of {step.command.name}: {failure.kind}")
        flow.issue_command(h.Failed("; ".join((why, *errors))) if errors else h.Compensated(why))

    def to_undo(self, steps: Sequence[StepState]) -> list[StepState]:
        """Return the steps that have a compensation and were ever started.

        This includes refused steps, because the service may still accept a delayed duplicate of the request. The
        compensation makes the service store a tombstone, which blocks such a duplicate.
        """
        return [step for step in steps if step.command.undo and step.has_begun]

    def in_order(self, steps: Sequence[StepState]) -> list[StepState]:
        return sorted(steps, key=lambda step: -step.command.id)
