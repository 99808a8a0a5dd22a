"""Byzantine behaviours that propose invalid, old, conflicting or unjustified values.

A faulty node runs the honest code, and its behaviour rewrites the traffic. `outgoing` returns the replacements for a
sent message. `incoming` returns whether the honest code gets a received message.

A promotion is a provable broadcast (`PbSend`, `PbShare`) in stages. After view 1, a promotion carries a key:
certificates of earlier views that justify the proposed value. In sMVBA, the parties reject the value of a view's leader
by voting "none".
"""

from collections.abc import Callable
from typing import ClassVar, cast

from models.bft.protocol.broadcast.promotion import Promotion
from models.bft.protocol.core.paths import split_path
from models.bft.protocol.messages import (
    CertifiedValue,
    Envelope,
    Finish,
    Halt,
    Input,
    Key,
    LeaderPreVote,
    LeaderVote,
    PbSend,
    PbShare,
    Propose,
    RbcSend,
    Recommend,
    VcbcFinal,
    ViewChange,
    Vote,
)
from models.bft.protocol.multivalued.smvba import NONE, Smvba
from models.bft.protocol.party import Party
from models.bft.settings import Count
from sim import Emitted, Message
from sim.adversary import Behaviour, ByzantineNode, Outgoing, innermost, parts, replace
from sim.agreement import Certificate, Decided, Share, digest_of


class BadValue(Behaviour):
    """Replaces its input with a value that is not externally valid."""

    verb: ClassVar[str] = "bad-value"  # the behaviour's name in scenarios

    def incoming(self, faulty: ByzantineNode, source: str, message: Message) -> bool:
        request = innermost(message)  # the message without its envelopes
        if not isinstance(request, Input) or not isinstance(request.value, bytes):
            return True
        faulty.record_misbehaviour(message, faulty.name)
        faulty.deliver(source, replace(message, ("body", "value"), b"bad:" + request.value))
        return False


class OldValue(Behaviour):
    """Proposes a value that an earlier instance has decided, in place of its own.

    The value was valid once, and all signatures in it are real. The node then follows the protocol. This works for
    every protocol and for any service that runs on a `Party`.
    """

    verb: ClassVar[str] = "old-value"

    def begin(self, faulty: ByzantineNode) -> None:
        decisions: list[bytes] = []

        def remember(emitted: Emitted) -> None:
            assert isinstance(emitted.event, Decided), "the subscription filters by type"
            if emitted.node == faulty.name and isinstance(emitted.event.value, bytes):
                decisions.append(emitted.event.value)

        def replace_proposal(value: bytes) -> bytes:
            if not decisions:
                return value
            faulty.record_misbehaviour(Input("", value), faulty.name)
            return faulty.stream.choice(decisions)

        faulty.memory = replace_proposal
        faulty.world.subscribe((Decided,), remember)
        _set_proposal_hook(faulty, replace_proposal)

    def incoming(self, faulty: ByzantineNode, source: str, message: Message) -> bool:  # noqa: ARG002
        _set_proposal_hook(faulty, cast("Callable[[bytes], bytes]", faulty.memory))  # a restart creates a new party
        return True

    def end(self, faulty: ByzantineNode) -> None:
        _set_proposal_hook(faulty, None)


def _set_proposal_hook(faulty: ByzantineNode, hook: Callable[[bytes], bytes] | None) -> None:
    if isinstance(faulty.node.actor, Party):
        faulty.node.actor.replace_proposal = hook


