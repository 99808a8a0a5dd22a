"""Replaces `_socket.socket` for a program that runs in the simulator. Calls block, fail and time out as on Linux."""

import _socket
import errno
import struct
from typing import Any

from sim.programs.child import descriptors, resolver
from sim.programs.child.descriptors import READ, WRITE, file_of_fd, os_error, wait_until, wait_until_ready
from sim.programs.child.endpoints import ANY_ADDRESS, PipeEndpoint, TcpEndpoint, UdpEndpoint
from sim.programs.child.scheduler import SECOND, scheduler
from sim.programs.child.unsupported import raise_unsupported

_FAMILIES = (_socket.AF_INET, _socket.AF_INET6, -1)  # -1 selects the default
_TYPE_FLAGS = _socket.SOCK_NONBLOCK | _socket.SOCK_CLOEXEC
_BUFFER_BYTES = 1 << 20
_TIMEOUT_OPTIONS = (
    (_socket.SOL_SOCKET, _socket.SO_KEEPALIVE),
    (_socket.IPPROTO_TCP, _socket.TCP_KEEPIDLE),
    (_socket.IPPROTO_TCP, _socket.TCP_KEEPINTVL),
    (_socket.IPPROTO_TCP, _socket.TCP_KEEPCNT),
    (_socket.IPPROTO_TCP, _socket.TCP_USER_TIMEOUT),
)
"""The options that control when an unresponsive peer is considered dead."""
default_timeout: list[float | None] = [None]


