"""The processes that help to read a file never hold up their parent and never print anything."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

PROLOGUE = """
import os, signal, sys, time
from contextlib import suppress
from sim.explore.workers.processes import optional_workers
signal.signal(signal.SIGINT, signal.default_int_handler)
with suppress(KeyboardInterrupt), optional_workers(1) as pool:
"""


def assert_ends_quietly(folder: Path, *statements: str) -> None:
    """Run statements that use `pool`. As with the command `sim`, the current folder is not on the import path."""
    script = folder / "bin" / "script.py"
    script.parent.mkdir()
    script.write_text(PROLOGUE + "".join(f"    {statement}\n" for statement in statements))
    environment = os.environ | {"PYTHONPATH": str(Path(__file__).parents[3])}
    done = subprocess.run(
        [sys.executable, "-W", "error", script],
        cwd=folder, env=environment, capture_output=True, text=True, timeout=15, start_new_session=True, check=False,
    )  # fmt: skip
    assert (done.returncode, done.stdout, done.stderr) == (0, "", "")


def test_workers_import_nothing_from_the_current_folder(tmp_path: Path) -> None:
    (tmp_path / "pickle.py").write_text("raise SystemExit('the wrong module')\n")
    assert_ends_quietly(tmp_path, "assert pool.submit(os.getpid).result() != os.getpid()")


@pytest.mark.skipif(sys.platform == "win32", reason="needs process groups")
@pytest.mark.parametrize("wait", ["time.sleep(0.03)", "first.result(); time.sleep(0.1)"], ids=["starting", "busy"])
def test_an_interrupt_ends_the_workers_at_once(wait: str, tmp_path: Path) -> None:
    submit = "first, _ = pool.submit(os.getpid), pool.submit(time.sleep, 60)"
    assert_ends_quietly(tmp_path, submit, wait, "os.killpg(0, signal.SIGINT)", "time.sleep(60)")


@pytest.mark.skipif(sys.platform == "win32", reason="needs SIGKILL")
def test_a_worker_may_die_in_the_middle_of_its_answer(tmp_path: Path) -> None:
    assert_ends_quietly(
        tmp_path,
        "worker = pool.submit(os.getpid).result()",
        "future = pool.submit(eval, '__import__(\"time\").sleep(0.3) or bytes(10**7)')",
        "time.sleep(0.1)",
        "sys.setswitchinterval(60)  # no other thread runs, so the answer fills the pipe",
        "end = time.monotonic() + 0.6",
        "while time.monotonic() < end: pass",
        "os.kill(worker, signal.SIGKILL)",
        "future.exception()",
    )
