"""Turns the HTTP requests of a test suite into recorded requests, so that the checks of those judge each step.

A suite judges only what its authors thought of, and it must start again after a fault. Its requests, however, show how
the service is used.
"""

import base64
import gzip
import zlib
from contextlib import suppress
from typing import Any

from sim.explore.case import SeededScenario
from sim.programs.events import CommandEnded
from sim.wire.conversation import Conversation
from sim.wire.http import HttpMessage, HttpRequest, HttpResponse
from sim.wire.http1 import RequestReader
from sim.wire.message import Request
from sim.world.world import ConnectionEnd, World

HarEntry = dict[str, Any]


class Exchanges:
    """Collects the plain HTTP requests of clients, and their replies, as entries of a HAR file."""

    def __init__(self, world: World) -> None:
        self.entries: list[HarEntry] = []
        self._world = world
        self._conversations: dict[int, Conversation | None] = {}
        self._unanswered: dict[Request | None, HarEntry] = {}
        self._has_ended = False
        world.write_observers.append(self._on_write)
        world.subscribe([CommandEnded], self._on_end)

    def _on_end(self, *_: object) -> None:
        """The suite may be run again, and only its first run counts."""
        self._has_ended = True

    def _on_write(self, node: str, end: ConnectionEnd, data: bytes) -> None:
        nodes = self._world.nodes
        if end.connection_id not in self._conversations:
            is_of_suite = end.has_connected and nodes[node].is_client and end.peer != node and end.peer in nodes
            self._conversations[end.connection_id] = Conversation() if is_of_suite else None
        conversation = self._conversations[end.connection_id]
        if self._has_ended or conversation is None or not data:
            return
        if end.has_connected:
            for request in conversation.from_client(data):
                if isinstance(request.http, RequestReader):  # the replay speaks only HTTP/1
                    self.entries.append({"request": _request(request.http), "_system": nodes[end.peer].system})
                    self._unanswered[request] = self.entries[-1]
            return
        for reply in conversation.from_server(data):
            if reply.is_last and reply.http is not None and reply.http.status and reply.request in self._unanswered:
                self._unanswered.pop(reply.request)["response"] = _response(reply.http)


def _headers(message: HttpMessage) -> list[dict[str, str]]:
    return [{"name": name, "value": value} for name, value in message.written_headers]


def _content(body: bytes) -> dict[str, str]:
    try:
        return {"text": body.decode()}
    except UnicodeDecodeError:
        return {"text": base64.b64encode(body).decode(), "encoding": "base64"}


def _request(request: HttpRequest) -> HarEntry:
    url = f"http://{request.headers.get('host', 'localhost')}{request.target}"
    return {
        "method": request.method,
        "url": url,
        "headers": _headers(request),
        "postData": _content(bytes(request.body)),
    }


def _response(response: HttpResponse) -> HarEntry:
    body = bytes(response.body)
    if response.headers.get("content-encoding") == "gzip":
        with suppress(OSError, EOFError, zlib.error):
            body = gzip.decompress(body)
    return {"status": response.status, "headers": _headers(response), "content": _content(body)}


def with_recorded_requests(case: SeededScenario, system: str, file: str) -> SeededScenario:
    """Return the scenario with the requests in `file` in place of its suite."""
    data = {key: value for key, value in case.data.items() if key != "tests"}
    return case.with_data({**data, "workload": {"system": system, "requests": file}})
