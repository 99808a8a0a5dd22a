"""Decides when a Linux program is ready: when it listens on a port, prints a text, or passes a probe."""

import re
import shlex
from collections.abc import Callable, Sequence
from typing import Any

from sim.output.error_text import without_colours
from sim.programs.linux.command import Probe
from sim.programs.linux.kernel import LinuxKernel
from sim.programs.linux.probes import Attempt, CommandAttempt, HttpAttempt
from sim.programs.machine.addresses import is_loopback
from sim.programs.supervised import Supervised
from sim.world.units import MS, SECOND, format_ns

_POLL_INTERVAL, _PAUSE_MIN, _PAUSE_MAX = 10 * MS, 100 * MS, 2 * SECOND
_PRINTED_URL_WAIT = 1 * SECOND
"""A text in `ready` may be a URL that the program prints. It has this long to do so, before the URL is probed."""


class Readiness:
    """Watches one incarnation of `program` for the sign that its parameter `ready` names.

    `expand` replaces the placeholders in a URL, and `start_command` starts a probe's command on the node.
    """

    def __init__(
        self,
        program: Supervised,
        ready: int | str | Probe | None,
        *,
        expand: Callable[[str], str],
        start_command: Callable[[Sequence[str]], CommandAttempt],
    ) -> None:
        self.has_listened = False
        self.last_failure = ""
        """Why the latest probe failed."""
        self.kernel: LinuxKernel | None = None
        """The kernel, while the program runs."""
        self._program, self._ready, self._expand, self._start_command = program, ready, expand, start_command
        self._probe = ready if isinstance(ready, Probe) else Probe()
        self._attempt: Attempt | None = None

    @property
    def awaited_sign(self) -> str:
        ready = self._ready
        if isinstance(ready, Probe) and ready.after:
            return "listened on a port" if ready.after == "listen" else ""
        if isinstance(ready, Probe):
            return f"answered {ready.http}" if ready.http else f"passed `{shlex.join(ready.command)}`"
        if isinstance(ready, str):
            return f"answered or printed {ready}" if _is_url(ready) else f"printed {ready!r}"
        return "" if ready is None else f"listened on port {ready}"

    @property
    def probe_session(self) -> int | None:
        """The session of the probe command that is running."""
        return self._attempt.process.pid if isinstance(self._attempt, CommandAttempt) else None

    def on_launched(self, launched_at: int) -> None:
        self._launched_at = launched_at
        if self._probe.http or self._probe.command:
            self._begin_probing(self._probe.interval_ns or _PAUSE_MIN)

    def on_lines(self, lines: Sequence[str]) -> None:
        if isinstance(self._ready, str) and any(self._ready in line for line in lines):
            self._program._become_ready()

    def on_listen(self, port: int) -> None:
        ready = self._ready
        if port == ready or (self._probe.after == "listen" and self._listens_to_others(port)):
            self._program._become_ready()
        elif isinstance(ready, str) and _is_url(ready) and not self.has_listened:
            self._begin_probing(_PRINTED_URL_WAIT)
        self.has_listened = True

    def takes_event(self, handle: int, name: str, arguments: Sequence[Any]) -> bool:
        """Handle a socket's event, if the socket is that of a probe."""
        if isinstance(self._attempt, HttpAttempt) and handle == self._attempt.handle:
            self._attempt.on_event(name, *arguments)
            return True
        return False

    def _listens_to_others(self, port: int) -> bool:
        """An entrypoint may first run its server on the loopback address, to initialise it."""
        assert self.kernel is not None
        addresses = (socket.local for socket in self.kernel.inet_sockets.values())
        return any(address[1] == port and not is_loopback(address[0]) for address in addresses)

    def _begin_probing(self, delay: int) -> None:
        self._timer = self._program.timer(self._advance_probe, name="probe_readiness")  # traces record the name
        self._timer.reset(delay)

    def _advance_probe(self) -> None:
        """Poll the current attempt, or begin the next. The pauses between attempts grow with the wait."""
        program, attempt, now = self._program, self._attempt, self._program.clock.elapsed()
        if self.kernel is None:
            return
        if attempt is None:
            if program.ready_ns is None:
                self._attempt, self._attempt_began = self._new_attempt(self.kernel), now
                self._timer.reset(_POLL_INTERVAL)
                program._wake()
            return
        attempt.poll()
        if attempt.outcome is None and now - self._attempt_began < self._probe.timeout_ns:
            self._timer.reset(_POLL_INTERVAL)
            return
        self._attempt = None
        attempt.close()
        if attempt.outcome == "":
            program._become_ready()
        else:
            silence = f"no answer within {format_ns(self._probe.timeout_ns)}"
            self.last_failure = without_colours(attempt.outcome or silence)
            growing = min(_PAUSE_MIN + (now - self._launched_at) // 4, _PAUSE_MAX)
            self._timer.reset(self._probe.interval_ns or growing)
        program._wake()

    def _new_attempt(self, kernel: LinuxKernel) -> Attempt:
        if self._probe.command:
            return self._start_command(self._probe.command)
        return HttpAttempt(kernel, self._expand(self._probe.http or str(self._ready)))


def _is_url(text: str) -> bool:
    return re.fullmatch(r"http://[\w.{}-]+(:\d{1,4}|:[1-5]\d{4})?(/\S*)?", text) is not None
