"""Carries ids, tokens and cookies from the replies of a run into its later requests.

A `{{name}}` is replaced with the value that it names. A HAR file has no variables, but it has the recorded replies. So
each value of a recorded reply is replaced, in later requests, with the value at the same place in the actual reply. A
long value is replaced wherever it occurs. A short one, such as the id 7, is replaced only where the same noun names it:
the `id` from POST /feeds in /feeds/7 and in `"feed_id": 7`, but not in `"page": 7`.
"""

import html
import json
import re
import uuid
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from hashlib import blake2b
from urllib.parse import quote, urlsplit, urlunsplit

from sim.recorded.files import VARIABLE, Reply, Request
from sim.wire.names import path_pattern

_LONG = 8
_NOT_REPLAYED = (
    "content-length", "connection", "accept-encoding", "transfer-encoding", "if-none-match", "if-modified-since",
    "cookie", "expect", "te",
)  # fmt: skip
_TAG = re.compile(r"(?is)<(?:input|meta)\b[^>]*>")
_ATTRIBUTE = re.compile(r"""(?s)([\w-]+)\s*=\s*(["'])(.*?)\2""")
_NAMED_VALUE = re.compile(r"""(?P<key>[\w-]+)(?P<between>"\s*:\s*"?|=|/)(?P<value>[\w-]+)(?=["&/?,}\s]|$)""")


class MissingValue(Exception):
    """No earlier reply has given the value of a variable."""


class Session:
    """What one client has learned from its replies."""

    def __init__(self) -> None:
        self._cookies: dict[str, str | None] = {}
        self._variables: dict[str, str] = {}
        self._fields: dict[str, str] = {}  # the latest value by its normalised name
        self._long: dict[str, str] = {}  # recorded value -> actual value
        self._short: dict[tuple[str, str], str] = {}  # (noun, recorded value) -> actual value
        self._generated = 0

    def prepared(self, request: Request) -> Request:
        """Return the request as it is to be sent. Raise MissingValue."""

        def filled(text: str) -> str:
            text = (
                VARIABLE.sub(lambda match: self._value_of(match[1], request), text)
                if request.recorded is None
                else text
            )
            for recorded, actual in self._long.items():
                text = text.replace(recorded, actual).replace(quote(recorded, safe=""), quote(actual, safe=""))
            return text

        headers = [(key, filled(value)) for key, value in request.headers if key.lower() not in _NOT_REPLAYED]
        written = (filled(value) for key, value in request.headers if key.lower() == "cookie")
        pairs = (pair.strip().partition("=") for value in written for pair in value.split(";") if "=" in pair)
        cookies = {name: value for name, _, value in pairs} | self._cookies
        if jar := "; ".join(f"{name}={value}" for name, value in cookies.items() if value is not None):
            headers.append(("Cookie", jar))
        parts = urlsplit(filled(request.url))
        url = urlunsplit(parts._replace(path=self._with_ids(parts.path), query=self._with_ids(parts.query)))
        return replace(request, url=url, headers=tuple(headers), body=self._with_ids(filled(request.body)))

    def _with_ids(self, text: str) -> str:
        result, position = "", 0
        while match := _NAMED_VALUE.search(text, position):
            actual = self._short.get((_noun(match["key"]), match["value"]))
            end = match.start("value") if actual is None else match.end()  # in a path, a value is the next key
            result, position = result + text[position : match.start("value")] + (actual or ""), end
        return result + text[position:]

    def _value_of(self, name: str, request: Request) -> str:
        if name.startswith("$"):
            return self._generate(name, request)
        exact, wanted = self._variables.get(_path_of(name)), _normalised(name)
        similar = (value for field, value in reversed(self._fields.items()) if field.endswith(wanted))
        value = exact if exact is not None else self._fields.get(wanted, next(similar, None))
        if value is None:
            raise MissingValue(f"{request.place}: no earlier reply has a value for {name!r}")
        return value

    def _generate(self, name: str, request: Request) -> str:
        """The values are the same in every run, so that the rows which they end up in can be compared."""
        self._generated += 1
        digest = blake2b(str(self._generated).encode(), digest_size=16).digest()
        if name in ("$guid", "$uuid", "$random.uuid"):
            return str(uuid.UUID(bytes=digest, version=4))
        if numbers := re.fullmatch(r"\$randomInt(?:\s+(\d+)\s+(\d+))?", name):
            low, high = int(numbers[1] or 0), int(numbers[2] or 1000)
            return str(low + int.from_bytes(digest) % max(1, high - low))
        raise MissingValue(f"{request.place}: expected $uuid, $guid or $randomInt, found {name!r}")

    def learn(self, request: Request, reply: Reply) -> None:
        values = dict(_values_of(reply))
        resource = next(
            (part for part in reversed(path_pattern(urlsplit(request.url).path).split("/")) if part.strip("*")), ""
        )
        for path, value in values.items():
            key = re.split(r"[.:]", path)[-1]
            if not path.startswith("header:"):
                for field in (key, _noun(resource) + key):
                    self._fields.pop(_normalised(field), None)
                    self._fields[_normalised(field)] = value
            if request.label:
                part = f"headers.{key}" if path.startswith("header:") else f"body.{path}"
                self._variables[_path_of(f"{request.label}.response.{part}")] = value
        for name, path in request.captures:
            if (captured := values.get(re.sub(r"\[(\d+)\]", r".\1", path).lstrip("."))) is not None:
                self._variables[_path_of(name)] = captured
        for name, value, has_expired in _cookies_of(reply):
            self._cookies[name] = None if has_expired else value
        for path, recorded in _values_of(request.recorded) if request.recorded else ():
            if (actual := values.get(path, recorded)) != recorded:
                self._pair(path, resource, recorded, actual)

    def _pair(self, path: str, resource: str, recorded: str, actual: str) -> None:
        if path == "header:location":
            old, new = urlsplit(recorded).path.split("/"), urlsplit(actual).path.split("/")
            for noun, before, after in zip(old, old[1:], new[1:], strict=False) if len(old) == len(new) else ():
                if before != after:
                    self._pair("id", noun, before, after)
        elif path.startswith("header:") and not re.search("token|etag|-id$", path):
            return
        elif len(recorded) >= _LONG:
            self._long[recorded] = actual
        else:
            *outer, key = (part for part in ("", *path.split(".")) if not part.isdigit())
            for noun in (_noun(key),) if _noun(key) else (_noun(resource), _noun("".join(outer[-1:])), ""):
                self._short[noun, recorded] = actual


