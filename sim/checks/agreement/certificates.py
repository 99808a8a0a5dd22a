"""Checks quorum certificates: their size, their signatures and their overlap (Malkhi and Reiter 1998).

A check sees only the events of honest nodes.
"""

from collections.abc import Hashable

from sim.checks.agreement.base import ConsensusInvariant
from sim.checks.agreement.events import Certified, Signed
from sim.checks.agreement.group import Group
from sim.checks.check import sees
from sim.checks.formatting import format_value, join_names, node_and_time
from sim.checks.values import strict_key  # 1, True and 1.0 get different keys
from sim.world.message import Emitted

COMPARISONS_MAX = 1_000_000
"""The verdict of `QuorumIntersection` is unknown if it needs more comparisons than this."""


class CertificateQuorum(ConsensusInvariant):
    """Every certificate that an honest node forms or accepts lists a quorum of distinct members."""

    name = "certificate-quorum"
    required_events = (Certified,)
    claim = "every certificate carried a quorum of distinct signers"

    def __init__(self, group: Group, *, byzantine: frozenset[str] | None = None) -> None:
        super().__init__(byzantine=byzantine, f=group.f)
        self._group = group

    @sees(Certified)
    def _on_certified(self, emitted: Emitted[Certified]) -> None:
        event = emitted.event
        signers = self._group.signers(event.signers)  # without duplicates and non-members
        if len(signers) < self._group.quorum:
            self.report_violation(
                emitted,
                f"{node_and_time(emitted)} accepted a certificate {format_statement(event)} with {len(event.signers)} "
                "entries, of "
                f"{len(signers)} distinct members ({join_names(signers)}); a quorum is {self._group.quorum}",
            )


class UnforgedCertificates(ConsensusInvariant):
    """Every honest signer that a certificate lists has already signed the certified digest."""

    name = "unforged-certificates"
    required_events = (Certified,)
    claim = "no certificate listed an honest node that had not signed"

    def __init__(self, group: Group, *, byzantine: frozenset[str] | None = None) -> None:
        super().__init__(byzantine=byzantine, f=group.f)
        self._members = frozenset(group.members)
        self._signed: set[tuple[str, Hashable, Hashable, bytes]] = set()

    @sees(Signed)
    def _on_signed(self, emitted: Emitted[Signed]) -> None:
        event = emitted.event
        self._signed.add((emitted.node, strict_key(event.instance), strict_key(event.view), event.digest))

    @sees(Certified)
    def _on_certified(self, emitted: Emitted[Certified]) -> None:
        event = emitted.event
        content = (strict_key(event.instance), strict_key(event.view), event.digest)
        for signer in event.signers:
            is_honest = signer in self._members and signer not in self.byzantine
            if is_honest and (signer, *content) not in self._signed:
                self.report_violation(
                    emitted,
                    f"{node_and_time(emitted)} accepted a certificate {format_statement(event)} that lists {signer}, "
                    "which is honest and had not signed that",
                )
                return


class QuorumIntersection(ConsensusInvariant):
    """Any two certificates share at least f + 1 signers, and so at least one honest signer.

    Among n members, two sets of p and q signers share at least p + q - n members. If that bound exceeds f for a new
    certificate and the smallest one so far, the new one overlaps enough with every earlier certificate. The check then
    skips the comparisons.
    """

    name = "quorum-intersection"
    required_events = (Certified,)
    claim = "any two certificates shared more than f signers"

    def __init__(self, group: Group, *, byzantine: frozenset[str] | None = None) -> None:
        super().__init__(byzantine=byzantine, f=group.f)
        self._group = group
        self._bit_of_member = {name: 1 << position for position, name in enumerate(group.members)}
        self._first_seen: dict[int, Emitted[Certified]] = {}  # set of signers, as bits -> its first certificate
        self._fewest_signers = len(group.members)
        self._comparisons = 0

    @sees(Certified)
    def _on_certified(self, emitted: Emitted[Certified]) -> None:
        event = emitted.event
        signers = sum(self._bit_of_member[name] for name in self._group.signers(event.signers))
        if signers in self._first_seen:
            return
        self._fewest_signers = min(self._fewest_signers, signers.bit_count())
        self._first_seen[signers] = emitted
        if signers.bit_count() + self._fewest_signers <= len(self._bit_of_member) + self._group.f:
            self._compare(emitted, signers)

    def _compare(self, emitted: Emitted[Certified], signers: int) -> None:
        event = emitted.event
        if self._comparisons > COMPARISONS_MAX:
            self.report_unknown(f"more than {COMPARISONS_MAX:,} pairs of certificates would have to be compared")
            return
        self._comparisons += len(self._first_seen)
        for other, first in self._first_seen.items():
            shared = signers & other
            if shared.bit_count() > self._group.f:
                continue
            earlier = first.event
            names = join_names(name for name, bit in self._bit_of_member.items() if shared & bit)
            self.report_violation(
                emitted,
                f"the certificates {format_statement(earlier)} of {node_and_time(first)} and "
                f"{format_statement(event)} of {node_and_time(emitted)} "
                f"share {shared.bit_count()} signers ({names}); f + 1 is {self._group.f + 1}",
                first,
            )
            return


def format_statement(event: Certified | Signed) -> str:
    """Format the signed content: ``for 3a (instance 1, view 2)``."""
    return (
        f"for {format_value(event.digest)} (instance {format_value(event.instance)}, view {format_value(event.view)})"
    )
