"""TCP and UDP sockets as open files. Their state and rules are in `machine/inet.py`, which `main:` shares."""

import socket
from collections.abc import Sequence
from errno import EAFNOSUPPORT, EALREADY, EINPROGRESS, EINVAL, EOPNOTSUPP
from socket import AF_INET, AF_INET6, AF_UNSPEC, IPPROTO_IP, IPPROTO_IPV6, SOL_SOCKET
from typing import TYPE_CHECKING, Self

from sim.programs.abi.net import In6Pktinfo, InPktinfo, SockaddrIn, SockaddrIn6
from sim.programs.linux.calls import Blocking, Errno, Unsupported
from sim.programs.linux.net.socket_base import Socket, SocketMessage, family_of, unpack_whole
from sim.programs.linux.tasks import Thread
from sim.programs.machine.addresses import IPV4_MAPPED, Address
from sim.programs.machine.inet import InetState, TcpState, UdpState, to_sockaddr
from sim.programs.machine.options import NUMBERS
from sim.programs.machine.sockets import ControlMessage

if TYPE_CHECKING:
    from sim.programs.linux.kernel import LinuxKernel

_FOR_ROUTERS = (
    *((IPPROTO_IP, NUMBERS[name]) for name in ("IP_TOS", "IP_TTL")),
    *((IPPROTO_IPV6, NUMBERS[name]) for name in ("IPV6_TCLASS", "IPV6_HOPLIMIT", "IPV6_DONTFRAG", "IPV6_FLOWINFO")),
)
"""Control messages that sendmsg accepts, and that cannot change a run."""


def _ipv6_text(packed: bytes) -> str:
    text = socket.inet_ntop(AF_INET6, packed)
    return text.removeprefix(IPV4_MAPPED) if "." in text else text


def _parse(address: bytes, family: int) -> Address:
    if family == AF_INET:
        ipv4 = unpack_whole(SockaddrIn, address)
        parsed = socket.inet_ntoa(ipv4.sin_addr), socket.ntohs(ipv4.sin_port)
    else:
        without_scope = SockaddrIn6.fields["sin6_scope_id"].offset  # RFC 2133 had no scope
        ipv6 = unpack_whole(SockaddrIn6, address if len(address) < without_scope else address + bytes(4))
        parsed = _ipv6_text(ipv6.sin6_addr), socket.ntohs(ipv6.sin6_port)
    if family_of(address) != family:
        raise Errno(EAFNOSUPPORT)
    return parsed


class InetSocket(Socket, InetState):
    """A TCP or UDP socket. The kernel routes the machine's network events to the socket by its handle."""

    def _register(self, kernel: "LinuxKernel") -> None:
        Socket.__init__(self, kernel)
        kernel.inet_sockets[self.handle] = self

    def bind(self, thread: Thread, address: bytes) -> None:
        self.bind_to(_parse(address, self.family))

    def local_address(self) -> bytes:
        return to_sockaddr(self.family, self.local)

    def release(self) -> None:
        del self.kernel.inet_sockets[self.handle]
        self.close_handle()


