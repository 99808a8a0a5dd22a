"""Redis's protocols RESP2 and RESP3."""

import re
from collections import deque
from collections.abc import Iterator
from hashlib import sha1
from typing import Any, NamedTuple

from sim.wire.decoder import Decoder, KnownNames
from sim.wire.message import Access, Reply, Request, as_text
from sim.wire.names import without_ids

_READS = re.compile(
    r"""(?x) [HM]?GET | HMGET | HGETALL | HKEYS | HVALS | H?EXISTS | TYPE | P?TTL | KEYS | [HSZ]?SCAN | (STR|[HLX])LEN
    | [LZX](REV)?RANGE(BYSCORE|BYLEX)? | LINDEX | SMEMBERS | SISMEMBER | [SZ]CARD | ZSCORE | ZCOUNT | ZRANK | XREAD
    | XPENDING | XINFO | \w+_RO | PING | ECHO | TIME | HELLO | AUTH | SELECT | CLIENT | COMMAND | INFO | ROLE | QUIT
    | (UN)?WATCH | MULTI | EXEC | DISCARD | \w*SUBSCRIBE"""
)
_PUSHES = (b"message", b"pmessage", b"smessage", b"invalidate")


class Redis(Decoder):
    """A command is named by its first two words, and a script by its hash."""

    protocol = "Redis"

    def __init__(self, known_names: KnownNames) -> None:
        super().__init__(known_names)
        self._scripts: dict[str, str] = {}  # by hash, the first words
        self._queued: list[str] | None = None  # the writes since MULTI
        self._in_multi: deque[bool] = deque()  # for each request that has no reply yet
        self._has_subscribed = False
        self._unfinished_request: list[_Aggregate] = []
        self._unfinished_reply: list[_Aggregate] = []

    @staticmethod
    def recognises(opening: bytes) -> bool:
        return re.match(rb"\*\d+\r\n\$", opening) is not None

    @property
    def is_within_request(self) -> bool:
        return bool(self._from_client or self._unfinished_request)

    @property
    def is_within_reply(self) -> bool:
        return bool(self._from_server or self._unfinished_reply)

    def requests(self, data: bytes) -> Iterator[Request]:
        for _, words in _values(self._from_client, self._unfinished_request, data):
            if not isinstance(words, list) or not all(isinstance(word, bytes) for word in words):
                raise ValueError("a command is a list of strings")
            command = as_text(words[0]).upper()
            if command in ("PSYNC", "SYNC", "MONITOR"):
                raise ValueError("what follows are no requests and replies")
            request = self._request(command, words[1:])
            self._follow_transaction(command, request)
            self._has_subscribed |= command.endswith("SUBSCRIBE")
            self._in_multi.append(self._queued is not None)
            yield request

    def _request(self, command: str, words: list[bytes]) -> Request:
        arguments = [as_text(word) or '""' for word in words]
        name = command if command.startswith("EVAL") else without_ids(" ".join([command, *_first_word(arguments)]))
        if command == "EVAL":
            digest = sha1(words[0], usedforsecurity=False).hexdigest()
            self._scripts[digest] = f" ({arguments[0].lstrip('-[ ')[:32]}...)"
            arguments[0] = digest
        if command in ("EVAL", "EVALSHA"):
            name = f"EVAL {arguments[0][:8]}"
            arguments[0] = arguments[0][:8] + self._scripts.get(arguments[0], "")
        access = Access.READ if _READS.fullmatch(command) else Access.WRITE
        return Request(name, " ".join((command, *arguments)), access, is_bracket=command in ("MULTI", "EXEC"))

    def _follow_transaction(self, command: str, request: Request) -> None:
        if command == "MULTI":
            self._queued = []
        elif self._queued is None:
            request.commits = request.access is Access.WRITE
        elif request.access is Access.WRITE:
            self._queued.append(request.name)
        elif command in ("EXEC", "DISCARD"):
            if command == "EXEC" and self._queued:
                request.access = Access.WRITE
                request.commits = True
                request.changes = tuple(dict.fromkeys(self._queued))
            self._queued = None

    def replies(self, data: bytes) -> Iterator[Reply]:
        for mark, value in _values(self._from_server, self._unfinished_reply, data):
            text = _text_of(value)
            is_message = isinstance(value, list) and len(value) > 1 and value[0] in _PUSHES
            is_push = not self._in_multi or (is_message and (mark == ">" or self._has_subscribed))
            yield Reply(
                text if text in ("nil", "[]", "0", "OK") else "data",
                text,
                is_success=mark not in "-!",
                is_push=is_push,
                in_transaction=not is_push and self._in_multi.popleft(),
                value="" if isinstance(value, list) else text,
            )


def _first_word(arguments: list[str]) -> list[str]:
    return arguments[0].split()[:1] if arguments else []


class _Aggregate(NamedTuple):
    mark: str
    size: int
    items: list[Any]


def _values(buffer: bytearray, unfinished: list[_Aggregate], data: bytes) -> Iterator[tuple[str, Any]]:
    """Yield the values that `data` completes, each with the character that marks its type."""
    buffer += data
    while (line_end := buffer.find(b"\r\n")) >= 0:
        mark = chr(buffer[0])
        line = bytes(buffer[1:line_end])
        end = line_end + 2
        value: Any
        if mark in "+-:,#(":
            value = line
        elif mark == "_" or int(line) < 0:
            value = b"nil"
        elif mark in "$=!":
            if end + int(line) + 2 > len(buffer):
                return
            value = bytes(buffer[end : end + int(line)])
            end += int(line) + 2
        else:
            value = []
        del buffer[:end]
        if isinstance(value, list) and (size := int(line) * {"*": 1, "~": 1, ">": 1, "%": 2}[mark]):
            unfinished.append(_Aggregate(mark, size, value))
            continue
        while unfinished and len(unfinished[-1].items) + 1 == unfinished[-1].size:
            mark, _, items = unfinished.pop()
            value = [*items, value]
        if unfinished:
            unfinished[-1].items.append(value)
        else:
            yield mark, value


def _text_of(value: Any) -> str:
    return f"[{', '.join(map(_text_of, value))}]" if isinstance(value, list) else as_text(value)
