"""Follows one connection: recognises its protocol, decodes both directions, and pairs each reply with its request."""

from collections import deque
from collections.abc import Hashable
from typing import Final

from sim.wire import opaque
from sim.wire.amqp import Amqp
from sim.wire.decoder import MALFORMED, Decoder, KnownNames
from sim.wire.http1 import Http1
from sim.wire.http2 import Http2
from sim.wire.kafka import Kafka
from sim.wire.message import Reply, Request
from sim.wire.mongodb import MongoDb
from sim.wire.mysql import MySql
from sim.wire.postgres import Postgres
from sim.wire.redis import Redis

DECODERS: Final[tuple[type[Decoder], ...]] = (
    Http1,
    Http2,
    Redis,
    Postgres,
    MySql,
    MongoDb,
    Amqp,
    Kafka,  # last, because it has no magic number
)
PROTOCOLS: Final = (*(decoder.protocol for decoder in DECODERS), opaque.TCP, opaque.TLS)

_OPENING_BYTES_MAX = 2_048


class Conversation:
    """Writes are opaque messages until a decoder recognises them, and again from the first bytes that it rejects."""

    def __init__(self, known_names: KnownNames | None = None) -> None:
        self.protocol = opaque.TCP
        """That of the latest write."""
        self.decoder: Decoder | None = None
        self._known_names = {} if known_names is None else known_names
        self._is_opening = True
        self._client_opening = b""
        self._server_opening = b""
        self._unanswered: dict[Hashable, deque[Request]] = {}
        self._latest: Request | None = None

    def from_client(self, data: bytes) -> list[Request]:
        """Return the requests that `data` completes. Empty data is the end of the stream."""
        unread = data
        try:
            if self._is_opening:
                unread = self._client_opening = self._client_opening + data
                decoder = self._recognise(unread, is_from_server=False)
                if decoder is not None and self._server_opening:  # an HTTP/2 server need not wait for the client
                    list(decoder.replies(self._server_opening))
            if self.decoder is not None:
                return [self._await_reply(request) for request in self.decoder.requests(unread)]
        except MALFORMED:
            self.decoder = None
        if not data:
            return []
        self.protocol = opaque.protocol_of(data)
        self._latest = opaque.request_of(data)
        return [self._latest]

    def from_server(self, data: bytes) -> list[Reply]:
        """Return the replies, or their parts, that `data` completes."""
        unread = data
        try:
            if self._is_opening:
                unread = self._server_opening = self._server_opening + data
                self._recognise(unread, is_from_server=True)
            if self.decoder is not None:
                return [self._pair(reply) for reply in self.decoder.replies(unread)]
        except MALFORMED:
            self.decoder = None
        if not data:
            return []
        self.protocol = opaque.protocol_of(data)
        return [opaque.reply_of(data, self._latest)]

    def _recognise(self, opening: bytes, *, is_from_server: bool) -> Decoder | None:
        for decoder in DECODERS:
            if decoder.server_speaks_first == is_from_server and decoder.recognises(opening):
                self.decoder = decoder(self._known_names)
                self.protocol = decoder.protocol
                break
        self._is_opening = self.decoder is None and len(opening) < _OPENING_BYTES_MAX
        return self.decoder

    def _await_reply(self, request: Request) -> Request:
        self._latest = request
        if request.expects_reply:
            self._unanswered.setdefault(request.stream, deque()).append(request)
        return request

    def _pair(self, reply: Reply) -> Reply:
        waiting = None if reply.is_push else self._unanswered.get(reply.stream)
        if waiting is not None:
            reply.request = waiting.popleft() if reply.is_last else waiting[0]
            if not waiting:
                del self._unanswered[reply.stream]
        return reply
