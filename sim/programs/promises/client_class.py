"""Finds the verbs of a client class in its source. Importing it would run the user's code outside a node."""

import ast
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from difflib import SequenceMatcher, get_close_matches
from functools import lru_cache
from importlib.machinery import PathFinder
from importlib.util import find_spec, resolve_name
from pathlib import Path
from typing import NamedTuple

_Function = ast.FunctionDef | ast.AsyncFunctionDef
_NOT_VERBS = ("close", "verify")
_HOOKS = ("_", "draw_", "argument_of_")
_DEPTH_MAX = 20


class ClientClass(NamedTuple):
    """`verbs` has the number of arguments that a scenario gives each operation besides the key."""

    verbs: Mapping[str, int]
    verifies: bool
    has_helper_verify: bool
    """Whether it has a method `verify` that does not take the `history`."""
    may_have_more: bool
    """Whether it has `__getattr__` or a base that the source does not show, and neither `verify` nor a `draw_`."""
    assigned: frozenset[str]
    """The names that it assigns to, which may be methods too."""
    misspelt: str
    """A message about a `verify` or `draw_` that would never be called because of its name, if there is one."""


def read_client_class(entry_point: str) -> ClientClass:
    """Describe the class `module:name` by reading its source code.
    Members that the source does not show are omitted.
    """
    module, _, name = entry_point.partition(":")
    classes = list(_classes(module, name, _DEPTH_MAX))
    members = [member for found in classes if found is not None for member in found.body]
    methods = {member.name: member for member in members if isinstance(member, _Function)}
    verbs = {
        verb: int(f"draw_{verb}" in methods or len(_parameters(method)) > 1 or method.args.vararg is not None)
        for verb, method in methods.items()
        if verb not in _NOT_VERBS and not verb.startswith(_HOOKS) and not _is_property(method)
    }
    verifies = "verify" in methods and _parameters(methods["verify"])[:1] == ["history"]
    assigned = frozenset(
        node.id if isinstance(node, ast.Name) else node.attr
        for member in members
        for node in ast.walk(member)
        if isinstance(node, ast.Name | ast.Attribute) and isinstance(node.ctx, ast.Store)
    )
    has_hooks = verifies or any(f"draw_{verb}" in methods for verb in verbs)
    is_complete = None not in classes and "__getattr__" not in methods
    misspelt = next(_misspelt_hooks(methods, {*methods, *assigned}), "") if is_complete else ""
    has_helper_verify, may_have_more = "verify" in methods and not verifies, not (is_complete or has_hooks)
    return ClientClass(verbs, verifies, has_helper_verify, may_have_more, assigned, misspelt)


def _misspelt_hooks(methods: Mapping[str, _Function], names: set[str]) -> Iterator[str]:
    used = {node.attr for method in methods.values() for node in ast.walk(method) if isinstance(node, ast.Attribute)}
    undrawn = [name for name in methods if not name.startswith((*_HOOKS, *_NOT_VERBS)) and f"draw_{name}" not in names]
    unused = [name for name in methods if name not in used and not name.startswith("_")]
    # A misspelt `verify` comes first, because only that is refused.
    for name in sorted(unused, key=lambda name: -SequenceMatcher(None, name.lower(), "verify").ratio()):
        if name.startswith("draw_") and name.removeprefix("draw_") not in names:
            for verb in get_close_matches(name.removeprefix("draw_"), undrawn):
                yield f"its method `{name}` would never be called; did you mean `draw_{verb}`?"
        is_like_verify = "verify" in name or get_close_matches(name.lower(), ["verify"])
        if is_like_verify and "verify" not in names and _parameters(methods[name]) == ["history"]:
            yield f"its method `{name}` would not get the history; did you mean `verify`?"


def client_verbs(entry_point: str, usual: Mapping[str, int]) -> tuple[Mapping[str, int], Mapping[str, int]]:
    """Return the operations of a workload that has no `mix`, and all operations that the client supports.

    `usual` holds the standard operations of the model's data type.
    """
    found = read_client_class(entry_point)
    own = found.verbs
    may_be_usual = {*own, *found.assigned} >= usual.keys() or found.may_have_more
    return usual if not own or (usual and may_be_usual) else own, {**own, **usual}


def _parameters(method: _Function) -> list[str]:
    """Return the positional parameters without `self`."""
    is_static = any(ast.unparse(decorator) == "staticmethod" for decorator in method.decorator_list)
    return [one.arg for one in (*method.args.posonlyargs, *method.args.args)][0 if is_static else 1 :]


def _is_property(method: _Function) -> bool:
    return any(ast.unparse(decorator).endswith(("property", ".setter")) for decorator in method.decorator_list)


def _classes(module: str, name: str, depth: int) -> Iterator[ast.ClassDef | None]:
    """Yield a class after its bases, and None for each that is not found. The standard library is left out."""
    if module.partition(".")[0] in sys.stdlib_module_names or name == "object":
        return
    path = source_of(module) if depth else None
    yield from [None] if path is None else _classes_in(path, module, name, depth)


def _classes_in(path: Path, module: str, name: str, depth: int) -> Iterator[ast.ClassDef | None]:
    first, _, rest = name.partition(".")
    package = module if path.name == "__init__.py" else module.rpartition(".")[0]
    is_found = False
    for node in _parse(path.read_bytes()):
        if isinstance(node, ast.ClassDef) and node.name == name:
            is_found = True
            for base in reversed(node.bases):
                yield from _classes(module, ast.unparse(base).partition("[")[0], depth - 1)
            yield node
        elif isinstance(node, ast.Import) and rest:
            for alias in node.names:
                if (alias.asname or alias.name) == name.rpartition(".")[0]:
                    is_found = True
                    yield from _classes(alias.name, name.rpartition(".")[2], depth - 1)
        elif isinstance(node, ast.ImportFrom) and node.level <= (len(package.split(".")) if package else 0):
            for alias in node.names:
                if (alias.asname or alias.name) == first:
                    is_found = True
                    source = resolve_name("." * node.level + (node.module or ""), package)
                    yield from _classes(f"{source}.{alias.name}" if rest else source, rest or alias.name, depth - 1)
    if not is_found:
        yield None


def source_of(module: str) -> Path | None:
    folders: Sequence[str] | None = None
    origin = None
    for part in module.split("."):
        spec = PathFinder.find_spec(part, folders)
        if spec is None and folders is None:  # a project that is installed in place may have a finder of its own
            with suppress(ValueError):
                spec = find_spec(part)
        if spec is None:
            return None
        locations = spec.submodule_search_locations
        folders, origin = getattr(locations, "_path", locations) or [], spec.origin
    return Path(origin) if origin and origin.endswith(".py") else None


@lru_cache(maxsize=32)
def _parse(source: bytes) -> Sequence[ast.stmt]:
    try:
        return ast.parse(source).body
    except (SyntaxError, ValueError):  # the node reports it when it imports the module
        return ()
