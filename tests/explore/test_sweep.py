"""A sweep says the same whoever computes it, keeps what is done, and finds who is guilty when a worker dies."""

import importlib
import socket
from collections.abc import Callable, Iterator
from concurrent.futures import Executor, Future, ProcessPoolExecutor, ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from sim.execution.identity import current_code_version
from sim.explore.commands import shrink_command
from sim.explore.failure import FailureKind
from sim.explore.row import RunSummary
from sim.explore.sweeps.spec import SweepSpec, SweepTasks
from sim.explore.sweeps.summary import summarise, sweep_exit_status
from sim.explore.sweeps.sweep import Sweep, sweep
from sim.explore.workers import worker
from sim.explore.workers.dispatch import CodeMismatch, dispatch
from sim.explore.workers.pool import PoolError, WorkerPool, open_pool
from sim.explore.workers.worker import TaskResult, WorkerTask
from sim.scenario.loader import LoadedScenario, load
from tests.campaign import SOAK
from tests.explore.stage import drawing

ROOT = Path(__file__).parents[2]
CALM = ROOT / "scenarios" / "raft" / "figure-8.yaml"
SHORT = ("duration=2s", "settle=1s", "systems.kv.mutant=forgets-vote", "systems.kv.parameters.pre_vote=false")


def raft() -> LoadedScenario:
    return load(CALM, SHORT)


def same(row: RunSummary) -> RunSummary:
    """A row without what the clock on the wall said."""
    return replace(row, wall_s=0.0, cpu_s=0.0)


def rows_of(found: Sweep) -> list[RunSummary]:
    return [same(row) for row in found.rows]


@contextmanager
def cluster() -> Iterator[str]:
    """The address of a Dask cluster on this machine."""
    try:
        distributed = importlib.import_module("distributed")
    except ImportError:
        pytest.skip("Dask is not installed: pip install 'seedstorm[dask]'")
    with distributed.LocalCluster(
        n_workers=2, threads_per_worker=1, dashboard_address=":0", silence_logs=50
    ) as workers:
        yield f"dask:{workers.scheduler_address}"


def threads() -> Executor:
    """An Executor of the user's own."""
    return ThreadPoolExecutor(3)


@pytest.fixture(scope="module")
def expected() -> list[RunSummary]:
    return rows_of(sweep(SweepSpec(raft(), range(1, 7), ((), ("network.loss=9%",)))))


@pytest.mark.parametrize("executor", ["process:2", "tests.explore.test_sweep:threads", *(["dask"] if SOAK else [])])
@pytest.mark.filterwarnings("ignore")  # distributed warns about its own sockets
def test_rows_are_the_same_whoever_computes(executor: str, expected: list[RunSummary]) -> None:
    order = SweepSpec(raft(), range(1, 7), ((), ("network.loss=9%",)))
    if executor == "dask":
        with cluster() as address:
            assert rows_of(sweep(order, address)) == expected
    else:
        assert rows_of(sweep(order, executor)) == expected
    assert len(expected) == 12
    assert len({row.fingerprint for row in expected}) == 12


class Shuffled(Executor):
    """Answers in an order of its own, and loses a worker when told to."""

    def __init__(self, chance: Any, loses: Callable[[WorkerTask], bool] = lambda _: False) -> None:
        self._chance = chance
        self._loses = loses

    def submit(self, fn: Callable[..., Any], /, *args: Any, **kwargs: Any) -> "Future[Any]":
        future: Future[Any] = Future()
        if self._loses(args[0]):
            future.set_exception(RuntimeError("the worker is gone"))
        else:
            future.set_result(fn(*args, **kwargs))
        return future


def fake_perform(fails: frozenset[int]) -> Callable[[WorkerTask], TaskResult]:
    """Rows without running anything; a task of more than three seeds gives the rest back."""

    def perform(task: WorkerTask) -> TaskResult:
        rows = tuple(
            RunSummary(task.varied_overrides, seed, "violation" if seed in fails else "pass") for seed in task.seeds[:3]
        )
        return TaskResult(rows, task.seeds[3:])

    return perform


