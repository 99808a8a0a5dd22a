"""Classes for the forms (values) of EDN, Clojure's data notation, that have no exact Python equivalent."""

from dataclasses import dataclass, field
from decimal import Decimal
from fractions import Fraction
from typing import Union


@dataclass(frozen=True, slots=True)
class Keyword:
    """``:name``, without the colon."""

    name: str


@dataclass(frozen=True, slots=True)
class Symbol:
    """``name``."""

    name: str


@dataclass(frozen=True, slots=True)
class Char:
    r"""``\a``."""

    text: str


@dataclass(frozen=True, slots=True)
class Tagged:
    """``#tag form``."""

    tag: str
    form: "Form"


@dataclass(frozen=True, slots=True)
class Map:
    """``{key value ...}``. `line` is the line on which it starts, and is ignored in comparisons."""

    pairs: tuple[tuple["Form", "Form"], ...]
    line: int = field(default=0, compare=False)


@dataclass(frozen=True, slots=True)
class Set:
    """``#{member ...}``."""

    members: tuple["Form", ...]


Atom = bool | int | float | Decimal | Fraction | str | Keyword | Symbol | Char | None
Form = Union[Atom, Tagged, Map, Set, tuple["Form", ...]]  # noqa: UP007 - | cannot join a quoted name
