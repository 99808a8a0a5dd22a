"""The pytest plugin, which runs scenario files as tests.

It collects every scenario below a folder named `scenarios`, with one item per seed. The `sim_run` fixture runs a
scenario from an ordinary test, and `sim_crash` a crash test. All work with xdist.
"""

import shlex
from codecs import BOM_UTF16_BE, BOM_UTF16_LE
from collections.abc import Callable, Generator, Iterable, Iterator
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

if TYPE_CHECKING:
    from _pytest._code.code import ExceptionInfo, TerminalRepr

    from sim.explore.crashes.result import Conclusion
    from sim.explore.row import RunSummary

SCENARIO_FOLDER = "scenarios"
_REQUIRED_KEYS = ({"version", "name", "systems"}, {"version", "name", "compose"})
_READ_BYTES_MAX = 1 << 20


def pytest_addoption(parser: pytest.Parser) -> None:
    group = parser.getgroup("seedstorm", "scenarios of Seedstorm")
    group.addoption("--sim-seeds", type=int, default=0, metavar="N", help="run each scenario under the seeds 1 to N")
    group.addoption("--sim-seed", type=int, default=None, metavar="S", help="run each scenario under this seed")


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "seedstorm: a scenario under one seed")


def pytest_collect_file(file_path: Path, parent: pytest.Collector) -> "ScenarioFile | None":
    if file_path.suffix not in (".yaml", ".yml") or SCENARIO_FOLDER not in file_path.parent.parts:
        return None
    if not _is_scenario(file_path):
        return None
    collected: ScenarioFile = ScenarioFile.from_parent(parent, path=file_path)
    return collected


def pytest_collectstart(collector: pytest.Collector) -> None:
    if isinstance(collector, pytest.Module):
        _enter_project(collector)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    _enter_project(item)


def _enter_project(node: pytest.Item | pytest.Collector) -> None:
    """Where projects lie side by side, let a test import the modules of its own, and not their namesakes."""
    if project := _project_of(node.path.parent, node.config.rootpath):
        from sim.scenario.user_modules import add_import_paths

        add_import_paths((str(project.resolve()),))


@cache
def _project_of(folder: Path, root: Path) -> Path | None:
    """Return the nearest folder below `root` that has scenarios. The modules of a package cannot collide."""
    if root not in folder.parents:
        return None
    files = (*folder.glob("*.y*ml"), *folder.glob(f"{SCENARIO_FOLDER}/*.y*ml"))
    is_project = not (folder / "__init__.py").exists() and any(map(_is_scenario, files))
    return folder if is_project else _project_of(folder.parent, root)


def _is_scenario(path: Path) -> bool:
    """Whether a file has the top-level keys of a scenario. Other tools keep YAML in `scenarios` folders too."""
    try:
        with path.open("rb") as file:
            head = file.read(_READ_BYTES_MAX)
    except OSError:
        return False
    text = head.decode("utf-16" if head[:2] in (BOM_UTF16_LE, BOM_UTF16_BE) else "utf-8-sig", "replace")
    keys = {line.partition(":")[0].strip("\"'") for line in text.splitlines() if ":" in line}
    return any(keys >= required for required in _REQUIRED_KEYS)


class ScenarioFile(pytest.File):
    """A scenario file, which yields one test item for each seed."""

    def collect(self) -> Iterator["ScenarioItem"]:
        """Use the seeds from the command line, or else the scenario's own seed."""
        from sim.scenario.errors import ScenarioErrors
        from sim.scenario.loader import load

        try:
            loaded = load(self.path)
        except ScenarioErrors as error:
            raise self.CollectError(str(error)) from None
        seed, count = self.config.getoption("--sim-seed"), self.config.getoption("--sim-seeds")
        seeds: Iterable[int] = [loaded.scenario.seed]
        if count:
            seeds = range(1, count + 1)
        if seed is not None:
            seeds = [seed]
        for item_seed in seeds:
            item: ScenarioItem = ScenarioItem.from_parent(self, name=f"seed={item_seed}", seed=item_seed)
            yield item


@cache
def _has_a_tested_seed(path: Path, count: int) -> bool:
    """Whether any of the seeds 1 to `count` has a verdict. Under xdist, an item cannot see the others' results."""
    from sim.explore.workers.worker import run_seed
    from sim.scenario.loader import load

    return any(run_seed(load(path), seed).has_verdict for seed in range(1, count + 1))


class ScenarioFailure(Exception):
    """A run did not end as its scenario expects. Only the message is shown, without a traceback."""


class ScenarioItem(pytest.Item):
    """A scenario under one seed."""

    def __init__(self, *, seed: int, **kwargs: object) -> None:
        super().__init__(**kwargs)  # type: ignore[arg-type] # pytest's from_parent supplies them
        self.seed = seed
        self.add_marker("seedstorm")

    def runtest(self) -> None:
        from sim.explore.workers.worker import run_seed
        from sim.scenario.loader import load

        row = run_seed(load(self.path), self.seed)
        if row.outcome == "known":
            pytest.xfail("; ".join(f"{failure.reason}: {failure}" for failure in row.named_failures))
        if row.is_untested and _has_a_tested_seed(self.path, self.config.getoption("--sim-seeds")):
            pytest.skip(row.detail)
        if not row.as_expected:
            raise ScenarioFailure(_format_failure(row, load(self.path).scenario.expect, self._display_path()))

    def _display_path(self) -> str:
        try:
            return str(self.path.relative_to(Path.cwd()))
        except ValueError:
            return str(self.path)

    def repr_failure(self, excinfo: "ExceptionInfo[BaseException]", style: object = None) -> "str | TerminalRepr":  # noqa: ARG002
        if isinstance(excinfo.value, ScenarioFailure):
            return str(excinfo.value)
        return super().repr_failure(excinfo)

    def reportinfo(self) -> tuple[Path, int, str]:
        return self.path, 0, f"{self._display_path()} {self.name}"