@settings(max_examples=60, deadline=None)
@given(st.sets(st.integers(1, 40)), st.sets(st.integers(1, 40), max_size=3), st.integers(1, 5), st.randoms())
def test_every_seed_gets_one_row_whatever_breaks_and_only_the_guilty_are_blamed(
    fails: set[int], guilty: set[int], workers: int, chance: Any
) -> None:
    loaded = raft()
    task = WorkerTask(loaded.text, loaded.path, loaded.overrides, (), (), current_code_version())
    pool = WorkerPool("shuffled", workers, lambda: Shuffled(chance, lambda task: bool(guilty & set(task.seeds))))
    feed = SweepTasks(SweepSpec(loaded, range(1, 41)), task, frozenset())
    feed.workers = workers
    rows: list[RunSummary] = []
    for _, batch in dispatch(pool, feed, fake_perform(frozenset(fails))):
        rows += batch.rows
        for row in batch.rows:
            feed.record(replace(row, wall_s=chance.choice((0.01, 0.1, 1.0))))
    assert sorted(row.seed for row in rows) == list(range(1, 41))
    assert {row.seed for row in rows if row.outcome == "crashed-worker"} == guilty
    assert {row.seed for row in rows if row.outcome == "violation"} == fails - guilty


def test_until_failure_ends_at_the_smallest_failing_seed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.syspath_prepend(str(tmp_path))
    loaded = load(drawing(tmp_path, "until_model", limit=97))
    whole = sweep(SweepSpec(loaded, range(1, 60)))
    smallest = min(row.seed for row in whole.rows if row.failed)
    assert smallest > 2
    for executor in ("serial", "tests.explore.test_sweep:threads"):
        found = sweep(SweepSpec(loaded, range(1, 60), until_failure=True), executor)
        assert [row.seed for row in found.rows] == list(range(1, smallest + 1))
        assert [row.failed for row in found.rows].count(True) == 1


