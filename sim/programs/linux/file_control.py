"""fcntl and ioctl: every command of Linux 6.1 that applies to a node's files, and how the simulator handles it.

The reference page is generated from the two tables. A command that is not listed fails as on Linux: fcntl with EINVAL,
and ioctl with ENOTTY. This includes the commands for devices, because a node has no terminal, block device or
namespace.
"""

import fcntl
import os
from collections.abc import Callable
from errno import EBADF, EINVAL, ENOTTY, ENXIO, EOPNOTSUPP, EPERM
from functools import partial
from resource import RLIMIT_NOFILE
from typing import Final, NamedTuple

from sim.programs.abi.structure import INT, LONG, UINT, ULONG
from sim.programs.linux import sigio
from sim.programs.linux.calls import Blocking, Errno, Int, Unsupported, system_call
from sim.programs.linux.descriptors import File, set_close_on_exec
from sim.programs.linux.fs import locks
from sim.programs.linux.fs.vfs import Directory, Regular
from sim.programs.linux.net import interfaces
from sim.programs.linux.net.socket_base import Socket
from sim.programs.linux.tasks import Thread
from sim.programs.machine.support import ABSENT, ACCEPTED, REFUSED, SIMULATED, Support

Answer = Callable[[Thread, int, int], int | Blocking[int]]
"""Takes the thread, the descriptor and the call's third argument."""

# F_SETFL silently ignores all other flags, including O_SYNC. Linux: SETFL_MASK in fs/fcntl.c.
_CHANGEABLE_FLAGS = os.O_APPEND | os.O_NONBLOCK | os.O_DIRECT | os.O_NOATIME
_WRITE_HINT_MAX = 5


class Control(NamedTuple):
    """A command of fcntl, or a request of ioctl."""

    name: str
    number: int
    support: Support
    about: str
    answer: Answer


def _absent(about: str, code: int, /, **numbers: int) -> list[Control]:
    return [Control(name, number, ABSENT, about, lambda *_: -code) for name, number in numbers.items()]


def _refused(call: str, name: str, number: int, harmless: int | None = None) -> Control:
    """Refuse a command, except with the argument `harmless`, which turns the feature off."""

    def answer(_: Thread, __: int, argument: int) -> int:
        if argument % (1 << 32) != harmless:
            raise Unsupported(f"{call}({name})")
        return 0

    return Control(name, number, REFUSED, "", answer)


# fcntl.


def _duplicate(flags: int, thread: Thread, fd: int, lowest: int) -> int:
    lowest %= 1 << 32
    if lowest >= thread.process.limits[RLIMIT_NOFILE][0]:
        raise Errno(EINVAL)
    return thread.process.install(thread.file(fd, path_suffices=True), flags, lowest)


def _get_descriptor_flags(thread: Thread, fd: int, _: int) -> int:
    return fcntl.FD_CLOEXEC if fd in thread.process.close_on_exec else 0


def _set_descriptor_flags(thread: Thread, fd: int, flags: int) -> int:
    return set_close_on_exec(thread, fd, bool(flags & fcntl.FD_CLOEXEC))


def _get_status_flags(thread: Thread, fd: int, _: int) -> int:
    return thread.file(fd, path_suffices=True).flags


def _set_status_flags(thread: Thread, fd: int, flags: int) -> int:
    file = thread.file(fd)
    file.flags = file.flags & ~_CHANGEABLE_FLAGS | flags & _CHANGEABLE_FLAGS
    if file.sends_sigio:
        sigio.switch(file, fd, on=bool(flags & os.O_ASYNC))
    return 0


def _record_lock(name: str, number: int) -> Control:
    return Control(name, number, SIMULATED, "", lambda thread, fd, at: locks.record_lock(thread, fd, number, at))


def _get_pipe_size(thread: Thread, fd: int, _: int) -> int:
    return thread.file(fd).pipe_size(None)


def _set_pipe_size(thread: Thread, fd: int, size: int) -> int:
    return thread.file(fd).pipe_size(size % (1 << 32))


def _get_seals(thread: Thread, fd: int, _: int) -> int:
    return 0 if thread.file(fd).path.startswith("/memfd:") else -EINVAL


