"""Every socket option of Linux 6.1, and how a node answers it. The reference is generated from these tables.

Sources: socket(7), ip(7), ipv6(7), tcp(7), udp(7), unix(7), netlink(7) and the kernel's headers. An option that is not
listed fails with ENOPROTOOPT, as it does there. A refused option can be read, and set to its default.
"""

from _socket import IPPROTO_IP, IPPROTO_IPV6, IPPROTO_TCP, IPPROTO_UDP, SOL_SOCKET
from collections.abc import Callable
from errno import EACCES, EADDRNOTAVAIL, EDOM, EINVAL, ENOENT, ENOPROTOOPT, EOPNOTSUPP, EPERM
from functools import partial
from typing import Final, NamedTuple

from sim.programs.abi.net import Linger
from sim.programs.abi.structure import INT
from sim.programs.abi.time import Timeval
from sim.programs.machine.support import ABSENT, ACCEPTED, REFUSED, SIMULATED, Support

SOL_NETLINK: Final = 270
BUFFER_BYTES_DEFAULT: Final = 212_992
"""net.core.rmem_default and wmem_default, which hold for all sockets but those of TCP."""
BUFFER_BYTES_MAX: Final = 1 << 20
"""Twice net.core.rmem_max and wmem_max. The buffers of TCP grow to this size by themselves."""
_INT_MAX = (1 << 31) - 1

Value = int | bytes
Parser = Callable[[bytes], Value]
"""Turns the argument of setsockopt into the value that getsockopt returns, or raises `Rejected`."""


class Rejected(Exception):
    """Linux fails with `code` for this value."""

    def __init__(self, code: int) -> None:
        self.code = code


def _first(size: int, given: bytes) -> bytes:
    if len(given) < size:
        raise Rejected(EINVAL)
    return given[:size]


def _integer(given: bytes) -> int:
    return INT.unpack(_first(INT.size, given))


def _flag(given: bytes) -> int:
    return int(_integer(given) != 0)


def _between(low: int, high: int, *, minus_one: int | None = None) -> Parser:
    """Take an integer of this range. Some options also take -1, which stands for their default `minus_one`."""

    def parse(given: bytes) -> int:
        value = _integer(given)
        if value == -1 and minus_one is not None:
            return minus_one
        if not low <= value <= high:
            raise Rejected(EINVAL)
        return value

    return parse


def _buffer_size(bytes_min: int) -> Parser:
    """Linux doubles the size, to leave room for its bookkeeping."""
    return lambda given: max(min(2 * (_integer(given) % (1 << 32)), BUFFER_BYTES_MAX), bytes_min)


def _timeout(given: bytes) -> bytes:
    timeout = Timeval.unpack(_first(Timeval.size, given))
    if not Timeval(0, timeout.tv_usec).is_valid:
        raise Rejected(EDOM)
    return (timeout if timeout.is_valid else Timeval()).pack()


def _linger(given: bytes) -> bytes:
    linger = Linger.unpack(_first(Linger.size, given))
    return Linger(int(linger.l_onoff != 0), linger.l_linger).pack()


