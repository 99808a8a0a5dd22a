"""Checks of the ledger that several organisations share. Some of the organisations may be Byzantine.

Each entry is the root (digest) of a batch of documents. An organisation's anchor node holds its copy of the ledger.
"""

from collections.abc import Sequence

from msgspec.structs import astuple

from models import veristore
from models.bft.events import JournalCorrupt
from models.stack.events import Batched, DocumentAnchored, LedgerEntry, LedgerRead
from models.stack.invariants.replicas import has_quorum
from models.stack.protocol.organisations.messages import Documents, Organisation, batch_key, encode
from sim import Emitted, RunRecord, format_ns
from sim.invariants import Invariant, LivenessCheck, join_names, node_and_time, sees


class LedgersAgree(Invariant):
    """Honest anchors have the same ledger, and each organisation's batch numbers in it have no gaps.

    An entry is final: an anchor that restarts must enter the same one again.
    An entry that names an honest organisation must match a batch that this organisation has stored.
    """

    name = "ledgers-agree"

    def __init__(self, organisations: Sequence[Organisation]) -> None:
        self._organisations = {organisation.name: organisation for organisation in organisations}
        self._committed_at: dict[tuple[str, str, str], int] = {}
        self._entries: dict[str, dict[int, Emitted[LedgerEntry]]] = {}
        self._changed: list[tuple[Emitted[LedgerEntry], Emitted[LedgerEntry]]] = []

    @sees(veristore.ObjectCommitted)
    def on_committed(self, emitted: Emitted[veristore.ObjectCommitted]) -> None:
        self._committed_at.setdefault((emitted.event.bucket, emitted.event.key, emitted.event.etag), emitted.t_ns)

    @sees(LedgerEntry)
    def on_entry(self, emitted: Emitted[LedgerEntry]) -> None:
        first = self._entries.setdefault(emitted.node, {}).setdefault(emitted.event.epoch, emitted)
        if first.event != emitted.event:
            self._changed.append((first, emitted))

    def at_end(self, record: RunRecord) -> None:
        """Judge only at the end, when it is known which nodes were Byzantine."""
        agreed: dict[int, Emitted[LedgerEntry]] = {}
        for node in sorted(self._entries.keys() - record.byzantine):
            previous: dict[str, Emitted[LedgerEntry]] = {}
            for epoch, entry in sorted(self._entries[node].items()):
                first = agreed.setdefault(epoch, entry)
                if first.event != entry.event:
                    sentence = f"{node_and_time(first)} entered {first.event}, "
                    sentence += f"but {node_and_time(entry)} entered {entry.event}"
                    self.report_violation(entry, sentence, first, variant="diverged")
                self._check_sequence(entry, previous.get(entry.event.organisation))
                self._check_authentic(entry, record)
                previous[entry.event.organisation] = entry
        for first, later in self._changed:
            if later.node not in record.byzantine:
                sentence = f"{node_and_time(later)} entered {later.event} in place of {first.event}"
                self.report_violation(later, sentence, first, variant="changed")
        self.claim = f"honest organisations agreed on {len(agreed)} entries"
        if not agreed:
            self.report_unknown("the ledger has no entries")

    def _check_sequence(self, entry: Emitted[LedgerEntry], previous: Emitted[LedgerEntry] | None) -> None:
        event, last = entry.event, 0 if previous is None else previous.event.n
        if event.n != last + 1:
            sentence = f"{node_and_time(entry)} entered batch {event.n} of {event.organisation} after batch {last}"
            self.report_violation(entry, sentence, previous, variant="out-of-sequence")

    def _check_authentic(self, entry: Emitted[LedgerEntry], record: RunRecord) -> None:
        event = entry.event
        start = f"{node_and_time(entry)} entered root {event.root} for batch {event.n} of {event.organisation}"
        owner = self._organisations.get(event.organisation)
        if owner is None:
            self.report_violation(entry, f"{start}, which is not an organisation", variant="unknown-organisation")
        elif record.byzantine.isdisjoint((*owner.servers, owner.anchor)):
            committed_at = self._committed_at.get((owner.name, batch_key(event.n), event.root))
            if committed_at is None or committed_at > entry.t_ns:
                self.report_violation(entry, f"{start}, which had not stored it", variant="forged")


