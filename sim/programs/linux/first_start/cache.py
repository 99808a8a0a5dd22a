"""Keeps the outcomes of first starts in the user's cache folder, one zip file each.

A key covers all that is known before a first start. Which bound files it reads is known only afterwards, so an entry
lists these with their hashes, and is void if one differs. No path, owner or time of the host counts, so the folder can
move to another machine. An entry is plain data. A damaged or missing one costs only the time to make it again.
"""

import fcntl
import hashlib
import io
import json
import os
import stat
import time
import zipfile
import zlib
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, suppress
from functools import lru_cache
from pathlib import Path
from typing import Final, NamedTuple

import msgspec

from sim.output.files import write_atomically
from sim.programs.host import Unavailable, cache_folder
from sim.programs.linux.first_start.disks import Place, SavedDisk

SIZE_VARIABLE: Final = "SEEDSTORM_FIRST_START_MB"
_DEFAULT_MB = 2048
_REMEMBERED_MAX = 4
_OUTCOME = "outcome.json"
_LOCK_POLL_S = 0.2  # a sweep's time limit can interrupt this thread only between two waits
_ABANDONED_S = 3600


class Input(msgspec.Struct, array_like=True):
    """A bound file or folder that a first start has looked at."""

    place: Place
    hidden: list[str]
    version: str


class Outcome(msgspec.Struct):
    """The disks by node, or else the systems that cannot take part, each with the reason."""

    inputs: list[Input]
    disks: dict[str, SavedDisk] = {}
    unfit: dict[str, str] = {}
    printed: list[tuple[str, str]] = []
    notes: dict[str, str] = {}
    took_ns: int = 0


class Entry(NamedTuple):
    """`contents` are the data of the disks' files, by SHA-256."""

    outcome: Outcome
    contents: Mapping[str, bytes]


_remembered: dict[str, Entry] = {}


def to_json(value: object) -> bytes:
    """Unlike msgspec, `json` can write the names of files that are not in UTF-8."""
    return json.dumps(msgspec.to_builtins(value)).encode()


def version_of(path: str, hidden: Collection[str]) -> str:
    """Return a hash of all that a container can see of a bound file, or of the names in a folder."""
    try:
        info = os.lstat(path)
        if stat.S_ISREG(info.st_mode):
            content: object = _sha256(path, info.st_size, info.st_mtime_ns, info.st_ctime_ns, info.st_ino)
        elif stat.S_ISDIR(info.st_mode):
            content = sorted(set(os.listdir(path)).difference(hidden))
        else:
            content = stat.S_ISLNK(info.st_mode) and os.readlink(path)
    except OSError as error:
        return f"error {error.errno}"
    return hashlib.sha256(to_json([stat.S_IFMT(info.st_mode), bool(info.st_mode & 0o111), content])).hexdigest()


@lru_cache(maxsize=1 << 14)
def _sha256(path: str, *_version: int) -> str:
    with open(path, "rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def cached(key: str, sources: Sequence[str], make: Callable[[], Entry]) -> Entry:
    """Return the entry for `key`. While one process calls `make`, others wait for it. `sources` are those of binds."""

    def is_current(entry: Entry | None) -> bool:
        return entry is not None and all(
            version_of(sources[one.place[0]] + one.place[1], one.hidden) == one.version for one in entry.outcome.inputs
        )

    limit_bytes, file = _limit_bytes(), cache_folder() / "first-starts-1" / f"{key}.zip"
    entry = _remembered.pop(key, None)
    if not is_current(entry) and not (limit_bytes and is_current(entry := _load(file))):
        with _locked(file) if limit_bytes else ExitStack():
            if not (limit_bytes and is_current(entry := _load(file))):
                began_ns, entry = time.time_ns(), make()
                if _have_changed((sources[one.place[0]] + one.place[1] for one in entry.outcome.inputs), began_ns):
                    return entry  # the hashes may not be those of what it has read
                if limit_bytes:
                    _store(file, entry, limit_bytes)
    assert entry is not None
    with suppress(OSError):
        os.utime(file)  # the least recently used are evicted
    _remembered[key] = entry
    while len(_remembered) > _REMEMBERED_MAX:
        del _remembered[next(iter(_remembered))]
    return entry


def _limit_bytes() -> int:
    text = os.environ.get(SIZE_VARIABLE) or str(_DEFAULT_MB)
    if not text.isdecimal():
        raise Unavailable(f"{SIZE_VARIABLE}: expected a number of megabytes, or 0 for no cache, found {text!r}")
    return int(text) << 20


def _have_changed(paths: Iterator[str], since_ns: int) -> bool:
    try:
        return any(os.lstat(path).st_ctime_ns >= since_ns for path in paths)
    except OSError:
        return True


@contextmanager
def _locked(file: Path) -> Iterator[None]:
    """A lock only saves work, so a folder that takes none does without. All keys share 16 files, which stay."""
    with ExitStack() as stack:
        with suppress(OSError):
            file.parent.mkdir(0o700, exist_ok=True)  # a disk may hold secrets
            lock = stack.enter_context(file.with_name(f"lock-{file.name[0]}").open("ab"))
            while True:
                try:
                    fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                    break
                except BlockingIOError:
                    time.sleep(_LOCK_POLL_S)
        yield


def _load(file: Path) -> Entry | None:
    try:
        with zipfile.ZipFile(file) as archive:  # it verifies each member's checksum
            outcome = msgspec.convert(json.loads(archive.read(_OUTCOME)), Outcome)
            if any(".." in path.split("/") for path in _host_paths(outcome)):
                return None
            names = {inode.content for disk in outcome.disks.values() for inode in disk.inodes}
            return Entry(outcome, {name: archive.read(name) for name in names})
    except (OSError, zipfile.BadZipFile, zlib.error, EOFError, KeyError, ValueError, RuntimeError):
        return None


def _host_paths(outcome: Outcome) -> Iterator[str]:
    """Yield the entry's paths below binds and layers, with ".." in place of one that does not begin there."""
    originals = [inode.original for disk in outcome.disks.values() for inode in disk.inodes if inode.original]
    places = [read.place for read in outcome.inputs] + [below.on_host[0] for below in originals if below.on_host]
    yield from (rest if rest[:1] in ("", "/") else ".." for _, rest in places)
    yield from (".." if os.path.isabs(below.in_layers) else below.in_layers for below in originals)


def _store(file: Path, entry: Entry, limit_bytes: int) -> None:
    data = io.BytesIO()
    with zipfile.ZipFile(data, "w") as archive:
        for name, content in {_OUTCOME: to_json(entry.outcome), **entry.contents}.items():
            archive.writestr(zipfile.ZipInfo(name), content, zipfile.ZIP_DEFLATED, compresslevel=1)
    if data.tell() > limit_bytes:
        return
    with suppress(OSError):  # the folder may be full, or mounted read-only
        _evict(file, limit_bytes - data.tell())
        write_atomically(file, data.getvalue())


def _evict(new: Path, room_bytes: int) -> None:
    """Remove the oldest other entries until the rest fits, and what a killed process has left half written."""
    found = []
    for file in new.parent.iterdir():
        with suppress(FileNotFoundError):
            info = file.stat()
            if file.suffix == ".zip" and file != new:
                found.append((info.st_mtime_ns, info.st_size, file))
            elif file.suffix == ".part" and info.st_mtime < time.time() - _ABANDONED_S:
                file.unlink()
    for _, size, file in sorted(found, reverse=True):
        if (room_bytes := room_bytes - size) < 0:
            file.unlink(missing_ok=True)
