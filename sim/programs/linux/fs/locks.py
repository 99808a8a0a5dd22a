"""The system calls for advisory file locks; see flock(2) and fcntl(2). `machine/locks.py` has the locking rules."""

import fcntl
import os
from errno import EAGAIN, EBADF, EDEADLK, EINVAL
from typing import Final

from sim.programs.abi.files import Flock
from sim.programs.linux.calls import ERESTARTSYS, Blocking, Errno, Int, system_call
from sim.programs.linux.tasks import Process, Thread
from sim.programs.machine.locks import END, WHOLE_FILE, Lock, check_record_kind, flock_kind, record_range

_QUERIES = (fcntl.F_GETLK, fcntl.F_OFD_GETLK)
_WAITING = (fcntl.F_SETLKW, fcntl.F_OFD_SETLKW)
_OF_OPEN_FILES = (fcntl.F_OFD_GETLK, fcntl.F_OFD_SETLK, fcntl.F_OFD_SETLKW)
RECORD_LOCK_COMMANDS: Final = (fcntl.F_GETLK, fcntl.F_SETLK, fcntl.F_SETLKW, *_OF_OPEN_FILES)


def _acquire(thread: Thread, fd: int, lock: Lock, *, wait: bool) -> Blocking[int]:
    file = thread.file(fd)
    node = file.node
    while (held := node.locks.conflict(lock)) is not None:
        if not wait:
            raise Errno(EAGAIN)
        # Linux detects deadlocks only for POSIX record locks, not for flock or OFD locks.
        if isinstance(lock.owner, Process) and _waits_for(held.owner, lock.owner):
            raise Errno(EDEADLK)
        thread.lock_holder, thread.waits_since_ns = held.owner, thread.kernel.machine.world.now
        try:
            yield from thread.block(node.lock_waiters, on_signal=ERESTARTSYS)
        finally:
            thread.lock_holder = None
    # Another thread may have closed the descriptor during the wait. Linux: fs/locks.c:fcntl_setlk.
    if not (file.references if lock.owner is file else thread.process.files.get(fd) is file):
        return 0 if lock.owner is file else -EBADF  # closed meanwhile, so nothing would ever release the lock
    node.locks.grant(lock)
    return 0


def _waits_for(holder: object, process: Process, depth: int = 10) -> bool:
    """Return whether `holder` waits, directly or indirectly, for `process`.

    Like Linux, follow only a short chain (MAX_DEADLK_ITERATIONS). Linux: fs/locks.c:posix_locks_deadlock.
    """
    if holder is process:
        return True
    threads = holder.threads if isinstance(holder, Process) and depth else ()
    return any(_waits_for(thread.lock_holder, process, depth - 1) for thread in threads)


@system_call
def sys_flock(thread: Thread, fd: Int, operation: Int) -> int | Blocking[int]:
    try:
        kind = flock_kind(operation)
    except OSError as error:
        raise Errno(error.args[0]) from None
    file = thread.file(fd)
    # Converting a lock is not atomic: the old lock is released first; see flock(2).
    file.node.locks.release(file, *WHOLE_FILE)
    if kind == fcntl.LOCK_UN:
        return 0
    return _acquire(thread, fd, Lock(file, kind == fcntl.LOCK_EX, *WHOLE_FILE), wait=not operation & fcntl.LOCK_NB)


def record_lock(thread: Thread, fd: int, command: int, address: int) -> int | Blocking[int]:
    file = thread.file(fd)
    request = thread.load(Flock, address)
    try:
        span = record_range(request.l_whence, request.l_start, request.l_len, file.position, file.node.size())
        check_record_kind(request.l_type, file.flags, is_query=command in _QUERIES)
    except OSError as error:
        raise Errno(error.args[0]) from None
    if command in _OF_OPEN_FILES and request.l_pid:
        raise Errno(EINVAL)
    lock = Lock(file if command in _OF_OPEN_FILES else thread.process, request.l_type == fcntl.F_WRLCK, *span)
    if command in _QUERIES:
        thread.store(address, _answer(request, file.node.locks.conflict(lock)))
    elif request.l_type == fcntl.F_UNLCK:
        file.node.locks.release(lock.owner, *span)
    else:
        return _acquire(thread, fd, lock, wait=command in _WAITING)
    return 0


def _answer(request: Flock, held: Lock | None) -> Flock:
    """Return the result of F_GETLK. A length of 0 means up to the end of the file, and an OFD lock has the pid -1."""
    if held is None:
        request.l_type = fcntl.F_UNLCK
        return request
    kind = fcntl.F_WRLCK if held.exclusive else fcntl.F_RDLCK
    length = 0 if held.end == END else held.end - held.start
    return Flock(kind, os.SEEK_SET, held.start, length, held.owner.pid if isinstance(held.owner, Process) else -1)
