"""The summary of one simulation run, which a worker returns and a sweep stores as one row.

A summary holds no trace. Running the seed again recreates the trace.
"""

from collections import Counter
from dataclasses import dataclass
from typing import Literal

from sim.execution.known import NamedFailure, named_failures
from sim.execution.result import Exposure, Run
from sim.explore.failure import (
    CRASH_CHECK,
    DEAD_WORKER_CHECK,
    FailureKind,
    details_by_failure,
    failure_of_crash,
    first_failed_verdict,
)
from sim.world.crash_site import CrashSite

Outcome = Literal["pass", "violation", "unknown", "crashed", "crashed-worker", "known"]
"""A run is `known` if it has failed only in ways that its scenario lists under `known`."""

_OUTCOMES: dict[str, Outcome] = {"pass": "pass", "fail": "violation", "unknown": "unknown"}

NameCounts = tuple[tuple[str, int], ...]
"""(name, count) pairs, sorted by name."""


@dataclass(frozen=True, slots=True)
class RunSummary:
    """One run. Given the same code, scenario, `varied_overrides` and `seed`, only `wall_s` and `cpu_s` can differ."""

    varied_overrides: tuple[str, ...]
    """The scenario overrides that the sweep applied, such as ``network.loss=1%``."""
    seed: int
    outcome: Outcome
    as_expected: bool = False
    """Whether the outcome matches the scenario's `expect`."""
    failures: tuple[FailureKind, ...] = ()
    check: str = ""
    """The name of the first failed check."""
    detail: str = ""
    """The verdict of the first failed check, or the reason why the outcome is unknown."""
    fingerprint: str = ""
    """A hash of the run's trace."""
    events: int = 0
    messages: int = 0
    virtual_ns: int = 0
    ok: int = 0
    """`ok`, `fail` and `unknown` count client operations by outcome."""
    fail: int = 0
    unknown: int = 0
    fault_counts: NameCounts = ()
    """The number of injected faults of each kind. The next two fields count the skipped and the planned faults."""
    skipped: int = 0
    planned: int = 0
    landmark_counts: NameCounts = ()
    """How often each landmark was reached. A landmark is a state that some run is expected to reach."""
    only_missed_landmark: bool = False
    """Whether the outcome is unknown only because the run missed a landmark, which another run may still reach."""
    violation_ns: int | None = None
    """The virtual time of the first failure."""
    coverage_features: tuple[int, ...] = ()
    """Hashed facts about the run, such as "this message type was lost". Empty unless coverage was requested."""
    wall_s: float = 0.0
    cpu_s: float = 0.0
    input_order_hash: str = ""
    """A hash of the order in which each node received its inputs. It is computed with the coverage, and not saved."""
    skip_counts: tuple[tuple[str, str, int], ...] = ()
    """The skipped faults as (kind, reason, count). Rows of earlier releases have only their number, `skipped`."""
    warnings: tuple[tuple[str, str], ...] = ()
    """The run's notes that point to a problem, as (kind, note). Rows of earlier releases have none."""
    origin_ns: int = 0
    """The virtual time from which the scenario's times count. It is not saved."""
    moments: tuple[tuple[int, int], ...] = ()
    """(feature, time since the origin) of the first time that the run did each thing. It is not saved."""
    cannot_run: bool = False
    """Whether a real program could not run, before any fault. It is not saved."""
    named_failures: tuple[NamedFailure, ...] = ()
    """All failures as `known` names them. Unlike `failures`, this includes those that the scenario lists."""
    exposure: tuple[Exposure, ...] = ()
    """For a run of real programs, the faults that hit work in progress on each system."""
    is_untested: bool = False
    """Whether the outcome is unknown only because no fault hit work in progress, which another seed's faults may do."""
    further_details: tuple[str, ...] = ()
    """The message of each failure after the first. Rows of earlier releases have none."""

    @property
    def failed(self) -> bool:
        """Whether the run had a violation or crashed. An unknown outcome is not a failure."""
        return bool(self.failures)

    @property
    def has_verdict(self) -> bool:
        """Whether the run counts towards failure rates. A run that only missed a landmark counts as passed."""
        return self.outcome != "unknown" or self.only_missed_landmark

    @property
    def first_failure(self) -> FailureKind | None:
        return self.failures[0] if self.failures else None

    def detail_of(self, kind: FailureKind) -> str:
        """Return the message of a failure. If it was not saved, placeholders replace its nodes, times and values."""
        details = dict(zip(self.failures, (self.detail, *self.further_details), strict=False))
        return details.get(kind, kind.sentence or f"{kind.check} failed too; sim run says how")


