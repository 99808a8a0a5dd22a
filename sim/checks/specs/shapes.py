"""Speeds up the validation of a large history of client operations, by picking one operation of each shape.

The shape of a value is its structure and its types, without the actual numbers and strings.
"""

from collections.abc import Iterator
from itertools import chain
from typing import TypeGuard

import numpy as np

from sim.checks.history import History
from sim.checks.specs import Spec
from sim.checks.values import SELF_KEYED_TYPES, InternTable  # SELF_KEYED_TYPES: str, int, bytes and NoneType

_EXACT_MAX = 4
"""Up to this length, a tuple's shape lists the member shapes in order. A longer tuple has only the set of them."""


def validates_by_shape(spec: Spec) -> bool:
    """Return whether the specification's validation of an operation depends only on shapes.

    The class that defines `expected_if_malformed` must itself declare this with `validates_types_only`. An inherited
    declaration does not count.
    """
    owner = next(base for base in type(spec).__mro__ if "expected_if_malformed" in vars(base))
    return "validates_types_only" in vars(owner) and spec.validates_types_only


def representative_rows(history: History) -> list[int]:
    """Return the first row for each combination of verb, outcome, argument shape and result shape."""
    columns, shapes = history.columns, dict[object, int]()
    codes = [shapes.setdefault(shape, len(shapes)) for shape in _shapes(history.values)]
    shape = np.array([*codes, -1], dtype=np.int64)
    # Combine outcome, verb (`f`) and both shapes into one number for each operation.
    kind = np.frombuffer(columns.outcome, dtype=np.int8).astype(np.int64)
    for column, count in (
        (np.frombuffer(columns.f, dtype=np.int32), len(history.verbs)),
        (shape[columns.arg], len(shapes)),
    ):
        kind = kind * count + column
    kind = kind * (len(shapes) + 1) + shape[columns.result] + 1
    _, first = np.unique(kind, return_index=True)
    return sorted(first.tolist())


def _shapes(values: InternTable) -> Iterator[object]:
    """Yield the shape of each value. Most rows of tables repeat, such as a bank's (account, balance)."""
    if values.needs_typed_comparison:  # a set of rows would confuse 1, True and 1.0
        yield from map(_shape, values)
        return
    row_shapes = {row: _shape(row) for row in set(chain.from_iterable(filter(_is_table, values)))}
    all_shapes = frozenset(row_shapes.values())
    for value in values:
        if type(value) in SELF_KEYED_TYPES:
            yield type(value)
        elif _is_table(value):
            yield tuple, all_shapes if len(all_shapes) == 1 else frozenset(map(row_shapes.__getitem__, value))
        else:
            yield _shape(value)


def _is_table(value: object) -> TypeGuard[tuple[object, ...]]:
    return type(value) is tuple and len(value) > _EXACT_MAX and type(value[0]) is tuple


def _shape(value: object) -> object:
    kind = type(value)
    if kind in SELF_KEYED_TYPES:
        return kind
    if isinstance(value, (tuple, frozenset)):
        if kind is tuple and len(value) <= _EXACT_MAX:
            return (kind, *map(_shape, value))
        kinds = set(map(type, value))
        return (kind, frozenset(kinds if kinds <= SELF_KEYED_TYPES else map(_shape, value)))
    return value if kind is bool else kind
