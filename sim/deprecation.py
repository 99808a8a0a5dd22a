"""Keeps renamed Python names working. An old name leads to the new one and issues a DeprecationWarning."""

import re
import sys
import warnings
from collections.abc import Callable, Mapping, Sequence
from functools import wraps
from inspect import iscoroutinefunction
from pkgutil import resolve_name
from typing import Any, TypeVar

__all__ = [
    "AliasedDict",
    "Renamed",
    "RenamedAttribute",
    "adopt_old_overrides",
    "current_trace_name",
    "keep_old_names",
    "keep_old_overrides",
    "keep_trace_names",
    "renamed_arguments",
    "traced_as",
    "warn_renamed",
]

T = TypeVar("T")
C = TypeVar("C", bound=Callable[..., Any])

_RENAMED_IN_TRACES: dict[str, dict[str, str]] = {}
"""Old name of a task or timer -> module -> current name."""


def warn_renamed(old: str, new: str) -> None:
    """Warn about an old name. The warning points two frames up, at the code that used the name."""
    warnings.warn(f"{old!r} is deprecated, use {new!r}", DeprecationWarning, stacklevel=3)


def keep_old_names(module_name: str, /, **new_names: str) -> None:
    """Keep old names importable from a module: ``keep_old_names(__name__, Old="New")``.

    A new name is an attribute of the same module, or ``package.module:Name``. The function installs the module's
    `__getattr__` at run time, so type checkers still report the old names.
    """
    module = sys.modules[module_name]
    fallback = vars(module).get("__getattr__")

    def get(name: str) -> object:
        if name in new_names:
            new = new_names[name]
            warn_renamed(name, new)
            prefix = "seedstorm." if re.match(r"(sim|models|reports)[.:]", new) else ""
            return resolve_name(prefix + new) if ":" in new else getattr(module, new)
        if fallback is None:
            raise AttributeError(f"module {module_name!r} has no attribute {name!r}")
        return fallback(name)

    vars(module)["__getattr__"] = get


class Renamed:
    """The old name of a method or attribute, in a class body: ``elapsed = Renamed("monotonic")``."""

    def __init__(self, new: str) -> None:
        self._new = new

    def __set_name__(self, owner: type, name: str) -> None:
        self._owner, self._old = owner, name

    def __get__(self, instance: object, owner: type) -> Any:
        if instance is None:
            return self
        warn_renamed(self._old, self._new)
        # Prefer the member of the class that declares this alias. A subclass that was written before the renaming
        # might use the new name for something else.
        member: Any = vars(self._owner).get(self._new)
        if hasattr(member, "__get__") and self._new not in getattr(self._owner, "__dataclass_fields__", ()):
            return member.__get__(instance, owner)
        return getattr(instance, self._new)


class RenamedAttribute(Renamed):
    """Like `Renamed`, but an assignment to the old name also sets the new one."""

    def __set__(self, instance: object, value: object) -> None:
        warn_renamed(self._old, self._new)
        setattr(instance, self._new, value)


def keep_old_overrides(cls: type, new_names: Mapping[str, str]) -> None:
    """Let a class override renamed members under either name. Call this for the base class and for each subclass.

    Both names then refer to the same member, so `super()` works with either. A class gets a warning only if it
    overrides an old name.
    """
    for old, new in new_names.items():
        members = next(vars(base) for base in cls.__mro__ if old in vars(base) or new in vars(base))
        if new not in members:
            warn_renamed(old, new)
            setattr(cls, new, members[old])
        elif old not in members:
            setattr(cls, old, members[new])


def adopt_old_overrides(cls: type, /, **new_names: str) -> None:
    """Let a subclass override members that its base declares as `Renamed`. Call this in `__init_subclass__`.

    If the subclass overrides the old name, the override takes effect under the new name. If it overrides the new name,
    the old name refers to that override.
    """
    members = vars(cls)
    for old, new in new_names.items():
        if old in members and new not in members:
            warn_renamed(old, new)
            setattr(cls, new, members[old])
        if new in members:
            alias = RenamedAttribute(new)
            alias.__set_name__(cls, old)
            setattr(cls, old, alias)


def renamed_arguments(**new_names: str) -> Callable[[C], C]:
    """Let a function or a class accept the old names of keyword arguments: ``@renamed_arguments(old="new")``."""

    def decorate(target: Any) -> Any:
        if isinstance(target, type):
            setattr(target, "__init__", decorate(vars(target)["__init__"]))  # noqa: B010
            return target

        @wraps(target)
        def call(*args: object, **kwargs: object) -> object:
            if not kwargs:
                return target(*args)
            for old, new in new_names.items():
                if old in kwargs:
                    warn_renamed(old, new)
                    kwargs[new] = kwargs.pop(old)
            return target(*args, **kwargs)

        return call

    return decorate


class AliasedDict(dict[str, T]):
    """A dict whose entries can also be looked up by their old keys. Iteration gives the current keys only."""

    def __init__(self, entries: Mapping[str, T], aliases: Mapping[str, str]) -> None:
        super().__init__(entries)
        self._aliases = {old: new for old, new in aliases.items() if new in entries}

    def __missing__(self, key: str) -> T:
        new = self._aliases[key]
        warn_renamed(key, new)
        return self[new]

    def __contains__(self, key: object) -> bool:
        return super().__contains__(key) or key in self._aliases

    def get(self, key: str, default: Any = None) -> Any:
        if not super().__contains__(key) and key in self._aliases:
            warn_renamed(key, self._aliases[key])
            key = self._aliases[key]
        return super().get(key, default)


def traced_as(old: str) -> Callable[[C], C]:
    """Let a renamed coroutine function or timer callback keep its old name, such as ``Class.method``, in traces.

    A new name would change the run's fingerprint, which is the hash of its trace. On a renamed class, the decorator
    covers all coroutine methods.
    """

    def decorate(target: C) -> C:
        if isinstance(target, type):
            for member in filter(iscoroutinefunction, vars(target).values()):
                if member.__qualname__ == member.__code__.co_qualname:
                    traced_as(f"{old}.{member.__name__}")(member)
            return target
        target.__qualname__, target.__name__ = old, old.rpartition(".")[2]
        code = target.__code__
        traced, current = (old, code.co_qualname) if iscoroutinefunction(target) else (target.__name__, code.co_name)
        _RENAMED_IN_TRACES.setdefault(traced, {})[target.__module__] = current
        return target

    return decorate


def keep_trace_names(old_names: Mapping[Callable[..., Any], str]) -> None:
    """Apply `traced_as` to several classes and functions, so that a package can list its old names in one place."""
    for target, old in old_names.items():
        traced_as(old)(target)


def current_trace_name(name: str, packages: Sequence[str]) -> str:
    """Translate the name of a task or timer in a trace to its current name in the source of `packages`.

    Return `name` itself if it was not renamed, or if several current names match.
    """
    found = {new for module, new in _RENAMED_IN_TRACES.get(name, {}).items() if module.startswith(tuple(packages))}
    return found.pop() if len(found) == 1 else name
