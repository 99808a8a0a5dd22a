"""Summarises a sweep, which runs one scenario with many seeds.

The summary gives the rate of each kind of failure, and lists what the scenario asks for but no run had: faults, and
states that a `sometimes:` check requires.
"""

import re
from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field

from sim.execution.result import Status
from sim.explore.commands import reproduce_command
from sim.explore.failure import FailureKind, with_placeholders
from sim.explore.row import RunSummary
from sim.explore.statistics import ConfidenceInterval, format_percent, rule_of_three, wilson_interval
from sim.explore.sweeps.coverage_estimate import CoverageEstimate, estimate_coverage
from sim.explore.sweeps.exposure import SystemExposure, summarise_exposure
from sim.explore.sweeps.known import KnownSummary, summarise_known
from sim.explore.sweeps.needs import Need
from sim.explore.sweeps.sweep import Sweep
from sim.faults import FAULTS
from sim.faults.kinds import expanded, verb_of
from sim.output import status
from sim.output.card import STATUS_LABELS, html_table
from sim.scenario.auto import allowed_kinds
from sim.scenario.nemesis import max_down_of
from sim.scenario.schema import Nemesis, Scenario
from sim.world.streams import Stream
from sim.world.units import format_count


@dataclass(frozen=True)
class FailureGroup:
    """The runs with one kind of failure. A run that fails in several ways belongs to several groups."""

    kind: FailureKind
    count: int
    first_failure_count: int
    """The number of runs whose first failure is of this kind."""
    share: float
    """`count` divided by the number of runs that passed or failed."""
    interval: ConfidenceInterval
    example_run: RunSummary
    """The run with the smallest seed, preferring runs whose first failure is of this kind; or that with `needs`."""
    seeds: tuple[int, ...] = ()
    """All seeds that fail in this way at some point, in ascending order."""
    needs: tuple[str, ...] | None = None
    """The kinds of fault that `example_run` needs, and that all runs of the group have. None if that is not known."""

    @property
    def how(self) -> str:
        """The faults that the group needs and the message of `example_run`, in one line. A crash gives its place."""
        needs = "" if self.needs is None else f"needs {' + '.join(self.needs) or 'no fault'}"
        message = self.detail if self.example_run.outcome == "violation" else self.kind.sentence
        return "; ".join(filter(None, (needs, " ".join(message.splitlines()))))

    @property
    def detail(self) -> str:
        return self.example_run.detail_of(self.kind)

    @property
    def check_option(self) -> str:
        """The `--check` argument for `sim shrink`. Empty if this kind is the example run's first failure."""
        return "" if self.example_run.first_failure == self.kind else self.kind.check


@dataclass(frozen=True)
class NoteGroup:
    """The runs with one kind of note. `note` is that of the first, whose seed is `seeds[0]`."""

    note: str
    count: int
    seeds: tuple[int, ...]


@dataclass(frozen=True)
class SweepSummary:
    """The statistics of a sweep."""

    runs: int
    outcomes: tuple[tuple[str, int], ...]
    runs_with_verdict: int
    """The number of runs that passed or failed. Rates ignore runs with an unknown outcome."""
    failure_groups: tuple[FailureGroup, ...]
    failure_rate_upper_bound: float | None
    """If no run failed, the 95% upper bound on the failure rate. With real programs, only `exercised` runs count."""
    never_reached: tuple[str, ...]
    """The landmarks (states required by `sometimes:`) that no run reached."""
    never_fired: tuple[str, ...]
    """The fault kinds of the scenario that no run injected."""
    listed_but_never_fired: tuple[str, ...]
    """The kinds in `never_fired` that are listed under `faults:`, as opposed to drawn at random."""
    fault_counts: tuple[tuple[str, int], ...]
    """The number of injected faults of each kind."""
    coverage_estimate: CoverageEstimate | None = None
    """An estimate of the behaviour not yet seen; None unless coverage was collected."""
    cpu_s: float = 0.0
    cpu_to_first_failure_s: float | None = None
    """The CPU time until the first failure, in order of seeds."""
    skip_counts: tuple[tuple[str, str, int], ...] = ()
    """The faults that found no target, as (kind, reason, count), most frequent first."""
    unknown_runs: tuple[tuple[RunSummary, ...], ...] = ()
    """The runs without a verdict, grouped by reason."""
    note_groups: tuple[NoteGroup, ...] = ()
    """The notes of the runs that point to a problem, most frequent first."""
    known: KnownSummary = field(default_factory=KnownSummary)
    exposure: tuple[SystemExposure, ...] = ()
    """For real programs, the faults that hit work in progress on each system."""
    exercised: int = 0
    """The runs with a verdict. If real programs got faults, a run counts only if one hit work in progress."""
    untested: int = 0
    """The runs that are unknown only because no fault hit work in progress. They do not keep a sweep from passing."""

    @property
    def failed(self) -> int:
        counts = dict(self.outcomes)
        return sum(counts.get(name, 0) for name in ("violation", "crashed", "crashed-worker"))


