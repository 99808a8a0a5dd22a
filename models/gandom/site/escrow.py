"""An escrow counter for a bakery's stock. A right allows one site (a storefront or the office) to sell one item.

A site spends its rights without coordination. It can donate rights to another site by writing a transfer to the
replicated stock ledger. All rights, including those in flight, add up to the free stock, so no site can oversell.

See the bounded counter of Balegas and others, "Extending Eventually Consistent Cloud Databases for Enforcing Numeric
Invariants" (2015), and O'Neil, "The Escrow Transactional Method" (1986).
"""

from models.gandom.domain.ledger import TRANSFER, LedgerEntry, Movement
from models.gandom.events import RightsRequested
from models.gandom.messages import RightsRequest
from models.gandom.site.base import SiteBase, Transaction

REQUESTED, RECEIVED = "asked", "moved"
"""The stages of a transfer at its recipient."""


class Escrow:
    """The rights of one site, cached from its ledger."""

    def __init__(self, site: SiteBase) -> None:
        self._site = site
        self.rights_by_sku: dict[str, int] = {}
        self._demand: dict[str, int] = {}  # unmet demand by SKU since the last request for rights

    def rights_to_sell(self, sku: str) -> int:
        return self.rights_by_sku.get(sku, 0)

    def apply(self, entry: LedgerEntry) -> None:
        """Update the rights from a ledger entry."""
        if not isinstance(entry, Movement):
            return
        if entry.site == self._site.name:
            self._add(entry.sku, -entry.quantity if entry.kind == TRANSFER else entry.free_stock_change)
        elif entry.to == self._site.name and self.gains_rights_at(RECEIVED):
            self._add(entry.sku, entry.quantity)

    def gains_rights_at(self, stage: str) -> bool:
        """The recipient gains the rights only when the donor's ledger entry arrives."""
        return stage == RECEIVED

    def on_duplicate(self, entry: LedgerEntry) -> None:
        """Ignore a duplicate entry. Mutation tests override this."""

    def report_demand(self, sku: str, quantity: int) -> None:
        self._demand[sku] = max(quantity, self._demand.get(sku, 0))
        self._request_rights(sku)

    def tick(self) -> None:
        """Request rights for each SKU that has unmet demand or is below the low-water mark, `settings.low`."""
        if self._site.settings.stock == "escrow":
            for sku in self._site.pricing.skus:
                if self.rights_to_sell(sku) < max(self._site.settings.low, self._demand.get(sku, 0)):
                    self._request_rights(sku)

    def _request_rights(self, sku: str) -> None:
        """Request rights from the peer that has the most.

        Unmet demand makes the request urgent. A routine request is sent only if the peer has at least two more rights
        than this site.
        """
        site, local = self._site, self.rights_to_sell(sku)
        others = [name for name in site.sites if name != site.name]
        richest = max(others, key=lambda name: site.ledger.rights_by_site[name].get(sku, 0))
        peer_rights, demand = site.ledger.rights_by_site[richest].get(sku, 0), self._demand.pop(sku, 0)
        urgent = demand > local
        if peer_rights < 1 or (not urgent and peer_rights < local + 2):
            return
        quantity = max(demand, site.settings.low) - local
        if quantity > 0:
            site.emit(RightsRequested(site.name, richest, sku, quantity))
            if self.gains_rights_at(REQUESTED):
                self._add(sku, quantity)
            site.send(richest, RightsRequest(sku, quantity, urgent))

    def donate(self, source: str, request: RightsRequest) -> None:
        """Transfer up to half of the local rights, or up to all of them for an urgent request."""
        local = self.rights_to_sell(request.sku)
        spare = local if request.urgent else local // 2
        quantity = min(spare, request.quantity)
        if quantity > 0:
            transaction = Transaction(self._site)
            site = self._site
            transaction.move_stock(
                request.sku, TRANSFER, quantity, f"{source}/{site.next_transaction_number}", to=source
            )
            site.commit(transaction)

    def _add(self, sku: str, quantity: int) -> None:
        self.rights_by_sku[sku] = self.rights_by_sku.get(sku, 0) + quantity
