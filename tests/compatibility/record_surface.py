"""Writes a release's public surface to `surface/`: ``python -m tests.compatibility.record_surface COMMIT``.

Public are the names in any `__all__`, the events, faults and figures of models, whatever docs, notebooks and scenarios
import, and the classes of `sim.world` that these return or hold. So are the options of each command, the keys of
scenarios, and the names of each model's checks, landmarks, roles, mutants, verbs and parameters.

A line names an owner and lists its entries, without those of earlier releases. The owner is a module, ``module.*`` for
its star import, ``module:Class``, or a path with slashes for what is not Python. ``<module:Class`` is a base class.
"""

import argparse
import ast
import inspect
import json
import os
import re
import subprocess
import sys
import tempfile
import textwrap
import warnings
from collections import defaultdict
from collections.abc import Iterator
from contextlib import suppress
from functools import cache, cached_property
from importlib import import_module
from pathlib import Path
from typing import Any

RELEASES = ("09f6f52", "d95b6f8", "a74c390", "1d703a5", "645bf38")
FOLDER = Path(__file__).with_name("surface")
Surface = dict[str, set[str]]

_PACKAGES = ("sim", "models", "reports")
_OPEN_MODULE = re.compile(
    r"models\.[\w.]*(events|\.faults|\.figure|\.oracles|\.analysis|\.figures)|sim\.explore\.(explain|shrunk)"
)
_WORLD_MODULE = re.compile(r"sim\.world\.(?!.*(inode|sync|device|volume))[\w.]+")  # without the inside of a disk
_PYDANTIC_NAMES = ("model_config", "model_post_init")
_IMPORT = re.compile(r"from (?:seedstorm\.)?((?:sim|models|reports)[\w.]*) import (\([^)]*\)|[\w, ]+)")
_REFERENCE = re.compile(r"\b((?:sim|models|reports)(?:\.\w+)+):(\w+)")


def read(release: str) -> Surface:
    lines = (FOLDER / f"{release}.txt").read_text().splitlines()
    return {owner: set(entries) for owner, *entries in map(str.split, lines)}


def is_ours(value: object) -> bool:
    return str(getattr(value, "__module__", "")).partition(".")[0] in _PACKAGES


def function_of(member: object) -> Any:
    """Return the function behind a method or property, or else the member."""
    if isinstance(member, cached_property):
        return member.func
    return getattr(member, "fget", None) or getattr(member, "__func__", member)


def parameters_of(value: Any, *, is_method: bool = False) -> list[inspect.Parameter] | None:
    """Return None for what has no signature."""
    if isinstance(value, type) and hasattr(value, "model_rebuild"):
        value.model_rebuild()  # pydantic makes the signature with the validator, which faults defer
    try:
        return list(inspect.signature(value).parameters.values())[is_method:]
    except (TypeError, ValueError):
        return None


@cache
def declared_in(cls: type) -> set[str]:
    """Return the names that a class defines, annotates, or assigns to `self`."""
    names = {*vars(cls), *vars(cls).get("__annotations__", ())}
    for member in map(function_of, list(vars(cls).values())):
        if inspect.isfunction(member) and is_ours(member):
            with suppress(OSError, SyntaxError):
                for node in ast.walk(ast.parse(textwrap.dedent(inspect.getsource(member)))):
                    match node:
                        case ast.Attribute(ast.Name("self"), name, ast.Store()):
                            names.add(name)
    return {name for name in names if not name.startswith("_") and name not in _PYDANTIC_NAMES}


def option_names(verb: str) -> set[str]:
    """Return the options of a command, and each choice as ``--option=choice``."""
    parser = argparse.ArgumentParser(add_help=False)
    import_module(f"sim.commands.{verb}").options(parser)
    names = {option for action in parser._actions for option in action.option_strings}
    return names | {
        f"{option}={choice}"
        for action in parser._actions
        for option in action.option_strings
        for choice in action.choices or ()
    }