def _get_write_hint(thread: Thread, fd: int, address: int) -> int:
    thread.write(address, ULONG.pack(thread.file(fd).write_hint))
    return 0


def _set_write_hint(thread: Thread, fd: int, address: int) -> int:
    hint = thread.load(ULONG, address)
    if hint > _WRITE_HINT_MAX:
        raise Errno(EINVAL)
    thread.file(fd).write_hint = hint
    return 0


_FOR_FLASH = "It tells a flash device how long data lives."
_ON_ANY_DESCRIPTOR = (
    Control("F_DUPFD", 0, SIMULATED, "", partial(_duplicate, 0)),
    Control("F_DUPFD_CLOEXEC", 1030, SIMULATED, "", partial(_duplicate, os.O_CLOEXEC)),
    Control("F_GETFD", 1, SIMULATED, "", _get_descriptor_flags),
    Control("F_SETFD", 2, SIMULATED, "", _set_descriptor_flags),
    Control("F_GETFL", 3, SIMULATED, "", _get_status_flags),
)
"""The commands that also work on an O_PATH descriptor. Linux: fs/fcntl.c:check_fcntl_cmd."""
_FCNTLS = (
    *_ON_ANY_DESCRIPTOR,
    Control("F_SETFL", 4, SIMULATED, "", _set_status_flags),
    _record_lock("F_GETLK", 5),
    _record_lock("F_SETLK", 6),
    _record_lock("F_SETLKW", 7),
    _record_lock("F_OFD_GETLK", 36),
    _record_lock("F_OFD_SETLK", 37),
    _record_lock("F_OFD_SETLKW", 38),
    Control("F_SETOWN", 8, SIMULATED, "", sigio.set_owner),
    Control("F_GETOWN", 9, SIMULATED, "", sigio.get_owner),
    Control("F_SETSIG", 10, SIMULATED, "", sigio.set_signal),
    Control("F_GETSIG", 11, SIMULATED, "", sigio.get_signal),
    Control("F_SETOWN_EX", 15, SIMULATED, "", sigio.set_typed_owner),
    Control("F_GETOWN_EX", 16, SIMULATED, "", sigio.get_typed_owner),
    Control("F_SETPIPE_SZ", 1031, SIMULATED, "", _set_pipe_size),
    Control("F_GETPIPE_SZ", 1032, SIMULATED, "", _get_pipe_size),
    Control("F_GETLEASE", 1025, SIMULATED, "No file has a lease or a seal.", lambda *_: fcntl.F_UNLCK),
    Control("F_GET_SEALS", 1034, SIMULATED, "No file has a lease or a seal.", _get_seals),
    Control("F_GET_RW_HINT", 1035, ACCEPTED, _FOR_FLASH, _get_write_hint),
    Control("F_SET_RW_HINT", 1036, ACCEPTED, _FOR_FLASH, _set_write_hint),
    *_absent(
        "EINVAL, as on an older or smaller kernel.", EINVAL, F_GETOWNER_UIDS=17, F_NOTIFY=1026, F_CANCELLK=1029,
        F_GET_FILE_RW_HINT=1037, F_SET_FILE_RW_HINT=1038,
    ),
    *_absent("EINVAL, as with fs.leases-enable = 0.", EINVAL, F_SETLEASE=1024),
    _refused("fcntl", "F_ADD_SEALS", 1033, harmless=0),
)  # fmt: skip
FCNTLS: Final = {control.number: control for control in _FCNTLS}


@system_call
def sys_fcntl(thread: Thread, fd: Int, command: Int, argument: int) -> int | Blocking[int]:
    control = FCNTLS.get(command)
    if thread.file(fd, path_suffices=True).flags & os.O_PATH and control not in _ON_ANY_DESCRIPTOR:
        return -EBADF
    return -EINVAL if control is None else control.answer(thread, fd, argument)


# ioctl.


def _set_nonblocking(thread: Thread, fd: int, address: int) -> int:
    file = thread.file(fd)
    file.flags = file.flags & ~os.O_NONBLOCK | (os.O_NONBLOCK if thread.load(INT, address) else 0)
    return 0


