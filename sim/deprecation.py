"""Keeps renamed things working under their old names. Using an old name issues a DeprecationWarning.

A package lists its old names in `aliases.py`, and ends its `__init__.py` with ``install_aliases(__name__)``. The tables
are described in docs/extending.md. `import sim` loads this file, so it imports nothing slow.
"""

import sys
import warnings
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from enum import Enum
from functools import partial, wraps
from importlib import import_module
from importlib.machinery import ModuleSpec
from itertools import pairwise
from types import CodeType, FunctionType, ModuleType, SimpleNamespace
from typing import Any, TypeVar, cast

__all__ = [
    "AliasedDict",
    "Renamed",
    "RenamedAttribute",
    "adopt_old_overrides",
    "current_trace_name",
    "install_aliases",
    "keep_old_names",
    "keep_old_overrides",
    "keep_trace_names",
    "renamed_arguments",
    "traced_as",
    "warn_renamed",
]

T = TypeVar("T")
C = TypeVar("C", bound=Callable[..., Any])

_CO_VARARGS, _CO_VARKEYWORDS, _CO_COROUTINE = 0x04, 0x08, 0x80  # as in `inspect`, which is slow to import
_MISSING: Any = object()

_PACKAGES: set[str] = set()
"""The packages with a table. Their code uses only current names."""
_MOVED: dict[str, str] = {}
"""Old module or package -> current one, by their full names."""
_RENAMED_IN_TRACES: dict[str, dict[str, str]] = {}
"""Old name of a task or timer -> module -> current name."""


def warn_renamed(old: str, new: str) -> None:
    """Warn about an old name. The warning points at the nearest caller that is not part of this mechanism."""
    frame, level = sys._getframe(1), 2
    while frame.f_back and (
        level == 2 or frame.f_globals is globals() or frame.f_code.co_name in ("__init_subclass__", "__new__")
    ):
        frame, level = frame.f_back, level + 1
        while frame.f_back and frame.f_code.co_filename.startswith("<frozen importlib"):  # `warn` does not count these
            frame = frame.f_back
    warnings.warn(f"{old!r} is deprecated, use {new!r}", DeprecationWarning, stacklevel=level)


# Tables


def install_aliases(package: str) -> None:
    """Apply the tables of the package's `aliases.py`: to each module now, or when it is imported."""
    tables = vars(import_module(".aliases", package))
    _PACKAGES.add(package)
    _keep_old_modules(package, tables.get("MOVED", {}))
    waiting: dict[str, list[Callable[[], None]]] = {}
    for table, apply in (("TRACED_AS", _apply_trace_name), ("RENAMED", _apply_renames)):
        for key, value in tables.get(table, {}).items():
            relative, _, path = key.partition(":")
            module = f"{package}.{relative}".rstrip(".")
            waiting.setdefault(module, []).append(partial(apply, module, path, value))

    class Package(ModuleType):
        """Notices a new submodule, which the import system binds to its parent. No import hook can bypass this."""

        def __setattr__(self, name: str, value: object) -> None:
            super().__setattr__(name, value)
            if isinstance(value, ModuleType) and value.__name__ == f"{self.__name__}.{name}":
                loaded(value.__name__)

        def __reduce__(self) -> tuple[Any, ...]:
            return import_module, (self.__name__,)

    def loaded(name: str) -> None:
        for step in waiting.pop(name, ()):
            step()
        below = [module.removeprefix(f"{name}.") for module in list(waiting) if module.startswith(f"{name}.")]
        if below:
            sys.modules[name].__class__ = Package
        for child in dict.fromkeys(module.partition(".")[0] for module in below):
            if isinstance(vars(sys.modules[name]).get(child), ModuleType):
                loaded(f"{name}.{child}")

    loaded(package)


def _locate(module: str, path: str) -> tuple[Any, str]:
    """Return the module or class that defines `path`, and the last part of `path`."""
    owner, _, name = path.rpartition(".")
    return getattr(sys.modules[module], owner) if owner else sys.modules[module], name


