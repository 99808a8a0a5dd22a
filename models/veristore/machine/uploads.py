"""The life cycle of an upload to the object store: open it, write its chunks, then complete or abort it once.

An upload's id is the sequence number of the command that opened it, so ids are unique and equal on all replicas.
"""

import msgspec

from models.veristore.machine import keys
from models.veristore.machine.chunks import Chunks
from models.veristore.machine.clock import logical_time
from models.veristore.machine.commands import AbortUpload, Condition, WriteChunk
from models.veristore.machine.limits import Limits
from models.veristore.machine.names import is_valid_id, no_such_upload
from models.veristore.machine.replies import Reply, RequestError, UploadOpen, Written, encode_reply
from models.veristore.machine.stored import (
    ABORTED,
    COMPLETED,
    MULTIPART,
    OPEN,
    BodySegment,
    Garbage,
    Part,
    Upload,
    decode,
    encode,
)
from models.veristore.machine.view import ReadView, Transaction

_MD5_LENGTH = 32


class Uploads:
    """Manages the records of open and closed uploads."""

    def __init__(self, limits: Limits, chunks: Chunks) -> None:
        self._limits = limits
        self._chunks = chunks

    def new_id(self, txn: Transaction, bucket: str, key: str) -> int:  # noqa: ARG002 - mutation tests use them
        return txn.seq

    def open(self, txn: Transaction, upload: int, opened: Upload) -> Reply:
        txn.put(keys.upload_key(upload), encode(opened))
        return UploadOpen(upload)

    def write_chunk(self, txn: Transaction, command: WriteChunk) -> Reply:
        upload = self.find_open(txn, command.upload)
        if upload.segment is None:  # a multipart upload has no chunks of its own
            raise RequestError(400, "InvalidRequest", "a multipart upload has parts, and these have chunks")
        self._chunks.write(txn, upload.segment, command.n, command.crc, command.data)
        return Written(txn.seq)

    def abort(self, txn: Transaction, command: AbortUpload) -> Reply:
        upload = self.find_open(txn, command.upload)
        self.discard(txn, command.upload, upload)
        return Written(txn.seq)

    def find(self, view: ReadView, upload: int) -> Upload | None:
        entry = view.get(keys.upload_key(upload)) if is_valid_id(upload) else None
        return None if entry is None else decode(Upload, entry[0])

    def find_open(self, view: ReadView, upload: int) -> Upload:
        """Return the open upload with this id, or fail with `NoSuchUpload`."""
        record = self.find(view, upload)
        if record is None or record.state != OPEN:
            raise no_such_upload(upload)
        return record

    def find_to_commit(self, txn: Transaction, upload_id: int, kind: str) -> Upload:
        """Return the upload if it is open. For a retried commit, return the closed upload with its stored reply."""
        upload = self.find(txn, upload_id)
        if upload is None or upload.kind != kind or (upload.state != OPEN and not upload.commit_reply):
            raise no_such_upload(upload_id)
        return upload

    def discard(self, txn: Transaction, upload_id: int, upload: Upload, result: Reply | None = None) -> None:
        """Abort an upload, and mark its chunks and those of its parts as garbage."""
        if upload.segment is not None:
            self.mark_garbage(txn, upload.segment)
        if upload.kind == MULTIPART:
            for part, stored in self.parts(txn, upload_id):
                self.mark_garbage(txn, stored.segment)
                txn.delete(keys.part_key(upload_id, part))
        self._close(txn, upload_id, msgspec.structs.replace(upload, state=ABORTED), result)

    def complete(
        self, txn: Transaction, upload_id: int, upload: Upload, result: Reply, condition: Condition | None = None
    ) -> Reply:
        """Close a successful upload, and keep `result` as the reply to retries."""
        self._close(txn, upload_id, msgspec.structs.replace(upload, state=COMPLETED, condition=condition), result)
        return result

    def mark_garbage(self, txn: Transaction, segment: BodySegment) -> None:
        """Let the garbage collector delete these chunks after a grace period, in which running reads can finish."""
        if segment.chunks:
            txn.put(keys.garbage_key(segment.upload), encode(Garbage(logical_time(txn))))

    def parts(self, view: ReadView, upload: int, after: int = 0) -> list[tuple[int, Part]]:
        """Return (number, part) for the parts with numbers above `after`, in order."""
        after_key = keys.part_key(upload, after) if after else b""
        entries = view.scan(keys.part_prefix(upload), after_key, self._limits.parts_max)
        return [(keys.part_number(key), decode(Part, value)) for key, value, _ in entries]

    def _close(self, txn: Transaction, upload_id: int, closed: Upload, result: Reply | None) -> None:
        body = b"" if result is None else encode_reply(result)
        txn.put(
            keys.upload_key(upload_id),
            encode(msgspec.structs.replace(closed, ended=logical_time(txn), commit_reply=body)),
        )


def check_md5(text: str) -> None:
    if len(text) != _MD5_LENGTH or not set(text) <= set("0123456789abcdef"):
        raise RequestError(400, "InvalidDigest", f"{text!r} is no MD5 sum in hex")