class AnchoredOnce(Invariant):
    """No document is in two batches, and a document is in the batch that its workflow was told.

    An anchor's account of a batch counts only if it has the digest of the object that the store committed.
    """

    name = "anchored-once"
    claim = "every document was in the one batch that its workflow was told"
    events_under_test = (Batched,)

    def __init__(self) -> None:
        self._stored: dict[tuple[str, str], Emitted[veristore.ObjectCommitted]] = {}
        self._certified: dict[tuple[str, int], Emitted[Batched]] = {}
        self._batches: dict[int, Emitted[Batched]] = {}  # by document
        self._promises: list[Emitted[DocumentAnchored]] = []

    @sees(veristore.ObjectCommitted)
    def on_committed(self, emitted: Emitted[veristore.ObjectCommitted]) -> None:
        self._stored.setdefault((emitted.event.bucket, emitted.event.key), emitted)

    @sees(DocumentAnchored)
    def on_promised(self, emitted: Emitted[DocumentAnchored]) -> None:
        self._promises.append(emitted)

    @sees(Batched)
    def on_batched(self, emitted: Emitted[Batched]) -> None:
        batch = emitted.event
        self._certified[batch.organisation, batch.n] = emitted
        stored = self._stored.get((batch.organisation, batch_key(batch.n)))
        if stored is not None and stored.event.etag != veristore.md5_of(encode(Documents(batch.documents))):
            sentence = f"{node_and_time(emitted)} takes batch {batch.n} of {batch.organisation} for the documents "
            sentence += f"{batch.documents}, but {node_and_time(stored)} stored others"
            self.report_violation(emitted, sentence, stored, variant="other-batch")
        for doc in batch.documents:
            first = self._batches.setdefault(doc, emitted)
            if (first.event.organisation, first.event.n) != (batch.organisation, batch.n):
                sentence = (
                    f"document {doc} is in batch {first.event.n} of {first.event.organisation} "
                    f"({node_and_time(first)}) and in batch {batch.n} of {batch.organisation} "
                    f"({node_and_time(emitted)})"
                )
                self.report_violation(emitted, sentence, first)

    def at_end(self, record: RunRecord) -> None:
        """Judge the promises at the end, when it is known which anchors were Byzantine."""
        for promise in self._promises:
            event = promise.event
            batch = self._certified.get((event.organisation, event.n))
            if batch is not None and batch.node not in record.byzantine and event.doc not in batch.event.documents:
                sentence = f"{node_and_time(promise)} was told that document {event.doc} is in batch {event.n} of "
                sentence += f"{event.organisation}, which holds {batch.event.documents}"
                self.report_violation(promise, sentence, batch, variant="not-in-batch")


class _AnchorLiveness(LivenessCheck):
    """Knows which anchors must make progress."""

    def __init__(self, organisations: Sequence[Organisation], timeout: int) -> None:
        self._timeout = timeout
        self._organisations = {organisation.name: organisation for organisation in organisations}
        self._stopped: set[str] = set()

    @sees(JournalCorrupt)
    def on_stopped(self, emitted: Emitted[JournalCorrupt]) -> None:
        self._stopped.add(emitted.node)

    def correct_anchors(self, record: RunRecord) -> list[str]:
        """Return those that are honest, and that neither stay down nor were stopped by a damaged journal."""
        damaged = (anchor for anchor in self._stopped if record.disturbances.on(anchor).corrupting())
        faulty = {*record.byzantine, *record.down, *damaged}
        return [
            organisation.anchor for organisation in self._organisations.values() if organisation.anchor not in faulty
        ]


class LedgerProgress(_AnchorLiveness):
    """Once all faults have healed, every honest anchor enters each batch of an honest organisation within `timeout` ns.

    A batch is due once a workflow was told of it, or a quorum of its organisation's servers has signed (certified) it.
    An organisation enters its batches in order, so the time starts when the previous one is entered.

    The protocol guarantees progress while fewer than a third of the organisations are Byzantine. The check reports a
    stall even if a third or more are Byzantine.
    """

    name = "ledger-progress"

    def __init__(self, organisations: Sequence[Organisation], timeout: int) -> None:
        super().__init__(organisations, timeout)
        self.settle_needed_ns = timeout
        self._promised: dict[tuple[str, int], Emitted] = {}
        self._certified: dict[tuple[str, int], Emitted] = {}
        self._entries: dict[tuple[str, int], list[Emitted]] = {}

    @sees(DocumentAnchored)
    def on_promised(self, emitted: Emitted[DocumentAnchored]) -> None:
        self._promised.setdefault((emitted.event.organisation, emitted.event.n), emitted)

    @sees(Batched)
    def on_batched(self, emitted: Emitted[Batched]) -> None:
        self._certified.setdefault((emitted.event.organisation, emitted.event.n), emitted)

    @sees(LedgerEntry)
    def on_entry(self, emitted: Emitted[LedgerEntry]) -> None:
        self._entries.setdefault((emitted.event.organisation, emitted.event.n), []).append(emitted)

    def after_settle(self, record: RunRecord) -> None:
        judged, correct = 0, self.correct_anchors(record)
        for (name, n), since in sorted((self._promised | self._certified).items()):
            organisation, is_certified = self._organisations[name], (name, n) in self._certified
            previous_ns = min((entry.t_ns for entry in self._entries.get((name, n - 1), ())), default=0)
            due = max(since.t_ns, previous_ns, record.settle_ns) + self._timeout  # all faults heal at `settle_ns`
            if due > record.end_ns or organisation.anchor in record.byzantine:
                continue
            entered = {entry.node for entry in self._entries.get((name, n), ()) if entry.t_ns <= due}
            lacking = [anchor for anchor in correct if anchor not in entered]
            is_stranded = organisation.anchor not in correct or not (is_certified or _can_certify(organisation, record))
            if lacking and self.excused(is_stranded and entered.isdisjoint(correct)):
                continue
            judged += 1
            if lacking:
                start = (
                    f"batch {n} of {name} was {'certified' if is_certified else 'promised'} ({node_and_time(since)})"
                )
                sentence = f"{start} but not entered by {format_ns(due)} at {join_names(lacking)}"
                self.report_violation(due, sentence, since, variant="" if is_certified else "never-offered")
        self.claim = f"{judged} batches were entered in time"
        if not judged:
            self.report_unknown(f"no honest batch was promised at least {format_ns(self._timeout)} before the end")