def _apply_trace_name(module: str, path: str, old: str) -> None:
    traced_as(old)(getattr(*_locate(module, path)))


def _apply_renames(module: str, path: str, new_names: Mapping[str, str]) -> None:
    if not path:
        keep_old_names(module, **new_names)
        return
    owner, name = _locate(module, path)
    target = vars(owner)[name]
    if isinstance(target, type):
        _keep_old_members(target, new_names)
        return
    adapted = AliasedDict(target, new_names) if isinstance(target, Mapping) else renamed_arguments(**new_names)(target)
    setattr(owner, name, adapted)
    while isinstance(owner, ModuleType) and (module := module.rpartition(".")[0]):
        if vars(sys.modules[module]).get(name) is target:  # a package exports it
            setattr(sys.modules[module], name, adapted)


# Moved modules


def current_module(name: str) -> str:
    """Return the module that holds what module `name` held. That is `name` itself, unless it has moved."""
    old = name
    while old and old not in _MOVED:
        old = old.rpartition(".")[0]
    return _MOVED[old] + name.removeprefix(old) if old else name


def old_modules(name: str) -> list[str]:
    """Return the former names of a module. There are several if modules were merged."""
    found = (old + name.removeprefix(new) for old, new in _MOVED.items() if f"{name}.".startswith(f"{new}."))
    return [old for old in found if current_module(old) == name]


class _MovedFinder:
    """Imports a moved module under its old name. It precedes the path finder, which would load a second copy."""

    def find_spec(self, name: str, _path: object = None, _target: object = None) -> ModuleSpec | None:
        if (new := current_module(name)) == name:
            return None
        from importlib.util import find_spec

        try:
            spec = find_spec(new)
        except ModuleNotFoundError:
            return None
        if spec is None:
            return None
        is_package = spec.submodule_search_locations is not None or any(old.startswith(f"{name}.") for old in _MOVED)
        return ModuleSpec(name, cast("Any", self), is_package=is_package)

    def create_module(self, spec: ModuleSpec) -> None:
        """Let Python create an empty module."""

    def exec_module(self, module: ModuleType) -> None:
        """An old module is the current one. An old package only forwards to it, because its members may have parted."""
        old, new = module.__name__, current_module(module.__name__)
        warn_renamed(old, new)
        current = import_module(new)
        if not hasattr(module, "__path__"):
            sys.modules[old] = current
            return

        def get(name: str) -> object:
            if name == "__all__":
                return getattr(current, name, [each for each in vars(current) if not each.startswith("_")])
            if name.startswith("__"):
                raise AttributeError(f"module {old!r} has no attribute {name!r}")
            return _import(f"{old}.{name}") if f"{old}.{name}" in _MOVED else getattr(current, name)

        vars(module)["__getattr__"] = get


def _import(name: str) -> ModuleType:
    __import__(name)  # a warning would point at `import_module`
    return sys.modules[name]


def _keep_old_modules(package: str, moved: Mapping[str, str]) -> None:
    """Make the old modules importable, and attributes of the package as they were once it had loaded them."""
    if not moved:
        return
    if not _MOVED:
        sys.meta_path.insert(0, _MovedFinder())
    _MOVED.update({f"{package}.{old}": f"{package}.{new}" for old, new in moved.items()})
    namespace = vars(sys.modules[package])
    fallback = namespace.get("__getattr__")

    def get(name: str) -> object:
        if name in moved and name not in namespace.get("__all__", ()):
            return _import(f"{package}.{name}")
        if fallback is None:
            raise AttributeError(f"module {package!r} has no attribute {name!r}")
        return fallback(name)

    namespace["__getattr__"] = get


# Names in modules


class _Listed(str):
    """An old name in `__all__`. ``import *`` asks for this very object, and gets no warning."""


