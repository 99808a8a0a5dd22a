"""Reads from an ELF file where its code lies, and where each of its functions begins and ends."""

from collections.abc import Iterator
from mmap import mmap
from struct import Struct

from sim.programs.abi.elf import PF_X, PT_LOAD, ElfHeader, ProgramHeader, SectionHeader, Symbol
from sim.programs.abi.structure import UINT
from sim.programs.linux.x86_64.call_frames import NumberReader

_SHF_EXECINSTR = 4
_STT_FUNC = 2
_FRAME_DESCRIPTION = Struct("<IIiI")  # of .eh_frame: length, distance to its CIE, distance to the code, size of that
_GO_MAGIC = (0xFFFF_FFF0, 0xFFFF_FFF1)  # from Go 1.18 on
_GO_HEADER = Struct("<I4xQ8xQQ24xQ")  # runtime.pcHeader: magic, nfunc, textStart, funcnameOffset, pclnOffset
_GO_FUNCTION = Struct("<II")  # runtime.functab: entryoff, funcoff; runtime._func begins with entryOff, nameOff
_GO_LINE_TABLES = Struct("<40xQQQ")  # runtime.pcHeader: cuOffset, filetabOffset, pctabOffset
_GO_FUNCTION_LINES = Struct("<20xII4xI")  # runtime._func: pcfile, pcln, cuOffset
_GO_MODULE = Struct("<176xQ")  # runtime.moduledata: text


