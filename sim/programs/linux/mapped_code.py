"""The files that an address space has mapped as code, and the stacks of its threads.

Every run records the mappings. A file is read only when a stall or the report of a deadlock asks for it.
"""

import os
import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cached_property, partial
from typing import TYPE_CHECKING, NamedTuple

from sim.programs.linux.calls import Errno
from sim.programs.linux.x86_64.call_frames import FrameRule
from sim.programs.linux.x86_64.code_index import CodeIndex, index_of
from sim.programs.linux.x86_64.tracee import Tracee

if TYPE_CHECKING:
    from sim.programs.linux.fs.vfs import Regular

_RUNTIME_FILE = re.compile(r"(ld|lib(c|c\+\+|pthread|stdc\+\+|gcc_s|gomp|omp|jemalloc|std|jvm|jli|java))[.-]")
_RUNTIME_FUNCTION = re.compile(
    r"(runtime|internal|sync|syscall|time|os|net|context|testing|fmt|math|golang\.org/x/sys)[./]"
    r"|<?(std|core|alloc|__gnu_cxx|parking_lot|parking_lot_core)::|__|pthread_|x?_cgo_|crosscall|threadentry$"
)
"""The standard libraries of Go, Rust, C++ and C, which are linked into the program's own file."""
_OF_LEAF = FrameRule(from_rbp=False, offset=8, rbp_at=None)


@dataclass(eq=False)
class CodeMapping:
    """`offset` is the position in the file that lies at `start`."""

    start: int
    end: int
    offset: int
    path: str
    file: "Regular"
    _locations: "dict[int, Location]" = field(default_factory=dict)

    @cached_property
    def name(self) -> str:
        return os.path.basename(self.path)

    @cached_property
    def index(self) -> CodeIndex:
        """It is empty if the file was deleted before anybody asked."""
        with suppress(Errno, OSError):
            if self.file.links:
                return index_of(self.file.sha256(), partial(self.file.mappable, stores=False))
        return CodeIndex()

    def locate(self, address: int) -> "Location":
        if address not in self._locations:
            offset = address - self.start + self.offset
            function = self.index.function_at(offset)
            is_own = not (_RUNTIME_FILE.match(self.name) or _RUNTIME_FUNCTION.match(function))
            rule = None if function == "runtime.mcall" else self.index.rule_at(offset)  # it has left its goroutine
            self._locations[address] = Location(self, offset, function, is_own, rule)
        return self._locations[address]


class Location(NamedTuple):
    """A place in a file. It `is_own` unless it belongs to the runtime or the standard library of a language."""

    mapping: CodeMapping
    offset: int
    function: str
    is_own: bool
    rule: FrameRule | None

    @property
    def place(self) -> str:
        return f"{self.mapping.name}+{self.offset:#x}"


class MappedCode:
    """The private executable mappings of files. munmap does not reach the simulator, so some may be gone."""

    def __init__(self, mappings: tuple[CodeMapping, ...] = ()) -> None:
        self.mappings = mappings
        """The tuple is replaced at every change."""

    def add(self, mapping: CodeMapping) -> None:
        self.mappings += (mapping,)

    def remove(self, start: int, end: int) -> bool:
        """Forget the code at these addresses, and keep the parts around them. Returns whether there was any."""
        if not any(old.start < end and start < old.end for old in self.mappings):
            return False
        self.mappings = tuple(part for old in self.mappings for part in _outside(old, start, end))
        return True

    def locate(self, address: int) -> Location | None:
        for mapping in self.mappings:
            if mapping.start <= address < mapping.end:
                return mapping.locate(address)
        return None

    def stack(self, real: Tracee, depth: int) -> Iterator[Location]:
        """Yield the frames of a stopped thread, innermost first, for as long as they can be proved.

        Nothing is guessed from the stack's content, whose unused parts depend on the real processor.
        """
        address, rsp, rbp = real.frame_registers
        read = real.memory.read
        with suppress(Errno):
            for number in range(depth):
                if (location := self.locate(address)) is None:
                    return
                yield location
                is_cloning = number == 0 and location.function == "clone"  # glibc's tables end before its call
                if (rule := location.rule or (_OF_LEAF if is_cloning else None)) is None:
                    return
                rsp = (rbp if rule.from_rbp else rsp) + rule.offset
                if rule.rbp_at is not None:
                    rbp = int.from_bytes(read(rsp + rule.rbp_at, 8), "little")
                address = int.from_bytes(read(rsp - 8, 8), "little") - 1  # within the call instruction

    def own_frame(self, real: Tracee, depth: int) -> Location | None:
        for location in self.stack(real, depth):
            if location.is_own:
                return location
        return None


def _outside(old: CodeMapping, start: int, end: int) -> Iterator[CodeMapping]:
    if end <= old.start or old.end <= start:
        yield old
        return
    if old.start < start:
        yield CodeMapping(old.start, start, old.offset, old.path, old.file)
    if end < old.end:
        yield CodeMapping(end, old.end, old.offset + end - old.start, old.path, old.file)
