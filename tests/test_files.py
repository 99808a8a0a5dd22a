"""Files that belong together are written together, and a verdict is shown whether it can be kept or not."""

import errno
import json
from pathlib import Path

import pytest

from sim.cli import main
from sim.output.files import write_all_atomically

Out = pytest.CaptureFixture[str]
SHORT = ["--set", "duration=5s", "--set", "settle=4s"]
CALM = "scenarios/raft/calm.yaml"


def full_after(number: int, patch: pytest.MonkeyPatch) -> None:
    """A disk that has room for so many files."""
    left = iter(range(number))
    write = Path.write_bytes

    def write_bytes(path: Path, data: bytes) -> int:
        if next(left, None) is None:
            write(path, data[: len(data) // 2])
            raise OSError(errno.ENOSPC, "No space left on device")
        return write(path, data)

    patch.setattr(Path, "write_bytes", write_bytes)


def contents(folder: Path) -> dict[str, bytes]:
    return {file.name: file.read_bytes() for file in folder.iterdir()}


@pytest.mark.parametrize("room", [0, 1])
def test_a_disk_that_fills_leaves_all_files_as_they_were(
    room: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    write_all_atomically({tmp_path / "a": b"old", tmp_path / "b": b"old", tmp_path / "c": b"old"})
    full_after(room, monkeypatch)
    with pytest.raises(OSError, match="No space"):
        write_all_atomically({tmp_path / "a": b"new", tmp_path / "b": b"new", tmp_path / "c": None})
    assert contents(tmp_path) == {"a": b"old", "b": b"old", "c": b"old"}


def test_what_is_not_written_any_more_is_removed(tmp_path: Path) -> None:
    (tmp_path / "trace").write_bytes(b"of another run")
    write_all_atomically({tmp_path / "run": b"1", tmp_path / "trace": None})
    assert contents(tmp_path) == {"run": b"1"}


def test_a_run_that_cannot_be_kept_shows_its_verdict_first(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: Out
) -> None:
    assert main(["run", CALM, *SHORT, "--save", str(tmp_path), "--seed", "1"]) == 0
    before = contents(tmp_path / "raft-calm" / "1")
    capsys.readouterr()
    full_after(1, monkeypatch)
    assert main(["run", CALM, *SHORT, "--save", str(tmp_path), "--seed", "1", "--set", "network.latency=2ms"]) == 4
    shown = capsys.readouterr()
    assert "PASS  " in shown.out
    assert f"cannot be saved in {tmp_path}: No space left on device" in shown.err
    assert contents(tmp_path / "raft-calm" / "1") == before


def test_a_history_beside_the_record_of_another_run_is_named(tmp_path: Path, capsys: Out) -> None:
    assert main(["run", CALM, *SHORT, "--save", str(tmp_path), "--seed", "1"]) == 0
    history = tmp_path / "raft-calm" / "1" / "history.jsonl"
    capsys.readouterr()
    said = "this history does not belong to the run in run.json beside it"
    assert main(["check", str(history), "--spec", "kv"]) == 0
    assert said not in capsys.readouterr().out
    event = {"process": 0, "type": "invoke", "f": "get", "key": "x"}
    history.write_text("\n".join(json.dumps(event | {"type": kind}) for kind in ("invoke", "ok")))
    assert main(["check", str(history), "--spec", "kv"]) == 0
    assert said in capsys.readouterr().out


def test_the_trace_of_another_run_is_not_compared_with_a_replay(tmp_path: Path, capsys: Out) -> None:
    assert main(["run", CALM, *SHORT, "--save", str(tmp_path), "--seed", "1", "--trace"]) == 0
    folder = tmp_path / "raft-calm" / "1"
    capsys.readouterr()
    assert main(["replay", str(folder)]) == 0
    assert capsys.readouterr().err == ""
    (folder / "trace.msgpack").write_bytes(b"of another run")
    assert main(["replay", str(folder)]) == 0
    assert "does not belong to the run in run.json beside it, so it is not compared" in capsys.readouterr().err