class CertifiesTwoValues(Behaviour):
    """Collects signatures on two values, and sends each certificate to half of its peers."""

    verb: ClassVar[str] = "double"

    def begin(self, faulty: ByzantineNode) -> None:
        others = faulty.stream.shuffled(faulty.peers)
        faulty.sides = {name: index % 2 for index, name in enumerate(others)}
        faulty.memory = {}  # the signature shares on the second value, by instance and signer

    def outgoing(self, faulty: ByzantineNode, to: str, message: Message) -> Outgoing:
        body = innermost(message)
        if not isinstance(message, Envelope):
            return ((to, message),)
        if isinstance(body, RbcSend) or (isinstance(body, PbSend) and body.stage == 1):
            faulty.record_misbehaviour(message, to)
            second = replace(message, ("body", "value"), other_value(body.value))
            return ((to, message), (to, second)) if faulty.sides.get(to) else ((to, second), (to, message))
        if faulty.sides.get(to) and isinstance(body, (VcbcFinal, Propose, Recommend, Vote, Finish)):
            return ((to, self._with_second_value(faulty, message)),)
        return ((to, message),)

    def incoming(self, faulty: ByzantineNode, source: str, message: Message) -> bool:
        """Collect shares for the second value, which the honest code would drop."""
        body = innermost(message)
        promotion = _addressed_promotion(faulty, message)
        if not isinstance(body, PbShare) or promotion is None or promotion.value is None:
            return True
        value = other_value(promotion.value)
        tag = promotion.stage_tag(body.stage)
        if not faulty.node.signatures.valid(body.share, source, tag, digest_of(value)):
            return True
        shares = cast("dict[str, dict[str, Share]]", faulty.memory).setdefault(promotion.instance, {})
        shares[source] = body.share
        return False

    def _with_second_value(self, faulty: ByzantineNode, message: Message) -> Message:
        # `parts` finds the nested values of a type. Both types hold a proposal with its quorum certificate.
        for path, proof in (*parts(message, CertifiedValue), *parts(message, VcbcFinal)):
            assert isinstance(proof, (CertifiedValue, VcbcFinal)), "parts() yields the requested types"
            if proof.value is None:
                continue
            second = self._second_certificate(faulty, proof.value)
            if second is not None:
                faulty.record_misbehaviour(message, "")
                value = other_value(proof.value)
                message = replace(message, (*path, "value"), value)
                message = replace(message, (*path, "certificate"), second)
                if isinstance(proof, CertifiedValue):
                    message = replace(message, (*path, "digest"), digest_of(value))
        return message

    def _second_certificate(self, faulty: ByzantineNode, value: bytes) -> Certificate | None:
        party = cast("Party", faulty.node.actor)
        for path, shares in cast("dict[str, dict[str, Share]]", faulty.memory).items():
            promotion = promotion_at(party, path)
            if promotion is None or promotion.value != value:
                continue
            other = other_value(value)
            own_share = faulty.signer.share(promotion.stage_tag(1), digest_of(other))
            all_shares = [*shares.values(), own_share]
            if len(shares) + 1 >= party.quorums.quorum:
                return party.crypto.combine(promotion.stage_tag(1), digest_of(other), all_shares, party.quorums.quorum)
        return None


class HidesStage(Behaviour):
    """Sends one stage of its first view's promotion only to the nodes in `shown`."""

    verb: ClassVar[str] = "hides-stage"

    stage: Count = 4
    shown: tuple[str, ...] = ()

    def outgoing(self, faulty: ByzantineNode, to: str, message: Message) -> Outgoing:
        body = innermost(message)
        is_first_view = isinstance(message, Envelope) and split_path(message.instance)[1].startswith("p1-")
        if not is_first_view or not isinstance(body, PbSend) or body.stage != self.stage or to in self.shown:
            return ((to, message),)
        faulty.record_misbehaviour(message, to)
        return ()


class IgnoresLock(HidesStage):
    """Proposes another value whenever a key obliges it to keep the old one. It also hides commits and decisions.

    In sMVBA it sends a pre-vote for "none", which rejects the view's leader, to all nodes outside `shown`. It ignores
    the votes of the nodes in `shown`.
    """

    verb: ClassVar[str] = "stubborn"

    def outgoing(self, faulty: ByzantineNode, to: str, message: Message) -> Outgoing:
        body = innermost(message)
        if isinstance(body, ViewChange) and body.commit is not None:
            faulty.record_misbehaviour(message, to)
            return ((to, replace(message, ("body", "commit"), None)),)
        if isinstance(body, LeaderPreVote) and body.value is not None and to not in self.shown:
            faulty.record_misbehaviour(message, to)
            return ((to, _prevote_for_none(faulty, cast("Envelope", message))),)
        if isinstance(body, PbSend) and body.stage == 1 and body.key is not None and isinstance(message, Envelope):
            value = switch_value(faulty, message.instance, body.value)
            faulty.record_misbehaviour(message, to)
            return ((to, replace(message, ("body",), PbSend(stage=1, value=value))),)
        return super().outgoing(faulty, to, message)

    def incoming(self, faulty: ByzantineNode, source: str, message: Message) -> bool:
        """Hide commits and decisions from the honest code, so that it enters the next view."""
        body = innermost(message)
        if isinstance(body, Halt) or (isinstance(body, LeaderVote) and source in self.shown):
            return False
        if not isinstance(body, ViewChange) or body.commit is None:
            return True
        faulty.deliver(source, replace(message, ("body", "commit"), None))
        return False


