"""System V semaphores. See semget(2), semop(2) and semctl(2)."""

from dataclasses import dataclass, field
from errno import E2BIG, EAGAIN, EEXIST, EFBIG, EIDRM, EINTR, EINVAL, ENOENT, ENOSPC, ERANGE

from sim.programs.abi.processes import Sembuf
from sim.programs.abi.structure import USHORT
from sim.programs.linux.calls import Blocking, Errno, Int, Unsupported, system_call
from sim.programs.linux.clocks import deadline_after, read_time
from sim.programs.linux.tasks import Process, Thread

_IPC_CREAT, _IPC_EXCL, _IPC_NOWAIT, _SEM_UNDO = 0o1000, 0o2000, 0o4000, 0o10000
_IPC_RMID = 0
_GETPID, _GETVAL, _GETALL, _GETNCNT, _GETZCNT, _SETVAL, _SETALL = range(11, 18)
# Linux's defaults for SEMMNI, SEMMSL, SEMOPM and SEMVMX.
_SETS_MAX = _SEMAPHORES_MAX = 32_000
_OPERATIONS_MAX = 500
_VALUE_MAX = 32_767


@dataclass(eq=False)
class Request:
    """The operations of one call, which take effect together or not at all."""

    thread: Thread
    operations: list[Sembuf]
    result: int | None = None
    blocked_at: Sembuf | None = None


@dataclass(eq=False)
class SemaphoreSet:
    """The semaphores of one id, and the requests that wait for them, oldest first."""

    key: int
    values: list[int]
    last_pids: dict[int, int] = field(default_factory=dict)
    waiting: list[Request] = field(default_factory=list)
    adjustments: dict[tuple[Process, int], int] = field(default_factory=dict)
    """(process, semaphore) -> what SEM_UNDO adds when the process ends."""

    def attempt(self, request: Request) -> int | None:
        """Return the result of the call, or None if it must wait."""
        values = list(self.values)
        for operation in request.operations:
            value = values[operation.sem_num] + operation.sem_op
            if value < 0 or (value and not operation.sem_op):
                request.blocked_at = operation
                return -EAGAIN if operation.sem_flg & _IPC_NOWAIT else None
            if value > _VALUE_MAX:
                return -ERANGE
            values[operation.sem_num] = value
        self.values = values
        process = request.thread.process
        for operation in request.operations:
            self.last_pids[operation.sem_num] = process.pid
            if operation.sem_flg & _SEM_UNDO:
                key = (process, operation.sem_num)
                self.adjustments[key] = self.adjustments.get(key, 0) - operation.sem_op
        return 0

    def serve_waiting(self) -> None:
        """Perform the waiting requests that can now succeed. Linux: ipc/sem.c:update_queue.

        The waker performs them, so a waiter succeeds even if the value changes again before the waiter runs.
        """
        index = 0
        while index < len(self.waiting):
            request = self.waiting[index]
            request.result = self.attempt(request)
            index += 1
            if request.result is not None:
                self.waiting.remove(request)
                request.thread.wake()
                index = 0

    def assign(self, values: dict[int, int], pid: int) -> None:
        """Implement SETVAL and SETALL, which also clear the SEM_UNDO adjustments of all processes; see semctl(2)."""
        if not all(0 <= value <= _VALUE_MAX for value in values.values()):
            raise Errno(ERANGE)
        for number, value in values.items():
            self.values[number] = value
            self.last_pids[number] = pid
        self.adjustments = {key: amount for key, amount in self.adjustments.items() if key[1] not in values}
        self.serve_waiting()


def on_process_exit(process: Process) -> None:
    """Undo the operations that had SEM_UNDO. Results are clamped to the valid range. Linux: ipc/sem.c:exit_sem."""
    for one in process.kernel.semaphore_sets.values():
        for number in [number for owner, number in one.adjustments if owner is process]:
            value = one.values[number] + one.adjustments.pop((process, number))
            one.values[number] = min(max(value, 0), _VALUE_MAX)
        one.serve_waiting()


