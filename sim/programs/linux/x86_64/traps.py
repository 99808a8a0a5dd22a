"""Turns instructions that would let the real machine show into traps, when their code is mapped.

No processor can trap `rdrand`, `rdseed` and `rdpid`, and many cannot trap `cpuid`. Their first byte becomes that of
`int`, which faults, and the bytes after it still say what stood there. Only a process's private copy is changed.

The same bytes occur inside other instructions and in data. So a place is changed only if an instruction begins there,
in a function that the file lists and that decodes to its end, or in code that such a function calls.
"""

import re
import struct
from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from mmap import MAP_PRIVATE, PROT_READ, mmap
from posix import fstat, pread  # during a run, the functions of `os` are wrapped by the guard
from typing import Final, NamedTuple

from sim.programs.abi.elf import ELF64_IDENTITY
from sim.programs.abi.structure import INT
from sim.programs.linux.x86_64.binaries import Binary
from sim.programs.linux.x86_64.instructions import LENGTH_MAX, boundaries, reachable

_INT = b"\xcd"
_UNREPEATABLE = re.compile(rb"\x0f(?:\xa2|\xc7[\xf0-\xff])")  # cpuid; rdrand, rdseed and rdpid
_PREFIXES = re.compile(rb"[\x66\xf3]?[\x40-\x4f]?")
_RANDOM = re.compile(rb"\x0f\xc7[\xf0-\xff]")
_CALL = re.compile(rb"[\xe8\xe9](?=.{4})", re.DOTALL)
_UNLISTED_BYTES_MAX = 4096  # how far from its entry a function without a description is followed
_CONTEXT = 48  # so many bytes of data seldom decode

# Go's runtime waits for other threads in loops around Gosched. They make no call, and count their rounds, so that
# spinning.py could not repeat them. The trap replaces a check for room on the system stack, which never grows.
_GO_YIELD = b"runtime.gosched_m"
_GO_STACK_CHECK = re.compile(rb"\x49\x3b\x66\x10\x76.", re.DOTALL)  # cmp rsp, [r14+16]; jbe
_YIELD_TRAP = _INT + b"\x90" * 5

TRAP: Final = re.compile(rb"\xcd\x90{5}|(?P<prefix>[\x66\xf3]?)(?P<rex>[\x40-\x4f]?)\xcd\xc7(?P<modrm>[\xf0-\xff])")
"""Every trap but that of cpuid, which tracer.c answers."""


class Traps(NamedTuple):
    """The bytes to write, by their offset in the file. `is_complete` is False if code may have been passed over."""

    patches: dict[int, bytes]
    is_complete: bool = True


_KNOWN: dict[tuple[int, ...], Traps] = {}


def find_traps(fd: int) -> Traps:
    if pread(fd, len(ELF64_IDENTITY), 0) != ELF64_IDENTITY:
        return Traps({})
    info = fstat(fd)
    version = (info.st_dev, info.st_ino, info.st_size, info.st_mtime_ns)
    if version not in _KNOWN:
        with mmap(fd, 0, MAP_PRIVATE, PROT_READ) as data:
            try:
                _KNOWN[version] = _scan(data)
            except (struct.error, OverflowError):
                _KNOWN[version] = Traps({}, is_complete=False)
    return _KNOWN[version]


def _scan(data: mmap) -> Traps:
    binary = Binary(data)
    places = sorted(
        match.start() for span in binary.code() for match in _UNREPEATABLE.finditer(data, span.start, span.stop)
    )
    patches: dict[int, bytes] = {}
    for function in binary.functions():
        first, last = bisect_left(places, function.start), bisect_left(places, function.stop)
        if first < last and (starts := boundaries(data, function.start, function.stop))[-1] == function.stop:
            patches |= {place: _INT for place in places[first:last] if _is_opcode(data, starts, place)}
            del places[first:last]
        if not places:
            break
    places = [place for place in places if _looks_like_code(data, place)]
    for starts in _unlisted_functions(data, binary, places) if places else ():
        patches |= {place: _INT for place in places if starts[0] <= place and _is_opcode(data, starts, place)}
    function = binary.go_function(_GO_YIELD)
    if _GO_STACK_CHECK.match(data, function.start, function.stop):
        patches[function.start] = _YIELD_TRAP
    return Traps(patches, is_complete=all(place in patches for place in places))


def _unlisted_functions(data: mmap, binary: Binary, places: list[int]) -> Iterator[list[int]]:
    """Yield the instructions of what listed functions call near `places`. Assembly often lacks unwind tables."""
    functions = sorted(binary.functions(), key=lambda function: function.start)
    near = range(places[0] - _UNLISTED_BYTES_MAX, places[-1] + 1)
    entries: set[int] = set()
    for span in binary.code():
        for call in _CALL.finditer(data, span.start, span.stop):
            target = call.end() + INT.size + INT.unpack(data, call.end())
            if (
                target in near
                and target not in entries
                and places[bisect_left(places, target)] - target < _UNLISTED_BYTES_MAX
            ):
                caller = bisect_right(functions, call.start(), key=lambda function: function.start) - 1
                if (
                    caller >= 0
                    and call.start() in boundaries(data, functions[caller].start, functions[caller].stop)[:-1]
                ):
                    entries.add(target)
    for entry in entries:
        if starts := reachable(data, entry, range(entry, entry + _UNLISTED_BYTES_MAX)):
            yield sorted(starts)


def draws_random_numbers(code: bytes) -> bool:
    """Return whether code that a program has generated seems to hold rdrand, rdseed or rdpid."""
    return any(_looks_like_code(code, match.start()) for match in _RANDOM.finditer(code))


def _is_opcode(data: bytes | mmap, starts: list[int], place: int) -> bool:
    """Return whether only prefixes lie between `place` and the start of its instruction."""
    return _PREFIXES.fullmatch(data, starts[bisect_right(starts, place) - 1], place) is not None


def _looks_like_code(data: bytes | mmap, place: int) -> bool:
    """Return whether the bytes around `place` can be read as instructions, often with an opcode there."""
    first = max(place - _CONTEXT - LENGTH_MAX, 0)
    readings = (
        boundaries(data, start, place + _CONTEXT + LENGTH_MAX)
        for start in range(first, min(first + LENGTH_MAX, place + 1))
    )
    votes = [_is_opcode(data, starts, place) for starts in readings if starts[-1] > place + _CONTEXT]
    return 3 * sum(votes) > len(votes)  # zeros before it leave two readings