def keep_old_names(module_name: str, /, **new_names: str) -> None:
    """Keep old names importable from a module: ``keep_old_names(__name__, Old="New")``.

    A new name is an attribute of the same module, or ``package.module:Name``, where the module may be relative. The
    function installs the module's `__getattr__` at run time, so type checkers still report the old names.
    """
    module = sys.modules[module_name]
    namespace = vars(module)
    fallback = namespace.get("__getattr__")

    def get(name: str) -> object:
        if name not in new_names:
            if fallback is None:
                raise AttributeError(f"module {module_name!r} has no attribute {name!r}")
            return fallback(name)
        home, _, new = new_names[name].rpartition(":")
        if not isinstance(name, _Listed) and sys._getframe(1).f_code.co_name != "_handle_fromlist":
            warn_renamed(name, new_names[name])
        prefix = "seedstorm." if home.partition(".")[0] in ("sim", "models", "reports") else ""
        return getattr(import_module(prefix + home, module.__package__) if home else module, new)

    exported = namespace.get("__all__", [name for name in namespace if not name.startswith("_")])
    namespace["__all__"] = [*(name for name in exported if name not in new_names), *map(_Listed, new_names)]
    namespace["__getattr__"] = get


# Members of classes


class Renamed:
    """An alias for a renamed method or attribute. It resolves to the member of the class that defines the alias.

    ``super().old()`` therefore reaches the base class, and the alias still works if a subclass uses the new name for
    something unrelated.
    """

    def __init__(self, new: str) -> None:
        self.new = new

    def __set_name__(self, owner: type, name: str) -> None:
        self._owner, self._old = owner, name

    def __get__(self, instance: object, owner: type) -> Any:
        if instance is not None:  # introspection reads every name of a class, so that gives no warning
            if self._old in getattr(instance, "__dict__", ()):
                return vars(instance)[self._old]
            warn_renamed(self._old, self.new)
        member = _member(self._owner, self.new)
        if hasattr(member, "__get__"):
            return member.__get__(instance, owner)
        return getattr(owner, self.new, self) if instance is None else getattr(instance, self.new)


class RenamedAttribute(Renamed):
    """Like ``Renamed``, but an assignment to the old name also works: it sets the attribute with the new name."""

    def __set__(self, instance: object, value: object) -> None:
        current = getattr(instance, self.new, _MISSING)
        is_plain_data = isinstance(value, int | float | str | bytes | list | dict | set | tuple)
        if is_plain_data and (current is _MISSING or _has_table(type(current))):
            vars(instance)[self._old] = value  # this can't replace a component, so a subclass has reused the name
        else:
            warn_renamed(self._old, self.new)
            setattr(instance, self.new, value)


def _has_table(cls: type) -> bool:
    return any(f"{cls.__module__}.".startswith(f"{package}.") for package in _PACKAGES)


def _member(cls: type, name: str) -> Any:
    """Return a member of a class without binding it. The default of a dataclass field is not a member."""
    if name in getattr(cls, "__dataclass_fields__", ()):
        return _MISSING
    return next((vars(base)[name] for base in cls.__mro__ if name in vars(base)), _MISSING)


def _function(member: object) -> FunctionType | None:
    member = without_old_arguments(getattr(member, "__func__", member))
    return member if isinstance(member, FunctionType) else None


def _add_alias(cls: type, old: str, new: str) -> None:
    alias = Renamed(new) if _function(_member(cls, new)) else RenamedAttribute(new)
    alias.__set_name__(cls, old)
    setattr(cls, old, alias)


