"""Renders a kill matrix as an HTML page: which check found each mutant (a deliberate bug), and in how many runs."""

from dataclasses import dataclass

import msgspec

from reports.page.document import LabelledValue, render_page
from reports.page.run import ShellCommand
from reports.page.text import escape_and_truncate
from reports.sweeps import format_median_interval
from sim.execution import run_files
from sim.explore.kill_matrix.matrix import KillMatrix, MatrixCell
from sim.explore.statistics import ConfidenceInterval, DetectionTime, survival_curve
from sim.world.units import format_count


class FalseAlarm(msgspec.Struct, frozen=True):
    """A failed run of the reference, which is the model without a bug."""

    seed: int
    check: str
    detail: str


class Reference(msgspec.Struct, frozen=True):
    """The runs of the reference on one scenario."""

    scenario: str
    runs: int
    alarms: tuple[FalseAlarm, ...]


class Repetition(msgspec.Struct, frozen=True):
    """One repetition (an independent search for the mutant): how many runs it took, and whether it succeeded."""

    runs: int
    found: bool


class ShrunkRun(msgspec.Struct, frozen=True):
    """The size of a failing run after shrinking."""

    faults: int
    kinds: tuple[str, ...]
    nodes: int


class MutantRow(
    msgspec.Struct,
    frozen=True,
    rename={"expected_checks": "promise", "repetitions": "waits", "shrunk_run": "smallest_plan"},
):
    """A mutant on a scenario, as `sim mutants --json` prints it."""

    model: str
    id: str
    about: str
    expected_checks: tuple[str, ...]
    """The checks that should find the mutant."""
    scenario: str
    killed: bool
    found_by: dict[str, int]  # check -> the number of kills, which are the runs that found the mutant
    median: int | None  # the median number of runs until a kill
    low: float  # `low` and `high` bound the median's 95% interval
    high: float | None
    repetitions: tuple[Repetition, ...]
    runs: int
    kills: int
    kill_share: float  # kills / runs; the next two fields bound its 95% interval
    kill_low: float
    kill_high: float | None
    other_checks: dict[str, int]  # how often each check outside `expected_checks` failed
    shrunk_run: ShrunkRun | None = None


class MatrixJson(msgspec.Struct, frozen=True):
    """A whole matrix, as `sim mutants --json` prints it."""

    repeat: int  # the repetitions for each mutant
    limit: int  # the most seeds that a repetition may try
    interrupted: bool
    survivors: tuple[str, ...]
    mutants: tuple[MutantRow, ...]
    reference: tuple[Reference, ...]


@dataclass(frozen=True)
class ChartSeries:
    """The chart data of one mutant on one scenario: the median runs to detection, and the survival curve."""

    mutant: str
    scenario: str
    killed: bool
    median: int | None
    low: float
    high: float | None
    runs: int
    curve: list[tuple[int, float]]


@dataclass(frozen=True)
class MatrixData:
    """The input of the page's script."""

    lines: list[ChartSeries]
    limit: int


class InvalidMatrixFile(Exception):
    """The file is not the output of `sim mutants --json`."""


def matrix_page(matrix: KillMatrix) -> str:
    """Return the HTML page for the result of `sim.mutants`."""
    return render_matrix(matrix_to_json(matrix))


def read_matrix(text: bytes) -> MatrixJson:
    """Parse the output of `sim mutants --json`, or raise `InvalidMatrixFile`."""
    try:
        return msgspec.json.decode(text, type=MatrixJson)
    except msgspec.MsgspecError as error:
        raise InvalidMatrixFile(f"not what sim mutants --json prints: {error}") from None


def matrix_to_json(matrix: KillMatrix) -> MatrixJson:
    reference = tuple(
        Reference(
            reference.scenario.loaded.path,
            len(reference.rows),
            tuple(FalseAlarm(row.seed, row.check, row.detail) for row in reference.alarms),
        )
        for reference in matrix.reference
    )
    plan = matrix.plan
    rows = tuple(map(_mutant_row, matrix.cells))
    return MatrixJson(plan.repeat, plan.max_seeds, matrix.interrupted, matrix.survivors, rows, reference)


def _mutant_row(cell: MatrixCell) -> MutantRow:
    share, interval = cell.kill_probability
    shrunk = cell.shrunk_size
    return MutantRow(
        model=cell.model,
        id=cell.mutant.name,
        about=cell.mutant.about,
        expected_checks=cell.mutant.breaks,
        scenario=cell.scenario.loaded.path,
        killed=cell.killed,
        found_by=dict(cell.found_by),
        median=cell.median_runs_to_kill,
        low=cell.median_runs_interval.low,
        high=cell.median_runs_interval.high,
        repetitions=tuple(Repetition(repetition.runs, repetition.found) for repetition in cell.detection_times),
        runs=len(cell.rows),
        kills=len(cell.kills),
        kill_share=share,
        kill_low=interval.low,
        kill_high=interval.high,
        other_checks=dict(cell.other_failed_checks),
        shrunk_run=None if shrunk is None else ShrunkRun(shrunk.faults, shrunk.kinds, shrunk.nodes),
    )


