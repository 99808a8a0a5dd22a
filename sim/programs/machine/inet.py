"""TCP and UDP sockets as programs see them, over IPv4 and IPv6. See ip(7), ipv6(7), tcp(7) and udp(7).

The node's `Machine` runs the protocols, and knows a socket by its handle. Its events arrive at the `on_` methods. Under
`main:` these sockets live in the program's process, and `machine` is a stand-in that passes each call on.
"""

from _socket import (
    AF_INET,
    AF_INET6,
    IPPROTO_IP,
    IPPROTO_IPV6,
    IPPROTO_TCP,
    IPPROTO_UDP,
    SOCK_DGRAM,
    SOCK_STREAM,
    SOL_SOCKET,
    htons,
    inet_aton,
    inet_pton,
)
from collections import deque
from errno import (
    EACCES,
    EADDRNOTAVAIL,
    EAGAIN,
    ECONNABORTED,
    ECONNREFUSED,
    ECONNRESET,
    EDESTADDRREQ,
    EINVAL,
    EISCONN,
    EMSGSIZE,
    ENETUNREACH,
    ENOPROTOOPT,
    ENOTCONN,
    EPIPE,
)
from select import POLLERR, POLLHUP, POLLIN, POLLOUT, POLLPRI, POLLRDHUP
from typing import TYPE_CHECKING, ClassVar, NamedTuple, Self

from sim.programs.abi.net import In6Pktinfo, InPktinfo, Linger, SockaddrIn, SockaddrIn6, SockExtendedErr, TcpInfo
from sim.programs.abi.structure import INT
from sim.programs.abi.time import Timespec, Timeval
from sim.programs.machine.addresses import (
    ANY_ADDRESS,
    ANY_IPV6_ADDRESS,
    BROADCASTS,
    ETHERNET_MTU,
    IPV6_LOOPBACK,
    LOOPBACK,
    LOOPBACK_MTU,
    WILDCARDS,
    Address,
    as_ipv6,
    is_ipv6,
    is_loopback,
    is_multicast,
    source_for,
)
from sim.programs.machine.options import BUFFER_BYTES_MAX, DEFAULTS, NUMBERS, Value
from sim.programs.machine.sockets import (
    BACKLOG_MAX,
    BUFFER_OVERHEAD_BYTES,
    SHUT_BOTH,
    SHUT_READ,
    SHUT_WRITE,
    ControlMessage,
    SocketState,
    Statistics,
)
from sim.world.units import MS, SECOND, US

if TYPE_CHECKING:
    from sim.programs.machine.machine import Machine

_TIMEOUT_OPTIONS = ("SO_KEEPALIVE", "TCP_KEEPIDLE", "TCP_KEEPINTVL", "TCP_KEEPCNT", "TCP_USER_TIMEOUT", "TCP_SYNCNT")
_BUFFER_OPTIONS = ("SO_SNDBUF", "SO_RCVBUF", "TCP_MAXSEG")
_RESET_ON_CLOSE = Linger(l_onoff=1, l_linger=0).pack()
_ESTABLISHED, _SYN_SENT, _FIN_WAIT1, _FIN_WAIT2, _CLOSE, _CLOSE_WAIT, _LISTEN = 1, 2, 4, 5, 7, 8, 10
_INITIAL_WINDOW_SEGMENTS = 10
_DATAGRAM_BYTES_MAX = {AF_INET: 65_507, AF_INET6: 65_527}
_IP_AND_UDP_HEADER_BYTES = 28
_PMTUDISC_DO, _PMTUDISC_PROBE = 2, 3
_HOPS = 64
_PORT_UNREACHABLE = {AF_INET: (2, 3, 3), AF_INET6: (3, 1, 4)}  # origin, type and code in ICMP and ICMPv6


def to_sockaddr(family: int, address: Address) -> bytes:
    host, port = address
    if family == AF_INET:
        return SockaddrIn(family, htons(port), inet_aton(host)).pack()
    return SockaddrIn6(family, htons(port), 0, inet_pton(AF_INET6, as_ipv6(host))).pack()


def _family_of(host: str) -> int:
    return AF_INET6 if is_ipv6(host) else AF_INET