def _keep_old_members(cls: Any, new_names: Mapping[str, str]) -> None:
    """Let users read, assign, call and override members by their old names, and pass fields to the constructor."""
    for old, new in new_names.items():
        _add_alias(cls, old, new)
    fields = getattr(cls, "_fields" if issubclass(cls, tuple) else "__dataclass_fields__", ())
    if old_fields := {old: new for old, new in new_names.items() if new in fields}:
        renamed_arguments(**old_fields)(cls)
    own_hook = vars(cls).get("__init_subclass__")

    def init_subclass(subclass: Any, /, **options: object) -> None:
        keep_old_overrides(subclass, new_names)  # first, because the class's own hook may collect handlers
        (own_hook.__get__(None, subclass) if own_hook else super(cls, subclass).__init_subclass__)(**options)

    cls.__init_subclass__ = classmethod(init_subclass)
    for existing in _with_subclasses(cls):
        keep_old_overrides(existing, new_names)
        class_vars: set[str] = getattr(existing, "__class_vars__", set())  # pydantic takes the rest for fields
        class_vars.update([old for old, new in new_names.items() if new in class_vars])


def _with_subclasses(cls: type) -> Iterator[type]:
    yield cls
    subclasses: list[type] = type.__subclasses__(cls)
    for subclass in subclasses:
        yield from _with_subclasses(subclass)


def keep_old_overrides(cls: type, new_names: Mapping[str, str]) -> None:
    """Make a method that ``cls`` or its mixins override under the old or the new name take effect under both names."""
    for old, new in new_names.items():
        definers = [base for base in cls.__mro__ if old in vars(base) or new in vars(base)]
        if not definers or (old in vars(definers[0]) and new in vars(definers[0])):
            continue
        members = vars(definers[0])
        inherited = next((vars(base)[new] for base in definers[1:] if new in vars(base)), _MISSING)
        if new in members:
            if _is_override(cls, members[new], inherited, name=new, other_name=old):
                _add_alias(cls, old, new)
        elif isinstance(members[old], Renamed):
            continue
        elif inherited is not _MISSING and _is_override(cls, members[old], inherited, name=old, other_name=new):
            warn_renamed(old, new)
            setattr(cls, new, _accepting_newer_arguments(members[old], inherited))
            _add_alias(cls, old, new)
        elif inherited is _MISSING and any(new in getattr(base, "__annotations__", ()) for base in cls.__mro__):
            warn_renamed(old, new)
            setattr(cls, new, members[old])


def adopt_old_overrides(cls: type, /, **new_names: str) -> None:
    """Like ``keep_old_overrides``, but takes the names as keyword arguments."""
    keep_old_overrides(cls, new_names)


def _is_override(cls: type, member: object, inherited: object, *, name: str, other_name: str) -> bool:
    """Return whether a member overrides a renamed one. Its author may not have known the name, and meant another thing.

    A method is unrelated if it takes other arguments. It is also unrelated if its class calls the inherited method by
    the other name, as in ``def now(self): return self.wall_time() // MS``, unless it calls ``super()`` by its own.
    """
    own, base = _function(member), _function(inherited)
    if base is None:
        return own is None or not isinstance(inherited, property)
    if own is None:
        return callable(member)
    (least, most), (base_least, base_most) = _positional_range(own), _positional_range(base)
    if not isinstance(member, staticmethod) and (least > base_most or most < base_least):
        return False
    if name in own.__code__.co_names and "super" in own.__code__.co_names:
        return True
    members = (value for each in cls.__mro__ if not _has_table(each) for value in vars(each).values())
    functions = filter(None, (_function(getattr(value, "fget", value)) for value in members))
    return not any(_reads_from_self(function.__code__, other_name) for function in functions)


def _positional_range(function: FunctionType) -> tuple[int, int]:
    code = function.__code__
    most = sys.maxsize if code.co_flags & _CO_VARARGS else code.co_argcount
    return code.co_argcount - len(function.__defaults__ or ()), most


