"""The base class of all decoders, and a reader for binary fields."""

from abc import ABC, abstractmethod
from collections.abc import Iterator
from typing import ClassVar, Final, Literal

from sim.wire.http import HttpRequest
from sim.wire.message import Reply, Request, as_text

MALFORMED: Final = (ValueError, LookupError, RecursionError)
"""What a decoder raises for bytes that it cannot follow, such as those after the start of TLS."""

KnownNames = dict[bytes, str]
"""The names of the ids that servers have given out. A client may learn one on one connection, and use it on another."""


class Decoder(ABC):
    """Reads one connection from its first byte. Data may be cut anywhere, and empty data is the end of the stream."""

    protocol: ClassVar[str]
    server_speaks_first: ClassVar[bool] = False

    def __init__(self, known_names: KnownNames) -> None:
        self._known_names = known_names
        self._from_client = bytearray()
        self._from_server = bytearray()

    @staticmethod
    @abstractmethod
    def recognises(opening: bytes) -> bool:
        """Whether a connection that begins with these bytes has this protocol. Ports are not considered."""

    @abstractmethod
    def requests(self, data: bytes) -> Iterator[Request]: ...

    @abstractmethod
    def replies(self, data: bytes) -> Iterator[Reply]: ...

    @property
    def is_within_request(self) -> bool:
        return bool(self._from_client)

    @property
    def is_within_reply(self) -> bool:
        return bool(self._from_server)

    @property
    def begun_requests(self) -> list[HttpRequest]:
        """The HTTP requests of which a part has been sent. A gateway may refuse them already."""
        return []


class Fields:
    """Reads the fields of one message in order. Raises ValueError at a field that the message does not contain."""

    def __init__(self, data: bytes, byte_order: Literal["big", "little"] = "big") -> None:
        self._data = data
        self._byte_order: Final = byte_order
        self._offset = 0

    @property
    def remaining(self) -> int:
        return len(self._data) - self._offset

    def take(self, size: int) -> bytes:
        if not 0 <= size <= self.remaining:
            raise ValueError("the message is too short")
        self._offset += size
        return self._data[self._offset - size : self._offset]

    def rest(self) -> bytes:
        return self.take(self.remaining)

    def signed(self, size: int) -> int:
        return int.from_bytes(self.take(size), self._byte_order, signed=True)

    def unsigned(self, size: int) -> int:
        return int.from_bytes(self.take(size), self._byte_order)

    def c_bytes(self) -> bytes:
        """Read up to a zero byte, and skip it."""
        return self.take(self._data.index(0, self._offset) + 1 - self._offset)[:-1]

    def c_string(self) -> str:
        return as_text(self.c_bytes())


def take_front(buffer: bytearray, size: int) -> bytes:
    front = bytes(buffer[:size])
    del buffer[:size]
    return front