class Socket:
    """The base class of `socket.socket`. An endpoint object holds the buffers and the connection state.

    IPv6 addresses are mapped to IPv4. Methods call each other through the class, as in `Socket.send(self)`, to bypass
    the overrides in the subclass `ssl.SSLSocket`.
    """

    __slots__ = ("_endpoint", "_family", "_fd", "_options", "_proto", "_timeout", "_type")

    def __init__(self, family: int = -1, type: int = -1, proto: int = -1, fileno: int | None = None) -> None:  # noqa: A002
        kind = _socket.SOCK_STREAM if type == -1 else type & ~_TYPE_FLAGS
        self._timeout: float | None = default_timeout[0]
        self._options: dict[tuple[int, int], Any] = {}
        self._fd = -1
        if fileno is None:
            _check_supported(family, kind)
            self._endpoint: Any = TcpEndpoint() if kind == _socket.SOCK_STREAM else UdpEndpoint()
            self._fd = descriptors.allocate_fd(self._endpoint)
        else:
            self._endpoint, self._fd = file_of_fd(fileno), fileno
            kind = _socket.SOCK_DGRAM if isinstance(self._endpoint, UdpEndpoint) else _socket.SOCK_STREAM
        self._family = _socket.AF_INET6 if family == _socket.AF_INET6 else _socket.AF_INET
        if isinstance(self._endpoint, PipeEndpoint):
            self._family = _socket.AF_UNIX
        self._type, self._proto = kind, max(proto, 0)
        if type != -1 and type & _socket.SOCK_NONBLOCK:
            self.settimeout(0.0)

    # State.

    def fileno(self) -> int:
        return self._fd

    def close(self) -> None:
        if self._fd >= 0:
            fd, self._fd = self._fd, -1
            descriptors.close(fd)

    def detach(self) -> int:
        fd, self._fd = self._fd, -1
        return fd

    def __del__(self) -> None:
        if self._fd >= 0:
            self.close()

    def setblocking(self, flag: bool) -> None:
        self.settimeout(None if flag else 0.0)

    def getblocking(self) -> bool:
        return self._timeout != 0

    def settimeout(self, seconds: float | None) -> None:
        if seconds is not None and seconds < 0:
            raise ValueError("Timeout value out of range")
        self._timeout = seconds
        self._endpoint.blocking = seconds is None

    def gettimeout(self) -> float | None:
        return self._timeout

    @property
    def family(self) -> int:
        return self._family

    @property
    def type(self) -> int:
        return self._type

    @property
    def proto(self) -> int:
        return self._proto

    @property
    def timeout(self) -> float | None:
        return self._timeout

    def getsockname(self) -> Any:
        endpoint = self._endpoint_unless_closed()
        if isinstance(endpoint, PipeEndpoint):
            return ""
        host, port = endpoint.local_address or (ANY_ADDRESS, 0)
        if host == ANY_ADDRESS and endpoint.peer_address is not None and port:
            host = resolver.source_address(endpoint.peer_address[0])
        return self._format_address((host, port))

    def getpeername(self) -> Any:
        endpoint = self._endpoint_unless_closed()
        if isinstance(endpoint, TcpEndpoint) and (endpoint.connection_lost or not endpoint.connected):
            raise os_error(errno.ENOTCONN)
        if endpoint.peer_address is None:
            raise os_error(errno.ENOTCONN)
        return self._format_address(endpoint.peer_address)

    def _format_address(self, address: Any) -> Any:
        if self._family == _socket.AF_INET6:
            return (resolver.as_ipv6(address[0]), address[1], 0, 0)
        return address

    def getsockopt(self, level: int, option: int, size: int = 0) -> Any:
        value = self._options.get((level, option), 0)
        if level == _socket.SOL_SOCKET:
            if option == _socket.SO_ERROR:
                value = self._endpoint_unless_closed().take_error()
            elif option == _socket.SO_TYPE:
                value = self._type
            elif option == _socket.SO_ACCEPTCONN:
                value = int(getattr(self._endpoint, "listening", False))
            elif option in (_socket.SO_SNDBUF, _socket.SO_RCVBUF):
                value = _BUFFER_BYTES
        if not size:
            return value if isinstance(value, int) else int.from_bytes(value[:4], "little")
        return value.to_bytes(size, "little") if isinstance(value, int) else bytes(value)[:size]

    def setsockopt(self, level: int, option: int, value: Any = 0, *_: Any) -> None:
        endpoint = self._endpoint_unless_closed()
        if level == _socket.SOL_SOCKET and option == _socket.SO_REUSEPORT and value:
            raise os_error(errno.ENOPROTOOPT)
        self._options[level, option] = value
        if level == _socket.SOL_SOCKET and option == _socket.SO_REUSEADDR:
            endpoint.reuse_address = bool(value)
        if level == _socket.SOL_SOCKET and option == _socket.SO_LINGER:
            endpoint.abort_on_close = struct.unpack("ii", value) == (1, 0)
        if isinstance(endpoint, TcpEndpoint) and (level, option) in _TIMEOUT_OPTIONS:
            keepalive, idle, interval, count, user_timeout_ms = (self._options.get(key, 0) for key in _TIMEOUT_OPTIONS)
            times = ((idle or 7_200) * SECOND, (interval or 75) * SECOND, count or 9)  # Linux's defaults
            endpoint.timeouts = (user_timeout_ms * SECOND // 1_000, times if keepalive else None)
            endpoint.forward_timeout_options()

    def _endpoint_unless_closed(self) -> Any:
        if self._fd < 0:
            raise os_error(errno.EBADF)
        return self._endpoint

    # Connection setup.

    def bind(self, address: Any) -> None:
        endpoint = self._endpoint_unless_closed()
        if isinstance(endpoint, PipeEndpoint) or endpoint.local_address is not None:
            raise os_error(errno.EINVAL)
        only_ipv6 = self._options.get((_socket.IPPROTO_IPV6, _socket.IPV6_V6ONLY))
        host = resolver.resolve(address[0])[0] if address[0] else ANY_ADDRESS
        endpoint.bind(("::" if only_ipv6 and host == ANY_ADDRESS else host, address[1]))
        _, port = endpoint.local_address or (host, 0)
        endpoint.local_address = (host, port)

    def listen(self, backlog: int = 128) -> None:
        endpoint = self._endpoint_unless_closed()
        if not isinstance(endpoint, TcpEndpoint) or endpoint.connected:
            raise os_error(errno.EINVAL if isinstance(endpoint, TcpEndpoint) else errno.EOPNOTSUPP)
        if endpoint.local_address is None:
            endpoint.bind((ANY_ADDRESS, 0))
        # The simulator returns 0 or a negated errno.
        result = scheduler.simulator.request("listen", endpoint.handle, min(max(backlog, 0), 4_096))
        if result < 0:
            raise os_error(-result)
        endpoint.listening = True

    def _accept(self) -> tuple[int, Any]:
        endpoint = self._endpoint_unless_closed()
        if endpoint.listening:
            wait_until_ready(endpoint, READ, self._timeout)
        if not endpoint.listening:  # it never listened, or was shut down during the wait
            raise os_error(errno.EINVAL)
        accepted = endpoint.accept_queue.popleft()
        scheduler.simulator.post("accept", endpoint.handle)
        return descriptors.allocate_fd(accepted), self._format_address(accepted.peer_address)

    def connect(self, address: Any) -> None:
        endpoint = self._endpoint_unless_closed()
        peer = (resolver.resolve(address[0])[0], address[1])
        if isinstance(endpoint, UdpEndpoint):
            if endpoint.local_address is None:
                endpoint.bind((ANY_ADDRESS, 0))
            endpoint.peer_address = peer
            scheduler.simulator.post("set peer", endpoint.handle, *peer)
            return
        endpoint.raise_pending_error()
        if endpoint.connected and not endpoint.connection_lost:
            raise os_error(errno.EISCONN)
        if endpoint.connecting:
            raise os_error(errno.EALREADY)
        endpoint.connect(peer)
        if self._timeout == 0:
            raise os_error(errno.EINPROGRESS)
        wait_until_ready(endpoint, WRITE, self._timeout)
        endpoint.raise_pending_error()

    def connect_ex(self, address: Any) -> int:
        try:
            self.connect(address)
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
        endpoint = self._endpoint_unless_closed()
        if isinstance(endpoint, UdpEndpoint):
            if endpoint.peer_address is None:
                raise os_error(errno.ENOTCONN)
            return
        endpoint.shutdown(reading=how != _socket.SHUT_WR, writing=how != _socket.SHUT_RD)

    # Sending.

    def send(self, data: Any, flags: int = 0) -> int:
        """Send data. As on Linux, a blocking socket takes all the data. Other sockets take only what fits."""
        endpoint = self._endpoint_unless_closed()
        if (
            type(data) is bytes
            and isinstance(endpoint, TcpEndpoint)
            and len(data) <= endpoint.send_space
            and not (endpoint.error or endpoint.write_closed)
        ):
            endpoint.write(data)
            return len(data)
        view = memoryview(data).cast("B")
        timeout = 0.0 if flags & _socket.MSG_DONTWAIT else self._timeout
        if isinstance(endpoint, UdpEndpoint):
            endpoint.raise_pending_error()
            if endpoint.peer_address is None:
                raise os_error(errno.EDESTADDRREQ)
            endpoint.send(bytes(view), endpoint.peer_address)
            return len(view)
        if timeout is None:
            self._send_all(view, timeout=None)
            return len(view)
        return self._send_some(view, timeout)

    def _send_some(self, view: memoryview, timeout: float | None) -> int:
        endpoint = self._endpoint
        if isinstance(endpoint, TcpEndpoint):
            endpoint.raise_pending_error()
            if not endpoint.connected and not endpoint.connecting:
                raise os_error(errno.EPIPE)
        wait_until_ready(endpoint, WRITE, timeout)
        if isinstance(endpoint, TcpEndpoint):
            endpoint.raise_pending_error()
        part = view[: endpoint.send_space or 1]
        endpoint.write(bytes(part))
        return len(part)

    def _send_all(self, view: memoryview, timeout: float | None) -> None:
        deadline = None if timeout is None else scheduler.now_ns + timeout * SECOND
        while view:
            remaining = None if deadline is None else max(0.0, (deadline - scheduler.now_ns) / SECOND)
            if remaining == 0 and timeout:
                raise TimeoutError("timed out")
            view = view[self._send_some(view, remaining) :]

    def sendall(self, data: Any, flags: int = 0) -> None:  # noqa: ARG002
        view = memoryview(data).cast("B")
        if isinstance(self._endpoint_unless_closed(), UdpEndpoint):
            Socket.send(self, view)
        else:
            self._send_all(view, self._timeout)

    def sendto(self, data: Any, *rest: Any) -> int:
        address, endpoint = rest[-1], self._endpoint_unless_closed()
        if not isinstance(endpoint, UdpEndpoint):
            return Socket.send(self, data)
        endpoint.raise_pending_error()
        endpoint.send(bytes(data), (resolver.resolve(address[0])[0], address[1]))
        return len(data)

    def sendmsg(self, buffers: Any, ancillary: Any = (), flags: int = 0, address: Any = None) -> int:
        if ancillary:
            raise_unsupported("sendmsg() with ancillary data", "send only the payload")
        data = b"".join(buffers)
        return Socket.send(self, data, flags) if address is None else Socket.sendto(self, data, address)

    # Receiving.

    def recv(self, size: int, flags: int = 0) -> bytes:
        endpoint = self._endpoint
        if not flags and self._fd >= 0 and isinstance(endpoint, TcpEndpoint) and endpoint.received:
            return endpoint.read(size)
        return Socket.recvfrom(self, size, flags)[0]

    def recvfrom(self, size: int, flags: int = 0) -> tuple[bytes, Any]:
        endpoint, peek = self._endpoint_unless_closed(), bool(flags & _socket.MSG_PEEK)
        timeout = 0.0 if flags & _socket.MSG_DONTWAIT else self._timeout
        if isinstance(endpoint, UdpEndpoint):
            wait_until_ready(endpoint, READ, timeout)
            endpoint.raise_pending_error()
            data, peer = endpoint.receive(peek=peek)
            return data[:size], self._format_address(peer)
        if isinstance(endpoint, TcpEndpoint) and not (endpoint.connected or endpoint.connecting or endpoint.error):
            raise os_error(errno.ENOTCONN)
        wait_all = flags & _socket.MSG_WAITALL and timeout is None
        if wait_all and peek and isinstance(endpoint, TcpEndpoint):  # Linux does not wait on a Unix socket
            wait_until(endpoint, lambda: len(endpoint.received) >= size or endpoint.eof or endpoint.error)
        elif wait_all and not peek:
            parts = [Socket.recv(self, size)]
            while parts[-1] and sum(map(len, parts)) < size:
                parts.append(Socket.recv(self, size - sum(map(len, parts))))
            return b"".join(parts), None
        if not endpoint.received and size:
            wait_until_ready(endpoint, READ, timeout)
            if not endpoint.received:
                endpoint.raise_pending_error()
                return b"", None
        return endpoint.read(size, peek=peek), None

    def recv_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> int:
        return Socket.recvfrom_into(self, buffer, nbytes, flags)[0]

    def recvfrom_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> tuple[int, Any]:
        view = memoryview(buffer).cast("B")
        data, peer = Socket.recvfrom(self, nbytes or len(view), flags)
        view[: len(data)] = data
        return len(data), peer

    def recvmsg(self, size: int, _ancbufsize: int = 0, flags: int = 0) -> tuple[bytes, list[Any], int, Any]:
        data, peer = Socket.recvfrom(self, size, flags)
        return data, [], 0, peer

    def recvmsg_into(self, buffers: Any, _ancbufsize: int = 0, flags: int = 0) -> tuple[int, list[Any], int, Any]:
        views = [memoryview(buffer).cast("B") for buffer in buffers]
        data, peer = Socket.recvfrom(self, sum(map(len, views)), flags)
        start = 0
        for view in views:
            part = data[start : start + len(view)]
            view[: len(part)] = part
            start += len(part)
        return len(data), [], 0, peer


def _check_supported(family: int, kind: int) -> None:
    if family not in _FAMILIES:
        raise_unsupported("a socket family other than AF_INET and AF_INET6", "use TCP or UDP")
    if kind not in (_socket.SOCK_STREAM, _socket.SOCK_DGRAM):
        raise_unsupported("a raw socket", "use TCP or UDP")
