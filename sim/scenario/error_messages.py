"""Turns pydantic's errors about a scenario file into readable messages with positions and suggestions."""

import types
import typing
from collections.abc import Sequence
from dataclasses import replace
from difflib import get_close_matches

import pydantic
from pydantic_core import ErrorDetails

from sim.output.suggestions import did_you_mean
from sim.scenario.errors import Problem
from sim.scenario.yaml_text import Document, KeyPath

_EXPECTED = {
    "int_type": "a whole number",
    "int_from_float": "a whole number",
    "int_parsing": "a whole number",
    "bool_type": "true or false",
    "string_type": "text",
    "dict_type": "a mapping",
    "model_type": "a mapping",
    "mapping_type": "a mapping",
    "tuple_type": "a list",
    "list_type": "a list",
    "dict_attributes_type": "a mapping",
}

_LISTED_MAX = 10
"""The maximum number of unknown keys in one mapping that are reported separately."""


_FAULT_SYNONYMS = {
    **dict.fromkeys(("restart", "reboot"), "crash"),
    **dict.fromkeys(("stop", "freeze", "hang", "suspend"), "pause"),
    **dict.fromkeys(("delay", "slow", "latency"), "link: {latency: 20ms}"),
    **dict.fromkeys(("drop", "lossy"), "link: {loss: 10%}"),
    **dict.fromkeys(("lie", "liar", "malicious"), "byzantine"),
    **dict.fromkeys(("isolate", "split", "netsplit", "disconnect"), "partition"),
    **dict.fromkeys(("skew", "time"), "clock"),
}
"""Maps the fault names of other tools to Seedstorm's."""
_COMPOSE_KEYS = {"replicas": "nodes", "entrypoint": "command", "healthcheck": "ready", "restart": "supervisor"}


def suggest_fault(word: str, faults: Sequence[str], keys: Sequence[str]) -> str:
    """Return a "did you mean" suffix for an unknown key of a fault entry, or else a list of all faults.

    `keys` are the entry's other valid keys, such as `at` and `for`.
    """
    if word in _FAULT_SYNONYMS:
        return f", did you mean {_FAULT_SYNONYMS[word]!r}? The faults are {', '.join(faults)}"
    matches = get_close_matches(word, (*faults, *keys), 1, 0.7)
    return f", did you mean {matches[0]!r}?" if matches else f"; the faults are {', '.join(faults)}"


def validation_problems(
    error: pydantic.ValidationError, model: type[pydantic.BaseModel], document: Document, file: str, base: KeyPath
) -> list[Problem]:
    """Convert the errors from validating the part of the document at `base`.

    Many unknown keys in one mapping become a single error, because the file is probably not a scenario at all.
    """
    unknown: dict[tuple[int | str, ...], list[ErrorDetails]] = {}
    others = []
    for details in error.errors(include_url=False):
        if details["type"] == "extra_forbidden":
            unknown.setdefault(details["loc"][:-1], []).append(details)
        else:
            others.append(details)
    problems = [_problem(details, model, document, file, base) for details in others]
    for group in unknown.values():
        if len(group) <= _LISTED_MAX:
            problems += [_problem(details, model, document, file, base) for details in group]
            continue
        names = [str(details["loc"][-1]) for details in group[:_LISTED_MAX]]
        first = _problem(group[0], model, document, file, base)
        message = f"{len(group):,} unknown keys: {', '.join(names)} and {len(group) - _LISTED_MAX:,} more"
        problems.append(replace(first, path=first.path.removesuffix(names[0]).rstrip("."), message=message))
    return problems


def _problem(
    details: ErrorDetails, model: type[pydantic.BaseModel], document: Document, file: str, base: KeyPath
) -> Problem:
    path: KeyPath = (*base, *(part for part in details["loc"] if part != "[key]"))
    line, column = document.position(path)
    return Problem(file, line, column, ".".join(map(str, path)), error_message(details, model))


