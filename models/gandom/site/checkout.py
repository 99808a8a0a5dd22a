"""The bakery's checkout. It creates one order per request id. An order reserves stock for all its lines or none."""

import msgspec

from models.gandom.domain.order import PLACED, Order
from models.gandom.events import ExpiryClock
from models.gandom.messages import CONFLICT_409, OUT_OF_STOCK, Place, Placed
from models.gandom.site.base import SiteBase, Transaction
from models.gandom.site.refusals import Refusals
from models.gandom.site.reservation import Reservations
from models.patterns import CONFLICT, IN_PROGRESS, Entry
from sim import MS, Caller

HANDLING_DELAY_MS = (2, 15)
"""The range of the delay between the arrival of a request and its transaction."""

_encode = msgspec.msgpack.Encoder().encode


class Checkout:
    """Takes the orders of one site (a storefront or the office)."""

    def __init__(self, site: SiteBase, refusals: Refusals, reservations: Reservations) -> None:
        self._site = site
        self.refusals = refusals
        self.reservations = reservations

    async def place(self, caller: Caller, place: Place) -> None:
        """Reply to an order request. Everything after the sleep is atomic."""
        site = self._site
        stock_snapshot = self.reservations.snapshot()  # Only mutation tests use this stale value.
        await site.sleep(site.random.between(*HANDLING_DELAY_MS) * MS)
        error = site.pricing.validation_error(place.lines)
        if error:
            site.refuse(caller, error)
            return
        if self.refusals.refuse_if_refused_before(caller, self.key(place)):
            return
        stored = site.idempotency_keys.begin(self.key(place), _encode(place.lines))
        if isinstance(stored, Entry):  # The idempotency key has a stored reply.
            site.reply(caller, msgspec.msgpack.decode(stored.answer, type=Placed))
        elif stored in (CONFLICT, IN_PROGRESS):
            site.refuse(caller, CONFLICT_409)
        else:
            self._create_order(caller, place, stock_snapshot)

    def key(self, place: Place) -> str:
        """Return the idempotency key of a request."""
        return f"{place.customer}/{place.request_id}"

    def _create_order(self, caller: Caller, place: Place, stock_snapshot: dict[str, int]) -> None:
        site = self._site
        lines = site.pricing.lines(place.lines)
        unavailable = self.reservations.first_unavailable(lines, stock_snapshot)
        if unavailable is not None:
            site.idempotency_keys.drop(self.key(place))
            self.refusals.store(self.key(place), OUT_OF_STOCK)
            self.reservations.refuse_for_stock(caller, unavailable.sku, unavailable.quantity, OUT_OF_STOCK)
            return
        order = Order(
            id=f"{site.name}#{site.next_transaction_number}",
            customer=place.customer,
            request=place.request_id,
            lines=lines,
            total=site.pricing.total(lines),
            state=PLACED,
            placed_at=site.wall_time(),
        )
        reply = Placed(order.id, order.total)
        transaction = Transaction(site)
        self.reservations.hold(transaction, order)
        transaction.put_order(order, before="")
        transaction.replicate_state(order)
        transaction.append_to_feed(order, "placed")
        transaction.add(site.idempotency_keys.entry(self.key(place), _encode(reply)))
        self.before_commit(transaction, order)
        site.commit(transaction)
        site.emit(ExpiryClock(order.id, site.monotonic(), overdue=False))  # for the check that no order expires early
        site.reply(caller, reply)

    def before_commit(self, transaction: Transaction, order: Order) -> None:
        """Do nothing. Mutation tests override this."""
