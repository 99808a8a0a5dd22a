"""Assembles the files that a program sees: the host's software, /data, /tmp, /dev, /etc, and a small /proc and /sys."""

import os
import re
import stat
import zlib
from collections.abc import Mapping, Sequence
from functools import partial
from typing import TYPE_CHECKING, Final

from sim.programs.host import Unavailable
from sim.programs.linux.command import APP, Mount
from sim.programs.linux.credentials import USER
from sim.programs.linux.descriptors import File, Full, Null, Random, Zero
from sim.programs.linux.fs.generated import GeneratedFile, Link, Tree, generate
from sim.programs.linux.fs.host_fs import HostDirectory, host_node
from sim.programs.linux.fs.layer_fs import LayerDirectory, LayeredFileSystem
from sim.programs.linux.fs.memory_fs import MemoryDirectory
from sim.programs.linux.fs.proc_fs import mounts_text, proc_tree, sys_tree
from sim.programs.linux.fs.vfs import ROOT, Attributes, Directory, VNode
from sim.programs.machine.addresses import IPV6_LOOPBACK, LOOKUP_ATTEMPTS, LOOKUP_TIMEOUT_S, LOOPBACK, NAME_SERVER
from sim.programs.promises.assertion_file import ASSERTION_FILE

if TYPE_CHECKING:
    from sim.programs.linux.kernel import LinuxKernel

DATA: Final = "/data"
"""Where the simulated disk is mounted. It is the working directory and the home of every program."""
USER_NAME: Final = "sim"

_SOFTWARE = (
    "/bin", "/lib", "/lib64", "/opt", "/sbin", "/usr", "/nix/store", "/etc/alternatives", "/etc/ld.so.cache",
    "/etc/mime.types", "/etc/os-release", "/etc/pki", "/etc/protocols", "/etc/services", "/etc/ssl/certs",
    "/etc/ssl/openssl.cnf",
)  # fmt: skip
_RUNTIME_SETTINGS = re.compile(r"(java|python)[\w.-]*")  # folders in /etc that Debian's runtimes link to
_WRITABLE = ("/tmp", "/var/tmp", "/run", "/dev/shm")
_DEVICES: Mapping[str, type[File]] = {"null": Null, "zero": Zero, "full": Full, "random": Random, "urandom": Random}


def build_root(
    kernel: "LinuxKernel", mounts: Sequence[Mount], volumes: Sequence[str] = (), tmpfs: Sequence[str] = ()
) -> tuple[Directory, Directory]:
    """Return the root directory and /data. `volumes` are also stored on the disk, and `tmpfs` in memory."""
    root = MemoryDirectory(kernel, Attributes(stat.S_IFDIR | 0o755, owner=ROOT), None, "")
    root.read_only = True
    kernel.mount_points = {DATA: "ext4", **dict.fromkeys(_WRITABLE, "tmpfs")}
    for device, path in enumerate(_WRITABLE, 10):
        scratch = _make_directories(root, path)
        assert scratch is not None
        scratch.read_only, scratch.device, scratch.attributes.mode = False, device, stat.S_IFDIR | 0o1777
    data = root.entries[DATA[1:]] = kernel.disk.mount(root, DATA[1:])
    root.entries |= {
        name: generate(tree, root, name)
        for name, tree in (("proc", partial(proc_tree, kernel)), ("sys", sys_tree(kernel)))
    }
    for path, tree in {**_etc(kernel), **dev_trees(kernel), "/var/run": Link("/run")}.items():
        directory = _make_directories(root, os.path.dirname(path))
        assert directory is not None
        add_entry(directory, os.path.basename(path), tree)
    for mount in (*_software_of_host(kernel), *sorted(mounts)):
        folder, name = os.path.split(mount.path)
        directory = _make_directories(root, folder) if os.path.lexists(mount.real) else None
        if directory is not None and name and name not in directory.entries:
            node = host_node(mount.real, directory, name, kernel.real_files, mount.hidden)
            directory.entries |= {} if node is None else {name: node}
        elif mount.path.startswith(APP + "/"):
            _show_in_app(root, mount.path.split("/")[2])
    if isinstance(kernel.disk, LayeredFileSystem):
        kernel.disk.root.read_only = True
        _show_image(kernel.disk.root, root)
    for device, path in enumerate(sorted({*volumes, *tmpfs}), 20):
        parent, name = _parent_of_mount(kernel, root, path), os.path.basename(path)
        if path in volumes:
            mounted: Directory = kernel.disk.mount(parent, name, path + "/")
        else:
            mounted = MemoryDirectory(kernel, Attributes(stat.S_IFDIR | 0o1777), parent, name)
            mounted.device = device
        attach(parent, name, mounted)
        kernel.mount_points[path] = "ext4" if path in volumes else "tmpfs"
    return root, data


def add_entry(directory: MemoryDirectory, name: str, tree: Tree) -> None:
    node = directory.entries[name] = generate(tree, directory, name)
    if isinstance(node, Directory):
        node.parent, node.name = directory, name


def _software_of_host(kernel: "LinuxKernel") -> list[Mount]:
    runtimes = (f"/etc/{name}" for name in sorted(os.listdir("/etc")) if _RUNTIME_SETTINGS.fullmatch(name))
    return [] if kernel.is_container else [Mount(path, path) for path in (*_SOFTWARE, *runtimes)]


