"""Classifies failures, so that sweeps can group runs and shrinking can preserve the way in which a run fails.

A kind of failure consists of the check's name, the check's category, and a variant: the check's own name for the way in
which it failed. Some checks report only a sentence. That sentence then serves as the variant, with placeholders for
nodes, times and values. An exception in the model is classified by its type and by the innermost model function in its
traceback.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import PurePath

from sim.checks.verdict import Verdict
from sim.execution.result import Run
from sim.output.error_text import with_placeholders as with_placeholders
from sim.world.crash_site import CrashSite

CRASH_CHECK = "crash"
"""The check name under which an exception in the model is reported."""
DEAD_WORKER_CHECK = "worker"
"""The check name under which the death of a worker process is reported."""


@dataclass(frozen=True, slots=True, order=True)
class FailureKind:
    """Two runs fail in the same way if their kinds are equal."""

    check: str
    anomaly: str = ""
    """The category of the check, such as invariant, history or liveness, or the type of the exception."""
    sentence: str = field(default="", compare=False)
    """The verdict's text with placeholders. It is empty for checks of the client history, whose texts vary too much."""
    variant: str = ""
    """Distinguishes the failures of one check. It defaults to `sentence`."""

    def __post_init__(self) -> None:
        if not self.variant:
            object.__setattr__(self, "variant", self.sentence)

    def __str__(self) -> str:
        return f"{self.check}: {self.sentence}" if self.sentence else self.check


def failures_of(run: Run) -> tuple[FailureKind, ...]:
    """Return a run's distinct kinds of failure: first the kind that the scenario expects, then the rest by time.

    Those that the scenario lists under `known` count only if there are no others.
    """
    return tuple(details_by_failure(run))


def details_by_failure(run: Run) -> dict[FailureKind, str]:
    """Return the first message of each kind of failure, in the order of `failures_of`."""
    nodes = (*run.servers, *run.clients)
    details: dict[FailureKind, str] = {}
    for verdict in _in_order(run):
        for failure in (verdict, *verdict.further):
            details.setdefault(_kind(failure, nodes), failure.detail)
    return details


def first_failed_verdict(run: Run) -> Verdict | None:
    """Return the verdict of the failure that `failures_of` lists first."""
    return next(iter(_in_order(run)), None)


def _in_order(run: Run) -> list[Verdict]:
    expected = run.expect.removeprefix("violates ")
    return sorted(run.new_failures or run.failed, key=lambda verdict: (not verdict.is_of(expected), _time_key(verdict)))


def _time_key(verdict: Verdict) -> tuple[bool, int]:
    return (verdict.at_ns is None, verdict.at_ns or 0)


def _kind(verdict: Verdict, nodes: Sequence[str]) -> FailureKind:
    sentence = "" if verdict.kind == "history" else with_placeholders(verdict.detail, nodes)
    default_variant = "" if verdict.is_text_only or verdict.kind == "history" else "violation"
    return FailureKind(verdict.check, verdict.kind, sentence, verdict.variant or default_variant)


def failure_of_crash(site: CrashSite) -> FailureKind:
    error = site.error.partition(":")[0]
    if site.program_output is not None:
        return FailureKind(CRASH_CHECK, "program", f"{site.actor} cannot run")
    if not site.frames:
        return FailureKind(CRASH_CHECK, error, "in the engine")
    location, _, rest = site.frames[-1].partition(" in ")
    file = PurePath(location.rpartition(":")[0]).name
    return FailureKind(CRASH_CHECK, error, f"{error} in {file}, {rest.partition(':')[0]}")
