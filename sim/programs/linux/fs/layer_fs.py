"""A container's writable layer: the simulated disk, on top of the image's files and the host's bind mounts.

As in overlayfs, a lower file (an "original") is read in place, and is copied up when it is first modified. The copy is
durable at once, because it changes nothing that a program can see. From then on it is an ordinary file on the disk,
named by its absolute path. It therefore survives a restart, a power failure can undo changes to it, and removing it
needs no whiteout. Linux: Documentation/filesystems/overlayfs.rst.
"""

import os
import stat
from collections.abc import Collection, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from errno import EBUSY, EFBIG, EXDEV
from io import FileIO
from posix import listdir, lstat, readlink  # during a run, the functions of `os` are wrapped by the guard
from typing import TYPE_CHECKING

from sim.programs.containers.images import Image
from sim.programs.containers.layers import File
from sim.programs.linux.calls import Errno, Unsupported
from sim.programs.linux.fs.disk_fs import FILE_BYTES_MAX, DiskDirectory, DiskFile, DiskFileSystem
from sim.programs.linux.fs.host_fs import MODIFIED_NS, HostFile, number_of
from sim.programs.linux.fs.vfs import Attributes, Entry, VNode
from sim.programs.machine.file_system import FileSystem
from sim.world.disk.inode import Change, Inode
from sim.world.disk.volume import Volume
from sim.world.units import SECOND

if TYPE_CHECKING:
    from sim.programs.linux.kernel import LinuxKernel


@dataclass(eq=False)
class Original:
    """The lower file of an inode. Until a regular file is copied up, its content is at the host path `real`."""

    attributes: Attributes
    real: str = ""
    sha256: str = ""
    links: int = 1
    seen: dict[str, Inode | None] = field(default_factory=dict)
    """A directory's entries that were looked up. None stands for one that is missing, or has moved to the disk."""

    def names(self) -> Collection[str]:
        return ()

    def child(self, name: str) -> "Original | None":
        return None


class InImage(Original):
    """A file of an image."""

    def __init__(self, image: Image, path: str = "", file: File = File()) -> None:  # noqa: B008  # it is frozen
        time = file.mtime_s * SECOND
        target = os.fsdecode(file.content) if stat.S_ISLNK(file.mode) else ""
        number = number_of(os.fsdecode(file.content)) if file.links > 1 else 0
        attributes = Attributes(file.mode, time, time, time, target, number, file.owner)
        super().__init__(attributes, image.real_path(file) if file.sha256 else "", file.sha256.hex(), file.links)
        self._image = image
        self.path = path

    def names(self) -> Collection[str]:
        return self._image.entries(self.path)

    def child(self, name: str) -> Original | None:
        file = self._image.entries(self.path).get(name)
        return None if file is None else InImage(self._image, f"{self.path}/{name}", file)


class OnHost(Original):
    """A bind-mounted file. Only the metadata that git would keep is visible.

    As in Docker Desktop, the file belongs to whichever user accesses it.
    """

    def __init__(self, real: str, hidden: Collection[str] = ("__pycache__",)) -> None:
        mode = lstat(real).st_mode
        target = readlink(real) if stat.S_ISLNK(mode) else ""
        mode = stat.S_IFMT(mode) | (0o755 if mode & 0o111 else 0o644)
        super().__init__(Attributes(mode, MODIFIED_NS, MODIFIED_NS, MODIFIED_NS, target), real)
        self.source = real
        self.hidden = hidden

    def names(self) -> Collection[str]:
        try:
            return sorted(set(listdir(self.real)).difference(self.hidden))
        except PermissionError as error:
            raise Unsupported(f"reading the host's {self.real} without permission", error.errno or 0) from None

    def child(self, name: str) -> Original | None:
        try:
            return None if name in self.hidden else OnHost(os.path.join(self.real, name))
        except OSError:
            return None


