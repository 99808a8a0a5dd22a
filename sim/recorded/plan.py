"""Which recorded requests read and which write. The first fault-free run decides that."""

import re
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import NamedTuple
from urllib.parse import urlsplit

from sim.recorded.files import Request
from sim.recorded.logins import StorePlan
from sim.recorded.session import Source
from sim.wire.http import IDEMPOTENT_METHODS, HttpRequest

_LOGIN = re.compile(r"(?i)log[-_]?in|sign[-_]?in|session|token|auth")
_LOGOUT = re.compile(r"(?i)(log|sign)[-_]?(out|off)")
_READING_PATH = re.compile(r"(?i)/(get|list|count|find|lookup|fetch)/?$")


class Read(NamedTuple):
    """A request that shows the state. `numbers` are those of its occurrences in the recording."""

    name: str
    numbers: tuple[int, ...]


@dataclass
class ReplayPlan:
    """How to look at the state. A judged run must do that in the same way as the fault-free runs."""

    stores: StorePlan
    wait_ns: int = 0
    """The time that background work gets after each write."""
    reads: list[Read] = field(default_factory=list)
    writes: list[int] = field(default_factory=list)
    needs: dict[int, set[Source]] = field(default_factory=dict)
    """For each request, the values of earlier replies that it uses."""
    logins: list[int] = field(default_factory=list)
    """The writes that a client repeats if its session has ended."""
    is_hurried: bool = False
    """Whether the recording fails with longer pauses, as when a reservation expires."""

    def write_at(self, sent: int) -> int:
        """Return the last write among the first `sent` requests, or 0."""
        return max((number for number in self.writes if number <= sent), default=0)

    def paths_used_of(self, number: int) -> set[str]:
        return {source.path for sources in self.needs.values() for source in sources if source.number == number}

    def set_reads(self, requests: Sequence[Request], numbers: Sequence[int]) -> None:
        """Equal requests become one read. Other requests with the same name get their place in it."""
        equal: dict[object, list[int]] = {}
        for number in numbers:
            request = requests[number - 1]
            identity = request.method, request.url, request.headers, request.body, frozenset(self.needs[number])
            equal.setdefault(identity, []).append(number)
        self.reads = []
        for occurrences in equal.values():
            request = requests[occurrences[0] - 1]
            is_taken = any(read.name == request.name for read in self.reads)
            name = f"{request.name} (request {occurrences[0]})" if is_taken else request.name
            self.reads.append(Read(name, tuple(occurrences)))


def request_name_of(read: str) -> str:
    return read.partition(" (request ")[0]


def may_only_read(request: Request) -> bool:
    """A POST such as a search must also be seen to change nothing."""
    path = urlsplit(request.url).path
    if request.is_safe:
        return not _LOGOUT.search(path)
    is_query = is_harmless(request) or (request.method == "POST" and _READING_PATH.search(path))
    return bool(is_query) and not is_named_like_login(request) and "model" not in _message_of(request).why_harmless


def is_harmless(request: Request) -> bool:
    """Whether a request is not expected to change anything."""
    return request.is_safe or bool(_message_of(request).why_harmless)


def is_named_like_login(request: Request) -> bool:
    last = urlsplit(request.url).path.rstrip("/").rpartition("/")[2]
    return request.method == "POST" and bool(_LOGIN.search(last)) and not re.search(r"(?i)authori?[sz]|authors?$", last)


def is_idempotent(request: Request) -> bool:
    return request.method in IDEMPOTENT_METHODS


def has_key(request: Request) -> bool:
    return _message_of(request).idempotency_key is not None


def _message_of(request: Request) -> HttpRequest:
    parts = urlsplit(request.url)
    return HttpRequest(
        {key.lower(): value for key, value in request.headers},
        body=bytearray(request.body.encode(errors="surrogateescape")),
        method=request.method,
        target=f"{parts.path}?{parts.query}",
    )
