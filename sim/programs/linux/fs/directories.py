"""The system calls on file names and attributes: stat, mkdir, link, unlink, rename, chmod and related calls."""

import os
import stat
import zlib
from errno import (
    EBUSY,
    EEXIST,
    EINVAL,
    EISDIR,
    ENOENT,
    ENOTDIR,
    ENOTEMPTY,
    EOPNOTSUPP,
    EPERM,
    ERANGE,
    EROFS,
    EXDEV,
)
from functools import partial
from typing import TYPE_CHECKING

from sim.programs.abi.files import Dirent, Statfs
from sim.programs.abi.time import Timespec, Timeval
from sim.programs.linux.calls import Errno, Int, Unsupported, check_flags, register, system_call
from sim.programs.linux.credentials import CAP_CHOWN, CAP_FSETID, CAP_SYS_CHROOT
from sim.programs.linux.fs import inotify, vfs
from sim.programs.linux.fs.vfs import (
    AT_EMPTY_PATH,
    AT_FDCWD,
    AT_NO_AUTOMOUNT,
    AT_REMOVEDIR,
    AT_SYMLINK_FOLLOW,
    AT_SYMLINK_NOFOLLOW,
    NAME_MAX,
    Attributes,
    Directory,
    Entry,
    VNode,
)
from sim.programs.linux.tasks import Thread
from sim.programs.linux.x86_64.abi import PAGE
from sim.world.units import SECOND

if TYPE_CHECKING:
    from sim.programs.linux.fs.files import StoredFile

_AT_EACCESS = 0x200
_RENAME_NOREPLACE = 1
_RENAME_EXCHANGE = 2
_UTIME_NOW = (1 << 30) - 1
_UTIME_OMIT = (1 << 30) - 2
_ST_VALID = 0x20  # says that `f_flags` is filled in
_DIRENT_NAME_OFFSET = sum(Dirent.fields["d_type"])
_DOTS = (".", "..")


def _place(thread: Thread, fd: int, address: int) -> Entry:
    return vfs.resolve(thread, vfs.read_path(thread, address), fd, follow=False)


def _before_change(thread: Thread, directory: Directory) -> None:
    """Check that the directory's entries may be changed. A removed directory accepts no new entries.

    Linux: fs/namei.c:may_create.
    """
    if not directory.links:
        raise Errno(ENOENT)
    directory.require(thread.credentials, os.W_OK | os.X_OK)


def _after_change(thread: Thread, node: VNode, *directories: Directory) -> int:
    node.attributes.ctime = now = thread.kernel.clock.realtime()
    for directory in directories:
        directory.touch(now)
    return 0


# Creating.


def create(thread: Thread, entry: Entry, mode: int, target: str = "") -> VNode:
    if entry.node is not None:
        raise Errno(EEXIST)
    if entry.wants_directory and not stat.S_ISDIR(mode):
        raise Errno(ENOENT)
    _before_change(thread, entry.directory)
    now = thread.kernel.clock.realtime()
    # The umask does not apply to a symbolic link, whose mode is always 0777; see symlink(7).
    mode = mode if target else mode & ~thread.process.umask
    caller = thread.credentials
    group = caller.group.files
    # In a set-group-ID directory, new files inherit the group, and new directories also inherit the bit. Linux:
    # fs/inode.c:inode_init_owner.
    if entry.directory.attributes.mode & stat.S_ISGID:
        _, group = entry.directory.owner(caller)
        mode |= stat.S_ISGID if stat.S_ISDIR(mode) else 0
    node = entry.directory.create(entry.name, Attributes(mode, now, now, now, target, owner=(caller.user.files, group)))
    entry.directory.touch(now)
    inotify.report_name(entry, node, inotify.IN_CREATE)
    return node


def make_node(thread: Thread, fd: int, path: str, mode: int, target: str = "") -> VNode:
    return create(thread, vfs.resolve(thread, path, fd, follow=False), mode, target)


@system_call
def sys_mkdirat(thread: Thread, fd: Int, address: int, mode: Int) -> int:
    create(thread, _place(thread, fd, address), stat.S_IFDIR | mode & 0o1777)
    return 0


