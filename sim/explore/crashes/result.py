"""What a crash test has found, and how much it has covered."""

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Generic, TypeVar

from sim.explore.crashes.commands import CrashTest
from sim.output import status

if TYPE_CHECKING:
    from sim.explore.crashes.disks import SavedDisk

FindingT = TypeVar("FindingT")


@dataclass
class Call:
    """A call of a command, counted from 1. `source` is its place in the code, the innermost frame first."""

    number: int
    role: str
    name: str
    text: str
    detail: str
    source: list[str] = field(default_factory=list)


@dataclass
class Finding:
    """One mistake, and the simplest disk that shows it. `states` counts the different disks that fail by it.

    `needs` is `kill` if no power cut is needed, or else the strictest file system that allows the failure.
    """

    kind: str
    sentence: str
    needs: str
    in_recovery: bool
    calls: list[Call]
    check: str
    disk: "SavedDisk"
    printed: bytes
    states: int = 0


@dataclass
class CrashPoint:
    """The crashes behind one call of the workload. `findings` are numbered from 1."""

    call: Call
    states: int = 0
    failed: int = 0
    is_complete: bool = True
    findings: list[int] = field(default_factory=list)

    def note(self, finding: int) -> None:
        if finding not in self.findings:
            self.findings.append(finding)


@dataclass
class Coverage:
    """`states` were tried, and `checked` of them were different. The last two count calls that were made to fail."""

    states: int = 0
    checked: int = 0
    recoveries: int = 0
    recoveries_crashed: int = 0
    failed_syncs: int = 0
    full_disks: int = 0


@dataclass(repr=False, kw_only=True)
class Findings(Generic[FindingT]):
    """What the results of a command and of a scenario share."""

    findings: list[FindingT] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    undecided: list[str] = field(default_factory=list)
    """Why the absence of findings is no pass."""
    interrupted: bool = False

    @property
    def new_findings(self) -> list[FindingT]:
        """Those that are not listed as known."""
        return self.findings

    @property
    def verdict(self) -> str:
        return "fail" if self.new_findings else "unknown" if self.undecided or self.interrupted else "pass"

    @property
    def ok(self) -> bool:
        return self.verdict == "pass"

    @property
    def exit_status(self) -> int:
        statuses = {"pass": status.PASS, "fail": status.VIOLATION, "unknown": status.UNKNOWN}
        return status.INTERRUPTED if self.interrupted else statuses[self.verdict]


@dataclass(repr=False)
class CrashResult(Findings[Finding]):
    """The result of `crash_test`. Its `repr` lists the findings."""

    test: CrashTest
    points: list[CrashPoint] = field(default_factory=list)
    coverage: Coverage = field(default_factory=Coverage)

    def __repr__(self) -> str:
        lines = [f"{finding.sentence} (needs {finding.needs}; {finding.check})" for finding in self.findings]
        return "\n  ".join([f"{self.test.workload}: {self.verdict}", *lines, *self.undecided])
