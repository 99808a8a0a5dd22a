"""Reads the operations of an OpenAPI 3.0 or 3.1 document. Only references within the document are followed."""

import json
import re
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import unquote, urlsplit

from sim.commands.usage import UsageError
from sim.recorded.files import LOCAL_HOSTS, BadRecording
from sim.recorded.files.source import read_text
from sim.scenario.errors import ScenarioErrors
from sim.scenario.yaml_text import TEXT_MAX, KeyPath, parse

Json = dict[str, Any]

_METHODS = ("get", "put", "post", "delete", "options", "head", "patch", "trace")
_KEPT = (
    "type", "format", "enum", "const", "pattern", "minLength", "maxLength", "minimum", "maximum", "exclusiveMinimum",
    "exclusiveMaximum", "multipleOf", "minItems", "maxItems", "uniqueItems", "minProperties", "maxProperties",
    "default", "contentMediaType",
)  # fmt: skip
_OPTIONAL_DEPTH_MAX = 3
_NODES_MAX = 20_000


@dataclass(frozen=True, eq=False)
class Operation:
    """`place` names the file, if possible the line, and the operation."""

    place: str
    method: str
    path: str
    data: Json
    parameters: list[Json]
    security: list[Json]
    """The schemes of the first alternative that the operation accepts."""
    media_type: str
    media: Json
    body: Json
    """The schema of the request's body, as `Document.schema` returns it."""
    reply: Json
    """Likewise that of the first successful reply."""

    @property
    def segments(self) -> tuple[str, ...]:
        """The parts of the path, with `{}` for each parameter."""
        return tuple(re.sub(r"{[^{}]*}", "{}", self.path).strip("/").split("/"))


@contextmanager
def reading(place: str) -> Iterator[None]:
    """Report a part of the document that has the wrong shape."""
    try:
        yield
    except (LookupError, TypeError, ValueError, AttributeError, ArithmeticError, RecursionError, re.error) as error:
        found = f"no key {error}" if isinstance(error, KeyError) else f"a value of another kind ({error})"
        raise UsageError(f"{place}: expected what OpenAPI 3 specifies, found {found}") from None