def test_a_seed_that_ends_its_process_is_named_and_the_others_are_run(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.syspath_prepend(str(tmp_path))
    path = drawing(tmp_path, "ending_model", act="os._exit(9) if number > 85 else None")
    order = SweepSpec(load(path), range(1, 31), import_paths=(str(tmp_path),))
    found = sweep(order, "process:2")
    guilty = {row.seed for row in found.rows if row.outcome == "crashed-worker"}
    assert [row.seed for row in found.rows] == list(range(1, 31))
    passing = [row.seed for row in found.rows if row.outcome == "pass"]
    assert len(passing) + len(guilty) == 30
    quiet = load(drawing(tmp_path, "quiet_model", limit=86))
    drawn_high = {row.seed for row in sweep(SweepSpec(quiet, range(1, 31))).rows if row.failed and "n1" in row.detail}
    assert guilty == drawn_high
    assert guilty
    assert sweep_exit_status(found, summarise(found)) == 3


def test_a_model_that_raises_is_a_row_with_the_place(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.syspath_prepend(str(tmp_path))
    path = drawing(tmp_path, "raising_now", act="raise ValueError(f'drew {number}')")
    found = sweep(SweepSpec(load(path), range(1, 6)))
    kinds = summarise(found).failure_groups
    assert {row.outcome for row in found.rows} == {"crashed"}
    assert [(str(one.kind), one.count, one.example_run.seed) for one in kinds] == [
        ("crash: ValueError in raising_now.py, Drawer.act", 5, 1)
    ]


def test_a_run_that_never_ends_is_unknown(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.syspath_prepend(str(tmp_path))
    act = "[None for _ in iter(int, 1)] if number > 60 else None"
    path = drawing(tmp_path, "endless_model", act=act)
    found = sweep(SweepSpec(load(path), range(1, 8), run_timeout_s=0.3))
    assert {row.outcome for row in found.rows} == {"pass", "unknown"}
    summary = summarise(found)
    assert summary.runs_with_verdict == dict(summary.outcomes)["pass"]
    assert sweep_exit_status(found, summary) == 2


def test_a_pool_has_no_more_processes_than_the_system_can_wait_for(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("sim.explore.workers.pool.PROCESSES_MAX", 61)
    pool = open_pool("process:100")
    pool.close()
    assert pool.workers == 61


def test_workers_with_other_code_are_refused() -> None:
    order = SweepSpec(raft(), range(1, 3))
    with pytest.MonkeyPatch.context() as patch:
        other = replace(current_code_version(), code="0" * 12, python="3.99", host="elsewhere")
        patch.setattr(worker, "current_code_version", lambda _: other)
        with pytest.raises(CodeMismatch) as refused:
            sweep(order)
    assert [what for what, _, _ in refused.value.local_version.differences(refused.value.worker_versions[0])] == [
        "python",
        "code",
    ]


@pytest.mark.parametrize(
    ("spec", "message"),
    [
        ("proces", "no executor named 'proces', did you mean 'process'?"),
        ("process:none", "expected a number of processes"),
        ("dask:", "expected the scheduler's address"),
        ("nowhere.at_all:pool", "No module named 'nowhere'"),
        ("tests.explore.test_sweep:nothing", "has no function 'nothing'"),
        ("builtins:dict", "which lacks submit or shutdown"),
    ],
)
def test_an_executor_that_is_none_is_refused_in_one_line(spec: str, message: str) -> None:
    with pytest.raises(PoolError, match=message.replace("?", r"\?")) as refused:
        open_pool(spec)
    assert "\n" not in str(refused.value)


@pytest.mark.filterwarnings("ignore")
def test_a_cluster_that_does_not_answer_is_refused_in_one_line(monkeypatch: pytest.MonkeyPatch) -> None:
    pytest.importorskip("distributed", reason="Dask is not installed: pip install 'seedstorm[dask]'")
    monkeypatch.setattr("sim.explore.workers.pool.DASK_TIMEOUT_S", 1)
    with socket.socket() as unused:  # bound, so that no other program has the port, but not listening
        unused.bind(("127.0.0.1", 0))
        address = f"tcp://127.0.0.1:{unused.getsockname()[1]}"
        with pytest.raises(PoolError, match=f"no Dask scheduler answers at {address}") as refused:
            open_pool(f"dask:{address}")
    assert "\n" not in str(refused.value)


def test_landmarks_are_reached_by_the_sweep_and_not_by_each_run(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.syspath_prepend(str(tmp_path))
    loaded = load(drawing(tmp_path, "landmark_model", more="checks: [{sometimes: zero}]\n"))
    whole = sweep(SweepSpec(loaded, range(1, 200)))
    reached = [row.seed for row in whole.rows if dict(row.landmark_counts)["zero"]]
    assert reached
    assert sweep_exit_status(whole, summarise(whole)) == 0
    assert summarise(whole).runs_with_verdict == 199
    few = sweep(SweepSpec(loaded, range(1, reached[0])))
    assert summarise(few).never_reached == ("zero",)
    assert sweep_exit_status(few, summarise(few)) == 2


def test_a_second_way_to_fail_is_told_and_shrunk_as_itself() -> None:
    low, high = FailureKind("low", "", "NODE is low"), FailureKind("high", "", "NODE is high")
    row = RunSummary((), 3, "violation", failures=(low, high), check="low", detail="n1 is low")
    first, second = summarise(Sweep(SweepSpec(raft(), range(3, 4)), (row,), "serial", 1.0)).failure_groups
    assert (first.kind, first.detail, first.check_option) == (low, "n1 is low", "")
    assert (second.kind, second.detail, second.check_option) == (high, "NODE is high", "high")
    assert shrink_command(raft(), 3, check=second.check_option).startswith(f"sim shrink {CALM} --seed 3 --check high")


def test_a_listed_fault_that_never_fired_makes_a_sweep_unknown() -> None:
    loaded = load(ROOT / "scenarios/raft/calm.yaml", (
        "duration=2s", "settle=1s", "faults=[{at: 1ms, crash: {nodes: leader}}, {at: 500ms, pause: {nodes: n1}}]",
    ))  # fmt: skip
    found = sweep(SweepSpec(loaded, range(1, 4)))
    assert summarise(found).listed_but_never_fired == ("crash",)
    assert sweep_exit_status(found, summarise(found)) == 2


def pool() -> Executor:
    """Two processes of the user's own making."""
    return ProcessPoolExecutor(2)


def test_a_sweep_says_how_much_processor_time_the_first_failure_took() -> None:
    rows = (
        RunSummary((), 1, "pass", cpu_s=1.0),
        RunSummary((), 2, "violation", failures=(FailureKind("liveness"),), cpu_s=2.0),
        RunSummary((), 3, "violation", failures=(FailureKind("liveness"),), cpu_s=4.0),
    )
    found = summarise(Sweep(SweepSpec(raft(), range(1, 4)), rows, "serial", 7.0))
    assert (found.cpu_s, found.cpu_to_first_failure_s) == (7.0, 3.0)
    calm = summarise(Sweep(SweepSpec(raft(), range(1, 2)), rows[:1], "serial", 1.0))
    assert calm.cpu_to_first_failure_s is None
