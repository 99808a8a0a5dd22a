"""Delivers a request to a server a second time, on a connection from the node to itself."""

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from h2.config import H2Configuration
from h2.connection import H2Connection

from sim.programs.gateway.records import Entry
from sim.wire.conversation import Conversation
from sim.wire.http import HttpRequest, HttpResponse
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

    def __init__(self, gateway: "Gateway", link: "Link", request: HttpRequest, handle: int) -> None:
        self._gateway = gateway
        self._machine = gateway.machine
        self._handle = handle
        self._response: HttpResponse | None = None
        self.release_response: Callable[[], None] = link.hold().release
        self._conversation = Conversation()
        self._raw = b""
        self._entry = Entry(gateway, link.connection.peer, request)
        self._entry.on_request_end()
        self._entry.on_fault("copy")
        self._tls = gateway.terminator.client_end(link.server_name) if link.server_name and gateway.terminator else None
        self._port = link.connection.local_port

    def start(self, raw: bytes) -> None:
        self._raw = raw
        self._conversation.from_client(raw)
        address, world = self._machine.address, self._gateway.world
        self._machine.connect(self._handle, address, (address, self._port), reuse_address=False)
        world.at(world.now + _WAIT_MAX, self._close)

    def on_event(self, name: str, *arguments: Any) -> None:
        if name == "connected":
            self._send(self._raw)
        elif name == "data":
            self._machine.on_data_read(self._handle, len(arguments[0]))
            self._read(arguments[0] if self._tls is None else self._tls.receive(arguments[0]))
            self._send(b"")
        if name in ("eof", "error") or (self._response is not None and self._response.is_complete):
            self._close()

    def _send(self, plain: bytes) -> None:
        if self._tls is not None:
            self._tls.write(plain)
        if data := plain if self._tls is None else self._tls.take_output():
            self._machine.send(self._handle, data)

    def _read(self, plain: bytes) -> None:
        for reply in self._conversation.from_server(plain) if plain else ():
            self._response = reply.http or self._response
        if self._conversation.decoder is None:
            self._close()
        elif self._response is not None and self._response.status is not None:
            self._entry.on_response_head(self._response, is_returned=False)
            self._entry.on_progress(self._response)
            self.release_response()

    def _close(self) -> None:
        if self._gateway.copies.pop(self._handle, None) is not None:
            self._machine.close_socket(self._handle)
            self.release_response()


def http2_copy_of(request: HttpRequest) -> bytes:
    """Return the bytes that send a request on a new connection, or none if it is unfinished or over 64 KiB."""
    connection = H2Connection(H2Configuration(validate_outbound_headers=False))
    if not request.is_complete or len(request.body) > connection.outbound_flow_control_window:
        return b""
    connection.initiate_connection()
    connection.send_headers(
        1, [(name.encode("latin-1"), value.encode("latin-1")) for name, value in request.written_headers]
    )
    for start in range(0, len(request.body), connection.max_outbound_frame_size):
        connection.send_data(1, bytes(request.body[start : start + connection.max_outbound_frame_size]))
    connection.end_stream(1)
    return connection.data_to_send()
