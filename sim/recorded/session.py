"""Carries ids, tokens and cookies from the replies of a run into its later requests.

A `{{name}}` is replaced with the value that it names. A HAR file has no variables, but it has the recorded replies. So
each value of a recorded reply is replaced, in later requests, with the value at the same place in the actual reply. A
long value is replaced wherever it occurs. A short one, such as the id 7, is replaced only where the same noun names it:
the `id` from POST /feeds in /feeds/7 and in `"feed_id": 7`, but not in `"page": 7`.

A script may spell out an id that is the same in every fault-free run, but not after a rollback. The replies of those
runs then take the place of recorded ones.
"""

import html
import json
import re
import uuid
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from copy import copy
from dataclasses import dataclass, field, replace
from hashlib import blake2b
from typing import NamedTuple
from urllib.parse import quote, urlsplit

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


Values = dict[str, str]
"""The values of one reply by their paths, such as `order.id` and `header:location`."""


class Source(NamedTuple):
    """Where a value comes from. Requests are numbered from 1."""

    number: int
    path: str


class _Value(NamedTuple):
    text: str
    source: Source


class Session:
    """What one client has learned from its replies.

    A request depends only on the replies to the requests before it, and on the cookies. So it can be sent again, or out
    of turn, and still has the same ids and idempotency key.
    """

    def __init__(self, requests: Sequence[Request]) -> None:
        self._requests = requests
        self.values: dict[int, Values] = {}
        """By the number of the request."""
        self.sources: dict[int, set[Source]] = {}
        """By its number, what each prepared request has used."""
        self.credentials: set[int] = set()
        """The requests whose replies have given a value for a header."""
        self._usual: Mapping[int, Values] = {}
        self._cookies: dict[str, str | None] = {}
        self._scopes = [_Scope()]  # after each number of requests, as far as they have been needed

    def fork(self) -> "Session":
        """Return a session that shares only the cookies with this one."""
        forked = copy(self)
        forked.values, forked.sources, forked._scopes = dict(self.values), {}, list(self._scopes)
        return forked

    def expect(self, usual: Mapping[int, Values]) -> None:
        """Take note of the ids that all fault-free runs get."""
        self._usual = usual
        del self._scopes[1:]

    def has(self, sources: Iterable[Source]) -> bool:
        return all(path in self.values.get(number, ()) for number, path in sources)

    def learn(self, number: int, *replies: Reply) -> None:
        """`replies` are the redirects, if any, and then the final reply."""
        self.set_values(number, {path: value for reply in replies for path, value in values_of(reply)})
        for reply in replies:
            self.keep_cookies(reply)

    def set_values(self, number: int, values: Values) -> None:
        if values != self.values.get(number):
            self.values[number] = values
            del self._scopes[number:]

    def keep_cookies(self, reply: Reply) -> None:
        for name, value, has_expired in _cookies_of(reply):
            self._cookies[name] = None if has_expired else value

    def prepared(self, number: int) -> Request:
        """Return the request as it is to be sent. Raise MissingValue."""
        while (count := len(self._scopes)) < number:
            learned = self._requests[count - 1], count, self.values.get(count, {}), self._usual.get(count, {})
            self._scopes.append(self._scopes[-1].extended(*learned))
        request = self._requests[number - 1]
        filler = _Filler(self._scopes[number - 1], request)
        headers = [(key, filler.filled(value)) for key, value in request.headers if key.lower() not in _NOT_REPLAYED]
        written = (filler.filled(value) for key, value in request.headers if key.lower() == "cookie")
        headers += [("Cookie", value) for value in written]
        self.credentials.update(source.number for source in filler.sources)
        url, body = filler.filled(request.url, has_ids=True), filler.filled(request.body, has_ids=True)
        self.sources[number] = filler.sources
        return self.with_cookies(replace(request, url=url, headers=tuple(headers), body=body))

    def with_cookies(self, request: Request) -> Request:
        """The cookies of the replies replace those of the same name."""
        headers = [(key, value) for key, value in request.headers if key != "Cookie"]
        written = (value for key, value in request.headers if key == "Cookie")
        pairs = (pair.strip().partition("=") for value in written for pair in value.split(";") if "=" in pair)
        cookies = {name: value for name, _, value in pairs} | self._cookies
        if jar := "; ".join(f"{name}={value}" for name, value in cookies.items() if value is not None):
            headers.append(("Cookie", jar))
        return replace(request, headers=tuple(headers))


