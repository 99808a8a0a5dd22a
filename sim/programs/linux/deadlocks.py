"""Finds threads that wait for ever for each other's locks. Looking changes nothing, except in `ask_jvms`.

An idle thread waits on a futex too, so each report needs one of these proofs:

* The waits form a cycle, and each lock names its owner. glibc's locks, file locks and joins do.
* All threads of a process wait without a timeout, and one waits for a mutex, which nobody is left to release.
* All threads of a process wait without a timeout, and the scenario expects its command to end.
* The runtime says so: Go when all goroutines are asleep, and the JVM in a thread dump.
"""

import os
import re
import stat
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from signal import SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGINT, SIGPIPE, SIGQUIT, SIGSEGV, SIGTERM
from struct import Struct
from typing import TYPE_CHECKING, Final, NamedTuple

from sim.programs.abi.signals import Siginfo
from sim.programs.linux import signals
from sim.programs.linux.calls import Errno, Stuck
from sim.programs.linux.descriptors import WRITE_LISTENERS
from sim.programs.linux.fs.vfs import Regular, walk
from sim.programs.linux.source_lines import frame_of
from sim.programs.linux.tasks import Process, Thread
from sim.programs.linux.unwinding import Frame, NoStacks, runs_python, stacks_of
from sim.programs.linux.x86_64.abi import CALL_NUMBERS
from sim.world.units import MS

if TYPE_CHECKING:
    from sim.programs.linux.kernel import LinuxKernel

GO_DEADLOCK: Final = "fatal error: all goroutines are asleep - deadlock!"
_FRAMES_MAX, _FRAMES_SHOWN, _THREADS_SHOWN = 24, 6, 8
_MUTEX = Struct("<IIiIi")  # glibc's __pthread_mutex_s: __lock, __count, __owner, __nusers, __kind
_CONTENDED, _TID_MASK, _KIND_MAX = 2, (1 << 30) - 1, 1 << 10
_RWLOCK = Struct("<III12xi")  # glibc's __pthread_rwlock_arch_t: __readers, __writers, __wrphase_futex, __cur_writer
_RWLOCK_FUTEXES, _WRITE_LOCKED = (8, 12), 3
_TAKES_MUTEX = re.compile(r"pthread_mutex_(timed)?lock")
_TAKES_RWLOCK = re.compile(r"pthread_rwlock_(rd|wr)lock")
_TAKES_LOCK = re.compile(
    r"pthread_mutex_(timed)?lock|pthread_rwlock_(timed)?(rd|wr)lock|::(lock|read|write)_contended|::lock_\w*slow"
)
_PYTHON_TAKES_LOCK = re.compile(rb"\s*with\b[^(]*:|.*\.acquire\(")
_NO_WAKE_UPS = {SIGINT, SIGQUIT, SIGTERM, SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGPIPE, SIGSEGV, 32, 33}
"""The signals that end a process or report its own errors, and the two that glibc uses between threads."""
_WAITS_FOR_CHILD = {CALL_NUMBERS[name] for name in ("wait4", "waitid", "rt_sigsuspend")}
_JAVA_TIMED_WAIT = re.compile(r"LockSupport\.park(Nanos|Until)")
_SOURCE_BYTES_MAX = 1 << 22
_DUMP_NS_MAX = 200 * MS


class Waiter(NamedTuple):
    """`what` completes "thread 7 waits for ...". `frames` begin with the innermost."""

    name: str
    what: str
    function: str
    frames: tuple[str, ...]


class Deadlock(NamedTuple):
    """Without `has_cycle`, all threads of the program wait, but the owners of their locks are unknown."""

    program: str
    since_ns: int
    waiters: tuple[Waiter, ...]
    has_cycle: bool


