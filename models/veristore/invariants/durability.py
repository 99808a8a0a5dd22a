"""Checks of a storage engine's crash recovery. Most use a shadow copy of its log, which is rebuilt from events."""

from models.veristore.events import Acked, CommandAnswered, CorruptionFound, Digest, Proposed, ReadServed, Recovered
from models.veristore.invariants.shadow_log import ShadowLog, ShadowLogCheck, ShadowLogs
from models.veristore.protocol.engine.wal import hash_entry, hash_key
from models.veristore.protocol.machine.commands import Batch, Cas, Delete, Put, decode_command
from models.veristore.protocol.machine.keys import value_key
from models.veristore.protocol.machine.replies import Written, decode_reply
from sim import Emitted, RunRecord
from sim.invariants import Invariant, node_and_time, sees


class DurablePrefix(ShadowLogCheck):
    """A store recovers a prefix of its log that includes every batch that was acknowledged or visible to a read.

    The promise is what a client received: the log holds the keys and values that it sent, at the version that it was
    told. The store's own report counts too, because its reply may be lost.

    A store is allowed to stop serving because of corruption only if a fault damaged its disk or failed a sync. A full
    disk does neither, and a wipe leaves nothing to be corrupt. With `strict_recovery` a store may always refuse to
    start, because that mode rejects even a torn tail.
    """

    name = "durable-prefix"
    claim = "every recovery found a prefix of the log with all acknowledged batches"

    def __init__(self, logs: ShadowLogs, *, strict_recovery: bool) -> None:
        super().__init__(logs)
        self._strict_recovery = strict_recovery
        self._last_ack: dict[str, Emitted[Acked]] = {}
        self._last_read: dict[str, Emitted[ReadServed]] = {}
        self._stopped: dict[str, Emitted[CorruptionFound]] = {}
        self._serving: set[tuple[str, int]] = set()  # (node, incarnation)
        self._stopped_while_serving: list[Emitted[CorruptionFound]] = []  # these count even if the store recovers
        self._highest_answers: dict[str, Emitted[CommandAnswered]] = {}  # by store
        # Reported at the end, so that a check which names the cause comes first.
        self._broken_promises: list[tuple[Emitted, str, Emitted[CommandAnswered]]] = []

    @sees(CommandAnswered)
    def on_answer(self, answer: Emitted[CommandAnswered]) -> None:
        event = answer.event
        self._shadow_logs.finish_recovery()
        if not _holds(self._shadow_logs.log_of(event.store), event):
            self._broken_promises.append((answer, f"the log of {event.store} lacks that write", answer))
        if event.seq >= self._highest_answers.get(event.store, answer).event.seq:
            self._highest_answers[event.store] = answer

    @sees(Acked)
    def on_ack(self, ack: Emitted[Acked]) -> None:
        self._last_ack[ack.node] = ack

    @sees(ReadServed)
    def on_read(self, read: Emitted[ReadServed]) -> None:
        self._last_read[read.node] = read

    @sees(CorruptionFound)
    def on_corruption(self, corruption: Emitted[CorruptionFound]) -> None:
        self._stopped.setdefault(corruption.node, corruption)
        if (corruption.node, corruption.incarnation) in self._serving:
            self._stopped_while_serving.append(corruption)

    @sees(Recovered)
    def on_recovered(self, recovery: Emitted[Recovered]) -> None:
        self._stopped.pop(recovery.node, None)
        self._serving.add((recovery.node, recovery.incarnation))
        event, log, ack = recovery.event, self._shadow_logs.log_of(recovery.node), self._last_ack.get(recovery.node)
        recovered = f"{node_and_time(recovery)} recovered up to batch {event.last}"
        if (answer := self._highest_answers.get(recovery.node)) and answer.event.seq > event.last:
            self._broken_promises.append((recovery, recovered, answer))
        if ack is not None and ack.event.seq > event.last:
            detail = f"{node_and_time(ack)} acknowledged batch {ack.event.seq}, but {recovered}"
            self.report_violation(recovery, detail, ack, variant="lost-batch")
        elif (read := self._last_read.get(recovery.node)) is not None and read.event.seq > event.last:
            detail = f"{node_and_time(read)} served a read at batch {read.event.seq}, but {recovered}"
            self.report_violation(recovery, detail, read, variant="lost-read")
        elif log.log_hash_at(event.last) != event.chain:  # the chain is the running hash of the log
            self.report_violation(recovery, f"{recovered}, but not the batches that it appended", variant="wrong-log")
        elif log.digest_at(event.last) != event.digest:  # the digest is a hash of all live entries
            self.report_violation(recovery, f"{recovered}, but its data does not match its log", variant="wrong-data")

    def at_end(self, record: RunRecord) -> None:
        for emitted, problem, answer in self._broken_promises:
            detail = f"{node_and_time(answer)} was told of batch {answer.event.seq}, but {problem}"
            self.report_violation(emitted, detail, answer, variant="lost-write")
        for corruption in (*self._stopped.values(), *self._stopped_while_serving):
            faults = record.disturbances.on(corruption.node).corrupting().during(0, corruption.t_ns)
            is_strict = self._strict_recovery and corruption not in self._stopped_while_serving
            if not is_strict and not self.excused(faults):
                detail = f"{node_and_time(corruption)} refuses to serve, though no fault damaged its disk"
                self.report_violation(corruption, f"{detail}: {corruption.event.item}", variant="stopped")


