"""Finds the lines of source from which a program has made a call.

Native code needs binutils and debug information. Its stack is unwound with the call frame information of each binary,
as `readelf` interprets it, so programs need no frame pointers. `addr2line` names the places. Python needs PyStack.
"""

import os
import re
import subprocess
from bisect import bisect_right
from collections.abc import Iterator
from contextlib import suppress
from functools import lru_cache
from typing import NamedTuple

from sim.programs.linux.calls import Errno
from sim.programs.linux.tasks import Thread
from sim.programs.linux.unwinding import Frame, NoStacks, runs_python, stacks_of

_STACK_BYTES = 64 << 10
_FRAMES_MAX = 40
_LINES_MAX = 3
_PYTHON_LINES_MAX = 6
_LIBRARY = re.compile(r"^/usr/(include|lib)/|^/rustc/|/sysdeps/|/go[\d.-]*/src/(?!\w+\.)|^<")
"""The sources of runtimes and standard libraries."""
_RUNTIME = re.compile(r"(libc|libpthread|libstdc\+\+|ld-linux)[.-]")
_INTERPRETER = re.compile(r"(lib)?python3")
_SEGMENT = re.compile(r"^ +LOAD +(\w+) (\w+) \w+ (\w+)", re.MULTILINE)


class _Mapping(NamedTuple):
    start: int
    end: int
    offset: int
    path: str


class Stack(NamedTuple):
    """The registers of a thread in a call, the memory from `rsp` on, and the code that its process has mapped."""

    rip: int
    rsp: int
    rbp: int
    memory: bytes
    code: list[_Mapping]
    python: list[Frame]


class _Rule(NamedTuple):
    """From `address` on, a frame begins at `register` + `offset`. The caller's rbp is saved at `rbp_at` from there."""

    address: int
    register: str = ""
    offset: int = 0
    rbp_at: int | None = None


def capture_stack(thread: Thread) -> Stack:
    real = thread.real
    rip, rsp, rbp = real.frame_registers
    code = [
        _Mapping(int(span.partition("-")[0], 16), int(span.partition("-")[2], 16), int(offset, 16), " ".join(path))
        for span, permissions, offset, _, _, *path in real.mappings()
        if "x" in permissions
    ]
    memory = b""
    with suppress(Errno):
        memory = real.memory.read_some(rsp, _STACK_BYTES)
    return Stack(rip, rsp, rbp, memory, code, _python_frames(thread))


def _python_frames(thread: Thread) -> list[Frame]:
    """A native library may write in a thread of its own. The main thread then shows which Python call waits for it."""
    with suppress(NoStacks):
        if runs_python(thread.process):
            stacks = stacks_of(thread.process, native=False)
            return stacks.get(thread.tid) or stacks.get(thread.process.pid, [])
    return []


def source_lines(stack: Stack, folder: str) -> list[str]:
    """Return the innermost frames outside of the standard libraries, each as `file:line in function`."""
    python = [frame for frame in stack.python if not frame.is_standard] or stack.python
    return [*_native_lines(stack, folder), *map(str, python[:_PYTHON_LINES_MAX])]


def _native_lines(stack: Stack, folder: str) -> list[str]:
    found: list[str] = []
    for path, address in _frames(stack):
        name = os.path.basename(path)
        if _RUNTIME.match(name):
            continue
        if stack.python and (_INTERPRETER.match(name) or not _has_line_table(path)):
            break  # the rest says nothing, and unwinding a large extension module takes seconds
        lines = _tool("addr2line", "--functions", "--inlines", "--demangle", "--exe", path, hex(address)).splitlines()
        if lines[1:2] == ["go.go:?"]:  # binutils cannot read the line tables of recent Go
            lines = _tool("go", "tool", "addr2line", path, given=f"{address:#x}\n").splitlines()
        for function, place in zip(lines[::2], lines[1::2], strict=False):
            file, _, line = place.partition(" (")[0].rpartition(":")
            if line.isdigit() and int(line) and not _LIBRARY.search(file) and not function.startswith("_"):
                name = re.sub(r"(?<=[\w>])\(.*|::h[0-9a-f]{16}$", "", function).rpartition("/")[2]
                found.append(f"{os.path.normpath(file).removeprefix(folder + '/')}:{line} in {name}")
        if len(found) >= _LINES_MAX:
            break
    return found[:_LINES_MAX]


def _has_line_table(path: str) -> bool:
    return "debug_line" in _tool("readelf", "--section-headers", "--wide", path)


def _frames(stack: Stack) -> Iterator[tuple[str, int]]:
    """Yield the binary of each frame, and an address in its call instruction as the binary counts them."""
    rip, rsp, rbp = stack[:3]

    def word(address: int) -> int:
        at = address - stack.rsp
        return int.from_bytes(stack.memory[at : at + 8], "little") if at >= 0 else 0

    for _ in range(_FRAMES_MAX):
        mapping = next(
            (code for code in stack.code if code.start < rip <= code.end and os.path.isfile(code.path)), None
        )
        address = None if mapping is None else _address_of(mapping.path, rip - 1 - mapping.start + mapping.offset)
        if mapping is None or address is None:
            return
        yield mapping.path, address
        rules = _rules(mapping.path)
        rule = rules[bisect_right(rules, address, key=lambda rule: rule.address) - 1]
        if not rule.register:
            return
        rsp = (rsp if rule.register == "rsp" else rbp) + rule.offset
        rbp = rbp if rule.rbp_at is None else word(rsp + rule.rbp_at)
        rip = word(rsp - 8)


def _address_of(path: str, file_offset: int) -> int | None:
    for segment in _SEGMENT.findall(_tool("readelf", "--program-headers", "--wide", path)):
        offset, address, size = (int(number, 16) for number in segment)
        if offset <= file_offset < offset + size:
            return address + file_offset - offset
    return None


@lru_cache(maxsize=8)
def _rules(path: str) -> list[_Rule]:
    """Return the rules of a binary in order. One without a register stands for code that cannot be unwound."""
    rules = {0: _Rule(0)}
    columns: list[str] = []
    in_function = False
    for line in _tool("readelf", "--debug-dump=frames-interp,no-follow-links", path).splitlines():
        fields = line.split()
        if " FDE " in line:
            start, end = (int(bound, 16) for bound in fields[-1].removeprefix("pc=").split(".."))
            rules[start] = _Rule(start, "rsp", 8)  # as at the entry of every function
            rules.setdefault(end, _Rule(end))
            in_function = True
        elif " CIE" in line or not fields:
            in_function = False
        elif fields[0] == "LOC":
            columns = fields
        elif in_function:
            row = dict(zip(columns, fields, strict=False))
            address = int(row["LOC"], 16)
            register, _, offset = row["CFA"].partition("+")
            saved = row.get("rbp", "")
            rbp_at = int(saved[1:]) if saved.startswith("c-") else None
            is_known = register in ("rsp", "rbp") and row.get("ra") != "u"
            rules[address] = _Rule(address, register, int(offset), rbp_at) if is_known else _Rule(address)
    return [rules[address] for address in sorted(rules)]


@lru_cache(maxsize=64)
def _tool(*command: str, given: str = "") -> str:
    """Return what a program prints, or nothing if it is not installed."""
    environment = {**os.environ, "LC_ALL": "C", "DEBUGINFOD_URLS": "", "GOTOOLCHAIN": "local"}
    try:
        done = subprocess.run(command, input=given.encode(), capture_output=True, env=environment, check=False)
    except OSError:
        return ""
    return done.stdout.decode(errors="replace")
