"""What stalls and stacks need to know of an ELF file: its atomic instructions, its functions and their frames.

An instruction counts only if it is proved to be one, as in traps.py. The scan of a large file takes seconds, so its
result is kept in the cache folder under the file's SHA-256. All positions are offsets in the file.
"""

import re
import struct
from bisect import bisect_left, bisect_right
from collections.abc import Callable
from contextlib import AbstractContextManager, suppress
from mmap import MAP_PRIVATE, PROT_READ, mmap
from typing import Final

import msgspec

from sim.output.files import write_atomically
from sim.programs.abi.elf import ELF64_IDENTITY
from sim.programs.host import Unavailable, cache_folder
from sim.programs.linux.x86_64.binaries import Binary
from sim.programs.linux.x86_64.call_frames import FrameRule, frame_rule
from sim.programs.linux.x86_64.instructions import boundaries

CONTEXT_BYTES: Final = 16
_FORMAT = 1  # part of the name in the cache; raise it when a scan gives another result
_KEPT_MAX = 256
_LOCKED = re.compile(
    rb"\xf0[\x66\x64]?[\x40-\x4f]?(?:\x0f[\xab\xb0\xb1\xb3\xba\xbb\xc0\xc1\xc7]|[\0-\x31\x80-\x87\xfe\xff])"
)
_EXCHANGE = re.compile(rb"[\x86\x87](?=[\x00-\xbf])")  # with memory, xchg is atomic without a prefix
_MANGLED_PART = re.compile(r"N?[KVRO]?(?:(St)|L?(\d{1,9}))")  # `int` refuses a number with thousands of digits


class CodeIndex(msgspec.Struct, dict=True):
    """The lists of starts are sorted. A file that is no ELF file, or is damaged, has an empty index."""

    atomics: dict[int, bytes] = {}
    """The first `CONTEXT_BYTES` from each atomic instruction on, in the order of the file."""
    starts: list[int] = []
    ends: list[int] = []
    names: list[bytes] = []
    go_code: tuple[int, int] = (0, 0)
    """The span of the functions in Go, which have frame pointers and no unwind tables."""
    unwind_tables: bytes = b""
    described: list[tuple[int, int, int]] = []
    """The start and end of each function in the unwind tables, and the place of its description there."""
    is_damaged: bool = False

    def function_at(self, offset: int) -> str:
        """Return the function's name, or "" if the file has none for it."""
        number = bisect_right(self.starts, offset) - 1
        if number < 0 or offset >= self.ends[number]:
            return ""
        return _demangled(self.names[number].decode(errors="replace"))

    def is_go(self, offset: int) -> bool:
        return self.go_code[0] <= offset < self.go_code[1]

    def rule_at(self, offset: int) -> FrameRule | None:
        if self.is_go(offset):
            return FrameRule(from_rbp=True, offset=16, rbp_at=-16)
        number = bisect_left(self.described, (offset + 1,)) - 1
        if number < 0 or offset >= self.described[number][1]:
            return None
        start, _, description = self.described[number]
        return frame_rule(self.unwind_tables, description, offset - start)


_kept: dict[str, CodeIndex] = {}


def index_of(sha256: str, open_file: Callable[[], AbstractContextManager[int]]) -> CodeIndex:
    """Return the index of a file. `open_file` provides its descriptor, and is called only if the caches lack it."""
    if sha256 not in _kept:
        if len(_kept) >= _KEPT_MAX:
            del _kept[next(iter(_kept))]
        _kept[sha256] = _read_or_scan(f"{sha256}-{_FORMAT}", open_file)
    return _kept[sha256]


def _read_or_scan(name: str, open_file: Callable[[], AbstractContextManager[int]]) -> CodeIndex:
    with suppress(OSError, Unavailable, msgspec.DecodeError):
        return msgspec.msgpack.decode((cache_folder() / "code" / name).read_bytes(), type=CodeIndex)
    with open_file() as fd:
        index = scan(fd)
    with suppress(OSError, Unavailable):
        (cache_folder() / "code").mkdir(exist_ok=True)
        write_atomically(cache_folder() / "code" / name, msgspec.msgpack.encode(index))
    return index


def scan(fd: int) -> CodeIndex:
    try:
        with mmap(fd, 0, MAP_PRIVATE, PROT_READ) as data:
            return _scan(data) if data[: len(ELF64_IDENTITY)] == ELF64_IDENTITY else CodeIndex()
    except (struct.error, OverflowError, ValueError):
        return CodeIndex(is_damaged=True)


def _scan(data: mmap) -> CodeIndex:
    binary = Binary(data)
    go_functions = [(span, name) for name, span in binary.go_functions() if span]
    symbols = sorted(binary.symbols(), key=lambda symbol: (symbol[0].startswith(b"_"), len(symbol[0])), reverse=True)
    # Of several names for one function, the last wins: Go's own, or else the shortest public one.
    named = {
        span.start: (span.stop, name)
        for span, name in (*((span, name) for name, span in symbols), *go_functions)
        if span
    }
    starts = sorted(named)
    return CodeIndex(
        atomics={at: data[at : at + CONTEXT_BYTES] for at in _atomics(data, binary)},
        starts=starts,
        ends=[named[start][0] for start in starts],
        names=[named[start][1] for start in starts],
        go_code=(go_functions[0][0].start, go_functions[-1][0].stop) if go_functions else (0, 0),
        unwind_tables=binary.unwind_tables(),
        described=sorted((span.start, span.stop, at) for at, span in binary.unwound_functions() if span),
    )


def _atomics(data: mmap, binary: Binary) -> list[int]:
    candidates: set[int] = set()
    for span in binary.code():
        candidates.update(match.start() for match in _LOCKED.finditer(data, span.start, span.stop))
        for match in _EXCHANGE.finditer(data, span.start, span.stop):
            at = match.start()
            candidates.update((at, at - 1) if data[at - 1] >> 4 == 4 else (at,))  # it may have a REX prefix
    places = sorted(candidates)
    found: set[int] = set()
    for function in dict.fromkeys(binary.functions()):
        within = places[bisect_left(places, function.start) : bisect_left(places, function.stop)]
        if within and (starts := boundaries(data, function.start, function.stop))[-1] == function.stop:
            found.update(set(within).intersection(starts))
    return sorted(found)


def _demangled(name: str) -> str:
    """Give the path of a name of C++ or Rust, up to its first template argument."""
    if name.startswith("_R"):
        at, parts = 0, []
        name = re.sub(r"(?<=[CMX])s[^\W_]*_|B\w?\w?_", "", name)  # disambiguators, and references to earlier parts
        while length := re.compile(r"(\d{1,9})_?").search(name, at):
            at = min(length.end() + int(length[1]), len(name))  # the digits may belong to a constant
            parts.append(name[length.end() : at])
        is_generic = name.startswith("_RI")  # the paths of its arguments follow its own
        return "::".join(filter(None, parts[:4] if is_generic else parts)) or name
    if not name.startswith("_Z"):
        return name
    at, parts = 2, []
    while part := _MANGLED_PART.match(name, at):
        at = min(part.end() + int(part[2] or 0), len(name))
        parts.append("std" if part[1] else name[part.end() : at])
        if not name.startswith("_ZN") and not part[1]:
            break
    path = "::".join(part for part in parts if not re.fullmatch(r"h[0-9a-f]{16}", part))
    for escape, text in (("_$LT$", "<"), ("$LT$", "<"), ("$GT$", ">"), ("$u20$", " "), ("..", "::")):
        path = path.replace(escape, text)
    return path.replace("_$u7b$$u7b$closure$u7d$$u7d$", "{closure}") or name
