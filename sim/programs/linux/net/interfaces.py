"""The two network interfaces of a node, and the ioctls that describe them. See netdevice(7)."""

import socket
from collections.abc import Callable
from errno import ENODEV, EOPNOTSUPP
from typing import TYPE_CHECKING, NamedTuple

from sim.programs.abi.net import EthtoolValue, Ifconf, Ifreq, Sockaddr, SockaddrIn
from sim.programs.abi.structure import INT, LONG
from sim.programs.linux.calls import Errno
from sim.programs.linux.tasks import Thread
from sim.programs.machine.addresses import ETHERNET_MTU, LOOPBACK, LOOPBACK_MTU

if TYPE_CHECKING:
    from sim.programs.linux.kernel import LinuxKernel

_IFF_UP, _IFF_BROADCAST, _IFF_LOOPBACK, _IFF_RUNNING, _IFF_MULTICAST, _IFF_LOWER_UP = 1, 2, 8, 0x40, 0x1000, 0x10000
_WORKING = _IFF_UP | _IFF_RUNNING | _IFF_LOWER_UP
_ARPHRD_ETHER, _ARPHRD_LOOPBACK = 1, 772
_NETMASK = b"\xff\0\0\0"
_QUEUE_LENGTH = 1_000
_ETHTOOL_GLINK = 10


class Interface(NamedTuple):
    """A network interface. `flags` are the IFF_ bits, and `hardware` is an ARPHRD_ number."""

    number: int
    name: bytes
    address: bytes
    flags: int
    hardware: int
    mac: bytes
    mtu: int


def interfaces(kernel: "LinuxKernel") -> tuple[Interface, Interface]:
    own = socket.inet_aton(kernel.machine.addresses.address_of(kernel.machine.node.name))
    loopback = socket.inet_aton(LOOPBACK)
    return (
        Interface(1, b"lo", loopback, _WORKING | _IFF_LOOPBACK, _ARPHRD_LOOPBACK, bytes(6), LOOPBACK_MTU),
        Interface(
            2, b"eth0", own, _WORKING | _IFF_BROADCAST | _IFF_MULTICAST, _ARPHRD_ETHER, b"\2\0" + own, ETHERNET_MTU
        ),
    )


def _sockaddr(address: bytes) -> bytes:
    return SockaddrIn(socket.AF_INET, 0, address).pack()


def _answers(interface: Interface) -> dict[str, bytes]:
    return {
        "SIOCGIFNAME": INT.pack(interface.number),
        "SIOCGIFINDEX": INT.pack(interface.number),
        "SIOCGIFFLAGS": INT.pack(interface.flags & 0xFFFF),
        "SIOCGIFMTU": INT.pack(interface.mtu),
        "SIOCGIFMETRIC": INT.pack(0),
        "SIOCGIFTXQLEN": INT.pack(_QUEUE_LENGTH),
        "SIOCGIFMAP": b"",
        "SIOCGIFADDR": _sockaddr(interface.address),
        "SIOCGIFDSTADDR": _sockaddr(interface.address),
        "SIOCGIFBRDADDR": _sockaddr(bytes(4)),
        "SIOCGIFNETMASK": _sockaddr(_NETMASK),
        "SIOCGIFHWADDR": Sockaddr(interface.hardware, interface.mac).pack(),
    }


def _find(thread: Thread, matches: Callable[[Interface], bool]) -> Interface:
    for interface in filter(matches, interfaces(thread.kernel)):
        return interface
    raise Errno(ENODEV)


def _named_in(thread: Thread, request: Ifreq) -> Interface:
    return _find(thread, lambda one: one.name == request.ifr_name.partition(b"\0")[0])


def describe(thread: Thread, request: str, address: int) -> int:
    """Answer a request about one interface."""
    asked = thread.load(Ifreq, address)
    if request == "SIOCGIFNAME":
        interface = _find(thread, lambda one: one.number == INT.unpack(asked.ifr_ifru))
    else:
        interface = _named_in(thread, asked)
    thread.store(address, Ifreq(interface.name, _answers(interface)[request]))
    return 0


def ask_driver(thread: Thread, address: int) -> int:
    """Answer SIOCETHTOOL. The link is always up."""
    asked = thread.load(Ifreq, address)
    _named_in(thread, asked)
    command_address = LONG.unpack(asked.ifr_ifru)
    if thread.load(INT, command_address) != _ETHTOOL_GLINK:
        raise Errno(EOPNOTSUPP)
    thread.store(command_address, EthtoolValue(_ETHTOOL_GLINK, data=1))
    return 0


def list_all(thread: Thread, address: int) -> int:
    """Answer SIOCGIFCONF. If the buffer is NULL, report only the required size; see netdevice(7)."""
    asked = thread.load(Ifconf, address)
    entries = [Ifreq(one.name, _sockaddr(one.address)).pack() for one in interfaces(thread.kernel)]
    if asked.ifc_buf:
        entries = entries[: max(asked.ifc_len, 0) // Ifreq.size]
        thread.write(asked.ifc_buf, b"".join(entries))
    thread.store(address, Ifconf(len(entries) * Ifreq.size, asked.ifc_buf))
    return 0
