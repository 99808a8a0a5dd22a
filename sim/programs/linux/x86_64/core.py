"""Writes a stopped process as an ELF core file, in the layout of core(5) and <sys/procfs.h>."""

import os
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from sim.programs.abi.elf import (
    ELF64_IDENTITY,
    ET_CORE,
    PT_LOAD,
    PT_NOTE,
    ElfHeader,
    NoteHeader,
    ProcessInfo,
    ProgramHeader,
    ThreadStatus,
)
from sim.programs.abi.structure import ULONG
from sim.programs.linux.calls import Errno
from sim.programs.linux.tasks import Process, Thread
from sim.programs.linux.x86_64.abi import ELF_MACHINE, PAGE, Registers

_NT_PRSTATUS, _NT_PRPSINFO, _NT_AUXV, _NT_FILE = 1, 3, 6, 0x46494C45
_AT_ENTRY = 9
_BLOCK = 1 << 20
_ZEROS = bytes(_BLOCK)


class _Mapping(NamedTuple):
    start: int
    end: int
    permissions: str
    offset: int
    path: str

    @property
    def saved_bytes(self) -> int:
        """Reserved address space, which Go takes by the gigabyte, has no content."""
        return self.end - self.start if "r" in self.permissions and not self.path.startswith("[v") else 0


def write_core(process: Process, file: Path) -> str:
    """Write the core file, with holes for pages of zeros. Return the host's path of the executable."""
    real = process.real
    mappings = [
        _Mapping(int(start, 16), int(end, 16), permissions, int(offset, 16), " ".join(path))
        for span, permissions, offset, _, _, *path in real.mappings()
        for start, end in [span.split("-")]
    ]
    notes = b"".join(_notes(process, mappings))
    notes_at = ElfHeader.size + ProgramHeader.size * (len(mappings) + 1)
    headers = [ProgramHeader(PT_NOTE, p_offset=notes_at, p_filesz=len(notes), p_align=4)]
    at = -(-(notes_at + len(notes)) // PAGE) * PAGE
    with file.open("wb") as out:
        for mapping in mappings:
            flags = sum(bit for bit, letter in zip((4, 2, 1), "rwx", strict=True) if letter in mapping.permissions)
            sizes = {"p_filesz": mapping.saved_bytes, "p_memsz": mapping.end - mapping.start}
            headers.append(ProgramHeader(PT_LOAD, flags, at, mapping.start, p_align=PAGE, **sizes))
            for offset in range(0, mapping.saved_bytes, _BLOCK):
                try:
                    data = real.memory.read_some(mapping.start + offset, min(_BLOCK, mapping.saved_bytes - offset))
                except Errno:  # a mapping that reaches beyond the end of its file
                    break
                if not _ZEROS.startswith(data):
                    out.seek(at + offset)
                    out.write(data)
            at += mapping.saved_bytes
        out.truncate(at)
        out.seek(0)
        header = ElfHeader(
            ELF64_IDENTITY,
            ET_CORE,
            ELF_MACHINE,
            e_phoff=ElfHeader.size,
            e_ehsize=ElfHeader.size,
            e_phentsize=ProgramHeader.size,
            e_phnum=len(headers),
        )
        out.write(b"".join(one.pack() for one in (header, *headers)) + notes)
    words = ULONG.unpack_array(process.auxiliary_vector)
    entry = dict(zip(words[::2], words[1::2], strict=True))[_AT_ENTRY]
    return next((one.path for one in mappings if one.start <= entry < one.end), process.executable)


def _notes(process: Process, mappings: Sequence[_Mapping]) -> Iterator[bytes]:
    info = ProcessInfo(
        pr_uid=process.credentials.user.real,
        pr_gid=process.credentials.group.real,
        pr_pid=process.pid,
        pr_ppid=process.parent.pid if process.parent else 0,
        pr_pgrp=process.group,
        pr_sid=process.session,
        pr_fname=os.fsencode(os.path.basename(process.executable))[:15],
        pr_psargs=b" ".join(process.arguments)[:79],
    )
    yield _note(_NT_PRPSINFO, info.pack())
    yield _note(_NT_AUXV, process.auxiliary_vector)
    files = [mapping for mapping in mappings if mapping.path.startswith("/") and os.path.isfile(mapping.path)]
    spans = b"".join(ULONG.pack_array((file.start, file.end, file.offset // PAGE)) for file in files)
    paths = b"".join(os.fsencode(file.path) + b"\0" for file in files)
    yield _note(_NT_FILE, ULONG.pack_array((len(files), PAGE)) + spans + paths)
    yield from (_note(_NT_PRSTATUS, _status(thread, info)) for thread in process.threads if not thread.ended)


def _status(thread: Thread, info: ProcessInfo) -> bytes:
    registers = bytes(thread.real.words)[: Registers.size]
    return ThreadStatus(
        pr_pid=thread.tid, pr_ppid=info.pr_ppid, pr_pgrp=info.pr_pgrp, pr_sid=info.pr_sid, pr_reg=registers
    ).pack()


def _note(kind: int, content: bytes) -> bytes:
    owner = b"CORE\0"
    return NoteHeader(len(owner), len(content), kind).pack() + _padded(owner) + _padded(content)


def _padded(data: bytes) -> bytes:
    return data + bytes(-len(data) % 4)
