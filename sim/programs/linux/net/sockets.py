"""The system calls on sockets. The families are in inet.py, ping.py, unix.py and netlink.py."""

import os
import socket
from _socket import (
    MSG_CMSG_CLOEXEC,
    MSG_CTRUNC,
    MSG_DONTWAIT,
    MSG_ERRQUEUE,
    MSG_FASTOPEN,
    MSG_MORE,
    MSG_OOB,
    MSG_PEEK,
    MSG_TRUNC,
)
from collections.abc import Callable, Sequence
from contextlib import suppress
from errno import EAFNOSUPPORT, EINVAL, EMSGSIZE, ENOTSOCK, EOPNOTSUPP, EPERM, EPROTONOSUPPORT, ESOCKTNOSUPPORT
from socket import AF_INET, AF_INET6, AF_NETLINK, AF_UNIX, SOCK_DGRAM, SOCK_RAW, SOCK_SEQPACKET, SOCK_STREAM, SOL_SOCKET

from sim.programs.abi.net import Cmsghdr, Mmsghdr, Msghdr, Ucred
from sim.programs.abi.structure import INT, LONG, UINT
from sim.programs.abi.time import Timespec
from sim.programs.linux.calls import Blocking, Errno, Int, Unsupported, check_flags, system_call
from sim.programs.linux.clocks import to_ns
from sim.programs.linux.credentials import CAP_NET_RAW
from sim.programs.linux.descriptors import IOV_MAX, Buffers, File, gather, one_buffer, read_iovec, scatter, total_size
from sim.programs.linux.net.inet import TcpSocket, UdpSocket
from sim.programs.linux.net.netlink import NetlinkSocket
from sim.programs.linux.net.ping import ICMP_OF, PingSocket
from sim.programs.linux.net.socket_base import Socket, SocketMessage, drop_files, unpack_whole
from sim.programs.linux.net.unix import UnixSocket
from sim.programs.linux.pipes import install_pair
from sim.programs.linux.tasks import Thread
from sim.programs.machine.sockets import ControlMessage

_CREATION_FLAGS = os.O_CLOEXEC | os.O_NONBLOCK
# The size of `struct sockaddr_storage`.
_ADDRESS_BYTES_MAX = 128
_TYPE_MASK = 15
# SCM_MAX_FD, the most descriptors that one message can pass; see unix(7).
_RIGHTS_MAX = 253
_CONTROL_BYTES_MAX = 1 << 16
_MSG_WAITFORONE = 0x10000


def _socket(thread: Thread, fd: int) -> Socket:
    return thread.file(fd).as_a(Socket, ENOTSOCK)


def _create(thread: Thread, family: int, flags: int, protocol: int) -> Socket:
    kernel = thread.kernel
    kind = flags & _TYPE_MASK
    check_flags(flags, _TYPE_MASK | _CREATION_FLAGS)
    if family == AF_UNIX:
        if protocol not in (0, AF_UNIX) or kind not in (SOCK_STREAM, SOCK_DGRAM, SOCK_SEQPACKET):
            raise Errno(EPROTONOSUPPORT if protocol else ESOCKTNOSUPPORT)
        return UnixSocket(kernel, kind)
    if family in (AF_INET, AF_INET6):
        if kind == SOCK_STREAM and protocol in (0, socket.IPPROTO_TCP):
            return TcpSocket(kernel, family)
        if kind == SOCK_DGRAM and protocol in (0, socket.IPPROTO_UDP):
            return UdpSocket(kernel, family)
        may_be_raw = kind == SOCK_RAW and bool(thread.credentials.effective & CAP_NET_RAW)
        if protocol == ICMP_OF[family] and (may_be_raw or (kind == SOCK_DGRAM and kernel.is_container)):
            return PingSocket(kernel, family, kind)  # Docker opens ping_group_range to all
        if may_be_raw:
            raise Unsupported("a raw socket other than that of ping", EPERM)
        is_known = kind in (SOCK_STREAM, SOCK_DGRAM)
        raise Errno(EPERM if kind == SOCK_RAW else EPROTONOSUPPORT if is_known else ESOCKTNOSUPPORT)
    if family == AF_NETLINK:
        if protocol != socket.NETLINK_ROUTE:
            raise Errno(EPROTONOSUPPORT)
        return NetlinkSocket(kernel, kind)
    raise Errno(EAFNOSUPPORT)


@system_call
def sys_socket(thread: Thread, family: Int, flags: Int, protocol: Int) -> int:
    return thread.process.install(_create(thread, family, flags, protocol), flags & _CREATION_FLAGS)


