"""Describes the processes of a node: what each thread waits for, since when, and in which code."""

import re
import zlib
from collections import deque
from collections.abc import Iterator
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Literal

from sim.explore.traffic.connections import shortened
from sim.programs.linux.unwinding import Frame, NoStacks, runs_python, stacks_of
from sim.world.world import World

if TYPE_CHECKING:
    from sim.programs.linux.descriptors import File
    from sim.programs.linux.kernel import LinuxKernel
    from sim.programs.linux.tasks import Process, Thread

Unwind = Literal["python", "any", "native"]
"""Which frames to find. `any` gives those of Python for a process that runs it, and else the native ones."""
_FILES_MAX = 4
_POLL_WRITES_MAX = 16


@dataclass(frozen=True)
class ThreadView:
    """`since_ns` is when it last got further. `frames` begin with the innermost."""

    name: str
    state: str
    since_ns: int | None
    frames: tuple[Frame, ...]


@dataclass(frozen=True)
class ProcessView:
    """`note` says why frames are missing."""

    node: str
    pid: int
    command: str
    threads: tuple[ThreadView, ...]
    note: str = ""


def kernel_of(world: World, node: str) -> "LinuxKernel | None":
    kernel: LinuxKernel | None = getattr(world.nodes[node].actor, "_kernel", None)
    return kernel


def live_processes(world: World, node: str) -> "list[Process]":
    kernel = kernel_of(world, node)
    return [] if kernel is None else [one for one in kernel.processes.values() if one.status is None]


class _Progress:
    """When a thread last got further. It does not while it polls: a timeout wakes it, and it repeats earlier writes."""

    def __init__(self, now_ns: int) -> None:
        self.since_ns, self.cpu_ns = now_ns, -1
        self._deadline_ns: int | None = None  # of its wait, on its kernel's clock
        self._calls: set[int] = set()  # those in which it has waited since it got further
        self._writes: deque[int] = deque(maxlen=_POLL_WRITES_MAX)
        self._has_new_write = self._has_written = self._awaits_reply = False

    def on_write(self, data: bytes) -> None:
        self._has_written = True
        if (digest := zlib.crc32(data)) not in self._writes:
            self._writes.append(digest)
            self._has_new_write = True

    def on_ran(self, thread: "Thread", now_ns: int) -> None:
        timed_out = self._deadline_ns is not None and thread.kernel.clock.now >= self._deadline_ns
        is_poll = timed_out or self._awaits_reply
        if self._has_new_write or not is_poll or thread.number not in self._calls:
            self.since_ns = now_ns
            self._calls = self._calls if is_poll else set()
        self._calls.add(thread.number)
        self._awaits_reply = is_poll and self._has_written
        self._has_new_write = self._has_written = False
        self.cpu_ns, self._deadline_ns = thread.cpu_ns, _deadline_of(thread)


def _deadline_of(thread: "Thread") -> int | None:
    return min((due for due, _, alarm in thread.kernel.clock._alarms if alarm.callback == thread.wake), default=None)


