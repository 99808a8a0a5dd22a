"""Files, directories, locks, inotify and shared memory."""

from sim.programs.abi.structure import I16, I32, I64, U8, U16, U32, U64, Structure
from sim.programs.abi.time import Timespec


class Stat(Structure, c_type="struct stat", headers="sys/stat.h", size=144):
    st_dev: U64
    st_ino: U64
    st_nlink: U64
    st_mode: U32
    st_uid: U32
    st_gid: U32
    st_rdev: U64
    st_size: I64
    st_blksize: I64
    st_blocks: I64
    st_atim: Timespec
    st_mtim: Timespec
    st_ctim: Timespec


class Statfs(Structure, c_type="struct statfs", headers="sys/statfs.h", size=120):
    f_type: I64
    f_bsize: I64
    f_blocks: U64
    f_bfree: U64
    f_bavail: U64
    f_files: U64
    f_ffree: U64
    f_fsid: U64
    f_namelen: I64
    f_frsize: I64
    f_flags: I64


class Dirent(Structure, c_type="struct dirent64", headers="dirent.h", size=280):
    """The name follows `d_type` at once, and a record is only as long as its name needs."""

    d_ino: U64
    d_off: I64
    d_reclen: U16
    d_type: U8


class Flock(Structure, c_type="struct flock", headers="fcntl.h"):
    l_type: I16
    l_whence: I16
    l_start: I64
    l_len: I64
    l_pid: I32


class InotifyEvent(Structure, c_type="struct inotify_event", headers="sys/inotify.h"):
    """`len` bytes with the name follow."""

    wd: I32
    mask: U32
    cookie: U32
    len: U32


class IpcPerm(Structure, c_type="struct ipc_perm", headers="sys/ipc.h", size=48):
    _key: I32
    uid: U32
    gid: U32
    cuid: U32
    cgid: U32
    mode: U32


class ShmidDs(Structure, c_type="struct shmid_ds", headers="sys/shm.h", size=112):
    shm_perm: IpcPerm
    shm_segsz: U64
    shm_atime: I64 = 0
    shm_dtime: I64 = 0
    shm_ctime: I64 = 0
    shm_cpid: I32 = 0
    shm_lpid: I32 = 0
    shm_nattch: U64 = 0
