"""Loads a program and its ELF interpreter, as fs/binfmt_elf.c does.

The real execve would look for the interpreter on the host, and each version of Linux lays out the memory a little
differently. So it executes only a stub of one page. Everything else is mapped from here, at addresses of our own.
"""

import os
import struct
from collections.abc import Sequence
from errno import EINVAL, ENOEXEC
from mmap import MAP_ANONYMOUS, MAP_PRIVATE, PROT_EXEC, PROT_READ, PROT_WRITE
from posix import fstat, pread, write  # during a run, the functions of `os` are wrapped by the guard

from sim.programs.abi.elf import (
    ELF64_IDENTITY,
    ET_DYN,
    ET_EXEC,
    PF_R,
    PF_W,
    PF_X,
    PT_GNU_STACK,
    PT_INTERP,
    PT_LOAD,
    Auxiliary,
    ElfHeader,
    ProgramHeader,
)
from sim.programs.abi.structure import ULONG
from sim.programs.linux.calls import Errno, Unsupported
from sim.programs.linux.real_files import memfd_create
from sim.programs.linux.x86_64.abi import ELF_MACHINE, MACHINE, PAGE
from sim.programs.linux.x86_64.tracee import CLOCK_PAGE, MAP_FIXED, MAPPINGS_END, SYSCALL, VDSO, Tracee

_RELOCATED_BASE = 0x5555_5555_4000  # where Linux puts a position-independent program without randomisation
_LOWEST_ADDRESS = 0x1_0000
_FEATURES = 0x078B_FBFF  # edx of the first leaf of cpuid, as in tracer.c
_SIGNAL_FRAME_BYTES = 3632  # with the registers of AVX-512, which the real processor may have
_CLOCK_TICKS_A_SECOND = 100
_PROTECTIONS = {PF_R: PROT_READ, PF_W: PROT_WRITE, PF_X: PROT_EXEC}


def _down(address: int, unit: int = PAGE) -> int:
    return address // unit * unit


def _up(address: int) -> int:
    return _down(address + PAGE - 1)


class Executable:
    """The headers of the ELF file behind a real descriptor. Raise ENOEXEC if this processor cannot run it."""

    def __init__(self, fd: int) -> None:
        self.fd = fd
        head = pread(fd, ElfHeader.size, 0)
        if head[4:5] == b"\1":
            raise Unsupported("32-bit programs", ENOEXEC)
        try:
            self.header = header = ElfHeader.unpack(head)
            parts = list(ProgramHeader.unpack_array(pread(fd, header.e_phnum * ProgramHeader.size, header.e_phoff)))
            named = [pread(fd, min(one.p_filesz, PAGE), one.p_offset) for one in parts if one.p_type == PT_INTERP]
        except (struct.error, OSError, OverflowError):
            raise Errno(ENOEXEC) from None
        self._segments = [one for one in parts if one.p_type == PT_LOAD and one.p_memsz]
        if header.e_type not in (ET_EXEC, ET_DYN) or header.e_machine != ELF_MACHINE or not self._segments:
            raise Errno(ENOEXEC)
        self.interpreter = os.fsdecode(named[0].partition(b"\0")[0]) if named else ""
        self.stack_flags = next((one.p_flags for one in parts if one.p_type == PT_GNU_STACK), PF_R | PF_W)
        self._start = _down(min(one.p_vaddr for one in self._segments))
        self._end = _up(max(one.p_vaddr + one.p_memsz for one in self._segments))
        self.bias = 0
        """What is added to each address in the file."""
        self._move_to(_RELOCATED_BASE)
        if not _LOWEST_ADDRESS < self.end < CLOCK_PAGE:
            raise Errno(ENOEXEC)

    def _move_to(self, address: int) -> None:
        if self.header.e_type == ET_DYN:
            alignments = (one.p_align for one in self._segments if one.p_align.bit_count() == 1)
            self.bias = _down(address - self._start, max([PAGE, *alignments]))

    def move_below(self, address: int) -> None:
        self._move_to(address - (self._end - self._start))

    @property
    def end(self) -> int:
        return self.bias + self._end

    @property
    def entry(self) -> int:
        return self.bias + self.header.e_entry

    @property
    def headers_address(self) -> int:
        offset = self.header.e_phoff
        holders = (one for one in self._segments if 0 <= offset - one.p_offset < one.p_filesz)
        return self.bias + next((one.p_vaddr + offset - one.p_offset for one in holders), 0)

    def code_spans(self) -> list[tuple[int, int, int]]:
        """Return the start and end address and the file offset of each executable segment."""
        starts = ((self.bias + segment.p_vaddr, segment) for segment in self._segments if segment.p_flags & PF_X)
        return [(start, start + segment.p_filesz, segment.p_offset) for start, segment in starts]

    def map(self, real: Tracee) -> bool:
        """Map the segments. Returns False if the real machine may show through their code."""
        has_all_traps = True
        with real.borrowed(self.fd) as lent:
            for one in self._segments:
                if one.p_filesz > one.p_memsz or (
                    one.p_filesz and one.p_offset + one.p_filesz > fstat(self.fd).st_size
                ):
                    raise Errno(EINVAL)
                protection = sum(bit for flag, bit in _PROTECTIONS.items() if one.p_flags & flag)
                first = self.bias + one.p_vaddr
                start = zeros = _down(first)
                if one.p_filesz:
                    zeros = _up(first + one.p_filesz)
                    offset = one.p_offset - first % PAGE
                    real.call("mmap", start, zeros - start, protection, MAP_PRIVATE | MAP_FIXED, lent, offset)
                    if one.p_flags & PF_X:
                        has_all_traps &= real.set_traps(self.fd, start, zeros - start, offset)
                    if one.p_memsz > one.p_filesz:
                        real.memory.write(first + one.p_filesz, bytes(zeros - first - one.p_filesz))
                if (size := _up(first + one.p_memsz) - zeros) > 0:
                    flags = MAP_PRIVATE | MAP_FIXED | MAP_ANONYMOUS
                    real.map(zeros, size, protection | PROT_READ | PROT_WRITE, flags)
        return has_all_traps


