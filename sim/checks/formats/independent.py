"""Detects and extracts the keys in histories of jepsen.independent, where each value is a pair ``[key value]``.

Such a pair prints like any other vector, so the file does not mark it. Two kinds of call reveal it: a read of ``[key
nil]``, and a cas of ``[key [old new]]``.
"""

from array import array
from dataclasses import dataclass
from functools import cache
from typing import Any, TypeGuard

from sim.checks.columns import OK
from sim.checks.formats.entries import FileEvent
from sim.checks.formats.error import FormatError, short_repr
from sim.checks.formats.results import QUERY_VERBS, is_tuple_of, transfer_argument
from sim.checks.history import History
from sim.checks.values import InternTable, strictly_equal


@dataclass(frozen=True, slots=True)
class KeyedValues:
    """Whether the values of a history look like [key value] pairs.

    `possible` means that every value could be such a pair. `certain` means that, in addition, some call proves it.
    """

    possible: bool
    certain: bool = False

    @property
    def ambiguous(self) -> bool:
        return self.possible and not self.certain


_NOT_PAIRS = KeyedValues(possible=False)


def detect_keyed_values(history: History) -> KeyedValues:
    """Inspect all arguments and results. A result must repeat the key of its call."""
    # The columns hold codes: indices into tables of distinct values. `find` returns a code, or -1 if there is none.
    columns, values, verbs = history.columns, history.values.list, history.verbs
    if not len(history) or history.keys.list != [None] or verbs.find("txn") >= 0:
        return _NOT_PAIRS
    cas, queries = verbs.find("cas"), {verbs.find(verb) for verb in QUERY_VERBS}
    certain = False
    rows = zip(columns.f, columns.arg, columns.result, columns.outcome, strict=True)
    values_repeat = len(values) < len(history) // 4
    starts_with_pair = _is_pair(values[columns.arg[0]])  # otherwise the loop ends at once
    for verb, argument, result, outcome in dict.fromkeys(rows) if values_repeat and starts_with_pair else rows:
        pair = values[argument]
        if not _is_pair(pair) or (verb == cas and not is_tuple_of(pair[1], 2)):
            return _NOT_PAIRS
        certain = certain or verb == cas or (pair[1] is None and verb in queries)
        returned = values[result] if outcome == OK else None
        if returned is None or (verb == cas and type(returned) is bool):
            continue
        if not _is_pair(returned) or not strictly_equal(returned[0], pair[0]):
            return _NOT_PAIRS
    return KeyedValues(possible=True, certain=certain)


def move_key_out_of_value(entry: FileEvent) -> None:
    """Split the value of an event into key and value, in place."""
    value = entry.value
    if entry.key is not None or (value is None and entry.type != "invoke"):
        return
    if _is_pair(value):
        entry.key, entry.value = value
    elif entry.type in ("invoke", "ok") and not (entry.f == "cas" and type(value) is bool):
        raise FormatError(f"value {short_repr(value)}", "a pair of key and value, as keys are independent", entry.line)


def with_keys_extracted(history: History) -> History:
    """Return the history with the keys moved out of the pairs. This changes the columns of `history`."""
    columns, keys, values = history.columns, InternTable(), InternTable()
    pairs: list[Any] = history.values.list
    inner = values.code_all([value[1] if _is_pair(value) else value for value in pairs])
    columns.key = array("i", keys.code_all([pairs[code][0] for code in columns.arg]))
    columns.arg = array("i", [inner[code] for code in columns.arg])
    columns.result = array("i", [code if code < 0 else inner[code] for code in columns.result])
    if (transfer := history.verbs.find("transfer")) >= 0:
        # Convert each bank transfer from Jepsen's map to (from, to, amount).
        convert = cache(lambda code: values.code(transfer_argument(values[code])))
        calls = zip(columns.f, columns.arg, strict=True)
        columns.arg = array("i", [convert(code) if f == transfer else code for f, code in calls])
    return History.from_columns(columns, history.clients, history.verbs, keys, values)


def _is_pair(value: object) -> TypeGuard[tuple[object, object]]:
    return isinstance(value, tuple) and len(value) == 2 and value[0] is not None
