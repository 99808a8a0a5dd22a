"""Turns the HTTP requests of a test suite into recorded requests, so that the checks of those judge each step.

A suite judges only what its authors thought of, and it must start again after a fault. Its requests, however, show how
the service is used.
"""

import base64
import gzip
import zlib
from collections import defaultdict, deque
from contextlib import suppress
from typing import Any

from sim.explore.case import SeededScenario
from sim.programs.events import CommandEnded
from sim.steps.protocols import MALFORMED, HttpDecoder, decoder_for
from sim.world.world import ConnectionEnd, World

HarEntry = dict[str, Any]


class Exchanges:
    """Collects the plain HTTP requests of clients, and their replies, as entries of a HAR file."""

    def __init__(self, world: World) -> None:
        self.entries: list[HarEntry] = []
        self._world = world
        self._decoders: dict[int, HttpDecoder | None] = {}
        self._unanswered: defaultdict[int, deque[HarEntry]] = defaultdict(deque)
        self._has_ended = False
        world.write_observers.append(self._on_write)
        world.subscribe([CommandEnded], self._on_end)

    def _on_end(self, *_: object) -> None:
        """The suite may be run again, and only its first run counts."""
        self._has_ended = True

    def _on_write(self, node: str, end: ConnectionEnd, data: bytes) -> None:
        number, nodes = end.connection_id, self._world.nodes
        if number not in self._decoders:
            is_of_suite = end.has_connected and nodes[node].is_client and end.peer != node and end.peer in nodes
            first = decoder_for(data) if is_of_suite else None
            self._decoders[number] = first if isinstance(first, HttpDecoder) else None
        if self._has_ended or (decoder := self._decoders[number]) is None:
            return
        try:
            for head, body in decoder.messages(data, is_reply=not end.has_connected):
                if end.has_connected:
                    self.entries.append({"request": _request(head, body), "_system": nodes[end.peer].system})
                    self._unanswered[number].append(self.entries[-1])
                elif self._unanswered[number]:
                    self._unanswered[number].popleft()["response"] = _response(head, body)
        except MALFORMED:
            self._decoders[number] = None


def _headers(head: Any) -> list[dict[str, str]]:
    return [{"name": name.decode(), "value": value.decode("latin-1")} for name, value in head.headers.raw_items()]


def _content(body: bytes) -> dict[str, str]:
    try:
        return {"text": body.decode()}
    except UnicodeDecodeError:
        return {"text": base64.b64encode(body).decode(), "encoding": "base64"}


def _request(head: Any, body: bytes) -> HarEntry:
    host = dict(head.headers).get(b"host", b"localhost")
    url = (b"http://" + host + head.target).decode("latin-1")
    return {"method": head.method.decode(), "url": url, "headers": _headers(head), "postData": _content(body)}


def _response(head: Any, body: bytes) -> HarEntry:
    if dict(head.headers).get(b"content-encoding") == b"gzip":
        with suppress(OSError, EOFError, zlib.error):
            body = gzip.decompress(body)
    return {"status": head.status_code, "headers": _headers(head), "content": _content(body)}


def with_recorded_requests(case: SeededScenario, system: str, file: str) -> SeededScenario:
    """Return the scenario with the requests in `file` in place of its suite."""
    data = {key: value for key, value in case.data.items() if key != "tests"}
    return case.with_data({**data, "workload": {"system": system, "requests": file}})