def render_matrix(results: MatrixJson) -> str:
    alarms = [(reference, alarm) for reference in results.reference for alarm in reference.alarms]
    names = dict.fromkeys(f"{row.model} {row.id}" for row in results.mutants)
    data = MatrixData([_chart_series(row) for row in results.mutants], results.limit)
    return render_page(
        "mutants",
        data,
        title=f"{len(names) - len(results.survivors)} of {len(names)} mutants found",
        verdict="fail" if results.survivors or alarms else "pass",
        sentence=_headline(results, len(names), len(alarms)),
        rows=[_table_row(row) for row in results.mutants],
        alarms=[
            (
                escape_and_truncate(reference.scenario, 200),
                str(alarm.seed),
                escape_and_truncate(alarm.check, 80),
                escape_and_truncate(alarm.detail, 400),
            )
            for reference, alarm in alarms
        ],
        numbers=_headline_numbers(results, len(names), len(alarms)),
        facts=[LabelledValue(name, escape_and_truncate(text, 80)) for name, text in run_files.versions().items()],
    )


@dataclass(frozen=True)
class TableRow:
    """A row of the table."""

    mutant: str
    about: str
    scenario: str
    killed: bool
    found_by: list[str]
    median: str
    interval: str
    kill_rate: str
    other_checks: str
    shrunk_size: str
    command: ShellCommand


def _table_row(row: MutantRow) -> TableRow:
    by = [escape_and_truncate(f"{name} ({count})", 80) for name, count in row.found_by.items()]
    shrunk = row.shrunk_run
    shrunk_size = (
        ""
        if shrunk is None
        else f"{format_count(shrunk.faults, 'fault')}, {format_count(shrunk.nodes, 'node')}"
        if shrunk.faults
        else "no fault"
    )
    flags = f"--mutant {row.id} --scenario {row.scenario}"
    return TableRow(
        mutant=escape_and_truncate(f"{row.model} {row.id}", 80),
        about=escape_and_truncate(row.about, 300),
        scenario=escape_and_truncate(row.scenario, 200),
        killed=row.killed,
        found_by=by,
        median="" if row.median is None else f"{row.median:,}",
        interval=format_median_interval(ConfidenceInterval(row.low, row.high)) if row.killed else "",
        kill_rate=f"{100 * row.kill_share:.0f}%" if row.killed else f"0 of {row.runs:,}",
        other_checks=escape_and_truncate(
            ", ".join(f"{name} ({count})" for name, count in row.other_checks.items()), 200
        ),
        shrunk_size=shrunk_size,
        command=ShellCommand("Again", escape_and_truncate(f"sim mutants {row.model} {flags}", 400)),
    )


def _chart_series(row: MutantRow) -> ChartSeries:
    curve = survival_curve([DetectionTime(repetition.runs, repetition.found) for repetition in row.repetitions])
    name, scenario = escape_and_truncate(f"{row.model} {row.id}", 80), escape_and_truncate(row.scenario, 200)
    high = row.high
    return ChartSeries(name, scenario, row.killed, row.median, row.low, high, row.runs, curve)


def _headline(results: MatrixJson, mutants: int, alarms: int) -> str:
    killed = f"{mutants - len(results.survivors)} of {mutants} planted bugs are found"
    never = (
        f"; never: {', '.join(escape_and_truncate(name, 80) for name in results.survivors)}"
        if results.survivors
        else ""
    )
    runs = sum(reference.runs for reference in results.reference)
    alarm_text = f"{alarms:,} false alarms" if alarms else "no false alarm"
    interrupted = " The measurement was interrupted." if results.interrupted else ""
    return f"{killed}{never}. The reference raised {alarm_text} in {runs:,} runs.{interrupted}"


def _headline_numbers(results: MatrixJson, mutants: int, alarms: int) -> list[LabelledValue]:
    return [
        LabelledValue("mutants", f"{mutants}", f"on {len({row.scenario for row in results.mutants})} scenarios"),
        LabelledValue("never found", f"{len(results.survivors)}"),
        LabelledValue(
            "false alarms", f"{alarms:,}", f"in {sum(reference.runs for reference in results.reference):,} runs"
        ),
        LabelledValue("runs", f"{sum(row.runs for row in results.mutants):,}"),
        LabelledValue("repetitions", f"{results.repeat}", f"of at most {results.limit:,} seeds"),
    ]