def _reads_from_self(code: CodeType, name: str) -> bool:
    if name in code.co_names:
        import dis

        instructions = (each for each in dis.get_instructions(code) if each.opname != "EXTENDED_ARG")
        for first, second in pairwise(instructions):
            loaded = first.argval[-1:] if isinstance(first.argval, tuple) else (first.argval,)  # 3.13 loads in pairs
            if loaded == ("self",) and second.argval == name and second.opname in ("LOAD_ATTR", "LOAD_METHOD"):
                return True
    return any(_reads_from_self(inner, name) for inner in code.co_consts if isinstance(inner, CodeType))


def _accepting_newer_arguments(override: Any, inherited: object) -> object:
    """Let an old override ignore the optional arguments that the method has gained since."""
    base = _function(inherited)
    if base is None or not isinstance(override, FunctionType):
        return override
    code, most = override.__code__, _positional_range(override)[1]
    known = code.co_varnames[: code.co_argcount + code.co_kwonlyargcount]
    newer = () if code.co_flags & _CO_VARKEYWORDS else (base.__kwdefaults__ or {}).keys() - known
    if not newer and most >= _positional_range(base)[1]:
        return override

    @wraps(override)
    def call(*args: object, **kwargs: object) -> object:
        return override(*args[:most], **{name: value for name, value in kwargs.items() if name not in newer})

    return call


def with_current_members(value: T, protocol: type) -> T:
    """Adapt an object that implements a protocol under the old names of its members, without inheriting from it."""
    old_names = {alias.new: old for old, alias in vars(protocol).items() if isinstance(alias, Renamed)}
    if all(hasattr(value, new) for new in old_names) or not all(hasattr(value, old) for old in old_names.values()):
        return value
    for new, old in old_names.items():
        warn_renamed(old, new)
    names = (name for name in vars(protocol) if not name.startswith("_"))
    return cast("T", SimpleNamespace(**{name: getattr(value, old_names.get(name, name)) for name in names}))


# Arguments


def renamed_arguments(**new_names: str) -> Callable[[C], C]:
    """Let a function or a class accept the old names of keyword arguments: ``@renamed_arguments(old="new")``."""

    def decorate(target: Any) -> Any:
        if isinstance(target, type):
            name = "__new__" if issubclass(target, tuple) else "__init__"
            setattr(target, name, decorate(getattr(target, name)))
            return target

        @wraps(target)
        def translate(*args: object, **kwargs: object) -> object:
            if not kwargs:
                return target(*args)
            for old, new in new_names.items():
                if old in kwargs:
                    warn_renamed(old, new)
                    kwargs[new] = kwargs.pop(old)
            return target(*args, **kwargs)

        return translate

    return decorate


def without_old_arguments(function: T) -> T:
    """Undo `renamed_arguments`, for a caller that passes no keywords and can't afford the extra call."""
    wrapper: Any = function
    is_ours = getattr(wrapper, "__globals__", None) is globals() and wrapper.__code__.co_name == "translate"
    return cast("T", wrapper.__wrapped__) if is_ours else function


# Names as data


class RenamedString(str, Enum):  # noqa: UP042 - an Enum only because msgspec encodes no other subclass of str
    """A current name that also equals its old names. It hashes as the current name, so a set knows only that one.

    A comparison gives no warning: it can't tell a test from a search for some other name.
    """

    old_names: tuple[str, ...]
    __hash__ = str.__hash__
    __str__ = str.__str__
    __repr__ = str.__repr__
    __format__ = str.__format__  # type: ignore[assignment]

    def __eq__(self, other: object) -> bool:
        return isinstance(other, str) and (str(other) == str(self) or str(other) in self.old_names)

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __contains__(self, part: object) -> bool:
        return str.__contains__(self, cast("str", part)) or self._has_old_ending(part)

    def endswith(self, suffix: Any, *bounds: Any) -> bool:
        suffixes = suffix if isinstance(suffix, tuple) else (suffix,)
        return str.endswith(self, suffix, *bounds) or any(map(self._has_old_ending, suffixes))

    def startswith(self, prefix: Any, *bounds: Any) -> bool:
        prefixes = prefix if isinstance(prefix, tuple) else (prefix,)
        return str.startswith(self, prefix, *bounds) or any(old in prefixes for old in self.old_names)

    def _has_old_ending(self, part: object) -> bool:
        """Return whether `part` is a whole old name, with or without its system: ``kv/old``, ``/old`` or ``old``."""
        return any(part in (old, (last := old.rpartition("/")[2]), f"/{last}") for old in self.old_names)

    def __reduce_ex__(self, protocol: object) -> tuple[Any, ...]:
        return with_old_names, (str(self), self.old_names)


