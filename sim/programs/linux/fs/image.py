"""Disk images: the files that a node's disk contains before its first start."""

import gzip
import hashlib
import io
import json
import os
import stat
import tarfile
import tempfile
import zlib
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from functools import cache, lru_cache
from pathlib import Path
from typing import NamedTuple

from sim.programs.host import Unavailable, cache_folder
from sim.programs.linux.command import CHANGED_BY_RUNS, Mount, name_on_disk
from sim.programs.linux.fs.vfs import Attributes
from sim.world.disk import Disk

_INPUTS = "SEEDSTORM.inputs"
_BYTES_MAX = 1 << 30
_KEPT_SECONDS = 14 * 24 * 3600


class StoredFile(NamedTuple):
    """A file, a directory or a symbolic link. The data of a link is its target."""

    mode: int
    data: bytes = b""


Image = dict[str, StoredFile]
"""Maps each name on the disk to its file. The name of a directory ends in a slash."""


def with_texts(base: Image, texts: Mapping[str, str], volumes: Sequence[str] = ()) -> Image:
    """Return a copy of an image with these files added or replaced."""
    image = dict(base)
    for path, text in texts.items():
        name = name_on_disk(path)
        if name + "/" in image:
            raise Unavailable(f"`files` cannot write {name!r}: it is a directory")
        top = next((volume for volume in volumes if name.startswith(volume + "/")), "")
        for parent in (str(one) for one in Path(name).parents[:-1] if len(str(one)) > len(top)):
            if parent in image:
                raise Unavailable(f"`files` cannot write {name!r}: {parent!r} is not a directory")
            image.setdefault(parent + "/", StoredFile(stat.S_IFDIR | 0o700))
        image[name] = StoredFile(stat.S_IFREG | (0o700 if text.startswith("#!") else 0o600), text.encode())
    return image


def of_volumes(volumes: Sequence[str], mounts: Sequence[Mount]) -> Image:
    """Return the initial content of volumes. As in Docker, that is what the node would otherwise see at their paths."""
    image: Image = {}
    for volume in volumes:
        for mount in (*mounts, *(Mount(path, path) for path in ("/usr", "/opt"))):
            real = mount.real + volume.removeprefix(mount.path)
            if (volume + "/").startswith(mount.path + "/") and os.path.isdir(real):
                image |= {f"{volume}/{name}": file for name, file in from_folder(Path(real), mount.hidden).items()}
                break
    return image


def from_folder(folder: Path, hidden: Sequence[str] = ()) -> Image:
    try:
        os.listdir(folder)  # `rglob` finds nothing in what is no folder
        return _read_folder(folder, hidden)
    except OSError as error:
        raise Unavailable(f"`image` cannot read {error.filename}: {error.strerror}") from None


def _read_folder(folder: Path, hidden: Sequence[str]) -> Image:
    image: Image = {}
    total = 0
    for path in sorted(folder.rglob("*")):
        name, info = path.relative_to(folder).as_posix(), path.lstat()
        if not set(hidden).isdisjoint(name.split("/")):
            continue
        if (total := total + info.st_size) > _BYTES_MAX:
            raise Unavailable(
                f"the image {folder} is larger than {_BYTES_MAX >> 30} GiB; the simulated disk is kept in memory"
            )
        if stat.S_ISDIR(info.st_mode):
            image[name + "/"] = StoredFile(stat.S_IFDIR | 0o700)
        elif stat.S_ISLNK(info.st_mode):
            image[name] = StoredFile(stat.S_IFLNK | 0o777, os.fsencode(path.readlink()))
        elif stat.S_ISREG(info.st_mode):
            image[name] = StoredFile(stat.S_IFREG | 0o600 | info.st_mode & 0o100, path.read_bytes())
    return image


def from_disk(disk: Disk, attributes: Mapping[int, Attributes]) -> Image:
    image: Image = {}
    for name, inode in disk.volume.files.items():
        own = attributes[inode.number]
        if stat.S_IFMT(own.mode) in (stat.S_IFREG, stat.S_IFDIR, stat.S_IFLNK):
            data = bytes(inode.cached).ljust(min(inode.size, _BYTES_MAX), b"\0")
            image[name] = StoredFile(own.mode, os.fsencode(own.target) or data)
    return image


