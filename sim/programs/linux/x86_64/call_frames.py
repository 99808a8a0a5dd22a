"""Reads from `.eh_frame` where a function keeps its return address. See DWARF 4, section 6.4, and the LSB, chapter 10.

Only frames that are relative to rsp or rbp are understood. Compilers emit others for little but signal trampolines.
"""

from mmap import mmap
from typing import NamedTuple

_RBP, _RSP, _RETURN_ADDRESS = 6, 7, 16
_FDE_HEADER_BYTES = 16  # its length, the distance to its CIE, and the start and size of its code
_ADVANCE_BYTES = {0x02: 1, 0x03: 2, 0x04: 4}


class FrameRule(NamedTuple):
    """The caller's rsp is `offset` plus rbp or rsp. If its rbp was saved, that lies at `rbp_at` from there."""

    from_rbp: bool
    offset: int
    rbp_at: int | None


class NumberReader:
    """Reads little-endian and LEB128 numbers. Raises IndexError at the end of the data."""

    def __init__(self, data: bytes | mmap, at: int) -> None:
        self.data, self.at = data, at

    def fixed(self, size: int) -> int:
        self.at += size
        if self.at > len(self.data):
            raise IndexError(self.at)
        return int.from_bytes(self.data[self.at - size : self.at], "little")

    def unsigned(self) -> int:
        value = shift = 0
        while True:
            byte = self.fixed(1)
            value |= (byte & 0x7F) << shift
            shift += 7
            if byte < 0x80:
                return value

    def signed(self) -> int:
        start = self.at
        value = self.unsigned()
        bits = 7 * (self.at - start)
        return value - (1 << bits) if value >> bits - 1 else value

    def skip_block(self) -> None:
        size = self.unsigned()
        self.at += size


def frame_rule(section: bytes, description: int, distance: int) -> FrameRule | None:
    """Return the rule `distance` bytes into the function whose FDE begins at `description`, if it has one."""
    try:
        own = NumberReader(section, description)
        own_end = description + 4 + own.fixed(4)
        common = NumberReader(section, own.at - own.fixed(4))
        common_end = common.at + 4 + common.fixed(4)
        augmentation = section[common.at + 5 : section.index(0, common.at + 5)]
        common.at += 6 + len(augmentation)
        code_unit, data_unit, _ = common.unsigned(), common.signed(), common.unsigned()
        own.at = description + _FDE_HEADER_BYTES
        if augmentation.startswith(b"z"):
            common.skip_block()
            own.skip_block()
        program = section[common.at : common_end] + section[own.at : own_end]
        return _interpret(NumberReader(program, 0), distance // code_unit, data_unit)
    except (IndexError, ValueError, ZeroDivisionError):
        return None


def _interpret(program: NumberReader, distance: int, data_unit: int) -> FrameRule | None:  # noqa: C901
    """One branch for each call frame instruction."""
    register, offset = _RSP, 0
    saved: dict[int, int] = {}
    remembered = []
    while program.at < len(program.data) and distance >= 0:
        opcode = program.fixed(1)
        if opcode >> 6 == 1:  # advance_loc
            distance -= opcode & 0x3F
        elif opcode in _ADVANCE_BYTES:
            distance -= program.fixed(_ADVANCE_BYTES[opcode])
        elif opcode >> 6 == 2:  # offset
            saved[opcode & 0x3F] = program.unsigned() * data_unit
        elif opcode in (0x05, 0x11):  # offset_extended, and its signed form
            number = program.unsigned()
            saved[number] = (program.unsigned() if opcode == 0x05 else program.signed()) * data_unit
        elif opcode >> 6 == 3:  # restore
            saved.pop(opcode & 0x3F, None)
        elif opcode in (0x06, 0x07, 0x08):  # restore_extended, undefined, same_value
            saved.pop(program.unsigned(), None)
        elif opcode == 0x0A:
            remembered.append((register, offset, dict(saved)))
        elif opcode == 0x0B:
            register, offset, saved = remembered.pop()
        elif opcode == 0x0C:  # def_cfa
            register, offset = program.unsigned(), program.unsigned()
        elif opcode == 0x0D:
            register = program.unsigned()
        elif opcode == 0x0E:
            offset = program.unsigned()
        elif opcode == 0x2E:  # GNU_args_size
            program.unsigned()
        elif opcode:
            return None
    if register not in (_RBP, _RSP) or saved.get(_RETURN_ADDRESS) != -8:
        return None
    return FrameRule(register == _RBP, offset, saved.get(_RBP))
