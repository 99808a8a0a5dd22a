"""Finds the stacks of a stopped Linux process in its core file: PyStack reads Python's frames, and gdb the others."""

import os
import re
import shutil
import subprocess
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from struct import unpack
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from sim.programs.linux.tasks import Process

_FRAMES_MAX = 60
_TOOL_TIMEOUT_S = 60
_PYTHON = re.compile(r"/(lib)?python3[^/]*$")
_PACKAGES = re.compile(r".*/(site|dist)-packages/")
_STANDARD_LIBRARY = re.compile(r".*/lib/python3[\d.]*/|(?=<frozen )")
_GO_TEXT_START = 24
_GDB_SECTION = re.compile(r"(0x\w+) - 0x\w+ is (\S+)$", re.MULTILINE)
_GDB_THREAD = re.compile(r"^Thread \d+ .*?LWP (\d+).*$", re.MULTILINE)
_GDB_FRAME = re.compile(r"^#\d+ +(?:(0x\w+) in )?(.+?) \((?:\.\.\.)?\)(?: at (\S+):(\d+)| from (\S+))?$", re.MULTILINE)


class Frame(NamedTuple):
    """`file` is a source file, or else a library. `line` is 0 if it is unknown."""

    function: str
    file: str = ""
    line: int = 0

    @property
    def is_standard(self) -> bool:
        """Whether it belongs to Python's standard library."""
        return _STANDARD_LIBRARY.match(self.file) is not None and _PACKAGES.match(self.file) is None

    def __str__(self) -> str:
        prefix = _PACKAGES.match(self.file) or _STANDARD_LIBRARY.match(self.file)
        file = self.file[prefix.end() :] if prefix else self.file.removeprefix("/app/").removeprefix(os.getcwd() + "/")
        return f"{file}:{self.line} in {self.function}" if self.line else f"{self.function}{file and f' ({file})'}"


def in_brief(frames: Sequence[Frame]) -> str:
    """Give the user's innermost frames. Without any, give the innermost frame of each of the first few packages."""
    frames = [one for one in frames if one.function != "<module>" or one is frames[0]]
    outside = [one for one in frames if not (_PACKAGES.match(one.file) or _STANDARD_LIBRARY.match(one.file))]
    if outside:
        return " < ".join(map(str, outside[:3]))
    packages: dict[str, list[Frame]] = {}
    for one in frames:
        packages.setdefault(str(one).partition("/")[0], []).append(one)
    chosen = [one for own in packages.values() for one in own[:2]][:4]
    return " < ".join(map(str, sorted(chosen, key=frames.index)))


class NoStacks(Exception):
    """Says why, and what the user can do."""


def runs_python(process: "Process") -> bool:
    return any(_PYTHON.search(fields[-1]) for fields in process.real.mappings())


def stacks_of(process: "Process", *, native: bool) -> dict[int, list[Frame]]:
    """Return the frames by thread id, innermost first. Raise NoStacks."""
    from sim.programs.linux.x86_64.core import write_core

    with TemporaryDirectory(prefix="seedstorm-") as folder:
        core = Path(folder, "core")
        executable = write_core(process, core)
        return _native_stacks(process, executable, core) if native else _python_stacks(executable, core)


def _python_stacks(executable: str, core: Path) -> dict[int, list[Frame]]:
    try:
        from pystack.engine import NativeReportingMode, get_process_threads_for_core
        from pystack.errors import PystackError
    except ImportError:
        raise NoStacks("Python's frames need PyStack: pip install pystack") from None
    try:
        threads = list(get_process_threads_for_core(core, Path(executable), native_mode=NativeReportingMode.OFF))
    except (PystackError, RuntimeError) as error:
        raise NoStacks(f"PyStack finds no frames of Python: {str(error).splitlines()[0]}") from None
    return {
        thread.tid: [Frame(one.code.scope, one.code.filename, one.code.location.lineno) for one in thread.frames][::-1]
        for thread in threads
    }