class DeadlockWatch:
    """Looks at the kernel of one incarnation, and adds each deadlock to `found` once."""

    def __init__(self, kernel: "LinuxKernel", found: list[Deadlock]) -> None:
        self._kernel, self._found = kernel, found
        self._reported: set[Thread] = set()

    def look(self, must_end: Sequence[Process] = ()) -> None:
        """`must_end` are the processes of a command that should have ended."""
        live = [process for process in self._kernel.processes.values() if process.status is None]
        if not all(_is_parked(process) or _waits_for_process(process) for process in live if process in must_end):
            must_end = ()  # the command is held up elsewhere, and may have an idle helper
        threads = {thread.tid: thread for process in live for thread in process.threads}
        holders = {
            thread: holder
            for thread in threads.values()
            if _waits_for_ever(thread) and (holder := _holder(thread, threads))
        }
        for cycle in _cycles(holders):
            self._report(cycle, holders, has_cycle=True)
        for process in live:
            if (
                _is_parked(process)
                and self._reported.isdisjoint(process.threads)
                and _cannot_be_idle(process, must_end)
            ):
                self._report(process.threads, holders, has_cycle=False)

    def _report(self, threads: Sequence[Thread], holders: Mapping[Thread, "_Holder"], *, has_cycle: bool) -> None:
        if not self._reported.isdisjoint(threads):
            return
        self._reported.update(threads)
        python = {process: _python_stacks(process) for process in dict.fromkeys(thread.process for thread in threads)}
        ranked = sorted(threads, key=lambda thread: (not has_cycle and not _takes_lock(thread), thread.tid))
        waiters = (
            _waiter(thread, holders.get(thread), python[thread.process].get(thread.tid))
            for thread in ranked[:_THREADS_SHOWN]
        )
        since_ns = max(thread.waits_since_ns or 0 for thread in threads)
        self._found.append(Deadlock(_program(threads[0].process), since_ns, tuple(waiters), has_cycle))

    def ask_jvms(self) -> None:
        """Let each JVM check its monitors and locks. That runs the node ahead of the world, so the run must be over."""
        for process in list(self._kernel.processes.values()):
            if any(mapping.name == "libjvm.so" for mapping in process.space.code.mappings):
                now_ns = self._kernel.machine.world.now
                for report in _thread_dump(process).split("Found one Java-level deadlock")[1:]:
                    if waiters := tuple(_java_waiters(report)):
                        self._found.append(Deadlock(_program(process), now_ns, waiters, has_cycle=True))


def _program(process: Process) -> str:
    return os.path.basename(process.executable)


# Locks with owners.


class _Holder(NamedTuple):
    thread: Thread
    what: str


def _waits_for_ever(thread: Thread) -> bool:
    is_waiting = thread.blocked and (thread.futex is not None or thread.lock_holder is not None)
    return is_waiting and thread.waits_since_ns is not None and not thread.process.stopped


def _holder(thread: Thread, threads: Mapping[int, Thread]) -> _Holder | None:
    """Return the only thread that can end this one's wait, if that is known."""
    if thread.lock_holder is not None:
        is_flock = thread.number == CALL_NUMBERS["flock"]
        return _file_lock_holder(thread) if is_flock and not _has_timer(thread.process) else None  # as in `flock -w`
    address = thread.real.arguments.cast("Q")[0]
    joined = [other for other in thread.process.threads if other.clear_tid == address]
    if len(joined) == 1 and joined[0] is not thread:  # in musl, all threads have the address of one lock
        return _Holder(joined[0], f"the end of thread {joined[0].tid}")
    with suppress(Errno):
        if (owner := threads.get(_lock_owner(thread, address))) is not None:
            return _Holder(owner, f"a lock that thread {owner.tid} holds")
    return None


def _lock_owner(thread: Thread, address: int) -> int:
    read = thread.real.memory.read
    word, _, owner, users, kind = _MUTEX.unpack(read(address, _MUTEX.size))
    if thread.inheriting_lock:
        return int(word & _TID_MASK)
    may_be_mutex = (word == _CONTENDED or word & _TID_MASK == owner) and users and 0 <= kind < _KIND_MAX
    if may_be_mutex and _is_inside(thread, _TAKES_MUTEX):  # in a mutex of Rust, the program's data follows the word
        return int(owner)
    for offset in _RWLOCK_FUTEXES:
        readers, _, phase, writer = _RWLOCK.unpack(read(address - offset, _RWLOCK.size))
        if readers & _WRITE_LOCKED == _WRITE_LOCKED and phase & 1 and writer and _is_inside(thread, _TAKES_RWLOCK):
            return int(writer)
    return 0


