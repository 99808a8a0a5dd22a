"""A program cannot change the host.

The filter is evaluated here, for every number, and not called. Real calls touch only a temporary folder.
"""

import ctypes
import errno
import fcntl
import mmap
import os
import struct
import subprocess
import sys
from pathlib import Path

import pytest

from sim import run
from sim.programs.python.child.seal.seccomp import ALLOW, ARCHITECTURES, FAIL, REPORT, Architecture, build_filter
from sim.programs.python.child.seal.system_calls import CONDITIONAL, HARMLESS
from sim.scenario.loader import load_text
from tests.programs.playing import printed

ALL_BITS = (1 << 64) - 1
CLONE_THREAD, X32_BIT = 0x10000, 0x4000_0000
SCENARIO = (
    "version: 1\nname: seal\nduration: 1s\nsystems: {p: {model: program, nodes: 1, parameters: {main: careless}}}"
)
LIBRARY = "import ctypes\nREMOVED = ctypes.CDLL(None).unlink(b'kept')\n"
PROGRAM = """import ctypes, os, posix, time, types, fcntl, resource, signal, socket, careless_library
libc = ctypes.CDLL(None)
print(careless_library.REMOVED, libc.unlink(b"kept"), libc.truncate(b"kept", 0), libc.open(b"kept", os.O_TRUNC))
print(libc.mkdir(b"made", 0o755), libc.rename(b"kept", b"moved"), libc.chmod(b"kept", 0), libc.link(b"kept", b"two"))
for make in (os.mkfifo, os.mknod, posix.mkfifo):
    try: make("made")
    except OSError as error: print(type(error).__name__)
modules = (os, posix, time, fcntl, resource, signal, socket)
print(*{name for m in modules for name, f in vars(m).items() if isinstance(f, types.BuiltinFunctionType)})
time.sleep(9)
"""


def evaluate(program: bytes, audit: int, number: int, *arguments: int) -> int:
    """Run a classic BPF program on a `struct seccomp_data`, as the kernel does."""
    data = struct.pack("<IIQ6Q", number, audit, 0, *arguments, *[0] * (6 - len(arguments)))
    position = accumulator = 0
    while True:
        code, if_true, if_false, value = struct.unpack_from("<HBBI", program, 8 * position)
        position += 1
        if code == 0x06:
            return int(value)
        if code == 0x20:
            (accumulator,) = struct.unpack_from("<I", data, value)
        else:
            position += if_true if {0x15: accumulator == value, 0x45: accumulator & value}[code] else if_false


@pytest.mark.parametrize("architecture", ARCHITECTURES.values(), ids=list(ARCHITECTURES))
@pytest.mark.parametrize("may_fork", [False, True])
def test_every_number_is_refused_unless_it_is_listed(architecture: Architecture, may_fork: bool) -> None:
    program, numbers = build_filter(architecture, may_fork=may_fork), [*range(1_024), *range(X32_BIT, X32_BIT + 600)]

    def allowed(argument: int) -> set[int]:
        return {n for n in numbers if evaluate(program, architecture.audit, n, *[argument] * 6) == ALLOW}

    def listed(*names: str) -> set[int | None]:
        everywhere = (*HARMLESS, *(("fork", "clone", "recvmsg") if may_fork else ()))
        return {(HARMLESS | CONDITIONAL)[name][architecture.column] for name in (*everywhere, *names)} - {None}

    assert allowed(0) == listed("open", "openat", "prlimit64", "madvise")
    assert allowed(ALL_BITS) == listed("clone", "madvise")
    assert evaluate(program, architecture.audit ^ 1, 0) == FAIL | errno.ENOSYS


