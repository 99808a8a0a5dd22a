"""Open regular files, and the system calls on their content: open, positioned I/O, truncation and syncs."""

import os
import stat
from errno import EBADF, EEXIST, EFBIG, EINVAL, EIO, EISDIR, ELOOP, ENODEV, ENOTDIR, ENXIO, EOPNOTSUPP, ESPIPE
from resource import RLIMIT_FSIZE
from signal import SIGXFSZ
from typing import TYPE_CHECKING

from sim.programs.abi.structure import LONG
from sim.programs.linux import pipes, signals
from sim.programs.linux.calls import Blocking, Errno, Int, check_flags, register, system_call
from sim.programs.linux.descriptors import (
    PIECE_BYTES,
    Buffers,
    File,
    Null,
    for_reading,
    for_writing,
    gather,
    one_buffer,
    read_iovec,
    scatter,
    total_size,
)
from sim.programs.linux.fs import directories, inotify, vfs
from sim.programs.linux.fs.memory_fs import MemoryFile
from sim.programs.linux.fs.vfs import AT_FDCWD, Attributes, Directory, Entry, Regular, VNode
from sim.programs.linux.tasks import Thread
from sim.world.disk.inode import SECTOR

if TYPE_CHECKING:
    from sim.programs.linux.kernel import LinuxKernel

_O_LARGEFILE = 0o100000
_O_TMPFILE = 0o20000000
_STATUS_FLAGS = os.O_ACCMODE | os.O_APPEND | os.O_NONBLOCK | os.O_SYNC | os.O_DIRECT | os.O_NOATIME
_KEPT_FLAGS = _STATUS_FLAGS | os.O_DIRECTORY | os.O_NOFOLLOW | os.O_ASYNC
_ACCESS = (os.R_OK, os.W_OK, os.R_OK | os.W_OK, os.R_OK | os.W_OK)  # by access mode
_MFD_CLOEXEC, _MFD_ALLOW_SEALING = 1, 2
_RWF_HIPRI, _RWF_DSYNC, _RWF_SYNC = 1, 2, 4
_KEEP_SIZE = 1
_PUNCH_HOLE = 2
_ZERO_RANGE = 16
_SYNC_FILE_RANGE_FLAGS = 7


class StoredFile(File):
    """An open regular file or directory. `entry` is the name by which it was opened, and is updated on a rename."""

    can_poll = False
    is_deleted = False

    def __init__(self, kernel: "LinuxKernel", entry: Entry, flags: int) -> None:
        super().__init__(kernel, entry.node, flags)
        self.entry = entry
        self._errors = self.node.error_cursor()
        self.node.on_open()
        self.node.open_files[self] = None
        self.report(inotify.IN_OPEN)

    @property
    def path(self) -> str:  # type: ignore[override]
        return f"{self.entry.path} (deleted)" if self.is_deleted else self.entry.path

    def report(self, event: int) -> None:
        if not self.flags & os.O_PATH:
            inotify.report_use(self.entry, event, is_deleted=self.is_deleted)

    def release(self) -> None:
        self.report(inotify.IN_CLOSE_WRITE if self.writable else inotify.IN_CLOSE_NOWRITE)
        del self.node.open_files[self]
        inotify.report_if_gone(self.node)
        self.node.on_close()

    def sync(self, thread: Thread, span: range | None = None) -> Blocking[int]:
        """Sync the file. Fail if any writeback of the file has failed since the last sync through this description.

        Each open file description reports an error once. Linux: mm/filemap.c:file_check_and_advance_wb_err.
        """
        if isinstance(self.node, MemoryFile) and self.node.links:
            self.kernel.observer.on_sync_in_memory(self.path, self.node)
        has_failed = yield from self.node.sync(thread, span)
        if self._errors is not None:
            has_failed |= self._errors.take_error()
        return -EIO if has_failed else 0


