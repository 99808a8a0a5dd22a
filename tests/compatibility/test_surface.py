"""Every name, member, argument, option and key of a release still works. `record_surface.py` wrote the lists."""

import inspect
import re
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path
from typing import Any

import pytest

from sim.deprecation import Renamed, without_old_arguments
from sim.model import find_model
from tests.compatibility.record_surface import RELEASES, declared_in, function_of, parameters_of, read, vocabulary

pytestmark = pytest.mark.filterwarnings("ignore:'.*' is deprecated, use:DeprecationWarning")

ROOT = Path(__file__).parents[2]
MISSING = object()
REORDERED = re.compile(r"(Parts|Run)\(")
"""These records gained fields in the middle between the releases. Positional arguments follow the later release."""


def find(path: str) -> Any:
    module, _, name = path.partition(":")
    try:
        return getattr(__import__(module, fromlist=[name]), name, MISSING)
    except ImportError:
        return MISSING


def old_keywords(value: Any) -> dict[str, str]:
    """Return what the wrapper of `renamed_arguments` really translates, whatever a table says."""
    if inspect.isclass(value):
        value = value.__new__ if issubclass(value, tuple) else value.__init__
    inner = without_old_arguments(value)
    return {} if inner is value else old_keywords(inner) | inspect.getclosurevars(value).nonlocals["new_names"]


def accepts(value: Any, entry: str, *, is_method: bool = False, in_order: bool = True) -> bool:
    """Whether the calls that the recorded signature allowed still work, with the same meaning."""
    parameters = parameters_of(value, is_method=is_method)
    if parameters is None:
        return False
    signature, renamed = inspect.Signature(parameters), old_keywords(value)
    words = [word for word in entry.partition("(")[2].rstrip(")").split(",") if word]
    words = [word for word in words if not (word.startswith("_") and word.endswith("="))]  # private fields
    current = {word: renamed.get(word.rstrip("="), word.rstrip("=")) for word in words if word[0] not in "*/"}
    by_position = words[: next((at for at, word in enumerate(words) if word[0] == "*"), len(words))]
    positional = [current[word] for word in by_position if word != "/"]
    only_positional = positional[: words.index("/")] if "/" in words else []
    named = {word: name for word, name in current.items() if name not in only_positional}
    try:
        signature.bind(*only_positional, **dict.fromkeys(named.values()))
        signature.bind(*only_positional, **{name: None for word, name in named.items() if not word.endswith("=")})
        bound = signature.bind_partial(*positional).arguments
    except TypeError:
        return False
    starred = {word.count("*") for word in words if word[0] == "*" and word != "*"}
    return starred <= {str(each).partition(":")[0].count("*") for each in parameters} and (
        not in_order or all(bound.get(name) == name for name in positional if name not in only_positional)
    )


def has_member(cls: type, entry: str) -> bool:
    if entry.startswith("<"):
        return find(entry[1:]) in cls.__mro__
    name = entry.partition("(")[0]
    member = inspect.getattr_static(cls, name, MISSING)
    if isinstance(member, Renamed):
        name, member = member.new, inspect.getattr_static(cls, member.new, MISSING)
    if "(" in entry:
        return accepts(function_of(member), entry, is_method=not isinstance(member, staticmethod))
    return member is not MISSING or any(name in declared_in(base) for base in cls.__mro__)


def broken_entries(owner: str, entries: set[str], release: str) -> Iterator[str]:
    if ":" in owner:
        cls = find(owner)
        yield from (entry for entry in entries if cls is MISSING or not has_member(cls, entry))
        return
    starred: dict[str, Any] = {}
    if owner.endswith(".*"):
        exec(f"from {owner[:-2]} import *", starred)
    for entry in entries:
        name = entry.partition("(")[0]
        value = starred.get(name, MISSING) if starred else find(f"{owner}:{name}")
        in_order = release != RELEASES[0] or not REORDERED.match(entry)
        if value is MISSING or ("(" in entry and not accepts(value, entry, in_order=in_order)):
            yield entry


@pytest.mark.parametrize("release", RELEASES)
def test_released_python_names_work(release: str) -> None:
    surface = {owner: entries for owner, entries in read(release).items() if "/" not in owner}
    broken = [f"{owner} {entry}" for owner in surface for entry in broken_entries(owner, surface[owner], release)]
    assert not broken, "\n".join(sorted(broken))


def test_released_options_keys_and_names_in_scenarios_work() -> None:
    current, broken = vocabulary(), []
    for release in RELEASES:
        for owner, entries in read(release).items():
            if "/" in owner:
                aliases = find_model(owner.split("/")[1]).aliases if owner.startswith("model/") else {}
                known = {*current.get(owner, ())}
                broken += [f"{owner} {entry}" for entry in entries - known if aliases.get(entry) not in known]
    assert not broken, "\n".join(sorted(broken))


@pytest.mark.parametrize(
    ("entry", "expected"),
    [
        ("f(a,b=,*,c=)", True),
        ("f(a)", True),
        ("f(a,gone=)", False),
        ("f(a=)", False),
        ("f(b,a)", False),
        ("f(a,b=,c=)", False),
        ("f(a,*rest)", False),
        ("f()", False),
    ],
)
def test_a_changed_signature_is_noticed(entry: str, expected: bool) -> None:
    assert accepts(lambda a, b=0, *, c=0: None, entry) is expected


@pytest.mark.parametrize(
    "package", ["sim", "reports", *sorted(f"models.{file.parent.name}" for file in ROOT.glob("models/*/aliases.py"))]
)
def test_every_entry_of_a_table_leads_to_something(package: str) -> None:
    tables = vars(import_module(f"{package}.aliases"))
    for key in (*tables.get("TRACED_AS", ()), *tables.get("RENAMED", ())):
        relative, _, path = key.partition(":")
        target: Any = import_module(f"{package}.{relative}".rstrip("."))
        for part in filter(None, path.split(".")):
            target = getattr(target, part)
        for old, new in tables.get("RENAMED", {}).get(key, {}).items():
            if inspect.ismodule(target):
                assert old not in vars(target), key
                assert hasattr(target, old), key
            elif inspect.isclass(target):
                assert has_member(target, old), (key, old)
            elif callable(target):
                assert new in inspect.signature(target).parameters, (key, old)


def test_old_names_are_declared_only_in_the_tables() -> None:
    declaration = re.compile(r"Renamed(Attribute)?\(|keep_old_|adopt_old_|renamed_arguments|traced_as|keep_trace_names")
    files = (file for package in ("sim", "models", "reports") for file in (ROOT / package).rglob("*.py"))
    assert [file for file in files if declaration.search(file.read_text())] == [ROOT / "sim" / "deprecation.py"]
