"""`sim crash --workload` runs the check only where its verdict can differ, and its savings change no verdict."""

import json
import os
import sys
import tracemalloc
from pathlib import Path

import pytest

from tests.programs.linux.running import needs_linux

pytestmark = needs_linux

SAVE = "echo new > t && sync t && mv t value && sync . && echo saved"
UNSAFE = ("echo new > t; mv t value; echo saved", "sh check.sh", "echo old > value")
CHECK = 'read -r line; read -r value < value; [ "$value" = new ] || [ "$value$line" = old ]'


def test_a_file_that_the_check_never_opens_costs_no_run(crash):
    quiet = crash(SAVE, CHECK, "echo old > value")
    noisy = crash(f"echo a >> log; echo b >> log; {SAVE}; echo c >> log", CHECK, "echo old > value")
    assert quiet.ok
    assert noisy.ok
    assert noisy.coverage.states > 2 * quiet.coverage.states
    assert noisy.coverage.checked == quiet.coverage.checked


@pytest.mark.parametrize(
    "is_bad",
    [
        "test -e d/f",
        "ls d | grep -q f",
        "mv d e; test -e e/f",
        "test -s d/g",
        "mv d/g h; test -s h",
        "[ $(stat -c %h d/g) = 2 ]",
        "tail -c 1 d/big | grep -q y",
        "echo >> d/g; [ $(wc -c < d/g) = 3 ]",
        "! rmdir d/empty",
    ],
)
def test_a_verdict_is_not_reused_for_a_disk_that_the_check_can_tell_apart(is_bad, crash):
    setup = "mkdir d d/empty; touch d/g; head -c 9000 /dev/zero | tr '\\0' x > d/big"
    damage = "echo a > d/g; ln d/g d/f; touch d/empty/x; printf y | dd of=d/big bs=1 seek=8999 conv=notrunc"
    repair = ": > d/g; rm d/f d/empty/x; printf x | dd of=d/big bs=1 seek=8999 conv=notrunc"
    assert crash(f"{damage}; {repair}", f"! {{ {is_bad}; }}", setup, faults=("kill",)).findings


def test_ten_times_the_commits_take_at_most_fifteen_times_the_checks(crash):
    few, many = (crash(f"./stores counter {count}", "./stores check-counter", "touch count lock") for count in (3, 30))
    assert few.ok
    assert many.ok
    assert many.coverage.checked <= 15 * few.coverage.checked


def test_a_large_file_is_few_points_and_is_not_kept_in_memory(crash):
    check = "if [ -e model ]; then [ $(stat -c %s model) = 120000000 ]; else ! read -r line; fi"
    crash("./stores setup")  # loads the modules
    tracemalloc.start()
    try:
        result = crash("./stores checkpoint 6000", check, faults=("failing-fsync",))
        _, peak_bytes = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert result.ok
    assert len(result.points) < 50
    assert peak_bytes < 80_000_000  # two thirds of the file


def test_states_of_a_known_cause_are_skipped(crash):
    workload = "for n in 1 2 3 4; do printf x >> log; echo; done"
    result = crash(workload, "[ $(tr -cd x < log | wc -c) -ge $(wc -l) ]", "touch log", faults=("power-cut",))
    assert len(result.findings) == 1
    assert result.coverage.skipped > 10


def test_a_missing_sync_is_found_before_the_states_of_earlier_calls_are_tried(crash):
    from sim.explore.crashes.campaign import crash_test
    from sim.explore.crashes.commands import CrashTest

    def stop(*_):
        raise KeyboardInterrupt

    workload = "for n in 1 2 3 4 5 6; do echo > $n; sync $n; done; echo new > value; echo saved"
    result = crash_test(CrashTest(workload, "! read -r line || test -s value"), on_finding=stop)
    assert (len(result.findings), result.interrupted) == (1, True)
    assert result.coverage.states <= 2


def test_a_search_that_runs_out_of_time_is_unknown(sim):
    status, text = sim("--setup", "echo old > value", "--workload", SAVE, "--check", CHECK, "--for", "1ms")
    assert status == 2
    assert "the time limit was reached" in text


@pytest.mark.parametrize("words", ["check.py", "-m check"])  # the second lists the disk before its imports
def test_a_check_starts_once_and_has_the_same_verdicts_as_without_snapshots(words, sim, monkeypatch):
    from sim.explore.crashes import checking

    Path("check.py").write_text(
        "import argparse, asyncio, decimal, sys\n"
        "value = open('value').read()\n"
        "assert value == 'new\\n' or (value, sys.stdin.read()) == ('old\\n', ''), repr(value)\n"
    )
    monkeypatch.setenv("PATH", f"{os.path.dirname(sys.executable)}:{os.environ['PATH']}")
    monkeypatch.setattr(checking, "_STARTUP_S_MIN", 0)
    snapshots = []
    check = checking._Snapshot.check
    monkeypatch.setattr(checking._Snapshot, "check", lambda *given: (check(*given), snapshots.append(given[0]))[0])

    def result():
        options = (
            "--setup",
            UNSAFE[2],
            "--workload",
            UNSAFE[0],
            "--check",
            f"python {words}",
            "--env",
            "PYTHONPATH=/app",
        )
        return json.loads(sim(*options, "--faults", "power-cut", "--json", "--no-save")[1]) | {"wall_s": 0}

    restored = result()
    assert len(restored["findings"]) == 2
    assert len(snapshots) == restored["coverage"]["checked"] - 1
    assert len(set(snapshots)) <= (1 if words == "check.py" else 2)
    monkeypatch.setenv("SEEDSTORM_SNAPSHOTS", "0")
    assert result() == restored