class RegularFile(StoredFile):
    """An open regular file."""

    node: Regular

    def read(self, thread: Thread, size: int) -> bytes:
        data = self.read_at(self.position, size)
        self.position += len(data)
        return data

    def read_at(self, offset: int, size: int) -> bytes:
        self._check_alignment(offset, size)
        data = self.node.read(offset, size)
        if data:
            self.report(inotify.IN_ACCESS)
        return data

    def _check_alignment(self, offset: int, size: int) -> None:
        """Require sector alignment for O_DIRECT; see open(2).

        O_DIRECT does not guarantee durability, so the simulator still puts the data in the page cache.
        """
        if self.flags & os.O_DIRECT and (offset | size) % SECTOR and self.node.is_on_disk:
            raise Errno(EINVAL)

    def check_buffers(self, buffers: Buffers) -> None:
        for address, size in buffers:
            if size:
                self._check_alignment(address, size)

    def write_all(self, thread: Thread, data: bytes) -> Blocking[int]:
        return self.write_at(thread, None, data)

    def write_at(self, thread: Thread, offset: int | None, data: bytes, *, durably: bool = False) -> Blocking[int]:
        """Write at `offset`. If `offset` is None, write at the file position and advance it.

        With O_APPEND, Linux appends even if an offset is given; see BUGS in pwrite(2). A write that crosses
        RLIMIT_FSIZE is shortened, and fails only if it starts at or beyond the limit. Linux:
        fs/read_write.c:generic_write_check_limits.
        """
        if not data:
            return 0
        start = self.node.size() if self.flags & os.O_APPEND else self.position if offset is None else offset
        self._check_alignment(start, len(data))
        if self.flags & os.O_APPEND:
            self.node.on_append()
        count = self.node.write(start, data[: _check_size(thread, start + 1) - start])
        self.node.touch(self.kernel.clock.realtime())
        self.report(inotify.IN_MODIFY)
        if offset is None:
            self.position = start + count
        # O_SYNC includes the O_DSYNC bit. Only the written range is synced. Linux:
        # include/linux/fs.h:generic_write_sync.
        if durably or self.flags & os.O_DSYNC:
            return (yield from self.sync(thread, range(start, start + count))) or count
        return count

    def seek(self, offset: int, whence: int) -> int:
        """Move the file position. For SEEK_DATA and SEEK_HOLE, the only hole is at the end of the file.

        lseek(2) allows this for file systems that do not track holes. Linux: fs/read_write.c:generic_file_llseek_size.
        """
        size = self.node.size() if whence >= os.SEEK_END else 0  # `sim crash` notes who asks for a size
        if whence >= os.SEEK_DATA and not 0 <= offset < size:
            raise Errno(ENXIO)
        position = (offset, self.position + offset, size + offset, offset, size)[whence]
        if not 0 <= position < 1 << 63:
            raise Errno(EINVAL)
        self.position = position
        return position

    def unread_bytes(self) -> int:
        return self.node.size() - self.position


class OpenDirectory(StoredFile):
    """An open directory. Its position counts entries."""

    node: Directory
    listing: list[str] | None = None

    def read(self, thread: Thread, size: int) -> bytes:
        raise Errno(EISDIR)

    def seek(self, offset: int, whence: int) -> int:
        position = offset + (self.position if whence == os.SEEK_CUR else 0)
        if not 0 <= position < 1 << 63:
            raise Errno(EINVAL)
        self.position = position
        # rewinddir(3) must show the directory's current content.
        if not position:
            self.listing = None
        return position


def _check_size(thread: Thread, size: int) -> int:
    """Return RLIMIT_FSIZE. If `size` exceeds it, send SIGXFSZ and raise EFBIG; see getrlimit(2)."""
    limit = thread.process.limits[RLIMIT_FSIZE][0]
    if size > limit:
        signals.send(thread.process, signals.from_process(thread.process, SIGXFSZ), thread)
        raise Errno(EFBIG)
    return limit


def _resize(thread: Thread, entry: Entry, size: int) -> int:
    node = entry.node
    assert isinstance(node, Regular)
    if size > node.size():
        _check_size(thread, size)
    node.truncate(size)
    node.touch(thread.kernel.clock.realtime())
    inotify.report_use(entry, inotify.IN_MODIFY)
    return 0


# Opening.


