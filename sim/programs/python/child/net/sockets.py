"""Replaces `_socket.socket` for a program that runs in the simulator. Calls block, fail and time out as on Linux."""

import _socket
import errno
import operator
import warnings
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any

from sim.programs.abi.structure import INT
from sim.programs.machine.addresses import (
    ANY_ADDRESS,
    ANY_IPV6_ADDRESS,
    IPV6_LOOPBACK,
    LOOPBACK,
    Address,
    as_ipv6,
)
from sim.programs.machine.options import BUFFER_BYTES_MAX
from sim.programs.machine.sockets import SHUT_READ, SHUT_WRITE
from sim.programs.python.child.concurrency.scheduler import SECOND, scheduler
from sim.programs.python.child.fs import descriptors
from sim.programs.python.child.fs.descriptors import ERROR, HANGUP, READ, WRITE, file_of_fd, os_error, wait_until
from sim.programs.python.child.net import resolver
from sim.programs.python.child.net.endpoints import (
    Endpoint,
    PipeEndpoint,
    TcpEndpoint,
    UdpEndpoint,
)
from sim.programs.python.child.seal.unsupported import USE_COMMAND, raise_unsupported

_TYPE_FLAGS = _socket.SOCK_NONBLOCK | _socket.SOCK_CLOEXEC
_SEND_FLAGS = _socket.MSG_DONTWAIT | _socket.MSG_NOSIGNAL | _socket.MSG_EOR | _socket.MSG_OOB | _socket.MSG_DONTROUTE
_RECEIVE_FLAGS = (
    _socket.MSG_DONTWAIT | _socket.MSG_PEEK | _socket.MSG_WAITALL | _socket.MSG_CMSG_CLOEXEC | _socket.MSG_OOB
)
default_timeout: list[float | None] = [None]


