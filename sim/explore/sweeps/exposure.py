"""Sums up which faults hit work in progress on each system in a sweep of real programs."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass

from sim.execution.result import Exposure
from sim.explore.row import RunSummary


@dataclass(frozen=True)
class SystemExposure:
    """In `runs` of the runs with a verdict, some fault hit this system while it had work in progress."""

    system: str
    role: str
    runs: int
    kinds: tuple[tuple[str, int], ...]
    """Each kind of fault with its number of runs, most frequent first."""
    ended_early: bool

    def describe(self) -> str:
        if self.kinds:
            return ", ".join(f"{kind} {count:,}" for kind, count in self.kinds)
        return "none; it ended before the faults began" if self.ended_early else "none"


def summarise_exposure(rows: Sequence[RunSummary]) -> tuple[SystemExposure, ...]:
    """A run without a verdict has tested nothing, whatever its faults hit."""
    by_system: dict[str, list[Exposure]] = {}
    for row in rows:
        for exposure in row.exposure:
            by_system.setdefault(exposure.system, []).append(
                exposure if row.has_verdict else exposure._replace(kinds=())
            )
    return tuple(
        SystemExposure(
            system,
            exposures[0].role,
            runs=sum(bool(exposure.kinds) for exposure in exposures),
            kinds=tuple(Counter(kind for exposure in exposures for kind in exposure.kinds).most_common()),
            ended_early=all(exposure.ended_early for exposure in exposures),
        )
        for system, exposures in sorted(by_system.items(), key=lambda item: not item[1][0].role)
    )
