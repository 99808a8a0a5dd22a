"""Finds the tables to which the pages of an SQLite database belong. The sections are those of its file format.

SQLite's own `dbstat` is missing from some builds, and would need a copy of the database for each commit.
"""

from collections.abc import Iterator, Mapping, Set
from typing import Final, NamedTuple

MAGIC: Final = b"SQLite format 3\0"
_FILE_HEADER_BYTES = 100
_INTERIOR_TYPES = (2, 5)
_INTEGER_BYTES = (0, 1, 2, 3, 4, 6, 8, 8, 0, 0)  # by serial type (2.1)
_ENCODINGS = {2: "utf-16-le", 3: "utf-16-be"}


class SchemaEntry(NamedTuple):
    """A row of `sqlite_schema`. An index or a trigger has the name of its table."""

    table: str
    root_page: int
    record: bytes


class Pages:
    """A database file, together with the newer pages in its WAL. A damaged one raises LookupError or ValueError."""

    def __init__(self, database: bytes | bytearray, wal: bytes | bytearray, wal_offsets: Mapping[int, int]) -> None:
        self._database = database
        self._wal = wal
        self._wal_offsets = wal_offsets
        self.size = int.from_bytes(database[16:18])
        if self.size == 1:  # 1.3.2
            self.size = 1 << 16

    def _page(self, number: int) -> bytes:
        source = self._wal if number in self._wal_offsets else self._database
        start = self._wal_offsets.get(number, (number - 1) * self.size)
        return bytes(source[start : start + self.size])

    @property
    def schema_cookie(self) -> bytes:
        return self._page(1)[40:44]

    def schema(self) -> frozenset[SchemaEntry]:
        encoding = _ENCODINGS.get(self._page(1)[59], "utf-8")
        *_, leaves = self._levels(1)
        return frozenset(_schema_entry(record, encoding) for number in leaves for record in self._records(number))

    def has_any(self, root_page: int, numbers: Set[int]) -> bool:
        """Whether a b-tree has one of these pages. Its overflow pages are not considered."""
        return any(not numbers.isdisjoint(level) for level in self._levels(root_page))

    def _levels(self, root_page: int) -> Iterator[list[int]]:
        """All leaves of a b-tree have the same depth, so only the first of them is read."""
        level = [root_page]
        seen: set[int] = set()
        while level:
            if not seen.isdisjoint(level):
                raise ValueError("the b-tree has a cycle")
            seen.update(level)
            yield level
            level = [child for number in level for child in self._children(number)] if self._children(level[0]) else []

    def _children(self, number: int) -> list[int]:
        page = self._page(number)
        start = _header_offset(number)
        if page[start] not in _INTERIOR_TYPES:
            return []
        return [int.from_bytes(page[offset : offset + 4]) for offset in (*_cell_offsets(page, start), start + 8)]

    def _records(self, number: int) -> Iterator[bytes]:
        """Yield the payloads of a table's leaf page, including what has spilled to overflow pages (1.6, 1.7)."""
        page = self._page(number)
        usable = self.size - self._database[20]
        local_max = usable - 35
        local_min = (usable - 12) * 32 // 255 - 23
        for cell in _cell_offsets(page, _header_offset(number)):
            size, offset = _varint(page, cell)
            _, offset = _varint(page, offset)  # the rowid
            if size > len(self._database) + len(self._wal):
                raise ValueError("the record is larger than its file")
            local = size if size <= local_max else local_min + (size - local_min) % (usable - 4)
            end = offset + (local if local <= local_max else local_min)
            record = page[offset:end]
            link = page[end : end + 4]
            for _ in range(len(record), size, usable - 4):
                overflow = self._page(int.from_bytes(link))
                link = overflow[:4]
                record += overflow[4:usable]
            yield record[:size]


def _header_offset(number: int) -> int:
    return _FILE_HEADER_BYTES if number == 1 else 0


def _cell_offsets(page: bytes, start: int) -> list[int]:
    first = start + (12 if page[start] in _INTERIOR_TYPES else 8)
    count = int.from_bytes(page[start + 3 : start + 5])
    return [int.from_bytes(page[offset : offset + 2]) for offset in range(first, first + 2 * count, 2)]


def _schema_entry(record: bytes, encoding: str) -> SchemaEntry:
    value_offset, type_offset = _varint(record, 0)
    values = {}
    for column in ("type", "name", "tbl_name", "rootpage"):
        serial_type, type_offset = _varint(record, type_offset)
        size = (serial_type - 12) // 2 if serial_type >= 12 else _INTEGER_BYTES[serial_type]
        values[column] = record[value_offset : value_offset + size]
        value_offset += size
    return SchemaEntry(values["tbl_name"].decode(encoding, "replace"), int.from_bytes(values["rootpage"]), record)


def _varint(data: bytes, offset: int) -> tuple[int, int]:
    """Return the value, and the offset behind it. The numbers of a schema never need the ninth byte."""
    value = 0
    while data[offset] & 0x80:
        value = (value | data[offset] & 0x7F) << 7
        offset += 1
    return value | data[offset], offset + 1
