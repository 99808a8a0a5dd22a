"""SQLite keeps its promises on the simulated disk, and loses what it says it may lose."""

import pytest

from tests.programs.playing import play, printed

CUTS = """
workload: {clients: 3, rate: 20/s, keys: 2, mix: {get: 1, put: 1}}
faults: [{every: 700ms, for: 200ms, crash: {nodes: n1, disk: MODE}}]
checks: [linearizable]
"""


@pytest.mark.parametrize("journal", ["delete", "wal"])
@pytest.mark.parametrize("mode", ["torn", "keep"])
def test_what_was_committed_survives(journal: str, mode: str) -> None:
    result = play(
        "base", f"journal_mode={journal}", "synchronous=extra", duration="3s", more=CUTS.replace("MODE", mode)
    )
    assert result.verdict == "pass", [*map(str, result.failed), *printed(result)]
    assert result.counts.ok > 30


def test_a_power_cut_loses_what_sqlite_was_told_not_to_sync() -> None:
    words = ("base", "journal_mode=wal", "synchronous=normal")
    result = play(*words, duration="3s", more=CUTS.replace("MODE", "lose-unsynced"))
    assert [check.check for check in result.failed] == ["linearizable"]