def key_paths(schema: dict[str, Any], definitions: dict[str, Any], path: str = "") -> Iterator[str]:
    """Yield the dotted keys of a JSON Schema, and each choice as ``key=choice``."""
    if name := schema.get("$ref", "").rpartition("/")[2]:
        schema = definitions.get(name, {})
        definitions = {other: value for other, value in definitions.items() if other != name}  # ends recursion
    choices = schema.get("enum", [schema["const"]] if "const" in schema else ())
    yield from (f"{path}={choice}".replace(" ", "+") for choice in choices)
    for key, inner in schema.get("properties", {}).items():
        yield (dotted := f"{path}.{key}".lstrip("."))
        yield from key_paths(inner, definitions, dotted)
    for inner in (*schema.get("anyOf", ()), schema.get("items"), schema.get("additionalProperties")):
        if isinstance(inner, dict):
            yield from key_paths(inner, definitions, path)


def vocabulary() -> Surface:
    """Return the names that scenarios and command lines use."""
    find = import_module("sim.model")
    words = {f"command/{verb}": option_names(verb) for verb in import_module("sim.cli").VERBS}
    schema = import_module("sim.scenario.jsonschema").schema()
    for key, inner in schema["properties"].items():
        words[f"scenario/{key}"] = {key, *key_paths(inner, schema["$defs"])}
    words["history/specs"] = set(import_module("sim.checks").SPECS)
    for name in (*find.model_names(), "models.stack:ORGANISATIONS", "models.stack:REPLICATED_STORE"):
        model = find.find_model(name)
        for category in ("checks", "landmarks", "roles", "mutants"):
            words[f"model/{name}/{category}"] = set(getattr(model, category))
        words[f"model/{name}/aliases"] = set(getattr(model, "aliases", ()))
        words[f"model/{name}/verbs"] = set(model.all_verbs if hasattr(model, "all_verbs") else model.words)
        schema = model.parameters.model_json_schema()
        words[f"model/{name}/parameters"] = set(key_paths(schema, schema.get("$defs", {})))
    return words


def _entry(name: str, value: Any, *, is_method: bool = False) -> str:
    """Format a name, with its signature if it has one: ``call(to,request,*,timeout=)``."""
    callable_ = is_ours(value) and (inspect.isfunction(value) or inspect.isclass(value))
    parameters = parameters_of(value, is_method=is_method) if callable_ else None
    if parameters is None:
        return name
    bare = [p.replace(annotation=p.empty, default=p.empty if p.default is p.empty else 0) for p in parameters]
    return name + str(inspect.Signature(bare)).replace("=0", "=").replace(" ", "")


def _public_names() -> Surface:
    names: Surface = defaultdict(set)
    for file in sorted(file for package in _PACKAGES for file in Path(package).rglob("*.py")):
        module = ".".join(file.with_suffix("").parts).removesuffix(".__init__")
        if re.search(r"^__all__", file.read_text(), re.MULTILINE):
            names[module] |= set(import_module(module).__all__)
        elif _OPEN_MODULE.fullmatch(module):
            defined = vars(import_module(module)).items()
            names[module] |= {name for name, value in defined if getattr(value, "__module__", "") == module}
        if module in names and (fallback := vars(sys.modules[module]).get("__getattr__")):
            names[module] |= set(inspect.getclosurevars(fallback).nonlocals.get("new_names", ()))  # already deprecated
    texts = [Path("README.md"), *(file for top in ("docs", "notebooks", "scenarios") for file in Path(top).rglob("*"))]
    for file in texts:
        if file.suffix in (".md", ".py", ".yaml"):
            text = file.read_text()
            for module, imported in _IMPORT.findall(text) + _REFERENCE.findall(text):
                with suppress(ImportError):
                    words = re.findall(r"\w+", re.sub(r" as \w+", "", imported))
                    names[module] |= {word for word in words if hasattr(__import__(module, fromlist=[word]), word)}
    return names