@system_call
def sys_mknodat(thread: Thread, fd: Int, address: int, mode: Int) -> int:
    """Create a regular file, FIFO or socket file. The type 0 means a regular file. Linux: fs/namei.c:may_mknod."""
    kind = stat.S_IFMT(mode & 0xFFFF) or stat.S_IFREG
    if kind not in (stat.S_IFREG, stat.S_IFIFO, stat.S_IFSOCK):
        raise Errno(EPERM if kind in (stat.S_IFCHR, stat.S_IFBLK, stat.S_IFDIR) else EINVAL)
    create(thread, _place(thread, fd, address), kind | mode & 0o7777)
    return 0


@system_call
def sys_symlinkat(thread: Thread, target_address: int, fd: Int, address: int) -> int:
    target = vfs.read_path(thread, target_address)
    if not target:
        raise Errno(ENOENT)
    create(thread, _place(thread, fd, address), stat.S_IFLNK | 0o777, target)
    return 0


@system_call
def sys_linkat(thread: Thread, old_fd: Int, old: int, new_fd: Int, new: int, flags: Int) -> int:
    """Create a hard link. A directory or an already deleted file cannot be linked. Linux: fs/namei.c:vfs_link."""
    check_flags(flags, AT_SYMLINK_FOLLOW | AT_EMPTY_PATH)
    node = vfs.find(thread, old_fd, old, flags | (0 if flags & AT_SYMLINK_FOLLOW else AT_SYMLINK_NOFOLLOW))
    entry = _place(thread, new_fd, new)
    if entry.node is not None or entry.wants_directory:
        raise Errno(ENOENT if entry.node is None else EEXIST)
    if node.device != entry.directory.device:
        raise Errno(EXDEV)
    _before_change(thread, entry.directory)
    if isinstance(node, Directory) or not node.links:
        raise Errno(EPERM if node.links else ENOENT)
    entry.directory.link(entry.name, node)
    inotify.report_link_count(node)
    inotify.report_name(entry, node, inotify.IN_CREATE)
    return _after_change(thread, node, entry.directory)


# Removing and renaming.


def _check_removal(thread: Thread, entry: Entry, *, as_directory: bool) -> VNode:
    """Check that an entry may be removed or replaced. Linux: fs/namei.c:may_delete.

    In a sticky directory, only the owner of the file or of the directory may do so.
    """
    node = entry.existing()
    _before_change(thread, entry.directory)
    is_sticky = entry.directory.attributes.mode & stat.S_ISVTX
    if is_sticky and not (node.obeys(thread.credentials) or entry.directory.obeys(thread.credentials)):
        raise Errno(EPERM)
    if isinstance(node, Directory) != as_directory:
        raise Errno(ENOTDIR if as_directory else EISDIR)
    if node.device != entry.directory.device:
        raise Errno(EBUSY)  # a mount point
    return node


def _check_empty(node: VNode | None) -> None:
    if isinstance(node, Directory) and node.names():
        raise Errno(ENOTEMPTY)


def _opened_at(entry: Entry, node: VNode) -> "list[StoredFile]":
    """Return the open files that were opened by this name. A directory has only one name, so all its files match."""
    is_directory = isinstance(node, Directory)
    return [file for file in node.open_files if not file.is_deleted and (is_directory or file.entry[:2] == entry[:2])]


def _after_removal(entry: Entry, node: VNode) -> None:
    for file in _opened_at(entry, node):
        file.is_deleted = True
    inotify.report_if_gone(node)


@system_call
def sys_unlinkat(thread: Thread, fd: Int, address: int, flags: Int) -> int:
    check_flags(flags, AT_REMOVEDIR)
    entry = _place(thread, fd, address)
    if entry.name in _DOTS:
        # Linux: fs/namei.c:do_unlinkat and fs/namei.c:do_rmdir.
        raise Errno(EISDIR if not flags else EINVAL if entry.name == "." else ENOTEMPTY)
    node = _check_removal(thread, entry, as_directory=bool(flags))
    _check_empty(node)
    entry.directory.unlink(entry.name, node)
    if not flags:
        inotify.report_link_count(node)
    _after_removal(entry, node)
    inotify.report_name(entry, node, inotify.IN_DELETE)
    return _after_change(thread, node, entry.directory)