class Lower:
    """The lower files that a container has accessed. Like the container's disk, this outlives its processes."""

    def __init__(self, image: Image, attributes: dict[int, Attributes]) -> None:
        self.image = image
        self.attributes = attributes
        self.host_paths: dict[str, Collection[str]] = {}
        """The bound files and folders that were looked up, each with the names that are hidden in it."""
        self.originals: dict[int, Original] = {}  # by inode number, which a copy of the disk keeps
        self.first_attributes: dict[int, Attributes] = {}  # of directories
        self.root = self.adopt("/", InImage(image))
        self.mounts: set[str] = set()
        """The paths, without links, that are no part of the writable layer."""
        self.is_outdated = False
        """Whether the next start is that of a new container."""

    def discard_layer(self, volume: Volume) -> None:
        """Discard all changes outside the mounts. Unsynced changes inside the mounts remain unsynced."""
        prefixes = tuple(path + "/" for path in self.mounts)

        def is_mounted(path: str) -> bool:
            return (path + "/").startswith(prefixes)

        def forget_below(directory: Inode, prefix: str) -> None:
            original = self.originals[directory.number]
            original.attributes = self.attributes[directory.number] = replace(self.first_attributes[directory.number])
            seen = original.seen
            for name, inode in [entry for entry in seen.items() if not is_mounted(prefix + entry[0])]:
                if inode is not None and any(path.startswith(f"{prefix}{name}/") for path in prefixes):
                    forget_below(inode, f"{prefix}{name}/")
                else:
                    del seen[name]

        forget_below(self.root, "/")
        names = volume.directory
        names.cached = {path: inode for path, inode in names.cached.items() if is_mounted(path)}
        names.durable = {path: inode for path, inode in names.durable.items() if is_mounted(path)}
        names.pending = [change for change in names.pending if is_mounted(change.name)]
        volume.device_cache = [one for one in volume.device_cache if isinstance(one, Change) or is_mounted(one.name)]
        self.is_outdated = False

    def adopt(self, path: str, original: Original) -> Inode:
        """Return an inode that is not on the disk yet."""
        inode = Inode(number_of(path))
        self.originals[inode.number] = original
        self.attributes[inode.number] = original.attributes
        if isinstance(original, OnHost):
            self.host_paths[original.source] = original.hidden
        if stat.S_ISDIR(original.attributes.mode):
            self.first_attributes[inode.number] = replace(original.attributes)
        return inode

    def content(self, inode: Inode) -> bytes:
        """Return a file's data.
        A file that was only renamed, linked or removed still has its data in the lower layer.
        """
        original = self.originals.get(inode.number)
        if original is None or not original.real or not stat.S_ISREG(original.attributes.mode):
            return bytes(inode.cached)
        with FileIO(original.real) as file:
            return file.readall()


class LayeredFileSystem(DiskFileSystem):
    """The disk, with `lower` under its absolute names."""

    def __init__(self, kernel: "LinuxKernel", files: FileSystem, attributes: dict[int, Attributes], lower: Lower):
        super().__init__(kernel, files, attributes)
        self.lower = lower
        self.places: dict[VNode, tuple[LayerDirectory, str]] = {}
        """The directory and the name of each node whose entry may not be on the disk."""
        self.root = LayerDirectory(self, lower.root, attributes[lower.root.number], None, "")
        self.root.mount_prefix = "/"
        self.root.device = self.device

    def new_node(self, inode: Inode, attributes: Attributes, directory: DiskDirectory, name: str) -> VNode:
        original = self.lower.originals.get(inode.number)
        node: VNode
        if stat.S_ISDIR(attributes.mode):
            node = LayerDirectory(self, inode, attributes, directory, name)
        elif stat.S_ISREG(attributes.mode) and original is not None:
            node = LayerFile(self, inode, original, os.path.join(directory.path, name))
            node.links = self._link_counts[inode] or original.links
        else:
            node = super().new_node(inode, attributes, directory, name)
        node.read_only = directory.read_only
        return node

    def copy_entry_up(self, node: VNode | None) -> None:
        if node is None or node not in self.places:
            return
        directory, name = self.places.pop(node)
        inode = directory.original.seen[name]
        assert inode is not None
        directory.original.seen[name] = None
        names, path = self.disk.volume.directory, directory.disk_name(name, node)
        names.cached[path] = names.durable[path] = inode
        if node.links > 1:  # copy-up breaks hard links, as in overlayfs without `index`
            node.links = 1
            node.attributes.number = 0
            node.number = inode.number + 1


