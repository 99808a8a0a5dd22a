"""Breakpoints on the atomic instructions of one address space: `hlt` replaces the first byte, and faults.

A program can unmap or overwrite code without the simulator's knowledge. So a byte is written only if the
`CONTEXT_BYTES` from there on are still those of the instruction.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from itertools import groupby
from typing import Final

from sim.programs.linux.calls import Errno
from sim.programs.linux.x86_64.abi import PAGE
from sim.programs.linux.x86_64.code_index import CONTEXT_BYTES
from sim.programs.linux.x86_64.instructions import boundaries
from sim.programs.linux.x86_64.tracee import Memory, Tracee

_HLT, _INT, _LOCK = 0xF4, 0xCD, 0xF0
GENERATED: Final = "generated"
"""Stands for the file in the name of a place in generated code. The offset is then the address."""
# What HotSpot emits for monitors, compare-and-set, getAndAdd and the fence after a volatile store. Operands relative to
# rip are left out, because HotSpot decodes those instructions when it moves code.
_OF_HOTSPOT = rb"(?:[\x40-\x4f]?\x0f[\xb1\xc1](?![\x05\x0d\x15\x1d\x25\x2d\x35\x3d])[\0-\xbf]|\x83\x44\x24.\0)"
_GENERATED_ATOMIC = re.compile(rb"\xf0" + _OF_HOTSPOT, re.DOTALL)
_GENERATED_BREAKPOINT = re.compile(rb"\xf4" + _OF_HOTSPOT, re.DOTALL)
_LEAD_BYTES = 48


class Breakpoints:
    """`instructions` holds the original bytes at each address where a breakpoint may be set."""

    def __init__(self) -> None:
        self.instructions: dict[int, bytes] = {}
        self.are_set: set[int] = set()
        self.has_generated = False

    def copy(self) -> "Breakpoints":
        copy = Breakpoints()
        copy.instructions, copy.are_set = dict(self.instructions), set(self.are_set)
        copy.has_generated = self.has_generated
        return copy

    def forget(self, start: int, end: int) -> None:
        """A new mapping has replaced this memory."""
        for address in [address for address in self.instructions if start <= address < end]:
            del self.instructions[address]
            self.are_set.discard(address)

    def set(self, memory: Memory, addresses: Iterable[int]) -> None:
        """Set breakpoints, with one read and one write for each page. Rising addresses are fastest."""
        wanted = (address for address in addresses if address in self.instructions and address not in self.are_set)
        for _, group in groupby(wanted, key=lambda address: address // PAGE):
            on_page = list(group)
            start, end = min(on_page), max(on_page) + 1
            with suppress(Errno):
                code = bytearray(memory.read_some(start, end - start + CONTEXT_BYTES))
                intact = [at for at in on_page if _is_alike(code[at - start :][:CONTEXT_BYTES], self.instructions[at])]
                for address in intact:
                    code[address - start] = _HLT
                if intact:
                    memory.write(start, bytes(code[: end - start]))
                    self.are_set.update(intact)

    def lift(self, memory: Memory, address: int) -> bool:
        """Restore the instruction at this address. Returns False if it has no breakpoint of ours."""
        if address not in self.are_set:
            return False
        self.are_set.remove(address)
        original = self.instructions[address]
        with suppress(Errno):
            code = memory.read_some(address, CONTEXT_BYTES)
            if code[0] == _HLT and (_is_alike(code, original) or self._is_generated(code)):
                memory.write(address, original[:1])
                return True
        return False

    def step_over(self, real: Tracee, address: int) -> bool:
        """After `lift`, run the instruction and set its breakpoint again. Returns False if the instruction faults."""
        if not real.step():
            return False
        real.memory.write(address, bytes((_HLT,)))
        self.are_set.add(address)
        return True

    def repair_copy(self, memory: Memory, address: int) -> bool:
        """Restore a breakpoint that the program has copied or moved with its code, as V8 and HotSpot do."""
        with suppress(Errno):
            code = memory.read_some(address, CONTEXT_BYTES)
            if code[0] != _HLT:
                return False
            firsts = (original[0] for original in self.instructions.values() if _is_alike(code, original))
            if first := _LOCK if self._is_generated(code) else next(firsts, 0):
                memory.write(address, bytes((first,)))
                return True
        return False

    def _is_generated(self, code: bytes) -> bool:
        """HotSpot patches the instructions around a breakpoint, so only the instruction itself is compared."""
        return self.has_generated and _GENERATED_BREAKPOINT.match(code) is not None

    def add_generated(self, found: Mapping[int, bytes]) -> None:
        self.instructions |= found
        self.are_set -= found.keys()
        self.has_generated = True


def _is_alike(code: bytes | bytearray, original: bytes) -> bool:
    """Return whether `code` is `original`, apart from breakpoints and the traps of traps.py."""
    return (code[1:] == original[1:] and code[0] in (original[0], _HLT)) or (
        len(code) == len(original) and all(byte in (own, _HLT, _INT) for byte, own in zip(code, original, strict=True))
    )


def generated_atomics(real: Tracee) -> Iterator[tuple[int, bytes]]:
    """Yield the atomic instructions without a breakpoint in the code that a JVM has generated."""
    for start, code in real.generated_code():
        for match in _GENERATED_ATOMIC.finditer(code):
            if _begins_instruction(code, match.start()):
                yield start + match.start(), code[match.start() : match.start() + CONTEXT_BYTES]


def generated_atomic_at(memory: Memory, address: int) -> bytes | None:
    with suppress(Errno):
        if _GENERATED_ATOMIC.match(code := memory.read_some(address, CONTEXT_BYTES)):
            return code
    return None


def _begins_instruction(code: bytes, at: int) -> bool:
    """Generated code lists no functions. But x86 code that is decoded from a wrong byte soon finds its boundaries."""
    first = max(0, at - _LEAD_BYTES)
    readings = (boundaries(code, start, at + CONTEXT_BYTES) for start in range(first, min(first + 8, at + 1)))
    votes = [at in starts for starts in readings if starts[-1] > at]
    return bool(votes) and all(votes)
