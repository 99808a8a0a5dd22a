"""The code that all file systems of a node share: inodes and path resolution. See path_resolution(7)."""

import hashlib
import os
import stat
from collections.abc import Callable
from contextlib import AbstractContextManager
from dataclasses import dataclass
from errno import EACCES, EISDIR, ELOOP, ENAMETOOLONG, ENODEV, ENOENT, ENOTDIR, EROFS
from functools import cached_property
from typing import TYPE_CHECKING, Final, NamedTuple

from sim.programs.abi.files import Stat
from sim.programs.abi.time import Timespec
from sim.programs.linux.calls import Blocking, Errno
from sim.programs.linux.credentials import CAP_DAC_OVERRIDE, CAP_FOWNER, Credentials
from sim.programs.linux.tasks import Thread, WaitQueue, wake_all
from sim.programs.linux.x86_64.abi import PAGE
from sim.programs.machine.locks import Locks
from sim.world.disk.inode import SECTOR

if TYPE_CHECKING:
    from sim.programs.linux.descriptors import File
    from sim.programs.linux.fs.files import StoredFile
    from sim.programs.linux.fs.inotify import InodeWatch
    from sim.programs.machine.durability import ErrorCursor

AT_FDCWD: Final = -100
AT_SYMLINK_NOFOLLOW: Final = 0x100
AT_REMOVEDIR: Final = 0x200
AT_SYMLINK_FOLLOW: Final = 0x400
AT_NO_AUTOMOUNT: Final = 0x800
AT_EMPTY_PATH: Final = 0x1000
ROOT: Final = (0, 0)
NAME_MAX: Final = 255
# Linux's MAXSYMLINKS, which applies to the whole path.
_LINKS_FOLLOWED_MAX = 40


@dataclass(slots=True)
class Attributes:
    """An inode's metadata. Times are ns since 1970, and `target` is the target of a symbolic link."""

    mode: int
    atime: int = 0
    mtime: int = 0
    ctime: int = 0
    target: str = ""
    number: int = 0
    """The inode number, if this file on the disk reuses the number of a deleted file."""
    owner: tuple[int, int] | None = None
    """The user and the group. With None, the inode belongs to whoever uses it."""