def _file_lock_holder(thread: Thread) -> _Holder | None:
    """Any thread that has the open file can release an flock. Linux itself refuses a cycle of record locks."""
    processes = thread.kernel.processes.values()
    users = [user for process in processes if thread.lock_holder in process.files.values() for user in process.threads]
    return _Holder(users[0], f"a file lock that process {users[0].process.pid} holds") if len(users) == 1 else None


def _cycles(holders: Mapping[Thread, _Holder]) -> Iterator[list[Thread]]:
    """A thread that waits for its own mutex is left out: some programs let another thread unlock it."""
    seen: set[Thread] = set()
    for thread in holders:
        path = []
        current = thread
        while current in holders and current not in seen:
            seen.add(current)
            path.append(current)
            current = holders[current].thread
        if current in path[:-1]:
            yield path[path.index(current) :]


# Processes in which every thread waits.


def _is_parked(process: Process) -> bool:
    """Return whether only a signal from outside can ever make the process run again."""
    has_children = any(child.status is None for child in process.children)
    return not (_has_timer(process) or has_children) and all(
        _waits_for_ever(thread) and thread.futex is not None and thread.futex[0] is process.space
        for thread in process.threads
    )


def _has_timer(process: Process) -> bool:
    return any(timer.remaining() for timer in (*process.timers.values(), *process.itimers.values()))


def _waits_for_process(process: Process) -> bool:
    """Return whether a thread waits for a child or reads a pipe, as the other parts of a shell's command do."""
    for thread in (thread for thread in process.threads if thread.blocked):
        is_reading = thread.number == CALL_NUMBERS["read"]
        file = process.files.get(thread.real.arguments.cast("Q")[0]) if is_reading else None
        if thread.number in _WAITS_FOR_CHILD or (file is not None and file.node.kind == stat.S_IFIFO):
            return True
    return False


def _awaits_signal(process: Process) -> bool:
    """Return whether the process has a handler that another process or one of its own files can set off."""
    has_sender = any(other is not process and other.status is None for other in process.kernel.processes.values())
    return (has_sender or any(file.flags & os.O_ASYNC for file in process.files.values())) and any(
        number not in _NO_WAKE_UPS and action.sa_handler not in (signals.SIG_DFL, signals.SIG_IGN)
        for number, action in process.actions.items()
    )


def _cannot_be_idle(process: Process, must_end: Sequence[Process]) -> bool:
    if process in must_end:
        return True
    if _awaits_signal(process):
        return False
    if any(map(_takes_lock, process.threads)):
        return True
    stacks = _python_stacks(process) if len(process.threads) > 1 else {}
    return sum(_python_takes_lock(process, frames[0]) for frames in stacks.values() if frames) > 1


def _takes_lock(thread: Thread) -> bool:
    return _is_inside(thread, _TAKES_LOCK)


def _is_inside(thread: Thread, functions: re.Pattern[str]) -> bool:
    """Reads the symbols of the mapped files, so cheaper tests come first."""
    return any(functions.search(frame.function) for frame in thread.process.space.code.stack(thread.real, 4))


def _python_stacks(process: Process) -> dict[int, list[Frame]]:
    try:
        return stacks_of(process, native=False) if runs_python(process) else {}
    except NoStacks as error:
        process.kernel.note("deadlocks in Python", f"the threads of {_program(process)} wait for ever; {error}")
        return {}


def _python_takes_lock(process: Process, frame: Frame) -> bool:
    """CPython builds its conditions and queues on the same lock, so only the line tells a mutex from an idle wait."""
    if not frame.file or frame.is_standard:
        return False
    with suppress(Errno, IndexError):
        file = walk(process.kernel.root, process.cwd, frame.file, process.credentials).node
        if isinstance(file, Regular):
            return bool(_PYTHON_TAKES_LOCK.match(file.read(0, _SOURCE_BYTES_MAX).split(b"\n")[frame.line - 1]))
    return False