class Socket:
    """The base class of `socket.socket`. An endpoint object holds the buffers and the connection state.

    Methods call each other through the class, as in `Socket.send(self)`, to bypass the overrides in the subclass
    `ssl.SSLSocket`.
    """

    __slots__ = ("_family", "_fd", "_proto", "_timeout", "_type")

    def __new__(cls, *_: Any, **__: Any) -> "Socket":
        """Create a closed socket."""
        self = super().__new__(cls)
        self._fd, self._timeout, self._family, self._type, self._proto = -1, None, 0, 0, 0
        return self

    def __init__(self, family: int = -1, type: int = -1, proto: int = -1, fileno: int | None = None) -> None:  # noqa: A002
        family, proto = operator.index(family), operator.index(proto)
        kind = -1 if operator.index(type) == -1 else int(type) & ~_TYPE_FLAGS
        if fileno is None:
            descriptors.lowest_free_fd()
            fileno = descriptors.allocate_fd(_new_endpoint(family, kind, proto))
        elif operator.index(fileno) < 0:
            raise ValueError("negative file descriptor")
        endpoint = _socket_of_fd(fileno)
        self._fd: int = fileno
        self._family: int = endpoint.family if family == -1 else family
        self._type: int = endpoint.kind if kind == -1 else kind
        self._proto: int = max(proto, 0)
        self._timeout: float | None = None
        if type != -1 and type & _socket.SOCK_NONBLOCK:
            Socket.settimeout(self, 0.0)
        elif default_timeout[0] is not None:
            Socket.settimeout(self, default_timeout[0])

    @staticmethod
    @contextmanager
    def borrowed(fd: int) -> Iterator["Socket"]:
        """Lend a socket object to `os.read` and `os.write`, for a socket or a pipe."""
        if not isinstance(file_of_fd(fd), Endpoint):
            raise os_error(errno.EINVAL)
        socket = Socket.__new__(Socket)
        socket._fd = fd
        try:
            yield socket
        finally:
            socket._fd = -1

    # State.

    @property
    def _endpoint(self) -> Any:
        endpoint = file_of_fd(self._fd)
        if not isinstance(endpoint, Endpoint):
            raise os_error(errno.ENOTSOCK)
        return endpoint

    def fileno(self) -> int:
        return self._fd

    def close(self) -> None:
        if self._fd >= 0:
            descriptors.close(Socket.detach(self))

    def detach(self) -> int:
        fd, self._fd = self._fd, -1
        return fd

    def __del__(self) -> None:
        if self._fd >= 0:
            warnings.warn(f"unclosed {self!r}", ResourceWarning, stacklevel=2, source=self)
            with suppress(OSError):
                Socket.close(self)

    def __repr__(self) -> str:
        return f"<socket object, fd={self._fd}, family={self._family}, type={self._type}, proto={self._proto}>"

    def setblocking(self, flag: bool) -> None:
        Socket.settimeout(self, None if flag else 0.0)

    def getblocking(self) -> bool:
        return self._timeout != 0

    def settimeout(self, seconds: float | None) -> None:
        self._timeout = checked_timeout(seconds)
        self._endpoint.blocking = seconds is None

    def gettimeout(self) -> float | None:
        return self._timeout

    family = property(lambda self: self._family)
    type = property(lambda self: self._type)
    proto = property(lambda self: self._proto)
    timeout = property(gettimeout)

    def getsockname(self) -> Any:
        endpoint = self._endpoint
        return "" if isinstance(endpoint, PipeEndpoint) else self._format_address(endpoint.local)

    def getpeername(self) -> Any:
        endpoint = self._endpoint
        return "" if isinstance(endpoint, PipeEndpoint) else self._format_address(endpoint.connected_peer())

    def _format_address(self, address: Address) -> Any:
        host, port = address
        if self._family == _socket.AF_INET6:
            return (as_ipv6(host), port, 0, 0)
        return (LOOPBACK, port) if host == IPV6_LOOPBACK else address  # a lenient network joins the two

    def _parse_address(self, address: Any) -> Address:
        if not isinstance(address, tuple):
            raise TypeError(f"AF_INET address must be tuple, not {address.__class__.__name__}")
        if not 2 <= len(address) <= (4 if self._family == _socket.AF_INET6 else 2):
            raise TypeError("AF_INET address must be a pair (host, port)")
        host, port = address[0], operator.index(address[1])
        if not isinstance(host, (str, bytes, bytearray)):
            raise TypeError(f"str, bytes or bytearray expected, not {host.__class__.__name__}")
        if not 0 <= port <= 0xFFFF:
            raise OverflowError("port must be 0-65535.")
        if len(address) > 2 and not 0 <= address[2] <= 0xFFFFF:
            raise OverflowError("flowinfo must be 0-1048575.")
        if host == "<broadcast>":
            return "255.255.255.255", port
        if not host:
            return ANY_IPV6_ADDRESS if self._family == _socket.AF_INET6 else ANY_ADDRESS, port
        return resolver.resolve(host, self._family)[0], port

    def getsockopt(self, level: int, option: int, size: int = 0) -> Any:
        value = self._endpoint.get_option(level, option)
        return value[:size] if size else INT.unpack(value.ljust(INT.size, b"\0"))

    def setsockopt(self, level: int, option: int, value: Any, size: int = 0) -> None:
        if value is None:
            value = bytes(size)
        given = INT.pack(operator.index(value)) if hasattr(value, "__index__") else _bytes_of(value)
        self._endpoint.set_option(level, option, given)

    def _wait(self, endpoint: Endpoint, events: int, flags: int = 0, since_ns: int | None = None) -> None:
        """Wait until the socket is ready. The timeout counts from `since_ns`, or from now."""
        mask = events | ERROR | HANGUP
        if endpoint.ready_events() & mask:
            return
        if not self._timeout and (flags & _socket.MSG_DONTWAIT or not endpoint.blocking):
            raise os_error(errno.EAGAIN)
        timeout = (
            self._timeout or endpoint.timeout_ns("SO_RCVTIMEO" if events == READ else "SO_SNDTIMEO") / SECOND or None
        )
        if timeout is not None and since_ns is not None:
            timeout -= (scheduler.now_ns - since_ns) / SECOND
        try:
            wait_until(endpoint, lambda: endpoint.ready_events() & mask, timeout)
        except TimeoutError as error:
            if self._timeout or error.args != ("timed out",):
                raise
            raise os_error(errno.EAGAIN) from None
        if not endpoint.references:  # another thread has closed it meanwhile
            raise os_error(errno.EBADF)

    # Connection setup.

    def bind(self, address: Any) -> None:
        endpoint = self._endpoint
        if isinstance(endpoint, PipeEndpoint):
            raise os_error(errno.EINVAL)
        endpoint.bind_to(self._parse_address(address))

    def listen(self, backlog: int = 128) -> None:
        endpoint = self._endpoint
        if not isinstance(endpoint, TcpEndpoint):
            raise os_error(errno.EOPNOTSUPP)
        endpoint.start_listening(max(operator.index(backlog), 0))

    def _accept(self) -> tuple[int, Any]:
        endpoint = self._endpoint
        if not isinstance(endpoint, TcpEndpoint):
            raise os_error(errno.EOPNOTSUPP)
        if endpoint.listening:
            self._wait(endpoint, READ)
        descriptors.lowest_free_fd()  # after EMFILE, the connection stays in the queue
        accepted = endpoint.take_connection()
        accepted.apply_options()
        assert accepted.peer is not None
        return descriptors.allocate_fd(accepted), self._format_address(accepted.peer)

    def connect(self, address: Any) -> None:
        endpoint = self._endpoint
        if isinstance(endpoint, PipeEndpoint):
            raise os_error(errno.EISCONN)
        peer = self._parse_address(address)
        if isinstance(endpoint, UdpEndpoint):
            endpoint.set_peer(peer)
            return
        if endpoint.connect_unreported:
            if endpoint.connecting:
                raise os_error(errno.EALREADY)
        else:
            endpoint.start_connecting(peer)
            try:
                self._wait(endpoint, WRITE)
            except BlockingIOError:
                raise os_error(errno.EINPROGRESS) from None
        endpoint.finish_connecting()

    def connect_ex(self, address: Any) -> int:
        try:
            Socket.connect(self, address)
        except _socket.gaierror:
            raise
        except TimeoutError as error:
            return error.errno or errno.EAGAIN
        except OSError as error:
            if error.errno is None:
                raise
            return error.errno
        return 0

    def shutdown(self, how: int) -> None:
        endpoint = self._endpoint
        if operator.index(how) not in (_socket.SHUT_RD, _socket.SHUT_WR, _socket.SHUT_RDWR):
            raise os_error(errno.EINVAL)
        endpoint.shut_down(how + 1)

    # Sending.

    def send(self, data: Any, flags: int = 0) -> int:
        """Send data. As on Linux, a blocking socket takes all the data. Other sockets take only what fits."""
        return self._send(data, flags, None, everything=False)

    def sendall(self, data: Any, flags: int = 0) -> None:
        self._send(data, flags, None, everything=True)

    def sendto(self, data: Any, *rest: Any) -> int:
        if len(rest) not in (1, 2):
            raise TypeError(f"sendto() takes 2 or 3 arguments ({len(rest) + 1} given)")
        data, flags = _bytes_of(data), operator.index(rest[0]) if len(rest) == 2 else 0
        return self._send(data, flags, self._parse_address(rest[-1]), everything=False)

    def sendmsg(self, buffers: Any, ancillary: Any = (), flags: int = 0, address: Any = None) -> int:
        data = b"".join(buffers)
        if list(ancillary):
            raise_unsupported("sendmsg() with ancillary data", "send only the payload")
        return Socket.send(self, data, flags) if address is None else Socket.sendto(self, data, flags, address)

    def _send(self, data: Any, flags: int, address: Address | None, *, everything: bool) -> int:
        data = _bytes_of(data)
        scheduler.preempt()
        endpoint = self._endpoint
        if flags:  # without Nagle's algorithm, MSG_MORE changes nothing for TCP
            _check_flags(flags, _SEND_FLAGS | (0 if isinstance(endpoint, UdpEndpoint) else _socket.MSG_MORE))
        urgent = bool(flags & _socket.MSG_OOB)
        if isinstance(endpoint, UdpEndpoint):
            if urgent:
                raise os_error(errno.EOPNOTSUPP)
            endpoint.send_datagram(data, address)
            return len(data)
        waits = everything or (endpoint.blocking and not flags & _socket.MSG_DONTWAIT)
        sent, began_ns = 0, scheduler.now_ns
        while True:
            try:
                if data and not endpoint.shut & SHUT_WRITE:
                    self._wait(endpoint, WRITE, flags, began_ns)
                count: int = endpoint.send_data(data[sent : sent + BUFFER_BYTES_MAX], urgent=urgent)
            except OSError:
                if everything or not sent:
                    raise
                return sent
            sent += count
            if scheduler.yields_after_send:  # the simulator may charge for what was sent
                scheduler.yield_to_simulator(scheduler.now_ns)
            if sent == len(data) or not waits:
                return sent

    # Receiving.

    def recv(self, size: int, flags: int = 0) -> bytes:
        endpoint = self._endpoint
        if (
            not flags
            and size > 0
            and isinstance(endpoint, TcpEndpoint)
            and len(endpoint.received) >= endpoint.low_water_mark
        ):
            return endpoint.receive_data(size)
        return self._receive(size, flags)[0]

    def recvfrom(self, size: int, flags: int = 0) -> tuple[bytes, Any]:
        return self._receive(size, flags)[:2]

    def _receive(self, size: int, flags: int) -> tuple[bytes, Any, int]:
        """Return the data, its sender and the flags of the message."""
        if operator.index(size) < 0:
            raise ValueError("negative buffersize in recv")
        _check_flags(flags, _RECEIVE_FLAGS)
        endpoint, peek = self._endpoint, bool(flags & _socket.MSG_PEEK)
        if isinstance(endpoint, UdpEndpoint):
            return self._receive_datagram(endpoint, size, flags)
        if flags & _socket.MSG_OOB:
            if not isinstance(endpoint, TcpEndpoint):
                raise os_error(errno.EOPNOTSUPP)
            return endpoint.receive_urgent(peek=peek), None, _socket.MSG_OOB
        if not size:
            return b"", None, 0
        may_wait = (endpoint.blocking or self._timeout) and not flags & _socket.MSG_DONTWAIT
        wait_all = flags & _socket.MSG_WAITALL and endpoint.blocking and may_wait
        if wait_all and peek and endpoint.is_open():  # only TCP waits
            wait_until(endpoint, lambda: len(endpoint.received) >= size or endpoint.shut & SHUT_READ)
        elif wait_all and not peek:
            parts = [Socket.recv(self, size)]
            while parts[-1] and sum(map(len, parts)) < size:
                parts.append(Socket.recv(self, size - sum(map(len, parts))))
            return b"".join(parts), None, 0
        wanted = min(size, endpoint.option("SO_RCVLOWAT")) if may_wait else 1
        if len(endpoint.received) < wanted and not endpoint.listening:
            self._wait(endpoint, READ, flags)
        return endpoint.receive_data(size, peek=peek), None, 0

    def _receive_datagram(self, endpoint: UdpEndpoint, size: int, flags: int) -> tuple[bytes, Any, int]:
        self._wait(endpoint, READ, flags)
        if endpoint.shut & SHUT_READ and not (endpoint.received or endpoint.error):
            return b"", None, 0
        data, source, *_ = endpoint.receive_datagram(peek=bool(flags & _socket.MSG_PEEK))
        return data[:size], self._format_address(source), _socket.MSG_TRUNC if len(data) > size else 0

    def recv_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> int:
        return Socket.recvfrom_into(self, buffer, nbytes, flags)[0]

    def recvfrom_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> tuple[int, Any]:
        view = _writable_view(buffer)
        if nbytes > len(view):
            raise ValueError("buffer too small for requested bytes")
        data, peer, _ = self._receive(nbytes or len(view), flags)
        view[: len(data)] = data
        return len(data), peer

    def recvmsg(self, size: int, ancbufsize: int = 0, flags: int = 0) -> tuple[bytes, list[Any], int, Any]:
        if operator.index(ancbufsize) < 0:
            raise ValueError("invalid ancillary data buffer length")
        endpoint = self._endpoint
        if flags & _socket.MSG_ERRQUEUE and isinstance(endpoint, UdpEndpoint):
            closed, reason = endpoint.receive_error()
            data, control, message_flags, peer = b"", [reason], _socket.MSG_ERRQUEUE, self._format_address(closed)
        else:
            data, peer, message_flags = self._receive(size, flags)
            control = endpoint.control_messages()
        fitting = []
        for level, kind, value in control:
            room = ancbufsize - _socket.CMSG_LEN(0)
            if len(value) > room:
                message_flags |= _socket.MSG_CTRUNC
            if room >= 0:
                fitting.append((level, kind, value[:room]))
            ancbufsize -= _socket.CMSG_SPACE(len(value))
        return data, fitting, message_flags, peer

    def recvmsg_into(self, buffers: Any, ancbufsize: int = 0, flags: int = 0) -> tuple[int, list[Any], int, Any]:
        views = [_writable_view(buffer) for buffer in buffers]
        data, ancillary, message_flags, peer = Socket.recvmsg(self, sum(map(len, views)), ancbufsize, flags)
        start = 0
        for view in views:
            part = data[start : start + len(view)]
            view[: len(part)] = part
            start += len(part)
        return len(data), ancillary, message_flags, peer


