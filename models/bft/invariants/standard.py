"""Adapts the standard checks of `sim.agreement` to the Byzantine agreement protocols.

Mixing in `HonestInvariant` makes a check report "not judged" if the run has no event that concerns it.
"""

from functools import cached_property

from models.bft.invariants.base import CountsStoppedParties, HonestInvariant
from models.bft.protocol.core.quorums import Quorums
from sim import Emitted
from sim.agreement import (
    Binding,
    CertificateQuorum,
    Certified,
    Group,
    NoFork,
    SignsOnce,
    StrongValidity,
    Termination,
    UnforgedCertificates,
)


class NoDoubleSigning(HonestInvariant, SignsOnce):
    """No honest party signs two values in one protocol step."""


class PartiesTerminate(CountsStoppedParties, Termination):
    """Every correct party decides in time."""


class BindingRounds(HonestInvariant, Binding):
    """In each round of binary agreement, one bit is ruled out by the time the first honest party has an output."""


class _DistinctCertificates(HonestInvariant):
    """Skips repeated certificates to save time: n parties report the same certificate, which lists up to n signers."""

    @cached_property
    def _checked(self) -> set[Certified]:
        return set()

    def fold(self, emitted: Emitted) -> None:
        """Process an honest party's event, unless it repeats a certificate."""
        if isinstance(emitted.event, Certified):
            if emitted.event in self._checked:
                return
            self._checked.add(emitted.event)
        super().fold(emitted)


class QuorumCertificates(_DistinctCertificates, CertificateQuorum):
    """Every certificate has a quorum of distinct signers."""


class NoForgedSigners(_DistinctCertificates, UnforgedCertificates):
    """No certificate lists an honest party that had not signed."""


class OneCertificate(_DistinctCertificates, NoFork):
    """Honest parties never accept certificates of two values for one instance, phase, round and proposer."""

    name = "one-certificate"
    claim = "no two values were certified for one tag"

    def __init__(self, quorums: Quorums) -> None:
        # A certificate that an honest party accepted counts even if it has too few signers.
        super().__init__(Group(quorums.members, quorums.f, quorum=0))


class Unanimity(StrongValidity):
    """If all honest inputs are equal, no other value is decided."""

    name = "validity"

    def report_unknown(self, sentence: str) -> None:  # noqa: ARG002
        """Report "not judged" instead of unknown, since most scenarios use different inputs on purpose."""
        self.not_judged("inputs differed or nothing was decided")
