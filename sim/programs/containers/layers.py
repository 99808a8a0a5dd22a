"""Unpacks the layers of images into the cache, and stacks them. See layer.md of the OCI image specification.

An archive's paths never become paths on the host. A layer in the cache is an index, and the contents of its regular
files in numbered folders. Directories, links, modes and owners exist only in the index.
"""

import gzip
import hashlib
import io
import os
import posixpath
import stat
import tarfile
import tempfile
import zlib
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import IO, Any, Final

import msgspec

from sim.programs.host import Unavailable

BYTES_MAX: Final = 32 << 30
ENTRIES_MAX: Final = 2_000_000
"""The limits of one layer, unpacked."""
LINKS_FOLLOWED_MAX: Final = 40
_DEPTH_MAX = 256
_PIECE_BYTES = 1 << 20
_WHITEOUT, _OPAQUE = b".wh.", b".wh..wh..opq"
_HARD_LINK = 0  # in place of a file's type
_GZIP_MAGIC, _ZSTD_MAGIC = b"\x1f\x8b", b"\x28\xb5\x2f\xfd"
_TYPES = {
    tarfile.DIRTYPE: stat.S_IFDIR,
    tarfile.SYMTYPE: stat.S_IFLNK,
    tarfile.LNKTYPE: _HARD_LINK,
    tarfile.FIFOTYPE: stat.S_IFIFO,
    tarfile.CHRTYPE: stat.S_IFCHR,
    tarfile.BLKTYPE: stat.S_IFBLK,
}


class File(msgspec.Struct, array_like=True, frozen=True):
    """An inode of an image. `content` is a link's target, or the place of a regular file below the folder of layers."""

    mode: int = stat.S_IFDIR | 0o755
    owner: tuple[int, int] = (0, 0)
    mtime_s: int = 0
    size: int = 0
    content: bytes = b""
    sha256: bytes = b""
    links: int = 1


Index = list[tuple[bytes, File]]
"""The entries of a layer, in its order."""


def unpacked(folder: Path, digest: str, open_blob: Callable[[], IO[bytes]]) -> Index:
    """Return the index of the layer with this digest, after unpacking it if `folder` lacks it."""
    home = folder / digest.removeprefix("sha256:")
    if not home.is_dir():
        with tempfile.TemporaryDirectory(dir=folder, prefix="part-") as scratch, open_blob() as blob:
            (part := Path(scratch, home.name)).mkdir()
            (part / "index").write_bytes(msgspec.msgpack.encode(_unpack(blob, part, digest)))
            try:
                part.rename(home)
            except OSError:
                if not home.is_dir():  # else another worker was faster
                    raise
    return msgspec.msgpack.decode((home / "index").read_bytes(), type=Index)


class _Uncompressed(io.RawIOBase):
    """Reads a blob as a plain tar stream, and hashes that."""

    def __init__(self, blob: IO[bytes]) -> None:
        magic = blob.read(len(_ZSTD_MAGIC))
        blob.seek(0)
        self._stream: Any = gzip.GzipFile(fileobj=blob) if magic.startswith(_GZIP_MAGIC) else blob
        self._errors: tuple[type[Exception], ...] = (gzip.BadGzipFile, zlib.error, EOFError)
        if magic == _ZSTD_MAGIC:
            try:
                import zstandard
            except ImportError:
                raise Unavailable("a layer is compressed with zstd: pip install zstandard") from None
            self._stream = zstandard.ZstdDecompressor().stream_reader(blob, read_across_frames=True)
            self._errors = (zstandard.ZstdError,)
        self.hash = hashlib.sha256()
        self._size = 0

    def read(self, size: int = -1) -> bytes:
        try:
            data: bytes = self._stream.read(size)
        except self._errors as error:
            raise tarfile.ReadError(str(error)) from None
        self.hash.update(data)
        self._size += len(data)
        _check_limits(self._size, 0)
        return data


def _check_limits(size: int, entries: int) -> None:
    if size > BYTES_MAX or entries > ENTRIES_MAX:
        raise Unavailable(f"a layer is too large; expected at most {BYTES_MAX >> 30} GiB in {ENTRIES_MAX:,} entries")


def _unpack(blob: IO[bytes], home: Path, digest: str) -> Index:
    if home.name == hashlib.sha256().hexdigest():  # tarfile refuses an archive of no bytes
        return []
    stream = _Uncompressed(blob)
    try:
        with tarfile.open(fileobj=stream, mode="r|", encoding="utf-8") as archive:
            index = list(_entries(archive, home))
        while stream.read(_PIECE_BYTES):
            pass
    except (tarfile.TarError, ValueError, OverflowError) as error:
        raise Unavailable(f"the layer {digest[:19]} is damaged: {error}") from None
    if stream.hash.hexdigest() != home.name:
        raise Unavailable(f"the layer {digest[:19]} is damaged: its digest is sha256:{stream.hash.hexdigest()[:12]}")
    return index


