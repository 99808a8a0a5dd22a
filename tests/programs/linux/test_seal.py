"""A Linux program cannot change the host, and none of its processes outlives the simulator."""

import os
import re
import signal
import struct
import subprocess
import sys
import time
from functools import partial
from pathlib import Path

import pytest

from sim.programs.linux.x86_64 import build
from sim.programs.linux.x86_64.abi import CALL_NAMES, CALL_NUMBERS
from tests.programs.linux.running import compile_c, needs_linux, on_node, output

pytestmark = needs_linux

ALLOW, TRACE, TRAP, KILL = 0x7FFF_0000, 0x7FF0_0000, 0x3_0000, 0x8000_0000
X86_64, I386 = 0xC000_003E, 0x4000_0003
Rules = list[tuple[int, int, int, int]]


@pytest.fixture(scope="module")
def rules(tmp_path_factory: pytest.TempPathFactory) -> Rules:
    """The launcher's filter, as a program prints it that does not install it."""
    launcher = Path(build.__file__).with_name("launcher.c")
    source = f'#define main unused\n#include "{launcher}"\n#undef main\nint main() {{ write(1, rules, sizeof rules); }}'
    printed = subprocess.run(compile_c(source, tmp_path_factory.mktemp("filter")), capture_output=True, check=True)
    return list(struct.iter_unpack("HBBI", printed.stdout))


def evaluate(rules: Rules, number: int, *arguments: int, architecture: int = X86_64) -> int:
    data = struct.pack("II8x6Q", number, architecture, *arguments, *[0] * (6 - len(arguments)))
    at = value = 0
    while True:
        code, yes, no, constant = rules[at]
        at += 1
        if code == 0x06:
            return constant & 0xFFFF_0000
        if code == 0x20:
            (value,) = struct.unpack_from("I", data, constant)
        else:
            at += yes if {0x15: value == constant, 0x25: value > constant, 0x45: value & constant}[code] else no


def test_only_calls_on_the_own_memory_reach_the_kernel(rules: Rules) -> None:
    numbers = [*range(1024), *range(1 << 30, (1 << 30) + 1024), 0xFFFF_FFFF]  # with those of the x32 ABI
    allowed = {CALL_NAMES.get(number) for number in numbers if evaluate(rules, number) not in (TRACE, TRAP)}
    assert allowed == {"brk", "mprotect", "munmap", "arch_prctl", "sigaltstack", "madvise"}
    assert {evaluate(rules, number, architecture=I386) for number in numbers} == {KILL}


def test_only_private_anonymous_mappings_and_harmless_advice_pass(rules: Rules) -> None:
    mmap, madvise = CALL_NUMBERS["mmap"], CALL_NUMBERS["madvise"]
    assert [evaluate(rules, mmap, 0, 0, 0, flags) for flags in (0x22, 0x21, 0x02, 0x01)] == [ALLOW, *[TRACE] * 3]
    assert [evaluate(rules, madvise, 0, 0, advice) for advice in (4, 100, 101)] == [ALLOW, TRACE, TRACE]


def test_the_scenarios_folder_is_read_only(tmp_path: Path) -> None:
    source = """int main() {
        chdir("/app");
        SHOW(open("kept", O_WRONLY)), SHOW(creat("new", 0600)), SHOW(unlink("kept")), SHOW(truncate("kept", 0));
        SHOW(mkdir("new", 0700)), SHOW(chmod("kept", 0)), SHOW(rename("kept", "new")), SHOW(symlink("kept", "new"));
        char *page = mmap(NULL, 4, PROT_READ, MAP_SHARED, open("kept", O_RDONLY), 0);
        SHOW(mprotect(page, 4, PROT_WRITE));
    }"""
    binary = compile_c(source, tmp_path)
    (tmp_path / "kept").write_text("kept")
    results = [line.rpartition(" ")[2] for line in output(on_node([binary.name], folder=tmp_path))]
    assert results == [*["EROFS"] * 8, "EACCES"]
    assert sorted(file.name for file in tmp_path.iterdir()) == ["kept", "program", "program.c"]
    assert (tmp_path / "kept").read_text() == "kept"


def test_a_signal_never_reaches_a_real_process() -> None:
    with subprocess.Popen(["sleep", "60"]) as own:
        lines = output(on_node(["sh", "-c", f"kill -9 {own.pid}"]))
        survived = own.poll() is None
        own.kill()
    assert survived
    assert "No such process" in lines[0]


def children_of(pid: int) -> list[int]:
    return [
        int(word) for task in Path(f"/proc/{pid}/task").iterdir() for word in (task / "children").read_text().split()
    ]


def test_a_run_leaves_no_process_and_no_descriptor() -> None:
    def state() -> tuple[list[int], int]:
        return children_of(os.getpid()), len(os.listdir("/proc/self/fd"))

    before = state()
    crash = {"at": "1s", "for": "1s", "crash": {"nodes": "n1"}}
    assert len(output(on_node(["sh", "-c", "echo up | tee /tmp/f; sleep 9999 & sleep 9999"], faults=[crash]))) == 2
    assert state() == before


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGINT])
def test_no_process_outlives_the_simulator(number: int, tmp_path: Path) -> None:
    compile_c("int main() { fork(); for (;;) sleep(1); }", tmp_path)
    system = "{model: program, nodes: 1, parameters: {command: ./program}}"
    (tmp_path / "x.yaml").write_text(f"version: 1\nname: x\nduration: 999999s\nsystems: {{s: {system}}}")
    command = [sys.executable, "-m", "seedstorm", "run", "x.yaml", "--no-save"]
    interruptible = partial(signal.signal, signal.SIGINT, signal.SIG_DFL)  # a background job inherits SIG_IGN
    with subprocess.Popen(command, cwd=tmp_path, stderr=subprocess.DEVNULL, preexec_fn=interruptible) as simulator:
        while len(programs := children_of(simulator.pid)) < 2:
            assert simulator.poll() is None
            time.sleep(0.05)
        simulator.send_signal(number)

    def runs(pid: int) -> bool:
        try:
            return not re.search(r"\) [ZX] ", Path(f"/proc/{pid}/stat").read_text())
        except OSError:
            return False

    for _ in range(200):
        time.sleep(0.05 * any(map(runs, programs)))
    assert not any(map(runs, programs))
