"""Futexes, the basis of locks and condition variables in all languages. See futex(2)."""

import operator
from contextlib import suppress
from errno import EAGAIN, EDEADLK, EINTR, EINVAL, ENOSYS, EPERM, ESRCH, ETIMEDOUT

from sim.programs.abi.processes import RobustListHead
from sim.programs.abi.structure import INT, LONG, UINT
from sim.programs.linux.calls import ERESTARTNOINTR, ERESTARTSYS, Blocking, Errno, Int, Unsupported, system_call
from sim.programs.linux.clocks import deadline_after, read_time
from sim.programs.linux.tasks import Thread

_WAIT, _WAKE, _FD, _REQUEUE, _CMP_REQUEUE, _WAKE_OP, _LOCK_PI, _UNLOCK_PI, _TRYLOCK_PI = range(9)
_WAIT_BITSET, _WAKE_BITSET, _WAIT_REQUEUE_PI, _CMP_REQUEUE_PI, _LOCK_PI2 = range(9, 14)
_INHERITING = (_LOCK_PI, _LOCK_PI2, _TRYLOCK_PI, _UNLOCK_PI, _WAIT_REQUEUE_PI, _CMP_REQUEUE_PI)
_PRIVATE, _CLOCK_REALTIME = 128, 256
_WAITERS, _OWNER_DIED, _TID_MASK = 1 << 31, 1 << 30, (1 << 30) - 1
# Linux's ROBUST_LIST_LIMIT, which protects the kernel from a circular list.
_ROBUST_LIST_MAX = 2048
_OPERATIONS = (lambda _, new: new, operator.add, operator.or_, lambda old, bits: old & ~bits, operator.xor)
_COMPARISONS = (operator.eq, operator.ne, operator.lt, operator.le, operator.gt, operator.ge)

Key = tuple[object, int]
"""Identifies a futex word by the memory object that contains it and its offset in that object."""


def _key(thread: Thread, address: int, *, private: bool = False) -> Key:
    """Return the futex's key. Linux: kernel/futex/core.c:get_futex_key.

    In shared memory the key does not depend on the address, because processes may map the word at different addresses.
    """
    if address % 4:
        raise Errno(EINVAL)
    space = thread.process.space
    if not private:
        for mapping in reversed(space.shared):
            if mapping.start <= address < mapping.end:
                return mapping.backing, address - mapping.start + mapping.offset
    return space, address


@system_call
def sys_futex(
    thread: Thread, address: int, operation: Int, value: Int, timeout: int, address2: int, value3: Int
) -> int | Blocking[int]:
    command = operation & ~(_PRIVATE | _CLOCK_REALTIME)
    private = bool(operation & _PRIVATE)
    key = _key(thread, address, private=private)
    if command == _WAKE:
        return _wake(thread, key, value)
    # The timeout of FUTEX_WAIT is relative. All other commands take an absolute time.
    if command == _WAIT:
        deadline = deadline_after(thread, read_time(thread, timeout)) if timeout else None
        return _wait(thread, key, address, value, deadline)
    if command in (_WAIT_BITSET, _WAKE_BITSET):
        if not value3:
            raise Errno(EINVAL)
        if command == _WAKE_BITSET:
            return _wake(thread, key, value, value3)
        realtime = bool(operation & _CLOCK_REALTIME)
        return _wait(thread, key, address, value, _read_deadline(thread, timeout, realtime), realtime, value3)
    if command in _INHERITING:
        return _inheriting(thread, key, address, command, timeout, bool(operation & _CLOCK_REALTIME))
    if command not in (_REQUEUE, _CMP_REQUEUE, _WAKE_OP):
        raise Errno(ENOSYS)
    key2 = _key(thread, address2, private=private)
    value2 = timeout & 0x7FFF_FFFF  # these commands pass a second count in the timeout argument
    if command == _WAKE_OP:
        holds = _apply_operation(thread, address2, value3)
        return _wake(thread, key, value) + (_wake(thread, key2, value2) if holds else 0)
    if command == _CMP_REQUEUE and thread.load(INT, address) != value3:
        raise Errno(EAGAIN)
    return (_wake(thread, key, value) if value > 0 else 0) + _requeue(thread, key, key2, value2)


def _read_deadline(thread: Thread, address: int, realtime: bool) -> int | None:
    if not address:
        return None
    ns = read_time(thread, address)
    return ns if realtime else thread.kernel.clock.from_monotonic(ns)


