"""Decides which tests run in `make test`, in continuous integration, and in `make nightly`.

`slow.txt` lists each test case that needs half a second or more, with its measured time. `make test` skips these cases.
Continuous integration runs them, except for the nightly ones: those that need over `NIGHTLY_S`, and those with the mark
`nightly`. Of these it runs a sample, which changes with each commit. `--record-slow` updates the list.
A case with the mark `always` is never sampled. With `always(only_in_ci=True)`, `make test` skips it.
"""

import os
import subprocess
import time
import zlib
from collections import Counter
from pathlib import Path

import pytest

from tests.campaign import CI, NIGHTLY

SLOW_S, CLEARLY_SLOW_S, NIGHTLY_S = 0.5, 3, 6
TURNS = 8
"""Continuous integration runs one of this many nightly tests."""
LIST = "tests/slow.txt"

_SKIP_SLOW = pytest.mark.skip("slow; `CI=true make test` or `make nightly` runs them")
_shared_setups_s = {}


def read_list(root):
    """Return the seconds of each slow test case, by its id."""
    path = Path(root, LIST)
    lines = path.read_text("utf-8").splitlines() if path.exists() else []
    return {name: float(seconds) for seconds, name in (line.split(" ", 1) for line in lines)}


def current_turn(root):
    """Return the number of the sample. SEEDSTORM_TURN repeats that of another commit."""
    if "SEEDSTORM_TURN" in os.environ:
        return int(os.environ["SEEDSTORM_TURN"]) % TURNS
    try:
        count = subprocess.check_output(["git", "rev-list", "--count", "HEAD"], cwd=root, stderr=subprocess.DEVNULL)
    except (OSError, subprocess.CalledProcessError):
        return 0
    return int(count) % TURNS


def pytest_addoption(parser):
    parser.addoption("--record-slow", action="store_true", help=f"write the times of the tests that ran to {LIST}")


def pytest_collection_modifyitems(config, items):
    if NIGHTLY:
        return
    seconds, turn = read_list(config.rootpath), current_turn(config.rootpath)
    for item in items:
        if always := item.get_closest_marker("always"):
            if always.kwargs.get("only_in_ci") and not CI:
                item.add_marker(_SKIP_SLOW)
            continue
        is_marked, is_slow = item.get_closest_marker("nightly") is not None, item.nodeid in seconds
        is_nightly = is_marked or seconds.get(item.nodeid, 0) > NIGHTLY_S
        if not CI and (is_slow or is_marked):
            item.add_marker(_SKIP_SLOW)
        elif is_nightly and zlib.crc32(item.nodeid.encode()) % TURNS != turn:
            item.add_marker(pytest.mark.skip(f"not in sample {turn} of the nightly tests; `make nightly` runs them"))


class Stopwatch:
    """Measures the CPU time of this process and its children.

    Linux adds all CPU time of a child when the child is reaped, even if it has served earlier tests for minutes.
    Children therefore count for at most the time that has passed.
    """

    def __init__(self):
        self.own_s, self.children_s, self.wall_s = self._read()

    @staticmethod
    def _read():
        times = os.times()
        return times.user + times.system, times.children_user + times.children_system, time.monotonic()

    def cost_s(self):
        own_s, children_s, wall_s = self._read()
        return own_s - self.own_s + min(children_s - self.children_s, wall_s - self.wall_s)


@pytest.hookimpl(wrapper=True)
def pytest_fixture_setup(fixturedef):
    stopwatch = Stopwatch()
    try:
        return (yield)
    finally:
        if fixturedef.scope != "function":
            _shared_setups_s[fixturedef] = stopwatch.cost_s()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item):
    item.stopwatch = Stopwatch()
    return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item):
    """A test that shares a slow fixture is slow too, because it pays for the fixture if it runs alone."""
    report = yield
    fixtures = getattr(getattr(item, "_fixtureinfo", None), "name2fixturedefs", {})
    shared_s = sum(_shared_setups_s.get(fixture, 0) for group in fixtures.values() for fixture in group)
    report.cost_s = max(item.stopwatch.cost_s(), min(shared_s, NIGHTLY_S))
    report.is_exempt = item.get_closest_marker("always") is not None
    return report


def pytest_terminal_summary(terminalreporter, config):
    reasons = Counter(
        report.longrepr[2].removeprefix("Skipped: ") for report in terminalreporter.stats.get("skipped", ())
    )
    for reason, count in reasons.most_common():
        terminalreporter.write_line(f"{count} skipped: {reason}")
    seconds = read_list(config.rootpath)
    passed = [report for report in terminalreporter.stats.get("passed", ()) if not report.is_exempt]
    if config.getoption("--record-slow"):
        seconds |= {report.nodeid: report.cost_s for report in passed}
        files = {name: config.rootpath / name.partition("::")[0] for name in seconds}
        kept = sorted(name for name, cost_s in seconds.items() if cost_s >= SLOW_S and files[name].exists())
        Path(config.rootpath, LIST).write_text("".join(f"{seconds[name]:.1f} {name}\n" for name in kept), "utf-8")
        return
    for report in passed:
        if report.cost_s > CLEARLY_SLOW_S and report.nodeid not in seconds:
            terminalreporter.write_line(f"slow ({report.cost_s:.0f} s); run it with --record-slow: {report.nodeid}")
