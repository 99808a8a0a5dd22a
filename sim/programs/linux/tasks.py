"""The threads and processes of a node, as its programs see them. Each has a simulated id and a real counterpart."""

import os
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from errno import EBADF, EINTR, EMFILE, ENAMETOOLONG
from resource import RLIMIT_CORE, RLIMIT_NOFILE, RLIMIT_STACK
from typing import TYPE_CHECKING, Final, NamedTuple

from sim.programs.abi.net import Ucred
from sim.programs.abi.signals import Siginfo
from sim.programs.abi.structure import Loadable, Structure
from sim.programs.linux.calls import Blocking, Errno, T
from sim.programs.linux.credentials import Credentials
from sim.programs.linux.mapped_code import MappedCode
from sim.programs.linux.x86_64.abi import Sigaction
from sim.programs.linux.x86_64.breakpoints import Breakpoints
from sim.programs.linux.x86_64.tracee import Tracee
from sim.world.units import MS

if TYPE_CHECKING:
    from sim.programs.linux.aio import Context
    from sim.programs.linux.clocks import Alarm
    from sim.programs.linux.descriptors import File
    from sim.programs.linux.fs.vfs import Directory
    from sim.programs.linux.kernel import LinuxKernel
    from sim.programs.linux.timers import IntervalTimer

INIT: Final = 1
"""The pid of a container's first process. On other nodes, the process with this pid is invisible to programs."""
PATH_MAX: Final = 4096
NAME_SIZE: Final = 16
"""The bytes of a thread's name, with the final zero."""
CLOCK_TICK: Final = 10 * MS
"""The unit of times(2) and of /proc."""
UNLIMITED: Final = (1 << 64) - 1

WaitQueue = dict["Thread", None]


def wake_all(queue: Iterable["Thread"]) -> None:
    for thread in queue:
        thread.wake()


def numbers_of(signals: Iterable[Siginfo]) -> int:
    """Return a signal set: bit 0 stands for the signal 1."""
    return sum({1 << signal.si_signo - 1 for signal in signals})


class SharedMapping(NamedTuple):
    """Addresses that other processes may map too. `backing` identifies the memory."""

    start: int
    end: int
    backing: object
    offset: int


@dataclass(eq=False)
class AddressSpace:
    """The simulator's state for a process's memory. Private mappings are left to the host kernel."""

    shared: list[SharedMapping] = field(default_factory=list)
    """The shared mappings, oldest first."""
    aio_contexts: dict[int, "Context"] = field(default_factory=dict)
    code: MappedCode = field(default_factory=MappedCode)
    breakpoints: Breakpoints = field(default_factory=Breakpoints)

    def forked(self) -> "AddressSpace":
        return AddressSpace(list(self.shared), {}, MappedCode(self.code.mappings), self.breakpoints.copy())


