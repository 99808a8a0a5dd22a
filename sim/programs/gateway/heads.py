"""Writes the parts of HTTP/1 responses that the gateway changes."""

from collections.abc import Iterable

import h11

from sim.programs.provider.errors import reason_of


def header_lines(headers: Iterable[tuple[bytes, bytes]]) -> bytes:
    return b"".join(b"%b: %b\r\n" % header for header in headers) + b"\r\n"


def written_head(head: h11.Response | h11.InformationalResponse, *, closes: bool = False) -> bytes:
    """With `closes`, the head tells the caller not to use the connection again."""
    line = b"HTTP/%b %d %b\r\n" % (head.http_version, head.status_code, head.reason)
    headers = head.headers.raw_items()
    if closes:
        headers = [*(header for header in headers if header[0].lower() != b"connection"), (b"connection", b"close")]
    return line + header_lines(headers)


def written_response(status: int, headers: dict[str, str], body: bytes, method: str) -> bytes:
    """Return a whole response, after which the connection closes."""
    headers = {**headers, "content-length": str(len(body)), "connection": "close"}
    lines = header_lines((name.encode(), value.encode()) for name, value in headers.items())
    return f"HTTP/1.1 {status} {reason_of(status)}\r\n".encode() + lines + (b"" if method == "HEAD" else body)
