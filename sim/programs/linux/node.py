"""The actor that runs a Linux program. It connects a `LinuxKernel` with its node's clock, disk, sockets and trace."""

import hashlib
import os
import re
import shlex
import signal
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from sim.programs import cpu_affinity
from sim.programs.containers.options import signal_number
from sim.programs.events import Executed, SystemCall, SystemCalls
from sim.programs.health import AT_ONCE, excerpt
from sim.programs.linux import signals
from sim.programs.linux.abi.signals import Siginfo
from sim.programs.linux.busy import BusyWatch
from sim.programs.linux.calls import Errno, Stuck
from sim.programs.linux.clocks import LEAD_MAX
from sim.programs.linux.command import APP, Command, Installation, Probe, install
from sim.programs.linux.descriptors import Console, File
from sim.programs.linux.fs import image
from sim.programs.linux.fs.disk_fs import DiskFileSystem
from sim.programs.linux.fs.generated import Link
from sim.programs.linux.fs.host_fs import HostDirectory
from sim.programs.linux.fs.layer_fs import LayeredFileSystem, Lower
from sim.programs.linux.fs.root_fs import DATA, USER_NAME, build_root
from sim.programs.linux.fs.vfs import Attributes, Directory, VNode, walk
from sim.programs.linux.kernel import LinuxKernel
from sim.programs.linux.probes import Attempt, CommandAttempt, HttpAttempt
from sim.programs.linux.standard_files import Input
from sim.programs.linux.x86_64.build import Unavailable
from sim.programs.machine.addresses import Address, hostname, is_loopback
from sim.programs.machine.file_system import FileSystem
from sim.programs.machine.machine import Machine
from sim.programs.promises.assertion_file import ASSERTION_ENVIRONMENT, ASSERTION_FILE
from sim.programs.supervised import Supervised, decode_output
from sim.world.crash_site import ModelCrash
from sim.world.message import how_to_accept
from sim.world.units import MS, SECOND, format_ns
from sim.world.world import ProgramSetting, Setting, World

if TYPE_CHECKING:
    from sim.world.node import Node

_START_DELAY_MAX = 5 * MS
"""Nodes start a seeded moment apart. Some programs seed their election timeouts from the clock."""
_SETUP_TIME_MAX = 600 * SECOND
_SETUP_CLOCK_OFFSET = -24 * 3600 * SECOND  # what `setup` has made is a day old when a run begins
_LAST_LINES = 3
_NOT_EXECUTED = (126, 127)  # the statuses of a shell, `env` and the dynamic loader
_STARTS_MAX = 3
_NETWORK_FAULTS = {"link", "partition", "straggle"}
_MUST_STAY = "a server must stay in the foreground; `job: true` or `supervisor: never` allows a program to end"
_PROBE_POLL_INTERVAL, _PROBE_PAUSE_MIN, _PROBE_PAUSE_MAX = 10 * MS, 100 * MS, 2 * SECOND
_PRINTED_URL_WAIT = 1 * SECOND
"""A text in `ready` may be a URL that the program prints. It has this long to do so, before the URL is probed."""
_OUTPUT_FOLDER = ASSERTION_FILE + ".d"
_TRUST_VARIABLES = ("SSL_CERT_FILE", "NODE_EXTRA_CA_CERTS")
_BUSY_WORTH_TELLING = 100 * MS


class _SetupFailed(Exception):
    """Its arguments are the reason, and the lines that `setup` printed."""


class LinuxMachine(Machine):
    """What outlives the incarnations of a Linux program, besides its sockets."""

    about_files = ("attributes", "imaged_disk", "lower")

    def __init__(self, node: "Node") -> None:
        super().__init__(node)
        self.strict_network = True
        self.attributes: dict[int, Attributes] = {}
        self.imaged_disk: int | None = None
        """The disk that has received its image, as counted by `Disk.replacements`."""
        self.lower: Lower | None = None
        self.executed: set[Executed] = set()
        self.kernel: LinuxKernel | None = None
        self.has_connected = False
        self._call_count, self._digest = 0, b""
        self.world.before_fingerprint.append(self._record_calls)

    def attach(self, kernel: LinuxKernel) -> None:
        """Add the calls of the previous incarnation to the digest, and begin those of the next."""
        self._call_count, self._digest = self._calls_so_far()
        self.kernel, kernel.clock.timeouts = kernel, self.timeouts

    def _calls_so_far(self) -> tuple[int, bytes]:
        if self.kernel is None:
            return self._call_count, self._digest
        digest = hashlib.sha256(self._digest + self.kernel.digest.digest()).digest()
        return self._call_count + self.kernel.call_count, digest

    def _record_calls(self) -> None:
        count, digest = self._calls_so_far()
        self.world.trace.cause = 0
        self.world.record_event(self.node, SystemCalls(count, digest.hex()[:32]))

    def connect(self, handle: int, source_host: str, peer: Address, reuse_address: bool) -> int:
        self.has_connected = True
        return super().connect(handle, source_host, peer, reuse_address)


