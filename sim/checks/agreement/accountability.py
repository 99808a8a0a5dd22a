"""Checks that two conflicting quorum certificates expose more than f signers, all of them Byzantine.

A check sees only the events of honest nodes.
"""

from collections.abc import Hashable
from dataclasses import dataclass

from sim.checks.agreement.base import ConsensusInvariant
from sim.checks.agreement.certificates import format_statement
from sim.checks.agreement.events import Certified
from sim.checks.agreement.group import Group
from sim.checks.check import RunRecord, sees
from sim.checks.formatting import join_names, node_and_time
from sim.checks.values import strict_key  # 1, True and 1.0 get different keys
from sim.world.message import Emitted


@dataclass(frozen=True, slots=True)
class _Certificate:
    digest: bytes
    signers: tuple[str, ...]
    event: Certified
    emitted: Emitted


class Accountability(ConsensusInvariant):
    """A node is convicted if it signed two valid certificates with different digests for one instance and view.

    Each such conflict must convict at least f + 1 nodes, and must not convict an honest node. Signing different digests
    in different views is legal. So the verdict is unknown if the only conflict is between final (deciding) certificates
    of different views.
    """

    name = "accountability"
    required_events = (Certified,)
    claim = "no two certificates conflict, and nobody is accused"

    def __init__(self, group: Group, *, byzantine: frozenset[str] | None = None) -> None:
        super().__init__(byzantine=byzantine, f=group.f)
        self._group = group
        self._by_view: dict[tuple[Hashable, Hashable], dict[tuple[bytes, frozenset[str]], _Certificate]] = {}
        self._final: dict[Hashable, _Certificate] = {}
        self._cross_view_conflict: tuple[_Certificate, _Certificate] | None = None
        self._convicted: dict[str, None] = {}

    @sees(Certified)
    def _on_certified(self, emitted: Emitted[Certified]) -> None:
        event = emitted.event
        signers = self._group.signers(event.signers)  # without duplicates and non-members
        if len(signers) < self._group.quorum:
            return
        certificate = _Certificate(event.digest, tuple(signers), event, emitted)
        same_view = self._by_view.setdefault((strict_key(event.instance), strict_key(event.view)), {})
        if same_view.setdefault((event.digest, frozenset(signers)), certificate) is certificate:
            for other in same_view.values():
                if other.digest != certificate.digest:
                    self._convict(other, certificate)
        if event.final:  # the certificate decides its instance
            first = self._final.setdefault(strict_key(event.instance), certificate)
            if first.digest != certificate.digest and strict_key(first.event.view) != strict_key(event.view):
                self._cross_view_conflict = self._cross_view_conflict or (first, certificate)

    def _convict(self, first: _Certificate, second: _Certificate) -> None:
        both = [name for name in first.signers if name in second.signers]
        honest = [name for name in both if name not in self.byzantine]
        sentence = (
            f"certificates {format_statement(first.event)}, shown by {node_and_time(first.emitted)}, and "
            f"{format_statement(second.event)}, shown by {node_and_time(second.emitted)}, conflict"
        )
        if honest:
            are = "is" if len(honest) == 1 else "are"
            convicted = f"they convict {join_names(both)}, of whom {join_names(honest)} {are} honest"
            self.report_violation(second.emitted, f"{sentence}; {convicted}", first.emitted, variant="honest-convicted")
        elif len(both) <= self._group.f:
            self.report_violation(
                second.emitted,
                f"{sentence}; only {join_names(both)} signed both, f + 1 is {self._group.f + 1}",
                first.emitted,
                variant="too-few-convicted",
            )
        self._convicted.update(dict.fromkeys(both))

    def at_end(self, record: RunRecord) -> None:  # noqa: ARG002 - the certificates are all that counts
        if self._convicted:
            self.claim = f"conflicting certificates convict {join_names(sorted(self._convicted))}, none of them honest"
        elif self._cross_view_conflict is not None:
            first, second = self._cross_view_conflict
            self.report_unknown(
                f"final certificates {format_statement(first.event)} and {format_statement(second.event)} conflict "
                "across views; an honest node may have signed both"
            )