def _format_failure(row: "RunSummary", expect: str, path: str, overrides: tuple[str, ...] = ()) -> str:
    """Describe the outcome, followed by the commands that reproduce, explain and shrink it."""
    lines = [_format_outcome(row, expect)]
    arguments = [path, "--seed", str(row.seed)]
    for override in overrides:
        arguments += ["--set", override]
    quoted = shlex.join(arguments)
    lines.append(f"  Reproduce  sim run {quoted}")
    if row.outcome == "violation":
        lines.append(f"  Explain    sim explain {quoted}")
        lines.append(f"  Debug      sim debug {quoted}")
        lines.append(f"  Shrink     sim shrink {quoted}")
    if row.outcome == "violation" and expect == "pass" and row.exposure:
        lines += [f"  To accept  known: [{one.as_entry()[2:]}]" for one in row.named_failures if not one.reason]
    return "\n".join(lines)


def _format_outcome(row: "RunSummary", expect: str) -> str:
    if row.failed:
        expected = "" if expect == "pass" else f" (expected: {expect})"
        return f"{row.check}: {row.detail}{expected}"
    if row.outcome == "unknown":
        return f"undecided, which does not count as a pass: {row.detail or 'nothing happened'}"
    return f"it passes; expected: {expect}. If the bug is fixed, update the scenario's `expect`"


@dataclass(frozen=True, repr=False)
class SimRuns:
    """The runs of a scenario under several seeds. The `repr` shows the smallest seed of each kind of failure."""

    path: str
    expect: str
    rows: tuple["RunSummary", ...]
    overrides: tuple[str, ...] = ()

    @property
    def ok(self) -> bool:
        """Whether every run ended as its scenario expects. In some runs, no fault may have hit any work."""
        return not self._unexpected

    @property
    def _unexpected(self) -> list["RunSummary"]:
        is_tested = any(row.has_verdict for row in self.rows)
        return [row for row in self.rows if not row.as_expected and not (row.is_untested and is_tested)]

    def __repr__(self) -> str:
        unexpected = self._unexpected
        head = f"{self.path}: {len(unexpected)} of {len(self.rows)} runs are not as expected"
        smallest: dict[object, RunSummary] = {}
        for row in unexpected:
            smallest.setdefault(row.first_failure or row.outcome, row)
        return "\n".join(
            [head, *(_format_failure(row, self.expect, self.path, self.overrides) for row in smallest.values())]
        )


_RUNS_KEY = pytest.StashKey[list["SimRuns | Conclusion[Any]"]]()
"""The results that a test got from the fixtures."""


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Attach the unexpected results of the fixtures to the report of a failed test."""
    report = yield
    if report.failed:
        unexpected = [repr(runs) for runs in item.stash.get(_RUNS_KEY, []) if not runs.ok]
        report.sections += [("scenarios", text) for text in unexpected]
    return report


@pytest.fixture
def sim_run(request: pytest.FixtureRequest) -> Callable[..., SimRuns]:
    """Provide a function that runs a scenario under several seeds.

    Example: ``assert sim_run("scenarios/raft/calm.yaml", seeds=range(50)).ok``.

    `overrides` change settings, as in ``("network.loss=1%",)``. A path is looked up in the current folder, and then in
    pytest's root folder.
    """
    test_runs = request.node.stash.setdefault(_RUNS_KEY, [])

    def run(path: str | Path, seeds: Iterable[int] | None = None, overrides: tuple[str, ...] = ()) -> SimRuns:
        from sim.explore.workers.worker import run_seed
        from sim.scenario.loader import load

        from_root = request.config.rootpath / path
        loaded = load(from_root if from_root.exists() and not Path(path).exists() else path, overrides)
        chosen_seeds = [loaded.scenario.seed] if seeds is None else sorted(seeds)
        rows = tuple(run_seed(loaded, seed) for seed in chosen_seeds)
        runs = SimRuns(str(path), loaded.scenario.expect, rows, overrides)
        test_runs.append(runs)
        return runs

    return run


@pytest.fixture
def sim_crash(request: pytest.FixtureRequest) -> Callable[..., Any]:
    """Provide a function that does what `sim crash` does.

    Example: ``assert sim_crash("./db load", check="./db verify").ok``. The keywords are the fields of `CrashTest`.

    For a scenario, ``assert sim_crash(scenario="scenarios/shop.yaml").ok``. The keywords are then `overrides` and the
    fields of `StepTest`.
    """

    def run(workload: str | None = None, *, scenario: str | Path | None = None, **options: Any) -> Any:
        result: Conclusion[Any]
        if workload is not None and scenario is None:
            from sim.explore.crashes.campaign import crash_test
            from sim.explore.crashes.commands import CrashTest

            result = crash_test(CrashTest(workload, **options))
        elif workload is None and scenario is not None:
            from sim.explore.steps.campaign import step_test
            from sim.explore.steps.result import StepTest
            from sim.scenario.loader import load

            from_root = request.config.rootpath / scenario
            path = from_root if from_root.exists() and not Path(scenario).exists() else scenario
            loaded = load(path, tuple(options.pop("overrides", ())))
            result = step_test(loaded, StepTest(**options))
        else:
            raise TypeError("sim_crash: expected either a workload command or `scenario=`")
        request.node.stash.setdefault(_RUNS_KEY, []).append(result)
        return result

    return run
