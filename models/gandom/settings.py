"""The parameters that a scenario can set for the bakery. A site is a storefront or the office."""

from typing import Annotated, Literal

from pydantic import Field, TypeAdapter

from sim import MS, SECOND, Duration, DurationRange, Parameters
from sim.parameters import PERCENT, Probability

MINUTE = 60 * SECOND
HOUR = 60 * MINUTE

_range = TypeAdapter(DurationRange).validate_python

Count = Annotated[int, Field(strict=True, ge=0)]
Positive = Annotated[int, Field(strict=True, ge=1)]


class Settings(Parameters):
    """Parameters of `model: gandom`. The servers are, in order: office, storefronts, provider, admins, scanners."""

    stock: Literal["escrow", "central"] = "escrow"
    """With `escrow`, each site sells from its own share of the stock. With `central`, the office takes all orders."""
    admins: Count = 2
    """The number of admin browser tabs."""
    scanners: Count = 1
    """The number of hand-held scanners."""
    prices: tuple[Positive, ...] = (115, 240, 350)
    """The prices of the SKUs `k0`, `k1`, ... in cents."""
    opening: Count = 12
    """The office's opening stock of each SKU."""
    low: Count = 2
    """A site requests stock from a peer when its share drops below this."""
    sync: Duration = 1 * SECOND
    """The anti-entropy interval. Scanners upload four times as often."""
    contact: Duration = 3 * SECOND
    """A peer counts as unreachable after this long without a sync message."""
    tick: Duration = 1 * SECOND
    """How often a site checks for low stock, missing items to write off, overdue orders and payments to poll."""
    expiry: Duration = 15 * MINUTE
    """An unpaid order expires after this time."""
    poll: Duration = 60 * SECOND
    """How often a site polls a pending payment. With 0 it relies on webhooks."""
    call_timeout: Duration = 1 * SECOND
    """The timeout of one call."""
    retry_cap: Duration = 8 * SECOND
    """The longest backoff between calls to the provider."""
    feed_every: Duration = 500 * MS
    """How often an admin tab polls for new orders."""
    process: DurationRange = _range("50ms..300ms")
    """The provider's processing time for a request."""
    slow: DurationRange = _range("1s..5s")
    """How long the provider takes to accept or decline a payment with the test card `slow` or `slow-declined`."""
    errors_500: Probability = 0
    """The share of charges and refunds that return 500. Half of them still take effect."""
    key_ttl: Duration = 24 * HOUR
    """How long the provider keeps idempotency keys."""
    webhook_lost: Probability = 0
    """The share of webhooks that are never sent."""
    webhook_doubled: Probability = 0
    """The share of webhooks that are sent again after their acknowledgement."""
    webhook_delay: DurationRange = _range("20ms..2s")
    """The delay before a webhook is sent."""
    webhook_cap: Duration = 1 * HOUR
    """The longest backoff between attempts of a webhook. The provider retries for three days."""
    bad_cards: Probability = 0
    """The share of payments with a card that is sure to be declined. The others draw from the usual mix of cards."""
    double_click: Probability = 10 * PERCENT
    """The probability that a person submits a request twice."""
    double_scan: Probability = 10 * PERCENT
    """The probability that a worker scans a box twice."""