@system_call
def sys_renameat2(thread: Thread, old_fd: Int, old: int, new_fd: Int, new: int, flags: Int) -> int:
    """Rename a file. Programs can observe the order of the checks. Linux: fs/namei.c:do_renameat2."""
    if flags not in (0, _RENAME_NOREPLACE, _RENAME_EXCHANGE):
        raise Errno(EINVAL)
    source = _place(thread, old_fd, old)
    target = _place(thread, new_fd, new)
    if source.directory.device != target.directory.device:
        raise Errno(EXDEV)
    if flags == _RENAME_EXCHANGE:
        return _exchange(thread, source, target)
    if source.name in _DOTS or target.name in _DOTS:
        raise Errno(EEXIST if flags and source.name not in _DOTS else EBUSY)
    if source.node is not None and target.node is not None and flags:
        raise Errno(EEXIST)
    node = source.existing()
    is_directory = isinstance(node, Directory)
    if target.wants_directory and not is_directory:
        raise Errno(ENOTDIR)
    # A directory cannot move into its own subtree, and nothing can replace one of its own ancestors.
    if node in target.directory.lineage() or target.node in source.directory.lineage():
        raise Errno(EINVAL if node in target.directory.lineage() else ENOTEMPTY)
    # If both names are links to the same file, the call does nothing and both names remain; see rename(2).
    if node is target.node:
        return 0
    _check_removal(thread, source, as_directory=is_directory)
    _before_change(thread, target.directory)
    if target.node is not None:
        _check_empty(_check_removal(thread, target, as_directory=is_directory))
    source.directory.rename(source.name, node, target)
    return _after_move(thread, node, source, target)


def _exchange(thread: Thread, source: Entry, target: Entry) -> int:
    first = source.existing()
    second = target.existing()
    if isinstance(first, Directory) or isinstance(second, Directory):
        raise Unsupported("RENAME_EXCHANGE of a directory")
    if first is second:
        return 0
    _before_change(thread, source.directory)
    _before_change(thread, target.directory)
    source.directory.exchange(source.name, target)
    for node, old, new in ((first, source, target), (second, target, source)):
        _after_move(thread, node, old, new._replace(node=None))
    return 0


def _after_move(thread: Thread, node: VNode, source: Entry, target: Entry) -> int:
    for file in _opened_at(source, node):
        file.entry = target._replace(node=node)
    inotify.report_move(source, target, node, cookie=thread.kernel.next_serial())
    if target.node is not None:
        _after_removal(target, target.node)
    return _after_change(thread, node, source.directory, target.directory)


# Reading attributes and directories.


@system_call
def sys_newfstatat(thread: Thread, fd: Int, path: int, address: int, flags: Int) -> int:
    check_flags(flags, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH | AT_NO_AUTOMOUNT)
    thread.store(address, vfs.find(thread, fd, path, flags).stat(thread.credentials))
    return 0


@system_call
def sys_fstat(thread: Thread, fd: Int, address: int) -> int:
    thread.store(address, thread.file(fd, path_suffices=True).node.stat(thread.credentials))
    return 0


@system_call
def sys_faccessat2(thread: Thread, fd: Int, path: int, access: Int, flags: Int) -> int:
    check_flags(access, os.R_OK | os.W_OK | os.X_OK)
    check_flags(flags, _AT_EACCESS | AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH)
    caller = thread.credentials if flags & _AT_EACCESS else thread.credentials.as_real()
    vfs.find(thread, fd, path, flags).require(caller, access)
    return 0


@system_call
def sys_readlinkat(thread: Thread, fd: Int, path: int, address: int, size: Int) -> int:
    if size <= 0:
        raise Errno(EINVAL)
    target = vfs.find(
        thread, fd, path, AT_SYMLINK_NOFOLLOW | (0 if fd == AT_FDCWD else AT_EMPTY_PATH)
    ).attributes.target
    return thread.write(address, os.fsencode(target)[:size]) if target else -EINVAL