@dataclass
class _Scope:
    """The values that one request can use."""

    variables: dict[str, _Value] = field(default_factory=dict)
    fields: dict[str, _Value] = field(default_factory=dict)
    """The latest value by its normalised name."""
    long: dict[str, _Value] = field(default_factory=dict)
    """By the recorded value."""
    short: dict[tuple[str, str], _Value] = field(default_factory=dict)
    """By the noun and the recorded value."""
    generated: int = 0
    """How many variables such as `$uuid` the earlier requests have."""

    def extended(self, request: Request, number: int, values: Values, usual: Values) -> "_Scope":
        """Return the scope of the next request."""
        texts = (request.url, request.body, *(value for _, value in request.headers))
        generated = sum(name.startswith("$") for text in texts for name in VARIABLE.findall(text))
        scope = _Scope({**self.variables}, {**self.fields}, {**self.long}, {**self.short}, self.generated + generated)
        scope._learn(request, {path: _Value(text, Source(number, path)) for path, text in values.items()}, usual)
        return scope

    def _learn(self, request: Request, values: Mapping[str, _Value], usual: Values) -> None:
        resource = next(
            (part for part in reversed(path_pattern(urlsplit(request.url).path).split("/")) if part.strip("*")), ""
        )
        for path, value in values.items():
            key = re.split(r"[.:]", path)[-1]
            if not path.startswith("header:"):
                for name in (key, noun_of(resource) + key):
                    self.fields.pop(_normalised(name), None)
                    self.fields[_normalised(name)] = value
            if request.label:
                part = f"headers.{key}" if path.startswith("header:") else f"body.{path}"
                self.variables[_path_of(f"{request.label}.response.{part}")] = value
        for name, path in request.captures:
            if (captured := values.get(re.sub(r"\[(\d+)\]", r".\1", path).lstrip("."))) is not None:
                self.variables[_path_of(name)] = captured
        for path, recorded in values_of(request.recorded) if request.recorded else usual.items():
            if path in values and values[path].text != recorded:
                self._pair(path, resource, recorded, values[path])

    def _pair(self, path: str, resource: str, recorded: str, actual: _Value) -> None:
        if path == "header:location":
            old, new = urlsplit(recorded).path.split("/"), urlsplit(actual.text).path.split("/")
            for noun, before, after in zip(old, old[1:], new[1:], strict=False) if len(old) == len(new) else ():
                if before != after:
                    self._pair("id", noun, before, actual._replace(text=after))
        elif path.startswith("header:") and not re.search("token|etag|-id$", path):
            return
        elif len(recorded) >= _LONG:
            self.long[recorded] = actual
        else:
            *outer, key = (part for part in ("", *path.split(".")) if not part.isdigit())
            for noun in (noun_of(key),) if noun_of(key) else (noun_of(resource), noun_of("".join(outer[-1:])), ""):
                self.short[noun, recorded] = actual


class _Filler:
    """Fills in the texts of one request, and collects the sources of the values."""

    def __init__(self, scope: _Scope, request: Request) -> None:
        self._scope = scope
        self._request = request
        self._generated = scope.generated
        self.sources: set[Source] = set()

    def filled(self, text: str, *, has_ids: bool = False) -> str:
        for recorded, actual in self._scope.long.items():
            for old, new in ((recorded, actual.text), (quote(recorded, safe=""), quote(actual.text, safe=""))):
                if old in text:
                    self.sources.add(actual.source)
                    text = text.replace(old, new)
        text = self._with_ids(text) if has_ids and self._scope.short else text
        return text if self._request.recorded else VARIABLE.sub(lambda match: self._value_of(match[1]), text)

    def _used(self, value: _Value) -> str:
        self.sources.add(value.source)
        return value.text

    def _with_ids(self, text: str) -> str:
        result, position = "", 0
        while match := _NAMED_VALUE.search(text, position):
            actual = self._scope.short.get((noun_of(match["key"]), match["value"]))
            result += text[position : match.start("value")] + ("" if actual is None else self._used(actual))
            position = match.start("value") if actual is None else match.end()  # in a path, a value is the next key
        return result + text[position:]

    def _value_of(self, name: str) -> str:
        if name.startswith("$"):
            return self._generate(name)
        fields, wanted = self._scope.fields, _normalised(name)
        similar = (value for known, value in reversed(fields.items()) if known.endswith(wanted))
        value = self._scope.variables.get(_path_of(name)) or fields.get(wanted) or next(similar, None)
        if value is None:
            raise MissingValue(f"{self._request.place}: no earlier reply has a value for {name!r}")
        return self._used(value)

    def _generate(self, name: str) -> str:
        """The values are the same in every run, so that the rows which they end up in can be compared."""
        self._generated += 1
        digest = blake2b(str(self._generated).encode(), digest_size=16).digest()
        if name in ("$guid", "$uuid", "$random.uuid"):
            return str(uuid.UUID(bytes=digest, version=4))
        if numbers := re.fullmatch(r"\$randomInt(?:\s+(\d+)\s+(\d+))?", name):
            low, high = int(numbers[1] or 0), int(numbers[2] or 1000)
            return str(low + int.from_bytes(digest) % max(1, high - low))
        raise MissingValue(f"{self._request.place}: expected $uuid, $guid or $randomInt, found {name!r}")


def is_cookie(path: str) -> bool:
    return path.startswith("cookie:")


def json_of(reply: Reply) -> object:
    with suppress(ValueError, RecursionError):
        return json.loads(reply.body)
    return None


def values_of(reply: Reply) -> Iterator[tuple[str, str]]:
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


def noun_of(name: str) -> str:
    """Return `category` for `categories`, `category_id` and `categoryId`, and nothing for `id`."""
    return re.sub(r"ies$", "y", re.sub(r"ids?$", "", _normalised(name))).removesuffix("s")
