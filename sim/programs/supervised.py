"""What the actors of all real programs share: the machine, the wait for other systems, output and restarts."""

import os
import signal
import sys
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any, Literal

from sim.output.error_text import last_error, without_colours
from sim.programs.events import Exited, RefusedCall
from sim.programs.health import AT_ONCE, Exit, excerpt
from sim.programs.machine.machine import Machine, machine_of
from sim.programs.machine.packets import Ack, Data, Datagram, Fin, Rst, Syn, SynAck, Unreachable, Urgent
from sim.programs.promises.antithesis import is_setup_complete, parse_line, split_lines
from sim.world.actor import Actor, on
from sim.world.crash_site import CrashSite, ModelCrash
from sim.world.disk import DiskError
from sim.world.message import Message
from sim.world.units import MS, SECOND

if TYPE_CHECKING:
    from sim.world.node import Node

ECHO_OUTPUT = bool(os.environ.get("SEEDSTORM_ECHO"))
"""Whether to copy the output of programs to standard error as it is written, for debugging."""

Supervisor = Literal["on-failure", "always", "never"]
_READY_POLL_INTERVAL = 20 * MS
_BACK_OFF_MAX = 10 * SECOND
_LAST_START_LEAD = 15 * SECOND
_OUTPUT_LINES_MAX = 2_000
_STRAY_BYTES = {0: "", **{0xDC00 + byte: bytes([byte]).decode("cp1252", "replace") for byte in range(128, 256)}}


def decode_output(line: bytes) -> str:
    """Read UTF-8, and any other byte as Windows-1252. NUL is left out as on a terminal, so UTF-16 shows too."""
    return line.decode(errors="surrogateescape").translate(_STRAY_BYTES)


def has_been_ready(node: "Node") -> bool:
    """Whether those that depend on a server may start. One of a model is ready when it has booted."""
    return node.machine.ready if isinstance(node.machine, Machine) else node.booted


def _has_started(node: "Node") -> bool:
    return node.machine.health.has_started if isinstance(node.machine, Machine) else node.booted


def _packet_handler(kind: Any) -> Callable[["Supervised", str, Message], None]:
    @on(kind)
    def handler(self: "Supervised", source: str, message: Message) -> None:
        self.machine.receive_packet(source, message)

    return handler


