"""The content of a store as plain data, which the simulator and the client's process share."""

from dataclasses import dataclass, field
from hashlib import blake2b
from typing import Final, NamedTuple

Tables = dict[str, list[dict[str, str]]]
"""The rows of each table. A reader returns at most one row more than `ROWS_MAX`."""

ROWS_MAX: Final = 10_000
_CELL_MAX = 80


class File(NamedTuple):
    """A file on a disk, or an object in a bucket."""

    path: str
    size: int
    digest: str
    """It is empty if the content may differ for a harmless reason."""
    is_internal: bool = False
    """Whether it is a log, a cache, a temporary file or part of an embedded database."""


@dataclass
class Contents:
    """What one or more stores hold."""

    tables: Tables = field(default_factory=dict)
    files: dict[str, list[File]] = field(default_factory=dict)
    """By the bucket or disk that holds them."""


def as_cell(value: object) -> str:
    """Return a value as text. A long one ends with a hash of the whole."""
    if value is None:
        return "NULL"
    text = value.decode(errors="backslashreplace") if isinstance(value, bytes) else str(value)
    if len(text) <= _CELL_MAX:
        return text
    return f"{text[:_CELL_MAX]}...{blake2b(text.encode(errors='replace'), digest_size=4).hexdigest()}"