def _statfs(thread: Thread, node: VNode, address: int) -> int:
    kind, used, free = node.space()
    answer = Statfs(
        f_type=kind, f_bsize=PAGE, f_blocks=(used + free) // PAGE, f_bfree=free // PAGE, f_bavail=free // PAGE,
        f_files=1 << 24, f_ffree=1 << 23, f_fsid=node.device, f_namelen=NAME_MAX, f_frsize=PAGE,
        f_flags=_ST_VALID | node.read_only,
    )  # fmt: skip
    thread.store(address, answer)
    return 0


@system_call
def sys_statfs(thread: Thread, path: int, address: int) -> int:
    return _statfs(thread, vfs.find(thread, AT_FDCWD, path), address)


@system_call
def sys_fstatfs(thread: Thread, fd: Int, address: int) -> int:
    return _statfs(thread, thread.file(fd, path_suffices=True).node, address)


def listing(thread: Thread, directory: Directory) -> list[str]:
    """Return a directory's names in an order that depends on the seed.

    On ext4 the order depends on a random hash seed, so programs must not rely on it. A removed directory gives ENOENT.
    Linux: fs/readdir.c:iterate_dir.
    """
    if not directory.links:
        raise Errno(ENOENT)
    salt = thread.kernel.listing_salt
    return [
        *_DOTS,
        *sorted(directory.names(), key=lambda name: (zlib.crc32(os.fsencode(name)) * salt % (1 << 32), name)),
    ]


def records(directory: Directory, names: list[str], position: int, size_max: int) -> tuple[bytes, int]:
    """Return the `linux_dirent64` records from `position` on, and the position after them.

    If the buffer is too small even for the first record, raise EINVAL; see getdents(2).
    """
    result = bytearray()
    for name in names[position:]:
        node = directory if name == "." else directory.parent if name == ".." else directory.lookup(name)
        if node is not None:
            encoded = os.fsencode(name)
            size = (_DIRENT_NAME_OFFSET + len(encoded)) // 8 * 8 + 8
            if len(result) + size > size_max:
                if not result:
                    raise Errno(EINVAL)
                break
            head = Dirent.layout.pack(node.number, position + 1, size, node.kind >> 12)[:_DIRENT_NAME_OFFSET]
            result += (head + encoded).ljust(size, b"\0")
        position += 1
    return bytes(result), position


# The working directory.


def _change_directory(thread: Thread, node: VNode) -> int:
    if not isinstance(node, Directory):
        raise Errno(ENOTDIR)
    node.require(thread.credentials, os.X_OK)
    thread.process.cwd = node
    return 0


@system_call
def sys_chdir(thread: Thread, path: int) -> int:
    return _change_directory(thread, vfs.find(thread, AT_FDCWD, path))


@system_call
def sys_fchdir(thread: Thread, fd: Int) -> int:
    return _change_directory(thread, thread.file(fd, path_suffices=True).node)


@system_call
def sys_chroot(thread: Thread, path: int) -> int:
    """Accept only the current root, because container entrypoints change user with `chroot --userspec=USER /`."""
    if not thread.credentials.effective & CAP_SYS_CHROOT:
        raise Errno(EPERM)
    if vfs.find(thread, AT_FDCWD, path) is not thread.kernel.root:
        raise Unsupported("chroot", EPERM)
    return 0


@system_call
def sys_getcwd(thread: Thread, address: int, size: int) -> int:
    cwd = thread.process.cwd
    path = os.fsencode(cwd.path) + b"\0"
    if not cwd.links or len(path) > size:
        raise Errno(ERANGE if cwd.links else ENOENT)
    return thread.write(address, path)


@system_call
def sys_umask(thread: Thread, mask: Int) -> int:
    previous = thread.process.umask
    thread.process.umask = mask & 0o777
    return previous


# Attributes.


def _changing(thread: Thread, entry: Entry, event: int, *, is_allowed: bool) -> Attributes:
    """Check that a file's attributes may be changed, update its ctime, notify inotify, and return the attributes."""
    node = entry.existing()
    if node.read_only or not is_allowed:
        raise Errno(EROFS if node.read_only else EPERM)
    _after_change(thread, node)
    inotify.report_use(entry, event)
    return node.attributes


