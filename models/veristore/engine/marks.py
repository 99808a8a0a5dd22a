"""Durability marks, which let the recovery of a write-ahead log distinguish a torn write from corruption.

The first 8 KiB of a log segment have one slot per record. The writer puts a mark in the slot after it has synced the
record. A mark therefore proves that its record and all earlier records were durable. Even a partly written mark is
proof. If a marked record is bad, the cause is corruption. A slot never crosses a sector boundary.

`seq` is a record's sequence number.
"""

from struct import Struct
from typing import Final, NamedTuple
from zlib import crc32

from models.veristore.engine.record import Record

SLOTS: Final = 256
_FIELDS = Struct("<QQI")  # the fields of `Mark`
_CRC = Struct("<I")
SLOT_SIZE: Final = 32
MARKS_SIZE: Final = SLOTS * SLOT_SIZE


class Mark(NamedTuple):
    """Identifies a durable record by its sequence number, its offset in the segment and its header CRC."""

    seq: int
    offset: int
    header_crc: int


def slot_offset(seq: int, first_seq: int) -> int:
    return (seq - first_seq) * SLOT_SIZE


def encode_mark(record: Record, offset: int) -> bytes:
    fields = _FIELDS.pack(record.seq, offset, record.header_crc)
    return (fields + _CRC.pack(crc32(fields))).ljust(SLOT_SIZE, b"\0")


def read_mark(segment_bytes: bytes, seq: int, first_seq: int) -> Mark | None:
    """Return the mark of record `seq`, or None if it is missing or fails its CRC."""
    slot = slot_offset(seq, first_seq)
    (crc,) = _CRC.unpack_from(segment_bytes, slot + _FIELDS.size)
    fields = segment_bytes[slot : slot + _FIELDS.size]
    return Mark(*_FIELDS.unpack(fields)) if crc == crc32(fields) else None


def newest_marked(segment_bytes: bytes, first_seq: int) -> int:
    """Return the highest seq whose slot is not all zeros, or `first_seq - 1`."""
    used = len(segment_bytes[:MARKS_SIZE].rstrip(b"\0"))
    return first_seq - 1 + -(-used // SLOT_SIZE)


def newest_valid_mark(segment_bytes: bytes, first_seq: int) -> int:
    """Return the highest seq with a valid mark, or `first_seq - 1`.

    Unlike `newest_marked`, this does not mistake bit rot in an unused slot for a mark.
    """
    candidates = range(newest_marked(segment_bytes, first_seq), first_seq - 1, -1)
    return next(
        (
            seq
            for seq in candidates
            if (mark := read_mark(segment_bytes, seq, first_seq)) is not None and mark.seq == seq
        ),
        first_seq - 1,
    )
