"""A container's raw and datagram ICMP sockets. They can only send echo requests and receive the replies."""

import struct
from errno import EDESTADDRREQ, EINVAL, EMSGSIZE, EPERM
from socket import AF_INET, AF_INET6, IPPROTO_ICMP, IPPROTO_ICMPV6, SOCK_RAW, SOL_SOCKET, inet_aton
from typing import TYPE_CHECKING, Final

from sim.programs.linux.calls import Errno, Unsupported
from sim.programs.linux.net.inet import UdpSocket
from sim.programs.linux.net.socket_base import SocketMessage
from sim.programs.linux.tasks import Thread
from sim.programs.machine import icmp
from sim.programs.machine.addresses import Address
from sim.programs.machine.options import NUMBERS

if TYPE_CHECKING:
    from sim.programs.linux.kernel import LinuxKernel

ICMP_OF: Final[dict[int, int]] = {AF_INET: IPPROTO_ICMP, AF_INET6: IPPROTO_ICMPV6}
_SOL_RAW = 255
_IP_HEADER = struct.Struct("!BxH4xBB2x4s4s")
_IP_VERSION_AND_LENGTH, _IP_CHECKSUM_AT, _HOPS = 0x45, 10, 64
_PACKET_BYTES_MAX = 0xFFFF - _IP_HEADER.size


class PingSocket(UdpSocket):
    """See icmp(7) and raw(7). The socket occupies a simulated UDP port, on which it receives the replies."""

    def __init__(self, kernel: "LinuxKernel", family: int, kind: int) -> None:
        super().__init__(kernel, family)
        self.kind, self.protocol = kind, ICMP_OF[family]

    def set_option(self, level: int, number: int, given: bytes) -> None:
        """Ignore packet filters, because the socket receives only the replies to its own requests."""
        if level not in (_SOL_RAW, IPPROTO_ICMPV6) and (level, number) != (SOL_SOCKET, NUMBERS["SO_ATTACH_FILTER"]):
            super().set_option(level, number, given)

    def _parse_destination(self, address: bytes) -> Address:
        return super()._parse_destination(address)[0], icmp.PORT

    def send(self, thread: Thread, message: SocketMessage) -> int:
        packet = message.data
        destination = self._parse_destination(message.address) if message.address else self.peer
        if destination is None:
            raise Errno(EDESTADDRREQ)
        if not icmp.HEADER_BYTES <= len(packet) <= _PACKET_BYTES_MAX:
            raise Errno(EINVAL if len(packet) < icmp.HEADER_BYTES else EMSGSIZE)
        if packet[0] != (icmp.REQUEST if self.family == AF_INET else icmp.IPV6_REQUEST):
            raise Unsupported("ICMP other than echo", EPERM) if self.kind == SOCK_RAW else Errno(EINVAL)
        source, destination = self._route(destination)
        # Linux: net/ipv4/ping.c overwrites the echo identifier of a datagram socket.
        if self.kind != SOCK_RAW:  # the port is the identifier
            packet = packet[:4] + self.local[1].to_bytes(2) + packet[6:]
        self.machine.send_datagram((source, self.local[1]), destination, packet)
        return len(packet)

    def on_datagram(self, data: bytes, source: Address, host: str) -> None:
        if source[1] != icmp.PORT:
            return
        if self.kind == SOCK_RAW and self.family == AF_INET:
            size, route = _IP_HEADER.size + len(data), map(inet_aton, (source[0], host))
            header = _IP_HEADER.pack(_IP_VERSION_AND_LENGTH, size, _HOPS, IPPROTO_ICMP, *route)
            data = icmp.with_checksum(header, _IP_CHECKSUM_AT) + data
        super().on_datagram(data, source, host)