def _chmod(thread: Thread, entry: Entry, mode: int) -> int:
    node = entry.existing()
    caller = thread.credentials
    attributes = _changing(thread, entry, inotify.IN_ATTRIB, is_allowed=node.obeys(caller))
    # The set-group-ID bit is silently cleared if the caller is not in the file's group; see chmod(2).
    if not (caller.is_in_group(node.owner(caller)[1]) or caller.effective & CAP_FSETID):
        mode &= ~stat.S_ISGID
    attributes.mode = stat.S_IFMT(attributes.mode) | mode & 0o7777
    return 0


@system_call
def sys_fchmodat(thread: Thread, fd: Int, path: int, mode: Int) -> int:
    return _chmod(thread, vfs.find_entry(thread, fd, path), mode)


@system_call
def sys_fchmod(thread: Thread, fd: Int, mode: Int) -> int:
    return _chmod(thread, vfs.entry_of(thread.file(fd)), mode)


def _chown(thread: Thread, entry: Entry, user: int, group: int) -> int:
    """Change the owner and group. Without CAP_CHOWN, the owner may only change the group, to one of its own groups.

    Linux: fs/attr.c:chown_ok and fs/attr.c:chgrp_ok.
    """
    node = entry.existing()
    caller = thread.credentials
    old = node.owner(caller)
    new = (old[0] if user == -1 else user & 0xFFFF_FFFF, old[1] if group == -1 else group & 0xFFFF_FFFF)
    is_asked = (user, group) != (-1, -1)
    is_own = old[0] == new[0] == caller.user.files and (new[1] == old[1] or caller.is_in_group(new[1]))
    is_allowed = is_own or not is_asked or bool(caller.effective & CAP_CHOWN)
    attributes = _changing(thread, entry, inotify.IN_ATTRIB if is_asked else 0, is_allowed=is_allowed)
    if is_asked:
        attributes.owner = new
    if not isinstance(node, Directory):
        # Linux clears these bits even for root, and even if neither id changes. Linux: fs/open.c:chown_common.
        attributes.mode &= ~(stat.S_ISUID | (stat.S_ISGID if attributes.mode & stat.S_IXGRP else 0))
    return 0


@system_call
def sys_fchownat(thread: Thread, fd: Int, path: int, user: Int, group: Int, flags: Int) -> int:
    check_flags(flags, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH)
    return _chown(thread, vfs.find_entry(thread, fd, path, flags), user, group)


@system_call
def sys_fchown(thread: Thread, fd: Int, user: Int, group: Int) -> int:
    return _chown(thread, vfs.entry_of(thread.file(fd)), user, group)


@system_call
def sys_utimensat(thread: Thread, fd: Int, path: int, address: int, flags: Int) -> int:
    check_flags(flags, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH)
    entry = vfs.find_entry(thread, fd, path, flags) if path else vfs.entry_of(thread.file(fd))
    given = list(Timespec.unpack_array(thread.real.memory.read(address, 2 * Timespec.size))) if address else None
    return _set_times(thread, entry, given)


def _set_times(thread: Thread, entry: Entry, given: list[Timespec] | None) -> int:
    """Set the access and modification times. None means the current time. See utimensat(2).

    inotify reports a change of only one time as IN_ACCESS or IN_MODIFY. Linux:
    include/linux/fsnotify.h:fsnotify_change.
    """
    node = entry.existing()
    access, modification = given or (Timespec(0, _UTIME_NOW),) * 2
    if not all(0 <= time.tv_nsec < SECOND or time.tv_nsec in (_UTIME_NOW, _UTIME_OMIT) for time in given or ()):
        raise Errno(EINVAL)
    sets_access = access.tv_nsec != _UTIME_OMIT
    sets_modification = modification.tv_nsec != _UTIME_OMIT
    event = (inotify.IN_ACCESS if sets_access else 0) | (inotify.IN_MODIFY if sets_modification else 0)
    is_allowed = node.obeys(thread.credentials)
    if not is_allowed and access.tv_nsec == modification.tv_nsec == _UTIME_NOW:  # write access is enough
        node.require(thread.credentials, os.W_OK)
        is_allowed = True
    event = inotify.IN_ATTRIB if sets_access and sets_modification else event
    attributes = _changing(thread, entry, event, is_allowed=is_allowed)
    now = thread.kernel.clock.realtime()
    if sets_access:
        attributes.atime = now if access.tv_nsec == _UTIME_NOW else access.ns
    if sets_modification:
        attributes.mtime = now if modification.tv_nsec == _UTIME_NOW else modification.ns
    return 0