class Document:
    """Raises UsageError for a file that is no such document."""

    def __init__(self, file: str) -> None:
        self.file = file
        self._positions: dict[KeyPath, tuple[int, int]] = {}
        self._node_count = 0
        self._place = file
        with reading(file):
            data = self._load()
            version = data.get("openapi") if isinstance(data, dict) else None
            if not str(version).startswith("3."):
                is_swagger = isinstance(data, dict) and "swagger" in data
                found = "Swagger 2; convert it first" if is_swagger else repr(version) if version else "no such key"
                raise UsageError(f"{file}: expected `openapi: 3.0.x` or `3.1.x`, found {found}")
            self.data: Json = data
            self.operations = list(self._operations())
        if not self.operations:
            raise UsageError(f"{file}: expected operations under `paths`, found none")

    def _load(self) -> Any:
        file = self.file
        if "://" in file:
            raise UsageError(f"{file}: expected a file, found a URL; download the document first")
        try:
            text = read_text(Path(file), file)
            if text.lstrip().startswith(('{"', "{\n", '{ "')):
                return json.loads(text)
            if len(text) > TEXT_MAX:
                raise UsageError(f"{file}: expected YAML of at most {TEXT_MAX:,} characters; convert it to JSON")
            document = parse(text, file)
        except json.JSONDecodeError as error:
            raise UsageError(f"{file}:{error.lineno}: expected JSON: {error.msg}") from None
        except (BadRecording, ScenarioErrors) as error:
            raise UsageError(str(error)) from None
        self._positions = document.positions
        return _with_merges(document.data)

    def base_url(self, operation: Operation | None = None) -> str:
        """Return the first server's URL, moved to this machine, which stands for the workload's system."""
        server = ((operation.data.get("servers") if operation else None) or self.data.get("servers") or [{}])[0]
        url = re.sub(r"{([^{}]+)}", lambda match: str(server["variables"][match[1]]["default"]), server.get("url", ""))
        parts = urlsplit(url)
        port = f":{parts.port}" if parts.hostname in LOCAL_HOSTS and parts.port else ""
        return f"http://localhost{port}/{parts.path.lstrip('./')}".rstrip("/")

    def resolved(self, node: Any) -> Any:
        """Follow `$ref`. Keys beside it take precedence."""
        seen: list[str] = []
        while isinstance(node, dict) and isinstance(reference := node.get("$ref"), str):
            if not reference.startswith("#/"):
                raise UsageError(
                    f"{self._place}: expected a $ref that begins with #/, found {reference!r}. "
                    "Nothing else is read or fetched; bundle the document into one file"
                )
            target: Any = self.data
            try:
                for key in unquote(reference).split("/")[1:]:
                    target = target[int(key) if isinstance(target, list) else key.replace("~1", "/").replace("~0", "~")]
            except (LookupError, TypeError, ValueError):
                target = None
            if target is None or reference in seen:
                raise UsageError(f"{self._place}: expected a $ref that leads to a definition, found {reference!r}")
            seen.append(reference)
            node = (target if isinstance(target, dict) else {}) | {k: v for k, v in node.items() if k != "$ref"}
        return node

    def _operations(self) -> Iterator[Operation]:
        for path, listed in (self.data.get("paths") or {}).items():
            if path.startswith("x-"):
                continue
            self._place = f"{self.file}: {path}"
            item = self.resolved(listed) or {}
            for method in (key for key in item if key in _METHODS):
                position = self._positions.get(("paths", path, method))
                self._place = f"{self.file}{f':{position[0]}' if position else ''}: {method.upper()} {path}"
                with reading(self._place):
                    yield self._operation(method.upper(), path, item, {"servers": item.get("servers")} | item[method])

    def _operation(self, method: str, path: str, item: Json, data: Json) -> Operation:
        parameters = {}
        for parameter in map(self.resolved, (*item.get("parameters", ()), *data.get("parameters", ()))):
            described = next(iter(parameter.get("content", {}).values()), parameter)
            schema = self.schema(described.get("schema", {})) | self._examples(described)
            parameters[parameter["in"], parameter["name"]] = parameter | {"schema": schema}
        schemes = self.data.get("components", {}).get("securitySchemes", {})
        alternatives = data.get("security", self.data.get("security")) or ()
        security = [self.resolved(schemes[name]) | {"key": name} for name in next(filter(None, alternatives), ())]
        content = self.resolved(data.get("requestBody") or {}).get("content") or {}
        media_type = min(content, key=_preference, default="")
        media = content.get(media_type) or {}
        body = self.schema(media.get("schema", {})) | self._examples(media)
        responses = data.get("responses") or {}
        success = min((status for status in responses if status.startswith("2")), default="default")
        replies = self.resolved(responses.get(success) or {}).get("content") or {}
        described = replies.get(min(replies, key=_preference, default="")) or {}
        reply = self.schema(described.get("schema", {}), hidden="writeOnly")
        return Operation(
            self._place, method, path, data, [*parameters.values()], security, media_type, media, body, reply
        )

    def _examples(self, node: Json) -> Json:
        named = (self.resolved(example) for example in (node.get("examples") or {}).values())
        values = [example["value"] for example in named if "value" in example]
        return {"examples": [node["example"]]} if "example" in node else {"examples": values} if values else {}

    def schema(self, node: Any, hidden: str = "readOnly") -> Json:
        """Return a schema of JSON Schema draft 7 without references, and with one alternative of each choice."""
        self._node_count = 0
        return self._schema(node, hidden, depth=0, outer=())

    def _schema(self, node: Any, hidden: str, depth: int, outer: tuple[str, ...]) -> Json:
        self._node_count += 1
        reference = node.get("$ref") if isinstance(node, dict) else None
        if not isinstance(node, dict) or reference in outer or self._node_count > _NODES_MAX:
            return {"$comment": "cut"}
        outer, node = (*outer, reference) if reference else outer, self.resolved(node)
        schema = _keywords(node)
        if "properties" in node:
            children = {name: child for name, child in node["properties"].items() if not self._has(child, hidden)}
            schema["hidden"] = [name for name in node["properties"] if name not in children]
            schema["properties"] = {
                name: self._schema(child, hidden, depth + 1, outer)
                for name, child in children.items()
                if depth < _OPTIONAL_DEPTH_MAX or name in schema.get("required", ())
            }
        if items := node.get("prefixItems") or node.get("items"):
            nested = [
                self._schema(item, hidden, depth, outer) for item in (items if isinstance(items, list) else [items])
            ]
            schema["items"] = nested if isinstance(items, list) else nested[0]
        if isinstance(node.get("additionalProperties"), dict) and "properties" not in node:
            schema["additionalProperties"] = self._schema(node["additionalProperties"], hidden, depth + 1, outer)
        choices = [choice for choice in node.get("oneOf") or node.get("anyOf") or () if choice != {"type": "null"}]
        for part in (*node.get("allOf", ()), *choices[:1]):
            schema = _merged(schema, self._schema(part, hidden, depth, outer))
        if choices and (tag := node.get("discriminator")) and "$ref" in choices[0]:
            names = (name for name, target in tag.get("mapping", {}).items() if target == choices[0]["$ref"])
            name = next(names, choices[0]["$ref"].rpartition("/")[2])
            schema = _merged(schema, {"properties": {tag["propertyName"]: {"examples": [name]}}})
        if "required" in schema:
            schema["required"] = [name for name in schema["required"] if name not in schema.get("hidden", ())]
        return schema

    def _has(self, node: Any, flag: str) -> bool:
        return isinstance(node, dict) and bool(self.resolved(node).get(flag))