def _show_image(source: Directory, target: MemoryDirectory) -> None:
    """Add the files of an image, in place of the host's software, wherever the node has none of its own."""
    for name in source.names():
        node = source.lookup(name)
        own = node and target.entries.setdefault(name, node)
        if isinstance(node, Directory) and isinstance(own, MemoryDirectory) and own.read_only:
            _show_image(node, own)


def _parent_of_mount(kernel: "LinuxKernel", root: MemoryDirectory, path: str) -> Directory:
    """Return the directory above `path`, after making those that are missing, also among the host's folders."""
    directory: Directory = root
    for name in path.split("/")[1:-1]:
        child = directory.lookup(name)
        if child is None:
            child = MemoryDirectory(kernel, Attributes(stat.S_IFDIR | 0o755), directory, name)
            child.attributes.owner = ROOT if directory.read_only else None
            child.read_only, child.device = directory.read_only, directory.device
            attach(directory, name, child)
        if not isinstance(child, MemoryDirectory | HostDirectory | LayerDirectory):
            found = os.path.join(directory.path, name)
            link = f"; it is a link to {child.attributes.target}" if child.attributes.target else ""
            raise Unavailable(f"cannot mount {path}, because {found} is not a plain directory{link}")
        directory = child
    return directory


def attach(parent: Directory, name: str, node: VNode) -> None:
    if isinstance(parent, HostDirectory):
        parent.children[name] = node
        parent.mounted = (*parent.mounted, name)
    elif isinstance(parent, LayerDirectory):
        parent.mounted[name] = node
    elif isinstance(parent, MemoryDirectory):
        parent.entries[name] = node
    else:
        raise Unavailable(f"nothing can be mounted in {parent.path}")


def _show_in_app(root: MemoryDirectory, name: str) -> None:
    """Add an entry of the host's own /app, where a container often has its virtual environment, to that of the node."""
    app = root.entries[APP[1:]]
    if isinstance(app, HostDirectory) and app.lookup(name) is None:
        app.children[name] = host_node(os.path.join(APP, name), app, name, app.files)


def _make_directories(root: MemoryDirectory, path: str) -> MemoryDirectory | None:
    """Return the directory at `path`, or None if another file system is mounted above it."""
    directory = root
    for name in filter(None, path.split("/")):
        child = directory.entries.get(name)
        if child is None:
            child = directory.create(name, Attributes(stat.S_IFDIR | 0o755, owner=ROOT))
            child.read_only = True
        if not isinstance(child, MemoryDirectory):
            return None
        directory = child
    return directory


class AssertionFile(GeneratedFile):
    """The output file of the Antithesis SDKs. It is not a device, because some SDKs truncate it or change its mode."""

    block_size = 1  # the C++ SDK never flushes, and glibc takes this for the size of its buffer

    def __init__(self, kernel: "LinuxKernel") -> None:
        super().__init__(zlib.crc32(ASSERTION_FILE.encode()), Attributes(stat.S_IFREG | 0o666))
        self._kernel = kernel

    def write(self, offset: int, data: bytes) -> int:
        assert self._kernel.current is not None
        self._kernel.observer.on_assertions(self._kernel.current.process.pid, data)
        return len(data)

    def truncate(self, size: int) -> None:
        pass


def network_texts(kernel: "LinuxKernel") -> dict[str, str]:
    """Return the files in /etc that a container gets too."""
    return {
        "hosts": f"{LOOPBACK} localhost\n{IPV6_LOOPBACK} ip6-localhost\n{kernel.machine.address} {kernel.host}\n",
        "hostname": kernel.host + "\n",
        "resolv.conf": f"nameserver {NAME_SERVER}\noptions timeout:{LOOKUP_TIMEOUT_S} attempts:{LOOKUP_ATTEMPTS}\n",
    }


def _etc(kernel: "LinuxKernel") -> dict[str, Tree]:
    texts = {
        **network_texts(kernel),
        "host.conf": "multi on\n",
        "nsswitch.conf": "passwd: files\ngroup: files\nhosts: files dns\nservices: files\nprotocols: files\n",
        "passwd": f"root:x:0:0:root:/root:/bin/sh\n{USER_NAME}:x:{USER}:{USER}::{DATA}:/bin/sh\n",
        "group": f"root:x:0:\n{USER_NAME}:x:{USER}:\n",
        "mtab": mounts_text(kernel),
    }
    return {f"/etc/{name}": text for name, text in texts.items()}


def dev_trees(kernel: "LinuxKernel") -> dict[str, Tree]:
    trees: dict[str, Tree] = {"/dev/fd": Link("/proc/self/fd"), ASSERTION_FILE: AssertionFile(kernel)}
    trees |= {f"/dev/{name}": Link(f"/proc/self/fd/{fd}") for fd, name in enumerate(("stdin", "stdout", "stderr"))}
    trees |= kernel.extra_files
    for name, kind in _DEVICES.items():
        trees[f"/dev/{name}"] = node = VNode(kernel.next_serial(), Attributes(stat.S_IFCHR | 0o666, owner=ROOT))
        node.opener = partial(kind, kernel, node)
    return trees
