"""Measures how the failure rate depends on several scenario settings at once (`sim sweep --range`).

It uses a Latin hypercube (McKay, Beckman and Conover, Technometrics 1979). For n runs, each range is cut into n strata,
each stratum is used once, and the strata of different ranges are combined at random.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import combinations

from sim.execution.identity import current_code_version, own_modules_of
from sim.explore.row import RunSummary
from sim.explore.statistics import ConfidenceInterval, wilson_interval
from sim.explore.sweeps.spec import SweepSpec
from sim.explore.sweeps.summary import FailureGroup, group_failures
from sim.explore.sweeps.sweep import WorkerLoadError
from sim.explore.workers.dispatch import check_worker_code, dispatch
from sim.explore.workers.pool import open_pool
from sim.explore.workers.worker import WorkerTask, run_task
from sim.scenario.loader import load_text
from sim.world.quantities import BANDWIDTH, DRIFT, DURATION, PROBABILITY, RATE, SIZE, Kind, show_exact_ns, show_rate
from sim.world.streams import Stream
from sim.world.units import show_ppb

BINS_PER_AXIS = 5
_DIGITS = 3  # the precision of sampled values, in decimal digits, relative to the width of the range
_OFFSETS_PER_STRATUM = 1 << 20
_UNITS: tuple[tuple[Kind, Callable[[int], str]], ...] = (
    (DURATION, show_exact_ns),
    (PROBABILITY, show_ppb),
    (RATE, show_rate),
    (SIZE, lambda count: f"{count}B"),
    (BANDWIDTH, lambda count: f"{count}B/s"),
    (DRIFT, lambda ppm: f"{ppm}ppm"),
)


@dataclass(frozen=True)
class RangeAxis:
    """The range of one setting. `low` and `high` are integers in a base unit such as ns; `format` prints them."""

    path: str
    low: int
    high: int
    format: Callable[[int], str]

    def value(self, stratum: int, strata: int, offset: int) -> int:
        """Return the value at an offset within a stratum, rounded to a few digits."""
        span = self.high - self.low
        exact = self.low + (span * (stratum * _OFFSETS_PER_STRATUM + offset)) // (strata * _OFFSETS_PER_STRATUM)
        grain = int(10 ** max(0, len(str(span)) - _DIGITS))
        return min(self.high, max(self.low, exact // grain * grain))

    def bin_index(self, value: int) -> int:
        """Return the index of the bin that contains a value."""
        return min(BINS_PER_AXIS - 1, (value - self.low) * BINS_PER_AXIS // max(1, self.high - self.low))

    def bin_edge(self, number: int) -> str:
        """Format the lower edge of a bin. Index BINS_PER_AXIS gives the end of the range."""
        return self.format(self.low + (self.high - self.low) * number // BINS_PER_AXIS)


@dataclass(frozen=True)
class BinCounts:
    """The runs whose settings fall into one bin. A run has a verdict if it passed or failed."""

    failed: int
    runs_with_verdict: int

    @property
    def interval(self) -> ConfidenceInterval:
        """The Wilson interval of the failure rate."""
        return wilson_interval(self.failed, self.runs_with_verdict)


@dataclass(frozen=True)
class Sensitivity:
    """The results of a sweep over ranges. Each sample is (one value per axis, the run's result)."""

    spec: SweepSpec
    axes: tuple[RangeAxis, ...]
    samples: tuple[tuple[tuple[int, ...], RunSummary], ...]
    interrupted: bool = False

    def bins(self, index: int) -> list[BinCounts]:
        return [self._bin({index: number}) for number in range(BINS_PER_AXIS)]

    def bin_grid(self, first: int, second: int) -> list[list[BinCounts]]:
        """Return the bins of two axes, with a row for each bin of the first."""
        return [
            [self._bin({first: row, second: column}) for column in range(BINS_PER_AXIS)] for row in range(BINS_PER_AXIS)
        ]

    @property
    def runs_with_verdict(self) -> int:
        return sum(row.has_verdict for _, row in self.samples)

    @property
    def failure_groups(self) -> tuple[FailureGroup, ...]:
        return group_failures((row for _, row in self.samples), self.runs_with_verdict)

    def _bin(self, bin_by_axis: Mapping[int, int]) -> BinCounts:
        def inside(values: tuple[int, ...]) -> bool:
            return all(self.axes[axis].bin_index(values[axis]) == number for axis, number in bin_by_axis.items())

        rows = [row for point, row in self.samples if inside(point) and row.has_verdict]
        return BinCounts(sum(row.failed for row in rows), len(rows))

    @property
    def axis_pairs(self) -> list[tuple[int, int]]:
        return list(combinations(range(len(self.axes)), 2))


def parse_range_axis(text: str) -> RangeAxis:
    """Parse text such as `network.loss=0%..10%`, or raise ValueError."""
    path, equals, values = text.partition("=")
    low, dots, high = values.partition("..")
    if not (path and equals and dots and low and high):
        raise ValueError(f"expected PATH=LOW..HIGH such as network.loss=0%..10%, found {text!r}")
    units: list[tuple[Callable[[object], int], Callable[[int], str]]] = [(kind.parse, show) for kind, show in _UNITS]
    for parse, show in (*units, (_parse_int, str)):
        try:
            ends = parse(low), parse(high)
        except ValueError:
            continue
        if ends[0] >= ends[1]:
            raise ValueError(f"the range {text!r} ends before it begins")
        return RangeAxis(path, *ends, show)
    raise ValueError(f"{text!r}: expected two numbers of one unit, such as 0%..10%, 50ms..2s or 1..64")


def _parse_int(text: object) -> int:
    return int(str(text))


def latin_hypercube(axes: Sequence[RangeAxis], count: int, seed: int) -> list[tuple[int, ...]]:
    columns = []
    for axis in axes:
        stream = Stream(seed, "sensitivity", axis.path)
        strata = stream.shuffled(range(count))
        columns.append([axis.value(stratum, count, stream.below(_OFFSETS_PER_STRATUM)) for stratum in strata])
    return list(zip(*columns, strict=True))


def overrides_of(axes: Sequence[RangeAxis], point: Sequence[int]) -> tuple[str, ...]:
    return tuple(f"{axis.path}={axis.format(value)}" for axis, value in zip(axes, point, strict=True))


class _SampleTasks:
    """A task source with one task per sample."""

    def __init__(self, tasks: Iterable[WorkerTask]) -> None:
        self._pending = list(tasks)[::-1]

    def next(self) -> WorkerTask | None:
        return self._pending.pop() if self._pending else None

    def put_back(self, task: WorkerTask) -> None:
        self._pending.append(task)


def measure_sensitivity(
    spec: SweepSpec, axes: Sequence[RangeAxis], executor: str, on_progress: Callable[[int], None] = lambda _: None
) -> Sensitivity:
    """Run one sample per seed. Raises ScenarioErrors for values out of bounds, and the errors of `sweep`."""
    loaded = spec.loaded
    points = latin_hypercube(axes, len(spec.seeds), spec.seeds[0])
    for point in _corners(axes):
        load_text(loaded.text, loaded.path, (*loaded.overrides, *overrides_of(axes, point)))  # validate early
    user_modules = own_modules_of(loaded)
    code_version = current_code_version(user_modules)
    tasks = [
        WorkerTask(
            text=loaded.text,
            path=loaded.path,
            overrides=loaded.overrides,
            varied_overrides=overrides_of(axes, point),
            seeds=(seed,),
            expected_code=code_version,
            user_modules=user_modules,
            import_paths=spec.import_paths,
            run_timeout_s=spec.run_timeout_s,
        )
        for seed, point in zip(spec.seeds, points, strict=True)
    ]
    pool, interrupted = open_pool(executor, user_modules), False
    rows: dict[int, RunSummary] = {}
    try:
        check_worker_code(pool, code_version, spec.import_paths)
        for _, task_result in dispatch(pool, _SampleTasks(tasks), run_task):
            if task_result.load_error:
                raise WorkerLoadError(task_result.load_error)
            rows.update((row.seed, row) for row in task_result.rows)
            on_progress(len(rows))
    except KeyboardInterrupt:
        interrupted = True
    finally:
        pool.close(wait=False)
    done = [(point, rows[seed]) for seed, point in zip(spec.seeds, points, strict=True) if seed in rows]
    return Sensitivity(spec, tuple(axes), tuple(done), interrupted)


def _corners(axes: Sequence[RangeAxis]) -> Iterator[tuple[int, ...]]:
    """Yield the lowest and the highest point, which reveal values that are out of bounds."""
    yield tuple(axis.low for axis in axes)
    yield tuple(axis.high for axis in axes)
