"""Warns if a client read a value from a write that the history of operations lists as failed."""

from collections.abc import Iterable
from functools import cache
from itertools import compress, count
from math import inf
from typing import TYPE_CHECKING

from sim.checks.columns import FAIL, OK
from sim.checks.values import InternTable

if TYPE_CHECKING:
    from sim.checks.history import History

_NOTES_MAX = 5
_WRITES = frozenset(("add", "append", "cas", "enqueue", "insert", "push", "put", "put-if", "write"))
"""The verbs (operation names) that store their argument. If the argument is a tuple, they store its last element."""


def warn_of_failed_writes_read(history: "History") -> tuple[str, ...]:
    """Return a warning for each read of a value that only a failed write can have written.

    The cause is a bug in the system, or a timeout that was wrongly recorded as a failure.
    """
    # Each row is one operation. Its verb (column `f`), key, argument and result are codes: indices into tables.
    columns, values = history.columns, history.values
    if FAIL not in columns.outcome:
        return ()
    write_verbs = {code for code, verb in enumerate(history.verbs) if verb in _WRITES}
    failed_rows = compress(count(), map(FAIL.__eq__, columns.outcome))

    @cache
    def written_code(arg: int) -> int:
        value = _written_value(values[arg])
        return -1 if value is None else values.find(value)

    def first_writers(rows: Iterable[int]) -> dict[tuple[int, int], int]:
        """Map the codes of (key, value) to the first row that wrote it."""
        matches: dict[tuple[int, int], int] = {}
        for row in rows:
            if columns.f[row] in write_verbs and (value := written_code(columns.arg[row])) >= 0:
                matches.setdefault((columns.key[row], value), row)
        return matches

    failed_writer = first_writers(failed_rows)
    if not failed_writer:
        return ()
    other_writer = first_writers(compress(count(), map(FAIL.__ne__, columns.outcome)))
    # After this event index, each failed write has been repeated by a write that did not fail. So reads that return
    # later need no warning.
    last_suspect_event = max(
        columns.call[other_writer[key_value]] if key_value in other_writer else inf for key_value in failed_writer
    )

    add_verb = history.verbs.find("add")  # a counter's sum can equal the amount of a failed add by coincidence

    def saw_failed_write(key_value: tuple[int, int], read: int) -> bool:
        other = other_writer.get(key_value)
        if columns.f[failed_writer[key_value]] == add_verb and key_value[1] == columns.result[read]:
            return False
        return columns.call[failed_writer[key_value]] < columns.ret[read] and (
            other is None or columns.call[other] > columns.ret[read]
        )

    none_code = values.find(None)
    matches = dict.fromkeys(
        (failed_writer[key, seen], row)
        for row, (outcome, key, result, ret) in enumerate(
            zip(columns.outcome, columns.key, columns.result, columns.ret, strict=True)
        )
        if ret <= last_suspect_event and outcome == OK and result != none_code
        for seen in _observed_codes(values, result)
        if (key, seen) in failed_writer and saw_failed_write((key, seen), row)
    )
    notes = [
        f"{history.op(row)} returned what {history.op(writer)} wrote, which is recorded as failed"
        for writer, row in matches
    ]
    more = len(notes) - _NOTES_MAX
    return (*notes[:_NOTES_MAX], *((f"{more:,} more returned what is recorded as failed",) if more > 0 else ()))


def _written_value(arg: object) -> object:
    return arg[-1] if isinstance(arg, tuple) and arg else arg


def _observed_codes(values: InternTable, result: int) -> tuple[int, ...]:
    """Return the code of a result and, if it is a list, the codes of its elements."""
    value = values[result]
    return (result, *values.find_all(value)) if isinstance(value, tuple) else (result,)
