"""Writes the operations of a document as a `.http` file, in the syntax of Visual Studio Code's REST Client."""

import json
import os
import re
from collections.abc import Iterator
from functools import partial
from typing import Any
from urllib.parse import quote

from sim.commands.openapi.document import Document, Json, Operation, reading
from sim.commands.openapi.links import PLACEHOLDER, Links
from sim.commands.openapi.order import Phase, phases_of
from sim.commands.openapi.values import Reference, Values
from sim.recorded.files import REQUESTS_MAX
from sim.recorded.files.source import BOUNDARY, FORM, Part, multipart
from sim.world.units import format_count

_HEAD = """\
# One request for each operation of {document}, written by `sim new --openapi`. Edit it freely.
# The requests are sent in this order, and later requests use values from the replies of named ones.
# Remove those that you do not need: each request makes the search longer.
"""
_SEPARATORS = {"spaceDelimited": " ", "pipeDelimited": "|"}


class _CannotWrite(Exception):
    """The message says why an operation is left out."""


def requests_for(document: Document) -> tuple[str, list[str]]:
    """Return the text of the file, and notes on what the user must still do."""
    with reading(document.file):
        return _Writer(document).written()


class _Writer:
    def __init__(self, document: Document) -> None:
        self._document, self._phases = document, phases_of(document.operations)
        self._links = Links(self._phases, self._send)
        self._begun: list[Operation] = []
        self._texts: dict[Operation, str] = {}
        self._notes: list[str] = []

    def written(self) -> tuple[str, list[str]]:
        links, phases = self._links, self._phases
        for operation in (operation for operation, phase in phases.items() if phase < Phase.DELETE):
            self._send(operation)
        created = [(*operation.segments, "{}") for operation in links.sent if operation.method == "POST"]

        def rank(operation: Operation) -> tuple[int, int]:
            """What was created last is deleted first, since it may refer to the rest."""
            is_member = phases[operation] == Phase.DELETE and operation.segments in created
            return phases[operation], -created.index(operation.segments) if is_member else -len(created)

        for operation in sorted(phases, key=rank):
            self._send(operation)
        if (surplus := len(links.sent) - REQUESTS_MAX) > 0:
            self._notes.append(f"commented out {format_count(surplus, 'request')} beyond the limit of {REQUESTS_MAX}")
        if unknown := [name for name, value in links.definitions.items() if value == PLACEHOLDER]:
            self._notes.insert(0, f"fill in {', '.join(unknown)} at the top")
        blocks = [self._block(operation) for operation in self._texts]
        text = "\n".join((self._head(), *blocks))
        return text.encode(errors="replace").decode(), self._notes

    def _head(self) -> str:
        links = self._links
        lines = [_HEAD.format(document=_one_line(os.path.basename(self._document.file)))]
        lines += ["# localhost stands for the system of the workload.", f"@base = {self._document.base_url()}"]
        groups: dict[str, list[str]] = {}
        for name, value in links.definitions.items():
            if value == PLACEHOLDER:
                comment = "Fill these in."
            elif value.startswith("{{"):
                comment = "From the reply to the login."
            elif name in ("username", "email", "password") and links.sign_up:
                comment = "The account that the first request creates."
            else:
                comment = "No request creates these. Name things that exist."
            groups.setdefault(comment, []).append(f"@{name} = {value}")
        for comment, definitions in groups.items():
            lines += ["", f"# {comment}", *definitions]
        return "\n".join((*lines, ""))

    def _block(self, operation: Operation) -> str:
        title = operation.data.get("summary") or operation.data.get("operationId") or ""
        text, label = self._texts[operation], self._links.labels.get(operation)
        if operation in self._links.sent[REQUESTS_MAX:]:
            text = re.sub(r"(?m)^", "# ", text)
        name = f"# @name {label}\n" if label else ""
        return f"### {_one_line(str(title))[:116]}".rstrip() + f"\n{name}{text}\n"

    def _send(self, operation: Operation) -> bool:
        """Write the request, after those whose replies it needs. Return whether later requests can use its reply."""
        if operation not in self._begun:
            self._begun.append(operation)
            values = Values(len(self._begun), partial(self._links.for_field, operation))
            name = _one_line(f"{operation.method} {operation.path}")
            try:
                with reading(operation.place):
                    text = "\n".join(self._request(operation, values))
            except _CannotWrite as reason:
                self._texts[operation] = f"# {name} is left out: {reason}."
                self._notes.append(f"left out {name}: {reason}")
            else:
                problems = [_one_line(problem) for problem in values.problems]
                self._texts[operation] = "".join(f"# Check this request: {problem}.\n" for problem in problems) + text
                self._notes += [f"check {name}: {problem}" for problem in problems]
                self._links.sent.append(operation)
        return operation in self._links.sent

    def _request(self, operation: Operation, values: Values) -> list[str]:
        body = _body(operation, values)
        placed: dict[str, list[tuple[str, Any]]] = {"query": [], "header": [], "cookie": []}
        for scheme in operation.security:
            for where, name, value in self._authentication(scheme):
                placed[where].append((name, value))
        for parameter in operation.parameters:
            name, where, schema = parameter["name"], parameter["in"], parameter["schema"]
            is_given = where == "path" or any(name.lower() == other.lower() for other, _ in placed[where])
            is_ignored = where == "header" and name.lower() in ("accept", "content-type", "authorization")
            is_wanted = parameter.get("required") or self._links.for_field(operation, name, False)
            if is_wanted and not (is_given or is_ignored):
                placed[where] += _pairs(name, values.of(schema, name), parameter)
        base = self._document.base_url(operation)
        url = ("{{base}}" if base == self._document.base_url() else base) + self._path(operation, values)
        query = "&".join(f"{quote(name, safe='[]')}={self._encoded(value)}" for name, value in placed["query"])
        headers = [f"{name}: {_plain(value)}" for name, value in placed["header"]]
        if placed["cookie"]:
            headers.append("Cookie: " + "; ".join(f"{name}={_plain(value)}" for name, value in placed["cookie"]))
        if isinstance(body, list):
            text = "\n&".join(f"{quote(name, safe='[]')}={self._encoded(value)}" for name, value in body)
            body = f"Content-Type: {FORM}\n\n{text}"
        return [
            f"{operation.method} {url}{'?' if query else ''}{query}",
            *map(_one_line, headers),
            *filter(None, [body]),
        ]

    def _encoded(self, value: Any) -> str:
        if not isinstance(value, Reference):
            return quote(_plain(value), safe="@,:", errors="replace")
        is_literal = not self._links.definitions.get(value.variable, "{{").startswith("{{")
        return "{{%" + value.variable + "}}" if is_literal else str(value)

    def _path(self, operation: Operation, values: Values) -> str:
        schemas = {parameter["name"]: parameter["schema"] for parameter in operation.parameters}
        path = "/" + operation.path.lstrip("/")

        def filled(match: re.Match[str]) -> str:
            name, index = match[1], path.count("/", 0, match.start()) - 1
            if variable := self._links.for_path(operation, index, name):
                return self._encoded(Reference(variable))
            schema, noun = schemas.get(name, {}), operation.segments[index - 1] if index else ""
            value = values.of(schema, name)
            if isinstance(value, Reference) or "enum" in schema:
                return self._encoded(value)
            own = name if len(name) > 4 and name not in ("token", "password") else f"{noun}_{name}"
            return self._encoded(Reference(self._links.define(own, _plain(value))))

        return re.sub(r"{([^{}]+)}", filled, path)

    def _authentication(self, scheme: Json) -> Iterator[tuple[str, str, Any]]:
        """Yield where the credential goes, its name and its value."""
        links, kind = self._links, scheme["type"]
        if kind == "http" and scheme["scheme"].lower() == "basic":
            login = f"{Reference(links.credential('username'))}:{Reference(links.credential('password'))}"
            yield "header", "Authorization", _Raw(f"Basic {login}")
        elif kind == "http" and scheme["scheme"].lower() != "bearer":
            raise _CannotWrite(f"it needs {_one_line(scheme['scheme'])} authentication")
        elif kind in ("http", "oauth2", "openIdConnect"):
            yield "header", "Authorization", _Raw(f"Bearer {Reference(links.token() or links.define('token'))}")
        elif kind != "apiKey":
            raise _CannotWrite(f"it needs {_one_line(kind)}")
        elif re.search("authorization|token", scheme["name"].lower()) and (token := links.token()):
            prefix = re.search(r"\b(Bearer|Token|JWT) (?:[<{\[]|xxx|ey|\w+\.\w)", scheme.get("description", ""))
            word = f"{prefix[1] if prefix else 'Bearer'} " if scheme["name"].lower() == "authorization" else ""
            yield scheme["in"], scheme["name"], _Raw(f"{word}{Reference(token)}") if word else Reference(token)
        elif scheme["in"] != "cookie" or links.login is None:  # the login sets the cookie
            yield scheme["in"], scheme["name"], Reference(links.define(scheme["key"]))


