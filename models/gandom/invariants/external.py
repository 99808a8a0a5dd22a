"""Checks that the bakery's admins are notified of each order once, and that each delivered box is booked once."""

from itertools import product

from models.gandom.events import (
    BoxArrived,
    DeliveryNoteEntered,
    FeedAppended,
    FeedBegun,
    FeedFollowed,
    FileSent,
    OrderAnnounced,
    OrderState,
    ReviewRequested,
    ScanQueued,
    ScanUploaded,
)
from models.gandom.invariants.global_ledger import LEDGER_EVENTS, GlobalLedger
from models.gandom.protocol.domain.ledger import RECEIVE, Movement
from models.gandom.protocol.domain.order import ABORTED_STATES, COLLECTED
from models.gandom.protocol.site.ingestion import delivery_of
from sim import SECOND, Emitted, RunRecord, format_ns
from sim.invariants import Invariant, node_and_time, sees

ANNOUNCE_WITHIN, CATCH_UP_WITHIN = 2 * SECOND, 10 * SECOND
"""A tab's two time limits: for announcing a new order, and for catching up after all faults are healed."""


class AnnouncedEach(Invariant):
    """Every running browser tab of an admin announces each order once and in time.

    Tabs learn of orders by polling each shop's feed, a numbered list of order events. A feed must have no gaps.
    """

    name = "announced-each"
    claim = "every tab announced every order once"

    def __init__(self, admins: tuple[str, ...], slack_ns: int) -> None:
        self._admins = admins
        self._slack_ns = slack_ns
        self._feeds: dict[str, list[Emitted[FeedAppended]]] = {}
        self._by_number: dict[tuple[str, int, int], Emitted[OrderAnnounced]] = {}
        self._by_order: dict[tuple[str, int, str], Emitted[OrderAnnounced]] = {}
        self._first_announcements: dict[tuple[str, str], Emitted] = {}  # by (admin, order)
        self._start_cursors: dict[tuple[str, str], int] = {}  # (admin, site) -> the entry after which the tab began
        self._closed_orders: set[str] = set()

    @sees(OrderState)
    def state_changed(self, emitted: Emitted[OrderState]) -> None:
        if emitted.event.after in (*ABORTED_STATES, COLLECTED):
            self._closed_orders.add(emitted.event.order)

    @sees(FeedBegun)
    def begun(self, emitted: Emitted[FeedBegun]) -> None:
        """A new tab may skip only closed orders: collected, cancelled, expired or refunded ones."""
        event = emitted.event
        for entry in self._feeds.get(event.site, [])[: max(0, event.after)]:
            if entry.event.order not in self._closed_orders:
                sentence = f"{node_and_time(emitted)} lets {event.admin} skip the open order {entry.event.order}"
                self.report_violation(emitted, sentence, entry, variant="open-order-skipped")

    @sees(FeedFollowed)
    def followed(self, emitted: Emitted[FeedFollowed]) -> None:
        key = emitted.event.admin, emitted.event.site
        self._start_cursors[key] = max(emitted.event.after, self._start_cursors.get(key, 0))

    @sees(FeedAppended)
    def appended(self, emitted: Emitted[FeedAppended]) -> None:
        event = emitted.event
        feed = self._feeds.setdefault(event.site, [])
        if event.n == len(feed) + 1:
            feed.append(emitted)
        elif event.n > len(feed) + 1:
            self.report_violation(
                emitted, f"entry {event.n} of {event.site} follows entry {len(feed)}", variant="feed-gap"
            )
        elif (first := feed[event.n - 1]).event != event:
            sentence = f"entry {event.n} of {event.site} was {first.event!r}, and is now {event!r}"
            self.report_violation(emitted, sentence, first, variant="feed-rewritten")

    @sees(OrderAnnounced)
    def announced(self, emitted: Emitted[OrderAnnounced]) -> None:
        event = emitted.event
        admin, storage_id, number = event.admin, event.life, event.ring
        first = self._by_number.setdefault((admin, storage_id, number), emitted)
        if first.event.order != event.order:
            sentence = f"announcement {number} of {admin} was for {first.event.order}, and is now for {event.order}"
            self.report_violation(emitted, sentence, first, variant="number-reused")
        first = self._by_order.setdefault((admin, storage_id, event.order), emitted)
        if first.event.ring != number:
            sentence = f"{event.order} was announced by {node_and_time(first)} and again by {node_and_time(emitted)}"
            self.report_violation(emitted, sentence, first, variant="announced-twice")
        self._first_announcements.setdefault((admin, event.order), emitted)

    def at_end(self, record: RunRecord) -> None:
        if not self._feeds:
            self.not_judged("no order was placed")
        for admin, site in product(self._admins, self._feeds):
            self._check_none_skipped(admin, site)
        for admin, site in product(self._admins, self._feeds):
            if admin not in record.down and site not in record.down:
                self._check_deadlines(admin, site, record)

    def _to_announce(self, admin: str, site: str) -> list[Emitted[FeedAppended]]:
        start = self._start_cursors.get((admin, site), 0)
        return [entry for entry in self._feeds[site][start:] if entry.event.what == "placed"]

    def _check_none_skipped(self, admin: str, site: str) -> None:
        """A tab never goes back in a feed. If it has announced a later order, a skipped order is lost for good."""
        missed = None
        for entry in self._to_announce(admin, site):
            announcement = self._first_announcements.get((admin, entry.event.order))
            if announcement is None:
                missed = missed or entry
            elif missed:
                sentence = f"{admin} announced {entry.event.order} and skipped {missed.event.order}"
                self.report_violation(announcement, sentence, missed, variant="skipped")

    def _check_deadlines(self, admin: str, site: str, record: RunRecord) -> None:
        for entry in self._to_announce(admin, site):
            # `settle_ns` is when all faults are healed.
            due = max(entry.t_ns + ANNOUNCE_WITHIN, record.settle_ns + CATCH_UP_WITHIN) + self._slack_ns
            announcement = self._first_announcements.get((admin, entry.event.order))
            if due <= record.end_ns and (announcement is None or announcement.t_ns > due):
                sentence = f"{admin} had not announced {entry.event.order} ({node_and_time(entry)}) by {format_ns(due)}"
                self.report_violation(due, sentence, entry, variant="late")


