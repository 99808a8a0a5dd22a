"""File mappings and shared memory. Small private anonymous mappings go directly to the host kernel."""

from contextlib import suppress
from dataclasses import astuple, dataclass
from errno import EACCES, EEXIST, EFAULT, EINVAL, EIO, ENODEV, ENOENT, ENOMEM, ENOSPC, ENOSYS
from mmap import MAP_ANONYMOUS, MAP_SHARED, PROT_EXEC, PROT_READ, PROT_WRITE
from typing import TYPE_CHECKING

from sim.programs.abi.files import IpcPerm, ShmidDs
from sim.programs.abi.net import Ucred
from sim.programs.linux.calls import Blocking, Errno, Int, Unsupported, always, system_call
from sim.programs.linux.descriptors import Zero
from sim.programs.linux.fs.vfs import Regular
from sim.programs.linux.mapped_code import CodeMapping
from sim.programs.linux.tasks import SharedMapping, Thread
from sim.programs.linux.x86_64.abi import PAGE
from sim.programs.linux.x86_64.tracee import HUGE_PAGE, MAP_FIXED_NOREPLACE, RESERVED_BYTES_MAX, Tracee

if TYPE_CHECKING:
    from sim.programs.linux.kernel import LinuxKernel

_MAP_LOCKED = 0x2000
_MAP_HUGETLB = 0x40000
_MREMAP_MAYMOVE = 1
_MREMAP_FIXED = 2
_MREMAP_DONTUNMAP = 4
_MS_SYNC = 4
_IPC_RMID = 0
_IPC_STAT = 2
_IPC_CREAT = 0o1000
_IPC_EXCL = 0o2000
_SHM_HUGETLB = 0o4000
_SHM_RDONLY = 0o10000
_SHM_DEST = 0o1000


@system_call
def sys_mmap(thread: Thread, address: int, size: int, protection: Int, flags: Int, fd: Int, offset: int) -> int:
    if flags & _MAP_HUGETLB:
        raise Errno(ENOMEM)  # no huge pages are reserved
    flags &= ~_MAP_LOCKED  # nothing is ever swapped out
    file = None if flags & MAP_ANONYMOUS else thread.file(fd)
    # A mapping of /dev/zero is an anonymous mapping. Linux: drivers/char/mem.c:mmap_zero.
    if file is None or isinstance(file, Zero):
        start = thread.real.map(address, size, protection, flags | MAP_ANONYMOUS)
        return _record(thread, start, size, object() if flags & MAP_SHARED else None)
    node = file.node
    shared = bool(flags & MAP_SHARED)
    # Every mapping needs read access. A private mapping is copy-on-write, so it needs no write access. Linux:
    # mm/mmap.c:do_mmap.
    if not file.readable or (shared and protection & PROT_WRITE and not file.writable):
        raise Errno(EACCES)
    if not isinstance(node, Regular):
        raise Errno(ENODEV)
    with node.mappable(stores=shared and file.writable) as real_fd:
        start = thread.real.map_file(real_fd, address, size, protection, flags, offset)
        if protection & PROT_EXEC and not shared and not thread.real.set_traps(real_fd, start, size, offset):
            thread.kernel.note_missed_traps(file.path)
    _record(thread, start, size, node if shared else None, offset)
    if protection & PROT_EXEC and not shared:
        thread.process.space.code.add(CodeMapping(start, start + size, offset, file.path, node))
    return start


@system_call
def sys_mremap(thread: Thread, address: int, size: int, new_size: int, flags: Int, target: int) -> int:
    """Resize or move a mapping.
    A shared mapping is recorded at its new address, so that its futexes keep their keys.
    """
    try:
        start = _remap(thread.real, address, size, new_size, flags, target)
    except Errno as error:
        if error.code == EFAULT and size > PAGE:  # it may span two mappings
            thread.real.note_bounds_shown()
        raise
    for old in reversed(thread.process.space.shared):
        if old.start <= address < old.end and thread.real.is_shared(start):  # munmap leaves its record behind
            if new_size > size and not (isinstance(old.backing, Regular) and old.backing.links):
                thread.real.note_bounds_shown()  # a snapshot may have only the mapped part of a file without a name
            return _record(thread, start, new_size, old.backing, old.offset + address - old.start)
    return start


