"""The results of a kill matrix: which check detects each mutant on each scenario, and after how many runs.

A mutant is a variant of a model with a deliberate bug. `mutant.breaks` lists the checks that should detect the bug, and
a run kills the mutant if one of those checks fails. The reference is the model without a mutant.
"""

from collections import Counter
from dataclasses import dataclass, field
from functools import cached_property

from sim.explore.kill_matrix.scenarios import MutantScenario
from sim.explore.row import RunSummary
from sim.explore.statistics import (
    ConfidenceInterval,
    DetectionTime,
    format_percent,
    median_detection_time,
    median_interval,
    survival_curve,
    wilson_interval,
)
from sim.model import Mutant
from sim.output.card import html_table
from sim.world.units import format_ns


@dataclass(frozen=True)
class MatrixBudget:
    """The limits on the runs that measure a kill matrix."""

    repeat: int = 10
    """The number of independent searches (repetitions) for each mutant."""
    max_seeds: int = 200
    """The maximum number of seeds of a repetition."""
    min_reference_runs: int = 20
    """The minimum number of reference runs on each scenario."""
    run_timeout_s: float = 120.0
    seeds_per_family: int = 0
    """The number of seeds to try with each fault kind removed; 0 skips this step."""
    cpu_limit_s: float | None = None
    """The CPU time limit of a repetition."""


@dataclass(frozen=True)
class ShrunkSize:
    """The size of a killing run after shrinking. `finished` means that no further fault can be removed."""

    check: str
    faults: int
    kinds: tuple[str, ...]
    nodes: int
    duration_ns: int
    events: int
    finished: bool

    def __str__(self) -> str:
        kinds = Counter(self.kinds)
        listing = ", ".join(kind if count == 1 else f"{count} {kind}" for kind, count in sorted(kinds.items()))
        faults = f"{self.faults} fault{'s' if self.faults > 1 else ''} ({listing})" if self.faults else "no fault"
        more = "" if self.finished else " or less"
        nodes = "1 node" if self.nodes == 1 else f"{self.nodes} nodes"
        return f"{faults}{more}, {nodes}, {format_ns(self.duration_ns)}"


@dataclass(frozen=True)
class MatrixCell:
    """The results of one mutant on one scenario."""

    model: str
    mutant: Mutant
    scenario: MutantScenario
    detection_times: tuple[DetectionTime, ...]
    """For each repetition, the number of its runs and whether it found the mutant."""
    cpu_s: tuple[float, ...]
    rows: tuple[RunSummary, ...] = field(repr=False)
    """All runs, in order of seed."""
    shrunk_size: ShrunkSize | None = None
    detection_without_family: tuple[tuple[str, DetectionTime], ...] = ()
    """The time to detection with each fault kind removed."""

    @property
    def needed_families(self) -> tuple[str, ...] | None:
        """The fault kinds without which the mutant survived; None if that was not measured."""
        return (
            tuple(family for family, observation in self.detection_without_family if not observation.found)
            if self.detection_without_family
            else None
        )

    @cached_property
    def kills(self) -> tuple[RunSummary, ...]:
        return tuple(row for row in self.rows if killing_checks(row, self.mutant))

    @property
    def killed(self) -> bool:
        return bool(self.kills)

    @property
    def found_by(self) -> tuple[tuple[str, int], ...]:
        """(check, kills), most frequent first. A kill counts for the first failed check in `mutant.breaks`."""
        counts = Counter(killing_checks(row, self.mutant)[0] for row in self.kills)
        return tuple(sorted(counts.items(), key=lambda item: (-item[1], item[0])))

    @property
    def other_failed_checks(self) -> tuple[tuple[str, int], ...]:
        """(check, failures) for crashes and for checks that are not in `mutant.breaks`."""
        counts = Counter(kind.check for row in self.rows for kind in row.failures)
        return tuple(sorted((name, count) for name, count in counts.items() if name not in self.mutant.breaks))

    @property
    def median_runs_to_kill(self) -> int | None:
        """None if too few repetitions killed the mutant."""
        return median_detection_time(self.detection_times)

    @property
    def median_runs_interval(self) -> ConfidenceInterval:
        return median_interval(self.detection_times)

    @property
    def kill_probability(self) -> tuple[float, ConfidenceInterval]:
        """The probability that one run kills the mutant, with its Wilson interval."""
        runs = len(self.rows)
        return (len(self.kills) / runs if runs else 0.0), wilson_interval(len(self.kills), runs)

    @property
    def survival_curve(self) -> list[tuple[int, float]]:
        """The Kaplan-Meier estimate of the share of repetitions without a kill after n runs."""
        return survival_curve(self.detection_times)

    @property
    def cpu_median_s(self) -> float | None:
        """The median CPU time until a kill; None if too few repetitions killed the mutant."""
        spent = [
            DetectionTime(round(1000 * cpu), observation.found)
            for cpu, observation in zip(self.cpu_s, self.detection_times, strict=True)
        ]
        median_ms = median_detection_time(spent)
        return None if median_ms is None else median_ms / 1000