def _register_extended_attributes(name: str, result: int) -> None:
    """Register calls that look up the file, and then behave like a file system without extended attributes."""

    def by_path(thread: Thread, path: int, flags: int = 0) -> int:
        vfs.find(thread, AT_FDCWD, path, flags)
        return result

    def by_descriptor(thread: Thread, fd: Int) -> int:
        thread.file(fd)
        return result

    register(name, by_path)
    register("l" + name, partial(by_path, flags=AT_SYMLINK_NOFOLLOW))
    register("f" + name, by_descriptor)


for _verb in ("get", "set", "remove", "list"):
    _register_extended_attributes(_verb + "xattr", 0 if _verb == "list" else -EOPNOTSUPP)

# The older forms of these calls, which take paths relative to the working directory.


@system_call
def sys_stat(thread: Thread, path: int, address: int) -> int:
    return sys_newfstatat(thread, AT_FDCWD, path, address, 0)


@system_call
def sys_lstat(thread: Thread, path: int, address: int) -> int:
    return sys_newfstatat(thread, AT_FDCWD, path, address, AT_SYMLINK_NOFOLLOW)


@system_call
def sys_access(thread: Thread, path: int, access: Int) -> int:
    return sys_faccessat2(thread, AT_FDCWD, path, access, 0)


@system_call
def sys_faccessat(thread: Thread, fd: Int, path: int, access: Int) -> int:
    return sys_faccessat2(thread, fd, path, access, 0)


@system_call
def sys_readlink(thread: Thread, path: int, address: int, size: Int) -> int:
    return sys_readlinkat(thread, AT_FDCWD, path, address, size)


@system_call
def sys_mkdir(thread: Thread, path: int, mode: Int) -> int:
    return sys_mkdirat(thread, AT_FDCWD, path, mode)


@system_call
def sys_mknod(thread: Thread, path: int, mode: Int) -> int:
    return sys_mknodat(thread, AT_FDCWD, path, mode)


@system_call
def sys_symlink(thread: Thread, target: int, path: int) -> int:
    return sys_symlinkat(thread, target, AT_FDCWD, path)


@system_call
def sys_link(thread: Thread, old: int, new: int) -> int:
    return sys_linkat(thread, AT_FDCWD, old, AT_FDCWD, new, 0)


@system_call
def sys_unlink(thread: Thread, path: int) -> int:
    return sys_unlinkat(thread, AT_FDCWD, path, 0)


@system_call
def sys_rmdir(thread: Thread, path: int) -> int:
    return sys_unlinkat(thread, AT_FDCWD, path, AT_REMOVEDIR)


@system_call
def sys_rename(thread: Thread, old: int, new: int) -> int:
    return sys_renameat2(thread, AT_FDCWD, old, AT_FDCWD, new, 0)


@system_call
def sys_renameat(thread: Thread, old_fd: Int, old: int, new_fd: Int, new: int) -> int:
    return sys_renameat2(thread, old_fd, old, new_fd, new, 0)


@system_call
def sys_chmod(thread: Thread, path: int, mode: Int) -> int:
    return sys_fchmodat(thread, AT_FDCWD, path, mode)


@system_call
def sys_chown(thread: Thread, path: int, user: Int, group: Int) -> int:
    return sys_fchownat(thread, AT_FDCWD, path, user, group, 0)


@system_call
def sys_lchown(thread: Thread, path: int, user: Int, group: Int) -> int:
    return sys_fchownat(thread, AT_FDCWD, path, user, group, AT_SYMLINK_NOFOLLOW)


@system_call
def sys_utimes(thread: Thread, path: int, address: int) -> int:
    entry = vfs.find_entry(thread, AT_FDCWD, path)
    if not address:
        return _set_times(thread, entry, None)
    given = list(Timeval.unpack_array(thread.real.memory.read(address, 2 * Timeval.size)))
    if not all(Timeval(0, time.tv_usec).is_valid for time in given):
        raise Errno(EINVAL)
    return _set_times(thread, entry, [Timespec.from_ns(time.ns) for time in given])
