"""What the calls on any descriptor take: buffers, poll events, and the owner who receives SIGIO."""

from sim.programs.abi.structure import I32, I64, U16, U32, U64, Pointer, Structure


class Iovec(Structure, c_type="struct iovec", headers="sys/uio.h"):
    iov_base: Pointer
    iov_len: I64


class Pollfd(Structure, c_type="struct pollfd", headers="poll.h"):
    fd: I32
    events: U16
    revents: U16


class EpollEvent(Structure, c_type="struct epoll_event", headers="sys/epoll.h", packed=True):
    events: U32
    data: U64


class FOwnerEx(Structure, c_type="struct f_owner_ex", headers="fcntl.h"):
    type: I32
    pid: I32
