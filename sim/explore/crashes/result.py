"""What a crash test has found, and how much it has covered."""

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Generic, Literal, TypeVar

from sim.explore.crashes.commands import CrashTest
from sim.output import status

if TYPE_CHECKING:
    from sim.explore.crashes.disks import SavedDisk

FindingT = TypeVar("FindingT")


@dataclass
class Call:
    """A file call or a print. The workload and the recovery (`role` "check") each count their calls from 1.

    `source` is the call's place in the code, the innermost frame first.
    """

    number: int
    role: str
    name: str
    text: str
    detail: str
    source: list[str] = field(default_factory=list)


@dataclass(frozen=True)
class Loss:
    """What a failing disk has lost. The check decides that, when it is given fewer of the workload's lines."""

    extent: Literal["last-commit", "older-data", "whole-store"]
    text: str


@dataclass
class Finding:
    """One bug, and the simplest disk that shows it. `states` counts the different disks that failed because of it.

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
    loss: Loss | None = None
    crashes: list[str] = field(default_factory=list)
    """Describes each fault that led to the disk, in order."""
    history: list[Call] = field(default_factory=list)
    """The workload's calls up to its crash, and then those of the recovery up to the second crash."""
    check_output: list[str] = field(default_factory=list)
    also: list[str] = field(default_factory=list)
    """The sentences of further failures that have the same cause."""
    thread_order: int = 1
    host_files: list[str] = field(default_factory=list, repr=False)
    """The programs, libraries and modules that the workload has used."""

    @property
    def recovery_calls(self) -> list[Call]:
        return [call for call in self.history if call.role == "check"]


@dataclass
class CrashPoint:
    """The crashes after one call of the workload. `findings` are numbered from 1."""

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
    """`states` were tried, which took `checked` runs of the check. `skipped` more have the cause of a known finding.

    `failed_syncs`, `full_disks` and `short_writes` count the workload's runs with such an error. `cut_writes` counts
    the states in which a kill ends a write early. `thread_orders` is 0 unless several threads write.
    """

    states: int = 0
    checked: int = 0
    recoveries: int = 0
    recoveries_crashed: int = 0
    failed_syncs: int = 0
    full_disks: int = 0
    short_writes: int = 0
    cut_writes: int = 0
    skipped: int = 0
    thread_orders: int = 0
    different_orders: int = 0


class Conclusion(Generic[FindingT]):
    """Derives the verdict of `sim crash`, for a command and for a scenario."""

    findings: list[FindingT]
    notes: list[str]
    undecided: list[str]
    """Why the result is unknown if there are no findings."""
    interrupted: bool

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


@dataclass(repr=False, kw_only=True)
class Findings(Conclusion[FindingT]):
    """The fields of a `Conclusion`, as keyword arguments."""

    findings: list[FindingT] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    undecided: list[str] = field(default_factory=list)
    interrupted: bool = False


@dataclass(repr=False)
class CrashResult(Conclusion[Finding]):
    """The result of `crash_test`. Its `repr` lists the findings. The order of its fields is public."""

    test: CrashTest
    points: list[CrashPoint] = field(default_factory=list)
    findings: list[Finding] = field(default_factory=list)
    coverage: Coverage = field(default_factory=Coverage)
    notes: list[str] = field(default_factory=list)
    undecided: list[str] = field(default_factory=list)
    interrupted: bool = False

    def __repr__(self) -> str:
        lines = [f"{finding.sentence} (needs {finding.needs}; {finding.check})" for finding in self.findings]
        return "\n  ".join([f"{self.test.workload}: {self.verdict}", *lines, *self.undecided])