def _keywords(node: Json) -> Json:
    """Return the keywords that contain no further schemas, with those of OpenAPI 3.0 translated."""
    schema = {key: node[key] for key in _KEPT if key in node}
    if isinstance(node.get("required"), list):
        schema["required"] = node["required"]
    if isinstance(schema.get("type"), list):
        schema["type"] = next((kind for kind in schema["type"] if kind != "null"), "null")
    for exclusive, bound in (("exclusiveMinimum", "minimum"), ("exclusiveMaximum", "maximum")):
        if isinstance(schema.get(exclusive), bool) and schema.pop(exclusive) and bound in schema:
            schema[exclusive] = schema.pop(bound)
    examples = [node["example"]] if "example" in node else node.get("examples")
    return schema | ({"examples": examples} if isinstance(examples, list) else {})


def _merged(first: Json, second: Json) -> Json:
    schema = second | first
    for key in first.keys() & second.keys():
        if key in ("required", "hidden"):
            schema[key] = list(dict.fromkeys((*second[key], *first[key])))
        elif key == "properties":
            names = second[key] | first[key]
            schema[key] = {name: _merged(first[key].get(name, {}), second[key].get(name, {})) for name in names}
        elif key.startswith(("min", "max", "exclusive")):
            schema[key] = (max if "min" in key[:12].lower() else min)(first[key], second[key])
    return schema


def _preference(media_type: str) -> int:
    kinds = ("application/json", "json", "x-www-form-urlencoded", "multipart/form-data", "*/*", "text/plain")
    return next((rank for rank, kind in enumerate(kinds) if kind in media_type), len(kinds))


def _with_merges(node: Any) -> Any:
    """Apply the merge keys of YAML 1.1, which scenarios do not have."""
    if isinstance(node, list):
        return [_with_merges(item) for item in node]
    if not isinstance(node, dict):
        return node
    own = {key: _with_merges(value) for key, value in node.items()}
    merged = own.pop("<<", [])
    for other in merged if isinstance(merged, list) else [merged]:
        own = other | own
    return own
