"""The state that every socket has: its options, its pending error, and what is shut down. See socket(7).

Each kind of node derives its sockets from these classes, and adds descriptors, waiting and the program's memory.
Nothing here blocks: a call that would have to wait fails with EAGAIN.
"""

from _socket import AF_INET, AF_INET6, IPPROTO_IP, SOL_SOCKET
from collections.abc import Callable, Mapping
from errno import ENOPROTOOPT, EOPNOTSUPP
from typing import ClassVar, Final, NamedTuple

from sim.programs.abi.net import Ucred
from sim.programs.abi.structure import INT
from sim.programs.abi.time import Timeval
from sim.programs.machine.options import DEFAULTS, OPTIONS, Option, Rejected, Value
from sim.programs.machine.support import REFUSED

BACKLOG_MAX: Final = 4_096
"""net.core.somaxconn."""
SHUT_READ: Final = 1
SHUT_WRITE: Final = 2
SHUT_BOTH: Final = SHUT_READ | SHUT_WRITE
BUFFER_OVERHEAD_BYTES: Final = 768
"""What Linux charges against a buffer for a small datagram, besides its data."""

ControlMessage = tuple[int, int, bytes]
"""(level, type, data). See cmsg(3)."""


class Statistics(NamedTuple):
    """What TCP_INFO and SIOCOUTQ report."""

    unsent_bytes: int = 0
    bytes_in_flight: int = 0
    segments_in_flight: int = 0
    is_fin_acked: bool = False
    retries: int = 0
    rto_ns: int = 0
    srtt_ns: int = 0
    rttvar_ns: int = 0


class SocketState:
    """A socket of any family."""

    failure: Callable[[int], Exception]
    """Makes the exception with which a call fails with an errno."""
    defaults: ClassVar[Mapping[str, Value]] = DEFAULTS

    def __init__(self, family: int, kind: int, protocol: int = 0) -> None:
        self.family = family
        self.kind = kind
        self.protocol = protocol
        self.options: dict[str, Value] = {}
        """The options that the program has set, by their names in C."""
        self.error = 0
        self.shut = 0
        self.listening = False

    def refusal(self, feature: str, code: int) -> Exception:
        """Return the exception for a feature that is not simulated. `code` is its errno."""
        raise NotImplementedError

    def notify(self, events: int = -1) -> None:
        """Tell those who wait for the socket that these poll events may have occurred."""
        raise NotImplementedError

    def take_error(self) -> int:
        """Return and clear the pending errno."""
        code, self.error = self.error, 0
        return code

    def option(self, name: str) -> int:
        """Return an option that is an integer."""
        value = self.options.get(name, self.defaults[name])
        assert isinstance(value, int)
        return value

    def timeout_ns(self, name: str) -> int:
        """Return SO_RCVTIMEO or SO_SNDTIMEO. 0 means no limit."""
        value = self.options.get(name)
        return min(Timeval.unpack(value).ns, 1 << 62) if isinstance(value, bytes) else 0

    def is_open(self) -> bool:
        """Whether a TCP connection exists, and has not ended in both directions."""
        return False

    def control_messages(self) -> list[ControlMessage]:
        """Return what the options ask for about the data that was received last."""
        return []

    def outgoing_bytes(self, *, in_flight: bool) -> int:  # noqa: ARG002
        """Return how much data waits in the send buffer, with or without what is sent but not acknowledged."""
        return 0

    def is_at_mark(self) -> bool:
        """Return whether the next byte to read is where urgent data was sent."""
        return False

    def get_option(self, level: int, number: int) -> bytes:
        if not self._has_level(level):
            raise self.failure(ENOPROTOOPT if self.family == AF_INET6 else EOPNOTSUPP)
        name = self._find_option(level, number).name
        value = self._read_state(name)
        if value is None:
            value = self.options.get(name, self.defaults.get(name))
        if value is None:
            raise self.failure(ENOPROTOOPT)
        return value if isinstance(value, bytes) else INT.pack(value)

    def set_option(self, level: int, number: int, given: bytes) -> None:
        if not self._has_level(level):
            raise self.failure(ENOPROTOOPT if self.family in (AF_INET, AF_INET6) else EOPNOTSUPP)
        option = self._find_option(level, number)
        if level == IPPROTO_IP and 0 < len(given) < INT.size and isinstance(option.default, int):
            given = INT.pack(given[0])  # this level also takes a char
        try:
            value = option.parse(given)
        except Rejected as error:
            raise self.failure(error.code) from None
        if option.support is REFUSED and value != option.default:
            raise self.refusal(f"setsockopt({option.name})", ENOPROTOOPT)
        self._change_option(option.name, value)

    def _find_option(self, level: int, number: int) -> Option:
        if (level, number) not in OPTIONS:
            raise self.failure(ENOPROTOOPT)
        return OPTIONS[level, number]

    def _has_level(self, level: int) -> bool:
        return level == SOL_SOCKET

    def _change_option(self, name: str, value: Value) -> None:
        """Store an option. A subclass also acts on it."""
        self.options[name] = value

    def _read_state(self, name: str) -> Value | None:
        """Return an option that reports the socket's state, or None for any other."""
        if name == "SO_ERROR":
            return self.take_error()
        if name == "SO_PEERCRED":
            return self._peer_credentials().pack()
        facts = {
            "SO_TYPE": self.kind,
            "SO_DOMAIN": self.family,
            "SO_PROTOCOL": self.protocol,
            "SO_ACCEPTCONN": int(self.listening),
        }
        return facts.get(name)

    def _peer_credentials(self) -> Ucred:
        return Ucred(pid=0, uid=0xFFFF_FFFF, gid=0xFFFF_FFFF)
