"""A Byzantine behaviour against the ledger that several organisations share.

Each organisation's anchor node offers numbered batches of documents for the ledger.
"""

from collections.abc import Mapping
from typing import ClassVar

from models.stack.protocol.organisations.messages import Offer
from sim import Message
from sim.adversary import Behaviour, ByzantineNode, Outgoing

FORGED_DIGEST = "f" * 32
"""A digest that belongs to no batch."""


class Impostor(Behaviour):
    """Replaces each outgoing offer with a forgery in another organisation's name.

    The victim is the organisation whose offer arrived last. The forgery claims to be the victim's next batch, but
    carries the signatures (`shares`) of the replaced offer.
    """

    verb: ClassVar[str] = "impostor"

    def outgoing(self, puppet: ByzantineNode, to: str, message: Message) -> Outgoing:
        # `puppet` is the Byzantine node. Find the last offer that it received.
        victim = next(
            (received for received in reversed(puppet.recently_received) if isinstance(received, Offer)), None
        )
        if not isinstance(message, Offer) or victim is None:
            return ((to, message),)
        puppet.record_misbehaviour(message, to)
        return ((to, Offer(victim.organisation, victim.n + 1, FORGED_DIGEST, message.shares)),)


BEHAVIOURS: Mapping[str, type[Behaviour]] = {Impostor.verb: Impostor}
"""A scenario selects one with `byzantine: {nodes: "role:org-1/anchor", own: {name: stack/impostor}}`."""