class InetState(SocketState):
    """What TCP and UDP sockets share."""

    transport: ClassVar[str]

    def __init__(self, machine: "Machine", handle: int, family: int, kind: int, protocol: int) -> None:
        SocketState.__init__(self, family, kind, protocol)
        self.machine = machine
        self.handle = handle
        self.local: Address = (ANY_ADDRESS if family == AF_INET else ANY_IPV6_ADDRESS, 0)
        self.peer: Address | None = None
        self._bound = self.local
        """What `bind` has fixed. `connect` chooses the rest, for one peer only."""

    def bind_to(self, address: Address) -> None:
        host, _ = address
        if self.local[1] or (self.option("IPV6_V6ONLY") and not is_ipv6(host)):
            raise self.failure(EINVAL)
        is_own = self._is_own(host) or host in (*WILDCARDS, *BROADCASTS) or is_multicast(host)
        if not (is_own or self.option("IP_FREEBIND") or self.option("IPV6_FREEBIND")):
            raise self.failure(EADDRNOTAVAIL)
        sharing = (bool(self.option(name)) for name in ("SO_REUSEADDR", "SO_REUSEPORT", "IPV6_V6ONLY"))
        port = self.machine.bind(self.handle, self.transport, address, *sharing)
        if port < 0:
            raise self.failure(-port)
        self.local = self._bound = (host, port)

    def _is_own(self, host: str) -> bool:
        return is_loopback(host) or host == self.machine.address

    def _route(self, destination: Address) -> tuple[str, Address]:
        """Return the source address for a destination, and the destination with a wildcard made the loopback."""
        host, port = destination
        host = {ANY_ADDRESS: LOOPBACK, ANY_IPV6_ADDRESS: IPV6_LOOPBACK}.get(host, host)
        bound = self._bound[0]
        if is_ipv6(host):
            has_route = host == IPV6_LOOPBACK and is_ipv6(bound)
        else:
            has_route = bound != IPV6_LOOPBACK and not self.option("IPV6_V6ONLY")
        if not has_route:
            raise self.failure(ENETUNREACH)
        return source_for(bound, host, self.machine.address), (host, port)

    def _mtu(self, host: str) -> int:
        return LOOPBACK_MTU if self._is_own(host) else ETHERNET_MTU

    def close_handle(self) -> None:
        self.machine.close_socket(self.handle, self.options.get("SO_LINGER") == _RESET_ON_CLOSE)

    def _has_level(self, level: int) -> bool:
        return level in (SOL_SOCKET, IPPROTO_IP, self.protocol) or (level == IPPROTO_IPV6 and self.family == AF_INET6)

    def _change_option(self, name: str, value: Value) -> None:
        if name == "IPV6_V6ONLY" and self.local[1]:
            raise self.failure(EINVAL)
        if name in ("IP_MINTTL", "IPV6_MINHOPCOUNT") and isinstance(value, int) and value > _HOPS:
            raise self.refusal(f"setsockopt({name}) above {_HOPS}", ENOPROTOOPT)
        super()._change_option(name, value)

    def _read_state(self, name: str) -> Value | None:
        if name not in ("IP_MTU", "IPV6_MTU"):
            return super()._read_state(name)
        if self.peer is None:
            raise self.failure(ENOTCONN)
        mtu = self._mtu(self.peer[0])
        return min(mtu, 0xFFFF) if name == "IP_MTU" else mtu