def _results(value: Any) -> Iterator[type]:
    """Yield our classes that a function returns, or that the public members of a class hold or return."""
    annotations = [(value, getattr(value, "__annotations__", {}).get("return"))]
    for cls in filter(is_ours, getattr(value, "__mro__", ())):
        annotations += [(cls, hint) for name, hint in vars(cls).get("__annotations__", {}).items() if name[0] != "_"]
        members = (function_of(member) for name, member in vars(cls).items() if name[0] != "_")
        annotations += [(cls, m.__annotations__.get("return")) for m in members if inspect.isfunction(m)]
    for owner, hint in annotations:
        text = hint.__name__ if type(hint) is not type(list[int]) and inspect.isclass(hint) else str(hint)
        for word in re.findall(r"\b[A-Z]\w+", text):
            found = vars(sys.modules[owner.__module__]).get(word)
            if inspect.isclass(found) and is_ours(found):
                yield found


def _python_surface() -> Surface:
    surface: Surface = defaultdict(set)
    paths: dict[Any, str] = {}
    for module, names in sorted(_public_names().items(), key=lambda item: (item[0].count("."), item[0])):
        exported = getattr(import_module(module), "__all__", ())
        for name in sorted(name for name in names if not name.startswith("_")):
            value = getattr(__import__(module, fromlist=[name]), name)
            path = f"{module}:{name}"
            is_first = callable(value) and is_ours(value) and paths.setdefault(value, path) == path
            surface[module + ".*" * (name in exported)].add(_entry(name, value) if is_first else name)
    classes = {cls: path for cls, path in paths.items() if inspect.isclass(cls)}
    waiting = list(paths)
    while waiting:
        for cls in _results(waiting.pop()):
            if cls not in classes and _WORLD_MODULE.fullmatch(cls.__module__):
                classes[cls] = f"{cls.__module__}:{cls.__qualname__}"
                waiting.append(cls)
    return surface | {path: set(_members(cls, classes)) for cls, path in classes.items()}


def _members(cls: type, public: dict[type, str]) -> Iterator[str]:
    """Yield the public base classes, and the members that the class does not inherit from them."""
    bases = [base for base in cls.__bases__ if base in public and base.__module__ != "sim.world.message"]
    yield from (f"<{public[base]}" for base in bases)
    inherited = {base for other in cls.__mro__[1:] if other in public for base in other.__mro__}
    for name in {name for base in cls.__mro__ if is_ours(base) and base not in inherited for name in declared_in(base)}:
        member = inspect.getattr_static(cls, name, None)
        is_function = inspect.isfunction(member) or isinstance(member, classmethod | staticmethod)
        yield _entry(name, function_of(member) if is_function else None, is_method=not isinstance(member, staticmethod))


def record(release: str) -> None:
    """Unpack a commit, and run this file there."""
    with tempfile.TemporaryDirectory() as folder:
        archive = subprocess.run(["git", "archive", release], check=True, capture_output=True).stdout
        subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
        environment = os.environ | {"PYTHONPATH": folder}
        printed = subprocess.check_output([sys.executable, "-P", __file__], cwd=folder, env=environment)
    earlier = [read(other) for other in RELEASES[: RELEASES.index(release)]]
    lines = []
    for owner, entries in sorted(json.loads(printed).items()):
        new = set(entries).difference(*(surface.get(owner, ()) for surface in earlier))
        lines += [" ".join([owner, *sorted(new)]) + "\n"] if new else []
    (FOLDER / f"{release}.txt").write_text("".join(lines))


if __name__ == "__main__":
    warnings.simplefilter("ignore", DeprecationWarning)
    if sys.argv[1:]:
        record(sys.argv[1])
    else:
        json.dump(_python_surface() | vocabulary(), sys.stdout, default=sorted)
