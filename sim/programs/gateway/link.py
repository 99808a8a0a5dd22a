"""One accepted connection as the gateway carries it: its bytes in both directions, its TLS, and the output it holds."""

import errno
from collections import deque
from collections.abc import Callable
from functools import partial
from itertools import takewhile
from typing import TYPE_CHECKING

from sim.programs.gateway.relay import Relay
from sim.programs.machine.tcp import Connection

if TYPE_CHECKING:
    from sim.programs.gateway.gateway import Gateway
    from sim.programs.gateway.tls import TlsEnd

_TLS_HANDSHAKE = b"\x16\x03"
_TLS_HEADER_BYTES = 5


class Hold:
    """Keeps the later output of a link back until `release`. With `is_work`, the program is still computing it."""

    def __init__(self, on_release: Callable[[], None], *, is_work: bool) -> None:
        self.is_released, self.is_work, self._on_release = False, is_work, on_release

    def release(self) -> None:
        self.is_released = True
        self._on_release()


def _is_finished(output: Hold | Callable[[], None]) -> bool:
    return not isinstance(output, Hold) or output.is_released or not output.is_work


class Link:
    """The machine calls the first two groups of methods, and the link's `Relay` the third."""

    def __init__(self, gateway: "Gateway", connection: Connection, handle: int) -> None:
        self.gateway, self.connection, self._handle = gateway, connection, handle
        self.server_name = ""
        """The host name for which the link decrypts TLS, if it does."""
        self.is_ended = False
        """Whether the gateway has ended the connection for the caller."""
        self._relay = Relay(self)
        self._output: deque[Hold | Callable[[], None]] = deque()
        self._hello: bytes | None = b"" if gateway.decrypts else None  # until it is clear whether TLS begins
        self._front: TlsEnd | None = None  # towards the caller
        self._back: TlsEnd | None = None  # towards the program
        self._is_gone = self._has_left_program = False

    # From TCP.

    def on_data(self, data: bytes) -> None:
        size = len(data)
        if self._hello is not None:
            data = self._after_hello(self._hello + data)
        passed = b""
        if data and not self.is_ended:
            if self._front is None:
                passed = self._relay.from_caller(data)
            else:
                self._decrypt(self._front, data)
        if len(passed) != size:  # the receive window counts what the program has yet to read
            self.connection.on_data_read(size - len(passed))
        if passed:
            self.gateway.notify_program(self._handle, "data", passed)

    def _after_hello(self, data: bytes) -> bytes:
        """Collect the first TLS record, and decide whether to decrypt. Returns the data that can go on."""
        is_tls = data.startswith(_TLS_HANDSHAKE)
        if is_tls and len(data) < _TLS_HEADER_BYTES + int.from_bytes(data[3:_TLS_HEADER_BYTES]):
            self._hello = data
            return b""
        self._hello = None
        if is_tls and (terminator := self.gateway.terminator) and (name := terminator.name_in(data)):
            self.server_name, self._front, self._back = name, terminator.server_end(), terminator.client_end(name)
            self.gateway.world.decrypted_connections.add(self.connection.connection_id)
        return data

    def _decrypt(self, front: "TlsEnd", data: bytes) -> None:
        """A fault that waits for this request gets its turn before the request goes on."""
        plain = front.receive(data)
        if handshake := front.take_output():
            self.connection.write(handshake)
        if plain:
            self.gateway.show_plain_text(self.connection, plain, is_from_caller=True)
        self._soon(partial(self._pass_on, plain, is_last=front.is_closed))
        if front.has_failed:
            self.end(is_clean=False)
            self.leave_program()

    def _pass_on(self, plain: bytes, *, is_last: bool) -> None:
        assert self._back is not None
        if plain and not self.is_ended:
            self._back.write(self._relay.from_caller(plain))
        if is_last:
            self._back.close()
        self._give_to_program(self._back.take_output())

    def _give_to_program(self, data: bytes) -> None:
        if data and not self._has_left_program and not self.connection.closed_by_process:
            self.connection.unread_bytes += len(data)
            self.gateway.notify_program(self._handle, "data", data)

    def on_eof(self) -> None:
        if self._front is not None:
            self._soon(partial(self.gateway.notify_program, self._handle, "eof"))  # behind the decrypted data
        elif not self._has_left_program:
            self.gateway.notify_program(self._handle, "eof")

    def on_closed(self) -> None:
        self._is_gone = True
        self._output.clear()

    def _soon(self, action: Callable[[], None]) -> None:
        world = self.gateway.world
        world.at(world.now, lambda: None if self._is_gone else action())

    # From the program.

    def send(self, data: bytes) -> None:
        if self._has_left_program:  # its peer has closed, and answers with a reset
            self._soon(partial(self.gateway.notify_program, self._handle, "error", errno.EPIPE))
        elif self._back is None:
            self._relay.from_server(data)
        else:
            self._send_encrypted(self._back, data)

    def _send_encrypted(self, back: "TlsEnd", data: bytes) -> None:
        if plain := back.receive(data):
            self._relay.from_server(plain)
            self.gateway.show_plain_text(self.connection, plain, is_from_caller=False)
        if answer := back.take_output():
            self._soon(partial(self._give_to_program, answer))
        if back.has_failed:
            self.end(is_clean=False)
        elif back.is_closed and not self.is_ended:
            self._relay.on_server_eof()
            self._in_order(self._send_close_notify)
            if self._front is not None and not self._front.is_closed:  # the program may wait for the answer
                self._soon(partial(self._pass_on, b"", is_last=True))

    def shutdown(self) -> None:
        self._relay.on_server_eof()
        self._in_order(self.connection.shutdown)

    def close(self, *, abort: bool) -> None:
        self._relay.on_server_eof()
        self.connection.closed_by_process = self.connection.closed_by_process or bool(self._output)
        self._in_order(self.connection.abort if abort else self.connection.close)

    def drop_unfinished_work(self) -> None:
        """The program has ended. What it was still computing is lost, but not what a fault holds back."""
        kept = deque(takewhile(_is_finished, self._output))
        if len(kept) < len(self._output):
            self._output = kept
            if self.connection.closed_by_process:
                self._in_order(self.connection.close)

    # From the relay.

    def write(self, plain: bytes) -> None:
        if plain and not self.is_ended:
            self._in_order(partial(self._write_now, plain))

    def _write_now(self, plain: bytes) -> None:
        if self._front is not None:
            self._front.write(plain)
            plain = self._front.take_output()
        self.connection.write(plain)

    def send_to_program(self, take_plain: Callable[[], bytes]) -> None:
        """Add bytes of the gateway's own. The program may be in a write, so they are taken only after that."""

        def deliver() -> None:
            data = take_plain()
            if self._back is not None:
                self._back.write(data)
                data = self._back.take_output()
            self._give_to_program(data)

        self._soon(deliver)

    def _send_close_notify(self) -> None:
        if self._front is not None:
            self._front.close()
            if alert := self._front.take_output():
                self.connection.write(alert)

    def hold(self, *, is_work: bool = False) -> Hold:
        self._output.append(hold := Hold(self._flush, is_work=is_work))
        return hold

    def end(self, *, is_clean: bool, resets: bool = False) -> None:
        """End the connection for the caller, after the output so far."""
        if self.is_ended:
            return
        self.is_ended = True
        if is_clean:
            self._in_order(self._send_close_notify)
        self._in_order(partial(self._soon, self.connection.reset) if resets else self.connection.shutdown)

    def leave_program(self) -> None:
        """End the connection for the program, as a caller does that closes it."""
        if not self._has_left_program:
            self._has_left_program = True
            self._soon(partial(self.gateway.notify_program, self._handle, "eof"))

    def _in_order(self, action: Callable[[], None]) -> None:
        if self._output:
            self._output.append(action)
        elif not self._is_gone:
            action()

    def _flush(self) -> None:
        while self._output:
            first = self._output[0]
            if isinstance(first, Hold) and not first.is_released:
                return
            self._output.popleft()
            if not isinstance(first, Hold):
                first()