@system_call
def sys_openat(thread: Thread, fd: Int, address: int, flags: Int, mode: Int) -> Blocking[int]:
    path = vfs.read_path(thread, address)
    # Linux allocates the descriptor first, so a call that fails with EMFILE creates no file. Linux:
    # fs/open.c:do_sys_openat2.
    thread.process.free_descriptor()
    if flags & os.O_PATH:
        # O_PATH ignores all other flags; see open(2).
        flags &= os.O_PATH | os.O_DIRECTORY | os.O_NOFOLLOW | os.O_CLOEXEC
    elif flags & _O_TMPFILE:
        raise Errno(EOPNOTSUPP)  # as on many file systems
    creates = flags & os.O_CREAT
    exclusive = creates and flags & os.O_EXCL
    # Linux rejects this combination since 6.4 (fs/open.c:build_open_flags).
    if creates and flags & os.O_DIRECTORY:
        raise Errno(EINVAL)
    # O_CREAT with O_EXCL never follows a final symbolic link; see open(2).
    follow = path.endswith("/") or not (flags & os.O_NOFOLLOW or exclusive)
    entry = vfs.resolve(thread, path, fd, follow=follow, creates_file=bool(creates))
    is_new = creates and entry.node is None
    if is_new:
        node = directories.create(thread, entry, stat.S_IFREG | mode & 0o7777)
    elif exclusive:
        raise Errno(EEXIST)
    else:
        node = entry.existing()
        _check_open(thread, node, flags)
    reports = thread.kernel.xml_files.get(thread.process.session)
    if (
        reports is not None
        and flags & os.O_ACCMODE
        and isinstance(node, Regular)
        and entry.name.lower().endswith(".xml")
    ):
        reports[entry.path] = node
    # A 64-bit kernel always adds O_LARGEFILE, which F_GETFL then shows.
    status = flags & _KEPT_FLAGS | (flags & os.O_PATH or _O_LARGEFILE)
    if node.kind == stat.S_IFIFO and node.opener is None and not flags & os.O_PATH:
        file = yield from pipes.open_fifo(thread, node, status)
    else:
        file = _open_node(thread.kernel, entry._replace(node=node), status)
    if not isinstance(file, StoredFile):
        file.path = entry.path
    elif flags & os.O_TRUNC and isinstance(node, Regular) and not is_new:
        try:
            _resize(thread, entry, 0)
        except Errno:
            file.release()
            raise
    return thread.process.install(file, flags)


def _check_open(thread: Thread, node: VNode, flags: int) -> None:
    """Check that an existing file may be opened. O_TRUNC needs write permission. Linux: fs/namei.c:may_open."""
    access = _ACCESS[flags & os.O_ACCMODE] | (os.W_OK if flags & os.O_TRUNC else 0)
    is_directory = isinstance(node, Directory)
    if flags & os.O_DIRECTORY and not is_directory:
        raise Errno(ENOTDIR)
    if flags & os.O_PATH:
        return
    if node.kind == stat.S_IFLNK:
        raise Errno(ELOOP)
    if is_directory and (access & os.W_OK or flags & os.O_CREAT):
        raise Errno(EISDIR)
    node.require(thread.credentials, access)


def _open_node(kernel: "LinuxKernel", entry: Entry, flags: int) -> File:
    node = entry.existing()
    if flags & os.O_PATH:
        return StoredFile(kernel, entry, flags)
    if isinstance(node, Regular | Directory):
        return (RegularFile if isinstance(node, Regular) else OpenDirectory)(kernel, entry, flags)
    if node.opener is None:
        raise Errno(ENXIO)
    return node.opener(flags)


def open_null(thread: Thread) -> File:
    file = _open_node(thread.kernel, vfs.resolve(thread, "/dev/null"), os.O_RDONLY)
    file.path = "/dev/null"
    return file


@system_call
def sys_open(thread: Thread, address: int, flags: Int, mode: Int) -> Blocking[int]:
    return sys_openat(thread, AT_FDCWD, address, flags, mode)


@system_call
def sys_creat(thread: Thread, address: int, mode: Int) -> Blocking[int]:
    return sys_openat(thread, AT_FDCWD, address, os.O_CREAT | os.O_WRONLY | os.O_TRUNC, mode)


@system_call
def sys_memfd_create(thread: Thread, address: int, flags: Int) -> int:
    kernel = thread.kernel
    name = vfs.read_path(thread, address)
    check_flags(flags, _MFD_CLOEXEC | _MFD_ALLOW_SEALING)
    node = MemoryFile(kernel, Attributes(stat.S_IFREG | 0o777))
    node.links = 0
    file = RegularFile(kernel, Entry(kernel.root, f"memfd:{name}", node), os.O_RDWR | _O_LARGEFILE)
    file.is_deleted = True
    return thread.process.install(file, os.O_CLOEXEC if flags & _MFD_CLOEXEC else 0)


@system_call
def sys_getdents64(thread: Thread, fd: Int, address: int, size: Int) -> int:
    file = thread.file(fd).as_a(OpenDirectory, ENOTDIR)
    if file.listing is None:
        file.listing = directories.listing(thread, file.node)
    records, file.position = directories.records(file.node, file.listing, file.position, size)
    file.report(inotify.IN_ACCESS)
    return thread.write(address, records)


# Reading and writing at an offset.