def _waiter(thread: Thread, holder: _Holder | None, python_frames: Sequence[Frame] | None) -> Waiter:
    what = holder.what if holder else "a lock" if _takes_lock(thread) else "a lock or condition"
    if python_frames:
        function = next((frame.function for frame in python_frames if not frame.is_standard), "")
        return Waiter(f"thread {thread.tid}", what, function, tuple(map(str, python_frames[:_FRAMES_SHOWN])))
    stack = list(thread.process.space.code.stack(thread.real, _FRAMES_MAX))
    first_own = next((index for index, location in enumerate(stack) if location.is_own), 1)
    function = next((location.function for location in stack if location.is_own), "")
    shown = stack[max(0, first_own - 1) :][:_FRAMES_SHOWN]
    frames = (str(frame_of(location)) for location in shown if location.is_own or location.function)
    return Waiter(f"thread {thread.tid}", what, function, tuple(frames))


# What runtimes find out themselves.


def go_deadlock(program: str, lines: Sequence[str], now_ns: int) -> Deadlock | None:
    """Read the goroutines from the last output of a Go program."""
    if GO_DEADLOCK not in lines:
        return None
    waiters = []
    for name, state, stack in re.findall(r"(?m)^(goroutine \d+)[^\[\n]*\[([^],]+).*\n((?:.+\n?)+)", "\n".join(lines)):
        calls = re.findall(r"(?m)^(\S+)\(.*\n\t(\S+):(\d+)", stack)
        frames = [
            Frame(function.rpartition("/")[2], os.path.basename(file), int(line)) for function, file, line in calls
        ]
        own = [frame for frame in frames if not frame.function.startswith(("runtime.", "sync."))] or frames
        waiters.append(Waiter(name, state, own[0].function if own else "", tuple(map(str, own[:_FRAMES_SHOWN]))))
    waiters.sort(key=lambda waiter: "Mutex" not in waiter.what)
    return Deadlock(program, now_ns, tuple(waiters[:_THREADS_SHOWN]), has_cycle=False) if waiters else None


def _thread_dump(process: Process) -> str:
    kernel, output = process.kernel, bytearray()
    clock, world = kernel.clock, kernel.machine.world
    if process.actions.get(SIGQUIT, signals.DEFAULT).sa_handler in (signals.SIG_DFL, signals.SIG_IGN):
        return ""  # as with -Xrs
    WRITE_LISTENERS[world] = lambda thread, data: output.extend(data if thread.process is process else b"")
    signals.send(process, Siginfo(SIGQUIT))
    end_ns = clock.now + _DUMP_NS_MAX
    with suppress(Stuck):
        while process.status is None and kernel.exit_status is None and b"\nHeap\n" not in output:
            due = clock.now if kernel.runnable else clock.next_alarm()
            if due is None or due > end_ns:
                break
            clock.advance(due, clock.monotonic() - clock.now, clock.realtime() - clock.now)
            kernel.run()
    del WRITE_LISTENERS[world]
    return output.decode(errors="replace")


def _java_waiters(report: str) -> Iterator[Waiter]:
    """The JVM also reports a cycle with a timed wait, such as `tryLock(1, SECONDS)`. That one ends by itself."""
    waits, _, rest = report.partition("Java stack information")
    stacks = re.findall(r'(?m)^(".*"):\n((?:\t.*\n)+)', rest)
    holders = dict(re.findall(r'(?m)^(".*"):\n(?:.*\n)??.*which is held by (".*")', waits))
    ending = {name for name, stack in stacks if _JAVA_TIMED_WAIT.search(stack)}
    while freed := {name for name, holder in holders.items() if holder in ending} - ending:
        ending |= freed
    for name, stack in (entry for entry in stacks if entry[0] not in ending):
        calls = re.findall(r"(?m)^\tat (\S+?)\((.*)\)", stack)
        own = [call for call in calls if not call[0].startswith(("java.", "jdk."))] or calls
        frames = tuple(f"{place} in {function}" for function, place in own[:_FRAMES_SHOWN])
        yield Waiter(f"thread {name}", f"a lock that thread {holders.get(name, '')} holds", own[0][0], frames)
