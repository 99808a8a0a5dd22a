"""Delivers a request to a server a second time, on a connection from the node to itself."""

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

import h11

from sim.programs.gateway.messages import Request, Response
from sim.programs.gateway.records import Entry
from sim.world.units import SECOND

if TYPE_CHECKING:
    from sim.programs.gateway.gateway import Gateway
    from sim.programs.gateway.link import Link

_WAIT_MAX = 5 * SECOND


class Copy:
    """A duplicate on the socket `handle`. Its response is discarded.

    The caller gets the first response only when the server has answered the copy too. So the copy cannot undo a later
    request of that caller, which no proxy's retry could do either.
    """

    def __init__(self, gateway: "Gateway", link: "Link", request: Request, handle: int) -> None:
        self._gateway, self._machine, self._request, self._handle = gateway, gateway.machine, request, handle
        self.release_response: Callable[[], None] = link.hold().release
        self._response = Response(request.method)
        self._entry = Entry(gateway, link.connection.peer, request)
        self._entry.on_request_end()
        self._entry.on_fault("copy")
        self._tls = gateway.terminator.client_end(link.server_name) if link.server_name and gateway.terminator else None
        self._port = link.connection.local_port

    def start(self) -> None:
        address, world = self._machine.address, self._gateway.world
        self._machine.connect(self._handle, address, (address, self._port), reuse_address=False)
        world.at(world.now + _WAIT_MAX, self._close)

    def on_event(self, name: str, *arguments: Any) -> None:
        if name == "connected":
            self._send(bytes(self._request.raw or b""))
        elif name == "data":
            self._machine.on_data_read(self._handle, len(arguments[0]))
            self._read(arguments[0] if self._tls is None else self._tls.receive(arguments[0]))
            self._send(b"")
        if name in ("eof", "error") or self._response.is_complete:
            self._close()

    def _send(self, plain: bytes) -> None:
        if self._tls is not None:
            self._tls.write(plain)
        if data := plain if self._tls is None else self._tls.take_output():
            self._machine.send(self._handle, data)

    def _read(self, plain: bytes) -> None:
        try:
            for part in self._response.feed(plain) if plain else ():
                if isinstance(part, h11.Response):
                    self._entry.on_response_head(self._response, is_returned=False)
                    self.release_response()
        except h11.ProtocolError:
            self._close()
        self._entry.on_progress(self._response)

    def _close(self) -> None:
        if self._gateway.copies.pop(self._handle, None) is not None:
            self._machine.close_socket(self._handle)
            self.release_response()