def summarise_run(
    run: Run,
    varied_overrides: tuple[str, ...],
    end_ns: int,
    wall_s: float,
    cpu_s: float,
    features: tuple[int, ...] = (),
    input_order_hash: str = "",
) -> RunSummary:
    """Summarise a run that was scheduled to end at `end_ns`."""
    first = first_failed_verdict(run) if run.verdict == "fail" else None
    is_known = bool(run.failed) and not run.new_failures
    details = {} if is_known else details_by_failure(run)
    counts = run.counts
    skips = Counter((fault.kind, fault.reason) for fault in run.skipped)
    kinds: dict[str, int] = {}
    for fault in run.fired:
        kinds[fault.kind] = kinds.get(fault.kind, 0) + 1
    # In a landmark's verdict, `work` is the number of times that the landmark was reached.
    landmarks = [
        (verdict.check.removeprefix("sometimes "), verdict.work) for verdict in run.checks if verdict.kind == "landmark"
    ]
    return RunSummary(
        varied_overrides=varied_overrides,
        seed=run.seed,
        outcome="known" if is_known and run.as_expected else _OUTCOMES[run.verdict],
        as_expected=run.as_expected,
        failures=tuple(details),
        further_details=tuple(details.values())[1:],
        check="" if first is None else first.check,
        detail=run.unknown_reason if first is None else first.detail,
        fingerprint=run.fingerprint,
        events=counts.events,
        messages=counts.sent,
        virtual_ns=run.virtual_ns,
        ok=counts.ok,
        fail=counts.fail,
        unknown=counts.unknown,
        fault_counts=tuple(sorted(kinds.items())),
        skipped=len(run.skipped),
        planned=len(run.plan),
        landmark_counts=tuple(sorted(landmarks)),
        only_missed_landmark=_only_missed_landmark(run, end_ns),
        violation_ns=None if first is None else first.at_ns,
        coverage_features=features,
        wall_s=wall_s,
        cpu_s=cpu_s,
        input_order_hash=input_order_hash,
        skip_counts=tuple(sorted((*key, count) for key, count in skips.items())),
        warnings=run.warnings,
        origin_ns=run.origin_ns,
        named_failures=named_failures(run),
        exposure=run.exposure,
        is_untested=run.is_untested,
    )


def _only_missed_landmark(run: Run, end_ns: int) -> bool:
    """Whether a missed landmark is the only reason for an unknown verdict.

    Two other possible reasons are that the run stopped early, or that it injected none of its planned faults.
    """
    if run.verdict != "unknown" or run.virtual_ns < end_ns or run.inconclusive or (run.plan and not run.fired):
        return False
    return {verdict.kind for verdict in run.checks if verdict.undecided} == {"landmark"}


def crash_summary(
    site: CrashSite, varied_overrides: tuple[str, ...], seed: int, wall_s: float, cpu_s: float
) -> RunSummary:
    """Summarise a run in which the model or the engine raised an exception."""
    detail = "; ".join(filter(None, (site.error, *site.frames[-1:], site.failed_checks_note)))
    kind = failure_of_crash(site)
    return RunSummary(
        varied_overrides, seed, "crashed", failures=(kind,), check=CRASH_CHECK, detail=detail, violation_ns=site.t_ns,
        virtual_ns=site.t_ns, wall_s=wall_s, cpu_s=cpu_s, cannot_run=site.cannot_run,
    )  # fmt: skip


def dead_worker_summary(varied_overrides: tuple[str, ...], seed: int, reason: str) -> RunSummary:
    """Summarise a run that killed its worker on every attempt."""
    detail = f"the worker died while it ran only this seed: {reason}"
    kind = FailureKind(DEAD_WORKER_CHECK, "lost", "the worker ended")
    return RunSummary(
        varied_overrides, seed, "crashed-worker", failures=(kind,), check=DEAD_WORKER_CHECK, detail=detail
    )


def timeout_summary(varied_overrides: tuple[str, ...], seed: int, wall_s: float, cpu_s: float) -> RunSummary:
    """Summarise a run that exceeded its wall-clock limit."""
    detail = f"limits: stopped after {wall_s:.0f}s of wall time"
    return RunSummary(varied_overrides, seed, "unknown", detail=detail, wall_s=wall_s, cpu_s=cpu_s)