def with_old_names(name: str, old_names: Iterable[str]) -> str:
    """Return `name` as a string that also equals each of `old_names`."""
    if not (old_names := tuple(old_names)):
        return name
    string = str.__new__(RenamedString, name)
    vars(string).update(_name_=str(name), _value_=str(name), old_names=old_names)
    if yaml := sys.modules.get("yaml.representer"):
        for representer in (yaml.SafeRepresenter, yaml.Representer):
            representer.add_representer(RenamedString, lambda dumper, value: dumper.represent_str(str(value)))
    return string


def aliases_in(names: Iterable[str]) -> dict[str, str]:
    """Return old name -> current name for the names that know their old ones, such as the keys of an AliasedDict."""
    return {old: str(name) for name in names for old in getattr(name, "old_names", ())}


class AliasedDict(dict[str, T]):
    """A dict that also accepts old keys. Iteration yields the current keys, which compare equal to their old keys."""

    def __init__(self, entries: Mapping[str, T], aliases: Mapping[str, str]) -> None:
        self._aliases = {old: new for old, new in aliases.items() if new in entries and old not in set(entries)}
        old_keys: dict[str, list[str]] = {}
        for old, new in self._aliases.items():
            old_keys.setdefault(new, []).append(old)
        super().__init__({with_old_names(key, old_keys.get(key, ())): value for key, value in entries.items()})

    def __missing__(self, key: str) -> T:
        new = self._aliases[key]
        warn_renamed(key, new)
        return self[new]

    def __contains__(self, key: object) -> bool:
        return super().__contains__(key) or key in self._aliases

    def get(self, key: str, default: Any = None) -> Any:
        return self[key] if key in self else default  # noqa: SIM401


# Names in traces


def _is_coroutine_function(value: object) -> bool:
    return isinstance(value, FunctionType) and bool(value.__code__.co_flags & _CO_COROUTINE)


def traced_as(old: str) -> Callable[[C], C]:
    """Let a renamed coroutine function or timer callback keep its old name, such as ``Class.method``, in traces.

    A new name would change the run's fingerprint, which is the hash of its trace. On a renamed class, the decorator
    covers all coroutine methods.
    """

    def decorate(target: C) -> C:
        if isinstance(target, type):
            for member in filter(_is_coroutine_function, vars(target).values()):
                if member.__qualname__ == member.__code__.co_qualname:
                    traced_as(f"{old}.{member.__name__}")(member)
            return target
        target.__qualname__, target.__name__ = old, old.rpartition(".")[2]
        code = target.__code__
        is_task = _is_coroutine_function(target)
        traced, current = (old, code.co_qualname) if is_task else (target.__name__, code.co_name)
        _RENAMED_IN_TRACES.setdefault(traced, {})[target.__module__] = current
        return target

    return decorate


def keep_trace_names(old_names: Mapping[Callable[..., Any], str]) -> None:
    """Apply `traced_as` to several classes and functions."""
    for target, old in old_names.items():
        traced_as(old)(target)


def current_trace_name(name: str, packages: Sequence[str]) -> str:
    """Translate the name of a task or timer in a trace to its current name in the source of `packages`.

    Return `name` itself if it was not renamed, or if several current names match.
    """
    found = {new for module, new in _RENAMED_IN_TRACES.get(name, {}).items() if module.startswith(tuple(packages))}
    return found.pop() if len(found) == 1 else name