class Process:
    """A thread group. It inherits from `parent`, which is None for the node's first process and for orphans."""

    cwd: "Directory"
    leader: "Thread"
    """The thread whose id is the pid, even if it has ended."""

    def __init__(self, kernel: "LinuxKernel", real: Tracee, parent: "Process | None") -> None:
        self.kernel = kernel
        self.real = real
        """The first real thread. It stays until the process ends, even if the program has ended that thread."""
        self.pid = self.group = self.session = kernel.next_id()
        self.parent = parent
        self.parent_thread: Thread | None = None
        """The thread of the parent whose end sends `parent_death_signal`."""
        self.children: list[Process] = []
        self.threads: list[Thread] = []
        self.files: dict[int, File] = {}
        self.close_on_exec: set[int] = set()
        self.space = AddressSpace()
        self.actions: dict[int, Sigaction] = {}
        self.pending: list[Siginfo] = []
        self.timers: dict[int, IntervalTimer] = {}
        """The timers of timer_create, by id."""
        self.itimers: dict[int, IntervalTimer] = {}
        self.cpu_alarms: dict[Alarm, tuple[Process | Thread, int]] = {}
        """Maps each alarm to a process or thread, and to that owner's CPU time at which the alarm is due."""
        self.waiters: WaitQueue = {}
        """Threads that wait for a child of this process or for a signal."""
        self.limits = dict.fromkeys(range(16), (UNLIMITED, UNLIMITED))
        self.limits |= {RLIMIT_STACK: (8 << 20, UNLIMITED), RLIMIT_NOFILE: (16_384, 524_288), RLIMIT_CORE: (0, 0)}
        self.umask = 0o022
        self.executable = ""
        self.arguments: tuple[bytes, ...] = ()
        self.environment: tuple[bytes, ...] = ()
        self.auxiliary_vector = b""
        self.status: int | None = None
        """The wait status, once the process has ended."""
        self.unreported: int | None = None
        """The wait status of a stop or a continuation that the parent has not collected."""
        self.stopped = False
        self.stop_count = 0
        self.is_subreaper = False
        self.holds_parent = False
        """Whether the parent waits in vfork."""
        self.has_executed = False
        self.parent_death_signal = 0
        self.cpu_ns = self.children_cpu_ns = 0
        self.started_ns = kernel.clock.monotonic()
        kernel.processes[self.pid] = self
        if parent is not None:
            self._inherit(parent)

    def _inherit(self, parent: "Process") -> None:
        """Copy what fork(2) inherits. Pending signals, timers, record locks and CPU time are not inherited."""
        parent.children.append(self)
        self.group = parent.group
        self.session = parent.session
        self.cwd = parent.cwd
        self.umask = parent.umask
        self.limits = dict(parent.limits)
        self.executable = parent.executable
        self.arguments = parent.arguments
        self.environment = parent.environment
        self.auxiliary_vector = parent.auxiliary_vector
        self.actions = dict(parent.actions)
        self.space = parent.space.forked()
        self.files = dict(parent.files)
        self.close_on_exec = set(parent.close_on_exec)
        for file in self.files.values():
            file.references += 1

    @property
    def credentials(self) -> Credentials:
        return self.leader.credentials

    @property
    def parent_pid(self) -> int:
        """The parent's pid. In a container, a parent outside the container appears as 0; see pid_namespaces(7)."""
        return self.parent.pid if self.parent else 0 if INIT in self.kernel.processes else INIT

    def free_descriptor(self, lowest: int = 0) -> int:
        fd = lowest
        while fd in self.files:
            fd += 1
        if fd >= self.limits[RLIMIT_NOFILE][0]:
            raise Errno(EMFILE)
        return fd

    def install(self, file: "File", flags: int = 0, lowest: int = 0) -> int:
        """Give a file the lowest free descriptor. Only O_CLOEXEC and O_NONBLOCK in `flags` have an effect."""
        file.references += 1
        try:
            fd = self.free_descriptor(lowest)
        except Errno:
            file.put()
            raise
        self.files[fd] = file
        file.flags |= flags & os.O_NONBLOCK
        if flags & os.O_CLOEXEC:
            self.close_on_exec.add(fd)
        return fd

    def close(self, fd: int) -> None:
        file = self.files.pop(fd, None)
        if file is None:
            raise Errno(EBADF)
        self.close_on_exec.discard(fd)
        if not file.flags & os.O_PATH:
            file.node.locks.release(self)  # closing any descriptor of a file drops the process's record locks on it
        file.put()


