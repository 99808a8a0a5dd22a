"""The files on a node's disk.

Only a file that a program writes as a whole and then closes, such as an upload or a document, can be compared by its
bytes. All others are marked as internal.
"""

import json
import re
import zlib
from collections.abc import Set
from contextlib import suppress
from typing import TYPE_CHECKING, Final

from sim.stores.contents import Contents, File
from sim.stores.sqlite import is_sqlite_file
from sim.stores.store import DiskReader

if TYPE_CHECKING:
    from sim.world.node import Node

_DISPOSABLE_FOLDER = re.compile(r"(?i)(.*[\W_])?(logs?|te?mp|(py)?caches?|thumb(nail)?s|sessions?|locks?)([\W_].*)?")
_DISPOSABLE_NAME = re.compile(
    r"(?i)(.*[\W_])?(log|te?mp|cache|thumb(nail)?|pid|lock)([\W_].*)?|.*\.(pyc|bak|old|swp|part|prom)|.*~"
)
_RUNTIME_FOLDERS = ("/run/", "/var/run/")
_DATABASE_NAME = re.compile(r"(?i).*\.(db|mdb|ldb|sst|wal|vlog|rdb|aof|bolt|duckdb|dir|pag)")
_DATABASE_MARKER = re.compile(r"MANIFEST(-\d+)?|WiredTiger|PG_VERSION|segments_\w+|data_level0\.bin|index_meta\.json")
"""Files that mark the folder of LevelDB and its relatives, WiredTiger, PostgreSQL, Lucene, hnswlib and Bleve."""
_TIME_OF_DAY = re.compile(rb"\d\d:\d\d")
_RETRY_COUNT = re.compile(rb"""(?i)\b(attempts?|retries|tries|retry_?count)["']? ?[:=]""")
TEXT_BYTES_MAX: Final = 1 << 16
WITHOUT_NUMBERS: Final = "~"
"""Begins a digest that ignores numbers. The size of such a file may vary."""


def is_disposable(path: str) -> bool:
    """Whether a path is named like a log, a cache, a lock or a temporary file."""
    *folders, name = path.split("/")
    return bool(_DISPOSABLE_NAME.fullmatch(name)) or any(map(_DISPOSABLE_FOLDER.fullmatch, folders))


class FileReader(DiskReader):
    """Reads the page cache, as a program would."""

    reads_only_applications = True

    def read(self, node: "Node", facts: Set[str]) -> Contents:  # noqa: ARG002
        volume = node.disk.volume
        paths = [path for path in sorted(volume.files) if not path.endswith("/") and not is_sqlite_file(volume, path)]
        databases = {_folder_of(path) for path in paths if _DATABASE_MARKER.fullmatch(path.rpartition("/")[2])}
        internal_folders = (*_RUNTIME_FOLDERS, *filter(None, databases))  # the top folder has unrelated subfolders
        files = []
        for path in paths:
            inode = volume.files[path]
            is_internal = (
                inode in volume.opened
                or inode.number in volume.appended
                or is_disposable(path)
                or _DATABASE_NAME.fullmatch(path) is not None
                or path.removesuffix(".dat") + ".dir" in volume.files  # Python's dbm and shelve
                or _folder_of(path) in databases
                or path.startswith(internal_folders)
            )
            files.append(File(path, inode.size, digest_of(inode.cached), is_internal, _outline_of(inode.cached)))
        return Contents(files={"files": files})


def _folder_of(path: str) -> str:
    return path[: path.rfind("/") + 1]


def _outline_of(content: bytearray) -> str:
    if len(content) > TEXT_BYTES_MAX:
        return ""
    with suppress(ValueError, RecursionError):
        json.loads(content)
        return "JSON"
    return f"{zlib.crc32(re.sub(rb'[0-9]+', b'0', content)):08x}"


def digest_of(content: bytes | bytearray) -> str:
    """A time or a count of retries may be the same in all fault-free runs, and still differ after a fault."""
    if _RETRY_COUNT.search(content, 0, TEXT_BYTES_MAX):  # the text of the last error often stands beside it
        return ""
    if _TIME_OF_DAY.search(content, 0, TEXT_BYTES_MAX):
        return f"{WITHOUT_NUMBERS}{zlib.crc32(content.translate(None, b'0123456789.')):08x}"
    return f"{zlib.crc32(content):08x}"