def _wait(
    thread: Thread, key: Key, address: int, expected: int, deadline: int | None, realtime: bool = False, bits: int = -1
) -> Blocking[int]:
    """Sleep if the word still has the expected value. Linux: kernel/futex/waitwake.c:futex_wait.

    After a signal handler, only a wait without a timeout can be restarted.
    """
    if thread.load(INT, address) != expected:
        raise Errno(EAGAIN)
    return (yield from _sleep(thread, key, bits, deadline, realtime, ERESTARTSYS if deadline is None else EINTR))


def _sleep(thread: Thread, key: Key, bits: int, deadline: int | None, realtime: bool, on_signal: int) -> Blocking[int]:
    thread.futex = key
    thread.futex_bits = bits
    thread.waits_since_ns = thread.kernel.machine.world.now if deadline is None else None
    thread.kernel.futexes.setdefault(key, {})[thread] = None
    try:
        while thread.futex is not None:
            if not (yield from thread.block(deadline=deadline, realtime=realtime, on_signal=on_signal)):
                return -ETIMEDOUT
    finally:
        _dequeue(thread)
    return 0


def _dequeue(waiter: Thread) -> None:
    key = waiter.futex
    waiter.futex = None
    if key is not None:
        futexes = waiter.kernel.futexes
        del futexes[key][waiter]
        if not futexes[key]:
            del futexes[key]


def _wake(thread: Thread, key: Key, count: int, bits: int = -1) -> int:
    """Wake up to `count` waiters, oldest first.

    A count of 0 still wakes one waiter, because Linux tests the count after each wake-up. Linux:
    kernel/futex/waitwake.c:futex_wake.
    """
    woken = [waiter for waiter in thread.kernel.futexes.get(key, ()) if waiter.futex_bits & bits][: max(count, 1)]
    for waiter in woken:
        _dequeue(waiter)
        waiter.wake()
    return len(woken)


def _requeue(thread: Thread, source: Key, target: Key, count: int) -> int:
    futexes = thread.kernel.futexes
    moved = list(futexes.get(source, ()))[:count]
    for waiter in moved:
        _dequeue(waiter)
        waiter.futex = target
        futexes.setdefault(target, {})[waiter] = None
    return len(moved)


def _apply_operation(thread: Thread, address: int, encoded: int) -> bool:
    """Modify a word as FUTEX_WAKE_OP specifies, and return whether its old value passes the comparison.

    Linux: kernel/futex/waitwake.c:futex_atomic_op_inuser.
    """
    operation, comparison = encoded >> 28 & 7, encoded >> 24 & 15
    operand, bound = ((encoded >> shift & 0xFFF ^ 0x800) - 0x800 for shift in (12, 0))  # signed, 12 bits each
    if operation >= len(_OPERATIONS) or comparison >= len(_COMPARISONS):
        raise Errno(ENOSYS)
    old = thread.load(INT, address)
    new = _OPERATIONS[operation](old, 1 << (operand & 31) if encoded < 0 else operand)
    thread.write(address, UINT.pack(new % (1 << 32)))
    return bool(_COMPARISONS[comparison](old, bound))


# Priority-inheritance (PI) futexes. The futex word holds the owner's thread id. Priorities are not simulated.


def _inheriting(
    thread: Thread, key: Key, address: int, command: int, timeout: int, realtime: bool
) -> int | Blocking[int]:
    if command == _TRYLOCK_PI:
        return 0 if _try_lock(thread, address) else -EAGAIN
    if command == _UNLOCK_PI:
        return _unlock(thread, key, address)
    if command not in (_LOCK_PI, _LOCK_PI2):
        raise Unsupported("requeueing to a futex with priority inheritance", ENOSYS)
    # FUTEX_LOCK_PI always uses CLOCK_REALTIME. FUTEX_LOCK_PI2 was added to allow CLOCK_MONOTONIC.
    realtime |= command == _LOCK_PI
    return _lock(thread, key, address, _read_deadline(thread, timeout, realtime), realtime)


def _try_lock(thread: Thread, address: int) -> bool:
    """Take a free PI futex, or set FUTEX_WAITERS so that its owner unlocks it through the kernel.

    Linux: kernel/futex/pi.c:futex_lock_pi_atomic.
    """
    word = thread.load(UINT, address)
    owner = word & _TID_MASK
    if owner == thread.tid:
        raise Errno(EDEADLK)
    if owner and not any(one.tid == owner for process in thread.kernel.processes.values() for one in process.threads):
        raise Errno(ESRCH)
    thread.write(address, UINT.pack(word | (_WAITERS if owner else thread.tid)))
    return not owner