class _Raw(str):
    """Text whose variables are meant as such."""


def _one_line(text: str) -> str:
    return " ".join(text.split())


def _plain(value: Any) -> str:
    """Return a value as text of one line, in which nothing of the document looks like a variable."""
    if isinstance(value, Reference | _Raw):
        return str(value)
    return re.sub(r"{(?={)", "{ ", _one_line(value)) if isinstance(value, str) else _json(value, indent=None)


def _json(value: Any, indent: int | None = 2) -> str:
    references: list[Reference] = []

    def marked(node: Any) -> Any:
        if isinstance(node, Reference):
            references.append(node)
            return f"\0reference {len(references) - 1}"
        if isinstance(node, dict):
            return {key: marked(child) for key, child in node.items()}
        return [marked(child) for child in node] if isinstance(node, list) else node

    def restored(match: re.Match[str]) -> str:
        reference = references[int(match[1])]
        return str(reference) if reference.is_number else f'"{reference}"'

    text = json.dumps(marked(value), indent=indent, ensure_ascii=False).replace("{{", r"{\u007b")
    return re.sub(r'"\\u0000reference (\d+)"', restored, text)


def _pairs(name: str, value: Any, parameter: Json) -> list[tuple[str, Any]]:
    """Serialise a parameter or a field of a form by its `style` and `explode`."""
    style = parameter.get("style", "simple" if parameter.get("in") == "header" else "form")
    is_exploded = parameter.get("explode", style == "form") and style != "simple"
    if "content" in parameter or not isinstance(value, dict | list):
        return [(name, value)]
    if isinstance(value, dict) and (is_exploded or style == "deepObject"):
        return [(f"{name}[{key}]" if style == "deepObject" else key, child) for key, child in value.items()]
    items = [item for pair in value.items() for item in pair] if isinstance(value, dict) else value
    if is_exploded or len(items) == 1:
        return [(name, item) for item in items]
    return [(name, _SEPARATORS.get(style, ",").join(map(_plain, items)))]


