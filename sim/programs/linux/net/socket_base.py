"""The code that sockets of all families share as open files: blocking sends and receives. See socket(7)."""

import os
import stat
from _socket import MSG_DONTWAIT, MSG_NOSIGNAL, MSG_PEEK, MSG_WAITALL, SOCK_STREAM  # ints: `&` of an IntFlag is slow
from collections.abc import Sequence
from dataclasses import dataclass
from errno import EAGAIN, EINTR, EINVAL, ENOTCONN, EOPNOTSUPP, EPIPE
from typing import TYPE_CHECKING

from sim.programs.abi.net import Ucred
from sim.programs.abi.structure import USHORT, Loadable
from sim.programs.linux.calls import ERESTARTSYS, Blocking, Errno, T, Unsupported
from sim.programs.linux.descriptors import PIECE_BYTES, Buffers, File, scatter, total_size
from sim.programs.linux.pipes import broken_pipe
from sim.programs.linux.tasks import Thread
from sim.programs.machine.sockets import SHUT_READ, ControlMessage, SocketState

if TYPE_CHECKING:
    from sim.programs.linux.kernel import LinuxKernel

_NOT_KEPT = (EAGAIN, EINTR, ERESTARTSYS, EPIPE)
"""If any other error ends a partial transfer, that error is saved and reported by the next call."""


@dataclass(slots=True)
class SocketMessage:
    """A message for sendmsg or from recvmsg: the data, the peer's address and the ancillary data."""

    data: bytes
    address: bytes = b""
    files: Sequence[File] = ()
    control: Sequence[ControlMessage] = ()
    """The control messages besides SCM_RIGHTS."""
    is_urgent: bool = False
    sender: Ucred | None = None