class OmitsEarlierViews(Behaviour):
    """In sMVBA, proposes another value after a view that voted "none".

    The node's only justification is the certificate of that vote. It omits the certificates of earlier views.
    """

    verb: ClassVar[str] = "freed"

    def outgoing(self, faulty: ByzantineNode, to: str, message: Message) -> Outgoing:
        body = innermost(message)
        if not isinstance(message, Envelope) or not isinstance(body, PbSend) or body.key is None or not body.key.none:
            return ((to, message),)
        faulty.record_misbehaviour(message, to)
        value = switch_value(faulty, message.instance, body.value)
        key = Key(round=0, value=NONE, certificate=None, none=body.key.none[-1:])
        return ((to, replace(message, ("body",), PbSend(stage=1, value=value, key=key))),)


class ProposesUnjustified(Behaviour):
    """In VABA and sMVBA, proposes another value in later views, with an incomplete justification.

    The honest key lists certificates of views that voted "none". The node sends only a random suffix of that list. If
    the list is empty, it sends no key in half of the instances and stays honest in the others.
    """

    verb: ClassVar[str] = "unbound"

    def outgoing(self, faulty: ByzantineNode, to: str, message: Message) -> Outgoing:
        body = innermost(message)
        if not isinstance(message, Envelope) or not isinstance(body, PbSend) or body.stage != 1 or body.key is None:
            return ((to, message),)
        none, root = body.key.none, message.instance.partition("/")[0]
        if not none and faulty.stream.child(root).below(2):
            return ((to, message),)
        faulty.record_misbehaviour(message, to)
        value = switch_value(faulty, message.instance, body.value)
        suffix_start = faulty.stream.child(message.instance).below(max(1, len(none)))
        key = Key(round=0, value=NONE, certificate=None, none=none[suffix_start:]) if none else None
        return ((to, replace(message, ("body",), PbSend(stage=1, value=value, key=key))),)


def other_value(value: bytes) -> bytes:
    """Return a different value that is equally valid."""
    return value + b"'"


def promotion_at(party: Party, path: str) -> Promotion | None:
    """Return the promotion at `path`, which may be wrapped in a consistent broadcast."""
    protocol = party.find(path)
    inner = getattr(protocol, "promotion", protocol)
    return inner if isinstance(inner, Promotion) else None


def _addressed_promotion(faulty: ByzantineNode, message: Message) -> Promotion | None:
    party = faulty.node.actor
    if not isinstance(message, Envelope) or not isinstance(party, Party):
        return None
    return promotion_at(party, message.instance)


def switch_value(faulty: ByzantineNode, path: str, value: bytes) -> bytes:
    """Make the honest code promote and sign another value, and return that value."""
    promotion = promotion_at(cast("Party", faulty.node.actor), path)
    other = other_value(value)
    if promotion is not None and promotion.value == value:
        promotion.value = other
        share = faulty.signer.share(promotion.stage_tag(1), digest_of(other))
        faulty.deliver(faulty.name, Envelope(path, PbShare(stage=1, share=share)))
    return other


def _prevote_for_none(faulty: ByzantineNode, message: Envelope) -> Message:
    body = cast("LeaderPreVote", message.body)
    root = cast("Party", faulty.node.actor).find(message.instance)
    assert isinstance(root, Smvba), "only sMVBA sends LeaderPreVote"
    share = faulty.signer.share(root.tag("prevote", body.round), NONE)
    return replace(message, ("body",), LeaderPreVote(body.round, value=None, certificate=None, share=share))
