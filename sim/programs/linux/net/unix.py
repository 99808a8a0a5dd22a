"""Unix domain sockets, between the processes of one node. See unix(7)."""

import os
import socket
import stat
from collections import deque
from errno import (
    EACCES,
    EADDRINUSE,
    EAGAIN,
    ECONNREFUSED,
    ECONNRESET,
    EEXIST,
    EINVAL,
    EISCONN,
    EMSGSIZE,
    ENOTCONN,
    EOPNOTSUPP,
    EPERM,
    EPIPE,
    EPROTOTYPE,
)
from select import POLLERR, POLLHUP, POLLIN, POLLOUT, POLLRDHUP
from socket import AF_UNIX, SOCK_DGRAM, SOCK_STREAM, SOL_SOCKET
from typing import TYPE_CHECKING

from sim.programs.abi.net import Ucred
from sim.programs.abi.structure import USHORT
from sim.programs.linux.calls import Blocking, Errno
from sim.programs.linux.fs import directories, vfs
from sim.programs.linux.net.socket_base import Socket, SocketMessage, drop_files, family_of
from sim.programs.linux.tasks import Thread
from sim.programs.machine.sockets import (
    BACKLOG_MAX,
    BUFFER_OVERHEAD_BYTES,
    SHUT_BOTH,
    SHUT_READ,
    SHUT_WRITE,
    ControlMessage,
    SocketState,
)

if TYPE_CHECKING:
    from sim.programs.linux.kernel import LinuxKernel

_FAMILY = USHORT.pack(AF_UNIX)
# The size of `struct sockaddr_un`.
_ADDRESS_BYTES_MAX = 110


def _name_in(address: bytes) -> bytes:
    """Return a path, or an abstract name with its leading zero byte."""
    if family_of(address) != AF_UNIX or len(address) > _ADDRESS_BYTES_MAX:
        raise Errno(EINVAL)
    return address[2:] if address[2:3] == b"\0" else address[2:].partition(b"\0")[0]


