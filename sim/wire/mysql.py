"""The client/server protocol of MySQL and MariaDB. The server speaks first. TLS and compression are not followed.

A reply is a series of packets whose meaning depends on the command. So each command has a generator, which is sent the
packets of its reply and returns the `Reply`.
"""

import re
import struct
from collections import deque
from collections.abc import Generator, Iterator
from dataclasses import dataclass, field
from enum import IntEnum, IntFlag

from sim.wire.decoder import Decoder, Fields, KnownNames, take_front
from sim.wire.message import Access, Reply, Request, as_text
from sim.wire.sql import Session, literal_of

_ReplyReader = Generator[None, bytes, Reply]


class _Capability(IntFlag):
    COMPRESS = 1 << 5
    SSL = 1 << 11
    DEPRECATE_EOF = 1 << 24
    ZSTD_COMPRESSION = 1 << 26
    QUERY_ATTRIBUTES = 1 << 27


class _Status(IntFlag):
    IN_TRANSACTION = 0x01
    AUTOCOMMIT = 0x02
    MORE_RESULTS = 0x08
    CURSOR_EXISTS = 0x40


class _Command(IntEnum):
    """The commands that can be followed. Those of replication cannot."""

    QUIT = 0x01
    INIT_DB = 0x02
    QUERY = 0x03
    FIELD_LIST = 0x04
    STATISTICS = 0x09
    PING = 0x0E
    CHANGE_USER = 0x11
    PREPARE = 0x16
    EXECUTE = 0x17
    SEND_LONG_DATA = 0x18
    CLOSE = 0x19
    RESET = 0x1A
    SET_OPTION = 0x1B
    FETCH = 0x1C
    RESET_CONNECTION = 0x1F
    BULK_EXECUTE = 0xFA


_OK, _LOCAL_FILE, _EOF, _ERROR = b"\x00", b"\xfb", b"\xfe", b"\xff"
_PROGRESS_REPORT = b"\xff\xff\xff"
_PAYLOAD_BYTES_MAX = 0xFFFFFF
_LAST_PREPARED = 0xFFFFFFFF  # MariaDB's clients execute a statement before they know its id
_PARAMETER_COUNT_AVAILABLE = 0x08
_NUMBER_FORMATS = {1: "b", 2: "h", 3: "i", 4: "f", 5: "d", 8: "q", 9: "i", 13: "h"}  # by column type
_NULL_TYPE = 6
_UNSIGNED = 0x8000
_GREETING = re.compile(rb"(?s).[\0\1]\0\0\x0a\d+\.\d[ -~]*\0")
_VALUE_OR_COMMENT = re.compile(
    r"""(?sx) (?P<name>`[^`]*`) | (?P<comment>/\*(?!!).*?\*/ | (?:--\s|\#)[^\n]*)
    | '(?:[^'\\]++|\\.|'')*+' | "(?:[^"\\]++|\\.|"")*+" | \b0x[0-9a-fA-F]+ | \b\d+(?:\.\d+)?(?:e[-+]?\d+)?\b"""
)
_IMPLICIT_COMMIT = re.compile(
    r"""(?ix) ((create|drop)(?!\s+temporary) | alter | rename | truncate | grant | revoke | begin | start | (un)?lock
    | analyze | optimize | repair | flush | set\b.*\bautocommit) \b"""
)


class _Session(Session):
    def commits_implicitly(self, statement: str) -> bool:
        return _IMPLICIT_COMMIT.match(statement) is not None


class _Packet(Fields):
    def __init__(self, payload: bytes) -> None:
        super().__init__(payload, "little")

    def length(self) -> int:
        """Read a length-encoded integer. NULL is -1."""
        first = self.unsigned(1)
        if first <= 0xFB:
            return -1 if first == 0xFB else first
        return self.unsigned({0xFC: 2, 0xFD: 3, 0xFE: 8}[first])

    def literal(self, column_type: int = 0) -> str:
        """Read a value. Only the numbers of the binary protocol have no length."""
        if code := _NUMBER_FORMATS.get(column_type & 0xFF):
            layout = struct.Struct("<" + (code.upper() if column_type & _UNSIGNED and code not in "fd" else code))
            return str(layout.unpack(self.take(layout.size))[0])
        size = -1 if column_type == _NULL_TYPE else self.length()
        return literal_of(None if size < 0 else self.take(size))


