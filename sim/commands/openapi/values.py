"""Chooses valid and readable values for schemas.

The first valid candidate wins: an example, a default, or a plain value made from the field's name. If none is valid,
as with most patterns, hypothesis-jsonschema draws values, and Hypothesis shrinks one to the simplest.
"""

import random
import re
import tempfile
import warnings
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

import hypothesis
import jsonschema
from hypothesis.configuration import set_hypothesis_home_dir
from hypothesis.errors import HypothesisException
from hypothesis_jsonschema import from_schema

from sim.commands.openapi.document import Json
from sim.commands.openapi.order import normalised

_FORMATS = {
    "email": "user{}@example.com", "idn-email": "user{}@example.com", "uri": "http://example.com/{}",
    "url": "http://example.com/{}", "iri": "http://example.com/{}", "uri-reference": "/example/{}",
    "uuid": "00000000-0000-4000-8000-{:012}", "uuid4": "00000000-0000-4000-8000-{:012}", "date": "2030-01-15",
    "date-time": "2030-01-15T12:00:00Z", "time": "12:00:00Z", "duration": "PT1H", "hostname": "example.com",
    "ipv4": "192.0.2.1", "ipv6": "2001:db8::1", "byte": "ZXhhbXBsZQ==", "binary": "An example file.",
    "password": "Example-password-{}", "decimal": "1",
}  # fmt: skip
_ITEMS_MAX = 100
_LENGTH_MAX = 10_000
_DRAWING = hypothesis.settings(
    database=None, max_examples=200, deadline=None, suppress_health_check=list(hypothesis.HealthCheck),
    phases=(hypothesis.Phase.generate, hypothesis.Phase.shrink), verbosity=hypothesis.Verbosity.quiet,
)  # fmt: skip


class Reference(NamedTuple):
    """A `{{variable}}` in place of a value. In JSON, a number has no quotes around it."""

    variable: str
    is_number: bool = False

    def __str__(self) -> str:
        return "{{" + self.variable + "}}"