class UnixSocket(Socket):
    """A stream, datagram or sequenced-packet socket."""

    def __init__(self, kernel: "LinuxKernel", kind: int) -> None:
        SocketState.__init__(self, AF_UNIX, kind)
        super().__init__(kernel)
        self._address = _FAMILY
        self._name: vfs.VNode | bytes | None = None
        self._peer: UnixSocket | None = None
        self._closed = False
        self._queue: deque[SocketMessage] = deque()
        self._queued_bytes = self._backlog = 0
        self._accept_queue: deque[UnixSocket] = deque()
        self._blocked_senders: dict[UnixSocket, None] = {}
        self._peer_identity: Ucred | None = None  # of a listener: the process that made it listen
        self._last_sender: Ucred | None = None

    def pair_with(self, other: "UnixSocket", own_identity: Ucred, other_identity: Ucred | None) -> None:
        self._peer = other
        self._peer_identity = other_identity
        other._peer = self
        other._peer_identity = own_identity

    def poll(self, thread: Thread) -> int:
        if self.listening:
            return POLLIN if self._accept_queue or self.shut & SHUT_READ else 0
        peer = self._peer
        events = (POLLERR if self.error else 0) | (POLLIN if self._queue else 0)
        if self.shut == SHUT_BOTH or (peer is None and self.kind != SOCK_DGRAM):
            events |= POLLHUP
        if self.shut & SHUT_READ:
            events |= POLLIN | POLLRDHUP
        # A socket is writable while at most a quarter of its send buffer is in use. Linux:
        # net/unix/af_unix.c:unix_writable.
        if peer is None or 4 * peer._queued_bytes <= self._send_buffer():
            return events | POLLOUT
        peer._blocked_senders[self] = None
        return events

    def _send_buffer(self) -> int:
        return self.option("SO_SNDBUF")

    # Names.

    def bind(self, thread: Thread, address: bytes) -> None:
        # An empty address requests an abstract name of five hex digits; see "Autobind feature" in unix(7).
        name = _name_in(address) or b"\0%05x" % self.kernel.next_serial()
        if self._name is not None:
            raise Errno(EINVAL)
        if name[0]:
            try:
                self._name = directories.make_node(thread, vfs.AT_FDCWD, os.fsdecode(name), stat.S_IFSOCK | 0o777)
            except Errno as error:
                raise Errno(EADDRINUSE) if error.code == EEXIST else error from None
        elif name in self.kernel.unix_names:
            raise Errno(EADDRINUSE)
        else:
            self._name = name
        self._address = _FAMILY + name + (b"\0" if name[0] else b"")
        self.kernel.unix_names[self._name] = self

    def _find(self, thread: Thread, address: bytes) -> "UnixSocket":
        """Return the socket that is bound to an address. Linux: net/unix/af_unix.c:unix_find_other.

        A socket file needs write permission. A stale socket file gives ECONNREFUSED.
        """
        name = _name_in(address)
        if not name:
            raise Errno(EINVAL)
        key = vfs.resolve(thread, os.fsdecode(name)).existing() if name[0] else name
        if isinstance(key, vfs.VNode) and not key.permits(thread.credentials, os.W_OK):
            raise Errno(EACCES)
        other = self.kernel.unix_names.get(key)
        if other is None or other.kind != self.kind:
            raise Errno(EPROTOTYPE if other is not None and name[0] else ECONNREFUSED)
        return other

    def local_address(self) -> bytes:
        return self._address

    def peer_address(self) -> bytes:
        if self._peer is None:
            raise Errno(ENOTCONN)
        return self._peer._address

    def _peer_credentials(self) -> Ucred:
        return self._peer_identity or super()._peer_credentials()

    # Connections.

    def listen(self, thread: Thread, backlog: int) -> None:
        if self.kind == SOCK_DGRAM or self._name is None or self._peer is not None:
            raise Errno(EOPNOTSUPP if self.kind == SOCK_DGRAM else EINVAL)
        self.listening = True
        self._backlog = min(backlog % (1 << 32), BACKLOG_MAX)
        self._peer_identity = thread.identity()

    def accept(self) -> Socket:
        if not self._accept_queue:
            is_open = self.listening and not self.shut & SHUT_READ
            raise Errno(EOPNOTSUPP if self.kind == SOCK_DGRAM else EAGAIN if is_open else EINVAL)
        self._wake_senders()
        return self._accept_queue.popleft()

    def connect(self, thread: Thread, address: bytes) -> Blocking[int]:
        if self.kind == SOCK_DGRAM:
            self._peer = None if family_of(address) == socket.AF_UNSPEC else self._find(thread, address)
            return 0
        deadline = self.deadline("SO_SNDTIMEO")
        while True:
            listener = self._find(thread, address)
            if not listener.listening or listener.shut & SHUT_READ:
                raise Errno(ECONNREFUSED)
            # The queue holds one connection more than the backlog. If it is full, a non-blocking connect fails with
            # EAGAIN, not EINPROGRESS. Linux: net/unix/af_unix.c:unix_stream_connect.
            if len(listener._accept_queue) <= listener._backlog:
                break
            listener._blocked_senders[self] = None
            yield from self.wait_or_fail(thread, Errno(EAGAIN), deadline)
        if self._peer is not None or self.listening:
            raise Errno(EINVAL if self.listening else EISCONN)
        new = UnixSocket(self.kernel, self.kind)
        new._address = listener._address
        new.options["SO_PASSCRED"] = listener.option("SO_PASSCRED")
        self.pair_with(new, thread.identity(), listener._peer_identity)
        listener._accept_queue.append(new)
        listener.notify(POLLIN)
        return 0

    def shutdown(self, how: int) -> None:
        self.shut |= how
        self.notify()
        self._wake_senders()
        if self._peer is not None and self.kind != SOCK_DGRAM:
            self._peer.shut |= (SHUT_WRITE if how & SHUT_READ else 0) | (SHUT_READ if how & SHUT_WRITE else 0)
            self._peer.notify()

    def release(self, *, was_accepted: bool = True) -> None:
        self._closed = True
        if self._name is not None:
            del self.kernel.unix_names[self._name]
        if self._peer is not None and self.kind != SOCK_DGRAM:
            # Closing with unread data, or before accept, resets the peer. Linux: net/unix/af_unix.c:unix_release_sock.
            self._peer.error = ECONNRESET if self._queue or not was_accepted else self._peer.error
            self.shutdown(SHUT_BOTH)
        while self._accept_queue:
            self._accept_queue.pop().release(was_accepted=False)
        self._drop_queue()

    def _drop_queue(self) -> None:
        while self._queue:
            drop_files(self._queue.pop().files)
        self._queued_bytes = 0
        self._wake_senders()

    # Data.

    def _receiver(self, thread: Thread, address: bytes) -> "UnixSocket":
        """Return the socket that receives the next message. Errors are checked in the order of net/unix/af_unix.c."""
        if address and self.kind == SOCK_STREAM:
            raise Errno(EOPNOTSUPP if self._peer is None else EISCONN)
        receiver = self._find(thread, address) if address and self.kind == SOCK_DGRAM else self._peer
        if receiver is None:
            raise Errno(EPIPE if self.kind == SOCK_DGRAM and self.shut & SHUT_WRITE else ENOTCONN)
        if self.kind != SOCK_STREAM and self.error:
            raise Errno(self.take_error())
        if self.shut & SHUT_WRITE or (receiver.shut & SHUT_READ and not receiver._closed):
            raise Errno(EPIPE)
        if receiver._closed:
            self._peer = None
            self._drop_queue()
            raise Errno(ECONNREFUSED)
        # A connected datagram socket accepts messages only from its peer. Linux: net/unix/af_unix.c:unix_may_send.
        if receiver._peer not in (None, self):
            raise Errno(EPERM)
        return receiver

    def send(self, thread: Thread, message: SocketMessage) -> int:
        if message.is_urgent:
            raise Errno(EOPNOTSUPP)  # as without CONFIG_AF_UNIX_OOB
        receiver = self._receiver(thread, message.address)
        data = message.data
        room = self._send_buffer() - receiver._queued_bytes
        # Linux reserves 32 bytes of the send buffer for overhead; see SO_SNDBUF in unix(7).
        if self.kind != SOCK_STREAM and len(data) > self._send_buffer() - 32:
            raise Errno(EMSGSIZE)
        if self.kind == SOCK_STREAM and not data:
            return 0
        if room <= 0:
            receiver._blocked_senders[self] = None
            raise Errno(EAGAIN)
        if self.kind == SOCK_STREAM:
            data = data[: max(room, self._send_buffer() // 2)]
        for file in message.files:
            file.references += 1
        sender = b"" if self._address == _FAMILY else self._address
        receiver._queue.append(SocketMessage(data, sender, message.files, sender=thread.identity()))
        receiver._queued_bytes += len(data) + BUFFER_OVERHEAD_BYTES
        receiver.notify(POLLIN)
        return len(data)

    def receive(self, size: int, *, peek: bool) -> SocketMessage:
        if self.kind != SOCK_DGRAM and self._peer is None:
            raise Errno(EINVAL if self.kind == SOCK_STREAM else ENOTCONN)
        if self.error and not (self._queue and self.kind == SOCK_STREAM):
            raise Errno(self.take_error())
        if not self._queue:
            if self.kind == SOCK_DGRAM or not self.shut & SHUT_READ:
                raise Errno(EAGAIN)
            return SocketMessage(b"")
        if self.kind != SOCK_STREAM:
            size = len(self._queue[0].data)
        self._last_sender = self._queue[0].sender
        parts = []
        for message in self._queue:  # on a stream, passed files end the read; see unix(7)
            parts.append(message.data[:size])
            size -= len(parts[-1])
            if not size or message.files:
                break
        result = SocketMessage(b"".join(parts), message.address, message.files)
        for file in message.files if peek else ():
            file.references += 1
        if not peek:
            self._consume(parts)
        return result

    def control_messages(self) -> list[ControlMessage]:
        if not self.option("SO_PASSCRED"):
            return []
        return [(SOL_SOCKET, socket.SCM_CREDENTIALS, (self._last_sender or Ucred(0, 0, 0)).pack())]

    def outgoing_bytes(self, *, in_flight: bool) -> int:
        return 0 if self._peer is None else self._peer._queued_bytes

    def _consume(self, parts: list[bytes]) -> None:
        for part in parts:
            first = self._queue[0]
            first.data = first.data[len(part) :]
            first.files = ()
            self._queued_bytes -= len(part)
            if not first.data:
                self._queue.popleft()
                self._queued_bytes -= BUFFER_OVERHEAD_BYTES
        self._wake_senders()

    def _wake_senders(self) -> None:
        senders, self._blocked_senders = self._blocked_senders, {}
        for sender in senders:
            sender.notify(POLLOUT)

    def unread_bytes(self) -> int:
        if self.listening:
            raise Errno(EINVAL)
        return sum(len(message.data) for message in list(self._queue)[: 1 if self.kind == SOCK_DGRAM else None])