def gdb_command(process: "Process", executable: str, core: Path) -> list[str]:
    """The program knows its libraries by their paths on the node. If the host has them elsewhere, tell gdb where."""
    paths = (" ".join(path) for _, permissions, _, _, _, *path in process.real.mappings() if "x" in permissions)
    folders = list(dict.fromkeys(os.path.dirname(path) for path in paths if ".so" in path))
    if all(folder.startswith(("/usr/", "/lib")) for folder in folders):
        return ["gdb", executable, str(core)]
    search = ["-iex", "set sysroot /dev/null", "-iex", f"set solib-search-path {':'.join(folders)}"]
    return ["gdb", *search, executable, str(core)]


def _native_stacks(process: "Process", executable: str, core: Path) -> dict[int, list[Frame]]:
    if shutil.which("gdb") is None:
        raise NoStacks("the frames of native code need gdb, which is not installed")
    settings = ("auto-load off", "print frame-arguments presence", "width 0")
    options = [
        "-nx",
        "-batch",
        "-ex",
        "info files",
        *(word for setting in settings for word in ("-iex", f"set {setting}")),
    ]
    text = _output_of(
        [*gdb_command(process, executable, core), *options, "-ex", f"thread apply all -c bt {_FRAMES_MAX}"]
    )
    _, *parts = _GDB_THREAD.split(text)
    stacks = {
        int(tid): [
            Frame(address if name == "??" else name, file or os.path.basename(library), int(line or 0))
            for address, name, file, line, library in _GDB_FRAME.findall(frames)
        ]
        for tid, frames in zip(parts[::2], parts[1::2], strict=True)
    }
    if not stacks:
        raise NoStacks("gdb finds no threads; `core FILE` lets you try it yourself")
    has_no_names = any(frames and frames[0].function.startswith("0x") for frames in stacks.values())
    sections = {name: int(start, 16) for start, name in _GDB_SECTION.findall(text)}
    if has_no_names and ".gopclntab" in sections and shutil.which("go"):
        # Go's tool may count from .text, although code of C comes first. The table's header has the true start.
        (start,) = unpack("Q", process.real.memory.read(sections[".gopclntab"] + _GO_TEXT_START, 8))
        for shift in (start - sections[".text"], 0):
            named = _stripped_go_stacks(process, executable, shift)
            if any(frames[0].function == "runtime.futex" for frames in named.values()):  # some thread is always idle
                return stacks | named
    return stacks


def _stripped_go_stacks(process: "Process", executable: str, shift: int) -> dict[int, list[Frame]]:
    """A stripped Go binary keeps its frame pointers, and a table of lines that only Go's own tool reads."""
    from sim.programs.linux.calls import Errno

    stacks = {}
    for thread in process.threads:
        rip, rsp, rbp = thread.real.frame_registers
        addresses, read = [rip], thread.real.memory.read
        with suppress(Errno):
            addresses += unpack("Q", read(rsp, 8))  # the function that makes a call mostly has no frame
            while rbp and len(addresses) < _FRAMES_MAX:
                rbp, caller = unpack("QQ", read(rbp, 16))
                addresses.append(caller)
        given = "".join(f"{address - 1 - shift:#x}\n" for address in addresses)
        found = re.findall(r"(?m)^(.+)\n(.+):([1-9]\d*)$", _output_of(["go", "tool", "addr2line", executable], given))
        if "runtime.mcall" in (names := [name for name, _, _ in found]):  # the rest is of a goroutine that it has left
            del found[names.index("runtime.mcall") + 1 :]
        if found:
            stacks[thread.tid] = [Frame(name, file, int(line)) for name, file, line in found]
    return stacks


def _output_of(command: list[str], given: str = "") -> str:
    environment = {**os.environ, "LC_ALL": "C", "DEBUGINFOD_URLS": "", "GOTOOLCHAIN": "local"}
    try:
        done = subprocess.run(
            command, input=given.encode(), capture_output=True, env=environment, timeout=_TOOL_TIMEOUT_S, check=False
        )
    except subprocess.TimeoutExpired:
        raise NoStacks(f"{command[0]} took more than {_TOOL_TIMEOUT_S} seconds") from None
    return done.stdout.decode(errors="replace")
