"""ICMP's echo (RFC 792, RFC 4443), for `ping`. It travels as a datagram to the port 0, which UDP cannot reach."""

from typing import Final

PORT: Final = 0
HEADER_BYTES: Final = 8
REQUEST, IPV6_REQUEST = 8, 128
_REPLY, _IPV6_REPLY = b"\0", b"\x81"


def with_checksum(packet: bytes, at: int = 2) -> bytes:
    """A sum of words in one's complement is a remainder modulo 0xFFFF."""
    before, after = packet[:at], packet[at + 2 :]
    checksum = -int.from_bytes(before + after + bytes(len(packet) % 2)) % 0xFFFF
    return before + checksum.to_bytes(2) + after


def echo_reply(request: bytes) -> bytes:
    return with_checksum((_IPV6_REPLY if request[:1] == bytes([IPV6_REQUEST]) else _REPLY) + request[1:])