class Thread:
    """A thread. System call handlers use it to access the program's memory and to block."""

    def __init__(self, process: Process, real: Tracee, tid: int, credentials: Credentials) -> None:
        self.kernel = process.kernel
        self.process = process
        self.real = real
        self.tid = tid
        self.credentials = credentials
        self.name = b""
        self.settings: dict[str, int] = {}
        """Values that the program can set and read back, such as the nice value. New threads inherit them."""
        self.call: Blocking[int] | Blocking[None] | None = None
        """The handler of the call in which the thread is blocked, or its sleep while it spins."""
        self.number = 0
        self.blocked = self.ended = False
        self.mask = 0
        self.mask_to_restore: int | None = None
        """The thread's own signal mask, while a call such as ppoll has replaced it."""
        self.awaited = 0
        """The signals for which it waits in sigtimedwait."""
        self.pending: list[Siginfo] = []
        self.clear_tid = self.robust_list = 0
        self.futex: tuple[object, int] | None = None
        self.futex_bits = 0
        self.waits_since_ns: int | None = None
        """The world's time at which its latest wait for a futex or a file lock began, or None if that has a timeout."""
        self.inheriting_lock = 0
        """The address of the futex with priority inheritance that the thread waits for."""
        self.lock_holder: object = None
        """The owner of the file lock that the thread waits for."""
        self.cpu_ns = 0
        process.threads.append(self)
        if tid == process.pid:
            process.leader = self

    def identity(self) -> Ucred:
        """Return the pid, and the effective user and group."""
        return Ucred(self.process.pid, self.credentials.user.effective, self.credentials.group.effective)

    def charge(self, ns: int) -> None:
        """Add CPU time, and fire the CPU-time alarms that are due."""
        process = self.process
        self.cpu_ns += ns
        process.cpu_ns += ns
        for alarm, (owner, due) in list(process.cpu_alarms.items()) if process.cpu_alarms else ():
            if owner.cpu_ns >= due and alarm in process.cpu_alarms and alarm.callback is not None:
                del process.cpu_alarms[alarm]
                alarm.callback()

    def file(self, fd: int, *, path_suffices: bool = False) -> "File":
        file = self.process.files.get(fd)
        if file is None or (file.flags & os.O_PATH and not path_suffices):
            raise Errno(EBADF)
        return file

    # Memory. Data that the program outputs is added to the digest. Structures are not: their padding is undefined.

    def read(self, address: int, size: int) -> bytes:
        data = self.real.memory.read(address, size)
        self.kernel.digest.update(data)
        return data

    def read_string(self, address: int, size_max: int = PATH_MAX) -> bytes:
        data, end, _ = self.real.memory.read_some(address, 256).partition(b"\0")
        if not end:
            data, end, _ = self.real.memory.read_some(address, size_max).partition(b"\0")
        if not end:
            raise Errno(ENAMETOOLONG)
        self.kernel.note_string(data)
        return data

    def write(self, address: int, data: bytes) -> int:
        return self.real.memory.write(address, data)

    def load(self, kind: Loadable[T], address: int) -> T:
        """Read a structure or an integer, such as `Timespec` or `INT`."""
        return kind.unpack(self.real.memory.read(address, kind.size))

    def store(self, address: int, value: Structure) -> None:
        self.real.memory.write(address, value.pack())

    def write_if_wanted(self, address: int, data: bytes) -> None:
        """Write to a pointer that may be NULL."""
        if address:
            self.real.memory.write(address, data)

    # Blocking.

    def wake(self) -> None:
        if self.blocked:
            self.blocked = False
            self.kernel.runnable.append(self)

    def has_signal(self) -> bool:
        """Return whether a signal is pending that this thread will handle."""
        return bool(numbers_of(self.pending) & ~self.mask or self.shared_signals())

    def shared_signals(self) -> int:
        """Return the process's pending signals that go to this thread, because every older thread blocks them.

        POSIX allows any thread, but Linux prefers the main thread, and programs rely on that thread's calls being
        interrupted. Linux: kernel/signal.c:complete_signal.
        """
        numbers = numbers_of(self.process.pending) & ~self.mask
        for older in self.process.threads if numbers else ():
            if older is self:
                break
            numbers &= older.mask
        return numbers

    def block(
        self,
        *queues: WaitQueue,
        deadline: int | None = None,
        realtime: bool = False,
        on_signal: int | None = EINTR,
        stop_interrupts: bool = False,
    ) -> Blocking[bool]:
        """Sleep until something wakes the thread. The caller tests its condition again, and may block again.

        Returns False, without sleeping, once `deadline` has passed. That is a time of the node's clock, or of its wall
        clock with `realtime`. A signal raises the errno `on_signal`, unless that is None. With
        `stop_interrupts`, being stopped and continued raises EINTR, as in the calls that signal(7) lists.
        """
        clock = self.kernel.clock
        if deadline is not None and deadline <= (clock.realtime() if realtime else clock.now):
            return False
        if on_signal and (self.pending or self.process.pending) and self.has_signal():
            raise Errno(on_signal)
        alarm = None if deadline is None else clock.call_at(deadline, self.wake, realtime=realtime)
        for queue in queues:
            queue[self] = None
        self.blocked = True
        stop_count = self.process.stop_count
        try:
            yield
        finally:
            for queue in queues:
                queue.pop(self, None)
            if alarm is not None:
                clock.cancel(alarm)
        if stop_interrupts and self.process.stop_count != stop_count:
            raise Errno(EINTR)
        return True

    def block_until(self, condition: Callable[[], object], queue: WaitQueue, on_signal: int | None) -> Blocking[None]:
        while not condition():
            yield from self.block(queue, on_signal=on_signal)
