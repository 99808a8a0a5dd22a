"""Checks that the bakery charges each paid order once, and that its books balance.

An `Account` holds the payment history of one order.
"""

from models.gandom.events import Charged, IntentState, OrderState
from models.gandom.invariants.accounts import MONEY_EVENTS, Account, Accounts
from models.gandom.protocol.domain.order import (
    AWAITING,
    CANCELED,
    EXPIRED,
    PAID,
    PAID_STATES,
    PLACED,
    REFUNDED,
    REFUNDING,
    site_that_took,
)
from sim import Emitted, RunRecord, format_ns
from sim.invariants import Invariant, node_and_time, sees


class ChargeOrder(Invariant):
    """Each order that was ever PAID has one successful charge for its total. Any other charge is fully refunded."""

    name = "charge-order"
    claim = "paid orders and charges were one for one"

    def __init__(self, accounts: Accounts, timeout_ns: int) -> None:
        self._accounts = accounts
        self._timeout_ns = timeout_ns

    @sees(*MONEY_EVENTS)
    def account_changed(self, emitted: Emitted) -> None:
        account = self._accounts.record_if_new(emitted)
        event = emitted.event
        paid = isinstance(event, OrderState) and event.after == PAID
        if account is not None and paid and not _has_matching_charge(account):
            self.report_violation(
                emitted,
                f"{account.order} became PAID by {node_and_time(emitted)}, without a charge of its total",
                *account.events,
                variant="paid-without-charge",
            )

    def at_end(self, record: RunRecord) -> None:
        if not any(account.charges for account in self._accounts.by_order.values()):
            self.not_judged("no card was charged")
        for account in self._accounts.by_order.values():
            self._judge(account, record)

    def _judge(self, account: Account, record: RunRecord) -> None:
        # A receipt is the shop's record of a payment. `intent` is the payment's id at the provider.
        receipts = [receipt for receipt in account.receipts if receipt.intent in account.charges]
        if account.was_ever_paid and len(receipts) != 1:
            sentence = f"{account.order} was PAID, with {len(receipts)} receipts for its charges"
            self.report_violation(account.state_since_ns, sentence, *account.events, variant="receipt-count")
            return
        for charge in account.charges.values():
            due = max(charge.at_ns, record.settle_ns) + self._timeout_ns  # Faults are healed at `settle_ns`.
            is_kept = account.was_ever_paid and any(receipt.intent == charge.intent for receipt in receipts)
            if not is_kept and charge.refunded < charge.cents and due <= record.end_ns:
                providers = (
                    emitted.node for emitted in account.events if isinstance(emitted.event, Charged | IntentState)
                )
                if self.excused(not {site_that_took(account.order), *providers}.isdisjoint(record.down)):
                    continue  # the order's site or the provider never restarts
                sentence = (
                    f"{charge.intent} charged {charge.cents} cents at {format_ns(charge.at_ns)} for {account.order}"
                )
                sentence += f", which is {account.state}, and nothing was refunded by {format_ns(due)}"
                self.report_violation(due, sentence, *account.events, variant="not-refunded")


def _has_matching_charge(account: Account) -> bool:
    """Return whether the order has exactly one unrefunded charge, and that charge equals its total."""
    unrefunded = [charge for charge in account.charges.values() if charge.refunded < charge.cents]
    return len(unrefunded) == 1 and unrefunded[0].cents == account.total


class OneCharge(Invariant):
    """The provider never holds more than one unrefunded charge for an order."""

    name = "one-charge"
    claim = "no card was charged twice for an order"
    not_judged_reason = "no card was charged"

    def __init__(self, accounts: Accounts) -> None:
        self._accounts = accounts

    @sees(*MONEY_EVENTS)
    def account_changed(self, emitted: Emitted) -> None:
        account = self._accounts.record_if_new(emitted)
        if account is None or not isinstance(emitted.event, Charged):
            return
        self.judged = True
        unrefunded = [charge.intent for charge in account.charges.values() if charge.refunded < charge.cents]
        if len(unrefunded) > 1:
            self.report_violation(
                emitted,
                f"{account.order} was charged by {' and '.join(unrefunded)}: {node_and_time(emitted)}",
                *account.events,
                variant="double-charge",
            )


_IN_FLIGHT_STATES = (AWAITING, REFUNDING, CANCELED, EXPIRED)
"""In these states a payment confirmation or a refund may be in flight."""


class CentsConserved(Invariant):
    """All money that was charged and not refunded is accounted for.

    The money belongs to a paid order, or it is waiting for the shop to confirm or refund it.
    """

    name = "cents-conserved"
    claim = ""  # `at_end` fills in the final balance.

    def __init__(self, accounts: Accounts) -> None:
        self._accounts = accounts

    @sees(*MONEY_EVENTS)
    def account_changed(self, emitted: Emitted) -> None:
        account = self._accounts.record_if_new(emitted)
        if account is None or not account.state:
            return
        if account.total != account.lines_total:
            sentence = (
                f"{account.order} has a total of {account.total} cents; its lines add up to {account.lines_total}"
            )
            self.report_violation(emitted, sentence, variant="wrong-total")
        error = _balance_error(account)
        if error:
            self.report_violation(
                emitted,
                f"{account.order} is {account.state} with {error}, by {node_and_time(emitted)}",
                *account.events,
                variant="wrong-balance",
            )

    def at_end(self, record: RunRecord) -> None:
        accounts = self._accounts.by_order.values()
        charges = [charge for account in accounts for charge in account.charges.values()]
        charged, refunded = sum(charge.cents for charge in charges), sum(charge.refunded for charge in charges)
        kept = sum(account.total for account in accounts if account.state in PAID_STATES)
        under_way = sum(account.net_charged for account in accounts if account.state not in PAID_STATES)
        books = f"{charged:,} cents charged - {refunded:,} refunded = {kept:,} of orders + {under_way:,} under way"
        self.claim = books
        if charged - refunded != kept + under_way:
            self.report_violation(record.end_ns, f"the books do not balance: expected {books}", variant="unbalanced")


def _balance_error(account: Account) -> str:
    """Describe how the balance contradicts the order's state, or return an empty string."""
    net, total = account.net_charged, account.total
    if account.state in PAID_STATES and net != total:
        return f"{net} cents of its {total} paid"
    if account.state in (PLACED, REFUNDED) and net:
        return f"{net} cents charged and not refunded"
    if account.state in _IN_FLIGHT_STATES and net not in (0, total):
        return f"{net} cents paid for a total of {total}"
    return ""
