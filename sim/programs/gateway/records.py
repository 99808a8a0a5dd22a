"""Writes the requests to an external system into the world's list `received`, and counts their tokens."""

import re
from typing import TYPE_CHECKING, Any

from sim.programs.provider.errors import api_of, estimated_tokens
from sim.wire.http import HttpRequest, HttpResponse
from sim.world.received import ReceivedRequest

if TYPE_CHECKING:
    from sim.programs.gateway.gateway import Gateway

_USAGE = re.compile(rb'"(prompt|input|completion|output)_tokens": ?(\d{1,12})')


class Entry:
    """The record of one request, which grows with its exchange. For any other system, it does nothing."""

    def __init__(self, gateway: "Gateway", caller: str, request: HttpRequest) -> None:
        self._world, self._request, node = gateway.world, request, gateway.node
        self._index = len(self._world.received) if gateway.keeps_records else None
        self._spends_tokens = request.method == "POST" and bool(api_of(request.path, request.headers))
        self._spends_tokens &= not request.path.endswith("/count_tokens")
        self._has_ended = False
        if self._index is not None:
            self._world.received.append(
                ReceivedRequest(
                    node.system,
                    node.name,
                    caller,
                    self._world.now,
                    request.method,
                    request.target,
                    request.headers,
                    b"",
                )
            )

    def _change(self, **fields: Any) -> None:
        if self._index is not None:
            self._world.received[self._index] = self._world.received[self._index]._replace(**fields)

    def on_request_end(self) -> None:
        """The prompt counts even if the request is refused, as it does in a provider's rate limit."""
        body = bytes(self._request.body)
        self._change(body=body, tokens=estimated_tokens(body) if self._spends_tokens else 0)

    def on_response_head(self, response: HttpResponse, *, is_returned: bool) -> None:
        self._change(status=response.status)
        if is_returned:
            self._change(returned_status=response.status)

    def on_progress(self, response: HttpResponse) -> None:
        if self._index is None:
            return
        self._change(response=bytes(response.body))
        if self._spends_tokens:
            self._change(tokens=self._tokens(response))
        if response.is_complete and not self._has_ended:
            self._change(ended_ns=self._world.now)

    def _tokens(self, response: HttpResponse) -> int:
        """Take the last `usage` of a complete response. Otherwise each event of a stream counts as one token."""
        usage = {name: int(count) for name, count in _USAGE.findall(response.body)} if response.is_complete else {}
        events = response.chunks_before if response.is_event_stream else 0
        return sum(usage.values()) or estimated_tokens(self._request.body) + events

    def on_fault(self, outcome: str) -> None:
        self._change(fault=outcome)

    def on_ended_by_fault(self, status: int | None = None) -> None:
        self._has_ended = True
        self._change(ended_ns=self._world.now)
        if status is not None:
            self._change(returned_status=status)