class VNode:
    """An inode of any file system, or of a pipe or a socket."""

    device = 1
    """Identifies the file system."""
    links = 1
    block_size = PAGE
    read_only = False
    is_on_disk = False
    watches: "tuple[InodeWatch, ...]" = ()
    opener: "Callable[[int], File] | None" = None
    """For a device or an anonymous pipe: the function that opens it with the given flags."""

    def __init__(self, number: int, attributes: Attributes) -> None:
        self.number = number
        self.attributes = attributes
        self.open_files: dict[StoredFile, None] = {}

    @cached_property
    def locks(self) -> Locks:
        return Locks(lambda: wake_all(self.lock_waiters))

    @cached_property
    def lock_waiters(self) -> WaitQueue:
        return {}

    @property
    def kind(self) -> int:
        return stat.S_IFMT(self.attributes.mode)

    def size(self) -> int:
        return len(os.fsencode(self.attributes.target))

    def owner(self, caller: Credentials) -> tuple[int, int]:
        """Return the user and the group."""
        return self.attributes.owner or (caller.user.files, caller.group.files)

    def obeys(self, caller: Credentials) -> bool:
        """Return whether the caller has the owner's rights, such as the right to change the mode.

        Linux: fs/inode.c:inode_owner_or_capable.
        """
        return self.owner(caller)[0] == caller.user.files or bool(caller.effective & CAP_FOWNER)

    def permits(self, caller: Credentials, access: int) -> bool:
        """Return whether the caller has `access`, a mask of R_OK, W_OK and X_OK.

        Only the first matching class (owner, group, others) counts. Even with CAP_DAC_OVERRIDE, a file can be executed
        only if it has an execute bit. Linux: fs/namei.c:generic_permission.
        """
        mode = self.attributes.mode
        if caller.effective & CAP_DAC_OVERRIDE:
            return not access & os.X_OK or bool(mode & 0o111) or stat.S_ISDIR(mode)
        user, group = self.owner(caller)
        shift = 6 if user == caller.user.files else 3 if caller.is_in_group(group) else 0
        return mode >> shift & access == access

    def require(self, caller: Credentials, access: int) -> None:
        if access & os.W_OK and self.read_only:
            raise Errno(EROFS)
        if not self.permits(caller, access):
            raise Errno(EACCES)

    def touch(self, now: int) -> None:
        self.attributes.mtime = self.attributes.ctime = now

    def used_bytes(self) -> int:
        return -(-self.size() // PAGE) * PAGE

    def stat(self, caller: Credentials) -> Stat:
        own = self.attributes
        return Stat(
            self.device, self.number, self.links, own.mode, *self.owner(caller), 0, self.size(), self.block_size,
            self.used_bytes() // SECTOR, *map(Timespec.from_ns, (own.atime, own.mtime, own.ctime)),
        )  # fmt: skip

    def sync(self, thread: Thread, span: range | None = None) -> Blocking[bool]:
        """Make the inode durable, or only a `span` of its bytes. Return True if the sync failed."""
        yield from ()
        return False

    def error_cursor(self) -> "ErrorCursor | None":
        """Return the cursor with which a newly opened file detects failed syncs, like Linux's `f_wb_err`."""
        return None

    def space(self) -> tuple[int, int, int]:
        """Return the file system's type, as in statfs(2), and its used and free bytes."""
        return 0x0102_1994, 1 << 20, 2 << 30  # tmpfs

    def on_open(self) -> None:
        """Count an open file."""

    def on_append(self) -> None:
        """Record a write with O_APPEND."""

    def on_close(self) -> None:
        """Undo `on_open`."""


class Regular(VNode):
    """A regular file."""

    def read(self, offset: int, size: int) -> bytes:
        raise NotImplementedError

    def write(self, offset: int, data: bytes) -> int:
        raise Errno(EROFS)

    def truncate(self, size: int) -> None:
        raise Errno(EROFS)

    def punch_hole(self, start: int, end: int) -> None:
        """Make a range read as zeros, and free its space."""
        raise Errno(EROFS)

    def allocate(self, start: int, end: int, *, keep_size: bool) -> None:
        """Reserve the space for a range."""
        if end > self.size() and not keep_size:
            self.truncate(end)

    def mappable(self, *, stores: bool) -> AbstractContextManager[int]:
        """Provide a real descriptor with the content. With `stores`, programs may change the file through it."""
        raise Errno(ENODEV)

    def sha256(self) -> str:
        return hashlib.sha256(self.read(0, self.size())).hexdigest()


class Directory(VNode):
    """A directory. Callers of the methods that modify it must check permissions and the other POSIX rules."""

    links = 2

    def __init__(self, number: int, attributes: Attributes, parent: "Directory | None", name: str) -> None:
        super().__init__(number, attributes)
        self.parent = parent or self
        self.name = name

    @property
    def path(self) -> str:
        return "/" + "/".join(directory.name for directory in self.lineage()[1:])

    def lineage(self) -> "list[Directory]":
        """Return the directories from the root to this one."""
        line = [self]
        while line[-1].parent is not line[-1]:
            line.append(line[-1].parent)
        return line[::-1]

    def size(self) -> int:
        return PAGE

    def lookup(self, name: str) -> VNode | None:
        raise NotImplementedError

    def names(self) -> list[str]:
        raise NotImplementedError

    def create(self, name: str, attributes: Attributes) -> VNode:
        raise Errno(EROFS)

    def link(self, name: str, node: VNode) -> None:
        raise Errno(EROFS)

    def unlink(self, name: str, node: VNode) -> None:
        raise Errno(EROFS)

    def rename(self, name: str, node: VNode, target: "Entry") -> None:
        """Move an inode within the file system, and atomically replace any existing target."""
        raise Errno(EROFS)

    def exchange(self, name: str, other: "Entry") -> None:
        """Swap two nodes of the same file system in one step. Neither is a directory."""
        raise Errno(EROFS)


class Entry(NamedTuple):
    """The directory entry that a path refers to. `node` is None if the entry does not exist."""

    directory: Directory
    name: str
    node: VNode | None
    wants_directory: bool = False
    """Whether the path ended in a slash."""

    @property
    def path(self) -> str:
        return self.node.path if isinstance(self.node, Directory) else os.path.join(self.directory.path, self.name)

    def existing(self) -> VNode:
        if self.node is None:
            raise Errno(ENOENT)
        if self.wants_directory and not isinstance(self.node, Directory):
            raise Errno(ENOTDIR)
        return self.node


class MagicLink(VNode):
    """A link in /proc/PID/fd. It resolves to its inode even if that inode has no name; see symlink(7)."""

    def __init__(self, number: int, target: str, destination: VNode) -> None:
        super().__init__(number, Attributes(stat.S_IFLNK | 0o700, target=target))
        self.destination = destination


def read_path(thread: Thread, address: int) -> str:
    return os.fsdecode(thread.read_string(address))


def resolve(thread: Thread, path: str, fd: int = AT_FDCWD, *, follow: bool = True, creates_file: bool = False) -> Entry:
    """Resolve a path relative to the directory `fd`. `follow` says whether to follow a final symbolic link."""
    if not path:
        raise Errno(ENOENT)
    start = thread.process.cwd if fd == AT_FDCWD or path[0] == "/" else thread.file(fd, path_suffices=True).node
    return walk(thread.kernel.root, start, path, thread.credentials, follow=follow, creates_file=creates_file)


def walk(
    root: Directory, start: VNode, path: str, caller: Credentials, *, follow: bool = True, creates_file: bool = False
) -> Entry:
    """Resolve a path one component at a time. Linux: fs/namei.c:link_path_walk."""
    directory = root if path[0] == "/" else _as_directory(start)
    remaining = _components(path)
    wants_directory = path.endswith("/")
    followed = 0
    while True:
        name = remaining.pop()
        # O_CREAT with a trailing slash fails whether or not the name exists. Linux: fs/namei.c:open_last_lookups.
        if creates_file and wants_directory and not remaining and name not in (".", ".."):
            raise Errno(EISDIR)
        node = _lookup(caller, directory, name)
        if node is not None and node.kind == stat.S_IFLNK and (remaining or follow):
            followed += 1
            if followed > _LINKS_FOLLOWED_MAX:
                raise Errno(ELOOP)
            if not isinstance(node, MagicLink):
                target = node.attributes.target
                wants_directory |= not remaining and target.endswith("/")
                remaining += _components(target)
                directory = root if target[0] == "/" else directory
                continue
            node = node.destination
        if not remaining:
            return Entry(directory, name, node, wants_directory)
        directory = _as_directory(node)


def _components(path: str) -> list[str]:
    """Return the names in a path, the last one first."""
    return [name for name in reversed(path.split("/")) if name] or ["."]


def _lookup(caller: Credentials, directory: Directory, name: str) -> VNode | None:
    if ~directory.attributes.mode & 0o111 and not directory.permits(caller, os.X_OK):
        raise Errno(EACCES)
    if name in (".", ".."):
        return directory if name == "." else directory.parent
    if len(name) > NAME_MAX // 4 and len(os.fsencode(name)) > NAME_MAX:
        raise Errno(ENAMETOOLONG)
    return directory.lookup(name) if directory.links else None


def _as_directory(node: VNode | None) -> Directory:
    if not isinstance(node, Directory):
        raise Errno(ENOENT if node is None else ENOTDIR)
    return node


def find_entry(thread: Thread, fd: int, address: int, flags: int = 0) -> Entry:
    """Return the entry that the arguments of a call such as fstatat refer to. The entry may not exist.

    A trailing slash forces a final symbolic link to be followed, even with AT_SYMLINK_NOFOLLOW.
    """
    path = read_path(thread, address) if address or not flags & AT_EMPTY_PATH else ""
    if path or not flags & AT_EMPTY_PATH:
        return resolve(thread, path, fd, follow=not flags & AT_SYMLINK_NOFOLLOW or path.endswith("/"))
    if fd == AT_FDCWD:
        return Entry(thread.process.cwd, ".", thread.process.cwd)
    return entry_of(thread.file(fd, path_suffices=True))


def find(thread: Thread, fd: int, address: int, flags: int = 0) -> VNode:
    return find_entry(thread, fd, address, flags).existing()


def entry_of(file: "File") -> Entry:
    """Return the entry by which a file was opened. For a pipe or a socket, the name is empty."""
    return next((one.entry for one in file.node.open_files if one is file), Entry(file.kernel.root, "", file.node))
