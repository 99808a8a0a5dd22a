"""Checks that the bakery makes progress in the settle phase, when all faults are healed.

A time limit starts when the work starts, but not before the settle phase. The check ignores deadlines after the end of
the run. Other checks cover replication and the admins' notifications.
"""

from models.gandom.events import IntentState, ScanQueued, ScanUploaded
from models.gandom.invariants.accounts import MONEY_EVENTS, Account, Accounts
from models.gandom.protocol.domain.order import AWAITING, PLACED, REFUNDING, UNPAID_STATES, Pricing, site_that_took
from models.gandom.protocol.messages import PROCESSING
from models.gandom.protocol.topology import assign_roles
from models.gandom.settings import Settings
from sim import SECOND, Emitted, RunRecord, format_ns
from sim.invariants import LivenessCheck, node_and_time, sees

EXTRA_TIME = 60 * SECOND
"""The extra time that a shop gets to close an order or to create its payment at the provider."""
SYNC_ROUNDS_ALLOWED = 10
"""Scanners must upload, and ledgers must converge, within this many sync rounds."""


def payment_timeout(settings: Settings) -> int:
    """Return how long a shop may take to learn that a payment succeeded or was cancelled, in ns."""
    # A `cap` is the longest backoff. `process` (the provider's processing time) and `webhook_delay` are (min, max).
    retries = 2 * settings.retry_cap + 6 * settings.call_timeout + 4 * settings.process[1]
    webhooks = 2 * settings.webhook_cap + settings.webhook_delay[1]
    return (settings.poll or webhooks) + retries  # `poll` is the polling interval, or 0 without polling.


class Liveness(LivenessCheck):
    """Each order follows the outcome of its payment. Overdue orders close, refunds finish, and scans are uploaded.

    Work is excused if it needs a node that never restarts.
    """

    claim = "every obligation was met in time"

    def __init__(self, settings: Settings, accounts: Accounts) -> None:
        self._settings = settings
        self.settle_wanted_ns = payment_timeout(settings) + EXTRA_TIME
        self._skus = Pricing(settings).skus
        self._accounts = accounts  # the payment history of each order
        self._scans: dict[tuple[str, int], Emitted] = {}  # by (barcode scanner, scan's sequence number)
        self._uploaded_at: dict[tuple[str, int], int] = {}
        self._state_history: dict[str, list[tuple[int, str]]] = {}  # order -> (time, state from then on)

    @sees(ScanQueued)
    def scanned(self, emitted: Emitted[ScanQueued]) -> None:
        if emitted.event.sku in self._skus:  # the office must refuse the scan of a product that it does not sell
            self._scans.setdefault((emitted.event.device, emitted.event.serial), emitted)

    @sees(ScanUploaded)
    def uploaded(self, emitted: Emitted[ScanUploaded]) -> None:
        self._uploaded_at.setdefault((emitted.event.device, emitted.event.serial), emitted.t_ns)

    @sees(*MONEY_EVENTS)
    def account_changed(self, emitted: Emitted) -> None:
        account = self._accounts.record_if_new(emitted)
        if account is not None:
            self._state_history.setdefault(account.order, []).append((emitted.t_ns, account.state))

    def after_settle(self, record: RunRecord) -> None:
        cancelled_at = {op.arg: op.ret_ns for op in record.history if op.f == "cancel" and op.outcome == "ok"}
        for account in self._accounts.by_order.values():
            self._check_order(account, cancelled_at.get(account.order), record)
        for (device, serial), scan in self._scans.items():
            due = (
                max(scan.t_ns, record.settle_ns)
                + SYNC_ROUNDS_ALLOWED * self._settings.sync
                + 2 * self._settings.call_timeout
            )
            is_late = self._uploaded_at.get((device, serial), due + 1) > due
            is_down = device in record.down or record.servers[0] in record.down  # the first server is the office
            if due <= record.end_ns and is_late and not self.excused(is_down):
                sentence = f"scan {serial} of {node_and_time(scan)} was not uploaded by {format_ns(due)}"
                self.report_violation(due, sentence, scan, variant="scan-stuck")

    def _is_stranded(self, account: Account, state: str, record: RunRecord) -> bool:
        """Return whether the order's site stays down, or the provider does and a payment has begun."""
        if site_that_took(account.order) in record.down:
            return True
        return (
            bool(record.down)
            and state != PLACED
            and assign_roles(record.servers, self._settings).provider in record.down
        )

    def _check_order(self, account: Account, cancelled_at: int | None, record: RunRecord) -> None:
        history = self._state_history.get(account.order, [])
        entered_at = {state: t_ns for t_ns, state in reversed(history)}

        def must_leave(states: tuple[str, ...], since: int, reason: str, variant: str, slack: int = 0) -> None:
            due = max(since, record.settle_ns) + payment_timeout(self._settings) + slack
            state = next((state for t_ns, state in reversed(history) if t_ns <= due), "")
            if due <= record.end_ns and state in states and not self.excused(self._is_stranded(account, state, record)):
                sentence = f"{account.order} was still {state} at {format_ns(due)}: {reason} at {format_ns(since)}"
                self.report_violation(due, sentence, *account.events, variant=variant)

        if account.intent_decided_ns is not None:  # The payment (intent) succeeded or was cancelled at the provider.
            since = max(account.intent_decided_ns, entered_at.get(AWAITING, 0))
            must_leave((AWAITING,), since, "its intent was decided", "payment-stuck")
        for emitted in account.events:
            intent = emitted.event
            if isinstance(intent, IntentState) and account.intent_statuses[intent.intent] == PROCESSING:
                due = max(emitted.t_ns, record.settle_ns) + self._settings.slow[1] + payment_timeout(self._settings)
                if due <= record.end_ns and emitted.node not in record.down:
                    sentence = f"{intent.intent} ({node_and_time(emitted)}) was still processing at {format_ns(due)}"
                    self.report_violation(due, sentence, emitted, variant="intent-stuck")
        if AWAITING in entered_at and not account.intent_statuses:
            must_leave((AWAITING,), entered_at[AWAITING], "its payment began", "charge-stuck", EXTRA_TIME)
        if cancelled_at is not None:
            must_leave(UNPAID_STATES, cancelled_at, "its cancellation was accepted", "cancel-stuck", EXTRA_TIME)
        if REFUNDING in entered_at:
            must_leave((REFUNDING,), entered_at[REFUNDING], "its refund began", "refund-stuck")
        overdue = account.placed_ns + self._settings.expiry
        must_leave(UNPAID_STATES, overdue, "it was due to expire", "expiry-stuck", EXTRA_TIME)