def _holds(log: ShadowLog, answer: CommandAnswered) -> bool:
    """Return whether the log reaches the batch that a client was told, and has the keys and values that it wrote."""
    reply = decode_reply(answer.reply)
    if answer.seq > log.last or not isinstance(reply, Written):
        return answer.seq <= log.last
    command = decode_command(answer.command).command
    ops = command.ops if isinstance(command, Batch) else (command,) if isinstance(command, Put | Cas | Delete) else ()
    values = {value_key(op.key): None if isinstance(op, Delete) else op.value for op in ops}
    seq = min(reply.version, answer.seq)  # a command that changes nothing appends no batch
    return all(
        log.entry_at(hash_key(key), seq) == (0 if value is None else hash_entry(key, value, reply.version))
        for key, value in values.items()
    )


class ReplayDeterministic(ShadowLogCheck):
    """Replaying the same log always gives the same data."""

    name = "replay-deterministic"
    claim = "the same log always gave the same data"

    def __init__(self, logs: ShadowLogs) -> None:
        super().__init__(logs)
        self._first: dict[tuple[str, int, bytes], Emitted[Digest | Recovered]] = {}  # by (node, seq, chain)

    @sees(Digest, Recovered)
    def on_digest(self, emitted: Emitted[Digest | Recovered]) -> None:
        event = emitted.event
        seq = event.seq if isinstance(event, Digest) else event.last
        chain = self._shadow_logs.log_of(emitted.node).log_hash_at(seq) or b""
        first = self._first.setdefault((emitted.node, seq, chain), emitted)
        if first.event.digest != event.digest:
            detail = f"{node_and_time(first)} and {node_and_time(emitted)} had different data after batch {seq}"
            self.report_violation(emitted, detail, first)


class NoCorruptApply(ShadowLogCheck):
    """A store's log and tables contain exactly the data that it appended."""

    name = "no-corrupt-apply"
    claim = "the data of every store matched the batches that it appended"

    @sees(Recovered)
    def on_recovered(self, recovery: Emitted[Recovered]) -> None:
        event = recovery.event
        if self._shadow_logs.log_of(recovery.node).log_hash_at(event.last) != event.chain:
            detail = f"{node_and_time(recovery)} serves a log up to batch {event.last} that was never appended"
            self.report_violation(recovery, detail, variant="wrong-log")
        self._compare(recovery, event.last, variant="wrong-data-recovered")

    @sees(Digest)
    def on_digest(self, emitted: Emitted[Digest]) -> None:
        self._compare(emitted, emitted.event.seq, variant="wrong-data")

    def _compare(self, emitted: Emitted[Digest | Recovered], seq: int, variant: str) -> None:
        if self._shadow_logs.log_of(emitted.node).digest_at(seq) != emitted.event.digest:
            detail = f"{node_and_time(emitted)} holds data that does not match the batches up to {seq}"
            self.report_violation(emitted, detail, variant=variant)


class BatchAtomic(Invariant):
    """Recovery restores all changes of a command or none."""

    name = "batch-atomic"
    claim = "every recovery found whole batches"

    def __init__(self) -> None:
        self._split_commands: dict[str, list[Emitted[Proposed]]] = {}  # by node: commands that span several records

    @sees(Proposed)
    def on_write(self, write: Emitted[Proposed]) -> None:
        if write.event.first < write.event.last:  # the range of log records that one command wrote
            self._split_commands.setdefault(write.node, []).append(write)

    @sees(Recovered)
    def on_recovered(self, recovery: Emitted[Recovered]) -> None:
        last, writes = recovery.event.last, self._split_commands.get(recovery.node, [])
        for write in writes:
            if write.event.first <= last < write.event.last:
                self.report_violation(
                    recovery,
                    f"{node_and_time(recovery)} recovered up to record {last}, in the middle of the command written "
                    f"as records {write.event.first} to {write.event.last}",
                    write,
                )
        writes[:] = [write for write in writes if write.event.last <= last]
