"""Assigns host names and IPv4 addresses to the simulated nodes, in the order in which the nodes were added.

All nodes lie in 10.0.0.0/8. The stub of an outside service is also reached at a public address, as behind a NAT. Of
IPv6, a node has only `::1`. An address is text in its shortest form, and an IPv4 address is dotted even on an IPv6
socket.
"""

from collections.abc import Iterable, Mapping
from typing import Final, Protocol

ANY_ADDRESS: Final = "0.0.0.0"
ANY_IPV6_ADDRESS: Final = "::"
WILDCARDS: Final = (ANY_ADDRESS, ANY_IPV6_ADDRESS)
BROADCASTS: Final = ("255.255.255.255", "10.255.255.255")
LOOPBACK: Final = "127.0.0.1"
IPV6_LOOPBACK: Final = "::1"
IPV4_MAPPED: Final = "::ffff:"
NAME_SERVER: Final = "10.255.255.53"
DOCKER_NAME_SERVER: Final = "127.0.0.11"
"""A container reaches the same server here too."""
LOOKUP_ATTEMPTS: Final = 2
LOOKUP_TIMEOUT_S: Final = 1
"""The options of resolv.conf(5). They are short, so that a lookup does not outlast a partition by long."""
GATEWAY: Final = "10.255.255.254"
"""The default route leads here, and nothing lies behind it."""
LOOPBACK_MTU: Final = 65_536
ETHERNET_MTU: Final = 1_500
_HOSTS_PER_SUBNET = 250

Address = tuple[str, int]
"""(IP address, port)"""


class Host(Protocol):
    """The attributes of a node that address assignment reads."""

    system: str  # the name of the deployment that the node belongs to, such as `web`
    is_client: bool


class Addresses:
    """Maps node names to addresses and back.

    Each of `aliases` is a further name, with its system. Those among `outside_names` resolve to public addresses,
    because programs that guard against request forgery refuse private ones.
    """

    def __init__(
        self, nodes: Mapping[str, Host], aliases: Iterable[tuple[str, str]] = (), outside_names: Iterable[str] = ()
    ) -> None:
        self._address_by_name = {name: _address(index) for index, name in enumerate(nodes)}
        self._name_by_address = {address: name for name, address in self._address_by_name.items()}
        self.hosts: dict[str, list[str]] = {}
        """Host name -> addresses. The name of a system resolves to all its servers."""
        for name, node in nodes.items():
            if not node.is_client and node.system:
                self.hosts.setdefault(node.system.lower(), []).append(self._address_by_name[name])
        own = dict(self.hosts)
        for alias, system in aliases:
            self.hosts[alias.lower()] = [
                *dict.fromkeys((*self.hosts.get(alias.lower(), ()), *own.get(system.lower(), ())))
            ]
        for name in dict.fromkeys(map(str.lower, outside_names)):
            public = {"11" + address.removeprefix("10"): self._name_by_address[address] for address in self.hosts[name]}
            self._name_by_address |= public
            self.hosts[name] = list(public)
        self.hosts |= {hostname(name): [address] for name, address in self._address_by_name.items()}

    def address_of(self, name: str) -> str:
        return self._address_by_name[name]

    def node_at(self, address: str, seen_from: str) -> str | None:
        """Return the node that `seen_from` reaches at an address, or None."""
        return seen_from if is_loopback(address) or address in WILDCARDS else self._name_by_address.get(address)


def hostname(name: str) -> str:
    """Convert a node name such as ``web/n1`` to a valid host name, ``web-n1``."""
    return name.replace("/", "-").lower()


def is_ipv6(address: str) -> bool:
    return ":" in address


def is_loopback(address: str) -> bool:
    return address.startswith("127.") or address == IPV6_LOOPBACK


def is_in_subnet(address: str) -> bool:
    return address.startswith("10.")


def is_multicast(address: str) -> bool:
    if is_ipv6(address):
        return address.startswith("ff") and address.index(":") == 4
    return 224 <= int(address.partition(".")[0]) < 240


def as_ipv6(address: str) -> str:
    """Return an address as an IPv6 socket shows it."""
    return address if is_ipv6(address) else IPV4_MAPPED + address


def source_for(bound: str, destination: str, own: str) -> str:
    """Return the address that packets to `destination` carry, from a socket at `bound` on the node at `own`."""
    if bound not in WILDCARDS:
        return bound
    if is_loopback(destination):
        return IPV6_LOOPBACK if is_ipv6(destination) else LOOPBACK
    return own


def _address(index: int) -> str:
    subnet, host = divmod(index, _HOSTS_PER_SUBNET)
    return f"10.{subnet // _HOSTS_PER_SUBNET}.{subnet % _HOSTS_PER_SUBNET}.{host + 1}"
