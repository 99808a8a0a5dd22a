"""Turns the file calls of real programs into steps. The call with which SQLite commits is named after its tables.

With a rollback journal, that call deletes, truncates or zeroes the journal. In WAL mode, it completes a commit frame.
Without either, it is the sync of the database.
"""

import re
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import replace

from sim.steps.sqlite_pages import MAGIC, Pages, SchemaEntry
from sim.steps.step import Step
from sim.wire.names import without_ids
from sim.world.disk.calls import FileCall
from sim.world.world import World

_SUFFIX = re.compile(r"-(journal|wal|shm)$")
_TEMPORARY_FILE = re.compile(r"(^|/)etilqs_\w+$|^/tmp/sqlite-\w+$")  # of a `command`, and of a `main`
_WAL_HEADER_BYTES = 32
_FRAME_HEADER_BYTES = 24
_WAL_FORMAT = b"\x02"


class FileWatcher:
    """Makes a step of each file call."""

    def __init__(self, world: World) -> None:
        self._world = world
        self._databases: dict[tuple[str, str], _Database] = {}  # by node and file
        self._latest: dict[str, bool] = {}  # by node, whether its latest call was SQLite's

    def step_of(self, node: str, call: FileCall) -> Step:
        step = Step(
            self._world.now,
            "file",
            node,
            f"{call.name} {without_ids(call.file)}",
            text=" ".join(filter(None, (call.name, call.file, call.target and f"to {call.target}"))),
            file=call.file,
            call=call,
        )
        database = self._database_of(node, call)
        follows_sqlite = self._latest.get(node, False)
        self._latest[node] = database is not None
        if database is not None:
            return database.described(step, call)
        syncs_journal_name = follows_sqlite and call.name == "fsync" and call.file.endswith(("/", "."))
        if syncs_journal_name or _TEMPORARY_FILE.search(call.file):
            return replace(step, is_internal=True)
        return replace(step, is_commit=call.name in ("fsync", "rename"))

    def _database_of(self, node: str, call: FileCall) -> "_Database | None":
        name = _SUFFIX.sub("", call.file)
        files = self._world.nodes[node].disk.volume.directory.cached
        if name not in files:
            return None
        content = files[name].cached
        is_new = not any(content[: len(MAGIC)]) and f"{name}-journal" in files
        if not (is_new or content.startswith(MAGIC)):
            return None
        if (node, name) not in self._databases:
            self._databases[node, name] = _Database(self._world, node, name)
        return self._databases[node, name]


