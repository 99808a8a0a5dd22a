"""Renders a sweep (one scenario run with many seeds) as an HTML page, with failure rates and a cell per run."""

import shlex
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from reports.outline import outline_of
from reports.page.clock import delta_encode
from reports.page.document import LabelledValue, render_page
from reports.page.run import ShellCommand
from reports.page.text import escape_and_truncate
from sim.execution import run_files
from sim.explore.commands import explain_command, reproduce_command, shrink_command
from sim.explore.row import RunSummary
from sim.explore.statistics import (
    DetectionTime,
    format_percent,
    median_detection_time,
    median_interval,
    survival_curve,
    wilson_interval,
)
from sim.explore.sweeps.results import ResultsFile
from sim.explore.sweeps.spec import SweepSpec
from sim.explore.sweeps.summary import (
    FailureGroup,
    SweepSummary,
    format_confidence,
    format_note,
    format_skipped,
    summarise,
    verdict_without_failures,
)
from sim.explore.sweeps.sweep import Sweep
from sim.scenario.errors import ScenarioErrors
from sim.scenario.loader import load_text

OUTCOMES = ("pass", "violation", "unknown", "crashed", "crashed-worker", "known")
CELLS_MAX = 60_000


class EmptyResultsFile(Exception):
    """The results file contains no sweep."""


@dataclass(frozen=True)
class PointResults:
    """The results for one combination of varied scenario values, given as (path, value) pairs in `axes`."""

    axes: list[tuple[str, str]]
    runs: int
    failed: int
    unknown: int
    share: float  # failed runs divided by runs with a verdict
    low: float  # `low` and `high` bound the 95% confidence interval of `share`
    high: float
    behind: str
    """The options that follow the seed in the command that reproduces a run."""


@dataclass(frozen=True)
class RunCells:
    """A table stored as columns, with one entry per run.

    Seeds are delta-encoded. The other columns are indices into the lists of `SweepData`. `kind` is -1 for a run that
    did not fail.
    """

    seed: list[int]
    point: list[int]
    outcome: list[int]
    kind: list[int]


@dataclass(frozen=True)
class FailureRow:
    """One kind of failure. It occurred in `count` runs. In `first` of those, no failure preceded it.

    `share` is `count` divided by the number of runs with a verdict.
    """

    check: str
    sentence: str
    count: int
    first: int
    share: float
    low: float  # `low` and `high` bound the 95% confidence interval of `share`
    high: float
    seed: str  # the seed of an example run; `detail` describes how that run failed
    detail: str
    commands: list[ShellCommand]


@dataclass(frozen=True)
class SweepData:
    """The input of the page's script."""

    cells: RunCells
    points: list[PointResults]
    outcomes: tuple[str, ...]
    kinds: list[FailureRow]
    before: str
    """The part of a reproduce command that precedes the seed."""
    survival: list[tuple[int, float]]
    """Pairs of n and the probability of no failure in n runs, estimated from the gaps between failures."""
    waits: int  # the number of those gaps
    median: int | None  # the median number of runs until a failure


def sweep_page(sweep: Sweep) -> str:
    """Return the HTML page for the result of `sim.sweep`."""
    summary = summarise(sweep)
    loaded = sweep.spec.loaded
    gaps = _gaps_between_failures(sweep.rows)
    data = _data(sweep, summary, gaps)
    verdict, caveat = verdict_without_failures(sweep, summary)
    # A results file does not say which versions wrote it.
    versions = run_files.versions(loaded) if sweep.executor else {}
    return render_page(
        "sweep",
        data,
        title=escape_and_truncate(
            f"sweep of {loaded.scenario.name}: {summary.failed:,} of {summary.runs_with_verdict:,} runs failed"
        ),
        name=escape_and_truncate(loaded.scenario.name),
        about=escape_and_truncate(loaded.scenario.about, 600),
        verdict="fail" if summary.failed else verdict if summary.runs_with_verdict else "unknown",
        sentence=_headline(summary, gaps, escape_and_truncate(caveat, 400)),
        expected="" if loaded.scenario.expect == "pass" else escape_and_truncate(loaded.scenario.expect, 80),
        kinds=data.kinds,
        numbers=_headline_numbers(sweep, summary),
        lists=_coverage_facts(summary),
        undecided=[
            escape_and_truncate(f"{len(group):,} runs, such as seed {group[0].seed}: {group[0].detail}", 600)
            for group in summary.unknown_runs
        ],
        notes=[escape_and_truncate(note, 400) for note in (*map(format_note, summary.note_groups), *sweep.notes)],
        left_out=_omission_notices(sweep, data),
        points=data.points,
        percent=format_percent,
        facts=[
            LabelledValue("scenario", escape_and_truncate(loaded.path, 200)),
            *(
                [LabelledValue("overrides", escape_and_truncate(" ".join(loaded.overrides), 400))]
                if loaded.overrides
                else []
            ),
            *(LabelledValue(name, escape_and_truncate(text, 80)) for name, text in versions.items()),
        ],
    )