def _set_asynchronous(thread: Thread, fd: int, address: int) -> int:
    """Implement FIOASYNC. Unlike F_SETFL, it fails if the file cannot send SIGIO. Linux: fs/ioctl.c:ioctl_fioasync."""
    file, on = thread.file(fd), bool(thread.load(INT, address))
    if not file.sends_sigio:
        return -ENOTTY if on else 0
    sigio.switch(file, fd, on=on)
    return 0


def _reports(read: Callable[[File], int]) -> Answer:
    """Return a handler that writes an int to the address in the call's argument."""

    def answer(thread: Thread, fd: int, address: int) -> int:
        thread.write(address, UINT.pack(read(thread.file(fd)) % (1 << 32)))
        return 0

    return answer


def _socket(file: File) -> Socket:
    return file.as_a(Socket, ENOTTY)


def _stored(file: File) -> Regular | Directory:
    if not isinstance(file.node, Regular | Directory):
        raise Errno(ENOTTY)
    return file.node


def _get_allocated_size(thread: Thread, fd: int, address: int) -> int:
    node = _stored(thread.file(fd))
    thread.write(address, LONG.pack(node.size() + -node.size() % node.block_size))
    return 0


def _set_socket_owner(thread: Thread, fd: int, address: int) -> int:
    return sigio.set_owner(thread, fd, thread.load(INT, address))


def _get_socket_owner(thread: Thread, fd: int, address: int) -> int:
    thread.write(address, INT.pack(sigio.get_owner(thread, fd, 0)))
    return 0


def _on_sockets(*controls: Control) -> list[Control]:
    """Wrap requests so that they fail with ENOTTY on any file that is not a socket."""

    def checked(answer: Answer, thread: Thread, fd: int, address: int) -> int | Blocking[int]:
        _socket(thread.file(fd))
        return answer(thread, fd, address)

    return [control._replace(answer=partial(checked, control.answer)) for control in controls]


def _of_interface(name: str, number: int) -> Control:
    return Control(name, number, SIMULATED, "", lambda thread, _, address: interfaces.describe(thread, name, address))


