"""Assembles the files that a container sees, as Docker does: its image, volumes, binds, /dev, /proc and /sys."""

import os
import stat
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from sim.programs.containers.options import Bind
from sim.programs.host import Unavailable
from sim.programs.linux.calls import Errno
from sim.programs.linux.command import CHANGED_BY_RUNS
from sim.programs.linux.credentials import CONTAINER_CAPABILITIES, Credentials
from sim.programs.linux.fs.generated import generate
from sim.programs.linux.fs.job_volumes import JobFolder
from sim.programs.linux.fs.layer_fs import LayerDirectory, LayeredFileSystem, OnHost, Original
from sim.programs.linux.fs.memory_fs import MemoryDirectory, MemoryFile
from sim.programs.linux.fs.proc_fs import proc_tree, sys_tree
from sim.programs.linux.fs.root_fs import add_entry, attach, dev_trees, network_texts
from sim.programs.linux.fs.vfs import ROOT, Attributes, Directory, Entry, VNode, walk

if TYPE_CHECKING:
    from sim.programs.linux.kernel import LinuxKernel

ENGINE = Credentials.of(0, 0, bounding=CONTAINER_CAPABILITIES)
_FIRST_DEVICE = 20


class ContainerRoot:
    """Mounts everything on the root of a layer, at each start. Binds get their content only if the layer `is_new`."""

    def __init__(self, kernel: "LinuxKernel", layer: LayeredFileSystem, *, is_new: bool, read_only: bool) -> None:
        self._kernel = kernel
        self._layer = layer
        self._is_new = is_new
        self._last_device = _FIRST_DEVICE
        if is_replaced := layer.lower.is_outdated:
            layer.lower.discard_layer(layer.disk.volume)
            layer.root.attributes = layer.root.original.attributes
        self.root = root = layer.root
        root.read_only = read_only
        root.mounted["proc"] = generate(partial(proc_tree, kernel), root, "proc")
        root.mounted["sys"] = generate(sys_tree(kernel), root, "sys")
        dev = self._mount_memory("/dev", 0o755)
        for path, tree in dev_trees(kernel).items():
            add_entry(dev, os.path.basename(path), tree)
        self._mount_memory("/dev/shm")
        etc = self.directory("/etc")
        if (is_new or is_replaced) and isinstance(etc, LayerDirectory):  # in Docker too, these can be removed
            etc.graft("mtab", Original(Attributes(stat.S_IFLNK | 0o777, target="/proc/mounts", owner=ROOT)))
            root.graft(".dockerenv", Original(Attributes(stat.S_IFREG | 0o755, owner=ROOT)))
        for name, text in network_texts(kernel).items():
            attach(etc, name, self._in_memory(text.encode(), Attributes(stat.S_IFREG | 0o644, owner=ROOT)))

    def mount(
        self,
        volumes: Sequence[str],
        tmpfs: Sequence[str],
        binds: Sequence[Bind],
        job_folder: Callable[[str], JobFolder],
    ) -> None:
        """Mount outer paths first. A volume starts with what the image has there, also inside a bound folder."""
        bound: Mapping[str, Bind] = {bind.target: bind for bind in binds}
        only_volumes = sorted(set(volumes).difference(bound, tmpfs))
        in_image = {path: self.directory(path) for path in only_volumes if self._is_new}
        for path in sorted({*volumes, *tmpfs, *bound}, key=lambda path: (path.count("/"), path)):
            if path in bound and bound[path].from_job:
                self._copy_from_job(bound[path], job_folder)
            elif path in bound:
                self._bind(bound[path])
            elif path in tmpfs:
                self._mount_memory(path)
            else:
                directory, name, node, _ = self._place(path)
                first = in_image.get(path, node)
                if not isinstance(directory, LayerDirectory):
                    raise Unavailable(
                        f"the volume {path} is in memory, below {directory.path}; move it, or list it under `tmpfs`"
                    )
                if first is not node and isinstance(first, LayerDirectory):
                    first.original.seen.clear()
                    directory.graft(name, first.original)
                self._mark(self.directory(path), path, read_only=False)

    def directory(self, path: str) -> Directory:
        """Return the directory at a path. Create any missing directories."""
        directory, name, node, _ = self._place(path)
        if node is None:
            attributes = Attributes(stat.S_IFDIR | 0o755, owner=ROOT)
            if isinstance(directory, LayerDirectory):
                directory.graft(name, Original(attributes))
            elif isinstance(directory, MemoryDirectory):
                directory.create(name, attributes)
            node = directory.lookup(name)
        if not isinstance(node, Directory):
            raise Unavailable(f"{path} is not a directory in the container, and cannot be created there")
        return node

    def _place(self, path: str) -> Entry:
        parent = self.root if path.rfind("/") < 1 else self.directory(os.path.dirname(path))
        try:
            return walk(self.root, parent, os.path.basename(path) or ".", ENGINE)
        except Errno as error:
            raise Unavailable(f"cannot reach {path} in the container: {os.strerror(error.code)}") from None

    def _mark(self, node: VNode, path: str, *, read_only: bool, kind: str = "ext4") -> None:
        """Make a node a mount point. Some directories below it may have been looked up already."""
        self._last_device += 1
        known = (one for one in self._layer.nodes.values() if isinstance(one, Directory) and one.device == node.device)
        for one in (node, *(one for one in known if node in one.lineage())):
            one.device = self._last_device
            one.read_only = read_only
        self._kernel.mount_points[path] = kind
        self._layer.lower.mounts.add(self._place(path).path)

    def _mount_memory(self, path: str, mode: int = 0o1777) -> MemoryDirectory:
        directory, name, _, _ = self._place(path)
        node = MemoryDirectory(self._kernel, Attributes(stat.S_IFDIR | mode, owner=ROOT), directory, name)
        self._mark(node, path, read_only=False, kind="tmpfs")
        attach(directory, name, node)
        return node

    def _in_memory(self, data: bytes, attributes: Attributes) -> MemoryFile:
        file = MemoryFile(self._kernel, attributes)
        file.write(0, data)
        return file

    def _copy_from_job(self, bind: Bind, job_folder: Callable[[str], JobFolder]) -> None:
        directory, name, _, _ = self._place(bind.target)
        if not isinstance(directory, LayerDirectory):
            raise Unavailable(f"the shared volume {bind.target} is in memory; expected another path")
        if self._is_new:
            folder = job_folder(bind.from_job)
            directory.graft(name, top := folder.top())
            folder.fill(top, self._layer.lower, directory.prefix + name)
        self._mark(self.directory(bind.target), bind.target, read_only=bind.read_only)

    def _bind(self, bind: Bind) -> None:
        directory, name, node, _ = self._place(bind.target)
        original = _original_of(bind)
        is_folder = stat.S_ISDIR(original.attributes.mode)
        if node is not None and isinstance(node, Directory) != is_folder:
            found, expected = ("a folder, or missing", "a file") if is_folder else ("a file", "a folder")
            raise Unavailable(f"the source of {bind.target} is {found}; expected {expected}, as in the image")
        if bind.source == os.devnull:  # the usual way to hide a file of the image
            attach(directory, name, self._place(os.devnull).existing())
            return
        if isinstance(directory, LayerDirectory):
            directory.mounted.pop(name, None)
            if self._is_new:
                directory.graft(name, original).fill(bind.text.encode())
        elif is_folder:
            raise Unavailable(f"the bound folder {bind.target} is in memory; expected another path")
        else:  # as for a secret when /run is a tmpfs
            data = Path(original.real).read_bytes() if original.real else bind.text.encode()
            attach(directory, name, self._in_memory(data, original.attributes))
        if (node := directory.lookup(name)) is not None:
            self._mark(node, bind.target, read_only=bind.read_only)


def _original_of(bind: Bind) -> Original:
    """Return the source of a bind mount. As in Docker, a missing source is an empty directory."""
    if os.path.exists(bind.source):
        original: Original = OnHost(os.path.realpath(bind.source), CHANGED_BY_RUNS)
    elif bind.source:
        original = Original(Attributes(stat.S_IFDIR | 0o755))
    else:
        original = Original(Attributes(stat.S_IFREG | (0o755 if bind.text.startswith("#!") else 0o644)))
    original.attributes.owner = bind.owner
    if bind.mode is not None:
        original.attributes.mode = stat.S_IFMT(original.attributes.mode) | bind.mode
    return original