def load_sweep(file: Path) -> Sweep:
    """Load the newest sweep in a results file. Raise ResultsError, `EmptyResultsFile` or ScenarioErrors."""
    results = ResultsFile(file)
    try:
        saved = results.latest_scenario()
        rows = () if saved is None else tuple(results.rows(saved.key))
    finally:
        results.close()
    if saved is None or not rows:
        raise EmptyResultsFile(f"{file}: the file holds no sweep; sim sweep writes one")
    try:
        loaded = load_text(saved.text, saved.path, saved.overrides)
    except ScenarioErrors:  # its model has changed or is gone
        loaded = outline_of(saved.text, saved.path, saved.overrides)
    points = tuple(dict.fromkeys(row.varied_overrides for row in rows))
    seeds = [row.seed for row in rows]
    return Sweep(SweepSpec(loaded, range(min(seeds), max(seeds) + 1), points), rows, executor="", wall_s=0.0, file=file)


def _data(sweep: Sweep, summary: SweepSummary, gaps: Sequence[DetectionTime]) -> SweepData:
    loaded, rows = sweep.spec.loaded, sweep.rows[:CELLS_MAX]
    points = list(dict.fromkeys(row.varied_overrides for row in sweep.rows))
    point_index = {point: number for number, point in enumerate(points)}
    groups = {(failure.kind, failure.needs): number for number, failure in enumerate(summary.failure_groups)}
    needs = {row: need.kinds for row, need in sweep.needs.items()}
    return SweepData(
        cells=RunCells(
            delta_encode(row.seed for row in rows),
            [point_index[row.varied_overrides] for row in rows],
            [OUTCOMES.index(row.outcome) for row in rows],
            [-1 if row.first_failure is None else groups[row.first_failure, needs.get(row)] for row in rows],
        ),
        points=[_point(sweep, point) for point in points],
        outcomes=OUTCOMES,
        kinds=[_failure_row(sweep, failure) for failure in summary.failure_groups],
        before=escape_and_truncate(shlex.join(["sim", "run", loaded.path, "--seed"]), 2000),
        survival=survival_curve(gaps),
        waits=len(gaps),
        median=median_detection_time(gaps),
    )


def _point(sweep: Sweep, point: tuple[str, ...]) -> PointResults:
    rows = [row for row in sweep.rows if row.varied_overrides == point]
    failed, unknown = sum(row.failed for row in rows), sum(not row.has_verdict for row in rows)
    with_verdict = len(rows) - unknown
    interval = wilson_interval(failed, with_verdict)
    args = [arg for override in (*sweep.spec.loaded.overrides, *point) for arg in ("--set", override)]
    return PointResults(
        axes=[
            (escape_and_truncate(path, 60), escape_and_truncate(value, 40))
            for path, _, value in (override.partition("=") for override in point)
        ],
        runs=len(rows),
        failed=failed,
        unknown=unknown,
        share=failed / with_verdict if with_verdict else 0.0,
        low=interval.low,
        high=1.0 if interval.high is None else interval.high,
        behind=escape_and_truncate(" " + shlex.join(args) if args else "", 2000),
    )


def _failure_row(sweep: Sweep, failure: FailureGroup) -> FailureRow:
    row, loaded = failure.example_run, sweep.spec.loaded
    commands = [
        ShellCommand("Reproduce", escape_and_truncate(reproduce_command(loaded, row.seed, row.varied_overrides), 2000))
    ]
    if row.outcome == "violation":
        for label, command in (("Explain", explain_command), ("Shrink", shrink_command)):
            text = command(loaded, row.seed, row.varied_overrides, failure.check_option)
            commands.append(ShellCommand(label, escape_and_truncate(text, 2000)))
    high = 1.0 if failure.interval.high is None else failure.interval.high
    return FailureRow(
        check=escape_and_truncate(failure.kind.check, 80),
        sentence=escape_and_truncate(failure.how, 300),
        count=failure.count,
        first=failure.first_failure_count,
        share=failure.share,
        low=failure.interval.low,
        high=high,
        seed=str(row.seed),
        detail=escape_and_truncate(failure.detail, 600),
        commands=commands,
    )