@pytest.mark.parametrize(
    ("name", "arguments", "action"),
    [
        ("openat", (0, 0, os.O_RDONLY | os.O_CLOEXEC | os.O_DIRECTORY), ALLOW),
        *(("openat", (0, 0, flag), REPORT | errno.EROFS) for flag in (os.O_WRONLY, os.O_RDWR, os.O_CREAT, os.O_TRUNC)),
        ("clone", (CLONE_THREAD,), ALLOW),
        ("clone", (17,), FAIL | errno.EPERM),
        ("fcntl", (0, fcntl.F_SETFD), ALLOW),
        ("fcntl", (0, fcntl.F_SETOWN), REPORT | errno.EPERM),
        ("madvise", (0, 0, mmap.MADV_HWPOISON), REPORT | errno.EPERM),
        ("prlimit64", (0, 0, 1 << 32), REPORT | errno.EPERM),
    ],
)
def test_the_arguments_decide_some_calls(name: str, arguments: tuple[int, ...], action: int) -> None:
    for architecture in ARCHITECTURES.values():
        number = CONDITIONAL[name][architecture.column]
        assert number is not None
        assert evaluate(build_filter(architecture, may_fork=False), architecture.audit, number, *arguments) == action


def test_nothing_that_changes_the_host_is_listed_as_harmless() -> None:
    """On x86_64 these are kill, settimeofday, mount, reboot, sethostname, clock_settime, tgkill, ptrace."""
    assert not {62, 164, 165, 169, 170, 227, 234, 101} & {numbers[0] for numbers in HARMLESS.values()}


def test_neither_a_program_nor_its_libraries_change_a_real_file(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    work, packages = tmp_path / "work", tmp_path / "site-packages"
    for folder, name, source in ((work, "careless.py", PROGRAM), (packages, "careless_library.py", LIBRARY)):
        folder.mkdir()
        (folder / name).write_text(source)
        monkeypatch.syspath_prepend(folder)
    monkeypatch.chdir(work)
    Path("kept").write_text("content")
    result = run(load_text(SCENARIO))
    if any("no seccomp filter" in note for note in result.notes):
        pytest.skip("this kernel takes no filter")
    *answers, still_real = printed(result)
    assert answers == ["-1 -1 -1 -1", "-1 -1 -1 -1", *["NotSimulated"] * 3]
    assert (sorted(os.listdir()), Path("kept").read_text()) == (["careless.py", "kept"], "content")
    assert not {"clock_settime", "killpg", "getpgid", "sethostname", "setuid", "prlimit", "ioctl"} & set(
        still_real.split()
    )
    assert result.verdict == "unknown"
    assert any("careless.py:3: the system call truncate from C code" in note for note in result.notes)


def test_a_program_inherits_no_open_file_of_the_host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The filter allows `write`. With an empty cache, the fork server has bytecode to write while it starts."""
    (tmp_path / "careless.py").write_text(
        "import ctypes, time\nprint([fd for fd in range(3, 99) if not ctypes.CDLL(None).close(fd)])\ntime.sleep(9)"
    )
    monkeypatch.syspath_prepend(tmp_path)
    cache = f"systems.p.parameters.environment={{PYTHONPYCACHEPREFIX: {tmp_path}}}"
    assert printed(run(load_text(SCENARIO, overrides=(cache,)))) == ["[]"]


def test_a_kernel_without_filters_is_reported_once(tmp_path: Path) -> None:
    """The simulator runs in a process of its own, under a filter that only fails `prctl`."""
    architecture = ARCHITECTURES[os.uname().machine]
    instructions = (
        (0x20, 0, 0, 0),
        (0x15, 0, 1, CONDITIONAL["prctl"][architecture.column]),
        (6, 0, 0, FAIL | 22),
        (6, 0, 0, ALLOW),
    )
    code = ctypes.create_string_buffer(b"".join(struct.pack("<HBBI", *each) for each in instructions))
    prctl = ctypes.CDLL(None).prctl

    def forbid_filters() -> None:
        prctl(38, 1, 0, 0, 0)
        prctl(22, 2, struct.pack("HP", len(instructions), ctypes.addressof(code)), 0, 0)

    (tmp_path / "careless.py").write_text("import time; time.sleep(9)")
    (tmp_path / "seal.yaml").write_text(SCENARIO.replace("nodes: 1", "nodes: 2"))
    command = [sys.executable, "-m", "sim", "run", "seal.yaml"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, preexec_fn=forbid_filters)
    assert done.stdout.count("does not support seccomp filters") == 1