def _low_water_mark(given: bytes) -> int:
    return min(_integer(given) % (1 << 32) or 1, BUFFER_BYTES_MAX // 2)


def _segment_size(given: bytes) -> Value:
    return _integer(given) and _between(88, 32_767)(given)


def _congestion_control(given: bytes) -> bytes:
    name = given.partition(b"\0")[0]
    if name not in (b"cubic", b"reno"):
        raise Rejected(ENOENT if given else EINVAL)
    return name.ljust(16, b"\0")


def _name(given: bytes) -> bytes:
    return given.partition(b"\0")[0]


def _fails(code: int) -> Parser:
    def parse(_: bytes) -> Value:
        raise Rejected(code)

    return parse


def _privileged(given: bytes, code: int = EPERM) -> int:
    """Only turning the option off needs no privilege."""
    if _integer(given):
        raise Rejected(code)
    return 0


_READ_ONLY = _fails(ENOPROTOOPT)


class Option(NamedTuple):
    """A socket option. With a `default` of None, only a socket that knows the answer from its state can read it."""

    name: str
    number: int
    support: Support
    about: str
    default: Value | None = 0
    parse: Parser = _flag


def _state(name: str, number: int, about: str = "") -> Option:
    return Option(name, number, SIMULATED, about, None, _READ_ONLY)


def _absent(about: str, code: int = ENOPROTOOPT, /, **numbers: int) -> list[Option]:
    return [Option(name, number, ABSENT, about, None, _fails(code)) for name, number in numbers.items()]


def _accepted_flags(about: str, /, **numbers: int) -> list[Option]:
    return [Option(name, number, ACCEPTED, about) for name, number in numbers.items()]


def _refused(about: str, /, **numbers: int) -> list[Option]:
    return [Option(name, number, REFUSED, about, None, bytes) for name, number in numbers.items()]


_NO_ROUTER = "No router, queue or firewall looks at it."
_NO_MULTICAST = "There is no multicast."
_MULTICAST_UNUSED = "No socket can join a group, so a multicast reaches nobody."
_NO_PRIVILEGE = "EPERM: it needs CAP_NET_ADMIN."
_NOT_BUILT = "ENOPROTOOPT, as on an older or smaller kernel."
_NEVER_ARRIVES = "No packet has what it asks for."
_NO_BATCHING = "Data leaves at once: there is no Nagle delay."
_NO_CONGESTION = "There is no congestion control."
_NO_DEVICE = "It tunes a network card or its driver."
_CONTROL_MESSAGE = "`recvmsg` returns the control message."
_HOPS_FIXED = "Every packet arrives with 64. A higher limit is refused."
_NO_FRAGMENTS = "A datagram travels whole."

_SOCKET = (
    _state("SO_TYPE", 3),
    _state("SO_ERROR", 4),
    _state("SO_PEERCRED", 17),
    _state("SO_ACCEPTCONN", 30),
    _state("SO_PROTOCOL", 38),
    _state("SO_DOMAIN", 39),
    Option("SO_REUSEADDR", 2, SIMULATED, ""),
    Option("SO_KEEPALIVE", 9, SIMULATED, ""),
    Option("SO_OOBINLINE", 10, SIMULATED, ""),
    Option("SO_REUSEPORT", 15, SIMULATED, ""),
    Option("SO_RCVLOWAT", 18, SIMULATED, "", 1, _low_water_mark),
    Option("SO_SNDLOWAT", 19, SIMULATED, "", 1, _READ_ONLY),
    Option("SO_RCVTIMEO", 20, SIMULATED, "", Timeval().pack(), _timeout),
    Option("SO_SNDTIMEO", 21, SIMULATED, "", Timeval().pack(), _timeout),
    Option("SO_SNDBUF", 7, SIMULATED, "At most 1 MiB.", BUFFER_BYTES_DEFAULT, _buffer_size(4_608)),
    Option("SO_RCVBUF", 8, SIMULATED, "At most 1 MiB.", BUFFER_BYTES_DEFAULT, _buffer_size(2_304)),
    Option("SO_LINGER", 13, SIMULATED, "With 0 s, `close` resets. It never waits.", Linger().pack(), _linger),
    Option("SO_PASSCRED", 16, SIMULATED, _CONTROL_MESSAGE),
    Option("SO_TIMESTAMP", 29, SIMULATED, "For UDP."),
    Option("SO_TIMESTAMPNS", 35, SIMULATED, "For UDP."),
    Option("SO_BROADCAST", 6, ACCEPTED, "Sending a broadcast is refused."),
    Option("SO_PRIORITY", 12, ACCEPTED, _NO_ROUTER, 0, _integer),
    *_accepted_flags(_NO_ROUTER, SO_DONTROUTE=5, SO_NO_CHECK=11, SO_TXREHASH=74),
    *_accepted_flags("Linux does nothing with it either.", SO_BSDCOMPAT=14),
    Option("SO_DEBUG", 1, ABSENT, "EACCES: it needs CAP_NET_ADMIN.", 0, partial(_privileged, code=EACCES)),
    *_accepted_flags(_NEVER_ARRIVES, SO_PASSSEC=34, SO_WIFI_STATUS=41, SO_SELECT_ERR_QUEUE=45),
    *_accepted_flags("No filter can be attached.", SO_LOCK_FILTER=44),
    Option("SO_MAX_PACING_RATE", 47, REFUSED, "Use a fault that limits the bandwidth.", -1, _integer),
    *_accepted_flags(_NO_DEVICE, SO_NOFCS=43),
    Option("SO_BUSY_POLL", 46, ACCEPTED, _NO_DEVICE, 0, _between(0, _INT_MAX)),
    Option("SO_INCOMING_CPU", 49, ACCEPTED, _NO_DEVICE, -1, _integer),
    Option("SO_INCOMING_NAPI_ID", 56, ACCEPTED, _NO_DEVICE, 0, _READ_ONLY),
    *_absent(_NO_PRIVILEGE, EPERM, SO_SNDBUFFORCE=32, SO_RCVBUFFORCE=33),
    Option("SO_MARK", 36, ABSENT, _NO_PRIVILEGE, 0, _fails(EPERM)),
    *_absent("ENOENT: no filter is attached.", ENOENT, SO_DETACH_FILTER=27, SO_DETACH_REUSEPORT_BPF=68),
    *_absent(
        _NOT_BUILT, SO_PEERNAME=28, SO_PEERSEC=31, SO_TIMESTAMPING=37, SO_RXQ_OVFL=40, SO_BPF_EXTENSIONS=48,
        SO_ATTACH_BPF=50, SO_ATTACH_REUSEPORT_CBPF=51, SO_ATTACH_REUSEPORT_EBPF=52, SO_CNX_ADVICE=53, SO_MEMINFO=55,
        SO_COOKIE=57, SO_PEERGROUPS=59, SO_ZEROCOPY=60, SO_TXTIME=61, SO_BINDTOIFINDEX=62, SO_TIMESTAMP_NEW=63,
        SO_TIMESTAMPNS_NEW=64, SO_TIMESTAMPING_NEW=65, SO_RCVTIMEO_NEW=66, SO_SNDTIMEO_NEW=67, SO_PREFER_BUSY_POLL=69,
        SO_BUSY_POLL_BUDGET=70, SO_NETNS_COOKIE=71, SO_BUF_LOCK=72, SO_RESERVE_MEM=73, SO_RCVMARK=75,
    ),
    Option("SO_BINDTODEVICE", 25, REFUSED, "Bind to the device's address instead.", b"", _name),
    *_refused("", SO_ATTACH_FILTER=26),
    Option("SO_PEEK_OFF", 42, REFUSED, "", -1, _integer),
)  # fmt: skip

_IP = (
    _state("IP_MTU", 14),
    Option("IP_FREEBIND", 15, SIMULATED, ""),
    Option("IP_RECVERR", 11, SIMULATED, "The queue holds the errors for closed ports."),
    Option("IP_MTU_DISCOVER", 10, SIMULATED, "It can forbid a datagram above the MTU.", 1, _between(0, 5)),
    Option("IP_PKTINFO", 8, SIMULATED, _CONTROL_MESSAGE),
    Option("IP_RECVORIGDSTADDR", 20, SIMULATED, _CONTROL_MESSAGE),
    Option("IP_RECVTTL", 12, SIMULATED, "Every datagram arrives with 64."),
    Option("IP_RECVTOS", 13, SIMULATED, "Every datagram arrives with 0."),
    Option("IP_TOS", 1, ACCEPTED, _NO_ROUTER, 0, lambda given: _integer(given) & 0xFF),
    Option("IP_TTL", 2, ACCEPTED, _NO_ROUTER, 64, _between(1, 255, minus_one=64)),
    Option("IP_MINTTL", 21, SIMULATED, _HOPS_FIXED, 0, _between(0, 255)),
    *_accepted_flags(_NEVER_ARRIVES, IP_RECVOPTS=6, IP_RETOPTS=7, IP_PASSSEC=18, IP_RECVERR_RFC4884=26),
    *_accepted_flags(_NO_FRAGMENTS, IP_RECVFRAGSIZE=25),
    *_accepted_flags("`bind` takes the port at once.", IP_BIND_ADDRESS_NO_PORT=24),
    Option("IP_MULTICAST_IF", 32, ACCEPTED, _MULTICAST_UNUSED, bytes(4), lambda given: _first(4, given)),
    Option("IP_MULTICAST_TTL", 33, ACCEPTED, _MULTICAST_UNUSED, 1, _between(0, 255, minus_one=1)),
    Option("IP_MULTICAST_LOOP", 34, ACCEPTED, _MULTICAST_UNUSED, 1),
    Option("IP_MULTICAST_ALL", 49, ACCEPTED, _MULTICAST_UNUSED, 1),
    Option("IP_TRANSPARENT", 19, ABSENT, _NO_PRIVILEGE, 0, _privileged),
    *_absent(_NO_PRIVILEGE, EPERM, IP_IPSEC_POLICY=16, IP_XFRM_POLICY=17),
    *_absent("ENOPROTOOPT: it is for raw sockets.", IP_HDRINCL=3, IP_ROUTER_ALERT=5, IP_NODEFRAG=22),
    *_absent(_NOT_BUILT, IP_PKTOPTIONS=9, IP_CHECKSUM=23, IP_UNICAST_IF=50, IP_LOCAL_PORT_RANGE=51, IP_PROTOCOL=52),
    *_absent(
        "EADDRNOTAVAIL: no socket is in a group.", EADDRNOTAVAIL, IP_DROP_MEMBERSHIP=36, IP_UNBLOCK_SOURCE=37,
        IP_BLOCK_SOURCE=38, IP_DROP_SOURCE_MEMBERSHIP=40, IP_MSFILTER=41,
    ),
    Option("IP_OPTIONS", 4, REFUSED, "", b"", bytes),
    *_refused(_NO_MULTICAST, IP_ADD_MEMBERSHIP=35, IP_ADD_SOURCE_MEMBERSHIP=39),
)  # fmt: skip

_GROUPS = (
    *_absent(
        "EADDRNOTAVAIL: no socket is in a group.", EADDRNOTAVAIL, MCAST_BLOCK_SOURCE=43, MCAST_UNBLOCK_SOURCE=44,
        MCAST_LEAVE_GROUP=45, MCAST_LEAVE_SOURCE_GROUP=47, MCAST_MSFILTER=48,
    ),
    *_refused(_NO_MULTICAST, MCAST_JOIN_GROUP=42, MCAST_JOIN_SOURCE_GROUP=46),
)  # fmt: skip
"""These have the same numbers at the levels of IPv4 and IPv6."""

_IPV6 = (
    _state("IPV6_MTU", 24),
    Option("IPV6_V6ONLY", 26, SIMULATED, ""),
    Option("IPV6_FREEBIND", 78, SIMULATED, ""),
    Option("IPV6_RECVERR", 25, SIMULATED, "The queue holds the errors for closed ports."),
    Option("IPV6_RECVPKTINFO", 49, SIMULATED, _CONTROL_MESSAGE),
    Option("IPV6_RECVORIGDSTADDR", 74, SIMULATED, _CONTROL_MESSAGE),
    Option("IPV6_RECVHOPLIMIT", 51, SIMULATED, "Every datagram arrives with 64."),
    Option("IPV6_RECVTCLASS", 66, SIMULATED, "Every datagram arrives with 0."),
    Option("IPV6_UNICAST_HOPS", 16, ACCEPTED, _NO_ROUTER, 64, _between(0, 255, minus_one=64)),
    Option("IPV6_TCLASS", 67, ACCEPTED, _NO_ROUTER, 0, _between(0, 255, minus_one=0)),
    Option("IPV6_MINHOPCOUNT", 73, SIMULATED, _HOPS_FIXED, 0, _between(0, 255)),
    Option("IPV6_AUTOFLOWLABEL", 70, ACCEPTED, _NO_ROUTER, 1),
    *_accepted_flags(_NO_ROUTER, IPV6_FLOWINFO_SEND=33),
    Option("IPV6_ADDR_PREFERENCES", 72, ACCEPTED, "There is only one source address.", 0x500, _integer),
    Option("IPV6_MTU_DISCOVER", 23, ACCEPTED, _NO_FRAGMENTS, 1, _between(0, 5)),
    *_accepted_flags(_NO_FRAGMENTS, IPV6_RECVPATHMTU=60, IPV6_DONTFRAG=62, IPV6_RECVFRAGSIZE=77),
    *_accepted_flags(
        _NEVER_ARRIVES, IPV6_FLOWINFO=11, IPV6_RECVERR_RFC4884=31, IPV6_RECVHOPOPTS=53, IPV6_RECVRTHDR=56,
        IPV6_RECVDSTOPTS=58,
    ),
    Option("IPV6_MULTICAST_IF", 17, ACCEPTED, _MULTICAST_UNUSED, 0, _integer),
    Option("IPV6_MULTICAST_HOPS", 18, ACCEPTED, _MULTICAST_UNUSED, 1, _between(0, 255, minus_one=1)),
    Option("IPV6_MULTICAST_LOOP", 19, ACCEPTED, _MULTICAST_UNUSED, 1, _between(0, 1)),
    Option("IPV6_MULTICAST_ALL", 29, ACCEPTED, _MULTICAST_UNUSED, 1),
    Option("IPV6_TRANSPARENT", 75, ABSENT, _NO_PRIVILEGE, 0, _privileged),
    *_absent(
        _NO_PRIVILEGE, EPERM, IPV6_IPSEC_POLICY=34, IPV6_XFRM_POLICY=35, IPV6_HOPOPTS=54, IPV6_RTHDRDSTOPTS=55,
        IPV6_DSTOPTS=59,
    ),
    *_absent(
        "ENOPROTOOPT: it is for raw sockets.", IPV6_CHECKSUM=7, IPV6_ROUTER_ALERT=22, IPV6_ROUTER_ALERT_ISOLATE=30,
        IPV6_HDRINCL=36,
    ),
    *_absent(
        _NOT_BUILT, IPV6_2292PKTINFO=2, IPV6_2292HOPOPTS=3, IPV6_2292DSTOPTS=4, IPV6_2292RTHDR=5,
        IPV6_2292PKTOPTIONS=6, IPV6_2292HOPLIMIT=8, IPV6_NEXTHOP=9, IPV6_AUTHHDR=10, IPV6_FLOWLABEL_MGR=32,
        IPV6_HOPLIMIT=52, IPV6_PATHMTU=61, IPV6_UNICAST_IF=76,
    ),
    *_absent("EADDRNOTAVAIL: no socket is in a group.", EADDRNOTAVAIL, IPV6_DROP_MEMBERSHIP=21, IPV6_LEAVE_ANYCAST=28),
    *_refused("", IPV6_ADDRFORM=1, IPV6_PKTINFO=50, IPV6_RTHDR=57),
    *_refused(_NO_MULTICAST, IPV6_ADD_MEMBERSHIP=20, IPV6_JOIN_ANYCAST=27),
)  # fmt: skip

_TCP = (
    _state("TCP_INFO", 11, "It has the state, the queues and the round-trip time."),
    Option("TCP_KEEPIDLE", 4, SIMULATED, "", 7_200, _between(1, 32_767)),
    Option("TCP_KEEPINTVL", 5, SIMULATED, "", 75, _between(1, 32_767)),
    Option("TCP_KEEPCNT", 6, SIMULATED, "", 9, _between(1, 127)),
    Option("TCP_SYNCNT", 7, SIMULATED, "", 6, _between(1, 127)),
    Option("TCP_USER_TIMEOUT", 18, SIMULATED, "", 0, _between(0, _INT_MAX)),
    Option("TCP_INQ", 36, SIMULATED, _CONTROL_MESSAGE, 0, _between(0, 1)),
    Option("TCP_MAXSEG", 2, SIMULATED, "It only makes the send buffer of loopback start small.", 1_448, _segment_size),
    *_accepted_flags(_NO_BATCHING, TCP_NODELAY=1, TCP_CORK=3),
    Option("TCP_QUICKACK", 12, ACCEPTED, _NO_BATCHING, 1),
    Option("TCP_CONGESTION", 13, ACCEPTED, _NO_CONGESTION, b"cubic".ljust(16, b"\0"), _congestion_control),
    Option("TCP_WINDOW_CLAMP", 10, ACCEPTED, _NO_CONGESTION, 0, _integer),
    Option("TCP_NOTSENT_LOWAT", 25, ACCEPTED, _NO_CONGESTION, 0, _integer),
    *_accepted_flags(_NO_CONGESTION, TCP_THIN_LINEAR_TIMEOUTS=16, TCP_THIN_DUPACK=17),
    Option("TCP_LINGER2", 8, ACCEPTED, "A closed connection stays for 60 s.", 60, _integer),
    Option("TCP_DEFER_ACCEPT", 9, ACCEPTED, "A connection may arrive before its data, as on Linux.", 0, _integer),
    Option("TCP_FASTOPEN", 23, ACCEPTED, "No client sends data with its SYN.", 0, _between(0, _INT_MAX)),
    *_absent(
        "EOPNOTSUPP, as with net.ipv4.tcp_fastopen = 0.", EOPNOTSUPP, TCP_FASTOPEN_CONNECT=30, TCP_FASTOPEN_KEY=33,
        TCP_FASTOPEN_NO_COOKIE=34,
    ),
    *_absent("ENOENT: the kernel has no TLS.", ENOENT, TCP_ULP=31),
    *_absent(
        _NO_PRIVILEGE, EPERM, TCP_REPAIR=19, TCP_REPAIR_QUEUE=20, TCP_QUEUE_SEQ=21, TCP_REPAIR_OPTIONS=22,
        TCP_TIMESTAMP=24, TCP_REPAIR_WINDOW=29,
    ),
    *_absent(
        _NOT_BUILT, TCP_MD5SIG=14, TCP_CC_INFO=26, TCP_SAVE_SYN=27, TCP_SAVED_SYN=28, TCP_MD5SIG_EXT=32,
        TCP_ZEROCOPY_RECEIVE=35, TCP_TX_DELAY=37,
    ),
)  # fmt: skip

_UDP = (
    *_accepted_flags(_NO_ROUTER, UDP_NO_CHECK6_TX=101, UDP_NO_CHECK6_RX=102),
    *_absent(_NOT_BUILT, UDP_ENCAP=100, UDP_SEGMENT=103, UDP_GRO=104),
    Option("UDP_CORK", 1, REFUSED, ""),
)

_NETLINK = (
    *_accepted_flags("No interface ever changes.", NETLINK_ADD_MEMBERSHIP=1, NETLINK_DROP_MEMBERSHIP=2),
    *_accepted_flags("No reply is lost.", NETLINK_BROADCAST_ERROR=4, NETLINK_NO_ENOBUFS=5),
    *_absent(
        _NOT_BUILT, NETLINK_PKTINFO=3, NETLINK_RX_RING=6, NETLINK_TX_RING=7, NETLINK_LISTEN_ALL_NSID=8,
        NETLINK_LIST_MEMBERSHIPS=9, NETLINK_CAP_ACK=10, NETLINK_EXT_ACK=11, NETLINK_GET_STRICT_CHK=12,
    ),
)  # fmt: skip

LEVELS: Final = {
    SOL_SOCKET: ("SOL_SOCKET", _SOCKET),
    IPPROTO_IP: ("IPPROTO_IP", (*_IP, *_GROUPS)),
    IPPROTO_IPV6: ("IPPROTO_IPV6", (*_IPV6, *_GROUPS)),
    IPPROTO_TCP: ("IPPROTO_TCP", _TCP),
    IPPROTO_UDP: ("IPPROTO_UDP", _UDP),
    SOL_NETLINK: ("SOL_NETLINK", _NETLINK),
}
"""The name and the options of each level."""
OPTIONS: Final = {(level, option.number): option for level, (_, options) in LEVELS.items() for option in options}
DEFAULTS: Final = {option.name: option.default for option in OPTIONS.values() if option.default is not None}
NUMBERS: Final = {option.name: option.number for option in OPTIONS.values()}
