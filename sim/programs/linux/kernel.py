"""Runs the threads of one node, one at a time, and dispatches their system calls.

A thread runs until its next system call. The seed then decides whether it continues or another thread runs. Every call
advances the node's clock by one tick, so that clock can get ahead of the simulation. The node then waits for the
simulation to catch up.
"""

import hashlib
import os
import uuid
from collections.abc import Callable, Mapping, Sequence
from errno import ENOSYS, errorcode
from signal import SIGKILL, SIGSEGV
from struct import Struct
from types import GeneratorType
from typing import Protocol
from weakref import WeakKeyDictionary

from sim.programs.abi.structure import ULONG
from sim.programs.linux import (
    aio,
    file_control,
    futex,
    identity,
    memory,
    pipes,
    polling,
    prctl,
    processes,
    semaphores,
    signals,
    splice,
    timers,
)
from sim.programs.linux.calls import HANDLERS, Errno, Stuck, Unsupported
from sim.programs.linux.clocks import TICK, NodeClock
from sim.programs.linux.credentials import ORDINARY
from sim.programs.linux.descriptors import Console, File
from sim.programs.linux.fs import files
from sim.programs.linux.fs.disk_fs import DiskFileSystem
from sim.programs.linux.fs.generated import Tree
from sim.programs.linux.fs.vfs import Directory, Regular, VNode
from sim.programs.linux.host_limits import host_limits
from sim.programs.linux.memory_use import MemoryUse
from sim.programs.linux.net import sockets
from sim.programs.linux.net.inet import InetSocket
from sim.programs.linux.net.unix import UnixSocket
from sim.programs.linux.real_files import RealFiles
from sim.programs.linux.spinning import Spinners
from sim.programs.linux.stalls import Staller
from sim.programs.linux.tasks import Process, Thread, WaitQueue
from sim.programs.linux.x86_64.abi import CALL_NAMES, CALL_NUMBERS
from sim.programs.linux.x86_64.tracee import GONE, INTERRUPTED, RDTSC, RDTSCP, Launcher, lacks_features
from sim.programs.linux.x86_64.traps import draws_random_numbers
from sim.programs.machine.machine import Machine
from sim.world.streams import Stream

# Each of these registers its calls.
_SUBJECTS = (
    aio,
    file_control,
    files,
    futex,
    identity,
    memory,
    pipes,
    polling,
    prctl,
    processes,
    semaphores,
    signals,
    sockets,
    splice,
    timers,
)

_BUSY_CALLS = 20_000
"""The tick doubles after this many calls without idling or using a new path, so a busy loop costs less real time.

A program that loads thousands of files is not in a busy loop, and would otherwise take a simulated minute to start.
"""
_PATHS_MAX = 100_000  # a loop that makes up names is one, though
_TICK_MAX = 256 * TICK
_record = Struct("<qqqq").pack  # a call in the digest: thread, number, result and time
_UNRECORDED = frozenset(CALL_NUMBERS[name] for name in ("mmap", "mremap", "shmat", "getdents64"))
"""The calls whose results are not added to the digest. An address or a directory entry counts only if the program acts
on it.
"""
CALL_LISTENERS: WeakKeyDictionary[object, Mapping[str, Callable[[str], None]]] = WeakKeyDictionary()
"""World -> node -> a function of the debugger that receives each call. Unlike `strace`, it writes no record."""


class Observer(Protocol):
    """Receives what the kernel tells the rest of the simulation."""

    def on_output(self, data: bytes) -> None: ...
    def on_assertions(self, pid: int, data: bytes) -> None: ...
    def on_listen(self, port: int) -> None: ...
    def on_execute(self, path: str, sha256: str) -> None: ...
    def on_unsupported(self, feature: str, executable: str) -> None: ...
    def on_sync_in_memory(self, path: str, file: VNode) -> None: ...
    def on_call(self, line: str) -> None: ...
    def on_runnable(self) -> None: ...


