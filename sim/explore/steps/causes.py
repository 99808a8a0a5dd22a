"""Decides which failures have one cause, so that they are reported as one finding."""

from collections.abc import Sequence

from sim.execution.known import NamedFailure
from sim.explore.steps.listing import Place, caller_of
from sim.explore.steps.result import StepResult
from sim.explore.steps.trials import Failure
from sim.recorded.verdicts import HEALTHY
from sim.scenario.deployment import REQUEST_CHECKS


def finding_of(result: StepResult, place: Place, faults: Sequence[str], failure: Failure) -> int | None:
    """Return the number of the finding that explains a failure after the named faults, if there is one.

    The same damage to a recorded request is one finding, and so is the same server error after the same fault.
    Otherwise a failure must have the same kind and as many faults. It must also follow a step of the same name, or lie
    in the same window of the same operation. The kinds of recorded requests name their request, so any other operation
    counts too.
    """
    row = result.rows.get(place.row, [])
    for number, finding in enumerate(result.findings, 1):
        if failure.kind.check in REQUEST_CHECKS and _damage_of(failure.kind) in map(_damage_of, finding.kinds):
            return number
        if finding.fault == faults[0] and _is_same_outage(finding.failure, failure):
            return number
    for number, finding in enumerate(result.findings, 1):
        if _broad_kind_of(finding.failure) != _broad_kind_of(failure) or finding.depth != len(faults):
            continue
        for other in finding.places:
            if other.row == place.row and not _is_safe_between(row, place, other, faults[0]):
                return number
            if other.row != place.row and failure.kind.check in REQUEST_CHECKS:
                return number
            if _name_of(other) == _name_of(place):
                return number
    return None


def unexplained(result: StepResult, place: Place, faults: Sequence[str], failures: Sequence[Failure]) -> Failure | None:
    """Return the failure of a run that begins a new finding. A known cause must not hide another kind of failure."""
    if failures and finding_of(result, place, faults, failures[0]) is None:
        return failures[0]
    reported = {_broad_kind_of(failure) for finding in result.findings for failure in finding.failures}
    return next((failure for failure in failures[1:] if _broad_kind_of(failure) not in reported), None)


def _broad_kind_of(failure: Failure) -> NamedFailure:
    """One missing transaction leaves other damage at each of its steps."""
    if failure.kind.check in REQUEST_CHECKS and failure.variant:
        return failure.kind._replace(failure=failure.variant)
    return failure.kind


def _is_same_outage(first: Failure, second: Failure) -> bool:
    """A service that a fault has broken gives the same error to whichever request comes next."""
    errors = [
        (one.kind.check, one.kind.reason, one.variant.rpartition(": ")[2], one.because[:1]) for one in (first, second)
    ]
    return first.kind.check == HEALTHY and errors[0] == errors[1]


def _damage_of(kind: NamedFailure) -> NamedFailure:
    """Whether damage counts as `lost` or as `half-done` depends on whether a later request had been sent."""
    return kind._replace(failure=kind.failure.replace(": lost in ", ": half-done in ", 1))


def _name_of(place: Place) -> tuple[str, ...]:
    return place.step.name, place.step.kind, *place.step.changes


def _is_safe_between(row: Sequence[Place], place: Place, other: Place, fault: str) -> bool:
    """Whether the same caller has survived the fault at a step between the two, where nothing else has failed."""
    low, high = sorted((row.index(place), row.index(other)))
    return any(
        fault in between.survived and not between.failed and caller_of(between.step) == caller_of(place.step)
        for between in row[low + 1 : high]
    )
