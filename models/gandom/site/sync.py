"""Replicates the bakery's stock ledger between its sites (storefronts and the office) by anti-entropy.

Each site sends its version vector to its peers periodically. A site that finds itself behind sends its vector at once.
A peer replies with the missing entries. A site also pushes new entries at once. Any message may be lost or duplicated.
"""

from models.gandom.domain.ledger import LedgerEntry, Vector
from models.gandom.events import PeerReachable, PeerUnreachable
from models.gandom.messages import LedgerBatch, VectorOffer
from models.gandom.site.base import SiteBase, Transaction
from models.gandom.site.escrow import Escrow

BATCH_MAX = 64


class Sync:
    """The replication state of one site, including a timeout-based failure detector."""

    def __init__(self, site: SiteBase, escrow: Escrow) -> None:
        self._site = site
        self.escrow = escrow
        self._peers = [name for name in site.sites if name != site.name]
        self._last_contact = {name: site.monotonic() for name in self._peers}
        self._unreachable: set[str] = set()

    def tick(self) -> None:
        offer = VectorOffer(self._site.ledger.vector)
        for peer in self._peers:
            self._site.send(peer, offer)
            if peer not in self._unreachable and not self.is_reachable(peer):
                self._unreachable.add(peer)
                self._site.emit(PeerUnreachable(self._site.name, peer))

    def is_reachable(self, peer: str) -> bool:
        """Return whether the peer's last message arrived within the timeout `settings.contact`."""
        return self._site.monotonic() - self._last_contact[peer] <= self._site.settings.contact

    def push(self, entries: tuple[LedgerEntry, ...]) -> None:
        self._site.broadcast(self._peers, LedgerBatch(entries))

    def on_vector(self, source: str, offer: VectorOffer) -> None:
        """Send the entries that the peer lacks. If the peer is ahead, also send our vector."""
        self._record_contact(source)
        missing = self.missing(offer.vector)
        if missing:
            self._site.send(source, LedgerBatch(tuple(missing[:BATCH_MAX]), more=len(missing) > BATCH_MAX))
        local = dict(self._site.ledger.vector)
        if not offer.is_reply and any(serial > local[site] for site, serial in offer.vector):
            self._site.send(source, VectorOffer(self._site.ledger.vector, is_reply=True))

    def missing(self, vector: Vector) -> list[LedgerEntry]:
        return self._site.ledger.entries_after(vector)

    def on_batch(self, source: str, batch: LedgerBatch) -> None:
        """Commit the new entries in one transaction. Skip any entry that would leave a gap in the ledger."""
        self._record_contact(source)
        site = self._site
        transaction = Transaction(site)
        serials = dict(site.ledger.vector)  # the sequence number of the last entry that we have from each site
        for entry in batch.entries:
            if entry.serial <= serials[entry.site]:
                self.escrow.on_duplicate(entry)  # does nothing, unless a mutation test overrides it
            elif entry.serial == serials[entry.site] + 1:
                serials[entry.site] += 1
                transaction.add(entry)
        site.commit(transaction)
        if batch.more:
            site.send(source, VectorOffer(site.ledger.vector))

    def _record_contact(self, source: str) -> None:
        self._last_contact[source] = self._site.monotonic()
        if source in self._unreachable:
            self._unreachable.discard(source)
            self._site.emit(PeerReachable(self._site.name, source))
