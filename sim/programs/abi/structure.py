"""Declares a C structure once, by its fields. A test holds every declaration against the C headers.

    class Timespec(Structure, c_type="struct timespec", headers="time.h"):
        tv_sec: I64
        tv_nsec: I64

Fields have their C names and are aligned as in C. A field whose name begins with `_` is reserved space. A field may be
another structure, or an array of bytes such as `Annotated[bytes, 16]`.
"""

import inspect
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from mmap import mmap
from operator import attrgetter
from struct import Struct
from typing import (
    Annotated,
    Any,
    ClassVar,
    Final,
    NamedTuple,
    Protocol,
    Self,
    TypeAlias,
    TypeVar,
    dataclass_transform,
    get_args,
)

I8: TypeAlias = Annotated[int, "b"]
U8: TypeAlias = Annotated[int, "B"]
I16: TypeAlias = Annotated[int, "h"]
U16: TypeAlias = Annotated[int, "H"]
I32: TypeAlias = Annotated[int, "i"]
U32: TypeAlias = Annotated[int, "I"]
I64: TypeAlias = Annotated[int, "q"]
U64: TypeAlias = Annotated[int, "Q"]
Pointer: TypeAlias = I64
"""Signed, like the arguments of a call."""


T_co = TypeVar("T_co", covariant=True)


class Loadable(Protocol[T_co]):
    """A `Scalar`, or the class of a `Structure`."""

    @property
    def size(self) -> int: ...
    def unpack(self, data: bytes, /) -> T_co: ...


class Scalar:
    """A C integer that stands alone or in an array."""

    def __init__(self, code: str) -> None:
        self._layout = Struct("<" + code)
        self.size = self._layout.size
        self.pack: Callable[[int], bytes] = self._layout.pack

    def unpack(self, data: bytes | mmap, offset: int = 0) -> int:
        value: int = self._layout.unpack_from(data, offset)[0]
        return value

    def pack_array(self, values: list[int] | tuple[int, ...]) -> bytes:
        return b"".join(map(self.pack, values))

    def unpack_array(self, data: bytes) -> list[int]:
        return [value for (value,) in self._layout.iter_unpack(data)]


USHORT: Final = Scalar("H")
INT: Final = Scalar("i")
UINT: Final = Scalar("I")
LONG: Final = Scalar("q")
ULONG: Final = Scalar("Q")


class Field(NamedTuple):
    offset: int
    size: int


@dataclass_transform()
class Structure:
    """The base of every declared structure. Subclasses are dataclasses.

    `c_type` and `headers` name the declaration in C. `size` is for a structure of which only the first fields are
    declared; the rest is zero. `packed` turns alignment off.
    """

    __slots__ = ()
    c_type: ClassVar[str]
    headers: ClassVar[str]
    size: ClassVar[int]
    fields: ClassVar[dict[str, Field]]
    layout: ClassVar[Struct]
    """Packs and unpacks plain tuples in the order of the fields, for a hot path. An inner structure is bytes there."""
    _alignment: ClassVar[int]
    _inner: ClassVar[dict[int, type["Structure"]]]
    _values: ClassVar[Callable[[Any], Any]]

    def __init_subclass__(cls, *, c_type: str, headers: str, size: int = 0, packed: bool = False) -> None:
        cls.c_type = c_type
        cls.headers = headers
        cls.fields = {}
        cls._inner = {}
        cls._alignment = 1
        codes = "<"
        for index, (name, kind) in enumerate(inspect.get_annotations(cls).items()):
            code, alignment = _code_and_alignment(kind)
            if isinstance(kind, type):
                cls._inner[index] = kind
            if not packed:
                codes += "x" * (-Struct(codes).size % alignment)
                cls._alignment = max(cls._alignment, alignment)
            cls.fields[name] = Field(Struct(codes).size, Struct("<" + code).size)
            codes += code
        end = Struct(codes).size
        cls.size = size or end + -end % cls._alignment
        cls.layout = Struct(f"{codes}{cls.size - end}x")
        getter = attrgetter(*cls.fields)
        cls._values = getter if len(cls.fields) > 1 else lambda instance: (getter(instance),)
        dataclass(cls, unsafe_hash=True)  # hashable, so that an instance can be the default of a field

    def pack(self) -> bytes:
        values = type(self)._values(self)
        if self._inner:
            values = list(values)
            for index in self._inner:
                values[index] = values[index].pack()
        return self.layout.pack(*values)

    @classmethod
    def unpack(cls, data: bytes | mmap, offset: int = 0) -> Self:
        """Read the structure at `offset`. Further bytes may follow it."""
        values: Any = cls.layout.unpack_from(data, offset)
        if cls._inner:
            values = list(values)
            for index, kind in cls._inner.items():
                values[index] = kind.unpack(values[index])
        return cls(*values)

    @classmethod
    def unpack_array(cls, data: bytes) -> Iterator[Self]:
        return (cls.unpack(data, offset) for offset in range(0, len(data), cls.size))


def _code_and_alignment(kind: Any) -> tuple[str, int]:
    """Return the format of a field's type in the module `struct`, and its alignment in C."""
    if isinstance(kind, type) and issubclass(kind, Structure):
        return f"{kind.size}s", kind._alignment
    base, detail = get_args(kind)
    return (f"{detail}s", 1) if base is bytes else (detail, Struct("<" + detail).size)
