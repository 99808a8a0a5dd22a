"""The actor (simulated node) that runs an unmodified Python program in a child process.

The simulator and the child process run in lockstep. The simulator sends the time and the pending events. The child runs
until it needs a reply, and then sends its buffered system calls and one request. The request "block" returns control to
the simulator until the next event or a deadline.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Any, Literal

from sim.programs.events import RealFile
from sim.programs.machine.addresses import hostname
from sim.programs.machine.file_system import FileSystem
from sim.programs.promises.workload import WorkloadRunner, advice_for_client
from sim.programs.python.breakpoints import serve_debugger
from sim.programs.python.channel import Channel, ProgramFailed
from sim.programs.python.launcher import HASH_SEEDS, get_fork_server
from sim.programs.python.storage import Storage
from sim.programs.supervised import Supervisor
from sim.programs.timeouts import note_wait
from sim.world.crash_site import ModelCrash
from sim.world.script import Script

Preempt = Literal["waits", "calls", "lines"]
_FIRST_PID, _PID_MAX = 100, 1 << 22


@dataclass(frozen=True)
class PythonProgram:
    """The program that a node runs."""

    program: str
    entry_points: tuple[str, ...]
    """The server program and the client program.

    Each node's process is forked from a fork server, a process that has already imported the libraries of both.
    """
    arguments: tuple[str, ...] = ()
    environment: Mapping[str, str] = field(default_factory=dict)
    shared_environment: Mapping[str, str] = field(default_factory=dict)
    """The variables that are the same on every node. The fork server starts with them."""
    script: Script | None = None
    """The workload of a client, or None for a server."""
    supervisor: Supervisor = "on-failure"
    """When the program is restarted after it exits."""
    strict_names: bool = False
    """Whether a new file is durable only after a sync of its directory."""
    preempt: Preempt = "calls"
    """Where threads can switch."""
    depends_on: tuple[str, ...] = ()
    """The systems whose servers must have been ready before the program starts."""
    job: bool = False


class PythonNode(WorkloadRunner):
    """Controls one child process from fork to exit. A restarted node gets a new instance."""

    def __init__(self, config: PythonProgram) -> None:
        super().__init__(config.program, config.supervisor, config.depends_on, job=config.job)
        self._prepare_workload(config.program, config.script)
        self.config = config
        self._channel: Channel | None = None
        self._never_blocked = True

    def _start(self) -> None:
        """Fork the process and let it run until it blocks."""
        node = self._node
        self.machine.strict_network |= node._world.setting.programs.strict_sockets
        self._storage = Storage(
            FileSystem(node, None, strict_names=self.config.strict_names),
            on_synced=lambda token, code: self.notify((token, "synced", code)),
            metadata=self.machine.metadata,
            time=self.unix_time,
        )
        self._wait_timer = self.timer(self.deadline)
        self._system_calls: dict[str, Callable[..., Any]] = {
            **self.machine.system_calls,
            "disk": self._storage.execute,
            "close file": self._storage.do_close,
            "sync": self._storage.sync,
            **self._begin_workload(),
            "print": self._print,
            "debugger": partial(serve_debugger, node),
            "assertions": lambda data: self.on_assertions(self.machine.pid, data),
            "refused": self._report_refusal,
            "host file opened": lambda name, size: self.emit(RealFile(name, size), at_once=True),
        }
        try:
            fork_server = get_fork_server(self.config.entry_points, dict(self.config.shared_environment))
            self._channel = fork_server.fork(self._startup_info(), self._hash_seed())
        except ProgramFailed as error:
            raise self._abort_error(str(error)) from None
        if not self._channel.is_filtered:
            node._world.notes["seccomp"] = (
                "this kernel does not support seccomp filters, so C extensions can change the host"
            )
        self._run()

    def _hash_seed(self) -> int:
        """Draw PYTHONHASHSEED. It differs within each group of consecutive nodes, and changes at every restart."""
        world = self._node._world
        group, position = divmod(list(world.nodes).index(self.name), HASH_SEEDS)
        first = world.stream("programs", "hash seeds", group).shuffled(range(HASH_SEEDS))[position]
        return (first + self._node.incarnation) % HASH_SEEDS

    def _next_pid(self) -> int:
        machine = self.machine
        step = 1 + self.random.child("pid").below(1_000)
        machine.pid = (
            _FIRST_PID + (machine.pid - _FIRST_PID + step) % (_PID_MAX - _FIRST_PID) if machine.pid else _FIRST_PID
        )
        return machine.pid

    def _certificates(self) -> dict[str, str]:
        """Return the variables that name the files of HTTPS stubs. OpenSSL reads them from the host."""
        if not (stubs := self._node._world.setting.programs.https):
            return {}
        from sim.programs.containers import certificates  # it needs a library

        files = certificates.files_for(stubs.get(self._node.system, ()))
        return {variable: certificates.stored(text) for variable, text in files.items()}

    def _startup_info(self) -> dict[str, Any]:
        config, random = self.config, self.random.child(self._stream_name)
        return {
            **self._task(),
            "arguments": list(config.arguments),
            "environment": {
                "HOSTNAME": hostname(self.name),
                "TZ": "UTC",
                "LANG": "C.UTF-8",
                **self._certificates(),
                **config.shared_environment,
                **config.environment,
            },
            "name": hostname(self.name),
            "hosts": self.machine.addresses.hosts,
            "now": self.clock.elapsed(),
            "wall": self.unix_time(),
            "boot_time": self.machine.boot_time,
            "scheduler_seed": random.word(),
            "entropy_key": b"".join(random.word().to_bytes(8, "little") for _ in range(4)),
            "pid": self._next_pid(),
            "listing_key": self._node._world.stream("node", self.name, "listing").word().to_bytes(8, "little"),
            "preempt": config.preempt,
            "yields_after_send": self.machine.gateway.has_request_costs,
        }

    # Running the child.

    def _resume(self, _: object) -> None:
        self._resume_pending = False
        if self._channel is not None:
            self._send_events()
            self._run()

    def _send_events(self) -> None:
        assert self._channel is not None
        events, self._pending_events = self._pending_events, []
        clock = self._node.clock
        now = clock.elapsed()
        self._channel.send((now, self._node._world.setting.programs.boot_unix_ns + now + clock.offset, events))

    def _run(self) -> None:
        """Serve the child until it blocks or exits."""
        self._running = True
        try:
            while self._channel is not None and self._handle_frame(*self._channel.receive()):
                pass
        except ProgramFailed as error:
            raise self._abort_error(str(error)) from None
        finally:
            self._running = False

    def _handle_frame(self, buffered: list[tuple[Any, ...]], request: tuple[Any, ...]) -> bool:
        """Execute the buffered calls and the request. Returns whether the child is still running."""
        calls = self._system_calls
        for call in buffered:
            calls[call[0]](*call[1:])
        channel = self._channel
        if channel is None:
            return False
        name, *arguments = request
        if name == "exit":
            self._on_exit(*arguments)
            return False
        if name == "fail":
            raise self._abort_error(arguments[0])
        if name != "block":
            channel.send(calls[name](*arguments))
            return True
        deadline, has_waited = arguments
        self._never_blocked = not has_waited
        if self._pending_events and not self.machine.is_busy:
            self._send_events()
            return True
        if deadline is None:
            self._wait_timer.cancel()
        else:
            wait_ns = max(0, deadline - self.clock.elapsed())
            note_wait(self.machine.timeouts, wait_ns)
            self._wait_timer.reset(wait_ns)
        return False

    # Exit.

    def _abort_error(self, reason: str, output: Sequence[str] = ()) -> ModelCrash:
        return super()._abort_error(reason if self.script is None else advice_for_client(reason), output)

    def kill(self) -> None:
        """Stop the process without cleanup, like SIGKILL. Its pending operations get the outcome unknown."""
        channel, self._channel = self._channel, None
        if channel is not None:
            channel.close()
        self._abandon_operations()

    def _on_exit(self, code: int, message: str, location: str) -> None:
        """Handle the end of the process.

        An exit at the node's first start, before the program has ever blocked, is a setup error and aborts the run.
        Only a client may exit that early, and only with status 0. A fault of the disk can explain a failure.
        """
        if self._is_verifying:
            self._end_verifying(location, message or f"exit status {code}")
            return
        has_met_fault = "disk" in self._node._world.fault_kinds.get(self.name, ())
        if self._never_blocked and self._node.incarnation == 1 and not (self.is_job or (code and has_met_fault)):
            prefix = f"{location}: " if location else ""
            if code:
                raise self._abort_error(prefix + (message or f"the program exits with status {code}"))
            if self.config.script is None:
                advice = "a server must wait for requests, as in `await server.serve_forever()`"
                raise self._abort_error(f"{prefix}the program exits at once; {advice}")
        self._after_exit(code, message, location)


def node_factory(config: PythonProgram) -> Callable[[], PythonNode]:
    return lambda: PythonNode(config)
