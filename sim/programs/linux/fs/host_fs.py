"""Host directories, mounted read-only. Only a file's name, mode and content are visible to programs."""

import hashlib
import os
import stat
from collections.abc import Collection, Iterator
from contextlib import contextmanager
from errno import ESTALE
from functools import cached_property, lru_cache
from posix import listdir, lstat, pread, readlink  # during a run, the functions of `os` are wrapped by the guard

from sim.programs.linux.calls import Errno
from sim.programs.linux.fs import bytecode
from sim.programs.linux.fs.vfs import ROOT, Attributes, Directory, Regular, VNode
from sim.programs.linux.real_files import RealFiles
from sim.world.units import SECOND

_DEVICE = 2
_PYCACHE = "__pycache__"
MODIFIED_NS = 1_735_689_600 * SECOND  # a year before every simulation begins


class HostFile(Regular):
    """A regular file of the host. The simulator keeps it open while a program does.

    `path` is where the node sees it, or empty if the run's record need not list it.
    """

    def __init__(self, number: int, attributes: Attributes, real: str, path: str, files: RealFiles) -> None:
        super().__init__(number, attributes)
        self._real = files.substitute(real)
        self._path = path
        self._files = files
        self._fd = -1
        self._open_count = 0

    @cached_property
    def _info(self) -> os.stat_result:
        try:
            return lstat(self._real)
        except OSError:  # it has just been removed on the host
            raise Errno(ESTALE) from None

    def size(self) -> int:
        return self._info.st_size

    def on_open(self) -> None:
        if not self._open_count:
            self._fd = self._files.read_only(self._real)
            self._files.note_use(self._path, self._real)
        self._open_count += 1

    def on_close(self) -> None:
        self._open_count -= 1
        if not self._open_count:
            self._files.release(self._fd)

    def read(self, offset: int, size: int) -> bytes:
        with self.mappable(stores=False) as fd:
            return pread(fd, min(size, self.size() - offset), offset) if offset < self.size() else b""

    @contextmanager
    def mappable(self, *, stores: bool) -> Iterator[int]:
        self.on_open()
        try:
            yield self._fd
        finally:
            self.on_close()

    def sha256(self) -> str:
        return _sha256(self._real, self._info.st_size, self._info.st_mtime_ns)


@lru_cache(maxsize=256)
def _sha256(path: str, *_version: int) -> str:
    with open(path, "rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


class HostDirectory(Directory):
    """A directory of the host. At any depth below it, the names in `hidden` do not exist."""

    real: str
    files: RealFiles
    hidden: Collection[str]
    children: dict[str, VNode | None]
    mounted: tuple[str, ...] = ()
    """The names of the children that do not come from the host."""

    def lookup(self, name: str) -> VNode | None:
        if name == _PYCACHE and name not in self.children and any(one.endswith(".py") for one in self.names()):
            self.children[name] = BytecodeDirectory(self)
        if name not in self.children:
            real = os.path.join(self.real, name)
            self.children[name] = None if name in self.hidden else host_node(real, self, name, self.files, self.hidden)
        return self.children[name]

    def names(self) -> list[str]:
        self.files.note_use(self.path, self.real)
        try:
            names = [name for name in listdir(self.real) if name not in self.hidden]
        except OSError:
            return []
        if _PYCACHE in names and any(name.endswith(".py") for name in names):
            names.remove(_PYCACHE)  # it appears on the host when anyone imports a module there
        return [*names, *(name for name in self.mounted if name not in names)]


class BytecodeDirectory(Directory):
    """The `__pycache__` of a directory with Python modules.
    It provides each module's bytecode, but lists no entries.
    """

    def __init__(self, sources: HostDirectory) -> None:
        super().__init__(sources.number + 1, sources.attributes, sources, _PYCACHE)
        _mark_as_of_host(self)
        self._sources = sources

    def lookup(self, name: str) -> VNode | None:
        sources = self._sources
        real = None if _PYCACHE in sources.hidden else os.path.join(sources.real, _PYCACHE, name)
        if name.endswith(bytecode.SUFFIX):
            module = name.removesuffix(bytecode.SUFFIX) + ".py"
            source = os.path.join(sources.real, module)
            real = bytecode.bytecode_of(source, os.path.join(sources.path, module), real)
            if real is not None:
                sources.files.paths_read[source] = None
                sources.files.note_use(os.path.join(sources.path, module), source)
        return None if real is None else host_node(real, self, name, sources.files)

    def names(self) -> list[str]:
        return []


def number_of(path: str) -> int:
    """Return an inode number that is the same on every host."""
    return int.from_bytes(hashlib.blake2b(os.fsencode(path), digest_size=6).digest(), "little")


def host_node(real: str, parent: Directory, name: str, files: RealFiles, hidden: Collection[str] = ()) -> VNode | None:
    """Return the file at the host path `real` as the entry `name` of `parent`. Devices and sockets are hidden."""
    try:
        info = lstat(real)
    except (OSError, ValueError):
        return None
    path = os.path.join(parent.path, name)
    number = number_of(path)
    # CPython compiles a module again unless the time of its source is the one that its bytecode file names.
    modified = info.st_mtime_ns if name.endswith(".py") else MODIFIED_NS
    permissions = 0o755 if info.st_mode & 0o111 else 0o644
    attributes = Attributes(stat.S_IFMT(info.st_mode) | permissions, modified, modified, modified)
    node: VNode
    if stat.S_ISDIR(info.st_mode):
        node = HostDirectory(number, attributes, parent, name)
        node.real = real
        node.files = files
        node.hidden = hidden
        node.children = {}
    elif stat.S_ISREG(info.st_mode):
        node = HostFile(number, attributes, real, "" if name.endswith(bytecode.SUFFIX) else path, files)
    elif stat.S_ISLNK(info.st_mode):
        attributes.target = readlink(real)
        node = VNode(number, attributes)
    else:
        return None
    _mark_as_of_host(node)
    return node


def _mark_as_of_host(node: VNode) -> None:
    node.device = _DEVICE
    node.attributes.owner = ROOT
    node.read_only = True
