"""Copies a directory that a job has produced into another container, to simulate a volume that they share."""

import os
import stat
from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from sim.programs.host import Unavailable
from sim.programs.linux.fs.layer_fs import Lower, OnHost, Original
from sim.programs.linux.fs.vfs import Attributes
from sim.world.disk.inode import Inode
from sim.world.disk.volume import Volume


class _File(NamedTuple):
    """A file of the job. It has an original, an inode, or both."""

    attributes: Attributes
    original: Original | None
    inode: Inode | None


class JobFolder:
    """The directory at `path` in a container that has exited. The container's files are in `lower` and `volume`."""

    def __init__(self, lower: Lower, volume: Volume, path: str) -> None:
        self._lower = lower
        self._on_disk: dict[str, dict[str, Inode]] = {}
        for name, inode in volume.files.items():
            folder, name = os.path.split(name.removesuffix("/"))
            self._on_disk.setdefault(folder, {})[name] = inode
        self._top, self._path = self._file(lower.root), "/"
        for name in filter(None, lower.image.find(path)[0].split("/")):
            found = dict(self._entries(self._top, self._path)).get(name)
            if found is None or not stat.S_ISDIR(found.attributes.mode):
                raise Unavailable(f"the job has left no folder {path}")
            self._top, self._path = found, os.path.join(self._path, name)

    def _file(self, inode: Inode) -> _File:
        return _File(self._lower.attributes[inode.number], self._lower.originals.get(inode.number), inode)

    def _entries(self, folder: _File, path: str) -> Iterator[tuple[str, _File]]:
        original, on_disk = folder.original or Original(folder.attributes), self._on_disk.get(path, {})
        for name in sorted({*original.names(), *original.seen, *on_disk}):
            if (inode := original.seen.get(name) or on_disk.get(name)) is not None:
                yield name, self._file(inode)
            elif name not in original.seen and (child := original.child(name)) is not None:
                yield name, _File(child.attributes, child, None)

    def top(self) -> Original:
        return _copy_of(self._top)

    def fill(self, top: Original, lower: Lower, target: str) -> None:
        """Copy the directory's content into `top`, which is at the path `target` in another container."""
        remaining = [(self._top, self._path, top, target)]
        while remaining:
            folder, path, parent, target = remaining.pop()
            for name, file in self._entries(folder, path):
                if isinstance(file.original, OnHost):  # a bind is no part of the volume around it
                    continue
                copy = _copy_of(file)
                inode = parent.seen[name] = lower.adopt(os.path.join(target, name), copy)
                if stat.S_ISDIR(file.attributes.mode):
                    remaining.append((file, os.path.join(path, name), copy, os.path.join(target, name)))
                elif file.inode is not None and not copy.real:
                    inode.fill(bytes(file.inode.cached))
                    inode.extended_to = inode.durable_extended_to = file.inode.extended_to


def _copy_of(file: _File) -> Original:
    """What the job has not changed stays in its image."""
    original = file.original or Original(file.attributes)
    return Original(replace(file.attributes, number=0), original.real, original.sha256)
