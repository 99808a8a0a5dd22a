"""How stock enters the ledger: scanned boxes, suppliers' files, corrections and counts."""

import msgspec

from models.gandom.events import RevocationRequested
from models.gandom.protocol.domain.ledger import ADJUST, RECEIVE, OrderStateEntry
from models.gandom.protocol.domain.order import ACCEPTED, CANCEL, PAID, READY, UNPAID_STATES, site_that_took
from models.gandom.protocol.domain.records import DeliveryNote, Review, Shortfall, StockEdit
from models.gandom.protocol.messages import (
    BELOW_RESERVED,
    CONFLICT_409,
    STOCK_CHANGED,
    DeliveryNoteAck,
    Edit,
    EditDone,
    EnterDeliveryNote,
    GetStock,
    Imported,
    ImportFile,
    RevokeOrder,
    Scan,
    ScanAnswer,
    StockLevel,
)
from models.gandom.protocol.site.base import Refusals, SiteBase, Transaction
from models.gandom.protocol.site.escrow import Escrow
from models.gandom.protocol.site.payment import Payments
from models.patterns import CONFLICT, Entry
from sim import Caller

# Books scanned boxes and suppliers' files into the bakery's stock ledger. Each box and each line counts once.


_encode = msgspec.msgpack.Encoder().encode


class Ingestion:
    """Receives goods at one site (a storefront or the office).

    Unlabelled boxes cannot be told apart. The site therefore accepts only as many unlabelled items as the supplier's
    delivery note declares.
    """

    def __init__(self, site: SiteBase) -> None:
        self._site = site
        self._declared_quantities: dict[tuple[str, str], int] = {}
        self._unlabelled: dict[tuple[str, str], int] = {}  # received without labels, by delivery and sku
        self._items_in_review: set[str] = set()

    def apply(self, change: DeliveryNote | Review) -> None:
        """Apply a committed delivery note, or a committed request for manual review."""
        if isinstance(change, Review):
            self._items_in_review.add(change.item)
        else:
            self._declared_quantities[change.delivery, change.sku] = change.quantity

    def count_unlabelled(self, reason: str, sku: str, quantity: int) -> None:
        """If a received box has no label, add it to its delivery's total. `reason` is the box's id in the ledger."""
        if reason.startswith("loose/"):
            delivery = delivery_of(reason, self._site.name)
            self._unlabelled[delivery, sku] = self._unlabelled.get((delivery, sku), 0) + quantity

    def enter_note(self, caller: Caller, note: EnterDeliveryNote) -> DeliveryNoteAck | None:
        """Store a delivery note. Ignore a duplicate, and refuse one with a different quantity."""
        site = self._site
        error = site.pricing.validation_error(((note.sku, note.quantity),))
        stored = self._declared_quantities.get((note.delivery, note.sku))
        if error or stored not in (None, note.quantity):
            site.refuse(caller, error or CONFLICT_409)
            return None
        if stored is None:
            site.commit_change(DeliveryNote(note.delivery, note.sku, note.quantity))
        return DeliveryNoteAck()

    def scan(self, caller: Caller, scan: Scan) -> ScanAnswer | None:
        """Book a scan. A duplicate gets the stored reply."""
        site = self._site
        key = self.key(scan)
        stored = site.idempotency_keys.begin(key, _encode(scan))
        if isinstance(stored, Entry):  # The idempotency store has a reply for this key.
            return msgspec.msgpack.decode(stored.answer, type=ScanAnswer)
        if stored == CONFLICT:  # The key was used for a different scan.
            site.refuse(caller, CONFLICT_409)
            return None
        error = site.pricing.validation_error(((scan.sku, scan.quantity),))
        if error:
            site.idempotency_keys.drop(key)
            site.refuse(caller, error)
            return None
        transaction = Transaction(site)
        reply = self._receive(transaction, scan)
        transaction.add(site.idempotency_keys.entry(key, _encode(reply)))
        site.commit(transaction)
        return reply

    def key(self, scan: Scan) -> str:
        """Return the idempotency key of a scan: the scanner's name and the scan's sequence number."""
        return f"{scan.device}/{scan.serial}"

    def box_id(self, scan: Scan) -> str:
        """Return the box's id in the ledger. The id comes from the label, or from the scan if the box has no label."""
        if scan.label:
            return f"label/{scan.delivery}/{scan.label}"
        return f"loose/{scan.delivery}/{self.key(scan)}"

    def _receive(self, transaction: Transaction, scan: Scan) -> ScanAnswer:
        reason = self.box_id(scan)
        if self._site.ledger.has_movement(RECEIVE, reason):
            return ScanAnswer("known", quantity=0)
        acceptable = scan.quantity if scan.label else self._outstanding(scan)
        quantity = min(scan.quantity, acceptable)
        if quantity > 0:
            transaction.move_stock(scan.sku, RECEIVE, quantity, reason)
        if quantity < scan.quantity:
            transaction.add(Review(reason, f"{scan.quantity - quantity} of {scan.sku} are not on the delivery note"))
            return ScanAnswer("review", quantity)
        return ScanAnswer("received", quantity)

    def _outstanding(self, scan: Scan) -> int:
        """Return how many of the delivery note's items have not been received yet."""
        key = scan.delivery, scan.sku
        return self._declared_quantities.get(key, 0) - self._unlabelled.get(key, 0)

    def import_file(self, caller: Caller, file: ImportFile) -> Imported | None:
        """Import a file's valid lines and queue its invalid lines for review. Skip lines that were imported before."""
        site = self._site
        if not file.lines:
            site.refuse(caller, "the file has no lines")
            return None
        transaction = Transaction(site)
        invalid_lines = 0
        for number, (sku, text) in enumerate(file.lines):
            reason = f"file/{file.digest}/{number}"
            quantity = int(text) if text.isascii() and text.isdigit() else 0
            if site.pricing.validation_error(((sku, quantity),)):
                invalid_lines += 1
                if reason not in self._items_in_review:
                    transaction.add(Review(reason, f"{text!r} of {sku!r}"))
            elif not site.ledger.has_movement(RECEIVE, reason):
                transaction.move_stock(sku, RECEIVE, quantity, reason)
        site.commit(transaction)
        return Imported(len(file.lines) - invalid_lines, invalid_lines)


