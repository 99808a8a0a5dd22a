"""Copies of a simulated disk: a snapshot of a running disk, and the files that a crash leaves."""

import hashlib
import os
import stat
import zlib
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from sim.explore.crashes.content import Content, LoggedInode, as_bytearray, content_of
from sim.programs.linux.fs.vfs import Attributes
from sim.world.disk import crash_states
from sim.world.disk.crash_states import Piece
from sim.world.disk.directory import EntryChange
from sim.world.disk.inode import Change, Inode
from sim.world.disk.promises import Promises
from sim.world.disk.volume import Volume

_RESTORED_NUMBERS = 1 << 30
"""Restored files have inode numbers from here on. New files count from 1."""
_SINGLE_WRECKS_MAX = 8


class SavedFile(NamedTuple):
    """A file of any kind. Zeros follow `content` up to `size`. Hard links have the same `number`."""

    number: int
    mode: int
    mtime: int
    target: str
    content: Content
    size: int

    @property
    def data(self) -> bytes:
        return bytes(self.content)

    @property
    def digest(self) -> bytes:
        return self.content.digest(0, self.size)


SavedDisk = dict[str, SavedFile]
"""By the name on the disk, which for a directory ends in a slash."""


def digest_of(disk: SavedDisk) -> bytes:
    """Disks that differ only in their times have the same digest."""
    links: dict[int, int] = {}
    described = [
        (name, links.setdefault(file.number, len(links)), file.mode, file.target, file.size, file.digest)
        for name, file in sorted(disk.items())
    ]
    return hashlib.sha1(repr(described).encode(), usedforsecurity=False).digest()


def stored_bytes(disk: SavedDisk) -> int:
    """Return the size of all files, without the holes at their ends."""
    return sum(len(file.content) for file in disk.values())


class Snapshot(NamedTuple):
    """A disk at one moment: what is durable, and what is pending."""

    names: dict[str, Inode]
    files: dict[Inode, SavedFile]
    pending: list[Change | EntryChange]
    only_cached: dict[Inode, SavedFile]
    """The page cache of each file of which a failed sync has dropped changes."""

    def after_crash(self, pieces: Sequence[Piece], kept: Sequence[bool], promises: Promises) -> SavedDisk:
        names = dict(self.names)
        copies: dict[Inode, Inode] = {}

        def copy_of(inode: Inode) -> Inode:
            if inode not in copies:
                copies[inode] = Inode(inode.number)
                copies[inode].durable = as_bytearray(self.files[inode].content.copy())
                copies[inode].durable_extended_to = self.files[inode].size
            return copies[inode]

        crash_states.persist(pieces, kept, promises, names, copy_of)
        crash_states.drop_orphans(self.pending, names)
        changed = {
            inode: self.files[inode]._replace(content=content_of(copy.durable), size=copy.durable_size)
            for inode, copy in copies.items()
        }
        return {name: changed.get(inode) or self.files[inode] for name, inode in names.items()}

    def with_page_cache(self, disk: SavedDisk) -> SavedDisk:
        """Return what a process sees after a kill, given the disk with all pending changes."""
        cached = {file.number: file for file in self.only_cached.values()}
        return {name: cached.get(file.number, file) for name, file in disk.items()}


def take_snapshot(volume: Volume, attributes: Mapping[int, Attributes], previous: Snapshot | None) -> Snapshot:
    """Files that have not changed are shared with the previous snapshot."""
    files, only_cached = {}, {}
    pending: list[Change | EntryChange] = [*volume.directory.pending]
    for inode in volume.inodes():
        own = attributes[inode.number]
        durable = content_of(inode.durable).frozen()
        file = SavedFile(inode.number, own.mode, own.mtime, own.target, durable, inode.durable_size)
        files[inode] = previous.files[inode] if previous and previous.files.get(inode) == file else file
        if inode.unwritten_pages:
            only_cached[inode] = file._replace(content=content_of(inode.cached).frozen(), size=inode.size)
        pending += inode.pending
    pending.sort(key=lambda change: change.serial)
    return Snapshot(dict(volume.directory.durable), files, pending, only_cached)


def restore(disk: SavedDisk, volume: Volume, attributes: dict[int, Attributes]) -> None:
    """Replace all files of a volume that no program has changed.

    A name that the volume has already keeps its inode, which may be open. An inode number depends on the file's name,
    and not on which other files there are.
    """
    previous = dict(volume.files)
    volume.wipe()
    inodes: dict[int, Inode] = {}  # by the saved number
    taken: set[int] = set()
    for name, file in sorted(disk.items()):
        if file.number not in inodes:
            number = _RESTORED_NUMBERS + zlib.crc32(os.fsencode(name)) % _RESTORED_NUMBERS
            while number in taken:
                number += 1
            taken.add(number)
            inode = previous[name] if name in previous and previous[name].number == number else volume.new_inode(number)
            assert isinstance(inode, LoggedInode)
            inode.restore(file.content, file.size)
            inodes[file.number] = inode
            own = attributes.setdefault(number, Attributes(file.mode))
            own.mode, own.target = file.mode, file.target
            own.atime = own.mtime = own.ctime = file.mtime
        volume.directory.cached[name] = volume.directory.durable[name] = inodes[file.number]


def wrecked(disk: SavedDisk, earlier: SavedDisk) -> Iterator[SavedDisk]:
    """Yield deliberately damaged versions of a disk. A useful check rejects at least one of them.

    `earlier` is the disk before the workload, whose files the workload may have removed.
    """
    regular = {name: file for name, file in sorted(disk.items()) if stat.S_ISREG(file.mode)}
    yield {}
    yield disk | {name: file._replace(content=Content(), size=0) for name, file in regular.items()}
    yield disk | {name: _with_garbage(file) for name, file in regular.items()}
    for name, file in [*regular.items()][:_SINGLE_WRECKS_MAX]:
        yield {other: disk[other] for other in disk if other != name}
        yield disk | {name: file._replace(content=file.content[: file.size // 2], size=file.size // 2)}
        yield disk | {name: _with_garbage(file)}
    top_names = sorted({name.partition("/")[0] for name in (*earlier, *disk)})
    yield {
        name: _with_garbage(SavedFile(number, stat.S_IFREG | 0o644, 0, "", Content(), 0))
        for number, name in enumerate(top_names)
    }


def _with_garbage(file: SavedFile) -> SavedFile:
    content = Content()
    crash_states.write_garbage(as_bytearray(content), 0, max(len(file.content), 1))
    return file._replace(content=content, size=max(file.size, 1))


def write_folder(disk: SavedDisk, folder: Path) -> None:
    """Write the files to a new folder of the host. Symbolic links come last, so that nothing is written through one."""
    folder.mkdir(parents=True)
    written: dict[int, Path] = {}
    for name, file in sorted(disk.items(), key=lambda item: (stat.S_ISLNK(item[1].mode), item[0])):
        path = folder / name
        if stat.S_ISDIR(file.mode):
            path.mkdir()
        elif stat.S_ISLNK(file.mode):
            path.symlink_to(file.target)
        elif file.number in written:
            path.hardlink_to(written[file.number])
        elif stat.S_ISREG(file.mode):
            with path.open("wb") as stream:
                for offset, data in file.content.blocks():
                    stream.seek(offset)
                    stream.write(data)
                stream.truncate(file.size)
            path.chmod(file.mode & 0o777 | stat.S_IRUSR)
            written[file.number] = path
