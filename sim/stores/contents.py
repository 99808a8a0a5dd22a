"""The content of a store as plain data, which the simulator and the client's process share."""

import json
import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from hashlib import blake2b
from typing import Any, Final, NamedTuple

Tables = dict[str, list[dict[str, str]]]
"""The rows of each table. A reader returns at most one row more than `ROWS_MAX`."""

ROWS_MAX: Final = 10_000
NULL: Final = "NULL"
_CELL_MAX = 400
_ELEMENTS_MAX = 50
"""A longer array, such as an embedding, is one cell."""
_DEPTH_MAX = 20


class File(NamedTuple):
    """A file on a disk, or an object in a bucket."""

    path: str
    size: int
    digest: str
    """It is empty if the content may differ for a harmless reason."""
    is_internal: bool = False
    """Whether it is a log, a cache, a temporary file or part of an embedded database."""
    outline: str = ""
    """What another version of the file would share with it, if only ids or counters differed."""


@dataclass
class Contents:
    """What one or more stores hold."""

    tables: Tables = field(default_factory=dict)
    files: dict[str, list[File]] = field(default_factory=dict)
    """By the bucket or disk that holds them."""
    keys: list[tuple[str, str]] = field(default_factory=list)
    """The tables and columns that the store numbers itself. A rollback can skip such numbers."""

    def add(self, prefix: str, other: "Contents") -> None:
        """Add the tables of another store. Their names get `prefix` and a dot."""
        self.tables |= {f"{prefix}.{name}": rows for name, rows in other.tables.items()}
        self.keys += [(f"{prefix}.{table}", column) for table, column in other.keys]


def as_cell(value: object) -> str:
    """Return a value as text. A long one ends with a hash of the rest, without the numbers, which may be ids."""
    if value is None:
        return NULL
    text = value.decode(errors="backslashreplace") if isinstance(value, bytes) else str(value)
    if len(text) <= _CELL_MAX:
        return text
    head = text[:_CELL_MAX].rpartition(" ")[0] or text[:_CELL_MAX]  # a longer id must not move the cut
    rest = re.sub(r"\d+", "0", text[len(head) :]) if " " in head else text
    return f"{head}... {blake2b(rest.encode(errors='replace'), digest_size=4).hexdigest()}"


def row_of(values: Mapping[Any, object]) -> dict[str, str]:
    """Give each nested value its own column, such as `address.city`, so that a time hides no value beside it.

    That includes the values of a JSON document that is stored as text.
    """
    return dict(_cells_of(values, "", _DEPTH_MAX))


def _cells_of(values: Mapping[Any, object], prefix: str, depth: int) -> Iterator[tuple[str, str]]:
    for key, given in values.items():
        column, value = f"{prefix}{as_cell(key)}", _parsed(given)
        if isinstance(value, dict) and value and depth:
            yield from _cells_of(value, f"{column}.", depth - 1)
        elif isinstance(value, list) and 0 < len(value) <= _ELEMENTS_MAX and depth:
            yield from _cells_of(dict(enumerate(value)), f"{column}.", depth - 1)
            yield f"{column}[]", str(len(value))
        else:
            yield column, as_cell(value)


def _parsed(value: object) -> object:
    if isinstance(value, str | bytes) and value[:1] in ("{", "[", b"{", b"["):
        with suppress(ValueError, RecursionError):
            return json.loads(value)
    return value