# Books the stock levels that a bakery's staff enter, either as a correction or after counting the items on the shelf.
#
# Each site (a storefront or the office) owns a share of the stock, called its rights, and may deduct only from that
# share. If more items are missing than the share covers, the rest is a shortfall, which the site deducts later.


class Stocktaking:
    """Applies the stock edits of one site, and works off its shortfalls."""

    def __init__(self, site: SiteBase, refusals: Refusals, escrow: Escrow, payments: Payments) -> None:
        self._site = site
        self.refusals = refusals
        self.escrow = escrow
        self.payments = payments
        self.shortfalls: dict[str, Shortfall] = {}  # by the id of the count
        self.applied_edits: dict[str, StockEdit] = {}

    def apply(self, change: StockEdit | Shortfall) -> None:
        if isinstance(change, StockEdit):
            self.applied_edits[change.request_id] = change
        elif change.remaining:
            self.shortfalls[change.count_id] = change
        else:
            self.shortfalls.pop(change.count_id, None)

    def get_stock(self, caller: Caller, request: GetStock) -> StockLevel | None:
        site = self._site
        if request.sku not in site.pricing.skus:
            site.refuse(caller, f"no sku {request.sku!r}; there are {', '.join(site.pricing.skus)}")
            return None
        return StockLevel(site.ledger.on_hand(request.sku), site.ledger.vector)

    def edit(self, caller: Caller, edit: Edit) -> EditDone | None:
        """Apply an edit, unless it is a duplicate.

        The staff member read the stock at ledger version `edit.vector` and entered a new level. The stock changes by
        the difference between the two levels. Only a physical count may cause a shortfall.
        """
        site = self._site
        existing = self.applied_edits.get(edit.request_id)
        if existing is not None:
            return EditDone(existing.quantity)
        if self.refusals.refuse_if_refused_before(caller, edit.request_id):
            return None
        error = self._refusal_reason(edit)
        if error:
            site.refuse(caller, error)
            return None
        quantity = edit.new_level - site.ledger.on_hand_at_version(edit.sku, edit.vector)
        if not edit.is_physical_count and -quantity > self.escrow.rights_to_sell(edit.sku):
            self.refusals.store(edit.request_id, BELOW_RESERVED)
            site.refuse(caller, BELOW_RESERVED)
            return None
        transaction = Transaction(site)
        transaction.add(
            StockEdit(edit.request_id, edit.sku, edit.new_level, edit.vector, quantity, edit.is_physical_count)
        )
        self.adjust(transaction, edit, quantity)
        site.commit(transaction)
        return EditDone(quantity)

    def _refusal_reason(self, edit: Edit) -> str:
        """Return an empty string if the edit is valid."""
        site = self._site
        if edit.sku not in site.pricing.skus:
            return f"no sku {edit.sku!r}; there are {', '.join(site.pricing.skus)}"
        if edit.new_level < 0:
            return f"a stock of {edit.new_level}: expected 0 or more"
        existing = dict(site.ledger.vector)
        if any(serial > existing.get(name, 0) for name, serial in edit.vector):
            return "the vector shows what this site has not seen"
        return STOCK_CHANGED if site.ledger.has_changed_stock_since(site.name, edit.sku, edit.vector) else ""

    def adjust(self, transaction: Transaction, edit: Edit, quantity: int) -> None:
        """Change the stock by `quantity`, but deduct no more than this site's rights.

        Record the rest as a shortfall.
        """
        covered = max(quantity, -self.escrow.rights_to_sell(edit.sku))
        if covered:
            transaction.move_stock(edit.sku, ADJUST, covered, edit.request_id)
        if covered > quantity:
            transaction.add(Shortfall(edit.request_id, edit.sku, covered - quantity))

    def tick(self) -> None:
        """Cover shortfalls from local rights, then from other sites' rights, then by closing orders."""
        for shortfall in tuple(self.shortfalls.values()):
            site = self._site
            quantity = min(shortfall.remaining, self.escrow.rights_to_sell(shortfall.sku))
            if quantity > 0:
                transaction = Transaction(site)
                transaction.move_stock(shortfall.sku, ADJUST, -quantity, f"{shortfall.count_id}/{shortfall.remaining}")
                transaction.add(Shortfall(shortfall.count_id, shortfall.sku, shortfall.remaining - quantity))
                site.commit(transaction)
            elif any(rights.get(shortfall.sku, 0) > 0 for rights in site.ledger.rights_by_site.values()):
                self.escrow.report_demand(shortfall.sku, shortfall.remaining)  # Ask another site for rights.
            else:
                self._revoke_newest_order(shortfall.sku)

    def _revoke_newest_order(self, sku: str) -> None:
        """Close the SKU's newest unpaid order. If there is none, close its newest paid order."""
        site = self._site
        orders_of_sku = [
            entry for entry in site.ledger.latest_order_states.values() if any(line[0] == sku for line in entry.lines)
        ]
        for states in (UNPAID_STATES, (PAID, ACCEPTED, READY)):
            candidates = [entry for entry in orders_of_sku if entry.state in states]
            if candidates:
                newest = max(candidates, key=lambda entry: (entry.at, entry.order))
                self._ask_to_close(newest)
                return

    def _ask_to_close(self, entry: OrderStateEntry) -> None:
        self._site.emit(RevocationRequested(entry.order, self._site.ledger.vector))
        owner = site_that_took(entry.order)
        if owner == self._site.name:
            self.revoke_order(entry.order)
        else:
            self._site.send(owner, RevokeOrder(entry.order))

    def revoke_order(self, name: str) -> None:
        """Cancel or refund a local order whose items are missing."""
        site = self._site
        order = site.order_book.find(name)
        if order is None:
            return
        if order.state in UNPAID_STATES:
            self.payments.close(order, CANCEL)
        elif order.state in (PAID, ACCEPTED, READY):
            self.payments.reject(order)


def delivery_of(box_id: str, node: str) -> str:
    """Return the delivery of a box. Its id has a client's name, which has as many slashes as the name of any `node`."""
    return "/".join(box_id.split("/")[1 : 2 + node.count("/")])
