"""The client of all the servers here.

A request is a line: `append KEY VALUE`, `get KEY`, or `dump` for the server's own copy of all lists.
The reply is `ok JSON`, `no` if it had no effect, or `error TEXT` if that is unknown.
"""

import json
import os
import random
import socket
import time
from contextlib import suppress
from typing import Any

SERVERS = os.environ["SERVERS"].split(",")
CATCH_UP_SECONDS = 45


class Refused(Exception):
    pass


class Client:
    refused = (Refused,)

    def __init__(self) -> None:
        self._order = random.sample(SERVERS, len(SERVERS))
        self._connections: dict[str, socket.socket] = {}

    def append(self, key: str, value: str) -> None:
        self._ask_leader(f"append {key} {value}")

    def get(self, key: str) -> list[str]:
        return self._ask_leader(f"get {key}") or []

    def verify(self, history: Any) -> None:
        """All copies become equal, and have each acknowledged value once."""
        deadline = time.monotonic() + CATCH_UP_SECONDS
        while (problem := _problem(self._copies(), history)) and time.monotonic() < deadline:
            time.sleep(1)
        assert not problem, problem

    def close(self) -> None:
        while self._connections:
            self._connections.popitem()[1].close()

    def _copies(self) -> dict[str, Any]:
        """Those of the servers that run. The check `recovery` judges the others."""
        copies = {}
        for server in SERVERS:
            try:
                copies[server] = self._ask(server, "dump")
            except (Refused, OSError):
                self.close()
        return copies

    def _ask_leader(self, request: str) -> Any:
        for _ in SERVERS:
            with suppress(Refused):
                return self._ask(self._order[0], request)
            self._order.append(self._order.pop(0))
        time.sleep(0.1)
        raise Refused("no server leads")

    def _ask(self, server: str, request: str) -> Any:
        if server not in self._connections:
            try:
                self._connections[server] = socket.create_connection((server, 7000), timeout=0.2)
            except OSError as error:
                raise Refused from error
            self._connections[server].settimeout(10)
        self._connections[server].sendall(f"{request}\n".encode())
        with self._connections[server].makefile() as lines:
            status, _, rest = lines.readline().strip().partition(" ")
        if status == "no":
            raise Refused
        if status != "ok":
            raise ConnectionError(rest or "the server hung up")
        return json.loads(rest)


def _problem(copies: dict[str, Any], history: Any) -> str:
    if 2 * len(copies) <= len(SERVERS):
        return "no majority answers"
    for server, copy in copies.items():
        counts = [copy.get(append.key, []).count(append.arg) for append in history.ok("append")]
        if 0 in counts:
            return f"{server} lacks {counts.count(0)} of {len(counts)} acknowledged values"
        if sum(counts) > len(counts):
            return f"{server} has applied a value twice"
    return "the copies differ" if any(other != copy for other in copies.values()) else ""
