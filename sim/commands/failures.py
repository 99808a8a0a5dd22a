"""Builds the `failures` list in the output of `sim sweep --json`."""

from collections.abc import Iterable, Mapping
from pathlib import Path

from sim.commands import output
from sim.explore.commands import reproduce_command, shrink_command
from sim.explore.row import RunSummary
from sim.explore.sweeps.known import KnownSummary
from sim.explore.sweeps.summary import FailureGroup
from sim.scenario.loader import LoadedScenario


def failures_as_json(
    loaded: LoadedScenario, groups: Iterable[FailureGroup], saved: Mapping[RunSummary, Path]
) -> list[output.SweepFailure]:
    """Describe each kind of failure, with the commands that reproduce and shrink its smallest failing seed."""
    return [
        {
            "kind": str(failure.kind),
            "check": failure.kind.check,
            "count": failure.count,
            "first": failure.first_failure_count,
            "share": failure.share,
            "low": failure.interval.low,  # the confidence interval of `share`
            "high": failure.interval.high,
            "smallest_seed": failure.example_run.seed,
            "point": list(failure.example_run.varied_overrides),
            "detail": failure.detail,
            "reproduce": reproduce_command(loaded, failure.example_run.seed, failure.example_run.varied_overrides),
            "shrink": shrink_command(
                loaded, failure.example_run.seed, failure.example_run.varied_overrides, failure.check_option
            ),
            "seeds": list(failure.seeds),
            "needs": None if failure.needs is None else list(failure.needs),
            "artefact": str(saved[failure.example_run]) if failure.example_run in saved else None,
        }
        for failure in groups
    ]


def known_as_json(known: KnownSummary) -> list[output.KnownFailure]:
    counts = (*known.listed, *((failure, 0) for failure in known.absent), *known.new)
    return [
        {"check": failure.check, "failure": failure.failure, "reason": failure.reason or None, "count": count}
        for failure, count in counts
    ]
