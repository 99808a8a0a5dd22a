"""The process of the client that sends recorded requests. It runs the simulator's jobs, one at a time."""

import http.client
import importlib
import socket
import sys
import time
from collections.abc import Callable, Sequence
from contextlib import closing, suppress
from typing import Any

from sim.programs.python.child.clients.client_runner import _OperationQueue
from sim.programs.python.child.concurrency.scheduler import scheduler
from sim.programs.python.child.diagnostics import abort_if_unsupported
from sim.stores.store import Login
from sim.stores.table import SERVERS_BY_NAME

_BODY_BYTES_MAX = 4 << 20


def main() -> None:
    for kind in sys.argv[1:]:
        with suppress(ImportError):  # reading the store reports it
            importlib.import_module(SERVERS_BY_NAME[kind].library)
    jobs: dict[str, Callable[..., Any]] = {"send": _send, "read": _read}
    queue = _OperationQueue()
    while True:
        name, *arguments = queue.next()
        try:
            scheduler.simulator.post("job done", "", jobs[name](*arguments))
        except ImportError as error:
            scheduler.simulator.post("job done", f"it needs a library: pip install {error.name}", None)
        except Exception as error:
            abort_if_unsupported(error)
            scheduler.simulator.post("job done", f"{type(error).__name__}: {error}"[:200], None)


def _send(
    host: str, port: int, method: str, target: str, headers: Sequence[tuple[str, str]], body: bytes, stream_s: float
) -> Any:
    """Return the status, the headers, the body, and whether a stream of events was still open after `stream_s`.

    There is no other timeout. Keepalives end the wait for a machine that has lost its power, as a proxy would.
    """
    with closing(http.client.HTTPConnection(host, port)) as connection:
        connection.connect()
        connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        connection.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 5)
        encoded = {key: value.encode(errors="surrogateescape") for key, value in headers}
        connection.request(method, target, body or None, encoded)
        link = connection.sock
        response = connection.getresponse()
        media_type = response.getheader("Content-Type", "").lower()
        is_feed = method == "GET" and ("ndjson" in media_type or "jsonl" in media_type)
        is_stream = response.length is None and (is_feed or media_type.startswith("text/event-stream"))
        if is_stream:
            link.settimeout(stream_s)
        content, is_open = _read_body(response, time.monotonic() + stream_s if is_stream else None)
        return response.status, tuple(response.getheaders()), content, is_open


def _read_body(response: http.client.HTTPResponse, deadline_s: float | None) -> tuple[bytes, bool]:
    """Raise IncompleteRead if the body is truncated. What exceeds the limit is read, but not kept."""
    content = bytearray()
    while deadline_s is None or time.monotonic() < deadline_s:
        try:
            piece = response.read1(_BODY_BYTES_MAX)
        except TimeoutError as error:
            if error.errno is not None:  # a keepalive has failed
                raise
            break
        if not piece:
            if response.length:
                raise http.client.IncompleteRead(bytes(content), response.length)
            return bytes(content), False
        content += piece[: _BODY_BYTES_MAX - len(content)]
    return bytes(content), True


def _read(name: str, login: tuple[Any, ...]) -> Any:
    """Only built-in types can be sent to the simulator."""
    server = SERVERS_BY_NAME[name]
    contents = server.read(importlib.import_module(server.library), Login(*login))
    return contents.tables, {place: list(map(tuple, files)) for place, files in contents.files.items()}, contents.keys
