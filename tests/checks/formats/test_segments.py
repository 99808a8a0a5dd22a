"""A large file is read in segments, by one process or several, with the same result as event by event."""

import json
import os
import pickle
import subprocess
import sys
from collections.abc import Callable, Sequence
from concurrent.futures import BrokenExecutor, Executor, Future
from pathlib import Path
from typing import Any

import pytest

from benchmarks.histories.history_files import MAKERS, lines
from sim.checks.formats import FormatError, read_history, read_write
from sim.checks.formats.fast import segments
from sim.checks.formats.fast.blocks import NeedsSlowPath
from sim.checks.formats.fast.bulk import read_in_bulk
from sim.checks.formats.fast.event_columns import EventColumns
from sim.checks.formats.fast.json_columns import read_json_columns
from sim.checks.formats.pairing import ReadOptions
from sim.explore.workers.processes import optional_workers
from tests.checks.formats.test_bulk import ORDINARY, rows_of


class Immediate(Executor):
    """Runs each call at once, so that the caller cannot take the work back."""

    def __init__(self, error: Exception | None = None) -> None:
        self._error = error

    def submit(self, fn: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Future[Any]:
        future: Future[Any] = Future()
        try:
            if self._error is not None:
                raise self._error
            future.set_result(pickle.loads(pickle.dumps(fn(*args, **kwargs))))
        except Exception as error:
            future.set_exception(error)
        return future


class Unstartable(Executor):
    def submit(self, fn: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Future[Any]:
        raise BlockingIOError


def saved(folder: Path, text: str, encoding: str = "utf-8") -> Path:
    (folder / "history").write_bytes(text.encode(encoding))
    return folder / "history"


def json_lines(name: str, size: int) -> str:
    return "".join(as_json for as_json, _ in lines(MAKERS[name](size)))


def assert_read_alike(file: Path, text: str, executor: Executor | None = None) -> None:
    expected = read_history(text)
    history, annotations, _ = read_in_bulk(file, expected.format, ReadOptions(), executor)
    assert (rows_of(history), annotations) == (rows_of(expected.history), expected.annotations)


@pytest.mark.parametrize("text", ORDINARY, ids=range(len(ORDINARY)))
@pytest.mark.parametrize(("encoding", "line_break"), [("utf-8", "\n"), ("utf-8-sig", "\r\n")])
def test_a_file_may_be_cut_anywhere(
    text: str, encoding: str, line_break: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    text = text.replace("\n", line_break)
    file = saved(tmp_path, text, encoding)
    first_line_end = file.read_bytes().index(b"\n")
    for size in (7, first_line_end, first_line_end + 1, first_line_end + 2, 300):
        monkeypatch.setattr(segments, "SEGMENT_BYTES", size)
        assert_read_alike(file, text)
        assert_read_alike(file, text, Immediate())


def test_values_that_differ_only_in_type_stay_apart(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(segments, "SEGMENT_BYTES", 50)
    values = (1, True, 1.0, [1], [True], [1.0], "ü")
    events = [{"process": n, "type": "invoke", "f": "write", "value": value} for n, value in enumerate(values)]
    text = "".join(f"{json.dumps(event, ensure_ascii=False)}\n" for event in events)
    assert_read_alike(saved(tmp_path, text), text, Immediate())
    assert read_in_bulk(saved(tmp_path, text), "json", ReadOptions(), Immediate())[0].values.needs_typed_comparison


@pytest.mark.parametrize("brackets", ["[]", ("#{", "}")])
@pytest.mark.parametrize("executor", [None, Immediate()])
def test_the_reads_of_a_large_set_share_their_elements(
    brackets: Sequence[str], executor: Executor | None, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(segments, "SEGMENT_BYTES", 100)
    text = "".join(
        "{:process 0, :type :invoke, :f :read, :value nil}\n"
        f"{{:process 0, :type :ok, :f :read, :value {' '.join(map(str, range(1_000, end))).join(brackets)}}}\n"
        for end in (1_200, 1_300, 1_400)
    )
    reads: list[Any] = [op.result for op in read_in_bulk(saved(tmp_path, text), "jepsen", ReadOptions(), executor)[0]]
    assert sum(map(len, reads)) == 900
    assert len({id(element) for read in reads for element in read}) < 420


@pytest.mark.parametrize("executor", [Immediate(), Immediate(BrokenExecutor()), Unstartable()])
def test_workers_may_help_or_fail(executor: Executor, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(segments, "SEGMENT_BYTES", 2_000)
    text = json_lines("bank", 200)
    assert_read_alike(saved(tmp_path, text), text, executor)


def test_segments_from_another_process_are_read_alike(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(segments, "SEGMENT_BYTES", 5_000)
    with optional_workers(1) as pool:
        assert pool is not None
        submit = pool.submit
        assert submit(os.getpid).result() != os.getpid()

        class Waiting(Immediate):
            def submit(self, fn: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Future[Any]:
                return super().submit(submit(fn, *args, **kwargs).result)

        for name in MAKERS:
            for text in map("".join, zip(*lines(MAKERS[name](200)), strict=True)):
                assert_read_alike(saved(tmp_path, text), text, Waiting())


@pytest.mark.parametrize(
    "damage",
    [
        lambda rows: [*rows[:5], b"\n", *rows[5:]],
        lambda rows: [*rows[:5], *rows[7:9], *rows[5:7], *rows[9:]],
        lambda rows: [*rows[:5], rows[5].replace(b'"index": 5', b'"index": 4'), *rows[6:]],
        lambda rows: [*rows[:-1], rows[-1].replace(b"k0", b"k\xff")],
        lambda rows: [*rows[:-1], rows[-1][:-9]],
    ],
    ids=["blank line", "lines out of order", "repeated index", "not UTF-8", "cut short"],
)
def test_unusual_lines_at_a_cut_get_the_result_of_the_general_reader(
    damage: Callable[[list[bytes]], list[bytes]], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    rows = damage(json_lines("bank", 20).encode().splitlines(keepends=True))
    file = tmp_path / "history"
    file.write_bytes(b"".join(rows))

    def outcome(executor: Executor | None = None) -> object:
        try:
            return rows_of(read_history(file, executor=executor).history)
        except FormatError as error:
            return str(error)

    expected = outcome()
    monkeypatch.setattr(read_write, "LARGE", 1)
    monkeypatch.setattr(read_write, "_START", 500)
    for count in range(4, 10):
        monkeypatch.setattr(segments, "SEGMENT_BYTES", sum(map(len, rows[:count])))
        assert outcome() == outcome(Immediate()) == expected


def test_a_file_that_changes_meanwhile_is_not_pieced_together(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(segments, "SEGMENT_BYTES", 1_000)
    file = saved(tmp_path, json_lines("bank", 50))

    def parse_and_replace(text: str, events: EventColumns | None) -> EventColumns:
        saved(tmp_path, json_lines("queue", 50))
        return read_json_columns(text, events)

    with pytest.raises(NeedsSlowPath):
        segments.read_segments(file, parse_and_replace, None)


def test_workers_do_not_run_the_callers_script_again(tmp_path: Path) -> None:
    file = saved(tmp_path, json_lines("bank", 2_000))
    script = tmp_path / "script.py"
    script.write_text(
        "import sys, sim.cli, sim.commands.check, sim.checks.formats.fast.segments\n"
        "print('started', flush=True)\n"
        "sim.commands.check._BYTES_PER_JOB = sim.checks.formats.fast.segments.SEGMENT_BYTES = 50_000\n"
        "sys.exit(sim.cli.main(['check', sys.argv[1], '--spec', 'bank', '--jobs', '2']))\n"
    )
    environment = os.environ | {"PYTHONPATH": str(Path(__file__).parents[3])}
    done = subprocess.run([sys.executable, script, file], capture_output=True, text=True, env=environment, check=False)
    assert (done.returncode, done.stdout.count("started"), done.stderr) == (0, 1, "")


def test_a_lone_surrogate_in_json_is_named() -> None:
    with pytest.raises(FormatError, match=r"line 1:\d+: the lone surrogate"):
        read_history('{"process": 0, "type": "invoke", "f": "write", "value": "\ud800"}\n')
