"""SQLite: the tables of each database on a node's disk, as the programs on that node see them.

The reader opens a copy, so SQLite recovers it from its journal or write-ahead log (WAL). That differs from a running
program's view in one case. If the sync of a commit fails, the commit is rolled back, but its frames stay in the WAL.
Open connections ignore them, because they are not in the WAL index. The next write replaces them. Only if all
connections end before that does recovery find the frames, and then the commit does take effect. The index may be in
the program's private memory, so the reader follows the file system calls instead. See sqlite.org/walformat.html.
"""

import re
import sqlite3
from collections.abc import Mapping, Set
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, NamedTuple

from sim.stores.contents import ROWS_MAX, Contents, row_of
from sim.stores.store import DiskReader, Unreadable
from sim.wire.names import without_ids

if TYPE_CHECKING:
    from sim.world.disk.calls import FileCall
    from sim.world.disk.volume import Volume
    from sim.world.node import Node
    from sim.world.world import World

_HEADER = b"SQLite format 3\0"
_SUFFIX = re.compile(r"-(wal|shm|journal)$")
_WAL_HEADER_BYTES = 32
_FRAME_HEADER_BYTES = 24


def is_sqlite_file(volume: "Volume", path: str) -> bool:
    database = volume.files.get(_SUFFIX.sub("", path))
    return database is not None and database.cached.startswith(_HEADER)


class _FailedSync(NamedTuple):
    """`end` is that of the frames which it covered, and `first_opens` the WAL's count in `Volume.first_opens`."""

    end: int
    first_opens: int


@dataclass
class _Wal:
    """What has happened to the WAL of one database."""

    unsynced_end: int = 0
    """The end of the frames that were written since the last sync, or 0."""
    sync_errors: int = 0
    """How many syncs had failed when those frames were written."""
    failed_sync: _FailedSync | None = None
    has_just_synced: bool = False
    """Whether the latest call on the database or its WAL was a sync of new frames."""
    syncs_commits: bool = False


class SqliteReader(DiskReader):
    """Its facts name the databases that sync each commit, as with `synchronous=full`.

    Other databases sync their WAL only at the start of a checkpoint. If that sync fails, the commits stand.
    """

    def __init__(self, world: "World") -> None:
        super().__init__(world)
        self._wals: dict[tuple[str, str], _Wal] = {}  # by node and database
        world.file_call_observers.append(self._on_file_call)

    def _on_file_call(self, node: str, call: "FileCall") -> None:
        if call.file.endswith("-wal"):
            wal = self._wals.setdefault((node, call.file.removesuffix("-wal")), _Wal())
            _follow(wal, call, self._world.nodes[node].disk.volume)
        elif (node, call.file) in self._wals:
            self._wals[node, call.file].has_just_synced = False  # that sync was the start of a checkpoint

    def facts(self) -> Set[str]:
        return {_fact_of(*key) for key, wal in self._wals.items() if wal.syncs_commits or wal.has_just_synced}

    def read(self, node: "Node", facts: Set[str]) -> Contents:
        files = node.disk.volume.files
        contents = Contents()
        for path in sorted(path for path, inode in files.items() if inode.cached.startswith(_HEADER)):
            parts = {end: files[path + end].cached for end in ("", "-wal", "-journal") if path + end in files}
            if "-wal" in parts and _fact_of(node.name, path) in facts:
                parts["-wal"] = self._visible_wal(node, path)
            try:
                contents.add(path.rpartition("/")[2], _read_copy(parts))
            except sqlite3.Error as error:
                raise Unreadable(f"an SQLite database of {node.name} cannot be read: {error}") from None
        return contents

    def _visible_wal(self, node: "Node", path: str) -> bytearray:
        volume = node.disk.volume
        inode = volume.files[f"{path}-wal"]
        failed = self._wals.get((node.name, path), _Wal()).failed_sync
        if failed is None or inode not in volume.opened or volume.first_opens[inode.number] != failed.first_opens:
            return inode.cached
        return _without_last_commit(inode.cached, failed.end)


def _fact_of(node: str, path: str) -> str:
    """The fact holds for every replica of a service, and for databases whose names differ only in an id."""
    return f"{without_ids(node)} syncs each commit to {without_ids(path)}"


def _follow(wal: _Wal, call: "FileCall", volume: "Volume") -> None:
    wal.syncs_commits |= wal.has_just_synced  # a checkpoint would have written to the database next
    wal.has_just_synced = False
    inode = volume.files.get(call.file)
    if inode is not None and call.name == "fsync":
        if wal.unsynced_end:
            wal.has_just_synced = True
            if volume.sync_errors[inode] > wal.sync_errors:
                wal.failed_sync = _FailedSync(wal.unsynced_end, volume.first_opens[inode.number])
        wal.unsynced_end = 0
        return
    wal.failed_sync = None
    if inode is not None and call.name == "write" and call.offset >= _WAL_HEADER_BYTES:
        wal.unsynced_end = max(wal.unsynced_end, call.offset + call.size)
        wal.sync_errors = volume.sync_errors[inode]
    else:  # the WAL starts again
        wal.unsynced_end = 0


def _without_last_commit(wal: bytearray, end: int) -> bytearray:
    """Cut off the last whole frame before `end`, which marks the commit. Recovery then ignores its other frames."""
    frame_bytes = _FRAME_HEADER_BYTES + int.from_bytes(wal[8:12], "big")

    def without_checksum(start: int) -> bytearray:
        return wal[start : start + 8] + wal[start + _FRAME_HEADER_BYTES : start + frame_bytes]

    start = end - (end - _WAL_HEADER_BYTES) % frame_bytes - frame_bytes
    # SQLite may repeat that frame to fill a sector.
    while start > _WAL_HEADER_BYTES and without_checksum(start - frame_bytes) == without_checksum(start):
        start -= frame_bytes
    return wal[: max(start, 0)]


def _read_copy(parts: Mapping[str, bytearray]) -> Contents:
    with TemporaryDirectory() as folder:
        for suffix, content in parts.items():
            Path(folder, "db" + suffix).write_bytes(content)
        with closing(sqlite3.connect(Path(folder, "db"))) as database:
            database.text_factory = lambda data: data.decode(errors="replace")
            return _contents_of(database)


def _contents_of(database: sqlite3.Connection) -> Contents:
    """A virtual table may need an extension, and its shadow tables hold no rows that a user would know."""
    listed = database.execute("select name, sql from sqlite_master where type = 'table' order by name").fetchall()
    hidden = ("sqlite_", *(f"{name}_" for name, sql in listed if re.match(r"(?i)create\s+virtual", sql or "")))
    contents = Contents()
    for name in (name for name, _ in listed if not f"{name}_".startswith(hidden)):
        quoted = name.replace('"', '""')
        cursor = database.execute(f'select * from "{quoted}" limit {ROWS_MAX + 1}')
        columns = [column[0] for column in cursor.description]
        contents.tables[name] = [row_of(dict(zip(columns, row, strict=True))) for row in cursor]
        primary = database.execute("select name, lower(type) from pragma_table_info(?) where pk", [name]).fetchall()
        if len(primary) == 1 and primary[0][1] == "integer":  # an alias of the rowid
            contents.keys.append((name, primary[0][0]))
    return contents
