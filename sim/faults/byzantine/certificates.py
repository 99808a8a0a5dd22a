"""Byzantine behaviours that send invalid quorum certificates: with duplicate signers, no signers, or forged shares.

If the message contains the certified value, the behaviour changes that value too. Otherwise a receiver that wrongly
accepts the certificate would still get the right value, and no check would notice the bug.

A share is one node's signature. A seal is the number that stands in for a signature's bytes. A tag is the context of a
signature, such as its protocol and round. `faulty` is the Byzantine node.
"""

from abc import abstractmethod
from typing import ClassVar

import pydantic

from sim.faults.byzantine.behaviour import Behaviour, ByzantineNode, Outgoing
from sim.faults.byzantine.fields import FieldPath, parts, replace
from sim.faults.byzantine.variants import signed_fields
from sim.world.message import Message
from sim.world.signatures import Certificate, Share, Tag, digest_of
from sim.world.units import PERCENT


class _Forger(Behaviour):
    """Replaces every certificate in a message. With `vary`, it also changes the certified value."""

    vary: pydantic.StrictBool = True
    """Also change the certified value."""

    def outgoing(self, faulty: ByzantineNode, to: str, message: Message) -> Outgoing:
        forged = message
        for path, certificate in parts(message, Certificate):
            assert isinstance(certificate, Certificate), "parts() filters by type"
            forged = self._forge(faulty, forged, path, certificate)
        if forged != message:
            faulty.record_misbehaviour(message, to)
        return ((to, forged),)

    def _forge(self, faulty: ByzantineNode, message: Message, path: FieldPath, certificate: Certificate) -> Message:
        own_share = next(
            (share for share in certificate.shares if faulty.signer.signed_content(share) is not None), None
        )
        content = None if own_share is None else faulty.signer.signed_content(own_share)
        if own_share is not None and content is not None and self.vary:
            message, own_share = self._vary(faulty, message, own_share, content)
        return replace(message, path, self.certificate(faulty, certificate, own_share))

    def _vary(
        self, faulty: ByzantineNode, message: Message, own_share: Share, content: tuple[Tag, bytes]
    ) -> tuple[Message, Share]:
        """Replace the certified value. Return the changed message and a new share.

        If the certificate covers a digest, replace the value that was hashed.
        """
        tag, digest = content
        candidates = signed_fields(message, digest)
        for path, value, by_digest in candidates:
            others = faulty.vocabulary.replacements(message, (path, value))  # plausible other values
            if not others:
                continue
            other = faulty.stream.choice(others)
            signed = digest_of(other) if by_digest else other
            message = replace(message, path, other)
            for other_path, _, hashed in candidates:
                if by_digest and not hashed:
                    message = replace(message, other_path, signed)
            return message, faulty.signer.share(tag, signed)
        return message, own_share

    @abstractmethod
    def certificate(self, faulty: ByzantineNode, valid: Certificate, own_share: Share | None) -> Certificate:
        """Return the replacement for a valid certificate. `own_share` is this node's share in it, if any."""


class DuplicateSigners(_Forger):
    """Fills a certificate's list of shares with distinct signatures that all come from this node."""

    verb: ClassVar[str] = "duplicate-signers"

    def certificate(self, faulty: ByzantineNode, valid: Certificate, own_share: Share | None) -> Certificate:
        if own_share is None:
            return valid
        # A seal of 0 means that there is no threshold signature.
        return Certificate(
            seal=0, shares=tuple(faulty.signer.sign_with_salt(own_share, salt) for salt in range(len(valid.shares)))
        )


class EmptyCertificate(_Forger):
    """Sends certificates without any signer."""

    verb: ClassVar[str] = "empty-certificate"

    def certificate(self, faulty: ByzantineNode, valid: Certificate, own_share: Share | None) -> Certificate:  # noqa: ARG002
        return Certificate(seal=0, shares=())


class Forged(_Forger):
    """Sends fabricated signature shares, or reuses a valid certificate that the node received for something else."""

    verb: ClassVar[str] = "forged"

    def certificate(self, faulty: ByzantineNode, valid: Certificate, own_share: Share | None) -> Certificate:  # noqa: ARG002
        seen = [
            part for message in faulty.recently_received for _, part in parts(message, Certificate) if part != valid
        ]
        if seen and faulty.stream.chance(50 * PERCENT):
            reused = faulty.stream.choice(seen)
            assert isinstance(reused, Certificate), "parts() filters by type"
            return reused
        stream = faulty.stream
        return Certificate(stream.word() >> 1, tuple(Share(part.signer, stream.word() >> 1) for part in valid.shares))
