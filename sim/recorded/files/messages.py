"""Requests and replies, as all formats give them."""

import re
from dataclasses import dataclass, field
from typing import Final, Literal
from urllib.parse import urlsplit

from sim.wire.names import path_pattern

VARIABLE: Final = re.compile(r"{{\s*([^{}]+?)\s*}}")
LOCAL_HOSTS: Final = ("localhost", "127.0.0.1", "0.0.0.0", "::1")


class BadRecording(Exception):
    """The message names the file, and if possible the line."""


@dataclass(frozen=True)
class Reply:
    """An HTTP response. Bodies are decoded as UTF-8, with surrogates for all other bytes."""

    status: int
    headers: tuple[tuple[str, str], ...] = ()
    body: str = ""
    is_open: bool = False
    """Whether it is a stream of events that had not ended when the client stopped reading."""

    def header(self, name: str) -> str:
        """`name` is in lower case."""
        return next((value for key, value in self.headers if key.lower() == name), "")


@dataclass(frozen=True)
class Request:
    """One recorded request. `place` is its file and line, or its number in a HAR file."""

    place: str
    method: str
    url: str
    headers: tuple[tuple[str, str], ...] = ()
    body: str = ""
    label: str = ""
    """The name by which later requests refer to its reply."""
    captures: tuple[tuple[str, str], ...] = ()
    """Variables, each with the path of its value in the reply's JSON, or with `header:NAME`."""
    recorded: Reply | None = None
    redirects: Literal["ignore", "follow", "follow-with-method"] = "ignore"
    """What the recorded client does with a redirect. After `curl -L -X POST`, even a 303 leads to another POST."""

    @property
    def name(self) -> str:
        return f"{self.method} {path_pattern(VARIABLE.sub('0', urlsplit(self.url).path) or '/')}"

    @property
    def is_safe(self) -> bool:
        """Whether HTTP says that it changes nothing (RFC 9110, section 9.2.1)."""
        return self.method in ("GET", "HEAD", "OPTIONS")


@dataclass
class Recording:
    """The requests of a file, and a note on what was left out."""

    path: str
    requests: list[Request] = field(default_factory=list)
    note: str = ""
    included: list[str] = field(default_factory=list)
    """The other files that were read, such as bodies and environments."""
