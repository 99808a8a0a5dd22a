"""Makes the default hash deterministic in a simulated program, so that sets iterate in the same order in every run.

Python hashes an object by its address. Here an object gets a serial number when it is first hashed, and that number is
its hash. Each class numbers its instances separately.
"""

import builtins
import weakref
from abc import ABCMeta
from typing import Any

from sim.programs.child.type_patching import set_c_type_hash

_serials: dict[int, tuple[int, object]] = {}
"""id of an object -> (serial number, weak reference that removes the entry)."""
_counts: dict[int, tuple[int, type]] = {}
"""id of a class -> (last serial number, the class). The reference keeps the class alive, so its id stays unique."""
_default_hash = object.__hash__
_real_build_class = builtins.__build_class__


def serial_hash(obj: object) -> int:
    """Return the object's serial number. Objects that do not support weak references keep the default hash."""
    key = id(obj)
    entry = _serials.get(key)
    if entry is not None:
        return entry[0]
    try:
        reference = weakref.ref(obj, lambda _: _serials.pop(key, None))
    except TypeError:
        return _default_hash(obj)
    cls = type(obj)
    serial = _counts.get(id(cls), (0, cls))[0] + 1
    _counts[id(cls)] = (serial, cls)
    _serials[key] = (serial, reference)
    return serial


class SerialHash:
    """A mixin that is added as the last base class of every class that would otherwise hash by address.

    Setting `__hash__` directly on a class would not work: `dataclass` would take it for the user's own method.
    """

    __slots__ = ()
    __hash__ = serial_hash


def _build_class(body: Any, name: str, /, *bases: Any, **kwargs: Any) -> Any:
    """Replace `builtins.__build_class__`, which executes `class` statements."""
    if kwargs.get("metaclass", type) in _PLAIN_METACLASSES and all(map(_hashes_by_address, bases)):
        bases = (*(base for base in bases if base is not object), SerialHash)
    return _real_build_class(body, name, *bases, **kwargs)


_PLAIN_METACLASSES = (type, ABCMeta)


def _hashes_by_address(base: Any) -> bool:
    """Whether a base class, possibly generic, inherits `object.__hash__` and can be combined with a mixin."""
    cls = getattr(base, "__origin__", base)
    plain = type(cls) in _PLAIN_METACLASSES and not getattr(cls, "_is_protocol", False)
    return plain and cls.__hash__ is _default_hash


def install() -> None:
    """Apply serial hashes to all classes that are defined from now on."""
    builtins.__build_class__ = _build_class


def patch_asyncio() -> None:
    """Apply serial hashes to tasks and futures, which are implemented in C."""
    import asyncio

    set_c_type_hash(asyncio.Future, serial_hash)
    set_c_type_hash(asyncio.Task, serial_hash)