def _can_certify(organisation: Organisation, record: RunRecord) -> bool:
    """Return whether a quorum of the organisation's servers is honest and running, and has kept its data."""
    damaged = (server for server in organisation.servers if record.disturbances.damaging(server))
    return has_quorum(organisation.servers, {*record.down, *record.byzantine, *damaged})


class LedgerReadsFinal(_AnchorLiveness):
    """Clients read only agreed entries, what they have read never changes, and they read every entry in time.

    An entry is agreed once an honest anchor has entered it at that position. A client must have read an entry `timeout`
    ns after the faults have healed and f + 1 correct anchors have entered it.
    """

    name = "ledger-reads-final"

    def __init__(self, organisations: Sequence[Organisation], timeout: int) -> None:
        super().__init__(organisations, timeout)
        self._ledgers: dict[str, dict[int, Emitted[LedgerEntry]]] = {}  # by anchor and epoch
        self._reads: list[Emitted[LedgerRead]] = []

    @sees(LedgerEntry)
    def on_entry(self, emitted: Emitted[LedgerEntry]) -> None:
        self._ledgers.setdefault(emitted.node, {}).setdefault(emitted.event.epoch, emitted)

    @sees(LedgerRead)
    def on_read(self, emitted: Emitted[LedgerRead]) -> None:
        self._reads.append(emitted)

    def at_end(self, record: RunRecord) -> None:
        honest = {node: [*ledger.values()] for node, ledger in self._ledgers.items() if node not in record.byzantine}
        reads = [read for read in self._reads if read.node not in record.byzantine]
        first_reads: dict[int, tuple[Emitted, object]] = {}  # by position
        for read in reads:
            for position, entry in enumerate(read.event.entries, read.event.start):
                start = f"{node_and_time(read)} read {entry} at position {position} of the ledger"
                first, first_entry = first_reads.setdefault(position, (read, entry))
                entered = [ledger[position] for ledger in honest.values() if position < len(ledger)]
                if entry != first_entry:
                    sentence = f"{start}, where {node_and_time(first)} had read {first_entry}"
                    self.report_violation(read, sentence, first, variant="changed")
                elif not any(astuple(own.event) == entry and own.t_ns <= read.t_ns for own in entered):
                    sentence = f"{start}, which no honest anchor had entered there"
                    self.report_violation(read, sentence, *entered[:1], variant="not-agreed")
        self._check_complete([honest.get(anchor, []) for anchor in self.correct_anchors(record)], reads, record)
        self.claim = f"clients read {len(first_reads)} entries in {len(reads)} reads, all agreed and final"
        if not first_reads:
            self.not_judged("no client read an entry")

    def _check_complete(
        self, ledgers: list[list[Emitted[LedgerEntry]]], reads: list[Emitted[LedgerRead]], record: RunRecord
    ) -> None:
        latest_ns = record.end_ns - self._timeout
        lengths = sorted((sum(entry.t_ns <= latest_ns for entry in ledger) for ledger in ledgers), reverse=True)
        f = (len(self._organisations) - 1) // 3
        if record.settle_ns > latest_ns or len(lengths) <= f:
            return
        for client in (name for name in record.clients if name not in record.down and name not in record.byzantine):
            count = max(
                (read.event.start + len(read.event.entries) for read in reads if read.node == client), default=0
            )
            if count < lengths[f]:
                sentence = (
                    f"{client} read {count} entries of the ledger, which had {lengths[f]} by {format_ns(latest_ns)}"
                )
                self.report_violation(record.end_ns, sentence, variant="never-read")
