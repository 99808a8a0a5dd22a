"""The actor that runs a node of Maelstrom: a program that exchanges lines of JSON on standard input and output.

Each line is one message of the simulated network. Standard error is the node's log.

Whenever the program starts, the actor sends it `init` and the other requests of its setup, in the name of the client
`c0`. They take the loopback link, so no fault of the network loses them.
"""

import re
from collections import deque
from collections.abc import Sequence
from typing import Any

import msgspec

from sim.programs.linux.command import Command
from sim.programs.linux.descriptors import Console, File
from sim.programs.linux.kernel import LinuxKernel
from sim.programs.linux.linux_machine import LinuxMachine
from sim.programs.linux.node import LinuxNode
from sim.programs.linux.standard_files import Input, Output
from sim.programs.maelstrom import BrokeProtocol, Cluster, Initialized, protocol_id
from sim.programs.maelstrom.json_messages import DEPTH_MAX, Body, JsonMessage, answers, is_reply, json_message
from sim.world.actor import on
from sim.world.message import Message
from sim.world.units import SECOND, format_ns

_SETUP_CLIENT = "c0"
_SETUP_TIMEOUT = 10 * SECOND
_EARLY_WAIT_MAX = 1 * SECOND
"""Requests wait for a program's setup, or its threads could serve them before it knows its own id. The wait has a
limit, because a setup may itself call other nodes."""
_LINE_BYTES_MAX = 16 << 20
_SHOWN_MAX = 200
_LOG_LINES_SEARCHED = 200
_ERROR_LINE = re.compile(r"^(panic|fatal error):|panicked at|\w(Error|Exception)\b")


class _Line(msgspec.Struct):
    src: str
    dest: str
    body: dict[str, Any]


_decode = msgspec.json.Decoder(_Line).decode


class _Machine(LinuxMachine):
    def receive_packet(self, source: str, message: Message) -> None:
        """Fill the standard input of a paused program."""
        if not isinstance(message, JsonMessage):
            super().receive_packet(source, message)
        elif isinstance(self.program, MaelstromNode):
            self.program.on_message(source, message)