def _remap(real: Tracee, address: int, size: int, new_size: int, flags: int, target: int) -> int:
    """Call mremap so that, as in `Tracee.map`, neither the new address nor the outcome depends on the host."""
    may_move = flags & ~_MREMAP_DONTUNMAP == _MREMAP_MAYMOVE
    if may_move and (real.places_memory or (new_size > HUGE_PAGE - PAGE and flags == _MREMAP_MAYMOVE)):
        if flags == _MREMAP_MAYMOVE:
            with suppress(Errno):
                return _remap(real, address, size, new_size, 0, 0)
        flags |= _MREMAP_FIXED
        target = real.free_address(new_size)
    size = -(-size // PAGE) * PAGE
    if size > 0 and new_size - size > RESERVED_BYTES_MAX:  # Linux compares each growth with the host's memory
        if flags == _MREMAP_MAYMOVE | _MREMAP_FIXED and real.is_free(target, new_size):
            address, flags = real.call("mremap", address, size, size, flags, target), 0
        if not flags and real.is_free(address + size, new_size - size):
            for larger in range(size + RESERVED_BYTES_MAX, new_size, RESERVED_BYTES_MAX):
                real.call("mremap", address, size, larger, 0)
                size = larger
    return real.call("mremap", address, size, new_size, flags, target)


def _record(thread: Thread, start: int, size: int, backing: object, offset: int = 0) -> int:
    """Record a new mapping, which is shared unless `backing` is None. Forget the mappings that it replaces."""
    space = thread.process.space
    end = start + -(-size // PAGE) * PAGE
    space.shared = [old for old in space.shared if not (start <= old.start and old.end <= end)]
    if space.code.remove(start, end):
        space.breakpoints.forget(start, end)
    if backing is not None:
        space.shared.append(SharedMapping(start, end, backing, offset))
    return start


@system_call
def sys_msync(thread: Thread, address: int, size: int, flags: Int) -> Blocking[int]:
    """Sync the shared file mappings in a range. Only MS_SYNC does any work, as in Linux: mm/msync.c.

    The files are looked up in the host's list of mappings, because the simulator does not see munmap.
    """
    thread.real.call("msync", address, size, flags)  # on files in memory, this only checks the arguments
    for span, permissions, offset, _, inode, *name in thread.real.mappings() if flags & _MS_SYNC and size else ():
        start, end = (int(bound, 16) for bound in span.split("-"))
        file = thread.kernel.disk.mirrored.get(int(inode)) if name and name[0].startswith("/memfd:") else None
        if file is not None and permissions[3] == "s" and start < address + size and address < end:
            shift = int(offset, 16) - start
            errors = file.error_cursor()
            yield from file.sync(thread, range(max(start, address) + shift, min(end, address + size) + shift))
            if errors.take_error():
                raise Errno(EIO)
    return 0


@system_call
def sys_mincore(thread: Thread, address: int, size: int, vector: int) -> int:
    """Report every mapped page as resident. The real answer depends on the host."""
    thread.real.call("mincore", address, size, vector)
    thread.write(vector, b"\1" * -(-size // PAGE))
    return 0


always("mlock mlock2 munlock mlockall munlockall", 0)
always("get_mempolicy set_mempolicy mbind", -ENOSYS)  # as in a kernel without NUMA
always("pkey_alloc", -ENOSPC)  # as on a processor without protection keys
always("madvise", -EINVAL)  # all unprivileged advice passes the seccomp filter and never arrives here

# System V shared memory.


@dataclass(eq=False)
class Segment:
    """See shmget(2). The key becomes 0, IPC_PRIVATE, when the segment is marked for removal."""

    key: int
    size: int
    mode: int
    creator: Ucred
    fd: int
    removed: bool = False


def _attachments(kernel: "LinuxKernel", segment: Segment) -> int:
    spaces = {process.space for process in kernel.processes.values()}
    return sum(mapping.backing is segment for space in spaces for mapping in space.shared)


def _segment(kernel: "LinuxKernel", segment_id: int) -> Segment:
    """Look up a segment. IPC_RMID destroys a segment only after its last detach; see shmctl(2)."""
    for unused in [key for key, one in kernel.segments.items() if one.removed and not _attachments(kernel, one)]:
        kernel.real_files.release(kernel.segments.pop(unused).fd)
    if segment_id not in kernel.segments:
        raise Errno(EINVAL)
    return kernel.segments[segment_id]


@system_call
def sys_shmget(thread: Thread, key: Int, size: int, flags: Int) -> int:
    kernel = thread.kernel
    for segment_id, segment in kernel.segments.items() if key else ():
        if segment.key == key:
            if flags & _IPC_CREAT and flags & _IPC_EXCL:
                raise Errno(EEXIST)
            return segment_id if size <= segment.size else -EINVAL
    if key and not flags & _IPC_CREAT:
        raise Errno(ENOENT)
    if size <= 0 or flags & _SHM_HUGETLB:
        raise Errno(EINVAL if size <= 0 else ENOMEM)
    segment_id = kernel.next_serial()
    kernel.segments[segment_id] = Segment(key, size, flags & 0o777, thread.identity(), kernel.real_files.memory(size))
    return segment_id


@system_call
def sys_shmat(thread: Thread, segment_id: Int, address: int, flags: Int) -> int:
    segment = _segment(thread.kernel, segment_id)
    if flags & ~_SHM_RDONLY:
        raise Unsupported(f"shmat with the flags {flags:#o}")
    protection = PROT_READ | (0 if flags else PROT_WRITE)
    how = MAP_SHARED | (MAP_FIXED_NOREPLACE if address else 0)
    try:
        start = thread.real.map_file(segment.fd, address, segment.size, protection, how, 0)
    except Errno as error:
        raise Errno(EINVAL) if error.code == EEXIST else error from None
    return _record(thread, start, segment.size, segment)


@system_call
def sys_shmdt(thread: Thread, address: int) -> int:
    for mapping in thread.process.space.shared:
        if mapping.start == address and isinstance(mapping.backing, Segment):
            thread.process.space.shared.remove(mapping)
            return thread.real.call("munmap", address, mapping.backing.size)
    raise Errno(EINVAL)


@system_call
def sys_shmctl(thread: Thread, segment_id: Int, command: Int, address: int) -> int:
    segment = _segment(thread.kernel, segment_id)
    if command == _IPC_RMID:
        segment.key = 0
        segment.removed = True
    elif command == _IPC_STAT:
        pid, user, group = astuple(segment.creator)
        rights = IpcPerm(segment.key, user, group, user, group, segment.mode | (_SHM_DEST if segment.removed else 0))
        attached = _attachments(thread.kernel, segment)
        thread.store(address, ShmidDs(rights, segment.size, shm_cpid=pid, shm_nattch=attached))
    else:
        raise Unsupported(f"shmctl({command})")
    return 0
