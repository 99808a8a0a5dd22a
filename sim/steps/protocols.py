"""Turns the two byte streams of a TCP connection into requests and replies: HTTP/1, PostgreSQL and Redis.

h11 reads HTTP. The drivers of PostgreSQL read only the server's side. hiredis is not used, because redis-py takes it if
it is installed, and that would change the programs under test.
"""

import re
import struct
from collections import deque
from collections.abc import Iterator
from hashlib import sha1
from io import BytesIO
from typing import Any, NamedTuple

import h11

from sim.world.units import format_count

MALFORMED = (ValueError, LookupError, RecursionError, struct.error, h11.ProtocolError)
"""What a decoder raises for bytes that are not of its protocol."""


_KEY_HEADER = re.compile(rb"idempoten|dedup")
_KEY_FIELD = re.compile(
    rb"""(?ix) (?:^|["?&]) (?:[\w-]*(?:idempoten|dedup)[\w-]* | key | (?:request|event|message)_?id)
    (?:"\s*:\s*"?|=) ([^"&,}\s]+)"""
)


class Utterance(NamedTuple):
    """A whole request or reply. Requests that differ only in their values have the same `kind`."""

    text: str
    kind: str = ""
    in_transaction: bool = False
    """Whether a transaction is open after this reply."""
    is_push: bool = False
    """Whether the server sent it unasked."""
    idempotency_key: str = ""


def as_text(data: bytes) -> str:
    """Return text on one line. Of other bytes, return the size and the readable parts."""
    text = " ".join(data.decode(errors="replace").split())
    if text.isprintable() and "\ufffd" not in text:
        return text
    readable = b" ".join(re.findall(rb"[ -~]{4,}", data)).decode()
    return f"<{format_count(len(data), 'byte')}{readable and ': '}{readable}>"


class Decoder:
    """An unknown protocol, of which each segment is shown as it is. Empty data means the end of the stream."""

    protocol = "TCP"

    def requests(self, data: bytes) -> Iterator[Utterance]:
        if data:
            yield Utterance(as_text(data))

    def replies(self, data: bytes) -> Iterator[Utterance]:
        return self.requests(data)


def decoder_for(first: bytes) -> Decoder:
    """Choose by the client's first bytes, so that any port will do."""
    if re.match(rb"[A-Z]+ \S+ HTTP/1\.", first):
        return HttpDecoder()
    if re.match(rb"\*\d+\r\n\$", first):
        return _Redis()
    return _Postgres() if re.match(rb"(?s)\0\0..(\0\x03\0.|\x04\xd2\x16[/0])", first) else Decoder()


def _idempotency_key(request: h11.Request, body: bytes) -> str:
    """A header such as X-Request-Id is no key, because it only traces one attempt."""
    headers = [value for name, value in request.headers if _KEY_HEADER.search(name)]
    return b" ".join(headers or _KEY_FIELD.findall(request.target) + _KEY_FIELD.findall(body)).decode("latin-1")


class HttpDecoder(Decoder):
    """Each message gets a parser of its own, because h11 would wait for the reply before the next request."""

    protocol = "HTTP"

    def __init__(self) -> None:
        self._methods: deque[bytes] = deque()
        self._parsers: dict[bool, tuple[h11.Connection, list[Any]]] = {}

    def requests(self, data: bytes) -> Iterator[Utterance]:
        for head, body in self.messages(data, is_reply=False):
            line = as_text(head.method + b" " + head.target)
            ids = [b"(%b: %b)" % pair for pair in head.headers if pair[0].endswith((b"-id", b"idempotency-key"))]
            text = " ".join(filter(None, (line, as_text(body), *map(as_text, ids))))
            kind = re.sub(r"[^/]*\d[^/]*", "*", line.partition("?")[0])
            yield Utterance(text, kind, idempotency_key=_idempotency_key(head, body))

    def replies(self, data: bytes) -> Iterator[Utterance]:
        for head, body in self.messages(data, is_reply=True):
            yield Utterance(f"{head.status_code} {as_text(body)}".rstrip())

    def messages(self, data: bytes, *, is_reply: bool) -> Iterator[tuple[Any, bytes]]:
        """Yield the head and the body of each message that `data` completes."""
        while data or is_reply in self._parsers:
            if is_reply not in self._parsers:
                self._parsers[is_reply] = self._new_parser(is_reply=is_reply), []
            parser, events = self._parsers[is_reply]
            parser.receive_data(data)
            while not isinstance(event := parser.next_event(), h11.EndOfMessage):
                if isinstance(event, (h11.Request, h11.Response, h11.Data)):
                    events.append(event)
                elif not isinstance(event, h11.InformationalResponse):
                    return
            del self._parsers[is_reply]
            if not is_reply:
                self._methods.append(events[0].method)
            yield events[0], b"".join(event.data for event in events[1:])
            data = parser.trailing_data[0]

    def _new_parser(self, *, is_reply: bool) -> h11.Connection:
        parser = h11.Connection(h11.CLIENT if is_reply else h11.SERVER)
        if is_reply:  # the method decides whether it has a body
            method = self._methods.popleft() if self._methods else b"GET"
            parser.send(h11.Request(method=method, target="/", headers=[("Host", "-")]))
        return parser