def clear(real: Tracee, program: Executable, arguments: Sequence[bytes], environment: Sequence[bytes]) -> None:
    """Replace a process's memory with an empty one, whose heap begins behind `program`."""
    address = program.end - PAGE
    parts = (
        ProgramHeader(PT_LOAD, PF_R | PF_X, p_vaddr=address, p_filesz=PAGE, p_memsz=PAGE, p_align=PAGE),
        ProgramHeader(PT_GNU_STACK, program.stack_flags),
    )
    header = ElfHeader(
        ELF64_IDENTITY, ET_EXEC, ELF_MACHINE, e_entry=address + ElfHeader.size + len(parts) * ProgramHeader.size,
        e_phoff=ElfHeader.size, e_ehsize=ElfHeader.size, e_phentsize=ProgramHeader.size, e_phnum=len(parts),
    )  # fmt: skip
    stub = memfd_create()
    try:
        write(stub, (b"".join(one.pack() for one in (header, *parts)) + SYSCALL).ljust(PAGE, b"\0"))
        real.execute(stub, arguments, environment)
    finally:
        os.close(stub)


def load(real: Tracee, program: Executable, interpreter: Executable | None) -> bool:
    """Map both files, the program over the stub. Returns False if the real machine may show through their code."""
    if interpreter is None:
        return program.map(real)
    interpreter.move_below(MAPPINGS_END)
    return program.map(real) & interpreter.map(real)


def enter(
    real: Tracee, program: Executable, interpreter: Executable | None, name: bytes, ids: Sequence[int], entropy: bytes
) -> bytes:
    """Write the stack below the arguments anew, and go to the first instruction. Returns the auxiliary vector.

    `ids` are the real and the effective user and group. `entropy` seeds stack canaries and Go's hashes.
    """
    memory = real.memory
    old_top = real.register("rsp")
    count, strings = ULONG.unpack_array(memory.read(old_top, 2 * ULONG.size))
    words = list(ULONG.unpack_array(memory.read(old_top, _down(strings - old_top, ULONG.size))))
    pointers = ULONG.pack_array(words[: words.index(0, count + 2) + 1])  # argc, argv and envp
    texts = entropy + MACHINE.encode() + b"\0" + name + b"\0"
    at = strings - len(texts)
    user, effective_user, group, effective_group = ids
    entries = {
        Auxiliary.SYSINFO_EHDR: VDSO,
        Auxiliary.MINSIGSTKSZ: _SIGNAL_FRAME_BYTES,
        Auxiliary.HWCAP: _FEATURES,
        Auxiliary.PAGESZ: PAGE,
        Auxiliary.CLKTCK: _CLOCK_TICKS_A_SECOND,
        Auxiliary.PHDR: program.headers_address,
        Auxiliary.PHENT: ProgramHeader.size,
        Auxiliary.PHNUM: program.header.e_phnum,
        Auxiliary.BASE: interpreter.bias if interpreter else 0,
        Auxiliary.FLAGS: 0,
        Auxiliary.ENTRY: program.entry,
        Auxiliary.UID: user,
        Auxiliary.EUID: effective_user,
        Auxiliary.GID: group,
        Auxiliary.EGID: effective_group,
        Auxiliary.SECURE: user != effective_user or group != effective_group,
        Auxiliary.RANDOM: at,
        Auxiliary.HWCAP2: 0,
        Auxiliary.EXECFN: strings - len(name) - 1,
        Auxiliary.PLATFORM: at + len(entropy),
        Auxiliary.NULL: 0,
    }
    vector = ULONG.pack_array([word for entry in entries.items() for word in entry])
    top = _down(at - len(pointers) - len(vector), 16)
    lowest = min(top, old_top)
    memory.write(lowest, bytes(top - lowest) + (pointers + vector).ljust(at - top, b"\0") + texts)
    real.jump((interpreter or program).entry, top)
    return vector