def _entries(archive: tarfile.TarFile, home: Path) -> Iterator[tuple[bytes, File]]:
    namesakes: Counter[bytes] = Counter()
    total = 0
    for count, member in enumerate(archive, 1):
        _check_limits(total := total + member.size, count)
        path = _normal(_encoded(member.name))
        kind = _TYPES.get(member.type, stat.S_IFREG)
        content, sha256 = _encoded(member.linkname), b""
        if path.count(b"/") > _DEPTH_MAX or (not path and kind != stat.S_IFDIR) or (member.issym() and not content):
            raise tarfile.ReadError(f"no file system could hold {member.name[:100]!r}")
        if kind == stat.S_IFREG:  # it keeps its base name, by which debuggers know a library
            name = posixpath.basename(path)
            namesakes[name.lower()] += 1
            content = b"%s/%d/%s" % (home.name.encode(), namesakes[name.lower()], name)
            sha256 = _copy(archive.extractfile(member), home.parent / os.fsdecode(content))
        owner = (member.uid & 0xFFFF_FFFF, member.gid & 0xFFFF_FFFF)
        yield (
            path,
            File(kind | member.mode & 0o7777, owner, int(member.mtime) & 0xFFFF_FFFF, member.size, content, sha256),
        )


def _encoded(name: str) -> bytes:
    return name.encode(errors="surrogateescape")


def _normal(path: bytes) -> bytes:
    """Return a path without a leading slash. `..` stops at the image's root."""
    return posixpath.normpath(b"/" + path).lstrip(b"/")


def _copy(source: IO[bytes] | None, target: Path) -> bytes:
    digest = hashlib.sha256()
    target.parent.mkdir(exist_ok=True)
    with target.open("xb") as file:
        while source is not None and (data := source.read(_PIECE_BYTES)):
            digest.update(data)
            file.write(data)
    return digest.digest()


# Stacking.


@dataclass(slots=True)
class _Node:
    file: File = File()
    entries: "dict[bytes, _Node]" = field(default_factory=dict)


def stacked(layers: Sequence[Index]) -> dict[bytes, dict[bytes, File]]:
    """Return the entries of each directory, by its path. That of the root is empty, and all others begin with /."""
    root = _Node()
    for layer in layers:
        for path, _ in layer:  # a whiteout hides only what lower layers have, wherever it stands in its own
            _apply_whiteout(root, path)
        for path, file in layer:
            if path and not posixpath.basename(path).startswith(_WHITEOUT):
                _add(root, path, file)
    directories = dict(_directories(root, b""))
    links = Counter(file.content for entries in directories.values() for file in entries.values() if file.sha256)
    for entries in directories.values():
        for name, file in entries.items():
            if file.sha256 and links[file.content] > 1:
                entries[name] = msgspec.structs.replace(file, links=links[file.content])
    return directories


def _apply_whiteout(directory: _Node, path: bytes) -> None:
    *parents, name = path.split(b"/")
    if name.startswith(_WHITEOUT):
        for parent in parents:
            directory = directory.entries.get(parent) or _Node()
        if name == _OPAQUE:
            directory.entries.clear()
        directory.entries.pop(name.removeprefix(_WHITEOUT), None)


def _add(root: _Node, path: bytes, file: File) -> None:
    if stat.S_IFMT(file.mode) == _HARD_LINK:
        entries, name = _place(root, _normal(file.content))
        if name not in entries or stat.S_ISDIR(entries[name].file.mode):
            raise Unavailable(
                f"{os.fsdecode(path)!r} is a hard link to {os.fsdecode(file.content)!r}, which is not a file"
            )
        file = entries[name].file
    entries, name = _place(root, path)
    if name in entries and stat.S_ISDIR(file.mode):
        entries[name].file = file
    else:
        entries[name] = _Node(file)


def _place(root: _Node, path: bytes) -> tuple[dict[bytes, _Node], bytes]:
    """Return the entries of a path's directory, and its last name. Follow links, and make what is missing."""
    *remaining, last = path.split(b"/")
    lineage = [root]
    followed = 0
    while remaining:
        name = remaining.pop(0)
        if name == b"..":
            lineage = lineage[:-1] or lineage
        elif name not in (b"", b"."):
            node = lineage[-1].entries.setdefault(name, _Node())
            if stat.S_ISDIR(node.file.mode) and len(lineage) <= _DEPTH_MAX:
                lineage.append(node)
            elif stat.S_ISLNK(node.file.mode) and (followed := followed + 1) <= LINKS_FOLLOWED_MAX:
                remaining[:0] = node.file.content.split(b"/")
                lineage = [root] if node.file.content.startswith(b"/") else lineage
            else:
                raise Unavailable(f"a layer puts {os.fsdecode(path)!r} below something that is not a directory")
    return lineage[-1].entries, last


def _directories(directory: _Node, path: bytes) -> Iterator[tuple[bytes, dict[bytes, File]]]:
    yield path, {name: node.file for name, node in directory.entries.items()}
    for name, node in directory.entries.items():
        if stat.S_ISDIR(node.file.mode):
            yield from _directories(node, path + b"/" + name)