def _body(operation: Operation, values: Values) -> str | list[tuple[str, Any]]:
    """Return the Content-Type header with the body, or the fields of a URL-encoded form."""
    media_type, schema = _one_line(operation.media_type), operation.body
    if not media_type:
        return ""
    if "json" in media_type or media_type == "*/*":
        content_type = "application/json" if "*" in media_type else media_type
        return f"Content-Type: {content_type}\n\n{_json(values.of(schema or {'type': 'object'}, ''))}"
    value, encodings = values.of(schema, ""), operation.media.get("encoding", {})
    if isinstance(value, dict) and media_type.startswith(FORM):
        return [pair for name, child in value.items() for pair in _pairs(name, child, encodings.get(name, {}))]
    if isinstance(value, dict) and media_type.startswith("multipart/form-data"):
        parts = []
        for name, child in value.items():
            field = schema.get("properties", {}).get(name, {})
            field = field["items"] if isinstance(field.get("items"), dict) else field
            is_file = field.get("format") == "binary" or "contentMediaType" in field
            for item in child if isinstance(child, list) else [child]:
                text = _in_body(item)
                parts.append(Part(name, text, "example.txt", "text/plain") if is_file else Part(name, text))
        text = multipart(parts).replace("\r\n", "\n").rstrip()
        return f"Content-Type: multipart/form-data; boundary={BOUNDARY}\n\n{text}"
    if isinstance(value, str) and ("examples" in schema or media_type in ("text/plain", "application/octet-stream")):
        return f"Content-Type: {media_type}\n\n{_in_body(value)}"
    raise _CannotWrite(f"the document has no example of its body of the type {media_type}")


def _in_body(value: Any) -> str:
    if not isinstance(value, str):
        return _plain(value)
    if re.search(r"(?m)^\s*(#|//|@|>|<[@> ])|{{|\r", value):
        raise _CannotWrite("its example has a line that means something else in a .http file")
    return value
