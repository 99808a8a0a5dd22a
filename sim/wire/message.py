"""A request and a reply of any protocol. Tools decide by these fields, and never by `text` or a protocol's name."""

import re
from collections.abc import Hashable
from dataclasses import KW_ONLY, dataclass
from enum import Enum, auto

from sim.wire.http import HttpRequest, HttpResponse
from sim.world.units import format_count


class Access(Enum):
    """What a request does to the server's data. If a decoder is in doubt, the request writes."""

    READ = auto()
    """It changes at most the state of its session."""
    WRITE = auto()
    PREPARE = auto()
    """It only prepares or releases a statement."""
    UNDECODED = auto()


@dataclass(eq=False)
class Request:
    """Requests that differ only in their values have the same `name`. `text` has the values."""

    name: str
    text: str
    access: Access
    _: KW_ONLY
    commits: bool = False
    """Whether it makes changes permanent: a write outside a transaction, or the commit of one that has written."""
    changes: tuple[str, ...] = ()
    """For the commit of a transaction, the names of its writes."""
    idempotency_key: str = ""
    is_bracket: bool = False
    """Whether it only opens or closes a batch. The other requests of the batch give the step its name."""
    expects_reply: bool = True
    stream: Hashable = None
    """Replies answer the requests of one stream in order. A protocol without multiplexing has only one."""
    http: HttpRequest | None = None


@dataclass(eq=False)
class Reply:
    """A reply, or a part of a long one. `outcome` is its class, such as an HTTP status or whether it has rows."""

    outcome: str
    text: str
    _: KW_ONLY
    is_success: bool = True
    is_step: bool = True
    """False for a part that only continues a reply whose outcome is already known."""
    is_last: bool = True
    """Whether it ends the reply. The last part has the whole `text`."""
    is_push: bool = False
    """Whether the server sent it unasked."""
    in_transaction: bool = False
    """Whether a transaction is open afterwards."""
    value: str = ""
    """Its only value, if it has exactly one. That may be the id of what the request has stored."""
    stream: Hashable = None
    http: HttpResponse | None = None
    request: Request | None = None
    """The request that it answers. The `Conversation` sets this."""


def as_text(data: bytes | bytearray) -> str:
    """Return text on one line. Of other bytes, return the size and the readable parts."""
    text = " ".join(data.decode(errors="replace").split())
    if text.isprintable() and "\ufffd" not in text:
        return text
    readable = b" ".join(re.findall(rb"[ -~]{4,}", data)).decode()
    return f"<{format_count(len(data), 'byte')}{readable and ': '}{readable}>"