def _positioned(thread: Thread, fd: int, offset: int) -> None:
    if offset < 0:
        raise Errno(EINVAL)
    if not isinstance(thread.file(fd), StoredFile | Null):
        raise Errno(ESPIPE)


def _read_at(thread: Thread, fd: int, buffers: Buffers, offset: int) -> int:
    _positioned(thread, fd, offset)
    file = for_reading(thread, fd)
    file.check_buffers(buffers)
    size = total_size(buffers)
    data = file.read_at(offset, size) if isinstance(file, RegularFile) else file.read(thread, size)
    return scatter(thread, buffers, data)


def _write_at(thread: Thread, fd: int, buffers: Buffers, offset: int) -> Blocking[int]:
    _positioned(thread, fd, offset)
    file = for_writing(thread, fd)
    file.check_buffers(buffers)
    data = gather(thread, buffers)
    return file.write_at(thread, offset, data) if isinstance(file, RegularFile) else file.write_all(thread, data)


@system_call
def sys_pread64(thread: Thread, fd: Int, address: int, size: int, offset: int) -> int:
    return _read_at(thread, fd, one_buffer(address, size), offset)


@system_call
def sys_preadv(thread: Thread, fd: Int, address: int, count: Int, offset: int) -> int:
    return _read_at(thread, fd, read_iovec(thread, address, count), offset)


@system_call
def sys_pwrite64(thread: Thread, fd: Int, address: int, size: int, offset: int) -> Blocking[int]:
    return _write_at(thread, fd, one_buffer(address, size), offset)


@system_call
def sys_pwritev(thread: Thread, fd: Int, address: int, count: Int, offset: int) -> Blocking[int]:
    return _write_at(thread, fd, read_iovec(thread, address, count), offset)


@system_call
def sys_preadv2(thread: Thread, fd: Int, address: int, count: Int, offset: int, _: int, flags: Int) -> Blocking[int]:
    if flags & ~_RWF_HIPRI:
        raise Errno(EOPNOTSUPP)
    # The offset -1 means the current file position; see preadv2(2).
    if offset == -1:
        return (yield from for_reading(thread, fd).read_into(thread, read_iovec(thread, address, count)))
    return sys_preadv(thread, fd, address, count, offset)


@system_call
def sys_pwritev2(thread: Thread, fd: Int, address: int, count: Int, offset: int, _: int, flags: Int) -> Blocking[int]:
    if flags & ~(_RWF_HIPRI | _RWF_DSYNC | _RWF_SYNC):
        raise Errno(EOPNOTSUPP)
    file = for_writing(thread, fd)
    buffers = read_iovec(thread, address, count)
    file.check_buffers(buffers)
    if isinstance(file, RegularFile) and offset >= -1:
        durably = bool(flags & ~_RWF_HIPRI)
        return file.write_at(thread, None if offset < 0 else offset, gather(thread, buffers), durably=durably)
    return file.write_all(thread, gather(thread, buffers)) if offset == -1 else _write_at(thread, fd, buffers, offset)


def _copy(thread: Thread, source: RegularFile, at: int, target: File, to: int, size: int) -> Blocking[int]:
    """Copy within the kernel. `at` and `to` point to the offsets, or are NULL to use the file positions.

    The copy may be shorter than `size`, which sendfile(2) and copy_file_range(2) allow.
    """
    start = thread.load(LONG, at) if at else source.position
    offset = thread.load(LONG, to) if to else None
    if min(start, offset or 0, size) < 0:
        raise Errno(EINVAL)
    data = source.node.read(start, min(size, PIECE_BYTES))
    if not data:
        return 0
    is_regular = isinstance(target, RegularFile)
    count = yield from (
        target.as_a(RegularFile).write_at(thread, offset, data) if is_regular else target.write_all(thread, data)
    )
    if count > 0:
        source.position += 0 if at else count
        thread.write_if_wanted(at, LONG.pack(start + count))
        thread.write_if_wanted(to, LONG.pack((offset or 0) + count))
    return count


@system_call
def sys_sendfile(thread: Thread, out_fd: Int, in_fd: Int, at: int, size: int) -> Blocking[int]:
    source = for_reading(thread, in_fd)
    target = for_writing(thread, out_fd)
    if target.flags & os.O_APPEND:
        raise Errno(EINVAL)
    return _copy(thread, source.as_a(RegularFile), at, target, 0, size)


