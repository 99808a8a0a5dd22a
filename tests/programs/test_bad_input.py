"""A program that cannot run gets one sentence with the file, the line and what to do."""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from sim import Run, run
from sim.cli import main
from sim.execution.imports import imported_by
from sim.programs.python import channel
from sim.scenario.loader import load_text
from sim.world.crash_site import ModelCrash
from tests.programs.playing import printed

SCENARIO = """
version: 1
name: sample
duration: 1s
systems:
  kv: {model: program, nodes: 1, parameters: {main: "sample:main", client: "sample:Client", spec: kv}}
workload: {clients: 1, rate: 20/s, keys: 1, mix: {get: 1}}
"""
PRELUDE = """import asyncio, concurrent.futures, os, socket, threading, time
def unix(*_): socket.socket(socket.AF_UNIX)
class Client: get = lambda self, key: None
"""
UNIX = r"sample.py:2: .* is not simulated: .*TCP or UDP"


@pytest.fixture(scope="module", autouse=True)
def project(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """One directory for all tests, so that they share a fork server."""
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(tmp_path_factory.mktemp("project"))
        patch.setattr(sys, "path", [str(Path.cwd()), *sys.path])
        yield


def run_source(source: str, *, fresh: bool = False, more: str = "", overrides: tuple[str, ...] = ()) -> Run:
    """Run a program whose source starts at line 4. With `fresh`, a new fork server has to import it first."""
    Path("sample.py").write_text(PRELUDE + source)
    for cached in Path().glob("__pycache__/*"):
        cached.unlink()
    environment = f"environment: {{CASE: '{hash(source)}'}}, " if fresh else ""
    return run(load_text(SCENARIO.replace("spec:", environment + "spec:") + more, overrides=overrides))


@pytest.mark.parametrize(
    ("source", "message"),
    [
        ("import nowhere", r"sample.py:4: .*'nowhere'; install it"),
        ("def mian(): pass", r"sample.py: 'main' is not defined; did you mean 'mian'"),
        ("main = 3", r"sample.py: 'main' is not callable; name a function"),
        ("def main(argv): pass", r"sample.py:4: the function requires argv, .* sys.argv"),
        ("def main(): pass", r"sample.py:4: the program exits at once; a server must wait"),
        ("def main(): concurrent.futures.ProcessPoolExecutor()", r"sample.py:4: multiprocessing is not .* use threads"),
        ("def main(): time.sleep(0.1); unix()", UNIX),
        ("def main(): time.sleep(0.1); os.fork()", r"sample.py:4: os.fork\(\) is not simulated"),
        ("def main(): time.sleep(0.1); import uvloop", r"sample.py:4: the module uvloop is not simulated"),
        ("def main(): threading.Thread(target=unix).start(); time.sleep(9)", UNIX),
        ("async def task(): unix()\nasync def main(): asyncio.create_task(task()); await asyncio.sleep(9)", UNIX),
        ("def main(): time.sleep(9)\nClient.get = unix", UNIX),
    ],
)
def test_the_message_names_the_location_and_the_remedy(source: str, message: str) -> None:
    with pytest.raises(ModelCrash, match=message):
        run_source(source)


def test_a_busy_loop_during_import_is_located(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(channel, "BUSY_LIMIT_S", 0.2)
    monkeypatch.setattr(channel, "CHECK_INTERVAL_S", 0.3)
    with pytest.raises(ModelCrash, match=r"sample.py:4: the program is in a busy loop"):
        run_source("while True: time = 1", fresh=True)


@pytest.mark.parametrize(
    ("call", "location"), [("sleep(99)", "sample.py:5: "), ("pthread_mutex_lock(mutex)", "0s: ")], ids=["sleep", "lock"]
)
def test_a_program_that_waits_in_c_is_stopped(call: str, location: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(channel, "BUSY_LIMIT_S", 0.5)
    monkeypatch.setattr(channel, "CHECK_INTERVAL_S", 0.3)
    setup = "import ctypes; c, mutex = ctypes.CDLL(None), ctypes.create_string_buffer(64); c.pthread_mutex_lock(mutex)"
    with pytest.raises(ModelCrash, match=location + "the program waits in C code.*`command:`"):
        run_source(f"{setup}\ndef main(): c.{call}")


def test_c_code_that_is_handed_a_simulated_file_is_listed() -> None:
    source = "def main():\n import numpy\n try: numpy.save('a', [1])\n except OSError: time.sleep(9)"
    assert "sample.py:6: the system call fcntl from C code is not simulated" in run_source(source).notes[0]


def test_the_traceback_of_a_thread_is_not_refused() -> None:
    result = run_source("def main(): threading.Thread(target=lambda: 1 / 0).start(); time.sleep(9)")
    assert (printed(result)[-1], list(result.notes)) == ("ZeroDivisionError: division by zero", [])


def test_questions_about_the_machine_are_not_refused() -> None:
    source = """import platform
def main(): print(platform.architecture()[0], os.sched_get_priority_max(os.SCHED_FIFO)); time.sleep(9)"""
    result = run_source(source)
    assert (printed(result), list(result.notes)) == (["64bit 99"], [])


def test_a_blocking_client_may_keep_an_sqlite_connection() -> None:
    source = """import sqlite3
def main(): time.sleep(9)
class Client:
 def __init__(self): self.db = sqlite3.connect("cache.db")
 def get(self, key): return self.db.execute("select null").fetchone()[0]"""
    counts = run_source(source).counts
    assert counts.ok > 5 > counts.unknown


@pytest.mark.parametrize("statement", ["time.sleep(0.1)", "threading.Thread(target=int).start()"])
def test_a_module_may_block_during_import(statement: str) -> None:
    assert printed(run_source(f"{statement}\ndef main(): print('up'); time.sleep(9)", fresh=True)) == ["up"]


def test_a_program_may_catch_the_error_and_fall_back() -> None:
    source = "def main():\n try: unix()\n except OSError: print('fallback')\n time.sleep(9)"
    result = run_source(source)
    assert (printed(result), result.verdict) == (["fallback"], "unknown")
    assert re.match("refused on n1: " + UNIX, result.notes[0])


def test_a_refused_call_that_is_caught_is_no_violation() -> None:
    loses_a_write = """import sim
def main():
 with sim.operation("put", key="x", arg=1) as put: put.ok()
 time.sleep(0.1)
 try: CALL
 except Exception: pass
 with sim.operation("get", key="x") as get: get.ok(None)
 time.sleep(9)"""
    calls = ("hasattr(os, 'fork')", "os.fork()", "socket.socket().setsockopt(0, socket.IP_OPTIONS, bytes(4))")
    probed, forked, configured = (
        run_source(loses_a_write.replace("CALL", call), more="checks: [linearizable]") for call in calls
    )
    assert (probed.verdict, forked.verdict, configured.verdict) == ("fail", "unknown", "unknown")
    assert "sample.py:8: os.fork() is not simulated" in forked.notes[0]
    assert "sample.py:8: setsockopt(IP_OPTIONS) is not simulated" in configured.notes[0]


def test_a_program_that_exits_again_and_again_is_reported_with_its_last_error() -> None:
    result = run_source("def main():\n time.sleep(0.1)\n raise KeyError('port')", overrides=("duration=9s",))
    assert re.fullmatch(r"n1 exited \d+ times, last with sample.py:6: KeyError: 'port'", result.notes[0])


def test_a_module_may_open_a_database_during_import() -> None:
    source = "import sqlite3\ndb = sqlite3.connect('top.db')\ndef main(): print(*db.execute('select 1')); time.sleep(9)"
    assert printed(run_source(source, fresh=True)) == ["(1,)"]


def test_a_wsgi_application_is_served() -> None:
    source = """import urllib.request
def main(environ, start): start("200 OK", []); return [b"hello"]
Client.get = lambda self, key: print(urllib.request.urlopen("http://n1:8000").read())"""
    assert "b'hello'" in printed(run_source(source), "c1")


def test_a_module_may_lie_in_nested_namespace_packages() -> None:
    Path("outer/inner").mkdir(parents=True)
    Path("outer/inner/leaf.py").write_text("X = 7")
    assert printed(run_source("from outer.inner.leaf import X\ndef main(): print(X); time.sleep(9)")) == ["7"]
    assert "outer.inner.leaf" in imported_by(["sample"]).files


def test_numbers_and_booleans_need_no_quotes() -> None:
    given = ("systems.kv.parameters.arguments=[8000, 0.5]", "systems.kv.parameters.environment={DEBUG: true}")
    result = run_source(
        "import sys\ndef main(): print(sys.argv[1:], os.environ['DEBUG']); time.sleep(9)", overrides=given
    )
    assert printed(result) == ["['8000', '0.5'] true"]


def test_a_plain_function_can_be_an_asgi_application() -> None:
    assert "lifespan" in printed(run_source("async def main(scope, receive, send): print(scope['type'])"))


def test_another_spec_leads_to_the_model_that_checks_it(capsys: pytest.CaptureFixture[str]) -> None:
    Path("queue.yaml").write_text(SCENARIO.replace("spec: kv", "spec: queue"))
    assert main(["validate", "queue.yaml"]) != 0
    assert "models.program:QUEUE" in "".join(capsys.readouterr())
