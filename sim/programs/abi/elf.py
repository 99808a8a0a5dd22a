"""Executables, libraries and core files. See elf(5) and core(5)."""

from enum import IntEnum
from typing import Annotated, Final

from sim.programs.abi.structure import I32, I64, U8, U16, U32, U64, Structure

ELF_MAGIC: Final = b"\x7fELF"
ELF64_IDENTITY: Final = ELF_MAGIC + b"\2\1\1"
"""The start of a file with 64 bits, little-endian, of version 1."""
ET_EXEC, ET_DYN, ET_CORE = 2, 3, 4
PT_LOAD, PT_INTERP, PT_NOTE, PT_GNU_STACK = 1, 3, 4, 0x6474_E551
PF_X, PF_W, PF_R = 1, 2, 4


class Auxiliary(IntEnum):
    """The keys of the auxiliary vector, without their prefix AT_. See getauxval(3)."""

    NULL = 0
    PHDR, PHENT, PHNUM, PAGESZ, BASE, FLAGS, ENTRY = range(3, 10)
    UID, EUID, GID, EGID, PLATFORM, HWCAP, CLKTCK = range(11, 18)
    SECURE = 23
    RANDOM = 25
    HWCAP2 = 26
    EXECFN = 31
    SYSINFO_EHDR = 33
    MINSIGSTKSZ = 51


class ElfHeader(Structure, c_type="Elf64_Ehdr", headers="elf.h"):
    e_ident: Annotated[bytes, 16]
    e_type: U16
    e_machine: U16
    e_version: U32 = 1
    e_entry: U64 = 0
    e_phoff: U64 = 0
    e_shoff: U64 = 0
    e_flags: U32 = 0
    e_ehsize: U16 = 0
    e_phentsize: U16 = 0
    e_phnum: U16 = 0
    e_shentsize: U16 = 0
    e_shnum: U16 = 0
    e_shstrndx: U16 = 0


class ProgramHeader(Structure, c_type="Elf64_Phdr", headers="elf.h"):
    p_type: U32
    p_flags: U32 = 0
    p_offset: U64 = 0
    p_vaddr: U64 = 0
    p_paddr: U64 = 0
    p_filesz: U64 = 0
    p_memsz: U64 = 0
    p_align: U64 = 0


class SectionHeader(Structure, c_type="Elf64_Shdr", headers="elf.h", size=64):
    sh_name: U32
    sh_type: U32
    sh_flags: U64
    sh_addr: U64
    sh_offset: U64
    sh_size: U64
    sh_link: U32


class Symbol(Structure, c_type="Elf64_Sym", headers="elf.h"):
    st_name: U32
    st_info: U8
    st_other: U8
    st_shndx: U16
    st_value: U64
    st_size: U64


class NoteHeader(Structure, c_type="Elf64_Nhdr", headers="elf.h"):
    n_namesz: U32
    n_descsz: U32
    n_type: U32


class ProcessInfo(Structure, c_type="struct elf_prpsinfo", headers="sys/procfs.h"):
    _state: Annotated[bytes, 16] = b""
    pr_uid: U32 = 0
    pr_gid: U32 = 0
    pr_pid: I32 = 0
    pr_ppid: I32 = 0
    pr_pgrp: I32 = 0
    pr_sid: I32 = 0
    pr_fname: Annotated[bytes, 16] = b""
    pr_psargs: Annotated[bytes, 80] = b""


class ThreadStatus(Structure, c_type="struct elf_prstatus", headers="sys/procfs.h"):
    _signals: Annotated[bytes, 32] = b""
    pr_pid: I32 = 0
    pr_ppid: I32 = 0
    pr_pgrp: I32 = 0
    pr_sid: I32 = 0
    _times: Annotated[bytes, 64] = b""
    pr_reg: Annotated[bytes, 216] = b""
    _has_float_registers: I64 = 0