def summarise(sweep: Sweep) -> SweepSummary:
    rows = sweep.rows
    outcomes = Counter(row.outcome for row in rows)
    runs_with_verdict = sum(row.has_verdict for row in rows)
    failed = any(row.failed for row in rows)
    never, listed = _never_fired(sweep)
    exercised = sum(map(_is_exercised, rows))
    return SweepSummary(
        runs=len(rows),
        outcomes=tuple(sorted(outcomes.items())),
        runs_with_verdict=runs_with_verdict,
        failure_groups=group_failures(rows, runs_with_verdict, sweep.needs),
        failure_rate_upper_bound=None if failed or not exercised else rule_of_three(exercised),
        never_reached=_never_reached(rows),
        never_fired=never,
        listed_but_never_fired=listed,
        fault_counts=_fired(rows),
        skip_counts=_skipped(rows),
        unknown_runs=_by_unknown_reason(rows),
        note_groups=_by_note(rows),
        known=summarise_known(sweep.spec.loaded.scenario, rows),
        exposure=summarise_exposure(rows),
        exercised=exercised,
        untested=sum(row.is_untested for row in rows),
        cpu_s=sum(row.cpu_s for row in rows),
        cpu_to_first_failure_s=_cpu_until_failure(rows),
        coverage_estimate=estimate_coverage([row.coverage_features for row in rows if row.coverage_features])
        if any(row.coverage_features for row in rows)
        else None,
    )


def _is_exercised(row: RunSummary) -> bool:
    return row.has_verdict and (not (row.exposure and row.planned) or any(system.kinds for system in row.exposure))


def group_failures(
    rows: Iterable[RunSummary], runs_with_verdict: int, needs: Mapping[RunSummary, Need] | None = None
) -> tuple[FailureGroup, ...]:
    """Group runs by kind of failure and by the faults that it needs, most frequent first."""
    by_kind: dict[tuple[FailureKind, Need | None], list[RunSummary]] = {}
    for row in rows:
        for kind in row.failures:
            need = needs.get(row) if needs and kind == row.first_failure else None
            by_kind.setdefault((kind, need), []).append(row)
    groups = []
    for (kind, need), members in by_kind.items():
        count = len(members)
        first = sum(row.first_failure == kind for row in members)
        smallest = min(members, key=lambda row: (row.first_failure != kind, row.seed))
        groups.append(
            FailureGroup(
                kind=kind,
                count=count,
                first_failure_count=first,
                share=count / runs_with_verdict,
                interval=wilson_interval(count, runs_with_verdict),
                example_run=smallest if need is None else need.example,
                needs=None if need is None else need.kinds,
                seeds=tuple(sorted({row.seed for row in members})),
            )
        )
    return tuple(sorted(groups, key=lambda group: (-group.first_failure_count, -group.count, group.kind)))


def _fired(rows: tuple[RunSummary, ...]) -> tuple[tuple[str, int], ...]:
    fired: Counter[str] = Counter()
    for row in rows:
        fired.update(dict(row.fault_counts))
    return tuple(sorted(fired.items()))


def _skipped(rows: tuple[RunSummary, ...]) -> tuple[tuple[str, str, int], ...]:
    skipped: Counter[tuple[str, str]] = Counter()
    for row in rows:
        for kind, reason, count in row.skip_counts or (("", "the reason was not saved", row.skipped),):
            skipped[kind, reason] += count
    return tuple((*key, count) for key, count in skipped.most_common() if count)


def _by_unknown_reason(rows: tuple[RunSummary, ...]) -> tuple[tuple[RunSummary, ...], ...]:
    groups: dict[str, list[RunSummary]] = {}
    for row in rows:
        if not row.has_verdict:
            check_and_reason = ":".join(row.detail.split(":")[:2])
            groups.setdefault(with_placeholders(check_and_reason, ()), []).append(row)
    return tuple(map(tuple, groups.values()))


def _by_note(rows: tuple[RunSummary, ...]) -> tuple[NoteGroup, ...]:
    """Group by kind. The nodes of one system count as one."""
    groups: dict[str, dict[RunSummary, str]] = {}
    for row in rows:
        for kind, note in row.warnings:
            groups.setdefault(re.sub(r"\b([nc])\d+\b", r"\1", kind), {}).setdefault(row, note)
    found = (
        NoteGroup(next(iter(notes.values())), len(notes), tuple(dict.fromkeys(row.seed for row in notes)))
        for notes in groups.values()
    )
    return tuple(sorted(found, key=lambda group: -group.count))


