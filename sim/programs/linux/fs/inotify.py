"""Reports changes of files to the programs of their node. See inotify(7)."""

import os
import stat
from collections import deque
from errno import EAGAIN, EEXIST, EINVAL, ENOTDIR
from itertools import count
from select import POLLIN
from typing import TYPE_CHECKING, Final

from sim.programs.abi.files import InotifyEvent
from sim.programs.linux.calls import Errno, Int, check_flags, system_call
from sim.programs.linux.descriptors import File
from sim.programs.linux.fs import vfs
from sim.programs.linux.fs.vfs import Directory, Entry, VNode
from sim.programs.linux.tasks import Thread

if TYPE_CHECKING:
    from sim.programs.linux.kernel import LinuxKernel

IN_ACCESS: Final = 0x1
IN_MODIFY: Final = 0x2
IN_ATTRIB: Final = 0x4
IN_CLOSE_WRITE: Final = 0x8
IN_CLOSE_NOWRITE: Final = 0x10
IN_OPEN: Final = 0x20
_IN_MOVED_FROM = 0x40
_IN_MOVED_TO = 0x80
IN_CREATE: Final = 0x100
IN_DELETE: Final = 0x200
_IN_DELETE_SELF = 0x400
_IN_MOVE_SELF = 0x800
_IN_ALL_EVENTS = 0xFFF
_IN_UNMOUNT = 0x2000
_IN_Q_OVERFLOW = 0x4000
_IN_IGNORED = 0x8000
_IN_ONLYDIR = 1 << 24
_IN_DONT_FOLLOW = 1 << 25
_IN_EXCL_UNLINK = 1 << 26
_IN_MASK_CREATE = 1 << 28
_IN_MASK_ADD = 1 << 29
_IN_ISDIR = 1 << 30
_IN_ONESHOT = 1 << 31
_OPTIONS = _IN_ONLYDIR | _IN_DONT_FOLLOW | _IN_EXCL_UNLINK | _IN_MASK_CREATE | _IN_MASK_ADD | _IN_ONESHOT
_KNOWN_BITS = _IN_ALL_EVENTS | _IN_UNMOUNT | _IN_Q_OVERFLOW | _IN_IGNORED | _IN_ISDIR | _OPTIONS
_EVENTS_MAX = 16_384  # the default of fs.inotify.max_queued_events