_NO_PRIVILEGE = "EPERM: it needs a privilege."
_IOCTLS = (
    Control("FIONREAD", 0x541B, SIMULATED, "", _reports(lambda file: file.unread_bytes())),
    Control("FIONBIO", 0x5421, SIMULATED, "", _set_nonblocking),
    Control("FIONCLEX", 0x5450, SIMULATED, "", lambda thread, fd, _: set_close_on_exec(thread, fd, False)),
    Control("FIOCLEX", 0x5451, SIMULATED, "", lambda thread, fd, _: set_close_on_exec(thread, fd, True)),
    Control("FIOASYNC", 0x5452, SIMULATED, "", _set_asynchronous),
    Control("FIOQSIZE", 0x5460, SIMULATED, "", _get_allocated_size),
    Control("FIGETBSZ", 2, SIMULATED, "", _reports(lambda file: file.node.block_size)),
    Control("SIOCOUTQ", 0x5411, SIMULATED, "", _reports(lambda file: _socket(file).outgoing_bytes(in_flight=True))),
    Control("SIOCOUTQNSD", 0x894B, SIMULATED, "", _reports(lambda file: _socket(file).outgoing_bytes(in_flight=False))),
    Control("SIOCATMARK", 0x8905, SIMULATED, "", _reports(lambda file: _socket(file).is_at_mark())),
    *_on_sockets(
        Control("FIOSETOWN", 0x8901, SIMULATED, "", _set_socket_owner),
        Control("SIOCSPGRP", 0x8902, SIMULATED, "", _set_socket_owner),
        Control("FIOGETOWN", 0x8903, SIMULATED, "", _get_socket_owner),
        Control("SIOCGPGRP", 0x8904, SIMULATED, "", _get_socket_owner),
        Control("SIOCGIFCONF", 0x8912, SIMULATED, "", lambda thread, _, address: interfaces.list_all(thread, address)),
        _of_interface("SIOCGIFNAME", 0x8910),
        _of_interface("SIOCGIFFLAGS", 0x8913),
        _of_interface("SIOCGIFADDR", 0x8915),
        _of_interface("SIOCGIFDSTADDR", 0x8917),
        _of_interface("SIOCGIFBRDADDR", 0x8919),
        _of_interface("SIOCGIFNETMASK", 0x891B),
        _of_interface("SIOCGIFMETRIC", 0x891D),
        _of_interface("SIOCGIFMTU", 0x8921),
        _of_interface("SIOCGIFHWADDR", 0x8927),
        _of_interface("SIOCGIFINDEX", 0x8933),
        _of_interface("SIOCGIFTXQLEN", 0x8942),
        _of_interface("SIOCGIFMAP", 0x8970),
        Control(
            "SIOCETHTOOL", 0x8946, SIMULATED, "The driver knows only ETHTOOL_GLINK.",
            lambda thread, _, address: interfaces.ask_driver(thread, address),
        ),
        *_absent(
            "EOPNOTSUPP: the driver of the interface lacks it.", EOPNOTSUPP, SIOCGMIIPHY=0x8947,
            SIOCGMIIREG=0x8948, SIOCGHWTSTAMP=0x89B1,
        ),
        *_absent("ENXIO: the table has no such entry.", ENXIO, SIOCGARP=0x8954),
        *_absent("EINVAL, as on Linux.", EINVAL, SIOCGIFPFLAGS=0x8935),
        *_absent(
            _NO_PRIVILEGE, EPERM, SIOCADDRT=0x890B, SIOCDELRT=0x890C, SIOCSIFFLAGS=0x8914, SIOCSIFADDR=0x8916,
            SIOCSIFDSTADDR=0x8918, SIOCSIFBRDADDR=0x891A, SIOCSIFNETMASK=0x891C, SIOCSIFMETRIC=0x891E,
            SIOCSIFMTU=0x8922, SIOCSIFNAME=0x8923, SIOCSIFHWADDR=0x8924, SIOCADDMULTI=0x8931, SIOCDELMULTI=0x8932,
            SIOCSIFPFLAGS=0x8934, SIOCDIFADDR=0x8936, SIOCSIFHWBROADCAST=0x8937, SIOCSIFTXQLEN=0x8943,
            SIOCSMIIREG=0x8949, SIOCGSKNS=0x894C, SIOCDARP=0x8953, SIOCSARP=0x8955, SIOCSIFMAP=0x8971,
            SIOCSHWTSTAMP=0x89B0,
        ),
        _refused("ioctl", "SIOCGSTAMP", 0x8906),
        _refused("ioctl", "SIOCGSTAMPNS", 0x8907),
    ),
    *_absent(_NO_PRIVILEGE, EPERM, FIBMAP=1, FIFREEZE=0xC0045877, FITHAW=0xC0045878, FITRIM=0xC0185879),
    *_absent(
        "EOPNOTSUPP: the file system neither shares nor shows its extents.", EOPNOTSUPP, FICLONE=0x40049409,
        FICLONERANGE=0x4020940D, FIDEDUPERANGE=0xC0189436, FS_IOC_FIEMAP=0xC020660B,
    ),
    *_absent(
        "ENOTTY: the file system has no such attributes.", ENOTTY, FS_IOC_GETFLAGS=0x80086601,
        FS_IOC_SETFLAGS=0x40086602, FS_IOC_GETVERSION=0x80087601, FS_IOC_FSGETXATTR=0x801C581F,
        FS_IOC_FSSETXATTR=0x401C5820, FS_IOC_GETFSLABEL=0x81009431, FS_IOC_SETFSLABEL=0x41009432,
    ),
)  # fmt: skip
IOCTLS: Final = {control.number: control for control in _IOCTLS}


@system_call
def sys_ioctl(thread: Thread, fd: Int, request: Int, argument: int) -> int | Blocking[int]:
    file = thread.file(fd)
    request %= 1 << 32
    control = IOCTLS.get(request)
    return file.control(thread, request, argument) if control is None else control.answer(thread, fd, argument)
