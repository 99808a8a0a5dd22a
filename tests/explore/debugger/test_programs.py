"""Debugging real programs: breakpoints in Python, and the calls, files and memory of a Linux program."""

import io
import json
import re
import shutil
import subprocess
from pathlib import Path

import pytest

import sim
from sim.cli import main
from sim.scenario.loader import load_text
from tests.programs.linux.running import compile_c, needs_linux

Out = pytest.CaptureFixture[str]

THREADS = """
import random, threading, time
def work():
    for _ in range(5):
        time.sleep(random.random() / 100)
def main():
    thread = threading.Thread(target=work)
    thread.start()
    answer = 41
    breakpoint()
    time.sleep(0.01)
    thread.join()
    print(time.time(), random.random())
    time.sleep(9)
"""


def scenario(parameters: dict[str, object]) -> str:
    system = {"model": "program", "nodes": 1, "parameters": parameters}
    return json.dumps({"version": 1, "name": "x", "duration": "2s", "systems": {"s": system}})


def test_breakpoint_in_a_python_program(tmp_path: Path, capsys: Out, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "stopping_program.py").write_text(THREADS)
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.delenv("PYTEST_CURRENT_TEST")  # keep the capture on
    loaded = load_text(scenario({"main": "stopping_program:main"}))
    monkeypatch.setenv("PYTHONBREAKPOINT", "0")
    undisturbed = sim.run(loaded)
    assert capsys.readouterr().err == ""
    monkeypatch.delenv("PYTHONBREAKPOINT")
    monkeypatch.setattr("sys.stdin", io.StringIO("p answer + 1\nnext\ncontinue\n"))
    stopped = sim.run(loaded)
    shown = capsys.readouterr().err
    assert "(Pdb) 42\n" in shown
    assert "-> thread.join()" in shown
    assert (stopped.fingerprint, stopped.printed) == (undisturbed.fingerprint, undisturbed.printed)


WRITER = """
int answer;
__attribute__((noinline)) void rest(void) { for (;;) sleep(1); }
int main(void) {
    mkdir("sub", 0700);
    int fd = open("sub/log", O_WRONLY | O_CREAT, 0600);
    write(fd, "synced", 6); fsync(fd); write(fd, " pending", 8);
    symlink("sub/log", "link");
    answer = 42;
    rest();
}
"""


@needs_linux
def test_calls_files_and_core_of_a_linux_program(tmp_path: Path, capsys: Out, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    binary = compile_c(WRITER, tmp_path, "-g", "-O0")
    Path("x.yaml").write_text(scenario({"command": ["./program"]}))
    commands = ["-c", "calls 6", "-c", "files out", "-c", "core x.core"]
    assert main(["debug", "x.yaml", "--at", "500ms", *commands, "--json"]) == 0
    out, shown = capsys.readouterr()
    assert json.loads(out)["fingerprint"] == sim.run("x.yaml").fingerprint
    assert "fsync(3) = 0" in shown
    assert "waits in clock_nanosleep" in shown
    assert Path("out/current/link").read_text() == "synced pending"
    assert Path("out/after-power-cut/sub/log").read_text() == "synced"
    assert main(["debug", "x.yaml", "-c", "files out"]) == 4
    if not shutil.which("gdb"):
        pytest.skip("no gdb to open the core file with")
    gdb = ["gdb", "-nx", "-batch", "-iex", "set debuginfod enabled off", "-ex", "bt", "-ex", "print answer"]
    opened = subprocess.run([*gdb, binary, "x.core"], capture_output=True, text=True, check=True).stdout
    assert " in rest ()" in opened
    assert "$1 = 42" in opened
    assert main(["debug", "x.yaml", "--at", "1500ms", "-c", "stacks"]) == 0
    assert re.search(r"nanosleep, since 1(\.00\d)?s.*:4 in rest.* in main", " ".join(capsys.readouterr().out.split()))
