"""Executes the file system calls of a real program on its node's simulated disk."""

import errno
import stat
from collections.abc import Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from sim.programs.machine.durability import ErrorCursor
from sim.programs.machine.file_system import FileSystem, errno_of
from sim.programs.machine.metadata import Metadata, Status
from sim.world.disk import DiskError
from sim.world.disk.calls import FileCall

if TYPE_CHECKING:
    from sim.world.disk.inode import Inode

Result = int | bytes | str | list[list[str]] | list[int] | tuple[int] | None
"""The result of a call. A tuple is an error: (errno,)."""

_FILE_BYTES_MAX = 1 << 30
"""Files are held in memory and are never sparse, so a larger one fails with EFBIG."""


def _prefix(directory: str) -> str:
    """Return what the names in a directory begin with."""
    return directory.removesuffix("/") + "/" if directory else ""


def _parent(name: str) -> str:
    return name.rpartition("/")[0] or ("/" if name.startswith("/") else "")


@dataclass(slots=True)
class _OpenFile:
    inode: "Inode"
    name: str
    errors: ErrorCursor


class Storage:
    """The open files of one process. Each `do_` method is one system call, whose arguments the process has checked.

    `on_synced(token, errno)` reports the result of a sync to the process. The token is the process's own id for that
    sync. `time` is the clock for the files' times.
    """

    def __init__(
        self, files: FileSystem, on_synced: Callable[[int, int], None], metadata: Metadata, time: Callable[[], int]
    ):
        self._files = files
        self._disk = files.disk
        self._on_synced = on_synced
        self._metadata = metadata
        self._time = time
        self._open_files: dict[int, _OpenFile] = {}
        self._last_handle = 0

    def execute(self, call: str, *arguments: Any) -> Result:
        """Run the method `do_<call>` and convert its exceptions to (errno,)."""
        try:
            return getattr(self, "do_" + call)(*arguments)  # type: ignore[no-any-return]
        except DiskError as error:
            return (errno_of(error),)
        except FileNotFoundError:
            return (errno.ENOENT,)

    # Status.

    def _status(self, file: "Inode | str") -> Status:
        """Return the status of an inode, or of the file or directory with this name."""
        files = self._disk.volume.files
        if isinstance(file, str):
            is_directory, inode = file not in files, files.get(file) or files.get(file + "/")
            key = file if inode is None else inode.number
        else:
            is_directory, key = False, file.number
        return self._metadata.statuses.setdefault(key, Status(0o755 if is_directory else 0o644))

    def _fields(self, kind: int, size: int, number: int, status: Status, links: int = 1) -> list[int]:
        return [kind | status.mode, size, number, status.atime_ns, status.mtime_ns, links]

    def _touch(self, file: "Inode | str") -> None:
        self._status(file).mtime_ns = self._time()

    def _touch_parent(self, name: str) -> None:
        self._touch(_parent(name))

    def _create(self, name: str, mode: int) -> "Inode":
        def initialise(inode: "Inode") -> "Inode":
            now = self._time()
            self._metadata.statuses[inode.number] = Status(mode, now, now)
            self._touch_parent(name.removesuffix("/"))
            return inode

        return self._files.create(name, initialise)

    def _hides_host_file(self, name: str) -> bool:
        return self._metadata.copied_up.get(name) == self._disk.replacements

    def do_stat(self, name: str) -> Result:
        """Return [mode, size, inode number, atime, mtime, link count].

        If the name does not exist, return None, or [] if the host's file of that name must stay hidden.
        """
        files = self._disk.volume.files
        inode = files.get(name)
        if inode is not None:
            return self._fields(stat.S_IFREG, inode.size, inode.number, self._status(inode))
        prefix = _prefix(name)
        marker = files.get(prefix)
        if marker is None and name and not any(other.startswith(prefix) for other in files):
            return [] if self._hides_host_file(name) else None
        return self._fields(stat.S_IFDIR, 0, marker.number if marker else 0, self._status(name))

    def do_set_status(self, file: int | str, fields: dict[str, int | None]) -> None:
        """Set fields of the status of a handle or a name. None stands for the current time."""
        status = self._status(file if isinstance(file, str) else self._open_files[file].inode)
        for name, value in fields.items():
            setattr(status, name, self._time() if value is None else value)

    # Directory entries.

    def do_list(self, directory: str) -> Result:
        """Return the names in a directory, and the names whose host files are hidden."""
        prefix = _prefix(directory)
        names = (name.removeprefix(prefix).partition("/")[0] for name in self._disk.names(prefix))
        hidden = [
            name for name in self._metadata.copied_up if _parent(name) == directory and self._hides_host_file(name)
        ]
        return [[name for name in names if name], [name.removeprefix(prefix) for name in hidden]]

    def do_rename(self, old: str, new: str) -> None:
        slash = "" if self._disk.exists(old) else "/"
        self._files.rename(old + slash, new + slash)
        self._touch_parent(old)
        self._touch_parent(new)

    def do_exchange(self, first: str, second: str) -> None:
        self._files.exchange(first, second)
        self._touch_parent(first)
        self._touch_parent(second)

    def do_unlink(self, name: str) -> None:
        self._files.unlink(name)
        self._touch_parent(name)

    def do_rmdir(self, name: str) -> None:
        self._files.unlink(name + "/")
        self._touch_parent(name)

    def do_mkdir(self, name: str, mode: int) -> None:
        self._create(name + "/", mode)

    def do_copy_up(self, name: str, data: bytes, mode: int) -> None:
        """Store a copy of a host file before its first change. It existed before the run, so it is durable."""
        volume = self._disk.volume
        inode = volume.directory.cached[name] = volume.directory.durable[name] = volume.create_inode()
        inode.cached, inode.durable = bytearray(data), bytearray(data)
        self._metadata.statuses[inode.number] = Status(mode)
        self._metadata.copied_up[name] = self._disk.replacements

    # Open files.

    def do_open(self, name: str, truncate: bool, mode: int) -> Result:
        """Return a new file handle. A missing file is created with `mode`."""
        inode = self._disk.open(name) if self._disk.exists(name) else self._create(name, mode)
        if truncate:
            self._files.truncate(inode, name, 0)
            self._touch(inode)
        self._files.open(inode)
        self._last_handle += 1
        self._open_files[self._last_handle] = _OpenFile(inode, name, self._files.error_cursor(inode))
        return self._last_handle

    def do_close(self, handle: int) -> None:
        if (file := self._open_files.pop(handle, None)) is not None:
            self._files.close(file.inode)

    def do_fstat(self, handle: int) -> Result:
        """Return the fields of `do_stat`."""
        file = self._open_files[handle]
        inode = file.inode
        names = self._disk.volume.files
        linked = names.get(file.name) is inode or any(other is inode for other in names.values())
        return self._fields(stat.S_IFREG, inode.size, inode.number, self._status(inode), int(linked))

    def do_read(self, handle: int, offset: int, size: int) -> Result:
        file = self._open_files[handle]
        return self._files.read(file.inode, file.name, offset, size)

    def do_write(self, handle: int, offset: int, data: bytes) -> Result:
        """Write at `offset`, or append if it is -1. Returns [offset, bytes written]."""
        file = self._open_files[handle]
        start = file.inode.size if offset < 0 else offset
        if start + len(data) > _FILE_BYTES_MAX:
            return (errno.EFBIG,)
        if offset < 0:
            self._files.on_append(file.inode)
        count = self._files.write(file.inode, file.name, start, data)
        self._touch(file.inode)
        return [start, count]

    def do_truncate(self, handle: int, size: int) -> Result:
        if size > _FILE_BYTES_MAX:
            return (errno.EFBIG,)
        file = self._open_files[handle]
        self._files.truncate(file.inode, file.name, size)
        self._touch(file.inode)
        return None

    def do_allocate(self, handle: int, start: int, end: int) -> Result:
        if end > _FILE_BYTES_MAX:
            return (errno.EFBIG,)
        file = self._open_files[handle]
        grows = end > file.inode.size
        self._files.allocate(file.inode, file.name, start, end)
        if grows:
            self._touch(file.inode)
        return None

    # Durability and space.

    def sync(self, target: int | str | None, token: int, start: int = 0, end: int | None = None) -> None:
        """Start a sync of the file with this handle, the directory with this name, or everything.

        With `end`, only a range of the file is synced.
        """
        file = self._open_files[target] if isinstance(target, int) else None
        if file is not None:
            name = file.name
            sync = self._files.sync_file(file.inode, name, None if end is None else range(start, end))
        elif isinstance(target, str):
            name = _prefix(target) or "."
            sync = self._files.sync_directory(_prefix(target))
        else:
            name = "*"
            sync = self._files.sync_all()[-1]

        def report() -> None:
            has_failed = sync.error is not None
            if file is not None:
                has_failed |= file.errors.take_error()
            self._files.announce(FileCall("fsync", name))
            self._on_synced(token, errno.EIO if has_failed else 0)

        self._files.node.when_synced(report)

    def do_space(self) -> Result:
        """Return [used bytes, free bytes]."""
        return list(self._files.space())