@system_call
def sys_copy_file_range(
    thread: Thread, in_fd: Int, at: int, out_fd: Int, to: int, size: int, flags: Int
) -> Blocking[int]:
    """Copy between regular files. Within one file, the two ranges must not overlap.

    The source range is cut at the end of the file before that test. Linux: fs/read_write.c:generic_copy_file_checks.
    """
    check_flags(flags, 0)
    source = for_reading(thread, in_fd)
    target = for_writing(thread, out_fd)
    if target.flags & os.O_APPEND:
        raise Errno(EBADF)
    size %= 1 << 63
    if source.node is target.node:
        start = thread.load(LONG, at) if at else source.position
        offset = thread.load(LONG, to) if to else target.position
        if abs(start - offset) < min(size, source.node.size() - start):
            raise Errno(EINVAL)
    return _copy(thread, source.as_a(RegularFile), at, target.as_a(RegularFile), to, size)


# Sizes.


@system_call
def sys_ftruncate(thread: Thread, fd: Int, size: int) -> int:
    if size < 0:
        raise Errno(EINVAL)
    file = thread.file(fd).as_a(RegularFile)
    # For a read-only descriptor Linux returns EINVAL, not EBADF; see ftruncate(2).
    return _resize(thread, file.entry, size) if file.writable else -EINVAL


@system_call
def sys_truncate(thread: Thread, address: int, size: int) -> int:
    if size < 0:
        raise Errno(EINVAL)
    entry = vfs.find_entry(thread, AT_FDCWD, address)
    node = entry.existing()
    if not isinstance(node, Regular):
        raise Errno(EISDIR if isinstance(node, Directory) else EINVAL)
    node.require(thread.credentials, os.W_OK)
    return _resize(thread, entry, size)


@system_call
def sys_fallocate(thread: Thread, fd: Int, mode: Int, offset: int, length: int) -> int:
    thread.file(fd)
    if offset < 0 or length <= 0:
        raise Errno(EINVAL)
    # FALLOC_FL_PUNCH_HOLE requires FALLOC_FL_KEEP_SIZE. Linux: fs/open.c:vfs_fallocate.
    if mode not in (0, _KEEP_SIZE, _PUNCH_HOLE | _KEEP_SIZE, _ZERO_RANGE, _ZERO_RANGE | _KEEP_SIZE):
        raise Errno(EOPNOTSUPP)
    file = for_writing(thread, fd)
    regular = file.as_a(RegularFile, ESPIPE if file.node.kind == stat.S_IFIFO else ENODEV)
    node = regular.node
    end = offset + length
    if end >= 1 << 63:
        raise Errno(EFBIG)
    grows = end > node.size() and not mode & _KEEP_SIZE
    if grows:
        _check_size(thread, end)
    if mode & (_PUNCH_HOLE | _ZERO_RANGE):
        node.punch_hole(offset, end)
    if not mode & _PUNCH_HOLE:
        node.allocate(offset, end, keep_size=not grows)
    if grows or mode & (_PUNCH_HOLE | _ZERO_RANGE):
        node.touch(thread.kernel.clock.realtime())
    regular.report(inotify.IN_MODIFY)
    return 0


# Durability.


def _fsync(thread: Thread, fd: Int) -> Blocking[int]:
    return thread.file(fd).as_a(StoredFile).sync(thread)


register("fsync fdatasync", _fsync)


@system_call
def sys_sync(thread: Thread) -> Blocking[int]:
    yield from thread.kernel.disk.sync_all(thread)
    return 0


@system_call
def sys_syncfs(thread: Thread, fd: Int) -> Blocking[int]:
    """Sync the file system. Unlike sync, syncfs reports writeback errors, since Linux 5.8; see syncfs(2)."""
    return -EIO if thread.file(fd).node.is_on_disk and (yield from thread.kernel.disk.sync_all(thread)) else 0


@system_call
def sys_fadvise64(thread: Thread, fd: Int) -> int:
    return -ESPIPE if thread.file(fd).node.kind == stat.S_IFIFO else 0


@system_call
def sys_sync_file_range(thread: Thread, fd: Int, offset: int, size: int, flags: Int) -> int:
    """Only validate the arguments, because the call guarantees no durability; see sync_file_range(2)."""
    file = thread.file(fd)
    check_flags(flags, _SYNC_FILE_RANGE_FLAGS)
    if min(offset, size) < 0 or offset + size >= 1 << 63:
        raise Errno(EINVAL)
    return 0 if isinstance(file, StoredFile) else -ESPIPE


@system_call
def sys_readahead(thread: Thread, fd: Int) -> int:
    for_reading(thread, fd).as_a(RegularFile)
    return 0