class _Redis(Decoder):
    """RESP 2 and 3. A script is named by its hash and its first words."""

    protocol = "Redis"

    def __init__(self) -> None:
        self._from_client, self._from_server = bytearray(), bytearray()
        self._scripts: dict[str, str] = {}
        self._in_multi: deque[bool] = deque()  # for each request that has no reply yet
        self._is_multi = self._has_subscribed = False

    def requests(self, data: bytes) -> Iterator[Utterance]:
        for _, words in _resp_values(self._from_client, data):
            if not isinstance(words, list) or not all(isinstance(word, bytes) for word in words):
                raise ValueError("no command")
            kind, *arguments = (as_text(word) or '""' for word in words)
            kind = verb = kind.upper()
            if verb in ("PSYNC", "SYNC", "MONITOR"):
                raise ValueError("what follows are no requests and replies")
            if verb == "EVAL":
                digest = sha1(words[1], usedforsecurity=False).hexdigest()
                self._scripts[digest], arguments[0] = f" ({arguments[0].lstrip('-[ ')[:32]}...)", digest
            if verb in ("EVAL", "EVALSHA"):
                arguments[0] = arguments[0][:8] + self._scripts.get(arguments[0], "")
                kind = f"EVAL {arguments[0][:8]}"
            self._is_multi = verb == "MULTI" or (self._is_multi and verb not in ("EXEC", "DISCARD"))
            self._has_subscribed |= verb.endswith("SUBSCRIBE")
            self._in_multi.append(self._is_multi)
            yield Utterance(" ".join((verb, *arguments)), kind)

    def replies(self, data: bytes) -> Iterator[Utterance]:
        for mark, value in _resp_values(self._from_server, data):
            text = _resp_text(value)
            may_be_push = mark == ord(">") or self._has_subscribed
            is_push = not self._in_multi or (may_be_push and bool(re.match(r"\[([ps]?message|invalidate),", text)))
            yield Utterance(text, in_transaction=not is_push and self._in_multi.popleft(), is_push=is_push)


def _resp_values(buffer: bytearray, data: bytes) -> Iterator[tuple[int, Any]]:
    """Add data to a buffer, and take out the complete values, each with the byte that marks its type."""
    buffer += data
    while buffer:
        try:
            value, end = _resp_value(buffer, 0)
        except EOFError:
            return
        yield buffer[0], value
        del buffer[:end]


def _resp_value(data: bytearray, start: int) -> tuple[Any, int]:
    if (end := data.find(b"\r\n", start)) < 0:
        raise EOFError
    mark, line, end = chr(data[start]), bytes(data[start + 1 : end]), end + 2
    if mark in "+-:,#(":
        return line, end
    if mark == "_" or int(line) < 0:
        return b"nil", end
    if mark in "$=!":
        if end + int(line) + 2 > len(data):
            raise EOFError
        return bytes(data[end : end + int(line)]), end + int(line) + 2
    items = []
    for _ in range(int(line) * {"*": 1, "~": 1, ">": 1, "%": 2}[mark]):
        item, end = _resp_value(data, end)
        items.append(item)
    return items, end


def _resp_text(value: Any) -> str:
    return f"[{', '.join(map(_resp_text, value))}]" if isinstance(value, list) else as_text(value)


class _Body(BytesIO):
    """The fields of one message of PostgreSQL."""

    def number(self, size: int) -> int:
        if len(data := self.read(size)) < size:
            raise ValueError("the message is too short")
        return int.from_bytes(data, signed=True)

    def numbers(self, size: int) -> list[int]:
        return [self.number(size) for _ in range(self.number(2))]

    def string(self) -> str:
        return as_text(self.read(self.getvalue().index(0, self.tell()) + 1 - self.tell())[:-1])

    def values(self) -> list[bytes | None]:
        return [None if (size := self.number(4)) < 0 else self.read(size) for _ in range(self.number(2))]