class TcpState(InetState):
    """A TCP socket: unconnected, listening or connected."""

    transport = "tcp"
    defaults = {**DEFAULTS, "SO_SNDBUF": BUFFER_BYTES_MAX, "SO_RCVBUF": BUFFER_BYTES_MAX}

    def __init__(self, machine: "Machine", handle: int, family: int) -> None:
        InetState.__init__(self, machine, handle, family, SOCK_STREAM, IPPROTO_TCP)
        self.connecting = self.connected = self.fin_received = False
        self.connect_unreported = False
        """Whether no call of connect has returned the outcome of the last attempt yet."""
        self.received = bytearray()
        self.send_space = 0
        self.accept_queue: deque[Self] = deque()
        self.low_water_mark = 1
        self._backlog = 0
        self._urgent_byte = b""
        self._bytes_before_mark: int | None = None

    def new_connection(self, handle: int) -> Self:
        """Create a socket of the same family for a connection that has arrived."""
        raise NotImplementedError

    def ready_events(self) -> int:
        """Return the poll events, as tcp_poll does."""
        if self.listening or self.connecting:
            return POLLIN if self.accept_queue else 0
        shut = self.shut
        events = POLLERR if self.error else 0
        if not self.connected or shut == SHUT_BOTH:
            events |= POLLHUP | POLLOUT
        if shut & SHUT_READ:
            events |= POLLIN | POLLRDHUP
        if self.send_space > 0 or shut & SHUT_WRITE:
            events |= POLLOUT
        if self._urgent_byte:
            events |= POLLPRI
        return events | POLLIN if len(self.received) >= self.low_water_mark else events

    def is_open(self) -> bool:
        return self.connected and not (self.fin_received and self.shut & SHUT_WRITE)

    def connected_peer(self) -> Address:
        if self.peer is None or not self.is_open():
            raise self.failure(ENOTCONN)
        return self.peer

    # Connections.

    def start_listening(self, backlog: int) -> None:
        if self.peer is not None:
            raise self.failure(EINVAL)
        if not self.local[1]:
            self.bind_to(self.local)
        self._backlog = min(backlog % (1 << 32), BACKLOG_MAX)
        if error := self.machine.listen(self.handle, self._backlog):
            raise self.failure(-error)
        self.listening = True
        self.shut = 0

    def take_connection(self) -> Self:
        if not self.accept_queue:
            raise self.failure(EAGAIN if self.listening else EINVAL)
        self.machine.accept(self.handle)
        return self.accept_queue.popleft()

    def start_connecting(self, destination: Address) -> None:
        if self.listening or self.peer is not None:
            raise self.failure(EISCONN)
        source, self.peer = self._route(destination)
        self.error = self.shut = 0
        self.connecting = self.connect_unreported = True
        self.local = (source, self.machine.connect(self.handle, source, self.peer, bool(self.option("SO_REUSEADDR"))))
        self.apply_options()

    def finish_connecting(self) -> None:
        """Raise the error if the attempt has failed. The socket can then try again."""
        self.connect_unreported = False
        if not self.connected:
            self.peer = None
            self.shut = 0
            self.local = self._bound
            raise self.failure(self.take_error() or ECONNABORTED)

    def shut_down(self, how: int) -> None:
        """`how` has the bits SHUT_READ and SHUT_WRITE."""
        if self.listening:
            if how & SHUT_READ:
                self.listening = False
                self.machine.stop_listening(self.handle)
                self.drop_accept_queue()
                self.notify()
        elif self.connecting:
            self._abort()
        else:
            was_open = self.is_open()
            self.shut |= how
            self.notify()
            if not was_open:
                raise self.failure(ENOTCONN)
            if how & SHUT_WRITE:
                self.machine.shutdown(self.handle)

    def drop_accept_queue(self) -> None:
        """Forget the connections that were not accepted. The machine resets them."""
        raise NotImplementedError

    def _abort(self) -> None:
        self.machine.close_socket(self.handle, self.connected)
        self._bound = (self._bound[0], 0)
        self.on_error(ECONNRESET)

    # Data.

    def send_data(self, data: bytes, *, urgent: bool = False) -> int:
        """Send as much as fits into the send buffer. With `urgent`, the last byte of that is urgent."""
        if self.connecting:
            raise self.failure(EAGAIN)
        if self.error or not self.connected or self.shut & SHUT_WRITE:
            raise self.failure(self.take_error() or EPIPE)
        if not data:
            return 0
        if self.send_space <= 0:
            raise self.failure(EAGAIN)
        data = data[: self.send_space]
        self.send_space -= len(data)
        if urgent:
            self.machine.send_urgent(self.handle, data)
        else:
            self.machine.send(self.handle, data)
        return len(data)

    def receive_data(self, size: int, *, peek: bool = False) -> bytes:
        """Take up to `size` bytes, but none across the urgent mark. Data comes before a pending error."""
        received, before_mark = self.received, self._bytes_before_mark
        if not received and not self.fin_received:
            if self.error:
                raise self.failure(self.take_error())
            if self.listening or not self.shut & SHUT_READ:
                raise self.failure(EAGAIN if self.connected or self.connecting else ENOTCONN)
        if before_mark:
            size = min(size, before_mark)
        data = bytes(received) if len(received) <= size else bytes(received[:size])
        if data and not peek:
            del received[:size]
            self.machine.on_data_read(self.handle, len(data))
            if before_mark:
                self._bytes_before_mark = before_mark - len(data)
            elif before_mark == 0:
                self._bytes_before_mark = None
                self._urgent_byte = b""
        return data

    def receive_urgent(self, *, peek: bool) -> bytes:
        byte = self._urgent_byte
        if not byte or self.option("SO_OOBINLINE"):
            raise self.failure(ENOTCONN if self.listening else EINVAL)
        if not peek:
            self._urgent_byte = b""
        return byte

    def is_at_mark(self) -> bool:
        return self._bytes_before_mark == 0

    def unread_bytes(self) -> int:
        if self.listening:
            raise self.failure(EINVAL)
        return len(self.received)

    def outgoing_bytes(self, *, in_flight: bool) -> int:
        if self.listening:
            raise self.failure(EINVAL)
        statistics = Statistics(*self.machine.statistics(self.handle))
        return statistics.unsent_bytes + (statistics.bytes_in_flight if in_flight else 0)

    def control_messages(self) -> list[ControlMessage]:
        """With TCP_INQ, an end of the stream that is not read yet counts as a byte."""
        if not self.option("TCP_INQ"):
            return []
        return [(IPPROTO_TCP, NUMBERS["TCP_INQ"], INT.pack(len(self.received) or self.fin_received))]

    # Options.

    def _change_option(self, name: str, value: Value) -> None:
        super()._change_option(name, value)
        if name == "SO_RCVLOWAT":
            self.low_water_mark = self.option(name)
            self.notify(POLLIN)
        elif name in _TIMEOUT_OPTIONS:
            self._apply_timeouts()
        elif name in _BUFFER_OPTIONS:
            self._apply_buffers()

    def apply_options(self) -> None:
        """Tell the machine what the program has set before the connection existed."""
        if any(name in self.options for name in _TIMEOUT_OPTIONS):
            self._apply_timeouts()
        if any(name in self.options for name in _BUFFER_OPTIONS):
            self._apply_buffers()

    def _apply_timeouts(self) -> None:
        is_on, idle_s, interval_s, count, user_timeout_ms, syn_retries = map(self.option, _TIMEOUT_OPTIONS)
        keepalive = (idle_s * SECOND, interval_s * SECOND, count) if is_on else None
        self.machine.set_timeouts(self.handle, user_timeout_ms * MS, keepalive, syn_retries)

    def _apply_buffers(self) -> None:
        if self.connected or self.connecting:
            send, receive, segment = (self.option(name) if name in self.options else None for name in _BUFFER_OPTIONS)
            self.send_space += self.machine.set_buffers(self.handle, send, receive, bool(segment))

    def _read_state(self, name: str) -> Value | None:
        return self._info().pack() if name == "TCP_INFO" else super()._read_state(name)

    def tcp_state(self) -> int:
        """Return the state as Linux numbers it."""
        if self.listening or self.connecting:
            return _LISTEN if self.listening else _SYN_SENT
        if not self.is_open():
            return _CLOSE
        if self.shut & SHUT_WRITE:
            return _FIN_WAIT2 if Statistics(*self.machine.statistics(self.handle)).is_fin_acked else _FIN_WAIT1
        return _CLOSE_WAIT if self.fin_received else _ESTABLISHED

    def _info(self) -> TcpInfo:
        if self.listening:  # two fields hold the length and the limit of the accept queue
            return TcpInfo(_LISTEN, tcpi_unacked=len(self.accept_queue), tcpi_sacked=self._backlog)
        statistics = Statistics(*self.machine.statistics(self.handle))
        return TcpInfo(
            self.tcp_state(),
            tcpi_retransmits=min(statistics.retries, 0xFF),
            tcpi_rto=statistics.rto_ns // US,
            tcpi_snd_mss=self.option("TCP_MAXSEG"),
            tcpi_rcv_mss=self.option("TCP_MAXSEG"),
            tcpi_unacked=statistics.segments_in_flight,
            tcpi_pmtu=0 if self.peer is None else self._mtu(self.peer[0]),
            tcpi_rtt=statistics.srtt_ns // US,
            tcpi_rttvar=statistics.rttvar_ns // US,
            tcpi_snd_cwnd=_INITIAL_WINDOW_SEGMENTS,
        )

    # Events of the machine.

    def on_connected(self, send_space: int) -> None:
        self.connecting = False
        self.connected = True
        self.send_space = send_space
        self.notify()

    def on_accepted(self: Self, handle: int, local: Address, peer: Address, send_space: int) -> None:
        """Queue a connection, which inherits the listener's options."""
        new = self.new_connection(handle)
        new.local = local
        new.peer = peer
        new.options = dict(self.options)
        new.low_water_mark = self.low_water_mark
        new.on_connected(send_space)
        self.accept_queue.append(new)
        self.notify(POLLIN)

    def on_data(self, data: bytes) -> None:
        if self.shut == SHUT_BOTH:  # as after close, Linux answers with a reset
            if self.connected:
                self._abort()
            return
        self.received += data
        self.notify(POLLIN)

    def on_urgent(self, byte: bytes) -> None:
        self._urgent_byte = byte
        self._bytes_before_mark = len(self.received)
        if self.option("SO_OOBINLINE"):
            self.on_data(byte)
        else:
            self.machine.on_data_read(self.handle, len(byte))
        self.notify(POLLPRI)

    def on_eof(self) -> None:
        self.fin_received = True
        self.shut |= SHUT_READ
        self.notify()

    def on_writable(self, size: int) -> None:
        self.send_space += size
        self.notify(POLLOUT)

    def on_error(self, code: int) -> None:
        """Record a failure. Received data stays readable."""
        self.connecting = self.connected = False
        self.shut = SHUT_BOTH
        self.error = code
        self.notify()