class Socket(File, SocketState):
    """A socket. Addresses are the bytes of a `struct sockaddr`. `send` and `receive` raise EAGAIN, and never block.

    A subclass initialises its `SocketState` itself.
    """

    mode = stat.S_IFSOCK | 0o777
    sends_sigio = True
    failure = Errno

    def __init__(self, kernel: "LinuxKernel") -> None:
        File.__init__(self, kernel)
        self.path = f"socket:[{self.node.number}]"

    def refusal(self, feature: str, code: int) -> Errno:
        return Unsupported(feature, code)

    # What each family defines.

    def bind(self, thread: Thread, address: bytes) -> None:
        raise Errno(EOPNOTSUPP)

    def listen(self, thread: Thread, backlog: int) -> None:
        raise Errno(EOPNOTSUPP)

    def accept(self) -> "Socket":
        raise Errno(EOPNOTSUPP)

    def connect(self, thread: Thread, address: bytes) -> Blocking[int]:
        raise Errno(EOPNOTSUPP)

    def send(self, thread: Thread, message: SocketMessage) -> int:
        raise NotImplementedError

    def receive(self, size: int, *, peek: bool) -> SocketMessage:
        """Take up to `size` bytes of a stream, or one whole datagram."""
        raise NotImplementedError

    def receive_out_of_band(self, *, peek: bool) -> SocketMessage:
        raise Errno(EOPNOTSUPP)

    def receive_from_error_queue(self) -> SocketMessage:
        raise Errno(EAGAIN)

    def shutdown(self, how: int) -> None:
        raise Errno(EOPNOTSUPP)

    def local_address(self) -> bytes:
        raise NotImplementedError

    def peer_address(self) -> bytes:
        raise Errno(ENOTCONN)

    def accepted_address(self) -> bytes:
        """Return the peer's address for accept, which succeeds even if the connection has failed meanwhile."""
        return self.peer_address()

    # Blocking.

    def deadline(self, timeout_option: str, flags: int = 0) -> int | None:
        """Return the deadline of a call that starts now: 0 if it must not block, or None if it has no timeout."""
        if self.flags & os.O_NONBLOCK or flags & MSG_DONTWAIT:
            return 0
        timeout = timeout_option in self.options and self.timeout_ns(timeout_option)
        return self.kernel.clock.now + timeout if timeout else None

    def wait_until(self, thread: Thread, deadline: int | None) -> Blocking[bool]:
        """Wait for a change of state, and return False if the deadline has passed.

        A call with a socket timeout is never restarted after a signal handler. Linux:
        include/net/sock.h:sock_intr_errno.
        """
        return deadline != 0 and (yield from self.wait(thread, deadline, ERESTARTSYS if deadline is None else EINTR))

    def wait_or_fail(self, thread: Thread, error: Errno, deadline: int | None) -> Blocking[None]:
        """Wait if `error` is EAGAIN and there is time left. Otherwise raise it."""
        on_signal = ERESTARTSYS if deadline is None else EINTR
        if error.code != EAGAIN or deadline == 0 or not (yield from self.wait(thread, deadline, on_signal)):
            raise error

    def _keep_for_next_call(self, error: Errno) -> None:
        if not self.error and error.code not in _NOT_KEPT:
            self.error = error.code

    def send_message(self, thread: Thread, message: SocketMessage, flags: int) -> Blocking[int]:
        """Send all data, or as much as fits if the socket is non-blocking.

        If an error follows a partial send, return the number of bytes sent. Only stream sockets send SIGPIPE. Linux:
        net/core/stream.c:sk_stream_error.
        """
        deadline = self.deadline("SO_SNDTIMEO", flags)
        data = message.data
        done = 0
        while True:
            try:
                try:
                    if done:
                        message = SocketMessage(data[done : done + PIECE_BYTES], is_urgent=message.is_urgent)
                    done += self.send(thread, message)
                    if done == len(data):
                        return done
                except Errno as error:
                    yield from self.wait_or_fail(thread, error, deadline)
            except Errno as error:
                if done:
                    self._keep_for_next_call(error)
                    return done
                signalled = error.code == EPIPE and self.kind == SOCK_STREAM and not flags & MSG_NOSIGNAL
                raise broken_pipe(thread) if signalled else error from None

    def receive_message(self, thread: Thread, size: int, flags: int) -> Blocking[SocketMessage]:
        deadline = self.deadline("SO_RCVTIMEO", flags)
        peek = bool(flags & MSG_PEEK)
        if self.kind == SOCK_STREAM and (flags & MSG_WAITALL or "SO_RCVLOWAT" in self.options):
            wanted = size if flags & MSG_WAITALL else min(size, self.option("SO_RCVLOWAT"))
            if not peek:
                return (yield from self._receive_at_least(thread, wanted, size, deadline))
            while self.is_open() and self.unread_bytes() < wanted and not self.shut & SHUT_READ:  # only TCP waits
                if not (yield from self.wait_until(thread, deadline)):
                    break
        while True:
            try:
                return self.receive(size, peek=peek)
            except Errno as error:
                if error.code == EAGAIN and deadline != 0 and self.shut & SHUT_READ:
                    return SocketMessage(b"")  # only a blocking call sees the end of a datagram socket
                yield from self.wait_or_fail(thread, error, deadline)

    def _receive_at_least(
        self, thread: Thread, wanted: int, size: int, deadline: int | None
    ) -> Blocking[SocketMessage]:
        """Read from a stream until `wanted` bytes have arrived, for MSG_WAITALL and SO_RCVLOWAT.

        The end of the stream, passed files, an error or a signal ends the read early; see recv(2).
        """
        data = bytearray()
        while True:
            try:
                try:
                    message = self.receive(size - len(data), peek=False)
                    data += message.data
                    if len(data) >= wanted or not message.data or message.files:
                        message.data = bytes(data)
                        return message
                except Errno as error:
                    yield from self.wait_or_fail(thread, error, deadline)
            except Errno as error:
                if not data:
                    raise
                self._keep_for_next_call(error)
                return SocketMessage(bytes(data))

    def read_into(self, thread: Thread, buffers: Buffers) -> Blocking[int]:
        size = total_size(buffers)
        # Unlike recv, a read of 0 bytes returns at once and consumes no datagram. Linux: net/socket.c:sock_read_iter.
        if not size:
            return 0
        message = yield from self.receive_message(thread, size, 0)
        drop_files(message.files)
        return scatter(thread, buffers, message.data)

    def write_all(self, thread: Thread, data: bytes) -> Blocking[int]:
        return self.send_message(thread, SocketMessage(data), 0)


def drop_files(files: Sequence[File]) -> None:
    for file in files:
        file.put_after_call()  # a socket may hold a socket that holds another, to any depth


def unpack_whole(kind: Loadable[T], data: bytes) -> T:
    if len(data) < kind.size:
        raise Errno(EINVAL)
    return kind.unpack(data)


def family_of(address: bytes) -> int:
    return unpack_whole(USHORT, address)
