"""Traffic that no decoder reads. Each write is one message, which is named by its first words or by its size."""

import re
from typing import Final

from sim.wire.message import Access, Reply, Request, as_text
from sim.world.units import format_count

TCP: Final = "TCP"
TLS: Final = "TLS"
_TLS_RECORD = re.compile(rb"[\x14-\x17]\x03[\x00-\x04]")
_WORD = re.compile(rb"(?<![A-Za-z0-9])[A-Za-z_]{3,}(?![A-Za-z0-9])")
_TEXT_BYTES_MAX = 1 << 16


def protocol_of(data: bytes) -> str:
    return TLS if _TLS_RECORD.match(data) else TCP


def name_of(data: bytes) -> str:
    words = [] if protocol_of(data) == TLS else _WORD.findall(data[:80])[:3]
    return b" ".join(words).decode() or format_count(len(data), "byte")


def request_of(data: bytes) -> Request:
    return Request(name_of(data), as_text(data[:_TEXT_BYTES_MAX]), Access.UNDECODED, expects_reply=False)


def reply_of(data: bytes, latest: Request | None) -> Reply:
    """A reply is taken to answer the latest request."""
    text = as_text(data[:_TEXT_BYTES_MAX])
    return Reply(name_of(data), text, value=text, request=latest, is_push=latest is None)
