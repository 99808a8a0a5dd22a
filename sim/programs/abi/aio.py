"""The requests and results of asynchronous I/O."""

from sim.programs.abi.structure import I16, I32, I64, U16, U32, U64, Pointer, Structure


class Iocb(Structure, c_type="struct iocb", headers="linux/aio_abi.h"):
    aio_data: U64
    aio_key: U32
    aio_rw_flags: I32
    aio_lio_opcode: U16
    aio_reqprio: I16
    aio_fildes: I32
    aio_buf: Pointer
    aio_nbytes: I64
    aio_offset: I64
    aio_reserved2: U64
    aio_flags: U32
    aio_resfd: I32


class IoEvent(Structure, c_type="struct io_event", headers="linux/aio_abi.h"):
    data: U64
    obj: Pointer
    res: I64
    res2: I64 = 0