class ReceivedDatagram(NamedTuple):
    """`host` is the address to which it was sent. `unix_ns` is the time of arrival, if an option asks for it."""

    data: bytes
    source: Address
    host: str
    unix_ns: int


class UdpState(InetState):
    """A UDP socket. A datagram that does not fit into its receive buffer is dropped."""

    transport = "udp"

    def __init__(self, machine: "Machine", handle: int, family: int) -> None:
        InetState.__init__(self, machine, handle, family, SOCK_DGRAM, IPPROTO_UDP)
        self.received: deque[ReceivedDatagram] = deque()
        self._queued_bytes = 0
        self._last_received: ReceivedDatagram | None = None
        self._closed_ports: deque[Address] = deque()
        """The error queue of IP_RECVERR."""

    def unix_ns(self) -> int:
        """Read the node's wall clock."""
        raise NotImplementedError

    def ready_events(self) -> int:
        events = POLLOUT | (POLLIN if self.received else 0) | (POLLERR if self.error or self._closed_ports else 0)
        if self.shut & SHUT_READ:
            events |= POLLIN | POLLRDHUP | (POLLHUP if self.shut & SHUT_WRITE else 0)
        return events

    def bind_to(self, address: Address) -> None:
        super().bind_to(address)
        if self._wants_errors():
            self.machine.want_errors(self.handle, True)

    def _route(self, destination: Address) -> tuple[str, Address]:
        """Also take a port, if the socket has none yet. A multicast reaches nobody: joining a group is refused."""
        if destination[0] in BROADCASTS:
            raise self.refusal("a broadcast", ENETUNREACH) if self.option("SO_BROADCAST") else self.failure(EACCES)
        route = super()._route(destination)
        if not self.local[1]:
            self.bind_to(self.local)
        return route

    def set_peer(self, destination: Address | None) -> None:
        """Connect, or with None dissolve the connection."""
        if destination is None:
            self.peer = None
            self.local = self._bound
        else:
            source, self.peer = self._route(destination)
            self.local = (source, self.local[1])
        if self.local[1]:
            self.machine.set_peer(self.handle, self.peer)

    def connected_peer(self) -> Address:
        if self.peer is None:
            raise self.failure(ENOTCONN)
        return self.peer

    def shut_down(self, how: int) -> None:
        """As on Linux, it takes effect even if it fails because the socket is not connected."""
        self.shut |= how
        self.notify()
        self.connected_peer()

    def send_datagram(self, data: bytes, destination: Address | None, source_host: str = "") -> None:
        """Send to `destination`, or else to the peer. `source_host` comes from the control message IP_PKTINFO."""
        destination = destination or self.peer
        if destination is None or not destination[1]:
            raise self.failure(EDESTADDRREQ if destination is None else EINVAL)
        source, destination = self._route(destination)
        if len(data) > self._payload_bytes_max(destination[0]):
            raise self.failure(EMSGSIZE)
        if self.error or self.shut & SHUT_WRITE:
            raise self.failure(self.take_error() or EPIPE)
        if source_host and source_host not in WILDCARDS:
            if not self._is_own(source_host) or is_ipv6(source_host) != is_ipv6(source):
                raise self.failure(ENETUNREACH)
            source = source_host
        self.machine.send_datagram((source, self.local[1]), destination, data)

    def _payload_bytes_max(self, host: str) -> int:
        size = _DATAGRAM_BYTES_MAX[_family_of(host)]
        if self.option("IP_MTU_DISCOVER") in (_PMTUDISC_DO, _PMTUDISC_PROBE):
            return min(size, self._mtu(host) - _IP_AND_UDP_HEADER_BYTES)
        return size

    def receive_datagram(self, *, peek: bool) -> ReceivedDatagram:
        if self.error or not self.received:
            raise self.failure(self.take_error() or EAGAIN)
        self._last_received = datagram = self.received[0]
        if not peek:
            self.received.popleft()
            self._queued_bytes -= len(datagram.data) + BUFFER_OVERHEAD_BYTES
        return datagram

    def unread_bytes(self) -> int:
        return len(self.received[0].data) if self.received else 0

    def control_messages(self) -> list[ControlMessage]:
        datagram = self._last_received
        if datagram is None:
            return []
        host = datagram.host
        interface = 1 if self._is_own(datagram.source[0]) else 2
        destination = to_sockaddr(_family_of(host), (host, self.local[1]))
        ipv6_info = In6Pktinfo(inet_pton(AF_INET6, as_ipv6(host)), interface).pack()
        by_option = {
            "SO_TIMESTAMP": (SOL_SOCKET, "SO_TIMESTAMP", Timeval.from_ns(datagram.unix_ns).pack()),
            "SO_TIMESTAMPNS": (SOL_SOCKET, "SO_TIMESTAMPNS", Timespec.from_ns(datagram.unix_ns).pack()),
            "IPV6_RECVPKTINFO": (IPPROTO_IPV6, "IPV6_PKTINFO", ipv6_info),
        }
        if is_ipv6(host):
            by_option |= {
                "IPV6_RECVHOPLIMIT": (IPPROTO_IPV6, "IPV6_HOPLIMIT", INT.pack(_HOPS)),
                "IPV6_RECVTCLASS": (IPPROTO_IPV6, "IPV6_TCLASS", INT.pack(0)),
                "IPV6_RECVORIGDSTADDR": (IPPROTO_IPV6, "IPV6_RECVORIGDSTADDR", destination),
            }
        else:
            by_option |= {
                "IP_PKTINFO": (IPPROTO_IP, "IP_PKTINFO", InPktinfo(interface, inet_aton(host), inet_aton(host)).pack()),
                "IP_RECVTTL": (IPPROTO_IP, "IP_TTL", INT.pack(_HOPS)),
                "IP_RECVTOS": (IPPROTO_IP, "IP_TOS", bytes(1)),
                "IP_RECVORIGDSTADDR": (IPPROTO_IP, "IP_RECVORIGDSTADDR", destination),
            }
        return [(level, NUMBERS[kind], data) for name, (level, kind, data) in by_option.items() if self.option(name)]

    # Errors.

    def _wants_errors(self) -> bool:
        return bool(self.option("IP_RECVERR") or self.option("IPV6_RECVERR"))

    def _change_option(self, name: str, value: Value) -> None:
        super()._change_option(name, value)
        if name in ("IP_RECVERR", "IPV6_RECVERR") and self.local[1]:
            self.machine.want_errors(self.handle, self._wants_errors())
            if not self._wants_errors():
                self._closed_ports.clear()

    def receive_error(self) -> tuple[Address, ControlMessage]:
        """Take from the error queue: where a datagram was sent, and why it did not arrive."""
        if not self._closed_ports:
            raise self.failure(EAGAIN)
        closed = self._closed_ports.popleft()
        self.error = ECONNREFUSED if self._closed_ports else 0
        error = SockExtendedErr(ECONNREFUSED, *_PORT_UNREACHABLE[_family_of(closed[0])])
        level, name = (IPPROTO_IP, "IP_RECVERR") if self.family == AF_INET else (IPPROTO_IPV6, "IPV6_RECVERR")
        return closed, (level, NUMBERS[name], error.pack() + to_sockaddr(self.family, (closed[0], 0)))

    # Events of the machine.

    def on_datagram(self, data: bytes, source: Address, host: str) -> None:
        size = len(data) + BUFFER_OVERHEAD_BYTES
        if not self.received or self._queued_bytes + size <= self.option("SO_RCVBUF"):
            is_timed = self.option("SO_TIMESTAMP") or self.option("SO_TIMESTAMPNS")
            self._queued_bytes += size
            self.received.append(ReceivedDatagram(data, source, host, self.unix_ns() if is_timed else 0))
            self.notify(POLLIN)

    def on_port_unreachable(self, closed: Address) -> None:
        has_room = len(self._closed_ports) * BUFFER_OVERHEAD_BYTES < self.option("SO_RCVBUF")
        if self._wants_errors() and has_room:
            self._closed_ports.append(closed)
        self.error = ECONNREFUSED
        self.notify(POLLERR)