@system_call
def sys_socketpair(thread: Thread, family: Int, flags: Int, protocol: Int, address: int) -> int:
    if family != AF_UNIX:
        raise Errno(EOPNOTSUPP if family in (AF_INET, AF_INET6) else EAFNOSUPPORT)
    first, second = (_create(thread, family, flags, protocol).as_a(UnixSocket) for _ in range(2))
    first.pair_with(second, thread.identity(), thread.identity())
    return install_pair(thread, address, first, second, flags & _CREATION_FLAGS)


# Addresses and connections.


def _read_address(thread: Thread, address: int, size: int) -> bytes:
    if not 0 <= size <= _ADDRESS_BYTES_MAX:
        raise Errno(EINVAL)
    return thread.real.memory.read(address, size)


def _write_sized(thread: Thread, address: int, size_address: int, value: bytes) -> int:
    """Write as much of `value` as fits, and report its untruncated size. Linux: net/socket.c:move_addr_to_user."""
    room = thread.load(INT, size_address)
    if room < 0:
        raise Errno(EINVAL)
    thread.write(address, value[:room])
    thread.write(size_address, INT.pack(len(value)))
    return 0


@system_call
def sys_bind(thread: Thread, fd: Int, address: int, size: Int) -> int:
    _socket(thread, fd).bind(thread, _read_address(thread, address, size))
    return 0


@system_call
def sys_listen(thread: Thread, fd: Int, backlog: Int) -> int:
    _socket(thread, fd).listen(thread, backlog)
    return 0


@system_call
def sys_accept4(thread: Thread, fd: Int, address: int, size: int, flags: Int) -> Blocking[int]:
    """Accept a connection. The new socket does not inherit O_NONBLOCK from the listener; see accept(2)."""
    check_flags(flags, _CREATION_FLAGS)
    listener = _socket(thread, fd)
    deadline = listener.deadline("SO_RCVTIMEO")
    while True:
        try:
            # Check for EMFILE first, so that the connection stays in the queue.
            thread.process.free_descriptor()
            accepted = listener.accept()
            break
        except Errno as error:
            yield from listener.wait_or_fail(thread, error, deadline)
    new = thread.process.install(accepted, flags)
    if address:
        _write_sized(thread, address, size, accepted.accepted_address())
    return new


@system_call
def sys_accept(thread: Thread, fd: Int, address: int, size: int) -> Blocking[int]:
    return sys_accept4(thread, fd, address, size, 0)


@system_call
def sys_connect(thread: Thread, fd: Int, address: int, size: Int) -> Blocking[int]:
    return _socket(thread, fd).connect(thread, _read_address(thread, address, size))


@system_call
def sys_shutdown(thread: Thread, fd: Int, how: Int) -> int:
    file = _socket(thread, fd)
    if how not in (socket.SHUT_RD, socket.SHUT_WR, socket.SHUT_RDWR):
        raise Errno(EINVAL)
    # Adding 1 turns SHUT_RD, SHUT_WR and SHUT_RDWR into a bit mask. Linux: net/ipv4/af_inet.c:inet_shutdown.
    file.shutdown(how + 1)
    return 0


@system_call
def sys_getsockname(thread: Thread, fd: Int, address: int, size: int) -> int:
    return _write_sized(thread, address, size, _socket(thread, fd).local_address())


@system_call
def sys_getpeername(thread: Thread, fd: Int, address: int, size: int) -> int:
    return _write_sized(thread, address, size, _socket(thread, fd).peer_address())


@system_call
def sys_getsockopt(thread: Thread, fd: Int, level: Int, name: Int, address: int, size: int) -> int:
    value = _socket(thread, fd).get_option(level, name)
    return _write_sized(thread, address, size, value[: max(thread.load(INT, size), 0)])


@system_call
def sys_setsockopt(thread: Thread, fd: Int, level: Int, name: Int, address: int, size: Int) -> int:
    file = _socket(thread, fd)
    file.set_option(level, name, _read_address(thread, address, min(size, _ADDRESS_BYTES_MAX)))
    return 0


# Sending and receiving.


def _check_send_flags(file: Socket, flags: int) -> None:
    if flags & MSG_MORE and isinstance(file, UdpSocket):
        raise Unsupported("MSG_MORE on UDP", EOPNOTSUPP)
    if flags & MSG_FASTOPEN and isinstance(file, TcpSocket):
        raise Errno(EOPNOTSUPP)  # as with net.ipv4.tcp_fastopen = 0


