"""Takes, stores and loads snapshots of the applied state (Raft paper, section 7).

All servers take snapshots at the same indices, so their snapshots are identical. A new file is synced and renamed
before the log is compacted. The file starts with two copies of a header, one sector each, which identify the snapshot
even if its body is corrupt.
"""

from hashlib import blake2b
from struct import Struct
from typing import TYPE_CHECKING
from zlib import crc32

import msgspec

from models.raft.events import Compacted, SnapshotSaved, StateDigest
from models.raft.messages import Configuration
from models.raft.storage.log import LOG_START, EntryId
from models.raft.storage.salvage import read_despite_bad_sectors
from sim import DiskError, Message

if TYPE_CHECKING:
    from models.raft.node import RaftNode

SNAPSHOT_FILE = "snapshot"
TEMP_SNAPSHOT_FILE = "snapshot.new"

_MAGIC = b"raftsnp1"
DIGEST_SIZE = 16
_HEADER = Struct("<8sQQ8s16s")  # the magic; the last entry's index, term and running hash; the body's digest
_CRC = Struct("<I")
_SECTOR = 512
_BODY_OFFSET = 2 * _SECTOR


class Snapshot(Message):
    """The state and configuration after the entry at `index`. `chain` is the running hash of the log up to there."""

    index: int
    term: int
    chain: bytes
    configuration: Configuration
    sessions: bytes
    machine: bytes

    @property
    def last_included(self) -> EntryId:
        return EntryId(self.index, self.term, self.chain)


encode_snapshot = msgspec.msgpack.Encoder().encode
decode_snapshot = msgspec.msgpack.Decoder(Snapshot).decode


def snapshot_digest(body: bytes) -> bytes:
    return blake2b(body, digest_size=DIGEST_SIZE).digest()


class Snapshots:
    """A server's newest snapshot. If its body is corrupt, a peer must supply another snapshot."""

    def __init__(self, node: "RaftNode") -> None:
        self._node = node
        self._disk = node.disk
        self._snapshot_every = node.settings.snapshot_every
        self.last_included = LOG_START
        self.encoded: bytes | None = None
        self.newest: Snapshot | None = None
        self.is_corrupt = False
        self.digest = b""
        if self._disk.exists(SNAPSHOT_FILE):
            self.read_file()

    def read_file(self) -> None:
        """Load the snapshot. Raise DiskError if it is corrupt and cannot be repaired from a peer."""
        data = read_despite_bad_sectors(self._disk, SNAPSHOT_FILE)
        header = _read_header(data[:_SECTOR]) or _read_header(data[_SECTOR:_BODY_OFFSET])
        if header is None:
            message = f"{SNAPSHOT_FILE!r} begins with {data[:8]!r}, not {_MAGIC!r}, or its place in the log is lost"
            raise DiskError(self._disk.name, message)
        self.last_included, self.digest = header
        body = data[_BODY_OFFSET:]
        if snapshot_digest(body) == self.digest:
            self.encoded, self.newest = body, decode_snapshot(body)
        elif self._node.settings.recovery == "cut":  # this mode never repairs from peers
            raise DiskError(self._disk.name, f"{SNAPSHOT_FILE!r} does not match its digest")
        else:
            self.is_corrupt = True

    def is_due(self, index: int) -> bool:
        return self._snapshot_every > 0 and index % self._snapshot_every == 0

    def take(self) -> None:
        """Snapshot the applied state and compact the log, keeping `keep_tail` entries for slow followers."""
        snapshot = self.capture()
        self.save_and_compact(snapshot, upto=snapshot.index - self._node.settings.keep_tail)

    def capture(self) -> Snapshot:
        node, index = self._node, self.index_to_capture()
        return Snapshot(
            index=index,
            term=self.term_of(index),
            chain=node.log.chain_hash_at(index),
            configuration=node.membership.config_at(index),
            sessions=self.capture_sessions(),
            machine=node.sessions.machine.snapshot(),
        )

    def index_to_capture(self) -> int:
        return self._node.commitment.applied

    def term_of(self, index: int) -> int:
        return self._node.log.term_at(index) or 0

    def capture_sessions(self) -> bytes:
        """Include the client sessions. Without them a retried command would execute again."""
        return self._node.sessions.snapshot()

    def save_and_compact(self, snapshot: Snapshot, upto: int) -> None:
        """Save before compacting, so that a crash in between cannot lose both the entries and the snapshot."""
        self.save(snapshot)
        self.compact_log(upto)

    def save(self, snapshot: Snapshot) -> None:
        disk, body = self._disk, encode_snapshot(snapshot)
        self.clear_temp_file()
        self.digest = snapshot_digest(body)
        header = _header(snapshot.last_included, self.digest)
        disk.append(TEMP_SNAPSHOT_FILE, header + header + body)
        self.replace_file()
        self.newest, self.encoded, self.last_included = snapshot, body, snapshot.last_included
        self.is_corrupt = False
        node, term = self._node, self._node.hard_state.term
        node.emit(SnapshotSaved(term, snapshot.index, snapshot.term, snapshot.chain))
        node.emit(StateDigest(term, snapshot.index, node.sessions.digest()))

    def clear_temp_file(self) -> None:
        """A crash during an earlier save can leave this file behind. Its bytes must not precede the new snapshot."""
        if self._disk.exists(TEMP_SNAPSHOT_FILE):
            self._disk.truncate(TEMP_SNAPSHOT_FILE, 0)

    def replace_file(self) -> None:
        """Sync before renaming, so that the old snapshot survives a failed sync."""
        self._disk.fsync(TEMP_SNAPSHOT_FILE)
        self._disk.rename(TEMP_SNAPSHOT_FILE, SNAPSHOT_FILE)
        self._disk.fsync_dir()

    def compact_log(self, upto: int) -> None:
        node = self._node
        if upto > node.log.base:  # the last index that is already compacted
            node.membership.remember_config_at(upto)
            node.log.compact(upto)
            node.emit(Compacted(node.hard_state.term, first=upto + 1))


def _header(last_included: EntryId, digest: bytes) -> bytes:
    fields = _HEADER.pack(_MAGIC, last_included.index, last_included.term, last_included.chain, digest)
    return (fields + _CRC.pack(crc32(fields))).ljust(_SECTOR, b"\0")


def _read_header(sector: bytes) -> tuple[EntryId, bytes] | None:
    """Return the last included entry and the digest, or None if this copy of the header is invalid."""
    if len(sector) < _SECTOR:
        return None
    magic, index, term, chain, digest = _HEADER.unpack_from(sector)
    (crc,) = _CRC.unpack_from(sector, _HEADER.size)
    return (EntryId(index, term, chain), digest) if (magic, crc) == (_MAGIC, crc32(sector[: _HEADER.size])) else None