class _Database:
    """Follows the commits to one SQLite file."""

    def __init__(self, world: World, node: str, name: str) -> None:
        self._node = world.nodes[node]
        self._name = name
        self._written: set[int] = set()  # the offsets in the database file since the last commit
        self._journal = b""  # as it was at the last of those writes
        self._unsealed_frame: int | None = None
        self._unsynced: tuple[str, ...] | None = None  # the tables of a commit to the WAL
        self._schema_cookie = b""
        self._schema: frozenset[SchemaEntry] = frozenset()
        self._redefined: set[str] = set()
        with suppress(LookupError, ValueError):
            self._read_schema(Pages(self._content(), b"", {}))
        self._redefined.clear()

    def _content(self, suffix: str = "") -> bytes | bytearray:
        inode = self._node.disk.volume.directory.cached.get(self._name + suffix)
        return b"" if inode is None else inode.cached

    def described(self, step: Step, call: FileCall) -> Step:
        """The sync on which a commit depends counts as a commit too, so that each of them is made to fail."""
        suffix = call.file.removeprefix(self._name)
        committed = synced = None
        if suffix == "-wal" and call.name == "write":
            committed = self._unsynced = self._wal_commit(call)
        elif suffix == "-wal" and call.name == "fsync":
            synced, self._unsynced = self._unsynced, None
        elif not suffix and call.name == "write":
            is_checkpoint = self._content()[18:19] == _WAL_FORMAT and not self._has_journal()
            if not is_checkpoint:
                self._on_page_write(call.offset)
        elif self._written and not self._has_journal() and (suffix == "-journal" or call.name == "fsync"):
            committed = self._written_tables()
            self._written.clear()
        elif self._written and not suffix and call.name == "fsync":
            synced = self._written_tables()
        if committed is None:
            return replace(step, is_internal=True, is_commit=synced is not None, changes=synced or ())
        self._redefined.clear()
        name = f"COMMIT {without_ids(self._name)}"
        return replace(
            step, name=name, text=f"COMMIT {self._name.rpartition('/')[2]}", is_commit=True, changes=committed
        )

    def _has_journal(self) -> bool:
        return any(self._content("-journal")[:28])  # its header

    def _on_page_write(self, offset: int) -> None:
        journal = self._content("-journal")
        if not self._written or len(journal) != len(self._journal):
            self._journal = bytes(journal)
        self._written.add(offset)

    def _written_tables(self) -> tuple[str, ...] | None:
        """Return None after a rollback, which leaves the pages as the journal has them.

        Free pages are not restored. But their reuse involves page 1, which a commit never writes unchanged.
        """
        content = self._content()
        page_size = Pages(content, b"", {}).size or 1
        offsets = {offset // page_size + 1: offset for offset in self._written if offset < len(content)}
        deciding = {1: 0} if 1 in offsets else offsets
        records = (number.to_bytes(4) + content[offset : offset + page_size] for number, offset in deciding.items())
        return None if all(record in self._journal for record in records) else self._tables(set(offsets), {})

    def _wal_commit(self, write: FileCall) -> tuple[str, ...] | None:
        """Return the changed tables if this write completes a commit frame (section 4.1 of the file format)."""
        wal = self._content("-wal")
        frame_bytes = _FRAME_HEADER_BYTES + int.from_bytes(wal[8:12])
        end = write.offset + write.size
        last = end - 1 - (end - 1 - _WAL_HEADER_BYTES) % frame_bytes
        if end <= _WAL_HEADER_BYTES or not _is_commit_frame(wal, last):
            return None
        if wal[last + 8 : last + 16] != wal[16:24]:  # after a cache spill, SQLite fills in salts and checksums last
            self._unsealed_frame = last
            return None
        if end != last + frame_bytes and last != self._unsealed_frame:
            return None
        self._unsealed_frame = None
        offsets = {}
        changed = set()
        for frame in range(_WAL_HEADER_BYTES, last + 1, frame_bytes):
            number = int.from_bytes(wal[frame : frame + 4])
            offsets[number] = frame + _FRAME_HEADER_BYTES
            changed.add(number)
            if frame != last and _is_commit_frame(wal, frame):
                changed.clear()
        return self._tables(changed, offsets)

    def _tables(self, changed: set[int], wal_offsets: Mapping[int, int]) -> tuple[str, ...]:
        """Name the tables that have one of the `changed` pages, or a new definition."""
        pages = Pages(self._content(), self._content("-wal"), wal_offsets)
        try:
            self._read_schema(pages)
            tables = {
                entry.table for entry in self._schema if entry.root_page and pages.has_any(entry.root_page, changed)
            }
        except (LookupError, ValueError):  # a fault has damaged the file
            return ()
        own = sorted(table for table in tables | self._redefined if not table.startswith("sqlite_"))
        return tuple(own) or (("the file header",) if changed == {1} else ())

    def _read_schema(self, pages: Pages) -> None:
        if pages.schema_cookie != self._schema_cookie:
            schema = pages.schema()
            self._redefined |= {entry.table for entry in schema ^ self._schema}
            self._schema = schema
            self._schema_cookie = pages.schema_cookie


def _is_commit_frame(wal: bytes | bytearray, offset: int) -> bool:
    return any(wal[offset + 4 : offset + 8])  # the size of the database