class LinuxNode(Supervised):
    """Controls all processes of one incarnation.

    `folders` are those near the scenario. `expand` replaces the placeholders in a text.
    """

    machine: LinuxMachine
    advice_on_exit = (
        f"it runs in {DATA}, and sees the scenario's folder at {APP}; `depends_on` waits for another system"
    )
    advice_on_exec = (
        "it must be an x86-64 program, or a script whose #! line names one; `mounts:` shows it more folders"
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
        self._has_listened = False
        self.lines_by_pid: deque[tuple[int, int, str]] = deque(maxlen=1_000)
        self.awaited_sign = self.awaited_sign or _sign_of(command.ready)
        self._attempt: Attempt | None = None
        self._probe = command.ready if isinstance(command.ready, Probe) else Probe()
        self._probe_failure = ""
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
            self._equip(kernel)
            self._kernel, self._watch = kernel, BusyWatch(kernel, node._world.setting.programs.busy_ns_max)
            machine.attach(kernel)
            self._follow_clock(kernel, self.clock.elapsed() + stream.below(_START_DELAY_MAX))
            self._data = self._mount(kernel, is_new_disk=is_new_disk)
            if command.is_idle:
                return
            path, name = self._locate(command.arguments[0])
            arguments = [name, *self._expanded(command.arguments[1:])]
            kernel.start(self._data, path, arguments, self._environment(), self._standard_files(kernel))
        except _SetupFailed as error:
            raise self._abort_error(*error.args) from None
        except Unavailable as error:
            raise self._abort_error(str(error)) from None
        except Errno as error:
            raise self._abort_error(f"cannot execute it: {os.strerror(error.code)}; {self.advice_on_exec}") from None
        assert kernel.first is not None
        cpu_affinity.pin(kernel.first.real.pid)
        if self._probe.http or self._probe.command:
            self._begin_probing(self._probe.interval_ns or _PROBE_PAUSE_MIN)
        self._wake()

    def _install(self) -> Installation:
        return install(self._command, self._folders)

    def _equip(self, kernel: LinuxKernel) -> None:
        """Give a new kernel its disk, and the files that the scenario's tests and stubs need."""
        world, machine = self._node._world, self.machine
        files = FileSystem(self._node, "ext4", strict_names=self._command.strict_names)
        if machine.lower is None:
            kernel.disk = DiskFileSystem(kernel, files, machine.attributes)
        else:
            kernel.disk = LayeredFileSystem(kernel, files, machine.attributes, machine.lower)
        if (container := self._installation.image) is not None:
            kernel.is_container = True
            world.host_files[f"the image {self._command.container}"] = str(container.file)
        kernel.real_files.used = world.host_files
        if world.setting.programs.has_tests:  # for programs without an SDK, such as shell scripts
            kernel.extra_files[_OUTPUT_FOLDER] = {"sdk.jsonl": Link(ASSERTION_FILE)}
            self._extra_variables["ANTITHESIS_OUTPUT_DIR"] = _OUTPUT_FOLDER
        if stubs := world.setting.programs.https:
            from sim.programs.containers import certificates  # it needs a library

            kernel.real_files.substitute = certificates.with_authority
            for variable, text in certificates.files_for(stubs.get(self._node.system, ())).items():
                path = self._extra_variables[variable] = f"/dev/{variable.lower()}.pem"
                kernel.extra_files[path] = text.decode()
            self._extra_variables |= dict.fromkeys(_TRUST_VARIABLES, self._extra_variables["SEEDSTORM_AUTHORITY"])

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

    def _expanded(self, texts: Iterable[str]) -> list[str]:
        return [self._expand(text, self.machine) for text in texts]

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
        command, installation = self._command, self._installation
        files = image.from_folder(Path(installation.folder, command.image)) if command.image else {}
        files |= {} if command.container else image.of_volumes(command.volumes, installation.mounts)
        if command.setup:
            environment = dict(zip(command.environment, self._expanded(command.environment.values()), strict=True))
            arguments = [command.setup[0], *self._expanded(command.setup[1:])]
            setup = Command(
                arguments,
                environment,
                image=command.image,
                mounts=command.mounts,
                supervisor="never",
                helpers=sorted(set(command.programs)),
                volumes=command.volumes,
                tmpfs=command.tmpfs,
                container=command.container,
            )
            folders = [installation.folder, *(self._folders if command.container else ())]
            programs = install(setup, folders).programs, installation.image and installation.image.id
            setting = self._node._world.setting.programs
            key = (setup, programs, setting, hashlib.sha256(repr(files).encode()).hexdigest())
            files = image.cached(key, installation.folder, partial(_run_setup, setup, folders, setting))
        texts = zip(self._expanded(command.files), self._expanded(command.files.values()), strict=True)
        return image.with_texts(files, dict(texts), command.volumes)

    # Running.

    def notify(self, event: tuple[Any, ...]) -> None:
        """Hand an event of the machine to its socket, or a signal to the process `handle`, where 0 is the first."""
        handle, name, *arguments = event
        kernel = self._kernel
        if kernel is None:
            return
        if name == "signal":
            self._pending_events.append(event)  # a paused node acts on it when it resumes
        elif isinstance(self._attempt, HttpAttempt) and handle == self._attempt.handle:
            self._attempt.on_event(name, *arguments)
        elif handle in kernel.inet_sockets:
            getattr(kernel.inet_sockets[handle], "on_" + name)(*arguments)
        if (kernel.runnable or self._pending_events) and not self._running:
            world = self._node._world
            world.at(world.now, self._wake)  # not now: TCP is in the middle of handling a segment

    def find_processes(self, which: str) -> list[tuple[int, str]]:
        """Return the id and the command line of the processes that the fault `kill` chooses from."""
        kernel = self._kernel
        if kernel is None:
            return []
        running = [
            one for one in kernel.processes.values() if one.status is None and one.session not in self._test_sessions
        ]
        if isinstance(self._attempt, CommandAttempt):
            running = [process for process in running if process.session != self._attempt.process.pid]
        if which == "main":
            running = [process for process in running if process is kernel.first]
        elif which == "worker":
            leaves = [one for one in running if all(child.status is not None for child in one.children)]
            running = [process for process in leaves if process is not kernel.first] or leaves
        found = [(process.pid, process.real.command_line()) for process in running]
        return [(pid, line) for pid, line in found if which in ("main", "worker") or which in line]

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
        self.clock.on_change = None
        if kernel is not None:
            kernel.halt()

    def _on_wait_status(self, status: int) -> None:
        self.on_output(b"\n" if self._partial_line else b"")
        self._wait_timer.cancel()
        code = os.waitstatus_to_exitcode(status)
        self.exit_code, self._fatal_signal = code if code >= 0 else 128 - code, max(-code, 0)
        self._on_exit(self.exit_code, f"status {code}" if code >= 0 else signal.strsignal(-code) or f"signal {-code}")

    def _describe_exit(self, code: int) -> str:
        number = self._fatal_signal
        return f"{signal.strsignal(number)} (signal {number})" if number else f"status {code}"

    def _on_exit(self, code: int, how: str) -> None:
        if advice := self._why_it_cannot_run(code):
            raise self._exits_at_once(advice)
        self._after_exit(code, f"{how}: {self._last_lines[-1]}" if self._last_lines else how)

    def _is_early(self) -> bool:
        return self.clock.elapsed() - self._launched_at < AT_ONCE and not self._has_listened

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

    def _begin_probing(self, delay: int) -> None:
        self._probe_timer = self.timer(self.probe_readiness)
        self._probe_timer.reset(delay)

    def probe_readiness(self) -> None:
        """Look at the current attempt, or begin the next. The pauses between them grow with the wait."""
        kernel, attempt, now = self._kernel, self._attempt, self.clock.elapsed()
        if kernel is None:
            return
        if attempt is None:
            if self.ready_ns is None:
                self._attempt, self._attempt_began = self._new_attempt(kernel), now
                self._probe_timer.reset(_PROBE_POLL_INTERVAL)
                self._wake()
            return
        attempt.poll()
        if attempt.outcome is None and now - self._attempt_began < self._probe.timeout_ns:
            self._probe_timer.reset(_PROBE_POLL_INTERVAL)
            return
        self._attempt = None
        attempt.close()
        if attempt.outcome == "":
            self._become_ready()
        else:
            self._probe_failure = attempt.outcome or f"no answer within {format_ns(self._probe.timeout_ns)}"
            growing = min(_PROBE_PAUSE_MIN + (now - self._launched_at) // 4, _PROBE_PAUSE_MAX)
            self._probe_timer.reset(self._probe.interval_ns or growing)
        self._wake()

    def _new_attempt(self, kernel: LinuxKernel) -> Attempt:
        ready = self._command.ready
        if not self._command.probe:
            (url,) = self._expanded([ready.http if isinstance(ready, Probe) else str(ready)])
            return HttpAttempt(kernel, url)
        program, *arguments = self._command.probe
        try:
            path, name = self._locate(program)
            return CommandAttempt(kernel, self._data, path, [name, *self._expanded(arguments)], self._environment())
        except Errno as error:
            raise self._abort_error(f"cannot execute its `ready` command: {os.strerror(error.code)}") from None

    def activity(self) -> str:
        parts = [f"its last probe failed: {self._probe_failure}"] if self._probe_failure else []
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
        ready, leader = self._command.ready, self._command.leader
        lines = [line for _, _, line in printed[count:]]
        self.lines_by_pid.extend((self._node._world.now, self.latest_pid(), line) for line in lines)
        for line in filter(None, map(str.strip, lines)):
            self._last_lines.append(line)
            if leader is not None and any(re.search(pattern, line) for pattern in leader):
                self.leader_since = self._node._world.now if re.search(leader[0], line) else None
        if self.ready_ns is None and isinstance(ready, str):
            lines.append(decode_output(self._partial_line))
            if any(ready in line for line in lines):
                self._become_ready()

    def on_listen(self, port: int) -> None:
        ready = self._command.ready
        if port == ready or (self._probe.after == "listen" and self._listens_to_others(port)):
            self._become_ready()
        elif isinstance(ready, str) and _is_url(ready) and not self._has_listened:
            self._begin_probing(_PRINTED_URL_WAIT)
        self._has_listened = True

    def _listens_to_others(self, port: int) -> bool:
        """An entrypoint may first run its server on the loopback address, to initialise it."""
        assert self._kernel is not None
        return any(one.local[1] == port and not is_loopback(one.local[0]) for one in self._kernel.inet_sockets.values())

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

    def on_sync_in_memory(self, path: str) -> None:
        if path.endswith((".lock", ".pid")):  # these are meant to vanish
            return
        note = f"{self.name} synced {path}, which lies in memory and is lost at every restart; see `volumes`"
        self._node._world.notes.setdefault(f"sync in memory on {self._node.system}", note)

    def on_call(self, line: str) -> None:
        self.emit(SystemCall(line), at_once=True)
        self._node._world.printed.append((self._node._world.now, self.name, f"[{line}]"))


def _sign_of(ready: int | str | Probe | None) -> str:
    if isinstance(ready, Probe) and ready.after:
        return "listened on a port" * (ready.after == "listen")
    if isinstance(ready, Probe):
        return f"answered {ready.http}" if ready.http else f"passed `{shlex.join(ready.command)}`"
    if isinstance(ready, str):
        return f"answered or printed {ready}" if _is_url(ready) else f"printed {ready!r}"
    return "" if ready is None else f"listened on port {ready}"


def _is_url(text: str) -> bool:
    return re.fullmatch(r"http://[\w.{}-]+(:\d{1,4}|:[1-5]\d{4})?(/\S*)?", text) is not None


def _run_setup(command: Command, folders: Sequence[str], setting: ProgramSetting) -> tuple[image.Image, Iterable[str]]:
    """Run a command in a simulation of its own. Returns the disk that it leaves, and the host's paths that it read."""
    world, actor = World(0, Setting(programs=setting)), LinuxNode(command, folders, lambda text, _: text)
    node = world.add("setup", lambda: actor)
    node.clock.jump(_SETUP_CLOCK_OFFSET)
    world.boot()
    try:
        while actor.exit_code is None and world.now < _SETUP_TIME_MAX:
            world.run_until(world.now + SECOND)
    finally:
        world.close()
    if actor.exit_code is None:
        reason = "; ".join(filter(None, (f"runs for over {format_ns(world.now)}", actor.activity())))
        raise _SetupFailed(f"`setup` {reason}{actor.describe_refusals()}", actor.output())
    if actor.exit_code or actor.describe_refusals():
        raise _SetupFailed(f"`setup` ends with {actor.describe_end()}", actor.output())
    kernel = actor.machine.kernel
    assert kernel is not None
    paths = [*kernel.real_files.paths_read]
    for path in (APP, *(os.path.abspath(os.path.join(folders[0], one)) for one in command.mounts)):
        top: VNode | None = kernel.root
        for name in path.split("/")[1:]:
            top = top.lookup(name) if isinstance(top, Directory) else None
        if isinstance(top, HostDirectory) and (top.children or path != APP):
            paths += _folders_seen(top)
    return image.from_disk(node.disk, actor.machine.attributes), paths


def _folders_seen(directory: HostDirectory) -> Iterator[str]:
    """Yield the folders that a program may have listed, or searched for a file that is not there yet."""
    yield directory.real
    for child in directory.children.values():
        if isinstance(child, HostDirectory):
            yield from _folders_seen(child)