def lay(image: Image, disk: Disk, attributes: dict[int, Attributes], now: int) -> None:
    """Put the files on an empty disk, durably."""
    volume = disk.volume
    for name, (mode, data) in sorted(image.items()):
        volume.directory.cached[name] = volume.directory.durable[name] = inode = volume.create_inode()
        attributes[inode.number] = Attributes(mode, now, now, now, os.fsdecode(data) if stat.S_ISLNK(mode) else "")
        if stat.S_ISREG(mode):
            inode.fill(data)


# The cache of what `setup` commands have made.


def cached(key: object, folder: str, make: Callable[[], tuple[Image, Iterable[str]]]) -> Image:
    """Return the cached image for `key`. `make` builds the image, and also returns the host paths that it read.

    The image is rebuilt if any of those paths changes. Scenarios in different directories share an image, unless it was
    built from files in the scenario's `folder`.
    """
    file = cache_folder() / f"image-{hashlib.sha256(repr((key, simulator_version())).encode()).hexdigest()[:24]}.tar.gz"
    with suppress(OSError, tarfile.TarError, zlib.error, EOFError, KeyError, ValueError):
        image, inputs = _load(file, file.stat().st_mtime_ns)
        if inputs == _versions(inputs, folder):
            return image
    image, paths = make()
    names = ["." if path == folder else path.removeprefix(folder + "/") for path in paths]
    try:
        _store(file, image, _versions(names, folder))
    except OSError as error:
        raise Unavailable(f"cannot write {file}: {error.strerror}; set XDG_CACHE_HOME to another folder") from None
    for old in file.parent.glob("image-*"):
        with suppress(OSError):
            if old.stat().st_mtime < file.stat().st_mtime - _KEPT_SECONDS:
                old.unlink()
    return image


@cache
def simulator_version() -> str:
    """Return a hash of all code that decides what a program leaves on its disk."""
    engine = Path(__file__).parents[3]
    sources = sorted(path for part in ("programs", "world") for path in (engine / part).rglob("*") if _is_source(path))
    return hashlib.sha256(b"".join(source.read_bytes() for source in sources)).hexdigest()


def _is_source(path: Path) -> bool:
    return path.suffix in (".py", ".c", ".lds")


def _versions(paths: Iterable[str], folder: str) -> dict[str, object]:
    return {path: _version(os.path.join(folder, path)) for path in paths}


def _version(path: str) -> object:
    info = os.stat(path)
    if stat.S_ISDIR(info.st_mode):
        return sorted(set(os.listdir(path)).difference(CHANGED_BY_RUNS))
    return [info.st_size, info.st_mtime_ns]


def _store(file: Path, image: Image, inputs: Mapping[str, object]) -> None:
    with (
        tempfile.NamedTemporaryFile(dir=file.parent, delete=False) as scratch,
        tarfile.open(
            fileobj=scratch, mode="w:gz", compresslevel=1, pax_headers={_INPUTS: json.dumps(inputs)}
        ) as archive,
    ):
        for name, (mode, data) in image.items():
            member = tarfile.TarInfo(name.removesuffix("/"))
            member.size, member.pax_headers = len(data), {"SEEDSTORM.mode": str(mode)}
            archive.addfile(member, io.BytesIO(data))
    os.replace(scratch.name, file)


@lru_cache(maxsize=4)
def _load(file: Path, _modified: int) -> tuple[Image, dict[str, object]]:
    image: Image = {}
    unpacked = io.BytesIO(gzip.decompress(file.read_bytes()))  # `tarfile` would stop before the checksum
    with tarfile.open(fileobj=unpacked, mode="r:") as archive:
        for member in archive:
            mode, content = int(member.pax_headers["SEEDSTORM.mode"]), archive.extractfile(member)
            image[member.name + ("/" if stat.S_ISDIR(mode) else "")] = StoredFile(
                mode, content.read() if content else b""
            )
        return image, json.loads(archive.pax_headers[_INPUTS])