@system_call
def sys_sendto(thread: Thread, fd: Int, address: int, size: int, flags: Int, to: int, to_size: Int) -> Blocking[int]:
    file = _socket(thread, fd)
    _check_send_flags(file, flags)
    message = SocketMessage(
        gather(thread, one_buffer(address, size)), _read_address(thread, to, to_size) if to else b""
    )
    message.is_urgent = bool(flags & MSG_OOB)
    return file.send_message(thread, message, flags)


@system_call
def sys_sendmsg(thread: Thread, fd: Int, address: int, flags: Int) -> Blocking[int]:
    file = _socket(thread, fd)
    _check_send_flags(file, flags)
    header = thread.load(Msghdr, address)
    message = SocketMessage(gather(thread, _read_parts(thread, header)), is_urgent=bool(flags & MSG_OOB))
    if header.msg_name:
        message.address = _read_address(thread, header.msg_name, min(header.msg_namelen, _ADDRESS_BYTES_MAX))
    if header.msg_controllen:
        message.control = _read_control(thread, header)
        message.files = _passed_files(thread, message.control)
        if len(message.files) > (_RIGHTS_MAX if isinstance(file, UnixSocket) else 0):
            raise Errno(EINVAL)
    for passed in message.files:  # another thread may close them while this one waits
        passed.references += 1
    try:
        return (yield from file.send_message(thread, message, flags))
    finally:
        drop_files(message.files)


def _read_parts(thread: Thread, header: Msghdr) -> Buffers:
    if not 0 <= header.msg_iovlen <= IOV_MAX:
        raise Errno(EMSGSIZE)
    return read_iovec(thread, header.msg_iov, header.msg_iovlen)


def _aligned(size: int) -> int:
    """CMSG_ALIGN."""
    return size + -size % LONG.size


def _read_control(thread: Thread, header: Msghdr) -> list[ControlMessage]:
    rest = thread.real.memory.read(header.msg_control, min(max(header.msg_controllen, 0), _CONTROL_BYTES_MAX))
    control = []
    while len(rest) >= Cmsghdr.size:
        first = Cmsghdr.unpack(rest)
        if not Cmsghdr.size <= first.cmsg_len <= len(rest):
            raise Errno(EINVAL)
        control.append((first.cmsg_level, first.cmsg_type, rest[Cmsghdr.size : first.cmsg_len]))
        rest = rest[_aligned(first.cmsg_len) :]
    return control


def _passed_files(thread: Thread, control: Sequence[ControlMessage]) -> list[File]:
    """Validate the SOL_SOCKET control messages, and return the files that they pass.

    A sender may claim only its own credentials. Linux: net/core/scm.c:__scm_send.
    """
    files = []
    for level, kind, data in control:
        if (level, kind) == (SOL_SOCKET, socket.SCM_RIGHTS):
            fds = INT.unpack_array(data[: len(data) - len(data) % INT.size])
            files += [thread.file(fd, path_suffices=True) for fd in fds]
        elif (level, kind) == (SOL_SOCKET, socket.SCM_CREDENTIALS):
            if unpack_whole(Ucred, data) != thread.identity():
                raise Errno(EPERM)
        elif level == SOL_SOCKET:
            raise Errno(EINVAL)
    return files


def _receive(thread: Thread, file: Socket, buffers: Buffers, flags: int) -> Blocking[tuple[int, SocketMessage]]:
    """Return the call's result, and the whole message."""
    if flags & MSG_ERRQUEUE:
        message = file.receive_from_error_queue()
    elif flags & MSG_OOB and not isinstance(file, UdpSocket):
        message = file.receive_out_of_band(peek=bool(flags & MSG_PEEK))
    else:
        message = yield from file.receive_message(thread, total_size(buffers), flags)
    # On TCP, MSG_TRUNC discards the data; see tcp(7). On a datagram socket, it returns the full length; see recv(2).
    discards = flags & MSG_TRUNC and isinstance(file, TcpSocket)
    copied = 0 if discards else scatter(thread, buffers, message.data)
    return len(message.data) if flags & MSG_TRUNC else copied, message


@system_call
def sys_recvfrom(
    thread: Thread, fd: Int, address: int, size: int, flags: Int, source: int, source_size: int
) -> Blocking[int]:
    result, message = yield from _receive(thread, _socket(thread, fd), one_buffer(address, size), flags)
    drop_files(message.files)
    if source:
        _write_sized(thread, source, source_size, message.address)
    return result