def format_note(group: NoteGroup) -> str:
    return f"in {format_count(group.count, 'run')}, such as seed {group.seeds[0]}: {group.note}"


def format_skipped(summary: SweepSummary, limit: int | None = None) -> str:
    """Say how many faults were skipped and why, as in ``7 of 30 faults: 5 crash, 2 pause (no leader)``."""
    by_reason: dict[str, list[str]] = {}
    for kind, reason, count in summary.skip_counts:
        by_reason.setdefault(reason, []).append(f"{count:,} {kind}".rstrip())
    reasons = [f"{', '.join(kinds)} ({reason})" for reason, kinds in by_reason.items()]
    if limit is not None and len(reasons) > limit:
        reasons[limit:] = [f"{len(reasons) - limit} more with -v"]
    skipped = sum(count for *_, count in summary.skip_counts)
    total = skipped + sum(count for _, count in summary.fault_counts)
    return f"{skipped:,} of {total:,} faults: {'; '.join(reasons)}"


def _cpu_until_failure(rows: tuple[RunSummary, ...]) -> float | None:
    spent = 0.0
    for row in rows:
        spent += row.cpu_s
        if row.failed:
            return spent
    return None


def _never_reached(rows: tuple[RunSummary, ...]) -> tuple[str, ...]:
    required = {name for row in rows for name, _ in row.landmark_counts}
    reached = {name for row in rows for name, count in row.landmark_counts if count}
    return tuple(sorted(required - reached))


