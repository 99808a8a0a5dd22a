"""The variables of a `.http` file: its own, and those of JetBrains' environment files beside it."""

import json
import re
from collections.abc import Iterator
from urllib.parse import quote

from sim.recorded.files.messages import LOCAL_HOSTS, VARIABLE, BadRecording
from sim.recorded.files.source import BYTES_MAX, Source, unexpected

_ENVIRONMENT_FILES = ("http-client.env.json", "http-client.private.env.json")
_SHARED = "$shared"
_NESTING_MAX = 20


class Variables:
    """A definition in the file applies from its line on. The first one also applies before, as in REST Client."""

    def __init__(self, source: Source, definitions: list[tuple[str, str]]) -> None:
        self._source, self._values = source, dict(reversed(definitions))
        self._environments = _read_environments(source)
        self._captured: set[str] = set()

    def define(self, name: str, value: str) -> None:
        earlier = self._values.get(name, value)
        self._values[name] = VARIABLE.sub(lambda match: earlier if match[1] == name else match[0], value)
        self._captured.discard(name)

    def capture(self, name: str) -> None:
        """From now on, a reply gives its value."""
        self._captured.add(name)

    def value_of(self, name: str, place: str) -> str | None:
        if name in self._captured:
            return None
        if name in self._values:
            return self._values[name]
        values = {environment.get(name) for environment in self._environments.values()}
        if len(values) > 1:
            found = f"different values in the environments {', '.join(self._environments)}"
            raise BadRecording(f"{place}: expected one value for {name}, found {found}; write `@{name} = VALUE`")
        return next(iter(values), None)

    def expanded(self, text: str, place: str, outer: tuple[str, ...] = ()) -> str:
        """Replace the variables that are defined. `{{%name}}` is the percent-encoded value."""

        def replacement(match: re.Match[str]) -> str:
            name = match[1].removeprefix("%")
            if name in outer or len(outer) > _NESTING_MAX:
                raise unexpected(place, "variables that do not refer to each other", " -> ".join((*outer, name)))
            if (value := self.value_of(name, place)) is not None:
                value = self.expanded(value, place, (*outer, name))
            if name == match[1]:
                return match[0] if value is None else value
            if value is None or VARIABLE.search(value):
                raise unexpected(place, "a variable with a value in the file after %", match[0])
            return quote(value, safe="", errors="replace")

        if len(text := VARIABLE.sub(replacement, text)) > BYTES_MAX:
            raise BadRecording(f"{place}: expected a value of at most {BYTES_MAX >> 20} MiB, found {len(text):,} bytes")
        return text


def _read_environments(source: Source) -> dict[str, dict[str, str]]:
    """Return the environments that could be meant: those that name this machine, or else all."""
    environments: dict[str, dict[str, str]] = {}
    for file in _ENVIRONMENT_FILES:
        if not (source.folder / file).exists():
            continue
        try:
            document = json.loads(source.text_of(file, file))
            for name, values in document.items():
                if name != "$schema":
                    environments.setdefault(name, {}).update(leaf for item in values.items() for leaf in _leaves(*item))
        except json.JSONDecodeError as error:
            raise BadRecording(f"{file}:{error.lineno}: expected JSON: {error.msg}") from None
        except (AttributeError, RecursionError, ValueError):
            raise BadRecording(f'{file}: expected environments such as {{"dev": {{"host": "localhost"}}}}') from None
    shared = environments.pop(_SHARED, {})
    local = {name: values for name, values in environments.items() if any(map(_is_local, values.values()))}
    if 0 < len(local) < len(environments):
        source.remark(f"left out the environments {', '.join(name for name in environments if name not in local)}")
    return {name: shared | values for name, values in (local or environments).items()} or {_SHARED: shared}


def _is_local(value: str) -> bool:
    return re.sub(r"^\w+://|(:\d+)?(/.*)?$", "", value).strip("[]") in LOCAL_HOSTS


def _leaves(name: str, value: object) -> Iterator[tuple[str, str]]:
    yield name, value if isinstance(value, str) else json.dumps(value)
    if isinstance(value, dict):
        for key, child in value.items():
            yield from _leaves(f"{name}.{key}", child)
    elif isinstance(value, list):
        for index, child in enumerate(value):
            yield from _leaves(f"{name}[{index}]", child)