_INTEGER_OIDS = (20, 21, 23)


def _sql_value(data: bytes | None, oid: int = 0) -> str:
    """`oid` is the type of a binary value, if it is known. Text has no zero byte, so a word with one is a number."""
    if data is None:
        return "NULL"
    if oid in _INTEGER_OIDS or (not oid and len(data) in (2, 4, 8) and data[0] in (0, 255)):
        return str(int.from_bytes(data, signed=True))
    text = as_text(data)
    return text if re.fullmatch(r"-?[\d.]+|<\d.*>", text) else f"'{text}'"


class _Postgres(Decoder):
    """Version 3. A request ends with Query or Sync, and its reply with ReadyForQuery. Passwords are left out."""

    protocol = "PostgreSQL"

    def __init__(self) -> None:
        self._from_client, self._from_server = bytearray(), bytearray()
        self._has_started = self._asked_to_encrypt = False
        self._statements: dict[str, tuple[str, list[int]]] = {}
        self._statement = ""
        self._bound: list[str] = []
        self._results: list[str] = []
        self._rows: list[str] = []

    def requests(self, data: bytes) -> Iterator[Utterance]:
        buffer = self._from_client
        buffer += data
        if not self._has_started:
            if len(buffer) < 8 or len(buffer) < (size := int.from_bytes(buffer[:4])):
                return
            self._asked_to_encrypt, self._has_started = size == 8, size != 8
            words = [as_text(word) for word in bytes(buffer[8:size]).split(b"\0")]
            del buffer[:size]
            if self._has_started:
                yield Utterance(f"STARTUP {' '.join(words).strip()}", "STARTUP")
        for mark, body in _postgres_messages(buffer):
            if mark == "P":
                name, self._statement = body.string(), body.string()
                self._statements[name] = self._statement, body.numbers(4)
            elif mark == "B":
                self._bound.append(self._bind(body))
            elif mark == "Q":
                self._statement = body.string()
                self._bound.append(self._statement)
            if mark in "QS":
                verb = "" if self._bound else "PREPARE " if self._statement else "SYNC"
                kind = re.sub(r"'[^']*'|\$?\b\d+\b", "?", verb + self._statement)
                yield Utterance("; ".join(self._bound) or verb + self._statement, kind)
                self._bound, self._statement = [], ""

    def _bind(self, body: _Body) -> str:
        """Return the statement with its parameters in place."""
        _, name, formats, values = body.string(), body.string(), body.numbers(2), body.values()
        self._statement, oids = self._statements.get(name, (f"EXECUTE {name}", []))
        binary = {index: oid for index, oid in enumerate(oids) if formats and formats[index % len(formats)]}
        texts = {f"${index + 1}": _sql_value(value, binary.get(index, 0)) for index, value in enumerate(values)}
        return re.sub(r"\$\d+", lambda match: texts.get(match[0], match[0]), self._statement)

    def replies(self, data: bytes) -> Iterator[Utterance]:
        if self._asked_to_encrypt and data:
            if data[:1] != b"N":
                raise ValueError("encrypted")
            self._asked_to_encrypt, data = False, data[1:]
        self._from_server += data
        for mark, body in _postgres_messages(self._from_server):
            is_fatal = False
            if mark == "D":
                self._rows.append(f"({', '.join(map(_sql_value, body.values()))})")
            elif mark in "Cs":
                self._results.append(" ".join((body.string() if mark == "C" else "ROWS", *self._rows)))
                self._rows = []
            elif mark == "E":
                fields = {field[0]: field[1:] for field in iter(body.string, "")}
                self._results.append(f"{fields['S']} {fields['C']}: {fields['M']}")
                is_fatal = fields.get("V", fields["S"]) != "ERROR"
            elif mark == "A":
                body.number(4)
                yield Utterance(f"NOTIFY {body.string()} {body.string()}", is_push=True)
            elif mark == "W":
                raise ValueError("replication has no requests and replies")
            if mark == "Z" or is_fatal:
                yield Utterance("; ".join(self._results) or "ready", in_transaction=body.read() in (b"T", b"E"))
                self._results, self._rows = [], []


def _postgres_messages(buffer: bytearray) -> Iterator[tuple[str, _Body]]:
    while len(buffer) >= 5 and len(buffer) > (size := int.from_bytes(buffer[1:5])):
        if size < 4:
            raise ValueError("the length includes itself")
        yield chr(buffer[0]), _Body(buffer[5 : size + 1])
        del buffer[: size + 1]
