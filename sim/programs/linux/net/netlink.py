"""The part of rtnetlink(7) that getifaddrs needs: it lists the node's two interfaces, their addresses and routes."""

import socket
from collections import deque
from collections.abc import Iterator
from errno import EAGAIN, EOPNOTSUPP
from select import POLLIN, POLLOUT
from socket import AF_INET, AF_INET6, AF_NETLINK, AF_UNSPEC, SOL_SOCKET
from typing import TYPE_CHECKING

from sim.programs.abi.net import Ifaddrmsg, Ifinfomsg, Nlmsghdr, Rtattr, Rtmsg, SockaddrNl
from sim.programs.abi.structure import UINT, Structure
from sim.programs.linux.calls import Blocking, Errno, Unsupported
from sim.programs.linux.net.interfaces import interfaces
from sim.programs.linux.net.socket_base import Socket, SocketMessage
from sim.programs.linux.tasks import Thread
from sim.programs.machine.addresses import GATEWAY, IPV6_LOOPBACK
from sim.programs.machine.options import SOL_NETLINK
from sim.programs.machine.sockets import SocketState

if TYPE_CHECKING:
    from sim.programs.linux.kernel import LinuxKernel

_NLMSG_DONE, _NLM_F_MULTI = 3, 2
_RTM_NEWLINK, _RTM_GETLINK, _RTM_NEWADDR, _RTM_GETADDR, _RTM_NEWROUTE, _RTM_GETROUTE = 16, 18, 20, 22, 24, 26
_IFLA_ADDRESS, _IFLA_IFNAME, _IFLA_MTU = 1, 3, 4
_IFA_ADDRESS, _IFA_LOCAL, _IFA_LABEL, _IFA_F_PERMANENT = 1, 2, 3, 0x80
_RTA_DST, _RTA_OIF, _RTA_GATEWAY, _RTA_PREFSRC = 1, 4, 5, 7
_RT_SCOPE_UNIVERSE, _RT_SCOPE_LINK, _RT_SCOPE_HOST = 0, 253, 254
_RT_TABLE_MAIN, _RTPROT_KERNEL, _RTN_UNICAST = 254, 2, 1
_PREFIX_BITS = 8


def _with_attributes(header: Structure, attributes: dict[int, bytes]) -> bytes:
    data = header.pack()
    for kind, value in attributes.items():
        data += Rtattr(Rtattr.size + len(value), kind).pack() + value + bytes(-len(value) % 4)
    return data


def _links(kernel: "LinuxKernel", _: int) -> Iterator[bytes]:
    for one in interfaces(kernel):
        attributes = {_IFLA_IFNAME: one.name + b"\0", _IFLA_ADDRESS: one.mac, _IFLA_MTU: UINT.pack(one.mtu)}
        yield _with_attributes(Ifinfomsg(AF_UNSPEC, one.hardware, one.number, one.flags), attributes)


def _addresses(kernel: "LinuxKernel", family: int) -> Iterator[bytes]:
    loopback, ethernet = interfaces(kernel)
    if family != AF_INET6:
        for one, scope in ((loopback, _RT_SCOPE_HOST), (ethernet, _RT_SCOPE_UNIVERSE)):
            attributes = {_IFA_ADDRESS: one.address, _IFA_LOCAL: one.address, _IFA_LABEL: one.name + b"\0"}
            yield _with_attributes(Ifaddrmsg(AF_INET, _PREFIX_BITS, _IFA_F_PERMANENT, scope, one.number), attributes)
    if family != AF_INET:
        header = Ifaddrmsg(AF_INET6, 128, _IFA_F_PERMANENT, _RT_SCOPE_HOST, loopback.number)
        yield _with_attributes(header, {_IFA_ADDRESS: socket.inet_pton(AF_INET6, IPV6_LOOPBACK)})


def _routes(kernel: "LinuxKernel", family: int) -> Iterator[bytes]:
    """List the default route, and the network of each interface."""

    def header(prefix_bits: int, scope: int) -> Rtmsg:
        return Rtmsg(AF_INET, prefix_bits, 0, 0, _RT_TABLE_MAIN, _RTPROT_KERNEL, scope, _RTN_UNICAST)

    if family == AF_INET6:
        return
    loopback, ethernet = interfaces(kernel)
    default = {_RTA_GATEWAY: socket.inet_aton(GATEWAY), _RTA_OIF: UINT.pack(ethernet.number)}
    yield _with_attributes(header(0, _RT_SCOPE_UNIVERSE), default)
    for one in (loopback, ethernet):
        attributes = {_RTA_DST: one.address[:1] + bytes(3), _RTA_OIF: UINT.pack(one.number), _RTA_PREFSRC: one.address}
        yield _with_attributes(header(_PREFIX_BITS, _RT_SCOPE_LINK), attributes)


_DUMPS = {
    _RTM_GETLINK: (_RTM_NEWLINK, _links),
    _RTM_GETADDR: (_RTM_NEWADDR, _addresses),
    _RTM_GETROUTE: (_RTM_NEWROUTE, _routes),
}
"""Maps each request type to its reply type, and to the function that lists the replies for an address family."""


class NetlinkSocket(Socket):
    """A NETLINK_ROUTE socket."""

    def __init__(self, kernel: "LinuxKernel", kind: int) -> None:
        SocketState.__init__(self, AF_NETLINK, kind)
        super().__init__(kernel)
        self._replies: deque[bytes] = deque()

    def _has_level(self, level: int) -> bool:
        return level in (SOL_SOCKET, SOL_NETLINK)

    def bind(self, thread: Thread, address: bytes) -> None:
        """Accept any multicast groups. No interface ever changes, so there are no notifications to send."""

    def connect(self, thread: Thread, address: bytes) -> Blocking[int]:
        """The kernel is the only peer."""
        yield from ()
        return 0

    def local_address(self) -> bytes:
        return SockaddrNl(AF_NETLINK, nl_pid=self.node.number).pack()

    def poll(self, thread: Thread) -> int:
        return POLLOUT | (POLLIN if self._replies else 0)

    def send(self, thread: Thread, message: SocketMessage) -> int:
        data = message.data.ljust(Nlmsghdr.size + 1, b"\0")
        request = Nlmsghdr.unpack(data)
        if request.nlmsg_type not in _DUMPS:
            raise Unsupported(f"the netlink request {request.nlmsg_type}", EOPNOTSUPP)
        kind, dump = _DUMPS[request.nlmsg_type]
        for body in dump(self.kernel, data[Nlmsghdr.size]):
            self._reply(request, kind, body)
        self._reply(request, _NLMSG_DONE, UINT.pack(0))
        self.notify(POLLIN)
        return len(message.data)

    def _reply(self, request: Nlmsghdr, kind: int, body: bytes) -> None:
        header = Nlmsghdr(Nlmsghdr.size + len(body), kind, _NLM_F_MULTI, request.nlmsg_seq, self.node.number)
        self._replies.append(header.pack() + body)

    def receive(self, size: int, *, peek: bool) -> SocketMessage:
        if not self._replies:
            raise Errno(EAGAIN)
        return SocketMessage(self._replies[0] if peek else self._replies.popleft(), SockaddrNl(AF_NETLINK).pack())