class Supervised(Actor):
    """One incarnation of a real program, which messages call `program`. A subclass starts, resumes and kills it.

    A `job` is ready when it has ended with status 0. Until then it is restarted, and afterwards never.
    """

    machine: Machine  # it owns the sockets, and outlives the program
    remedies: Mapping[str, str] = {}
    awaited_sign = ""
    """What the program must have done to be ready, as in "listened on port 80". Without one it is ready at once."""
    stop_signal: int = signal.SIGTERM.value
    stop_grace_ns: int | None = None
    """How long it may take to stop, if the program has a period of its own."""
    _starts_after: Sequence[str] = ()
    on_syn, on_syn_ack, on_data, on_fin = map(_packet_handler, (Syn, SynAck, Data, Fin))
    on_ack, on_rst, on_datagram, on_unreachable = map(_packet_handler, (Ack, Rst, Datagram, Unreachable))
    on_urgent = _packet_handler(Urgent)

    def __init__(self, program: str, supervisor: Supervisor, depends_on: Sequence[str], *, job: bool = False) -> None:
        self._program, self._depends_on, self.is_job = program, depends_on, job
        self.supervisor: Supervisor = "on-failure" if job else supervisor
        if job:
            self.awaited_sign = "ended with status 0"
        self.started_ns: int | None = None
        self.ready_ns: int | None = None
        """When this incarnation started its program, and when that became ready, in the world's time."""
        self.has_ended = False
        """Whether the program has exited, and is not going to be restarted."""
        self._first_printed = 0
        self._stream_name = "program"  # each process of an incarnation has random numbers of its own
        self._pending_events: list[tuple[Any, ...]] = []
        self._resume_pending = self._running = self._sigterm_sent = self.has_started = False
        self._has_paid_for_start = False
        self._partial_line = b""
        self._partial_assertions: dict[int, bytes] = {}  # by process
        self._refusals: set[RefusedCall] = set()

    def _start(self) -> None:
        raise NotImplementedError

    def _resume(self, _: object) -> None:
        raise NotImplementedError

    def kill(self) -> None:
        """Stop the program without cleanup, like SIGKILL."""
        raise NotImplementedError

    def on_start(self) -> None:
        self.machine = machine_of(self._node)
        self.machine.boot(self)
        self._started_at = self.clock.elapsed()
        health = self.machine.health
        health.awaited_sign = self.awaited_sign
        if self.is_job and health.has_succeeded and self.machine.ready:
            self.has_ended = True
        elif health.backs_off and health.failures_alike > 2:
            self.timer(self.start_when_ready).reset(self._back_off_ns())
        else:
            self.start_when_ready()

    def _back_off_ns(self) -> int:
        health, now = self.machine.health, self._node._world.now
        pause_ns = min(SECOND << min(health.failures_alike - 3, 30), _BACK_OFF_MAX)
        longer_ns = min(SECOND << min(health.idle_failures, 30), (health.waits_until_ns or 0) - _LAST_START_LEAD - now)
        health.extra_pause_ns = max(0, longer_ns - pause_ns)
        return pause_ns + health.extra_pause_ns

    def awaited_servers(self) -> list[str]:
        """Return the servers of `depends_on` that have never been ready, and those of `starts_after` that never ran."""
        return [
            node.name
            for node in self._node._world.nodes.values()
            if not node.is_client
            and (
                (node.system in self._depends_on and not has_been_ready(node))
                or (node.system in self._starts_after and not _has_started(node))
            )
        ]

    def start_when_ready(self) -> None:
        """Poll the systems that this one depends on. Do not rename this method: traces record its name."""
        world = self._node._world
        if self.awaited_servers():
            self.timer(self.start_when_ready).reset(_READY_POLL_INTERVAL)
            return
        self.machine.health.has_started = True
        if self.is_job and self.machine.health.has_succeeded:  # before the run; its dependents still wait their turn
            self.has_ended = True
            self._become_ready()
            return
        if self.machine.gateway.cost.start_ns and not self._has_paid_for_start:
            self._has_paid_for_start = True
            self.timer(self.start_when_ready).reset(self.machine.gateway.cost.start_ns)
            return
        self.has_started, self.started_ns, self._first_printed = True, world.now, len(world.printed)
        if not self.awaited_sign:
            self._become_ready()
        self._start()

    def _become_ready(self) -> None:
        if self.ready_ns is None:
            self.ready_ns, self.machine.ready = self._node._world.now, True
            self.machine.health.has_worked |= bool(self.awaited_sign)

    def on_all_ready(self) -> None:
        """The first start of all programs is over, and the scenario's times are about to begin."""

    def update_health(self) -> None:
        """Count a program without a sign of readiness as working, if it has run for a while."""
        if self.ready_ns is not None and not self.has_ended and self._node._world.now - self.ready_ns >= AT_ONCE:
            self.machine.health.has_worked = True

    def activity(self) -> str:
        """Say what the program is doing, for a message about its not being ready. It may be ""."""
        lines = list(filter(str.strip, self.output()))
        return f"its last line{'s' if len(lines) > 1 else ''}: {excerpt(lines)}" if lines else ""

    def on_disk_error(self, error: DiskError) -> None:
        """Do not crash the node: the program receives the error from its own `fsync`."""

    def unix_time(self) -> int:
        """Return the node's wall-clock time in ns since 1970."""
        return self._node._world.setting.programs.boot_unix_ns + self.clock.time()

    # Running.

    def notify(self, event: tuple[Any, ...]) -> None:
        """Queue an event (handle, name, *arguments) and resume the process as soon as the node can run.

        The handle tells the child which socket or pending request the event concerns.
        """
        self._pending_events.append(event)
        self._wake()

    def deadline(self) -> None:
        """Resume the process because its wait has timed out. Do not rename this method: traces record its name."""
        self._wake()

    def _wake(self) -> None:
        if not self._resume_pending and not self._running and not self.machine.is_busy:
            self._resume_pending = True
            self._node.run_or_queue(self._resume, None)  # a paused node queues the call

    # Exit.

    @property
    def stop_signal_name(self) -> str:
        return next((one.name for one in signal.Signals if one == self.stop_signal), f"signal {self.stop_signal}")

    def terminate(self) -> None:
        """Send its stop signal. The program is then restarted regardless of its exit status."""
        if not self.has_started:  # it still waits for another system
            self._node.crash_self()
            return
        self._sigterm_sent = True
        self.notify((0, "signal", self.stop_signal))  # the handle 0 is reserved for signals

    def _after_exit(self, code: int, message: str, location: str = "") -> None:
        """Record an exit, and apply the restart policy."""
        self.end_line()
        self._record_health(code)
        self.kill()
        self.machine.close_all()
        if code or not self._node.is_client:
            error, place = (message.partition(":")[0], location) if code else ("", "")
            self.emit(Exited(code, error, place), at_once=True)
        if code and not self._sigterm_sent:
            self._note_failure(f"{location}: {message}" if location else message or f"status {code}")
        if self._sigterm_sent or self.supervisor == "always" or (code and self.supervisor == "on-failure"):
            node = self._node
            # The restart is simulated as a crash, after which the node boots again.
            node._world.at(node._world.now, lambda: node.crash_self() if node.actor is self else None)
        else:
            self.has_ended = True

    def _describe_exit(self, code: int) -> str:
        return f"status {code}"

    def _record_health(self, code: int) -> None:
        health, node = self.machine.health, self._node
        self.update_health()
        is_failure = bool(code) and not self._sigterm_sent
        how, output = self._describe_exit(code), self.output()
        remedy = next((remedy for text, remedy in self.remedies.items() if any(text in line for line in output)), "")
        health.record(
            Exit(
                at_ns=node._world.now,
                incarnation=node.incarnation,
                is_failure=is_failure,
                ready_ns=self.ready_ns,
                how=how,
                words=excerpt(output),
                remedy=remedy,
                error=last_error(output),
                started_ns=self.started_ns or 0,
            )
        )
        if not code and not self._sigterm_sent:
            health.has_succeeded = True
            health.has_worked |= not self.awaited_sign
            if self.is_job:
                self._become_ready()

    def _note_failure(self, error: str) -> None:
        failures = self.machine.health.failures
        times = "with" if failures == 1 else f"{failures} times, last with"
        self._node._world.notes[f"exits of {self.name}"] = f"{self.name} exited {times} {without_colours(error)}"

    def _abort_error(self, reason: str, output: Sequence[str] = ()) -> ModelCrash:
        """Build the exception that aborts the run. `output` replaces the program's own."""
        site = CrashSite(reason, self._program, self.name, self._node.kernel.now, frames=())
        site = replace(site, cannot_run=not self._node._world.has_seen_fault)
        return ModelCrash(replace(site, program_output=tuple((output or self.output())[-_OUTPUT_LINES_MAX:])))

    # Output.

    def output(self) -> list[str]:
        """Return the lines that this incarnation has printed."""
        printed = self._node._world.printed[self._first_printed :] if self.has_started else ()
        return [without_colours(line) for _, name, line in printed if name == self.name]

    def _report_refusal(self, call: str, place: str, advice: str) -> None:
        event = RefusedCall(call, place, advice)
        if event not in self._refusals:
            self._refusals.add(event)
            self.emit(event, at_once=True)

    def on_assertions(self, pid: int, data: bytes) -> None:
        """Receive what a process writes to the output file of the Antithesis SDKs."""
        lines, self._partial_assertions[pid] = split_lines(self._partial_assertions.get(pid, b"") + data)
        self.machine.health.has_completed_setup |= any(map(is_setup_complete, lines))
        for event in map(parse_line, lines):
            if event is not None:
                self.emit(event, at_once=True)

    def _print(self, data: bytes) -> None:
        *whole, self._partial_line = (self._partial_line + data).split(b"\n")
        lines = self._keep_lines(whole)
        for observer in self._node._world.output_observers:
            for line in lines:
                observer(self.name, line)

    def end_line(self) -> None:
        """Keep a last line that has no newline, when the program or the run ends. It triggers no fault."""
        rest, self._partial_line = self._partial_line, b""
        if decode_output(rest):
            self._keep_lines([rest])

    def _keep_lines(self, encoded: Sequence[bytes]) -> list[str]:
        world, lines = self._node._world, list(map(decode_output, encoded))
        world.printed += [(world.now, self.name, line) for line in lines]
        if ECHO_OUTPUT:
            sys.stderr.writelines(f"{world.now / 1e9:.6f} {self.name}| {line}\n" for line in lines)
        return lines