def _never_fired(sweep: Sweep) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Return the fault kinds that no run injected, and those among them that are listed under `faults:`."""
    scenario = sweep.spec.loaded.scenario
    listed = {type(entry.fault).verb for entry in scenario.faults}
    drawn = _requested_of_nemesis(sweep)
    fired = {name for row in sweep.rows for name, _ in row.fault_counts}
    if not any(row.fingerprint for row in sweep.rows):  # no run finished, so none reported its faults
        return (), ()
    never = (listed | drawn) - fired
    return tuple(sorted(never)), tuple(sorted(never & listed))


def _requested_of_nemesis(sweep: Sweep) -> set[str]:
    """Return the faults that the nemesis names, unless seeds or points change them.

    `auto` names none. But it asks for crashes in vain if its `max_down` comes to 0, as a minority of one server does.
    """
    scenario = sweep.spec.loaded.scenario
    nemesis = scenario.nemesis
    if nemesis is None:
        return set()
    changed = (*nemesis.choose, *(text.partition("=")[0] for point in sweep.spec.points for text in point))
    if any(re.match(r"nemesis($|\.(kinds|except|also))", path) for path in changed):
        return set()
    excluded = set(expanded(nemesis.except_))
    named = (*nemesis.kinds, *map(verb_of, nemesis.also))
    requested = {name for name in named if set(expanded([name])) - excluded}
    if nemesis.auto and _max_down(scenario, nemesis) == 0:
        requested |= {"crash"} & set(map(verb_of, allowed_kinds(nemesis)))
    return requested


def _servers(scenario: Scenario) -> int:
    return sum(entry.nodes for entry in scenario.systems.values())


def _max_down(scenario: Scenario, nemesis: Nemesis) -> int:
    is_unlimited = nemesis.auto and "max_down" not in nemesis.model_fields_set
    return _servers(scenario) if is_unlimited else max_down_of(scenario, nemesis, _servers(scenario))


def _why_never_fired(kind: str, sweep: Sweep, summary: SweepSummary) -> str:
    scenario = sweep.spec.loaded.scenario
    skipped = [reason for skipped_kind, reason, _ in summary.skip_counts if skipped_kind == kind]
    if skipped or scenario.nemesis is None or kind in summary.listed_but_never_fired:
        return f" ({skipped[0]})" if skipped else ""
    servers, limit = _servers(scenario), _max_down(scenario, scenario.nemesis)
    if all(FAULTS[kind].draw(Stream(seed)).max_unavailable(servers) > limit for seed in range(20)):
        return f" (max_down is {limit}, and it would take more servers down; set nemesis.max_down)"
    return " (no seed drew one; run more seeds)"


def sweep_exit_status(sweep: Sweep, summary: SweepSummary) -> int:
    """Return the exit status of a sweep.

    If the scenario expects a violation, the sweep passes when some run shows that violation and no run crashes.

    In all other cases the worst run sets the status. A pass becomes unknown if some fault kind that it asks for was
    never injected, or if some required state was never reached. A run in which no fault hit work in progress is left
    out, unless no run has a verdict.
    """
    if sweep.interrupted:
        return status.INTERRUPTED
    statuses = [_exit_status_of_run(row) for row in sweep.rows if not (row.is_untested and summary.runs_with_verdict)]
    if (
        sweep.spec.loaded.scenario.expect != "pass"
        and status.CRASHED not in statuses
        and any(row.as_expected for row in sweep.rows)
    ):
        return status.PASS
    if summary.never_fired or summary.never_reached:
        statuses.append(status.UNKNOWN)
    return status.worst(statuses)


def verdict_without_failures(sweep: Sweep, summary: SweepSummary) -> tuple[Status, str]:
    """Return the verdict of a sweep in which no run failed, and a clause on what keeps it from passing."""
    expect, unknown = sweep.spec.loaded.scenario.expect, summary.runs - summary.runs_with_verdict
    unknown -= summary.untested
    if expect != "pass":
        return "fail", f"; but the scenario expects: {expect}"
    reasons = [
        *([f"{unknown:,} more {'is' if unknown == 1 else 'are'} unknown"] if unknown else []),
        *(f"no {kind} fired{_why_never_fired(kind, sweep, summary)}" for kind in summary.never_fired),
        *(f"no run reached {landmark}" for landmark in summary.never_reached),
    ]
    return ("unknown", f"; but {', and '.join(reasons)}") if reasons else ("pass", "")


def format_confidence(summary: SweepSummary) -> str:
    """Say what a sweep without failures shows. The bound is limited to what its faults have exercised."""
    if summary.failure_rate_upper_bound is None:
        return "no fault hit work in progress, so there is no bound on the failure rate"
    bound = format_percent(summary.failure_rate_upper_bound)
    which = " in a new way" if summary.known.listed else ""
    text = f"with 95% confidence fewer than {bound} of seeds fail{which} under this scenario's distribution"
    if not summary.exposure:
        return text
    if not summary.fault_counts:
        return f"{text}, which has no faults"
    if summary.exercised < summary.runs:
        text += f", by the {format_count(summary.exercised, 'run')} in which a fault hit work in progress"
    missed = [system.system for system in summary.exposure if system.role and not (system.runs or system.ended_early)]
    return f"{text}; no fault hit work in progress on {', '.join(missed)}" if missed else text


def _exit_status_of_run(row: RunSummary) -> int:
    if row.outcome in ("crashed", "crashed-worker"):
        return status.CRASHED
    if row.as_expected or row.only_missed_landmark:
        return status.PASS
    return status.UNKNOWN if row.outcome == "unknown" else status.VIOLATION


def format_failure_count(summary: SweepSummary) -> str:
    unknown = summary.runs - summary.runs_with_verdict
    more = f"; {unknown:,} of {summary.runs:,} runs are unknown" if unknown else ""
    return f"{summary.failed:,} of {summary.runs_with_verdict:,}{' decided runs' if unknown else ''} failed{more}"


def _format_rate(group: FailureGroup) -> str:
    low, high = format_percent(group.interval.low), format_percent(group.interval.high or 0)
    return f"{format_percent(group.share)} ({low} to {high})"


def sweep_html(sweep: Sweep) -> str:
    """Format a sweep as an HTML table for notebooks."""
    summary = summarise(sweep)
    ended = "  INTERRUPTED" if sweep.interrupted else ""
    title = f"{sweep.spec.loaded.scenario.name}  {summary.runs:,} runs, {format_failure_count(summary)}{ended}"
    rows = [
        (
            f"{STATUS_LABELS['fail']} {group.kind.check}: {group.how}",
            group.count,
            _format_rate(group),
            group.example_run.seed,
            reproduce_command(sweep.spec.loaded, group.example_run.seed, group.example_run.varied_overrides),
        )
        for group in summary.failure_groups
    ]
    notes = [", ".join(f"{count:,} {name}" for name, count in summary.outcomes)]
    notes += map(format_note, summary.note_groups)
    notes += [f"known: {line}" for line in summary.known.lines(summary.runs_with_verdict)]
    notes += [
        f"faults that hit work in progress on {system.system}: {system.describe()}" for system in summary.exposure
    ]
    if summary.runs_with_verdict and not summary.failed:
        verdict, caveat = verdict_without_failures(sweep, summary)
        notes.append(f"{STATUS_LABELS[verdict]}: {format_confidence(summary)}{caveat}")
    if summary.skip_counts:
        notes.append(f"skipped {format_skipped(summary)}")
    notes += [f"{len(group):,} unknown: {group[0].detail} (seed {group[0].seed})" for group in summary.unknown_runs]
    if summary.never_reached:
        notes.append("never reached: " + ", ".join(summary.never_reached))
    if summary.never_fired:
        notes.append("never fired: " + ", ".join(summary.never_fired))
    header = ("fails by", "runs", "share (95% interval)", "smallest seed", "see it again")
    return html_table(title, commands=(), header=header, rows=rows, notes=(*notes, *sweep.notes))