def checked_timeout(seconds: Any) -> float | None:
    if seconds is None:
        return None
    if not isinstance(seconds, float):
        seconds = operator.index(seconds)
    if not seconds >= 0:
        raise ValueError("Timeout value out of range")
    if seconds * SECOND >= 1 << 63:
        raise OverflowError("timeout doesn't fit into C timeval")
    return float(seconds)


def _bytes_of(data: Any) -> bytes:
    try:
        return data if type(data) is bytes else memoryview(data).tobytes()
    except TypeError:
        raise TypeError(f"a bytes-like object is required, not {type(data).__name__!r}") from None


def _writable_view(buffer: Any) -> memoryview:
    view = memoryview(buffer).cast("B")
    if view.readonly:
        raise TypeError("the buffer must be a read-write bytes-like object")
    return view


def _check_flags(flags: int, supported: int) -> None:
    others = operator.index(flags) & ~supported
    if others:
        names = (name for name, flag in vars(_socket).items() if name.startswith("MSG_") and flag & others)
        raise_unsupported(f"the socket flag {next(names, hex(others))}", USE_COMMAND)


def _socket_of_fd(fd: int) -> Endpoint:
    file = file_of_fd(fd)
    if not isinstance(file, Endpoint) or file.is_pipe:
        raise os_error(errno.ENOTSOCK)
    return file


def _new_endpoint(family: int, kind: int, proto: int) -> Endpoint:
    if family not in (_socket.AF_INET, _socket.AF_INET6, -1):
        raise_unsupported("a socket family other than AF_INET and AF_INET6", f"use TCP or UDP, or {USE_COMMAND}")
    is_stream = kind in (_socket.SOCK_STREAM, -1)
    protocols = (-1, 0, _socket.IPPROTO_TCP if is_stream else _socket.IPPROTO_UDP)
    if not (is_stream or kind == _socket.SOCK_DGRAM) or proto not in protocols:
        raise_unsupported("a protocol other than TCP and UDP", "use one of these")
    return (TcpEndpoint if is_stream else UdpEndpoint)(_socket.AF_INET if family == -1 else family)
