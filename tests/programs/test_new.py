"""What `sim new --program` writes runs, and needs its fsync."""

import asyncio
import runpy
import sys
from pathlib import Path
from unittest.mock import Mock

import pytest

from sim import load, run
from sim.cli import main

SHORT = ("duration=14s", "settle=2s", "nemesis=", "faults=[{every: 4s, for: 500ms, crash: {nodes: n1}}]")


def test_a_new_program_passes_until_its_sync_is_taken_out(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "path", [*sys.path])
    assert main(["new", "--program", "shelf"]) == 0
    assert run(load("shelf.yaml", SHORT)).verdict == "pass"
    program = Path("shelf.py")
    program.write_text(program.read_text().replace("os.fsync(journal.fileno())", "pass"))
    assert run(load("shelf.yaml", SHORT)).verdict == "fail"


def test_a_new_program_cuts_off_a_torn_line_before_it_appends(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(asyncio, "start_server", Mock(side_effect=InterruptedError))
    assert main(["new", "--program", "shelf"]) == 0
    journal = Path("shelf.jsonl")
    journal.write_text('["k", "whole"]\n["k", "to')
    with pytest.raises(InterruptedError):
        asyncio.run(runpy.run_path("shelf.py")["main"]())
    assert journal.read_text() == '["k", "whole"]\n'


def test_copies_of_old_segments_do_not_repeat_a_request(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "path", [*sys.path])
    assert main(["new", "--program", "shelf"]) == 0
    copies = "{at: 0s, link: {from: clients, to: n1, both: false, replay: 100%, age: 2s}}"
    faults = f"faults=[{copies}, {{at: 1500ms, for: 10ms, crash: {{nodes: n1}}}}]"
    result = run(load("shelf.yaml", ("duration=4s", "settle=0s", "nemesis=", faults)))
    assert result.counts.duplicated
    assert result.verdict == "pass"


@pytest.mark.parametrize("name", ["null", "__main__", "conftest", "x" * 250, "package", "link"], ids=lambda x: x[:9])
def test_a_name_that_would_not_work_is_refused_before_anything_is_written(tmp_path: Path, name: str) -> None:
    (tmp_path / "package").mkdir()
    (tmp_path / "package/__init__.py").touch()
    (tmp_path / "link_client.py").symlink_to("missing")
    assert main(["new", "--service", name, "--folder", str(tmp_path)]) == 4
    assert len(list(tmp_path.iterdir())) == 2
