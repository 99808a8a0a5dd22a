"""Checks that reliable links lose no message, and that the replicated log serves its clients' commands.

Other checks seldom notice one lost message or command, because a quorum does not need every party and clients retry.
These checks need the setting `debug_events`.
"""

from dataclasses import dataclass, field
from typing import cast

from models.bft.events import (
    CommandAnswered,
    CommandReceived,
    CommandSigned,
    MessageReceived,
    MessageSent,
    Vote,
)
from models.bft.invariants.base import CountsStoppedParties, HonestInvariant
from models.bft.protocol.core.quorums import Quorums
from models.bft.protocol.messages.client import Batch, decode_batch
from models.bft.protocol.services.replicated_log import BATCH_MAX
from sim import SECOND, Emitted, RunRecord
from sim.agreement import Decided, Delivered, Proposed, Value, node_and_time
from sim.invariants import sees

TIMEOUT = 2 * SECOND


def _is_overdue(since: Emitted, record: RunRecord) -> bool:
    return since.node not in record.down and max(since.t_ns, record.settle_ns) + TIMEOUT <= record.end_ns


class LinksDeliver(CountsStoppedParties, HonestInvariant):
    """After the faults are healed, every message between honest, running parties must arrive.

    If parties journal their messages (`durable`), the receiver must still have the message after its last restart.
    """

    name = "links-deliver"
    kind = "liveness"
    required_events = (MessageSent,)
    claim = "every message between correct parties arrived"

    def __init__(self, quorums: Quorums, *, durable: bool) -> None:
        super().__init__(f=quorums.f)
        self._members = quorums.members
        self._durable = durable
        self._incarnations: dict[str, int] = {}
        self._sent: dict[str, list[Emitted[MessageSent]]] = {}  # by party, since its last start
        self._received: dict[str, set[tuple[str, str, str, int, Vote]]] = {}  # by party

    @sees(MessageSent, MessageReceived)
    def _on_message(self, emitted: Emitted[MessageSent | MessageReceived]) -> None:
        event, party = emitted.event, emitted.node
        if self._incarnations.get(party) != emitted.incarnation:
            self._incarnations[party], self._sent[party] = emitted.incarnation, []
            self._received[party] = set() if self._durable else self._received.get(party, set())
        if isinstance(event, MessageReceived):
            self._received[party].add((event.source, event.instance, event.kind, event.round, event.value))
        else:
            self._sent[party].append(cast("Emitted[MessageSent]", emitted))

    def at_end(self, record: RunRecord) -> None:
        correct = [name for name in self._members if name not in self.byzantine and name not in record.down]
        for sender in correct:
            crashes = record.disturbances.on(sender).causing("down")
            for sent in self._sent.get(sender, ()):
                event = sent.event
                key = (sender, event.instance, event.kind, event.round, event.value)
                lacking = [
                    name for name in correct if event.to in ("", name) and key not in self._received.get(name, ())
                ]
                if not lacking or not _is_overdue(sent, record):
                    continue
                # Without a journal, a crash erases the messages that the sender still had to retransmit.
                if self._durable or not self.excused(crashes.during(sent.t_ns, record.end_ns)):
                    sentence = f"{node_and_time(sent)} sent {event.kind} in {event.instance}, which {lacking[0]} lacks"
                    self.report_violation(record.end_ns, sentence, sent)
                    return


@dataclass(slots=True)
class _Log:
    """The commands of a party between two restarts. They are keyed by (client, serial number)."""

    incarnation: int
    delivered: set[Value] = field(default_factory=set)
    pending: dict[Value, Emitted] = field(default_factory=dict)
    unanswered: dict[Value, Emitted] = field(default_factory=dict)
    last_step: Emitted | None = None


class CommandsServed(CountsStoppedParties, HonestInvariant):
    """A party must propose each command until the log delivers it, and must deliver it only once.

    The party must then reply to the command, and to every retry of it. It must not deliver a command that the client
    has not signed. A command that the network has altered counts as not received.
    """

    name = "commands-served"
    required_events = (CommandReceived,)
    claim = "every command was proposed until it was delivered, delivered once, and answered"

    def __init__(self, f: int) -> None:
        super().__init__(f=f)
        self._signed: dict[Value, set[bytes]] = {}  # the digests, by (client, serial number)
        self._logs: dict[str, _Log] = {}

    def _log(self, emitted: Emitted) -> _Log:
        if emitted.node not in self._logs or self._logs[emitted.node].incarnation != emitted.incarnation:
            self._logs[emitted.node] = _Log(emitted.incarnation)
        return self._logs[emitted.node]

    @sees(CommandSigned)
    def _on_signed(self, emitted: Emitted[CommandSigned]) -> None:
        self._signed.setdefault((emitted.node, emitted.event.serial), set()).add(emitted.event.digest)

    @sees(CommandReceived)
    def _on_received(self, emitted: Emitted[CommandReceived]) -> None:
        log, command = self._log(emitted), (emitted.event.client, emitted.event.serial)
        if emitted.event.digest in self._signed.get(command, ()):
            (log.unanswered if command in log.delivered else log.pending).setdefault(command, emitted)

    @sees(CommandAnswered)
    def _on_answered(self, emitted: Emitted[CommandAnswered]) -> None:
        self._log(emitted).unanswered.pop((emitted.event.client, emitted.event.serial), None)

    @sees(Delivered)
    def _on_delivered(self, emitted: Emitted[Delivered]) -> None:
        log, command = self._log(emitted), emitted.event.message
        action = f"{node_and_time(emitted)} delivered the command {command!s}"
        if command in log.delivered:
            self.report_violation(emitted, f"{action} again", variant="delivered-twice")
        elif command not in self._signed:
            self.report_violation(emitted, f"{action}, which its client never signed", variant="forged")
        log.delivered.add(command)
        log.pending.pop(command, None)
        log.unanswered[command] = emitted

    @sees(Decided)
    def _on_decided(self, emitted: Emitted) -> None:
        self._log(emitted).last_step = emitted

    @sees(Proposed)
    def _on_proposed(self, emitted: Emitted[Proposed]) -> None:
        log, value = self._log(emitted), emitted.event.value
        log.last_step = emitted
        batch = (decode_batch(value) if isinstance(value, bytes) else None) or Batch(())
        commands = {(submit.command.client, submit.command.serial) for submit in batch.submits}
        if len(commands) != min(len(log.pending), BATCH_MAX) or not commands <= log.pending.keys():
            sentence = f"{node_and_time(emitted)} proposed {sorted(commands)}, but {list(log.pending)} were waiting"
            self.report_violation(emitted, sentence, variant="wrong-batch")

    def at_end(self, record: RunRecord) -> None:
        for log in self._logs.values():
            for command, since in log.unanswered.items():
                if _is_overdue(since, record):
                    sentence = f"{node_and_time(since)} owed a reply to the command {command!s}, and never sent it"
                    self.report_violation(record.end_ns, sentence, since, variant="unanswered")
            for command, since in log.pending.items():
                if _is_overdue(since, record) and _is_overdue(log.last_step or since, record):
                    sentence = f"{node_and_time(since)} received the command {command!s}, but its log stands still"
                    self.report_violation(record.end_ns, sentence, since, variant="stalled")