def _find(thread: Thread, set_id: int) -> SemaphoreSet:
    if set_id not in thread.kernel.semaphore_sets:
        raise Errno(EINVAL)
    return thread.kernel.semaphore_sets[set_id]


@system_call
def sys_semget(thread: Thread, key: Int, count: Int, flags: Int) -> int:
    sets = thread.kernel.semaphore_sets
    if not 0 <= count <= _SEMAPHORES_MAX:
        raise Errno(EINVAL)
    for set_id, one in sets.items() if key else ():
        if one.key == key:
            if flags & _IPC_CREAT and flags & _IPC_EXCL:
                raise Errno(EEXIST)
            return set_id if count <= len(one.values) else -EINVAL
    if key and not flags & _IPC_CREAT:
        raise Errno(ENOENT)
    if not count or len(sets) >= _SETS_MAX:
        raise Errno(ENOSPC if count else EINVAL)
    set_id = thread.kernel.next_serial()
    sets[set_id] = SemaphoreSet(key, [0] * count)
    return set_id


@system_call
def sys_semtimedop(thread: Thread, set_id: Int, address: int, count: Int, timeout: int) -> Blocking[int]:
    """Perform semaphore operations atomically. A signal, or a stop and continue, gives EINTR; see signal(7)."""
    if not 0 < count <= _OPERATIONS_MAX:
        raise Errno(E2BIG if count else EINVAL)
    request = Request(thread, list(Sembuf.unpack_array(thread.read(address, count * Sembuf.size))))
    deadline = deadline_after(thread, read_time(thread, timeout)) if timeout else None
    one = _find(thread, set_id)
    if any(operation.sem_num >= len(one.values) for operation in request.operations):
        raise Errno(EFBIG)
    request.result = one.attempt(request)
    if request.result is not None:
        one.serve_waiting()
        return request.result
    one.waiting.append(request)
    stop_count = thread.process.stop_count
    try:
        while request.result is None:
            if thread.process.stop_count != stop_count:
                return -EINTR
            if not (yield from thread.block(deadline=deadline)):
                return -EAGAIN
    finally:
        if request.result is None:
            one.waiting.remove(request)
    return request.result


@system_call
def sys_semop(thread: Thread, set_id: Int, address: int, count: Int) -> Blocking[int]:
    return sys_semtimedop(thread, set_id, address, count, 0)


@system_call
def sys_semctl(thread: Thread, set_id: Int, number: Int, command: Int, argument: int) -> int:
    if command != _IPC_RMID and not _GETPID <= command <= _SETALL:
        raise Unsupported(f"semctl({command})")
    one = _find(thread, set_id)
    if command == _IPC_RMID:
        del thread.kernel.semaphore_sets[set_id]
        for request in one.waiting:
            request.result = -EIDRM
            request.thread.wake()
    elif command == _GETALL:
        thread.write(argument, USHORT.pack_array(one.values))
    elif command == _SETALL:
        values = USHORT.unpack_array(thread.read(argument, len(one.values) * USHORT.size))
        one.assign(dict(enumerate(values)), thread.process.pid)
    elif not 0 <= number < len(one.values):
        raise Errno(EINVAL)
    elif command == _SETVAL:
        one.assign({number: argument % (1 << 32)}, thread.process.pid)
    else:
        return _read(one, number, command)
    return 0


def _read(one: SemaphoreSet, number: int, command: int) -> int:
    blocked = [at.sem_op for request in one.waiting if (at := request.blocked_at) and at.sem_num == number]
    answers = {
        _GETPID: one.last_pids.get(number, 0),
        _GETVAL: one.values[number],
        _GETNCNT: len(blocked) - blocked.count(0),
        _GETZCNT: blocked.count(0),
    }
    return answers[command]
