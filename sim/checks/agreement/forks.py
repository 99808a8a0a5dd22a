"""Checks that no two valid quorum certificates conflict.

A check sees only the events of honest nodes.
"""

from collections.abc import Hashable

from sim.checks.agreement.base import ConsensusInvariant
from sim.checks.agreement.certificates import format_statement
from sim.checks.agreement.events import Certified
from sim.checks.agreement.group import Group
from sim.checks.check import sees
from sim.checks.formatting import node_and_time
from sim.checks.values import strict_key  # 1, True and 1.0 get different keys
from sim.world.message import Emitted


class NoFork(ConsensusInvariant):
    """Certificates of one instance and view have the same digest, and so do final certificates of one instance.

    Certificates without a quorum of distinct members are ignored.
    """

    name = "no-fork"
    required_events = (Certified,)
    claim = "no two valid certificates conflict"

    def __init__(self, group: Group, *, byzantine: frozenset[str] | None = None) -> None:
        super().__init__(byzantine=byzantine, f=group.f)
        self._group = group
        self._first_seen: dict[tuple[Hashable, ...], Emitted[Certified]] = {}

    @sees(Certified)
    def _on_certified(self, emitted: Emitted[Certified]) -> None:
        event = emitted.event
        if not self._group.is_valid(event.signers):
            return
        self._compare(emitted, (strict_key(event.instance), strict_key(event.view)))
        if event.final:  # the certificate decides its instance
            self._compare(emitted, (strict_key(event.instance),))

    def _compare(self, emitted: Emitted[Certified], key: tuple[Hashable, ...]) -> None:
        event = emitted.event
        first = self._first_seen.setdefault(key, emitted)
        earlier = first.event
        if earlier.digest != event.digest:
            self.report_violation(
                emitted,
                f"two valid certificates conflict: {format_statement(earlier)}, shown by {node_and_time(first)}, and "
                f"{format_statement(event)}, shown by {node_and_time(emitted)}",
                first,
                variant="same-view" if strict_key(earlier.view) == strict_key(event.view) else "across-views",
            )