def _lock(thread: Thread, key: Key, address: int, deadline: int | None, realtime: bool) -> Blocking[int]:
    """Wait for a PI futex. The wait always resumes after a signal handler. Linux: kernel/futex/pi.c:futex_lock_pi."""
    while not _try_lock(thread, address):
        thread.inheriting_lock = address
        try:
            result = yield from _sleep(thread, key, -1, deadline, realtime, ERESTARTNOINTR)
        finally:
            thread.inheriting_lock = 0
        if result or thread.load(UINT, address) & _TID_MASK == thread.tid:
            return result
    return 0


def _unlock(thread: Thread, key: Key, address: int, flags: int = 0) -> int:
    """Pass the lock to the thread that has waited longest. Linux: kernel/futex/pi.c:futex_unlock_pi."""
    if thread.load(UINT, address) & _TID_MASK != thread.tid:
        raise Errno(EPERM)
    heir = next(iter(thread.kernel.futexes.get(key, ())), None)
    thread.write(address, UINT.pack(flags | (heir.tid | _WAITERS if heir else 0)))
    _wake(thread, key, 1)
    return 0


# The end of a thread.


@system_call
def sys_set_tid_address(thread: Thread, address: int) -> int:
    thread.clear_tid = address
    return thread.tid


@system_call
def sys_set_robust_list(thread: Thread, head: int) -> int:
    thread.robust_list = head
    return 0


@system_call
def sys_get_robust_list(thread: Thread, tid: Int, head: int, size: int) -> int:
    owner = next((other for other in thread.process.threads if other.tid == (tid or thread.tid)), None)
    if owner is None:
        raise Errno(ESRCH)
    thread.write(size, LONG.pack(RobustListHead.size))
    thread.write(head, LONG.pack(owner.robust_list))
    return 0


def on_thread_exit(thread: Thread) -> None:
    """Mark the thread's robust mutexes with FUTEX_OWNER_DIED, and wake a thread that waits in pthread_join.

    Linux: kernel/futex/core.c:exit_robust_list and kernel/fork.c:mm_release. See also set_tid_address(2).
    """
    with suppress(Errno):  # like Linux, give up at a bad pointer
        if thread.robust_list:
            head = thread.load(RobustListHead, thread.robust_list)
            entry = head.list
            for _ in range(_ROBUST_LIST_MAX):
                if entry & ~1 == thread.robust_list:
                    break
                _abandon(thread, entry, head.futex_offset)
                entry = thread.load(LONG, entry & ~1)
            # The thread may have died while it was adding this mutex to the list, or removing it.
            if head.list_op_pending:
                _abandon(thread, head.list_op_pending, head.futex_offset)
    with suppress(Errno):
        _hand_over_awaited_locks(thread)
    with suppress(Errno):
        if thread.clear_tid:
            thread.write(thread.clear_tid, INT.pack(0))
            _wake(thread, _key(thread, thread.clear_tid), 1)
    thread.clear_tid = thread.robust_list = 0


def _hand_over_awaited_locks(owner: Thread) -> None:
    """Pass each PI futex of an exiting thread to its first waiter, even if the futex is on no robust list.

    Linux: kernel/futex/core.c:exit_pi_state_list.
    """
    for key, waiters in list(owner.kernel.futexes.items()):
        heir = next(iter(waiters))
        if heir.inheriting_lock and heir.load(UINT, heir.inheriting_lock) & _TID_MASK == owner.tid:
            heir.write(heir.inheriting_lock, UINT.pack(heir.tid | _WAITERS | _OWNER_DIED))
            _wake(owner, key, 1)


def _abandon(thread: Thread, entry: int, offset: int) -> None:
    """Release one entry of a robust list. The entry's lowest bit marks a PI futex.

    Linux: kernel/futex/core.c:handle_futex_death.
    """
    address = (entry & ~1) + offset
    word = thread.load(UINT, address)
    if word & _TID_MASK != thread.tid:
        return
    if entry & 1:
        _unlock(thread, _key(thread, address), address, _OWNER_DIED)
    else:
        thread.write(address, UINT.pack(word & _WAITERS | _OWNER_DIED))
        _wake(thread, _key(thread, address), 1)
