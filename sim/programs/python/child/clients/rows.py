"""The content of a store as plain data, which the simulator and the client's process share."""

from hashlib import blake2b
from typing import Final

Tables = dict[str, list[dict[str, str]]]
"""The rows of each table. A reader returns at most one row more than `ROWS_MAX`."""

ROWS_MAX: Final = 10_000
_CELL_MAX = 80


def as_cell(value: object) -> str:
    """Return a value as text. A long one ends with a hash of the whole."""
    if value is None:
        return "NULL"
    text = value.decode(errors="backslashreplace") if isinstance(value, bytes) else str(value)
    if len(text) <= _CELL_MAX:
        return text
    return f"{text[:_CELL_MAX]}...{blake2b(text.encode(errors='replace'), digest_size=4).hexdigest()}"