def json_of(reply: Reply) -> object:
    with suppress(ValueError, RecursionError):
        return json.loads(reply.body)
    return None


def _values_of(reply: Reply) -> Iterator[tuple[str, str]]:
    """Yield (path, value) for the headers, the cookies, and the leaves of the JSON or the fields of the HTML."""
    yield from ((f"header:{key.lower()}", value) for key, value in reply.headers)
    yield from ((f"cookie:{name}", value) for name, value, _ in _cookies_of(reply))
    if (document := json_of(reply)) is not None:
        yield from sorted(_leaves(document, ""), key=lambda leaf: -leaf[0].count("."))  # the outermost `id` wins
        return
    for tag in _TAG.findall(reply.body):
        attributes = {name.lower(): html.unescape(value) for name, _, value in _ATTRIBUTE.findall(tag)}
        if "name" in attributes and (value := attributes.get("value") or attributes.get("content")):
            yield attributes["name"], value


def _leaves(value: object, path: str) -> Iterator[tuple[str, str]]:
    if isinstance(value, dict | list):
        for key, child in value.items() if isinstance(value, dict) else enumerate(value):
            yield from _leaves(child, f"{path}.{key}" if path else str(key))
    elif isinstance(value, str | int) and not isinstance(value, bool):
        yield path, str(value)


def _cookies_of(reply: Reply) -> Iterator[tuple[str, str, bool]]:
    """Yield the name, the value, and whether the cookie is deleted. All requests share one jar."""
    for key, text in reply.headers:
        for line in text.split("\n") if key.lower() == "set-cookie" else ():
            name, _, value = line.partition(";")[0].strip().partition("=")
            yield name, value, not value or bool(re.search(r"(?i)max-age=(0|-)|expires=[^;]*1970", line))


def _path_of(name: str) -> str:
    """Return one spelling for `login.response.body.$.items[0].id`."""
    return re.sub(r"\[(\d+)\]", r".\1", name).replace(".$", "").lower()


def _normalised(name: str) -> str:
    return re.sub(r"[^a-z0-9]", "", name.lower())


def _noun(name: str) -> str:
    """Return `category` for `categories`, `category_id` and `categoryId`, and nothing for `id`."""
    return re.sub(r"ies$", "y", re.sub(r"ids?$", "", _normalised(name))).removesuffix("s")
