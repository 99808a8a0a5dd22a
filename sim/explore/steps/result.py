"""What the user asks of `sim crash SCENARIO`, and what it has found."""

from collections.abc import Sequence
from dataclasses import dataclass, field

from sim.execution.known import NamedFailure
from sim.explore.case import SeededScenario
from sim.explore.crashes.result import Findings
from sim.explore.steps.faults import FAULTS
from sim.explore.steps.listing import Place
from sim.explore.steps.trials import Failure


@dataclass(frozen=True)
class StepTest:
    """docs/reference/steps.md has the fields."""

    faults: tuple[str, ...] = FAULTS
    depth: int = 1
    seed: int | None = None
    time_limit_s: float | None = None
    resumes: bool = False


@dataclass
class StepFinding:
    """One cause, and the first trial that has shown it. `case` is the scenario that repeats that trial."""

    sentence: str
    failures: tuple[Failure, ...]
    """Those of that trial. The first identifies the finding."""
    case: SeededScenario
    places: list[Place]
    """The steps at which a fault leads to it."""
    runs: int = 1
    depth: int = 1
    """The number of faults that it needs."""
    fault: str = ""
    """The name of the first."""
    further_kinds: list[NamedFailure] = field(default_factory=list)
    """Other damage that it causes at other steps. Each kind has its own entry under `known`."""

    @property
    def kinds(self) -> list[NamedFailure]:
        return [*(failure.kind for failure in self.failures), *self.further_kinds]

    def add_kinds(self, failures: Sequence[Failure]) -> None:
        for failure in failures:
            if failure.kind not in self.kinds:
                self.further_kinds.append(failure.kind)

    @property
    def failure(self) -> Failure:
        return self.failures[0]

    @property
    def kind(self) -> str:
        return self.failure.kind.check


@dataclass
class Tally:
    """The trials of one fault. In those that are `missed`, the fault found nothing to hit."""

    planned: int = 0
    tried: int = 0
    missed: int = 0


@dataclass(repr=False, kw_only=True)
class StepResult(Findings[StepFinding]):
    """The result of `step_test`. Its `repr` lists the findings."""

    name: str
    seed: int
    rows: dict[str, list[Place]] = field(default_factory=dict)
    tallies: dict[str, Tally] = field(default_factory=dict)
    """By the name of the fault."""
    untried: list[str] = field(default_factory=list)
    """What the search leaves out on purpose."""
    warnings: list[str] = field(default_factory=list)
    """Behaviour under faults that may be intended, and so fails no check."""

    @property
    def new_findings(self) -> list[StepFinding]:
        return [finding for finding in self.findings if not finding.failure.kind.reason]

    @property
    def places(self) -> list[Place]:
        return [place for row in self.rows.values() for place in row]

    @property
    def runs(self) -> int:
        return sum(tally.tried for tally in self.tallies.values())

    def __repr__(self) -> str:
        lines = [f"{finding.sentence} ({finding.failure.detail})" for finding in self.findings]
        return "\n  ".join([f"{self.name}: {self.verdict}", *lines, *self.warnings, *self.undecided])
