"""Reads objects from an S3-like store: first the metadata, then the chunks. It verifies the CRCs and the ETag."""

from hashlib import md5
from zlib import crc32

from models.veristore.clients.bodies import md5_of
from models.veristore.clients.connection import StoreConnection
from models.veristore.clients.shards import expect_reply
from models.veristore.events import Extent, ReadBegan, ReadEnded, ReadFailed
from models.veristore.protocol.machine import queries
from models.veristore.protocol.machine.replies import Absent, Chunk, Denied, Found
from models.veristore.protocol.machine.stored import ObjectMetadata
from sim import MS, Actor, Refused


class ObjectReader:
    """Reads objects for one client. Reads may run concurrently."""

    def __init__(self, actor: Actor) -> None:
        self._actor = actor
        self._reads = 0

    async def head(self, port: StoreConnection, bucket: str, key: str, deadline: int) -> Found | None:
        """Return the object's metadata, or None if it does not exist."""
        reply = await port.query(queries.Head(bucket, key), deadline)
        return None if isinstance(reply, Absent) else expect_reply(reply, Found)

    async def read(
        self, port: StoreConnection, bucket: str, key: str, deadline: int
    ) -> tuple[ObjectMetadata, bytes] | None:
        """Return one version of an object, or None if it does not exist. Raise Refused if verification fails.

        If the chunks were garbage-collected during a slow read, start again with the current version.
        """
        while True:
            head = await self.head(port, bucket, key, deadline)
            if head is None:
                return None
            self._reads += 1
            read_id, meta = self._reads, head.meta
            # An object consists of segments. Each segment holds the chunks of one upload. Events call a segment an
            # extent.
            extents = tuple(Extent(segment.upload, segment.chunks) for segment in meta.segments)
            # The store keeps the chunks readable up to logical time `head.until`.
            self._actor.emit(ReadBegan(read_id, bucket, key, meta.version, meta.etag, meta.size, extents, head.until))
            pieces = await self._read_parts(port, read_id, head, (bucket, key), deadline)
            if pieces is not None:
                return meta, self._verify(read_id, meta, pieces, (bucket, key))
            await self._actor.sleep(1 * MS)

    async def _read_parts(
        self, port: StoreConnection, read_id: int, head: Found, name: tuple[str, str], deadline: int
    ) -> list[bytes] | None:
        """Return the bytes of each uploaded part, or None if the store cannot return a chunk."""
        pieces = []
        for segment in head.meta.segments:
            piece = b""
            for n in range(segment.chunks):
                reply = await port.query(queries.ReadChunk(segment.upload, n), deadline)
                if isinstance(reply, Denied):
                    self._actor.emit(ReadFailed(read_id, *name, head.meta.version, reply.code, head.until))
                    return None
                chunk = expect_reply(reply, Chunk)
                if crc32(chunk.data) != chunk.crc:
                    raise Refused("a chunk was damaged on its way")
                piece += chunk.data
            pieces.append(piece)
        return pieces

    def _verify(self, read_id: int, meta: ObjectMetadata, pieces: list[bytes], name: tuple[str, str]) -> bytes:
        body, etag = b"".join(pieces), etag_of(meta, pieces)
        self._actor.emit(ReadEnded(read_id, *name, meta.version, etag, len(body)))
        if etag != meta.etag or len(body) != meta.size:
            raise Refused(f"the bytes have the ETag {etag}, the object {meta.etag}")
        return body


def etag_of(meta: ObjectMetadata, pieces: list[bytes]) -> str:
    """Compute the ETag of the received bytes. Use the multipart form if the object has a multipart ETag."""
    if "-" not in meta.etag:
        return md5_of(b"".join(pieces))
    joined = b"".join(md5(piece, usedforsecurity=False).digest() for piece in pieces)
    return f"{md5_of(joined)}-{len(pieces)}"