class Values:
    """The values of one request. They end in its `number`, so that an update differs from what it replaces.

    `link` returns the variable that a field must have, if any. It is told whether the field is required.
    """

    def __init__(self, number: int, link: Callable[[str, bool], str | None]) -> None:
        self._number, self._link = number, link
        self.problems: list[str] = []

    def of(self, schema: Json, name: str, *, is_required: bool = True) -> Any:
        kind = _type_of(schema)
        if kind not in ("object", "array") and (variable := self._link(name, is_required)):
            return Reference(variable, is_number=kind in ("integer", "number"))
        for example in schema.get("examples", ()):
            if example is not None and _is_valid(example, schema):
                return self._linked(example, schema, name)
        if kind in ("object", "array") and not {"const", "enum"} & schema.keys():
            value = self._object(schema) if kind == "object" else self._array(schema, name)
            return value if _has_reference(value) or _is_valid(value, schema) else self._drawn(schema, name, value)
        candidates = [value for value in self._candidates(schema, name, kind) if value is not None]
        valid = [value for value in candidates if _is_valid(value, schema)]
        return valid[0] if valid else self._drawn(schema, name, [*candidates, None][0])

    def _linked(self, example: Any, schema: Json, name: str) -> Any:
        """The ids and logins in an example do not exist in the system under test."""
        if isinstance(example, dict):
            children = schema.get("properties", {})
            return {
                key: self._linked(value, children.get(key, {}), key)
                for key, value in example.items()
                if key not in schema.get("hidden", ())
            }
        if isinstance(example, list):
            return [self._linked(item, {}, name) for item in example]
        variable = self._link(name, True) if isinstance(example, str | int) and not isinstance(example, bool) else None
        return Reference(variable, is_number=isinstance(example, int)) if variable else example

    def _object(self, schema: Json) -> Json:
        """Leave out optional fields without an example, unless they are lists of words or nothing else is there."""
        children, required = schema.get("properties", {}), schema.get("required", ())
        names = [
            name
            for name, child in children.items()
            if name in required or "examples" in child or self._link(name, False) or _is_word_list(name, child)
        ]
        names += [name for name in required if name not in children]
        optional = [name for name, child in children.items() if name not in names and "$comment" not in child]
        optional.sort(key=lambda name: (_is_delicate(name), _type_of(children[name]) != "string"))
        names += optional[: max(0, max(1, schema.get("minProperties", 0)) - len(names))]
        return {name: self.of(children.get(name, {}), name) for name in names}

    def _array(self, schema: Json, name: str) -> list[Any]:
        items = schema.get("items", {})
        if isinstance(items, list):
            return [self.of(item, name) for item in items]
        count = max(schema.get("minItems", 0), 0 if "$comment" in items else min(1, schema.get("maxItems", 1)))
        values = [Values(self._number + index, self._link) for index in range(min(count, _ITEMS_MAX))]
        result = [own.of(items, name) for own in values]
        self.problems += dict.fromkeys(problem for own in values for problem in own.problems)
        return result

    def _candidates(self, schema: Json, name: str, kind: str) -> Iterator[Any]:
        yield from (schema.get("const"), schema.get("default"), *schema.get("enum", ()))
        if kind == "boolean":
            yield True
        elif kind in ("integer", "number"):
            yield from (1, schema.get("minimum"), schema.get("multipleOf"), schema.get("maximum"))
            yield schema["exclusiveMinimum"] + 1 if "exclusiveMinimum" in schema else None
        else:
            word = normalised(name) or "text"
            implied = next((key for key in ("email", "url", "uri", "password", "uuid") if word.endswith(key)), "")
            implied = "binary" if "contentMediaType" in schema else implied
            if template := _FORMATS.get(schema.get("format", "")) or _FORMATS.get(implied):
                yield template.format(self._number)
            for text in (f"{word}{self._number}", word, word.upper()):
                yield text.ljust(min(schema.get("minLength", 0), _LENGTH_MAX), "x")[-schema.get("maxLength", 0) :]

    def _drawn(self, schema: Json, name: str, fallback: Any) -> Any:
        with tempfile.TemporaryDirectory() as folder, warnings.catch_warnings():
            warnings.simplefilter("ignore")
            set_hypothesis_home_dir(folder)  # or it leaves its caches in the user's project
            try:
                strategy = from_schema(schema, codec="ascii", allow_x00=False)
                return hypothesis.find(strategy, _is_readable, settings=_DRAWING, random=random.Random(0))
            except (HypothesisException, jsonschema.SchemaError, re.error):
                self.problems.append(f"no valid value was found for {name or 'the body'}")
                return fallback
            finally:
                set_hypothesis_home_dir(None)


def _type_of(schema: Json) -> str:
    implied = "object" if {"properties", "required"} & schema.keys() else "array" if "items" in schema else "string"
    return str(schema.get("type", implied))


def _is_valid(value: Any, schema: Json) -> bool:
    """An example may have null in a nullable field. Python cannot evaluate every pattern of JavaScript."""
    try:
        return all(error.instance is None for error in jsonschema.Draft7Validator(schema).iter_errors(value))
    except (re.error, jsonschema.exceptions.UnknownType):
        return value in schema.get("examples", ())


def _is_readable(value: Any) -> bool:
    if isinstance(value, dict):
        return all(map(_is_readable, (*value, *value.values())))
    if isinstance(value, list):
        return all(map(_is_readable, value))
    return not isinstance(value, str) or (value.isprintable() and value == value.strip() and bool(value))


def _has_reference(value: Any) -> bool:
    children = value.values() if isinstance(value, dict) else value if isinstance(value, list) else ()
    return isinstance(value, Reference) or any(map(_has_reference, children))


def _is_word_list(name: str, schema: Json) -> bool:
    return schema.get("items") == {"type": "string"} and not _is_delicate(name)


def _is_delicate(name: str) -> bool:
    """Whether an invented value would name something that does not exist, or change the login."""
    return re.search(r"(ids?|email|username|password|roles?|scopes?)$", normalised(name)) is not None
