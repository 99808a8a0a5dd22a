"""The ledger that organisations share: a sequence of multi-valued Byzantine agreements, numbered by epoch.

A party is one organisation's node in the agreement. Each epoch decides at most one offer.
An offer holds the number `n` of an organisation's batch of documents, and the batch's signed digest (`root`).
"""

from collections.abc import Mapping

from typing_extensions import override

from models import bft
from models.stack.events import LedgerEntry
from models.stack.protocol.organisations import messages
from sim.agreement import Delivered

LastBatches = Mapping[str, int]
"""The number of each organisation's last batch in the ledger."""


class AnchorLedger(bft.Service):
    """One party's copy of the ledger."""

    def __init__(self, party: bft.Party, organisations: Mapping[str, messages.Organisation]) -> None:
        super().__init__(party)
        self.is_recovering = True
        self.rows: list[messages.LedgerRow] = []
        self._epochs_with_messages: set[int] = set()
        self._organisations = organisations
        self._last_batches_by_epoch: list[LastBatches] = [{}, {}]
        """The last batch numbers at the start of each epoch. Epochs count from 1, so index 0 is unused."""
        self._last_proposed_epoch = 0
        self._offers: dict[tuple[str, int], messages.Offer] = {}
        self._decisions: dict[int, bytes] = {}

    @property
    def epoch(self) -> int:
        """The first undecided epoch."""
        return len(self._last_batches_by_epoch) - 1

    def last_batch(self, organisation: str) -> int:
        return self._last_batches_by_epoch[-1].get(organisation, 0)

    @override
    def create_root(self, name: str) -> bft.Protocol | None:
        """Create the agreement instance of an epoch. Return None if the epoch has not begun."""
        return bft.make_root(self.party, name) if _parse_epoch(name) in range(1, self.epoch + 1) else None

    @override
    def is_early(self, name: str) -> bool:
        """Return whether the messages of this epoch should be buffered until it begins."""
        return self.epoch < _parse_epoch(name) <= self.epoch + bft.WINDOW

    @override
    def is_too_far(self, name: str) -> bool:
        """Return whether the epoch is too far ahead to buffer its messages. The reliable links will resend them."""
        return _parse_epoch(name) > self.epoch + bft.WINDOW

    def add_offer(self, offer: messages.Offer) -> None:
        """Remember a new, certified offer and join the current epoch."""
        if offer.n > self.last_batch(offer.organisation) and self.is_certified(offer):
            self._offers[offer.organisation, offer.n] = offer
            self._join_epoch()

    @override
    def on_protocol_message(self, instance: str) -> None:
        """Note that another party is active in an epoch. Join that epoch as soon as it begins here."""
        epoch = _parse_epoch(instance.partition("/")[0])
        if self.epoch <= epoch <= self.epoch + bft.WINDOW:
            self._epochs_with_messages.add(epoch)
        if epoch == self.epoch:
            self._join_epoch()

    def finish_recovery(self) -> None:
        """Call this after the party has replayed its journal."""
        self.is_recovering = False
        self._join_if_needed()

    def _join_if_needed(self) -> None:
        """Join the current epoch if offers are still pending, or if messages for it arrived early.

        The party must not wait for another message to trigger the join, because none might come.
        """
        has_offers = any(offer.n > self.last_batch(offer.organisation) for offer in self._offers.values())
        if has_offers or self.epoch in self._epochs_with_messages:
            self._join_epoch()

    def _join_epoch(self) -> None:
        """Propose the first eligible offer, or an empty entry. Do nothing while the journal is replayed."""
        if self._last_proposed_epoch < self.epoch and not self.is_recovering:
            eligible = [offer for offer in self._offers.values() if offer.n == self.last_batch(offer.organisation) + 1]
            self._propose(messages.Entry(self.epoch, offer=eligible[0] if eligible else None))

    def _propose(self, entry: messages.Entry) -> None:
        """Journal the proposal first, so that the party cannot propose another value after a restart."""
        proposal = bft.Input(str(entry.epoch), messages.encode(entry))
        self.party.journal.append(self.party.name, proposal)
        self.input(proposal.instance, proposal.value)

    @override
    def input(self, instance: str, value: bytes | int) -> None:
        """Pass a new or replayed proposal to its agreement instance."""
        if _parse_epoch(instance) <= self._last_proposed_epoch:
            return
        self._last_proposed_epoch = _parse_epoch(instance)
        root = self.party.find(instance)
        assert root is not None, "a party proposes only for epochs that have begun"
        bft.propose(root, value)

    @override
    def decided(self, instance: str, value: bytes) -> None:
        """Append decisions in epoch order, and join the next epoch if it has work."""
        if _parse_epoch(instance):
            self._decisions[_parse_epoch(instance)] = value
        while self.epoch in self._decisions:
            epoch, last_batches = self.epoch, dict(self._last_batches_by_epoch[-1])
            entry = messages.decode_entry(self._decisions.pop(epoch))
            offer = None if entry is None else entry.offer
            if offer is not None:
                last_batches[offer.organisation] = offer.n
                self._offers.pop((offer.organisation, offer.n), None)
                self.rows.append((epoch, offer.organisation, offer.n, offer.root))
                self.party.emit(Delivered((offer.organisation, offer.n), epoch, offer.organisation))
                self.party.emit(LedgerEntry(epoch, offer.organisation, offer.n, offer.root))
            self._last_batches_by_epoch.append(last_batches)
            self._epochs_with_messages.discard(epoch)
        if self.deliver_buffered_epochs():
            self._join_if_needed()

    @override
    def is_valid(self, value: bytes) -> bool:
        """Check external validity.

        An offer must be certified. Its batch must follow the organisation's last batch in the ledger, as of the start
        of the epoch. A proposal names its epoch, so all honest parties validate it against the same state. An empty
        entry is valid, so that an idle party does not block the others.
        """
        entry = messages.decode_entry(value)
        if entry is None or not 1 <= entry.epoch <= self.epoch:
            return False
        offer = entry.offer
        if offer is None:
            return True
        is_next = offer.n == self._last_batches_by_epoch[entry.epoch].get(offer.organisation, 0) + 1
        return is_next and self.is_certified(offer)

    @override
    def belongs_to(self, root: str, value: bytes) -> bool:
        """Accept an entry only in the epoch that it names. Otherwise an old entry would stay valid for ever."""
        entry = messages.decode_entry(value)
        return entry is not None and entry.epoch == _parse_epoch(root)

    def is_certified(self, offer: messages.Offer) -> bool:
        """Return whether a quorum of the named organisation's servers signed this root and batch number."""
        organisation = self._organisations.get(offer.organisation)
        if organisation is None:
            return False
        tag = messages.root_tag(offer.organisation, offer.n)
        signers = {
            share.signer
            for share in offer.shares
            if share.signer in organisation.servers
            and self.party.signatures.valid(share, share.signer, tag, offer.root)
        }
        return len(signers) >= organisation.quorum


def _parse_epoch(name: str) -> int:
    """Return the epoch that an instance name stands for, or 0 if the name is not a plain number."""
    return int(name) if name.isdecimal() and name == str(int(name)) else 0