class LinuxKernel:
    """All processes of one incarnation of a node. `disk` and `root` are set before `start`."""

    disk: DiskFileSystem
    root: Directory
    is_container = False
    credentials = ORDINARY
    """The credentials of the processes that the simulator starts."""
    staller: Staller | None = None
    """Set while a `stall` fault is active."""

    def __init__(self, observer: Observer, machine: Machine, host: str, stream: Stream, *, cpus: int, strace: bool):
        self._launcher = Launcher()
        self.observer = observer
        self.machine = machine
        self.host = host
        self.cpus = cpus
        self.real_files = RealFiles()
        self.clock = NodeClock(self.real_files)
        self.memory_use = MemoryUse(self)
        self.processes: dict[int, Process] = {}
        """By pid, including those that have ended and were not waited for."""
        self.first: Process | None = None
        self.current: Thread | None = None
        self.runnable: list[Thread] = []
        self.futexes: dict[tuple[object, int], WaitQueue] = {}
        self.segments: dict[int, memory.Segment] = {}
        self.semaphore_sets: dict[int, semaphores.SemaphoreSet] = {}
        self.inet_sockets: dict[int, InetSocket] = {}
        """By the handle under which `machine` knows them."""
        self.unix_names: dict[VNode | bytes, UnixSocket] = {}
        self.fifos: dict[VNode, pipes.Pipe] = {}
        self.xml_files: dict[int, dict[str, Regular]] = {}
        """For the sessions of test commands, the XML files that they have opened for writing, by path."""
        self.extra_files: dict[str, Tree] = {}
        """Further entries of /dev, by their paths."""
        self.mount_points: dict[str, str] = {}
        """The writable paths, each with the type of its file system."""
        self.digest = hashlib.sha1(usedforsecurity=False)
        """A hash of each call's thread, number, result and time, and of the paths and data that it was given."""
        self.call_count = 0
        self.halted = False
        self.yield_processor = False
        self._on_call = CALL_LISTENERS.get(machine.world, {}).get(machine.node.name)
        self._strace = strace
        self._strings: list[bytes] | None = [] if strace or self._on_call else None
        self._schedule = stream.child("schedule")
        self._entropy = stream.child("entropy")
        self._spinners = Spinners(self, stream.child("spins"))
        self._next_look_at_call = 1024  # for generated code, besides the look at the end of a process
        self.boot_id = uuid.UUID(int=stream.child("boot id").word() ** 2, version=4)
        self._switch_below = (1 << 64) // stream.choice((2, 8, 32))  # how eagerly this incarnation preempts
        self._last_id = 100 + stream.below(20_000)
        self.listing_salt = machine.world.stream("node", machine.node.name, "listing").word() | 1
        self._last_serial = self._idle_at_call = 0
        self._paths: set[bytes] = set()

    def count_ids_from(self, first: int) -> None:
        self._last_id = first - 1

    def next_id(self) -> int:
        self._last_id += 1
        return self._last_id

    def next_serial(self) -> int:
        """Return a new number for an inode in memory, a socket or a segment."""
        self._last_serial += 1
        return self._last_serial

    def random_bytes(self, size: int) -> bytes:
        return hashlib.shake_128(ULONG.pack_array((self._entropy.word(), self._entropy.word()))).digest(size)

    def note_string(self, text: bytes) -> None:
        self.digest.update(text)
        if text not in self._paths and len(self._paths) < _PATHS_MAX:
            self._paths.add(text)
            self._idle_at_call = self.call_count
        if self._strings is not None:
            self._strings.append(text)

    # What a run tells its reader. Notes are no part of the fingerprint.

    def note(self, subject: str, text: str | None) -> None:
        """Add a sentence to the run's notes, replacing any earlier note on the same subject. None removes the note."""
        if text is None:
            self.machine.world.notes.pop(subject, None)
        else:
            self.machine.world.notes[subject] = text

    def note_missed_traps(self, path: str) -> None:
        self.note(
            f"traps in {path}",
            f"{path} may hold cpuid or rdrand outside the functions that it lists, where they cannot be trapped; "
            "if it runs them, this run may not repeat",
        )

    def look_for_generated_code(self, process: Process) -> None:
        if any(draws_random_numbers(code) for _, code in process.real.generated_code()):
            self.note(
                f"generated code of {process.executable}",
                f"{os.path.basename(process.executable)} has generated code with rdrand, rdseed or rdpid, where they "
                "cannot be trapped; if it runs them, this run may not repeat",
            )

    # Start and end.

    def start(
        self, cwd: Directory, path: str, arguments: Sequence[str], environment: Mapping[str, str], stdio: Sequence[File]
    ) -> None:
        """Create the first process, with `stdio` as its standard files if given. Raise Errno if `path` cannot run."""
        for subject, text in host_limits():
            self.note(subject, text)
        if lacks_features():
            self.note("processor", "this processor lacks parts of x86-64-v3, so this run may not repeat on another")
        self.first = self.spawn(cwd, path, arguments, environment, stdio)

    def spawn(
        self, cwd: Directory, path: str, arguments: Sequence[str], environment: Mapping[str, str], stdio: Sequence[File]
    ) -> Process:
        """Create a process without a parent, in a session of its own."""
        process = Process(self, self._launcher.launch(), None)
        process.cwd = cwd
        thread = Thread(process, process.real, process.pid, self.credentials)
        for file in stdio or (files.open_null(thread), console := Console(self), console):
            process.install(file)
        variables = [os.fsencode(f"{name}={value}") for name, value in environment.items()]
        try:
            processes.execute(thread, path, [os.fsencode(word) for word in arguments], variables)
        except Errno:
            processes.end_process(process, SIGKILL)
            raise
        self.runnable.append(thread)
        return process

    @property
    def exit_status(self) -> int | None:
        """The wait status of the first process. When it ends, the node's other processes are killed."""
        return None if self.first is None else self.first.status

    def halt(self) -> None:
        """Kill every process at once. Their sockets stay open, because their fate depends on the kind of crash."""
        if self.halted:
            return
        self.halted = True
        self.disk.collect_stores()
        for process in self.processes.values():
            if process.status is None:
                processes.kill_threads(process)
        self._paths.clear()
        self.clock.close()
        self.disk.mirrored.clear()  # their descriptors close, but faults still reach the disk
        self.real_files.close()
        self._launcher.close()

    # Scheduling.

    def run(self) -> None:
        """Run until all threads are blocked, the clock has reached its limit, or the first process has ended."""
        clock, runnable, spinners = self.clock, self.runnable, self._spinners
        if self.call_count >= self._next_look_at_call:
            self._next_look_at_call *= 4
            for process in self.processes.values():
                if process.status is None:
                    self.look_for_generated_code(process)
        while self.exit_status is None and not clock.is_ahead:
            clock.fire_alarms()
            if not runnable:
                self._idle_at_call = self.call_count
                clock.tick = TICK
                return
            thread = runnable.pop(self._schedule.word() % len(runnable) if len(runnable) > 1 else 0)
            if thread.process.stopped:
                thread.blocked = True  # SIGCONT wakes it
            elif not thread.ended:
                self.current = thread
                spinners.has_progressed = True
                began = clock.now
                if thread.call is None and (thread.pending or thread.process.pending):  # sent while it was preempted
                    signals.deliver(thread, None)
                if not thread.ended:
                    self._run_thread(thread)
                thread.charge(clock.now - began)
                if spinners.waiting:
                    spinners.wake_after(thread)
        clock.tick = min(TICK << (self.call_count - self._idle_at_call) // _BUSY_CALLS, _TICK_MAX)

    def _run_thread(self, thread: Thread) -> None:
        """Run a thread until it blocks, ends or is preempted. This loop is the hot path."""
        process, page, runnable, update = thread.process, self.clock.page, self.runnable, self.digest.update
        while True:
            try:
                result = self._next_call(thread) if thread.call is None else None
                if thread.call is not None:
                    next(thread.call)
                    return
            except StopIteration as done:
                result = done.value
            except Unsupported as error:
                self.observer.on_unsupported(error.feature, process.executable)
                result = -error.code
            except Errno as error:
                result = -error.code
            thread.call = None
            page[0] = now = page[0] + page[2]  # now += tick
            if result is not None:
                self.call_count += 1
                update(_record(thread.tid, thread.number, 0 if thread.number in _UNRECORDED else result, now))
                if self._strings is not None:
                    self._report_call(thread, result)
                thread.real.set_result(result)
            if thread.pending or process.pending or thread.mask_to_restore is not None:
                signals.deliver(thread, result)
            if thread.ended:
                return
            preempted = runnable and self._schedule.word() < self._switch_below
            if preempted or now > page[1] or self.yield_processor:
                self.yield_processor = False
                runnable.append(thread)
                return

    def _next_call(self, thread: Thread) -> int | None:
        """Run the thread to its next stop. Returns the call's result, or None if it blocks or made no call."""
        real, staller = thread.real, self.staller
        if staller is not None:
            staller.before_resume(thread)
        number = real.resume(real.address)
        if number < 0:
            number = self._await_call(thread, number)
            if number < 0:
                return None
        thread.number = number
        handler = HANDLERS.get(number)
        if handler is None:  # a call without a name is newer than our kernel
            raise Unsupported(CALL_NAMES[number], ENOSYS) if number in CALL_NAMES else Errno(ENOSYS)
        if staller is not None and staller.before_call(thread, handler):
            return None
        result = handler.function(thread, *handler.unpack(real.arguments))
        if type(result) is GeneratorType:
            thread.call = result
            return None
        return result  # type: ignore[no-any-return]

    def _await_call(self, thread: Thread, stop: int) -> int:
        """Handle a stop that is not a system call.
        Return the number of a call that follows it, or a negative number.
        """
        real = thread.real
        while True:
            stop = real.past_mappings(stop)
            if stop == INTERRUPTED:
                found = self._spinners.await_stop(thread)
                if not isinstance(found, int):
                    thread.call = found
                    return stop
                stop = found
            if stop != -SIGSEGV or not self._passes_breakpoint(thread):
                break
            if thread.call is not None:
                return stop
            stop = real.resume(real.address)
        if stop == GONE:
            name = os.path.basename(thread.process.executable)
            raise Stuck(
                f"{name} was killed from outside the simulation; see whether the machine ran out of memory, "
                "or has a seccomp filter that kills"
            )
        if stop in (RDTSC, RDTSCP):
            self.clock.jitter()
            real.answer_rdtsc(stop, self.clock.monotonic())
        elif stop < 0 and not real.pass_trap(self._entropy.word):
            signals.raise_fault(thread, -stop)
        return stop

    def _passes_breakpoint(self, thread: Thread) -> bool:
        """Handle a breakpoint, at which the thread may stall. Return False for any other CPU exception."""
        breakpoints, memory, address = thread.process.space.breakpoints, thread.real.memory, thread.real.register("rip")
        if not breakpoints.lift(memory, address):
            return bool(breakpoints.instructions) and breakpoints.repair_copy(memory, address)
        if self.staller is not None:
            self.staller.on_breakpoint(thread, address)
        return True

    def _report_call(self, thread: Thread, result: int) -> None:
        assert self._strings is not None
        handler = HANDLERS.get(thread.number)
        numbers = handler.unpack(thread.real.arguments) if handler else ()
        # Addresses are left out: an unused argument may hold one, and they are not part of the digest either.
        shown = [str(value) if abs(value) < 1 << 22 else "_" for value in numbers]
        strings = "".join(f" {os.fsdecode(text)!r}" for text in self._strings[:3])
        self._strings.clear()
        outcome = errorcode.get(-result, result)
        name = CALL_NAMES.get(thread.number, thread.number)
        line = f"{thread.tid} {name}({', '.join(shown)}){strings} = {outcome} #{self.digest.hexdigest()[:8]}"
        if self._strace:
            self.observer.on_call(line)
        if self._on_call is not None:
            self._on_call(line)