class TcpSocket(InetSocket, TcpState):
    """A TCP socket."""

    def __init__(self, kernel: "LinuxKernel", family: int, handle: int = 0) -> None:
        TcpState.__init__(self, kernel.machine, handle or kernel.next_serial(), family)
        self._register(kernel)

    def new_connection(self, handle: int) -> Self:
        return type(self)(self.kernel, self.family, handle)

    def poll(self, thread: Thread) -> int:
        return self.ready_events()

    def listen(self, thread: Thread, backlog: int) -> None:
        self.start_listening(backlog)
        self.kernel.observer.on_listen(self.local[1])

    def accept(self) -> Socket:
        return self.take_connection()

    def connect(self, thread: Thread, address: bytes) -> Blocking[int]:
        """Connect, or report the outcome of an earlier non-blocking attempt.

        A call that cannot wait any longer gives EINPROGRESS if it started the attempt, and otherwise EALREADY. The
        attempt continues in both cases. Linux: net/ipv4/af_inet.c:__inet_stream_connect.
        """
        if family_of(address) == AF_UNSPEC:
            raise Unsupported("connect(AF_UNSPEC) on a TCP socket")
        was_connecting = self.connect_unreported
        if not was_connecting:
            self.start_connecting(_parse(address, self.family))
        deadline = self.deadline("SO_SNDTIMEO")
        while self.connecting:
            if not (yield from self.wait_until(thread, deadline)):
                return -(EALREADY if was_connecting else EINPROGRESS)
        if not self.connected:
            self.kernel.clock.let_simulation_catch_up()  # the machine must forget this attempt before the next one
        self.finish_connecting()
        return 0

    def send(self, thread: Thread, message: SocketMessage) -> int:
        return self.send_data(message.data, urgent=message.is_urgent)

    def receive(self, size: int, *, peek: bool) -> SocketMessage:
        return SocketMessage(self.receive_data(size, peek=peek))

    def receive_out_of_band(self, *, peek: bool) -> SocketMessage:
        return SocketMessage(self.receive_urgent(peek=peek))

    def unread_bytes(self) -> int:
        return TcpState.unread_bytes(self)

    def shutdown(self, how: int) -> None:
        self.shut_down(how)

    def drop_accept_queue(self) -> None:
        while self.accept_queue:
            del self.kernel.inet_sockets[self.accept_queue.pop().handle]

    def release(self) -> None:
        self.drop_accept_queue()
        super().release()

    def peer_address(self) -> bytes:
        return to_sockaddr(self.family, self.connected_peer())

    def accepted_address(self) -> bytes:
        assert self.peer is not None
        return to_sockaddr(self.family, self.peer)

    def on_accepted(self, handle: int, local: Address, peer: Address, send_space: int) -> None:
        super().on_accepted(handle, local, peer, send_space)
        self.accept_queue[-1].apply_options()

    def on_urgent(self, byte: bytes) -> None:
        super().on_urgent(byte)
        if self.owner is not None:
            self.owner.on_urgent_data()


class UdpSocket(InetSocket, UdpState):
    """A UDP socket."""

    def __init__(self, kernel: "LinuxKernel", family: int) -> None:
        UdpState.__init__(self, kernel.machine, kernel.next_serial(), family)
        self._register(kernel)

    def unix_ns(self) -> int:
        program = self.machine.program
        assert program is not None
        return max(program.unix_time(), self.kernel.clock.realtime())  # the kernel's clock stops while it is idle

    def poll(self, thread: Thread) -> int:
        return self.ready_events()

    def _parse_destination(self, address: bytes) -> Address:
        """Parse a destination. Unlike a TCP socket, an IPv6 UDP socket also accepts an IPv4 address.

        Linux: net/ipv6/udp.c:udpv6_sendmsg.
        """
        return _parse(address, AF_INET if family_of(address) == AF_INET else self.family)

    def connect(self, thread: Thread, address: bytes) -> Blocking[int]:
        """Set the default destination, or remove it if the address family is AF_UNSPEC."""
        yield from ()
        self.set_peer(None if family_of(address) == AF_UNSPEC else self._parse_destination(address))
        return 0

    def send(self, thread: Thread, message: SocketMessage) -> int:
        if message.is_urgent:
            raise Errno(EOPNOTSUPP)
        destination = self._parse_destination(message.address) if message.address else None
        self.send_datagram(message.data, destination, _chosen_source(message.control))
        return len(message.data)

    def receive(self, size: int, *, peek: bool) -> SocketMessage:
        datagram = self.receive_datagram(peek=peek)
        return SocketMessage(datagram.data, to_sockaddr(self.family, datagram.source))

    def receive_from_error_queue(self) -> SocketMessage:
        closed, reason = self.receive_error()
        return SocketMessage(b"", to_sockaddr(self.family, closed), control=[reason])

    def unread_bytes(self) -> int:
        return UdpState.unread_bytes(self)

    def shutdown(self, how: int) -> None:
        self.shut_down(how)

    def peer_address(self) -> bytes:
        return to_sockaddr(self.family, self.connected_peer())


def _chosen_source(control: Sequence[ControlMessage]) -> str:
    """Return the source address that the control messages of sendmsg request, or an empty string."""
    source = ""
    for level, kind, data in control:
        if (level, kind) == (IPPROTO_IP, NUMBERS["IP_PKTINFO"]):
            source = socket.inet_ntoa(unpack_whole(InPktinfo, data).ipi_spec_dst)
        elif (level, kind) == (IPPROTO_IPV6, NUMBERS["IPV6_PKTINFO"]):
            source = _ipv6_text(unpack_whole(In6Pktinfo, data).ipi6_addr)
        elif level != SOL_SOCKET and (level, kind) not in _FOR_ROUTERS:
            raise Errno(EINVAL)
    return source