class ProcessWatch:
    """Call `after_step` after each step of a run, and `on_write` for each write of a Linux program."""

    def __init__(self) -> None:
        self._calls: dict[str, int] = {}
        self._progress: dict[tuple[str, int, int], _Progress] = {}  # by node, incarnation and thread

    def _progress_of(self, thread: "Thread") -> _Progress:
        node = thread.kernel.machine.node
        if (key := (node.name, node.incarnation, thread.tid)) not in self._progress:
            self._progress[key] = _Progress(node._world.now)
        return self._progress[key]

    def on_write(self, thread: "Thread", data: bytes) -> None:
        self._progress_of(thread).on_write(data)

    def after_step(self, world: World) -> None:
        for name in world.nodes:
            if (kernel := kernel_of(world, name)) is None or self._calls.get(name) == kernel.call_count:
                continue
            self._calls[name] = kernel.call_count
            for thread in (thread for process in kernel.processes.values() for thread in process.threads):
                if (progress := self._progress_of(thread)).cpu_ns != thread.cpu_ns:
                    progress.on_ran(thread, world.now)

    def views(self, world: World, node: str, unwind: Unwind) -> list[ProcessView]:
        """Describe the processes of a `command:`. That changes nothing."""
        return [self._view(world, node, process, unwind) for process in live_processes(world, node)]

    def _view(self, world: World, node: str, process: "Process", unwind: Unwind) -> ProcessView:
        stacks, note, native = {}, "", unwind == "native" or not runs_python(process)
        try:
            stacks = {} if native and unwind == "python" else stacks_of(process, native=native)
        except NoStacks as error:
            note = str(error)
        threads = []
        for thread in process.threads:
            progress = self._progress.get((node, world.nodes[node].incarnation, thread.tid))
            since_ns = None if progress is None else progress.since_ns
            if not thread.ended:
                threads.append(ThreadView(str(thread.tid), _state(thread), since_ns, tuple(stacks.get(thread.tid, ()))))
        command = re.sub(r"(?<!\S)/\S*/(?=\S)", "", process.real.command_line())  # without folders
        return ProcessView(node, process.pid, shortened(command, 80), tuple(threads), note)


def python_program_views(world: World, node: str) -> list[ProcessView]:
    """Describe the process of a `main:`. That runs code in it, so the world must be discarded afterwards."""
    from sim.programs.python.channel import Channel

    actor: Any = world.nodes[node].actor
    if world.nodes[node].machine is None or not isinstance(channel := getattr(actor, "_channel", None), Channel):
        return []
    channel.send(None)
    _, (_, stacks) = channel.receive()
    threads = tuple(ThreadView(name, state, None, tuple(map(Frame._make, frames))) for name, state, frames in stacks)
    return [ProcessView(node, actor.machine.pid, actor.config.program, threads)]


def _state(thread: "Thread") -> str:
    from sim.programs.linux.x86_64.abi import CALL_NAMES

    if thread.process.stopped:
        return "is stopped by a signal"
    if thread.call is None or not thread.blocked:
        return "is ready to run"
    if getattr(thread.call, "__name__", "") == "spin":
        return "spins"
    if thread.kernel.staller is not None and thread in thread.kernel.staller.stalled:
        return "is stalled"
    awaited = list(dict.fromkeys(_awaited(thread)))
    more = f" and {len(awaited) - _FILES_MAX} more" if len(awaited) > _FILES_MAX else ""
    has_timeout = _deadline_of(thread) is not None
    what = f" for {', '.join(awaited[:_FILES_MAX])}{more}" if awaited else ""
    return f"waits in {CALL_NAMES.get(thread.number)}{what}{'' if has_timeout else ', without a timeout'}"


def _awaited(thread: "Thread") -> Iterator[str]:
    from sim.programs.linux.polling import Epoll

    if thread.futex is not None:
        is_shared = thread.futex[0] is not thread.process.space
        address = thread.real.arguments.cast("Q")[0]
        yield f"a lock or semaphore that processes share ({address:#x})" if is_shared else "a lock or condition"
    if thread.lock_holder is not None:
        yield f"a file lock of {getattr(thread.lock_holder, 'pid', 'another open file')}"
    for file in thread.process.files.values():
        if thread in file.waiters:
            files = [one for one, _ in file.interest] if isinstance(file, Epoll) else [file]
            yield from map(_describe_file, sorted(files, key=lambda one: not hasattr(one, "local")))


def _describe_file(file: "File") -> str:
    from sim.programs.linux.net.inet import InetSocket

    if not isinstance(file, InetSocket):
        return file.path.removeprefix("anon_inode:")
    if file.peer is None:
        return f"port {file.local[1]}"
    host, port = file.peer
    return f"{file.machine.addresses.node_at(host, file.machine.node.name) or host}:{port}"
