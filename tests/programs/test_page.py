"""The example of docs/programs.md fails as it says, and passes with the line that it names."""

import re
from pathlib import Path

import pytest

from sim import load, run

PAGE = (Path(__file__).parents[2] / "docs" / "programs.md").read_text()
FILES = dict(re.findall(r"`(notes\.\w+)`:\n\n```\w+\n(.*?)```", PAGE, flags=re.S))
SHORT = ("duration=6s", "settle=1s")


def test_the_service_loses_notes_until_it_syncs_before_it_answers(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    for name, text in FILES.items():
        Path(name).write_text(text)
    broken = run(load("notes.yaml", SHORT))
    assert [check.check for check in broken.failed] == ["linearizable"]
    assert broken.failed[0].detail[:40] in PAGE
    wrong, right = "later.add_task(sync_soon)", "os.fsync(journal.fileno())"
    Path("notes.py").write_text(FILES["notes.py"].replace(wrong, right))
    assert run(load("notes.yaml", SHORT)).verdict == "pass"
