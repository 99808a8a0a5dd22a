"""The results of mutation testing. A change is one mutation of the source; the reference is the unchanged model."""

from collections import Counter
from dataclasses import dataclass
from enum import StrEnum
from functools import cached_property

from sim.explore.mutation.changes import SourceChange
from sim.explore.mutation.landmarks import LandmarkHint
from sim.explore.row import RunSummary


class ChangeStatus(StrEnum):
    """The outcome of a change, in display order."""

    SURVIVED = "survived"
    UNDECIDED = "undecided"  # no run failed, but the change turned the verdict of a run into unknown
    NOT_REACHED = "not reached"
    NOT_TRIED = "not tried"
    EQUIVALENT = "equivalent"  # a comment in the source declares that the change has no effect
    FOUND = "found"


@dataclass(frozen=True)
class ChangeResult:
    """The outcome of one change."""

    change: SourceChange
    path: str
    status: ChangeStatus
    runs: int = 0
    runs_that_differ: int = 0
    """The number of runs whose trace differed from the reference's."""
    runs_left: int = 0
    """The number of runs that would reach the change, but for which there was no time."""
    cpu_s: float = 0.0
    scenario: str = ""
    deciding_row: RunSummary | None = None
    """The run of `scenario` that detected the change, or that ended with an unknown verdict."""
    landmark_hint: LandmarkHint | None = None
    """For a line that no run reached, a suggested `sometimes:` check that reports whether runs reach it."""

    @property
    def found_by(self) -> str:
        """The check that failed first; empty if none did."""
        return "" if self.deciding_row is None else self.deciding_row.check


@dataclass(frozen=True)
class FalseAlarm:
    """A failed run of the reference. No change is tried with this scenario and seed."""

    scenario: str
    row: RunSummary


@dataclass(frozen=True)
class MutationReport:
    """The results of all changes of a model, survivors first."""

    model: str
    results: tuple[ChangeResult, ...]
    scenarios: tuple[str, ...]
    reference_runs: int
    false_alarms: tuple[FalseAlarm, ...]
    seeds: int
    files: tuple[tuple[str, str], ...]
    """(path, source) of each file that has changes."""
    cpu_s: float
    interrupted: bool = False
    out_of_time: bool = False

    def with_status(self, *status: ChangeStatus) -> tuple[ChangeResult, ...]:
        return tuple(result for result in self.results if result.status in status)

    @cached_property
    def survivors(self) -> tuple[ChangeResult, ...]:
        """The changes that were run, but that no check detected."""
        return self.with_status(ChangeStatus.SURVIVED)

    @property
    def lines(self) -> int:
        """The number of lines with a change that was run."""
        return len(_lines(self.with_status(ChangeStatus.SURVIVED, ChangeStatus.UNDECIDED, ChangeStatus.FOUND)))

    @property
    def unguarded_lines(self) -> int:
        """The number of lines with a surviving change."""
        return len(_lines(self.survivors))

    @property
    def found_by(self) -> tuple[tuple[str, int], ...]:
        """(check, number of changes that it detected first), most frequent first."""
        counts = Counter(result.found_by for result in self.with_status(ChangeStatus.FOUND))
        return tuple(sorted(counts.items(), key=lambda item: (-item[1], item[0])))


def _lines(results: tuple[ChangeResult, ...]) -> set[tuple[str, int]]:
    return {(result.path, result.change.line) for result in results}