class Binary:
    """An executable or a library. All positions are offsets in the file. A damaged file raises `struct.error`."""

    def __init__(self, data: mmap) -> None:
        self._data = data
        header = ElfHeader.unpack(data)
        segments = (ProgramHeader.unpack(data, header.e_phoff + n * ProgramHeader.size) for n in range(header.e_phnum))
        self._segments = [one for one in segments if one.p_type == PT_LOAD and one.p_flags & PF_X]
        sections = [SectionHeader.unpack(data, header.e_shoff + n * SectionHeader.size) for n in range(header.e_shnum)]
        names = sections[header.e_shstrndx].sh_offset if header.e_shstrndx < len(sections) else 0
        self._sections = {self._string(names + one.sh_name).removeprefix(b".data.rel.ro"): one for one in sections}

    def _string(self, offset: int) -> bytes:
        return self._data[offset : self._data.find(b"\0", offset)]

    def _span(self, address: int, size: int) -> range:
        """Return the place of code in the file, or an empty range."""
        for segment in self._segments:
            if 0 <= address - segment.p_vaddr <= segment.p_filesz - size:
                start = address - segment.p_vaddr + segment.p_offset
                return range(start, start + size)
        return range(0)

    def code(self) -> list[range]:
        """Return the executable parts. They may hold data too."""
        if not self._sections:
            return [self._span(segment.p_vaddr, segment.p_filesz) for segment in self._segments]
        return [
            self._span(one.sh_addr, one.sh_size) for one in self._sections.values() if one.sh_flags & _SHF_EXECINSTR
        ]

    def functions(self) -> Iterator[range]:
        """Yield what the unwind tables, Go's table and the symbols call a function. One may come several times."""
        yield from (span for _, span in self.unwound_functions())
        yield from (span for _, span in self._go_functions())
        yield from (self._span(one.st_value, one.st_size) for one in self._symbols() if one.st_info & 15 == _STT_FUNC)

    def go_function(self, name: bytes) -> range:
        size = len(name) + 1
        return next((span for at, span in self._go_functions() if self._data[at : at + size] == name + b"\0"), range(0))

    def go_functions(self) -> Iterator[tuple[bytes, range]]:
        return ((self._string(at), span) for at, span in self._go_functions())

    def symbols(self) -> Iterator[tuple[bytes, range]]:
        """Yield the name and the code of each function in the symbol table."""
        names = self._sections.get(b".strtab" if b".symtab" in self._sections else b".dynstr")
        for symbol in self._symbols():
            if names is not None and symbol.st_info & 15 == _STT_FUNC:
                yield self._string(names.sh_offset + symbol.st_name), self._span(symbol.st_value, symbol.st_size)

    def address_of(self, offset: int) -> int:
        """Return the address that the file's debug information has for a place in its code."""
        holders = (segment for segment in self._segments if 0 <= offset - segment.p_offset < segment.p_filesz)
        return next((segment.p_vaddr + offset - segment.p_offset for segment in holders), 0)

    def unwind_tables(self) -> bytes:
        section = self._sections.get(b".eh_frame")
        return b"" if section is None else self._data[section.sh_offset : section.sh_offset + section.sh_size]

    def go_line(self, offset: int) -> tuple[str, int]:
        """Return the file and line of Go code. For code inlined from another file, return those of the call."""
        start = self._sections[b".gopclntab"].sh_offset
        units, files, values = (start + at for at in _GO_LINE_TABLES.unpack_from(self._data, start))
        description, span = next((at, span) for at, _, span in self._go_descriptions() if offset in span)
        file_table, line_table, unit = _GO_FUNCTION_LINES.unpack_from(self._data, description)
        spans = [entry for entry in self._go_values(values + file_table) if entry[0] <= offset - span.start]
        own_file = spans[0][2]
        distance = min(offset - span.start, max(end for _, end, file in spans if file == own_file) - 1)
        line = next(value for _, end, value in self._go_values(values + line_table) if distance < end)
        name = self._string(files + UINT.unpack(self._data, units + UINT.size * (unit + own_file)))
        return name.decode(errors="replace"), line

    def _go_values(self, at: int) -> Iterator[tuple[int, int, int]]:
        """Yield (start, end, value) from a table of runtime.pcvalue. The positions count from the function's entry."""
        reader, end, value = NumberReader(self._data, at), 0, -1
        while (change := reader.unsigned()) or not end:
            value += -(change & 1) ^ change >> 1
            start, end = end, end + reader.unsigned()
            yield start, end, value

    def unwound_functions(self) -> Iterator[tuple[int, range]]:
        """Yield the place of each description in `unwind_tables`, and that of its code."""
        section = self._sections.get(b".eh_frame")
        at = 0
        while section is not None and at + _FRAME_DESCRIPTION.size <= section.sh_size:
            length, is_description, distance, size = _FRAME_DESCRIPTION.unpack_from(self._data, section.sh_offset + at)
            if is_description:
                yield at, self._span(section.sh_addr + at + 2 * UINT.size + distance, size)
            at += UINT.size + length

    def _symbols(self) -> Iterator[Symbol]:
        table = self._sections.get(b".symtab") or self._sections.get(b".dynsym")
        return Symbol.unpack_array(self._data[table.sh_offset : table.sh_offset + table.sh_size] if table else b"")

    def _go_functions(self) -> Iterator[tuple[int, range]]:
        """Yield the place of each function's name, and that of its code."""
        return ((name, span) for _, name, span in self._go_descriptions())

    def _go_descriptions(self) -> Iterator[tuple[int, int, range]]:
        section = self._sections.get(b".gopclntab")
        if section is None or b".text" not in self._sections:
            return
        magic, count, text, names, table = _GO_HEADER.unpack_from(self._data, section.sh_offset)
        if magic not in _GO_MAGIC:
            return
        text = text or self._go_text_start()
        table += section.sh_offset
        for at in range(table, table + count * _GO_FUNCTION.size, _GO_FUNCTION.size):
            start, description = _GO_FUNCTION.unpack_from(self._data, at)
            end, _ = _GO_FUNCTION.unpack_from(self._data, at + _GO_FUNCTION.size)
            _, name = _GO_FUNCTION.unpack_from(self._data, table + description)
            yield table + description, section.sh_offset + names + name, self._span(text + start, end - start)

    def _go_text_start(self) -> int:
        """From Go 1.26 on, only runtime.moduledata has this address."""
        module = self._sections.get(b".go.module")
        text = _GO_MODULE.unpack_from(self._data, module.sh_offset)[0] if module else 0
        return text or self._sections[b".text"].sh_addr
