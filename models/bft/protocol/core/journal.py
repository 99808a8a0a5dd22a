"""A write-ahead log of every message that a party (a server in Byzantine agreement) receives.

A party is a deterministic function of its received messages. Replaying them after a crash therefore reproduces the same
signatures, votes and proposals, and the party never equivocates.
"""

import zlib
from collections.abc import Iterator
from struct import Struct

import msgspec

from models.bft.events import JournalCorrupt
from models.bft.protocol.messages import Envelope, Input
from models.bft.protocol.messages.client import Submit
from models.bft.settings import Settings
from sim import Actor, DiskError, Message

FILE = "journal"
_HEADER = Struct("<II")  # length, crc
_encode = msgspec.msgpack.Encoder().encode


class Entry(Message):
    """A received message and its sender."""

    source: str
    message: Envelope | Input | Submit


_decode = msgspec.msgpack.Decoder(Entry).decode


class Journal:
    """Reads and appends to the journal file. It does nothing unless `settings.durable` is set."""

    def __init__(self, party: Actor, settings: Settings) -> None:
        self._party = party
        self._enabled = settings.durable

    def append(self, source: str, message: Envelope | Input | Submit) -> None:
        """Append and sync a message. The simulator holds the party's later messages until the sync ends."""
        if not self._enabled:
            return
        disk = self._party.disk
        record = _encode(Entry(source, message))
        is_new = not disk.exists(FILE)
        disk.append(FILE, _HEADER.pack(len(record), zlib.crc32(record)) + record)
        disk.fsync(FILE)
        if is_new:
            disk.fsync_dir()

    def entries(self) -> list[Entry]:
        """Read all entries. Truncate a torn last record: it was never synced, so the party never acted on it.

        Raise DiskError if a whole record follows a bad one. The bad record was then synced, and a party that has
        forgotten it could contradict its own signatures. A damaged last record cannot be told from a torn one.
        """
        disk = self._party.disk
        if not self._enabled or not disk.exists(FILE):
            return []
        data = disk.read(FILE)
        records = list(_records(data))
        valid_bytes = sum(_HEADER.size + len(record) for record in records)
        if valid_bytes < len(data):
            if self.is_corrupt(data, valid_bytes):
                self._party.emit(JournalCorrupt(valid_bytes), at_once=True)
                raise DiskError(self._party.name, f"the journal has a bad record at byte {valid_bytes}")
            self.cut_torn_tail(valid_bytes)
        self.sync_before_replay()
        return [_decode(record) for record in records]

    def is_corrupt(self, data: bytes, valid_bytes: int) -> bool:
        """Each append is synced before the next one begins, so a crash tears only the last record."""
        return any(next(_records(data, offset), None) for offset in range(valid_bytes + 1, len(data)))

    def sync_before_replay(self) -> None:
        """Make the journal durable. A killed process may have left records in the page cache only."""
        self._party.disk.fsync(FILE)
        self._party.disk.fsync_dir()

    def cut_torn_tail(self, valid_bytes: int) -> None:
        """Remove a torn record, which would hide all later records from the next replay."""
        self._party.disk.truncate(FILE, valid_bytes)


def _records(data: bytes, offset: int = 0) -> Iterator[bytes]:
    while offset + _HEADER.size <= len(data):
        length, crc = _HEADER.unpack_from(data, offset)
        record = data[offset + _HEADER.size : offset + _HEADER.size + length]
        if len(record) < length or not length or zlib.crc32(record) != crc:
            return
        yield record
        offset += _HEADER.size + length
