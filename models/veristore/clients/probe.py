"""One probe of a store's API: a sequence of requests on private keys, each of which has one right answer."""

from zlib import crc32

from models.veristore.client_events import ProbeAnswered
from models.veristore.clients.bodies import md5_of
from models.veristore.clients.connection import StoreConnection
from models.veristore.machine import commands, queries
from models.veristore.machine.limits import Limits
from models.veristore.machine.replies import Denied, Reply, UploadOpen, Written
from sim import Actor, Refused

Expected = Reply | type[Reply] | str
"""A whole reply, the type of a reply, or the code of an error."""


class Probe:
    """Reports each answer to the checks. A wrong answer raises Refused, because later requests build on it."""

    def __init__(
        self, actor: Actor, connection: StoreConnection, store: str, bucket: str, key: str, deadline: int
    ) -> None:
        self.bucket = bucket
        self.key = key
        self._actor = actor
        self._connection = connection
        self._deadline = deadline
        self._store = store
        self._parents: dict[int, int] = {}  # a part's upload -> its multipart upload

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
        if isinstance(command, commands.OpenPart):
            self._parents[reply.upload] = command.upload
        return reply.upload

    async def upload(self, body: bytes, *, suffix: str = "", parent: int = 0, part: int = 0) -> int:
        """Send a body in chunks, as an object or as a part of the upload `parent`. Commit nothing."""
        size = min(len(body) // 3 + 1, Limits.chunk_max)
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
        self._actor.emit(ProbeAnswered(self._store, type(request).__name__, wanted, found, self._uploads_of(request)))
        if found != wanted:
            raise Refused(found)
        return reply

    def _uploads_of(self, request: commands.Command | queries.Query) -> tuple[int, ...]:
        upload: int | None = getattr(request, "upload", None)
        if isinstance(request, commands.CommitPart) and request.upload in self._parents:
            return request.upload, self._parents[request.upload]
        return () if upload is None else (upload,)


def chunk_of(upload: int, n: int, data: bytes) -> commands.WriteChunk:
    return commands.WriteChunk(upload, n, crc32(data), data)