@dataclass
class _Statement:
    source: bytes
    parameter_count: int = 0
    parameter_types: list[int] = field(default_factory=list)
    long_values: dict[int, bytes] = field(default_factory=dict)

    @property
    def name(self) -> str:
        def replacement(match: re.Match[str]) -> str:
            return match["name"] or (" " if match["comment"] else "?")

        return as_text(_VALUE_OR_COMMENT.sub(replacement, self.source.decode(errors="replace")).encode())


class MySql(Decoder):
    """A request is named by its statement, with `?` for each value, whether or not it was prepared."""

    protocol = "MySQL"
    server_speaks_first = True

    def __init__(self, known_names: KnownNames) -> None:
        super().__init__(known_names)
        self._capabilities = 0
        self._has_sent_login = False
        self._is_sending_file = False
        self._status = 0
        self._session = _Session()
        self._statements: dict[int, _Statement] = {}
        self._readers: deque[_ReplyReader] = deque()
        self._has_begun_reply = False
        self._expect(self._read_greeting())

    @staticmethod
    def recognises(opening: bytes) -> bool:
        return _GREETING.match(opening) is not None

    @property
    def is_within_reply(self) -> bool:
        return self._has_begun_reply or bool(self._from_server)

    # Requests.

    def requests(self, data: bytes) -> Iterator[Request]:
        for sequence, payload in _packets(self._from_client, data):
            if not self._has_sent_login:
                yield self._login(_Packet(payload))
            elif self._is_sending_file:
                if not payload:
                    self._is_sending_file = False
                    yield self._session.end_of_data()
            elif sequence == 0:  # any other packet continues an authentication
                yield from self._command(_Command(payload[0]), _Packet(payload[1:]))

    def _login(self, packet: _Packet) -> Request:
        self._capabilities &= packet.unsigned(4)
        packet.take(28)  # the maximum packet size, the character set and a filler
        if self._capabilities & (_Capability.SSL | _Capability.COMPRESS | _Capability.ZSTD_COMPRESSION):
            raise ValueError("the connection is encrypted or compressed")
        self._has_sent_login = True
        self._expect(self._read_authentication())
        return Request("LOGIN", f"LOGIN {packet.c_string()}", Access.READ)

    def _command(self, command: _Command, packet: _Packet) -> Iterator[Request]:
        match command:
            case _Command.QUERY:
                yield self._query(packet)
            case _Command.PREPARE:
                statement = self._statements[_LAST_PREPARED] = _Statement(packet.rest())
                self._expect(self._read_prepared(statement))
                yield Request(f"PREPARE {statement.name}", f"PREPARE {as_text(statement.source)}", Access.PREPARE)
            case _Command.EXECUTE | _Command.BULK_EXECUTE:
                yield self._execute(command, packet)
            case _Command.SEND_LONG_DATA:
                values = self._statements[packet.unsigned(4)].long_values
                index = packet.unsigned(2)
                values[index] = values.get(index, b"") + packet.rest()
            case _Command.CLOSE:
                self._statements.pop(packet.unsigned(4), None)
            case _Command.QUIT:
                pass
            case _:
                self._expect(self._read_other(command))
                yield Request(command.name, command.name, Access.PREPARE if command is _Command.RESET else Access.READ)

    def _query(self, packet: _Packet) -> Request:
        if self._capabilities & _Capability.QUERY_ATTRIBUTES:
            count = packet.length()
            packet.length()  # the number of parameter sets, which is always 1
            self._parameters(packet, _Statement(b""), count)
        statement = _Statement(packet.rest())
        self._expect(self._read_results(is_binary=False))
        name = statement.name
        return self._session.request(name or "(empty query)", as_text(statement.source), [name])

    def _execute(self, command: _Command, packet: _Packet) -> Request:
        statement = self._statements.get(packet.unsigned(4), _Statement(b"EXECUTE"))
        text = as_text(statement.source)
        if command is _Command.EXECUTE:
            flags = packet.unsigned(1)
            packet.take(4)  # the number of iterations, which is always 1
            count = statement.parameter_count
            has_count = packet.remaining and (count or flags & _PARAMETER_COUNT_AVAILABLE)
            if has_count and self._capabilities & _Capability.QUERY_ATTRIBUTES:
                count = packet.length()
            values = iter(self._parameters(packet, statement, count))
            text = re.sub(r"('[^']*')|\?", lambda match: match[1] or next(values, "?"), text)
        if packet.remaining:  # values whose number or layout is not known
            text += f" {as_text(packet.rest())}"
        self._expect(self._read_results(is_binary=True))
        name = statement.name
        return self._session.request(name, text, [name])

    def _parameters(self, packet: _Packet, statement: _Statement, count: int) -> list[str]:
        if not count:
            return []
        nulls = packet.unsigned((count + 7) // 8)
        if packet.unsigned(1):  # otherwise the types are those of the last execution
            statement.parameter_types = []
            for _ in range(count):
                statement.parameter_types.append(packet.unsigned(2))
                if self._capabilities & _Capability.QUERY_ATTRIBUTES:
                    packet.literal()  # the name
        values = []
        for index, column_type in enumerate(statement.parameter_types):
            if index in statement.long_values:
                values.append(literal_of(statement.long_values.pop(index)))
            else:
                values.append("NULL" if nulls >> index & 1 else packet.literal(column_type))
        return values

    # Replies.

    def _expect(self, reader: _ReplyReader) -> None:
        next(reader)
        self._readers.append(reader)

    def replies(self, data: bytes) -> Iterator[Reply]:
        for _, payload in _packets(self._from_server, data):
            if payload.startswith(_PROGRESS_REPORT):
                continue
            reply = _error(payload) if payload.startswith(_ERROR) else self._continue_reply(payload)
            self._has_begun_reply = reply is None
            if reply is None:
                continue
            if self._readers:  # the server also sends an error before it closes an idle connection
                self._readers.popleft()
            reply.in_transaction = bool(self._status & _Status.IN_TRANSACTION)
            if reply.is_success and not self._readers:
                self._session.autocommits = bool(self._status & _Status.AUTOCOMMIT)
                self._session.on_status(in_transaction=reply.in_transaction)
            yield reply

    def _continue_reply(self, payload: bytes) -> Reply | None:
        try:
            self._readers[0].send(payload)
        except StopIteration as end:
            reply: Reply = end.value
            return reply
        return None

    def _read_greeting(self) -> _ReplyReader:
        packet = _Packet((yield)[1:])
        version = packet.c_string()
        packet.take(13)  # the connection id, and the first part of the challenge
        self._capabilities = packet.unsigned(2)
        packet.take(1)  # the character set
        self._status = packet.unsigned(2)
        self._capabilities |= packet.unsigned(2) << 16
        return Reply("greeting", f"greeting of {version}", is_push=True)

    def _read_authentication(self) -> _ReplyReader:
        while not (payload := (yield)).startswith(_OK):
            pass
        self._ok(payload)
        return Reply("OK", "OK")

    def _read_other(self, command: _Command) -> _ReplyReader:
        if command in (_Command.FETCH, _Command.FIELD_LIST):
            return (yield from self._read_rows(is_binary=True))
        if command is _Command.CHANGE_USER:
            return (yield from self._read_authentication())
        if (payload := (yield)).startswith(_OK):
            self._ok(payload)
        return Reply("OK", "OK")

    def _read_prepared(self, statement: _Statement) -> _ReplyReader:
        packet = _Packet((yield)[1:])
        self._statements[packet.unsigned(4)] = statement
        column_count = packet.unsigned(2)
        statement.parameter_count = packet.unsigned(2)
        has_definitions = packet.rest()[3:] != b"\0"
        for count in (statement.parameter_count, column_count):
            if count and has_definitions:
                yield from self._skip_definitions(count)
        return Reply("OK", "OK")

    def _read_results(self, *, is_binary: bool) -> _ReplyReader:
        results = [(yield from self._read_result(is_binary=is_binary))]
        while self._status & _Status.MORE_RESULTS:
            results.append((yield from self._read_result(is_binary=is_binary)))
        outcome = "; ".join(result.outcome for result in results)
        return Reply(outcome, "; ".join(result.text for result in results), value=results[-1].value)

    def _read_result(self, *, is_binary: bool) -> _ReplyReader:
        payload = yield
        if payload.startswith(_LOCAL_FILE):
            self._is_sending_file = True
            payload = yield
        if payload.startswith(_OK):
            return self._ok(payload)
        packet = _Packet(payload)
        column_count = packet.length()
        has_definitions = packet.rest() != b"\0"  # the flag exists only if the client may have cached them
        self._status &= ~_Status.CURSOR_EXISTS.value
        yield from self._skip_definitions(column_count if has_definitions else 0)
        if self._status & _Status.CURSOR_EXISTS:
            return Reply("cursor", "cursor")
        return (yield from self._read_rows(is_binary=is_binary))

    def _skip_definitions(self, count: int) -> Generator[None, bytes, None]:
        for _ in range(count):
            yield
        if not self._capabilities & _Capability.DEPRECATE_EOF:
            self._end_of_rows((yield))

    def _read_rows(self, *, is_binary: bool) -> _ReplyReader:
        rows = []
        while not (payload := (yield)).startswith(_EOF) or len(payload) >= _PAYLOAD_BYTES_MAX:
            rows.append(as_text(payload) if is_binary else _text_row(_Packet(payload)))
        self._end_of_rows(payload)
        return Reply("ROWS N" if rows else "ROWS 0", " ".join((f"ROWS {len(rows)}", *rows)))

    def _end_of_rows(self, payload: bytes) -> None:
        if self._capabilities & _Capability.DEPRECATE_EOF:
            self._ok(payload)
        else:
            self._status = _Packet(payload[3:]).unsigned(2)

    def _ok(self, payload: bytes) -> Reply:
        packet = _Packet(payload[1:])
        changed_rows = packet.length()
        new_id = str(packet.length() or "")
        self._status = packet.unsigned(2)
        text = f"OK {changed_rows}" + (f" (id {new_id})" if new_id else "")
        return Reply("OK N" if changed_rows else "OK 0", text, value=new_id)


def _packets(buffer: bytearray, data: bytes) -> Iterator[tuple[int, bytes]]:
    """Yield the sequence number and the payload of each packet. A packet of the maximum size continues in the next."""
    buffer += data
    sizes: list[int] = []
    end = 0
    while len(buffer) >= end + 4:
        sizes.append(int.from_bytes(buffer[end : end + 3], "little"))
        end += 4 + sizes[-1]
        if sizes[-1] < _PAYLOAD_BYTES_MAX and len(buffer) >= end:
            yield buffer[3], b"".join(take_front(buffer, 4 + size)[4:] for size in sizes)
            sizes = []
            end = 0


def _text_row(packet: _Packet) -> str:
    values = []
    while packet.remaining:
        values.append(packet.literal())
    return f"({', '.join(values)})"


def _error(payload: bytes) -> Reply:
    outcome = f"ERROR {_Packet(payload[1:]).unsigned(2)}"
    message = payload[9:] if payload[3:4] == b"#" else payload[3:]  # without the SQL state
    return Reply(outcome, f"{outcome}: {as_text(message)}", is_success=False)
