"""CPython's own test suite runs on a node. What fails there is listed here, with the limit that explains it."""

import re
import sys
from fnmatch import fnmatch
from importlib.util import find_spec
from pathlib import Path

import pytest

from tests.campaign import SOAK
from tests.programs.linux.running import needs_linux, on_node, output

pytestmark = [
    needs_linux,
    pytest.mark.skipif(not (find_spec("test") and find_spec("test.test_os")), reason="this Python lacks its tests"),
    pytest.mark.skipif(sys.version_info[:2] != (3, 11), reason="the expected failures are those of Python 3.11"),
]

QUICK = ("epoll", "fcntl", "file", "fileio", "mmap", "poll", "posix", "select", "selectors", "time")
SLOW = (
    "asyncio", "fork1", "io", "logging", "multiprocessing", "os", "pathlib", "queue", "shutil", "signal", "socket",
    "sqlite3", "subprocess", "tempfile", "threading", "wait4",
)  # fmt: skip

EXPECTED_FAILURES = {
    "*.test_openpty *_pty *_pty_output": "there are no terminals",
    "*.test_import_from_another_thread": "it fails on Linux too if an installed package imports threading at start",
    "*UDPLITE*": "there is no UDP-Lite",
    "*.test_itimer_prof *.test_itimer_virtual": "timers on processor time are refused",
    "*.test_fcntl_64_bit *.test_sched_rr_get_interval": "F_NOTIFY is absent, and sched_rr_get_interval is refused",
    "*.test_control_and_wait *.test_unhandled_exceptions *.test_unclosed_resource_warnings": (
        "a loopback packet arrives a moment after the call that sends it, and not during it"
    ),
}
SPINNING = ("*.test_call_timeout", "*.RunFuncTestCase.test_timeout", "*.test_can_interrupt_tight_loops")
"""These wait in a loop without a system call. No other thread runs meanwhile, so they are left out."""

# Some installations lack the modules that choose a start method.
MULTIPROCESSING = """from test._test_multiprocessing import install_tests_in_module_dict
install_tests_in_module_dict(globals(), "fork")
"""


@pytest.mark.parametrize("subject", QUICK + SLOW if SOAK else QUICK)
def test_only_the_expected_tests_of_cpython_fail(subject: str, tmp_path: Path) -> None:
    options = [f"--ignore={pattern}" for pattern in SPINNING]
    if subject == "multiprocessing":
        (tmp_path / "test_multiprocessing.py").write_text(MULTIPROCESSING)
        options.append("--testdir=/app")
    command = [sys.executable, "-m", "test", "-v", *options, f"test_{subject}"]
    text = "\n".join(output(on_node(command, folder=tmp_path, duration="3000s")))
    assert re.search(r"^Ran [1-9]\d* tests", text, re.MULTILINE), text[-2000:]
    failed = set(re.findall(r"^(?:ERROR|FAIL): \w+ \(([\w.]+)\)", text, re.MULTILINE))
    patterns = " ".join(EXPECTED_FAILURES).split()
    assert {name for name in failed if not any(fnmatch(name, pattern) for pattern in patterns)} == set()