class Inotify(File):
    """An inotify instance: its watches, and the events that were not read yet."""

    path = "anon_inode:inotify"

    def __init__(self, kernel: "LinuxKernel") -> None:
        super().__init__(kernel, flags=os.O_RDONLY)
        self.by_descriptor: dict[int, InodeWatch] = {}
        self.descriptors = count(1)
        self._events: deque[bytes] = deque()

    def queue(self, descriptor: int, mask: int, name: str = "", cookie: int = 0) -> None:
        """Queue an event, unless it is identical to the last unread event. A full queue gets one IN_Q_OVERFLOW instead.

        Linux: fs/notify/inotify/inotify_fsnotify.c:inotify_merge.
        """
        encoded = os.fsencode(name)
        size = (len(encoded) // InotifyEvent.size + 1) * InotifyEvent.size if name else 0
        event = InotifyEvent(descriptor, mask, cookie, size).pack() + encoded.ljust(size, b"\0")
        if len(self._events) >= _EVENTS_MAX:
            event = InotifyEvent(-1, _IN_Q_OVERFLOW, 0, 0).pack()
        if not self._events or self._events[-1] != event:
            self._events.append(event)
            self.notify(POLLIN)

    def poll(self, thread: Thread) -> int:
        return POLLIN if self._events else 0

    def read(self, thread: Thread, size: int) -> bytes:
        if not self._events:
            raise Errno(EAGAIN)
        taken = bytearray()
        while self._events and len(taken) + len(self._events[0]) <= size:
            taken += self._events.popleft()
        if not taken:
            raise Errno(EINVAL)
        return bytes(taken)

    def unread_bytes(self) -> int:
        return sum(map(len, self._events))

    def release(self) -> None:
        for watch in list(self.by_descriptor.values()):
            watch.remove()


class InodeWatch:
    """A watch: the events of one inode that one inotify instance has subscribed to."""

    mask = 0

    def __init__(self, instance: Inotify, node: VNode) -> None:
        self.instance = instance
        self.descriptor = next(instance.descriptors)
        self._node = node
        instance.by_descriptor[self.descriptor] = self
        node.watches += (self,)

    def report(self, event: int, name: str = "", cookie: int = 0) -> None:
        if event & self.mask & _IN_ALL_EVENTS:
            self.instance.queue(self.descriptor, event, name, cookie)
            if self.mask & _IN_ONESHOT:
                self.remove()

    def remove(self) -> None:
        if self.instance.by_descriptor.pop(self.descriptor, None):
            self._node.watches = tuple(watch for watch in self._node.watches if watch is not self)
            self.instance.queue(self.descriptor, _IN_IGNORED)


# The functions with which other system calls report events.


def _with_kind(event: int, node: VNode) -> int:
    return event | _IN_ISDIR if node.kind == stat.S_IFDIR else event


def report_use(entry: Entry, event: int, *, is_deleted: bool = False) -> None:
    """Report an event to the watches of an inode, and to the watches of the directory through which it was reached."""
    directory, name, node, _ = entry
    assert node is not None
    if isinstance(node, Directory):
        directory = node.parent
        name = "" if directory is node else node.name
    for watch in directory.watches if name else ():
        if not (is_deleted and watch.mask & _IN_EXCL_UNLINK):
            watch.report(_with_kind(event, node), name)
    for watch in node.watches:
        watch.report(_with_kind(event, node))


def report_name(entry: Entry, node: VNode, event: int, cookie: int = 0) -> None:
    """Report to a directory's watches that an entry was added or removed."""
    for watch in entry.directory.watches:
        watch.report(_with_kind(event, node), entry.name, cookie)


def report_link_count(node: VNode) -> None:
    for watch in node.watches:
        watch.report(_with_kind(IN_ATTRIB, node))


def report_move(source: Entry, target: Entry, node: VNode, cookie: int) -> None:
    """Report a rename. `cookie` pairs IN_MOVED_FROM with IN_MOVED_TO. Linux: include/linux/fsnotify.h:fsnotify_move."""
    report_name(source, node, _IN_MOVED_FROM, cookie)
    report_name(target, node, _IN_MOVED_TO, cookie)
    if target.node is not None:
        report_link_count(target.node)
    for watch in node.watches:
        watch.report(_IN_MOVE_SELF)


def report_if_gone(node: VNode) -> None:
    """Report IN_DELETE_SELF and remove the watches, once an inode has no links and is no longer open."""
    for watch in node.watches if not node.links and not node.open_files else ():
        watch.report(_IN_DELETE_SELF)
        watch.remove()


# The calls.


@system_call
def sys_inotify_init1(thread: Thread, flags: Int) -> int:
    check_flags(flags, os.O_CLOEXEC | os.O_NONBLOCK)
    return thread.process.install(Inotify(thread.kernel), flags)


@system_call
def sys_inotify_init(thread: Thread) -> int:
    return sys_inotify_init1(thread, 0)


@system_call
def sys_inotify_add_watch(thread: Thread, fd: Int, path: int, mask: Int) -> int:
    mask %= 1 << 32
    check_flags(mask, _KNOWN_BITS)
    if not mask or (mask & _IN_MASK_ADD and mask & _IN_MASK_CREATE):
        raise Errno(EINVAL)
    instance = thread.file(fd).as_a(Inotify)
    node = vfs.find(thread, vfs.AT_FDCWD, path, vfs.AT_SYMLINK_NOFOLLOW if mask & _IN_DONT_FOLLOW else 0)
    if mask & _IN_ONLYDIR and not isinstance(node, Directory):
        raise Errno(ENOTDIR)
    node.require(thread.credentials, os.R_OK)
    watch = next((watch for watch in node.watches if watch.instance is instance), None)
    if watch is not None and mask & _IN_MASK_CREATE:
        raise Errno(EEXIST)
    watch = watch or InodeWatch(instance, node)
    watch.mask = mask | (watch.mask if mask & _IN_MASK_ADD else 0)
    return watch.descriptor


@system_call
def sys_inotify_rm_watch(thread: Thread, fd: Int, descriptor: Int) -> int:
    watch = thread.file(fd).as_a(Inotify).by_descriptor.get(descriptor)
    if watch is None:
        raise Errno(EINVAL)
    watch.remove()
    return 0