class LayerFile(DiskFile):
    """A regular file that has an original."""

    _system: LayeredFileSystem

    def __init__(self, system: LayeredFileSystem, inode: Inode, original: Original, path: str) -> None:
        super().__init__(system, inode, original.attributes)
        self._original = original
        self._below: HostFile | None = None
        if original.real:
            shown = "" if original.sha256 else path
            self._below = HostFile(0, original.attributes, original.real, shown, system.kernel.real_files)

    def _copy_up(self) -> None:
        self._system.copy_entry_up(self)
        if (below := self._below) is not None:
            if below.size() > FILE_BYTES_MAX:
                raise Unsupported(f"changing a file of more than {FILE_BYTES_MAX >> 30} GiB", EFBIG)
            self._inode.fill(below.read(0, below.size()))
            self._original.real = ""
            self._below = None
            for _ in self.open_files:
                below.on_close()

    def size(self) -> int:
        return self._below.size() if self._below else super().size()

    def used_bytes(self) -> int:
        return self._below.used_bytes() if self._below else super().used_bytes()

    def read(self, offset: int, size: int) -> bytes:
        return self._below.read(offset, size) if self._below else super().read(offset, size)

    def sha256(self) -> str:
        return self._original.sha256 or self._below.sha256() if self._below else super().sha256()

    @contextmanager
    def mappable(self, *, stores: bool) -> Iterator[int]:
        if any(file.writable for file in self.open_files):  # the mapping must show what is written later
            self._copy_up()
        with self._below.mappable(stores=False) if self._below else super().mappable(stores=stores) as fd:
            yield fd

    def write(self, offset: int, data: bytes) -> int:
        self._copy_up()
        return super().write(offset, data)

    def truncate(self, size: int) -> None:
        self._copy_up()
        super().truncate(size)

    def allocate(self, start: int, end: int, *, keep_size: bool) -> None:
        self._copy_up()
        super().allocate(start, end, keep_size=keep_size)

    def punch_hole(self, start: int, end: int) -> None:
        self._copy_up()
        super().punch_hole(start, end)

    def on_open(self) -> None:
        if self._below is not None:
            self._below.on_open()
        super().on_open()

    def on_close(self) -> None:
        if self._below is not None:
            self._below.on_close()
        super().on_close()


class LayerDirectory(DiskDirectory):
    """A directory with the entries of its original, those on the disk, and what is `mounted` over them."""

    _system: LayeredFileSystem

    def __init__(
        self, system: LayeredFileSystem, inode: Inode, attributes: Attributes, parent: DiskDirectory | None, name: str
    ) -> None:
        super().__init__(system, inode, attributes, parent, name)
        self.original = system.lower.originals.get(inode.number) or Original(attributes)
        self.mounted: dict[str, VNode] = {}

    def graft(self, name: str, original: Original) -> Inode:
        """Put another original at a name that is not on the disk."""
        inode = self.original.seen[name] = self._system.lower.adopt(self.prefix + name, original)
        return inode

    def lookup(self, name: str) -> VNode | None:
        if name in self.mounted:
            return self.mounted[name]
        seen = self.original.seen
        if name not in seen and (original := self.original.child(name)) is not None:
            self.graft(name, original)
        if (inode := seen.get(name)) is None:
            return super().lookup(name)
        node = self._system.nodes.get(inode)
        if node is None:
            node = self._system.node(inode, self, name)
            self._system.places[node] = (self, name)
        return node

    def names(self) -> list[str]:
        original = self.original
        if original.real:
            self._system.kernel.real_files.note_use(self.path, original.real)
        below = (name for name in (*original.names(), *original.seen) if original.seen.get(name, True))
        return list(dict.fromkeys((*below, *super().names(), *self.mounted)))

    def link(self, name: str, node: VNode) -> None:
        self._system.copy_entry_up(node)
        super().link(name, node)

    def unlink(self, name: str, node: VNode) -> None:
        self._system.copy_entry_up(node)
        super().unlink(name, node)

    def rename(self, name: str, node: VNode, target: Entry) -> None:
        """Rename an entry. A directory of the image gives EXDEV, as in overlayfs without `redirect_dir`.

        Programs such as mv then copy the directory instead.
        """
        if name in self.mounted:
            raise Errno(EBUSY)
        is_in_layer = self.device == self._system.device
        if isinstance(node, LayerDirectory) and isinstance(node.original, InImage) and is_in_layer:
            raise Errno(EXDEV)
        for moved in (*_tree(node), target.node):
            self._system.copy_entry_up(moved)
        super().rename(name, node, target)

    def exchange(self, name: str, other: Entry) -> None:
        for node in (self.lookup(name), other.node):
            if node is not None and node.device != self.device:
                raise Errno(EBUSY)  # a mount point
            self._system.copy_entry_up(node)
        super().exchange(name, other)


def _tree(node: VNode | None) -> Iterator[VNode | None]:
    yield node
    if isinstance(node, LayerDirectory):
        for name in node.names():
            yield from _tree(node.lookup(name))