@dataclass(frozen=True)
class ReferenceRuns:
    """The runs of the reference on one scenario. Every failure is a false alarm."""

    scenario: MutantScenario
    rows: tuple[RunSummary, ...] = field(repr=False)

    @property
    def alarms(self) -> tuple[RunSummary, ...]:
        return tuple(row for row in self.rows if row.failed)


@dataclass(frozen=True)
class KillMatrix:
    """All cells and reference runs. Surviving mutants come first, then those that took the most runs."""

    plan: MatrixBudget
    cells: tuple[MatrixCell, ...]
    reference: tuple[ReferenceRuns, ...]
    interrupted: bool = False

    @property
    def kills_per_cpu_minute(self) -> float:
        """The number of repetitions that killed their mutant, per minute of CPU time."""
        spent = sum(sum(cell.cpu_s) for cell in self.cells)
        kills = sum(observation.found for cell in self.cells for observation in cell.detection_times)
        return 60 * kills / spent if spent else 0.0

    @property
    def survivors(self) -> tuple[str, ...]:
        """The mutants that no scenario killed."""
        killed = {(cell.model, cell.mutant.name) for cell in self.cells if cell.killed}
        every = dict.fromkeys((cell.model, cell.mutant.name) for cell in self.cells)
        return tuple(f"{model} {name}" for model, name in every if (model, name) not in killed)

    def _repr_html_(self) -> str:
        rows = []
        for cell in self.cells:
            share, interval = cell.kill_probability
            checks = ", ".join(name for name, _ in cell.found_by[:2]) or f"never in {len(cell.rows)} runs"
            mark = "\u2713 found" if cell.killed else "\u2717 NEVER FOUND"
            probability = (
                f"{format_percent(share)} ({format_percent(interval.low)} to {format_percent(interval.high or 0)})"
            )
            rows.append(
                (
                    mark,
                    cell.mutant.name,
                    cell.scenario.name,
                    checks,
                    "-" if cell.median_runs_to_kill is None else cell.median_runs_to_kill,
                    probability,
                )
            )
        alarms = sum(len(reference.alarms) for reference in self.reference)
        runs = sum(len(reference.rows) for reference in self.reference)
        mutants = len({(cell.scenario.model, cell.mutant.name) for cell in self.cells})
        title = (
            f"{mutants} mutants, {len(self.survivors)} never found; {alarms} alarms in {runs:,} runs of the reference"
        )
        header = ("", "mutant", "scenario", "found by", "median runs", "probability per run (95%)")
        return html_table(title + ("  INTERRUPTED" if self.interrupted else ""), commands=(), header=header, rows=rows)


def killing_checks(row: RunSummary, mutant: Mutant) -> list[str]:
    """Return the checks of `mutant.breaks` that failed in a run, in that order."""
    failed = {kind.check for kind in row.failures}
    return [check for check in mutant.breaks if check in failed]
