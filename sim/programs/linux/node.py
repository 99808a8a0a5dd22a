"""The actor that runs a Linux program. It connects a `LinuxKernel` with its node's clock, disk, sockets and trace."""

import os
import re
import signal
from collections import deque
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from typing import Any

from sim.programs import cpu_affinity
from sim.programs.abi.signals import Siginfo
from sim.programs.containers.options import signal_number
from sim.programs.events import Executed, OutOfMemory, SystemCall
from sim.programs.health import AT_ONCE, excerpt
from sim.programs.host import Unavailable
from sim.programs.linux import signals
from sim.programs.linux.busy import BusyWatch
from sim.programs.linux.calls import Errno, Stuck
from sim.programs.linux.clocks import LEAD_MAX
from sim.programs.linux.command import APP, Command, Installation, install
from sim.programs.linux.deadlocks import DeadlockWatch, go_deadlock
from sim.programs.linux.descriptors import Console, File
from sim.programs.linux.fs import image
from sim.programs.linux.fs.layer_fs import Lower
from sim.programs.linux.fs.root_fs import DATA, USER_NAME, build_root
from sim.programs.linux.fs.vfs import Directory, VNode, walk
from sim.programs.linux.kernel import LinuxKernel
from sim.programs.linux.linux_machine import LinuxMachine
from sim.programs.linux.probes import CommandAttempt
from sim.programs.linux.readiness import Readiness
from sim.programs.linux.standard_files import Input
from sim.programs.linux.starting import SetupFailed, equip, first_disk
from sim.programs.linux.tasks import Process
from sim.programs.machine.addresses import hostname
from sim.programs.machine.machine import Machine
from sim.programs.promises.assertion_file import ASSERTION_ENVIRONMENT
from sim.programs.supervised import Supervised, decode_output
from sim.world.crash_site import ModelCrash
from sim.world.message import how_to_accept
from sim.world.units import MS, format_ns

_START_DELAY_MAX = 5 * MS
"""Nodes start a seeded moment apart. Some programs seed their election timeouts from the clock."""
_LAST_LINES = 3
_NOT_EXECUTED = (126, 127)  # the statuses of a shell, `env` and the dynamic loader
_STARTS_MAX = 3
_GO_FATAL_STATUS = 2
_NETWORK_FAULTS = {"link", "partition", "straggle"}
_MUST_STAY = "a server must stay in the foreground; `job: true` or `supervisor: never` allows a program to end"
_BUSY_WORTH_TELLING = 100 * MS


