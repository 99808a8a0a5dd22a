"""One probe of a store's API: a sequence of requests on private keys, each of which has one right answer."""

from zlib import crc32

from models.veristore.client_events import ProbeAnswered
from models.veristore.clients.bodies import md5_of
from models.veristore.clients.connection import StoreConnection
from models.veristore.machine import commands, queries
from models.veristore.machine.replies import Denied, Reply, UploadOpen, Written
from sim import Actor, Refused

Expected = Reply | type[Reply] | str
"""A whole reply, the type of a reply, or the code of an error."""


class Probe:
    """Reports each answer to the checks. A wrong answer raises Refused, because later requests build on it."""

    def __init__(self, actor: Actor, connection: StoreConnection, bucket: str, key: str, deadline: int) -> None:
        self.bucket = bucket
        self.key = key
        self._actor = actor
        self._connection = connection
        self._deadline = deadline
        self._uploads: list[int] = []

    async def ask(self, command: commands.Command, expected: Expected) -> Reply:
        return self._compare(command, expected, await self._connection.ask(command, self._deadline))

    async def query(self, query: queries.Query, expected: Expected) -> Reply:
        return self._compare(query, expected, await self._connection.query(query, self._deadline))

    async def write(self, command: commands.Command) -> int:
        """Send a write that must succeed, and return its version."""
        reply = await self.ask(command, Written)
        assert isinstance(reply, Written), "`ask` has compared the type"
        return reply.version

    async def open(self, command: commands.OpenPut | commands.OpenPart | commands.CreateMultipart) -> int:
        reply = await self.ask(command, UploadOpen)
        assert isinstance(reply, UploadOpen), "`ask` has compared the type"
        self._uploads.append(reply.upload)
        return reply.upload

    async def upload(self, body: bytes, *, suffix: str = "", parent: int = 0, part: int = 0) -> int:
        """Send a body in three chunks or fewer, as an object or as a part of the upload `parent`. Commit nothing."""
        size = len(body) // 3 + 1
        upload = await self.open(
            commands.OpenPart(parent, part, len(body), size, md5_of(body))
            if parent
            else commands.OpenPut(self.bucket, self.key + suffix, len(body), size, md5_of(body))
        )
        for n, offset in enumerate(range(0, len(body), size)):
            await self.write(chunk_of(upload, n, body[offset : offset + size]))
        return upload

    def _compare(self, request: commands.Command | queries.Query, expected: Expected, reply: Reply) -> Reply:
        if isinstance(reply, Denied):
            found = reply.code
        else:
            found = type(reply).__name__ if isinstance(expected, type) else repr(reply)
        wanted = expected if isinstance(expected, str) else getattr(expected, "__name__", None) or repr(expected)
        self._actor.emit(ProbeAnswered(type(request).__name__, wanted, found, tuple(self._uploads)))
        if found != wanted:
            raise Refused(found)
        return reply


def chunk_of(upload: int, n: int, data: bytes) -> commands.WriteChunk:
    return commands.WriteChunk(upload, n, crc32(data), data)