class MaelstromNode(LinuxNode):
    """One incarnation of a node. `setup` holds the requests that it must answer first, in order."""

    def __init__(
        self, command: Command, folders: Sequence[str], cluster: Cluster, setup: Sequence[Body], logged: Sequence[str]
    ) -> None:
        super().__init__(command, folders, lambda text, _: text)
        self._cluster, self._logged = cluster, logged
        self._setup = deque({**body, "msg_id": number} for number, body in enumerate(setup, 1))
        self._input, self._output = Input(), bytearray()
        self._early: list[tuple[str, JsonMessage]] | None = []
        """The requests that wait for the end of the setup, or None once they are released."""
        self._received = 0
        self._last_line = b""
        """The last message since the latest request of the setup."""

    def on_start(self) -> None:
        if self._node.machine is None:
            self._node.machine = _Machine(self._node)
        super().on_start()
        self._setup_timer = self.timer(self.setup_timeout)
        self._release_timer = self.timer(self.release_early_requests)
        self._release_timer.reset(_EARLY_WAIT_MAX)
        self._continue_setup()

    def _standard_files(self, kernel: LinuxKernel) -> Sequence[File]:
        return self._input.open(kernel), Output(kernel, self._on_standard_output), Console(kernel)

    # Input.

    @on(JsonMessage)
    def on_message(self, source: str, message: JsonMessage) -> None:
        sender, body = message.origin or protocol_id(source), message.to_body()
        if source == self.name and sender == _SETUP_CLIENT and is_reply(body):
            self._on_setup_reply(body)
        elif self._early is not None and sender != _SETUP_CLIENT and not (self._received and is_reply(body)):
            self._early.append((source, message))  # a reply waits only if it would overtake `init`
        elif self._kernel is not None:
            self._received += 1
            envelope = {"id": self._received, "src": sender, "dest": protocol_id(self.name), "body": body}
            line = msgspec.json.encode(envelope)
            self._log("recv", line)
            self._input.write(line + b"\n")
            self._wake()

    # Output.

    def _on_standard_output(self, data: bytes) -> None:
        self._output += data
        if b"\n" in data:
            *lines, self._output = self._output.split(b"\n")
            for line in lines:
                self._send_line(bytes(line))
        elif len(self._output) > _LINE_BYTES_MAX:
            self._reject("output", f"printed a line of over {_LINE_BYTES_MAX >> 20} MiB: {_shown(self._output)}")
            self._output.clear()

    def _send_line(self, line: bytes) -> None:
        names, own_id = self._cluster.names, protocol_id(self.name)
        try:
            parsed = _decode(line)
            origin = _SETUP_CLIENT if parsed.dest == _SETUP_CLIENT else None if parsed.src == own_id else parsed.src
            message = json_message(parsed.body, origin)
        except RecursionError:
            raise self._abort_error(f"it printed {_shown(line)}, nested deeper than the limit of {DEPTH_MAX}") from None
        except msgspec.ValidationError as error:
            self._reject("output", f"printed {_shown(line)}, which is no message with src, dest and body ({error})")
            return
        except (msgspec.DecodeError, UnicodeDecodeError):
            self._reject("output", f"printed {_shown(line)}, which is not JSON; a log belongs on standard error")
            return
        self._log("send", line)
        self._last_line = line
        strangers = [one for one in (parsed.src, parsed.dest) if one not in names and one != _SETUP_CLIENT]
        if strangers:
            self._reject("address", f"printed {_shown(line)}, but there is no node {strangers[0]!r}")
        elif parsed.dest != _SETUP_CLIENT:
            self._cluster.count_message(parsed.src, parsed.dest)
            self._node.transmit(names[parsed.dest], message)
        elif is_reply(parsed.body):
            self._node.transmit(self.name, message)
        elif self._setup:
            self._reject("setup", f"answered {self._setup[0]['type']} without in_reply_to: {_shown(line)}")

    def _log(self, direction: str, line: bytes) -> None:
        if direction in self._logged:
            world = self._node._world
            world.printed.append((world.now, self.name, f"[{direction} {line.decode(errors='replace')}]"))

    # Setup.

    def _continue_setup(self) -> None:
        notes, subject = self._node._world.notes, f"setup of {self.name}"
        if self._setup:
            notes[subject] = f"{self.name} has not answered {self._setup[0]['type']}"
            self._last_line = b""
            self._setup_timer.reset(_SETUP_TIMEOUT)
            self._node.transmit(self.name, json_message(self._setup[0], _SETUP_CLIENT))
            return
        notes.pop(subject)
        self._setup_timer.cancel()
        self._cluster.initialized.add(self.name)
        self.emit(Initialized(), at_once=True)
        self.release_early_requests()

    def release_early_requests(self) -> None:
        self._release_timer.cancel()
        early, self._early = self._early or [], None
        for source, message in early:
            self.on_message(source, message)

    def _on_setup_reply(self, body: Body) -> None:
        if not self._setup or not answers(body, self._setup[0]["msg_id"]):
            return
        kind = self._setup[0]["type"]
        if body.get("type") == f"{kind}_ok":
            self._setup.popleft()
            self._continue_setup()
        else:
            self._reject("setup", f"answered {kind} with {_shown(msgspec.json.encode(body))}, expected {kind}_ok")

    def setup_timeout(self) -> None:
        """Report a program that does not answer. After a fault that may be no bug, so it only gets a note."""
        if self._output:
            output = f"it printed {_shown(self._output)} without a newline"
        elif self._last_line:
            expected = f"dest {_SETUP_CLIENT} and in_reply_to {self._setup[0]['msg_id']}"
            output = f"its last message was {_shown(self._last_line)}, expected one with {expected}"
        else:
            output = self._last_words() or "it printed nothing (is standard output flushed after each line?)"
        sentence = f"did not answer {self._setup[0]['type']} within {format_ns(_SETUP_TIMEOUT)}; {output}"
        if self._node._world.has_seen_fault:
            self._node._world.notes[f"setup of {self.name}"] = f"{self.name} {sentence}"
        else:
            self._reject("setup", sentence)

    # Failures.

    def _after_exit(self, code: int, message: str, location: str = "") -> None:
        self._reject("exit", f"exited with status {code}; {self._last_words() or 'its log is empty'}")
        self._setup_timer.cancel()
        super()._after_exit(code, message, location)

    def _note_failure(self, error: str) -> None:
        """Add no note: the check `protocol` reports an exit."""

    def _last_words(self) -> str:
        """Quote the log's last line that names an error, because a stack trace may follow it, or else its end."""
        log = [line.strip() for _, name, line in self._node._world.printed if name == self.name]
        errors = [index for index in range(len(log))[-_LOG_LINES_SEARCHED:] if _ERROR_LINE.search(log[index])]
        lines = log[errors[-1] : errors[-1] + 2] if errors else self._last_lines
        return f"its log says: {' | '.join(line[:_SHOWN_MAX] for line in lines if line)}" if lines else ""

    def _reject(self, how: str, sentence: str) -> None:
        """End the run if the program has never worked. Otherwise report a violation."""
        if self._setup and self._node.incarnation == 1 and not self._node._world.has_seen_fault:
            raise self._abort_error(f"it {sentence}")
        self.emit(BrokeProtocol(how, sentence), at_once=True)


def _shown(line: bytes | bytearray) -> str:
    return repr(line[:_SHOWN_MAX].decode(errors="replace")) + ("..." if len(line) > _SHOWN_MAX else "")
