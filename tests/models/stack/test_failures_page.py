"""Every command in docs/failures.md passes, and fails the named check once its bug is planted."""

import json
import re
from pathlib import Path

import pytest

from sim.cli import main

ROOT = Path(__file__).parents[3]
PAGE = (ROOT / "docs/failures.md").read_text()
ROWS = re.findall(r"`sim (run [^`]+)` \| `([^`]+)` \| `(--set [^`]+)`", PAGE)


def test_every_command_of_the_page_is_tested() -> None:
    assert len(ROWS) == PAGE.count("sim run") == PAGE.count("--set") > 0


@pytest.mark.parametrize(("command", "check", "bug"), ROWS, ids=[bug.rpartition("=")[2] for _, _, bug in ROWS])
def test_the_named_check_passes_and_finds_the_planted_bug(
    command: str, check: str, bug: str, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(ROOT)
    for options, expected in (("", (0, "pass")), (bug, (1, "fail"))):
        exit_status = main([*command.split(), *options.split(), "--no-save", "--json"])
        statuses = {verdict["name"]: verdict["verdict"] for verdict in json.loads(capsys.readouterr().out)["checks"]}
        assert (exit_status, statuses[check]) == expected
