"""PostgreSQL's protocol, version 3. A request ends with Query or Sync, and its reply with ReadyForQuery."""

import re
from collections.abc import Iterator

from sim.wire.decoder import Decoder, Fields, KnownNames, take_front
from sim.wire.message import Access, Reply, Request, as_text
from sim.wire.sql import Session, literal_of

_OPENING = re.compile(rb"(?s)\0\0..(\0\x03\0.|\x04\xd2\x16[/0])")  # StartupMessage, SSLRequest or GSSENCRequest
_ENCRYPTION_REQUEST_BYTES = 8
_INTEGER_OIDS = (20, 21, 23)
_VALUE = re.compile(r"'[^']*'|\$?\b\d+\b")


class Postgres(Decoder):
    """A request is named by its last statement, with `?` for each value."""

    protocol = "PostgreSQL"

    def __init__(self, known_names: KnownNames) -> None:
        super().__init__(known_names)
        self._has_started = False
        self._asked_to_encrypt = False
        self._session = Session()
        self._unanswered = 0
        self._prepared: dict[str, tuple[bytes, list[int]]] = {}  # by name: the statement, and its parameters' types
        # The request under way.
        self._statement = b""
        self._executed: list[bytes] = []
        self._texts: list[str] = []
        # The reply under way.
        self._tags: list[str] = []
        self._results: list[str] = []
        self._rows: list[list[str]] = []
        self._value = ""
        self._has_failed = False

    @staticmethod
    def recognises(opening: bytes) -> bool:
        return _OPENING.match(opening) is not None

    @property
    def is_within_request(self) -> bool:
        return bool(self._from_client or self._statement)

    @property
    def is_within_reply(self) -> bool:
        return bool(self._from_server or self._results or self._rows)

    def requests(self, data: bytes) -> Iterator[Request]:
        self._from_client += data
        if not self._has_started:
            yield from self._startup()
        for kind, fields in _messages(self._from_client) if self._has_started else ():
            if kind == "P":  # Parse
                name = fields.c_string()
                self._statement = fields.c_bytes()
                self._prepared[name] = self._statement, _numbers(fields, 4)
            elif kind == "B":  # Bind
                self._bind(fields)
            elif kind == "Q":  # Query
                self._statement = fields.c_bytes()
                self._executed.append(self._statement)
                self._texts.append(as_text(self._statement))
            elif kind == "c":  # CopyDone
                yield self._session.end_of_data()
            if kind in "QS":  # Query or Sync
                yield self._end_request()

    def _startup(self) -> Iterator[Request]:
        size = int.from_bytes(self._from_client[:4])
        if len(self._from_client) < max(size, _ENCRYPTION_REQUEST_BYTES):
            return
        words = map(as_text, take_front(self._from_client, size)[8:].split(b"\0"))
        self._asked_to_encrypt = size == _ENCRYPTION_REQUEST_BYTES
        if not self._asked_to_encrypt:
            self._has_started = True
            self._unanswered += 1
            yield Request("STARTUP", f"STARTUP {' '.join(words).strip()}", Access.READ)

    def _bind(self, fields: Fields) -> None:
        fields.c_bytes()  # the portal
        name = fields.c_string()
        formats = _numbers(fields, 2)
        self._statement, oids = self._prepared.get(name, (f"EXECUTE {name}".encode(), []))
        binary = {index: oid for index, oid in enumerate(oids) if formats and formats[index % len(formats)]}
        texts = {f"${index + 1}": _literal(value, binary.get(index, 0)) for index, value in enumerate(_values(fields))}
        self._executed.append(self._statement)
        self._texts.append(re.sub(r"\$\d+", lambda match: texts.get(match[0], match[0]), as_text(self._statement)))

    def _end_request(self) -> Request:
        statement = as_text(self._statement)
        name = _VALUE.sub("?", statement)
        if self._executed:
            sources = [source.decode(errors="replace") for source in self._executed]
            request = self._session.request(name or "(empty query)", "; ".join(self._texts), sources)
        elif statement:
            request = Request(f"PREPARE {name}", f"PREPARE {statement}", Access.PREPARE)
        else:
            request = Request("SYNC", "SYNC", Access.READ)
        self._statement = b""
        self._executed = []
        self._texts = []
        self._unanswered += 1
        return request

    def replies(self, data: bytes) -> Iterator[Reply]:
        if self._asked_to_encrypt and data:
            if not data.startswith(b"N"):
                raise ValueError("the connection is encrypted")
            self._asked_to_encrypt = False
            data = data[1:]
        self._from_server += data
        for kind, fields in _messages(self._from_server):
            if kind == "D":  # DataRow
                self._rows.append([_literal(value) for value in _values(fields)])
            elif kind in "Cs":  # CommandComplete or PortalSuspended
                self._end_result(fields.c_string() if kind == "C" else "ROWS")
            elif kind == "E":
                yield from self._error(fields)
            elif kind == "A":  # NotificationResponse
                fields.take(4)
                text = f"NOTIFY {fields.c_string()} {fields.c_string()}"
                yield Reply(_without_counts(re.split(r" \(|:", text)[0]), text, is_push=True)
            elif kind == "W":  # CopyBothResponse
                raise ValueError("replication has no requests and replies")
            elif kind == "Z":  # ReadyForQuery
                yield self._end_reply(in_transaction=fields.rest() in (b"T", b"E"))

    def _end_result(self, tag: str) -> None:
        if tag.startswith("INSERT") and [len(row) for row in self._rows] == [1]:
            self._value = self._rows[0][0].strip("'")
        self._tags.append(_without_counts(tag))
        self._results.append(" ".join((tag, *(f"({', '.join(row)})" for row in self._rows))))
        self._rows = []

    def _error(self, fields: Fields) -> Iterator[Reply]:
        parts = {part[0]: part[1:] for part in iter(fields.c_string, "")}
        self._has_failed = True
        self._tags.append(_without_counts(f"{parts['S']} {parts['C']}"))
        self._results.append(f"{parts['S']} {parts['C']}: {parts['M']}")
        if parts.get("V", parts["S"]) != "ERROR":  # the server closes the connection, without ReadyForQuery
            yield self._end_reply(in_transaction=False)

    def _end_reply(self, *, in_transaction: bool) -> Reply:
        reply = Reply(
            "; ".join(self._tags) or "ready",
            "; ".join(self._results) or "ready",
            is_success=not self._has_failed,
            in_transaction=in_transaction,
            value=self._value,
        )
        self._tags = []
        self._results = []
        self._rows = []
        self._value = ""
        self._has_failed = False
        self._unanswered -= 1
        if self._unanswered <= 0:
            self._session.on_status(in_transaction=in_transaction)
        return reply


def _messages(buffer: bytearray) -> Iterator[tuple[str, Fields]]:
    while len(buffer) >= 5 and len(buffer) > (size := int.from_bytes(buffer[1:5])):
        if size < 4:
            raise ValueError("the length includes itself")
        message = take_front(buffer, size + 1)
        yield chr(message[0]), Fields(message[5:])


def _numbers(fields: Fields, size: int) -> list[int]:
    return [fields.signed(size) for _ in range(fields.unsigned(2))]


def _values(fields: Fields) -> list[bytes | None]:
    return [None if (size := fields.signed(4)) < 0 else fields.take(size) for _ in range(fields.unsigned(2))]


def _literal(data: bytes | None, oid: int = 0) -> str:
    """`oid` is the type of a binary value, if it is known. Text has no zero byte, so a word with one is a number."""
    if data is not None and (oid in _INTEGER_OIDS or (not oid and len(data) in (2, 4, 8) and data[0] in (0, 255))):
        return str(int.from_bytes(data, signed=True))
    return literal_of(data)


def _without_counts(text: str) -> str:
    return re.sub(r"\b[1-9]\d*\b", "N", text)