def error_message(details: ErrorDetails, model: type[pydantic.BaseModel]) -> str:
    kind, context, found = details["type"], details.get("ctx", {}), details["input"]
    last = str(details["loc"][-1]) if details["loc"] else ""
    if kind == "extra_forbidden":
        keys = _keys(model, details["loc"][:-1])
        if (own := _COMPOSE_KEYS.get(last)) in keys:
            return f"unknown key, did you mean {own!r}?"
        return f"unknown key{did_you_mean(last, keys)}"
    if kind == "missing":
        return f"missing, expected a key {last!r}"
    if kind == "value_error":
        return str(context.get("error", details["msg"]))
    if isinstance(found, str) and found.isdigit() and (kind in ("int_type", "literal_error")):
        return f"expected a number, found the text {found!r}: write {found} without quotes"
    if kind == "literal_error":
        words = [word.strip(" '") for word in str(context["expected"]).replace(" or ", ",").split(",")]
        return f"found {_describe_value(found)}" + (
            f", expected {' or '.join(words)}"
            if len(words) == 1 or words[0].isdigit()
            else did_you_mean(str(found), words)
        )
    if kind == "model_type" and not details["loc"] and isinstance(found, str) and "nodes" in model.model_fields:
        return f"expected a mapping, found {_describe_value(found)}; to select nodes, write {{nodes: {found[:40]}}}"
    if kind in _EXPECTED:
        return f"expected {_EXPECTED[kind]}, found {_describe_value(found)}"
    return _constraint_message(kind, context, found, details["msg"])


def _constraint_message(kind: str, context: dict[str, object], found: object, message: str) -> str:
    bounds = {
        "greater_than_equal": ("at least", "ge"),
        "greater_than": ("more than", "gt"),
        "less_than_equal": ("at most", "le"),
        "less_than": ("less than", "lt"),
    }
    if kind in bounds:
        words, key = bounds[kind]
        return f"expected {words} {context[key]}, found {_describe_value(found)}"
    if kind == "string_pattern_mismatch":
        return f"expected letters, digits, '-', '_' and '.', found {_describe_value(found)}"
    if kind in ("too_short", "too_long", "missing_argument", "unexpected_positional_argument"):
        return f"expected {'more' if kind == 'too_short' else 'fewer'} entries, found {_describe_value(found)}"
    return f"{message[:1].lower()}{message[1:]}, found {_describe_value(found)}"


def _describe_value(value: object) -> str:
    if isinstance(value, dict):
        return "a mapping"
    if isinstance(value, (list, tuple)):
        return "a list"
    if value is None:
        return "nothing"
    if isinstance(value, bool):
        return "true" if value else "false"
    text = repr(value)
    return text if len(text) <= 60 else text[:57] + "..."


def _keys(model: type[pydantic.BaseModel], loc: Sequence[str | int]) -> list[str]:
    """Return the keys that the mapping at `loc` may have."""
    inner = _model_at(model, loc)
    return [] if inner is None else [field.alias or name for name, field in inner.model_fields.items()]


def _model_at(model: type[pydantic.BaseModel], loc: Sequence[str | int]) -> type[pydantic.BaseModel] | None:
    annotation: object = model
    for part in loc:
        if isinstance(annotation, type) and issubclass(annotation, pydantic.BaseModel):
            fields = {field.alias or name: field for name, field in annotation.model_fields.items()}
            annotation = _unwrap(fields[str(part)].annotation) if str(part) in fields else None
        else:
            arguments = [argument for argument in typing.get_args(annotation) if argument is not Ellipsis]
            annotation = _unwrap(arguments[-1]) if arguments else None
    return annotation if isinstance(annotation, type) and issubclass(annotation, pydantic.BaseModel) else None


def _unwrap(annotation: object) -> object:
    """Return an annotation without Annotated and without `| None`."""
    if typing.get_origin(annotation) is typing.Annotated:
        return _unwrap(typing.get_args(annotation)[0])
    if typing.get_origin(annotation) in (typing.Union, types.UnionType):
        return _unwrap(next(argument for argument in typing.get_args(annotation) if argument is not type(None)))
    return annotation
