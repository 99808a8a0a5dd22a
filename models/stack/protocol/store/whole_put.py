"""Writes a small object to VeriStore, the object store, with a single Raft log entry.

The entry expands to three VeriStore commands: open the upload, write one chunk, commit. They are applied atomically, so
a crash cannot leave the upload open.
"""

from zlib import crc32

import msgspec
from typing_extensions import override

from models import veristore
from sim import Message

PUT_PREFIX = b"\xc1\xc1"
"""The prefix of such an entry. msgpack never uses this byte, so no VeriStore command starts with it."""
INDEXES_PER_ENTRY = 4
"""The number of VeriStore command indexes that are reserved for each log entry."""


class WholePut(Message):
    """Creates an object if its key is absent."""

    bucket: str
    key: str
    body: bytes
    md5: str


_encode = msgspec.msgpack.Encoder().encode
_decode = msgspec.msgpack.Decoder(WholePut).decode


def encode(put: WholePut) -> bytes:
    return PUT_PREFIX + _encode(put)


def decode(command: bytes) -> WholePut | None:
    """Return None if the bytes are an ordinary command, or malformed. VeriStore refuses a malformed command."""
    if not command.startswith(PUT_PREFIX):
        return None
    try:
        return _decode(command.removeprefix(PUT_PREFIX))
    except (msgspec.MsgspecError, UnicodeDecodeError):
        return None


class GroupMachine(veristore.StoreMachine):
    """The state machine of the stack's Raft groups: VeriStore with the additional command `WholePut`."""

    @override
    def apply(self, index: int, command: bytes) -> bytes:
        """Apply the log entry at `index` and return the encoded reply. Other commands pass through unchanged."""
        apply_command, first = super().apply, index * INDEXES_PER_ENTRY
        put = decode(command)
        if put is None:
            return apply_command(first, command)
        size = len(put.body)
        open_put = veristore.OpenPut(put.bucket, put.key, size, chunk_size=size, md5=put.md5)
        opened = apply_command(first, veristore.encode_command(open_put))
        upload = veristore.decode_reply(opened)
        if not isinstance(upload, veristore.UploadOpen):
            return opened
        chunk = veristore.WriteChunk(upload.upload, n=0, crc=crc32(put.body), data=put.body)
        apply_command(first + 1, veristore.encode_command(chunk))
        return apply_command(
            first + 2, veristore.encode_command(veristore.CommitPut(upload.upload, veristore.IfAbsent()))
        )