@system_call
def sys_recvmsg(thread: Thread, fd: Int, address: int, flags: Int) -> Blocking[int]:
    file = _socket(thread, fd)
    header = thread.load(Msghdr, address)
    buffers = _read_parts(thread, header)
    result, message = yield from _receive(thread, file, buffers, flags)
    if header.msg_name:
        if header.msg_namelen < 0:
            raise Errno(EINVAL)
        thread.write(header.msg_name, message.address[: header.msg_namelen])
        header.msg_namelen = len(message.address)
    header.msg_flags = flags & (MSG_CMSG_CLOEXEC | MSG_OOB | MSG_ERRQUEUE)
    if len(message.data) > total_size(buffers):
        header.msg_flags |= MSG_TRUNC
    _write_control(thread, header, message.control or file.control_messages(), message.files)
    thread.store(address, header)
    return result


def _write_control(thread: Thread, header: Msghdr, control: Sequence[ControlMessage], files: Sequence[File]) -> None:
    """Write as many control messages as fit, and set MSG_CTRUNC in `header` if any data is cut off.

    Passed files that do not fit are closed. Linux: net/core/scm.c:put_cmsg and net/core/scm.c:scm_detach_fds.
    """
    room = max(header.msg_controllen, 0) if header.msg_control else 0
    written = b""

    def append(level: int, kind: int, data: bytes) -> None:
        nonlocal written
        data_room = room - len(written) - Cmsghdr.size
        if len(data) > data_room:
            header.msg_flags |= MSG_CTRUNC
        if data_room >= 0:
            data = data[:data_room]
            written += Cmsghdr(Cmsghdr.size + len(data), level, kind).pack() + data.ljust(_aligned(len(data)), b"\0")

    for one in control:
        append(*one)
    if files:
        count_max = max(room - len(written) - Cmsghdr.size, 0) // INT.size
        fds = _install_rights(thread, files, count_max, header.msg_flags)
        if fds:
            append(SOL_SOCKET, socket.SCM_RIGHTS, INT.pack_array(fds))
        if len(fds) < len(files):
            header.msg_flags |= MSG_CTRUNC
    header.msg_controllen = thread.write(header.msg_control, written[:room]) if written else 0


def _install_rights(thread: Thread, files: Sequence[File], count_max: int, flags: int) -> list[int]:
    fds = []
    for file in files[:count_max]:
        with suppress(Errno):  # with the table full, the rest is dropped
            fds.append(thread.process.install(file, os.O_CLOEXEC if flags & MSG_CMSG_CLOEXEC else 0))
    drop_files(files)
    return fds


def _each_message(
    thread: Thread, headers: int, count: int, call: Callable[[int, int], Blocking[int]], deadline: int | None = None
) -> Blocking[int]:
    """Run `call(header, index)` for each `struct mmsghdr`, and return the number of messages transferred.

    An error is reported only if it happens on the first message; see sendmmsg(2).
    """
    count = min(count % (1 << 32), IOV_MAX)
    for index in range(count):
        header = headers + index * Mmsghdr.size
        try:
            size = yield from call(header, index)
            thread.write(header + Mmsghdr.fields["msg_len"].offset, UINT.pack(size))
        except Errno:
            if not index:
                raise
            return index
        if deadline is not None and thread.kernel.clock.now >= deadline:
            return index + 1
    return count


@system_call
def sys_sendmmsg(thread: Thread, fd: Int, headers: int, count: Int, flags: Int) -> Blocking[int]:
    _socket(thread, fd)
    return _each_message(thread, headers, count, lambda header, _: sys_sendmsg(thread, fd, header, flags))


@system_call
def sys_recvmmsg(thread: Thread, fd: Int, headers: int, count: Int, flags: Int, timeout: int) -> Blocking[int]:
    """Receive several messages. The timeout is checked only after each message; see BUGS in recvmmsg(2)."""

    def receive(header: int, index: int) -> Blocking[int]:
        return sys_recvmsg(thread, fd, header, flags | (MSG_DONTWAIT if index and flags & _MSG_WAITFORONE else 0))

    clock = thread.kernel.clock
    deadline = clock.now + to_ns(thread.load(Timespec, timeout)) if timeout else None
    _socket(thread, fd)
    received = yield from _each_message(thread, headers, count, receive, deadline)
    if deadline is not None:
        thread.store(timeout, Timespec.from_ns(max(deadline - clock.now, 0)))
    return received
