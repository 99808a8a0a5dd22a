"""Type-strict comparison and interning of the values that clients read and write: 1, True and 1.0 all differ."""

from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Sequence
from itertools import chain
from operator import is_
from typing import Any

SELF_KEYED_TYPES = frozenset((str, int, bytes, type(None)))
"""The types for which ``==`` is already type-strict."""

_TUPLE = frozenset((tuple,))
_PREFIX_STEP = 64


def strict_key(value: object) -> Hashable:
    """Return a hashable key. Two values get equal keys if and only if their contents and types are equal."""
    kind = type(value)
    if kind in SELF_KEYED_TYPES:
        return value
    if kind is tuple:
        return _tuple_key(value)  # type: ignore[arg-type]
    if kind is frozenset:
        if SELF_KEYED_TYPES.issuperset(map(type, value)):  # type: ignore[call-overload]
            return value
        return (frozenset, frozenset(map(strict_key, value)))  # type: ignore[call-overload]
    if kind is float:
        return (float, repr(value))
    if isinstance(value, dict):
        return (dict, frozenset((strict_key(name), strict_key(member)) for name, member in value.items()))
    return (kind, value)


def strict_keys(values: list[object]) -> Sequence[Hashable]:
    """Return the `strict_key` of each value."""
    return values if SELF_KEYED_TYPES.issuperset(map(type, values)) else list(map(strict_key, values))


def strict_key_set(values: Collection[object]) -> frozenset[Hashable]:
    """Return a set of the members in which values of different types, such as 1 and True, stay distinct."""
    return frozenset(values if SELF_KEYED_TYPES.issuperset(map(type, values)) else map(strict_key, values))


def _tuple_key(value: tuple[Any, ...]) -> Hashable:
    """Return the key of a tuple. That is the tuple itself if each member is its own key."""
    if SELF_KEYED_TYPES.issuperset(map(type, value)):
        return value
    if _TUPLE.issuperset(map(type, value)) and SELF_KEYED_TYPES.issuperset(map(type, chain.from_iterable(value))):
        return value
    keys = list(map(strict_key, value))
    return value if all(map(is_, keys, value)) else (tuple, *keys)


def strictly_equal(one: object, other: object) -> bool:
    """Return whether two values are equal and have the same types."""
    if one is other:
        return True
    if type(one) is not type(other):
        return False
    return one == other if type(one) in SELF_KEYED_TYPES else strict_key(one) == strict_key(other)


def shared_prefix_length(one: tuple[object, ...], other: tuple[object, ...]) -> int:
    """Return the length of a prefix in which two tuples are equal by ``==``. It may fall a little short."""
    length, step, limit = 0, _PREFIX_STEP, min(len(one), len(other))
    while step >= _PREFIX_STEP:
        end = length + step
        if end <= limit and one[length:end] == other[length:end]:
            length, step = end, min(2 * step, _PREFIX_STEP**2)
        else:
            step //= 2
    return length


class InternTable:
    """Gives each distinct value a code: its index in order of first appearance."""

    __slots__ = ("_codes", "_values", "needs_typed_comparison")

    def __init__(self, values: Iterable[object] = ()) -> None:
        self._codes: dict[Hashable, int] = {}
        self._values: list[object] = []
        self.needs_typed_comparison = False
        """Whether the table holds a tuple for which ``==`` might confuse 1, True and 1.0."""
        for value in values:
            self.code(value)

    def code(self, value: object) -> int:
        """Return the code of a value, and add the value if it is new."""
        key = value if type(value) in SELF_KEYED_TYPES else strict_key(value)
        fresh = len(self._values)
        code = self._codes.setdefault(key, fresh)
        if code == fresh:
            self._values.append(value)
            if key is not value and type(value) is tuple:
                self.needs_typed_comparison = True
        return code

    def code_all(self, values: Sequence[object]) -> list[int]:
        """Like `code` for each value, but faster."""
        return (
            self.code_plain(values) if SELF_KEYED_TYPES.issuperset(map(type, values)) else list(map(self.code, values))
        )

    def code_plain(self, values: Iterable[object]) -> list[int]:
        """Like `code_all`. The caller guarantees that each value is its own `strict_key`."""
        intern, known, codes = self._codes.setdefault, self._values, []
        for value in values:
            code = intern(value, len(known))
            if code == len(known):
                known.append(value)
            codes.append(code)
        return codes

    def merge(self, other: "InternTable", compact: Callable[[Any], Hashable]) -> "list[int]":
        """Add the values of another table, and return their codes in this one.

        `compact` gets the values that are their own `strict_key`. It returns an equal value to store instead.
        """
        intern, known, codes = self._codes.setdefault, self._values, []
        for other_key, other_value in zip(other._codes, other._values, strict=True):
            key, value = (compact(other_key),) * 2 if other_key is other_value else (other_key, other_value)
            code = intern(key, len(known))
            if code == len(known):
                known.append(value)
            codes.append(code)
        self.needs_typed_comparison |= other.needs_typed_comparison
        return codes

    def members(self, value: object) -> frozenset[Hashable]:
        """Return the `strict_key_set` of a collection in this table. Any other value counts as empty."""
        if type(value) is tuple and not self.needs_typed_comparison:
            return frozenset(value)
        return strict_key_set(value) if isinstance(value, (tuple, frozenset)) else frozenset()

    def shared_prefix(self, one: object, other: object) -> int:
        """Return the length of a strictly equal prefix of two values in this table. It may be 0."""
        if type(one) is tuple and type(other) is tuple and not self.needs_typed_comparison:
            return shared_prefix_length(one, other)
        return 0

    def find(self, value: object) -> int:
        """Return the code of a value, or -1 if it is not in the table."""
        return self._codes.get(strict_key(value), -1)

    def find_all(self, values: Iterable[object]) -> "list[int]":
        get = self._codes.get
        return [get(value if type(value) in SELF_KEYED_TYPES else strict_key(value), -1) for value in values]

    @property
    def list(self) -> list[object]:
        """The values by code. Callers must not change the list."""
        return self._values

    def __getitem__(self, code: int) -> object:
        return self._values[code]

    def __len__(self) -> int:
        return len(self._values)

    def __iter__(self) -> Iterator[object]:
        return iter(self._values)
