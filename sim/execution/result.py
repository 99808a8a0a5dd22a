"""The immutable result of one simulation run: its verdict, faults, history and counters."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from importlib import import_module
from typing import Any, Literal, NamedTuple

from sim.checks.history import History
from sim.checks.verdict import Verdict
from sim.output.card import STATUS_LABELS, html_table
from sim.scenario.loader import LoadedScenario
from sim.scenario.schema import SystemEntry
from sim.world.received import ReceivedRequest
from sim.world.script import Step
from sim.world.units import SECOND

Status = Literal["pass", "fail", "unknown"]
_SEVERITY: dict[str, int] = {"pass": 0, "unknown": 1, "fail": 2}


@dataclass(frozen=True)
class FiredFault:
    """An injected fault, with times in virtual ns.

    `written` is the fault as a scenario would list it, with its actual targets: ``{"crash": {"nodes": "n2"}}``.
    """

    id: str
    kind: str
    inject_ns: int
    heal_ns: int | None
    targets: tuple[str, ...]
    effect: str = ""  # a short description for people, such as "disk torn"
    written: dict[str, object] = field(default_factory=dict)

    @property
    def is_permanent(self) -> bool:
        """Whether its targets stay down although it was healed: a crash with `restart: never`."""
        crash = self.written.get("crash")
        return isinstance(crash, dict) and crash.get("restart") == "never"


@dataclass(frozen=True)
class SkippedFault:
    """A fault that found no target."""

    id: str
    kind: str
    at_ns: int
    reason: str


class Exposure(NamedTuple):
    """The kinds of fault that hit a system of real programs while it had work in progress."""

    system: str
    role: str
    """Its role, such as ``store`` or ``store (inferred)``. It is empty for the row of the clients."""
    kinds: tuple[str, ...]
    ended_early: bool = False
    """Whether it is a job that had ended before the faults began."""


@dataclass(frozen=True)
class Counts:
    """The counters of a run. Message counts include duplicates."""

    events: int  # trace records
    # Messages:
    sent: int
    delivered: int
    lost: int
    duplicated: int
    corrupted: int
    # Client operations, by outcome:
    ok: int
    fail: int
    unknown: int


@dataclass(frozen=True, repr=False)
class Run:
    """The result of running a scenario with one seed."""

    scenario: str
    seed: int
    verdict: Status
    """The worst status among `checks`."""
    as_expected: bool
    """Whether the outcome matches the scenario's `expect`, or all failures are listed under `known`."""
    expect: str
    fingerprint: str
    """A hash of the whole trace, as 32 hex digits."""
    checks: tuple[Verdict, ...]
    model_check_names: tuple[str, ...]
    """The checks that the models define, as opposed to those that the scenario lists."""
    plan: tuple[dict[str, object], ...]
    """The faults as entries of a scenario file, with the nodes that each one hit."""
    fired: tuple[FiredFault, ...]
    skipped: tuple[SkippedFault, ...]
    history: History
    counts: Counts
    servers: tuple[str, ...]
    clients: tuple[str, ...]
    virtual_ns: int
    wall_s: float
    notes: tuple[str, ...]
    checkpoints: tuple[tuple[int, str], ...]
    """Intermediate hashes of the trace, as (record count, hash). They locate the point where two runs diverge."""
    reproduce: str
    """The shell command that repeats this run."""
    trace: Sequence[bytes] = field(default=(), repr=False)
    steps: tuple[tuple[str, int, Step], ...] = field(default=(), repr=False, compare=False)
    """The operations that the workload gave to the clients: (client, due time in ns, step)."""
    previous_task_steps: Mapping[int, int] = field(default_factory=dict, repr=False, compare=False)
    """Maps each trace record at which a task resumes to that task's previous record. Empty without a kept trace."""
    loaded: LoadedScenario | None = field(default=None, repr=False, compare=False)
    """The scenario, for running the seed again."""
    printed: tuple[tuple[int, str, str], ...] = field(default=(), repr=False, compare=False)
    """What actors and real programs printed or logged: (time in ns, node, line). The fingerprint excludes it."""
    settle_start_ns: int | None = field(default=None, repr=False, compare=False)
    """When all faults are healed. Without a settle phase, that is the planned end of the run."""
    inconclusive: tuple[str, ...] = field(default=(), repr=False, compare=False)
    """Why the run cannot pass whatever its checks say: it hit a limit, or it tested nothing."""
    origin_ns: int = field(default=0, repr=False, compare=False)
    """The time from which the scenario's times count, also those of `plan` and `steps`. See the key `count_from`."""
    warnings: tuple[tuple[str, str], ...] = field(default=(), repr=False, compare=False)
    """Those `notes` that point to a problem, as (kind, note). The kind is the same in every seed."""
    test_commands: tuple[dict[str, object], ...] = field(default=(), repr=False, compare=False)
    """The test commands that were started, as entries of `tests.commands`."""
    host_files: Mapping[str, str] = field(default_factory=dict, repr=False, compare=False)
    """What Linux programs have read of the host, in order: the real path for each path on a node."""
    exposure: tuple[Exposure, ...] = field(default=(), repr=False, compare=False)
    """For a run of real programs, the faults that hit work in progress on each system."""
    is_untested: bool = field(default=False, repr=False, compare=False)
    """Whether the verdict is unknown only because no random fault hit work in progress."""
    verify_start_ns: int | None = field(default=None, repr=False, compare=False)
    """When `verify` or the closing test commands began."""
    requests: tuple[ReceivedRequest, ...] = field(default=(), repr=False, compare=False)
    """The HTTP requests that external systems have received, in order."""
    broken_assumptions: tuple[str, ...] = field(default=(), repr=False, compare=False)
    """For a run that has not passed, those `notes` that say how its faults exceeded what a model tolerates."""

    def __repr__(self) -> str:
        return f"<Run {self.scenario} seed {self.seed}: {self.verdict}, fingerprint {self.fingerprint[:16]}>"

    @property
    def ok(self) -> bool:
        """Whether the run ended as its scenario expects."""
        return self.as_expected

    @property
    def failed(self) -> tuple[Verdict, ...]:
        """The checks that found a violation, in the order in which they are listed."""
        return tuple(check for check in self.checks if check.status == "fail")

    @property
    def new_failures(self) -> tuple[Verdict, ...]:
        """The entries of ``failed`` that the scenario does not list under ``known``."""
        return tuple(check for check in self.failed if not check.known)

    @property
    def systems(self) -> Mapping[str, SystemEntry]:
        """The scenario's `systems:`, with their models and parameters."""
        return {} if self.loaded is None else self.loaded.scenario.systems

    @property
    def unknown_reason(self) -> str:
        """Why the verdict is unknown. Empty for any other verdict."""
        if self.verdict != "unknown":
            return ""
        undecided = [f"{check.check}: {check.detail}" for check in self.checks if check.undecided]
        return (*self.inconclusive, *undecided, "no check had anything to judge")[0]

    def at(self, place: str | int) -> Any:
        """Return the ``Moment`` at a time (``"1.55s"``), record number, event or operation.

        For example, ``run.at("1.55s").state["n4"]`` is the state of node n4. The run is executed again up to that
        point. Raise ValueError if the run has no such point.
        """
        return import_module("..explore.debugger.moment", __package__).moment_of(self, place)

    def futures(self, seeds: int = 20, times: Sequence[str] = ()) -> Any:
        """Continue the run with ``seeds`` different seeds from each of ``times``, and count how often it still fails.

        By default, 11 times between the start and the violation are used. ``reports.figures.futures`` draws the result.
        """
        return import_module("..explore.debugger.what_if", __package__).futures_of(self, seeds, times)

    def _repr_html_(self) -> str:
        counts = self.counts
        title = (
            f"{self.scenario}  seed {self.seed}: {STATUS_LABELS[self.verdict]}, {self.virtual_ns / SECOND:g}s virtual"
        )
        passed = [
            result for result in self.checks if result.status == "pass" and result.check in self.model_check_names
        ]
        idle = [result for result in self.checks if result.idle]  # checks that had nothing to examine
        rows = [
            (STATUS_LABELS[result.status], result.check, result.detail)
            for result in self.checks
            if result not in (*passed, *idle)
        ]
        if passed:
            rows.append(
                (STATUS_LABELS["pass"], f"{len(passed)} invariants", ", ".join(result.check for result in passed))
            )
        if idle:
            rows.append(("", f"{len(idle)} other checks", "had nothing to judge in this run; `checks` lists them"))
        summary = (
            f"faults: {len(self.fired)} fired, {len(self.skipped)} skipped; {counts.sent:,} messages, {counts.lost:,} "
            f"of them lost; operations: {counts.ok:,} ok, {counts.fail:,} fail, {counts.unknown:,} unknown; "
            f"fingerprint {self.fingerprint[:16]}"
        )
        return html_table(title, (self.reproduce,), ("verdict", "check", "detail"), rows, (summary, *self.notes))


def worst_status(verdicts: tuple[Verdict, ...]) -> Status:
    """Return the worst status: fail, then unknown, then pass.

    Checks that had nothing to examine (`idle`) are ignored. If none remain, the status is unknown.
    """
    return max((result.status for result in verdicts if not result.idle), key=_SEVERITY.__getitem__, default="unknown")


def with_checks(run: Run, checks: tuple[Verdict, ...]) -> Run:
    """Return the result with other verdicts of its checks, and the overall verdict that follows from them."""
    status = worst_status((*checks, *(Verdict("run", "unknown", reason) for reason in run.inconclusive)))
    return replace(run, checks=checks, verdict=status, as_expected=meets_expectation(run.expect, status, checks))


def meets_expectation(expect: str, verdict: Status, verdicts: tuple[Verdict, ...]) -> bool:
    """Return whether `expect` (``pass``, ``fail`` or ``violates NAME``) is what happened."""
    if expect.startswith("violates "):
        name = expect.removeprefix("violates ")
        return any(result.status == "fail" and result.is_of(name) for result in verdicts)
    return verdict == expect
