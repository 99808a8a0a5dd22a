"""Checks that honest nodes never equivocate.

A check sees only the events of honest nodes.
"""

from collections.abc import Hashable

from sim.checks.agreement.base import ConsensusInvariant
from sim.checks.agreement.certificates import format_statement
from sim.checks.agreement.events import Signed
from sim.checks.check import sees
from sim.checks.formatting import node_and_time
from sim.checks.values import strict_key  # 1, True and 1.0 get different keys
from sim.world.message import Emitted


class SignsOnce(ConsensusInvariant):
    """A node signs at most one digest per instance and view, even across restarts.

    A node that forgets its signatures in a crash can equivocate by accident (Twins, 2020).
    """

    name = "no-double-sign"
    required_events = (Signed,)
    claim = "no honest node signed two statements for one view"

    def __init__(self, *, byzantine: frozenset[str] | None = None, f: int | None = None) -> None:
        super().__init__(byzantine=byzantine, f=f)
        self._first_seen: dict[tuple[str, Hashable, Hashable], tuple[bytes, Emitted[Signed]]] = {}

    @sees(Signed)
    def _on_signed(self, emitted: Emitted[Signed]) -> None:
        event = emitted.event
        key = (emitted.node, strict_key(event.instance), strict_key(event.view))
        digest, first = self._first_seen.setdefault(key, (event.digest, emitted))
        if digest == event.digest:
            return
        earlier = first.event
        restarted = ", after a restart" if first.incarnation != emitted.incarnation else ""
        self.report_violation(
            emitted,
            f"{emitted.node} signed two statements: {format_statement(earlier)} at {_format_time(first)}, and "
            f"{format_statement(event)} at {_format_time(emitted)}{restarted}",
            first,
        )


def _format_time(emitted: Emitted) -> str:
    return node_and_time(emitted).partition(" at ")[2]
