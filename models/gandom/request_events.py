"""The events with which the bakery's nodes report what they ask of each other. No journal record holds them."""

from models.gandom.domain.ledger import Vector
from sim import Event


class StockRequested(Event):
    """A client sends an order, sale, write-off or edit that takes these (SKU, quantity) lines from the stock."""

    request: str
    lines: tuple[tuple[str, int], ...]


class RevocationRequested(Event):
    """A site whose ledger has the version `vector` wants an order closed, because its items are missing."""

    order: str
    vector: Vector


class WebhookQueued(Event):
    """The provider owes a site the webhook with this id. A restart repeats the events of pending webhooks."""

    event: str


class WebhookArrived(Event):
    """A webhook reached a site. `signed_at` is the provider's wall time, and `now` the site's, in ns."""

    event: str
    signed_at: int
    now: int


class WebhookAcknowledged(Event):
    """The provider received a 2xx reply to a webhook."""

    event: str
