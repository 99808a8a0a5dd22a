"""What a program learns about its processes and its machine."""

from typing import Annotated

from sim.programs.abi.structure import I16, I32, I64, U16, U32, U64, Pointer, Structure
from sim.programs.abi.time import Timeval


class Rlimit(Structure, c_type="struct rlimit", headers="sys/resource.h"):
    rlim_cur: U64
    rlim_max: U64


class Rusage(Structure, c_type="struct rusage", headers="sys/resource.h", size=144):
    ru_utime: Timeval
    ru_stime: Timeval
    ru_maxrss: I64


class RobustListHead(Structure, c_type="struct robust_list_head", headers="linux/futex.h"):
    list: Pointer
    futex_offset: I64
    list_op_pending: Pointer


class CapabilityData(Structure, c_type="struct __user_cap_data_struct", headers="linux/capability.h"):
    effective: U32
    permitted: U32
    inheritable: U32


class SchedAttr(Structure, c_type="struct sched_attr", headers="linux/sched/types.h", size=56):
    _size: U32 = 0  # `size` in C
    sched_policy: U32 = 0
    sched_flags: U64 = 0
    sched_nice: I32 = 0
    sched_priority: U32 = 0


class Utsname(Structure, c_type="struct utsname", headers="sys/utsname.h"):
    sysname: Annotated[bytes, 65]
    nodename: Annotated[bytes, 65]
    release: Annotated[bytes, 65]
    version: Annotated[bytes, 65]
    machine: Annotated[bytes, 65]
    domainname: Annotated[bytes, 65]


class Sysinfo(Structure, c_type="struct sysinfo", headers="sys/sysinfo.h"):
    uptime: I64
    loads: Annotated[bytes, 24] = b""
    totalram: U64 = 0
    freeram: U64 = 0
    sharedram: U64 = 0
    bufferram: U64 = 0
    totalswap: U64 = 0
    freeswap: U64 = 0
    procs: U16 = 0
    totalhigh: U64 = 0
    freehigh: U64 = 0
    mem_unit: U32 = 1


class Sembuf(Structure, c_type="struct sembuf", headers="sys/sem.h"):
    sem_num: U16
    sem_op: I16
    sem_flg: I16