def _gaps_between_failures(rows: Sequence[RunSummary]) -> list[DetectionTime]:
    """Return the number of runs from each failure to the next. Runs after the last failure form a censored gap."""
    gaps, since = [], 0
    for row in rows:
        since += 1
        if row.failed:
            gaps.append(DetectionTime(since, found=True))
            since = 0
    return [*gaps, DetectionTime(since, found=False)] if since else gaps


def _headline(summary: SweepSummary, gaps: Sequence[DetectionTime], caveat: str) -> str:
    if summary.failed:
        interval = wilson_interval(summary.failed, summary.runs_with_verdict)
        share = format_percent(summary.failed / summary.runs_with_verdict) if summary.runs_with_verdict else "?"
        bounds = f"{format_percent(interval.low)} to {format_percent(interval.high or 0)}"
        median, median_bounds = median_detection_time(gaps), median_interval(gaps)
        wait = ""  # a few failures give the median no upper bound, and then it says nothing
        if median is not None and median_bounds.high is not None:
            span = f"95% CI {max(1, median_bounds.low):g} to {median_bounds.high:g}"
            wait = f" Half of all searches find one within {median} run{'s' if median != 1 else ''} ({span})."
        ways = f"{len(summary.failure_groups)} ways" if len(summary.failure_groups) != 1 else "one way"
        failed = f"{summary.failed:,} of {summary.runs_with_verdict:,} runs failed"
        return f"{failed}: {share} (95% CI {bounds}), in {ways}.{wait}"
    if not summary.runs_with_verdict:
        return "Nothing was decided."
    confidence = escape_and_truncate(format_confidence(summary), 600)
    how = " in a new way" if summary.known.listed else ""
    return f"None of {summary.runs_with_verdict:,} runs failed{how}: {confidence}{caveat}."


def _headline_numbers(sweep: Sweep, summary: SweepSummary) -> list[LabelledValue]:
    seeds = len({row.seed for row in sweep.rows})
    counts = dict(summary.outcomes)
    crashed = counts.get("crashed", 0) + counts.get("crashed-worker", 0)
    points = f"{len(sweep.spec.points)} points" if len(sweep.spec.points) > 1 else "one point"
    return [
        LabelledValue("runs", f"{summary.runs:,}", f"{seeds:,} seeds, {points}"),
        LabelledValue("failed", f"{summary.failed:,}", f"{crashed:,} of them crashed" if crashed else ""),
        LabelledValue("undecided", f"{summary.runs - summary.runs_with_verdict:,}"),
        LabelledValue("events", f"{sum(row.events for row in sweep.rows):,}"),
        LabelledValue("operations", f"{sum(row.ok + row.fail + row.unknown for row in sweep.rows):,}"),
        LabelledValue("faults fired", f"{sum(count for _, count in summary.fault_counts):,}"),
    ]


def _coverage_facts(summary: SweepSummary) -> list[LabelledValue]:
    fired = ", ".join(f"{count:,} {name}" for name, count in summary.fault_counts)
    skipped = format_skipped(summary) if summary.skip_counts else "none"
    return [
        LabelledValue("faults that fired", escape_and_truncate(fired or "none", 600)),
        *(
            LabelledValue(
                escape_and_truncate(f"hit work in progress on {system.system}", 100),
                escape_and_truncate(f"{system.describe()}{system.role and f'; role: {system.role}'}", 600),
            )
            for system in summary.exposure
        ),
        *(
            LabelledValue("known", escape_and_truncate(line, 600))
            for line in summary.known.lines(summary.runs_with_verdict)
        ),
        LabelledValue("faults that were skipped", escape_and_truncate(skipped, 600)),
        LabelledValue("faults that never fired", escape_and_truncate(", ".join(summary.never_fired) or "none", 600)),
        LabelledValue(
            "never reached",
            escape_and_truncate(
                ", ".join(f"sometimes {landmark}" for landmark in summary.never_reached) or "none", 600
            ),
        ),
    ]


def _omission_notices(sweep: Sweep, data: SweepData) -> list[str]:
    shown, total = len(data.cells.seed), len(sweep.rows)
    return (
        []
        if shown == total
        else [f"The strip shows the first {shown:,} of {total:,} runs; the statistics cover them all."]
    )