class ScanOnce(Invariant):
    """The stock that the shops have booked matches the boxes and suppliers' files that arrived.

    Unlabelled ("loose") boxes cannot be told apart. The shop books them up to the quantity on the supplier's delivery
    note. Each invalid line of a file must go to manual review once.
    """

    name = "scan-once"
    claim = "all booked stock had arrived, and no box was booked twice"
    not_judged_reason = "no stock was received"

    def __init__(self, global_ledger: GlobalLedger) -> None:
        self._global_ledger = global_ledger
        self._arrived: dict[str, tuple[str, int]] = {}
        self._declared_quantities: dict[tuple[str, str], int] = {}
        self._unlabelled: dict[tuple[str, str], int] = {}
        self._received: dict[str, int] = {}
        self._unlabelled_scans: dict[tuple[str, int], ScanQueued] = {}  # scans that await their upload
        self._uploaded_scans: set[tuple[str, int]] = set()
        self._uploaded: dict[tuple[str, str], int] = {}  # unlabelled items, by (delivery, SKU)
        self._reviews: dict[str, Emitted] = {}

    @sees(ScanQueued)
    def scanned(self, emitted: Emitted[ScanQueued]) -> None:
        scan = emitted.event
        if not scan.label and (scan.device, scan.serial) not in self._uploaded_scans:
            self._unlabelled_scans[scan.device, scan.serial] = scan

    @sees(ScanUploaded)
    def uploaded(self, emitted: Emitted[ScanUploaded]) -> None:
        scan = self._unlabelled_scans.pop((emitted.event.device, emitted.event.serial), None)
        if scan is None:
            return
        self._uploaded_scans.add((scan.device, scan.serial))
        key = scan.delivery, scan.sku
        self._uploaded[key] = self._uploaded.get(key, 0) + scan.quantity
        due, booked = min(self._uploaded[key], self._declared_quantities.get(key, 0)), self._unlabelled.get(key, 0)
        if booked < due:
            sentence = f"{due} of {scan.sku} from {scan.delivery} are declared and scanned, but {booked} are booked"
            self.report_violation(emitted, f"{sentence}: {node_and_time(emitted)}", variant="below-note")

    @sees(ReviewRequested)
    def review_requested(self, emitted: Emitted[ReviewRequested]) -> None:
        """A restarted shop emits its old events again. So a repeat counts only if no restart lies in between."""
        earlier, self._reviews[emitted.event.item] = self._reviews.get(emitted.event.item), emitted
        if earlier is not None and earlier.incarnation == emitted.incarnation:
            sentence = f"{emitted.event.item} went to review twice: {node_and_time(earlier)}, {node_and_time(emitted)}"
            self.report_violation(emitted, sentence, earlier, variant="reviewed-twice")

    def at_end(self, record: RunRecord) -> None:
        for op in record.history:
            if op.f == "load" and op.outcome == "ok" and isinstance(op.result, tuple):
                reviews = sum(item.startswith(f"file/{op.arg}/") for item in self._reviews)
                if reviews != op.result[1]:
                    sentence = f"file {op.arg} has {op.result[1]} invalid lines, but {reviews} went to review"
                    self.report_violation(op.ret_ns or record.end_ns, sentence, variant="not-reviewed")

    @sees(BoxArrived)
    def box_arrived(self, emitted: Emitted[BoxArrived]) -> None:
        box = emitted.event
        self._arrived[f"label/{box.delivery}/{box.label}"] = box.sku, box.quantity

    @sees(DeliveryNoteEntered)
    def note_entered(self, emitted: Emitted[DeliveryNoteEntered]) -> None:
        self._declared_quantities[emitted.event.delivery, emitted.event.sku] = emitted.event.quantity

    @sees(FileSent)
    def file_sent(self, emitted: Emitted[FileSent]) -> None:
        for number, sku, quantity in emitted.event.lines:
            self._arrived[f"file/{emitted.event.digest}/{number}"] = sku, quantity

    @sees(*LEDGER_EVENTS)
    def entry_written(self, emitted: Emitted) -> None:
        entry = self._global_ledger.record_if_new(emitted)
        if isinstance(entry, Movement) and entry.kind == RECEIVE:
            self.judged = True
            self._receive(emitted, entry)

    def _receive(self, emitted: Emitted, entry: Movement) -> None:
        # `reason` identifies the goods. It starts with "label", "loose", "file" or "opening" (the initial stock).
        kind = entry.reason.partition("/")[0]
        if kind == "loose":
            self._receive_unlabelled(emitted, entry, delivery_of(entry.reason, emitted.node))
            return
        total = self._received[entry.reason] = self._received.get(entry.reason, 0) + entry.quantity
        opening = (entry.sku, entry.quantity if kind == "opening" else 0)  # Initial stock arrives in no box.
        expected = self._arrived.get(entry.reason, opening)
        if (entry.sku, total) != expected:
            sku, quantity = expected
            sentence = f"{total} of {entry.sku} were received as {entry.reason}, where {quantity} of {sku} arrived"
            self.report_violation(emitted, f"{sentence}: {node_and_time(emitted)}", variant="wrong-quantity")

    def _receive_unlabelled(self, emitted: Emitted, entry: Movement, delivery: str) -> None:
        key = delivery, entry.sku
        total = self._unlabelled[key] = self._unlabelled.get(key, 0) + entry.quantity
        declared = self._declared_quantities.get(key, 0)
        if total > declared:
            sentence = f"{total} of {entry.sku} were received from {delivery}, whose delivery note says {declared}"
            self.report_violation(emitted, f"{sentence}: {node_and_time(emitted)}", variant="exceeds-note")