class LinuxNode(Supervised):
    """Controls all processes of one incarnation.

    `folders` are those near the scenario. `expand` replaces the placeholders in a text.
    """

    machine: LinuxMachine
    advice_on_exit = (
        f"it runs in {DATA}, and sees the scenario's folder at {APP}; `depends_on` waits for another system"
    )
    advice_on_exec = (
        "it must be an x86-64 program, or a script whose #! line names one; `mounts:` makes more folders visible to it"
    )

    def __init__(self, command: Command, folders: Sequence[str], expand: Callable[[str, Machine], str]) -> None:
        super().__init__(
            os.path.basename(command.arguments[0]), command.supervisor, command.depends_on, job=command.job
        )
        self.leader_since: int | None = None
        """When the program last said that it is the leader, or None if it is not."""
        self.exit_code: int | None = None
        self._fatal_signal = 0
        self._last_lines: deque[str] = deque(maxlen=_LAST_LINES)
        self._command, self._folders, self._expand = command, folders, expand
        self.remedies = command.remedies
        self._kernel: LinuxKernel | None = None
        self.lines_by_pid: deque[tuple[int, int, str]] = deque(maxlen=1_000)
        self._readiness = Readiness(self, command.ready, expand=self._expand_here, start_command=self._start_probe)
        self.awaited_sign = self.awaited_sign or self._readiness.awaited_sign
        self._extra_variables: dict[str, str] = {}
        self._test_sessions: set[int] = set()
        self._starts_after = command.starts_after
        self.stop_signal = signal_number(command.stop_signal or "TERM")
        self.stop_grace_ns = command.stop_grace_ns

    def on_start(self) -> None:
        if self._node.machine is None:
            self._node.machine = LinuxMachine(self._node)
        super().on_start()

    def _start(self) -> None:
        node, machine, command = self._node, self.machine, self._command
        self._wait_timer, self._launched_at = self.timer(self.deadline), self.clock.elapsed()
        self.clock.on_change = self._wake
        try:
            self._installation = self._install()
            if is_new_disk := machine.imaged_disk != self.disk.replacements:
                image.lay(self._image(), self.disk, machine.attributes, self.unix_time())
                machine.imaged_disk = self.disk.replacements
                if self._installation.image is not None:
                    machine.lower = Lower(self._installation.image, machine.attributes)
            self._launched_unix_ns = self.unix_time()
            stream = self.random.child(self._stream_name)
            kernel = LinuxKernel(self, machine, hostname(self.name), stream, cpus=command.cpus, strace=command.strace)
            self._extra_variables = equip(kernel, machine, command, self._installation)
            self._readiness.kernel = kernel
            self._kernel, self._watch = kernel, BusyWatch(kernel, node._world.setting.programs.busy_ns_max)
            self._deadlocks = DeadlockWatch(kernel, machine.deadlocks)
            machine.attach(kernel)
            self._follow_clock(kernel, self.clock.elapsed() + stream.below(_START_DELAY_MAX))
            self._data = self._mount(kernel, is_new_disk=is_new_disk)
            if command.is_idle:
                return
            path, name = self._locate(command.arguments[0])
            arguments = [name, *self._expanded(command.arguments[1:])]
            kernel.start(self._data, path, arguments, self._environment(), self._standard_files(kernel))
        except SetupFailed as error:
            raise self._abort_error(*error.args) from None
        except Unavailable as error:
            raise self._abort_error(str(error)) from None
        except Errno as error:
            hints = (text for subject, text in node._world.notes.items() if subject.startswith("line ends"))
            advice = next(hints, self.advice_on_exec)
            raise self._abort_error(f"cannot execute it: {os.strerror(error.code)}; {advice}") from None
        assert kernel.first is not None
        cpu_affinity.pin(kernel.first.real.pid)
        self._readiness.on_launched(self._launched_at)
        self._wake()

    def _install(self) -> Installation:
        return install(self._command, self._folders)

    def _mount(self, kernel: LinuxKernel, *, is_new_disk: bool) -> Directory:
        """Give the kernel its root, and return the working directory."""
        command = self._command
        kernel.root, data = build_root(kernel, self._installation.mounts, command.volumes, command.tmpfs)
        app = kernel.root.lookup(APP[1:])
        return app if command.is_idle and isinstance(app, Directory) else data

    def _locate(self, name: str) -> tuple[str, str]:
        """Return the path of a program, and the name that it gets as its first argument. Raise Errno."""
        path = self._installation.programs.get(name, name)
        return path, path

    def _standard_files(self, kernel: LinuxKernel) -> Sequence[File]:
        """Return standard input, output and error, or nothing for /dev/null and the node's log."""
        if self._command.stdin is None:
            return ()
        text, console = Input(), Console(kernel)
        text.write(self._expand(self._command.stdin, self.machine).encode())
        return text.open(kernel, ends=True), console, console

    def _expand_here(self, text: str) -> str:
        return self._expand(text, self.machine)

    def _expanded(self, texts: Iterable[str]) -> list[str]:
        return list(map(self._expand_here, texts))

    def _usual_environment(self) -> dict[str, str]:
        return {"HOME": DATA, "HOSTNAME": hostname(self.name), "LANG": "C.UTF-8", "TZ": "UTC", "USER": USER_NAME}

    def _environment(self) -> dict[str, str]:
        own = self._command.environment
        return {
            **self._usual_environment(),
            **self._installation.environment,
            **self._extra_variables,
            **dict(zip(own, self._expanded(own.values()), strict=True)),
            **ASSERTION_ENVIRONMENT,
        }

    def _image(self) -> image.Image:
        return first_disk(
            self._command,
            self._installation,
            folders=self._folders,
            expand=self._expand_here,
            setting=self._node._world.setting.programs,
            make_node=lambda setup, folders: LinuxNode(setup, folders, lambda text, _: text),
        )

    # Running.

    def notify(self, event: tuple[Any, ...]) -> None:
        """Hand an event of the machine to its socket, or a signal to the process `handle`, where 0 is the first."""
        handle, name, *arguments = event
        kernel = self._kernel
        if kernel is None:
            return
        if name == "signal":
            self._pending_events.append(event)  # a paused node acts on it when it resumes
        elif not self._readiness.takes_event(handle, name, arguments) and handle in kernel.inet_sockets:
            getattr(kernel.inet_sockets[handle], "on_" + name)(*arguments)
        if (kernel.runnable or self._pending_events) and not self._running:
            world = self._node._world
            world.at(world.now, self._wake)  # not now: TCP is in the middle of handling a segment

    def find_processes(self, which: str) -> list[tuple[int, str]]:
        """Return the id and the command line of the processes that the fault `kill` chooses from."""
        kernel = self._kernel
        if kernel is None:
            return []
        running = self._own_processes(kernel)
        if which == "main":
            running = [process for process in running if process is kernel.first]
        elif which == "worker":
            leaves = [one for one in running if all(child.status is not None for child in one.children)]
            running = [process for process in leaves if process is not kernel.first] or leaves
        found = [(process.pid, process.real.command_line()) for process in running]
        return [(pid, line) for pid, line in found if which in ("main", "worker") or which in line]

    def _own_processes(self, kernel: LinuxKernel) -> list[Process]:
        """Return the running processes, without those of probes and test commands."""
        spared = {*self._test_sessions, self._readiness.probe_session}
        return [one for one in kernel.processes.values() if one.status is None and one.session not in spared]

    def fill_memory(self, within_ns: int) -> None:
        if (kernel := self._kernel) is not None:
            kernel.memory_use.fill(self.clock.elapsed(), within_ns, self._own_processes(kernel))

    def kill_for_memory(self) -> None:
        kernel = self._kernel
        if kernel and (victim := kernel.memory_use.take_victim(self.clock.elapsed(), self._own_processes(kernel))):
            self.emit(OutOfMemory(victim.pid, os.path.basename(victim.executable)), at_once=True)
            self.send_signal(victim.pid, "KILL")

    def latest_pid(self) -> int:
        thread = self._kernel and self._kernel.current
        return thread.process.pid if thread else 0

    def send_signal(self, pid: int, name: str) -> None:
        self.notify((pid, "signal", signal.Signals[f"SIG{name}"].value))

    def _follow_clock(self, kernel: LinuxKernel, elapsed: int) -> None:
        boot_unix_ns = self._node._world.setting.programs.boot_unix_ns
        kernel.clock.advance(elapsed, -self.machine.boot_time, boot_unix_ns + self.clock.offset)

    def _resume(self, _: object) -> None:
        self._resume_pending = False
        kernel, clock = self._kernel, self.clock
        if kernel is None:
            return
        now = clock.elapsed()
        self._follow_clock(kernel, max(now, kernel.clock.now) if clock.frozen else now)  # calls go on during a freeze
        self._running = True
        try:
            while self._pending_events and kernel.first is not None:
                pid, _, number = self._pending_events.pop(0)
                if (process := kernel.processes.get(pid) if pid else kernel.first) is not None:
                    signals.send(process, Siginfo(number))
            self._watch.run()
        except Stuck as error:
            raise self._abort_error(str(error)) from None
        finally:
            self._running = False
        due = kernel.clock.now if kernel.runnable else kernel.clock.next_alarm()
        if kernel.exit_status is not None:
            self._on_wait_status(kernel.exit_status)
        elif clock.frozen and kernel.runnable:
            self._node._world.at(self._node._world.now + LEAD_MAX, self._wake)
        elif due is None:
            self._wait_timer.cancel()
        else:
            self._wait_timer.reset(max(due - now, 0))

    def kill(self) -> None:
        kernel, self._kernel = self._kernel, None
        self.clock.on_change = self._readiness.kernel = None
        if kernel is not None:
            try:
                self._deadlocks.look()  # a restart would hide them
            finally:
                kernel.halt()

    def look_for_last_deadlocks(self, *, has_hung: bool) -> None:
        """The run is over. `has_hung` says that its programs have not recovered."""
        if self._kernel is not None:
            self._deadlocks.look([*self._kernel.processes.values()] if self.is_job and has_hung else ())
            if has_hung or self.supervisor == "never":
                self._deadlocks.ask_jvms()

    def look_for_deadlocks_of(self, attempt: CommandAttempt) -> None:
        """A test command has not ended in time."""
        if self._kernel is not None:
            processes = self._kernel.processes.values()
            self._deadlocks.look([process for process in processes if process.session == attempt.process.pid])

    def _on_wait_status(self, status: int) -> None:
        self.on_output(b"\n" if self._partial_line else b"")
        self._wait_timer.cancel()
        code = os.waitstatus_to_exitcode(status)
        self.exit_code, self._fatal_signal = code if code >= 0 else 128 - code, max(-code, 0)
        if code == _GO_FATAL_STATUS and (deadlock := go_deadlock(self._program, self.output(), self._node._world.now)):
            self.machine.deadlocks.append(deadlock)
        self._on_exit(self.exit_code, f"status {code}" if code >= 0 else signal.strsignal(-code) or f"signal {-code}")

    def _describe_exit(self, code: int) -> str:
        number = self._fatal_signal
        return f"{signal.strsignal(number)} (signal {number})" if number else f"status {code}"

    def _on_exit(self, code: int, how: str) -> None:
        if advice := self._why_it_cannot_run(code):
            raise self._exits_at_once(advice)
        self._after_exit(code, f"{how}: {self._last_lines[-1]}" if self._last_lines else how)

    def _is_early(self) -> bool:
        return self.clock.elapsed() - self._launched_at < AT_ONCE and not self._readiness.has_listened

    def _why_it_cannot_run(self, code: int) -> str:
        """Return advice if this exit shows a mistake in the scenario or the installation, and otherwise ""."""
        node, health, supervisor = self._node, self.machine.health, self.supervisor
        self.update_health()
        if node.incarnation == 1 and code in _NOT_EXECUTED and not health.has_worked and supervisor != "never":
            return "a program that it names is missing, or cannot be executed"
        if self.is_job or supervisor == "never":
            return ""
        if node.incarnation == 1 and not node._world.has_seen_fault:
            if supervisor == "always" and code and not self.machine.ready:
                return "check its options"
            if supervisor == "on-failure" and (self._is_early() or not self.machine.ready):
                return self.advice_on_exit if code else _MUST_STAY
        return self.advice_on_exit if code and self._would_always_fail() else ""

    def _would_always_fail(self) -> bool:
        """Whether all its starts have failed alike, and nothing that it could have seen is going to change."""
        node, machine = self._node, self.machine
        return (
            not machine.health.has_worked
            and machine.health.failures_alike + 1 == node.incarnation == _STARTS_MAX
            and not machine.has_connected
            and node._world.fault_kinds.get(self.name, set()) <= _NETWORK_FAULTS
            and all(attributes.ctime <= self._launched_unix_ns for attributes in machine.attributes.values())
        )

    def _exits_at_once(self, advice: str) -> ModelCrash:
        assert self.exit_code is not None
        return self._abort_error(f"it exits at once with {self.describe_end()} ({advice})")

    def describe_end(self) -> str:
        """Give its status, the lines of output that matter, and the calls that were refused."""
        assert self.exit_code is not None
        words = excerpt(self.output())
        return self._describe_exit(self.exit_code) + (words and f" after printing: {words}") + self.describe_refusals()

    def describe_refusals(self) -> str:
        accepted = self._node._world.setting.programs.accepted_refusals
        refused = sorted((event for event in self._refusals if not event.is_accepted(accepted)), key=repr)
        return "".join(f"; {event.describe()}" for event in refused) + (
            f"; {how_to_accept(refused)}" if refused else ""
        )

    # Readiness.

    def _start_probe(self, arguments: Sequence[str]) -> CommandAttempt:
        assert self._kernel is not None
        try:
            path, name = self._locate(arguments[0])
            words = [name, *self._expanded(arguments[1:])]
            return CommandAttempt(self._kernel, self._data, path, words, self._environment())
        except Errno as error:
            raise self._abort_error(f"cannot execute its `ready` command: {os.strerror(error.code)}") from None

    def activity(self) -> str:
        failure = self._readiness.last_failure
        parts = [f"its last probe failed: {failure}"] if failure else []
        since = None if self._kernel is None else self._watch.busy_since_ns
        if since is not None and (busy_ns := self.clock.elapsed() - since) >= _BUSY_WORTH_TELLING:
            parts.append(f"it has been busy for {format_ns(busy_ns // MS * MS)}, mostly in {self._watch.busiest()}")
        return "; ".join(filter(None, (*parts, super().activity())))

    # Test commands.

    @property
    def is_running(self) -> bool:
        return self._kernel is not None

    def listing(self, path: str) -> list[str]:
        """Return the names in a directory of the running node, if there is one."""
        with suppress(Errno):
            if (kernel := self._kernel) is not None:
                found = walk(kernel.root, self._data, path, kernel.credentials).node
                return sorted(found.names()) if isinstance(found, Directory) else []
        return []

    def execute(self, arguments: Sequence[str]) -> CommandAttempt:
        """Start a further process, as `docker exec` does. Its lines go to the node's log. Raise Errno."""
        assert self._kernel is not None
        path, name = self._locate(arguments[0])
        words = [name, *arguments[1:]]
        attempt = CommandAttempt(self._kernel, self._data, path, words, self._environment(), self._print)
        self._test_sessions.add(attempt.process.pid)
        self._kernel.xml_files[attempt.process.pid] = attempt.xml_files
        cpu_affinity.pin(attempt.process.real.pid)
        self._node._world.at(self._node._world.now, self._wake)
        return attempt

    # The kernel's observer.

    def on_runnable(self) -> None:
        self._wake()

    def on_output(self, data: bytes) -> None:
        printed = self._node._world.printed
        count = len(printed)
        self._print(data)
        leader = self._command.leader
        lines = [line for _, _, line in printed[count:]]
        self.lines_by_pid.extend((self._node._world.now, self.latest_pid(), line) for line in lines)
        for line in filter(None, map(str.strip, lines)):
            self._last_lines.append(line)
            if leader is not None and any(re.search(pattern, line) for pattern in leader):
                self.leader_since = self._node._world.now if re.search(leader[0], line) else None
        if self.ready_ns is None:
            self._readiness.on_lines([*lines, decode_output(self._partial_line)])

    def on_listen(self, port: int) -> None:
        self._readiness.on_listen(port)

    def on_execute(self, path: str, sha256: str) -> None:
        event, notes = Executed(path, sha256), self._node._world.notes
        if event not in self.machine.executed:
            self.machine.executed.add(event)
            self.emit(event, at_once=True)
            if (container := self._installation.image) is not None:
                path, sha256 = self._command.container, container.id.removeprefix("sha256:")
            known = notes.get("binaries", "binaries (SHA-256):")
            notes["binaries"] = known if sha256[:12] in known else f"{known} {os.path.basename(path)} {sha256[:12]}"

    def on_unsupported(self, feature: str, executable: str) -> None:
        self._report_refusal(feature, os.path.basename(executable), "")

    def on_sync_in_memory(self, path: str, file: VNode) -> None:
        if path.endswith((".lock", ".pid")):  # these are meant to vanish
            return
        note = f"{self.name} synced {path}, which is in memory and is lost at every restart; see `volumes`"
        self._node._world.notes.setdefault(f"sync in memory on {self._node.system}", note)

    def on_call(self, line: str) -> None:
        self.emit(SystemCall(line), at_once=True)
        self._node._world.printed.append((self._node._world.now, self.name, f"[{line}]"))
