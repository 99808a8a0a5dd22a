"""Compares the failures of a sweep with its scenario's `known`."""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from sim.execution.known import NamedFailure
from sim.explore.row import RunSummary
from sim.scenario.schema import Scenario
from sim.world.units import format_count


@dataclass(frozen=True)
class KnownSummary:
    """The failures that occurred, each with its number of runs, and the entries of `known` that matched none."""

    listed: tuple[tuple[NamedFailure, int], ...] = ()
    new: tuple[tuple[NamedFailure, int], ...] = ()
    absent: tuple[NamedFailure, ...] = ()

    def lines(self, runs_with_verdict: int) -> Iterator[str]:
        """Describe what became of each entry of `known`."""
        for failure, count in self.listed:
            yield f"in {format_count(count, 'run')}: {failure} ({failure.reason})"
        for failure in self.absent:
            runs = format_count(runs_with_verdict, "run")
            yield f"did not occur in {runs}: {failure} ({failure.reason}); if it is fixed, remove the entry"


def summarise_known(scenario: Scenario, rows: Sequence[RunSummary]) -> KnownSummary:
    """A scenario that expects a failure gets no entries to paste, and a sweep without a verdict misses none."""
    counts = Counter(failure for row in rows for failure in row.named_failures).most_common()
    listed = tuple((failure, count) for failure, count in counts if failure.reason)
    absent = (entry for entry in scenario.known if not any(failure.is_listed_by(entry) for failure, _ in listed))
    return KnownSummary(
        listed,
        new=tuple((failure, count) for failure, count in counts if not failure.reason and scenario.expect == "pass"),
        absent=tuple(NamedFailure(entry.check, entry.failure, entry.reason) for entry in absent)
        if any(row.has_verdict for row in rows)
        else (),
    )
