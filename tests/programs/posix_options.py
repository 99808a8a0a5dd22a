"""Questions about the options and flags of sockets, epoll, `open`, `fcntl` and the path functions."""

import ctypes
import fcntl
import mmap
import os
import resource
import select
import socket
import struct
import termios
import threading
from functools import partial
from pathlib import Path

from tests.programs.posix import connected, said, settle


def edge_triggered_and_one_shot() -> None:
    for flag in (select.EPOLLET, select.EPOLLONESHOT):
        client, server = connected()
        with select.epoll() as epoll:
            epoll.register(server, select.EPOLLIN | flag)
            counts = []
            for data in (b"ab", b"", b"c"):
                client.send(data)
                counts.append(len(epoll.poll(0.05)))
            print(counts)


def polling_closed_sockets() -> None:
    client, server = connected()
    poll = select.poll()
    poll.register(server, select.POLLRDHUP)
    client.close()
    print([events for _, events in poll.poll(200)])
    server.close()
    print([events for _, events in poll.poll(0)])


def small_buffers() -> None:
    with socket.socket() as listener:
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4_096)
        listener.bind(("127.0.0.1", 0))
        listener.listen()
        client, (server, _) = socket.create_connection(listener.getsockname(), timeout=1), listener.accept()
    client.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 16_384)
    sent = client.send(bytes(500_000))
    print(sent < 500_000, client.getsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF))
    print(len(server.recv(sent, socket.MSG_WAITALL)) == sent, server.getsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF))


def waiting_is_set_from_outside() -> None:
    client, server = connected()
    server.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 0, 20_000))
    fcntl.fcntl(client, fcntl.F_SETFL, os.O_NONBLOCK)
    print(said(lambda: server.recv(1)), said(lambda: client.recv(1)), client.send(b"abc"))
    settle()
    print(fcntl.ioctl(server, termios.FIONREAD, bytes(4)))


def a_burst_overflows_the_backlog() -> None:
    with socket.create_server(("127.0.0.1", 0), backlog=1) as listener:
        listener.setblocking(False)
        clients = [socket.socket() for _ in range(8)]
        for client in clients:
            client.setblocking(False)
            client.connect_ex(listener.getsockname())
        settle()
        print([said(lambda: bool(listener.accept())) for _ in range(3)])


def addresses_and_shared_ports() -> None:
    with socket.create_server(("127.0.0.2", 0), reuse_port=True) as first:
        port = first.getsockname()[1]
        print(said(lambda: socket.create_connection(("127.0.0.1", port)).close()))
        print(said(lambda: socket.create_connection(("127.0.0.2", port)).close()))
        print(said(lambda: socket.create_server(("127.0.0.2", port), reuse_port=True).close()))


def closing_does_not_end_a_waiting_call() -> None:
    client, server = connected()
    threading.Thread(target=said, args=(lambda: server.recv(1),), daemon=True).start()
    settle()
    server.close()
    client.settimeout(0.05)
    print(said(lambda: client.recv(1)))


def descriptors_are_reused_and_limited() -> None:
    first = os.open("file", os.O_CREAT | os.O_RDWR)
    os.close(first)
    limits, opened = resource.getrlimit(resource.RLIMIT_NOFILE), [os.open("file", os.O_RDONLY)]
    resource.setrlimit(resource.RLIMIT_NOFILE, (first + 1, limits[1]))
    print(opened == [first], said(lambda: open("new", "w")), said(socket.socket), os.path.exists("new"))
    print(os.sysconf("SC_OPEN_MAX") - first)
    resource.setrlimit(resource.RLIMIT_NOFILE, limits)
    print(os.sysconf(os.sysconf_names["SC_NPROCESSORS_ONLN"]) == os.cpu_count(), os.sysconf("SC_PAGE_SIZE"))


def modes_times_and_relative_paths() -> None:
    os.mkdir("folder", 0o700)
    folder, before = os.open("folder", os.O_RDONLY | os.O_DIRECTORY), os.stat("folder").st_mtime_ns
    settle()
    os.close(os.open("file", os.O_CREAT, 0o600, dir_fd=folder))
    os.utime("file", ns=(5, 7), dir_fd=folder)
    status = os.stat("folder/file")
    print(oct(status.st_mode), status.st_atime_ns, status.st_mtime_ns, os.fstat(folder).st_mtime_ns > before)
    print(os.access("folder/file", os.X_OK), os.listdir(folder), said(lambda: fcntl.flock(folder, fcntl.LOCK_EX)))
    print(said(lambda: os.read(os.open("folder/file", os.O_PATH), 1)), said(lambda: os.stat("folder/file/")))


def files_are_exchanged() -> None:
    for name in "ab":
        Path(name).write_text(name)
    libc, here = ctypes.CDLL(None, use_errno=True), -100
    print(libc.renameat2(here, b"a", here, b"b", 1), ctypes.get_errno(), libc.renameat2(here, b"a", here, b"b", 2))
    print(Path("a").read_text(), Path("b").read_text())


def a_mapping_is_the_page_cache() -> None:
    with open("file", "w+b", buffering=0) as file:
        file.truncate(64)
        with mmap.mmap(file.fileno(), 64) as mapping, mmap.mmap(file.fileno(), 8, access=mmap.ACCESS_READ) as view:
            struct.pack_into("i", mapping, 0, 7)
            os.pwrite(file.fileno(), b"x", 4)
            print(Path("file").read_bytes()[:5], mapping[:5], view[:5], said(lambda: view.write(b"y")))


def a_record_lock_needs_the_matching_access() -> None:
    for access in (os.O_RDONLY, os.O_WRONLY, os.O_RDWR):
        fd = os.open("file", access | os.O_CREAT)
        print(*(said(partial(fcntl.lockf, fd, how)) for how in (fcntl.LOCK_SH, fcntl.LOCK_EX, fcntl.LOCK_UN, 0)))
        print(*(said(partial(os.lockf, fd, how, 0)) for how in (os.F_LOCK, os.F_TEST, os.F_ULOCK, 9)))
        locks = [struct.pack("h30x", kind) for kind in (fcntl.F_RDLCK, fcntl.F_WRLCK, 9)]
        print(*(said(partial(fcntl.fcntl, fd, fcntl.F_SETLK, lock)) for lock in locks))
        os.close(fd)
